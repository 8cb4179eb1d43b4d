//! Runs the fuzzer's corpus as ordinary tests.

use std::fs;
use std::path::{Path, PathBuf};

use althing::node::NodeId;
use althing::raft::Disk;
use althing_check::bounds::NamedBounds as _;
use althing_check::trace::Effect;
use althing_check::walk::{Walk, choices};
use althing_fuzz_bodies::{
    contract_net_decode, contract_net_walk, election_decode, election_walk, frames_read, journal_open,
    paxos_walk, raft_decode, raft_walk, replicated_walk, resp_read, table_read, task_plan_walk,
    task_server_walk,
};
use althing_models::raft::{Bounds, model};
use althing_test_size::sized;

type Body = fn(&[u8]);

/// The targets that walk a cluster, each with the bytes that choose the bounds of its seeds.
const WALKS: [(&str, Body, &[&[u8]]); 7] = [
    ("election_walk", election_walk, &[&[0, 0], &[1, 4], &[2, 0], &[2, 0x1f], &[4, 0x0b], &[8, 3]]),
    (
        "raft_walk",
        raft_walk,
        &[
            &[0, 0xff, 0x0f, 0x42, 0, 0, 0, 0, 0],
            &[1, 0x28, 0x04, 0x00, 1, 0b11, 0, 0b10, 0],
            &[2, 0x00, 0x04, 0x00, 0, 0, 0, 0, 0],
            &[2, 0xff, 0x0f, 0x42, 0, 0b11, 0b100, 0b110, 0],
            &[4, 0xff, 0x0f, 0x42, 0, 0b11, 0b100, 0b110, 0],
            &[8, 0xff, 0x0f, 0x42, 0, 0b11, 0b100, 0b110, 0],
        ],
    ),
    (
        "contract_net_walk",
        contract_net_walk,
        &[
            &[0, 0, 8, 0x03, 0x1e],
            &[1, 2, 8, 0xff, 0x7f],
            &[2, 5, 8, 0x6c, 0x9f],
            &[4, 2, 8, 0x10, 0x00],
            &[2, 1, 8, 0x8f, 0x3e],
        ],
    ),
    ("paxos_walk", paxos_walk, &[&[0, 0, 0], &[0, 1, 0], &[0, 2, 0], &[1, 0, 0], &[1, 1, 0], &[1, 2, 0]]),
    ("replicated_walk", replicated_walk, &[&[0, 0], &[1, 0], &[2, 0], &[3, 0], &[4, 0], &[5, 0]]),
    ("task_plan_walk", task_plan_walk, &[&[0, 0], &[1, 0], &[2, 0], &[3, 0], &[4, 0], &[5, 0]]),
    ("task_server_walk", task_server_walk, &[&[0, 0], &[1, 0], &[2, 0], &[3, 0], &[4, 0], &[5, 0]]),
];

const DECODERS: [(&str, Body); 3] = [
    ("election_decode", election_decode),
    ("raft_decode", raft_decode),
    ("contract_net_decode", contract_net_decode),
];

const PARSERS: [(&str, Body); 4] = [
    ("table_read", table_read),
    ("journal_open", journal_open),
    ("frames_read", frames_read),
    ("resp_read", resp_read),
];

fn corpus(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../corpus").join(target)
}

/// Runs every `stride`-th file in the corpus of a target, up to `max_bytes` of each.
fn replay(target: &str, run: Body, stride: usize, max_bytes: usize) {
    let folder = corpus(target);
    let mut files: Vec<_> = fs::read_dir(&folder)
        .unwrap_or_else(|error| panic!("{}: {error}", folder.display()))
        .map(|file| file.expect("the folder must be readable").path())
        .collect();
    files.sort();
    assert!(files.len() >= 5, "{} has only {} files, expected at least 5", folder.display(), files.len());
    for file in files.into_iter().step_by(stride) {
        // The output is shown if the test fails; the last file is the one that failed.
        println!("{}", file.display());
        let mut bytes = fs::read(&file).expect("the file must be readable");
        bytes.truncate(max_bytes);
        run(&bytes);
    }
}

#[test]
fn the_corpus_of_walks_violates_nothing() {
    WALKS.into_iter().for_each(|(target, run, _)| replay(target, run, sized(2, 1), sized(100, usize::MAX)));
}

#[test]
fn the_corpus_of_events_and_traces_breaks_no_contract() {
    DECODERS.into_iter().for_each(|(target, run)| replay(target, run, 1, usize::MAX));
}

#[test]
fn the_corpus_of_the_parsers_is_read_or_refused_cleanly() {
    PARSERS.into_iter().for_each(|(target, run)| replay(target, run, 1, usize::MAX));
}

#[test]
fn inputs_may_end_anywhere() {
    let bytes: Vec<u8> = (0..=255_u8).map(|byte| byte.wrapping_mul(151)).collect();
    for end in (0..bytes.len()).filter(|end| *end < sized(16, 256) || end % 51 == 0) {
        DECODERS.into_iter().chain(PARSERS).for_each(|(_, run)| run(&bytes[..end]));
    }
    // After the bounds, all bytes are steps.
    for end in 0..sized(12, 32) {
        WALKS.into_iter().for_each(|(_, run, _)| run(&bytes[..end]));
    }
}

/// Writes long random walks into the corpus. A fuzzer would take long to find them, because it makes inputs only slowly
/// longer than its longest seed. Run it like the test below.
#[test]
#[ignore = "writes files into the corpus"]
fn write_long_walks() {
    for (target, run, all_bounds) in WALKS {
        for (seed, bounds) in (0..).zip(all_bounds) {
            let steps = choices(seed).take(800).map(|choice| choice as u8);
            let bytes: Vec<u8> = bounds.iter().copied().chain(steps).collect();
            run(&bytes);
            fs::write(corpus(target).join(format!("long-{seed}")), bytes).expect("the corpus can be written");
        }
    }
}

/// Writes seeds that a fuzzer would hardly find by itself into the corpus: traces of walks, and the
/// journal of one server from such a walk, which begins with its initial disk. Run this after changing
/// either format: `cargo test -p althing-fuzz-bodies -- --ignored`. The other files in the corpus were
/// found by the fuzzer. They are named by their hash, and `cargo fuzz cmin` selects them.
#[test]
#[ignore = "writes files into the corpus"]
fn write_traces_and_journals() {
    let write = |name: String, text: String| {
        fs::write(corpus("raft_decode").join(name), text).expect("the corpus can be written");
    };
    for nodes in 1..=3 {
        for (log, name) in [(6, "trace"), (0, "journal")] {
            let all = (1 << nodes) - 1;
            let bounds =
                Bounds { nodes, log, compactions: true, change: all, second: 1, ..Bounds::ENDLESS }.text();
            let space = model().space(&bounds).expect("the bounds are valid");
            let mut walk = Walk::new(&space);
            for choice in choices(nodes.into()).take(60) {
                walk.step(choice).expect("the walk violates no invariant");
            }
            let trace = space.trace(walk.actions(), "");
            if name == "trace" {
                write(format!("trace-{nodes}.jsonl"), trace.to_file(&model().header(&bounds, None)));
                continue;
            }
            let first = trace.lines.iter().filter(|line| line.node == NodeId::default());
            let writes = first.flat_map(|line| &line.effects).filter_map(|effect| match effect {
                Effect::Write(write) => Some(write.json().to_owned()),
                Effect::Sync | Effect::Send { .. } => None,
                Effect::Arm(_) | Effect::Disarm(_) | Effect::Output(_) => None,
            });
            let disk = serde_json::to_string(&Disk::<()>::default()).expect("the value can be serialized");
            let lines: Vec<_> = [disk].into_iter().chain(writes).collect();
            write(format!("journal-{nodes}.jsonl"), lines.join("\n"));
        }
    }
}

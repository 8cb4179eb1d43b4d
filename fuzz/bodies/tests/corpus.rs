//! Runs the fuzzer's corpus as ordinary tests.

use std::fs;
use std::path::{Path, PathBuf};

use althing::node::NodeId;
use althing::raft::Disk;
use althing_check::bounds::NamedBounds as _;
use althing_check::trace::Effect;
use althing_check::walk::{Walk, choices};
use althing_fuzz_bodies::{
    contract_net_decode, contract_net_walk, election_decode, election_walk, raft_decode, raft_walk,
    table_read,
};
use althing_models::raft::{Bounds, model};

fn corpus(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../corpus").join(target)
}

/// Runs every file in the corpus of a target.
fn replay(target: &str, run: fn(&[u8])) {
    let folder = corpus(target);
    let mut files: Vec<_> = fs::read_dir(&folder)
        .unwrap_or_else(|error| panic!("{}: {error}", folder.display()))
        .map(|file| file.expect("the folder must be readable").path())
        .collect();
    files.sort();
    assert!(files.len() >= 10, "{} has only {} files, expected at least 10", folder.display(), files.len());
    for file in files {
        // The output is shown if the test fails; the last file is the one that failed.
        println!("{}", file.display());
        run(&fs::read(&file).expect("the file must be readable"));
    }
}

#[test]
fn the_corpus_of_walks_violates_nothing() {
    replay("election_walk", election_walk);
    replay("raft_walk", raft_walk);
    replay("contract_net_walk", contract_net_walk);
}

#[test]
fn the_corpus_of_events_and_traces_breaks_no_contract() {
    replay("election_decode", election_decode);
    replay("raft_decode", raft_decode);
    replay("contract_net_decode", contract_net_decode);
}

#[test]
fn the_corpus_of_tables_is_read_or_refused_cleanly() {
    replay("table_read", table_read);
}

#[test]
fn inputs_may_end_anywhere() {
    let bytes: Vec<u8> = (0..=255_u8).map(|byte| byte.wrapping_mul(151)).collect();
    for end in 0..bytes.len() {
        election_walk(&bytes[..end]);
        election_decode(&bytes[..end]);
        raft_walk(&bytes[..end]);
        raft_decode(&bytes[..end]);
        contract_net_walk(&bytes[..end]);
        contract_net_decode(&bytes[..end]);
        table_read(&bytes[..end]);
    }
}

/// Writes long walks of three, five and nine servers with all options into the corpus. A fuzzer would not
/// find them, because it never makes inputs much longer than its longest seed. Run it like the test
/// below.
#[test]
#[ignore = "writes files into the corpus"]
fn write_long_walks() {
    for nodes in [2_u8, 4, 8] {
        let bounds = [nodes, 0xff, 0x0f, 0x42, 0, 0b11, 0b100, 0b110, 0];
        let mixed = [200, 20, 12, 8, 8, 3, 3, 1, 8, 2];
        let steps =
            choices(nodes.into()).take(800).flat_map(|choice| [(choice >> 24) as u8, (choice >> 16) as u8]);
        let bytes: Vec<u8> = bounds.into_iter().chain(mixed).chain(steps).collect();
        raft_walk(&bytes);
        fs::write(corpus("raft_walk").join(format!("long-{}", nodes + 1)), bytes)
            .expect("the corpus can be written");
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

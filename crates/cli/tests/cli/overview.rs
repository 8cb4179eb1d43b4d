//! `althing` without a command. The tests of the manual compare its real screen with the one that they show. These tests
//! give it small models, and break each thing that it reports.

use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicU64, Ordering};

use althing::NodeSet;
use althing::raft::election::{Config, Election};
use althing_check::cli::{Highlight, Overview, Program, Verdict};
use althing_check::{Cluster, Model};

use crate::command::{last_line, program, text};

/// Names what to break, in a child process.
const FAULT: &str = "OVERVIEW_FAULT";

/// Two servers. If it is broken, each believes that it is the only voter.
fn election(is_broken: bool, terms: u64) -> Cluster<Election> {
    let all = NodeSet::first(2);
    let configs = all.iter().flat_map(|id| Config::new(id, if is_broken { NodeSet::only(id) } else { all }));
    Cluster::<Election>::new(configs)
        .crashes(1)
        .environment(move |node, _| node.term().get() < terms)
        .always("OneLeader", |view| {
            view.machines().filter(|node| node.is_leader() && node.term().get() == 1).count() <= 1
        })
}

fn run_with(fault: &'static str) -> ExitCode {
    // Each search builds its own cluster, so the two engines can be given different ones.
    let calls = AtomicU64::new(0);
    let terms =
        move || if fault == "disagreement" { 1 + calls.fetch_add(1, Ordering::Relaxed) % 2 } else { 1 };
    let invariant = if fault == "guarantee" { "Misspelt" } else { "OneLeader" };
    let models = [
        Model::of("first", move || election(fault == "highlight", terms()))
            .with_mutant("alone", "OneLeader", move || election(fault != "survivor", 1))
            .guarantees("OneLeader", "one leader", &[]),
        Model::of("second", move || election(fault == "other", 1))
            .with_mutant("alone", "OneLeader", || election(true, 1))
            .guarantees(invariant, "one leader", &[]),
        althing_models::election::model(),
    ];
    let highlight = |model| Highlight { title: "Other", model, bounds: "", mutant: "alone", fault: "so" };
    // The mutant is caught within its own bounds, but a single server cannot have a rival.
    let vacuous =
        Highlight { bounds: "nodes=1,terms=1", mutant: "half-quorum", ..highlight("raft-election") };
    Program::new(models).named("it").run_overview(&Overview {
        compared: &[Highlight { title: "First", ..highlight("first") }],
        section: ("the section".into(), if fault == "section" { Verdict::Bad } else { Verdict::Good }),
        others: &[if fault == "vacuous" { vacuous } else { highlight("second") }],
        next_steps: &[],
    })
}

#[test]
fn any_failure_is_told_and_changes_the_exit_code() {
    // The overview writes past the test harness, so a child process runs it.
    if let Ok(fault) = std::env::var(FAULT) {
        let code = run_with(fault.leak());
        std::process::exit(
            (0..=3).find(|number| ExitCode::from(*number) == code).expect("a known code").into(),
        );
    }
    let story = "OneLeader is violated after 2 steps: model: ";
    let cases: [(&str, i32, &[&str]); 8] = [
        (
            "none",
            0,
            &["First: holds for 2 nodes", "Stateright agrees", "2 steps break it if so. the section Other"],
        ),
        (
            "highlight",
            1,
            &[
                story,
                "First: FAILED",
                "stateright's own search fails too",
                "it check first",
                "FAILED: OneLeader is violated in first",
            ],
        ),
        ("other", 1, &[story, "First: holds", "Other: FAILED", "it check second"]),
        (
            "disagreement",
            1,
            &[
                "the engines disagree on unique_states",
                "FAILED: the engines disagree",
                "it check first --engine both",
            ],
        ),
        ("survivor", 1, &["First: FAILED", "FAILED: OneLeader does not catch the mutant alone"]),
        ("guarantee", 2, &["alone is not a mutant of the guarantee of second"]),
        ("section", 1, &["the section"]),
        ("vacuous", 1, &["Other: FAILED for 1 node, 1 term and no crashes", "must violate ElectionSafety"]),
    ];
    for (fault, code, phrases) in cases {
        let mut child = Command::new(std::env::current_exe().expect("the test has a path"));
        let output = child.arg("overview::any_failure").env(FAULT, fault).output().expect("it runs");
        let screen =
            (text(&output.stdout) + &text(&output.stderr)).split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(output.status.code(), Some(code), "{fault}: {screen}");
        if code != 2 {
            let verdict = if code == 0 { "PASSED: " } else { "FAILED: " };
            assert!(last_line(&output).starts_with(verdict), "{fault}: {screen}");
        }
        for phrase in phrases {
            assert!(screen.contains(phrase), "{fault}: no `{phrase}` in {screen}");
        }
    }
}

#[test]
fn json_gives_the_lines_of_check() {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    let mut child = program().arg("--json").stdout(writer).spawn().expect("it starts");
    let first = serde_json::Deserializer::from_reader(reader).into_iter::<serde_json::Value>().next();
    // The pipe is closed now, which ends the check.
    assert_eq!(child.wait().expect("it ends").code(), Some(3));
    assert_eq!(first.expect("a line").expect("JSON")["profile"], "one-server");
}

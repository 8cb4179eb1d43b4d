//! The kit's command line, in a program whose models have no bounds.

use std::path::Path;
use std::process::Command;

use althing_test_support::sized;
use serde_json::Value;
use tempfile::TempDir;

/// The program with a set of its models, in an empty folder.
struct Outsider {
    models: &'static str,
    folder: TempDir,
}

impl Outsider {
    fn with(models: &'static str) -> Self {
        Self { models, folder: TempDir::new().expect("a temporary folder") }
    }

    /// Runs a command that must exit with this code. Returns standard output, followed by standard error.
    ///
    /// Every run also checks that the last line agrees with the exit code, if the command has a verdict.
    #[track_caller]
    fn exits(&self, code: i32, arguments: &[&str]) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_outsider"));
        command.args(arguments).env("MODELS", self.models).env("RUST_BACKTRACE", "0");
        let output = command.current_dir(&self.folder).output().expect("it runs");
        let results = String::from_utf8(output.stdout).expect("text");
        let text = results.clone() + &String::from_utf8(output.stderr).expect("text");
        assert_eq!(output.status.code(), Some(code), "{arguments:?}: {text}");

        let last_line = results.lines().last().unwrap_or_default();
        let verdicts = [("PASSED: ", 0), ("FAILED: ", 1), ("INCOMPLETE: ", 3)];
        let told = verdicts.into_iter().find(|(word, _)| last_line.starts_with(word)).map(|(_, code)| code);
        let has_verdict =
            code != 2 && !["--json", "--help", "--list"].iter().any(|flag| arguments.contains(flag));
        assert_eq!(told, has_verdict.then_some(code), "{arguments:?}: {text}");
        text
    }

    #[track_caller]
    fn says(&self, code: i32, command: &str, expected: &str) {
        let text = self.exits(code, &command.split_whitespace().collect::<Vec<_>>());
        assert!(text.contains(expected), "{command}: no `{expected}` in:\n{text}");
    }
}

/// These searches are too small for a limit to end them. The tests of `althing` have larger ones.
#[test]
fn each_command_ends_with_its_verdict_and_a_failure_names_its_property() {
    for (models, command, code, verdict) in [
        ("all", "check", 0, "PASSED: 1 of 1 explored completely"),
        ("guarantees", "check", 1, "FAILED: Durable is violated in hasty\n"),
        ("unwitnessed", "check", 1, "FAILED: the witness \"a miracle\" never happened in commit\n"),
        ("all", "check nothing", 2, "unknown model"),
        ("all", "liveness", 0, "PASSED: 1 of 1 profiles reach their goals, and 1 of 1 mutants miss"),
        ("hopeless", "liveness one", 1, "FAILED: it commits is violated in one default\n"),
        ("vacuous", "liveness", 1, "FAILED: the check of commit default is vacuous: it commits"),
        ("all", "liveness nothing", 2, "unknown model"),
        ("all", "mutants", 0, "PASSED: 1 of 1 mutants caught"),
        ("survivors", "mutants", 1, "FAILED: Durable does not catch the mutant harmless\n"),
        ("all", "mutants nothing", 2, "unknown model"),
        ("all", "walk --seeds 1", 0, "PASSED: nothing was violated in 1 random walk\n"),
        ("all", "walk --seeds 1 --shard 2/2", 0, "PASSED: nothing to check"),
        ("survivors", "walk --seeds 1 --mutant harmless", 0, "so the mutant's bug was not found"),
        ("all", "walk --mutant hasty --seeds 0..20", 1, "FAILED: Durable is violated in commit-hasty\n"),
        ("all", "walk --time-limit 0s", 3, "INCOMPLETE: nothing was violated so far"),
        ("all", "walk nothing", 2, "unknown model"),
    ] {
        let program = Outsider::with(models);
        program.says(code, command, verdict);
        program.says(code, &format!("{command} --json"), "");
    }
}

/// A replay has no limits, so it is never incomplete.
#[test]
fn a_replay_ends_with_its_verdict_whatever_the_file_is_called() {
    let program = Outsider::with("traceable");
    program.says(0, "walk --seeds 1 --steps 3 --show --trace-out .", "no invariant is violated after");
    program.says(0, "replay commit-1.jsonl", "PASSED: commit-1.jsonl: ");
    program.says(0, "mutants --trace-out .", "1 of 1 mutants caught");
    program.says(
        1,
        "replay commit-hasty.jsonl",
        "FAILED: commit-hasty.jsonl: 3 steps conform; Durable violated",
    );
    program.says(2, "replay commit-hasty.html", "not a trace");
    program.says(0, "replay commit-1.jsonl --json", r#""ok":true"#);
    program.says(1, "replay commit-hasty.jsonl --json", r#""ok":false"#);

    if cfg!(unix) {
        let folder = program.folder.path();
        std::fs::rename(folder.join("commit-hasty.jsonl"), folder.join("a\nPASSED: b")).expect("a new name");
        program.exits(1, &["replay", "a\nPASSED: b"]);
    }
}

#[test]
fn one_cluster_is_checked_and_walked() {
    let program = Outsider::with("all");
    program.says(0, "", "1 of 1 explored completely");
    program.says(0, "check commit --json", r#""ok":true"#);
    program.says(0, "check --spill states", "1 of 1 explored completely");
    program.says(0, "check --list", "must miss it commits");
    program.says(0, "walk", "no violation");
    program.says(0, "liveness", "it commits holds");
    program.says(3, "walk --seeds 0..18446744073709551615 --time-limit 0s", "INCOMPLETE");
}

#[test]
fn a_check_includes_the_goals_and_its_last_line_says_so() {
    let program = Outsider::with("hopeless");
    for command in ["", "check", "check --full-search", "check --spill states"] {
        program.says(1, command, "FAILED: it commits is violated in one; it commits is violated in two");
    }
    Outsider::with("vacuous").says(1, "check", "it commits shows nothing");

    let text = Outsider::with("all").exits(0, &[]);
    assert!(text.contains("with every invariant true and every goal reached"), "{text}");
    assert!(!text.contains("Not checked"), "{text}");

    let text = Outsider::with("omissions").exits(0, &[]);
    assert!(text.contains("Not checked: the liveness goals of commit."), "{text}");
    assert!(text.contains("explored completely for safety"), "{text}");
}

#[test]
fn an_acknowledged_note_is_counted_and_listed_on_demand() {
    let program = Outsider::with("omissions");
    let note = "the liveness goals were not checked (it commits)";
    let text = program.exits(0, &["check"]);
    assert!(!text.contains(note) && text.contains("1 note is acknowledged"), "{text}");
    program.says(0, "check --notes", &format!("acknowledged: {note}"));
    program.says(0, "check --notes", "reason: a nightly job checks them");
    program.says(
        0,
        "liveness --notes",
        r#"unused: no note of this check needs omits_named(MissedTimers, "Gone", ..)"#,
    );
    let line: Value = serde_json::from_str(&program.exits(0, &["check", "--json"])).expect("JSON");
    assert!(line["caveats"].to_string().contains(note), "{line}");
    assert_eq!(line["acknowledged"][0]["reason"], "a nightly job checks them");
    Outsider::with("no-reason").says(2, "check", "omits(MissedTimers, ..) needs a reason");
}

#[test]
fn the_summary_claims_only_what_was_shown() {
    let text = Outsider::with("guarantees").exits(1, &[]);
    let (_, summary) = text.split_once("main guarantee").expect("a summary");
    let summary = summary.split_whitespace().collect::<Vec<_>>().join(" ");
    for expected in [
        "commit commits are durable holds nodes=",
        "hasty hasty commits are durable FAILED typo nothing checks this NOT CHECKED silent",
        "Try next: outsider check hasty ",
    ] {
        assert!(summary.contains(expected), "no `{expected}` in:\n{text}");
    }
    assert_eq!(summary.matches("holds nodes=").count(), 2, "a model without a guarantee has a row: {text}");
    assert!(!Outsider::with("bare").exits(0, &[]).contains("main guarantee"));
    Outsider::with("unknown-bound").says(2, "", "commit: its guarantee names an unknown bound `nodes`");
}

#[test]
fn a_mutant_is_caught_saved_and_replayed() {
    let program = Outsider::with("all");
    program.says(0, "mutants", "`outsider liveness` checks the mutants that must miss a goal");
    let story = program.exits(0, &["mutants", "--mutant", "hasty"]);
    assert!(story.contains("Durable is violated after 3 steps"), "{story}");
    assert!(!story.contains("sequenceDiagram"), "{story}");
    program.says(0, "mutants --mutant hasty --trace-out traces", "commit-hasty.html in a browser");
    assert!(program.folder.path().join("traces/commit-hasty.html").is_file());
    let diagram =
        std::fs::read_to_string(program.folder.path().join("traces/commit-hasty.mmd")).expect("a diagram");
    assert!(diagram.contains("participant n1 as n1 Replica"), "{diagram}");
    program.says(1, "replay traces/commit-hasty.jsonl", "3 steps conform; Durable violated after step 3");
    let saved =
        std::fs::read_to_string(program.folder.path().join("traces/commit-hasty.jsonl")).expect("a trace");
    let edited = format!("\u{feff}{saved}\n").replace('\n', "\r\n");
    std::fs::write(program.folder.path().join("edited.jsonl"), edited).expect("a file");
    program.says(1, "replay edited.jsonl", "3 steps conform; Durable violated after step 3");
    program.says(1, "walk --mutant hasty --seeds 0..20 --trace-out walks", "Durable is violated by seeds");
    let files = program.folder.path().join("walks").read_dir().expect("a folder").flatten();
    let saved = files.map(|file| file.path().display().to_string()).find(|path| path.ends_with(".jsonl"));
    let replayed = program.exits(1, &["replay", &saved.expect("a trace")]);
    assert!(replayed.contains("steps conform; Durable violated"), "{replayed}");
}

#[test]
fn a_missed_goal_is_replayed_although_the_environment_forbids_its_timers() {
    let program = Outsider::with("all");
    program.says(0, "liveness --mutant deaf --trace-out traces", "can repeat forever");
    let replayed = program.exits(1, &["replay", "traces/commit-deaf-it commits.jsonl"]);
    assert!(replayed.ends_with("can repeat forever; it commits is violated\n"), "{replayed}");
}

#[test]
fn a_trace_of_a_cluster_that_is_not_traceable_is_refused() {
    let program = Outsider::with("plain");
    program.says(0, "mutants --trace-out traces", "1 of 1 mutants caught");
    program.says(2, "replay traces/commit-hasty.jsonl", "declared without `Cluster::traceable`");
}

#[test]
fn nothing_passes_vacuously() {
    let program = Outsider::with("bare");
    program.says(2, "liveness --json", "outsider: nothing to check: no model has liveness goals");
    program.says(2, "mutants", "outsider: nothing to check: no model has mutants");
    program.says(2, "check --bounds full", "outsider: nothing to check: no model has full profiles");
    program.says(0, "walk --steps 0", "no walk took a step");
    Outsider::with("careless").says(0, "check", "the cluster declares no invariant");
    Outsider::with("none").says(2, "walk", "the program has no models");
    Outsider::with("vacuous").says(1, "liveness", "VACUOUS");
}

#[test]
fn a_surviving_mutant_fails_and_a_misspelt_property_is_named() {
    let program = Outsider::with("survivors");
    program.says(1, "mutants --mutant harmless", "Durable does not catch the mutant harmless");
    for command in ["mutants", "liveness"] {
        Outsider::with("typo").says(2, command, "commit: the mutant `deaf`: `it comits` is not a property");
        Outsider::with("typo").says(2, command, "and the goal `it commits`");
    }
}

#[test]
fn errors_name_the_program_and_its_models() {
    let program = Outsider::with("all");
    program.says(2, "check raft", "outsider: unknown model `raft`; the models are: commit\n");
    program.says(2, "check --bounds nodes=3", "commit: unknown bound `nodes`; this model has none\n");
    program.says(2, "walk --mutant hasty --bounds nodes=3", "unknown bound `nodes`");
    program.says(2, "mutants --mutant slow", "the mutants are: hasty\n");
    program.says(2, "mutants --mutant deaf", "try `outsider liveness --mutant deaf`");
    program.says(2, "liveness --mutant hasty", "try `outsider mutants --mutant hasty`");
    Outsider::with("twins").says(2, "check", "two models are named `commit`");
    Outsider::with("twin-mutants").says(2, "mutants", "commit: two mutants are named `a`");
}

#[test]
fn the_help_is_about_this_program_and_its_examples_work() {
    let program = Outsider::with("all");
    for command in ["", "check", "mutants", "liveness", "walk", "replay"] {
        let help = program.exits(0, &[command, "--help"][usize::from(command.is_empty())..]);
        // With the feature `stateright`, one value of `--engine` is `althing`.
        let other =
            help.to_lowercase().replace("althing: ", "").replace("althing's own", "").replace("althing]", "");
        assert!(!["althing", "raft", "--bounds"].iter().any(|word| other.contains(word)), "{help}");
        let examples: Vec<_> = help.lines().filter_map(|line| line.strip_prefix("  outsider ")).collect();
        assert!(examples.len() >= 2, "{help}");
        for example in examples {
            let arguments = example.split("   ").next().unwrap_or_default();
            let arguments = arguments.replace("--seeds 0..1000", sized("--seeds 0..10", "--seeds 0..1000"));
            let finds_bug = arguments.starts_with("replay") || arguments.starts_with("walk commit --mutant");
            program.exits(i32::from(finds_bug), &arguments.split(' ').collect::<Vec<_>>());
        }
    }
}

#[test]
fn the_users_text_controls_neither_the_terminal_nor_paths() {
    let program = Outsider::with("hostile");
    let is_harmful = |char: char| char.is_control() && char != '\n' || "\u{2028}\u{202e}".contains(char);
    for command in [&["check"][..], &["walk"], &["check", "--trace-out", "traces"]] {
        let text = program.exits(1, command);
        assert!(text.contains(r"\u2028\u202e\u001b[2J\u000d") && !text.contains(is_harmful), "{text:?}");
    }
    let count = |folder: &Path| folder.read_dir().expect("a folder").count();
    assert_eq!((count(program.folder.path()), count(&program.folder.path().join("traces"))), (1, 6));

    let text = program.exits(1, &["check", "--json"]);
    assert!(!text.contains(is_harmful), "{text:?}");
    let line: Value = serde_json::from_str(&text).expect("JSON");
    let cause = line["properties"][3]["cause"].as_str().expect("a cause");
    assert!(cause.contains("\u{2028}\u{202e}\x1b[2J\r\nend"), "{cause:?}");
}

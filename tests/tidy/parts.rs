//! The scripts in `.ci` run the parts that you name, and never report a failed part as passed.

use std::process::Command;

use crate::links::root;

/// A script like `.ci/long`. The failures are not the last commands of their parts, so only `set -e` notices them.
const SCRIPT: &str = r#"
    source .ci/common.sh
    source .ci/parts.sh

    part bad "fails"
    part_bad() { false; echo unreachable; }
    part piped "fails in a pipe"
    part_piped() { false | cat; echo unreachable; }
    part good "passes"
    part_good() { echo "good has run"; }
    part missing "needs a package, without root"
    part_missing() {
        id() { echo 1000; }
        apt-get() { echo unreachable; }
        need no-such-command its-package
    }
    part stop "is interrupted"
    part_stop() { kill -TERM $$; }

    choose_parts "$@"
    run_parts_and_report "$target"
"#;

#[test]
fn a_run_goes_on_after_a_failure_and_then_fails() {
    let output = run(&[]).unwrap_err();
    for row in ["bad FAILED", "piped FAILED", "good passed", "missing FAILED"] {
        assert!(output.contains(row), "{output}");
    }
    assert!(output.contains("needs the package its-package"), "{output}");
    assert!(!output.contains("unreachable"), "{output}");
}

#[test]
fn only_the_named_parts_run() {
    assert!(run(&["good"]).unwrap().contains("good has run"));
    assert!(run(&["bad", "good"]).unwrap_err().ends_with("did not pass: long bad"));
    assert!(run(&["good", "god"]).unwrap_err().starts_with("god is not a part"));
    assert!(run(&["--list"]).unwrap().starts_with("bad fails piped fails in a pipe good passes"));
}

#[test]
fn an_interrupted_run_fails_and_keeps_its_verdicts() {
    let output = run(&["good", "stop", "bad"]).unwrap_err();
    for row in ["good passed", "stop interrupted", "bad not run"] {
        assert!(output.contains(row), "{output}");
    }
}

/// The words that the script has printed, as an error if it has failed.
fn run(arguments: &[&str]) -> Result<String, String> {
    let logs = tempfile::tempdir().expect("there is a temporary folder");
    let output = Command::new("bash")
        .args(["-c", SCRIPT, "long"])
        .args(arguments)
        .current_dir(root())
        .env("CARGO_TARGET_DIR", logs.path())
        .output()
        .expect("bash runs");

    let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("it is text");
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if output.status.success() { Ok(words) } else { Err(words) }
}

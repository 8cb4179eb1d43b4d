//! Inputs, results and subtasks pass through `work` unchanged, or it says what has happened.

use std::fs;
use std::io::Read;

use althing_test_support::sized;
use serde_json::json;

use super::{Bench, assert_contains};

/// The server's answer, without a parser that would round numbers.
fn raw_task(bench: &Bench, task: usize) -> String {
    let mut answer = String::new();
    let mut connection = bench.server.open(&["GET", &format!("/v1/tasks/{task}")], "");
    connection.read_to_string(&mut answer).expect("there is an answer");
    answer
}

#[test]
fn json_stays_as_written_and_what_only_looks_like_a_number_stays_text() {
    let deep = format!("{}{}", "[".repeat(110), "]".repeat(110));
    let json =
        ["42", "-1.5", "3.0", "1e-07", "123456789012345678901234567890", r#"{"z":1.10,"a":1234e56}"#, "null"];
    let texts = ["1234e56", "007", "1.10", "-0", "1e999", "[1e999]", "1.2.3", "12 apples", &deep];
    let cases =
        json.map(|it| (it, it.to_owned())).into_iter().chain(texts.map(|it| (it, format!("\"{it}\""))));
    let (bench, cases) = (Bench::start(&[]), cases.collect::<Vec<_>>());
    for (task, (printed, _)) in (1..).zip(&cases) {
        fs::write(bench.path(&format!("output-{task}")), format!("{printed}\n")).expect("there is room");
        bench.post(&json!({ "title": "print" }));
    }
    bench.drain(&[], r#"cat "$SHARED/output-$task""#);
    for (task, (_, result)) in (1..).zip(&cases) {
        let answer = raw_task(&bench, task);
        let is_result = |end| answer.contains(&format!("\"result\":{result}{end}"));
        assert!(is_result(',') || is_result('}'), "{result}: {answer}");
    }
}

#[test]
fn a_program_gets_all_results_and_its_input_as_written() {
    const INPUT: &str = r#"{"z":123456789012345678901234567890,"a":1.10}"#;
    let bench = Bench::start(&[]);
    // An answer has room for 16 of their results.
    let parts = sized(17, 20);
    bench.post(&vec![json!({ "title": "part" }); parts as usize].into());
    let after = json!((1..=parts).collect::<Vec<_>>());
    let last = format!(r#"{{"title":"sum","after":{after},"touches":["src/"],"input":{INPUT}}}"#);
    assert_eq!(bench.server.send(&["POST", "/v1/tasks"], &last).0, 200);
    // A shell reads a line byte by byte, which takes too long for this one.
    let script = r#"cat >"$0"; head -c 250000 /dev/zero | tr '\0' x"#;
    let mut work = bench.server.command(&["work", "--until-idle", "--", "sh", "-c", script]);
    let file = format!("input-{}-1", parts + 1);
    let work = super::spawn(work.arg(bench.path(&file)));
    // On a busy machine, all tasks together can take longer than one wait may.
    (1..=parts + 1).for_each(|task| bench.wait_for(task, "done"));
    assert_eq!(super::finish(work), Some(0));
    let input = bench.input(parts + 1, 1);
    assert!(
        (1..=parts).all(|task| input["results"][task.to_string()].as_str().map(str::len) == Some(250_000))
    );
    assert_eq!((&input["touches"], input.get("omitted_results")), (&json!(["src/"]), None));
    assert!(bench.read(&file).contains(INPUT));
}

#[test]
fn a_success_is_not_repeated_because_of_its_output() {
    let bench = Bench::start(&[]);
    bench.post(&vec![json!({ "title": "print" }); 3].into());
    let script =
        r"case $task in 1) printf 'a\377';; 2) yes | head -c 3000000;; 3) head -c 200000 /dev/zero;; esac";
    bench.drain(&[], script);
    let outputs =
        [(b"a\xff".to_vec(), "UTF-8"), (b"y\n".repeat(1_500_000), "longer"), (vec![0; 200_000], "escaped")];
    for (number, (bytes, why)) in (1..).zip(outputs) {
        let task = bench.task(number);
        assert_eq!((&task["state"], &task["attempt"]), (&json!("done"), &json!(1)));
        assert_contains(&task["result"]["output_omitted"], why);
        assert!(fs::read(task["result"]["file"].as_str().expect("a path")).expect("it was kept") == bytes);
    }
}

#[test]
fn a_program_splits_its_task_and_gets_it_back_with_the_results() {
    let bench = Bench::start(&[]);
    bench.post(&json!({ "title": "whole", "attempts": 1 }));
    let script = r#"if [ $task-$run = 1-1 ]; then
        echo '{"title":"a"} [{"title":"b"}, {"title":"c"}]' >"$ALTHING_SUBTASKS"; echo 'three parts'
    else echo "result $task"; fi"#;
    bench.drain(&[], script);
    assert_eq!(bench.task(1)["result"], "result 1");
    assert_eq!(bench.input(1, 2)["results"], json!({ "2": "result 2", "3": "result 3", "4": "result 4" }));
    assert_contains(&bench.input(1, 2)["previous"]["note"], "three parts");
}

#[test]
fn bad_subtasks_are_a_failed_attempt_that_says_why() {
    for (subtasks, why) in [("{", "it is not JSON"), (r#"{"title":"a","colour":1}"#, "colour")] {
        let bench = Bench::start(&[]);
        bench.post(&json!({ "title": "whole", "attempts": 1 }));
        bench.drain(&[], &format!(r#"echo '{subtasks}' >"$ALTHING_SUBTASKS""#));
        assert_eq!(bench.task(1)["state"], "failed");
        assert_contains(&bench.task(1)["note"], why);
    }
}

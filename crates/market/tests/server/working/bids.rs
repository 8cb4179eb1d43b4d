//! Bids for kinds of tasks, and the costs that programs report.

use serde_json::json;

use super::{Bench, assert_fails, spawn};
use crate::common::until;

#[test]
fn a_program_bids_for_a_kind_and_reports_what_results_and_failures_cost() {
    let bench = Bench::start(&[]);
    bench.post(&json!([{ "title": "a", "kind": "fix" }, { "title": "b" }]));
    let script = r#"case $task-$run in
        1-1) echo 30 >"$ALTHING_COST"; exit 1 ;;
        1-2) echo 50 >"$ALTHING_COST" ;;
        *) echo much >"$ALTHING_COST" ;;
    esac"#;
    bench.drain(&["--name", "ada", "--cost", "3", "--bid", "fix=7,match=90,time=2min"], script);
    let (fix, other) = (bench.task(1), bench.task(2));
    assert_eq!(
        json!([fix["price"], fix["history"][0]["cost"], fix["history"][1]["cost"]]),
        json!([7, 30, 50])
    );
    assert_eq!(
        fix["history"][0]["award"]["winner"]["bid"],
        json!({ "cost": 7, "match": 90, "seconds": 120.0 })
    );
    assert_eq!(
        json!([other["state"], other["price"], other["history"][0]["cost"]]),
        json!(["done", 3, null])
    );
    assert_eq!(bench.input(1, 1)["kind"], "fix");
}

#[test]
fn a_cost_counts_although_the_attempt_was_cancelled_or_split_first() {
    let bench = Bench::start(&[]);
    bench.post(&json!([{ "title": "a" }, { "title": "b" }]));
    let script = format!(
        r#"cd "{}"; echo ${{task}}0 >"$ALTHING_COST"; touch began-$task; until [ -e go-$task ]; do sleep 0.02; done"#,
        bench.path("").display(),
    );
    let _work = spawn(&mut bench.command(&["--name", "ada"], &script));
    bench.await_mark("began-1");
    assert!(bench.server.run(&["cancel", "1"]).status.success());
    bench.mark("go-1");
    bench.await_mark("began-2");
    let subtask = json!({ "title": "c", "needs": ["another agent"] });
    bench
        .server
        .must("/v1/tasks/2/split", &json!({ "agent": "ada", "token": bench.token(2), "tasks": [subtask] }));
    bench.mark("go-2");
    until("the cost is recorded", || !bench.task(2)["history"][0]["cost"].is_null());
    bench
        .server
        .must("/v1/tasks/1/give-back", &json!({ "agent": "ada", "token": bench.token(1), "cost": 99 }));
    assert_eq!([1, 2].map(|task| bench.task(task)["history"][0]["cost"].clone()), [10, 20]);
    assert_eq!(bench.server.get("/v1/agents").1["agents"][0]["spent"], 30);
}

#[test]
fn a_bad_bid_is_refused_with_its_cause() {
    let bench = Bench::start(&[]);
    assert_fails(&mut bench.command(&["--bid", "fix"], ""), "expected KIND=PRICE");
    assert_fails(&mut bench.command(&["--bid", "fix=1,match=0"], ""), "between 1 and 100");
    assert_fails(&mut bench.command(&["--bid", "fix=1", "--bid", "fix=2"], ""), "two bids for `fix`");
}

//! A plan of ten tasks survives a killed agent, an outage of all agents, a conflict and a server restart.

use std::fs;
use std::process::Command;

use althing_test_support::sized;
use serde_json::json;

use super::repository::Repository;
use super::{finish, spawn};
use crate::common::until;

/// Each task is listed once, in `ledger` or in a file of its own, and no conflict is left.
const CHECK: &str = "set -e
    test -z \"$(cat ledger own-* 2>/dev/null | sort | uniq -d)\"
    if grep -qv '^[0-9]*$' ledger; then exit 1; fi
";

/// The title lists the tasks whose work the agent must find.
const AGENT: &str = r#"
if [ -e "$SHARED/outage" ]; then echo $task >>"$SHARED/refusals"; echo 'usage limit reached'; exit 75; fi
title=${work#*'"title":"needs'}
for needed in ${title%%'"'*}; do
    cat ledger own-* 2>/dev/null | grep -qx $needed || { mark incomplete; exit 1; }
done
case $task in
    2 | 3) mark begun-$task; await begun-2; await begun-3;;
    4) if [ ! -e "$SHARED/killed" ]; then
        [ ! -e "$SHARED/hanging" ] || exit 75
        echo 4 >own-4; echo $NUMBER >"$SHARED/victim"; mark hanging; await never
    fi;;
    8) mark begun-8; await restarted;;
esac
case $task in 4 | 9) echo $task >>own-$task;; *) echo $task >>ledger;; esac
[ $((task % 2)) = 0 ] || { git add . && git commit -qm "Do task $task"; }
"#;

/// What each task depends on. Tasks 2 and 3 don't say that they touch the ledger, so they conflict.
const AFTER: [&[u64]; 10] =
    [&[], &[1], &[1], &[1], &[2, 3, 4], &[2, 3, 4], &[2, 3, 4], &[5, 6], &[7], &[8, 9]];

#[test]
fn ten_tasks_are_merged_exactly_once_whatever_goes_wrong() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    repository.commit("check.sh", CHECK);
    repository.commit("ledger", "");
    let main = repository.git(&["rev-parse", "HEAD"]);
    let plan = (1..).zip(AFTER).map(|(task, after)| {
        let title = after.iter().fold("needs".to_owned(), |title, task| format!("{title} {task}"));
        let touches = match task {
            4 => vec!["own-4"],
            5..=8 | 10 => vec!["ledger"],
            _ => vec![],
        };
        json!({ "title": title, "after": after, "touches": touches })
    });
    bench.post(&plan.collect());
    // This holds task 4 back, so that it alone gets a lease that is short enough to expire.
    bench.post(&json!({ "title": "gate", "touches": ["own-4"], "priority": 1 }));
    assert_eq!(bench.server.work("gatekeeper")["task"], 11);
    let options = ["--until-idle", "--check", "sh check.sh"];
    let agent = |number: usize| spawn(repository.command(&options, AGENT).env("NUMBER", number.to_string()));
    let mut agents: Vec<_> = (0..4).map(agent).collect();

    [2, 3].into_iter().for_each(|task| bench.wait_for(task, "done"));
    bench.set_lease(sized("2s", "8s"));
    bench.server.must(
        "/v1/tasks/11/result",
        &json!({ "agent": "gatekeeper", "token": bench.server.token(11), "result": "" }),
    );
    bench.await_mark("hanging");
    ["outage", "killed"].into_iter().for_each(|name| bench.mark(name));
    drop(agents.remove(bench.read("victim").trim().parse().expect("a number")));
    bench.set_lease("1h");
    // That is more often than the task has attempts.
    until("the agents keep saying later", || bench.read("refusals").lines().count() > 3);
    fs::remove_file(bench.path("outage")).expect("it exists");
    bench.await_mark("begun-8");
    bench.server.restart();
    bench.mark("restarted");
    bench.wait_for(10, "done");
    assert_eq!(agents.into_iter().map(finish).collect::<Vec<_>>(), [Some(0); 3]);

    let mut merged = repository.merged();
    merged.sort_unstable();
    assert_eq!(merged, (1..=10).collect::<Vec<_>>());
    assert!(!bench.path("incomplete").exists(), "an agent lacked the work of a predecessor");
    let previous = [2, 3].map(|task| bench.input(task, 2)["previous"].to_string()).concat();
    assert!(previous.contains("conflict in ledger") && previous.contains("<<<<<<<"), "{previous}");
    assert_eq!(
        (repository.git(&["rev-parse", "HEAD"]), repository.git(&["status", "--short"])),
        (main, String::new())
    );
    repository.assert_is_tidy();
    assert_eq!((repository.show("ledger").lines().count(), repository.show("own-4")), (8, "4".into()));
    repository.git(&["switch", "--quiet", "althing"]);
    assert!(repository.enter(Command::new("sh").arg("check.sh")).output().expect("it runs").status.success());
}

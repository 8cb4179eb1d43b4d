//! What uses an attempt and what doesn't, and when `--until-idle` ends.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::Signal;
use serde_json::json;

use super::proxy::Proxy;
use super::{Bench, assert_contains, assert_fails, finish, spawn};

#[test]
fn later_uses_no_attempt() {
    let bench = Bench::start(&[]);
    bench.post(&json!({ "title": "a", "attempts": 1 }));
    bench.drain(&[], "[ $run = 3 ] || { echo 'usage limit'; exit 75; }");
    assert_eq!(bench.task(1)["state"], "done");
    assert_contains(&bench.input(1, 3)["previous"]["note"], "usage limit");
}

#[test]
fn the_next_attempt_sees_both_streams() {
    let bench = Bench::start(&[]);
    bench.post(&json!({ "title": "a" }));
    bench.drain(&[], "[ $run = 2 ] || { seq 100000; echo quota; echo oops >&2; exit 1; }");
    let previous = &bench.input(1, 2)["previous"];
    assert_contains(&previous["stdout"], "99999\n100000\nquota");
    assert_eq!((&previous["stderr"], &previous["note"]), (&json!("oops\n"), &json!("exit code 1: oops")));
}

/// Only a lower bound on the time is asserted, which a slow machine cannot break.
#[test]
fn all_slots_back_off_together() {
    let bench = Bench::start(&[]);
    let post = |count| bench.post(&vec![json!({ "title": "a", "attempts": 1 }); count].into());
    post(4);
    let script =
        r#"mark $task; await 4; cut -d ' ' -f 1 /proc/uptime | tr -d . >"$SHARED/time-$task"; exit 1"#;
    let _work = spawn(&mut bench.command(&["--capacity", "4"], script));
    (1..=4).for_each(|task| bench.wait_for(task, "failed"));
    // An early request may be waiting for the fifth task, but then the pause is two seconds or more.
    post(2);
    (5..=6).for_each(|task| bench.wait_for(task, "failed"));
    let time = |task: u64| bench.read(&format!("time-{task}")).trim().parse::<u64>().expect("a number");
    assert!(time(6) >= time(4) + 100, "{} and {} hundredths of a second", time(4), time(6));
}

#[test]
fn until_idle_keeps_its_slots_while_tasks_wait() {
    let bench = Bench::start(&[]);
    bench.post(&json!({ "title": "root" }));
    bench.post(&vec![json!({ "title": "leaf", "after": [1] }); 3].into());
    // The leaves can only end if all three run at once.
    bench.drain(
        &["--capacity", "3"],
        "if [ $task = 1 ]; then sleep 0.3; else mark $task; await 2; await 3; await 4; fi",
    );
    assert!((1..=4).all(|task| bench.task(task)["state"] == "done"));
}

#[test]
fn a_program_that_cannot_start_uses_no_attempt() {
    let bench = Bench::start(&[]);
    bench.post(&vec![json!({ "title": "a", "attempts": 1 }); 4].into());
    let program = bench.path("agent");
    fs::write(&program, "#!/no/such/interpreter\n").expect("there is room");
    let work = || {
        let mut work = bench.server.command(&["work", "--capacity", "4", "--"]);
        work.arg(&program);
        work
    };
    assert_fails(&mut work(), "no executable file has this name");
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("it is ours");
    assert_fails(&mut work(), "cannot start");
    assert_fails(&mut bench.server.command(&["work", "--", "sh", "agnet.sh"]), "cannot start agnet.sh");
    bench.drain(&[], ":");
    assert!((1..=4).all(|task| bench.task(task)["state"] == "done"));
}

#[test]
fn ctrl_c_gives_back_running_tasks_and_one_whose_answer_is_on_its_way() {
    let bench = Bench::start(&[]);
    bench.post(&vec![json!({ "title": "a", "attempts": 1 }); 2].into());
    let (is_held, held) = (AtomicBool::new(false), bench.path("held"));
    let proxy = Proxy::start(&bench.server, move |request| {
        let answer = request.forward()?;
        if answer.1.contains(r#""task":2"#) && !is_held.swap(true, Ordering::SeqCst) {
            fs::write(&held, "").expect("there is room");
            std::thread::sleep(crate::common::LIMIT);
        }
        Some(answer)
    });
    let work =
        spawn(&mut bench.command(&["--capacity", "4", "--url", &proxy.url], "mark begun; await never"));
    ["begun", "held"].into_iter().for_each(|name| bench.await_mark(name));
    work.signal(Signal::INT);
    assert_eq!(finish(work), Some(0));
    bench.drain(&[], ":");
    assert!((1..=2).all(|task| bench.task(task)["state"] == "done"));
}

//! `althing-market work`, with programs that behave and others.

use std::io::{Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::thread::{scope, sleep};
use std::time::Duration;

use althing_test_support::sized;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::beats::{Work, read, shared};
use crate::common::{LIMIT, program, spawn_logged, until};
use crate::watched::Watched;

#[test]
fn what_a_program_prints_is_the_result() {
    let watched = Watched::start(&[]);
    let programs = [
        (r#"echo "$work" | grep -o '"title":"[^"]*"'"#, Ok(json!(r#""title":"a task""#))),
        ("echo '{ \"pages\": [1, 2] }'", Ok(json!({ "pages": [1, 2] }))),
        ("printf 'two\nlines\n'", Ok(json!("two\nlines"))),
        (":", Ok(json!(""))),
        ("echo half; echo 'no network' >&2; exit 124", Err("exit code 124: no network")),
        ("kill -9 $$", Err("exit code 137")),
        ("echo quota; exit 1", Err("exit code 1: quota")),
    ];
    for (script, expected) in programs {
        let task = watched.post(&json!({ "title": "a task", "attempts": 1 }));
        let output = watched.command(&["--until-idle"], script).output().expect("it runs");
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        let task = watched.task(task);
        match expected {
            Ok(result) => assert_eq!(task["result"], result, "{script}"),
            Err(why) => {
                assert_eq!(task["state"], "failed", "{script}");
                assert!(task["note"].as_str().is_some_and(|note| note.starts_with(why)), "{task}");
            }
        }
    }
}

#[test]
fn a_program_that_does_not_exist_fails_no_task() {
    let watched = Watched::start(&[]);
    let task = watched.post(&json!({ "title": "a" }));
    let output = watched.server.run(&["work", "--", "nonsense"]);
    assert_eq!(output.status.code(), Some(2));
    let text = String::from_utf8(output.stderr).expect("text");
    assert!(text.contains("althing-market: cannot start nonsense: no executable file"), "{text}");
    assert_eq!((&watched.task(task)["state"], &watched.task(task)["note"]), (&json!("open"), &Value::Null));
}

#[test]
fn nothing_of_a_program_outlives_its_attempt() {
    let watched = Watched::start(&["--retry-delay", "0s"]);
    // The last two programs keep a core busy, so the quick version lets them begin shortly before their end.
    let idle = sized("beat; sleep 0.7", ":");
    let programs = [
        ("never ends", "beats"),
        ("ignores signals", "trap '' HUP INT QUIT TERM; beats"),
        ("has a name that is no text", r"printf '\377' >/proc/$$/comm; beats"),
        ("closes its output", "exec >&- 2>&-; beats"),
        ("prints 10 MB", "beat; beats & yes | head -c 10000000; sleep 600"),
        ("leaves something in another session", r#"setsid sh -c "$BEGIN beats" & noted; exit 1"#),
        ("leaves something and has a result", "beats & noted; [ $is_first = 0 ]"),
        ("starts itself again and again", &format!("{idle}; again; sleep 600")),
        ("does so in a new session each time", &format!("{idle}; flee; sleep 600")),
    ];
    let run_twice = |name: &str, script: &str| {
        let mut limit = sized(1, 3);
        until(&format!("both attempts begin within their time limit: {name}"), || {
            let task =
                watched.post(&json!({ "title": name, "needs": [name], "time_limit": limit, "attempts": 2 }));
            let work = watched.command(&["--until-idle", "--can", name], script).output();
            assert_eq!(work.expect("it runs").status.code(), Some(0), "{name}");
            limit *= 2;
            read(&watched.notes()).keys().filter(|(noted, _)| *noted == task).count() == 2
        });
    };
    scope(|scope| {
        programs.into_iter().for_each(|(name, script)| _ = scope.spawn(|| run_twice(name, script)))
    });
    assert_eq!(shared(&read(&watched.notes())), [].into());
    assert_nothing_is_left(&watched);
}

#[test]
fn whoever_is_killed_or_paused_another_agent_can_begin() {
    let harms: [(&str, fn(&Work)); 4] = [
        ("work is killed", |ada| ada.signal(Signal::KILL)),
        ("work is paused", |ada| ada.signal(Signal::STOP)),
        ("the guard is killed", |ada| ada.signal_guard(Signal::KILL)),
        ("the guard is paused", |ada| ada.signal_guard(Signal::STOP)),
    ];
    let attempt = |(what, harm): (&str, fn(&Work))| {
        let watched = Watched::start(&["--lease", sized("2s", "3s"), "--retry-delay", "0s"]);
        let task = watched.post(&json!({ "title": what, "time_limit": sized(2, 3), "attempts": 100 }));
        // The first program that gets to run never ends.
        let script = r#"[ -s "$BEATS" ] || beats; beat; sleep 0.2; beat; echo done"#;
        let ada = watched.work(&["--can", "ada"], script);
        until("the program runs", || !read(&watched.notes()).is_empty());
        harm(&ada);
        let bob = watched.work(&[], script);
        watched.wait_for(task, "done");
        let attempts = read(&watched.notes());
        assert!(attempts.len() > 1, "{what}: {attempts:?}");
        assert_eq!(shared(&attempts), [].into(), "{what}: {attempts:?}");
        drop(bob);
        if what != "work is killed" {
            ada.signal(Signal::CONT);
            let next = watched.post(&json!({ "title": "next", "needs": ["ada"] }));
            until("ada goes on", || {
                watched.task(next)["attempt"] != json!(1) || watched.task(next)["state"] != "open"
            });
        }
    };
    scope(|scope| harms.into_iter().for_each(|harm| _ = scope.spawn(move || attempt(harm))));
}

#[test]
fn the_program_of_a_cancelled_task_is_killed_long_before_its_lease_ends() {
    let watched = Watched::start(&[]);
    watched.post(&json!({ "title": "a" }));
    let mut work = watched.work(&["--until-idle"], "beats");
    until("the program runs", || !read(&watched.notes()).is_empty());
    assert!(watched.server.run(&["cancel", "1"]).status.success());
    until("the agent is idle", || work.0.try_wait().expect("it was started").is_some());
    assert_nothing_is_left(&watched);
}

/// A guard may be paused before it has begun.
#[test]
fn a_guard_that_is_too_late_starts_nothing() {
    let folder = tempfile::TempDir::new().expect("there is room");
    let (mut ours, theirs) = UnixStream::pair().expect("there are sockets");
    ours.write_all(b"{}\n1\n").expect("it is short");
    let mut guard = program();
    guard.args(["guard", "touch", "begun"]).current_dir(folder.path()).stdin(OwnedFd::from(theirs));
    let mut guard = spawn_logged(&mut guard);
    ours.set_read_timeout(Some(LIMIT)).expect("it is not zero");
    ours.read_exact(&mut [0]).expect("it says how the program has ended");
    // The program could be killed before it leaves a trace. But a guard renames itself before it starts one.
    let name = std::fs::read_to_string(format!("/proc/{}/comm", guard.id()));
    assert!(guard.wait().expect("it ends").success());
    assert_eq!(name.expect("it had not been reaped"), "althing-market\n");
    assert!(!folder.path().join("begun").exists());
}

fn interrupt(mut work: Work) -> Option<i32> {
    work.signal(Signal::INT);
    work.0.wait().expect("it ends").code()
}

#[test]
fn whoever_interrupts_it_gets_the_tasks_back() {
    let mut watched = Watched::start(&[]);
    let tasks = [(); 2].map(|()| watched.post(&json!({ "title": "long" })));
    let work = watched.work(&["--capacity", "2"], "beats");
    until("both programs run", || read(&watched.notes()).len() == 2);
    assert_eq!(interrupt(work), Some(0));
    let why = |task: &u64| watched.task(*task)["note"].clone();
    assert_eq!(tasks.iter().map(why).collect::<Vec<Value>>(), ["its agent was stopped"; 2]);

    // Not everything is done, so what follows in a script must not run.
    let work = watched.work(&["--until-idle"], "beats");
    until("a program runs", || read(&watched.notes()).len() == 3);
    assert_eq!(interrupt(work), Some(130));

    // Without a server, nobody can take them back.
    let work = watched.work(&[], "beats");
    until("a program runs", || read(&watched.notes()).len() == 4);
    watched.server.stop();
    assert_eq!(interrupt(work), Some(0));
    assert_nothing_is_left(&watched);
}

#[track_caller]
fn assert_nothing_is_left(watched: &Watched) {
    let attempts = read(&watched.notes());
    sleep(Duration::from_millis(200));
    assert_eq!(read(&watched.notes()), attempts, "a program still runs");
}

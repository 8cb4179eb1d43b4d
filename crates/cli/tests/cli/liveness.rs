//! Tests of `althing liveness`, and of `althing replay` with its traces.

use althing_test_support::sized;
use serde_json::Value;

use crate::command::{folder, json_lines, run, text};

#[test]
fn a_missed_goal_is_printed_saved_and_replayed() {
    let folder = folder("liveness");
    let out = folder.to_str().expect("a path in Unicode");
    let mutant = ["liveness", "raft-election", "--mutant", "pre-vote-never-won"];
    let output = run(&[&mutant[..], &["--json", "--trace-out", out]].concat());
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let [line] = &json_lines(&output)[..] else { panic!("one line per mutant") };
    assert_eq!((&line["model"], &line["profile"]), (&"raft-election".into(), &Value::Null));
    assert_eq!((&line["mutant"], &line["expected"]), (&"pre-vote-never-won".into(), &"LeaderEmerges".into()));
    assert!(line["bounds"].as_str().expect("a string").starts_with("nodes=3,terms=1,"));
    assert_eq!((&line["complete"], &line["incomplete"]), (&true.into(), &Value::Null));
    assert_eq!(line["ok"], true, "it misses the expected goal");
    for number in ["explored", "faults_end_in", "unique_states", "steps"] {
        assert!(line[number].as_u64() > Some(0), "{number}: {line}");
    }
    assert!(line["seconds"].is_f64());
    let goals = line["goals"].as_array().expect("a list");
    assert_eq!((&goals[0]["name"], &goals[1]["name"]), (&"LeaderEmerges".into(), &"LeaderStays".into()));
    let goal = &goals[0];
    assert_eq!(goal["status"], "violated");
    assert!(goal["states_without"].as_u64() > Some(0));
    let (steps, cycle) = (goal["steps"].as_u64().expect("steps"), goal["cycle"].as_u64().expect("a cycle"));
    assert!(cycle < steps);
    let trace = goal["trace"].as_array().expect("the lines of the file");
    assert_eq!((trace.len() as u64, &trace[0]["cycle"]), (1 + steps, &goal["cycle"]));

    let path = folder.join("raft-election-pre-vote-never-won-LeaderEmerges.jsonl");
    for ending in ["html", "txt", "mmd", "shiviz.log", "itf.json"] {
        assert!(path.with_extension(ending).is_file(), "{ending}");
    }
    let files = std::fs::read_dir(&folder).expect("a folder").count();
    assert_eq!(files, 2 * 6, "six files for each of the two goals");
    let replay = run(&["replay", path.to_str().expect("a path in Unicode")]);
    assert_eq!(replay.status.code(), Some(1));
    let expected = format!(
        "{steps} steps conform; step {steps} leads back to the state after step {cycle}, so the last {} can \
         repeat forever; LeaderEmerges is violated\n",
        steps - cycle
    );
    assert!(text(&replay.stdout).ends_with(&expected), "{}", text(&replay.stdout));

    let shown = text(&run(&mutant).stdout);
    for words in ["caught", "LeaderEmerges missed: ", "-- from here on, for ever --"] {
        assert!(shown.contains(words), "{shown}");
    }
}

/// If the last step shows that the goal is missed, earlier violations of invariants do not matter.
#[test]
fn a_trace_without_a_next_step_misses_its_goal() {
    let folder = folder("stuck");
    let out = folder.to_str().expect("a path in Unicode");
    let output = run(&["liveness", "--mutant", "nobody-times-out", "--json", "--trace-out", out]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let goal = &json_lines(&output)[0]["goals"][0];
    assert_eq!((&goal["status"], &goal["cycle"]), (&"violated".into(), &Value::Null));
    let path = folder.join("raft-election-nobody-times-out-LeaderEmerges.jsonl");
    let path = path.to_str().expect("a path in Unicode");
    let replay = run(&["replay", path]);
    assert_eq!(replay.status.code(), Some(1));
    let expected = "3 steps conform; no further step is possible; LeaderEmerges is violated\n";
    assert!(text(&replay.stdout).ends_with(expected), "{}", text(&replay.stdout));

    // One step earlier, a further step is possible, so only the violated invariants are reported.
    let whole = std::fs::read_to_string(path).expect("a trace");
    let without_last = whole.trim_end().rsplit_once('\n').expect("several lines").0;
    std::fs::write(path, without_last.replace("\"steps\":3", "\"steps\":2")).expect("written");
    let replay = run(&["replay", path]);
    assert_eq!(replay.status.code(), Some(1));
    let shown = text(&replay.stdout);
    assert!(shown.ends_with("2 steps conform; Recoverability violated after step 0\n"), "{shown}");
}

#[test]
fn after_a_time_limit_the_exit_code_is_3() {
    let models = sized(&["raft-election"][..], &[]);
    let output = run(&[&["liveness", "--time-limit", "1ms", "--json"], models].concat());
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    let lines = json_lines(&output);
    let ended: Vec<_> = lines.iter().filter(|line| line["incomplete"] == "time limit").collect();
    assert!(!ended.is_empty());
    for line in ended {
        assert_eq!((&line["complete"], &line["ok"]), (&false.into(), &false.into()));
        assert!(line["goals"].as_array().expect("a list").iter().all(|goal| goal["status"] == "unknown"));
    }
}

#[test]
fn a_model_without_goals_has_nothing_to_check() {
    let output = run(&["liveness", "contract-net-timed"]);
    assert_eq!(output.status.code(), Some(0));
    assert!(text(&output.stdout).starts_with("PASSED: nothing to check: "), "{}", text(&output.stdout));
}

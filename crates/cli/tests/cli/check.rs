//! Tests of `althing check`, `mutants`, `explore` and `replay`.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Duration;

use althing_test_support::sized;
use serde_json::{Value, json};

use crate::command::{self, folder, json_lines, missing, run, text};

/// Bounds that are explored in a moment.
const SMALL: &str = "nodes=3,terms=1";
/// Bounds that would take far too long to explore completely.
pub const ENDLESS: &str = "nodes=3,terms=6,pre_vote=1,symmetry=1";

pub fn spawn(args: &[&str]) -> Child {
    let mut command = command::program();
    command.args(args).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the command starts")
}

/// Runs a command that must be refused. The error must contain these names.
pub fn refused(args: &[&str], names: &[&str]) {
    let error = command::refused(&run(args));
    for name in names {
        assert!(error.contains(name), "{args:?}: {error}");
    }
}

#[test]
fn check_prints_its_json_fields() {
    let output = run(&["check", "raft-election", "--bounds", SMALL, "--json"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(output.stderr.is_empty(), "progress is only shown on a terminal: {}", text(&output.stderr));
    let [line] = &json_lines(&output)[..] else { panic!("one line per profile") };
    assert_eq!(line["model"], "raft-election");
    assert!(line["bounds"].as_str().expect("a string").starts_with("nodes=3,terms=1,"));
    for number in ["states", "unique_states", "max_depth"] {
        assert!(line[number].as_u64().expect(number) > 0);
    }
    assert!(line["states"].as_u64() >= line["unique_states"].as_u64());
    assert!(line["seconds"].is_f64());
    assert_eq!(line["engine"], "althing");
    // Each state takes at least 16 bytes: 8 for its fingerprint and 8 for the way to it.
    assert!(line["table_bytes"].as_u64() >= line["unique_states"].as_u64().map(|states| 16 * states));
    assert!(line.get("agrees").is_none(), "there is nothing to compare: {line}");
    assert_eq!(
        (&line["complete"], &line["symmetry"], &line["ok"]),
        (&true.into(), &false.into(), &true.into())
    );
    assert_eq!(line["transitions_uncovered"], Value::Array(vec![]));
    let properties = line["properties"].as_array().expect("a list");
    for property in properties {
        let expected = if property["kind"] == "always" { "holds" } else { "witnessed" };
        assert_eq!(property["status"], expected, "{property}");
    }
    for name in
        ["ElectionSafety", "VoteOnce", "Monotonic", "PersistBeforeSend", "NoSurprise", "Recoverability"]
    {
        assert!(properties.iter().any(|property| property["name"] == name), "{name}");
    }
}

#[test]
fn check_prints_a_table_with_verdicts() {
    let output = run(&["check", "raft-election", "--bounds", SMALL]);
    let table = text(&output.stdout);
    for word in ["model", "profile", "states", "depth", "seconds", "raft-election", "COMPLETE"] {
        assert!(table.contains(word), "{table}");
    }
}

#[test]
fn the_full_search_has_more_states_but_the_same_results() {
    let bounds = sized("nodes=3,terms=1,crashes=1", "nodes=3,terms=2");
    let check = |more: &[&str]| {
        let args = [&["check", "raft-election", "--bounds", bounds, "--json"], more].concat();
        json_lines(&run(&args)).remove(0)
    };
    let (reduced, full, both) = (check(&[]), check(&["--full-search"]), check(&["--engine", "both"]));
    assert!(reduced["scope"]["subsumption"] == true && full["scope"]["subsumption"] == false);
    assert!(reduced["unique_states"].as_u64() < full["unique_states"].as_u64());
    assert_eq!(full["unique_states"], both["unique_states"]);
    for figure in ["combinations", "properties", "transitions_uncovered", "ok"] {
        assert!(reduced[figure] == full[figure] && !full[figure].is_null(), "{figure}");
    }
}

#[test]
fn both_engines_are_compared_on_each_profile() {
    let both = ["check", "raft-election", "--bounds", SMALL, "--engine", "both"];
    let output = run(&[&both[..], &["--json"]].concat());
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let [ours, theirs] = &json_lines(&output)[..] else { panic!("one line per engine") };
    assert_eq!((&ours["engine"], &theirs["engine"]), (&"althing".into(), &"stateright".into()));
    for line in [ours, theirs] {
        assert_eq!((&line["agrees"], &line["differences"]), (&true.into(), &json!([])));
    }
    for figure in ["bounds", "states", "unique_states", "properties", "transitions_uncovered", "ok"] {
        assert_eq!(ours[figure], theirs[figure], "{figure}");
    }
    let table = text(&run(&both).stdout);
    for words in ["engine", "althing", "stateright", "1 of 1 explored", "The engines agree on 1 of 1."] {
        assert!(table.contains(words), "{table}");
    }
}

#[test]
fn stateright_can_explore_alone() {
    let output = run(&["check", "raft-election", "--bounds", SMALL, "--engine", "stateright", "--json"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let [line] = &json_lines(&output)[..] else { panic!("one line per profile") };
    assert_eq!((&line["engine"], &line["table_bytes"]), (&"stateright".into(), &Value::Null));
    assert!(line.get("agrees").is_none());
}

/// If a limit ends the searches, `agrees` is null.
#[test]
fn engines_that_a_limit_ended_are_not_compared() {
    let args = [
        "check",
        "raft-election",
        "--bounds",
        ENDLESS,
        "--engine",
        "both",
        "--time-limit",
        sized("0s", "500ms"),
        "--force",
    ];
    let output = run(&[&args[..], &["--json"]].concat());
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    let lines = json_lines(&output);
    assert_eq!(lines.len(), 2);
    for line in lines {
        assert_eq!((&line["agrees"], &line["differences"]), (&Value::Null, &json!([])));
        assert_eq!((&line["complete"], &line["incomplete"]), (&false.into(), &"time limit".into()));
    }
}

#[test]
fn list_names_models_bounds_profiles_and_mutants() {
    let models = althing_models::all();
    let all = text(&run(&["check", "--list"]).stdout);
    assert_eq!(all.lines().count(), models.len() + 2, "a line for each model, and a hint: {all}");
    assert!(models.iter().zip(all.lines()).all(|(model, line)| line.starts_with(model.name)), "{all}");

    let shown = text(&run(&["check", "raft-election", "--list"]).stdout);
    for word in ["raft-election", "terms", "quick", "full", "half-quorum"] {
        assert!(shown.contains(word), "{shown}");
    }
    let [line] = &json_lines(&run(&["check", "raft-election", "--list", "--json"]))[..] else {
        panic!("one line per model")
    };
    assert!(line["quick"].as_array().expect("a list").len() > 3);
    for word in
        ["liveness profiles", "four-servers-check-quorum", "stale-leader-not-told", "must miss LeaderStays"]
    {
        assert!(shown.contains(word), "{shown}");
    }
    let names = |list: &str, key: &str| -> Vec<Value> {
        line[list].as_array().expect("a list").iter().map(|item| item[key].clone()).collect()
    };
    assert!(names("liveness", "name").contains(&"pre-vote".into()));
    assert!(names("liveness_mutants", "mutant").contains(&"nobody-times-out".into()));
    assert!(!names("mutants", "mutant").contains(&"nobody-times-out".into()));
}

#[test]
fn a_mutant_is_caught_and_its_trace_can_be_replayed() {
    let folder = folder("mutant");
    let out = folder.to_str().expect("a path in Unicode");
    let output = run(&["mutants", "raft-election", "--mutant", "old-vote", "--json", "--trace-out", out]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let [line] = &json_lines(&output)[..] else { panic!("one line per mutant") };
    assert_eq!((&line["mutant"], &line["caught"]), (&"old-vote".into(), &true.into()));
    assert_eq!((&line["expected"], &line["caught_by"]), (&"ElectionSafety".into(), &"ElectionSafety".into()));
    assert_eq!(line["depth"], 7, "the shortest counterexample");

    let trace = folder.join("raft-election-old-vote.jsonl");
    let replay = run(&["replay", trace.to_str().expect("a path in Unicode")]);
    assert_eq!(replay.status.code(), Some(1));
    assert!(text(&replay.stdout).contains("7 steps conform; ElectionSafety violated after step 7"));
    drawings_are_sound(&folder.join("raft-election-old-vote"), 7);

    // A trace without its last step is refused. A trace with a changed effect does not conform.
    let whole = std::fs::read_to_string(&trace).expect("a trace");
    let without_last = whole.trim_end().rsplit_once('\n').expect("several lines").0;
    let variant = folder.join("variant.jsonl");
    let path = variant.to_str().expect("a path in Unicode");
    std::fs::write(&variant, without_last).expect("written");
    refused(&["replay", path], &["truncated", "6 of 7"]);
    std::fs::write(&variant, &whole[..whole.len() - 20]).expect("written");
    refused(&["replay", path], &["line 8"]);
    std::fs::write(&variant, whole.replacen("\"vote\":0", "\"vote\":1", 1)).expect("written");
    let output = run(&["replay", path, "--json"]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(json_lines(&output)[0]["conforms"], false);
    // The published protocol does not follow the trace of the mutant.
    std::fs::write(&variant, whole.replace("\"mutant\":\"old-vote\",", "")).expect("written");
    assert_eq!(run(&["replay", path]).status.code(), Some(1));
    std::fs::write(&variant, whole.replace("\"althing_trace\":1", "\"althing_trace\":2")).expect("written");
    refused(&["replay", path], &["version 2", "version 1"]);
    std::fs::write(&variant, whole.replace("\"old-vote\"", "\"new-vote\"")).expect("written");
    refused(&["replay", path], &["new-vote", "old-vote"]);
}

/// Checks the files of a counterexample in every format. They are at this path, with different endings.
fn drawings_are_sound(path: &Path, steps: usize) {
    let read = |ending| std::fs::read_to_string(path.with_extension(ending)).expect(ending);
    let story = read("txt");
    assert!(story.contains("\n  7. n") && story.contains("       now:  term "), "{story}");
    let diagram = read("mmd");
    assert!(diagram.starts_with("sequenceDiagram\n") && diagram.contains("n0->>n1"), "{diagram}");

    let log = read("shiviz.log");
    let lines: Vec<_> = log.lines().collect();
    assert_eq!(lines.len(), 2 * (3 + steps), "two lines for each start and for each step: {log}");
    let mut events: BTreeMap<&str, u64> = BTreeMap::new();
    for clock in lines.chunks(2).map(|event| event[1]) {
        let (host, clock) = clock.split_once(' ').expect("a host and a clock");
        let clock: BTreeMap<String, u64> = serde_json::from_str(clock).expect("JSON");
        *events.entry(host).or_default() += 1;
        // A host counts its own events, and only knows events of others that have happened.
        assert_eq!(clock.get(host), events.get(host), "{log}");
        assert!(clock.iter().all(|(host, time)| events.get(&**host) >= Some(time)), "{log}");
    }

    let trace: Value = serde_json::from_str(&read("itf.json")).expect("JSON");
    assert_eq!(trace["#meta"]["format"], "ITF");
    assert_eq!(trace["vars"], json!(["action", "node", "sent", "n0", "n1", "n2"]));
    let states = trace["states"].as_array().expect("a list");
    assert_eq!(states.len(), 1 + steps, "the initial state and one per step");
    assert_eq!(states[0]["n2"], "term 0, no vote, follower");
}

#[test]
fn a_trace_with_ticks_of_time_can_be_replayed() {
    let folder = folder("timed");
    let bounds = "claims=1,drift=0,short=1";
    let out = folder.to_str().expect("a path in UTF-8");
    let check = run(&["check", "contract-net-timed", "--bounds", bounds, "--trace-out", out]);
    assert_eq!(check.status.code(), Some(1), "{}", text(&check.stderr));
    let trace = folder.join("contract-net-timed-custom-ExclusiveExecution.jsonl");
    let lines = std::fs::read_to_string(&trace).expect("a trace");
    assert!(lines.contains(r#""input":"tick""#), "{lines}");
    let replay = run(&["replay", trace.to_str().expect("a path in UTF-8")]);
    assert_eq!(replay.status.code(), Some(1), "{}", text(&replay.stderr));
    assert!(
        text(&replay.stdout).contains("ExclusiveExecution violated after step"),
        "{}",
        text(&replay.stdout)
    );
    // Without the ticks, the lease of the manager has not expired.
    let mut untimely = folder.join("untimely");
    untimely.set_extension("jsonl");
    let ticks = lines.matches(r#""input":"tick""#).count();
    let steps = lines.lines().count() - 1;
    let fewer: Vec<_> = lines.lines().filter(|line| !line.contains(r#""input":"tick""#)).collect();
    let header = format!(r#""steps":{}"#, steps - ticks);
    let fewer = fewer.join("\n").replacen(&format!(r#""steps":{steps}"#), &header, 1);
    std::fs::write(&untimely, fewer + "\n").expect("written");
    let replay = run(&["replay", untimely.to_str().expect("a path in UTF-8")]);
    assert_eq!(replay.status.code(), Some(1), "{}", text(&replay.stderr));
    assert!(text(&replay.stdout).contains("does not conform"), "{}", text(&replay.stdout));
}

#[test]
fn unknown_names_are_refused_with_the_choices() {
    refused(&["check", "rafft"], &["rafft", "raft-election"]);
    refused(&["mutants", "rafft"], &["rafft", "raft-election"]);
    refused(&["explore", "rafft"], &["rafft", "raft-election"]);
    refused(&["mutants", "--mutant", "half"], &["half", "half-quorum"]);
    refused(&["liveness", "rafft"], &["rafft", "raft-election"]);
    refused(
        &["liveness", "raft-election", "--mutant", "half-quorum"],
        &["half-quorum", "nobody-times-out", "pre-vote-never-won"],
    );
    refused(&["check", "raft-election", "--bounds", "slow"], &["slow", "quick", "full"]);
    refused(&["check", "raft-election", "--bounds", "nods=3"], &["nods", "nodes"]);
    refused(&["check", "raft-election", "--bounds", "nodes=10"], &["nodes=10", "1 to 9"]);
    refused(&["check", "raft-election", "--bounds", "nodes=x"], &["nodes", "number"]);
    refused(&["check", "raft-election", "--bounds", "losses=1"], &["in_flight=1"]);
    refused(&["replay", "/nowhere/trace.jsonl"], &["/nowhere/trace.jsonl", &missing("/nowhere/trace.jsonl")]);
    refused(&["replay", env!("CARGO_MANIFEST_PATH")], &["not a trace"]);
}

#[test]
fn a_trace_with_nonexistent_nodes_does_not_conform() {
    let trace = folder("foreign").join("trace.jsonl");
    let path = trace.to_str().expect("a path in Unicode");
    let header = |bounds| format!(r#"{{"althing_trace":1,"model":"raft-election","bounds":"{bounds}"}}"#);
    let faults = "nodes=3,crashes=1,in_flight=1,losses=1,duplicates=1,cuts=1";
    let timer = r#"{"timer":"election"}"#;
    for (node, input) in [
        (3, format!(r#"{{"event":{timer}}}"#)),
        (63, format!(r#"{{"duplicate":{timer}}}"#)),
        (63, format!(r#"{{"crash":{timer}}}"#)),
        (63, format!(r#"{{"lose":{timer}}}"#)),
        (63, r#""restart""#.into()),
        (0, r#"{"cut":[0,20]}"#.into()),
        (0, r#"{"cut":[0,1,2]}"#.into()),
    ] {
        let line = format!(r#"{{"step":1,"node":{node},"input":{input},"effects":[]}}"#);
        std::fs::write(&trace, format!("{}\n{line}\n", header(faults))).expect("written");
        let output = run(&["replay", path]);
        assert_eq!(output.status.code(), Some(1), "{input}: {}", text(&output.stderr));
        assert!(text(&output.stdout).contains("cannot happen"), "{input}: {}", text(&output.stdout));
    }
}

#[test]
fn too_many_threads_are_refused() {
    assert_eq!(run(&["check", "--bounds", SMALL, "--threads", "100000"]).status.code(), Some(2));
}

#[test]
fn a_closed_pipe_is_no_error() {
    let mut child = spawn(&["check", "--list"]);
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("the command ends");
    assert!(output.stderr.is_empty(), "{}", text(&output.stderr));
    assert_eq!(output.status.code(), Some(0));
    // A verdict that is known stands, although nobody reads it.
    for (bounds, code) in [(SMALL, 0), ("terms=0", 1)] {
        let mut child = spawn(&["check", "raft-election", "--bounds", bounds]);
        drop(child.stdout.take());
        assert_eq!(child.wait().expect("the command ends").code(), Some(code));
    }
    // An exploration that ended early is incomplete.
    let mut child = spawn(&["check", "--json"]);
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("the command ends");
    assert!(output.stderr.is_empty(), "{}", text(&output.stderr));
    assert_eq!(output.status.code(), Some(3));
}

#[test]
fn an_address_in_use_is_refused() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("some port is free");
    let address = taken.local_addr().expect("an address").to_string();
    refused(&["explore", "raft-election", "--listen", &address], &[&address, "in use"]);
}

#[test]
fn the_explorer_serves_states_in_words() {
    // Another test may take the port before the explorer does.
    let (_explorer, address) = (0..10).find_map(|_| start_explorer()).expect("some port stays free");
    let page = get(&address, "/");
    assert!(page.contains("<html"), "{page}");
    let states = get(&address, "/.states/");
    assert!(states.contains("term 0, no vote, follower"), "{states}");
}

/// The explorer and its address. `None` if the address was taken meanwhile.
fn start_explorer() -> Option<(Killed, String)> {
    let free = TcpListener::bind("127.0.0.1:0").expect("some port is free");
    let address = free.local_addr().expect("an address").to_string();
    drop(free);
    let mut child = Killed(spawn(&["explore", "raft-election", "--listen", &address]));
    let mut said = String::new();
    BufReader::new(child.0.stderr.take().expect("piped")).read_line(&mut said).expect("the address");
    assert!(said.contains(&address), "{said}");
    (!said.contains("in use")).then_some((child, address))
}

/// A process that is killed when its test ends.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Sends an HTTP request, and retries until the server listens.
fn get(address: &str, path: &str) -> String {
    for _ in 0..2_400 {
        if let Ok(mut stream) = TcpStream::connect(address) {
            let request = format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n");
            stream.write_all(request.as_bytes()).expect("sent");
            let mut answer = Vec::new();
            let _ = stream.read_to_end(&mut answer);
            return text(&answer);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    panic!("no server listens on {address}");
}

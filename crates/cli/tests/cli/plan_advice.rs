//! The advice of `althing plan` comes first, and comes true.

use althing::coordination::simulator::{self, Running, Syncs, Task};
use althing::coordination::{Count, NonNegative, Positive};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use crate::command::{althing, folder, lines, number, printed, refused};

/// One task, then twelve in parallel, then one. Each takes 10.
fn fork_join(mut problem: Value) -> Vec<u8> {
    let parts: Vec<_> = (0..12).map(|part| format!("part {part}")).collect();
    let mut tasks = vec![json!({"name": "design", "time": 10})];
    tasks.extend(parts.iter().map(|name| json!({"name": name, "time": 10, "after": ["design"]})));
    tasks.push(json!({"name": "<merge>", "time": 10, "after": parts}));
    problem["tasks"] = tasks.into();
    problem.to_string().into_bytes()
}

#[test]
fn a_fork_is_advised_the_team_that_reaches_its_time() {
    for (problem, agents, time, bound) in [
        (json!({"agents": 20}), 12.0, 30.0, 30.0),
        (json!({}), 12.0, 30.0, 30.0),
        (json!({"agents": 5}), 4.0, 50.0, 35.0),
    ] {
        let advice = lines(&althing(&["plan", "-", "--json"], &fork_join(problem)), "advice").remove(0);
        assert_eq!(
            ["agents", "predicted", "lower_bound"].map(|it| number(&advice, it)),
            [agents, time, bound]
        );
        let schedule = advice["schedule"].as_array().expect("a list");
        let most = |field| schedule.iter().map(|it| number(it, field)).fold(0.0, f64::max);
        assert_eq!((schedule.len(), most("agent"), most("finish")), (14, agents, time));
    }
}

#[test]
fn the_answer_comes_first_and_the_reasons_on_request() {
    let problem = fork_join(json!({"agents": 20, "sync": {"price": 1.5, "shape": "linear"}}));
    let text = printed(&althing(&["plan", "-"], &problem));
    let expected = "Use 12 agents. A verified schedule takes 46.50, including 16.50 for syncs and rework.\n\
        The limit is the critical path, so more agents cannot help: \"design\", \"part 0\", \"<merge>\".\n\
        The smallest team within 5% of that has 6 agents, and takes 47.50.\n";
    assert!(text.starts_with(expected) && text.contains("lower bound"), "{text}");
    assert!(text.lines().count() < 22 && !text.contains("faults to tolerate"), "{text}");
    let details = printed(&althing(&["plan", "-", "--details"], &problem));
    assert!(details.starts_with(expected) && details.contains("- faults to tolerate: none"), "{details}");
}

fn independent_tasks(times: &[u32], agents: u32, window: u32) -> Value {
    let task = |(number, time)| json!({"name": format!("task {number}"), "time": time});
    let tasks: Vec<_> = times.iter().enumerate().map(task).collect();
    json!({"agents": agents, "tasks": tasks, "context": {"window": window, "each": 1}})
}

fn text_and_advice(problem: &Value) -> (String, Value) {
    let input = problem.to_string().into_bytes();
    let text = printed(&althing(&["plan", "-"], &input));
    let advice = lines(&althing(&["plan", "-", "--json"], &input), "advice").remove(0);
    (text, advice)
}

#[test]
fn a_verified_schedule_keeps_the_window() {
    let mut problem = independent_tasks(&[14, 2, 2, 2, 2, 2, 2, 2], 8, 4);
    let answer = "Use 3 agents. A verified schedule takes 14.00.";
    assert!(text_and_advice(&problem).0.starts_with(answer));
    problem.as_object_mut().expect("an object").remove("agents");
    assert!(text_and_advice(&problem).0.starts_with(answer));

    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..sized(20, 500) {
        let mut times: Vec<_> = (0..6).map(|_| random.random_range(0..4)).collect();
        times.push(random.random_range(1..9));
        let window = random.random_range(2..5);
        let (text, advice) = text_and_advice(&independent_tasks(&times, 4, window));

        let schedule = advice["schedule"].as_array().expect("a list");
        let work = schedule.iter().filter(|task| task["start"] != task["finish"]);
        let load = |agent: u32| work.clone().filter(|task| task["agent"] == agent).count();
        assert!((1..=4).all(|agent| load(agent) <= window as usize), "{text}");
    }
}

/// With 1.2 syncs, three agents would seem to take 3.32, and two 3.66.
#[test]
fn teams_are_compared_with_whole_syncs() {
    let mut problem = independent_tasks(&[1; 6], 3, 5);
    problem["sync"] = json!({"price": 0.55, "shape": "linear"});

    let (text, advice) = text_and_advice(&problem);
    assert!(text.starts_with("Use 2 agents. A verified schedule takes 4.100, including 1.100 for"), "{text}");
    let row = text.lines().find(|line| line.contains("advised")).expect("a row");
    assert!(row.contains("4.100"), "{text}");
    assert_eq!(number(&advice, "predicted"), 4.1);
}

#[test]
fn the_first_line_has_the_time_of_a_simulated_run() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..sized(20, 500) {
        let tasks = random.random_range(4..10);
        let price = random.random_range(0.05..0.5);
        let rework = random.random_range(0.0..0.05);
        let mut problem = independent_tasks(&vec![1; tasks], 4, random.random_range(3..8));
        problem["sync"] = json!({"price": price, "shape": "linear"});
        problem["rework"] = json!(rework);
        let (text, advice) = text_and_advice(&problem);

        let count = |field| Count::new(number(&advice, field) as u32).expect("a count");
        let linear =
            |price: f64| NonNegative::new(price * (number(&advice, "agents") - 1.0)).expect("a time");
        let syncs = Syncs {
            every: count("batch"),
            pause: linear(price),
            rework: linear(rework),
            running: Running::Held,
        };
        let task = Task { time: Positive::new(1.0).expect("a time"), after: Vec::new() };
        let run = simulator::run(&vec![task; tasks], count("agents"), syncs).expect("there is no cycle");
        assert!(text.contains(&format!("schedule takes {:.3}", run.makespan)), "{run:?}: {text}");
        assert!((number(&advice, "predicted") - run.makespan).abs() < 1e-9, "{run:?}: {advice}");
    }
}

#[test]
fn the_limit_names_the_delays() {
    let unequal = json!([{"name": "Ada", "speed": 2}, {"name": "Bob"}]);
    for (time, agents, bottleneck) in
        [(1, json!(2), "delays"), (10, json!(2), "agents"), (1, unequal, "agents")]
    {
        let after = json!([{"task": "first", "delay": 5}]);
        let mut tasks = vec![json!({"name": "first", "time": time})];
        tasks.extend(["a", "b", "c"].map(|name| json!({"name": name, "time": time, "after": after})));

        let (text, advice) = text_and_advice(&json!({"agents": agents, "tasks": tasks}));
        assert_eq!(advice["bottleneck"], bottleneck);
        assert!(text.contains("to reach other agents"), "{text}");
    }
}

#[test]
fn the_limit_names_the_syncs() {
    let mut problem = independent_tasks(&[1; 14], 9, 14);
    problem["sync"] = json!({"price": 0.3, "shape": "linear"});

    // Only 14 agents have a shorter schedule than 7, and they save 1 for 2.1 more in syncs.
    let (text, advice) = text_and_advice(&problem);
    assert!(text.starts_with("Use 7 agents."), "{text}");
    assert!(text.contains("The limit is coordination: more agents lose more to syncs"), "{text}");
    assert_eq!(advice["bottleneck"], "coordination");

    problem["agents"] = json!(2);
    let (text, advice) = text_and_advice(&problem);
    assert!(text.contains("at most 2. Syncs and rework take time"), "{text}");
    assert_eq!(advice["bottleneck"], "agents");
}

#[test]
fn the_gantt_chart_shows_the_advised_schedule_and_its_critical_path() {
    let file = folder("gantt").join("plan.svg");
    let arguments = ["plan", "-", "--gantt", file.to_str().expect("a path")];
    printed(&althing(&arguments, &fork_join(json!({"agents": 20}))));
    let svg = std::fs::read_to_string(&file).expect("the chart was written");
    assert!(
        svg.contains("Schedule for 12 agents: 30.00") && svg.contains("14 tasks on 12 agents, from 0 to 30")
    );
    assert!(
        svg.contains("&lt;merge&gt;: 20 to 30, on the critical path") && !svg.contains("<merge>"),
        "{svg}"
    );
    assert_eq!(svg.matches("on the critical path").count(), 3);
    let said = refused(&althing(&arguments, &fork_join(json!({"agents": 2, "decision": {"faults": 1}}))));
    assert!(said.contains("there is no schedule to draw") && said.contains("needs 3 agents"), "{said}");
}

#[test]
fn json_is_read_as_people_save_it() {
    let plain =
        r#"{"agents": 5, "ticks": 1000, "decision": {"faults": 1}, "tasks": [{"name": "1.0", "time": 2}]}"#;
    let expected = printed(&althing(&["plan", "-", "--json"], plain.as_bytes()));
    let pointed = plain.replace("5,", "5.0,").replace("1000", "1e3").replace("1}", "1.00}");
    let utf16: Vec<_> = format!("\u{feff}{plain}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [pointed.into_bytes(), format!("\u{feff}{plain}\r\n").into_bytes(), utf16] {
        assert_eq!(printed(&althing(&["plan", "-", "--json"], &bytes)), expected);
    }
    for (text, cause) in [
        (format!("// a plan\n{plain}"), "JSON does not allow comments"),
        (plain.replace("5,", "5, /* at most */"), "JSON does not allow comments"),
        (format!("```json\n{plain}\n```"), "code fence"),
        (format!("{plain}\n```"), "code fence"),
        (plain.replace("1000", "0.5"), "ticks: `0.5` is a fraction, expected a whole number from 1 to"),
        (plain.replace("2}", "2,5}"), "needs a decimal point"),
        (plain.replace("2}", "2,}"), "remove the trailing comma"),
        (plain.replace("2}", "NaN}"), "only finite numbers"),
        (plain.replace("2}", "None}"), "not Python's"),
        (plain.replace("2}", "\"2\"}"), "expected a number at"),
        (plain.replace("2}", "2, \"after\": \"a\"}"), "expected a list at"),
        (plain.replace("5,", "5"), "a comma is missing"),
        (plain.replace('"', "'"), "double quotation marks, not the single ones"),
        (plain.replace("\"ticks\"", "\u{201c}ticks\u{201d}"), "curly"),
    ] {
        let said = refused(&althing(&["plan", "-"], text.as_bytes()));
        assert!(said.contains(cause), "{cause}: {said}");
    }
}

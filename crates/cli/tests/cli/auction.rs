//! Tests of `althing auction`.

use std::process::Output;

use althing_test_support::sized;
use serde_json::{Value, json};

use crate::command::{althing, lines, plot, refused, text};

const ARTICLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/data/article-market.json");

fn auction(problem: &str, arguments: &[&str]) -> Output {
    althing(&[&["auction", "-"], arguments].concat(), problem.as_bytes())
}

fn article(arguments: &[&str]) -> Output {
    auction(&std::fs::read_to_string(ARTICLE).expect("the example"), arguments)
}

fn number(line: &Value, field: &str) -> i64 {
    line[field].as_i64().unwrap_or_else(|| panic!("{field} of {line}"))
}

#[test]
fn a_capability_with_two_spellings_is_refused() {
    let outputs = |can: &str, needs: &str| {
        let market = json!({
            "agents": [{"name": "a", "capabilities": [can], "cost": 1}, {"name": "b", "capabilities": [needs], "cost": 9}],
            "tasks": [{"name": "t", "needs": [needs], "work": 1, "value": 20}],
        });
        let plan = json!({
            "agents": [{"name": "a", "capabilities": [can]}, {"name": "b", "capabilities": [needs]}],
            "tasks": [{"name": "t", "needs": [needs], "time": 1}],
        });
        [auction(&market.to_string(), &[]), althing(&["plan", "-"], plan.to_string().as_bytes())]
    };

    for (can, needs) in [("Haul", "haul"), ("code review ", "code_review"), ("front-end", "frontend")] {
        for output in outputs(can, needs) {
            let said = refused(&output);
            assert!(said.contains(&format!("{can:?} and {needs:?} look alike")), "{said}");
        }
    }
    assert!(outputs("C", "C++").iter().all(|output| output.status.success()));
}

#[test]
fn a_task_whose_bid_equals_its_reserve_gets_that_reason() {
    let tasks = json!([{"name": "t", "needs": [], "work": 1, "value": 60, "reserve": 10}]);
    let problem =
        json!({"agents": [{"name": "a", "capabilities": [], "cost": 10}], "tasks": tasks}).to_string();
    for rule in ["vcg", "epsilon"] {
        let said = text(&auction(&problem, &["--rule", rule]).stderr);
        assert!(said.contains("the lowest bid equals the reserve, 10"), "{said}");
    }
}

#[test]
fn every_task_of_the_article_is_done_and_the_totals_add_up() {
    for arguments in [["--json", "--rule", "first"], ["--json", "--rule", "second"]] {
        let output = article(&arguments);
        let (tasks, agents, market) =
            (lines(&output, "task"), lines(&output, "agent"), lines(&output, "market"));
        assert_eq!((tasks.len(), agents.len(), market.len()), (12, 5, 1));
        let sum = |of: &[Value], field| of.iter().map(|line| number(line, field)).sum::<i64>();
        for (of, field) in [(&tasks, "value"), (&tasks, "cost"), (&tasks, "surplus")] {
            assert_eq!(sum(of, field), number(&market[0], field), "{field}");
        }
        assert_eq!(sum(&tasks, "price"), number(&market[0], "paid"));
        assert_eq!(sum(&agents, "paid"), number(&market[0], "paid"));
        assert_eq!(sum(&agents, "tasks"), 12);
        let end = tasks.iter().map(|task| number(task, "end")).max();
        assert_eq!(end, Some(number(&market[0], "makespan")));
        for task in &tasks {
            assert_eq!(task["fate"], "done");
            let (cost, price) = (number(task, "cost"), number(task, "price"));
            assert!(cost <= price && price <= number(task, "value"), "{task}");
            let alone = number(task, "bids") == 1;
            let expected = match (arguments[2], alone) {
                ("first", _) => cost,
                (_, true) => number(task, "value"), // In this file, each reserve is the value.
                (..) => continue,
            };
            assert_eq!(price, expected, "{task}");
        }
    }
}

/// No agent exceeds its capacity, and no task starts before its dependencies are done.
#[test]
fn capacities_and_dependencies_are_respected() {
    let problem: Value =
        serde_json::from_str(&std::fs::read_to_string(ARTICLE).expect("the example")).expect("JSON");
    for seed in ["1", "2", "3", "4", "5"] {
        let tasks = lines(&article(&["--json", "--seed", seed]), "task");
        for task in &tasks {
            let overlaps = |other: &&Value| {
                other["agent"] == task["agent"]
                    && number(other, "start") < number(task, "end")
                    && number(task, "start") < number(other, "end")
            };
            assert_eq!(tasks.iter().filter(overlaps).count(), 1, "{task}");
            let written = problem["tasks"].as_array().expect("tasks").iter();
            let written =
                written.clone().find(|it| it["name"] == task["task"]).expect("a task of the problem");
            for earlier in written["after"].as_array().into_iter().flatten() {
                let earlier = tasks.iter().find(|it| it["task"] == *earlier).expect("a task");
                assert!(number(earlier, "end") <= number(task, "start"), "{task}");
            }
        }
    }
}

#[test]
fn the_seed_determines_the_costs() {
    let costs = |seed| -> Vec<_> {
        lines(&article(&["--json", "--seed", seed]), "task").iter().map(|task| task["cost"].clone()).collect()
    };
    assert_eq!(costs("7"), costs("7"));
    assert_ne!(costs("7"), costs("8"));
}

#[test]
fn a_table_is_printed_without_json() {
    let output = article(&[]);
    let text = text(&output.stdout);
    assert!(output.status.success());
    assert!(text.contains("utilisation") && text.contains("12 of 12 tasks done"), "{text}");
}

/// A market with one agent and these tasks.
fn market(agent: Value, tasks: &[Value]) -> String {
    json!({"agents": [agent], "tasks": tasks}).to_string()
}

fn ada() -> Value {
    json!({"name": "Ada", "capabilities": ["code"], "cost": 3})
}

fn task(name: &str, more: Value) -> Value {
    let mut task = json!({"name": name, "needs": ["code"], "work": 2, "value": 10});
    let fields = task.as_object_mut().expect("an object");
    fields.extend(more.as_object().expect("an object").clone());
    task
}

#[test]
fn a_task_that_is_not_done_says_why() {
    let tasks = [
        task("parser", json!({"needs": ["code", "magic"]})),
        task("tests", json!({"after": ["parser"]})),
        task("cheap", json!({"reserve": 5})),
        task("raised", json!({"reserve": 1, "escalation": [2, 1]})),
    ];
    let output = auction(&market(ada(), &tasks), &["--json"]);
    let reasons: Vec<_> = lines(&output, "task").iter().map(|task| task["reason"].clone()).collect();
    let expected = [
        json!("no agent can do it"),
        json!("it depends on `parser`, which was not done"),
        json!("the lowest bid, 6, was above the reserve"),
        Value::Null,
    ];
    assert_eq!(reasons, expected);
    let raised = &lines(&output, "task")[3];
    assert_eq!((number(raised, "price"), number(raised, "round")), (6, 4), "1, 2, 4, and then 8");
}

/// The lowest bid is named even if all agents who can do the task are busy when it is announced.
#[test]
fn a_reserve_below_all_costs_is_the_reason() {
    let agents = json!([
        {"name": "Ada", "capabilities": ["code"], "cost": 20},
        {"name": "Bob", "capabilities": ["code"], "cost": 15},
    ]);
    let busy = [task("one", json!({"value": 90})), task("other", json!({"value": 90}))];
    let low = task("low", json!({"reserve": 5, "value": 90}));
    for tasks in
        [vec![low.clone()], [&busy[..], std::slice::from_ref(&low)].concat(), [&[low], &busy[..]].concat()]
    {
        let output = auction(&json!({"agents": agents, "tasks": tasks}).to_string(), &["--json"]);
        for task in lines(&output, "task") {
            let reason = "the lowest bid, 30, was above the reserve";
            let expected = if task["task"] == "low" { json!(reason) } else { Value::Null };
            assert_eq!(task["reason"], expected);
        }
    }
}

/// A task that waits for a busy agent uses no round.
#[test]
fn many_tasks_need_one_round_each() {
    let count = sized(500, 5_000);
    let tasks: Vec<_> = (0..count).map(|number| task(&number.to_string(), json!({}))).collect();
    let tasks = lines(&auction(&market(ada(), &tasks), &["--json"]), "task");
    assert_eq!((tasks.len(), tasks.iter().map(|task| number(task, "round")).max()), (count, Some(1)));
    for (place, task) in tasks.iter().enumerate() {
        assert_eq!(number(task, "start"), 2 * place as i64, "tasks are done in the order of the file");
    }
}

/// The reserve is not raised if an agent would accept it but is busy.
#[test]
fn a_reserve_does_not_grow_while_a_willing_agent_is_busy() {
    let agents = json!([
        {"name": "Ada", "capabilities": ["code"], "cost": 3},
        {"name": "Bob", "capabilities": ["code"], "cost": 4},
    ]);
    let more = json!({"reserve": 6, "escalation": [2, 1]});
    let tasks = [task("one", more.clone()), task("other", more)];
    let tasks = lines(&auction(&json!({"agents": agents, "tasks": tasks}).to_string(), &["--json"]), "task");
    let done: Vec<_> = tasks.iter().map(|task| (task["agent"].clone(), number(task, "start"))).collect();
    assert_eq!(done, [(json!("Ada"), 0), (json!("Ada"), 2)]);
}

#[test]
fn a_name_cannot_move_the_cursor_in_the_table() {
    let mut agent = ada();
    agent["name"] = json!("A\u{1b}[2Jda");
    let names = [task("par\nser", json!({})), task("te\tsts", json!({"needs": ["magic"]})), after("te\tsts")];
    let text = text(&auction(&market(agent, &names), &[]).stdout);
    for expected in ["A\\u{1b}[2Jda", "par\\nser", "te\\tsts", "`te\\tsts`, which was not done"] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert!(!text.contains(['\u{1b}', '\t']), "{text}");
}

fn after(name: &str) -> Value {
    task("last", json!({"after": [name]}))
}

#[test]
fn an_agent_works_on_as_many_tasks_as_its_capacity_allows() {
    let two = [task("one", json!({})), task("other", json!({}))];
    let ends = |capacity: u32| -> Vec<_> {
        let agent = json!({"name": "Ada", "capabilities": ["code"], "cost": 3, "capacity": capacity});
        let output = auction(&market(agent, &two), &["--json"]);
        lines(&output, "task").iter().map(|task| number(task, "end")).collect()
    };
    assert_eq!((ends(1), ends(2)), (vec![2, 4], vec![2, 2]));
}

#[test]
fn errors_in_agents_name_the_field_and_the_value() {
    let with = |field: &str, value: Value| {
        let mut agent = ada();
        agent[field] = value;
        market(agent, &[task("parser", json!({}))])
    };
    let listed = json!({"capabilities": ["code"], "agents": [{"name": "Ada", "capabilities": ["cod"], "cost": 3}],
        "tasks": [task("parser", json!({}))]});
    let cost = |value| {
        let either = "expected a whole number of 0 or more, or a range {\"min\": .., \"max\": ..}";
        format!("agents[0].cost: invalid type: {value}, {either}")
    };
    for (problem, expected) in [
        (listed.to_string(), "agents[0].capabilities: \"cod\" does not exist; choose from: \"code\""),
        (with("cost", json!(-3)), &cost("integer `-3`")),
        (with("cost", json!(3.5)), &cost("").replace("invalid type: ", "`3.5` is a fraction")),
        (with("cost", json!(1e23)), &cost("").replace("invalid type: ", "`1e+23` is out of range")),
        (with("cost", json!("3")), &cost("string \"3\"")),
        (with("cost", json!([1, 2])), &cost("[1,2]")),
        (with("cost", json!(null)), &cost("null")),
        (with("cost", json!({"min": 1, "max": 2, "mean": 3})), "agents[0].cost.mean: unknown field `mean`"),
        (with("cost", json!({"min": 1, "max": -2})), "agents[0].cost.max: invalid value: integer `-2`"),
        (with("cost", json!({"min": 1})), "agents[0].cost: missing field `max`"),
        (with("cost", json!("9".repeat(1_000_000))), "999...999"),
        (
            with("fixed", json!(u64::MAX)),
            "for 2 units of \"parser\" and 18446744073709551615 fixed, exceeds 18446744073709551615",
        ),
        (with("cost", json!({"min": 4, "max": 2})), "agents[0].cost.min: 4 is more than `max`, 2"),
        (
            with("cost", json!(u64::MAX)),
            "agents[0].cost: 18446744073709551615 per unit, for 2 units of \"parser\"",
        ),
        (with("capacity", json!(0)), "agents[0].capacity: 0 is too small: it must be at least 1"),
        (with("speed", json!(0)), "agents[0].speed: 0 is too small: it must be at least 1"),
        (
            with("speed", json!(-1)),
            "agents[0].speed: invalid value: integer `-1`, expected a whole number from 0 to 4294967295",
        ),
        (with("colour", json!("red")), "agents[0].colour: unknown field `colour`"),
    ] {
        is_refused(&problem, expected);
    }
}

#[test]
fn only_memory_limits_the_number_of_agents() {
    let market = |agents: u32, tasks: u32| {
        let agent =
            |i| json!({"name": format!("a{i}"), "capabilities": [], "cost": if i < agents { 2 } else { 1 }});
        let agents: Vec<_> = (1..=agents).map(agent).collect();
        let tasks: Vec<_> = (0..tasks).map(|i| task(&i.to_string(), json!({"needs": []}))).collect();
        json!({"agents": agents, "tasks": tasks}).to_string()
    };
    assert_eq!(lines(&auction(&market(1_000, 1), &["--json"]), "task")[0]["agent"], "a1000");
    is_refused(&market(12_801, 10_000), "agents: there are 12801, but the limit is 12800");
}

fn is_refused(problem: &str, expected: &str) {
    let said = refused(&auction(problem, &["--json"]));
    assert!(said.starts_with("althing: -: ") && said.contains(expected), "{expected}: {said}");
}

#[test]
fn errors_in_tasks_name_the_field_and_the_value() {
    let of_tasks = |tasks: &[Value]| market(ada(), tasks);
    let with = |field: &str, value: Value| {
        let mut agent = ada();
        agent[field] = value;
        market(agent, &[task("parser", json!({}))])
    };
    let whole = of_tasks(&[task("parser", json!({}))]);
    let slow =
        json!({"reserve": 1, "work": 10_000_000, "escalation": [4_000_000_001_u32, 4_000_000_000_u32]});
    for (problem, expected) in [
        (of_tasks(&[task("a", json!({})), task("a", json!({}))]), "tasks[1].name: \"a\" is used twice"),
        (
            of_tasks(&[task("a", json!({"after": ["b"]}))]),
            "tasks[0].after: \"b\" does not exist; choose from: \"a\"",
        ),
        (
            of_tasks(&[task("a", json!({"after": ["b"]})), task("b", json!({"after": ["a"]}))]),
            "tasks[0].after: \"a\", \"b\" depend on each other",
        ),
        (of_tasks(&[task("a", json!({"after": ["a"]}))]), "tasks[0].after: \"a\" depends on itself"),
        (of_tasks(&[after("z\nz")]), "tasks[0].after: \"z\\nz\" does not exist; choose from: \"last\""),
        (with("a\nb", json!(1)), "agents[0].a\\nb: unknown field `a\\nb`"),
        (
            of_tasks(&[task("a", json!({})), task("b", json!({"work": u64::MAX}))]),
            "tasks[1].work: 18446744073709551615 brings the total work above the limit, 2305843009213693951",
        ),
        (
            of_tasks(&[task("quick", json!({})), task("slow", slow)]),
            "tasks[1].escalation: [4000000001, 4000000000] raises the reserve too slowly: from 1 to the lowest cost, 30000000",
        ),
        (
            of_tasks(&[task("a", json!({"rounds": 0}))]),
            "tasks[0].rounds: 0 is too small: it must be at least 1",
        ),
        (of_tasks(&[task("a", json!({"escalation": [1, 2]}))]), "tasks[0].escalation: [1, 2] is invalid"),
        (of_tasks(&[]), "tasks: at least one is required"),
        (whole[..whole.len() - 9].to_owned(), "the JSON is cut off at line 1, column"),
        (String::new(), "the input is empty; it must be an object with `agents` and `tasks`"),
        (" \n".to_owned(), "the input is empty"),
        ("null".to_owned(), "top level: invalid type: null, expected an object with `agents`"),
        (
            json!({"agents": [1], "tasks": []}).to_string(),
            "agents[0]: invalid type: integer `1`, expected an object with `name`",
        ),
        (
            "{agents}".to_owned(),
            "top level: the name of a field must be in double quotation marks at line 1, column 2",
        ),
        (whole.clone() + "x", "after the object: trailing characters"),
        (format!("{whole}{}", " ".repeat(17 << 20)), "the input is too long: the limit is 16777216 bytes"),
    ] {
        is_refused(&problem, expected);
    }
}

/// Each wave is proved optimal, selling the tasks one at a time gains no more, and every agent is paid at least
/// its cost.
#[test]
fn tasks_are_assigned_together_or_reported() {
    for rule in ["vcg", "epsilon"] {
        let output = article(&["--json", "--rule", rule]);
        let (tasks, market) = (lines(&output, "task"), &lines(&output, "market")[0]);
        assert_eq!((&market["proved"], number(market, "done")), (&json!(true), 12));
        assert!(number(market, "sequential_gain") <= number(market, "gain"));
        assert_eq!(
            number(market, "gain"),
            number(market, "surplus"),
            "in this file, each reserve is the value"
        );
        for task in &tasks {
            let (cost, price) = (number(task, "cost"), number(task, "price"));
            assert!(cost <= price && price <= number(task, "value"), "{task}");
            assert!(rule == "vcg" || price == number(task, "clearing_price"), "{task}");
        }
        let problem = market_of_unplaced();
        let output = auction(&problem, &["--json", "--rule", rule]);
        let reasons: Vec<_> = lines(&output, "task").iter().map(|task| task["reason"].clone()).collect();
        let reason = json!("the lowest cost, 6, is above the reserve, 5");
        let after = json!("it depends on `parser`, which was not done");
        assert_eq!(reasons, [json!("no agent can do it"), after, reason, Value::Null]);
        let said = text(&output.stderr);
        assert!(said.contains("`parser` cannot be placed: no agent can do it"), "{said}");
    }
}

fn market_of_unplaced() -> String {
    let tasks = [
        task("parser", json!({"needs": ["code", "magic"]})),
        task("tests", json!({"after": ["parser"]})),
        task("cheap", json!({"reserve": 5})),
        task("plain", json!({})),
    ];
    market(ada(), &tasks)
}

#[test]
fn markets_that_cannot_be_cleared_or_drawn_are_refused() {
    let far = market(ada(), &[task("far", json!({"value": u64::MAX}))]);
    let many: Vec<_> = (0..2_001).map(|number| task(&number.to_string(), json!({}))).collect();
    let plain = market(ada(), &[task("plain", json!({}))]);
    for (problem, arguments, expected) in [
        (far, ["--rule", "vcg"], "the reserve of `far` is 18446744073709551609 above its lowest cost"),
        (
            market(ada(), &many),
            ["--rule", "epsilon"],
            "there are 2001, but --rule vcg and epsilon take at most 2000",
        ),
        (plain, ["--plot", "no/such/folder.svg"], "no/such/folder.svg: cannot be written"),
    ] {
        let said = refused(&auction(&problem, &arguments));
        assert!(said.contains(expected), "{expected}: {said}");
    }
}

#[test]
fn the_plot_is_complete_and_names_are_escaped() {
    let tasks = [task("a<b&c", json!({})), task("cheap", json!({"reserve": 5}))];
    let (svg, output) = plot(&["auction", "-"], market(ada(), &tasks).as_bytes(), "market");
    assert!(output.status.success() && svg.ends_with("</svg>\n"));
    for expected in
        ["a&lt;b&amp;c: value 10, cost 6", "break-even", "cheap: value 10, not done", "<title id="]
    {
        assert!(svg.contains(expected), "{expected}: {svg}");
    }
}

//! What the page asks the server for. The page itself is tested in a browser: see `tests/page`.

use std::collections::BTreeMap;

use althing_table::fitted::Fitted;
use althing_table::measurements::{Measurements, Options};
use althing_test_support::sized;
use serde_json::{Value, json};

use crate::common::{Server, assert_refused};

/// A random script with these verbs, whose times are at most `gap` apart.
fn script(seed: u64, verbs: &[&str], gap: u64) -> Vec<(u64, String)> {
    let (mut random, mut time) = (fastrand::Rng::with_seed(seed), 0);
    let action = |_| {
        time += random.u64(1..=gap);
        let verb = verbs[random.usize(..verbs.len())];
        (time, format!("{time}.{verb}.{}", random.u32(..if verb == "drop" { 200 } else { 5 })))
    };
    (0..40).map(action).collect()
}

fn run(server: &Server, path: &str, script: &[(u64, String)]) -> Value {
    let actions: Vec<_> = script.iter().map(|(_, action)| action.as_str()).collect();
    let (status, answer) = server.get(&format!("{path}actions={}", actions.join("_")));
    assert_eq!(status, 200, "{answer}");
    answer
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("it is a list")
}

#[test]
fn no_visitor_changes_the_past_or_gets_two_leaders_in_a_term() {
    let (server, mut elections) = (Server::start(&[]), 0);
    for seed in 0..sized(3, 10) {
        let verbs = ["kill", "restart", "restart", "cut", "delay", "heal", "write", "drop"];
        let script = script(seed, &verbs, 6_000);
        let complete = run(&server, "/demo/election?until=130000&", &script);
        let past = run(&server, &format!("/demo/election?until={}&", script[20].0 - 1), &script[..20]);
        assert!(items(&complete["lines"]).starts_with(items(&past["lines"])), "seed {seed}");
        let mut leaders = BTreeMap::new();
        for line in items(&complete["lines"]) {
            let state: Vec<_> = line["state"].as_str().expect("it is text").split(", ").collect();
            if state[2] == "leader" {
                assert_eq!(*leaders.entry(state[0]).or_insert(&line["node"]), &line["node"], "seed {seed}");
            }
        }
        elections += leaders.len();
    }
    assert!(elections > sized(6, 20), "only {elections} elections were won");
}

#[test]
fn no_task_is_paid_twice_and_results_are_refused_only_after_their_lease() {
    let (server, mut refused) = (Server::start(&[]), 0);
    for seed in 0..sized(3, 10) {
        let run = run(&server, "/demo/market?", &script(seed, &["kill", "revive", "revive", "slow"], 4));
        let (mut paid, mut latest) = (Vec::new(), BTreeMap::new());
        for news in items(&run["frames"]).iter().flat_map(|frame| items(&frame["news"])) {
            let before = latest.insert(news["agent"].as_str(), news["kind"].as_str()).flatten();
            if news["kind"] == "paid" {
                assert!(before == Some("awarded") && !paid.contains(&&news["task"]), "seed {seed}: {news}");
                paid.push(&news["task"]);
            } else if news["kind"] == "refused" {
                assert_eq!(before, Some("expired"), "seed {seed}: {news}");
                refused += 1;
            }
        }
    }
    assert!(refused > sized(3, 10), "only {refused} results were refused");
    assert!(items(&server.get("/v1/tasks").1["tasks"]).is_empty(), "the sandbox has changed the real list");
}

#[test]
fn runs_end_whatever_a_link_asks_for() {
    let server = Server::start(&[]);
    let (_, election) = server.get("/demo/election?until=4294967295&actions=4294967295.kill.0");
    assert!(election["until"] == 300_000 && election["more"] == false);
    let (_, market) = server.get("/demo/market?actions=0.kill.0_4294967295.revive.0");
    assert_eq!(items(&market["frames"]).len(), 201);
}

#[test]
fn pasted_run_times_are_fitted() {
    let server = Server::start(&[]);
    let table = "Build;%0Aseconds;threads%0A100,0;1%0A53;2%0A29;4%0A18;8%0A15;16%0A17;32";
    let (status, fit) = server.get(&format!("/demo/fit?data={table}"));
    assert_eq!(status, 200, "{fit}");
    assert_eq!(fit["best_team"], "The best team has 17 agents (95% interval: 16 to 19).");
    assert_eq!(fit["serial_fraction"], "3.8% (95% interval: 2.4% to 5.8%)");
    assert!(fit["reading"].as_str().expect("text").contains("`seconds` as run time"), "{fit}");
}

#[test]
fn the_page_has_every_warning_of_the_command_and_calls_no_doubted_peak_proved() {
    let server = Server::start(&[]);
    let mut proved = 0;
    let mut doubted = 0;

    for seed in 0..sized(30, 200) {
        let mut random = fastrand::Rng::with_seed(seed);
        let kappa = [0.0, 0.0002, 0.02][random.usize(..3)];
        let mut table = String::from("threads,throughput\n");
        for k in [1.0, 2.0, 4.0, 8.0, 12.0, 16.0] {
            let throughput = 90.0 * k / (1.0 + 0.05 * (k - 1.0) + kappa * k * (k - 1.0));
            table += &format!("{k},{:.1}\n", throughput * (0.98 + 0.04 * random.f64()));
        }

        let data = Measurements::read(table.as_bytes(), &Options::default()).expect("a table");
        let fitted = Fitted::new(&data).expect("a fit");
        let expected: Vec<_> = fitted.warnings.iter().map(|warning| &warning.text).collect();
        let (_, fit) = server.get(&format!("/demo/fit?data={}", table.replace('\n', "%0A")));
        assert_eq!(fit["warnings"], json!(expected), "{table}");

        let is_doubted = expected.iter().any(|warning| warning.contains("peak"));
        assert_eq!(fit["proved"], !is_doubted, "{table}");
        proved += usize::from(!is_doubted);
        doubted += usize::from(is_doubted && fitted.fit.usl.peak().is_some());
    }

    assert!(proved > 2, "only {proved} peaks were proved");
    assert!(doubted > 2, "only {doubted} peaks were doubted");
}

#[test]
fn bad_links_are_refused_with_the_reason() {
    let server = Server::start(&[]);
    for (path, words) in [
        ("election?until=1&actions=1.kill.5", "`1.kill.5` is not an action"),
        ("election?until=1&actions=2.kill.0_1.kill.1", "in the order"),
        ("election?until=-1&actions=", "until"),
        ("market?actions=1.slow.5", "not an action"),
        (&format!("market?actions={}", "1.slow.1_".repeat(101)), "100 actions"),
        ("recording?model=raft&mutant=x", "no mutant `x`"),
        ("tax?tasks=4000000000&cost=1&chain=0", "1 to 24 tasks"),
        ("tax?tasks=1&cost=NaN&chain=0", "NaN"),
        ("tax?tasks=1&cost=1&chain=101", "span"),
        ("fit?data=1,2%0A2,inf", "row 2"),
        ("fit?data=1,2,3", "cannot tell which column has the number of agents"),
        ("fit?data=k;ops%0A1;1,234", "choose under \u{201c}Decimal mark"),
        ("fit?data=nodes,ops%0A1,2%0A1,3%0A1,4%0A1,5", "column `nodes`, which may be the wrong one; paste"),
        ("fit?data=1,2&meaning=speed", "throughput, time or latency"),
        (&format!("fit?data={}", "1,2%0A".repeat(201)), "200 rows"),
    ] {
        assert_refused(server.get(&format!("/demo/{path}")), 400, words);
    }
}

#[test]
fn a_list_has_times_and_attempts_only_on_request_and_never_their_output() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "build" }, { "title": "test" }]));
    let token = &server.work("ada")["token"];
    let reasons = json!({ "agent": "ada", "token": token, "why": "no", "stdout": "out", "stderr": "err" });
    server.must("/v1/tasks/1/give-back", &reasons);
    assert_eq!(server.work("bob")["task"], 1);

    let read = server.get("/v1/tasks/1").1;
    let plain = &server.get("/v1/tasks").1["tasks"][0];
    let listed = &server.get("/v1/tasks?history=true&state=in_progress").1["tasks"][0];
    for field in ["posted", "started", "history"] {
        assert!(plain.get(field).is_none() && listed.get(field).is_some(), "{field}: {plain} {listed}");
    }
    assert_eq!((&listed["posted"], &listed["started"]), (&read["posted"], &read["started"]));
    let (brief, complete) = (&listed["history"][0], &read["history"][0]);
    for field in ["agent", "token", "started", "ended", "outcome"] {
        assert_eq!(brief.get(field), Some(&complete[field]), "{field}");
    }
    for field in ["note", "stdout", "stderr"] {
        assert!(brief.get(field).is_none() && complete.get(field).is_some(), "{field}: {brief} {complete}");
    }
    assert!(listed.get("input").is_none(), "{listed}");
    assert_refused(server.get("/v1/tasks?history=yes"), 400, "history");
}

//! Runs the nodes as Maelstrom does: each is a process, and this test carries all their messages.

mod clients;
mod network;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use althing_test_support::sized;
use clients::Clients;
use network::{LIMIT, NODES, Network};
use serde_json::{Value, json};

/// At least once, it is the leader that is cut off: if it isn't the first or the second node, it leads until it is the turn
/// of the third.
#[test]
fn the_store_is_linearizable_while_nodes_are_cut_off_and_killed() {
    let (mut network, mut clients) = (start(), Clients::new());
    for node in NODES {
        clients.go_on(&mut network, answers());
        network.cut_off = Some(node);
        clients.go_on(&mut network, answers());
        network.cut_off = None;
    }
    assert!(network.lost > 0);
    clients.go_on(&mut network, answers());
    network.start();
    clients.go_on(&mut network, answers());
    assert_eq!(clients.judge(), None);
}

/// The same clients with a wrong cluster: after a restart, a node believes that it is alone. So it answers from what it has,
/// and does not ask the others.
#[test]
fn old_answers_are_noticed() {
    let (mut network, mut clients) = (start(), Clients::new());
    clients.go_on(&mut network, answers());
    network.cut_off = Some("n3");
    clients.go_on(&mut network, answers());
    assert_eq!(clients.judge(), None);
    network.restart("n3", &["n3"]);
    // It answers once it has elected itself.
    let restarted = Instant::now();
    while clients.judge().is_none() {
        assert!(restarted.elapsed() < LIMIT, "no old answer is noticed");
        clients.go_on(&mut network, 4 * answers());
    }
}

/// Maelstrom starts one node after another.
#[test]
fn a_node_says_nothing_until_all_are_there() {
    let mut network = Network::new();
    network.restart("n1", &NODES);
    assert_eq!(network.next(Duration::from_secs(1)), None);
}

/// How many answers the clients get between two faults.
fn answers() -> usize {
    sized(20, 50)
}

fn start() -> Network {
    let mut network = Network::new();
    network.start();
    network
}

/// Asks until there is an answer. After an election, the request may be carried out twice.
fn ask(network: &mut Network, node: &'static str, body: &Value) -> Value {
    let started = Instant::now();
    loop {
        let answer = ask_leader(network, node, body);
        if answer["code"] != 13 {
            return answer;
        }
        assert!(started.elapsed() < LIMIT, "no leader lasts");
    }
}

/// Asks until there is a leader. If it loses its place meanwhile, the answer is error 13.
fn ask_leader(network: &mut Network, node: &'static str, body: &Value) -> Value {
    let started = Instant::now();
    loop {
        assert!(started.elapsed() < LIMIT, "there is no leader");
        let mut answer = network.ask(node, body.clone());
        if answer["code"] != 11 {
            let answer = answer.as_object_mut().expect("a body is an object");
            answer.retain(|name, _| name != "in_reply_to" && name != "text");
            return json!(answer);
        }
        network.next(Duration::from_millis(20));
    }
}

#[test]
fn requests_have_the_answers_that_maelstrom_expects() {
    let started = Instant::now();
    while !check_answers(&mut start()) {
        assert!(started.elapsed() < LIMIT, "no leader lasts");
    }
}

/// Returns false if an election has interrupted a request. Then nobody knows which answers to expect.
fn check_answers(network: &mut Network) -> bool {
    let error = |code: u32| json!({ "type": "error", "code": code });
    for (request, answer) in [
        (json!({ "type": "read", "key": 1 }), error(20)),
        (json!({ "type": "cas", "key": 1, "from": 1, "to": 2 }), error(20)),
        (json!({ "type": "write", "key": 1, "value": 1 }), json!({ "type": "write_ok" })),
        (json!({ "type": "read", "key": 1 }), json!({ "type": "read_ok", "value": 1 })),
        (json!({ "type": "read", "key": "1" }), error(20)),
        (json!({ "type": "cas", "key": 1, "from": 2, "to": 3 }), error(22)),
        (json!({ "type": "cas", "key": 1, "from": 1, "to": 3 }), json!({ "type": "cas_ok" })),
        (json!({ "type": "read", "key": 1 }), json!({ "type": "read_ok", "value": 3 })),
        (
            json!({ "type": "cas", "key": 2, "from": 1, "to": 4, "create_if_not_exists": true }),
            json!({ "type": "cas_ok" }),
        ),
        (json!({ "type": "read", "key": 2 }), json!({ "type": "read_ok", "value": 4 })),
        (json!({ "type": "txn", "txn": [] }), error(10)),
        (json!({ "type": "write", "key": 1 }), error(12)),
        (json!({ "type": "cas", "key": 1, "from": 3, "to": 4, "create_if_not_exists": "yes" }), error(12)),
        (json!({ "type": 5 }), error(12)),
        (json!({}), error(12)),
    ] {
        // Whichever of them leads.
        let node = NODES[fastrand::usize(0..3)];
        let found = ask_leader(network, node, &request);
        if found["code"] == 13 {
            return false;
        }
        assert_eq!(found, answer, "{request}");
    }
    true
}

#[test]
fn keys_and_values_are_any_json() {
    let mut network = start();
    let texts = [
        "null",
        "[false, -1, 0.1, 1e300, 18446744073709551615]",
        "0.30000000000000004",
        "123.45678901234567",
        r#"{ "a": { "type": "read" }, "b": "\u0000\n\"é" }"#,
        r#""null""#,
    ];
    let values = texts.map(|text| serde_json::from_str::<Value>(text).expect("it is JSON"));
    for value in &values {
        let write = json!({ "type": "write", "key": value, "value": [value] });
        assert_eq!(ask(&mut network, "n1", &write)["type"], "write_ok");
    }
    for value in &values {
        let answer = ask(&mut network, "n2", &json!({ "type": "read", "key": value }));
        assert_eq!(answer["value"], json!([value]));
    }
}

#[test]
fn lines_that_are_no_messages_do_no_harm() {
    let mut network = start();
    for line in [
        &b""[..],
        b"hello",
        b"\xff\xfe",
        b"[1]",
        b"{}",
        br#"{ "src": "c1", "dest": "n1" }"#,
        br#"{ "src": "n2", "dest": "n1", "body": { "type": "read", "key": 1 } }"#,
        br#"{ "src": "n2", "dest": "n1", "body": { "type": "replica", "message": 7 } }"#,
        &[b'['; 100_000],
    ] {
        network.write("n1", line);
    }
    assert_eq!(ask(&mut network, "n1", &json!({ "type": "read", "key": 1 }))["code"], 20);
}

/// Error 11 promises that nothing has happened. A leader that was cut off can't know that, and says 13.
#[test]
fn a_node_that_is_cut_off_says_so() {
    let mut network = start();
    let started = Instant::now();
    let mut all = BTreeSet::new();
    for (round, node) in NODES.into_iter().cycle().enumerate() {
        // One round for each node finds the leader, unless a stall has caused an election.
        if round >= NODES.len() && all.contains(&Some(13)) {
            break;
        }
        let write = json!({ "type": "write", "key": 1, "value": 1, "msg_id": round });
        ask(&mut network, node, &write);
        network.cut_off = Some(node);
        let mut codes = BTreeSet::new();
        while !codes.contains(&Some(11)) {
            assert!(started.elapsed() < LIMIT, "the only codes are {all:?} and {codes:?}");
            network.send("c1", node, &write);
            while let Some(reply) = network.next(Duration::from_millis(50)) {
                // A request of an earlier round may have reached the leader after its cut had ended.
                if reply["body"]["in_reply_to"] == round {
                    codes.insert(reply["body"]["code"].as_u64());
                }
            }
        }
        network.cut_off = None;
        all.append(&mut codes);
    }
    assert_eq!(all, BTreeSet::from([Some(11), Some(13)]));
}

//! A stored ledger that no commands could have produced is refused.

use althing::contract_net::ledger::Command;
use althing::contract_net::{AgentId, Digest, Epoch, Ledger, TaskId, Tenure};
use serde_json::json;

use crate::ledger::{award, small};

#[test]
fn an_inconsistent_ledger_is_refused() {
    let mut ledger = small();
    ledger.apply(award(0, 1, 1, 0, 5)).expect("the award is valid");
    let json = serde_json::to_value(&ledger).expect("it serialises");
    type Damage = fn(&mut serde_json::Value);
    let damages: [(Damage, &str); 11] = [
        (|it| it["tasks"]["2"]["phase"] = json!({ "waiting": { "on": 0 } }), "task 2 is inconsistent"),
        (|it| it["agents"]["0"]["load"] = 0.into(), "agent 0 does not match the tasks"),
        (|it| it["agents"]["0"]["earned"] = 3.into(), "agent 0 does not match the tasks"),
        (|it| it["tasks"]["0"]["epoch"] = 0.into(), "task 0 is inconsistent"),
        (|it| it["tasks"]["0"]["round"] = 3.into(), "task 0 is inconsistent"),
        (|it| it["tasks"]["1"]["phase"] = "bidding".into(), "task 1 is inconsistent"),
        (|it| it["tasks"]["0"]["phase"] = "cancelled".into(), "task 1 is inconsistent"),
        (|it| it["tasks"]["0"]["award"]["price"] = 10.into(), "task 0 is inconsistent"),
        (|it| it["tasks"]["0"]["round"] = 2.into(), "task 0 is inconsistent"),
        (|it| it["tasks"]["1"]["round"] = 2.into(), "task 1 is inconsistent"),
        (|it| it["tasks"]["1"]["terms"]["after"] = vec![1].into(), "task 1 depends on itself"),
    ];
    for (damage, text) in damages {
        let mut damaged = json.clone();
        damage(&mut damaged);
        let refused = serde_json::from_value::<Ledger>(damaged).expect_err("it is inconsistent").to_string();
        assert!(refused.contains(text), "{refused}");
    }
}

#[test]
fn a_ledger_that_leaves_a_result_out_of_an_account_is_refused() {
    let tenure = Tenure { epoch: Epoch::new(1), agent: AgentId::new(0) };
    let accept = Command::Accept { task: TaskId::new(0), tenure, result: Digest::new(0) };
    let mut ledger = small();
    for command in [award(0, 1, 1, 0, 5), accept] {
        ledger.apply(command).expect("the command is valid");
    }

    for field in ["done", "earned"] {
        let mut damaged = serde_json::to_value(&ledger).expect("it serialises");
        damaged["agents"]["0"][field] = 0.into();

        let refused = serde_json::from_value::<Ledger>(damaged).expect_err("it is inconsistent").to_string();
        assert!(refused.contains("agent 0 does not match the tasks"), "{refused}");
    }
}

//! A stored ledger that no commands could have produced is refused.

use althing::contract_net::Ledger;

use crate::ledger::{award, small};

#[test]
fn an_inconsistent_ledger_is_refused() {
    let mut ledger = small();
    ledger.apply(award(0, 1, 1, 0, 5)).expect("the award is valid");
    let json = serde_json::to_value(&ledger).expect("it serialises");
    type Damage = fn(&mut serde_json::Value);
    let damages: [(Damage, &str); 10] = [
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

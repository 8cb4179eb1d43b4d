//! Values survive serialisation, and invalid ones are refused.

use althing::Durable;
use althing::contract_net::ledger::{Command, NoAward};
use althing::contract_net::participant::{Disk, Input, Timer, Write};
use althing::contract_net::{
    Ack, Claim, Epoch, Message, Money, Ratio, Round, TaskId, Terms, contractor, manager,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::subject::*;

fn survives<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(value: &T) {
    let json = serde_json::to_string(value).expect("it serialises");
    assert_eq!(&serde_json::from_str::<T>(&json).expect("it deserialises"), value, "{json}");
}

#[test]
fn values_survive_serialisation() {
    for message in [announce(1), bids(1, bid(2, 3)), award(1, 2, bid(3, 4)), reject(1), claim(1, 2), go(1, 2)]
    {
        survives(&message);
    }
    for message in [decline(1), done(2), failed(3), ack(4, Ack::Stale), cancel(5)] {
        survives(&message);
    }
    survives(&Message::Floor { task: TASK });
    let create = Command::Create { task: TASK, terms: terms().after([TaskId::new(1)]).idempotent() };
    let reannounce = Command::Reannounce { task: TASK, round: Round::new(1), why: NoAward::Restart };
    let hold = contractor::Write::Hold { task: TASK, epoch: Epoch::new(1), idempotent: true };
    let mut disk = Disk::default();
    for write in [Write::from(Command::Create { task: TASK, terms: terms() }), reannounce.into(), hold.into()]
    {
        survives(&write);
        disk.apply(&write);
        survives(&disk);
    }
    survives(&Write::from(create));
    survives(&Input::from(manager::Input::Leave(node(3))));
    survives(&Write::from(contractor::Write::Floor(TASK)));
    survives(&Input::from(manager::Input::Forget(TASK)));
    for timer in
        [manager::Timer::Backoff(TASK, 2), manager::Timer::Pause(node(3)), manager::Timer::Stopping(TASK)]
    {
        survives(&Timer::from(timer));
    }
    survives(&Input::from(contractor::Input::Failed { task: TASK, epoch: Epoch::new(1) }));
    survives(&Timer::from(manager::Timer::Lease(TASK, Epoch::new(2), Claim { start: 1, number: 2 })));
    survives(&Timer::from(contractor::Timer::Lease(TASK, Claim { start: 1, number: 2 })));
}

/// Hosts send acknowledgements between releases, and postcard writes the position of a variant.
#[test]
fn acknowledgements_and_timers_keep_their_encodings() {
    for (ack, json, byte) in [
        (Ack::Accepted, r#""accepted""#, 0),
        (Ack::Stale, r#""stale""#, 1),
        (Ack::Forgotten, r#""forgotten""#, 2),
    ] {
        assert_encodes(&ack, json, &[byte]);
    }

    assert_encodes(&manager::Timer::Stopping(TASK), r#"{"stopping":7}"#, &[5, 7]);
    assert_encodes(&manager::Timer::Recall(node(3), 2), r#"{"recall":[3,2]}"#, &[6, 3, 2]);
}

/// Journals and peers of later releases read these.
#[test]
fn the_values_of_forgetting_keep_their_encodings() {
    let end = TaskId::new(9);
    assert_encodes(&Message::Floor { task: TASK }, r#"{"floor":{"task":7}}"#, &[11, 7]);
    assert_encodes(&Message::Gap { start: TASK, end }, r#"{"gap":{"start":7,"end":9}}"#, &[12, 7, 9]);
    assert_encodes(&contractor::Write::Floor(TASK), r#"{"floor":7}"#, &[5, 7]);
    assert_encodes(
        &contractor::Write::Gap { start: TASK, end },
        r#"{"gap":{"start":7,"end":9}}"#,
        &[6, 7, 9],
    );

    let agent = node(3).into();
    assert_encodes(&Command::Forget { task: TASK }, r#"{"forget":{"task":7}}"#, &[8, 7]);
    assert_encodes(&Command::Detach { task: TASK }, r#"{"detach":{"task":7}}"#, &[10, 7]);
    assert_encodes(&Command::ForgetAgent { agent }, r#"{"forget_agent":{"agent":3}}"#, &[11, 3]);

    assert_encodes(&manager::Input::Forget(TASK), r#"{"forget":7}"#, &[5, 7]);
    assert_encodes(&manager::Input::ForgetAll([TASK, end].into()), r#"{"forget_all":[7,9]}"#, &[6, 2, 7, 9]);
    assert_encodes(&manager::Input::ForgetAgent(node(3)), r#"{"forget_agent":3}"#, &[7, 3]);
}

fn assert_encodes<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(
    value: &T,
    json: &str,
    bytes: &[u8],
) {
    survives(value);
    assert_eq!(serde_json::to_string(value).expect("it serialises"), json);
    assert_eq!(postcard::to_vec(value).expect("it serialises"), bytes);
}

#[test]
fn invalid_values_are_refused() {
    assert!(serde_json::from_str::<Money>("-1").is_err(), "a negative cost");
    assert!(serde_json::from_str::<Money>("18446744073709551616").is_err(), "a cost that overflows");
    assert!(serde_json::from_str::<Ratio>("[2, 3]").is_err(), "a reserve that shrinks");
    assert!(serde_json::from_str::<Message>(r#"{"claim": {"task": 1}}"#).is_err(), "missing fields");
    let join = r#"{"join": {"node": 1, "capabilities": 1, "capacity": 0}}"#;
    assert!(serde_json::from_str::<manager::Input>(join).is_err(), "no capacity");
    let mut terms = serde_json::to_value(Terms::new(Money::new(1))).expect("it serialises");
    terms["rounds"] = 0.into();
    assert!(serde_json::from_value::<Terms>(terms).is_err(), "no rounds");
    let promise = r#"{"tasks": {"1": {"fence": 1, "idempotent": false, "start": 0, "settled": true}}}"#;
    assert!(serde_json::from_str::<contractor::Promises>(promise).is_err(), "a missing outcome");
}

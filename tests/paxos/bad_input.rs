//! Wrong messages and configurations are refused, and change nothing.

use althing::paxos::Message::{Accept, Accepted, Prepare, Promise, Refused};
use althing::paxos::{Config, NotAMember, Timer, Wish};
use althing::{Event, NodeSet};
use althing_test_support::cluster::node;

use crate::group::{Group, ballot};

type Synod = Group<Wish<char>>;

/// Node 0 of three, which has sent its first requests.
fn proposing() -> Synod {
    let mut group = Synod::new(3);
    group.ask(0, 7, Wish('a'));
    group.sent();
    group
}

#[test]
fn a_participant_must_be_a_member() {
    for members in [NodeSet::EMPTY, NodeSet::only(node(1))] {
        assert_eq!(Config::new(node(0), members), Err(NotAMember { id: node(0), members }));
    }
}

#[test]
fn implausible_messages_are_ignored() {
    let own = ballot(1, 0);
    let messages = [
        // Strangers, and the participant itself.
        (3, Prepare(ballot(9, 3))),
        (3, Promise { ballot: own, accepted: None }),
        (0, Accept(ballot(9, 0), 'x')),
        // The numbers of others.
        (1, Prepare(ballot(9, 2))),
        (1, Accept(ballot(9, 0), 'x')),
        // Numbers of strangers.
        (1, Refused(ballot(9, 3))),
        (1, Promise { ballot: ballot(9, 0), accepted: Some((ballot(1, 3), 'x')) }),
        // An acceptor cannot have accepted a number that it only promises now, nor a higher one.
        (1, Promise { ballot: own, accepted: Some((own, 'x')) }),
        (1, Promise { ballot: own, accepted: Some((ballot(2, 1), 'x')) }),
        // Answers to questions that nobody has asked.
        (1, Promise { ballot: ballot(2, 0), accepted: None }),
        (1, Accepted(own)),
    ];
    for (from, message) in messages {
        let mut group = proposing();
        let before = group.nodes[0].clone();
        group.hear(0, from, message.clone());
        assert_eq!(group.nodes[0], before, "{message:?} from {from}");
        assert_eq!(group.sent(), [], "{message:?} from {from}");
    }
}

/// The numbers end, but they never start again.
#[test]
fn after_the_last_round_nobody_proposes() {
    let last = ballot(u64::MAX, 1);
    for message in [Prepare(last), Accept(last, 'x'), Refused(last)] {
        let mut group = proposing();
        group.hear(0, 1, message);
        group.sent();
        let before = group.nodes[0].attempt().cloned();
        group.step(0, Event::Timer(Timer));
        group.ask(0, 8, Wish('b'));
        assert_eq!(group.nodes[0].attempt(), before.as_ref());
        assert_eq!(group.sent(), []);
        // What is under way can still come to an end.
        group.hear(0, 2, Promise { ballot: ballot(1, 0), accepted: None });
        group.hear(0, 1, Accepted(ballot(1, 0)));
        group.hear(0, 2, Accepted(ballot(1, 0)));
        assert_eq!(group.answers, [(0, 7, 'a')]);
    }
}

/// If a field could be left out, a damaged acceptor would look like one that has promised or accepted nothing.
#[test]
fn damaged_acceptors_and_messages_are_refused() {
    use althing::paxos::{Acceptor, Message, State};
    use serde_json::{from_value, json, to_value};

    let [low, high] = [json!({"round": 1, "node": 0}), json!({"round": 1, "node": 1})];
    let acceptor = Acceptor { promised: Some(ballot(1, 1)), accepted: Some((ballot(1, 0), 'a')) };
    let whole = json!({"promised": high, "accepted": [low, "a"]});
    assert_eq!(to_value(&acceptor).expect("it can be written"), whole);
    assert_eq!(from_value::<Acceptor<char>>(whole).expect("it can be read"), acceptor);
    let usual = json!({"promised": low, "accepted": [low, "a"]});
    assert!(from_value::<Acceptor<char>>(usual).is_ok(), "accepting a number also promises it");
    for damaged in [
        json!({"accepted": null}),
        json!({"promised": high}),
        json!({"promised": low, "accepted": [high, "a"]}),
        json!({"promised": null, "accepted": [low, "a"]}),
    ] {
        assert!(from_value::<Acceptor<char>>(damaged.clone()).is_err(), "{damaged}");
    }
    let too_low = from_value::<Acceptor<char>>(json!({"promised": low, "accepted": [high, "a"]}));
    let why = too_low.expect_err("it is damaged").to_string();
    assert_eq!(why, "proposal 1.1 was accepted, but the promise is only Some(1.0)");
    assert!(from_value::<Message<char>>(json!({"promise": {"ballot": low}})).is_err());
    assert!(from_value::<State<char>>(json!({"changes": []})).is_err());
}

//! The disks of `Manager` and `Contractor` in a user's own host. Never regenerate the fixtures.
//!
//! Release 0.10.0 wrote those of version 1. Each `.json` file is a disk, and the `.jsonl` file has the writes that led to it.
//! Version 2 adds the floor to the promises, and version 3 the gaps.
//! `crates/host/tests/journal/contract_net.rs` opens the same disks as journals.

use althing::Durable;
use althing::contract_net::contractor::{self, Write};
use althing::contract_net::ledger::{Command, CommandError, NoAward};
use althing::contract_net::manager::{self, Input, Timer};
use althing::contract_net::{
    Ack, Digest, Epoch, Ledger, Message, Outcome, Phase, Promises, Refusal, Round, TaskId,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::subject::*;

/// | task | state |
/// |---|---|
/// | 1, 2 | done by contractor 1; task 1 is forgotten |
/// | 3 | touches a file, and was cancelled while contractor 2 had it |
/// | 4 | touches the same file; a restart has begun its round 2 |
/// | 5, 6 | awarded to contractor 1, and waiting for that |
/// | 7 | contractor 2 has failed at it; a restart has begun its round 3 |
const LEDGER: &str = include_str!("data/ledger-1.json");

/// Tasks 0 and 3 are declined, and 1 and 4 are settled. The result of 2 is not acknowledged. Task 5 is idempotent, and was resumed once.
const PROMISES: &str = include_str!("data/promises-1.json");

/// The same promises with the floor at task 2, and with gaps from 3 up to 5 and from 7 up to 300.
const PROMISES_WITH_GAPS: &str = include_str!("data/promises-3.json");

const EPOCH: Epoch = Epoch::new(1);

fn id(task: u64) -> TaskId {
    TaskId::new(task)
}

/// Nothing may get lost, so the value must give the same text again.
fn open<T: Serialize + DeserializeOwned>(json: &str) -> T {
    let value = serde_json::from_str(json).expect("it opens");
    assert_eq!(serde_json::to_string(&value).expect("it can be encoded"), json.trim_end());
    value
}

fn worker(disk: Promises) -> Worker {
    Worker::restart(
        contractor::Config::new(node(1), node(BOSS), count(2)).expect("two different nodes"),
        disk,
    )
}

#[test]
fn the_commands_of_version_1_lead_to_its_ledger() {
    let commands: Vec<Command> = include_str!("data/ledger-1.jsonl").lines().map(open).collect();
    assert!(commands.contains(&Command::Reannounce {
        task: id(4),
        round: Round::new(1),
        why: NoAward::Restart
    }));

    let mut ledger = Ledger::default();
    for command in commands {
        ledger.apply(command).expect("the command is valid");
    }
    assert_eq!(ledger, open(LEDGER));
}

#[test]
fn a_manager_goes_on_with_a_ledger_of_version_1() {
    let announced = |boss: &Boss| {
        let sent = boss.sent().into_iter().filter(|(_, message)| matches!(message, Message::Announce { .. }));
        Vec::from_iter(sent.map(|(to, message)| (message.task().get(), to)))
    };
    let result =
        |task| Message::Report { task: id(task), epoch: EPOCH, outcome: Outcome::Done(Digest::new(9)) };

    let mut boss = Boss::restart(manager::Config::new(node(BOSS)), open(LEDGER));
    assert_eq!(boss.written(), []);
    assert_eq!(announced(&boss), [(7, 1)], "the file is kept, and the failure is remembered");
    assert!(boss.armed(Timer::Stopping(id(3))));

    boss.expire(Timer::Stopping(id(3)));
    assert_eq!(announced(&boss), [(4, 1), (4, 2)]);
    boss.hear(2, Message::Bid { task: id(4), round: Round::new(2), bid: bid(1, 30) });
    boss.expire(Timer::Bids(id(4)));
    assert!(boss.sent_to(2).contains(&Message::Floor { task: id(2) }));
    boss.hear(2, result(4));
    assert_eq!(boss.earned(2), 30);

    boss.hear(1, result(5));
    assert_eq!(boss.earned(1), 120);
    assert_eq!(boss.phase_of(id(6)), Phase::Bidding);

    boss.ask(Input::Create { task: id(1), terms: terms() });
    assert_eq!(boss.refused_by_ledger(), Some(CommandError::TaskExists(id(1))));
}

#[test]
fn the_writes_of_version_1_lead_to_its_promises() {
    let mut promises = Promises::default();
    for write in include_str!("data/promises-1.jsonl").lines().map(open) {
        promises.apply(&write);
    }
    assert_eq!(promises, open(PROMISES));
    assert_eq!(promises.floor(), id(0));
}

#[test]
fn a_contractor_goes_on_with_promises_of_version_1() {
    let mut worker = worker(open(PROMISES));
    let report = Message::Report { task: id(2), epoch: EPOCH, outcome: Outcome::Done(Digest::new(9)) };
    let failure = Message::Report { task: id(5), epoch: EPOCH, outcome: Outcome::Failed };
    assert_eq!(worker.sent_to(BOSS), [report, failure], "task 5 has used up its one resumption");

    worker.hear(BOSS, Message::ReportAck { task: id(2), epoch: EPOCH, ack: Ack::Accepted });
    worker.hear(BOSS, Message::Floor { task: id(9) });
    assert_eq!(Vec::from_iter(worker.disk.iter().map(|(task, _)| task)), [id(5)]);
}

/// postcard must also read the disk with other data behind it.
#[test]
fn promises_of_version_2_have_their_floor() {
    let postcard = include_bytes!("data/promises-2.postcard");
    let mut expected: Promises = open(PROMISES);
    expected.apply(&Write::Floor(id(2)));

    let disk: Promises = open(include_str!("data/promises-2.json"));
    assert_eq!(disk, expected);
    assert_eq!(postcard::from_bytes(&[&postcard[..], &[7]].concat()), Ok((expected, 7_u8)));
    assert_eq!(postcard::to_vec(&disk).expect("it can be encoded"), postcard);

    let mut worker = worker(disk);
    worker.hear(BOSS, Message::Announce { task: id(1), round: Round::new(1), offer: offer(RESERVE) });
    assert_eq!(worker.refused(), Some(Refusal::Forgotten { task: id(1), floor: id(2) }));
}

#[test]
fn every_floor_reads_back_with_and_without_promises_above_it() {
    for floor in [0, 1, 5, 6, u64::MAX] {
        let mut disk: Promises = open(PROMISES);
        disk.apply(&Write::Floor(id(floor)));

        assert_eq!(open::<Promises>(&serde_json::to_string(&disk).expect("it can be encoded")), disk);
        assert_eq!(postcard::from_bytes(&postcard::to_vec(&disk).expect("it can be encoded")), Ok(disk));
    }
}

#[test]
fn promises_of_version_3_have_their_floor_and_gaps() {
    let postcard = include_bytes!("data/promises-3.postcard");
    let mut expected: Promises = open(PROMISES);
    for write in [Write::Floor(id(2)), gap(3, 5), gap(7, 300)] {
        expected.apply(&write);
    }

    let disk: Promises = open(PROMISES_WITH_GAPS);
    assert_eq!(disk, expected);
    assert_eq!(postcard::from_bytes(&[&postcard[..], &[7]].concat()), Ok((expected, 7_u8)));
    assert_eq!(postcard::to_vec(&disk).expect("it can be encoded"), postcard);

    let floors = [1, 2, 4, 5, 299, 300].map(|task| disk.floor_of(id(task)).get());
    assert_eq!(floors, [2, 0, 5, 0, 300, 0]);

    let mut worker = worker(disk);
    for (task, floor) in [(1, Some(2)), (3, Some(5)), (4, Some(5)), (6, None), (7, Some(300)), (300, None)] {
        worker.hear(BOSS, Message::Announce { task: id(task), round: Round::new(1), offer: offer(RESERVE) });
        assert_eq!(
            worker.refused(),
            floor.map(|floor| Refusal::Forgotten { task: id(task), floor: id(floor) })
        );
    }
}

/// Some of these gaps are empty, reversed, adjacent or overlapping.
#[test]
fn every_pair_of_gaps_reads_back() {
    let numbers = [0, 1, 3, 4, 6, u64::MAX];
    let gaps = numbers.into_iter().flat_map(|start| numbers.map(|end| gap(start, end)));

    for (first, second) in gaps.clone().flat_map(|first| gaps.clone().map(move |second| (first, second))) {
        let mut disk: Promises = open(PROMISES);
        disk.apply(&first);
        disk.apply(&second);

        assert_eq!(open::<Promises>(&serde_json::to_string(&disk).expect("it can be encoded")), disk);
        assert_eq!(postcard::from_bytes(&postcard::to_vec(&disk).expect("it can be encoded")), Ok(disk));
    }
}

/// Reading it as a gap could drop a real promise, or refuse tasks that the manager still awards.
#[test]
fn a_damaged_marker_stays_a_promise_and_drops_no_task() {
    for (task, field, value) in [
        (299, "outcome", json!({ "done": 5 })), // The gap would contain the promise for task 5.
        (299, "outcome", json!(null)),          // So would a floor.
        (299, "outcome", json!({ "done": 300 })),
        (299, "outcome", json!("failed")),
        (299, "fence", json!(1)),
        (299, "start", json!(0)),
        (299, "idempotent", json!(true)),
        (299, "settled", json!(false)),
        (1, "outcome", json!({ "done": 0 })),
        (u64::MAX, "outcome", json!({ "done": 400 })), // No gap can end after the highest number.
    ] {
        let mut stored: serde_json::Value = serde_json::from_str(PROMISES_WITH_GAPS).expect("it is JSON");
        let mut marker = stored["tasks"]["299"].clone();
        marker[field] = value;
        stored["tasks"][task.to_string()] = marker;

        let disk: Promises = serde_json::from_value(stored.clone()).expect("it opens");
        assert!(disk.get(id(task)).is_some(), "{stored}");
        assert_eq!(disk.floor_of(id(task)), id(0), "{stored}");
        assert_eq!(serde_json::to_value(&disk).expect("it can be encoded"), stored);
    }
}

fn gap(start: u64, end: u64) -> Write {
    Write::Gap { start: id(start), end: id(end) }
}

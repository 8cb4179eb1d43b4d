//! After any commands, edits and revivals, a ledger equals its naive twin.

pub(super) mod runs;
mod stored;
pub(super) mod twin;
mod verdict;

use althing::contract_net::ledger::Command;
use althing::contract_net::{Ledger, Phase, Published};
use althing::task_market::TaskList;
use althing::task_market::server::State;
use althing::{Capabilities, Durable};
use althing_test_support::sized;

use super::{Story, Witnesses, sorted};
use crate::random::Random;
use runs::{Act, List, THINGS};
use twin::LedgerTwin;

#[test]
fn a_ledger_always_equals_its_twin() {
    let mut witnesses = Witnesses::default();

    for seed in 0..sized(160, 2_000) {
        let mut random = Random::new(seed);
        let mut story = Story::new(seed);
        let mut list = List::new();
        let mut twin = LedgerTwin::default();

        for _ in 0..120 {
            let act = runs::act(&mut random, &twin);
            story.causes.push(act.clone());

            if let Act::Command(command) = &act {
                the_verdict_is_that_of_the_twin(list.ledger(), &twin, command);
                if let Err(refusal) = twin.check(command) {
                    witnesses.note(&refusal);
                    continue;
                }
            }
            witnesses.note(&act);
            list.perform(&act);
            twin.perform(&act);

            records_and_accounts_are_those_of_the_twin(list.ledger(), &twin);
            the_indexes_agree_with_a_full_search(list.ledger(), &twin);
        }
        a_copy_equals_the_original(list.tasks());
    }

    witnesses.assert_seen("Create Join Leave Reannounce Award Release Accept Cancel Forget GiveUp");
    witnesses.assert_seen("Detach ForgetAgent NoDependencies UnknownAgent AgentStillNeeded");
    witnesses.assert_seen("Edit Revoke Revive ForgetAgents");
    witnesses.assert_seen(
        "TaskExists UnknownTask UnknownDependency Cycle DependencyFailed AgentExists NotAMember WrongPhase WrongRound
         WrongEpoch WrongTenure NotCapable NoRoom Touched StillNeeded AboveReserve WithinReserve LastRound NotLastRound",
    );
}

/// A command is refused if and only if it fails a check, and then changes nothing. The refusal or the event has the right values.
fn the_verdict_is_that_of_the_twin(ledger: &Ledger, twin: &LedgerTwin, command: &Command) {
    let expected = twin.check(command).map(|()| twin.clone().apply(command)[0]);
    assert_eq!(ledger.decide(Published, command), expected);

    let mut changed = ledger.clone();
    assert_eq!(changed.apply(command.clone()), expected);
    assert_eq!(changed != *ledger, expected.is_ok());
}

/// The ledger updates its counts step by step, and the twin counts again each time.
pub(super) fn records_and_accounts_are_those_of_the_twin(ledger: &Ledger, twin: &LedgerTwin) {
    let tasks = twin.tasks.iter().map(|(id, task)| (*id, task));
    assert_eq!(Vec::from_iter(ledger.tasks()), Vec::from_iter(tasks));

    let accounts = ledger.agents().map(|(id, agent)| (id, *agent, agent.has_room()));
    let expected = twin.agents.keys().map(|&id| (id, twin.account(id), twin.room(id) > 0));
    assert_eq!(Vec::from_iter(accounts), Vec::from_iter(expected));
}

fn the_indexes_agree_with_a_full_search(ledger: &Ledger, twin: &LedgerTwin) {
    for set in (0..4).map(Capabilities::from_bits) {
        let open = twin.in_phase(Phase::Bidding).filter(|(_, task)| set.covers(task.terms.needs));
        assert_eq!(sorted(ledger.open_to(set)), sorted(open.map(|(id, _)| id)));
        assert_eq!(sorted(ledger.able(set)), twin.able(set));
    }

    for thing in THINGS {
        assert_eq!(ledger.toucher(thing), twin.toucher(thing));
    }

    for &task in twin.tasks.keys() {
        assert_eq!(sorted(ledger.dependents(task)), twin.dependents(task));
    }
}

/// A copy builds its indexes anew, so this also finds a stale entry that no query shows.
fn a_copy_equals_the_original(list: &TaskList) {
    let stored = serde_json::to_string(list).expect("it serialises");
    let read: TaskList = serde_json::from_str(&stored).expect("it deserialises");
    assert_eq!(read.ledger(), list.ledger());

    let sent = State::from(list.clone()).part_after(None).expect("a short list has one part");
    assert_eq!(sent.list().ledger(), list.ledger());
}

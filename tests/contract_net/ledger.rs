//! Laws of the ledger, checked with random histories: replaying a history gives the same ledger, a repeated
//! command is refused, independent commands commute, and the index agrees with a full search.

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use althing::contract_net::ledger::{
    Command, CommandError, NoAward, Phase, ReleaseReason, UnallocatedReason,
};
use althing::contract_net::{
    AgentId, BidId, Digest, Epoch, Ledger, Money, Ratio, Round, TaskId, Tenure, Terms,
};
use althing::{Capabilities, Durable};
use althing_test_support::sized;
use proptest::prelude::*;

fn count(number: u32) -> NonZeroU32 {
    NonZeroU32::new(number).expect("not 0")
}

fn task() -> impl Strategy<Value = TaskId> {
    (0..6_u64).prop_map(TaskId::new)
}

fn agent() -> impl Strategy<Value = AgentId> {
    (0..4_u32).prop_map(AgentId::new)
}

fn capabilities() -> impl Strategy<Value = Capabilities> {
    (0..8_u64).prop_map(Capabilities::from_bits)
}

/// A random action. Some values depend on the ledger at that time, so that many actions succeed.
#[derive(Clone, Copy, Debug)]
enum Act {
    Create { task: TaskId, needs: u64, touches: u64, after: u64, rounds: u32 },
    Join { agent: AgentId, capabilities: Capabilities, capacity: u32 },
    Leave(AgentId),
    Reannounce(TaskId, NoAward),
    Award(TaskId, AgentId, u64),
    Release(TaskId, ReleaseReason),
    Accept(TaskId),
    Cancel(TaskId),
    Forget(TaskId),
    Detach(TaskId),
    ForgetAgent(AgentId),
    GiveUp(TaskId, Option<u64>),
}

fn act() -> impl Strategy<Value = Act> {
    let cause =
        prop::sample::select(&[ReleaseReason::Declined, ReleaseReason::Failed, ReleaseReason::Expired][..]);
    prop_oneof![
        3 => (task(), 0..64_u64, 0..64_u64, 1..4_u32).prop_map(|(task, bits, after, rounds)| Act::Create {
            task, needs: bits & bits >> 1 & 7, touches: bits >> 3, after: after & after >> 1, rounds
        }),
        3 => (agent(), capabilities(), 1..3_u32)
            .prop_map(|(agent, capabilities, capacity)| Act::Join { agent, capabilities, capacity }),
        1 => agent().prop_map(Act::Leave),
        2 => (task(), any::<bool>())
            .prop_map(|(task, no_bid)| Act::Reannounce(task, if no_bid { NoAward::NoBid } else { NoAward::Restart })),
        6 => (task(), agent(), 0..12_u64).prop_map(|(task, agent, price)| Act::Award(task, agent, price)),
        2 => (task(), cause).prop_map(|(task, cause)| Act::Release(task, cause)),
        3 => task().prop_map(Act::Accept),
        1 => task().prop_map(Act::Cancel),
        2 => task().prop_map(Act::Forget),
        1 => task().prop_map(Act::Detach),
        1 => agent().prop_map(Act::ForgetAgent),
        2 => (task(), prop::option::of(0..30_u64)).prop_map(|(task, lowest)| Act::GiveUp(task, lowest)),
    ]
}

/// Turns an action into a command that fits the current ledger.
fn command(ledger: &Ledger, act: Act) -> Command {
    let known = |task| ledger.task(task);
    let round = |task| known(task).map_or(Round::new(1), |it| it.round);
    let tenure = |task| {
        let none = Tenure { epoch: Epoch::new(1), agent: AgentId::new(0) };
        known(task).and_then(|it| it.tenure()).unwrap_or(none)
    };
    match act {
        Act::Create { task, needs, touches, after, rounds } => {
            let by_half = Ratio::new(3, 2).expect("more than one");
            let after = (0..6).filter(|bit| after >> bit & 1 == 1).map(TaskId::new);
            let terms = Terms::new(Money::new(20)).needing(Capabilities::from_bits(needs)).after(after);
            let things = ["a", "b", "c"].into_iter().enumerate().filter(|(bit, _)| touches >> bit & 1 == 1);
            let terms = terms.touching(things.map(|(_, thing)| thing.into()));
            Command::Create { task, terms: terms.offered(Money::new(8), by_half, count(rounds)) }
        }
        Act::Join { agent, capabilities, capacity } => {
            Command::Join { agent, capabilities, capacity: count(capacity) }
        }
        Act::Leave(agent) => Command::Leave { agent },
        Act::Reannounce(task, why) => Command::Reannounce { task, round: round(task), why },
        Act::Award(task, agent, price) => {
            let epoch = known(task).and_then(|it| it.epoch.next()).unwrap_or(Epoch::new(1));
            let (bid, bids, price) = (BidId::new(price), Digest::new(price), Money::new(price));
            Command::Award { task, round: round(task), epoch, agent, bid, price, bids }
        }
        Act::Release(task, cause) => Command::Release { task, tenure: tenure(task), cause },
        Act::Accept(task) => Command::Accept { task, tenure: tenure(task), result: Digest::new(task.get()) },
        Act::Cancel(task) => Command::Cancel { task },
        Act::Forget(task) => Command::Forget { task },
        Act::Detach(task) => Command::Detach { task },
        Act::ForgetAgent(agent) => Command::ForgetAgent { agent },
        Act::GiveUp(task, lowest) => {
            Command::GiveUp { task, round: round(task), why: NoAward::NoBid, lowest: lowest.map(Money::new) }
        }
    }
}

fn acts() -> impl Strategy<Value = Vec<Act>> {
    prop::collection::vec(act(), 0..120)
}

/// The ledger after these actions, with the commands that succeeded.
fn after(acts: &[Act]) -> (Ledger, Vec<Command>) {
    let (mut ledger, mut history) = (Ledger::default(), Vec::new());
    for act in acts {
        let command = command(&ledger, *act);
        if ledger.apply(command.clone()).is_ok() {
            history.push(command);
        }
    }
    (ledger, history)
}

/// The tasks and agents that a command reads or changes, including all dependent tasks. An award also reads the
/// tasks that touch the same things.
fn touches(ledger: &Ledger, command: &Command) -> (BTreeSet<TaskId>, BTreeSet<AgentId>) {
    let mut agents = BTreeSet::new();
    let task = match command {
        Command::Create { task, .. } | Command::Cancel { task } => Some(*task),
        Command::Forget { .. } => return ((0..6).map(TaskId::new).collect(), agents), // It also limits new numbers.
        // The latest award of any task may name the agent.
        Command::ForgetAgent { agent } => return ((0..6).map(TaskId::new).collect(), [*agent].into()),
        Command::Reannounce { task, .. } | Command::Detach { task } => Some(*task),
        Command::GiveUp { task, .. } => {
            agents.extend((0..4).map(AgentId::new)); // The reason depends on whether any agent can do the task.
            Some(*task)
        }
        Command::Award { task, agent, .. } => {
            agents.insert(*agent);
            Some(*task)
        }
        Command::Release { task, tenure, .. } | Command::Accept { task, tenure, .. } => {
            agents.insert(tenure.agent);
            Some(*task)
        }
        Command::Join { agent, .. } | Command::Leave { agent } => {
            agents.insert(*agent);
            None
        }
    };
    let mut tasks: BTreeSet<_> = task.into_iter().collect();
    if let Command::Create { terms, .. } = command {
        tasks.extend(&terms.after);
    }
    if let (Command::Award { .. }, Some(known)) = (command, task.and_then(|task| ledger.task(task))) {
        let rivals = ledger.tasks().filter(|(_, it)| !it.terms.touches.is_disjoint(&known.terms.touches));
        tasks.extend(rivals.map(|(rival, _)| rival));
    }
    let mut new: Vec<_> = tasks.iter().copied().collect();
    while let Some(task) = new.pop() {
        agents.extend(ledger.task(task).and_then(|it| it.tenure()).map(|tenure| tenure.agent));
        new.extend(ledger.dependents(task).filter(|dependent| tasks.insert(*dependent)));
    }
    (tasks, agents)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: sized(100, 2_000), max_global_rejects: 20_000, ..ProptestConfig::default() })]

    #[test]
    fn replaying_the_history_gives_the_same_ledger(acts in acts()) {
        let (ledger, history) = after(&acts);
        let mut replayed = Ledger::default();
        let mut folded = Ledger::default();
        for command in history {
            Durable::apply(&mut folded, &command);
            prop_assert!(replayed.apply(command).is_ok());
        }
        prop_assert_eq!(&replayed, &ledger);
        prop_assert_eq!(&folded, &ledger);
    }

    #[test]
    fn a_repeated_command_is_refused(acts in acts()) {
        let mut ledger = Ledger::default();
        for act in acts {
            let command = command(&ledger, act);
            let before = ledger.clone();
            let first = ledger.apply(command.clone());
            prop_assert!(first.is_ok() || ledger == before, "a refused command changes nothing");
            let once = ledger.clone();
            prop_assert!(ledger.apply(command).is_err());
            prop_assert_eq!(&ledger, &once);
        }
    }

    #[test]
    fn independent_commands_commute(acts in acts(), one in act(), other in act()) {
        let (ledger, _) = after(&acts);
        let (one, other) = (command(&ledger, one), command(&ledger, other));
        let ((tasks, agents), (others, other_agents)) = (touches(&ledger, &one), touches(&ledger, &other));
        prop_assume!(tasks.is_disjoint(&others) && agents.is_disjoint(&other_agents));
        let (mut there, mut back) = (ledger.clone(), ledger);
        let (first, second) = (there.apply(one.clone()), there.apply(other.clone()));
        prop_assert_eq!((back.apply(other), back.apply(one)), (second, first));
        prop_assert_eq!(there, back);
    }

    #[test]
    fn ledgers_and_histories_survive_serialisation(acts in acts()) {
        let (ledger, history) = after(&acts);
        let json = serde_json::to_string(&ledger).expect("it serialises");
        prop_assert_eq!(serde_json::from_str::<Ledger>(&json).expect("it deserialises"), ledger);
        let json = serde_json::to_string(&history).expect("it serialises");
        prop_assert_eq!(serde_json::from_str::<Vec<Command>>(&json).expect("it deserialises"), history);
    }
}

/// A ledger in which task 0 is open and task 1 depends on it. Agent 0 can do both, but only one at a time.
pub(crate) fn small() -> Ledger {
    let mut ledger = Ledger::default();
    let needs = Capabilities::from_bits(0b10);
    let terms = Terms::new(Money::new(9)).needing(needs).offered(Money::new(9), Ratio::ONE, count(2));
    let (agent, capacity) = (AgentId::new(0), count(1));
    for command in [
        Command::Join { agent, capabilities: Capabilities::from_bits(0b11), capacity },
        Command::Join { agent: AgentId::new(1), capabilities: Capabilities::from_bits(0b01), capacity },
        Command::Create { task: TaskId::new(0), terms: terms.clone() },
        Command::Create { task: TaskId::new(1), terms: terms.clone().after([TaskId::new(0)]) },
        Command::Create { task: TaskId::new(2), terms },
    ] {
        ledger.apply(command).expect("the command is valid");
    }
    ledger
}

pub(crate) fn award(task: u64, round: u32, epoch: u64, agent: u32, price: u64) -> Command {
    let (task, round, epoch, agent) =
        (TaskId::new(task), Round::new(round), Epoch::new(epoch), AgentId::new(agent));
    Command::Award {
        task,
        round,
        epoch,
        agent,
        bid: BidId::new(0),
        price: Money::new(price),
        bids: Digest::new(0),
    }
}

#[test]
fn a_refusal_names_the_check_and_its_values() {
    let task = TaskId::new(0);
    let says = |ledger: &Ledger, command: Command| {
        let refused = ledger.clone().apply(command).expect_err("a check fails");
        refused.to_string()
    };
    let open = small();
    let mut awarded = small();
    awarded.apply(award(0, 1, 1, 0, 5)).expect("the award is valid");
    let terms = |after: &[u64]| Terms::new(Money::new(1)).after(after.iter().copied().map(TaskId::new));
    let create = |task, after: &[u64]| Command::Create { task: TaskId::new(task), terms: terms(after) };
    let accept = |epoch, agent| {
        let tenure = Tenure { epoch: Epoch::new(epoch), agent: AgentId::new(agent) };
        Command::Accept { task, tenure, result: Digest::new(0) }
    };
    let reannounce = |round| Command::Reannounce { task, round: Round::new(round), why: NoAward::NoBid };
    let give_up =
        |round| Command::GiveUp { task, round: Round::new(round), why: NoAward::NoBid, lowest: None };
    for (ledger, command, text) in [
        (
            &open,
            create(0, &[]),
            "task 0 already exists, or its number is not above that of every forgotten task",
        ),
        (&open, create(9, &[8]), "task 9 depends on task 8, which does not exist or is forgotten"),
        (&open, create(9, &[9]), "task 9 depends on itself"),
        (&open, award(7, 1, 1, 0, 5), "task 7 does not exist"),
        (&open, award(1, 1, 1, 0, 5), "task 1 is waiting for another task, so this is not possible"),
        (&open, award(0, 2, 1, 0, 5), "task 0 is in round 1, not in round 2"),
        (&open, award(0, 1, 0, 0, 5), "epoch 0 of task 0 is not above its latest epoch, 0"),
        (&open, award(0, 1, 1, 7, 5), "agent 7 is not a member"),
        (&open, award(0, 1, 1, 1, 5), "task 0 needs the capabilities {1}, but agent 1 has {0}"),
        (&open, award(0, 1, 1, 0, 10), "the price of task 0 is 10, which is above its reserve of 9"),
        (&awarded, award(2, 1, 1, 0, 5), "agent 0 cannot take another task: it has 1, and its capacity is 1"),
        (&awarded, award(0, 1, 2, 0, 5), "task 0 is awarded, so this is not possible"),
        (&awarded, accept(2, 0), "task 0 is awarded to agent 0 in epoch 1, not to agent 0 in epoch 2"),
        (&awarded, accept(1, 1), "task 0 is awarded to agent 0 in epoch 1, not to agent 1 in epoch 1"),
        (&open, accept(1, 0), "task 0 is open for bids, so this is not possible"),
        (&open, reannounce(2), "task 0 is in round 1, not in round 2"),
        (&open, give_up(1), "task 0 cannot be given up in round 1: its last round is 2"),
        (&open, Command::Leave { agent: AgentId::new(5) }, "agent 5 is not a member"),
    ] {
        assert_eq!(says(ledger, command), text);
    }
    let mut last = open.clone();
    last.apply(reannounce(1)).expect("there is another round");
    assert_eq!(says(&last, reannounce(2)), "task 0 cannot be announced again: round 2 was its last");
    let lowest = Some(Money::new(9));
    let low = Command::GiveUp { task, round: Round::new(2), why: NoAward::NoBid, lowest };
    let text = "task 0 cannot be given up: its lowest bid of 9 is within the reserve of 9";
    assert_eq!(says(&last, low), text);
    last.apply(Command::Cancel { task }).expect("it has not ended");
    assert_eq!(says(&last, give_up(2)), "task 0 is cancelled, so this is not possible");
    assert_eq!(says(&last, create(9, &[0])), "task 9 depends on task 0, which ended without a result");
    assert_eq!(
        last.task(TaskId::new(1)).map(|it| it.phase),
        Some(Phase::Unallocated(UnallocatedReason::Dependency(task)))
    );
}

#[test]
fn a_refusal_to_forget_names_its_reason() {
    let mut ledger = small();
    ledger.apply(Command::Cancel { task: TaskId::new(2) }).expect("it has not ended");

    for (command, text) in [
        (
            Command::Detach { task: TaskId::new(1) },
            "task 1 is waiting for another task, so this is not possible",
        ),
        (
            Command::Detach { task: TaskId::new(2) },
            "task 2 cannot be detached, because it has no dependencies",
        ),
        (Command::ForgetAgent { agent: AgentId::new(5) }, "agent 5 has never joined, or is forgotten"),
        (
            Command::ForgetAgent { agent: AgentId::new(0) },
            "agent 0 cannot be forgotten, because it has not left or a task that it won last is not forgotten",
        ),
    ] {
        assert_eq!(ledger.apply(command).expect_err("a check fails").to_string(), text);
    }
}

#[test]
fn an_agent_may_come_back_with_less_capacity_than_load() {
    let agent = AgentId::new(0);
    let leave = Command::Leave { agent };
    let join = |capacity| Command::Join {
        agent,
        capabilities: Capabilities::from_bits(0b11),
        capacity: count(capacity),
    };
    let third = Command::Create { task: TaskId::new(3), terms: Terms::new(Money::new(9)) };

    let mut ledger = small();
    for command in [leave.clone(), join(2), award(0, 1, 1, 0, 5), award(2, 1, 1, 0, 5), leave, join(1), third]
    {
        ledger.apply(command).expect("the command is valid");
    }

    assert_eq!(ledger.apply(award(3, 1, 1, 0, 5)), Err(CommandError::NoRoom { agent, load: 2, capacity: 1 }));
}

/// After the highest epoch, the task cannot be awarded again.
#[test]
fn epochs_do_not_overflow() {
    let mut ledger = small();
    Durable::apply(&mut ledger, &award(0, 1, u64::MAX, 0, 5));
    let tenure = Tenure { epoch: Epoch::new(u64::MAX), agent: AgentId::new(0) };
    let release = Command::Release { task: TaskId::new(0), tenure, cause: ReleaseReason::Failed };
    ledger.apply(release).expect("the award is in force");
    let (task, latest) = (TaskId::new(0), Epoch::new(u64::MAX));
    for epoch in [0, 1, u64::MAX] {
        let refused = CommandError::WrongEpoch { task, said: Epoch::new(epoch), latest };
        assert_eq!(ledger.apply(award(0, 2, epoch, 0, 5)), Err(refused));
    }
}

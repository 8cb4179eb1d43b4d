//! Calls the exported invariants as the test of a user's host would.

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use althing::contract_net::invariants::{
    Chronicle, Hosts, accepted_current, accepted_once, dependencies_first, exclusive_execution,
    holds_on_standing_bid,
};
use althing::contract_net::message::{Ack, Message, Offer, Outcome, Pricing};
use althing::contract_net::participant::{Config, Output};
use althing::contract_net::{
    Bid, BidId, Digest, Epoch, Money, Published, Round, TaskId, Terms, contractor, manager,
};
use althing::observe::{Cause, History, Step};
use althing::{Capabilities, Event, Machine, Op, Outbox};
use althing_test_support::cluster::node;

use crate::random::Random;
use crate::subject::bid;

type Node = crate::world::Node<Published>;

const TASK: TaskId = TaskId::new(1);
const ROUND: Round = Round::new(1);
const PRICE: Money = Money::new(10);
const OFFER: Offer =
    Offer { needs: Capabilities::NONE, reserve: PRICE, pricing: Pricing::AsBid, idempotent: false };

/// Takes a step, and shows it to the history without `Stop`. Returns whether there was a `Stop`.
fn step(machine: &mut Node, event: Event<Node>, history: &mut impl History<Node>) -> bool {
    let before = machine.clone();
    let mut out = Outbox::new();
    machine.step(event.clone(), &mut out);

    let is_stop =
        |op: &Op<Node>| matches!(op, Op::Output(Output::Contractor(contractor::Output::Stop { .. })));
    let (stops, performed): (Vec<_>, Vec<_>) = out.drain().partition(is_stop);
    history.observe(&Step {
        node: before.id(),
        cause: Cause::Event(&event),
        before: &before,
        disk: &before.durable(),
        performed: &performed,
        after: machine,
        crashed: false,
    });
    !stops.is_empty()
}

fn from_manager(message: Message) -> Event<Node> {
    Event::Message { from: node(0), message }
}

fn award(epoch: Epoch) -> Event<Node> {
    from_manager(Message::Award { task: TASK, epoch, round: ROUND, bid: BidId::default(), price: PRICE })
}

/// A contractor that has bid for the task.
fn start_bidder(number: u8, hosts: &mut Hosts) -> Node {
    let config =
        contractor::Config::new(node(number), node(0), NonZeroU32::MIN).expect("two different nodes");
    let mut bidder = Node::restart(Config::Contractor(config), Default::default(), &mut Outbox::new());

    let bid = Bid { id: BidId::default(), cost: PRICE, capability_match: 0, time_estimate: 0 };
    step(&mut bidder, from_manager(Message::Announce { task: TASK, round: ROUND, offer: OFFER }), hosts);
    step(&mut bidder, Event::Input(contractor::Input::Bid { task: TASK, round: ROUND, bid }.into()), hosts);
    bidder
}

/// A contractor that has won the task and started it. Its number is also the epoch of its award.
fn start_worker(number: u8, hosts: &mut Hosts) -> Node {
    let mut worker = start_bidder(number, hosts);

    let epoch = Epoch::new(number.into());
    step(&mut worker, award(epoch), hosts);
    let claim = worker.contractor().and_then(|contractor| contractor.work(TASK)?.pending).expect("a claim");
    step(&mut worker, from_manager(Message::Go { task: TASK, epoch, claim }), hosts);
    worker
}

#[test]
fn only_a_message_from_the_manager_ends_a_bid() {
    let messages = [0, 1, 2].map(Round::new).into_iter().flat_map(|round| {
        [
            (Message::Announce { task: TASK, round, offer: OFFER }, round > ROUND),
            (Message::Reject { task: TASK, round }, round == ROUND),
        ]
    });

    for (message, ends_bid) in messages {
        for from in [0, 1, 2].map(node) {
            let is_over = ends_bid && from == node(0);
            let mut hosts = Hosts::default();
            let mut bidder = start_bidder(1, &mut hosts);
            let mut deaf_bidder = bidder.clone();
            step(&mut bidder, Event::Message { from, message }, &mut hosts);

            // A contractor that ignores the message takes the award, which is wrong exactly if its bid is over.
            let mut deaf_hosts = hosts.clone();
            step(&mut deaf_bidder, award(Epoch::new(1)), &mut deaf_hosts);
            assert_eq!(holds_on_standing_bid(&deaf_hosts), !is_over, "{message:?} from {from}");

            step(&mut bidder, award(Epoch::new(1)), &mut hosts);
            assert!(holds_on_standing_bid(&hosts), "{message:?} from {from}");
        }
    }
}

#[test]
fn a_worker_that_ignores_stop_is_caught() {
    for has_stopped in [true, false] {
        let mut hosts = Hosts::default();
        let mut worker = start_worker(1, &mut hosts);
        let epoch = Epoch::new(1);

        let is_told_to_stop =
            step(&mut worker, from_manager(Message::Cancel { task: TASK, epoch }), &mut hosts);
        assert!(is_told_to_stop);
        if has_stopped {
            step(
                &mut worker,
                Event::Input(contractor::Input::Failed { task: TASK, epoch }.into()),
                &mut hosts,
            );
        }

        start_worker(2, &mut hosts);
        assert_eq!(exclusive_execution(&hosts), has_stopped);
    }
}

#[test]
fn a_killed_worker_raises_no_alarm_once_its_crash_is_reported() {
    for is_reported in [true, false] {
        let mut hosts = Hosts::default();
        let worker = start_worker(1, &mut hosts);

        if is_reported {
            hosts.observe(&Step {
                node: worker.id(),
                cause: Cause::Restart,
                before: &worker,
                disk: &worker.durable(),
                performed: &[],
                after: &worker,
                crashed: true,
            });
        }

        start_worker(2, &mut hosts);
        assert_eq!(exclusive_execution(&hosts), is_reported);
    }
}

/// A manager with these tasks, each with the tasks that it depends on.
fn manager_of(
    plan: impl IntoIterator<Item = (u64, BTreeSet<u64>)>,
    history: &mut impl History<Node>,
) -> Node {
    let config = Config::Manager(manager::Config::new(node(0)));
    let mut manager = Node::restart(config, Default::default(), &mut Outbox::new());
    let join =
        manager::Input::Join { node: node(1), capabilities: Capabilities::NONE, capacity: NonZeroU32::MIN };
    step(&mut manager, Event::Input(join.into()), history);

    for (task, after) in plan {
        let mut terms = Terms::new(Money::new(10));
        terms.after = after.into_iter().map(TaskId::new).collect();
        step(
            &mut manager,
            Event::Input(manager::Input::Create { task: TaskId::new(task), terms }.into()),
            history,
        );
    }
    manager
}

#[test]
fn a_host_may_get_a_result_late_but_only_once() {
    let mut chronicle = Chronicle::default();
    let mut manager = manager_of([(TASK.get(), BTreeSet::new())], &mut chronicle);
    let from_contractor = |message| Event::Message { from: node(1), message };
    step(
        &mut manager,
        from_contractor(Message::Bid { task: TASK, round: ROUND, bid: bid(1, 5) }),
        &mut chronicle,
    );

    let outcome = Outcome::Done(Digest::new(1));
    let report = from_contractor(Message::Report { task: TASK, epoch: Epoch::new(1), outcome });
    let mut out = Outbox::new();
    manager.clone().step(report.clone(), &mut out);
    let (result, rest): (Vec<_>, Vec<_>) = out.drain().partition(|op| matches!(op, Op::Output(_)));

    let observe = |chronicle: &mut Chronicle, cause, performed: &[Op<Node>]| {
        let disk = &manager.durable();
        let (before, after) = (&manager, &manager);
        chronicle.observe(&Step { node: node(0), cause, before, disk, performed, after, crashed: false });
        accepted_once(chronicle)
    };
    assert!(observe(&mut chronicle, Cause::Event(&report), &rest));

    // The host may have got the result before the crash.
    assert!(!observe(&mut chronicle.clone(), Cause::Restart, &result));

    assert!(observe(&mut chronicle, Cause::Event(&report), &result));
    assert!(!observe(&mut chronicle, Cause::Event(&report), &result));
}

#[test]
fn only_true_acknowledgements_pass() {
    let mut chronicle = Chronicle::default();
    let mut manager = manager_of([(TASK.get(), BTreeSet::new())], &mut chronicle);

    let from_contractor = |message| Event::Message { from: node(1), message };
    let report = Message::Report { task: TASK, epoch: Epoch::new(1), outcome: Outcome::Done(Digest::new(1)) };
    let stages: [(Event<Node>, &[Ack]); 3] = [
        (from_contractor(Message::Bid { task: TASK, round: ROUND, bid: bid(1, 5) }), &[Ack::Stale]),
        (from_contractor(report), &[Ack::Accepted]),
        (Event::Input(manager::Input::Forget(TASK).into()), &[Ack::Accepted, Ack::Forgotten]),
    ];

    for (event, true_acks) in stages {
        step(&mut manager, event.clone(), &mut chronicle);
        for ack in [Ack::Accepted, Ack::Stale, Ack::Forgotten] {
            let message = Message::ReportAck { task: TASK, epoch: Epoch::new(1), ack };
            let mut chronicle = chronicle.clone();
            chronicle.observe(&Step {
                node: node(0),
                cause: Cause::Event(&from_contractor(report)),
                before: &manager,
                disk: &manager.durable(),
                performed: &[Op::Send { to: node(1), message }],
                after: &manager,
                crashed: false,
            });
            assert_eq!(accepted_current(&chronicle), true_acks.contains(&ack), "{ack:?} after {event:?}");
        }
    }
}

#[test]
fn a_task_may_wait_unless_it_depends_on_a_cancelled_one() {
    for seed in 0..30 {
        let mut random = Random::new(seed);
        let plan: Vec<(u64, BTreeSet<u64>)> =
            (0..10).map(|task| (task, (0..task).filter(|_| random.percent(30)).collect())).collect();
        let mut chronicle = Chronicle::default();
        let mut manager = manager_of(plan.clone(), &mut chronicle);

        let cancelled = random.below(5);
        step(
            &mut manager,
            Event::Input(manager::Input::Cancel(TaskId::new(cancelled)).into()),
            &mut chronicle,
        );
        assert!(dependencies_first([&manager].into_iter(), &chronicle), "seed {seed}");

        let mut doomed = BTreeSet::from([cancelled]);
        for (task, after) in plan {
            let may_wait = after.is_disjoint(&doomed);
            if !may_wait {
                doomed.insert(task);
            }

            // This manager still lets the task wait. Its other tasks are stand-ins, so that only this one can fail.
            let stand_ins: BTreeSet<_> = after.iter().map(|other| other + 100).collect();
            let tasks = stand_ins.iter().map(|other| (*other, BTreeSet::new()));
            let waiting = manager_of(tasks.chain([(task, stand_ins.clone())]), &mut ());
            assert_eq!(
                dependencies_first([&waiting].into_iter(), &chronicle),
                may_wait,
                "seed {seed}, task {task}"
            );
        }
    }
}

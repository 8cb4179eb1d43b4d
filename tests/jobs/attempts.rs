//! How the manager begins and ends attempts, and what a restart makes of each of their writes.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{self, Order, Reply, Report};
use althing::contract_net::jobs::{
    JobManager, JobState, ManagerConfig, ManagerDisk, ManagerInput, ManagerOutput, Message, Timer,
};
use althing::contract_net::ledger::{Command, ReleaseReason};
use althing::contract_net::{Money, TaskId};
use althing::{Durable, Machine, Op};
use althing_test_support::cluster::node;
use althing_test_support::subject::Subject;

use super::net::seconds;

type Write = <ManagerDisk as Durable>::Write;

const KEY: &str = "key";
const FIRST: TaskId = TaskId::new(1);
const SECOND: TaskId = TaskId::new(2);

/// A manager with one job. The test speaks for its contractors.
struct Queue {
    manager: Subject<JobManager>,
    /// For each contractor, its link and the position of its next batch.
    links: BTreeMap<u8, (u64, u64)>,
}

impl Queue {
    fn restart(timing: Timing, disk: ManagerDisk) -> Self {
        let config = ManagerConfig::new(node(0), timing).with_setback_reports(true);
        Self { manager: Subject::restart(config, disk), links: BTreeMap::new() }
    }

    /// Contractor 1 has joined, and has been offered the job.
    fn offering(timing: Timing, limit: Option<u32>) -> Self {
        let mut queue = Self::restart(timing, ManagerDisk::default());
        queue.manager.ask(match limit.and_then(NonZeroU32::new) {
            Some(limit) => ManagerInput::SubmitWithLimit(KEY.into(), "task".into(), limit),
            None => ManagerInput::Submit(KEY.into(), "task".into()),
        });
        queue.join(1);
        queue
    }

    /// Contractor 1 has won the job, as the attempt `FIRST`.
    fn running(timing: Timing, limit: Option<u32>) -> Self {
        let mut queue = Self::offering(timing, limit);
        queue.bid(1, 7);
        queue
    }

    fn join(&mut self, contractor: u8) {
        let join = session::Message::Join { number: 1, capacity: NonZeroU32::MIN };
        self.manager.hear(contractor, Message::Session(join));
        let [Message::Session(session::Message::Welcome { link, .. })] = self.manager.sent_to(contractor)[..]
        else {
            panic!("contractor {contractor} is not welcome");
        };

        self.links.insert(contractor, (link, 0));
        self.reply(contractor, Reply::Capacity(1, 0));
    }

    fn reply(&mut self, contractor: u8, reply: Reply) {
        let (link, position) = self.links[&contractor];
        self.links.insert(contractor, (link, position + 1));
        let batch = session::Message::Replies { link, position, replies: vec![reply] };
        self.manager.hear(contractor, Message::Session(batch));
    }

    /// The only job has the first place until it has lost two attempts.
    fn bid(&mut self, contractor: u8, cost: u64) {
        self.reply(contractor, Reply::Bid(1, Some(Money::new(cost))));
    }

    fn report(&mut self, contractor: u8, report: Report) {
        self.reply(contractor, Reply::Report(FIRST, report));
    }

    /// What the latest event has sent to this contractor.
    fn orders(&self, contractor: u8) -> Vec<Order> {
        let batches = self.manager.sent_to(contractor).into_iter().map(|message| match message {
            Message::Session(session::Message::Orders { orders, .. }) => orders,
            _ => Vec::new(),
        });
        batches.flatten().collect()
    }

    fn state(&self) -> Option<JobState> {
        self.manager.machine.state(KEY)
    }

    fn disk(&self) -> ManagerDisk {
        self.manager.machine.durable()
    }

    /// How many attempts the ledger has.
    fn attempts(&self) -> usize {
        self.manager.machine.ledger().tasks().count()
    }
}

fn done(is_stopping: bool) -> Report {
    Report::Done { result: "result".into(), is_stopping }
}

fn with_writes(mut disk: ManagerDisk, writes: &[Write]) -> ManagerDisk {
    writes.iter().for_each(|write| disk.apply(write));
    disk
}

#[test]
fn the_ledger_records_the_winner_and_its_bid_before_the_award_is_sent() {
    let queue = Queue::running(Timing::default(), None);
    assert_eq!(queue.orders(1), [Order::Award(1, FIRST)]);

    let award = queue.manager.machine.ledger().task(FIRST).and_then(|task| task.award);
    assert_eq!(award.map(|award| (award.agent.node(), award.price)), Some((node(1), Money::new(7))));

    let last_write = queue.manager.ops.iter().rposition(|op| matches!(op, Op::Write(_)));
    assert!(last_write < Some(queue.manager.place(|op| matches!(op, Op::Send { .. }))));
}

#[test]
fn an_attempt_that_a_crash_leaves_without_an_award_is_forgotten_and_costs_its_job_nothing() {
    let mut queue = Queue::offering(Timing::default(), Some(1));
    let before = queue.disk();
    queue.bid(1, 7);
    let writes = queue.manager.written();
    assert_eq!(writes.len(), 3);

    for durable in 1..writes.len() {
        let mut queue = Queue::restart(Timing::default(), with_writes(before.clone(), &writes[..durable]));
        assert_eq!(queue.attempts(), 0);
        assert_eq!(queue.manager.told(), []);
        assert!(queue.manager.written().contains(&Write::End(FIRST)));

        queue.join(2);
        queue.bid(2, 7);
        assert_eq!(queue.orders(2), [Order::Award(1, SECOND)]);
    }
}

#[test]
fn a_crash_at_any_write_of_a_result_keeps_the_result_and_ends_its_attempt() {
    let mut queue = Queue::running(Timing::default(), Some(1));
    let before = queue.disk();
    queue.report(1, done(false));
    let writes = queue.manager.written();

    for durable in 1..=writes.len() {
        let mut queue = Queue::restart(Timing::default(), with_writes(before.clone(), &writes[..durable]));
        assert_eq!(queue.state(), Some(JobState::Done));

        // The report comes again, and must not replace the result.
        queue.join(1);
        queue.report(1, Report::Done { result: "another".into(), is_stopping: false });
        assert_eq!(queue.orders(1), [Order::Ack(FIRST)]);
        assert_eq!(queue.manager.machine.job(KEY).and_then(|job| job.result.as_deref()), Some("result"));
        assert_eq!(queue.attempts(), 0);
    }
}

#[test]
fn only_the_winner_can_end_an_attempt() {
    for report in [done(false), Report::Failed, Report::Returned { is_stopping: false }] {
        let mut queue = Queue::running(Timing::default(), None);
        queue.join(2);
        queue.report(2, report);
        assert_eq!(queue.manager.written(), []);
    }
}

#[test]
fn the_result_of_a_removed_job_is_not_that_of_its_successor() {
    let mut queue = Queue::running(Timing::default(), None);
    queue.manager.ask(ManagerInput::Remove(KEY.into()));
    queue.manager.ask(ManagerInput::Submit(KEY.into(), "another task".into()));
    assert_eq!(queue.state(), Some(JobState::Waiting));

    queue.report(1, done(false));
    assert_eq!(queue.state(), Some(JobState::Waiting));
    assert_eq!(queue.manager.told(), []);
    assert_eq!(queue.orders(1), [Order::Ack(FIRST), Order::Offer(2, "another task".into())]);
}

#[test]
fn work_that_may_still_run_keeps_its_attempt_for_the_grace_of_its_own_lease_even_across_a_restart() {
    let grace = Timer::Grace(FIRST, seconds(5));
    let retry = Report::Retry { delay: Duration::ZERO };

    for report in [done(true), Report::Failed, retry, Report::Returned { is_stopping: true }] {
        let mut queue = Queue::running(seconds(5), None);
        queue.report(1, report.clone());
        assert!(queue.manager.armed(grace), "{report:?}");

        let mut queue = Queue::restart(seconds(1), queue.disk());
        assert!(queue.manager.armed(grace), "{report:?}");
        assert_eq!(queue.attempts(), 1);

        queue.manager.expire(grace);
        assert_eq!(queue.attempts(), 0);
        assert_eq!(queue.manager.machine.ledger().agents().count(), 0);
    }
}

#[test]
fn a_job_that_is_given_back_is_offered_again_at_once_and_loses_no_attempt() {
    let mut queue = Queue::running(Timing::default(), Some(1));
    queue.report(1, Report::Returned { is_stopping: false });
    assert_eq!(queue.manager.told(), []);
    assert_eq!(queue.orders(1), [Order::Ack(FIRST), Order::Offer(1, "task".into())]);
}

#[test]
fn a_lost_attempt_is_counted_only_for_a_job_with_a_limit() {
    for (limit, state) in
        [(None, JobState::Waiting), (Some(2), JobState::Waiting), (Some(1), JobState::Abandoned)]
    {
        let mut queue = Queue::running(Timing::default(), limit);
        queue.report(1, Report::Failed);
        queue.manager.expire(Timer::Grace(FIRST, Timing::default()));

        assert_eq!(queue.manager.written().contains(&Write::Lose(FIRST)), limit.is_some());
        assert_eq!(queue.state(), Some(state));
        let is_retried = matches!(queue.manager.told()[..], [ManagerOutput::Retried { attempt: FIRST, .. }]);
        assert_eq!(is_retried, state == JobState::Waiting);
    }
}

#[test]
fn an_attempt_is_lost_only_once_wherever_a_crash_interrupts_its_end() {
    let grace = Timer::Grace(FIRST, Timing::default());
    let mut queue = Queue::running(Timing::default(), Some(2));
    queue.report(1, Report::Failed);
    let before = queue.disk();
    queue.manager.expire(grace);
    let writes = queue.manager.written();

    for durable in 0..=writes.len() {
        let mut queue = Queue::restart(Timing::default(), with_writes(before.clone(), &writes[..durable]));
        queue.manager.expire(grace);
        assert_eq!(queue.attempts(), 0);
        assert_eq!(queue.state(), Some(JobState::Waiting));
    }
}

#[test]
fn a_contractor_that_joins_again_has_no_room_while_its_award_is_in_force() {
    let mut queue = Queue::restart(Timing::default(), Queue::running(Timing::default(), None).disk());
    queue.manager.ask(ManagerInput::Submit("second".into(), "another task".into()));
    queue.join(1);
    assert_eq!(queue.orders(1), []);

    queue.report(1, done(false));
    assert_eq!(queue.orders(1), [Order::Ack(FIRST), Order::Offer(2, "another task".into())]);
}

#[test]
fn a_gap_between_batches_ends_the_link_and_keeps_the_award() {
    let mut queue = Queue::running(Timing::default(), None);
    let (link, position) = queue.links[&1];
    queue.links.insert(1, (link, position + 1));

    queue.report(1, done(false));
    assert_eq!(queue.manager.sent_to(1), [Message::Session(session::Message::Reset { link })]);
    assert!(matches!(queue.state(), Some(JobState::Running { attempt: FIRST, .. })));
}

#[test]
fn a_further_offer_does_not_extend_the_time_for_an_earlier_one() {
    let bids = Timer::Session(session::Timer::Bids(node(1)), Timing::default());
    let mut queue = Queue::offering(Timing::default(), None);
    assert!(queue.manager.armed(bids));

    queue.manager.ask(ManagerInput::Submit("second".into(), "another task".into()));
    assert_eq!(queue.orders(1), [Order::Offer(2, "another task".into())]);
    assert!(!queue.manager.armed(bids));
}

/// A manager of 0.11.0 has stored that a contractor with a folder has declined its award, and has then crashed.
#[test]
fn a_declined_award_counts_against_neither_its_job_nor_its_contractor() {
    let queue = Queue::running(Timing::default(), Some(1));
    let tenure = queue.manager.machine.ledger().task(FIRST).and_then(|task| task.tenure());
    let tenure = tenure.expect("the job runs");
    let decline = Write::Ledger(Command::Release { task: FIRST, tenure, cause: ReleaseReason::Declined });

    let mut queue = Queue::restart(Timing::default(), with_writes(queue.disk(), &[decline]));
    assert_eq!(queue.state(), Some(JobState::Waiting));

    // A last attempt would avoid a contractor that has failed at its job.
    queue.join(1);
    queue.join(2);
    queue.bid(2, 9);
    queue.bid(1, 7);
    assert_eq!(queue.orders(1), [Order::Award(1, SECOND)]);
}

#[test]
fn a_restart_forgets_each_contractor_that_has_no_attempt() {
    let mut queue = Queue::running(Timing::default(), None);
    queue.join(2);
    queue.join(3);

    let queue = Queue::restart(Timing::default(), queue.disk());
    let agents = queue.manager.machine.ledger().agents();
    let agents: Vec<_> = agents.map(|(agent, record)| (agent.node(), record.is_member)).collect();
    assert_eq!(agents, [(node(1), false)]);
}

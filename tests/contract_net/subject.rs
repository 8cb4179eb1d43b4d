//! Runs a single manager or contractor, and shows the effects of its last event.

use std::num::NonZeroU32;

use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{CommandError, Event as Entry};
use althing::contract_net::{
    Ack, Bid, BidId, Claim, Contractor, Digest, Epoch, Ledger, Manager, Message, Money, Offer, Outcome,
    Phase, Promises, Ratio, Refusal, Round, TaskId, Terms, contractor, manager,
};
use althing::{Capabilities, Machine, Op};
pub(crate) use althing_test_support::cluster::node;
pub(crate) use althing_test_support::subject::Subject;
use easy_ext::ext;

/// The manager's node. Contractors have the numbers after it.
pub(crate) const BOSS: u8 = 0;
/// The task that most tests use.
pub(crate) const TASK: TaskId = TaskId::new(7);
/// Its reserve in the first round.
pub(crate) const RESERVE: u64 = 50;
/// Its number of rounds.
pub(crate) const ROUNDS: u32 = 3;

pub(crate) fn count(number: u32) -> NonZeroU32 {
    NonZeroU32::new(number).expect("not 0")
}

pub(crate) fn terms() -> Terms {
    let by_half = Ratio::new(3, 2).expect("more than one");
    let needs = Capabilities::of([1]).expect("below 128");
    Terms::new(Money::new(100)).needing(needs).offered(Money::new(RESERVE), by_half, count(ROUNDS))
}

pub(crate) fn offer(reserve: u64) -> Offer {
    let needs = terms().needs;
    Offer { needs, reserve: Money::new(reserve), pricing: Pricing::AsBid, idempotent: false }
}

pub(crate) fn bid(id: u64, cost: u64) -> Bid {
    Bid { id: BidId::new(id), cost: Money::new(cost), capability_match: 1, time_estimate: 1 }
}

pub(crate) fn announce(round: u32) -> Message {
    Message::Announce { task: TASK, round: Round::new(round), offer: offer(RESERVE) }
}

pub(crate) fn bids(round: u32, bid: Bid) -> Message {
    Message::Bid { task: TASK, round: Round::new(round), bid }
}

pub(crate) fn pass(round: u32) -> Message {
    Message::Refuse { task: TASK, round: Round::new(round), busy: false }
}

pub(crate) fn award(epoch: u64, round: u32, bid: Bid) -> Message {
    Message::Award {
        task: TASK,
        epoch: Epoch::new(epoch),
        round: Round::new(round),
        bid: bid.id,
        price: bid.cost,
    }
}

pub(crate) fn reject(round: u32) -> Message {
    Message::Reject { task: TASK, round: Round::new(round) }
}

pub(crate) fn number(start: u32, number: u32) -> Claim {
    Claim { start, number }
}

pub(crate) fn claim(epoch: u64, claim: u32) -> Message {
    Message::Claim { task: TASK, epoch: Epoch::new(epoch), claim: number(0, claim) }
}

pub(crate) fn go(epoch: u64, claim: u32) -> Message {
    Message::Go { task: TASK, epoch: Epoch::new(epoch), claim: number(0, claim) }
}

pub(crate) fn decline(epoch: u64) -> Message {
    Message::Decline { task: TASK, epoch: Epoch::new(epoch) }
}

pub(crate) fn done(epoch: u64) -> Message {
    Message::Report { task: TASK, epoch: Epoch::new(epoch), outcome: Outcome::Done(Digest::new(9)) }
}

pub(crate) fn failed(epoch: u64) -> Message {
    Message::Report { task: TASK, epoch: Epoch::new(epoch), outcome: Outcome::Failed }
}

pub(crate) fn ack(epoch: u64, ack: Ack) -> Message {
    Message::ReportAck { task: TASK, epoch: Epoch::new(epoch), ack }
}

pub(crate) fn cancel(epoch: u64) -> Message {
    Message::Cancel { task: TASK, epoch: Epoch::new(epoch) }
}

pub(crate) type Boss = Subject<Manager>;
pub(crate) type Worker = Subject<Contractor>;

#[ext(SubjectExt)]
pub(crate) impl<M: Machine> Subject<M> {
    fn wrote(&self) -> bool {
        self.ops.iter().any(|op| matches!(op, Op::Write(_)))
    }

    /// Whether everything was written and synced before the first message was sent.
    fn writes_first(&self) -> bool {
        let sync = self.ops.iter().position(|op| matches!(op, Op::Sync));
        let send = self.ops.iter().position(|op| matches!(op, Op::Send { .. }));
        let write = self.ops.iter().rposition(|op| matches!(op, Op::Write(_)));
        write < sync && sync < send && self.wrote()
    }
}

#[ext(BossExt)]
pub(crate) impl Boss {
    /// A manager whose contractors 1 and 2 can do the task. Contractor 3 cannot.
    fn new() -> Self {
        let mut boss = Self::restart(manager::Config::new(node(BOSS)), Ledger::default());
        for (number, capabilities) in [(1, 0b11), (2, 0b10), (3, 0b01)] {
            boss.join(number, capabilities);
        }
        boss
    }

    fn join(&mut self, number: u8, capabilities: u64) {
        let capabilities = Capabilities::from_bits(capabilities);
        self.ask(manager::Input::Join { node: node(number), capabilities, capacity: count(1) });
    }

    fn create(&mut self, task: TaskId, terms: Terms) {
        self.ask(manager::Input::Create { task, terms });
    }

    /// The task is open for bids.
    fn bidding() -> Self {
        let mut boss = Self::new();
        boss.create(TASK, terms());
        boss
    }

    /// Contractor 1 has the task in epoch 1, for a price of 40.
    fn awarded() -> Self {
        let mut boss = Self::bidding();
        boss.hear(1, bids(1, bid(1, 40)));
        boss.hear(2, bids(1, bid(1, 45)));
        assert_eq!(boss.phase(), Phase::Awarded);
        boss
    }

    /// The award of epoch 1 was released. Contractor 2 has passed, so contractor 1 won the task again after the backoff.
    fn awarded_again() -> Self {
        let mut boss = Self::awarded();
        boss.expire(manager::Timer::Lease(TASK, Epoch::new(1), Claim::default()));
        boss.hear(2, pass(2));
        boss.expire(manager::Timer::Backoff(TASK, 0));
        boss.hear(1, bids(2, bid(2, 41)));
        assert_eq!((boss.phase(), boss.epoch()), (Phase::Awarded, 2));
        boss
    }

    fn finished() -> Self {
        let mut boss = Self::awarded();
        boss.hear(1, done(1));
        assert_eq!(boss.phase(), Phase::Done);
        boss
    }

    fn phase(&self) -> Phase {
        self.phase_of(TASK)
    }

    fn phase_of(&self, task: TaskId) -> Phase {
        self.machine.ledger().task(task).expect("it was created").phase
    }

    fn round(&self) -> u32 {
        self.machine.ledger().task(TASK).expect("it was created").round.get()
    }

    fn epoch(&self) -> u64 {
        self.machine.ledger().task(TASK).expect("it was created").epoch.get()
    }

    fn earned(&self, number: u8) -> u128 {
        self.machine.ledger().agent(node(number).into()).expect("it joined").earned
    }

    fn entries(&self) -> Vec<Entry> {
        let entry = |output: &manager::Output| match output {
            manager::Output::Happened(entry) => Some(*entry),
            manager::Output::Refused(_) => None,
        };
        self.told().iter().filter_map(entry).collect()
    }

    fn refused(&self) -> Option<Refusal> {
        self.told().iter().find_map(|output| match output {
            manager::Output::Happened(_) => None,
            manager::Output::Refused(refusal) => Some(*refusal),
        })
    }

    fn refused_by_ledger(&self) -> Option<CommandError> {
        match self.refused() {
            Some(Refusal::Ledger(refused)) => Some(refused),
            Some(_) | None => None,
        }
    }
}

#[ext(WorkerExt)]
pub(crate) impl Worker {
    /// Contractor 1, which can work on this many tasks at the same time.
    fn new(capacity: u32) -> Self {
        let config =
            contractor::Config::new(node(1), node(BOSS), count(capacity)).expect("two different nodes");
        Self::restart(config, Promises::default())
    }

    /// The contractor has bid 40 in round 1.
    fn bidder(capacity: u32) -> Self {
        let mut worker = Self::new(capacity);
        worker.hear(BOSS, announce(1));
        worker.bid(1, bid(1, 40));
        worker
    }

    fn bid(&mut self, round: u32, bid: Bid) {
        self.ask(contractor::Input::Bid { task: TASK, round: Round::new(round), bid });
    }

    /// The contractor holds the award of epoch 1.
    fn held() -> Self {
        let mut worker = Self::bidder(1);
        worker.hear(BOSS, award(1, 1, bid(1, 40)));
        assert_eq!(worker.works(), 1);
        worker
    }

    /// The contractor works on the award of epoch 1.
    fn executing() -> Self {
        let mut worker = Self::held();
        worker.hear(BOSS, go(1, 1));
        assert!(worker.is_executing());
        worker
    }

    /// The contractor has finished its work in epoch 1 and reports the result.
    fn reporting() -> Self {
        let mut worker = Self::executing();
        worker.finish(1);
        worker
    }

    fn finish(&mut self, epoch: u64) {
        let (epoch, result) = (Epoch::new(epoch), Digest::new(9));
        self.ask(contractor::Input::Finished { task: TASK, epoch, result });
    }

    fn works(&self) -> usize {
        self.machine.works().count()
    }

    fn is_executing(&self) -> bool {
        self.machine.work(TASK).is_some_and(|work| work.executing)
    }

    fn fence(&self) -> u64 {
        self.machine.promises().fence(TASK).get()
    }

    fn refused(&self) -> Option<Refusal> {
        self.told().iter().find_map(|output| match output {
            contractor::Output::Refused(refusal) => Some(*refusal),
            contractor::Output::Asked { .. } | contractor::Output::Settled { .. } => None,
            contractor::Output::Start { .. } | contractor::Output::Stop { .. } => None,
        })
    }
}

pub(crate) fn start(epoch: u64) -> contractor::Output {
    contractor::Output::Start { task: TASK, epoch: Epoch::new(epoch) }
}

pub(crate) fn stop(epoch: u64) -> contractor::Output {
    contractor::Output::Stop { task: TASK, epoch: Epoch::new(epoch) }
}

//! How long voters with the default configuration of [`Leadership`] are without a leader, in simulated time. Messages take a
//! millisecond, and the lease is a second.

use std::collections::BTreeMap;

use althing::clock::Timing;
use althing::raft::leadership::{Config, Disk, Input, Leadership, Output, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// A winner's wait, which is one and a half leases.
const WAIT: u64 = 1_500;
/// The time that a leader's work gets to stop, which is 0.3 leases.
const GRACE: u64 = 300;
/// Enough for the messages of an election and of a first lease.
const ROUND_TRIPS: u64 = 10;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(100, 5_000)))]

    /// The voters' silence counts towards the wait, so the successor need not begin its wait when it wins.
    #[test]
    fn after_a_crash_the_successor_acts_when_it_has_won_and_one_wait_has_passed(
        size in 3..=7_u8,
        uptime in 10..3_000_u64,
        seed: u64,
    ) {
        let (mut group, leader) = Group::led_for(uptime, size, seed);
        let crashed_at = group.now;
        group.voters.remove(&leader);
        group.run_until_elected();

        // The last renewal was up to a tenth of a lease before the crash.
        prop_assert!(group.now >= crashed_at + WAIT - 100, "it acts after {} ms", group.now - crashed_at);
        let due = group.won_at.max(crashed_at + WAIT);
        prop_assert!(group.now <= due + ROUND_TRIPS, "it acts {} ms late", group.now - due);
    }

    #[test]
    fn after_a_resignation_the_successor_waits_only_for_the_work_to_stop(
        size in 2..=7_u8,
        uptime in 10..3_000_u64,
        confirms: bool,
        seed: u64,
    ) {
        let (mut group, leader) = Group::led_for(uptime, size, seed);
        let resigned_at = group.now;
        let term = group.voters[&leader].election().term();
        group.step(leader, Event::Input(Input::Resign));
        if confirms {
            let stopped = group.voters[&leader].confirmation(term).expect("the successor waits for it");
            group.step(leader, Event::Input(stopped));
        }
        group.run_until_elected();

        let due = if confirms { 0 } else { GRACE };
        let gap = group.now - resigned_at;
        prop_assert!((due..=due + ROUND_TRIPS).contains(&gap), "it acts after {gap} ms");
    }
}

/// Voters that all campaign. Times are in milliseconds.
struct Group {
    /// Those that have not crashed.
    voters: BTreeMap<NodeId, Leadership>,
    /// By time, and then in order.
    agenda: BTreeMap<(u64, u64), (NodeId, Event<Leadership>)>,
    /// The place of each timer in the agenda.
    timers: BTreeMap<(NodeId, Timer), (u64, u64)>,
    scheduled: u64,
    rng: ChaCha8Rng,
    now: u64,
    /// When a voter last won an election.
    won_at: u64,
    /// The voter that was told to act, until the test takes it out.
    elected: Option<NodeId>,
}

impl Group {
    /// Returns a group whose first leader has acted for `uptime`, and that leader.
    fn led_for(uptime: u64, size: u8, seed: u64) -> (Self, NodeId) {
        let mut group = Self {
            voters: BTreeMap::new(),
            agenda: BTreeMap::new(),
            timers: BTreeMap::new(),
            scheduled: 0,
            rng: ChaCha8Rng::seed_from_u64(seed),
            now: 0,
            won_at: 0,
            elected: None,
        };
        for id in NodeSet::first(size) {
            let config = Config::new(id, NodeSet::first(size), Timing::default()).expect("it is a voter");
            let mut out = Outbox::new();
            group.voters.insert(id, Leadership::restart(config, Disk::default(), &mut out));
            group.perform(id, out);
            group.step(id, Event::Input(Input::Campaign));
        }

        let leader = group.run_until_elected();
        let end = group.now + uptime;
        while group.now < end {
            group.advance();
        }
        (group, leader)
    }

    fn run_until_elected(&mut self) -> NodeId {
        let limit = self.now + 60_000;
        loop {
            if let Some(leader) = self.elected.take() {
                return leader;
            }
            assert!(self.now < limit, "nobody is elected");
            self.advance();
        }
    }

    fn advance(&mut self) {
        let ((time, _), (id, event)) = self.agenda.pop_first().expect("a timer always runs");
        self.now = time;
        self.step(id, event);
    }

    fn step(&mut self, id: NodeId, event: Event<Leadership>) {
        let Some(voter) = self.voters.get_mut(&id) else { return };
        let had_won = voter.election().is_leader();
        let mut out = Outbox::new();
        voter.step(event, &mut out);

        if voter.election().is_leader() && !had_won {
            self.won_at = self.now;
        }
        self.perform(id, out);
    }

    fn perform(&mut self, id: NodeId, mut out: Outbox<Leadership>) {
        for op in out.drain() {
            match op {
                Op::Send { to, message } => {
                    self.schedule(1, to, Event::Message { from: id, message });
                }
                Op::Arm(timer) => {
                    self.disarm(id, timer);
                    let (shortest, longest) = timer.duration(Timing::default()).into_inner();
                    let millis = self.rng.random_range(shortest.as_millis()..=longest.as_millis());
                    let place = self.schedule(millis as u64, id, Event::Timer(timer));
                    self.timers.insert((id, timer), place);
                }
                Op::Disarm(timer) => self.disarm(id, timer),
                Op::Output(Output::Elected(_)) => self.elected = Some(id),
                Op::Output(_) | Op::Write(_) | Op::Sync => {}
            }
        }
    }

    fn disarm(&mut self, id: NodeId, timer: Timer) {
        if let Some(place) = self.timers.remove(&(id, timer)) {
            self.agenda.remove(&place);
        }
    }

    fn schedule(&mut self, delay: u64, id: NodeId, event: Event<Leadership>) -> (u64, u64) {
        self.scheduled += 1;
        let place = (self.now + delay, self.scheduled);
        self.agenda.insert(place, (id, event));
        place
    }
}

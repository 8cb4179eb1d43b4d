//! One start of a server or a worker, under simulated time. All times are in milliseconds.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use althing::{Durable, Event, Machine, Op, Outbox};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

pub(super) struct Process<M: Machine> {
    pub(super) machine: M,
    /// The writes up to the latest sync.
    disk: M::Durable,
    pub(super) unsynced: Vec<<M::Durable as Durable>::Write>,
    /// The operations that are not yet performed.
    ops: VecDeque<Op<M>>,
    pub(super) inbox: VecDeque<Event<M>>,
    /// When each armed timer expires.
    timers: BTreeMap<M::Timer, u64>,
    /// How long a millisecond of its clock really is. `Timing` allows an error of one part in 11.
    clock_period: f64,
}

impl<M: Machine> Process<M> {
    pub(super) fn start(config: M::Config, disk: M::Durable, random: &mut ChaCha8Rng) -> Self {
        let mut out = Outbox::new();
        Self {
            machine: M::restart(config, disk.clone(), &mut out),
            disk,
            unsynced: Vec::new(),
            ops: out.drain().collect(),
            inbox: VecDeque::new(),
            timers: BTreeMap::new(),
            clock_period: random.random_range(0.92..1.09),
        }
    }

    /// Returns the disk, which may have lost its last unsynced writes.
    pub(super) fn crash(mut self, random: &mut ChaCha8Rng) -> M::Durable {
        let kept = random.random_range(0..=self.unsynced.len());
        for write in &self.unsynced[..kept] {
            self.disk.apply(write);
        }
        self.disk
    }

    /// Runs the machine up to its next message or output. A sync takes until the next millisecond, so a crash can fall between
    /// a write and the effects that wait for it.
    pub(super) fn next_effect(
        &mut self,
        now: u64,
        mut duration: impl FnMut(M::Timer) -> Duration,
    ) -> Option<Op<M>> {
        loop {
            match self.ops.pop_front() {
                None => self.step(now)?,
                Some(Op::Write(write)) => self.unsynced.push(write),
                Some(Op::Sync) if self.unsynced.is_empty() => {}
                Some(Op::Sync) => return None,
                Some(Op::Arm(timer)) => {
                    let millis = duration(timer).mul_f64(self.clock_period).as_millis() as u64;
                    self.timers.insert(timer, now + millis);
                }
                Some(Op::Disarm(timer)) => {
                    self.timers.remove(&timer);
                }
                effect @ Some(Op::Send { .. } | Op::Output(_)) => return effect,
            }
        }
    }

    /// Ends the sync that may have begun in the previous millisecond.
    pub(super) fn sync(&mut self) {
        for write in self.unsynced.drain(..) {
            self.disk.apply(&write);
        }
    }

    /// Handles a timer that is due, or else the first event of the inbox. Returns `None` if there is neither.
    fn step(&mut self, now: u64) -> Option<()> {
        let due = self.timers.extract_if(.., |_, due| *due <= now).next();
        let event = due.map(|(timer, _)| Event::Timer(timer)).or_else(|| self.inbox.pop_front())?;

        let mut out = Outbox::new();
        self.machine.step(event, &mut out);
        self.ops.extend(out.drain());
        Some(())
    }
}

//! Laws that hold in every step of generated runs.
//!
//! | module | what it judges | its runs have |
//! |---|---|---|
//! | [`ledger`] | verdicts, records, accounts and indexes | all commands, and the task list's edits and revivals |
//! | [`manager`] | writes, reports, refusals, messages and timers | windows, backoffs, cancels, restarts and forgotten tasks |
//! | [`contractor`] | reports, refusals and timers | lost leases, later awards, floors, gaps and restarts |
//!
//! In each module, `mod.rs` states the laws and `runs.rs` generates the events. Most events fit the current state, and the
//! others are late, repeated or wrong. A `twin.rs` works out the right answers naively, without the code that it judges.

mod contractor;
mod ledger;
mod manager;

use std::collections::BTreeSet;
use std::fmt::Debug;

use althing::contract_net::{Ack, Message, Round, TaskId};
use althing::{Event, Machine, NodeId, Op};

use crate::random::Random;
use crate::subject::*;

/// Other nodes have both lower and higher numbers.
const MANAGER: NodeId = NodeId::outside(5);

/// The causes of a run's steps. If a law fails, they are printed with the seed.
struct Story<T: Debug> {
    seed: u64,
    causes: Vec<T>,
}

impl<T: Debug> Story<T> {
    fn new(seed: u64) -> Self {
        Self { seed, causes: Vec::new() }
    }
}

impl<T: Debug> Drop for Story<T> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("The run with seed {} fails in the last of these steps:", self.seed);
            self.causes.iter().for_each(|cause| eprintln!("{cause:?}"));
        }
    }
}

/// The enum variants that have occurred. A law says nothing about a case that no run reaches.
#[derive(Default)]
struct Witnesses(BTreeSet<String>);

impl Witnesses {
    /// Notes all names in the value, including those of nested variants.
    fn note(&mut self, value: &impl Debug) {
        for name in format!("{value:?}").split(['(', ')', ' ', ',']) {
            if name.starts_with(char::is_uppercase) && !self.0.contains(name) {
                self.0.insert(name.to_owned());
            }
        }
    }

    #[track_caller]
    fn assert_seen(&self, names: &str) {
        let missing: Vec<_> = names.split_whitespace().filter(|name| !self.0.contains(*name)).collect();
        assert!(missing.is_empty(), "no run had {missing:?}");
    }
}

/// A host's timers after a step.
struct Timers<T> {
    running: BTreeSet<T>,
    /// The timers that the step has armed while they were running. They now expire later.
    postponed: BTreeSet<T>,
}

impl<T: Copy + Ord> Timers<T> {
    fn new() -> Self {
        Self { running: BTreeSet::new(), postponed: BTreeSet::new() }
    }

    /// Performs the operations of a step. Without an event, the step is a restart, which no timer survives.
    fn follow<M: Machine<Timer = T>>(&mut self, event: Option<&Event<M>>, ops: &[Op<M>]) {
        self.postponed.clear();
        match event {
            None => self.running.clear(),
            Some(Event::Timer(expired)) => {
                self.running.remove(expired);
            }
            Some(Event::Message { .. } | Event::Input(_)) => {}
        }

        for op in ops {
            match op {
                Op::Arm(timer) if self.running.contains(timer) => {
                    self.postponed.insert(*timer);
                }
                Op::Arm(timer) => {
                    self.running.insert(*timer);
                }
                Op::Disarm(timer) => {
                    self.running.remove(timer);
                }
                Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Output(_) => {}
            }
        }
    }
}

/// A message of any kind, from the manager, an agent or a stranger.
fn any_message<M: Machine<Message = Message>>(random: &mut Random) -> Event<M> {
    let bid = bid(1, 1);
    let refuse = Message::Refuse { task: TASK, round: Round::new(1), busy: false };
    let to_manager = [bids(1, bid), refuse, claim(1, 1), decline(1), done(1)];
    let floor = Message::Floor { task: TASK };
    let gap = Message::Gap { start: TaskId::new(5), end: TASK };
    let to_contractor =
        [announce(1), award(1, 1, bid), reject(1), go(1, 1), ack(1, Ack::Stale), cancel(1), floor, gap];

    let message = if random.percent(50) { random.one_of(to_manager) } else { random.one_of(to_contractor) };
    Event::Message { from: random.one_of([MANAGER, node(2), node(9)]), message }
}

fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    items.sort();
    items
}

//! A deterministic event simulator. The tests use it to check the formulas of this module.
//!
//! Time is simulated, in a unit of your choice. The same events in the same order always give the same run,
//! and random numbers come from the caller's generator.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec;
use alloc::vec::Vec;

use rand::{Rng, RngExt};

use crate::coordination::numbers::{Count, NonNegative, Positive};

/// Future events, ordered by time. Events at the same time happen in the order in which they were added.
#[derive(Clone, Debug)]
pub struct Queue<E> {
    /// Ordered by time, then by when they were added. Times are stored as bits, which sort like the numbers
    /// because no time is negative.
    events: BTreeMap<(u64, u64), E>,
    set: u64,
    now: f64,
}

impl<E> Default for Queue<E> {
    fn default() -> Self {
        Self { events: BTreeMap::new(), set: 0, now: 0.0 }
    }
}

impl<E> Queue<E> {
    /// Schedules an event `after` this much time from now. O(log n).
    pub fn set(&mut self, after: NonNegative, event: E) {
        self.events.insert(((self.now + after.get()).to_bits(), self.set), event);
        self.set += 1;
    }

    /// Takes the next event and moves the clock to its time. O(log n).
    pub fn pop(&mut self) -> Option<E> {
        let ((at, _), event) = self.events.pop_first()?;
        self.now = f64::from_bits(at);
        Some(event)
    }

    /// The time of the next event. O(log n).
    pub fn upcoming(&self) -> Option<f64> {
        self.events.first_key_value().map(|((at, _), _)| f64::from_bits(*at))
    }

    /// Delays all future events by the same time. O(n log n).
    pub fn put_off(&mut self, by: NonNegative) {
        let later = |at| (f64::from_bits(at) + by.get()).to_bits();
        let events = core::mem::take(&mut self.events).into_iter();
        self.events = events.map(|((at, number), event)| ((later(at), number), event)).collect();
    }

    /// The current time. It is 0 until the first event.
    pub fn now(&self) -> f64 {
        self.now
    }
}

/// A task in a simulated run.
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Task {
    /// How long one agent takes.
    pub time: Positive,
    /// The tasks that must end first, by their index in the list.
    pub after: Vec<usize>,
}

/// When a team syncs, and how long that takes. All times are in the same unit as the tasks.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Syncs {
    /// `b`, the number of tasks that end between two syncs. After the last task there is always a sync,
    /// even if the batch is not full, so that everyone learns the results.
    pub every: Count,
    /// `c g(k)`, how long each sync lasts, without rework.
    pub pause: NonNegative,
    /// `q(k)`, the rework that a task causes for each task that ended before it in the same batch. It makes
    /// the sync longer, because the team merges the results one after the other.
    pub rework: NonNegative,
    /// What happens to running tasks during a sync.
    pub running: Running,
}

/// What happens to running tasks while the team syncs. No task starts during a sync in either case.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Running {
    /// They pause, because their agents take part in the sync.
    Held,
    /// They continue. If a task ends during a sync it counts for a later batch, whose sync starts after
    /// this one.
    RunsOn,
}

/// The result of a simulated run.
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Run {
    /// When the last sync ended. 0 if there were no tasks.
    pub makespan: f64,
    /// How long all syncs took together, including rework.
    pub paused: f64,
    /// When each task started.
    pub begun: Vec<f64>,
}

/// Why the tasks cannot all be done.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Stuck {
    /// A task depends on a task that does not exist.
    #[error("task {task} depends on task {after}, which does not exist")]
    Unknown {
        /// The task with the dependency.
        task: usize,
        /// The index that does not exist.
        after: usize,
    },
    /// Tasks depend on each other in a cycle. The number counts all tasks that can never start.
    #[error("the dependencies form a cycle, so {0} of the tasks can never start")]
    Cycle(usize),
}

enum Event {
    Ended(usize),
    Synced,
}

/// Simulates `k` identical agents that work through the tasks. Whenever an agent is free and the team is
/// not syncing, it starts the first task in the list whose dependencies have ended. O((n + e) log n), plus
/// O(k) for each sync.
///
/// # Errors
/// [`Stuck`] if some tasks can never start.
pub fn run(tasks: &[Task], k: Count, syncs: Syncs) -> Result<Run, Stuck> {
    let mut waits = Vec::with_capacity(tasks.len());
    let mut dependents = vec![Vec::new(); tasks.len()];
    for (task, Task { after, .. }) in tasks.iter().enumerate() {
        for &after in after {
            dependents.get_mut(after).ok_or(Stuck::Unknown { task, after })?.push(task);
        }
        waits.push(after.len());
    }
    let mut ready: BTreeSet<usize> = (0..tasks.len()).filter(|task| waits[*task] == 0).collect();
    let (mut free, mut ended, mut begun) = (k.get(), 0, vec![0.0; tasks.len()]);
    let mut team = Team::new(syncs);
    loop {
        while free > 0
            && team.underway == 0
            && let Some(task) = ready.pop_first()
        {
            begun[task] = team.events.now();
            team.events.set(tasks[task].time.into(), Event::Ended(task));
            free -= 1;
        }
        // Process all events at this time before anyone picks a new task.
        let Some(at) = team.events.upcoming() else { break };
        while team.events.upcoming() == Some(at)
            && let Some(event) = team.events.pop()
        {
            let Event::Ended(task) = event else {
                team.underway -= 1;
                continue;
            };
            free += 1;
            ended += 1;
            for &dependent in &dependents[task] {
                waits[dependent] -= 1;
                if waits[dependent] == 0 {
                    ready.insert(dependent);
                }
            }
            team.count(ended == tasks.len());
        }
    }
    if ended < tasks.len() {
        return Err(Stuck::Cycle(tasks.len() - ended));
    }
    Ok(Run { makespan: team.events.now(), paused: team.paused, begun })
}

struct Team {
    syncs: Syncs,
    events: Queue<Event>,
    /// How many tasks have ended since the last sync was scheduled.
    batch: u32,
    /// The rework these tasks cause.
    rework: f64,
    /// How many syncs are scheduled but not over.
    underway: u32,
    /// When the last of these syncs ends.
    until: f64,
    /// How long all syncs take together.
    paused: f64,
}

impl Team {
    fn new(syncs: Syncs) -> Self {
        Self { syncs, events: Queue::default(), batch: 0, rework: 0.0, underway: 0, until: 0.0, paused: 0.0 }
    }

    /// Counts a task that has ended, and schedules a sync if its batch is full or it was the last task.
    fn count(&mut self, last: bool) {
        let Syncs { every, pause, rework, running } = self.syncs;
        self.rework += f64::from(self.batch) * rework.get();
        self.batch += 1;
        if self.batch < every.get() && !last {
            return;
        }
        let length = NonNegative::nearest(pause.get() + self.rework);
        if running == Running::Held {
            self.events.put_off(length);
        }
        // A sync starts only when the one before it is over.
        let now = self.events.now();
        let over = NonNegative::nearest((self.until - now).max(0.0) + length.get());
        self.events.set(over, Event::Synced);
        self.underway += 1;
        self.until = now + over.get();
        self.paused += length.get();
        (self.batch, self.rework) = (0, 0.0);
    }
}

/// Draws an exponentially distributed time with this rate, by inverting the distribution function (Devroye,
/// "Non-Uniform Random Variate Generation", 1986).
pub fn exponential(rate: Positive, random: &mut impl Rng) -> NonNegative {
    NonNegative::nearest(-libm::log(1.0 - random.random::<f64>()) / rate.get())
}

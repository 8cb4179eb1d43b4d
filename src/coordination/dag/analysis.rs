//! Calculates properties of a graph that hold for every schedule, such as its critical path.

use alloc::vec;
use alloc::vec::Vec;
use core::hint::black_box;

use crate::coordination::dag::{TOGETHER, TaskGraph};

/// The number of tasks that run from one time until the next step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Step {
    /// When this number of tasks starts to run, in ticks.
    pub time: u64,
    /// How many tasks are running.
    pub running: usize,
}

impl TaskGraph {
    /// The bottom level of each task: the length of the longest path from the start of the task to the end
    /// of the graph, in ticks and without delays. Topcuoglu, Hariri and Wu 2002 call it the static b-level.
    /// O(n + e).
    pub fn bottom_levels(&self) -> Vec<u64> {
        self.levels(|task| self.tasks()[task].time)
    }

    /// `L`, the length of the critical path in ticks. With agents of speed 1 no schedule is faster, however
    /// many there are. O(n + e).
    pub fn span(&self) -> u64 {
        self.bottom_levels().into_iter().max().unwrap_or_default()
    }

    /// The tasks on a critical path, in order. If there are several such paths, tasks with lower numbers
    /// are preferred, starting from the first. O(n + e).
    pub fn critical_path(&self) -> Vec<usize> {
        let levels = self.bottom_levels();
        let longest = |tasks: &mut dyn Iterator<Item = usize>| {
            tasks.min_by_key(|task| (core::cmp::Reverse(levels[*task]), *task))
        };
        let mut path = Vec::new();
        let mut next = longest(&mut (0..levels.len()));
        while let Some(task) = next {
            path.push(task);
            next = longest(&mut self.successors(task).map(|(next, _)| next));
        }
        path
    }

    /// The earliest time each task can start, in ticks, with enough agents of speed 1 and without delays.
    /// This is the forward pass of the critical path method (Kelley and Walker 1959). O(n + e).
    pub fn earliest_starts(&self) -> Vec<u64> {
        let mut starts = vec![0; self.tasks().len()];
        for task in self.in_order() {
            let finish = starts[task] + self.tasks()[task].time;
            for next in self.next(task) {
                let start = &mut starts[*next as usize];
                *start = finish.max(*start);
            }
        }
        starts
    }

    /// The parallelism profile: how many tasks run at each time if each starts as early as possible. Tasks
    /// that take no time are left out. O(n log n + e).
    ///
    /// The number never exceeds the [width](Self::width). Its average over the [span](Self::span) is
    /// `W / L`.
    pub fn profile(&self) -> Vec<Step> {
        let starts = self.earliest_starts();
        let timed = || starts.iter().zip(self.tasks()).filter(|(_, task)| task.time > 0);
        // If one task ends when another starts, count the end first. Otherwise the number would be too
        // high.
        let ends = timed().map(|(start, task)| (start + task.time, false));
        let mut events: Vec<_> = timed().map(|(start, _)| (*start, true)).chain(ends).collect();
        events.sort_unstable();
        let (mut steps, mut running): (Vec<Step>, usize) = (Vec::new(), 0);
        for (time, begins) in events {
            running = if begins { running + 1 } else { running - 1 };
            match steps.last_mut() {
                Some(step) if step.time == time => step.running = running,
                Some(_) | None => steps.push(Step { time, running }),
            }
        }
        steps.dedup_by_key(|step| step.running);
        steps
    }

    /// The bottom levels with other task times. These must fit in a `u64` when added up.
    pub(crate) fn levels(&self, time: impl Fn(usize) -> u64) -> Vec<u64> {
        let mut levels = vec![0_u64; self.tasks().len()];
        let mut needed = Vec::new();
        for tasks in self.order.rchunks(TOGETHER) {
            self.touch(tasks);
            // One flat loop loads the levels, because the processor cannot predict where a row ends.
            needed.extend_from_slice(tasks);
            tasks.iter().for_each(|task| needed.extend_from_slice(self.next(*task as usize)));
            black_box(needed.drain(..).fold(0, |sum, task| sum ^ levels[task as usize]));
            for task in tasks.iter().rev().map(|task| *task as usize) {
                let after = self.next(task).iter().map(|next| levels[*next as usize]).max();
                levels[task] = time(task) + after.unwrap_or_default();
            }
        }
        levels
    }
}

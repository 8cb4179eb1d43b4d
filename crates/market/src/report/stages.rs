//! The run as a task graph. A task that was split has one stage before its subtasks and one after them.

use std::collections::BTreeSet;

use althing::coordination::dag::{self, Edge, TaskGraph};

use super::record::Attempt;
use super::{Run, Task};
use crate::wire::report::{CriticalPath, PathStep};

pub(super) struct Stages<'a> {
    /// In the order of their tasks.
    pub(super) all: Vec<Stage<'a>>,
    /// The dependencies between their indices, without cycles.
    pub(super) edges: Vec<Edge>,
    /// Whether dependencies were left out because they formed a cycle. Only an edit after an attempt leads to one.
    pub(super) had_cycle: bool,
}

/// The attempts of a task up to a split, or up to its end.
pub(super) struct Stage<'a> {
    pub(super) task: &'a Task,
    /// How many stages of the task come before it.
    pub(super) part: usize,
    pub(super) attempts: &'a [Attempt],
    /// When it was posted, from the start of the run. 0 if another stage has posted it.
    pub(super) posted: u64,
}

impl<'a> Stages<'a> {
    pub(super) fn new(run: &'a Run) -> Self {
        let (mut all, mut ranges) = (Vec::new(), Vec::new());
        for task in &run.tasks {
            let first = all.len();
            let parts = task.attempts.split_inclusive(|attempt| !attempt.subtasks.is_empty());
            let parts = parts.chain(task.attempts.is_empty().then_some(&[][..]));
            let posted = task.posted - run.started;
            all.extend(parts.enumerate().map(|(part, attempts)| Stage { task, part, attempts, posted }));
            ranges.push((first, all.len() - 1));
        }
        let range = |number: &u64| run.index(*number).map(|index| (&run.tasks[index], ranges[index]));
        let (mut edges, mut adopted) = (Vec::new(), BTreeSet::new());
        let mut link = |from, to| edges.push(Edge { from, to, delay: 0 });
        for (task, &(first, last)) in run.tasks.iter().zip(&ranges) {
            task.after.iter().filter_map(range).for_each(|(_, (_, end))| link(end, first));
            for stage in first..=last {
                let subtasks = all[stage].attempts.last().map_or(&[][..], |attempt| &attempt.subtasks);
                for (subtask, (start, end)) in subtasks.iter().filter_map(range) {
                    // A later split may name the same subtask again.
                    if subtask.parent == Some(task.number) && adopted.insert(start) {
                        all[start].posted = 0;
                        link(stage, start);
                    }
                    if stage < last {
                        link(end, stage + 1);
                    }
                }
                if stage < last {
                    all[stage + 1].posted = 0;
                    link(stage, stage + 1);
                }
            }
        }
        let mut stages = Self { all, edges, had_cycle: false };
        if stages.graph(&stages.edges).is_none() {
            let order = |index: usize| (stages.all[index].ended(), index);
            stages.edges.retain(|edge| order(edge.from) < order(edge.to));
            stages.had_cycle = true;
        }
        stages
    }

    /// `None` if the edges form a cycle.
    pub(super) fn graph(&self, edges: &[Edge]) -> Option<TaskGraph> {
        let tasks = self.all.iter().map(|stage| dag::Task { time: stage.length(), ..dag::Task::default() });
        TaskGraph::new(tasks.collect(), edges).ok()
    }

    pub(super) fn critical_path(&self) -> CriticalPath {
        let Some(graph) = self.graph(&self.edges) else { return CriticalPath::default() };
        let stages = graph.critical_path().into_iter().map(|index| &self.all[index]);
        let steps = stages.filter(|stage| !stage.attempts.is_empty()).map(|stage| PathStep {
            task: stage.task.number,
            title: stage.task.title.clone(),
            length_ms: stage.length(),
        });
        CriticalPath { length_ms: graph.span(), steps: steps.collect() }
    }
}

impl Stage<'_> {
    pub(super) fn length(&self) -> u64 {
        self.attempts.iter().map(Attempt::length).sum()
    }

    /// The time of the attempts up to its task's last merge conflict.
    pub(super) fn length_before_conflict(&self) -> u64 {
        let conflict = self.task.added_touches.values().max();
        self.attempts.iter().filter(|attempt| Some(&attempt.ended) <= conflict).map(Attempt::length).sum()
    }

    pub(super) fn ended(&self) -> u64 {
        self.attempts.last().map_or(self.task.ended, |attempt| attempt.ended)
    }
}

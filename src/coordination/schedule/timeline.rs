//! Builds a schedule task by task.

use alloc::vec;
use alloc::vec::Vec;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::{Agent, Durations, Placement};

/// A partial schedule, in which each new task follows the agent's last one.
pub(super) struct Timeline<'a> {
    pub(super) graph: &'a TaskGraph,
    pub(super) agents: &'a [Agent],
    pub(super) placements: Vec<Placement>,
    /// When each agent finishes its last task.
    pub(super) free: Vec<u64>,
}

impl<'a> Timeline<'a> {
    pub(super) fn new(graph: &'a TaskGraph, agents: &'a [Agent]) -> Self {
        let placements = vec![Placement::default(); graph.tasks().len()];
        Self { graph, agents, placements, free: vec![0; agents.len()] }
    }

    /// `None` if the agent cannot do the task. Its predecessors must have been placed.
    pub(super) fn earliest(&self, task: usize, agent: usize) -> Option<Placement> {
        let duration = self.agents.duration(self.graph, task, agent)?;
        let arrivals = self.graph.predecessors(task).map(|(from, delay)| {
            let before = self.placements[from];
            before.finish + if before.agent == agent { 0 } else { delay }
        });
        let start = arrivals.fold(self.free[agent], u64::max);
        Some(Placement { agent, start, finish: start + duration })
    }

    pub(super) fn place(&mut self, task: usize, placement: Placement) {
        self.placements[task] = placement;
        self.free[placement.agent] = placement.finish;
    }
}

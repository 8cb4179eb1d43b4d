//! What those outside know, who see only answers.

use althing::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;
use althing::replicated::{Incarnation, Output, Rules};

use super::Replica;
use super::counter::Answer;

/// What has happened, as far as the invariants need it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Outside {
    /// The latest incarnation that has begun.
    pub latest: Incarnation,
    /// The answers that were not released yet.
    pub held: Vec<Held>,
    /// The greatest number that anybody was told.
    pub most: u8,
    /// The numbers that were told to those who counted something, as bits.
    counted: u128,
    /// An answer belongs to a step that happened after a later incarnation had begun.
    pub is_late: bool,
    /// An answer was released before an earlier one, or before its writes were committed.
    pub is_early: bool,
    /// An answer contradicts an earlier one, so it cannot come from a single counter.
    pub is_contradiction: bool,
}

/// An answer that waits.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Held {
    /// The replica that has it.
    node: NodeId,
    /// Its number.
    count: u8,
    /// The greatest number that had been told when it was asked for.
    least: u8,
    /// Whether a later incarnation had begun by then.
    pub is_late: bool,
}

impl<R: Rules> History<Replica<R>> for Outside {
    fn observe(&mut self, step: &Step<'_, Replica<R>>) {
        let (before, after) = (step.before.incarnation(), step.after.incarnation());
        if before != after || matches!(step.cause, Cause::Restart) {
            self.held.retain(|held| held.node != step.node);
        }
        if let (Some(incarnation), Some(counter)) = (after, step.after.machine()) {
            let known =
                step.before.machine().filter(|_| before == after).map_or(0, |counter| counter.answers);
            self.latest = self.latest.max(incarnation);
            let (node, least, is_late) = (step.node, self.most, incarnation < self.latest);
            self.held.extend((known + 1..=counter.answers).map(|count| Held { node, count, least, is_late }));
        }
        let committed = step.after.committed().map_or(0, |total| total.number());
        for op in step.performed {
            if let Op::Output(Output::Machine(answer)) = op {
                self.hear(step.node, *answer, committed);
            }
        }
        if step.crashed {
            self.held.retain(|held| held.node != step.node);
        }
    }
}

impl Outside {
    fn hear(&mut self, node: NodeId, answer: Answer, committed: u8) {
        let first = self.held.iter().position(|held| held.node == node).map(|at| self.held.remove(at));
        let least = first.map_or(0, |held| held.least);
        self.is_late |= first.is_some_and(|held| held.is_late);
        self.is_early |= first.is_none_or(|held| held.count != answer.count) || answer.number > committed;
        self.is_contradiction |= answer.number < least;
        if answer.has_counted {
            let bit = 1 << answer.number;
            self.is_contradiction |= self.counted & bit != 0;
            self.counted |= bit;
        }
        self.most = self.most.max(answer.number);
    }
}

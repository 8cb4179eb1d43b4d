//! Recoverability: liveness as an invariant of states.

use std::collections::VecDeque;

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::outbox::Op;

use crate::faults::cell::Cell;
use crate::faults::host::Host;

/// More deliveries than any sound protocol needs between two timers. Beyond that, nodes only keep each
/// other busy.
const DELIVERIES: usize = 10_000;

/// How a cluster must recover once faults have ended. See
/// [`Cluster::recoverable`](crate::Cluster::recoverable).
///
/// To check a state, all messages in flight are dropped, and all writes become durable and are
/// acknowledged at once. Then one fixed, fair schedule runs without faults. If the cluster does not
/// reach its goal within some rounds, something in that state stops it or slows it down.
pub struct Recovery<M: Machine> {
    /// How many rounds the recovery may take.
    pub rounds: usize,
    /// The timers that expire in a round, in order. Each expires at those of the given nodes where it
    /// is armed. After each timer, messages are delivered until none is left.
    pub schedule: fn(round: usize, nodes: NodeSet) -> Vec<(M::Timer, NodeSet)>,
    /// The input that the application gives to a node in this state when no message is in flight. The
    /// node must then reach a state where this is `None`, or the round never ends and the recovery
    /// fails.
    pub answers: fn(&M) -> Option<M::Input>,
    /// Whether the cluster has recovered.
    pub goal: fn(&[&M]) -> bool,
}

/// A [`Recovery`] as a trait object, so that its run is compiled only for the clusters that declare one.
pub(crate) trait Recovers<M: Machine>: Send + Sync {
    /// Whether the nodes reach the goal from these cells, which are those of all that run.
    fn succeeds(&self, cells: &mut dyn Iterator<Item = &Cell<M>>, host: &Host<M>) -> bool;
    fn is_at_goal(&self, machines: &[&M]) -> bool;
}

impl<M: Machine> Recovers<M> for Recovery<M> {
    fn succeeds(&self, cells: &mut dyn Iterator<Item = &Cell<M>>, host: &Host<M>) -> bool {
        let cells = cells.cloned().collect();
        Run { cells, host, answers: self.answers, flight: VecDeque::new() }.reaches(self)
    }

    fn is_at_goal(&self, machines: &[&M]) -> bool {
        (self.goal)(machines)
    }
}

/// A run without faults.
struct Run<'a, M: Machine> {
    cells: Vec<Cell<M>>,
    host: &'a Host<M>,
    answers: fn(&M) -> Option<M::Input>,
    /// The next events, each with the node that it is for.
    flight: VecDeque<(NodeId, Event<M>)>,
}

impl<M: Machine> Run<'_, M> {
    fn reaches(mut self, recovery: &Recovery<M>) -> bool {
        let nodes: NodeSet = self.cells.iter().map(|cell| cell.node).collect();
        // What was written before faults ended is durable now.
        (0..self.cells.len()).for_each(|place| self.acknowledge(place));
        self.deliver()
            && (0..recovery.rounds).any(|round| {
                let mut timers = (recovery.schedule)(round, nodes).into_iter();
                timers.all(|(timer, at)| self.expire(timer, at))
                    && (recovery.goal)(&self.cells.iter().map(|cell| &cell.machine).collect::<Vec<_>>())
            })
    }

    /// The timer expires where it is armed, and all messages are delivered. `false` if they never end.
    fn expire(&mut self, timer: M::Timer, at: NodeSet) -> bool {
        for place in 0..self.cells.len() {
            let node = self.cells[place].node;
            if at.contains(node) && self.cells[place].timers.contains(&timer) {
                // The schedule ignores windows, so the host must not take this for a late expiry.
                self.cells[place].stopped.clear();
                self.handle(node, Event::Timer(timer));
            }
        }
        self.deliver()
    }

    fn deliver(&mut self) -> bool {
        for _ in 0..DELIVERIES {
            let Some((to, event)) = self.flight.pop_front().or_else(|| self.answer()) else { return true };
            self.handle(to, event);
        }
        false
    }

    fn answer(&self) -> Option<(NodeId, Event<M>)> {
        let input = |cell: &Cell<M>| Some((cell.node, Event::Input((self.answers)(&cell.machine)?)));
        self.cells.iter().find_map(input)
    }

    fn handle(&mut self, node: NodeId, event: Event<M>) {
        // A message to a node that has stopped is dropped.
        let Some(place) = self.cells.iter().position(|cell| cell.node == node) else { return };
        let cell = &mut self.cells[place];
        self.host.acknowledge(cell, &event);
        let ops = self.host.step(cell, event);
        self.host.perform(cell, &ops);
        for op in ops {
            if let Op::Send { to, message } = op {
                self.flight.push_back((to, Event::Message { from: node, message }));
            }
        }
        self.acknowledge(place);
    }

    /// Acknowledges the node's next write before anything else happens.
    fn acknowledge(&mut self, place: usize) {
        let cell = &self.cells[place];
        if let Some(input) = self.host.due(cell) {
            self.flight.push_front((cell.node, Event::Input(input)));
        }
    }
}

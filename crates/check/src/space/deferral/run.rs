//! Turns moves into a real run.

use std::collections::{BTreeMap, VecDeque};

use super::bundle::Bundle;
use super::{Deferral, Move, Vertex};
use crate::base::graph::Graph;
use crate::space::state::Action;

/// For each node and each of its queues, the moments when the optional messages became so. A moment counts moves.
type Since = BTreeMap<(usize, u32), VecDeque<usize>>;

impl Deferral<'_> {
    /// The run that these moves stand for. It ends in the member with the most messages.
    pub(crate) fn run(&self, moves: &[Move]) -> Vec<Action> {
        let mut vertex = self.vertex(self.space.initial());
        let mut since = Since::new();
        // At each moment, the ignored deliveries come before the move.
        let mut ignored = vec![Vec::new(); moves.len()];
        let mut actions = Vec::new();
        for (moment, step) in moves.iter().enumerate() {
            let Some(next) = self.next(&vertex, step) else { break };
            let action = match (*step, &vertex) {
                (Move::Plain(action), _) => Some(action),
                (Move::Deliver(node, place), Vertex::Bundle(bundle)) => {
                    let inbox = self.stations.inbox(bundle.stations[usize::from(node)]);
                    Some(Action::Step(inbox.entries()[place as usize].message()))
                }
                (Move::Deliver(..) | Move::Drain, _) => None,
            };
            if let (Vertex::Bundle(before), Vertex::Bundle(after)) = (&vertex, &next) {
                self.note_optional(before, moment, &mut since);
                for (moment, message) in self.arrived_earlier([before, after], *step, action, &mut since) {
                    ignored[moment].push(Action::Step(message));
                }
            }
            actions.push(action);
            vertex = next;
        }
        ignored
            .into_iter()
            .zip(actions)
            .flat_map(|(ignored, action)| ignored.into_iter().chain(action))
            .collect()
    }

    fn note_optional(&self, bundle: &Bundle, moment: usize, since: &mut Since) {
        for (node, inbox) in self.inboxes(bundle).enumerate() {
            for queue in inbox.queues().filter(|queue| queue[0].is_optional()) {
                let count = queue.iter().filter(|entry| entry.is_optional()).count();
                since.entry((node, queue[0].queue())).or_default().resize(count, moment);
            }
        }
    }

    /// Takes the optional messages that a move needs to have arrived, each with its moment.
    fn arrived_earlier(
        &self,
        bundles: [&Bundle; 2],
        step: Move,
        action: Option<Action>,
        since: &mut Since,
    ) -> Vec<(usize, u32)> {
        let space = self.space;
        let outcome = action.and_then(|action| space.outcome(&self.without_network(bundles[0]), action));
        let sent = outcome.map_or(&[][..], |outcome| &space.sends(outcome).before_crash);
        let mut arrived = Vec::new();
        for (&(node, queue), moments) in since {
            let [before, after] = bundles.map(|bundle| self.stations.inbox(bundle.stations[node]));
            let places = before.places(queue);
            let is_here =
                |it: &&u32| space.node_of(**it).index() == node && self.stations.entry(**it).queue() == queue;
            let gone = places.len() + sent.iter().filter(is_here).count() - after.places(queue).len();
            for place in places.take(gone) {
                if step == Move::Deliver(node as u8, place as u32) {
                    moments.clear();
                }
                arrived.extend(moments.pop_front().map(|moment| (moment, before.entries()[place].message())));
            }
        }
        arrived
    }
}

//! Tests that liveness, too, treats all nodes of a symmetric cluster alike: see [`commutes`](crate::space::commutes).

use althing::node::NodeSet;

use super::calm::{Calm, Happens};
use super::runs::Runs;
use crate::space::Space;
use crate::space::behaviour::CalmTimer;
use crate::space::commutes::Tester;
use crate::space::messages::Messages;
use crate::space::state::Nodes;

impl Space {
    /// # Errors
    /// The first difference.
    pub(super) fn test_calm(
        &self,
        graph: &Runs<Calm, Happens>,
        ends: &[Nodes],
        tester: &mut Tester<'_>,
    ) -> Result<(), String> {
        let cells = self.tables.cells.iter().filter(|(_, of)| of.calm.get().is_some());
        let cells: Vec<_> = cells.map(|(cell, _)| cell).collect();
        let steps: Vec<_> = self.calm_steps().collect();
        tester.test_space(0)?;
        tester.each(cells.len(), cells.iter(), |cell, r| {
            let (own, other) = (self.calm_cell(*cell), self.calm_cell(self.renamed_cell(*cell, r)));
            let is_there = |timer: &CalmTimer| {
                other
                    .timers
                    .contains(&CalmTimer { stimulus: self.renamed_stimulus(timer.stimulus, r), ..*timer })
            };
            if own.is_within == other.is_within && own.timers.iter().all(is_there) {
                return Ok(());
            }
            let (state, renaming) = (self.behaviour.describe(*cell), self.told(r));
            Err(format!(
                "`within` or `expires` judges the state {state} differently after renaming {renaming}"
            ))
        })?;
        tester.each(steps.len(), steps.iter(), |step, r| {
            let armed = |deed| self.behaviour.armed(deed).into_iter().collect::<Messages>();
            match self.renamed_outcome((None, step), r) {
                Some(other) if armed(other.deed) == self.renamed_network(&armed(step.deed), r) => Ok(()),
                Some(_) | None => Err(format!(
                    "a step arms other timers after renaming {}\n{}",
                    self.told(r),
                    self.told_step(step)
                )),
            }
        })?;
        tester.each(ends.len(), ends.iter(), |own, r| {
            let renamed = |(up, first)| (self.renamed_set(up, r), self.renamed_node(first, r));
            let (choices, others) = (self.up(own.cells), self.up(self.renamed_nodes(own, r).cells));
            match choices.len() == others.len()
                && choices.into_iter().all(|choice| others.contains(&renamed(choice)))
            {
                true => Ok(()),
                false => Err(self.judges_differently("`may_be_first` or `may_be_down`", own, r)),
            }
        })?;
        tester.each(graph.len(), graph.states(), |state, r| {
            let own = Nodes::without_history(state.cells);
            let (other, up) = (self.renamed_nodes(&own, r), self.renamed_set(state.up, r));
            let reached = |goal, nodes: &Nodes, up| self.behaviour.has_reached(goal, &nodes.cells, up);
            let mut goals = self.settings.goals.iter().enumerate();
            let differs =
                goals.find(|(goal, _)| reached(*goal, &own, state.up) != reached(*goal, &other, up));
            differs.map_or(Ok(()), |(_, (name, _))| Err(self.judges_differently(name, &own, r)))
        })
    }

    fn renamed_set(&self, nodes: NodeSet, renaming: u16) -> NodeSet {
        nodes.iter().map(|node| self.renamed_node(node, renaming)).collect()
    }
}

//! Tests that liveness, too, treats all nodes of a symmetric cluster alike: see [`commutes`](crate::space::commutes).

use althing::node::NodeSet;

use super::calm::{Calm, Happens};
use super::runs::Runs;
use crate::space::Space;
use crate::space::behaviour::CalmTimer;
use crate::space::messages::Messages;
use crate::space::state::Nodes;
use crate::verify::commutes;
use crate::verify::commutes::Tester;
use crate::verify::liveness::calm;

/// # Errors
/// The first difference.
pub(super) fn test_calm(
    space: &Space,
    graph: &Runs<Calm, Happens>,
    ends: &[Nodes],
    tester: &mut Tester<'_>,
) -> Result<(), String> {
    let cells = space.tables.cells.iter().filter(|(_, of)| of.calm.get().is_some());
    let cells: Vec<_> = cells.map(|(cell, _)| cell).collect();
    let steps: Vec<_> = calm::calm_steps(space).collect();
    tester.test_space(0)?;
    tester.each(cells.len(), cells.iter(), |cell, r| {
        let (own, other) =
            (calm::calm_cell(space, *cell), calm::calm_cell(space, space.renamed_cell(*cell, r)));
        let is_there = |timer: &CalmTimer| {
            other
                .timers
                .contains(&CalmTimer { stimulus: space.renamed_stimulus(timer.stimulus, r), ..*timer })
        };
        if own.is_within == other.is_within && own.timers.iter().all(is_there) {
            return Ok(());
        }
        let (state, renaming) = (space.behaviour.describe(*cell), commutes::told_renaming(space, r));
        Err(format!("`within` or `expires` judges the state {state} differently after renaming {renaming}"))
    })?;
    tester.each(steps.len(), steps.iter(), |step, r| {
        let armed = |deed| space.behaviour.armed(deed).into_iter().collect::<Messages>();
        match commutes::renamed_outcome(space, (None, step), r) {
            Some(other) if armed(other.deed) == space.renamed_network(&armed(step.deed), r) => Ok(()),
            Some(_) | None => Err(format!(
                "a step arms other timers after renaming {}\n{}",
                commutes::told_renaming(space, r),
                space.told_step(step)
            )),
        }
    })?;
    tester.each(ends.len(), ends.iter(), |own, r| {
        let renamed = |(up, first)| (renamed_set(space, up, r), space.renamed_node(first, r));
        let (choices, others) =
            (calm::up(space, own.cells), calm::up(space, space.renamed_nodes(own, r).cells));
        match choices.len() == others.len()
            && choices.into_iter().all(|choice| others.contains(&renamed(choice)))
        {
            true => Ok(()),
            false => Err(commutes::judges_differently(space, "`may_be_first` or `may_be_down`", own, r)),
        }
    })?;
    tester.each(graph.len(), graph.states(), |state, r| {
        let own = Nodes::without_history(state.cells);
        let (other, up) = (space.renamed_nodes(&own, r), renamed_set(space, state.up, r));
        let reached = |goal, nodes: &Nodes, up| space.behaviour.has_reached(goal, &nodes.cells, up);
        let mut goals = space.settings.goals.iter().enumerate();
        let differs = goals.find(|(goal, _)| reached(*goal, &own, state.up) != reached(*goal, &other, up));
        differs.map_or(Ok(()), |(_, (name, _))| Err(commutes::judges_differently(space, name, &own, r)))
    })
}

fn renamed_set(space: &Space, nodes: NodeSet, renaming: u16) -> NodeSet {
    nodes.iter().map(|node| space.renamed_node(node, renaming)).collect()
}

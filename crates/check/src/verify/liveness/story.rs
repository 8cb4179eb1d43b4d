//! Reconstructs the run behind a missed goal, with the nodes' own names.

use althing::node::NodeSet;

use super::LivenessCheck;
use super::calm::{Calm, End, Happens, SILENT, TICK};
use super::graph::Reductions;
use super::runs::{Lasso, Runs};
use crate::base::limits::Limits;
use crate::search::towards::run_to;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::{Trace, describe_event};
use crate::verify::liveness::{calm, judge_goal};

/// How many rounds of a cycle it may take until the state repeats. Some things grow at first, such as
/// the set of messages ever sent.
const ROUNDS: usize = 8;

/// How many timers of a node that is down may expire in one tick of a story.
const MAX_DEADLINES: usize = 64;

/// How many lost messages a story names.
const NAMED_LOSSES: usize = 6;

impl LivenessCheck<'_> {
    /// Reconstructs a run that misses a goal, or makes it panic, after faults end like this. Under symmetry the nodes
    /// may have other names. `None` if a limit is reached first.
    pub(super) fn told_miss(&self, end: &End, goal: usize) -> Option<Trace> {
        let Self { space, watcher } = *self;
        let (name, _) = space.settings.goals[goal];
        let wanted = calm::represented_end(space, end.clone());
        let end_in = |state: &State| {
            calm::ends_in(space, state).find(|end| calm::represented_end(space, end.clone()) == wanted)
        };
        let is_there = |state: &State| end_in(state).is_some();
        let limits = Limits { watch: None, ..watcher.remaining() };
        let (mut before, mut state) = run_to(space, &is_there, &limits)?;
        // From here on with the nodes' own names.
        let every_message = Reductions { merges_firsts: true, drops_stale: false };
        let graph = self.calm_graph(&[end_in(&state)?], every_message, &mut || false).ok()?;
        let (lasso, panic) = judge_goal(space, &graph, goal).1?;
        if state.cut != 0 {
            state = space.apply(&state, Action::Heal)?;
            before.push(Action::Heal);
        }
        let mut cause = told_end(space, &graph, &lasso, &state, before.len());
        // With ordered links, lost messages would be in the way of later ones.
        while space.is_ordered()
            && !space.settings.keeps_messages()
            && let Some(&oldest) = space.flight(&state.network).first()
        {
            state = space.apply(&state, Action::Lose(oldest))?;
            before.push(Action::Lose(oldest));
        }
        let up = graph.state(lasso.start).up;
        let mut fits = tell_from(space, &mut state, up, &lasso.before, &mut before);
        space.rehearse(&before).ok()?;
        cause.extend(space.told_breaks(&before).into_iter().map(|line| format!("\n{line}")));
        if let Some(panic) = panic {
            return Some(space.trace(&before, name).because(&format!("the goal {panic}\n{cause}")));
        }
        cause = format!("the goal is missed although {cause}");
        // The budgets that timers spend must run out, too.
        for _ in 0..ROUNDS + space.settings.budgets.finite() {
            let start = state.clone();
            let mut cycle = Vec::new();
            fits = fits && tell_from(space, &mut state, up, &lasso.cycle, &mut cycle);
            if fits && state == start && !cycle.is_empty() {
                space.rehearse(&[&before[..], &cycle.repeat(ROUNDS)].concat()).ok()?;
                return Some(space.lasso(&before, &cycle, name).because(&cause));
            }
            before.extend(cycle);
        }
        if !fits {
            cause += "\nthe story ends early, because a link is full; a larger capacity in ordered_links() shows more";
        } else if lasso.cycle.is_empty() {
            cause += "\nat the end, no message is in flight and no timer is armed";
        }
        space.rehearse(&before).ok()?;
        Some(space.trace(&before, name).because(&cause))
    }
}

/// What no step shows: when faults end, what is lost then, and who is down.
fn told_end(
    space: &Space,
    graph: &Runs<Calm, Happens>,
    lasso: &Lasso<Happens>,
    state: &State,
    steps: usize,
) -> String {
    let mut text = match steps {
        0 => "faults end before the first step".to_owned(),
        _ => format!("faults end after step {steps}"),
    };
    let up = graph.state(lasso.start).up;
    for node in space.nodes().iter().filter(|node| !up.contains(*node)) {
        text += &format!("\n{node} is down from then on");
    }
    let flight = graph.state(lasso.start).end().flight;
    let matters =
        |message: &u32| !flight.contains(&space.copy(*message, 0)) && !space.step(state, *message).is_quiet;
    let lost: Vec<_> = state.network.iter().filter(matters).collect();
    for message in lost.iter().take(NAMED_LOSSES) {
        let event = describe_event(&space.behaviour.event(*message));
        text += &format!("\nlost by then: {event} to {}", space.node_of(*message));
    }
    if lost.len() > NAMED_LOSSES {
        text += &format!("\nand {} more", lost.len() - NAMED_LOSSES);
    }
    text
}

/// Turns what happens into actions, and moves on to the state after them. Leaves out what changes
/// nothing: ticks in a cluster without windows, and messages that may have been dropped because they are dead.
/// Returns `false` if it stops at a step that does not fit into its link.
fn tell_from(
    space: &Space,
    state: &mut State,
    up: NodeSet,
    happens: &[Happens],
    actions: &mut Vec<Action>,
) -> bool {
    for stimulus in happens.iter().filter(|happens| **happens != SILENT) {
        expire_while_down(space, state, up, actions);
        if *stimulus == TICK {
            if let Some(next) = space.apply(state, Action::Tick) {
                *state = next;
                actions.push(Action::Tick);
            }
            continue;
        }
        let action = Action::Step(*stimulus);
        // With ordered links, even a message that changes nothing must make way for the next.
        if space.is_ordered() || !space.step(state, *stimulus).is_quiet {
            let Some(next) = space.apply(state, action) else { return false };
            *state = next;
            actions.push(action);
        }
    }
    true
}

/// A trace cannot stop the clock of a node that is down. So its deadlines still come, and nobody hears from it.
fn expire_while_down(space: &Space, state: &mut State, up: NodeSet, actions: &mut Vec<Action>) {
    for _ in 0..MAX_DEADLINES {
        let Some(timer) = space.overdue(state).find(|timer| !up.contains(space.node_of(*timer))) else {
            return;
        };
        let Some(next) = space.apply(state, Action::Step(timer)) else { return };
        *state = next;
        actions.push(Action::Step(timer));
    }
}

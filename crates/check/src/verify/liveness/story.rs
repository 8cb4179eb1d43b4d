//! Reconstructs the run behind a missed goal, with the nodes' own names.

use althing::node::NodeSet;

use super::calm::{Calm, End, Happens, SILENT, TICK};
use super::graph::Reductions;
use super::runs::Runs;
use super::{LivenessCheck, Miss};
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
        let wanted = calm::represented_end(space, end.clone());
        let end_in = |state: &State| {
            calm::ends_in(space, state).find(|end| calm::represented_end(space, end.clone()) == wanted)
        };
        let is_there = |state: &State| end_in(state).is_some();
        let limits = Limits { watch: None, ..watcher.remaining() };
        let (before, state) = run_to(space, &is_there, &limits)?;
        // From here on with the nodes' own names.
        let every_message = Reductions { merges_firsts: true, drops_stale: false };
        let graph = self.calm_graph(&[end_in(&state)?], every_message, &mut || false).ok()?;
        tell(space, (before, state), &graph, judge_goal(space, &graph, goal).1?, goal)
    }
}

/// The story of a miss in this graph, after the actions in `before` have led to the state where faults end.
pub(super) fn tell(
    space: &Space,
    (mut before, mut state): (Vec<Action>, State),
    graph: &Runs<Calm, Happens>,
    (lasso, panic): Miss,
    goal: usize,
) -> Option<Trace> {
    let (name, _) = space.settings.goals[goal];
    let mut cause = end_faults(space, (&mut before, &mut state), graph.state(lasso.start))?;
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
        cause +=
            "\nthe story ends early, because a link is full; a larger capacity in ordered_links() shows more";
    } else if lasso.cycle.is_empty() {
        cause += "\nat the end, no message is in flight and no timer is armed";
    }
    space.rehearse(&before).ok()?;
    Some(space.trace(&before, name).because(&cause))
}

/// The story of a run that was given up after these events, without the goal.
pub(super) fn tell_unreached(
    space: &Space,
    (mut before, mut state): (Vec<Action>, State),
    (start, happens): (&Calm, &[Happens]),
    goal: usize,
    steps: usize,
) -> Option<Trace> {
    let end = end_faults(space, (&mut before, &mut state), start)?;
    tell_from(space, &mut state, start.up, happens, &mut before);
    let cause = format!(
        "{end}\nthe run was given up {steps} fair steps later, of which the first are shown\n\
         no state has repeated, so a longer run may still reach the goal"
    );
    Some(space.trace(&before, space.settings.goals[goal].0).because(&cause))
}

/// Adds the actions that end the faults. Returns what no step shows.
fn end_faults(
    space: &Space,
    (before, state): (&mut Vec<Action>, &mut State),
    start: &Calm,
) -> Option<String> {
    if state.cut != 0 {
        *state = space.apply(state, Action::Heal)?;
        before.push(Action::Heal);
    }
    let text = told_end(space, start, state, before.len());
    // With ordered links, lost messages would be in the way of later ones.
    while space.is_ordered()
        && !space.settings.keeps_messages()
        && let Some(&oldest) = space.flight(&state.network).first()
    {
        *state = space.apply(state, Action::Lose(oldest))?;
        before.push(Action::Lose(oldest));
    }
    Some(text)
}

/// When faults end, what is lost then, and who is down.
fn told_end(space: &Space, start: &Calm, state: &State, steps: usize) -> String {
    let mut text = match steps {
        0 => "faults end before the first step".to_owned(),
        _ => format!("faults end after step {steps}"),
    };
    for node in space.nodes().iter().filter(|node| !start.up.contains(*node)) {
        text += &format!("\n{node} is down from then on");
    }
    let flight = &start.flight;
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

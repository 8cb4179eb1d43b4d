//! Reconstructs the run behind a missed goal, with the nodes' own names.

use std::time::Duration;

use super::calm::{Breach, Calm, End, Happens, SILENT, TICK};
use super::graph::Reductions;
use super::runs::Runs;
use super::verdict::may_be_tie;
use super::{LivenessCheck, Miss, apply_fair};
use crate::base::claim::CONTRACT;
use crate::base::limits::Limits;
use crate::faults::network::Network;
use crate::search::towards::run_to;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::losses::Losses;
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::trace::annotation::{EVIDENCE, IS_DOWN, OF_GOAL};
use crate::verify::liveness::{calm, judge_goal};

/// How many rounds of a cycle it may take until the state repeats. Some things grow at first, such as
/// the set of messages ever sent.
const ROUNDS: usize = 8;

/// A story may take twice as long as its check has, and this much more, even if that exceeds the time limit.
const EXTRA_TIME: Duration = Duration::from_secs(2);

/// How many lost messages a story names.
const NAMED_LOSSES: usize = 6;

/// The likeliest reasons why a correct protocol fails after faults have ended.
const UNDECLARED_DURATIONS: &str = "the durations of the timers were guessed; if one must run much longer than another, as \
                                    a watchdog does, declare them with Cluster::timed";
const SMALL_COUNTER: &str = "a counter may be too small: after faults have ended, the run ignores the bounds and can take \
                             thousands of steps, so count in u32 or u64";

/// Why a story has no cycle, although its run goes on for ever.
const OPEN_CYCLE: &str = "the story ends after a few rounds of a cycle: the running nodes repeat their states, but the \
                          history or the network does not, so a replay cannot confirm the miss";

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
        let limits = watcher.remaining();
        let time = limits.time.map(|left| left.max(2 * watcher.elapsed() + EXTRA_TIME));
        let limits = Limits { time, ..limits };
        let (before, state) = run_to(space, &is_there, &Limits { watch: None, ..limits.clone() })?;
        // From here on with the nodes' own names.
        let every_message = Reductions { merges_firsts: true, drops_stale: false, assumes_rest: true };
        let watcher = Watcher::new(space, &limits);
        let graph = LivenessCheck::new(space, &watcher)
            .calm_graph(&[end_in(&state)?], every_message, &mut || false)
            .ok()?;
        tell(space, (before, state), &graph, judge_goal(space, &graph, goal).1?, goal)
    }
}

/// Stands in for the story of a goal that a search has found to be violated, if a limit has kept it from telling how.
pub(crate) fn untold_miss(space: &Space, goal: &str) -> Trace {
    let cause =
        "is missed, but a limit was reached before the run was reconstructed; verify_liveness() shows it";
    space.trace(&[], goal).because(&format!("{OF_GOAL}{cause}"))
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
    let mut told = tell_from(space, &mut state, &lasso.before, &mut before);
    space.rehearse(&before).ok()?;
    cause.extend(space.told_breaks(&before).into_iter().map(|line| format!("\n{line}")));
    if let Some(panic) = panic {
        return Some(space.trace(&before, name).because(&format!("{OF_GOAL}{panic}\n{cause}")));
    }
    cause = format!("{OF_GOAL}is missed although {cause}");
    if may_be_tie(space, graph, &lasso) {
        cause += &format!("\n{UNDECLARED_DURATIONS}");
    }

    // The state before each round, and the number of steps until then. The messages that were ever sent are no part of the
    // cycle, so it may take several rounds until a state repeats.
    let mut rounds = Vec::new();
    // The budgets that timers spend must run out, too.
    for _ in 0..ROUNDS + space.settings.budgets.finite() {
        rounds.push((state.clone(), before.len()));
        told = told.and_then(|()| tell_from(space, &mut state, &lasso.cycle, &mut before));
        let repeated = rounds.iter().find(|(earlier, steps)| *earlier == state && *steps < before.len());
        if let Some((_, steps)) = repeated.filter(|_| told.is_ok()) {
            let (before, cycle) = before.split_at(*steps);
            space.rehearse(&[before, &cycle.repeat(ROUNDS)].concat()).ok()?;
            return Some(space.lasso(before, cycle, name).because(&cause));
        }
    }

    if let Err(blocked) = told {
        cause += &format!("\nthe story ends early, because {}", told_obstacle(space, &state, blocked));
    } else if lasso.cycle.is_empty() {
        cause += "\nat the end, no message is in flight and no timer is armed";
    } else {
        cause += &format!("\n{OPEN_CYCLE}");
    }
    space.rehearse(&before).ok()?;
    Some(space.trace(&before, name).because(&cause))
}

/// Why a trace cannot take this action, although the fair run does.
fn told_obstacle(space: &Space, state: &State, blocked: Action) -> String {
    match space.full_links(state, blocked).first() {
        Some((to, from)) => {
            format!("the link from {from} to {to} is full; a larger capacity in ordered_links() shows more")
        }
        None => "a trace cannot show the next step".to_owned(),
    }
}

/// The story of a goal that schedules of these lengths have all missed. It shows these events of the first.
pub(super) fn tell_evidence(
    space: &Space,
    before: (Vec<Action>, State),
    fair_run: (&Calm, &[Happens]),
    goal: usize,
    lengths: &[usize],
) -> Option<Trace> {
    let (actions, end) = unfold(space, before, fair_run)?;
    let (count, longest) = (lengths.len(), lengths.last()?);
    let is_declared = space.settings.is_timed || space.settings.has_expires;
    let advice = if is_declared { String::new() } else { format!("\n{UNDECLARED_DURATIONS}") };
    let cause = format!(
        "{OF_GOAL}{EVIDENCE}, although {end}{advice}\n\
         {count} schedules were tried from there, with random delays and timeouts and up to {longest} steps; the story \
         shows how the first begins\n\
         this is evidence, and no proof; if the goal needs more steps, raise that limit with Cluster::fair_steps"
    );
    Some(space.trace(&actions, space.settings.goals[goal].0).because(&cause))
}

/// The story of a run that begins with these events, and was given up without a verdict.
pub(super) fn tell_undecided(
    space: &Space,
    before: (Vec<Action>, State),
    fair_run: (&Calm, &[Happens]),
    goal: usize,
) -> Option<Trace> {
    let (actions, end) = unfold(space, before, fair_run)?;
    let cause = format!(
        "{OF_GOAL}was not reached in time, although {end}\n\
         no state has repeated, and not all schedules were tried, so another run may still reach the goal"
    );
    Some(space.trace(&actions, space.settings.goals[goal].0).because(&cause))
}

/// The story of a step that violates `Contract` after faults have ended.
pub(super) fn tell_breach(
    space: &Space,
    before: (Vec<Action>, State),
    start: &Calm,
    breach: &Breach,
) -> Option<Trace> {
    let (actions, end) = unfold(space, before, (start, &breach.events))?;
    let mut cause = format!(
        "{}\n{end}\nfrom then on, timers expire whatever the budgets and the environment say",
        breach.cause
    );
    // A subtraction that overflows is a bug in any type.
    if ["add", "multiply"]
        .iter()
        .any(|verb| breach.cause.contains(&format!("attempt to {verb} with overflow")))
    {
        cause = format!("{SMALL_COUNTER}\n{cause}");
    }
    if space.after(&actions).is_none_or(|last| space.is_true(CONTRACT, &last)) {
        cause += "\nthe story ends before that step, because the run is too long or its messages don't fit into the network";
    }
    Some(space.trace(&actions, space.claims()[CONTRACT].name).because(&cause))
}

/// Adds the actions of a fair run, as far as they are possible in the space. Also returns how faults end.
fn unfold(
    space: &Space,
    (mut actions, mut state): (Vec<Action>, State),
    (start, happens): (&Calm, &[Happens]),
) -> Option<(Vec<Action>, String)> {
    let end = end_faults(space, (&mut actions, &mut state), start)?;
    _ = tell_from(space, &mut state, happens, &mut actions);
    Some((actions, end))
}

/// Adds the actions that end the faults. Returns what no step shows.
fn end_faults(
    space: &Space,
    (before, state): (&mut Vec<Action>, &mut State),
    start: &Calm,
) -> Option<String> {
    if state.cut != 0 {
        take(space, state, Action::Heal, before).ok()?;
    }
    // A node that is down must miss its deadlines, and the messages to it must not pile up. Otherwise it only has to be idle.
    if space.settings.is_timed || space.settings.network == Network::InFlight {
        for node in space.nodes().iter().filter(|node| !start.up.contains(*node)) {
            if let Some(stop) = space.final_stop(state, node) {
                take(space, state, stop, before).ok()?;
            }
        }
    }
    let text = told_end(space, start, state, before);
    // With ordered links, lost messages would be in the way of later ones.
    while space.is_ordered()
        && !space.settings.keeps_messages()
        && let Some(&oldest) = space.flight(&state.network).first()
    {
        take(space, state, Action::Lose(oldest), before).ok()?;
    }
    Some(text)
}

/// When faults end, what is lost then, and who is down.
fn told_end(space: &Space, start: &Calm, state: &State, before: &[Action]) -> String {
    let mut text = match before.len() {
        0 => "faults end before the first step".to_owned(),
        steps => format!("faults end after step {steps}"),
    };
    for node in space.nodes().iter().filter(|node| !start.up.contains(*node)) {
        text += &format!("\n{node}{IS_DOWN}");
    }
    let flight = &start.flight;
    let matters =
        |message: &u32| !flight.contains(&space.copy(*message, 0)) && !space.step(state, *message).is_quiet;
    let mut losses = Losses::after(space, before);
    let lost: Vec<_> =
        state.network.iter().filter(matters).filter_map(|message| losses.lose(message)).collect();
    for message in lost.iter().take(NAMED_LOSSES) {
        text += &format!("\nlost by then: {message}");
    }
    if lost.len() > NAMED_LOSSES {
        text += &format!("\nand {} more", lost.len() - NAMED_LOSSES);
    }
    text
}

/// Turns what happens into actions, and moves on to the state after them. Leaves out what changes
/// nothing: ticks in a cluster without windows, and messages that may have been dropped because they are dead.
///
/// # Errors
/// The action at which it stops, because a trace cannot take it.
fn tell_from(
    space: &Space,
    state: &mut State,
    happens: &[Happens],
    actions: &mut Vec<Action>,
) -> Result<(), Action> {
    for stimulus in happens.iter().filter(|happens| **happens != SILENT) {
        if *stimulus == TICK {
            if space.settings.is_timed {
                take(space, state, Action::Tick, actions)?;
            }
            continue;
        }

        let action = Action::Step(*stimulus);
        // A draw is shown even if it changes nothing, because a cycle may consist of nothing else.
        if space.behaviour.sender(*stimulus).is_none() || !space.step(state, *stimulus).is_quiet {
            take(space, state, action, actions)?;
        } else if space.settings.network == Network::InFlight {
            // Even a message that changes nothing must leave such a network, unless it was dropped as dead.
            _ = take(space, state, action, actions);
        }
    }
    Ok(())
}

/// Adds an action to the story, and moves on to the state after it. Returns the action if a replay would refuse it.
fn take(space: &Space, state: &mut State, action: Action, actions: &mut Vec<Action>) -> Result<(), Action> {
    *state = apply_fair(space, state, action).ok_or(action)?;
    actions.push(action);
    Ok(())
}

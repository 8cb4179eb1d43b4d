//! Finds the flaws of a declaration, and the places where its functions panic.

use rustc_hash::FxHashSet;

use crate::base::claim::CONTRACT;
use crate::base::limits::Limits;
use crate::base::panics::catch;
use crate::search::towards::towards;
use crate::space::Space;
use crate::space::behaviour::Offers;
use crate::space::flaw::Flaw;
use crate::space::messages::numbers;
use crate::space::state::State;
use crate::trace::describe_event;
use crate::verify::{digests, standstill};

/// [`idle_at_first`] accepts a cluster after this many states, because a history can count crashes without end.
const MAX_IDLE_STATES: usize = 1000;

/// The flaw that is known before the search begins.
pub(crate) fn misdeclared(space: &Space) -> Result<(), Flaw> {
    let (settings, nodes) = (&space.settings, space.nodes());
    let wrong = |cause| Err(Flaw::of_declaration(cause));
    if settings.nodes == 0 {
        return wrong("the cluster has no nodes: Cluster::recorded() is only for audits".into());
    }
    if let Some(mistake) = space.misdeclared_links() {
        return wrong(mistake.into());
    }
    for (method, targets) in [("first", &settings.first), ("prologue", &settings.prologue)] {
        if let Some(node) = targets.iter().find(|node| !nodes.contains(**node)) {
            return wrong(format!("{method}() names {node}, which does not exist: the nodes are {nodes:?}"));
        }
    }
    if settings.is_symmetric && settings.stops.groups().iter().any(|group| group.nodes != nodes) {
        return Err(Flaw::of_symmetry("may_stay_down() names only some of the nodes".into()));
    }
    let spent = |node| catch(|| (settings.crash_spends)(node));
    for node in nodes.iter().filter(|_| settings.faults.crashes > 0) {
        match spent(node) {
            Err(panic) => return wrong(format!("crashes_spend() {panic}")),
            Ok(Some(budget)) if budget >= settings.budget_count => {
                return Err(no_such_budget(space, &format!("a crash of {node}"), budget));
            }
            own if settings.is_symmetric && own != spent(Default::default()) => {
                return Err(Flaw::of_symmetry(format!("crashes of n0 and {node} spend different budgets")));
            }
            Ok(_) => {}
        }
    }
    match catch(|| space.beginning()) {
        Ok(Ok(_)) => match space.cells(&space.initial())[..settings.nodes]
            .iter()
            .find_map(|it| space.exceeded_bound(*it))
        {
            Some(bound) => {
                wrong(format!("the initial state exceeds the bound `{bound}`, so nothing was checked"))
            }
            None => Ok(()),
        },
        Ok(Err(cause)) => Err(Flaw::new(space.claims()[CONTRACT].name, cause.clone())),
        Err(panic) => wrong(format!("before the initial state, the cluster {panic}")),
    }
}

/// Why a name is not that of a property. `None` if it is.
pub(crate) fn unknown_property(space: &Space, name: &str) -> Option<String> {
    if space.claims().iter().any(|claim| claim.name == name) {
        return None;
    }
    let names: Vec<_> = space.claims().iter().map(|claim| format!("`{}`", claim.name)).collect();
    let what = if space.is_goal(name) { "a liveness goal, not a property" } else { "not a property" };
    Some(format!("`{name}` is {what}; the properties are {}", names.join(", ")))
}

/// Whether [`only`](Space::only) has left nothing to check.
pub(crate) fn misnamed(space: &Space) -> Result<(), Flaw> {
    let cause = space.settings.only.as_deref().and_then(|name| unknown_property(space, name));
    cause.map_or(Ok(()), |cause| Err(Flaw::of_declaration(format!("only() checks nothing: {cause}"))))
}

/// The flaw that a walk can see in this state.
pub(crate) fn flaw_in(space: &Space, state: &State) -> Result<(), Flaw> {
    digests::audit_new_digests(space)?;
    if space.phase(state).is_transient() {
        return Ok(());
    }
    standstill::time_lock_in(space, state).map_or(Ok(()), Err)?;
    overspent_by(space, space.cells(state)[..space.settings.nodes].iter().map(|cell| space.offers(*cell)))
}

/// Whether an event that the search was offered spends a budget that was not declared.
pub(crate) fn overspent(space: &Space) -> Result<(), Flaw> {
    overspent_by(space, space.tables.cells.iter().filter_map(|(_, cell)| cell.offers.get()))
}

fn overspent_by<'a>(space: &Space, offers: impl Iterator<Item = &'a Offers>) -> Result<(), Flaw> {
    if !space.settings.has_budgets {
        return Ok(());
    }
    for stimulus in offers.flat_map(|Offers { events, late, .. }| events.iter().chain(late)) {
        if let Some(budget) = space.spent_by(*stimulus).filter(|it| *it >= space.settings.budget_count) {
            return Err(no_such_budget(space, &describe_event(&space.behaviour.event(*stimulus)), budget));
        }
    }
    Ok(())
}

fn no_such_budget(space: &Space, spender: &str, budget: usize) -> Flaw {
    let valid = match space.settings.budget_count {
        0 => "budgets() declares none".into(),
        1 => "the only budget is 0".into(),
        count => format!("the budgets are 0 to {}", count - 1),
    };
    Flaw::of_declaration(format!("{spender} spends budget {budget}, which does not exist: {valid}"))
}

/// The same as [`idle`], for a space that has not been searched. The first step may have to wait for ticks or for a crash,
/// so this follows those until it finds a step.
pub(crate) fn idle_at_first(space: &Space) -> Result<(), Flaw> {
    let mut open = vec![space.initial()];
    let mut seen = FxHashSet::default();

    while let Some(state) = open.pop() {
        let mut actions = Vec::new();
        space.enabled(&state, &mut actions);
        for action in &actions {
            space.outcome(&state, *action);
        }
        if idle(space).is_ok() || seen.len() > MAX_IDLE_STATES {
            return Ok(());
        }

        // If the history panics here, a run that takes the same action reports it.
        let successors =
            actions.into_iter().filter_map(|action| catch(|| space.apply(&state, action)).ok()?);
        open.extend(successors.filter(|next| seen.insert(next.clone())));
    }
    idle(space)
}

/// Whether a complete search has found nothing to do: no node has handled an event, or was changed by a crash.
pub(crate) fn idle(space: &Space) -> Result<(), Flaw> {
    let initial = space.initial();
    let is_news = |message| !initial.network.contains(message);
    // Crashes during a first start are computed regardless of the budgets, so skip those that cannot happen.
    let computed = space.tables.crashes().map(|(_, crash)| crash);
    let mut crashes = computed.filter(|crash| space.can_pay_for_crash(&initial, crash.node));
    if space.tables.steps().next().is_some()
        || crashes.any(|crash| space.changes_node(crash) || crash.sends.iter().any(is_news))
    {
        return Ok(());
    }
    let is_armed = |cell: &u32| !space.behaviour.timers_of(*cell).is_empty();
    let why = match space.settings.inputs > 0
        || space.cells(&initial)[..space.settings.nodes].iter().any(is_armed)
    {
        true => "the environment or the budgets forbid every input and timer",
        false => {
            "no node arms a timer or sends a message at its start, and there are no inputs(), first() or prologue()"
        }
    };
    Err(Flaw::of_declaration(format!("no step is possible, so nothing was checked: {why}")))
}

/// Finds the shortest run to a state where the user's code panics, after a search has died of it. `None` if the
/// panic came from somewhere else.
pub(crate) fn locate_panic(space: &Space, limits: &Limits, panic: &str) -> Option<Flaw> {
    let mut exploration = towards(space, &|state| panic_in(space, state).is_some(), limits);
    let Some(way) = exploration.found.pop().flatten() else {
        return exploration.cut.map(|_| Flaw::of_declaration(format!("the cluster {panic}")));
    };
    let represent = |state: State| space.representative(&state).0;
    let last = way
        .iter()
        .try_fold(represent(space.initial()), |state, action| space.apply(&state, *action).map(represent));
    let flaw = panic_in(space, &last?)?;
    Some(match space.concrete(&way) {
        Some((actions, state)) => panic_in(space, &state).map_or(flaw, |flaw| flaw.after(actions)),
        None => flaw,
    })
}

/// The panic of a witness in this state, or of anything else that the next steps need.
pub(crate) fn panic_in(space: &Space, state: &State) -> Option<Flaw> {
    let nodes = space.tables.nodes.get(state.nodes);
    for index in numbers(0, space.witnesses()).map(|index| index as usize) {
        if let Err(panic) = space.evaluate(index, nodes, &state.network) {
            return Some(Flaw::new(space.claims()[index].name, format!("the property {panic}")));
        }
    }
    let mut actions = Vec::new();
    if let Err(panic) = catch(|| space.enabled(state, &mut actions)) {
        return Some(Flaw::of_declaration(format!("asked what can happen next, the cluster {panic}")));
    }
    actions.into_iter().find_map(|action| {
        let panic = catch(|| space.apply(state, action).map(|next| space.representative(&next).0)).err()?;
        let step = catch(|| space.outcome(state, action).map(|outcome| space.told_step(outcome)));
        let step = step.ok().flatten().map_or_else(String::new, |step| format!("\nthat step is {step}"));
        Some(Flaw::of_declaration(format!("in the next step, the cluster {panic}{step}")))
    })
}

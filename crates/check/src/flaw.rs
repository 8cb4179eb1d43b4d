//! Flaws: what makes a check meaningless, whatever its properties say.
//!
//! A report shows a flaw as a violated property, whose trace has the [cause](crate::trace::Trace::cause).

use crate::claim::CONTRACT;
use crate::limits::Limits;
use crate::panics::catch;
use crate::space::Space;
use crate::space::behaviour::Offers;
use crate::space::messages::numbers;
use crate::space::state::{Action, State};
use crate::trace::{Trace, describe_event};

/// The name in a report if a symmetric cluster does not treat all nodes alike.
const SYMMETRY: &str = "Symmetry";

/// The name in a report if the cluster is declared wrongly.
const DECLARATION: &str = "Declaration";

#[derive(Clone)]
pub(crate) struct Flaw {
    /// The property to blame.
    pub(crate) property: &'static str,
    cause: String,
    /// A run that leads there, with the nodes' own names.
    actions: Vec<Action>,
}

impl Flaw {
    pub(crate) fn new(property: &'static str, cause: String) -> Self {
        Self { property, cause, actions: Vec::new() }
    }

    pub(crate) fn of_declaration(cause: String) -> Self {
        Self::new(DECLARATION, cause)
    }

    pub(crate) fn of_symmetry(difference: String) -> Self {
        let advice = "symmetric() needs a cluster that treats all nodes alike.\n\
                      Put special roles into the Config, and let the machine, the environment and the properties read them there.\n\
                      Let Relabel rename every node in every field. With timed(), give all nodes the same windows.";
        Self::new(SYMMETRY, format!("{difference}\n{advice}"))
    }

    /// Adds a line to the cause.
    pub(crate) fn with(self, more: &str) -> Self {
        Self { cause: format!("{}\n{more}", self.cause), ..self }
    }

    pub(crate) fn after(self, actions: Vec<Action>) -> Self {
        Self { actions, ..self }
    }

    pub(crate) fn trace(&self, space: &Space) -> Trace {
        let trace = if space.tables.beginning.get().is_some_and(Result::is_ok) {
            space.trace(&self.actions, self.property)
        } else {
            let (property, nodes) = (self.property.to_owned(), space.nodes());
            let initial = vec![String::new(); nodes.len().into()];
            Trace { property, nodes, initial, lines: Vec::new(), cycle: None }
        };
        trace.because(&self.cause)
    }
}

impl Space {
    /// The flaw that is known before the search begins.
    pub(crate) fn misdeclared(&self) -> Result<(), Flaw> {
        let (settings, nodes) = (&self.settings, self.nodes());
        let wrong = |cause| Err(Flaw::of_declaration(cause));
        if settings.nodes == 0 {
            return wrong("the cluster has no nodes: Cluster::recorded() is only for audits".into());
        }
        if let Some(mistake) = self.misdeclared_links() {
            return wrong(mistake.into());
        }
        for (method, targets) in [("first", &settings.first), ("prologue", &settings.prologue)] {
            if let Some(node) = targets.iter().find(|node| !nodes.contains(**node)) {
                return wrong(format!(
                    "{method}() names {node}, which does not exist: the nodes are {nodes:?}"
                ));
            }
        }
        let spent = |node| catch(|| (settings.crash_spends)(node));
        for node in nodes.iter().filter(|_| settings.faults.crashes > 0) {
            match spent(node) {
                Err(panic) => return wrong(format!("crashes_spend() {panic}")),
                Ok(Some(budget)) if budget >= settings.budget_count => {
                    return Err(self.no_such_budget(&format!("a crash of {node}"), budget));
                }
                own if settings.is_symmetric && own != spent(Default::default()) => {
                    return Err(Flaw::of_symmetry(format!(
                        "crashes of n0 and {node} spend different budgets"
                    )));
                }
                Ok(_) => {}
            }
        }
        match catch(|| self.beginning()) {
            Ok(Ok(_)) => match self.cells(&self.initial())[..settings.nodes]
                .iter()
                .find_map(|it| self.exceeded_bound(*it))
            {
                Some(bound) => {
                    wrong(format!("the initial state exceeds the bound `{bound}`, so nothing was checked"))
                }
                None => Ok(()),
            },
            Ok(Err(cause)) => Err(Flaw::new(self.claims()[CONTRACT].name, cause.clone())),
            Err(panic) => wrong(format!("before the initial state, the cluster {panic}")),
        }
    }

    /// Why a name is not that of a property. `None` if it is.
    pub(crate) fn unknown_property(&self, name: &str) -> Option<String> {
        if self.claims().iter().any(|claim| claim.name == name) {
            return None;
        }
        let names: Vec<_> = self.claims().iter().map(|claim| format!("`{}`", claim.name)).collect();
        let what = if self.is_goal(name) { "a liveness goal, not a property" } else { "not a property" };
        Some(format!("`{name}` is {what}; the properties are {}", names.join(", ")))
    }

    /// Whether [`only`](Self::only) has left nothing to check.
    pub(crate) fn misnamed(&self) -> Result<(), Flaw> {
        let cause = self.settings.only.as_deref().and_then(|name| self.unknown_property(name));
        cause.map_or(Ok(()), |cause| Err(Flaw::of_declaration(format!("only() checks nothing: {cause}"))))
    }

    /// The flaw that a walk can see in this state.
    pub(crate) fn flaw_in(&self, state: &State) -> Result<(), Flaw> {
        self.misnamed()?;
        self.audit_new_digests()?;
        if self.phase(state).is_transient() {
            return Ok(());
        }
        self.time_lock_in(state).map_or(Ok(()), Err)?;
        self.overspent_by(self.cells(state)[..self.settings.nodes].iter().map(|cell| self.offers(*cell)))
    }

    /// Whether an event that the search was offered spends a budget that was not declared.
    pub(crate) fn overspent(&self) -> Result<(), Flaw> {
        self.overspent_by(self.tables.cells.iter().filter_map(|(_, cell)| cell.offers.get()))
    }

    fn overspent_by<'a>(&self, offers: impl Iterator<Item = &'a Offers>) -> Result<(), Flaw> {
        if !self.settings.has_budgets {
            return Ok(());
        }
        for stimulus in offers.flat_map(|Offers { events, late, .. }| events.iter().chain(late)) {
            if let Some(budget) = self.spent_by(*stimulus).filter(|it| *it >= self.settings.budget_count) {
                return Err(self.no_such_budget(&describe_event(&self.behaviour.event(*stimulus)), budget));
            }
        }
        Ok(())
    }

    fn no_such_budget(&self, spender: &str, budget: usize) -> Flaw {
        let valid = match self.settings.budget_count {
            0 => "budgets() declares none".into(),
            1 => "the only budget is 0".into(),
            count => format!("the budgets are 0 to {}", count - 1),
        };
        Flaw::of_declaration(format!("{spender} spends budget {budget}, which does not exist: {valid}"))
    }

    /// Whether a complete search has found nothing to do: no node has handled an event, or was changed by a crash.
    pub(crate) fn idle(&self) -> Result<(), Flaw> {
        let initial = self.initial();
        let is_news = |message| !initial.network.contains(message);
        let mut crashes = self.tables.crashes().map(|(_, crash)| crash);
        if self.tables.steps().next().is_some()
            || crashes.any(|crash| self.changes_node(crash) || crash.sends.iter().any(is_news))
        {
            return Ok(());
        }
        let is_armed = |cell: &u32| !self.behaviour.timers_of(*cell).is_empty();
        let why = match self.settings.inputs > 0
            || self.cells(&initial)[..self.settings.nodes].iter().any(is_armed)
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
    pub(crate) fn locate_panic(&self, limits: &Limits, panic: &str) -> Option<Flaw> {
        let mut exploration = self.towards(&|state| self.panic_in(state).is_some(), limits);
        let Some(way) = exploration.found.pop().flatten() else {
            return exploration.cut.map(|_| Flaw::of_declaration(format!("the cluster {panic}")));
        };
        let represent = |state: State| self.representative(&state).0;
        let last = way
            .iter()
            .try_fold(represent(self.initial()), |state, action| self.apply(&state, *action).map(represent));
        let flaw = self.panic_in(&last?)?;
        Some(match self.concrete(&way) {
            Some((actions, state)) => self.panic_in(&state).map_or(flaw, |flaw| flaw.after(actions)),
            None => flaw,
        })
    }

    /// The panic of a witness in this state, or of anything else that the next steps need.
    pub(crate) fn panic_in(&self, state: &State) -> Option<Flaw> {
        let nodes = self.tables.nodes.get(state.nodes);
        for index in numbers(0, self.witnesses()).map(|index| index as usize) {
            if let Err(panic) = self.evaluate(index, nodes, &state.network) {
                return Some(Flaw::new(self.claims()[index].name, format!("the property {panic}")));
            }
        }
        let mut actions = Vec::new();
        if let Err(panic) = catch(|| self.enabled(state, &mut actions)) {
            return Some(Flaw::of_declaration(format!("asked what can happen next, the cluster {panic}")));
        }
        actions.into_iter().find_map(|action| {
            let panic = catch(|| self.apply(state, action).map(|next| self.representative(&next).0)).err()?;
            let step = catch(|| self.outcome(state, action).map(|outcome| self.told_step(outcome)));
            let step = step.ok().flatten().map_or_else(String::new, |step| format!("\nthat step is {step}"));
            Some(Flaw::of_declaration(format!("in the next step, the cluster {panic}{step}")))
        })
    }
}

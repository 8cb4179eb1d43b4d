//! Shows properties and histories two things that are neither events nor restarts: the first start, and the writes
//! behind that survive a crash between two steps.
//!
//! A [`Step`] has no cause for them, so both look like restarts. That would mislead code that counts restarts, or expects
//! them to change the machine. Such code is recognised by its answer to the same step without effects.

use althing::machine::{Event, Machine};
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;

use crate::cell::Cell;
use crate::interpreter::Interpreter;
use crate::panics::catch;
use crate::property::Condition;
use crate::space::behaviour::Causes;
use crate::values::Deed;

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    /// Shows a first start, as a restart whose `before` is its `after`. `event` is any event of the cluster.
    pub(super) fn show_start(
        &self,
        cell: &Cell<M>,
        performed: &[Op<M>],
        event: Option<&Event<M>>,
        history: &mut H,
        causes: &mut Causes,
    ) {
        let (Cell { node, machine, disk, .. }, empty) = (cell, M::Durable::default());
        let step = |cause, disk, performed| Step {
            node: *node,
            cause,
            before: machine,
            disk,
            performed,
            after: machine,
            crashed: false,
        };
        let (start, idle) = (step(Cause::Restart, &empty, performed), step(Cause::Restart, disk, &[]));
        for (index, property) in self.cluster.properties.iter().enumerate() {
            let Condition::Step(holds) = &property.condition else { continue };
            let is_true = |step: &Step<'_, M>| catch(|| holds(step)) == Ok(true);
            let verdict = catch(|| holds(&start));
            if verdict == Ok(true) {
                continue;
            }
            if is_true(&idle) || event.is_some_and(|event| !is_true(&step(Cause::Event(event), disk, &[]))) {
                causes.judge(index, verdict);
            } else {
                self.note(&format!(
                    "{} was not applied to the first start: it expects a crash before it",
                    property.name
                ));
            }
        }
        self.observe_effects(
            history,
            &start,
            &idle,
            "the history has not seen the first start: it would count it as a restart",
        );
    }

    /// The step in which writes behind survive a crash, with and without them. `None` if this deed has none.
    fn survival<'a>(&'a self, deed: &'a Deed<M>) -> Option<[Step<'a, M>; 2]> {
        let Cell { node, machine, disk, .. } = self.values.cells.get(deed.before);
        let step = |performed| Step {
            node: *node,
            cause: Cause::Restart,
            before: machine,
            disk,
            performed,
            after: machine,
            crashed: true,
        };
        (deed.stimulus.is_none() && !deed.performed.is_empty())
            .then(|| [step(&deed.performed[..]), step(&[])])
    }

    pub(super) fn judge_survival(&self, deed: &Deed<M>, causes: &mut Causes) {
        let Some([survival, idle]) = self.survival(deed) else { return };
        for (index, property) in self.cluster.properties.iter().enumerate() {
            let Condition::Step(holds) = &property.condition else { continue };
            let verdict = catch(|| holds(&survival));
            if verdict == Ok(true) {
                continue;
            }
            if catch(|| holds(&idle)) == Ok(true) {
                causes.judge(index, verdict);
            } else {
                self.note(&format!(
                    "{} was not applied to writes behind that survive a crash: it expects a full restart",
                    property.name
                ));
            }
        }
    }

    pub(super) fn observe_survival(&self, deed: &Deed<M>, history: &mut H) {
        if let Some([survival, idle]) = self.survival(deed) {
            let caveat =
                "the history sees writes behind that survive a crash only in Step::disk of the restart";
            self.observe_effects(history, &survival, &idle, caveat);
        }
    }

    /// Lets the history observe a step, unless it would also react to that step without effects.
    fn observe_effects(&self, history: &mut H, step: &Step<'_, M>, idle: &Step<'_, M>, caveat: &str) {
        let observed = |step| {
            let mut after = history.clone();
            catch(|| after.observe(step)).ok().map(|()| after)
        };
        match (observed(step), observed(idle)) {
            (Some(after), Some(unmoved)) if unmoved == *history => *history = after,
            (after, unmoved) if after != unmoved => self.note(caveat),
            (_, _) => {}
        }
    }
}

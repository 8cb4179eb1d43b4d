//! Shows steps to properties and histories.
//!
//! A [`Step`] has no cause for the first start, or for the writes behind that survive a crash between two steps. So both
//! look like restarts. That would mislead code that counts restarts, or expects them to change the machine. Such code is
//! recognised by its answer to the same step without effects.

use althing::machine::Machine;
use althing::observe::{Cause, History, Step};

use crate::base::panics::catch;
use crate::declare::linearizable::Monitor;
use crate::declare::property::Condition;
use crate::declare::values::Deed;
use crate::faults::cell::Cell;
use crate::interpreter::Interpreter;
use crate::space::behaviour::{Causes, Life};

/// Everything that remembers the past.
pub(super) type Observers<H> = (H, Monitor);

/// What a [`Step`] stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    /// An event or a restart.
    Step,
    /// A first start, as a restart whose `before` is its `after`.
    FirstStart,
    /// The writes behind that survive a crash between two steps.
    Survival,
}

/// What a history reacts to in a first start.
#[derive(PartialEq, Eq)]
enum Reaction {
    /// It records something about the machine, as it does after any step. So it must see the first state.
    ToState,
    /// It counts restarts or steps, and a first start is neither.
    ToRestart,
    Unclear,
}

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    /// Shows a deed, and the restart if the node crashed.
    pub(super) fn show(&self, deed: &Deed<M>, see: &mut dyn FnMut(Shown, &Step<'_, M>)) {
        let shown = self.shown_as(deed);
        // A node in an outage handles no event.
        if self.values.cells.life(deed.before) == Life::Offline && deed.stimulus.is_some() {
            return;
        }
        if shown != Shown::Survival || !deed.performed.is_empty() {
            see(shown, &self.values.step(deed));
        }
        self.values.show_restart(deed, &mut |step| see(Shown::Step, step));
    }

    pub(super) fn shown_as(&self, deed: &Deed<M>) -> Shown {
        match self.values.cells.life(deed.before) {
            Life::Unstarted => Shown::FirstStart,
            Life::Up | Life::Beyond(_) if deed.stimulus.is_none() => Shown::Survival,
            Life::Up | Life::Beyond(_) | Life::Down | Life::Offline => Shown::Step,
        }
    }

    /// Adds the properties of steps that this one violates.
    pub(super) fn judge_step(&self, shown: Shown, step: &Step<'_, M>, causes: &mut Causes) {
        for (index, property) in self.cluster.properties.iter().enumerate() {
            let Condition::Step(holds) = &property.condition else { continue };
            let verdict = catch(|| holds(step));
            if verdict == Ok(true) {
                continue;
            }
            let disk = &idle_disk(shown, step);
            let accepts_idle =
                |cause| catch(|| holds(&Step { cause, disk, performed: &[], ..*step })) == Ok(true);
            let name = property.name;
            match shown {
                Shown::FirstStart
                    if !accepts_idle(Cause::Restart)
                        && self.any_event.get().is_none_or(|event| accepts_idle(Cause::Event(event))) =>
                {
                    self.note(&format!(
                        "{name} was not applied to the first start: it expects a crash before it"
                    ));
                }
                Shown::Survival if !accepts_idle(Cause::Restart) => self.note(&format!(
                    "{name} was not applied to writes behind that survive a crash: it expects a full restart"
                )),
                Shown::Step | Shown::FirstStart | Shown::Survival => causes.judge(index, verdict),
            }
        }
    }

    /// The history after a deed.
    pub(super) fn observe_deed(&self, history: u32, deed: &Deed<M>) -> u32 {
        let before = self.values.histories.get(history);
        let mut after = before.clone();
        self.show_to(deed, &mut after);
        if after.1 != before.1 && deed.crashed.is_none() && self.are_notes(&deed.performed) {
            let cells = [deed.before, deed.after].map(|cell| self.values.cells.get(cell));
            self.settle_call(cells, deed.stimulus.is_some(), &before.1, &mut after.1);
        }
        if after == *before { history } else { self.values.histories.intern(after) }
    }

    pub(super) fn show_to(&self, deed: &Deed<M>, observers: &mut Observers<H>) {
        self.show(deed, &mut |shown, step| self.observe_step(shown, step, observers));
        if deed.crashed.is_some() && self.values.cells.life(deed.after) == Life::Offline {
            self.observe_outage(self.values.cells.get(deed.after), &mut observers.0);
        }
    }

    /// An input that the node ignores starts no call. This corrects the monitor after a step that has emitted only notes.
    pub(super) fn settle_call(
        &self,
        [before, after]: [&Cell<M>; 2],
        has_event: bool,
        earlier: &Monitor,
        monitor: &mut Monitor,
    ) {
        // The `Debug` output of a foreign node is its view.
        let looks_ignored = || has_event && format!("{before:?}") == format!("{after:?}");
        // A walk by pasts goes by the digest, so that it sees the same calls as the search.
        if before == after || self.ignores_digests && looks_ignored() {
            monitor.clone_from(earlier);
        } else if self.settings.is_by_past && looks_ignored() {
            monitor.doubt_call(earlier, before.node);
        }
    }

    /// Shows the beginning of an [outage](crate::space::outages), as a restart that crashes before its first effect.
    fn observe_outage(&self, Cell { node, config, machine: before, disk, .. }: &Cell<M>, history: &mut H) {
        let (Cell { machine: ref after, .. }, _) =
            self.cluster.host.boot(*node, config.clone(), disk.clone());
        history.observe(&Step {
            node: *node,
            cause: Cause::Restart,
            before,
            disk,
            performed: &[],
            after,
            crashed: true,
        });
    }

    pub(super) fn observe_step(
        &self,
        shown: Shown,
        step: &Step<'_, M>,
        (history, monitor): &mut Observers<H>,
    ) {
        let caveat = match shown {
            Shown::Step => {
                history.observe(step);
                return monitor.observe(&self.cluster, step, &|caveat| self.note(caveat));
            }
            Shown::FirstStart => "the history has not seen the first start: it would count it as a restart",
            Shown::Survival => {
                "the history sees writes behind that survive a crash only in Step::disk of the restart"
            }
        };
        let idle = Step { cause: Cause::Restart, disk: &idle_disk(shown, step), performed: &[], ..*step };
        match (try_observe(history, &[step]), try_observe(history, &[&idle])) {
            (Some(after), Some(unmoved)) if unmoved == *history => *history = after,
            (after, unmoved) => match (self.reaction(shown, history, &idle), after) {
                (Reaction::ToState, Some(after)) => *history = after,
                (reaction, after) if reaction == Reaction::Unclear || after != unmoved => self.note(caveat),
                (_, _) => {}
            },
        }
    }

    /// Why a first start without effects changes the history.
    fn reaction(&self, shown: Shown, history: &H, idle: &Step<'_, M>) -> Reaction {
        let observed = |steps: &[&Step<'_, M>]| try_observe(history, steps);
        if shown != Shown::FirstStart {
            return Reaction::ToRestart;
        }
        let once = observed(&[idle]);
        let mut machines = self.first_machines.get().into_iter().flatten();
        let reads_state = machines.any(|other| {
            observed(&[&Step { cause: Cause::Restart, before: other, after: other, ..*idle }]) != once
        });
        let ignores_cause = self
            .any_event
            .get()
            .is_some_and(|event| observed(&[&Step { cause: Cause::Event(event), ..*idle }]) == once);
        let counts_nothing = ignores_cause && observed(&[idle, idle]) == once;
        match (reads_state, counts_nothing) {
            (true, true) => Reaction::ToState,
            (false, false) => Reaction::ToRestart,
            (true, false) | (false, true) => Reaction::Unclear,
        }
    }
}

/// The history after these steps. `None` if it panics.
fn try_observe<M: Machine, H: History<M>>(history: &H, steps: &[&Step<'_, M>]) -> Option<H> {
    let mut after = history.clone();
    catch(|| steps.iter().for_each(|step| after.observe(step))).ok().map(|()| after)
}

/// The disk in the same step without effects. The machine of a first start has its writes already.
fn idle_disk<M: Machine>(shown: Shown, step: &Step<'_, M>) -> M::Durable {
    if shown == Shown::FirstStart { step.disk_after() } else { step.disk.clone() }
}

//! Shows steps to properties and histories.
//!
//! A [`Step`](althing::observe::Step) has no cause for the first start, or for the writes behind that survive a crash between two steps. So both
//! look like restarts. That would mislead code that counts restarts, or expects them to change the machine. Such code is
//! recognised by its answer to the same step without effects.

use std::fmt::Debug;

use althing::node::NodeId;

use crate::base::erased::Erased;
use crate::base::panics::catch;
use crate::declare::erased::{AnyDisk, AnyStep, Ops};
use crate::declare::linearizable::Monitor;
use crate::declare::values::{Crash, Deed, Observers};
use crate::interpreter::Interpreter;
use crate::space::behaviour::{Causes, Life};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::messages::numbers;

/// What a step stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    /// An event or a restart.
    Step,
    /// A first start, as a restart whose `before` is its `after`.
    FirstStart,
    /// The writes behind that survive a crash between two steps.
    Survival,
}

/// A step that has emitted only notes.
pub(super) struct Unanswered<'a> {
    pub(super) node: NodeId,
    /// The node's cell before and after.
    pub(super) cells: [&'a dyn Debug; 2],
    pub(super) changes_cell: bool,
    pub(super) has_event: bool,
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

impl Interpreter {
    /// Shows a deed, and the restart if the node crashed.
    pub(super) fn show(&self, deed: &Deed, see: &mut dyn FnMut(Shown, &AnyStep<'_>)) {
        let shown = self.shown_as(deed);
        // A node that is down handles no event.
        let life = self.values.cells.life(deed.before);
        if life.is_stopped() || life == Life::Offline && deed.stimulus.is_some() {
            return;
        }
        if shown != Shown::Survival || !deed.performed.is_empty() {
            see(shown, &self.values.step(deed));
        }
        if let Some(Crash { memory, restart }) = deed.crashed.as_deref()
            && self.values.cells.life(deed.after).is_running()
        {
            let disk = self.machines.disk_after(&self.values.step(deed));
            let [memory, after] = [*memory, deed.after].map(|cell| self.values.cells.get(cell));
            see(
                Shown::Step,
                &AnyStep { disk: Some(&*disk), ..AnyStep::restart(memory, restart.all(), after) },
            );
        }
    }

    pub(super) fn shown_as(&self, deed: &Deed) -> Shown {
        match self.values.cells.life(deed.before) {
            Life::Unstarted => Shown::FirstStart,
            Life::Up | Life::Beyond(_) if deed.stimulus.is_none() => Shown::Survival,
            Life::Up | Life::Beyond(_) | Life::Down | Life::Offline | Life::Stopped { .. } => Shown::Step,
        }
    }

    /// Adds the properties of steps that this one violates.
    pub(super) fn judge_step(&self, shown: Shown, step: &AnyStep<'_>, causes: &mut Causes) {
        for index in numbers(0, self.of_steps).map(|bit| bit as usize) {
            let holds = |step: &AnyStep<'_>| self.machines.holds_of_step(index, step);
            let verdict = catch(|| holds(step));
            if verdict == Ok(true) {
                continue;
            }
            let disk = self.idle_disk(shown, step);
            let idle = idle(step, disk.as_deref());
            let accepts_idle = |cause| catch(|| holds(&AnyStep { cause, ..idle })) == Ok(true);
            let name = self.settings.claims[index].name;
            match shown {
                Shown::FirstStart
                    if !accepts_idle(None)
                        && self.any_event.get().is_none_or(|event| accepts_idle(Some(event))) =>
                {
                    self.note_unseen(&format!(
                        "{name} was not applied to the first start: it expects a crash before it"
                    ));
                }
                Shown::Survival if !accepts_idle(None) => self.note_unseen(&format!(
                    "{name} was not applied to writes behind that survive a crash: it expects a full restart"
                )),
                Shown::Step | Shown::FirstStart | Shown::Survival => causes.judge(index, verdict),
            }
        }
    }

    fn note_unseen(&self, text: &str) {
        self.note(Caveat::new(CaveatKind::UnseenStep, text));
    }

    /// The history after a deed.
    pub(super) fn observe_deed(&self, history: u32, deed: &Deed) -> u32 {
        let before = self.values.histories.get(history);
        let mut after = before.clone();
        self.show_to(deed, &mut after);
        if after.monitor != before.monitor
            && deed.crashed.is_none()
            && self.machines.are_notes(deed.performed.all())
        {
            let [old, new] = [deed.before, deed.after].map(|cell| self.values.cells.get(cell));
            let step = Unanswered {
                node: old.node,
                cells: [old, new],
                changes_cell: old != new,
                has_event: deed.stimulus.is_some(),
            };
            self.settle_call(&step, &before.monitor, &mut after.monitor);
        }
        if after == *before { history } else { self.values.histories.intern(after) }
    }

    pub(super) fn show_to(&self, deed: &Deed, observers: &mut Observers) {
        self.show(deed, &mut |shown, step| self.observe_step(shown, step, observers));
        if deed.crashed.is_some()
            && matches!(self.values.cells.life(deed.after), Life::Offline | Life::Stopped { .. })
        {
            self.observe_outage(deed.after, &mut observers.history);
        }
    }

    /// See [`LiveNodes::observe`](crate::space::live::LiveNodes::observe).
    pub(super) fn observe_live(&self, deed: u32, observers: &mut Observers, compares: bool) -> bool {
        let before = compares.then(|| observers.clone());
        self.show_to(self.values.deed(deed), observers);
        before.is_none_or(|before| before != *observers)
    }

    /// An input that the node ignores starts no call. This corrects the monitor after a step that has emitted only notes.
    pub(super) fn settle_call(&self, step: &Unanswered<'_>, earlier: &Monitor, monitor: &mut Monitor) {
        let [before, after] = step.cells;
        // The `Debug` output of a foreign node is its view.
        let looks_ignored = || step.has_event && format!("{before:?}") == format!("{after:?}");
        // A walk by pasts goes by the digest, so that it sees the same calls as the search.
        if !step.changes_cell || self.ignores_digests && looks_ignored() {
            monitor.clone_from(earlier);
        } else if self.settings.is_by_past && looks_ignored() {
            monitor.doubt_call(earlier, step.node);
        }
    }

    /// Shows the beginning of an [outage](crate::space::outages), or a stop, as a restart that crashes before its first effect.
    fn observe_outage(&self, cell: u32, history: &mut Erased) {
        let is_stop = self.values.cells.life(cell).is_stopped();
        let cell = self.values.cells.get(cell);

        // If a node never restarts, its history need not expect a machine that has forgotten everything.
        let keeps_machine = is_stop && !self.can_restart(cell);
        let restarted = (!keeps_machine).then(|| self.machines.boot(cell).0);
        let restart = AnyStep::restart(cell, Ops::default(), restarted.as_ref().unwrap_or(cell));
        self.machines.observe(history, &AnyStep { crashed: true, ..restart });
    }

    pub(super) fn observe_step(
        &self,
        shown: Shown,
        step: &AnyStep<'_>,
        Observers { history, monitor }: &mut Observers,
    ) {
        let caveat = match shown {
            Shown::Step => {
                self.machines.observe(history, step);
                return self.machines.observe_calls(monitor, step, &|caveat| self.note(caveat));
            }
            Shown::FirstStart => "the history has not seen the first start: it would count it as a restart",
            Shown::Survival => {
                "the history sees writes behind that survive a crash only in Step::disk of the restart"
            }
        };
        let disk = self.idle_disk(shown, step);
        let idle = idle(step, disk.as_deref());
        match (self.try_observe(history, &[step]), self.try_observe(history, &[&idle])) {
            (Some(after), Some(unmoved)) if unmoved == *history => *history = after,
            (after, unmoved) => match (self.reaction(shown, history, &idle), after) {
                (Reaction::ToState, Some(after)) => *history = after,
                (reaction, after) if reaction == Reaction::Unclear || after != unmoved => {
                    self.note_unseen(caveat)
                }
                (_, _) => {}
            },
        }
    }

    /// Why a first start without effects changes the history.
    fn reaction(&self, shown: Shown, history: &Erased, idle: &AnyStep<'_>) -> Reaction {
        let observed = |steps: &[&AnyStep<'_>]| self.try_observe(history, steps);
        if shown != Shown::FirstStart {
            return Reaction::ToRestart;
        }
        let once = observed(&[idle]);
        let mut cells = self.first_cells.get().into_iter().flatten();
        let reads_state =
            cells.any(|other| observed(&[&AnyStep { before: other, after: other, ..*idle }]) != once);
        let ignores_cause = self
            .any_event
            .get()
            .is_some_and(|event| observed(&[&AnyStep { cause: Some(event), ..*idle }]) == once);
        let counts_nothing = ignores_cause && observed(&[idle, idle]) == once;
        match (reads_state, counts_nothing) {
            (true, true) => Reaction::ToState,
            (false, false) => Reaction::ToRestart,
            (true, false) | (false, true) => Reaction::Unclear,
        }
    }

    /// The history after these steps. `None` if it panics.
    fn try_observe(&self, history: &Erased, steps: &[&AnyStep<'_>]) -> Option<Erased> {
        let mut after = history.clone();
        catch(|| steps.iter().for_each(|step| self.machines.observe(&mut after, step))).ok().map(|()| after)
    }

    /// The disk in the same step without effects, if that differs. The machine of a first start has its writes already.
    fn idle_disk(&self, shown: Shown, step: &AnyStep<'_>) -> Option<Box<AnyDisk>> {
        (shown == Shown::FirstStart).then(|| self.machines.disk_after(step))
    }
}

/// The same step as a restart without effects. `disk` replaces its disk.
fn idle<'a>(step: &AnyStep<'a>, disk: Option<&'a AnyDisk>) -> AnyStep<'a> {
    AnyStep { cause: None, disk: disk.or(step.disk), performed: Ops::default(), ..*step }
}

//! Computes what a crash leaves of a step. `crash_point.rs` says where it can happen.

use std::borrow::Cow;

use althing::machine::Machine;
use althing::observe::{History, Step};
use althing::outbox::Op;

use crate::base::panics::catch;
use crate::declare::values::Deed;
use crate::faults::cell::Cell;
use crate::faults::crash_point::{CrashPoint, CrashPoints, OpKind, Optional};
use crate::faults::network::Network;
use crate::interpreter::Interpreter;
use crate::interpreter::observe::{Observers, Shown};
use crate::interpreter::step::Performed;
use crate::space::behaviour::{Behaviour, Causes, Life, Outcome, Restart};

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn points<'a>(&self, deed: &'a Deed<M>) -> &'a CrashPoints {
        deed.points.get_or_init(|| {
            let mut points = self.find_points(deed);
            for Optional { point, violates, .. } in &mut points.optional {
                let mut causes = Causes::default();
                self.show_until(deed, *point, &mut |shown, step| self.judge_step(shown, step, &mut causes));
                *violates = causes.violated != 0;
            }
            points
        })
    }

    fn find_points(&self, deed: &Deed<M>) -> CrashPoints {
        let cells = &self.values.cells;
        let can_crash = |cell| self.cluster.can_crash.as_ref().is_none_or(|it| it(&cells.get(cell).machine));
        let is_start = !cells.life(deed.before).is_running();
        let is_beyond = |cell| matches!(cells.life(cell), Life::Beyond(_));
        if is_beyond(deed.before)
            || is_beyond(deed.after)
            || !can_crash(if is_start { deed.after } else { deed.before })
        {
            return CrashPoints::default();
        }
        let unsynced = match cells.get(deed.before).unsynced() {
            0 => 0,
            _ => self.perform_until(deed, CrashPoint { performed: 0, kept: 0 }).0.unsynced(),
        };
        if deed.stimulus.is_none() && !is_start {
            return CrashPoints::between_steps(unsynced);
        }
        let ops: Vec<_> = deed.performed.iter().map(OpKind::of).collect();
        // If the network counts losses, a message that was not sent differs from one that was.
        let has_covers = self.settings.network == Network::Monotone && can_crash(deed.after);
        // Even a crash without a trace closes sockets, or puts off the start. Before any other step, it is a crash between two steps.
        let crashes_first = cells.life(deed.before) == Life::Unstarted
            && (self.settings.link_capacity.is_some() || self.needs_outage(deed));
        let mut points = CrashPoints::within(&ops, unsynced, is_start, has_covers);
        if crashes_first && ops.iter().any(|op| op.leaves_trace()) {
            points.required.push(CrashPoint { performed: 0, kept: 0 });
        }
        points
    }

    /// The node's disk and writes behind at a crash point, and what an observer has seen by then.
    fn perform_until(&self, deed: &Deed<M>, point: CrashPoint) -> (Cell<M>, Vec<Op<M>>) {
        let host = &self.cluster.host;
        let ops = &deed.performed[..point.performed];
        let mut cell = self.values.cells.get(deed.before).clone();
        let mut seen = Vec::new();
        if let Some(stimulus) = deed.stimulus {
            let durable = host.acknowledge(&mut cell, &self.values.stimuli.get(stimulus).event);
            seen.extend(durable.into_iter().map(Op::Write));
        }
        seen.extend(host.perform(&mut cell, ops).unwrap_or_else(|| ops.to_vec()));
        seen.extend(cell.keep(point.kept).into_iter().map(Op::Write));
        (cell, seen)
    }

    /// Shows a deed as if a crash had ended it at this point, without the restart.
    fn show_until(&self, deed: &Deed<M>, point: CrashPoint, see: &mut dyn FnMut(Shown, &Step<'_, M>)) {
        let performed = match deed.seen.is_none() && point.kept == 0 {
            true => Cow::Borrowed(&deed.performed[..point.performed]),
            false => Cow::Owned(self.perform_until(deed, point).1),
        };
        see(self.shown_as(deed), &Step { performed: &performed, crashed: true, ..self.values.step(deed) });
    }

    /// See [`Behaviour::observable_points`](crate::space::behaviour::Behaviour::observable_points).
    pub(super) fn find_observable_points(&self, history: u32, deed: &Deed<M>, after: u32) -> Vec<usize> {
        let histories = &self.values.histories;
        let at = |point| {
            let mut observers = histories.get(history).clone();
            self.show_until(deed, point, &mut |shown, step| self.observe_step(shown, step, &mut observers));
            observers
        };
        // A point and its cover lead to the same restart, so it is enough to compare the histories before that.
        let differs = |Optional { point, cover, .. }: &Optional| match cover {
            Some(cover) => at(*point) != at(*cover),
            None if point.kept == 0 => at(*point) != *histories.get(after),
            None => at(*point) != self.after_survival(deed.after, point.kept, histories.get(after).clone()),
        };
        let CrashPoints { required, optional, .. } = self.points(deed);
        let mut observable = Vec::new();
        for (index, point) in (required.len()..).zip(optional).filter(|(_, it)| it.violates || differs(it)) {
            if point.splits_broadcast && self.settings.is_symmetric {
                self.note(
                    "with symmetric(), no crash interrupts a broadcast, although the history or a property would see the \
                     difference; check without it too",
                );
            } else {
                observable.push(index);
            }
        }
        observable
    }

    /// The observers after this many of a node's writes behind have survived a crash between two steps.
    fn after_survival(&self, cell: u32, kept: usize, mut observers: Observers<H>) -> Observers<H> {
        let point = CrashPoint { performed: 0, kept };
        self.show_until(&Deed::empty(cell, None), point, &mut |shown, step| {
            self.observe_step(shown, step, &mut observers)
        });
        observers
    }

    /// The outcome if a crash ends this deed at the point with this index.
    pub(super) fn compute_crash(&self, deed: &Deed<M>, point: usize, restart: Restart) -> Outcome {
        let point = self.points(deed).get(point);
        match catch(|| self.perform_crash(deed, point, restart)).flatten() {
            Ok(performed) => {
                let restart = performed.deed.crashed.iter().flat_map(|crashed| &crashed.1);
                let has_long_restart = restart.filter(|op| OpKind::of(op).leaves_trace()).count() > 1;
                let needs_outage = self.needs_outage(&performed.deed)
                    || self.settings.has_history && loses_exposed_write(deed, point);
                Outcome { has_long_restart, needs_outage, ..self.outcome(performed) }
            }
            Err(cause) => self.breach(deed.before, deed.stimulus, format!("the restart {cause}")),
        }
    }

    /// Whether the moment of this start, or of the restart that ends this deed, can matter. `space/outages.rs` has the reasons.
    fn needs_outage(&self, deed: &Deed<M>) -> bool {
        let restart = deed.crashed.as_deref().map_or(&deed.performed, |(_, restart)| restart);
        let settings = &self.settings;
        let cell = self.values.cells.get(deed.after);
        let has_deadline =
            |timer| self.cluster.host.window(cell.node, timer).is_some_and(|it| it.has_deadline());
        let is_between_steps = deed.stimulus.is_none() && self.life(deed.before).is_running();
        let can_wait =
            is_between_steps && !settings.is_timed && !settings.has_breaks && settings.bounds.is_empty();
        let matters = |op: &Op<M>| match op {
            Op::Output(_) => settings.has_history && !can_wait,
            Op::Send { .. } => {
                settings.link_capacity.is_some() || settings.keeps_messages() && self.may_be_down(cell.node)
            }
            Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) => false,
        };
        cell.timers.iter().any(has_deadline)
            || matches!(self.life(deed.after), Life::Beyond(_))
            || restart.iter().any(matters)
    }

    fn perform_crash(
        &self,
        deed: &Deed<M>,
        point: CrashPoint,
        restart: Restart,
    ) -> Result<Performed<M>, String> {
        let (Cell { node, config, disk, .. }, performed) = self.perform_until(deed, point);
        let memory = self.values.cells.get(deed.after).machine.clone();
        let mut breach = self.misdirected(node, &performed);
        let (after, restart) = match restart {
            Restart::Interrupted | Restart::AfterOutage => {
                let life = if restart == Restart::Interrupted { Life::Down } else { Life::Offline };
                (self.values.cells.intern(Cell::new(node, config, memory.clone(), disk), life), Vec::new())
            }
            Restart::AtOnce => {
                let (cell, ops) =
                    self.repeated(&|| self.cluster.host.start(node, config.clone(), disk.clone()))?;
                breach = breach.or_else(|| self.broken_contract(&cell, &ops));
                (self.intern_running(cell, &ops), ops)
            }
        };
        let mut sends = self.sent_by(node, &performed);
        sends.extend(self.sent_by(node, &restart));
        let crashed = Some(Box::new((memory, restart)));
        let deed = Deed { after, performed, crashed, ..Deed::empty(deed.before, deed.stimulus) };
        Ok(Performed { deed, sends, breach })
    }
}

/// Whether a crash comes after a send or an output, but before a write of the same step.
fn loses_exposed_write<M: Machine>(deed: &Deed<M>, point: CrashPoint) -> bool {
    let (performed, prevented) = deed.performed.split_at(point.performed);
    performed.iter().any(|op| OpKind::of(op).is_external())
        && prevented.iter().any(|op| OpKind::of(op) == OpKind::Write)
}

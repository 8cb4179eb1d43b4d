//! Computes what a crash leaves of a step. `crash_point.rs` says where it can happen.

use crate::base::panics::catch;
use crate::declare::erased::{AnyCell, AnyStep, OpList};
use crate::declare::values::{Crash, Deed, Observers};
use crate::faults::crash_point::{CrashPoint, CrashPoints, OpKind, Optional};
use crate::faults::network::Network;
use crate::interpreter::Interpreter;
use crate::interpreter::observe::Shown;
use crate::interpreter::step::Performed;
use crate::space::behaviour::{Behaviour, Causes, Life, Outcome, Restart};
use crate::space::gaps;

impl Interpreter {
    pub(super) fn points<'a>(&self, deed: &'a Deed) -> &'a CrashPoints {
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

    /// Whether the declaration lets this machine crash and restart.
    pub(super) fn can_restart(&self, cell: &AnyCell) -> bool {
        self.settings.faults.crashes > 0
            && self.machines.can_crash(cell)
            && (self.options.crashes_without_disk() || self.machines.has_disk(cell))
    }

    fn find_points(&self, deed: &Deed) -> CrashPoints {
        let cells = &self.values.cells;
        let life = cells.life(deed.before);
        let node = cells.get(deed.before).node;
        let is_beyond = [life, cells.life(deed.after)].iter().any(|life| matches!(life, Life::Beyond(_)));
        let machine = cells.get(if life.is_running() { deed.before } else { deed.after });

        let can_restart = !is_beyond && self.can_restart(machine);
        // Any node that may be down can stop when faults end, even if it has exceeded a bound.
        let is_between_steps = deed.stimulus.is_none() && life.is_running();
        let can_stop = !is_beyond && self.settings.stops.nodes().contains(node)
            || is_between_steps && self.settings.down.nodes().contains(node);
        if life.is_stopped() || !can_restart && !can_stop {
            return CrashPoints::default();
        }

        let mut points = self.distinct_points(deed, can_restart);
        points.can_restart = can_restart;
        points.can_stop = can_stop;
        points
    }

    fn distinct_points(&self, deed: &Deed, can_restart: bool) -> CrashPoints {
        let cells = &self.values.cells;
        let is_start = !cells.life(deed.before).is_running();
        let unsynced = match self.machines.parts(cells.get(deed.before)).unsynced() {
            0 => 0,
            _ => self
                .machines
                .parts(&self.perform_until(deed, CrashPoint { performed: 0, kept: 0 }).0)
                .unsynced(),
        };
        if deed.stimulus.is_none() && !is_start {
            return CrashPoints::between_steps(unsynced);
        }
        let ops = self.machines.kinds(deed.performed.all());
        // If the network counts losses, a message that was not sent differs from one that was.
        let has_covers = self.settings.network == Network::Monotone
            && (!can_restart || self.can_restart(cells.get(deed.after)));
        // Even a crash without a trace closes sockets, or puts off the start. Before any other step, it is a crash between two steps.
        let crashes_first = cells.life(deed.before) == Life::Unstarted
            && (self.settings.link_capacity.is_some()
                || !self.settings.stops.is_empty()
                || self.needs_outage(deed));
        let mut points = CrashPoints::within(&ops, unsynced, is_start, has_covers);
        if crashes_first && ops.iter().any(|op| op.leaves_trace()) {
            points.required.push(CrashPoint { performed: 0, kept: 0 });
        }
        points
    }

    /// The node's disk and writes behind at a crash point, and what an observer has seen by then.
    fn perform_until(&self, deed: &Deed, point: CrashPoint) -> (AnyCell, OpList) {
        let mut cell = self.values.cells.get(deed.before).clone();
        let acknowledge = |stimulus| self.machines.acknowledge(&mut cell, self.values.stimuli.get(stimulus));
        let durable = deed.stimulus.map(acknowledge).unwrap_or_default();
        let ops = deed.performed.first(point.performed);
        let seen = self.machines.perform_until_crash(&mut cell, durable.all(), ops, point.kept);
        (cell, seen)
    }

    /// Shows a deed as if a crash had ended it at this point, without the restart.
    fn show_until(&self, deed: &Deed, point: CrashPoint, see: &mut dyn FnMut(Shown, &AnyStep<'_>)) {
        let differs = deed.seen.is_some() || point.kept > 0;
        let seen = differs.then(|| self.perform_until(deed, point).1);
        let performed = seen.as_ref().map_or(deed.performed.first(point.performed), OpList::all);
        see(self.shown_as(deed), &AnyStep { performed, crashed: true, ..self.values.step(deed) });
    }

    /// See [`Behaviour::observable_points`](crate::space::behaviour::Behaviour::observable_points).
    pub(super) fn find_observable_points(&self, history: u32, deed: &Deed, after: u32) -> Vec<usize> {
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
                self.note(gaps::uninterrupted_broadcasts());
            } else {
                observable.push(index);
            }
        }
        observable
    }

    /// The observers after this many of a node's writes behind have survived a crash between two steps.
    fn after_survival(&self, cell: u32, kept: usize, mut observers: Observers) -> Observers {
        let point = CrashPoint { performed: 0, kept };
        self.show_until(&Deed::empty(cell, None), point, &mut |shown, step| {
            self.observe_step(shown, step, &mut observers)
        });
        observers
    }

    /// The outcome if a crash ends this deed at the point with this index.
    pub(super) fn compute_crash(&self, deed: &Deed, point: usize, restart: Restart) -> Outcome {
        let point = self.points(deed).get(point);
        match catch(|| self.perform_crash(deed, point, restart)).flatten() {
            Ok(performed) => {
                let crash = performed.deed.crashed.as_deref();
                let restart = crash.map(|crash| self.machines.kinds(crash.restart.all())).unwrap_or_default();
                let has_long_restart = restart.iter().filter(|op| op.leaves_trace()).count() > 1;
                let needs_outage = self.needs_outage(&performed.deed)
                    || self.settings.has_history
                        && loses_exposed_write(&self.machines.kinds(deed.performed.all()), point);
                Outcome { has_long_restart, needs_outage, ..self.outcome(performed) }
            }
            Err(cause) => self.breach(deed.before, deed.stimulus, format!("the restart {cause}")),
        }
    }

    /// Whether the moment of this start, or of the restart that ends this deed, can matter. `space/outages.rs` has the reasons.
    fn needs_outage(&self, deed: &Deed) -> bool {
        let restart = deed.crashed.as_deref().map_or(&deed.performed, |crash| &crash.restart);
        let settings = &self.settings;
        let cell = self.values.cells.get(deed.after);
        let mut has_deadline = false;
        if settings.is_timed {
            self.machines.armed(cell, &mut |timer| has_deadline |= self.is_with_deadline(&timer));
        }
        let is_between_steps = deed.stimulus.is_none() && self.life(deed.before).is_running();
        let can_wait =
            is_between_steps && !settings.is_timed && !settings.has_breaks && settings.bounds.is_empty();
        let matters = |op: OpKind| match op {
            OpKind::Output => settings.has_history && !can_wait,
            OpKind::Send(_) => {
                settings.link_capacity.is_some()
                    || settings.keeps_messages() && settings.down.nodes().contains(cell.node)
                    || settings.network == Network::InFlight && !can_wait
            }
            OpKind::Write | OpKind::Sync | OpKind::Timer => false,
        };
        has_deadline
            || matches!(self.life(deed.after), Life::Beyond(_))
            || self.machines.kinds(restart.all()).into_iter().any(matters)
    }

    fn perform_crash(&self, deed: &Deed, point: CrashPoint, restart: Restart) -> Result<Performed, String> {
        let (cell, performed) = self.perform_until(deed, point);
        let node = cell.node;
        let mut breach = self.machines.misdirected(node, performed.all());
        let without_restart = |life| {
            let stopped = self.machines.stopped(self.values.cells.get(deed.after), Some(&cell));
            (self.values.cells.intern(stopped, life), OpList::default())
        };
        let (after, restart) = match restart {
            Restart::Interrupted => without_restart(Life::Down),
            Restart::AfterOutage => without_restart(Life::Offline),
            Restart::Never => {
                let is_between_steps = deed.stimulus.is_none() && self.life(deed.before).is_running();
                without_restart(Life::Stopped { within_step: !is_between_steps })
            }
            Restart::AtOnce => {
                let (cell, ops) = self.repeated(&|| self.machines.restart(&cell))?;
                breach = breach.or_else(|| self.machines.broken_contract(&cell, ops.all()));
                (self.intern_running(cell, ops.all()), ops)
            }
        };
        let mut sends = self.sent_by(node, performed.all());
        sends.extend(self.sent_by(node, restart.all()));
        let crashed = Some(Box::new(Crash { memory: deed.after, restart }));
        let deed = Deed { after, performed, crashed, ..Deed::empty(deed.before, deed.stimulus) };
        Ok(Performed { deed, sends, breach })
    }
}

/// Whether a crash comes after a send or an output, but before a write of the same step.
fn loses_exposed_write(ops: &[OpKind], point: CrashPoint) -> bool {
    let (performed, prevented) = ops.split_at(point.performed);
    performed.iter().any(|op| op.is_external()) && prevented.contains(&OpKind::Write)
}

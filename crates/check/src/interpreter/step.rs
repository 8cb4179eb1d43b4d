//! Computes what a step of one node does. The rest of the cluster does not matter to it.

use std::borrow::Cow;
use std::sync::OnceLock;

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;

use crate::cell::{Cell, Stimulus};
use crate::claim::CONTRACT;
use crate::interpreter::Interpreter;
use crate::interpreter::contract::RUN_BUDGET;
use crate::panics::catch;
use crate::property::Condition;
use crate::settings::Network;
use crate::space::behaviour::{Causes, Outcome};
use crate::space::copies::repeats;
use crate::values::Deed;

/// A step whose operations have not been performed yet.
struct Made<M: Machine> {
    /// The node's cell before.
    before: u32,
    /// What happened to it. `None` if it crashes between two steps.
    stimulus: Option<u32>,
    /// The node, with the machine as the step left it.
    cell: Cell<M>,
    /// The writes behind that became durable because the event acknowledged them.
    durable: Vec<Op<M>>,
    /// The operations that the step asks for.
    ops: Vec<Op<M>>,
}

/// A step that has not been judged yet.
struct Performed<M: Machine> {
    deed: Deed<M>,
    /// The messages that were sent, as stimuli.
    sends: Vec<u32>,
    /// How it violates `Contract`, if it does.
    breach: Option<String>,
}

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn compute_step(&self, before: u32, stimulus: u32) -> Outcome {
        match self.make(before, stimulus) {
            Ok(made) => {
                let breach =
                    |panic| self.breach(before, Some(stimulus), format!("performing the step {panic}"));
                catch(|| self.perform(made)).map_or_else(breach, |performed| self.outcome(performed))
            }
            Err(cause) => self.breach(before, Some(stimulus), cause),
        }
    }

    fn make(&self, before: u32, stimulus: u32) -> Result<Made<M>, String> {
        let (host, event) = (&self.cluster.host, &self.values.stimuli.get(stimulus).event);
        let (mut cell, mut durable) = (Cow::Borrowed(self.values.cells.get(before)), Vec::new());
        if !cell.behind.is_empty() {
            durable.extend(host.acknowledge(cell.to_mut(), event).into_iter().map(Op::Write));
        }
        let step = || {
            let mut cell = Cell::clone(&cell);
            let ops = host.step(&mut cell, event.clone());
            (cell, ops)
        };
        let (cell, ops) = self.repeated(&step).map_err(|cause| format!("the step {cause}"))?;
        Ok(Made { before, stimulus: Some(stimulus), cell, durable, ops })
    }

    fn perform(&self, made: Made<M>) -> Performed<M> {
        let Made { before, stimulus, mut cell, durable, ops } = made;
        let seen = self.cluster.host.perform(&mut cell, &ops);
        let seen = match durable.is_empty() {
            true => seen,
            false => Some([durable, seen.unwrap_or_else(|| ops.clone())].concat()),
        };
        let breach = self.broken_contract(&cell, &ops);
        let sends = self.sent_by(cell.node, &ops);
        let after = self.values.cells.intern(cell);
        let deed = Deed { before, stimulus, after, performed: ops, seen, crashed: None };
        Performed { deed, sends, breach }
    }

    /// The outcomes if the node crashes in the middle of a step.
    pub(super) fn compute_crashes(&self, before: u32, stimulus: u32) -> Box<[Outcome]> {
        if !self.can_crash(self.values.cells.get(before)) {
            return Box::default();
        }
        let made = match self.make(before, stimulus) {
            Ok(made) => made,
            Err(cause) => return Box::new([self.breach(before, Some(stimulus), cause)]),
        };
        self.crash_points(&made).into_iter().map(|(k, kept)| self.crash(&made, k, kept)).collect()
    }

    /// The operations before which a crash makes a difference, each with a number of writes behind that
    /// survive it. A crash before the first operation is one before the step. Only crashes before a
    /// write count, because a message that was not sent is like one that was lost. If the network
    /// counts losses, every crash does. So it does if the node cannot crash after the step instead.
    fn crash_points(&self, made: &Made<M>) -> Vec<(usize, usize)> {
        let counted = self.settings.network == Network::InFlight || !self.can_crash(&made.cell);
        let mut points = Vec::new();
        for k in 1..made.ops.len() {
            if counted || matches!(made.ops[k], Op::Write(_)) {
                for kept in self.cluster.host.survivors(&made.cell, &made.ops[..k]) {
                    points.push((k, kept));
                }
            }
        }
        assert!(
            points.len() <= 256,
            "a step has {} points where it can crash; the limit is 256",
            points.len()
        );
        points
    }

    /// The outcomes of a crash between two steps, one for each number of writes behind that can
    /// survive.
    pub(super) fn compute_restarts(&self, before: u32) -> Box<[Outcome]> {
        if !self.can_crash(self.values.cells.get(before)) {
            return Box::default();
        }
        let cell = self.values.cells.get(before).clone();
        let most = cell.unsynced();
        let made = Made { before, stimulus: None, cell, durable: Vec::new(), ops: Vec::new() };
        (0..=most).map(|kept| self.crash(&made, 0, kept)).collect()
    }

    fn can_crash(&self, cell: &Cell<M>) -> bool {
        self.cluster.can_crash.as_ref().is_none_or(|can_crash| can_crash(&cell.machine))
    }

    /// The node performs the first `count` operations and crashes. `kept` of its writes behind reach
    /// the disk, and it restarts.
    fn crash(&self, made: &Made<M>, count: usize, kept: usize) -> Outcome {
        let crashed = catch(|| self.compute_crash(made, &made.ops[..count], kept));
        match crashed.and_then(|restarted| restarted) {
            Ok(performed) => self.outcome(performed),
            Err(cause) => self.breach(made.before, made.stimulus, format!("the restart {cause}")),
        }
    }

    fn compute_crash(&self, made: &Made<M>, ops: &[Op<M>], kept: usize) -> Result<Performed<M>, String> {
        let host = &self.cluster.host;
        let mut cell = made.cell.clone();
        let mut performed = made.durable.clone();
        performed.extend(host.perform(&mut cell, ops).unwrap_or_else(|| ops.to_vec()));
        performed.extend(cell.keep(kept).into_iter().map(Op::Write));
        let (after, restart) =
            self.repeated(&|| host.start(cell.node, cell.config.clone(), cell.disk.clone()))?;
        let breach = self.misdirected(cell.node, ops).or_else(|| self.broken_contract(&after, &restart));
        let mut sends = self.sent_by(cell.node, &performed);
        sends.extend(self.sent_by(cell.node, &restart));
        let after = self.values.cells.intern(after);
        let crashed = Some((cell.machine, restart));
        let (before, stimulus) = (made.before, made.stimulus);
        Ok(Performed {
            deed: Deed { before, stimulus, after, performed, seen: None, crashed },
            sends,
            breach,
        })
    }

    /// The step panicked, or did something else when it was repeated. Nothing happens except that the
    /// contract is violated. The other properties don't see it, because it is not a step of the machine.
    fn breach(&self, before: u32, stimulus: Option<u32>, cause: String) -> Outcome {
        let deed = Deed { before, stimulus, after: before, performed: Vec::new(), seen: None, crashed: None };
        let mut causes = Causes::default();
        causes.add(CONTRACT, Some(cause));
        causes.has_no_outcome = true;
        // Its operations are unknown, so it can't be interrupted.
        Outcome { crashes: OnceLock::from(Box::default()), ..self.store(deed, &[], causes, 0) }
    }

    /// Checks the properties of single steps.
    fn outcome(&self, Performed { deed, sends, breach }: Performed<M>) -> Outcome {
        let (mut causes, mut transitions) = (Causes::default(), 0);
        if breach.is_some() {
            causes.add(CONTRACT, breach);
        }
        self.judge_survival(&deed, &mut causes);
        self.values.each_step(&deed, |step| {
            for (index, property) in self.cluster.properties.iter().enumerate() {
                if let Condition::Step(holds) = &property.condition {
                    causes.judge(index, catch(|| holds(step)));
                }
            }
            let taken = (self.cluster.label)(step);
            let place = self.cluster.transitions.iter().position(|name| *name == taken);
            transitions |= place.map_or(0, |place| 1 << place);
        });
        // A node that has not changed was judged when it became like this.
        if deed.after != deed.before {
            self.judge_node(self.values.cells.get(deed.after), &mut causes);
        }
        self.store(deed, &sends, causes, transitions)
    }

    pub(super) fn judge_node(&self, cell: &Cell<M>, causes: &mut Causes) {
        for (index, property) in self.cluster.properties.iter().enumerate() {
            if let Condition::Node(holds) = &property.condition {
                causes.judge(index, catch(|| holds(cell)));
            }
        }
    }

    /// Whether a step has changed nothing, and has emitted only notes.
    pub(super) fn is_quiet(&self, deed: &Deed<M>) -> bool {
        let is_silent = deed.performed.iter().all(|op| match op {
            Op::Output(output) => (self.cluster.is_note)(output),
            Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => false,
        });
        deed.before == deed.after && is_silent && deed.crashed.is_none()
    }

    fn store(&self, deed: Deed<M>, sends: &[u32], causes: Causes, transitions: u64) -> Outcome {
        let is_quiet = self.is_quiet(&deed);
        if is_quiet && !deed.performed.is_empty() && self.values.deeds() < RUN_BUDGET {
            self.note_if_observed(&deed);
        }
        Outcome {
            node: self.values.cells.get(deed.before).node,
            before: deed.before,
            stimulus: deed.stimulus,
            after: deed.after,
            is_quiet,
            sends: sends.iter().copied().collect(),
            repeats: repeats(sends),
            causes,
            transitions,
            deed: self.values.add(deed),
            crashes: OnceLock::new(),
        }
    }

    /// A step that only emits notes is skipped, which is wrong if the history looks at them. Only early steps are tested.
    fn note_if_observed(&self, deed: &Deed<M>) {
        self.values.each_step(deed, |step| {
            let observed = |performed| {
                let mut history = H::default();
                let cause =
                    if let Cause::Event(event) = step.cause { Cause::Event(event) } else { Cause::Restart };
                catch(|| history.observe(&Step { performed, cause, ..*step })).map(|()| history)
            };
            if observed(step.performed) != observed(&[]) {
                self.note("the history depends on notes, but it does not see steps that emit nothing else");
            }
        });
    }

    /// The messages among these operations of a node, as stimuli of their receivers.
    pub(super) fn sent_by(&self, from: NodeId, ops: &[Op<M>]) -> Vec<u32> {
        let sent = ops.iter().filter_map(|op| match op {
            Op::Send { to, message } if to.index() < self.settings.nodes => {
                Some(Stimulus { node: *to, event: Event::Message { from, message: message.clone() } })
            }
            Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        });
        sent.map(|stimulus| self.values.stimuli.intern(stimulus)).collect()
    }
}

//! Computes what a step of one node does. The rest of the cluster does not matter to it.

use std::borrow::Cow;
use std::sync::OnceLock;

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::{History, Step};
use althing::outbox::Op;

use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::declare::property::Condition;
use crate::declare::values::Deed;
use crate::faults::cell::{Cell, Stimulus};
use crate::interpreter::Interpreter;
use crate::interpreter::observe::Shown;
use crate::space::behaviour::{Causes, Crashes, Life, Outcome};
use crate::space::copies::repeats;

/// A step whose operations have not been performed yet.
struct Made<M: Machine> {
    /// The node's cell before.
    before: u32,
    /// What happened to it. `None` if it starts.
    stimulus: Option<u32>,
    /// The node, with the machine as the step left it.
    cell: Cell<M>,
    /// The writes behind that became durable because the event acknowledged them.
    durable: Vec<Op<M>>,
    /// The operations that the step asks for.
    ops: Vec<Op<M>>,
}

/// A step that has not been judged yet.
pub(super) struct Performed<M: Machine> {
    pub(super) deed: Deed<M>,
    /// The messages that were sent, as stimuli.
    pub(super) sends: Vec<u32>,
    /// How it violates `Contract`, if it does.
    pub(super) breach: Option<String>,
}

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn compute_step(&self, before: u32, stimulus: Option<u32>) -> Outcome {
        let made = match stimulus {
            // The default network keeps the message for later, and the others don't deliver it.
            Some(_) if self.values.cells.life(before) == Life::Offline => {
                return self.store(Deed::empty(before, stimulus), &[], Causes::default(), 0);
            }
            Some(stimulus) => self.make(before, stimulus),
            None if self.values.cells.life(before).is_running() => {
                return self.store(Deed::empty(before, None), &[], Causes::default(), 0);
            }
            None => self.make_start(before),
        };
        let perform =
            |made| catch(|| self.perform(made)).map_err(|panic| format!("performing the step {panic}"));
        match made.and_then(perform) {
            Ok(performed) => self.outcome(performed),
            Err(cause) => self.breach(before, stimulus, cause),
        }
    }

    fn make_start(&self, before: u32) -> Result<Made<M>, String> {
        let Cell { node, config, disk, .. } = self.values.cells.get(before);
        let boot = || self.cluster.host.boot(*node, config.clone(), disk.clone());
        let (cell, ops) = self.repeated(&boot).map_err(|cause| format!("the start {cause}"))?;
        Ok(Made { before, stimulus: None, cell, durable: Vec::new(), ops })
    }

    fn make(&self, before: u32, stimulus: u32) -> Result<Made<M>, String> {
        let (host, event) = (&self.cluster.host, &self.values.stimuli.get(stimulus).event);
        let (mut cell, mut durable) = (Cow::Borrowed(self.values.cells.get(before)), Vec::new());
        if !cell.behind.is_empty() {
            durable.extend(host.acknowledge(cell.to_mut(), event).into_iter().map(Op::Write));
        }
        if catch(|| (host.tamper.ignores)(&cell.machine, event)) == Ok(true) {
            self.note("the host of tamper() has hidden events from the machines");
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
        let seen = self.perform_after(&mut cell, durable, &ops);
        let breach = self.broken_contract(&cell, &ops);
        let sends = self.sent_by(cell.node, &ops);
        let after = self.intern_running(cell, &ops);
        let deed = Deed { after, performed: ops, seen, ..Deed::empty(before, stimulus) };
        Performed { deed, sends, breach }
    }

    /// Performs a step's operations, after its event has made some writes durable. Returns all that as an observer sees it,
    /// if that differs from `ops`.
    pub(super) fn perform_after(
        &self,
        cell: &mut Cell<M>,
        durable: Vec<Op<M>>,
        ops: &[Op<M>],
    ) -> Option<Vec<Op<M>>> {
        let seen = self.cluster.host.perform(cell, ops);
        match durable.is_empty() {
            true => seen,
            false => Some([durable, seen.unwrap_or_else(|| ops.to_vec())].concat()),
        }
    }

    /// The number of a node that has just performed these operations.
    pub(super) fn intern_running(&self, cell: Cell<M>, ops: &[Op<M>]) -> u32 {
        let life = self.life_after(&cell, ops);
        self.values.cells.intern(cell, life)
    }

    pub(super) fn life_after(&self, cell: &Cell<M>, ops: &[Op<M>]) -> Life {
        let exceeded = self.cluster.constraints.iter().position(|it| !(it.allows)(&cell.machine, ops));
        exceeded.map_or(Life::Up, |bound| Life::Beyond(bound as u32))
    }

    /// The step panicked, or did something else when it was repeated. Nothing happens except that the
    /// contract is violated. The other properties don't see it, because it is not a step of the machine.
    pub(super) fn breach(&self, before: u32, stimulus: Option<u32>, cause: String) -> Outcome {
        let deed = Deed::empty(before, stimulus);
        let mut causes = Causes::default();
        causes.add(CONTRACT, Some(cause));
        causes.has_no_outcome = true;
        // Its operations are unknown, so it can't be interrupted.
        Outcome { crashes: OnceLock::from(Crashes::default()), ..self.store(deed, &[], causes, 0) }
    }

    /// Checks the properties of single steps.
    pub(super) fn outcome(&self, Performed { deed, sends, breach }: Performed<M>) -> Outcome {
        let (mut causes, mut transitions) = (Causes::default(), 0);
        if breach.is_some() {
            causes.add(CONTRACT, breach);
        }
        self.show(&deed, &mut |shown, step| {
            self.judge_step(shown, step, &mut causes);
            if shown == Shown::Step {
                transitions |= self.transition_of(step);
            }
        });
        // A node that has not changed was judged when it became like this.
        if deed.after != deed.before && self.values.cells.life(deed.after).is_running() {
            self.judge_node(self.values.cells.get(deed.after), &mut causes);
        }
        self.store(deed, &sends, causes, transitions)
    }

    /// The transition that a step takes, as a bit. 0 if the cluster does not list it.
    pub(super) fn transition_of(&self, step: &Step<'_, M>) -> u64 {
        let taken = (self.cluster.label)(step);
        self.cluster.transitions.iter().position(|name| *name == taken).map_or(0, |place| 1 << place)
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
        deed.before == deed.after && deed.crashed.is_none() && self.are_notes(&deed.performed)
    }

    pub(super) fn are_notes(&self, ops: &[Op<M>]) -> bool {
        ops.iter().all(|op| match op {
            Op::Output(output) => (self.cluster.is_note)(output) && self.cluster.ending(output).is_none(),
            Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => false,
        })
    }

    fn store(&self, deed: Deed<M>, sends: &[u32], causes: Causes, transitions: u64) -> Outcome {
        let is_quiet = self.is_quiet(&deed);
        Outcome {
            node: self.values.cells.get(deed.before).node,
            before: deed.before,
            stimulus: deed.stimulus,
            after: deed.after,
            is_quiet,
            has_long_restart: false,
            needs_outage: false,
            sends: sends.iter().copied().collect(),
            repeats: repeats(sends),
            causes,
            transitions,
            deed: self.values.add(deed),
            crashes: OnceLock::new(),
        }
    }

    /// The messages among these operations of a node, as stimuli of their receivers.
    pub(super) fn sent_by(&self, from: NodeId, ops: &[Op<M>]) -> Vec<u32> {
        self.messages_in(from, ops).collect()
    }

    pub(super) fn messages_in(&self, from: NodeId, ops: &[Op<M>]) -> impl Iterator<Item = u32> {
        let sent = ops.iter().filter_map(move |op| match op {
            Op::Send { to, message } if to.index() < self.settings.nodes => {
                Some(Stimulus { node: *to, event: Event::Message { from, message: message.clone() } })
            }
            Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        });
        sent.map(|stimulus| self.values.stimuli.intern(stimulus))
    }
}

//! Computes what a step of one node does. The rest of the cluster does not matter to it.

use std::borrow::Cow;
use std::sync::OnceLock;

use althing::node::NodeId;

use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::declare::erased::{AnyCell, OpList, Ops};
use crate::declare::values::Deed;
use crate::interpreter::Interpreter;
use crate::interpreter::observe::Shown;
use crate::space::behaviour::{Causes, Crashes, Life, Outcome};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::copies::repeats;
use crate::space::gaps;
use crate::space::messages::numbers;

/// A step whose operations have not been performed yet.
struct Made {
    /// The node's cell before.
    before: u32,
    /// What happened to it. `None` if it starts.
    stimulus: Option<u32>,
    /// The node, with the machine as the step left it.
    cell: AnyCell,
    /// The writes behind that became durable because the event acknowledged them.
    durable: OpList,
    /// The operations that the step asks for.
    ops: OpList,
}

/// A step that has not been judged yet.
pub(super) struct Performed {
    pub(super) deed: Deed,
    /// The messages that were sent, as stimuli.
    pub(super) sends: Vec<u32>,
    /// How it violates `Contract`, if it does.
    pub(super) breach: Option<String>,
}

impl Interpreter {
    pub(super) fn compute_step(&self, before: u32, stimulus: Option<u32>) -> Outcome {
        let made = match stimulus {
            _ if self.values.cells.life(before).is_stopped() => {
                return self.store(Deed::empty(before, stimulus), &[], Causes::default(), 0);
            }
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

    fn make_start(&self, before: u32) -> Result<Made, String> {
        let boot = || self.machines.boot(self.values.cells.get(before));
        let (cell, ops) = self.repeated(&boot).map_err(|cause| format!("the start {cause}"))?;
        Ok(Made { before, stimulus: None, cell, durable: OpList::default(), ops })
    }

    fn make(&self, before: u32, stimulus: u32) -> Result<Made, String> {
        let event = self.values.stimuli.get(stimulus);
        let mut cell = Cow::Borrowed(self.values.cells.get(before));
        let mut durable = OpList::default();
        if self.machines.parts(&cell).behind_count > 0 {
            durable = self.machines.acknowledge(cell.to_mut(), event);
        }
        if catch(|| self.machines.hides(&cell, event)) == Ok(true) {
            self.note(Caveat::new(
                CaveatKind::HiddenEvents,
                "the host of tamper() has hidden events from the machines",
            ));
        }
        let step = || {
            let mut cell = AnyCell::clone(&cell);
            let ops = self.machines.step(&mut cell, event);
            (cell, ops)
        };
        let (cell, ops) = self.repeated(&step).map_err(|cause| format!("the step {cause}"))?;
        Ok(Made { before, stimulus: Some(stimulus), cell, durable, ops })
    }

    fn perform(&self, made: Made) -> Performed {
        let Made { before, stimulus, mut cell, durable, ops } = made;
        let seen = self.machines.perform(&mut cell, durable.all(), ops.all()).map(Box::new);
        let breach = self.machines.broken_contract(&cell, ops.all());
        let sends = self.sent_by(cell.node, ops.all());
        let after = self.intern_running(cell, ops.all());
        let deed = Deed { after, performed: ops, seen, ..Deed::empty(before, stimulus) };
        Performed { deed, sends, breach }
    }

    /// The number of a node that has just performed these operations.
    pub(super) fn intern_running(&self, cell: AnyCell, ops: Ops<'_>) -> u32 {
        if self.settings.needs_acknowledges && self.machines.parts(&cell).unsynced() > 0 {
            self.note(gaps::unacknowledged_writes());
        }

        let life = self.machines.life_after(&cell, ops);
        self.values.cells.intern(cell, life)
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
    pub(super) fn outcome(&self, Performed { deed, sends, breach }: Performed) -> Outcome {
        let (mut causes, mut transitions) = (Causes::default(), 0);
        if breach.is_some() {
            causes.add(CONTRACT, breach);
        }
        self.show(&deed, &mut |shown, step| {
            self.judge_step(shown, step, &mut causes);
            if shown == Shown::Step {
                transitions |= self.machines.transitions(step, &|name| self.transition(name));
            }
        });
        // A node that has not changed was judged when it became like this.
        if deed.after != deed.before && self.values.cells.life(deed.after).is_running() {
            self.judge_node(self.values.cells.get(deed.after), &mut causes);
        }
        self.store(deed, &sends, causes, transitions)
    }

    /// The transition with this name, as a bit. 0 if the cluster does not list it.
    pub(super) fn transition(&self, label: &str) -> u64 {
        self.settings.transitions.iter().position(|name| *name == label).map_or(0, |place| 1 << place)
    }

    pub(super) fn judge_node(&self, cell: &AnyCell, causes: &mut Causes) {
        for property in numbers(0, self.of_nodes).map(|bit| bit as usize) {
            causes.judge(property, catch(|| self.machines.holds_of_node(property, cell)));
        }
    }

    /// Whether a step has changed nothing, and has emitted only notes.
    pub(super) fn is_quiet(&self, deed: &Deed) -> bool {
        deed.before == deed.after && deed.crashed.is_none() && self.machines.are_notes(deed.performed.all())
    }

    fn store(&self, deed: Deed, sends: &[u32], causes: Causes, transitions: u64) -> Outcome {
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
    pub(super) fn sent_by(&self, from: NodeId, ops: Ops<'_>) -> Vec<u32> {
        self.numbered(&|add| self.machines.sent(from, ops, add))
    }
}

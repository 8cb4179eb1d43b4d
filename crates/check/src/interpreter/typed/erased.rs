//! Implements [`Machines`]: each method restores the types of its arguments, and then calls the host or the user's code.

use std::fmt::Debug;
use std::mem::discriminant;
use std::sync::Arc;

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::History;
use althing::outbox::Op;

use super::concat;
use super::live::Live;
use crate::base::erased::Erased;
use crate::base::signature::Signature;
use crate::declare::erased::{AnyCell, AnyDisk, AnyStep, AnyStimulus, OpList, Ops};
use crate::declare::linearizable::Monitor;
use crate::declare::property::{Condition, InTransit, View};
use crate::declare::typed::Typed;
use crate::faults::cell::Cell;
use crate::faults::crash_point::OpKind;
use crate::faults::time::Window;
use crate::interpreter::machines::{CellParts, Machines, Question, Ran, Sink};
use crate::interpreter::{Interpreter, debug};
use crate::space::behaviour::{Life, Source};
use crate::space::caveat::Caveat;
use crate::space::live::LiveNodes;
use crate::space::messages::Messages;
use crate::space::state::Nodes;
use crate::trace::{self, Effect};

impl<M: Machine, H: History<M>> Machines for Typed<M, H> {
    fn first_start(&self, node: NodeId, ignores_digests: bool) -> Ran {
        let config = &self.configs[node.index()];
        let config = match self.without_digest {
            Some(without_digest) if ignores_digests => without_digest(config),
            Some(_) | None => config.clone(),
        };
        erase(self.host.start(node, config, M::Durable::default()))
    }

    fn restart(&self, cell: &AnyCell) -> Ran {
        let Cell { node, config, disk, .. } = cell.typed::<M>();
        erase(self.host.start(*node, config.clone(), disk.clone()))
    }

    fn boot(&self, cell: &AnyCell) -> Ran {
        let Cell { node, config, disk, .. } = cell.typed::<M>();
        erase(self.host.boot(*node, config.clone(), disk.clone()))
    }

    fn stopped(&self, memory: &AnyCell, disk: Option<&AnyCell>) -> AnyCell {
        let Cell { node, config, machine, .. } = memory.typed::<M>();
        let disk = match disk {
            Some(cell) => cell.typed::<M>().disk.clone(),
            None => M::Durable::default(),
        };
        AnyCell::new(Cell::new(*node, config.clone(), machine.clone(), disk))
    }

    fn acknowledge(&self, cell: &mut AnyCell, event: &AnyStimulus) -> OpList {
        OpList::new(self.make_durable(cell.typed_mut(), event.event()))
    }

    fn hides(&self, cell: &AnyCell, event: &AnyStimulus) -> bool {
        (self.host.tamper.ignores)(&cell.typed::<M>().machine, event.event())
    }

    fn step(&self, cell: &mut AnyCell, event: &AnyStimulus) -> OpList {
        OpList::new(self.host.step(cell.typed_mut(), event.event().clone()))
    }

    fn perform(&self, cell: &mut AnyCell, durable: Ops<'_>, ops: Ops<'_>) -> Option<OpList> {
        Some(OpList::new(self.perform_after(cell.typed_mut(), durable.typed(), ops.typed())?))
    }

    fn perform_until_crash(&self, cell: &mut AnyCell, durable: Ops<'_>, ops: Ops<'_>, kept: usize) -> OpList {
        let cell = cell.typed_mut();
        let seen = self.host.perform(cell, ops.typed());
        let mut seen = concat(durable.typed(), seen.as_deref().unwrap_or(ops.typed::<M>()));
        for write in cell.keep(kept) {
            seen.push(Op::Write(write));
        }
        OpList::new(seen)
    }

    fn tick(&self, cell: &mut AnyCell) {
        cell.typed_mut::<M>().tick();
    }

    fn live(self: Arc<Self>, interpreter: Arc<Interpreter>, nodes: &Nodes) -> Box<dyn LiveNodes> {
        Box::new(Live::new(interpreter, self, nodes))
    }

    fn parts<'a>(&self, cell: &'a AnyCell) -> CellParts<'a> {
        let Cell { machine, disk, behind, synced, clocks, .. } = cell.typed::<M>();
        CellParts { machine, disk, behind, behind_count: behind.len(), synced: *synced, clocks }
    }

    fn recurs(&self, earlier: &AnyCell, mut later: AnyCell) -> bool {
        let earlier = earlier.typed::<M>();
        let later = later.typed_mut::<M>();
        for timer in &earlier.stopped {
            if later.stopped.binary_search(timer).is_err() {
                return false;
            }
        }
        later.stopped.clone_from(&earlier.stopped);
        later == earlier
    }

    fn can_crash(&self, cell: &AnyCell) -> bool {
        for can_crash in &self.can_crash {
            if can_crash(&cell.typed::<M>().machine) {
                return true;
            }
        }
        self.can_crash.is_empty()
    }

    fn has_disk(&self, cell: &AnyCell) -> bool {
        M::has_disk(&cell.typed::<M>().config)
    }

    fn life_after(&self, cell: &AnyCell, ops: Ops<'_>) -> Life {
        self.life(cell.typed(), ops.typed())
    }

    fn armed(&self, cell: &AnyCell, add: Sink<'_>) {
        Self::add_armed(cell.typed(), add);
    }

    fn offer(&self, cell: &AnyCell, source: Source, add: Sink<'_>) {
        self.add_offers(cell.typed(), source, add);
    }

    fn describe(&self, cell: &AnyCell) -> String {
        let machine = &cell.typed::<M>().machine;
        match &self.describe {
            Some(describe) => describe(machine),
            None => debug(machine),
        }
    }

    fn kinds(&self, ops: Ops<'_>) -> Vec<OpKind> {
        let mut kinds = Vec::new();
        for op in ops.typed::<M>() {
            kinds.push(OpKind::of(op));
        }
        kinds
    }

    fn are_equal(&self, ops: Ops<'_>, others: Ops<'_>) -> bool {
        ops.typed::<M>() == others.typed::<M>()
    }

    fn are_notes(&self, ops: Ops<'_>) -> bool {
        self.has_only_notes(ops.typed())
    }

    fn sent(&self, from: NodeId, ops: Ops<'_>, add: Sink<'_>) {
        self.add_messages(from, ops.typed(), add);
    }

    fn timers_in(&self, node: NodeId, ops: Ops<'_>, with_disarmed: bool, add: Sink<'_>) {
        Self::add_timers_in(node, ops.typed(), with_disarmed, add);
    }

    fn misdirected(&self, node: NodeId, ops: Ops<'_>) -> Option<String> {
        self.find_misdirected(node, ops.typed())
    }

    fn broken_contract(&self, after: &AnyCell, ops: Ops<'_>) -> Option<String> {
        self.find_breach(after.typed(), ops.typed())
    }

    fn input(&self, index: usize, node: NodeId) -> AnyStimulus {
        AnyStimulus::new(node, self.inputs[index].clone())
    }

    fn reset(&self, node: NodeId, peer: NodeId) -> Option<AnyStimulus> {
        let input = self.reset?(&self.configs[node.index()], peer);
        Some(AnyStimulus::new::<M>(node, Event::Input(input)))
    }

    fn contents<'a>(&self, event: &'a AnyStimulus) -> &'a dyn Debug {
        match event.event::<M>() {
            Event::Message { message, .. } => message,
            Event::Timer(timer) => timer,
            Event::Input(input) => input,
        }
    }

    fn window(&self, timer: &AnyStimulus) -> Option<Window> {
        let Event::Timer(name) = timer.event::<M>() else { return None };
        self.host.window(timer.node, name)
    }

    fn signature(&self, event: &AnyStimulus) -> Signature {
        Signature::of(event.event::<M>())
    }

    fn spends(&self, event: &AnyStimulus, numbered: usize) -> Option<usize> {
        let event = event.event();
        for (call, (indices, spends)) in self.spends.iter().enumerate() {
            if let Some(budget) = spends(event) {
                // Only the last call can name a later budget. Any other would spend one of the next call by mistake.
                let may_exist = budget < indices.len() || call + 1 == self.spends.len();
                return Some(if may_exist { indices.start.saturating_add(budget) } else { usize::MAX });
            }
        }
        self.spends_named.iter().position(|spends| spends(event)).map(|named| numbered + named)
    }

    fn is_dead(&self, message: &AnyStimulus, receiver: &AnyCell) -> bool {
        self.is_declared_dead(message.event(), &receiver.typed::<M>().machine)
    }

    fn have_same_variant(&self, a: &AnyStimulus, b: &AnyStimulus) -> bool {
        match (a.event::<M>(), b.event::<M>()) {
            (Event::Message { message: a, .. }, Event::Message { message: b, .. }) => {
                discriminant(a) == discriminant(b)
            }
            (Event::Input(a), Event::Input(b)) => discriminant(a) == discriminant(b),
            (Event::Message { .. } | Event::Timer(_) | Event::Input(_), _) => false,
        }
    }

    fn empty_history(&self) -> Erased {
        Erased::new(H::default())
    }

    fn observe(&self, history: &mut Erased, step: &AnyStep<'_>) {
        history.get_mut::<H>().observe(&step.typed());
    }

    fn observe_calls(&self, monitor: &mut Monitor, step: &AnyStep<'_>, note: &dyn Fn(Caveat)) {
        monitor.observe(self, &step.typed(), note);
    }

    fn disk_after(&self, step: &AnyStep<'_>) -> Box<AnyDisk> {
        Box::new(step.typed::<M>().disk_after())
    }

    fn transitions(&self, step: &AnyStep<'_>, bit: &dyn Fn(&str) -> u64) -> u64 {
        self.transitions_of(&step.typed(), bit)
    }

    fn holds_of_step(&self, property: usize, step: &AnyStep<'_>) -> bool {
        let Condition::Step(holds) = &self.conditions[property] else { return true };
        holds(&step.typed())
    }

    fn holds_of_node(&self, property: usize, cell: &AnyCell) -> bool {
        let Condition::Node(holds) = &self.conditions[property] else { return true };
        holds(cell.typed())
    }

    fn holds_of_state(
        &self,
        interpreter: &Interpreter,
        property: usize,
        nodes: &Nodes,
        network: &Messages,
    ) -> bool {
        let view = View::new(&interpreter.values, *nodes, interpreter.stopped(nodes));
        self.judge_state(interpreter, property, view, interpreter.monitor(nodes), InTransit::Set(network))
    }

    fn holds_of_running(&self, interpreter: &Interpreter, property: usize, nodes: &Nodes) -> bool {
        let Condition::Always(holds) = &self.conditions[property] else { return false };
        holds(&View::new(&interpreter.values, *nodes, interpreter.stopped(nodes)).without_stopped())
    }

    fn ask(&self, interpreter: &Interpreter, cells: &[u32], up: NodeSet, question: Question) -> bool {
        let mut running = Vec::new();
        for node in up {
            running.push(&interpreter.values.cells.get(cells[node.index()]).typed::<M>().machine);
        }
        match (question, &self.liveness) {
            (Question::MayBeFirst(node), Some(liveness)) => (liveness.may_be_first)(&running, node),
            (Question::MayBeFirst(_), None) => true,
            (Question::HasReached(goal), _) => self.goal(goal)(&running),
            (Question::HasRecovered(property), _) => {
                matches!(&self.conditions[property], Condition::Recoverable(recovery) if recovery.is_at_goal(&running))
            }
        }
    }

    fn expires(&self, timer: &AnyStimulus, is_first: bool) -> u8 {
        match (&self.liveness, timer.event::<M>()) {
            (Some(liveness), Event::Timer(timer)) => (liveness.expires)(*timer, is_first),
            (_, Event::Timer(_) | Event::Message { .. } | Event::Input(_)) => 1,
        }
    }

    fn is_within(&self, cell: &AnyCell) -> bool {
        match &self.liveness {
            Some(liveness) => (liveness.within)(&cell.typed::<M>().machine),
            None => true,
        }
    }

    fn write_event(&self, event: &AnyStimulus) -> trace::Event {
        self.codecs.event(event.event())
    }

    fn write_effects(&self, ops: Ops<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        for op in ops.typed() {
            effects.push(self.codecs.effect(op));
        }
        effects
    }

    fn read_event(&self, node: NodeId, event: &trace::Event) -> Result<AnyStimulus, String> {
        Ok(AnyStimulus::new(node, self.codecs.read_event(event)?))
    }

    fn rewrite_effect(&self, effect: &Effect) -> Result<Effect, String> {
        self.codecs.rewrite_effect(effect)
    }
}

fn erase<M: Machine>((cell, ops): (Cell<M>, Vec<Op<M>>)) -> Ran {
    (AnyCell::new(cell), OpList::new(ops))
}

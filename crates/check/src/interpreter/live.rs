//! The machines of a [live run](crate::space::live). They have the host and the judges of all other steps, but nothing is
//! remembered, so nothing needs a hash.

use std::hash::BuildHasher;
use std::sync::Arc;
use std::time::{Duration, Instant};

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};
use foldhash::quality::FixedState;

use crate::base::unflushed;
use crate::declare::property::{Condition, InTransit, View};
use crate::faults::cell::{Cell, Stimulus};
use crate::faults::crash_point::OpKind;
use crate::interpreter::Interpreter;
use crate::interpreter::observe::{Observers, Shown};
use crate::space::behaviour::{Life, Source};
use crate::space::live::{LiveNodes, Transit, Tried};
use crate::space::messages::numbers;
use crate::space::state::Nodes;

/// A tester of consistency can take so long that it should see each history only once. But for most invariants, comparing two
/// histories takes longer than judging one. So a run times them now and then, which changes no result.
const TIMED_EVERY: usize = 128;
const SLOW_INVARIANTS: Duration = Duration::from_micros(20);

pub(super) struct Live<M: Machine, H: History<M>> {
    interpreter: Arc<Interpreter<M, H>>,
    cells: Vec<Cell<M>>,
    observers: Observers<H>,
    /// The history when the invariants of states were last judged, if some that read only the history are slow.
    judged: Option<H>,
    judgements: usize,
    attempt: Attempt<M>,
}

/// The step that was tried last. The fields mean what those of a [`Deed`](crate::declare::values::Deed) do.
struct Attempt<M: Machine> {
    after: Cell<M>,
    performed: Vec<Op<M>>,
    seen: Option<Vec<Op<M>>>,
    changes_cell: bool,
    outbox: Outbox<M>,
}

impl<M: Machine, H: History<M>> Live<M, H> {
    pub(super) fn new(interpreter: Arc<Interpreter<M, H>>, nodes: &Nodes) -> Self {
        let values = &interpreter.values;
        let numbers = &nodes.cells[..values.nodes()];
        let cells: Vec<_> = numbers.iter().map(|cell| values.cells.get(*cell).clone()).collect();
        let observers = values.histories.get(nodes.history).clone();
        let attempt = Attempt::new(&cells[0]);
        Self { cells, judged: None, judgements: 0, observers, attempt, interpreter }
    }

    fn is_true(&self, property: usize, (history, monitor): &Observers<H>, network: &Transit) -> bool {
        let view = View::of_running(&self.cells, history);
        self.interpreter.judge_state(property, view, monitor, InTransit::List(network))
    }
}

impl<M: Machine> Attempt<M> {
    fn new(cell: &Cell<M>) -> Self {
        Self {
            after: cell.clone(),
            performed: Vec::new(),
            seen: None,
            changes_cell: false,
            outbox: Outbox::new(),
        }
    }

    fn run<H: History<M>>(&mut self, interpreter: &Interpreter<M, H>, before: &Cell<M>, event: &Event<M>) {
        let host = &interpreter.cluster.host;
        let cell = &mut self.after;
        copy(before, cell);
        let mut durable = Vec::new();
        if !cell.behind.is_empty() {
            durable.extend(host.acknowledge(cell, event).into_iter().map(Op::Write));
        }
        self.performed =
            host.step_in(cell, event.clone(), &mut self.outbox, std::mem::take(&mut self.performed));
        self.seen = interpreter.perform_after(cell, durable, &self.performed);
        self.changes_cell = cell != before;
    }

    fn step<'a>(&'a self, before: &'a Cell<M>, event: &'a Event<M>) -> Step<'a, M> {
        Step {
            node: before.node,
            cause: Cause::Event(event),
            before: &before.machine,
            disk: &before.disk,
            performed: self.seen.as_ref().unwrap_or(&self.performed),
            after: &self.after.machine,
            crashed: false,
        }
    }
}

impl<M: Machine, H: History<M>> LiveNodes for Live<M, H> {
    fn offer(&self, node: NodeId, source: Source, stimuli: &mut Vec<u32>) {
        self.interpreter.offer(&self.cells[node.index()], source, stimuli);
    }

    fn armed(&self, node: NodeId, stimuli: &mut Vec<u32>) {
        stimuli.extend(self.interpreter.timers(node, self.cells[node.index()].timers.iter().copied()));
    }

    fn may_wait(&self, node: NodeId) -> (bool, bool) {
        let cell = &self.cells[node.index()];
        (self.interpreter.cluster.host.overdue(cell).next().is_some(), !cell.behind.is_empty())
    }

    fn try_step(&mut self, stimulus: u32, invariants: u64) -> Tried {
        let interpreter = &*self.interpreter;
        let Stimulus { node, event } = interpreter.values.stimuli.get(stimulus);
        let before = &self.cells[node.index()];
        self.attempt.run(interpreter, before, event);
        let Attempt { ref after, ref performed, changes_cell, .. } = self.attempt;
        let is_quiet = !changes_cell && interpreter.are_notes(performed);
        let step = self.attempt.step(before, event);
        let holds = |index: u32| match &interpreter.cluster.properties[index as usize].condition {
            Condition::Step(holds) => holds(&step),
            Condition::Node(holds) => !changes_cell || holds(after),
            Condition::Contract => is_quiet || interpreter.broken_contract(after, performed).is_none(),
            _ => true,
        };
        let is_wrong = !numbers(0, invariants).all(holds);
        Tried {
            changes_cell,
            is_quiet: is_quiet && !is_wrong,
            is_wrong,
            traces: performed.iter().filter(|op| OpKind::of(op).leaves_trace()).count(),
            life: interpreter.life_after(after, performed),
        }
    }

    fn repeats(&self, stimulus: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(stimulus);
        let before = &self.cells[node.index()];
        let mut again = Attempt::new(before);
        unflushed::take();
        again.run(&self.interpreter, before, event);
        self.interpreter.note_unflushed();
        again.after == self.attempt.after && again.performed == self.attempt.performed
    }

    fn sends(&self, messages: &mut Vec<u32>) {
        messages.extend(self.interpreter.messages_in(self.attempt.after.node, &self.attempt.performed));
    }

    fn commit(&mut self, stimulus: u32, only_for_history: bool) -> Option<u64> {
        let interpreter = &*self.interpreter;
        let Stimulus { node, event } = interpreter.values.stimuli.get(stimulus);
        let cell = &mut self.cells[node.index()];
        let step = self.attempt.step(cell, event);
        let may_be_ignored = interpreter.cluster.specification.is_some()
            && matches!(event, Event::Input(_))
            && interpreter.are_notes(&self.attempt.performed);
        let earlier = may_be_ignored.then(|| self.observers.1.clone());
        let compared = only_for_history.then(|| self.observers.clone());
        interpreter.observe_step(Shown::Step, &step, &mut self.observers);
        if let Some(earlier) = earlier.filter(|earlier| *earlier != self.observers.1) {
            interpreter.settle_call([cell, &self.attempt.after], true, &earlier, &mut self.observers.1);
        }
        if compared.is_some_and(|it| it == self.observers) {
            return None;
        }
        let transition = interpreter.transition_of(&step);
        if self.attempt.changes_cell {
            std::mem::swap(cell, &mut self.attempt.after);
        }
        Some(transition)
    }

    fn tick(&mut self, nodes: NodeSet) -> NodeSet {
        nodes.iter().filter(|node| self.cells[node.index()].tick()).collect()
    }

    fn hold(&mut self, invariants: u64, network: &Transit) -> bool {
        let hold = |this: &Self, bits| {
            numbers(0, bits).all(|it| this.is_true(it as usize, &this.observers, network))
        };
        self.judgements += 1;
        if self.judged.is_none() && self.judgements % TIMED_EVERY != TIMED_EVERY / 8 {
            return hold(self, invariants);
        }
        let of_history = invariants & self.interpreter.of_history();
        let mut has_held = true;
        if self.judged.as_ref() != Some(&self.observers.0) {
            let start = Instant::now();
            has_held = hold(self, of_history);
            self.judged = (start.elapsed() > SLOW_INVARIANTS).then(|| self.observers.0.clone());
        }
        has_held && hold(self, invariants & !of_history)
    }

    fn true_after(&self, deeds: &[u32], properties: u64, network: &Transit) -> u64 {
        let mut later = None;
        for deed in deeds {
            let observers = later.get_or_insert_with(|| self.observers.clone());
            self.interpreter.show_to(self.interpreter.values.deed(*deed), observers);
        }
        let observers = later.as_ref().unwrap_or(&self.observers);
        let indices =
            numbers(0, properties).filter(|index| self.is_true(*index as usize, observers, network));
        indices.fold(0, |bits, index| bits | 1 << index)
    }

    fn is_dead(&self, message: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(message);
        self.interpreter.is_declared_dead(event, &self.cells[node.index()].machine)
    }

    fn number_cell(&self, node: NodeId, life: Life) -> u32 {
        self.interpreter.values.cells.intern(self.cells[node.index()].clone(), life)
    }

    fn number_history(&self) -> u32 {
        self.interpreter.values.histories.intern(self.observers.clone())
    }

    fn load_cell(&mut self, cell: u32) {
        let cell = self.interpreter.values.cells.get(cell);
        copy(cell, &mut self.cells[cell.node.index()]);
    }

    fn load_history(&mut self, history: u32) {
        self.observers.clone_from(self.interpreter.values.histories.get(history));
    }

    fn observe(&mut self, deed: u32, compares: bool) -> bool {
        let before = compares.then(|| self.observers.clone());
        self.interpreter.show_to(self.interpreter.values.deed(deed), &mut self.observers);
        before.is_none_or(|it| it != self.observers)
    }

    fn fingerprint(&self) -> u64 {
        FixedState::default().hash_one((&self.cells, &self.observers))
    }
}

/// A derived `clone_from` would allocate each list again.
fn copy<M: Machine>(source: &Cell<M>, cell: &mut Cell<M>) {
    let Cell { node, config, machine, disk, behind, synced, timers, stopped, clocks } = source;
    cell.node = *node;
    cell.config.clone_from(config);
    cell.machine.clone_from(machine);
    cell.disk.clone_from(disk);
    cell.behind.clone_from(behind);
    cell.synced = *synced;
    cell.timers.clone_from(timers);
    cell.stopped.clone_from(stopped);
    cell.clocks.clone_from(clocks);
}

//! The machines of a [live run](crate::space::live). A live run uses the same host and properties as a search. It steps
//! its machines in place and does not cache the steps, so it need not hash them.

use std::sync::Arc;

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};

use crate::base::erased::hash_of;
use crate::base::unflushed;
use crate::declare::erased::AnyCell;
use crate::declare::property::{Condition, InTransit, Stopped, View};
use crate::declare::typed::Typed;
use crate::declare::values::Observers;
use crate::faults::cell::{Cell, Stimulus};
use crate::faults::crash_point::OpKind;
use crate::interpreter::Interpreter;
use crate::interpreter::observe::Unanswered;
use crate::interpreter::states::StateJudge;
use crate::space::behaviour::{Life, Source};
use crate::space::live::{LiveNodes, Transit, Tried};
use crate::space::messages::numbers;
use crate::space::state::Nodes;

pub(super) struct Live<M: Machine, H: History<M>> {
    interpreter: Arc<Interpreter>,
    typed: Arc<Typed<M, H>>,
    cells: Vec<Cell<M>>,
    stopped: Stopped,
    observers: Observers,
    judge: StateJudge,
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
    pub(super) fn new(interpreter: Arc<Interpreter>, typed: Arc<Typed<M, H>>, nodes: &Nodes) -> Self {
        let values = &interpreter.values;
        let mut cells = Vec::new();
        for cell in &nodes.cells[..values.nodes()] {
            cells.push(values.cells.get(*cell).typed::<M>().clone());
        }
        let observers = values.histories.get(nodes.history).clone();
        let attempt = Attempt::new(&cells[0]);
        let stopped = interpreter.stopped(nodes);
        Self { cells, stopped, judge: StateJudge::default(), observers, attempt, interpreter, typed }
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

    fn run<H: History<M>>(&mut self, typed: &Typed<M, H>, before: &Cell<M>, event: &Event<M>) {
        let cell = &mut self.after;
        copy(before, cell);
        let durable = typed.make_durable(cell, event);
        self.performed =
            typed.host.step_in(cell, event.clone(), &mut self.outbox, std::mem::take(&mut self.performed));
        self.seen = typed.perform_after(cell, &durable, &self.performed);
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
        self.interpreter
            .add_numbered(stimuli, &|add| self.typed.add_offers(&self.cells[node.index()], source, add));
    }

    fn armed(&self, node: NodeId, stimuli: &mut Vec<u32>) {
        self.interpreter
            .add_numbered(stimuli, &|add| Typed::<M, H>::add_armed(&self.cells[node.index()], add));
    }

    fn may_wait(&self, node: NodeId) -> (bool, bool) {
        let cell = &self.cells[node.index()];
        let mut is_overdue = false;
        for place in 0..cell.clocks.len() {
            is_overdue |= self.typed.offers_timer(cell, place, Source::Overdue);
        }
        (is_overdue, !cell.behind.is_empty())
    }

    fn try_step(&mut self, stimulus: u32, invariants: u64) -> Tried {
        let typed = &*self.typed;
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(stimulus).typed();
        let before = &self.cells[node.index()];
        self.attempt.run(typed, before, event);
        let Attempt { ref after, ref performed, changes_cell, .. } = self.attempt;
        let is_quiet = !changes_cell && typed.has_only_notes(performed);
        let step = self.attempt.step(before, event);
        let mut is_wrong = false;
        for index in numbers(0, invariants) {
            is_wrong = match &typed.conditions[index as usize] {
                Condition::Step(holds) => !holds(&step),
                Condition::Node(holds) => changes_cell && !holds(after),
                Condition::Contract => !is_quiet && typed.find_breach(after, performed).is_some(),
                _ => false,
            };
            if is_wrong {
                break;
            }
        }
        let mut traces = 0;
        for op in performed {
            traces += usize::from(OpKind::of(op).leaves_trace());
        }
        Tried {
            changes_cell,
            is_quiet: is_quiet && !is_wrong,
            is_wrong,
            traces,
            life: typed.life(after, performed),
        }
    }

    fn repeats(&self, stimulus: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(stimulus).typed();
        let before = &self.cells[node.index()];
        let mut again = Attempt::new(before);
        unflushed::take();
        again.run(&self.typed, before, event);
        self.interpreter.note_unflushed();
        again.after == self.attempt.after && again.performed == self.attempt.performed
    }

    fn history_ignores(&self, stimulus: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(stimulus).typed();
        let before = self.observers.history.get::<H>();

        let mut after = before.clone();
        after.observe(&self.attempt.step(&self.cells[node.index()], event));
        after == *before
    }

    fn ignores(&self, message: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(message).typed();
        let before = &self.cells[node.index()];

        let mut attempt = Attempt::new(before);
        attempt.run(&self.typed, before, event);
        !attempt.changes_cell && self.typed.has_only_notes(&attempt.performed)
    }

    fn sends(&self, messages: &mut Vec<u32>) {
        let Attempt { after, performed, .. } = &self.attempt;
        self.interpreter.add_numbered(messages, &|add| self.typed.add_messages(after.node, performed, add));
    }

    fn commit(&mut self, stimulus: u32, only_for_history: bool) -> Option<u64> {
        let interpreter = &*self.interpreter;
        let Stimulus { node, event } = interpreter.values.stimuli.get(stimulus).typed();
        let cell = &mut self.cells[node.index()];
        let step = self.attempt.step(cell, event);
        let may_be_ignored = self.typed.specification.is_some()
            && matches!(event, Event::Input(_))
            && self.typed.has_only_notes(&self.attempt.performed);
        let earlier = if may_be_ignored { Some(self.observers.monitor.clone()) } else { None };
        let compared = if only_for_history { Some(self.observers.clone()) } else { None };
        self.observers.history.get_mut::<H>().observe(&step);
        self.observers.monitor.observe(&self.typed, &step, &|caveat| interpreter.note(caveat));
        if let Some(earlier) = earlier
            && earlier != self.observers.monitor
        {
            let Attempt { ref after, changes_cell, .. } = self.attempt;
            let step = Unanswered { node: *node, cells: [cell, after], changes_cell, has_event: true };
            interpreter.settle_call(&step, &earlier, &mut self.observers.monitor);
        }
        if compared.as_ref() == Some(&self.observers) {
            return None;
        }
        let transition = self.typed.transitions_of(&step, &|name| interpreter.transition(name));
        if self.attempt.changes_cell {
            std::mem::swap(cell, &mut self.attempt.after);
        }
        Some(transition)
    }

    fn commit_unobserved(&mut self, armed: &mut Vec<u32>) {
        let Attempt { after, performed, .. } = &mut self.attempt;
        let node = after.node;
        self.interpreter
            .add_numbered(armed, &|add| Typed::<M, H>::add_timers_in(node, performed, false, add));
        std::mem::swap(&mut self.cells[node.index()], after);
    }

    fn tick(&mut self, nodes: NodeSet) -> NodeSet {
        let mut changed = NodeSet::EMPTY;
        for node in nodes {
            if self.cells[node.index()].tick() {
                changed = changed.with(node);
            }
        }
        changed
    }

    fn hold(&mut self, invariants: u64, network: &Transit) -> bool {
        let Self { interpreter, typed, cells, stopped, observers, judge, .. } = self;
        let history = observers.history.get();
        judge.all_hold(interpreter, invariants, &observers.history, &|property| {
            let view = View::of_running(cells, history, *stopped);
            typed.judge_state(interpreter, property, view, &observers.monitor, InTransit::List(network))
        })
    }

    fn true_after(&self, deeds: &[u32], properties: u64, network: &Transit) -> u64 {
        self.interpreter.true_after(&self.observers, deeds, properties, &|property, observers| {
            let view = View::of_running(&self.cells, observers.history.get(), self.stopped);
            self.typed.judge_state(
                &self.interpreter,
                property,
                view,
                &observers.monitor,
                InTransit::List(network),
            )
        })
    }

    fn has_reached(&self, goal: usize, up: NodeSet) -> bool {
        let mut running = Vec::new();
        for node in up {
            running.push(&self.cells[node.index()].machine);
        }
        self.typed.goal(goal)(&running)
    }

    fn is_dead(&self, message: u32) -> bool {
        let Stimulus { node, event } = self.interpreter.values.stimuli.get(message).typed();
        !self.interpreter.ignores_digests
            && self.typed.is_declared_dead(event, &self.cells[node.index()].machine)
    }

    fn number_cell(&self, node: NodeId, life: Life) -> u32 {
        self.interpreter.values.cells.intern(AnyCell::new(self.cells[node.index()].clone()), life)
    }

    fn number_history(&self) -> u32 {
        self.interpreter.values.histories.intern(self.observers.clone())
    }

    fn load_cell(&mut self, cell: u32) {
        let life = self.interpreter.values.cells.life(cell);
        let cell: &Cell<M> = self.interpreter.values.cells.get(cell).typed();
        self.stopped.set(cell.node, life);
        copy(cell, &mut self.cells[cell.node.index()]);
    }

    fn load_history(&mut self, history: u32) {
        self.observers.clone_from(self.interpreter.values.histories.get(history));
    }

    fn observe(&mut self, deed: u32, compares: bool) -> bool {
        self.interpreter.observe_live(deed, &mut self.observers, compares)
    }

    fn fingerprint(&self) -> u64 {
        let mut hashes = Vec::new();
        for cell in &self.cells {
            hashes.push(hash_of(cell));
        }
        self.observers.fingerprint(&hashes)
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

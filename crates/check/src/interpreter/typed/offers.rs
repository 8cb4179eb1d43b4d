//! What can happen to a node besides messages.

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::History;
use althing::outbox::Op;

use crate::declare::erased::AnyStimulus;
use crate::declare::typed::Typed;
use crate::faults::cell::Cell;
use crate::interpreter::machines::Sink;
use crate::space::behaviour::Source;

impl<M: Machine, H: History<M>> Typed<M, H> {
    /// Adds the stimuli from one source.
    pub(super) fn add_offers(&self, cell: &Cell<M>, source: Source, add: Sink<'_>) {
        let mut add = |event| add(AnyStimulus::new::<M>(cell.node, event));
        match source {
            Source::Timer | Source::EarlyTimer | Source::Overdue => {
                for place in 0..cell.timers.len() {
                    if self.offers_timer(cell, place, source) {
                        add(Event::Timer(cell.timers[place]));
                    }
                }
            }
            Source::Late => {
                for timer in &cell.stopped {
                    if self.host.is_late_expiry(cell, timer) && self.allows(cell, &Event::Timer(*timer)) {
                        add(Event::Timer(*timer));
                    }
                }
            }
            Source::Input => {
                for input in &self.inputs {
                    if self.allows(cell, input) {
                        add(input.clone());
                    }
                }
            }
            Source::Choice => {
                for input in self.choices_of(cell) {
                    add(Event::Input(input));
                }
            }
            Source::Due => {
                if let Some(input) = self.host.due(cell) {
                    add(Event::Input(input));
                }
            }
        }
    }

    pub(super) fn add_armed(cell: &Cell<M>, add: Sink<'_>) {
        for timer in &cell.timers {
            add(AnyStimulus::new::<M>(cell.node, Event::Timer(*timer)));
        }
    }

    /// Adds the timers that these operations arm and, if that is asked for, those that they disarm.
    pub(super) fn add_timers_in(node: NodeId, ops: &[Op<M>], with_disarmed: bool, add: Sink<'_>) {
        for op in ops {
            if let (Op::Arm(timer), _) | (Op::Disarm(timer), true) = (op, with_disarmed) {
                add(AnyStimulus::new::<M>(node, Event::Timer(*timer)));
            }
        }
    }

    /// Whether this source offers the timer with this index in `cell.timers`.
    pub(super) fn offers_timer(&self, cell: &Cell<M>, place: usize, source: Source) -> bool {
        let timer = cell.timers[place];
        let Some(window) = self.host.window(cell.node, &timer) else {
            return source == Source::Timer && self.allows(cell, &Event::Timer(timer));
        };
        let clock = cell.clocks[place];
        if source == Source::Overdue {
            return window.is_due(clock);
        }
        let is_open = window.is_open(clock) && (source == Source::Timer || window.has_just_opened(clock));
        // The environment cannot hold back a timer with a deadline.
        is_open && (window.has_deadline() || self.allows(cell, &Event::Timer(timer)))
    }

    pub(super) fn choices_of(&self, cell: &Cell<M>) -> Vec<M::Input> {
        self.choices.iter().flat_map(|choices| choices(&cell.machine)).collect()
    }

    fn allows(&self, cell: &Cell<M>, event: &Event<M>) -> bool {
        match &self.environment {
            Some(allows) => allows(&cell.machine, event),
            None => true,
        }
    }
}

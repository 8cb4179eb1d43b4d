//! What can happen to a node besides messages.

use althing::machine::{Event, Machine};
use althing::observe::History;

use crate::faults::cell::{Cell, Stimulus};
use crate::interpreter::Interpreter;
use crate::space::behaviour::{Offers, Source};

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn all_offers(&self, cell: &Cell<M>) -> Offers {
        let mut offers = Offers::default();
        let mut due = Vec::new();
        // Searches on disk rely on the order in which stimuli get their numbers.
        self.offer(cell, Source::Timer, &mut offers.events);
        self.offer(cell, Source::Input, &mut offers.events);
        self.offer(cell, Source::Late, &mut offers.late);
        self.offer(cell, Source::Choice, &mut offers.choices);
        self.offer(cell, Source::Due, &mut due);
        self.offer(cell, Source::Overdue, &mut offers.overdue);
        Offers { due: due.pop(), ..offers }
    }

    /// Adds the stimuli from one source.
    pub(super) fn offer(&self, cell: &Cell<M>, source: Source, stimuli: &mut Vec<u32>) {
        let host = &self.cluster.host;
        let allows = |event: &Event<M>| (self.cluster.environment)(&cell.machine, event);
        let add: &mut dyn FnMut(Event<M>) =
            &mut |event| stimuli.push(self.values.stimuli.intern(Stimulus { node: cell.node, event }));
        match source {
            Source::Timer | Source::EarlyTimer => {
                let is_wanted = |timer| source == Source::Timer || host.just_open(cell).any(|it| it == timer);
                for (timer, has_deadline) in host.open(cell).filter(|(timer, _)| is_wanted(*timer)) {
                    if has_deadline || allows(&Event::Timer(timer)) {
                        add(Event::Timer(timer));
                    }
                }
            }
            Source::Input => self.inputs.iter().filter(|input| allows(input)).cloned().for_each(add),
            Source::Choice => self.choices(cell).into_iter().map(Event::Input).for_each(add),
            Source::Due => host.due(cell).into_iter().map(Event::Input).for_each(add),
            Source::Late => host.late(cell).map(Event::Timer).filter(allows).for_each(add),
            Source::Overdue => host.overdue(cell).map(Event::Timer).for_each(add),
        }
    }
}

//! How timers behave once faults have ended, and how stories describe them.

use crate::declare::erased::{AnyStimulus, OpList};
use crate::declare::values::Deed;
use crate::faults::time::Window;
use crate::interpreter::{Interpreter, debug};
use crate::space::behaviour::{CalmCell, CalmTimer};
use crate::space::caveat::{Caveat, CaveatKind};

impl Interpreter {
    pub(super) fn compute_calm(&self, cell: u32) -> CalmCell {
        let cell = self.values.cells.get(cell);
        if !self.has_liveness {
            return CalmCell { timers: Vec::new(), is_within: true };
        }
        let mut timers = Vec::new();
        for (place, stimulus) in self.numbered(&|add| self.machines.armed(cell, add)).into_iter().enumerate()
        {
            let armed = self.values.stimuli.get(stimulus);
            let ticks = [true, false].map(|is_first| self.machines.expires(armed, is_first));
            let mut timer = CalmTimer { stimulus, ticks, clock: 0, is_open: true, is_punctual: true };
            if let Some(window) = self.machines.window(armed) {
                timer.clock = self.machines.parts(cell).clocks[place];
                timer.is_open = window.is_open(timer.clock);
                timer.is_punctual = self.settings.has_expires && window.leaves_open(ticks);
                if timer.is_punctual {
                    self.note(Caveat::new(CaveatKind::ChosenExpiries,
                        "once faults have ended, Liveness::expires chooses when some timers expire within their \
                         windows; other moments were not explored",
                    ));
                } else {
                    // Messages are faster than timers, so no timer expires in the tick that arms it, unless it must.
                    timer.ticks = [u8::from(window.is_open(window.clock())); 2];
                }
            }
            timers.push(timer);
        }
        CalmCell { timers, is_within: self.machines.is_within(cell) }
    }

    /// The name and the window of each timer that expires in a deed, or that it starts or stops.
    pub(super) fn windows_in(&self, deed: &Deed) -> Vec<(String, Window)> {
        let node = self.values.cells.get(deed.before).node;
        let mut windows = Vec::new();
        let mut add = |timer: &AnyStimulus| {
            windows.extend(
                self.machines.window(timer).map(|window| (debug(self.machines.contents(timer)), window)),
            );
        };
        if let Some(stimulus) = deed.stimulus {
            add(self.values.stimuli.get(stimulus));
        }
        let restart = deed.crashed.as_deref().map(|crash| &crash.restart);
        for ops in [&deed.performed].into_iter().chain(restart).map(OpList::all) {
            self.machines.timers_in(node, ops, true, &mut |timer| add(&timer));
        }
        windows
    }

    pub(super) fn is_with_deadline(&self, stimulus: &AnyStimulus) -> bool {
        self.machines.window(stimulus).is_some_and(Window::has_deadline)
    }
}

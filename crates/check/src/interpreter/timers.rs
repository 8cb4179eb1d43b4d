//! How timers behave once faults have ended, and how stories describe them.

use althing::machine::{Event, Machine};
use althing::observe::History;
use althing::outbox::Op;

use crate::declare::values::Deed;
use crate::faults::time::Window;
use crate::interpreter::Interpreter;
use crate::space::behaviour::{CalmCell, CalmTimer};

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn compute_calm(&self, cell: u32) -> CalmCell {
        let cell = self.values.cells.get(cell);
        let Some(liveness) = &self.cluster.liveness else {
            return CalmCell { timers: Vec::new(), is_within: true };
        };
        let mut timers = Vec::new();
        for (place, stimulus) in self.timers(cell.node, cell.timers.iter().copied()).into_iter().enumerate() {
            let ticks = [true, false].map(|is_first| (liveness.expires)(cell.timers[place], is_first));
            let mut timer = CalmTimer { stimulus, ticks, is_open: true, is_punctual: true };
            if let Some(window) = self.cluster.host.window(cell.node, &cell.timers[place]) {
                timer.is_open = window.is_open(cell.clocks[place]);
                // `expires` only adds what a window leaves open: a limit for a timer without a deadline, and luck.
                timer.is_punctual =
                    self.settings.has_expires && (!window.has_deadline() || ticks[0] != ticks[1]);
                if timer.is_punctual {
                    self.note(
                        "once faults have ended, Liveness::expires chooses when some timers expire within their \
                         windows; other moments were not explored",
                    );
                } else {
                    // Messages are faster than timers, so no timer expires in the tick that arms it, unless it must.
                    timer.ticks = [u8::from(window.is_open(window.clock())); 2];
                }
            }
            timers.push(timer);
        }
        CalmCell { timers, is_within: (liveness.within)(&cell.machine) }
    }

    /// The name and the window of each timer that expires in a deed, or that it starts or stops.
    pub(super) fn windows_in(&self, deed: &Deed<M>) -> Vec<(String, Window)> {
        let node = self.values.cells.get(deed.before).node;
        let mut windows = Vec::new();
        let mut add = |timer| {
            windows.extend(self.cluster.host.window(node, timer).map(|it| (format!("{timer:?}"), it)))
        };
        if let Some(Event::Timer(timer)) = deed.stimulus.map(|it| &self.values.stimuli.get(it).event) {
            add(timer);
        }
        for op in deed.performed.iter().chain(deed.crashed.iter().flat_map(|crashed| &crashed.1)) {
            if let Op::Arm(timer) | Op::Disarm(timer) = op {
                add(timer);
            }
        }
        windows
    }
}

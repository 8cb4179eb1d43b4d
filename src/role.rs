//! The functions that the code of [`roles`](crate::roles) calls. `Whole` is the enum, and `Part` is one of its machines.

use crate::machine::{Durable, Event, Machine, WriteOf};
use crate::outbox::{Op, Outbox};

/// The variant of a role, for its writes, timers and outputs.
type Variant<Part, Whole> = (
    fn(WriteOf<Part>) -> WriteOf<Whole>,
    fn(<Part as Machine>::Timer) -> <Whole as Machine>::Timer,
    fn(<Part as Machine>::Output) -> <Whole as Machine>::Output,
);

/// Runs a step or a start of a role, and passes on its effects.
pub fn run<Part: Machine, Whole: Machine<Message = Part::Message>, T>(
    out: &mut Outbox<Whole>,
    (write, timer, output): Variant<Part, Whole>,
    step: impl FnOnce(&mut Outbox<Part>) -> T,
) -> T {
    let mut inner = Outbox::new();
    let result = step(&mut inner);
    for op in inner.drain() {
        out.relay(match op {
            Op::Write(it) => Op::Write(write(it)),
            Op::Sync => Op::Sync,
            Op::Send { to, message } => Op::Send { to, message },
            Op::Arm(it) => Op::Arm(timer(it)),
            Op::Disarm(it) => Op::Disarm(timer(it)),
            Op::Output(it) => Op::Output(output(it)),
        });
    }
    result
}

/// The event as a role sees it. `None` for a timer or an input of another role.
pub fn event<Part: Machine, Whole: Machine<Message = Part::Message>>(
    event: Event<Whole>,
    timer: fn(Whole::Timer) -> Option<Part::Timer>,
    input: fn(Whole::Input) -> Option<Part::Input>,
) -> Option<Event<Part>> {
    match event {
        Event::Message { from, message } => Some(Event::Message { from, message }),
        Event::Timer(it) => timer(it).map(Event::Timer),
        Event::Input(it) => input(it).map(Event::Input),
    }
}

/// The disk of a role as that of the enum. Empty disks of all roles are equal.
pub fn disk<Part: Durable, Whole: Durable>(disk: Part, variant: fn(Part) -> Whole) -> Whole {
    if disk == Part::default() { Whole::default() } else { variant(disk) }
}

//! Tests that incorrect wirings panic. `tests/check/part.rs` tests that both checkers report a shared timer variant.

use std::marker::PhantomData;

use althing::machine::Value;
use althing::part::{self, Part, Wiring};
use althing::{Event, Machine, Op, Outbox};

/// Arms the timer that its input names.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Alarm<T>(PhantomData<T>);

impl<T: Value + Copy + Ord> Machine for Alarm<T> {
    type Config = ();
    type Durable = ();
    type Input = T;
    type Message = ();
    type Timer = T;
    type Output = ();

    fn restart((): (), (): (), _: &mut Outbox<Self>) -> Self {
        Self(PhantomData)
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(timer) = event {
            out.arm(timer);
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Alarms {
    first: Part<Alarm<u8>>,
    second: Part<Alarm<u8>>,
    third: Part<Alarm<()>>,
    /// It never arms a timer.
    silent: Part<Alarm<()>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Timer {
    First(u8),
    Second(u8),
    Third,
}

const FIRST: Wiring<Alarms, Alarm<u8>> = Wiring {
    part: |alarms| &mut alarms.first,
    write: |()| (),
    timer: Timer::First,
    send: |_, _, (), _| {},
    output: |_, (), _| {},
};
const SECOND: Wiring<Alarms, Alarm<u8>> =
    Wiring { part: |alarms| &mut alarms.second, timer: Timer::Second, ..FIRST };
const THIRD: Wiring<Alarms, Alarm<()>> = Wiring {
    part: |alarms| &mut alarms.third,
    write: |()| (),
    timer: |()| Timer::Third,
    send: |_, _, (), _| {},
    output: |_, (), _| {},
};
const SILENT: Wiring<Alarms, Alarm<()>> =
    Wiring { part: |alarms| &mut alarms.silent, timer: |()| unreachable!("it arms no timer"), ..THIRD };

/// The tests start it and step its parts themselves, with the wirings that they choose.
impl Machine for Alarms {
    type Config = ();
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = Timer;
    type Output = ();

    fn restart((): (), (): (), _: &mut Outbox<Self>) -> Self {
        start(&SECOND, &THIRD)
    }

    fn durable(&self) {}

    fn step(&mut self, _: Event<Self>, _: &mut Outbox<Self>) {}
}

fn start(second: &'static Wiring<Alarms, Alarm<u8>>, third: &'static Wiring<Alarms, Alarm<()>>) -> Alarms {
    part::begin(&mut Outbox::new(), |parts| Alarms {
        first: parts.restart(&FIRST, (), ()),
        second: parts.restart(second, (), ()),
        third: parts.restart(third, (), ()),
        silent: parts.restart(&SILENT, (), ()),
    })
}

#[test]
fn parts_can_arm_equal_timers_and_a_part_without_timers_needs_no_variant() {
    let mut out = Outbox::new();
    let mut alarms = Alarms::restart((), (), &mut out);

    FIRST.step(&mut alarms, Event::Input(7), &mut out);
    SECOND.step(&mut alarms, Event::Input(7), &mut out);
    THIRD.step(&mut alarms, Event::Input(()), &mut out);
    assert!(out.drain().eq([Timer::First(7), Timer::Second(7), Timer::Third].map(Op::Arm)));
}

#[test]
#[should_panic(expected = "two parts share the timer variant of First(7)")]
fn a_shared_variant_is_refused_even_if_only_one_part_arms_a_timer() {
    const WRONG: Wiring<Alarms, Alarm<u8>> = Wiring { timer: Timer::First, ..SECOND };

    FIRST.step(&mut start(&WRONG, &THIRD), Event::Input(7), &mut Outbox::new());
}

#[test]
#[should_panic(expected = "two parts share the timer variant of Third")]
fn a_variant_that_two_types_of_timer_share_is_refused() {
    const WRONG: Wiring<Alarms, Alarm<u8>> = Wiring { timer: |_| Timer::Third, ..SECOND };
    let mut alarms = start(&WRONG, &THIRD);

    THIRD.step(&mut alarms, Event::Input(()), &mut Outbox::new());
    WRONG.step(&mut alarms, Event::Input(7), &mut Outbox::new());
}

#[test]
#[should_panic(expected = "two wirings lead to the same `Part<")]
fn a_wiring_that_leads_to_another_part_is_refused() {
    const WRONG: Wiring<Alarms, Alarm<u8>> = Wiring { timer: Timer::Second, ..FIRST };

    start(&WRONG, &THIRD);
}

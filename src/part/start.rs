//! The start of a machine that has parts.

use alloc::vec::Vec;

use crate::machine::Machine;
use crate::outbox::Outbox;
use crate::part::timer_check::{Sibling, Siblings};
use crate::part::wiring::{Part, Wiring};

/// Starts a machine that has parts. Call it in [`Machine::restart`], and let `build` create each part with [`Parts::restart`].
///
/// Once the machine is complete, `begin` passes on the first effects of its parts, in the order of their creation.
/// [The module's example](crate::part) has a complete machine.
///
/// ```
/// # use althing::{Machine, Outbox, part::{self, Part, Wiring}};
/// fn start<Outer: Machine, M: Machine<Config = (), Durable = ()>>(
///     wiring: &'static Wiring<Outer, M>,
///     outer: fn(Part<M>) -> Outer,
///     out: &mut Outbox<Outer>,
/// ) -> Outer {
///     part::begin(out, |parts| outer(parts.restart(wiring, (), ())))
/// }
/// ```
///
/// There is no other way to create a part, so a machine that forgets `begin` does not compile:
///
/// ```compile_fail,E0624
/// # use althing::{Machine, part::Part};
/// fn start<Outer: Machine, M: Machine<Config = (), Durable = ()>>(outer: fn(Part<M>) -> Outer) -> Outer {
///     outer(Part::restart((), ())) // error: this function is private
/// }
/// ```
///
/// # Panics
/// If two wirings lead to the same part, or if two parts that arm timers at their start share a timer variant.
pub fn begin<Outer: Machine>(
    out: &mut Outbox<Outer>,
    build: impl FnOnce(&mut Parts<Outer>) -> Outer,
) -> Outer {
    let mut parts = Parts { wirings: Vec::new() };
    let mut outer = build(&mut parts);

    // A reaction to one part's first effects may step another part, so all parts get ready first.
    for (position, wiring) in parts.wirings.iter().enumerate() {
        wiring.claim(&mut outer, parts.siblings_of(position));
    }
    for wiring in &parts.wirings {
        wiring.pass_on(&mut outer, out);
    }
    outer
}

/// Creates the parts of the machine `Outer`, within [`begin`].
pub struct Parts<Outer: Machine> {
    wirings: Vec<&'static dyn AnyWiring<Outer>>,
}

impl<Outer: Machine> Parts<Outer> {
    /// Starts a machine from its disk, like [`Machine::restart`]. Put the result into the field to which `wiring` leads.
    #[must_use]
    pub fn restart<M: Machine>(
        &mut self,
        wiring: &'static Wiring<Outer, M>,
        config: M::Config,
        disk: M::Durable,
    ) -> Part<M> {
        self.wirings.push(wiring);
        Part::restart(config, disk)
    }

    fn siblings_of(&self, position: usize) -> Siblings {
        let others = self.wirings[..position].iter().chain(&self.wirings[position + 1..]);
        Siblings(others.map(|wiring| *wiring as &dyn Sibling).collect())
    }
}

/// A [`Wiring`] without the type of its part.
trait AnyWiring<Outer: Machine>: Sibling {
    fn claim(&self, outer: &mut Outer, siblings: Siblings);
    fn pass_on(&self, outer: &mut Outer, out: &mut Outbox<Outer>);
}

impl<Outer: Machine, M: Machine> AnyWiring<Outer> for Wiring<Outer, M> {
    fn claim(&self, outer: &mut Outer, siblings: Siblings) {
        Wiring::claim(self, outer, siblings);
    }

    fn pass_on(&self, outer: &mut Outer, out: &mut Outbox<Outer>) {
        Wiring::pass_on(self, outer, out);
    }
}

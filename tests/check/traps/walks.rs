//! Violations that a walk must not step over.

use althing_check::time::Window;
use althing_check::walk::Walk;

use super::*;

#[test]
fn a_walk_tries_the_restart_as_soon_as_an_outage_begins() {
    // Every restart violates the invariant. It also arms a deadline, so an outage can come before it.
    let cluster = toys(1, |toy, event, out| match event {
        None => {
            toy.x = toy.disk.0;
            out.arm(());
        }
        Some(_) => toy.disk.record(1, out),
    });
    let cluster = below(1, cluster).prologue([(n(0), Event::Input(()))]).timed(|_, ()| Window::between(2, 2));
    let space = cluster.crashes(1).into_space();
    let first_steps = (0..1000_u32).map(|it| Walk::new(&space).step(it.wrapping_mul(0x9e37_79b9)));
    let longest = first_steps.filter_map(Result::err).map(|it| (it.actions.len(), it.property)).max();
    assert_eq!(longest, Some((2, "Small")), "one step yields both the crash and the end of its outage");
}

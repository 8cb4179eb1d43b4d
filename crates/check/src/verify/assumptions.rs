//! The assumptions of the fault model that a report lists in its scope.
//!
//! A broken protocol can pass because of each, and no search can tell whether it has. So they depend only on the
//! declaration. A limit that a search can see itself reach gets a [caveat](super::caveats) instead.

use crate::space::settings::Settings;

/// What a check of the invariants assumes.
pub(super) fn of_safety(settings: &Settings) -> Vec<&'static str> {
    let crashes = settings.faults.crashes > 0;
    let own = [
        (crashes, "state invariants need not hold while a node is down"),
        (!settings.stops.is_empty(), "state invariants need not include a node that stops within a step"),
        (
            crashes && settings.has_history,
            "the history does not depend on when a restart without outputs happens",
        ),
    ];
    of_faults(settings).chain(applicable(own)).collect()
}

/// What a check of the goals assumes.
pub(super) fn of_liveness(settings: &Settings) -> Vec<&'static str> {
    let may_be_down = !settings.down.is_empty();
    let has_several = settings.down.allows_several();
    let own = [
        (settings.inputs > 0, "inputs end when faults end"),
        (true, "after faults end, messages are faster than timers"),
        (!settings.is_timed, "after faults end, timers start afresh and have fixed durations; see timed()"),
        (may_be_down && !has_several, "at most one node stays down, and only one that is declared to"),
        (has_several, "no more nodes stay down than may_stay_down() allows"),
        (!may_be_down, "no node stays down; see may_stay_down()"),
        (settings.has_choices, "random choices are fair"),
    ];
    of_faults(settings).chain(applicable(own)).collect()
}

fn of_faults(settings: &Settings) -> impl Iterator<Item = &'static str> {
    let crashes = settings.faults.crashes > 0;
    applicable([
        (settings.nodes > 1, "the network forges and damages no message"),
        (settings.is_timed, "clocks drift and processes pause only within the timers' windows"),
        (settings.faults.late_timers > 0, "each timer has at most one late expiry pending"),
        (crashes, "writes are atomic, and the disk keeps what was synced; see tamper()"),
        (settings.has_crashes(), "a step that crashes before it writes, sends or outputs has not happened"),
        (crashes && !settings.first.is_empty(), "a first input is given again after such a crash"),
        (
            settings.has_crashes() && !settings.bounds.is_empty(),
            "no crash interrupts a step that exceeds a bound",
        ),
    ])
    .chain(of_messages_in_a_crash(settings))
}

fn of_messages_in_a_crash(settings: &Settings) -> Option<&'static str> {
    if !settings.has_crashes() || settings.nodes == 1 || !settings.keeps_messages() {
        None
    } else if settings.has_actors {
        Some("the crash of an actor loses no message; see Faults::losses")
    } else if settings.link_capacity.is_none() && !settings.stops.is_empty() {
        Some("the messages that a node has sent before it crashes or stops still arrive; see ordered_links()")
    } else if settings.link_capacity.is_none() {
        Some("a crash loses only the message that is being handled; see Faults::losses")
    } else {
        (settings.faults.crashes > 0 && !settings.has_breaks)
            .then_some("messages to a node that is down wait for its restart; see breaks()")
    }
}

fn applicable<const N: usize>(all: [(bool, &'static str); N]) -> impl Iterator<Item = &'static str> {
    all.into_iter().filter_map(|(applies, assumption)| applies.then_some(assumption))
}

//! The transitions of the election with leases, and which of them an exploration must take.

use althing::Event;
use althing::observe::Step;
use althing::raft::leadership::Timer::{Grace, Lease, Silence, Wait};
use althing::raft::leadership::{Input, Message, Output, Rules};

use super::Bounds;
use super::voter::{ELECTION, HEARTBEAT, HELLO, QUORUM, Timer, Voter};
use crate::effects::{armed, event, outputs};

pub(super) fn expected(bounds: Bounds) -> Vec<&'static str> {
    let agree = bounds.outdated == 0 && bounds.differs == 0;
    let have_peers = agree && bounds.nodes > 1;
    let has_second_term = bounds.terms > bounds.above + 1;
    let elect = agree && (bounds.begin < 2 || has_second_term);
    let resign = agree && bounds.resigns && !bounds.works;
    let are_fast = agree && bounds.fast >= bounds.nodes;
    let hand_over = are_fast && resign && has_second_term;
    let transitions = [
        ("restart", bounds.crashes > 0 && bounds.reconfigures == 0),
        ("restart: other settings", bounds.crashes > 0 && bounds.reconfigures > 0),
        ("greeting repeated", have_peers && bounds.begin == 0),
        ("greeting: other settings", !agree && bounds.nodes > 1 && bounds.outdated <= 1),
        ("greeting: bootstrap ends", have_peers && bounds.begin == 0),
        ("greeting answered", have_peers),
        ("election timeout: only votes", agree && bounds.begin == 0 && !bounds.works),
        ("election timeout: yields", resign && has_second_term && bounds.candidates >= bounds.nodes),
        ("election timeout: stands", elect),
        ("election won", elect && have_peers),
        ("wait ends", elect),
        ("first lease granted", elect && have_peers),
        ("heartbeat", agree && bounds.heartbeats > 0),
        ("lease renewed", have_peers && bounds.heartbeats > 0),
        ("request for a lease expires", elect && have_peers),
        ("lease ends", agree),
        ("deposed by a later term", agree && bounds.nodes > 2 && bounds.begin == 2 && has_second_term),
        ("quorum lost", have_peers && bounds.resigns),
        ("leader resigns", resign),
        ("winner resigns without a lease", resign && elect),
        ("work has stopped", agree && bounds.lingers),
        ("silence ends", agree && bounds.fast > 0),
        ("vacancy ends the wait", are_fast && elect && have_peers),
        ("grace ends", hand_over && (have_peers || !bounds.confirms)),
        ("standby", hand_over && !bounds.cut),
        ("successor stands", hand_over && have_peers && !bounds.cut),
        ("stop confirmed", hand_over && have_peers && bounds.confirms),
    ];
    transitions.into_iter().filter(|(_, occurs)| *occurs).map(|(name, _)| name).collect()
}

pub(super) fn name<R: Rules>(step: &Step<'_, Voter<R>>) -> &'static str {
    let Step { before, after, .. } = step;
    let is_refused = outputs(step.performed).any(|it| matches!(it, Output::Refused(_)));
    let lease = before.server.lease();
    let steps_down = before.has_won() && !after.has_won();
    let Some(event) = event(step) else {
        return if is_refused { "restart: other settings" } else { "restart" };
    };
    match event {
        Event::Input(Input::Resign) if steps_down && lease.is_some() => "leader resigns",
        Event::Input(Input::Resign) if steps_down => "winner resigns without a lease",
        Event::Timer(HELLO) => "greeting repeated",
        Event::Timer(ELECTION) if !before.is_campaigning => "election timeout: only votes",
        Event::Timer(ELECTION) if before.is_yielding => "election timeout: yields",
        Event::Timer(ELECTION) => "election timeout: stands",
        Event::Timer(HEARTBEAT) => "heartbeat",
        Event::Timer(QUORUM) if steps_down => "quorum lost",
        Event::Timer(Timer::Stop) => "work has stopped",
        Event::Timer(Timer::Server(Wait(_))) => "wait ends",
        Event::Timer(Timer::Server(Lease(_))) if steps_down => "lease ends",
        Event::Timer(Timer::Server(Lease(_))) if before != after => "request for a lease expires",
        Event::Timer(Timer::Server(Silence(_))) => "silence ends",
        Event::Timer(Timer::Server(Grace(_))) => "grace ends",
        _ if before.is_its_standby(event) => "standby",
        Event::Message { message: Message::Vacant(_), .. } if armed(step.performed).next().is_some() => {
            "vacancy ends the wait"
        }
        Event::Message { message: Message::Resigned { .. }, .. } if after.term() > before.term() => {
            "successor stands"
        }
        Event::Message { message: Message::Stopped(_), .. } if before != after => "stop confirmed",
        Event::Input(_) | Event::Timer(_) => "other",
        Event::Message { .. } if is_refused => "greeting: other settings",
        Event::Message { .. } if after.takes_part && !before.takes_part => "greeting: bootstrap ends",
        Event::Message { message: Message::Hello(_), .. } if !step.performed.is_empty() => {
            "greeting answered"
        }
        Event::Message { .. } if steps_down => "deposed by a later term",
        Event::Message { .. } if after.has_won() && !before.has_won() => "election won",
        Event::Message { .. } if after.server.lease() == lease => "other",
        Event::Message { .. } if lease.is_none() => "first lease granted",
        Event::Message { .. } => "lease renewed",
    }
}

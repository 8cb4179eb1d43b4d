//! The transitions of `task-bids`: their names, and which of them an exploration must take.

use althing::contract_net::ledger::Command;
use althing::observe::{Cause, Step};
use althing::task_market::server::{Change, Purpose, Write};
use althing::task_market::{Answer, Request, Rules, TaskServer};
use althing::{Event, Op};

use super::Bounds;

/// The transitions that these bounds certainly allow.
pub(super) fn expected(bounds: &Bounds) -> Vec<&'static str> {
    let transitions = [
        ("restart", bounds.crashes > 0),
        ("post: awarded at once", true),
        ("post: stays open", true),
        ("ask: awarded at once", true),
        ("ask: award repeated", true),
        ("ask: waits", true),
        ("result: learnt", true),
        ("failure: learnt", bounds.failures),
        ("expiry: learnt", bounds.expiries),
        ("report: nothing to learn", true),
        ("review: a wait ends with an award", bounds.known),
        ("a request for work times out", bounds.leaves),
        ("a silent agent is dropped", bounds.leaves),
        ("finished tasks are forgotten", bounds.tidy),
    ];
    transitions.into_iter().filter_map(|(name, occurs)| occurs.then_some(name)).collect()
}

/// The name of the transition that the step takes.
pub(super) fn name<R: Rules>(step: &Step<'_, TaskServer<R>>) -> &'static str {
    let does = |is_wanted: fn(&Op<TaskServer<R>>) -> bool| step.performed.iter().any(is_wanted);
    let awards = does(|op| matches!(command(op), Some(Command::Award { .. })));
    let drops = does(|op| matches!(command(op), Some(Command::Leave { .. })));
    let learns = does(|op| matches!(op, Op::Write(Write::Change(Change::Learn(..)))));
    let gives_work = does(|op| matches!(op, Op::Output((_, it)) if matches!(it, Answer::Work(_))));
    let shrinks = |count: fn(&TaskServer<R>) -> usize| count(step.after) < count(step.before);
    match step.cause {
        Cause::Restart => "restart",
        // A step that has lost its effects would pass for one that has none.
        Cause::Event(_) if step.crashed => "crash",
        Cause::Event(Event::Input((_, request))) => match request.request {
            Request::Post(_) if awards => "post: awarded at once",
            Request::Post(_) => "post: stays open",
            Request::Ask(_) if awards => "ask: awarded at once",
            Request::Ask(_) if gives_work => "ask: award repeated",
            Request::Ask(_) => "ask: waits",
            Request::Deliver { .. } if learns => "result: learnt",
            Request::GiveBack { .. } if learns => "failure: learnt",
            Request::Deliver { .. } | Request::GiveBack { .. } => "report: nothing to learn",
            _ => "other",
        },
        Cause::Event(Event::Timer(timer)) => match timer.purpose() {
            Purpose::Review(_) if awards => "review: a wait ends with an award",
            Purpose::Lease(..) if learns => "expiry: learnt",
            Purpose::Patience(..) if shrinks(|it| it.asking().count()) => "a request for work times out",
            Purpose::Presence(_) if drops => "a silent agent is dropped",
            Purpose::Tidy if shrinks(|it| it.state().list().ledger().tasks().count()) => {
                "finished tasks are forgotten"
            }
            _ => "other",
        },
        Cause::Event(Event::Message { .. }) => "other",
    }
}

fn command<R: Rules>(op: &Op<TaskServer<R>>) -> Option<&Command> {
    if let Op::Write(Write::Command(command)) = op { Some(command) } else { None }
}

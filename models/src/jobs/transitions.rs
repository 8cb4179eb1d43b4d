//! The transitions of jobs, and which of them an exploration must take.

use althing::Event;
use althing::contract_net::jobs::session::{self, Input, Order, Reply, Report};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, ManagerInput, Message, Timer};
use althing::contract_net::{self as net, contractor, manager};
use althing::observe::Step;

use super::walks::ATTEMPTS_OF_WALKS;
use super::{Bounds, Node};
use crate::effects::{event, has_write, outputs, sent};

pub(super) fn expected(bounds: Bounds) -> Vec<&'static str> {
    if bounds.sessions > 0 {
        return expected_in_sessions(bounds);
    }
    let Bounds { results, setbacks, replaces, .. } = bounds;
    // Otherwise, the announcement of the next job can end a run at the first award.
    let has_time = bounds.attempts >= bounds.jobs;
    let is_lossy = has_time && !bounds.reliable;
    let passes = has_time && !bounds.working && (bounds.passes || setbacks);
    // A walk skips the steps that change nothing.
    let repeats = is_lossy && bounds.attempts < ATTEMPTS_OF_WALKS;
    let transitions = [
        ("manager restarts", has_time && bounds.crashes > 0),
        ("job submitted", true),
        ("job removed", has_time && replaces),
        ("contractor joins", true),
        ("bid received", true),
        ("pass received", passes),
        ("auction times out", has_time && setbacks && !bounds.working),
        ("award repeated", is_lossy && !bounds.working),
        ("award declined", is_lossy && setbacks && !bounds.working),
        ("claim granted", has_time),
        ("award expires", is_lossy),
        ("result taken", has_time && results),
        ("result not taken", is_lossy && results && bounds.jobs == 1),
        ("failure received", is_lossy || has_time && setbacks),
        ("grace period ends", is_lossy || has_time && setbacks),
        ("backoff ends", is_lossy || passes && bounds.contractors == 1),
        ("passes expire", passes && bounds.contractors > 1 && bounds.jobs > 1 && bounds.capacity == 1),
        ("contractor restarts", has_time && bounds.crashes > 0),
        ("application asked", true),
        ("announcement outdated", repeats),
        ("award taken", has_time),
        ("work starts", has_time),
        ("lease renewed", is_lossy && bounds.claims > 1),
        ("work cancelled", is_lossy),
        ("work returns", has_time && results),
        ("work returns too late", is_lossy && results),
        ("work leaves threads", has_time && results && bounds.lingers),
        ("report repeated", repeats),
        ("attempt forgotten", is_lossy || has_time && results),
    ];
    transitions.into_iter().filter(|(_, occurs)| *occurs).map(|(name, _)| name).collect()
}

fn expected_in_sessions(bounds: Bounds) -> Vec<&'static str> {
    let is_lossy = !bounds.reliable;
    let transitions = [
        ("job submitted", true),
        ("session opens", true),
        ("lease granted", true),
        ("session expires", is_lossy),
        ("link reset", is_lossy),
        ("node given out", bounds.enrols),
        ("contractor disconnected", bounds.disconnects),
        ("bids overdue", bounds.setbacks && !bounds.working),
        (
            "bid asked for again",
            bounds.loads && bounds.reliable && bounds.capacity > 1 && bounds.jobs > bounds.contractors,
        ),
        ("retry asked for", bounds.retries),
        (
            "job given back",
            bounds.leaves && bounds.contractors == bounds.sessions && bounds.attempts < ATTEMPTS_OF_WALKS,
        ),
        ("contractor leaves", bounds.leaves),
        ("lease ends for two jobs", is_lossy && bounds.busy && bounds.capacity > 1 && bounds.jobs > 1),
        ("queued work starts", bounds.prefetches && bounds.reliable && bounds.results && bounds.jobs > 1),
    ];
    transitions.into_iter().filter(|(_, occurs)| *occurs).map(|(name, _)| name).collect()
}

pub(super) fn name(step: &Step<'_, Node>) -> &'static str {
    match (step.after, event(step)) {
        (Node::Manager(_), None) => "manager restarts",
        (Node::Contractor(_) | Node::Session(_), None) => "contractor restarts",
        (Node::Manager(_), Some(event)) => of_manager(step, event),
        (Node::Contractor(_), Some(event)) => of_contractor(step, event),
        (Node::Session(_), Some(event)) => of_session(step, event),
    }
}

fn of_session(step: &Step<'_, Node>, event: &Event<Node>) -> &'static str {
    let starts = outputs(step.performed).any(|it| matches!(it, Node::Session(ContractorOutput::Start(..))));
    let stops =
        outputs(step.performed).filter(|output| matches!(output, Node::Session(ContractorOutput::Stop(_))));
    match event {
        Event::Timer(_) if stops.count() > 1 => "lease ends for two jobs",
        Event::Input(Node::Session(Input::Leave | Input::GiveBack)) => "contractor leaves",
        Event::Input(Node::Session(Input::Retry(..))) => "retry asked for",
        Event::Input(_) if starts => "queued work starts",
        _ => "other",
    }
}

fn in_session(step: &Step<'_, Node>, message: &session::Message) -> &'static str {
    let sends = |is_chosen: fn(&session::Message) -> bool| {
        sent(step.performed).any(|(_, it)| matches!(it, Message::Session(it) if is_chosen(it)))
    };
    match message {
        _ if sends(|it| matches!(it, session::Message::Reset { .. })) => "link reset",
        _ if step.before == step.after => "other",
        _ if sends(
            |it| matches!(it, session::Message::Orders { orders, .. } if orders.iter().any(|it| matches!(it, Order::AskAgain(_)))),
        ) =>
        {
            "bid asked for again"
        }
        session::Message::Join { .. } => "session opens",
        session::Message::Renew { .. } => "lease granted",
        session::Message::Replies { replies, .. }
            if matches!(replies[..], [Reply::Report(_, Report::Returned { .. })]) =>
        {
            "job given back"
        }
        _ => "other",
    }
}

fn of_manager(step: &Step<'_, Node>, event: &Event<Node>) -> &'static str {
    let writes = has_write(step.performed);
    match event {
        Event::Message { message: Message::Session(message), .. } => in_session(step, message),
        Event::Message { message: Message::Result(..), .. } if !writes => "result not taken",
        Event::Timer(Node::Manager(Timer::Manager(manager::Timer::Resend(_), _))) => "award repeated",
        _ if step.before == step.after => "other",
        Event::Input(Node::Manager(ManagerInput::Remove(_))) => "job removed",
        Event::Input(Node::Manager(ManagerInput::Enrol)) => "node given out",
        Event::Input(Node::Manager(ManagerInput::Disconnected(_))) => "contractor disconnected",
        Event::Input(_) => "job submitted",
        Event::Message { message, .. } => match message {
            Message::Hello(_) => "contractor joins",
            Message::Result(..) => "result taken",
            Message::Net(net::Message::Bid { .. }) => "bid received",
            Message::Net(net::Message::Refuse { busy: false, .. }) => "pass received",
            Message::Net(net::Message::Decline { .. }) => "award declined",
            Message::Net(net::Message::Claim { .. }) => "claim granted",
            Message::Net(net::Message::Report { .. }) => "failure received",
            _ => "other",
        },
        Event::Timer(Node::Manager(timer) | Node::Contractor(timer) | Node::Session(timer)) => match timer {
            Timer::Session(session::Timer::Expiry(..), _) => "session expires",
            Timer::Session(..) => "bids overdue",
            Timer::Manager(manager::Timer::Bids(_), _) => "auction times out",
            Timer::Manager(..) => "award expires",
            Timer::Grace(..) => "grace period ends",
            Timer::Backoff(..) => "backoff ends",
            Timer::Reoffer(..) => "passes expire",
            _ => "other",
        },
    }
}

fn of_contractor(step: &Step<'_, Node>, event: &Event<Node>) -> &'static str {
    let message = sent(step.performed).next().map(|(_, message)| message);
    let has_result = matches!(message, Some(Message::Result(..)));
    match (event, outputs(step.performed).find_map(Node::as_contractor)) {
        (_, Some(ContractorOutput::Asked(..))) => "application asked",
        (_, Some(ContractorOutput::Outdated(_))) => "announcement outdated",
        (_, Some(ContractorOutput::Start(..))) => "work starts",
        (Event::Timer(Node::Contractor(Timer::Contractor(contractor::Timer::Lease(..), _))), Some(_)) => {
            "work cancelled"
        }
        (Event::Timer(Node::Contractor(Timer::Report(_))), _) if message.is_some() => "report repeated",
        _ if step.crashed || step.before == step.after => "other",
        (Event::Input(Node::Contractor(input)), _) => match input {
            ContractorInput::Stopping(..) if has_result => "work leaves threads",
            ContractorInput::Ended(..) if has_result => "work returns",
            ContractorInput::Ended(_, Some(_)) => "work returns too late",
            _ => "other",
        },
        (Event::Message { message: Message::Net(received), .. }, _) => match (received, message) {
            (net::Message::Award { .. }, Some(Message::Net(net::Message::Claim { .. }))) => "award taken",
            (net::Message::Go { .. }, _) => "lease renewed",
            (net::Message::ReportAck { .. }, _) => "attempt forgotten",
            _ => "other",
        },
        _ => "other",
    }
}

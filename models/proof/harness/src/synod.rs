//! Any message to an acceptor of Paxos with any disk, and its restart. The participant has no proposal of its own.

use althing::observe::{Cause, Step};
use althing::paxos::{Acceptor, Ballot, Config, Message, Rules, Synod};
use althing::{Event, Machine, Outbox};

use crate::any::{Any, one_of};
use crate::ties;

pub(crate) fn step(rules: impl Rules, any: &mut Any) {
    let any_ballot = |round, owner| Ballot { round: any.number(round), node: any.node(owner) };
    let node = any.node("id");
    let Ok(config) = Config::new(node, any.nodes("members")) else { return };
    let disk = Acceptor {
        promised: any.flag("has-promised").then_some(any_ballot("promised-round", "promised-owner")),
        accepted: any
            .flag("has-voted")
            .then_some((any_ballot("voted-round", "voted-owner"), any.number("voted-value"))),
    };
    let mut out = Outbox::new();
    let before = Synod::restart(config.with_rules(rules), disk.clone(), &mut out);
    let mut after = before.clone();
    let event = any.flag("gets-message").then(|| {
        let ballot = any_ballot("round", "owner");
        let value = any.number("value");
        let accepted =
            any.flag("reports-vote").then_some((any_ballot("reported-round", "reported-owner"), value));
        let message = one_of!(
            any.choice("message"),
            [
                (Message::Prepare(ballot)),
                (Message::Accept(ballot, value)),
                (Message::Promise { ballot, accepted }),
                (Message::Accepted(ballot)),
                (Message::Refused(ballot)),
            ]
        );
        Event::Message { from: any.node("from"), message }
    });
    event.iter().for_each(|event| after.step(event.clone(), &mut out));
    let cause = event.as_ref().map_or(Cause::Restart, Cause::Event);
    let performed: Vec<_> = out.drain().collect();
    ties::paxos::step(
        &Step {
            node,
            cause,
            before: &before,
            disk: &disk,
            performed: &performed,
            after: &after,
            crashed: false,
        },
        any,
    );
}

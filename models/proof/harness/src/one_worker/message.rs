//! Any message of the contract net.

use std::ops::Range;

use althing::auction::Scale;
use althing::capabilities::Capabilities;
use althing::contract_net::message::Pricing;
use althing::contract_net::{
    Ack, Bid, BidId, Claim, Digest, Epoch, Message, Money, Offer, Outcome, Round, TaskId,
};

use super::ranges::range;
use crate::any::{Any, Part, any_of, one_of};

pub(super) fn message(task: TaskId, any: &Any) -> Message {
    let any = &Part(any, "message-");
    let round = Round::new(any.small_number("round"));
    let epoch = Epoch::new(any.number("epoch"));
    let claim = claim(any, "claim");
    let bid @ Bid { id, cost: price, .. } = bid(any);
    let busy = any.flag("busy");
    let offer = Offer {
        needs: Capabilities::from_bits(any.number("needs")),
        reserve: price,
        pricing: pricing(any),
        idempotent: any.flag("idempotent"),
    };
    let outcome = outcome(any);
    let floor = TaskId::new(any.number("floor"));
    let Range { start, end } = range(any);
    let ack = any_of!(any.small_number("ack"), [(Ack::Accepted), (Ack::Stale), (Ack::Forgotten)]);
    one_of!(
        any.get(Any::choice, "kind"),
        [
            (Message::Announce { task, round, offer }),
            (Message::Bid { task, round, bid }),
            (Message::Refuse { task, round, busy }),
            (Message::Award { task, epoch, round, bid: id, price }),
            (Message::Reject { task, round }),
            (Message::Claim { task, epoch, claim }),
            (Message::Go { task, epoch, claim }),
            (Message::Decline { task, epoch }),
            (Message::Report { task, epoch, outcome }),
            (Message::ReportAck { task, epoch, ack }),
            (Message::Cancel { task, epoch }),
            (Message::Floor { task: floor }),
            (Message::Gap { start, end }),
        ]
    )
}

/// Whether [`message`] returns the same for each task, so that one task covers all.
pub(super) fn has_own_numbers(message: &Message) -> bool {
    matches!(message, Message::Floor { .. } | Message::Gap { .. })
}

pub(super) fn claim(any: &Part<'_>, name: &str) -> Claim {
    Claim { start: any.small_number(&(String::from(name) + "-start")), number: any.small_number(name) }
}

pub(super) fn bid(any: &Part<'_>) -> Bid {
    Bid {
        id: BidId::new(any.number("bid")),
        cost: Money::new(any.number("cost")),
        capability_match: any.small_number("match"),
        time_estimate: any.number("estimate"),
    }
}

pub(super) fn outcome(any: &Part<'_>) -> Outcome {
    let result = Digest::new(any.number("result"));
    any_of!(any.small_number("outcome"), [(Outcome::Done(result)), (Outcome::Failed)])
}

pub(super) fn pricing(any: &Part<'_>) -> Pricing {
    let scale = Scale { per_match: any.small_number("per-match"), per_time: any.small_number("per-time") };
    any_of!(
        any.small_number("pricing"),
        [(Pricing::AsBid), (Pricing::SecondPrice), (Pricing::SecondScore(scale))]
    )
}

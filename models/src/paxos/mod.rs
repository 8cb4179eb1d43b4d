//! The models `paxos` and `register` explore [Paxos](althing::paxos), exactly as it ships: a single decision, and a value that
//! changes.
//!
//! # What they cover
//!
//! - **Duelling proposers**, which interrupt each other at any moment.
//! - **Requests to a participant that is busy**, and proposals from a node of another group.
//! - **Faults.** Messages are lost, repeated, delayed and reordered, and participants crash between any two effects.
//!
//! # What is bounded, and how
//!
//! Nobody begins an attempt after the round `rounds`, and there are `wishes` and `reads` in a run. The network has no limit,
//! unless `in_flight=1`.
//!
//! | property | source | model |
//! |---|---|---|
//! | `Validity`: only a value that somebody has wished for is accepted | Made Simple, 2.1 | `paxos` |
//! | `Agreement`: at most one value is chosen, and nobody is told another | Made Simple, 2.1 | `paxos` |
//! | `P2c`: a proposal has the value of the latest one that some majority has accepted, if there is any | Made Simple, 2.2 | both |
//! | `OneChange`: a proposed state is the latest accepted one, or that with one change, which is not applied again | CASPaxos, appendix A | `register` |
//! | `Linearizable`: the answers could come from a single register | CASPaxos, 2.2 | `register` |
//! | `ServedInOrder`: a participant works on the oldest request that it has not answered | [`Register`](althing::paxos::Register) | `register` |
//! | `TimerRuns`: while an attempt is under way, the timer for the next one runs | Made Simple, 2.4 | both |
//! | `Chosen`: once faults end and a participant is left alone, its second attempt succeeds at the latest | Made Simple, 2.4 | `paxos` |
//! | `ProposalsEnd`, a liveness goal: once faults end, every participant that is up finishes its proposals | Made Simple, 2.4 | both |

mod liveness;
pub(crate) mod mutants;
mod proposals;
mod register;
pub(crate) mod synod;
mod transitions;
mod walks;

pub use mutants::Broken;
pub use proposals::Proposals;

use althing::observe::History;
use althing::paxos::{Ballot, Config, Message, Participant, Proposal, Rules, Timer};
use althing::{Event, NodeId, NodeSet};

use althing_check::bounds::{BoundsError, Key};
use althing_check::surroundings::{self, Surroundings};
use althing_check::{Cluster, Faults, Tamper, bounds};

use crate::extended::{Extended, extends};

pub use register::model as register_model;
pub use synod::model;

bounds! {
    /// The bounds of both models.
    pub struct Bounds {
        nodes: u8 = Key::new("participants", 1, 5, 3),
        proposers: u8 = Key::new("participants that propose something", 1, 5, 2),
        rounds: u64 = Key::new("highest round in which an attempt may begin", 1, 1_000_000_000, 2),
        wishes: u8 = Key::new("proposals of a value, or changes of the register", 0, 99, 2),
        reads: u8 = Key::new("reads of the register", 0, 99, 0),
        crashes: u8 = surroundings::CRASHES,
        reduce: bool = surroundings::REDUCE,
        in_flight: bool = surroundings::IN_FLIGHT,
        losses: u8 = surroundings::LOSSES,
        duplicates: u8 = surroundings::DUPLICATES,
        cuts: u8 = surroundings::CUTS,
        late_timers: u8 = surroundings::LATE_TIMERS,
    }
}

bounds! {
    /// Further bounds of both models.
    pub(crate) struct More {
        busy: bool = Key::new("1: participants also get requests while they work on another one", 0, 1, 0),
        stranger: bool = Key::new("1: a node of another group proposes to the first participant", 0, 1, 0),
    }
}
extends!(More, Bounds);

/// A cluster with the properties that both models share. `inputs` are what participants may be asked, each any number of
/// times within the bounds. `foreign` is what a stranger proposes.
fn cluster<P: Proposal, R: Rules, H: History<Participant<P, R>>>(
    Extended(bounds, more): &Extended<Bounds, More>,
    rules: R,
    tamper: Tamper<Participant<P, R>>,
    inputs: Vec<(u64, P)>,
    foreign: P,
) -> Result<Cluster<Participant<P, R>, H>, BoundsError> {
    let Bounds {
        nodes,
        proposers,
        rounds,
        wishes,
        reads,
        crashes,
        losses,
        duplicates,
        cuts,
        late_timers,
        ..
    } = *bounds;
    let faults = Faults { crashes, losses, duplicates, cuts, late_timers };
    let surroundings = Surroundings { faults, in_flight: bounds.in_flight, symmetry: false };
    surroundings.validate(nodes)?;
    let members = NodeSet::first(nodes);
    let (busy, stranger) = (more.busy, NodeId::new(nodes).ok().filter(|_| more.stranger));
    let config = |id, members| Config::new(id, members).expect("it is a member").with_rules(rules);
    let of_stranger = stranger.map(|id| config(id, NodeSet::first(1).with(id)));
    let has_reads = inputs.iter().any(|(_, proposal)| proposal.is_read());
    let mut cluster = Cluster::new(members.iter().map(|id| config(id, members)).chain(of_stranger))
        .tamper(tamper)
        .inputs(inputs.into_iter().chain(stranger.map(|_| (nodes.into(), foreign))))
        .budgets([wishes, reads], |event| match event {
            Event::Input((_, proposal)) => Some(usize::from(proposal.is_read())),
            Event::Message { .. } | Event::Timer(_) => None,
        })
        .environment(move |node: &Participant<P, R>, event| match event {
            Event::Message { .. } => true,
            Event::Timer(Timer) => node.latest().is_none_or(|latest| latest.round < rounds),
            Event::Input((number, _)) => {
                let proposes = node.id().get() < u32::from(proposers) || Some(node.id()) == stranger;
                number % 10 == u64::from(node.id().get())
                    && proposes
                    && (busy || node.attempt().is_none())
                    && node.latest().is_none_or(|latest| latest.round < rounds)
            }
        })
        .each_node("TimerRuns", |node| node.machine.attempt().is_none() || node.timers.contains(&Timer))
        .transitions(transitions::expected(bounds, more, has_reads), transitions::name)
        .describe(describe);
    if stranger.is_some() {
        cluster = cluster.sometimes("a stranger proposes", |view| {
            view.machines().last().is_some_and(|stranger| stranger.attempt().is_some())
        });
    } else {
        // A stranger would retry for ever, with ever higher ballots.
        cluster = cluster.live(liveness::liveness(bounds));
    }
    if bounds.reduce {
        cluster = cluster.dead(|message, _, node| is_dead(message, node));
    }
    Ok(surroundings.around(cluster))
}

/// Whether the message can no longer change anything. A participant never comes back to an earlier attempt.
fn is_dead<P: Proposal, R: Rules>(message: &Message<P::Value>, node: &Participant<P, R>) -> bool {
    let is_over = |ballot: &Ballot| node.attempt().is_none_or(|attempt| attempt.ballot() != *ballot);
    match message {
        Message::Promise { ballot, .. } | Message::Accepted(ballot) => is_over(ballot),
        // What it has only heard, it forgets in a crash.
        Message::Refused(promised) => node.acceptor().promised >= Some(*promised),
        Message::Prepare(_) | Message::Accept(..) => false,
    }
}

fn describe<P: Proposal, R: Rules>(node: &Participant<P, R>) -> String {
    let acceptor = node.acceptor();
    let promised = acceptor.promised.map_or_else(|| "nothing".into(), |ballot| format!("{ballot:?}"));
    let accepted = acceptor.accepted.as_ref().map_or_else(|| "nothing".into(), |it| format!("{it:?}"));
    let attempt = node.attempt().map(|it| format!(", proposes {:?} as {:?}", it.proposal(), it.ballot()));
    format!("promised {promised}, accepted {accepted}{}", attempt.unwrap_or_default())
}

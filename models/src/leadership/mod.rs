//! The model `leadership` explores [`Leadership`] with drifting clocks. Messages take any time, and are lost, repeated and
//! reordered. The election's own timers expire at any moment.

mod mutants;

use std::collections::BTreeSet;

use althing::clock::Timing;
use althing::observe::{Cause, History, Step};
use althing::raft::election::{self, Message as Vote};
use althing::raft::leadership::{Config, Input, Leadership, Message, Output, Rules, Timer};
use althing::raft::{Published, Term};
use althing::{Event, NodeId, NodeSet, Op};
use althing_check::bounds::{BoundsError, Key};
use althing_check::time::Window;
use althing_check::walk::Draw;
use althing_check::{Cluster, Faults, Model, Space, Tamper, bounds, surroundings};

use crate::lease_clocks;

bounds! {
    /// The bounds of the model.
    struct Bounds {
        nodes: u8 = Key::new("servers", 1, 5, 3),
        begin: u8 = Key::new("0: with empty disks; 1: after the bootstrap; 2: server 0 has a lease", 0, 2, 2),
        terms: u8 = Key::new("the last term", 1, 200, 2),
        candidates: u8 = Key::new("the last servers, which may stand for election", 1, 5, 1),
        heartbeats: u8 = Key::new("heartbeats that renew a lease; 255: any number", 0, 255, 1),
        resigns: bool = Key::new("1: servers may resign, and leaders check their quorum", 0, 1, 0),
        outdated: u8 = Key::new("the first servers, which know two voters fewer; needs begin=0", 0, 3, 0),
        crashes: u8 = surroundings::CRASHES,
        late_timers: u8 = surroundings::LATE_TIMERS,
    }
}

/// A change from one voter to three that has not reached the first one.
const HALF_ROLLED_OUT: Bounds = Bounds { begin: 0, terms: 1, heartbeats: 0, outdated: 1, ..Bounds::DEFAULT };

const THREE_MEET: Bounds = Bounds { outdated: 0, ..HALF_ROLLED_OUT };

pub(crate) fn model() -> Model {
    let two = Bounds { nodes: 2, ..Bounds::DEFAULT };
    let quick = [
        (
            "alone",
            Bounds { nodes: 1, begin: 0, resigns: true, crashes: 2, late_timers: 1, ..Bounds::DEFAULT },
        ),
        ("bootstrap", Bounds { begin: 0, terms: 1, crashes: 1, ..two }),
        ("takeover", Bounds { heartbeats: 2, ..Bounds::DEFAULT }),
        ("rivals", Bounds { begin: 1, candidates: 2, heartbeats: 0, ..Bounds::DEFAULT }),
        ("resign", Bounds { resigns: true, late_timers: 1, ..two }),
        ("crash", Bounds { crashes: 1, ..Bounds::DEFAULT }),
        ("half-rolled-out", HALF_ROLLED_OUT),
        ("three-meet", THREE_MEET),
    ];
    let full = [("three-terms", Bounds { terms: 3, candidates: 3, heartbeats: 0, ..Bounds::DEFAULT })];
    Model::new("leadership", "an election with leases, as `althing_host::election` runs it", |bounds| {
        space(bounds, Published, Tamper::default(), Timing::default())
    })
    .profiles(&quick, &full)
    .walks(draw)
    .guarantees("NoOverlap", "one leader at a time while clocks drift", &["nodes", "terms", "crashes"])
    .mutants(
        |bounds, broken, tamper| space(bounds, broken, tamper, broken.timing_of_wait()),
        mutants::MUTANTS,
        &[],
    )
}

fn draw(draw: &mut Draw) -> Bounds {
    Bounds {
        nodes: draw.within(2..=5),
        begin: draw.within(0..=2),
        terms: 200,
        candidates: draw.within(1..=5),
        heartbeats: Faults::ENDLESS,
        resigns: draw.one_in(4),
        outdated: 0,
        crashes: draw.one_of([0, 2, Faults::ENDLESS]),
        late_timers: draw.one_of([0, Faults::ENDLESS]),
    }
}

/// What the applications were told.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Told {
    leaders: BTreeSet<NodeId>,
    latest: Term,
    has_reused_token: bool,
    /// Each server, with each peer that has greeted it. Their hosts know each other's disks from then on.
    met: BTreeSet<(NodeId, NodeId)>,
}

impl<R: Rules> History<Leadership<R>> for Told {
    fn observe(&mut self, step: &Step<'_, Leadership<R>>) {
        if let Cause::Event(Event::Message { from, message: Message::Hello(_) | Message::Bootstrapped(_) }) =
            step.cause
        {
            self.met.insert((step.node, *from));
        }
        for op in step.performed {
            match op {
                Op::Output(Output::Elected(term)) => {
                    self.has_reused_token |= *term <= self.latest;
                    self.latest = *term;
                    self.leaders.insert(step.node);
                }
                Op::Output(Output::Deposed(_)) => _ = self.leaders.remove(&step.node),
                _ => {}
            }
        }
        if step.crashed || matches!(step.cause, Cause::Restart) {
            self.leaders.remove(&step.node);
        }
    }
}

fn space<R: Rules>(
    &bounds: &Bounds,
    rules: R,
    tamper: Tamper<Leadership<R>>,
    timing_of_wait: Timing,
) -> Result<Space, BoundsError> {
    let contradiction = || BoundsError::Contradiction("outdated servers need begin=0, and two more servers");
    if bounds.outdated > 0 && bounds.begin > 0 {
        return Err(contradiction());
    }
    let config = |node: NodeId| {
        let voters = bounds.nodes.saturating_sub(if node.get() < bounds.outdated.into() { 2 } else { 0 });
        Some(Config::new(node, NodeSet::first(voters), Timing::default()).ok()?.with_rules(rules))
    };
    let configs: Option<Vec<_>> = NodeSet::first(bounds.nodes).iter().map(config).collect();
    let is_heartbeat = |event: &Event<_>| *event == Event::Timer(Timer::Election(election::Timer::Heartbeat));
    let mut cluster = Cluster::<Leadership<R>, Told>::new(configs.ok_or_else(contradiction)?)
        .tamper(tamper)
        .prologue(prologue(bounds))
        .repeat_prologue()
        .inputs([Input::Campaign].into_iter().chain(bounds.resigns.then_some(Input::Resign)))
        .environment(move |server, event| allows(bounds, server, event))
        .budgets([bounds.heartbeats], move |event| is_heartbeat(event).then_some(0))
        .faults(Faults { crashes: bounds.crashes, late_timers: bounds.late_timers, ..Faults::default() })
        .timed(move |_, timer| match timer {
            Timer::Lease(_) => lease_clocks::holder(*timer.duration(Timing::default()).end()),
            Timer::Wait(_) => lease_clocks::successor(*timer.duration(timing_of_wait).start()),
            _ => Window::ANY,
        })
        .dead(|message, _, server| match message {
            Message::Election(
                Vote::PreVoteReply { term, granted } | Vote::VoteReply { term, granted },
                _,
            ) => *term < server.election().term() || *term == server.election().term() && !granted,
            _ => false,
        })
        .describe(|server| {
            let lease = server.lease().map(|lease| format!(", acts under lease {}", lease.number));
            format!(
                "term {}, {}{}",
                server.election().term(),
                server.election().role(),
                lease.unwrap_or_default()
            )
        })
        .traceable()
        .always("NoOverlap", |view| view.history().leaders.len() <= 1)
        .always("TokensGrow", |view| !view.history().has_reused_token)
        .sometimes("the last term has a leader", move |view| {
            view.history().latest.get() == u64::from(bounds.terms)
        });
    if bounds.begin == 0 && bounds.outdated == 0 {
        cluster = cluster.always("KnownToAll", move |view| {
            let in_a_term =
                view.machines().map(Leadership::election).filter(|it| it.term() > Term::default());
            in_a_term.map(|it| it.id()).all(|server| {
                let mut peers = NodeSet::first(bounds.nodes).without(server).iter();
                peers.all(|peer| view.history().met.contains(&(server, peer)))
            })
        });
    }
    if bounds.begin == 2 && bounds.nodes > 2 {
        cluster = cluster.sometimes("a winner waits while its predecessor acts", |view| {
            view.machines().filter(|it| it.election().is_leader()).count() == 2
                && view.history().leaders.contains(&NodeId::default())
        });
    }
    Ok(cluster.into_space())
}

fn is_candidate(bounds: Bounds, node: NodeId) -> bool {
    node.get() + u32::from(bounds.candidates) >= bounds.nodes.into() || node.get() < bounds.outdated.into()
}

fn prologue<R: Rules>(bounds: Bounds) -> Vec<(NodeId, Event<Leadership<R>>)> {
    let candidates =
        NodeSet::first(bounds.nodes).iter().filter(|node| bounds.begin > 0 && is_candidate(bounds, *node));
    let mut events: Vec<_> = candidates.map(|node| (node, Event::Input(Input::Campaign))).collect();
    if bounds.begin == 2 {
        let timers = [Timer::Election(election::Timer::Election), Timer::Wait(Term::new(1))];
        events.push((NodeId::default(), Event::Input(Input::Campaign)));
        events.extend(timers.map(|timer| (NodeId::default(), Event::Timer(timer))));
    }
    events
}

fn allows<R: Rules>(bounds: Bounds, server: &Leadership<R>, event: &Event<Leadership<R>>) -> bool {
    let election = server.election();
    match event {
        Event::Input(Input::Campaign) | Event::Timer(Timer::Election(election::Timer::Election)) => {
            is_candidate(bounds, election.id()) && election.term().get() < bounds.terms.into()
        }
        Event::Timer(Timer::Election(election::Timer::Quorum)) => bounds.resigns,
        _ => true,
    }
}

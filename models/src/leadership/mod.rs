//! The model `leadership` explores `Leadership` with drifting clocks. Messages take any time, and are lost, repeated and
//! reordered. The election's own timers expire at any moment.
//!
//! # What it covers
//!
//! - **The promises of the election**, as `docs/library/election-on-tokio.md` lists them. Most witnesses are transitions that a
//!   check must take.
//! - **Clocks** that drift by 9 %. A leader takes a quarter of its lease to stop. With `lingers=1`, it also does so after
//!   a resignation.
//! - **The fast failover**, on as many servers as the bound `fast` says. Each of them adds a clock, which multiplies the
//!   states. The hosts of the others lose the failover's messages and timers, so those servers must be safe by rules 1 to 3.
//!   Five invariants say that no step of the failover comes late: `SilenceRuns`, `FollowersReport`, `VacancyEndsWait`,
//!   `LeaderHandsOver` and `SuccessorStands`.
//!
//! # What it leaves out
//!
//! - **A hand-over among three connected voters**, in the quick profiles. Only a full profile and random walks have one.
//! - **Priorities among more than two voters.** `tests/election/priorities.rs` and the host's simulation have those.
//! - **The news of a step-down in the last term.** It is lost, so that no successor begins a further term.
//!
//! # Liveness
//!
//! Each candidate wants to lead for two and a half leases, and then resigns. Timers have their real durations, rounded to
//! half a lease. One candidate draws its shortest election timeouts, and the others draw their longest. After the
//! bootstrap, one of three voters may stay down. The fast failover is checked with two voters.

mod failover;
mod liveness;
mod mutants;
mod priority;
mod properties;
pub(crate) mod sentences;
mod transitions;
mod voter;
mod walks;

use althing::clock::Timing;
use althing::raft::election::Message as Vote;
use althing::raft::leadership::Timer::{Grace, Lease, Silence, Standby, Wait};
use althing::raft::leadership::{Input, Message, Rules};
use althing::raft::{Published, Term};
use althing::{Event, NodeId, NodeSet};
use althing_check::bounds::{BoundsError, Key};
use althing_check::time::Window;
use althing_check::{Cluster, Faults, Model, Space, Tamper, bounds, surroundings};

use crate::lease_clocks;
use mutants::Broken;
use voter::{ELECTION, HEARTBEAT, QUORUM, Timer, Voter};
pub(crate) use voter::{is_of_failover, lose_failover, lose_step_down};

bounds! {
    /// The bounds of the model.
    #[derive(Hash)]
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
        above: u8 = Key::new("the token above which the servers begin", 0, 100, 0),
        differs: u8 = Key::new("server 0 has 1: another lease; 2: another `above`; needs begin=0", 0, 2, 0),
        reconfigures: u8 = Key::new("server 0 restarts with 1: another lease; 2: another `above`; 3: other voters", 0, 3, 0),
        lingers: bool = Key::new("1: work goes on for a quarter of a lease, also after a resignation", 0, 1, 0),
        cut: bool = Key::new("1: no message of the election gets from server 0 to the last one, or back", 0, 1, 0),
        fast: u8 = Key::new("the last servers, whose hosts do not lose the messages and timers of the fast failover", 0, 5, 0),
        confirms: bool = Key::new("1: an application says when its work has stopped; needs lingers=1", 0, 1, 0),
        priorities: u8 = Key::new("0: no priorities; 1: all servers have the same; 2: each has its number; needs two fast servers", 0, 2, 0),
        works: bool = Key::new("for liveness: 1: each candidate wants to lead for longer than a lease, and then resigns", 0, 1, 0),
        endless: bool = Key::new("for replaying a missed goal: 1: timers expire whatever `terms` and `resigns` say", 0, 1, 0),
    }
}

/// A change from one voter to three that has not reached the first one.
const HALF_ROLLED_OUT: Bounds = Bounds { begin: 0, terms: 1, heartbeats: 0, outdated: 1, ..Bounds::DEFAULT };

const THREE_MEET: Bounds = Bounds { outdated: 0, ..HALF_ROLLED_OUT };

const TWO: Bounds = Bounds { nodes: 2, ..Bounds::DEFAULT };
const TWO_MEET: Bounds = Bounds { begin: 0, terms: 1, ..TWO };
const NO_RENEWAL: Bounds = Bounds { heartbeats: 0, ..Bounds::DEFAULT };
const RESIGNS_ALONE: Bounds = Bounds { nodes: 1, resigns: true, lingers: true, ..Bounds::DEFAULT };

/// The model, with its profiles and mutants.
#[cfg_attr(fuzzing, inline)]
pub fn model() -> Model {
    let quick = [
        (
            "alone",
            Bounds { nodes: 1, begin: 0, resigns: true, crashes: 2, late_timers: 1, ..Bounds::DEFAULT },
        ),
        ("bootstrap", Bounds { crashes: 1, ..TWO_MEET }),
        ("takeover", Bounds { heartbeats: 2, ..Bounds::DEFAULT }),
        ("rivals", Bounds { begin: 1, candidates: 2, heartbeats: 0, ..Bounds::DEFAULT }),
        ("resign", Bounds { resigns: true, late_timers: 1, ..TWO }),
        ("crash", Bounds { crashes: 1, ..Bounds::DEFAULT }),
        ("half-rolled-out", HALF_ROLLED_OUT),
        ("three-meet", THREE_MEET),
        // The old leader and the new one share a voter. Searches without reductions can finish this one.
        ("small-takeover", Bounds { cut: true, ..NO_RENEWAL }),
        ("four-voters", Bounds { nodes: 4, terms: 1, ..Bounds::DEFAULT }),
        ("stops-late", Bounds { lingers: true, ..Bounds::DEFAULT }),
        ("stops-late-alone", Bounds { terms: 3, ..RESIGNS_ALONE }),
        ("stops-late-resign", Bounds { nodes: 2, candidates: 2, heartbeats: 0, ..RESIGNS_ALONE }),
        ("joins-above", Bounds { above: 1, terms: 2, crashes: 1, late_timers: 1, ..TWO_MEET }),
        ("other-lease", Bounds { nodes: 3, differs: 1, crashes: 1, ..TWO_MEET }),
        ("other-tokens", Bounds { differs: 2, ..TWO_MEET }),
        ("restart-other-lease", Bounds { reconfigures: 1, crashes: 1, ..TWO_MEET }),
        ("restart-other-tokens", Bounds { reconfigures: 2, crashes: 1, ..TWO_MEET }),
        ("restart-other-voters", Bounds { reconfigures: 3, crashes: 1, ..TWO_MEET }),
    ];
    let quick = [&quick, failover::PROFILES, priority::PROFILES].concat();
    let full = [
        ("hand-over-of-three", Bounds { fast: 3, resigns: true, ..NO_RENEWAL }),
        ("fast-crash", Bounds { fast: 3, crashes: 1, ..NO_RENEWAL }),
        ("three-terms", Bounds { terms: 3, candidates: 3, heartbeats: 0, ..Bounds::DEFAULT }),
    ];
    let broken_space = |bounds: &Bounds, broken, tamper| space(bounds, broken, broken, tamper);
    crate::omissions::new_model(
        "leadership",
        "an election with leases, as `althing_host::election` runs it",
        |bounds| space(bounds, Published, Broken::Nothing, Tamper::default()),
    )
    .profiles(&quick, &full)
    .walks(walks::draw)
    .guarantees("NoOverlap", "one leader at a time while clocks drift", &["nodes", "terms", "crashes"])
    .live(liveness::PROFILES)
    .endless(liveness::endless)
    .mutants(broken_space, mutants::MUTANTS, liveness::MUTANTS)
    .mutants(broken_space, priority::MUTANTS, &[])
    .explains(crate::sentences::OF_CHECKER)
    .explains(sentences::SHARED)
    .explains(sentences::OWN)
}

fn space<R: Rules>(
    &bounds: &Bounds,
    rules: R,
    broken: Broken,
    tamper: Tamper<Voter<R>>,
) -> Result<Space, BoundsError> {
    bounds.validate()?;
    let inputs = [Input::Campaign].into_iter().chain(bounds.resigns.then_some(Input::Resign));
    let cluster = Cluster::new(NodeSet::first(bounds.nodes).iter().map(|node| (node, bounds, rules, broken)))
        .tamper(tamper)
        .prologue(prologue(bounds))
        .repeat_prologue()
        .environment(move |voter, event| allows(bounds, voter, event))
        .budgets([bounds.heartbeats], |event| (*event == Event::Timer(HEARTBEAT)).then_some(0))
        .crashes(bounds.crashes)
        .faults(Faults { late_timers: bounds.late_timers, ..Faults::default() })
        .timed(move |_, timer| window(bounds, broken, *timer))
        .dead(move |message, from, voter| match message {
            _ if bounds.loses(from, voter.id(), message) => true,
            Message::Election(
                Vote::PreVoteReply { term, granted } | Vote::VoteReply { term, granted },
                _,
            ) => *term < voter.term() || *term == voter.term() && !granted,
            Message::Vacant(term) | Message::Volunteer(term) | Message::VolunteerWithPriority(term, _) => {
                *term < voter.term() && broken != Broken::OldVacancy
            }
            _ => false,
        })
        .transitions(transitions::expected(bounds), transitions::name)
        .describe(Voter::describe)
        .traceable();
    let cluster =
        if bounds.works { cluster.live(liveness::liveness(bounds)) } else { cluster.inputs(inputs) };
    Ok(properties::add(cluster, bounds, broken).into_space())
}

impl Bounds {
    fn validate(self) -> Result<(), BoundsError> {
        let contradiction = if self.outdated > 0 && (self.begin > 0 || self.outdated + 2 > self.nodes) {
            "outdated servers need begin=0, and two more servers"
        } else if self.differs > 0 && (self.begin > 0 || self.outdated > 0 || self.nodes == 1) {
            "differs needs begin=0, outdated=0 and a second server"
        } else if self.cut && (self.nodes < 3 || self.works) {
            "cut needs three servers, and works=0"
        } else if self.confirms && !self.lingers {
            "confirms needs lingers=1"
        } else if self.priorities > 0 && (self.nodes != 2 || self.fast < 2) {
            "priorities need nodes=2 and fast=2"
        } else if self.terms <= self.above {
            "terms must be greater than above"
        } else {
            return Ok(());
        };
        Err(BoundsError::Contradiction(contradiction))
    }

    fn loses(self, from: NodeId, to: NodeId, message: &Message) -> bool {
        let is_cut = self.cut && from.get().abs_diff(to.get()) + 1 == u32::from(self.nodes);
        match message {
            Message::Hello(_) | Message::Bootstrapped(_) => false,
            Message::Election(..) => is_cut,
            _ => is_cut || !self.is_fast(to),
        }
    }

    fn priority(self, node: NodeId) -> u8 {
        if self.priorities == 2 { node.get() as u8 } else { self.priorities }
    }

    fn is_fast(self, node: NodeId) -> bool {
        node.get() + u32::from(self.fast) >= self.nodes.into()
    }

    fn is_candidate(self, node: NodeId) -> bool {
        node.get() + u32::from(self.candidates) >= self.nodes.into() || node.get() < self.outdated.into()
    }
}

fn window(bounds: Bounds, broken: Broken, timer: Timer) -> Window {
    let holder = if bounds.lingers { lease_clocks::fine::holder } else { lease_clocks::holder };
    let successor = if bounds.lingers { lease_clocks::fine::successor } else { lease_clocks::successor };
    let timing = Timing::default();
    match timer {
        Timer::Server(timer @ Lease(_)) => holder(*broken.duration(timer, timing).end()),
        Timer::Server(timer @ (Wait(_) | Silence(_) | Grace(_))) => {
            successor(*broken.duration(timer, timing).start())
        }
        Timer::Stop => holder(timing.lease() / 4),
        Timer::Server(_) | Timer::Work => Window::ANY,
    }
}

fn prologue<R: Rules>(bounds: Bounds) -> Vec<(NodeId, Event<Voter<R>>)> {
    let candidates =
        NodeSet::first(bounds.nodes).iter().filter(|node| bounds.begin > 0 && bounds.is_candidate(*node));
    let mut events: Vec<_> = candidates.map(|node| (node, Event::Input(Input::Campaign))).collect();
    if bounds.begin == 2 {
        let timers = [ELECTION, Timer::Server(Wait(Term::new(u64::from(bounds.above) + 1)))];
        events.push((NodeId::default(), Event::Input(Input::Campaign)));
        events.extend(timers.map(|timer| (NodeId::default(), Event::Timer(timer))));
    }
    events
}

fn allows<R: Rules>(bounds: Bounds, voter: &Voter<R>, event: &Event<Voter<R>>) -> bool {
    match event {
        Event::Timer(_) if bounds.endless => true,
        Event::Input(Input::Campaign) | Event::Timer(ELECTION | Timer::Server(Standby(_))) => {
            bounds.is_candidate(voter.id()) && voter.term().get() < bounds.terms.into()
        }
        Event::Timer(QUORUM | Timer::Work) => bounds.resigns,
        _ => true,
    }
}

//! The model `voter-replacement` explores `Leadership` behind a `Roster`. Each node is a folder, so a retired one lives on
//! beside its replacement. It never stops, and any folder of a voter may answer at that voter's address.
//!
//! # What it covers
//!
//! - **Late messages.** A message for a folder may also reach its successors.
//! - **Up to two replacements** in the quick profiles, of one voter or of two, at once or in turn. Most profiles with an
//!   election cut some links, so that a candidate needs the replaced voter.
//!
//! # What it leaves out
//!
//! - **Connections.** The host's tests cover them.
//!
//! # Liveness
//!
//! One folder is replaced, all voters stay up, and the replacement is the only candidate.

mod liveness;
mod mutants;
mod process;
mod properties;
mod sentences;
mod transitions;
mod walks;

use althing::clock::Timing;
use althing::raft::leadership::Timer::{Grace, Lease, Silence, Standby, Wait};
use althing::raft::leadership::{Input, Message};
use althing::raft::{Published, Term};
use althing::roster::Folder;
use althing::{Event, NodeId, NodeSet};
use althing_check::bounds::{BoundsError, Key};
use althing_check::time::Window;
use althing_check::{Cluster, Faults, Model, Space, Tamper, bounds, surroundings};

use crate::lease_clocks;
use process::{ELECTION, HEARTBEAT, HELLO, Packet, Process, QUORUM, Rules, Timer};

bounds! {
    /// The bounds of the model. The first folders are the voters' own, and the next one replaces the last voter's.
    #[derive(Hash)]
    struct Bounds {
        voters: u8 = Key::new("voters", 3, 5, 3),
        more: u8 = Key::new("1: a later generation; 2: the same one; 3: voter 1 is replaced; 4: wiped; 5: 1 and 0 are replaced", 0, 5, 0),
        begin: u8 = Key::new("0: after the bootstrap; 1: voter 0 leads; 2: the last voter leads; 3: it was replaced", 0, 3, 0),
        candidates: u8 = Key::new("the folders that stand for election, one bit each", 0, 255, 0),
        terms: u8 = Key::new("the last term", 1, 200, 1),
        leases: u8 = Key::new("0: no clocks, and winners wait for ever; 1: leases, but hosts lose the fast failover; 2: not those of candidates and new folders; 3: none does", 0, 3, 0),
        heartbeats: u8 = Key::new("heartbeats that renew a lease; 255: any number", 0, 255, 0),
        resigns: bool = Key::new("1: winners may resign, and check their quorum", 0, 1, 0),
        cut: u8 = Key::new("for the election, voter 1 reaches 1: all but voter 0; 2: nobody; 3: only new folders, and they only it", 0, 3, 0),
        differs: bool = Key::new("1: the first replacement has another lease", 0, 1, 0),
        crashes: u8 = surroundings::CRASHES,
        works: bool = Key::new("for liveness: 1: each candidate resigns once it has a lease", 0, 1, 0),
        endless: bool = Key::new("for replaying a missed goal: 1: timers expire whatever the bounds say", 0, 1, 0),
    }
}

const PLAIN: Bounds = Bounds::DEFAULT;
/// Voters 0 and 1 both need the vote of the replaced one.
const LOST_VOTE: Bounds = Bounds { candidates: 0b11, cut: 1, ..PLAIN };
const TWICE: Bounds = Bounds { more: 1, begin: 3, ..LOST_VOTE };
const TWINS: Bounds = Bounds { more: 2, ..PLAIN };
const TWO_AT_ONCE: Bounds = Bounds { more: 3, ..PLAIN };
/// The retired folder of voter 2 could elect voter 1's replacement, while its successor elects voter 0.
const RETIRED_RETURNS: Bounds = Bounds { begin: 3, candidates: 0b1_0001, cut: 1, ..TWO_AT_ONCE };
/// The old folder renews the lease of voter 0, and then the new one elects voter 1.
const LOST_GRANT: Bounds =
    Bounds { begin: 1, candidates: 0b10, terms: 2, leases: 2, heartbeats: 1, cut: 3, ..PLAIN };
const LOST_LEADER: Bounds = Bounds { begin: 2, candidates: 0b1000, leases: 3, cut: 2, ..LOST_GRANT };
const OTHER_LEASE: Bounds = Bounds { differs: true, ..PLAIN };

#[cfg_attr(fuzzing, inline)]
pub(crate) fn model() -> Model {
    let quick = [
        ("lost-vote", LOST_VOTE),
        ("both-folders-stand", Bounds { candidates: 0b1100, ..PLAIN }),
        ("crash", Bounds { candidates: 0b1, crashes: 1, ..PLAIN }),
        ("twice", TWICE),
        ("aborted", Bounds { more: 1, crashes: 1, ..PLAIN }),
        ("twins", TWINS),
        ("two-at-once", TWO_AT_ONCE),
        ("retired-returns", RETIRED_RETURNS),
        ("wiped-peer", Bounds { more: 4, ..PLAIN }),
        ("other-lease", OTHER_LEASE),
        ("four-voters", Bounds { voters: 4, ..PLAIN }),
        ("first-lease", Bounds { candidates: 0b1000, leases: 1, cut: 2, ..PLAIN }),
        ("lost-grant", LOST_GRANT),
        ("lost-leader", LOST_LEADER),
        ("resign", Bounds { terms: 1, candidates: 0, heartbeats: 0, resigns: true, ..LOST_LEADER }),
    ];
    let full = [
        ("all-replaced", Bounds { more: 5, ..PLAIN }),
        ("all-stand", Bounds { candidates: 0b1111, ..PLAIN }),
        ("two-terms", Bounds { terms: 2, crashes: 1, ..LOST_VOTE }),
        ("five-voters", Bounds { voters: 5, begin: 3, ..TWO_AT_ONCE }),
        ("lost-grant-all-fast", Bounds { leases: 3, ..LOST_GRANT }),
        ("lost-grant-more-links", Bounds { cut: 1, ..LOST_GRANT }),
        ("retired-returns-all-links", Bounds { cut: 0, ..RETIRED_RETURNS }),
        ("lost-leader-resigns", Bounds { resigns: true, crashes: 1, ..LOST_LEADER }),
    ];
    crate::omissions::new_model(
        "voter-replacement",
        "an election in which lost data directories are replaced, and return",
        |bounds| space(bounds, Published, Tamper::default()),
    )
    .profiles(&quick, &full)
    .walks(walks::draw)
    .guarantees("OneWinner", "a replaced voter never votes twice", &["voters", "terms", "crashes"])
    .live(liveness::PROFILES)
    .endless(|bounds| Bounds { endless: true, heartbeats: Faults::ENDLESS, ..bounds })
    .mutants(space, mutants::MUTANTS, liveness::MUTANTS)
    .explains(crate::sentences::OF_CHECKER)
    .explains(crate::leadership::sentences::SHARED)
    .explains(sentences::OWN)
}

fn space<R: Rules>(&bounds: &Bounds, rules: R, tamper: Tamper<Process<R>>) -> Result<Space, BoundsError> {
    if bounds.differs && bounds.begin == 3 {
        return Err(BoundsError::Contradiction("a replacement with another lease never gets to begin=3"));
    }
    if bounds.works && (bounds.more > 0 || bounds.begin > 0) {
        return Err(BoundsError::Contradiction("works needs more=0 and begin=0"));
    }
    let mut cluster = Cluster::new(bounds.folders().map(|(node, ..)| (node, bounds, rules)))
        .tamper(tamper)
        .prologue(prologue(bounds))
        .repeat_prologue()
        .environment(move |process, event| allows(bounds, process, event))
        .budgets([bounds.heartbeats], |event| (*event == Event::Timer(HEARTBEAT)).then_some(0))
        .crashes(bounds.crashes)
        .transitions(transitions::expected(bounds), transitions::name)
        .describe(Process::describe)
        .traceable();
    if bounds.works {
        cluster = cluster.live(liveness::liveness());
    } else if bounds.resigns {
        cluster = cluster.inputs([Input::Resign]);
    }
    // The profiles without an election keep all messages, so that the properties of steps judge each one.
    if bounds.candidates > 0 {
        cluster = cluster.dead(is_dead);
    }
    if bounds.leases > 0 {
        cluster = cluster.timed(move |node, timer| {
            if node == bounds.replacement() && rules.is_hasty() { Window::ANY } else { window(*timer) }
        });
    }
    Ok(properties::add(cluster, bounds).into_space())
}

impl Bounds {
    /// Each node, with its voter and its folder. A folder's id is the number of its node.
    fn folders(self) -> impl Iterator<Item = (NodeId, NodeId, Folder)> {
        let last = u32::from(self.voters) - 1;
        let more = match self.more {
            0 => vec![],
            1 => vec![(last, 2)],
            2 => vec![(last, 1)],
            3 => vec![(1, 1)],
            4 => vec![(1, 0)],
            _ => vec![(1, 1), (0, 1)],
        };
        let all = (0..=last).map(|voter| (voter, 0)).chain([(last, 1)]).chain(more);
        (0..).zip(all).map(|(node, (voter, generation))| {
            (NodeId::outside(node), NodeId::outside(voter), Folder::new(node.into(), generation))
        })
    }

    fn identity(self, node: NodeId) -> (NodeId, Folder) {
        let (_, voter, folder) = self.folders().nth(node.index()).expect("each node is a folder");
        (voter, folder)
    }

    fn replacement(self) -> NodeId {
        NodeId::outside(self.voters.into())
    }

    fn is_candidate(self, node: NodeId) -> bool {
        NodeSet::from_bits(self.candidates.into()).contains(node)
    }

    /// Whether this node's host passes on the messages and timers of the fast failover. Each one that does adds a clock, which
    /// multiplies the states.
    fn is_fast(self, node: NodeId) -> bool {
        let is_chosen = self.is_candidate(node) || self.identity(node).1.generation > 0;
        (self.leases == 3 || self.leases == 2 && is_chosen) && !self.is_cut([node; 2])
    }

    fn is_cut(self, nodes: [NodeId; 2]) -> bool {
        let ends = nodes.map(|node| self.identity(node));
        let includes = |voter| ends.iter().any(|(it, _)| it.get() == voter);
        match self.cut {
            0 => false,
            1 => includes(1) && includes(0),
            2 => includes(1),
            _ => {
                let [one, other] = ends.map(|(voter, folder)| voter.get() == 1 || folder.generation > 0);
                one != other
            }
        }
    }
}

fn is_dead<R: Rules>(packet: &Packet, from: NodeId, to: &Process<R>) -> bool {
    let (voter, folder) = to.bounds.identity(from);
    let is_retired = to.roster.known().get(&voter).is_some_and(|it| it.generation > folder.generation);
    match packet {
        Packet::Roster(_) => is_retired || to.knows(from) && !to.bounds.works,
        Packet::Server(Message::Bootstrapped(_) | Message::RecoverReply { .. }) if to.takes_part => true,
        Packet::Server(_) => is_retired && !to.roster.admits(voter, folder),
    }
}

fn window(timer: Timer) -> Window {
    let timing = Timing::default();
    match timer {
        Timer::Server(timer @ Lease(_)) => lease_clocks::holder(*timer.duration(timing).end()),
        Timer::Server(timer @ (Wait(_) | Silence(_) | Grace(_))) => {
            lease_clocks::successor(*timer.duration(timing).start())
        }
        Timer::Server(_) | Timer::Dial => Window::ANY,
    }
}

/// Any prologue also completes the bootstrap.
fn prologue<R: Rules>(bounds: Bounds) -> Vec<(NodeId, Event<Process<R>>)> {
    let new = bounds.replacement();
    let leader = match bounds.begin {
        0 => return vec![(new, Event::Timer(HELLO))],
        1 => NodeId::default(),
        2 => bounds.identity(new).0,
        _ => return [Timer::Dial, HELLO].map(|timer| (new, Event::Timer(timer))).into(),
    };
    let wait = (bounds.leases > 0).then_some(Event::Timer(Timer::Server(Wait(Term::new(1)))));
    [Event::Input(Input::Campaign), Event::Timer(ELECTION)]
        .into_iter()
        .chain(wait)
        .map(|it| (leader, it))
        .collect()
}

fn allows<R: Rules>(bounds: Bounds, process: &Process<R>, event: &Event<Process<R>>) -> bool {
    match event {
        Event::Timer(_) if bounds.endless => true,
        Event::Timer(ELECTION) => {
            bounds.is_candidate(process.node) && process.term().get() < bounds.terms.into()
        }
        Event::Timer(Timer::Server(Standby(term))) => {
            !bounds.is_candidate(process.node) || term.get() < bounds.terms.into()
        }
        Event::Timer(Timer::Server(Wait(_))) => bounds.leases > 0,
        Event::Timer(QUORUM) => bounds.resigns,
        Event::Input(_) => process.has_won(),
        _ => true,
    }
}

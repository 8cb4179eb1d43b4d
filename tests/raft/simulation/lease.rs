//! Hosts that read by lease (thesis 6.4.1), each with its own clock, and ways in which they can break the
//! rules.
//!
//! After every event anywhere, the simulation tries to read at each leader that has a lease. The read
//! must see everything that is committed at that moment.

use althing::NodeId;
use althing::clock::Drift;
use althing::raft::election::{self, Role};
use althing::raft::lease::{Lease, NoLease};
use althing::raft::{Leading, Published, Rules};

use super::counts::What;
use super::world::{Happening, T, World};

/// The hosts' clocks and behaviour.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Leases {
    /// Each host's clock runs at one of these rates: the length of its millisecond, in microseconds.
    pub(crate) clocks: &'static [u64],
    /// Whether a restarted server waits for the minimum election timeout before it takes part.
    pub(crate) waits: bool,
    pub(crate) missing: Missing,
}

/// Hosts that keep all rules, with clocks as far apart as allowed.
pub(crate) const HONEST: Leases =
    Leases { clocks: &[800, 1_000, 1_333], waits: true, missing: Missing::Nothing };

/// The published rules, or all of them except one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Missing {
    Nothing,
    /// The leader keeps its lease after it has told another server to start an election.
    MayLease,
    /// A late answer makes a follower forget its leader.
    HeedsAnswers,
}

impl election::Rules for Missing {
    fn accepts_answers(&self, role: Role) -> bool {
        *self == Self::HeedsAnswers || Published.accepts_answers(role)
    }
}

impl Rules for Missing {
    fn may_lease(&self, leading: &Leading) -> bool {
        *self == Self::MayLease || Published.may_lease(leading)
    }
}

/// A new lease. Every host has one after each start.
pub(crate) fn none() -> Lease {
    // The clocks run at between 1,000 / 1,333 and 1,000 / 800 of the true speed: within 1/4 of it.
    let drift = Drift::new(1, 4).expect("the drift is less than 1");
    Lease::new(T, drift).expect("the lease lasts three fifths of the timeout")
}

impl World {
    fn clock(&self, node: NodeId) -> u64 {
        self.now * 1_000 / self.hosts[node.index()].rate
    }

    /// The leader asks for a lease, as its host does with each heartbeat.
    pub(crate) fn renew(&mut self, node: NodeId) -> Result<(), String> {
        let (now, committed) = (self.clock(node), self.safety.committed());
        let host = &mut self.hosts[node.index()];
        let Some(server) = host.server.as_ref().filter(|server| server.is_leader()) else { return Ok(()) };
        self.questions += 1;
        let token = u64::MAX - self.questions; // No client uses this number.
        let question = host.lease.ask(server, token, now);
        self.reads.insert(token, committed);
        self.step(node, althing::Event::Input(question))
    }

    /// Tries to read at every leader by its lease.
    pub(crate) fn read_leases(&mut self) -> Result<(), String> {
        let committed = self.safety.committed();
        for node in self.all() {
            let (now, host) = (self.clock(node), &self.hosts[node.index()]);
            let Some(server) = host.server.as_ref().filter(|server| server.is_leader()) else { continue };
            let what = match host.lease.read(server, now) {
                Ok(index) if index < committed => {
                    return Err(format!(
                        "{node}: its lease allows a stale read, as of {index}, when {committed} is committed"
                    ));
                }
                Ok(_) => What::LeasesRead,
                Err(_) if server.commit() < committed => What::StaleLeadersWithoutLease,
                Err(NoLease::HandedOver) => What::LeasesHandedOver,
                Err(NoLease::Expired { .. }) => What::LeasesEnded,
                Err(NoLease::NotLeader { .. } | NoLease::CheckQuorumOff) => {
                    return Err(format!("{node}: a leader with check-quorum must be able to have a lease"));
                }
                Err(NoLease::NotReady | NoLease::Unanswered) => continue,
            };
            self.counts.add(what, 1);
        }
        Ok(())
    }

    /// Restarts a server that is down. With leases it first waits for the minimum election timeout,
    /// because it has forgotten which leader it heard.
    pub(crate) fn come_back(&mut self, node: NodeId) -> Result<(), String> {
        let waits = self.profile.leases.is_some_and(|leases| leases.waits);
        let host = self.host(node);
        if !waits || host.start == 0 || host.server.is_some() {
            return self.restart(node);
        }
        let (start, wait) = (host.start, T * host.rate / 1_000);
        self.after(wait, Happening::Restart(node, start));
        Ok(())
    }
}

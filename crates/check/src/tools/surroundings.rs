//! Bounds that most models share: faults, the network and reductions.

use althing::machine::Machine;
use althing::observe::History;
use althing::relabel::Relabel;

use crate::base::bounds::{BoundsError, Key};
use crate::declare::cluster::Cluster;
use crate::faults::cell::Symmetric;
use crate::faults::network::{Faults, MOST_ALIKE, Network};

/// The value for any number of faults or inputs.
pub const ENDLESS: u64 = Faults::ENDLESS as u64;
/// More terms or entries than any run reaches.
pub const ENDLESS_TERMS: u64 = 1_000_000_000;

/// Crashes of nodes.
pub const CRASHES: Key = Key::new("crashes, each followed by a restart; 255: any number", 0, ENDLESS, 0);
/// Whether states that differ only in the names of the nodes count as one.
pub const SYMMETRY: Key =
    Key::new("1: states that differ only in the names of the servers count as one", 0, 1, 0);
/// Whether [dead](Cluster::dead) messages are dropped.
pub const REDUCE: Key = Key::new("1: drop messages that can no longer change anything", 0, 1, 1);
/// Which [`Network`] the cluster has.
pub const IN_FLIGHT: Key =
    Key::new("1: limit the losses, duplicates and cuts; 0: any number of them", 0, 1, 0);
/// Messages that the network loses.
pub const LOSSES: Key = Key::new("messages lost, with in_flight=1; 255: any number", 0, ENDLESS, 0);
/// Messages that the network delivers twice.
pub const DUPLICATES: Key =
    Key::new("messages that arrive twice, with in_flight=1; 255: any number", 0, ENDLESS, 0);
/// How often the network is cut in two.
pub const CUTS: Key =
    Key::new("times the network is cut in two, with in_flight=1; 255: any number", 0, ENDLESS, 0);

/// Timers that expire although they were stopped.
pub const LATE_TIMERS: Key =
    Key::new("timers that expire although they were stopped or restarted; 255: any number", 0, ENDLESS, 0);

/// What can go wrong around the machines.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Surroundings {
    /// How often each fault may happen.
    pub faults: Faults,
    /// Whether the network is [`Network::InFlight`], which limits its faults.
    pub in_flight: bool,
    /// Whether states that differ only in the names of the nodes count as one.
    pub symmetry: bool,
}

impl Surroundings {
    /// Checks that these bounds can be combined in a cluster of this size.
    ///
    /// # Errors
    /// [`BoundsError::Contradiction`] if they cannot.
    pub fn validate(&self, nodes: u8) -> Result<(), BoundsError> {
        let Faults { crashes: _, losses, duplicates, cuts, late_timers: _ } = self.faults;
        let is_counted = losses > 0 || duplicates > 0 || cuts > 0;
        Err(BoundsError::Contradiction(if is_counted && !self.in_flight {
            "losses, duplicates and cuts need in_flight=1; with in_flight=0 any number of them can happen"
        } else if self.symmetry && self.in_flight {
            "symmetry=1 needs in_flight=0"
        } else if self.symmetry && usize::from(nodes) > MOST_ALIKE {
            "symmetry=1 works for at most 6 nodes"
        } else {
            return Ok(());
        }))
    }

    /// Adds these faults and this network to the cluster. Here, 0 crashes also turns the default crash off.
    #[must_use]
    pub fn around<M: Machine, H: History<M>>(&self, mut cluster: Cluster<M, H>) -> Cluster<M, H> {
        cluster.options.states_crashes = true;

        let network = if self.in_flight { Network::InFlight } else { Network::Monotone };
        cluster.faults(self.faults).network(network)
    }

    /// The same, for a cluster that can be [symmetric](Cluster::symmetric).
    #[must_use]
    pub fn around_alike<M, H>(&self, cluster: Cluster<M, H>) -> Cluster<M, H>
    where
        M: Symmetric,
        H: History<M> + Relabel,
    {
        let cluster = self.around(cluster);
        if self.symmetry { cluster.symmetric() } else { cluster }
    }
}

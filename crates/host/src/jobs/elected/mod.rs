//! One of several managers: a [`Node`] that runs `Replicated<JobService>`.
//!
//! | purpose | file |
//! |---|---|
//! | repeats the application's requests until a leader answers | `requests` |
//! | connects the replica to the contractors and to the calls that wait for a job | `observer` |
//! | gives a new leader the time to copy its state | `takeover` |

mod observer;
mod requests;
mod takeover;

use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::ManagerConfig;
use althing::contract_net::jobs::service::{self, JobService};
use althing::raft::{self, Membership};
use althing::replicated::{self, Limits, Replicated};
use althing::{NodeId, NodeSet};

use super::waiters::Waiters;
use super::{KIND, MANAGER_ID, is_of_single_manager};
use crate::cluster_name::full_name;
use crate::network::Trust;
use crate::node::{self, Node};
use crate::runner::Start;
use crate::{Error, Setup, Timing, journal};
use observer::ReplicaObserver;
use requests::Caller;
pub(super) use requests::Outcome;

pub(super) type Replica = Replicated<JobService>;
type Timer = replicated::Timer<service::Timer>;

/// The version of the stored `service::Disk`.
pub(super) const DATA_VERSION: u32 = 1;
/// A contractor renews its lease four times in a lease, so three quarters are left when the leader dies. An election takes up to
/// two timeouts, so there is time for a split vote, and a quarter of a lease for the round trips.
const ELECTION_TIMEOUTS_PER_LEASE: u32 = 8;
/// A request whose answer was lost is repeated after a lease, or after this time if that is longer.
const MIN_REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// A new pod often starts before its name is in the DNS.
const NAME_TIMEOUT: Duration = Duration::from_secs(60);
/// Heartbeats queue behind the entries that are on their way to a follower.
const IN_FLIGHT_BYTES: u64 = 2 << 20;

/// The application's end of a replica. Clones are the same.
#[derive(Clone)]
pub(super) struct Elected {
    pub(super) node: Node<Replica>,
    caller: Arc<Caller>,
}

impl Elected {
    /// `configure` completes the configuration of the manager's machine.
    pub(super) async fn start(
        setup: Setup,
        managers: Vec<(u8, String)>,
        timing: Timing,
        configure: impl FnOnce(ManagerConfig) -> ManagerConfig,
        waiters: Waiters,
    ) -> Result<Self, Error> {
        let mut network = setup.network(KIND, managers, NAME_TIMEOUT).await?;
        let founders = setup.founders.unwrap_or_else(|| network.peers.keys().copied().collect());
        network.cluster = full_name(&setup.name, founders);

        let manager = configure(ManagerConfig::new(NodeId::outside(MANAGER_ID.into()), timing));
        let service = service::Config::new(manager.with_first_token(setup.first_token()), setup.random_id());
        // A busy replica would drop the renewals of leases. The callers' windows and the intake limit what waits instead.
        let limits = Limits { waiting: u64::MAX, waiting_bytes: u64::MAX, ..Limits::default() };
        let machine = replicated::Config::new(raft_config(network.id, founders, setup.priority), service)
            .with_limits(limits);

        let group = setup.name.clone();
        let observer = move || ReplicaObserver::new(&group, timing, waiters.clone());
        let config = move |start: &Start| node::Config {
            patience: timing.lease().max(MIN_REQUEST_TIMEOUT),
            version: DATA_VERSION,
            program: concat!("althing-host ", env!("CARGO_PKG_VERSION")).into(),
            ..node::Config::new(&start.folder, start.network.clone(), move |timer| match timer {
                Timer::Raft(timer) => timer.duration(election_timeout(timing)),
                Timer::Machine(_, timer) => timer.duration()..=timer.duration(),
            })
        };
        let start = setup.start(network, Trust::Anybody)?;
        let node = Node::start_observed(start, machine, config, observer).await.map_err(explain)?;
        Ok(Self { node, caller: Arc::default() })
    }
}

fn election_timeout(timing: Timing) -> Duration {
    timing.lease() / ELECTION_TIMEOUTS_PER_LEASE
}

/// A manager that is no initial member waits until an operator adds it.
fn raft_config(id: NodeId, founders: NodeSet, priority: u8) -> raft::Config {
    let initial = Membership::new(founders, NodeSet::EMPTY).ok().filter(|_| founders.contains(id));
    raft::Config::new(id, initial.unwrap_or(Membership::UNKNOWN))
        .with_limits(raft::Limits { in_flight_bytes: IN_FLIGHT_BYTES, ..raft::Limits::default() })
        .with_priority(priority)
}

/// Says what to do with a folder that belongs to a single manager or to another list of managers.
fn explain(error: Arc<node::Error>) -> Error {
    let node::Error::Journal(journal::Error::Identity { found, .. }) = &*error else { return error.into() };
    let advice = if is_of_single_manager(found) {
        "It has the jobs of a single manager. To begin a cluster with them, pass that folder to `jobs::restore`"
    } else {
        "Keep the group's name and the manager's id. If the members have changed, pass the initial ones with `--founders`"
    };
    Error::Invalid(format!("{error}. {advice}"))
}

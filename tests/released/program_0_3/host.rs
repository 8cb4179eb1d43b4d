//! The types that the election and the jobs share, `Runner`, and the additions to `Node`.

use std::fmt::Debug;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use althing::clock::LeaseOutOfRange;
use althing::machine::Value;
use althing::raft::leadership::Disagreement;
use althing::{Durable, Machine, hosted};
use althing_host::network::Tls;
use althing_host::node::{self, AskError, LeaderChanges, Node, Portable, Runnable};
use althing_host::{Error, Lease, Runner, Serializable, Setup, Timing, journal};

#[test]
fn a_setup_is_local_by_default() {
    let setup = Setup::new("released", 1, "folder");
    assert!(!setup.allow_remote);
    assert!(setup.listen.is_none());
    assert!(setup.tls.is_none());
}

/// A voter refuses a folder with another timing, so a new default would lock users out.
#[test]
fn the_default_timing_stays() {
    assert_eq!(Timing::default().lease(), Duration::from_secs(1));
}

#[expect(dead_code)]
fn setup_and_errors(name: &str, folder: impl AsRef<Path>) {
    types! {
        Setup::new(name, 0_u8, folder) => Setup;
        Timing::new => fn(Duration) -> Result<althing::clock::Timing, LeaseOutOfRange>;
        [Timing::lease, Timing::wait, Duration::from] => [fn(Timing) -> Duration; 3];
        [Error::Invalid, Error::UnknownJob, Error::Failed] => [fn(String) -> Error; 3];
        [Error::Host, Error::from] => [fn(Arc<node::Error>) -> Error; 2];
        Error::OtherFolder => fn(u32) -> Error;
        Error::Disagreement => fn(Box<Disagreement>) -> Error;
        Error::Full => Error;
        node::Error::ShutDown => node::Error;
        |folder| journal::Error::InterruptedRestore { folder } => fn(String) -> journal::Error;
    }
    fields! {
        Setup {
            name: String, id: u8, folder: PathBuf, listen: Option<SocketAddr>, tls: Option<Tls>,
            allow_remote: bool,
        }
    }
    implements! {
        Setup, Lease, Error, LeaderChanges => [Clone + Debug + Send + Sync + Unpin + 'static];
        Error, LeaseOutOfRange => [std::error::Error + Send + Sync];
        LeaseOutOfRange => [Copy + Eq];
        Timing => [Value + Copy + Ord + Default + Portable + TryFrom<Duration, Error = LeaseOutOfRange>];
    }
}

#[expect(dead_code)]
async fn leases<T>(lease: &Lease, local_work: impl Future<Output = T>) {
    types! {
        Lease::token => fn(&Lease) -> u64;
        Lease::is_valid => fn(&Lease) -> bool;
        lease.hold::<T>(local_work).await => Option<T>;
    }
    futures! {
        lease.hold(async { 0_u8 }) => Option<u8>;
    }
}

#[expect(dead_code)]
fn a_runner_starts_any_machine<M>(
    config: node::Config<M>,
    machine: M::Config,
    on_output: impl FnMut(M::Output) + Send + 'static,
) where
    M: Machine<Message: Portable, Durable: Portable + Durable<Write: Portable>>,
{
    futures! {
        Runner::start(config, machine, on_output) => Result<Runner<M>, node::Error>;
    }
    implements! {
        Runner<M> => [Clone + Send + Sync + Unpin + 'static];
    }
}

#[expect(dead_code)]
fn runners<M: Serializable, T: Send + 'static>(
    runner: &Runner<M>,
    input: M::Input,
    look: impl FnOnce(&M) -> T + Send + 'static,
) {
    types! {
        runner.address() => SocketAddr;
    }
    futures! {
        runner.input(input) => Result<(), Arc<node::Error>>;
        runner.inspect::<T>(look) => Result<T, Arc<node::Error>>;
        runner.ended() => Result<(), Arc<node::Error>>;
        runner.shutdown() => Result<(), Arc<node::Error>>;
    }
}

#[expect(dead_code)]
fn nodes<M: Runnable>(node: &Node<M>, estimate: fn(&M::Request) -> Duration) {
    let mut changes: LeaderChanges = node.leadership();
    futures! {
        changes.next() => Option<hosted::Status>;
        node.limit_batches(estimate) => Result<(), AskError>;
    }
}

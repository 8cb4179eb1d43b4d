//! The additions to the setup, the errors, the journal and the simulated network.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU64;
use std::pin::Pin;
use std::time::Duration;

use althing::{Durable, NodeId};
use althing_host::journal::Migrations;
use althing_host::journal::simulated::Disk;
use althing_host::network::Sockets;
use althing_host::network::simulated::{self, Wires};
use althing_host::node::Error as NodeError;
use althing_host::{Error, Setup, Simulation};
use tokio::time::Instant;

fn setup_and_errors() {
    types! {
        Error::Refused => fn(String) -> Error;
        Error::Unreported => fn(usize) -> Error;
        NodeError::OtherManager => NodeError;
    }
    fields! {
        Setup { generation: u32 }
    }
    variants! {
        Error::Replaced { peer: u32, generation: u32 }
        NodeError::Replaced { peer: NodeId, generation: u32 }
        NodeError::OtherGeneration { stored: u32, given: u32 }
    }
}

fn journal<D: Durable>() {
    types! {
        Migrations::warn_at => fn(Migrations<D>, fn(&D::Write) -> bool, &'static str) -> Migrations<D>;
    }
}

fn network(setup: Setup, simulation: impl Simulation, sockets: &impl Sockets, address: &str) {
    types! {
        setup.simulated(simulation) => Setup;
        Wires::shape => fn(&Wires, IpAddr, IpAddr, Duration, NonZeroU64);
        Wires::name => fn(&Wires, &str, &[SocketAddr], Duration);
    }
    futures! {
        sockets.resolve(address) => io::Result<Vec<String>>;
    }
}

/// A user's simulation. It derives nothing, so a new supertrait or required method is a compile error.
struct Own(Box<dyn Simulation>);

impl Simulation for Own {
    fn disk(&self) -> Disk {
        self.0.disk()
    }

    fn sockets(&self) -> simulated::Sockets {
        self.0.sockets()
    }

    fn seed(&self) -> u64 {
        self.0.seed()
    }

    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        self.0.spawn(task);
    }

    fn now(&self) -> Duration {
        self.0.now()
    }

    fn instant_of(&self, time: Duration) -> Instant {
        self.0.instant_of(time)
    }
}

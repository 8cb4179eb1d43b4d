//! The election with leases, in a simulation and on real sockets.

use std::path::Path;
use std::time::Duration;

use althing::NodeSet;
use althing::raft::leadership::{self, Input, Leadership, Output, Timer};
use althing_host::election::Election;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::Config;
use althing_host::{Error, Runner, Setup, Timing};
use althing_test_support::sized;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::{address, network};
use crate::support::{LONG, Port};

#[tokio::test(start_paused = true)]
async fn in_partitions_with_drifting_clocks_each_leader_has_time_to_stop() {
    let wires = Wires::new(1);
    let voters = NodeSet::first(3);
    let timing = Timing::default();
    let (sender, mut outputs) = mpsc::unbounded_channel();
    let mut runners = Vec::new();
    for (id, rate) in voters.iter().zip([0.91, 1.0, 1.09]) {
        let duration = move |timer: Timer| {
            timer.duration(timing).start().div_f64(rate)..=timer.duration(timing).end().div_f64(rate)
        };
        let config = Config { seed: id.get().into(), ..Config::new("", network(id, 3), duration) };
        let machine = leadership::Config::new(id, voters, timing).expect("it is a voter");
        let sender = sender.clone();
        let on_output = move |output| _ = sender.send((id, output, Instant::now()));
        let started = Runner::<Leadership>::simulate(
            Disk::default(),
            wires.machine(address(id).ip()),
            config,
            machine,
            on_output,
        );
        let (runner, run) = started.await.expect("the disk and the port are free");
        tokio::spawn(run);
        runner.input(Input::Campaign).await.expect("it is up");
        runners.push(runner);
    }
    let mut next = async || timeout(LONG, outputs.recv()).await.ok().flatten().expect("the election goes on");
    let mut elected = next().await;
    for round in (0..200).step_by(sized(7, 1)) {
        let (leader, Output::Elected(term), _) = elected else { panic!("{elected:?}") };
        sleep(Duration::from_millis(round * 7)).await;
        let routes = voters.iter().flat_map(|other| [(leader, other), (other, leader)]);
        let routes: Vec<_> = routes.map(|(from, to)| (address(from).ip(), address(to).ip())).collect();
        routes.iter().for_each(|(from, to)| wires.cut(*from, *to));
        let deposed = next().await;
        assert_eq!((deposed.0, deposed.1), (leader, Output::Deposed(term)));
        elected = next().await;
        assert!(
            elected.1 > Output::Elected(term) && elected.2 - deposed.2 > timing.lease() / 4,
            "{elected:?}"
        );
        routes.iter().for_each(|(from, to)| wires.mend(*from, *to));
    }
}

async fn join(folder: &Path, id: u8, ports: &[Port]) -> Result<Election, Error> {
    let timing = Timing::new(Duration::from_millis(200)).expect("it is in range");
    let setup = Setup::new("test", id, folder.join(id.to_string()));
    Election::join_above(100, setup, ports.iter().map(|port| port.address), timing).await
}

#[tokio::test]
async fn a_leader_that_resigns_still_votes_for_its_successor() -> Result<(), Error> {
    let folder = tempfile::tempdir().expect("there is room");
    let ports = [(); 2].map(|()| Port::reserve());
    let mut first = join(folder.path(), 0, &ports).await?;
    let mut second = join(folder.path(), 1, &ports).await?;
    let old = timeout(LONG, first.elected()).await.expect("it is the only candidate")?;
    first.resign().await?;
    assert!(!old.is_valid() && old.token() > 100);
    let new = timeout(LONG, second.elected()).await.expect("it is the only candidate")?;
    second.shutdown().await?;
    assert!(!new.is_valid() && new.token() > old.token());
    Ok(())
}

#[tokio::test]
async fn a_change_from_three_voters_to_five_is_refused() -> Result<(), Error> {
    let folder = tempfile::tempdir().expect("there is room");
    let ports = [(); 5].map(|()| Port::reserve());
    let mut old = Vec::new();
    for id in 0..3 {
        old.push(join(folder.path(), id, &ports[..3]).await?);
    }
    timeout(LONG, old[0].elected()).await.expect("all voters are up")?;
    old.remove(2).shutdown().await?;
    let restarted = join(folder.path(), 2, &ports).await.err().expect("its folder has other voters");
    assert!(
        restarted.to_string().contains("server 2 was first started with the voters {n0, n1, n2},"),
        "{restarted}"
    );
    let new = async { join(folder.path(), 3, &ports).await?.elected().await };
    assert!(matches!(timeout(LONG, new).await, Ok(Err(Error::Disagreement(_)))));
    join(folder.path(), 2, &ports[..3]).await.map(drop)
}

#[tokio::test]
async fn wrong_arguments_are_named() {
    let folder = tempfile::tempdir().expect("there is room");
    for (id, peers, expected) in [
        (2, ["127.0.0.1:1", "127.0.0.1:2"], "ids count from 0"),
        (0, ["127.0.0.1:1", "127.0.0.1:1"], "two processes have the address"),
        (0, ["127.0.0.1:1", "127.0.0.1"], "is not an address"),
        (0, ["127.0.0.1:1", ":2"], "is not an address"),
        (0, ["127.0.0.1:1", "127.0.0.1:0"], "give the port on which it listens"),
        (0, ["127.0.0.1", "127.0.0.1:2"], "cannot listen on"),
    ] {
        let error = Election::join(Setup::new("test", id, &folder), peers, Timing::default()).await.err();
        assert!(error.as_ref().is_some_and(|error| error.to_string().contains(expected)), "{error:?}");
    }
}

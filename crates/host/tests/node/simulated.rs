//! Nodes under simulated time, on simulated disks and wires.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use althing::raft::{self, Membership};
use althing::replicated::{self, Replicable, Replicated, Timer};
use althing::{NodeId, NodeSet};
use althing_host::journal::simulated::Disk;
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{AskError, Config, LeaderChanges, Node, Runnable};
use althing_test_support::sized;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::{Counter, node};

type Replica = Node<Replicated<Counter>>;

pub(super) const ELECTION_TIMEOUT: Duration = Duration::from_millis(100);

pub(super) fn address(id: u8) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1 + id], 7400))
}

async fn start(id: u8, wires: &Wires) -> Replica {
    start_among(3, id, Disk::default(), wires).await.0
}

/// Starts one of `size` voters. To kill it, abort the task.
pub(super) async fn start_among<M>(
    size: u8,
    id: u8,
    disk: Disk,
    wires: &Wires,
) -> (Node<Replicated<M>>, JoinHandle<()>)
where
    M: Replicable<Config = (), Timer = !>,
    Replicated<M>: Runnable<Config = replicated::Config<M>, Timer = Timer<!>>,
{
    let peers: BTreeMap<_, _> = (0..size).map(|peer| (node(peer), address(peer).to_string())).collect();
    let network = network::Config { peers, ..network::Config::new("test", node(id), address(id)) };
    let timers = |timer| match timer {
        Timer::Raft(timer) => raft::Timer::duration(timer, ELECTION_TIMEOUT),
        Timer::Machine(_, never) => match never {},
    };
    let config = Config { seed: id.into(), ..Config::new("", network, timers) };
    let members = Membership::new(NodeSet::first(size), NodeSet::EMPTY).expect("there are voters");
    let machine = replicated::Config::new(raft::Config::new(node(id), members), ());
    let sockets = wires.machine(address(id).ip());
    let (replica, run) =
        Node::simulate(disk, sockets, config, machine).await.expect("disk and port are free");
    (replica, tokio::spawn(run))
}

/// Asks all nodes again and again, and cuts off each leader for a while. Returns the answers with their times.
async fn disturb() -> Vec<(Duration, usize, Result<u64, AskError>)> {
    let (begin, wires) = (Instant::now(), Wires::new(7));
    let nodes = [start(0, &wires).await, start(1, &wires).await, start(2, &wires).await];
    let mut answers = Vec::new();
    for _ in 0..sized(6, 20) {
        for (number, node) in nodes.iter().enumerate() {
            let answer = node.ask(1).await;
            answers.push((begin.elapsed(), number, answer));
        }
        let leader = nodes[0].inspect(|replica| replica.raft().leader()).await.expect("the node is up");
        let Some(leader) = leader.map(NodeId::get) else { continue };
        let wires_of_leader = (0..3).flat_map(|other| [(leader, other), (other, leader)]);
        let wires_of_leader =
            wires_of_leader.map(|(from, to)| (address(from as u8).ip(), address(to as u8).ip()));
        wires_of_leader.clone().for_each(|(from, to)| wires.cut(from, to));
        sleep(Duration::from_millis(500)).await;
        wires_of_leader.for_each(|(from, to)| wires.mend(from, to));
    }
    answers
}

fn run() -> Vec<(Duration, usize, Result<u64, AskError>)> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.expect("it needs nothing").block_on(disturb())
}

#[test]
fn a_simulation_can_be_repeated() {
    let answers = run();
    assert_eq!(answers, run());
    let sums: Vec<_> = answers.iter().filter_map(|(_, _, answer)| answer.as_ref().ok()).collect();
    assert!(sums.is_sorted_by(|a, b| a < b), "{answers:?}");
    assert!(sums.len() > sized(15, 50), "{answers:?}");
}

#[tokio::test(start_paused = true)]
async fn each_node_tells_who_leads_until_it_stops() {
    async fn leader_after(term: u64, changes: &mut LeaderChanges) -> (u64, NodeId) {
        loop {
            let status = changes.next().await.expect("the node is up");
            if let Some(leader) = status.leader.filter(|_| status.term > term) {
                return (status.term, leader);
            }
        }
    }
    let wires = Wires::new(7);
    let nodes = [start(0, &wires).await, start(1, &wires).await, start(2, &wires).await];
    let (term, first) = leader_after(0, &mut nodes[0].leadership()).await;
    let mut own = nodes[first.index()].leadership();
    assert_eq!(leader_after(0, &mut own).await, (term, first), "a late subscriber gets the latest change");
    nodes[first.index()].shutdown().await.expect("nothing has failed");
    assert_ne!(leader_after(term, &mut nodes[(first.index() + 1) % 3].leadership()).await.1, first);
    assert_eq!(own.next().await, None);
}

//! Moments that only a node itself can bring about.

use std::net::{SocketAddr, TcpListener};
use std::thread;
use std::time::Duration;

use althing::hosted::{Hosted, Report};
use althing::{Durable, Event, Machine, NodeId, Outbox};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::order::Order;
use super::{AskError, Config, Node};
use crate::journal::simulated::Disk;
use crate::network;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Nothing;

impl Durable for Nothing {
    type Write = Nothing;

    fn apply(&mut self, _: &Nothing) {}
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Ask {
    /// Start a timer of a second.
    Start,
    /// Do nothing else for a second and a half.
    Block,
    /// Tell node 0 to stop its timer.
    Calm,
}

/// Whether its timer has expired.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Alarm(bool);

impl Machine for Alarm {
    type Config = ();
    type Durable = Nothing;
    type Input = (u64, Ask);
    type Message = ();
    type Timer = ();
    type Output = u64;

    fn restart((): (), _: Nothing, _: &mut Outbox<Self>) -> Self {
        Self(false)
    }

    fn durable(&self) -> Nothing {
        Nothing
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input((number, ask)) => {
                match ask {
                    Ask::Start => out.arm(()),
                    Ask::Block => thread::sleep(Duration::from_millis(1_500)),
                    Ask::Calm => out.send(NodeId::default(), ()),
                }
                out.output(number);
            }
            Event::Message { .. } => out.disarm(()),
            Event::Timer(()) => self.0 = true,
        }
    }
}

impl Hosted for Alarm {
    type Request = Ask;
    type Answer = ();

    fn inputs(requests: Vec<(u64, Ask)>) -> impl IntoIterator<Item = (u64, Ask)> {
        requests
    }

    fn report(number: u64) -> Report<Self> {
        Report::Answer(number, ())
    }
}

async fn start(id: NodeId, cluster: &str, listen: SocketAddr, peer: (NodeId, String)) -> Node<Alarm> {
    let network = network::Config { peers: [peer].into(), ..network::Config::new(cluster, id, listen) };
    let second = |()| Duration::from_secs(1)..=Duration::from_secs(1);
    let config = Config::new("", network, second);
    Node::start_in(|| Ok(Disk::default()), config, ()).await.expect("disk and port are free")
}

/// Two nodes. Only the second one can reach the other.
async fn pair() -> (Node<Alarm>, Node<Alarm>) {
    let [first, second] = [0, 1].map(|number| NodeId::new(number).expect("a small number"));
    let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
    let address = free.expect("a port is free");
    let cluster = format!("test {address}");
    (
        start(first, &cluster, address, (second, "127.0.0.1:1".into())).await,
        start(second, &cluster, SocketAddr::from(([127, 0, 0, 1], 0)), (first, address.to_string())).await,
    )
}

/// The message that stops the timer arrives in time, but the node is busy until the timer has expired.
#[tokio::test]
async fn a_busy_node_hears_its_messages_before_its_timers_expire() {
    let (busy, other) = pair().await;
    sleep(Duration::from_millis(300)).await; // They connect.
    busy.ask(Ask::Start).await.expect("it answers everything");
    let calm = async {
        sleep(Duration::from_millis(100)).await;
        other.ask(Ask::Calm).await
    };
    let (blocked, calmed) = tokio::join!(busy.ask(Ask::Block), calm);
    assert_eq!((blocked, calmed), (Ok(()), Ok(())));
    sleep(Duration::from_millis(100)).await;
    assert_eq!(busy.inspect(|alarm| alarm.0).await, Ok(false));
}

/// A caller has a place in the queue, but is interrupted before it takes it.
#[tokio::test]
async fn a_request_that_arrives_while_the_node_stops_has_an_answer() {
    let (node, _other) = pair().await;
    let place = node.orders.reserve().await.expect("the node is up");
    let stopping = node.clone();
    let stopping = tokio::spawn(async move { stopping.shutdown().await });
    sleep(Duration::from_millis(200)).await;
    let (reply, answer) = oneshot::channel();
    place.send(Order::Ask(Ask::Start, reply));
    let answer = timeout(Duration::from_secs(10), answer).await.expect("it never hears anything");
    assert_eq!(answer, Ok(Err(AskError::Stopped)));
    assert!(stopping.await.expect("no panic").is_ok());
}

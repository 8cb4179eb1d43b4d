//! Moments that only a node itself can bring about.

use std::net::{SocketAddr, TcpListener};
use std::sync::mpsc;
use std::time::Duration;

use althing::hosted::{Hosted, Report};
use althing::{Durable, Event, Machine, NodeId, Outbox};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::order::Order;
use super::{AskError, Config, Error, Node};
use crate::journal::simulated::Disk;
use crate::network;

const TIMER: Duration = Duration::from_millis(200);
/// Only ends tests that would hang.
const LIMIT: Duration = Duration::from_secs(60);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Nothing;

impl Durable for Nothing {
    type Write = Nothing;

    fn apply(&mut self, _: &Nothing) {}
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Ask {
    /// Start the timer.
    Start,
    /// Only answer.
    Ping,
    /// Tell node 0 to stop its timer.
    Calm,
    /// Block the thread for longer than a time slice.
    Work,
}

/// A timer that any message stops.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Alarm {
    has_heard: bool,
    has_expired: bool,
    /// The requests of [`Ask::Work`] before the timer expired.
    worked_in_time: u32,
}

impl Machine for Alarm {
    type Config = ();
    type Durable = Nothing;
    type Input = (u64, Ask);
    type Message = ();
    type Timer = ();
    type Output = u64;

    fn restart((): (), _: Nothing, _: &mut Outbox<Self>) -> Self {
        Self::default()
    }

    fn durable(&self) -> Nothing {
        Nothing
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input((number, ask)) => {
                match ask {
                    Ask::Start => out.arm(()),
                    Ask::Ping => {}
                    Ask::Work if self.has_expired => {}
                    Ask::Work => {
                        std::thread::sleep(TIMER / 10);
                        self.worked_in_time += 1;
                    }
                    Ask::Calm => out.send(NodeId::default(), ()),
                }
                out.output(number);
            }
            Event::Message { .. } => {
                self.has_heard = true;
                out.disarm(());
            }
            Event::Timer(()) => self.has_expired = true,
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

async fn start(id: NodeId, listen: SocketAddr, peer: (NodeId, SocketAddr)) -> Result<Node<Alarm>, Error> {
    let peers = [(peer.0, peer.1.to_string())].into();
    let network = network::Config { peers, ..network::Config::new("test", id, listen) };
    let config = Config { patience: LIMIT, seed: 1, ..Config::new("", network, |()| TIMER..=TIMER) };
    Node::start_in(|| Ok(Disk::default()), config, ()).await
}

/// Two nodes. Only the second one can reach the other.
async fn pair() -> (Node<Alarm>, Node<Alarm>) {
    let [first, second] = [0, 1].map(|number| NodeId::new(number).expect("a small number"));
    let no_port = SocketAddr::from(([127, 0, 0, 1], 0));
    loop {
        let address = TcpListener::bind(no_port).and_then(|free| free.local_addr()).expect("a port is free");
        let started = start(first, address, (second, no_port)).await;
        // Another test may have taken the port in between.
        if !matches!(started, Err(Error::Network(network::Error::InUse(_)))) {
            let other = start(second, no_port, (first, address)).await;
            return (started.expect("the disk is free"), other.expect("the disk is free"));
        }
    }
}

/// The message that stops the timer arrives in time, but the node is busy until the timer has expired.
#[tokio::test]
async fn a_busy_node_hears_its_messages_before_its_timers_expire() {
    let attempts = async {
        loop {
            if let Some(has_expired) = expires_while_busy().await {
                return has_expired;
            }
        }
    };
    assert_eq!(timeout(LIMIT, attempts).await, Ok(false));
}

/// Whether the machine saw its timer expire. Returns `None` if a stall has spoilt the order of events.
async fn expires_while_busy() -> Option<bool> {
    let (busy, other) = pair().await;
    let status = async || other.status().await.expect("the node is up");
    while status().await.connected.is_empty() {
        sleep(Duration::from_millis(1)).await;
    }
    // The listening side ends its handshake later, and must not be blocked before that.
    other.ask(Ask::Calm).await.expect("it answers everything");
    while !busy.inspect(|alarm| alarm.has_heard).await.expect("the node is up") {
        if status().await.connected.is_empty() {
            return None;
        }
        sleep(Duration::from_millis(1)).await;
    }
    busy.ask(Ask::Start).await.expect("it answers everything");

    let (blocked, is_blocked) = oneshot::channel();
    let (release, released) = mpsc::channel::<()>();
    let block = move |alarm: &Alarm| {
        let _ = blocked.send(alarm.has_expired);
        let _ = released.recv();
    };
    busy.order(Order::Inspect(Box::new(block))).await.expect("the node is up");
    let is_too_late = is_blocked.await.expect("the node is up");
    other.ask(Ask::Calm).await.expect("it answers everything");
    while status().await.unsent > 0 {
        sleep(Duration::from_millis(1)).await;
    }
    let may_be_lost = status().await.connected.is_empty();
    sleep(TIMER).await;
    drop(release);

    // A node delivers answers only after it has looked at its timers.
    busy.ask(Ask::Ping).await.expect("it answers everything");
    let has_expired = busy.inspect(|alarm| alarm.has_expired).await.expect("the node is up");
    (!is_too_late && !may_be_lost).then_some(has_expired)
}

#[tokio::test]
async fn a_timer_expires_between_slow_requests_and_all_are_answered() {
    let (node, _other) = pair().await;
    node.limit_batches(|_| Duration::from_millis(2)).await.expect("the node is up");
    // The node is blocked while the requests arrive, so it finds them all at once.
    let (release, released) = mpsc::channel::<()>();
    node.order(Order::Inspect(Box::new(move |_| _ = released.recv()))).await.expect("the node is up");
    let mut answers = Vec::new();
    for ask in [Ask::Start].into_iter().chain([Ask::Work; 50]) {
        let (reply, answer) = oneshot::channel();
        node.order(Order::Ask(ask, reply)).await.expect("the node is up");
        answers.push(answer);
    }
    drop(release);
    for answer in answers {
        assert_eq!(timeout(LIMIT, answer).await, Ok(Ok(Ok(()))));
    }
    // Five share the batch that starts the timer, and ten more take as long as the timer runs.
    let worked = node.inspect(|alarm| alarm.worked_in_time).await.expect("the node is up");
    assert!((5..=15).contains(&worked), "{worked}");
}

/// A caller has a place in the queue, but is interrupted before it takes it.
#[tokio::test]
async fn a_request_that_arrives_while_the_node_stops_has_an_answer() {
    let (node, _other) = pair().await;
    let place = node.handle.orders.reserve().await.expect("the node is up");
    let stopping = node.clone();
    let stopping = tokio::spawn(async move { stopping.shutdown().await });
    node.handle.orders.closed().await;
    let (reply, answer) = oneshot::channel();
    place.send(Order::Ask(Ask::Start, reply));
    let answer = timeout(LIMIT, answer).await.expect("it never hears anything");
    assert_eq!(answer, Ok(Err(AskError::Stopped)));
    assert!(stopping.await.expect("no panic").is_ok());
}

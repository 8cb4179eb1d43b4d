//! `kcp`: two ends exchange messages. Their packets are lost, repeated and reordered, as with UDP.

use std::{io, sync::mpsc};

use althing::{Event, NodeId, NodeSet, Outbox};
use althing_check::foreign::{Adapter, Replayed};
use althing_check::{Cluster, Faults, Network};
use kcp::Kcp;

const ENDS: NodeSet = NodeSet::first(2);

pub struct Wire(mpsc::Sender<Vec<u8>>);

impl io::Write for Wire {
    fn write(&mut self, packet: &[u8]) -> io::Result<usize> {
        self.0.send(packet.to_vec()).map(|()| packet.len()).map_err(io::Error::other)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Log {
    now: u32,
    sent: Vec<Vec<u8>>,
    received: Vec<Vec<u8>>,
    unacknowledged: usize,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct End(NodeId);

type Node = Replayed<End>;

impl Adapter for End {
    type Node = (Kcp<Wire>, mpsc::Receiver<Vec<u8>>, Log);
    type View = Log;
    type Disk = ();
    /// The length of a message to send. A fragment holds 26 bytes.
    type Input = u8;
    type Message = Vec<u8>;
    type Timer = ();
    type Output = ();

    fn start(&self, (): &(), out: &mut Outbox<Node>) -> Self::Node {
        let (wire, packets) = mpsc::channel();
        let mut kcp = Kcp::new(1, Wire(wire));
        kcp.set_mtu(50).unwrap();
        // One end uses the fast mode, and the other keeps the defaults.
        if self.0.index() == 0 {
            kcp.set_nodelay(true, 20, 2, true);
        }
        kcp.update(0).unwrap();
        out.arm(());
        (kcp, packets, Log::default())
    }

    fn step(&self, (kcp, packets, log): &mut Self::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        match event {
            Event::Input(length) => {
                let message: Vec<_> = (0..length).map(|it| it + log.sent.len() as u8).collect();
                kcp.send(&message).unwrap();
                log.sent.push(message);
            }
            Event::Message { message, .. } => _ = kcp.input(&message).unwrap(),
            Event::Timer(()) => {
                log.now += 100;
                kcp.update(log.now).unwrap();
                out.arm(());
            }
        }
        while let Ok(length) = kcp.peeksize() {
            let mut message = vec![0; length];
            kcp.recv(&mut message).unwrap();
            log.received.push(message);
        }
        let peer = ENDS.without(self.0).iter().next().unwrap();
        packets.try_iter().for_each(|packet| out.send(peer, packet));
    }

    fn view(&self, (kcp, _, log): &Self::Node) -> Log {
        Log { unacknowledged: kcp.wait_snd(), ..log.clone() }
    }
}

fn both_ways<'a>(ends: impl Iterator<Item = &'a Node>, holds: fn(&Log, &Log) -> bool) -> bool {
    let logs: Vec<_> = ends.map(Node::view).collect();
    holds(logs[0], logs[1]) && holds(logs[1], logs[0])
}

pub fn cluster() -> Cluster<Node> {
    Cluster::foreign(ENDS.iter().map(End))
        .network(Network::InFlight)
        .faults(Faults { losses: 5, duplicates: 5, ..Faults::default() })
        .inputs([0, 1, 27, 53])
        .budget("sends", 6, |event| matches!(event, Event::Input(_)))
        .budget("ticks", 30, |event| matches!(event, Event::Timer(())))
        .always("InOrder", |all| both_ways(all.machines(), |from, to| from.sent.starts_with(&to.received)))
        .always("AcknowledgedMeansReceived", |all| {
            both_ways(all.machines(), |from, to| from.unacknowledged > 0 || from.sent == to.received)
        })
        .sometimes("two messages are acknowledged each way", |all| {
            both_ways(all.machines(), |from, _| from.sent.len() >= 2 && from.unacknowledged == 0)
        })
}

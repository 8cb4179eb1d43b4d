//! A node outside the cluster talks to the replicated machine as if that were a single node.

use althing::raft::{self, Membership};
use althing::replicated::outsider::{self, Service};
use althing::replicated::{Config, Input, Message, Outsider, Replicated, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_test_support::cluster::{Cluster, node};

use crate::echo::Echo;
use crate::keys::Keys;

type Client = Outsider<Echo, Echo>;

const SERVICE: NodeId = NodeId::outside(200);
const STRANGER: NodeId = NodeId::outside(201);

/// A client of three replicas.
fn client() -> Client {
    let service = Service { name: SERVICE, replicas: NodeSet::first(3) };
    let mut out = Outbox::new();
    let client = Client::restart(outsider::Config { inner: (), service }, Keys::default(), &mut out);
    assert_eq!(out.drain().collect::<Vec<_>>(), [Op::Arm(())]);
    client
}

fn step(client: &mut Client, event: Event<Client>) -> Vec<Op<Client>> {
    let mut out = Outbox::new();
    client.step(event, &mut out);
    out.drain().collect()
}

fn send(to: NodeId, key: u64) -> Op<Client> {
    Op::Send { to, message: Message::Machine(key) }
}

#[test]
fn a_message_to_the_service_goes_to_every_replica_and_any_other_to_its_receiver() {
    let to_replicas = [0, 1, 2].map(|replica| send(node(replica), 7));
    assert_eq!(step(&mut client(), Event::Input((SERVICE, 7))), to_replicas);
    assert_eq!(step(&mut client(), Event::Input((STRANGER, 7))), [send(STRANGER, 7)]);
}

#[test]
fn a_message_from_any_replica_comes_from_the_service() {
    for (from, seen) in [(node(0), SERVICE), (node(2), SERVICE), (node(3), node(3)), (STRANGER, STRANGER)] {
        let mut client = client();
        let ops = step(&mut client, Event::Message { from, message: Message::Machine(7) });

        assert_eq!(ops[..3], [Op::Write(7), Op::Sync, Op::Output((seen, 7))]);
        assert_eq!(client.durable(), Keys::of([7]));
        assert_eq!(client.inner().durable(), Keys::of([7]));
    }
}

#[test]
fn an_outsider_gets_its_timers_but_no_messages_of_the_log() {
    assert_eq!(step(&mut client(), Event::Timer(())), [Op::Disarm(())]);

    let message = Message::Raft(raft::Message::TimeoutNow { term: raft::Term::new(1) });
    assert_eq!(step(&mut client(), Event::Message { from: node(0), message }), []);
}

#[test]
fn the_machine_hears_an_outsider_only_on_a_leader_that_takes_requests() {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("some voters");
    let mut servers =
        Cluster::<Replicated<Echo>>::new(3, |id| Config::new(raft::Config::new(id, members), ()));
    servers.run(0, Event::Timer(Timer::Raft(raft::Timer::Election)), drop);
    let hear = |key| Event::Message { from: STRANGER, message: Message::Machine(key) };

    for replica in 0..3 {
        servers.step(replica, hear(7 + replica as u64), drop);
    }
    let mut answers = Vec::new();
    while let Some((from, to, message)) = servers.in_flight.pop_front() {
        if to == STRANGER {
            answers.push((from, message));
        } else {
            servers.step(to.index(), Event::Message { from, message }, drop);
        }
    }
    assert_eq!(answers, [(node(0), Message::Machine(7))]);

    // During a transfer, the write would be refused and the machine would have to restart.
    servers.step(0, Event::Input(Input::Transfer(node(1))), drop);
    let before = servers[0].clone();
    servers.step(0, hear(8), drop);
    assert_eq!(servers[0], before);
}

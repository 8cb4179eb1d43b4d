//! Measures how long one step of an election takes, by kind of event, and how many complete elections per
//! second the machines can run without hosts.
//!
//! The time of a step includes two things: copying the server, because each measurement starts from the
//! same state, and emptying the outbox, which every host has to do. The outbox is reused, as in a host,
//! so nothing is allocated.

use std::hint::black_box;
use std::time::Duration;

use althing::raft::election::{Ballot, Config, Election, Message, Role, Term, Timer};
use althing::{Event, Machine, NodeSet, Outbox};
use althing_test_support::cluster::{Cluster, consume, node, nodes};
use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};

type Server = Election<u64>;
type Happens = Event<Server>;

/// The cluster size for single steps: a candidate needs two votes from others to win.
const SERVERS: u8 = 5;

fn config(number: u8, servers: u8) -> Config<u64> {
    Config::new(node(number), NodeSet::first(servers)).expect("the server is a voter").with_credential(7)
}

/// Server 0 in this role, in term 5, with this vote.
fn server(role: Role, vote: Option<u8>) -> Server {
    Server::from_parts(config(0, SERVERS), Ballot { term: Term::new(5), vote: vote.map(node) }, 7, role)
}

/// A message from server 1.
fn says(message: Message<u64>) -> Happens {
    Event::Message { from: node(1), message }
}

/// Each kind of step: its name, the server's state before it, and the event.
fn kinds() -> Vec<(&'static str, Server, Happens)> {
    let term = Term::new(5);
    let (next, earlier) = (Term::new(6), Term::new(4));
    let credential = 7;
    let alone = server(Role::Follower { leader: None }, None);
    let following = server(Role::Follower { leader: Some(node(1)) }, Some(1));
    let pre_candidate = server(Role::PreCandidate { votes: nodes(&[0]) }, None);
    let candidate = server(Role::Candidate { votes: nodes(&[0]) }, Some(0));
    let nearly_leader = server(Role::Candidate { votes: nodes(&[0, 2]) }, Some(0));
    let leader = server(Role::Leader { active: nodes(&[0]) }, Some(0));
    let granted = true;
    vec![
        ("pre-vote granted", alone, says(Message::PreVote { term, credential })),
        ("pre-vote reply counted", pre_candidate, says(Message::PreVoteReply { term, granted })),
        ("vote granted", alone, says(Message::RequestVote { term: next, credential, transfer: false })),
        ("vote denied", alone, says(Message::RequestVote { term, credential: 6, transfer: false })),
        ("vote reply counted", candidate, says(Message::VoteReply { term, granted })),
        ("winning vote", nearly_leader, says(Message::VoteReply { term, granted })),
        ("heartbeat at follower", following, says(Message::Heartbeat { term })),
        ("heartbeat reply at leader", leader, says(Message::HeartbeatReply { term })),
        ("election timeout", alone, Event::Timer(Timer::Election)),
        ("heartbeat timeout", leader, Event::Timer(Timer::Heartbeat)),
        ("stale message", candidate, says(Message::VoteReply { term: earlier, granted })),
    ]
}

fn step(c: &mut Criterion) {
    let mut group = c.benchmark_group("election/step");
    group.warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(1));
    group.throughput(Throughput::Elements(1));
    for (name, server, event) in kinds() {
        let mut out = Outbox::new();
        group.bench_function(name, |b| {
            b.iter(|| {
                let mut server = black_box(server);
                server.step(black_box(&event).clone(), &mut out);
                out.drain().for_each(consume);
                server
            });
        });
    }
    group.finish();
}

fn elections(c: &mut Criterion) {
    let mut group = c.benchmark_group("election/complete");
    group.warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(1));
    group.throughput(Throughput::Elements(1));
    for (name, pre_vote) in [("without pre-vote", false), ("with pre-vote", true)] {
        for servers in [3, 5, 7] {
            let mut cluster: Cluster<Server> =
                Cluster::new(servers, |id| config(id.get() as u8, servers).with_pre_vote(pre_vote));
            let started = cluster.machines.clone();
            // One election: resets all servers, lets one election timer expire, and delivers all messages.
            let elect = |cluster: &mut Cluster<Server>| {
                cluster.machines.copy_from_slice(&started);
                cluster.run(0, Event::Timer(Timer::Election), consume);
            };
            elect(&mut cluster);
            assert!(cluster.machines.iter().all(|server| server.leader() == Some(node(0))));
            group.bench_function(BenchmarkId::new(name, servers), |b| b.iter(|| elect(&mut cluster)));
        }
    }
    group.finish();
}

criterion_group!(benches, step, elections);
criterion_main!(benches);

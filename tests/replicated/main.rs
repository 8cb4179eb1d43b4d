//! Tests of `Replicated` with a small store inside: what a host and its clients see.

mod disks;
mod echo;
mod hosting;
mod incarnations;
mod keys;
mod leader_removal;
mod lossy_link;
mod members;
mod outsiders;
mod parts;
mod replicas;
mod snapshots;
mod steady;
mod store;
mod successor;

use althing::raft::{self, Membership};
use althing::replicated::{Input, Limits, Message, Output, Refusal, Timer};
use althing::{Event, NodeSet, Op};
use althing_test_support::cluster::node;

use replicas::Cluster;
use store::{Ask, Store};

fn told(outputs: &[(u8, Output<Store>)]) -> Vec<(u8, Option<u8>)> {
    let told = outputs.iter().filter_map(|(_, output)| match output {
        Output::Machine(answer) => Some(*answer),
        _ => None,
    });
    told.collect()
}

#[test]
fn the_next_leader_goes_on_where_the_last_one_stopped() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.ask(0, [Ask::Put(1, 5)]);
    assert_eq!(told(&cluster.outputs), [(1, Some(5))]);
    cluster.down = NodeSet::only(node(0));
    cluster.lead(1);
    cluster.ask(1, [Ask::Get(1), Ask::Get(2)]);
    assert_eq!(told(&cluster.outputs), [(1, Some(5)), (2, None)]);
}

#[test]
fn a_leader_that_is_cut_off_answers_nothing() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.ask(0, [Ask::Put(1, 5)]);
    cluster.down = NodeSet::only(node(0));
    cluster.ask(0, [Ask::Get(1)]);
    assert_eq!(told(&cluster.outputs), [], "another leader may have changed it");
    cluster.lead(1);
    cluster.ask(1, [Ask::Put(1, 6)]);
    cluster.down = NodeSet::EMPTY;
    cluster.outputs.clear();
    cluster.expire(1, raft::Timer::Heartbeat);
    let ended = |output: &(u8, Output<Store>)| matches!(output, (0, Output::Ended(_)));
    assert!(cluster.outputs.iter().any(ended), "whoever waits for an answer hears that there is none");
    assert_eq!(told(&cluster.outputs), []);
}

#[test]
fn only_the_leader_serves_and_others_name_it() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.ask(2, [Ask::Get(1)]);
    let not_leader = raft::Refusal::NotLeader { leader: Some(node(0)) };
    let returned = Output::Returned([Ask::Get(1)].into_iter().collect(), not_leader.into());
    assert_eq!(cluster.outputs, [(2, returned)]);
}

/// A leader without followers, on which as much is waiting as may.
fn busy(change: impl Fn(Limits) -> Limits) -> Cluster {
    let mut cluster = Cluster::new(3, |config| {
        let limits = change(config.limits());
        config.with_limits(limits)
    });
    assert_eq!(cluster.replicas[0].config().limits(), change(Limits::default()));
    cluster.lead(0);
    cluster.down = NodeSet::first(3).without(node(0));
    cluster.ask(0, [Ask::Put(1, 5)]);
    cluster
}

#[test]
fn requests_are_refused_while_too_much_waits() {
    let few = |limits| Limits { waiting: 1, ..limits };
    let few_bytes = |limits| Limits { waiting_bytes: 1, ..limits };
    for mut cluster in [busy(few), busy(few_bytes)] {
        cluster.ask(0, [Ask::Put(1, 6)]);
        let returned = Output::Returned([Ask::Put(1, 6)].into_iter().collect(), Refusal::Busy);
        assert_eq!(cluster.outputs, [(0, returned)]);
    }
}

#[test]
fn a_write_that_is_too_large_is_never_made() {
    let mut cluster = Cluster::new(3, |config| {
        let limits = Limits { write_bytes: 1, ..config.limits() };
        config.with_limits(limits)
    });
    cluster.lead(0);
    let last = cluster.replicas[0].raft().log().last();
    cluster.ask(0, [Ask::Put(1, 5)]);
    let refused = Output::Refused(raft::Request::Proposal, Refusal::LargeWrite(2));
    assert!(cluster.outputs.contains(&(0, refused)), "{:?}", cluster.outputs);
    assert_eq!(cluster.replicas[0].raft().log().last(), last);
    cluster.ask(0, [Ask::Get(1)]);
    assert_eq!(told(&cluster.outputs), [(1, None)], "the machine goes on without it");
}

#[test]
fn the_log_is_written_only_by_the_machine() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.outputs.clear();
    let term = cluster.replicas[0].raft().term();
    let propose = raft::Message::Propose { term, commands: Default::default() };
    cluster.step(0, Event::Message { from: node(1), message: Message::Raft(propose) });
    let refused = Output::Refused(raft::Request::Message(node(1)), raft::Refusal::Malformed.into());
    assert_eq!(cluster.outputs, [(0, refused)]);
}

#[test]
fn members_change_and_the_leadership_is_transferred() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.ask(0, [Ask::Put(1, 5)]);
    let members = Membership::new(NodeSet::first(2), NodeSet::EMPTY).expect("two voters");
    cluster.step(0, Event::Input(Input::Change(members)));
    assert_eq!(cluster.replicas[1].raft().membership(), members);
    cluster.step(0, Event::Input(Input::Transfer(node(1))));
    cluster.ask(1, [Ask::Get(1)]);
    assert_eq!(told(&cluster.outputs), [(1, Some(5))]);
}

#[test]
fn a_timer_reaches_the_machine_however_much_is_waiting() {
    let mut cluster = busy(|limits| Limits { waiting: 1, ..limits });
    let incarnation = cluster.replicas[0].incarnation().expect("the leader runs the store");
    cluster.step(0, Event::Timer(Timer::Machine(incarnation, ())));
    assert_eq!(cluster.armed, [], "it would have to wait again");
}

#[test]
fn a_timer_that_expires_at_a_bad_time_runs_again() {
    let mut cluster = Cluster::new(3, |config| config);
    cluster.lead(0);
    cluster.down = NodeSet::first(3).without(node(0));
    cluster.step(0, Event::Input(Input::Transfer(node(1))));
    let incarnation = cluster.replicas[0].incarnation().expect("the leader runs the store");
    cluster.armed.clear();
    cluster.step(0, Event::Timer(Timer::Machine(incarnation, ())));
    assert_eq!(cluster.armed, [Timer::Machine(incarnation, ())]);
}

#[test]
fn a_single_replica_reports_that_it_leads_and_answers_only_after_its_sync() {
    let mut replicas = Cluster::new(1, |config| config).replicas;
    let mut ops = Vec::new();
    replicas.step(0, Event::Timer(Timer::Raft(raft::Timer::Election)), |op| ops.push(op));
    let leads = |op: &Op<_>| matches!(op, Op::Output(Output::Leader(now)) if now.leader == Some(node(0)));
    assert!(ops.iter().any(leads), "{ops:?}");

    ops.clear();
    let put = Input::one(Ask::Put(1, 5));
    replicas.step(0, Event::Input(put), |op| ops.push(op));
    assert!(matches!(ops[..], [Op::Write(_), Op::Sync, Op::Output(Output::Machine(_))]), "{ops:?}");
}

#[test]
fn writes_and_reads_are_all_answered_once_a_majority_is_back() {
    let mut cluster = busy(|limits| limits);
    assert_eq!(told(&cluster.outputs), [], "only the leader has the write");
    for ask in [Ask::Get(1), Ask::Get(2), Ask::Get(3)] {
        cluster.ask(0, [ask]);
    }
    assert_eq!(cluster.replicas[0].waiting(), 4);

    cluster.down = NodeSet::EMPTY;
    cluster.expire(0, raft::Timer::Heartbeat);
    assert_eq!(told(&cluster.outputs), [(1, Some(5)), (1, Some(5)), (2, None), (3, None)]);
    assert_eq!(cluster.replicas[0].waiting(), 0);
}

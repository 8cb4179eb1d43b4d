//! What the machines promise their host: limits, identities, outputs, and whose messages they ignore.

use std::fmt::Debug;
use std::num::NonZeroU32;
use std::sync::Arc;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{self, Reply};
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerInput, ManagerOutput, Message, Timer};
use althing::contract_net::{TaskId, manager};
use althing::raft::Command;
use althing::{Event, Machine, NodeId, Op, Outbox};

use super::net::{HOUR, Net};

const HELLO: Message = Message::Hello(NonZeroU32::MIN);
const JOIN: Message = Message::Session(session::Message::Join { number: 9, capacity: NonZeroU32::MIN });

fn config(id: u32) -> ManagerConfig {
    ManagerConfig::new(NodeId::outside(id), Timing::default())
}

fn start(config: ManagerConfig) -> JobManager {
    JobManager::restart(config, Default::default(), &mut Outbox::new())
}

fn step<M: Machine>(machine: &mut M, event: Event<M>) -> Vec<Op<M>> {
    let mut out = Outbox::new();
    machine.step(event, &mut out);
    out.drain().collect()
}

fn outputs(manager: &mut JobManager, event: Event<JobManager>) -> Vec<ManagerOutput> {
    let ops = step(manager, event).into_iter();
    ops.filter_map(|op| if let Op::Output(output) = op { Some(output) } else { None }).collect()
}

fn sent(ops: Vec<Op<JobManager>>) -> Vec<Message> {
    ops.into_iter()
        .filter_map(|op| if let Op::Send { message, .. } = op { Some(message) } else { None })
        .collect()
}

fn from<M: Machine<Message = Message>>(node: u32, message: Message) -> Event<M> {
    Event::Message { from: NodeId::outside(node), message }
}

fn submit(key: &str, task: &str) -> Event<JobManager> {
    Event::Input(ManagerInput::Submit(key.into(), task.into()))
}

fn assert_ignores<M: Machine + Clone + PartialEq + Debug>(machine: &M, event: Event<M>) {
    let mut after = machine.clone();
    assert!(step(&mut after, event).is_empty());
    assert_eq!(&after, machine);
}

#[test]
fn a_second_submission_of_a_key_changes_nothing() {
    let mut manager = start(config(0));
    step(&mut manager, submit("key", "first"));
    assert_ignores(&manager, submit("key", "second"));
}

#[test]
fn a_manager_is_full_once_its_keys_tasks_and_results_have_a_gibibyte() {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(1));
    net.submit_one("small", "task");
    net.run(10);
    net.tell(1, session::Input::Leave);
    net.run(10);
    let small = ["small", "task", "task by 1"].concat().len();
    // The jobs share one task, so the test needs little memory.
    let task = Arc::<str>::from("x".repeat((1 << 20) - 4));
    (0..1_023).for_each(|key| net.ask(ManagerInput::Submit(format!("{key:04}").into(), task.clone())));
    let fill = |net: &mut Net, keys: [&str; 3], room: usize| {
        net.submit_one(keys[0], &"x".repeat(room - 2));
        net.submit_one(keys[1], "");
        net.submit_one(keys[2], "");
        assert_eq!(keys.map(|key| net.manager().job(key).is_some()), [true, true, false]);
    };
    fill(&mut net, ["a", "b", "c"], (1 << 20) - small);
    net.ask(ManagerInput::Remove("small".into()));
    fill(&mut net, ["d", "e", "f"], small);
}

/// A replicated log limits its batches by this size.
#[test]
fn the_size_of_a_write_includes_its_key_and_its_task() {
    let size = |key: &str, task: &str| match step(&mut start(config(0)), submit(key, task)).first() {
        Some(Op::Write(write)) => write.bytes(),
        _ => panic!("the job is not stored first"),
    };
    assert_eq!(size("key", "a task") - size("", ""), 9);
}

#[test]
fn an_enrolled_node_was_never_used_even_before_a_restart() {
    let mut manager = start(config(129));
    step(&mut manager, from(131, HELLO));
    for node in [128, 130, 132] {
        let answer = outputs(&mut manager, Event::Input(ManagerInput::Enrol));
        assert_eq!(answer, [ManagerOutput::Enrolled(NodeId::outside(node))]);
        manager = JobManager::restart(config(129), manager.durable(), &mut Outbox::new());
    }
}

#[test]
fn setbacks_are_reported_only_on_request_and_the_end_of_a_job_always() {
    for reports in [false, true] {
        let mut manager = start(config(0).with_setback_reports(reports));
        step(&mut manager, from(1, HELLO));
        step(&mut manager, submit("key", "task"));
        let deadline = Timer::Manager(manager::Timer::Bids(TaskId::new(1)), Timing::default());
        let setbacks = Vec::from_iter(reports.then_some(ManagerOutput::Unanswered(NodeId::outside(1))));
        assert_eq!(outputs(&mut manager, Event::Timer(deadline)), setbacks);
        let removal = Event::Input(ManagerInput::Remove("key".into()));
        assert_eq!(outputs(&mut manager, removal), [ManagerOutput::Ended("key".into())]);
    }
}

#[test]
fn a_late_bidder_is_reported_only_if_an_auction_has_waited_for_it() {
    for is_busy in [false, true] {
        let mut manager = start(config(0).with_setback_reports(true));
        step(&mut manager, from(1, JOIN));
        let replies = |position, reply| {
            from(1, Message::Session(session::Message::Replies { link: 1, position, replies: vec![reply] }))
        };
        step(&mut manager, submit("first", ""));
        step(&mut manager, submit("second", ""));
        step(&mut manager, replies(0, Reply::Capacity(1, 0)));
        step(&mut manager, replies(1, Reply::Bid(1, is_busy.then(Default::default))));
        let node = NodeId::outside(1);
        let deadline = Timer::Session(session::Timer::Bids(node), Timing::default());
        let setbacks = Vec::from_iter((!is_busy).then_some(ManagerOutput::Unanswered(node)));
        assert_eq!(outputs(&mut manager, Event::Timer(deadline)), setbacks);
    }
}

#[test]
fn a_node_has_either_a_disk_or_a_session_and_is_not_the_manager() {
    let mut manager = start(config(0));
    step(&mut manager, from(1, HELLO));
    step(&mut manager, from(2, JOIN));
    for (node, message) in [(0, HELLO), (0, JOIN), (1, JOIN), (2, HELLO)] {
        assert_ignores(&manager, from(node, message));
    }
}

#[test]
fn a_repeated_request_for_a_link_gets_the_same_answer_and_an_older_one_none() {
    let mut manager = start(config(0));
    let welcome = sent(step(&mut manager, from(1, JOIN)));
    assert_eq!((welcome.len(), sent(step(&mut manager, from(1, JOIN)))), (1, welcome));
    let older = session::Message::Join { number: 8, capacity: NonZeroU32::MIN };
    assert_ignores(&manager, from(1, Message::Session(older)));
}

#[test]
fn a_contractor_obeys_only_its_manager() {
    let net = Net::new(1, |_, _| Some(HOUR));
    let announcement = sent(step(&mut net.manager().clone(), submit("key", "task"))).remove(0);
    let contractor = net.nodes[1].as_contractor().expect("it has a disk");
    assert!(!step(&mut contractor.clone(), from(0, announcement.clone())).is_empty());
    assert_ignores(contractor, from(7, announcement));
}

#[test]
fn a_contractor_ignores_the_reset_of_an_earlier_link() {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(HOUR));
    net.tell(1, session::Input::Reconnected);
    net.run(10);
    let contractor = net.nodes[1].as_session().expect("it has a session");
    let reset = |link| from(0, Message::Session(session::Message::Reset { link }));
    assert!(!step(&mut contractor.clone(), reset(2)).is_empty());
    assert_ignores(contractor, reset(1));
}

#[test]
fn a_lease_is_urgent_and_a_batch_is_not() {
    let grant = session::Message::Grant { number: 1, link: 1, revoked: Vec::new() };
    let batch = session::Message::Orders { link: 1, position: 0, orders: Vec::new() };
    assert_eq!([grant, batch].map(|message| Message::Session(message).is_urgent()), [true, false]);
}

#[test]
fn a_contractor_with_a_disk_has_half_a_lease_to_bid() {
    let timing = Timing::default();
    assert_eq!(2 * Timer::Manager(manager::Timer::Bids(TaskId::new(1)), timing).duration(), timing.lease());
}

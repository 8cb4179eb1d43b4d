//! How to check a service on `Replicated`. Copy this file, and replace the queue by your own machine.

use std::collections::BTreeSet;

use althing::raft::{self, Command, Membership};
use althing::replicated::{self, Input, Output, Replicated, Timer};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox, Persistent};
use althing_check::{Cluster, Limits};

/// A queue of tasks. A client repeats its request until the queue accepts the task, so the queue must recognise repetitions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Queue {
    tasks: Persistent<Tasks>,
    /// The bug that the checks must catch.
    writes_twice: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Tasks {
    known: BTreeSet<Task>,
    queued: Vec<Task>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Task(u32);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Accepted(Task);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Write {
    Remember(Task),
    Enqueue(Task),
    RememberAndEnqueue(Task),
}

impl Command for Write {
    fn bytes(&self) -> u64 {
        5
    }
}

impl Durable for Tasks {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match *write {
            Write::Remember(task) => {
                self.known.insert(task);
            }
            Write::Enqueue(task) => self.queued.push(task),
            Write::RememberAndEnqueue(task) => {
                self.known.insert(task);
                self.queued.push(task);
            }
        }
    }
}

impl Machine for Queue {
    type Config = bool;
    type Durable = Tasks;
    type Input = Task;
    type Message = ();
    type Timer = ();
    type Output = Accepted;

    fn restart(writes_twice: bool, tasks: Tasks, _: &mut Outbox<Self>) -> Self {
        Self { tasks: Persistent::restored(tasks), writes_twice }
    }

    fn durable(&self) -> Tasks {
        (*self.tasks).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let Event::Input(task) = event else { return };

        if !self.tasks.known.contains(&task) {
            if self.writes_twice {
                // If only the first write survives, the repeated request is accepted, although its task is not queued.
                self.tasks.record(Write::Remember(task), out);
                self.tasks.record(Write::Enqueue(task), out);
            } else {
                self.tasks.record(Write::RememberAndEnqueue(task), out);
            }
        }
        out.output(Accepted(task));
    }
}

/// The queue on a single node, which can crash between any two writes.
fn alone(writes_twice: bool) -> Cluster<Queue> {
    Cluster::<Queue>::new([writes_twice])
        .inputs([Task(1), Task(2)])
        .crashes(2)
        .each_step("AcceptedIsQueued", |step| {
            step.performed.iter().all(|op| match op {
                Op::Output(Accepted(task)) => step.disk_after().queued.contains(task),
                _ => true,
            })
        })
        .sometimes("two tasks", |view| view.machines().any(|queue| queue.tasks.queued.len() == 2))
}

type Replica = Replicated<Queue>;

const ELECTION_TIMEOUT: Event<Replica> = Event::Timer(Timer::Raft(raft::Timer::Election));

fn configs(writes_twice: bool) -> impl Iterator<Item = replicated::Config<Queue>> {
    let replicas = NodeSet::first(3);
    let members = Membership::new(replicas, NodeSet::EMPTY).expect("there are voters");

    // These two options only keep a leader in office, and they add many states.
    let options = raft::Options { pre_vote: false, check_quorum: false, ..raft::Options::default() };
    // With more entries in a message, the writes of a step would always travel together, and the check would miss the bug.
    let limits = raft::Limits { message_entries: 1, ..raft::Limits::default() };

    replicas.iter().map(move |id| {
        let server = raft::Config::new(id, members).with_options(options).with_limits(limits);
        replicated::Config::new(server, writes_twice)
    })
}

/// Three replicas and one task. Node 0 leads at first, and node 1 can replace it.
fn replicated(writes_twice: bool) -> Cluster<Replica> {
    let [first, successor] = [0, 1].map(|id| NodeId::new(id).expect("the number is small"));

    Cluster::<Replica>::new(configs(writes_twice))
        .prologue([(first, ELECTION_TIMEOUT)])
        .inputs([Input::one(Task(1))])
        .environment(move |replica, event| match event {
            Event::Timer(Timer::Raft(_)) => {
                *event == ELECTION_TIMEOUT
                    && replica.raft().id() == successor
                    && replica.raft().term().get() < 2
            }
            _ => replica.machine().is_some(),
        })
        // The check of the queue alone covers crashes, and here they would multiply the states.
        .crashes(0)
        // Each repeated request or message adds an answer that waits, and begins a ReadIndex round.
        .bound_states("one waiting effect", |replica| replica.waiting() <= 1)
        .bound_states("one ReadIndex round", |replica| {
            replica.raft().leading().is_none_or(|leading| leading.reads().round() <= 1)
        })
        .each_step("AcceptedIsQueued", |step| {
            step.performed.iter().all(|op| match op {
                Op::Output(Output::Machine(Accepted(task))) => has_queued(step.after, *task),
                _ => true,
            })
        })
        .sometimes("the successor has the task", move |view| {
            let mut leaders = view.machines().filter(|replica| replica.machine().is_some());
            leaders.any(|leader| leader.raft().id() == successor && has_queued(leader, Task(1)))
        })
}

fn has_queued(replica: &Replica, task: Task) -> bool {
    replica.committed().is_some_and(|tasks| tasks.queued.contains(&task))
}

#[test]
fn the_queue_alone_loses_no_accepted_task() {
    alone(false).test();
}

#[test]
fn the_replicated_queue_loses_no_accepted_task() {
    replicated(false).test();
}

#[test]
fn both_checks_catch_a_queue_that_needs_two_writes() {
    let limits = Limits::default();

    for findings in [alone(true).verify(&limits), replicated(true).verify(&limits)] {
        assert!(findings.to_string().contains("AcceptedIsQueued is violated"), "{findings}");
    }
}

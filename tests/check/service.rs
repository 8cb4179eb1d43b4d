//! How to check a service on `Replicated`. Copy this file, and replace the queue by your own machine.

use std::collections::BTreeSet;

use althing::observe::{History, Step};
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

/// Node 0 leads at first, and this node can replace it.
const SUCCESSOR: u32 = 1;

/// For a step that answers without a write, the leader confirms its leadership in a ReadIndex round. Each round has a new number,
/// so only this bound ends the search. Raise it if one request takes more such steps of your machine.
const MAX_READ_ROUNDS: u64 = 1;

const ELECTION_TIMEOUT: Event<Replica> = Event::Timer(Timer::Raft(raft::Timer::Election));

fn configs(writes_twice: bool) -> impl Iterator<Item = replicated::Config<Queue>> {
    let replicas = NodeSet::first(3);
    let members = Membership::new(replicas, NodeSet::EMPTY).expect("there are voters");

    // Pre-vote and check-quorum would add many states, and they only decide when the leader changes.
    let options = raft::Options { pre_vote: false, check_quorum: false, ..raft::Options::default() };
    // With more entries in a message, the writes of a step would always travel together, and the check would miss the bug.
    let log_limits = raft::Limits { message_entries: 1, ..raft::Limits::default() };
    // The leader takes no request or message while an earlier step waits. Otherwise each repetition would add a waiting answer.
    let replica_limits = replicated::Limits { waiting: 1, ..replicated::Limits::default() };

    replicas.iter().map(move |id| {
        let server = raft::Config::new(id, members).with_options(options).with_limits(log_limits);
        replicated::Config::new(server, writes_twice).with_limits(replica_limits)
    })
}

/// Three replicas and one task, which a client can send any number of times.
fn replicated(writes_twice: bool) -> Cluster<Replica, SuccessorAnswers> {
    Cluster::<Replica, SuccessorAnswers>::new(configs(writes_twice))
        .prologue([(NodeId::new(0).expect("0 is a server's number"), ELECTION_TIMEOUT)])
        .inputs([Input::one(Task(1))])
        // The environment limits only timers and inputs. Messages can always arrive.
        .environment(|replica, event| match event {
            Event::Timer(Timer::Raft(_)) => {
                let raft = replica.raft();
                *event == ELECTION_TIMEOUT && raft.id().get() == SUCCESSOR && raft.term().get() < 2
            }
            _ => replica.machine().is_some(),
        })
        // The check of the queue alone covers crashes, and here they would multiply the states.
        .crashes(0)
        .bound_states("ReadIndex rounds", |replica| {
            replica.raft().leading().is_none_or(|leading| leading.reads().round() <= MAX_READ_ROUNDS)
        })
        .each_step("AcceptedIsQueued", |step| {
            step.performed.iter().all(|op| match op {
                Op::Output(Output::Machine(Accepted(task))) => has_queued(step.after, *task),
                _ => true,
            })
        })
        // This fails if the bounds end every run before the successor has accepted the task a second time.
        .sometimes("the successor accepts a repetition", |view| view.history().0 == 2)
}

/// How often the successor has accepted the task, up to two times.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct SuccessorAnswers(u8);

impl History<Replica> for SuccessorAnswers {
    fn observe(&mut self, step: &Step<'_, Replica>) {
        let accepts = |op: &Op<Replica>| matches!(op, Op::Output(Output::Machine(Accepted(_))));
        if step.node.get() == SUCCESSOR && self.0 < 2 && step.performed.iter().any(accepts) {
            self.0 += 1;
        }
    }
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

//! A coordinator commits once every replica has stored its proposal. It repeats the proposal until then.

use std::collections::BTreeMap;
use std::fmt;

use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use althing_check::{Cluster, Goal, How, Liveness};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Bug {
    None,
    /// The coordinator commits after the first answer.
    Hasty,
    /// It is hasty, and replicas answer before they store.
    Forgetful,
    /// The coordinator ignores answers.
    Deaf,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Node {
    Coordinator(Coordinator),
    Replica(Replica),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Coordinator {
    bug: Bug,
    has_proposed: bool,
    replicas: BTreeMap<NodeId, Progress>,
    is_committed: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Progress {
    stored: Option<u8>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Replica {
    bug: Bug,
    disk: Persistent<Disk>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Disk(Option<u8>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Propose { value: u8 },
    Stored { value: u8 },
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Retry;

pub(crate) fn unchecked(size: u8, bug: Bug) -> Cluster<Node> {
    let nodes = NodeSet::first(size);
    Cluster::<Node>::new(nodes.iter().map(|id| (id, nodes, bug)))
        .crashes(u8::from(bug == Bug::Forgetful))
        .environment(|node, _| !node.has_begun())
}

pub(crate) fn cluster(size: u8, bug: Bug) -> Cluster<Node> {
    let stored = |node: &&Node| node.durable().0.is_some();
    // With one copy needed, only a crash shows the bug.
    let needed = if bug == Bug::Forgetful { 1 } else { usize::from(size) - 1 };
    unchecked(size, bug)
        .always("Durable", move |view| {
            !view.machines().any(Node::is_committed) || view.machines().filter(stored).count() >= needed
        })
        .sometimes("a commit", |view| view.machines().any(Node::is_committed))
}

/// Its environment allows only one proposal, so a run that repeats it exceeds the environment.
pub(crate) fn live(bug: Bug, reached: fn(&[&Node]) -> bool) -> Cluster<Node> {
    cluster(3, bug).traceable().live(Liveness {
        expires: |_, _| 3,
        may_be_first: |_, _| true,
        may_be_down: |_| false,
        within: Box::new(|_| true),
        goals: vec![Goal { name: "it commits", how: How::AtLast, reached }],
    })
}

pub(crate) fn is_decided(nodes: &[&Node]) -> bool {
    nodes.iter().any(|node| node.is_committed())
}

impl Node {
    pub(crate) fn has_begun(&self) -> bool {
        matches!(self, Self::Coordinator(Coordinator { has_proposed: true, .. }))
    }

    fn is_committed(&self) -> bool {
        matches!(self, Self::Coordinator(Coordinator { is_committed: true, .. }))
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Coordinator(coordinator) => coordinator.fmt(f),
            Self::Replica(replica) => replica.fmt(f),
        }
    }
}

impl Durable for Disk {
    type Write = u8;

    fn apply(&mut self, value: &u8) {
        self.0 = Some(*value);
    }
}

impl Machine for Node {
    type Config = (NodeId, NodeSet, Bug);
    type Durable = Disk;
    type Input = ();
    type Message = Message;
    type Timer = Retry;
    type Output = u8;

    fn restart((id, nodes, bug): Self::Config, disk: Disk, out: &mut Outbox<Self>) -> Self {
        if id.index() > 0 {
            return Self::Replica(Replica { bug, disk: Persistent::restored(disk) });
        }
        out.arm(Retry);
        let replicas = nodes.without(id).iter().map(|replica| (replica, Progress::default())).collect();
        Self::Coordinator(Coordinator { bug, has_proposed: false, replicas, is_committed: false })
    }

    fn durable(&self) -> Disk {
        match self {
            Self::Coordinator(_) => Disk::default(),
            Self::Replica(replica) => (*replica.disk).clone(),
        }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match (self, event) {
            (Self::Coordinator(it), Event::Timer(Retry)) if !it.is_committed => {
                it.has_proposed = true;
                it.replicas.keys().for_each(|replica| out.send(*replica, Message::Propose { value: 7 }));
                out.arm(Retry);
            }
            (Self::Coordinator(it), Event::Message { from, message: Message::Stored { value } })
                if it.bug != Bug::Deaf && !it.is_committed =>
            {
                it.replicas.insert(from, Progress { stored: Some(value) });
                it.is_committed = it.bug != Bug::None || it.replicas.values().all(|it| it.stored.is_some());
                if it.is_committed {
                    out.output(value);
                }
            }
            (Self::Replica(it), Event::Message { from, message: Message::Propose { value } }) => {
                if it.bug == Bug::Forgetful {
                    out.send(from, Message::Stored { value });
                }
                if it.disk.0.is_none() {
                    it.disk.record(value, out);
                }
                if it.bug != Bug::Forgetful {
                    out.send(from, Message::Stored { value });
                }
            }
            _ => {}
        }
    }
}

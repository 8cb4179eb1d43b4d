//! The list with the types of version 1.

use core::time::Duration;

use crate::contract_net::ids::{AgentId, Claim, TaskId};
use crate::contract_net::rules::{Published, Rules};
use crate::machine::{Event, Machine};
use crate::node::NodeId;
use crate::outbox::{Op, Outbox};
use crate::task_market::server::{self, Options, Purpose};
use crate::task_market::{Answer, Ask, Config, Request, TaskList, TaskServer, Timer};

/// A [`TaskServer`] that stays in version 1, with that version's types.
///
/// Its state has no room for promises. So the host must never shorten a lease, also after a restart or on another replica,
/// and a cancelled task frees what it touches at once.
///
/// It restarts the timers `Lease` and `Attempt` under the same name. Its host must drop the old expiry then, or the task can be
/// taken away before its deadline.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TaskMarket<R = Published>(TaskServer<R>);

impl<R: Rules> Machine for TaskMarket<R> {
    type Config = Config<R>;
    type Durable = TaskList;
    type Input = (u64, Request);
    type Message = ();
    type Timer = Timer;
    type Output = (u64, Answer);

    fn restart(config: Config<R>, list: TaskList, out: &mut Outbox<Self>) -> Self {
        // Only announcements need the node, and the durations of timers are left out.
        let (mut options, mut ops) = (Options::new(NodeId::default(), config, Duration::ZERO), Outbox::new());
        options.limits = None;
        let server = TaskServer::restart(options, list.into(), &mut ops);
        pass_on(ops, out);
        Self(server)
    }

    fn durable(&self) -> TaskList {
        self.list().clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let event = match event {
            Event::Input((number, request)) => Event::Input((number, request.into())),
            Event::Timer(timer) => Event::Timer(self.0.timer(timer)),
            Event::Message { from, message } => Event::Message { from, message },
        };
        let mut ops = Outbox::new();
        self.0.step(event, &mut ops);
        pass_on(ops, out);
    }
}

impl<R: Rules> TaskMarket<R> {
    /// What is on the disk, once every write so far has reached it.
    pub fn list(&self) -> &TaskList {
        self.0.list()
    }

    /// The agents that wait for work, what they have asked for, and the number of each request.
    pub fn asking(&self) -> impl Iterator<Item = (AgentId, &Ask, u64)> {
        self.0.asking()
    }

    /// The latest renewal of an awarded task.
    pub fn lease(&self, task: TaskId) -> Option<Claim> {
        self.0.lease(task)
    }
}

fn pass_on<R: Rules>(mut ops: Outbox<TaskServer<R>>, out: &mut Outbox<TaskMarket<R>>) {
    for op in ops.drain() {
        out.push(match op {
            Op::Write(server::Write::List(write)) => Op::Write(write),
            Op::Sync => Op::Sync,
            Op::Arm(server::Timer { purpose: Purpose::List(timer), .. }) => Op::Arm(timer),
            Op::Disarm(server::Timer { purpose: Purpose::List(timer), .. }) => Op::Disarm(timer),
            Op::Output((number, answer)) => Op::Output((number, answer.into())),
            Op::Write(_) | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {
                unreachable!("the list sends nothing, and stays in version 1 without announcements")
            }
        });
    }
}

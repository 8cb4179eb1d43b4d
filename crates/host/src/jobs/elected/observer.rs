//! Opens the reception for contractors while this replica leads, and wakes the calls that wait for a job.

use std::iter;
use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::service::{self, Answer, JobService, Request, Write};
use althing::contract_net::jobs::{ManagerInput, Message};
use althing::raft::{self, Index};
use althing::replicated::{self, Input, Inputs, Output};
use althing::{Event, NodeId};

use super::takeover::Takeover;
use super::{Replica, Timer};
use crate::Timing;
use crate::jobs::reception::{Reception, Steps};
use crate::jobs::waiters::Waiters;
use crate::network::guests::{Envelope, Lobby, Office};
use crate::node::{Packet, PacketOf};
use crate::runner::{self, Observer, Timers};

type Core = runner::Core<Replica, PacketOf<Replica>>;

/// The request id for all requests that get no answer. Any id would do.
const UNANSWERED: u64 = 0;

pub(super) struct ReplicaObserver {
    reception: Reception,
    waiters: Waiters,
    takeover: Takeover,
    /// The calls that wait for a job have heard of the log up to here.
    announced: Index,
    /// The intake's next turn begins when the log is committed up to here. So few results wait for a commit, ahead of the
    /// renewals of leases.
    turn_end: Index,
}

impl ReplicaObserver {
    pub(super) fn new(group: &str, timing: Timing, waiters: Waiters) -> Self {
        Self {
            reception: Reception::new(group, Office::Standby, waiters.clone()),
            waiters,
            takeover: Takeover::new(timing),
            announced: Index::default(),
            turn_end: Index::default(),
        }
    }

    /// Gives the replica the bids and results of this turn in one step, so that their writes share one `Append`.
    fn relay_waiting(&mut self, core: &mut Core) {
        let waiting = iter::from_fn(|| self.reception.intake.next());
        let requests: Inputs<_> =
            waiting.map(|(from, message)| (UNANSWERED, Request::Relay(from, message))).collect();
        if !requests.is_empty() {
            core.step(Event::Input(Input::Machine(requests)));
        }
    }

    /// The log only says when to ask the leader again. No result is taken from it.
    fn wake_waiters(&mut self, replica: &Replica) {
        let log = replica.raft().log();
        let commit = replica.raft().commit();
        let announced = std::mem::replace(&mut self.announced, commit);
        if announced == commit || self.waiters.is_empty() {
            return;
        }
        if announced < log.snapshot().last.index {
            return self.waiters.wake_all();
        }

        for (_, write) in log.commands(announced, commit) {
            if let Some(key) = write.ended_job() {
                self.waiters.wake(key);
            } else if *write == Write::Epoch {
                self.waiters.wake_all();
            }
        }
    }
}

impl Observer<Replica, PacketOf<Replica>> for ReplicaObserver {
    fn guests(&self) -> Option<Arc<dyn Lobby<PacketOf<Replica>>>> {
        Some(self.reception.guests.clone())
    }

    fn handle(&mut self, event: Event<Replica>, core: &mut Core) {
        // A guest's connection can carry nothing else.
        if let Event::Message { from, message: replicated::Message::Machine(message) } = event
            && let Some(urgent) = self.reception.intake.queue(from, message)
        {
            core.receive(from, urgent);
        }
    }

    fn connection_changed(&mut self, node: NodeId, core: &mut Core) {
        self.reception.enrol_or_disconnect(node, core);
    }

    fn close_batch(&mut self, core: &mut Core, _: bool) {
        if core.machine.raft().commit() >= self.turn_end {
            self.reception.intake.end_turn();
            self.relay_waiting(core);
            self.turn_end = core.machine.raft().log().last().index;
        } else {
            self.relay_waiting(core);
        }
    }

    fn has_backlog(&self) -> bool {
        let intake = &self.reception.intake;
        intake.has_backlog() && (intake.takes_results() || self.announced >= self.turn_end)
    }

    fn postpone(&mut self, timer: Timer, due: Duration, now: Duration) -> Option<Duration> {
        match timer {
            Timer::Machine(_, service::Timer::Manager(timer)) => {
                self.reception.reprieve.postpone(timer, due, now)
            }
            Timer::Raft(raft::Timer::Election) => self.takeover.postpone(now),
            Timer::Machine(..) | Timer::Raft(_) => None,
        }
    }

    fn output(&mut self, output: Output<JobService>) {
        match output {
            Output::Machine((_, Answer::Serving(epoch))) => {
                self.reception.reopen(Office::Leader { queue: epoch.queue, epoch: epoch.number });
                self.turn_end = Index::default();
            }
            Output::Machine((_, Answer::News(news))) => self.reception.announce(news),
            Output::Ended(_) => self.reception.reopen(Office::Standby),
            Output::Returned(inputs, _) => {
                let enrolment = Request::Notify(ManagerInput::Enrol);
                for _ in inputs.iter().filter(|(_, request)| *request == enrolment) {
                    self.reception.guests.turn_away();
                }
            }
            Output::Machine(_) | Output::Begun(_) | Output::Leader(_) | Output::Refused(..) => {}
        }
    }

    fn settled(&mut self, replica: &Replica, timers: &mut Timers<Timer>) {
        let now = timers.clock.now();
        self.takeover.watch(replica.raft(), now);
        self.wake_waiters(replica);
        if let Some(service) = replica.machine() {
            self.reception.look_at(service.manager(), now);
        }
    }
}

impl Steps for Core {
    fn receive(&mut self, from: NodeId, message: Message) {
        self.step(Event::Message { from, message: replicated::Message::Machine(message) });
    }

    fn input(&mut self, input: ManagerInput) {
        self.step(Event::Input(Input::one((UNANSWERED, Request::Notify(input)))));
    }
}

impl Envelope<Message> for PacketOf<Replica> {
    fn wrap(message: Message) -> Self {
        Packet::Message(replicated::Message::Machine(message))
    }

    fn into_message(self) -> Option<Message> {
        if let Packet::Message(replicated::Message::Machine(message)) = self { Some(message) } else { None }
    }
}

//! An election whose leaders never overlap: each one is deposed before its successor may act.
//!
//! [`Leadership`] contains an [`Election`], and adds seven rules. `althing_host::election` runs it for you. The first three
//! keep leaders apart:
//!
//! 1. **A leader acts only under a lease** that a majority has granted in its term. It starts the lease's timer before it
//!    asks, and renews the lease with its heartbeats.
//! 2. **A winner first waits** until every earlier lease has ended. One of its voters was needed for each such lease, and
//!    granted it before it voted. So the lease began before the win.
//! 3. **A server with an empty disk takes part only when each voter has told it the same settings.** So two sets of voters
//!    that share a server cannot both elect a leader. And a server that has lost its disk never votes again, if hosts refuse
//!    a peer that they knew with another disk, as ours does. Afterwards, a majority is enough.
//!
//! ```text
//! old leader   asks |------ lease ------| stops
//! a voter           grants ... votes
//! new leader                       wins |-------- wait --------| asks, acts
//! ```
//!
//! This rests on the two assumptions of [`Timing`](crate::clock::Timing). Messages may take any time, and the election's own
//! timers may expire at any moment. A paused process breaks the assumptions, so pass the term to whatever the leader
//! changes, as a fencing token. The model `leadership` checks this type with drifting clocks.
//!
//! # What the host does
//!
//! - **Give [`Input::Campaign`] after each start.** Until then a server only votes, so without it nobody is elected.
//! - **Work on another thread** after [`Output::Elected`], and keep stepping, or the lease is not renewed.
//! - **Let the work watch its own deadline,** because [`Output::Deposed`] comes late if the event loop is stuck in a sync.
//!   After each step, the deadline is the expiry of the [`Timer::Lease`] that [`Leadership::lease`] names. Stop at that
//!   deadline or at `Deposed`, whichever comes first. `examples/contract_net/` shows this for a contractor's lease.
//! - **Handle due timers before messages,** and run each for its [`Timer::duration`].
//!
//! A single voter shows the way from the campaign to the lease:
//!
//! ```
//! use core::time::Duration;
//! use althing::clock::Timing;
//! use althing::raft::leadership::{Config, Disk, Input, Leadership, Output, Timer};
//! use althing::raft::{Term, election};
//! use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
//!
//! let id = NodeId::new(0)?;
//! let config = Config::new(id, NodeSet::only(id), Timing::new(Duration::from_secs(1))?)?;
//! let mut out = Outbox::new();
//! let mut server = Leadership::restart(config, Disk::default(), &mut out);
//! server.step(Event::Input(Input::Campaign), &mut out);
//!
//! // The server wins at its election timeout, but may not act until earlier leases have ended.
//! server.step(Event::Timer(Timer::Election(election::Timer::Election)), &mut out);
//! assert_eq!(server.lease(), None);
//!
//! let term = Term::new(1);
//! server.step(Event::Timer(Timer::Wait(term)), &mut out);
//! assert!(out.drain().any(|op| op == Op::Output(Output::Elected(term))));
//! assert!(server.lease().is_some());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Fast failover
//!
//! Two rules shorten the time without a leader. Their messages only save time, so any of them may be lost.
//!
//! 4. **Silence counts towards the wait.** Each voter runs a wait of its own from its latest grant, and from its start. Then
//!    it tells the winner that the lead is vacant. A majority of such reports ends the winner's wait.
//! 5. **A leader that resigns hands over.** It names a successor, which stands at once. If it had finished its own wait, the
//!    voters need only give its work the time to stop, and not even that after [`Input::Stopped`]. A leader that no longer hears
//!    a majority names a successor too, but shortens nobody's wait.
//!
//! # Replace a disk
//!
//! 6. **A disk of a [later generation](Config::with_generation) asks all other voters for their terms,** and votes only above
//!    them. Before a host delivers that question, it must refuse the sender's earlier disks for good.
//!
//! # A preferred leader
//!
//! 7. **A leader steps down for a higher [priority](Config::with_priority),** once such a candidate has volunteered in ten
//!    election timeouts in a row. Its work keeps the whole wait, so nobody leads for about one and a half leases. A leader that
//!    resigns names a volunteer with the highest priority. A priority never decides a vote.

mod config;
mod failover;
mod message;
mod priority;
mod recovery;
mod rules;

use crate::machine::{Event, Machine};
use crate::node::{NodeId, NodeSet};
use crate::outbox::{Op, Outbox, Persistent};
use crate::raft::{Election, Published, Term, election};

use failover::Failover;
use priority::Preference;

pub use config::{Config, Disk, Settings};
pub use message::{Disagreement, Input, Message, Output, Renewal, Timer};
pub use rules::Rules;

/// One voter. See the [module](self).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Leadership<R = Published> {
    config: Config<R>,
    /// `disk.ballot` is the election's.
    disk: Persistent<Disk>,
    phase: Phase,
    election: Election,
    is_campaigning: bool,
    /// After a resignation, the server lets one election timeout pass, so that another one takes over.
    is_yielding: bool,
    /// `Some` if and only if the election has made this server the leader.
    tenure: Option<Tenure>,
    /// `Some` if and only if the server is running.
    failover: Option<Failover>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Phase {
    /// These voters have stored the same settings.
    Bootstrapping(NodeSet),
    /// These voters have told a new disk their terms, and this is the latest.
    Recovering(NodeSet, Term),
    Running,
    /// The disk has other settings.
    Refused,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Tenure {
    /// The latest request. Its number is 0 during the wait.
    latest: Renewal,
    /// Who has granted `latest`, while its timer runs and it lacks a majority.
    grants: Option<NodeSet>,
    /// The latest request that a majority has granted. Its timer runs.
    granted: Option<Renewal>,
    /// Who has reported a vacancy during the wait.
    vacant: NodeSet,
    /// The first volunteer with the preferred priority after a heartbeat. It is alive, and the nearest.
    successor: Option<NodeId>,
    /// Whether `successor` is from before the latest heartbeat, so that the next volunteer replaces it.
    is_successor_stale: bool,
    preference: Preference,
}

impl<R: Rules> Machine for Leadership<R> {
    type Config = Config<R>;
    type Durable = Disk;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config<R>, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut disk = Persistent::restored(disk);
        if disk.settings.is_none() && config.generation == 0 {
            disk.record(Disk::new(config.settings), out);
        }
        // The election's timer starts after the bootstrap.
        let election = Election::restart(config.election, disk.ballot, &mut Outbox::new());
        let phase = Phase::Bootstrapping(NodeSet::EMPTY);
        let mut server = Self {
            config,
            disk,
            phase,
            election,
            is_campaigning: false,
            is_yielding: false,
            tenure: None,
            failover: None,
        };
        if config.generation > 0 && !disk.is_bootstrapped {
            server.phase = Phase::Recovering(NodeSet::EMPTY, disk.ballot.term);
            server.say_hello(out);
        } else if server.compare_settings(
            election.id(),
            disk.settings.unwrap_or(config.settings),
            disk.is_bootstrapped,
            out,
        ) {
            server.say_hello(out);
        } else {
            server.phase = Phase::Refused;
        }
        server
    }

    fn durable(&self) -> Disk {
        *self.disk
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { from, message } => self.receive(from, message, out),
            Event::Timer(Timer::Hello) => self.say_hello(out),
            Event::Timer(Timer::Election(timer)) => self.election_timeout(timer, out),
            Event::Timer(Timer::Wait(term)) => self.end_wait(term, out),
            Event::Timer(Timer::Lease(renewal)) => self.end_lease(renewal, out),
            Event::Timer(Timer::Silence(renewal)) => self.end_silence(renewal, out),
            Event::Timer(Timer::Grace(term)) => self.end_grace(term, out),
            Event::Timer(Timer::Standby(term)) => self.stand_in(term, out),
            Event::Input(Input::Stopped) => self.announce_stop(out),
            Event::Input(Input::Campaign) => {
                self.is_campaigning = true;
                self.volunteer(out);
            }
            Event::Input(Input::Resign) => {
                self.is_campaigning = false;
                self.is_yielding |= self.tenure.is_some();
                let tenure = self.tenure.clone();
                // A candidate withdraws, too. A follower keeps its leader.
                if !matches!(self.election.role(), election::Role::Follower { .. }) {
                    self.drive(None, out, Election::resign);
                }
                if let Some(tenure) = tenure {
                    self.hand_over(&tenure, out);
                }
            }
        }
    }
}

impl<R: Rules> Leadership<R> {
    /// The request under whose [`Timer::Lease`] the application may act.
    pub fn lease(&self) -> Option<Renewal> {
        self.tenure.as_ref()?.granted
    }

    /// The input which says that the work of this term has stopped, unless nobody waits for that. Give it before any other event.
    pub fn confirmation(&self, stopped: Term) -> Option<Input> {
        (self.failover?.handed_over == Some(stopped)).then_some(Input::Stopped)
    }

    /// Whether this server votes. A new disk does not until it has heard from all other voters.
    pub fn takes_part(&self) -> bool {
        self.phase == Phase::Running
    }

    /// The election within. Its leader may have no lease.
    pub fn election(&self) -> &Election {
        &self.election
    }

    fn receive(&mut self, from: NodeId, message: Message, out: &mut Outbox<Self>) {
        let is_running = self.phase == Phase::Running;
        match message {
            _ if from == self.election.id() => {}
            // A stranger gets an answer, too, so that it learns of its mistake.
            Message::Hello(_) if is_running => out.send(from, Message::Bootstrapped(self.config.settings)),
            _ if !self.config.settings.voters.contains(from) => {}
            Message::Hello(theirs) => _ = self.compare_settings(from, theirs, false, out),
            Message::Bootstrapped(theirs) => _ = self.compare_settings(from, theirs, true, out),
            Message::Recover(generation) => self.help_recover(from, generation, out),
            Message::RecoverReply { generation, settings, term } => {
                self.recover(from, generation, settings, term, out);
            }
            Message::Vacant(term) => self.count_vacancy(from, term, out),
            Message::Volunteer(term) => self.note_volunteer(from, term, 0, out),
            Message::VolunteerWithPriority(term, priority) => self.note_volunteer(from, term, priority, out),
            Message::Resigned { term, successor, has_waited } => {
                self.hear_resignation(term, successor, has_waited, out);
            }
            Message::Stopped(term) => self.end_grace(term, out),
            Message::Election(..) if !is_running => {}
            Message::Election(election::Message::Heartbeat { term }, renewal)
                if term >= self.election.term() =>
            {
                self.follow(from, term, renewal, out);
            }
            Message::Election(message, renewal) => {
                // A voter in a later term may have elected a successor. Its reply ends the tenure here, and so grants nothing.
                self.drive(renewal, out, |election, ops| {
                    election.step(Event::Message { from, message }, ops)
                });
                if let (election::Message::HeartbeatReply { .. }, Some(renewal)) = (message, renewal) {
                    self.count_grant(from, renewal, out);
                }
            }
        }
    }

    /// Answers a leader's heartbeat, and so grants its request.
    fn follow(&mut self, leader: NodeId, term: Term, renewal: Option<Renewal>, out: &mut Outbox<Self>) {
        let heartbeat = Event::Message { from: leader, message: election::Message::Heartbeat { term } };
        let is_repeat = self.failover.is_some_and(|failover| Some(failover.granted) == renewal)
            && (self.election.term(), self.election.leader()) == (term, Some(leader));
        if let Some(renewal) = renewal {
            self.note_grant(renewal, out);
        }
        if is_repeat {
            // A leader that cannot receive repeats its request until its lease ends. That must not restart the election timer.
            out.send(leader, Message::Election(election::Message::HeartbeatReply { term }, renewal));
        } else {
            self.drive(renewal, out, |election, ops| election.step(heartbeat, ops));
        }
        self.report_to(leader, out);
    }

    fn say_hello(&self, out: &mut Outbox<Self>) {
        let greeting = match self.phase {
            Phase::Bootstrapping(_) => Message::Hello(self.config.settings),
            Phase::Recovering(..) => Message::Recover(self.config.generation),
            Phase::Running | Phase::Refused => return,
        };
        self.broadcast(greeting, out);
        out.arm(Timer::Hello);
    }

    fn peers(&self) -> NodeSet {
        self.config.settings.voters.without(self.election.id())
    }

    fn broadcast(&self, message: Message, out: &mut Outbox<Self>) {
        for peer in self.peers() {
            out.send(peer, message);
        }
    }

    /// Rule 3. Returns whether the voter was counted.
    fn compare_settings(
        &mut self,
        node: NodeId,
        theirs: Settings,
        is_bootstrapped: bool,
        out: &mut Outbox<Self>,
    ) -> bool {
        let Phase::Bootstrapping(agreed) = &mut self.phase else { return false };
        let Config { settings: ours, rules, .. } = self.config;
        if !rules.agrees(ours, theirs) {
            out.output(Output::Refused(Disagreement { node, ours, theirs }));
            return false;
        }
        *agreed = agreed.with(node);
        let skips = is_bootstrapped && rules.may_skip_bootstrap(node, self.election.id());
        if skips || rules.is_bootstrapped(*agreed, ours.voters) {
            if !self.disk.is_bootstrapped {
                self.disk.record(Disk { is_bootstrapped: true, ..*self.disk }, out);
            }
            self.take_part(out);
        }
        true
    }

    fn take_part(&mut self, out: &mut Outbox<Self>) {
        self.phase = Phase::Running;
        out.disarm(Timer::Hello);
        out.arm(Timer::Election(election::Timer::Election));
        self.start_failover(out);
    }

    fn election_timeout(&mut self, timer: election::Timer, out: &mut Outbox<Self>) {
        if self.phase != Phase::Running {
            return;
        }
        if timer == election::Timer::Election
            && (core::mem::take(&mut self.is_yielding) || !self.is_campaigning)
        {
            return out.arm(Timer::Election(timer));
        }
        if let (election::Timer::Heartbeat, Some(tenure)) = (timer, &mut self.tenure) {
            tenure.is_successor_stale = tenure.successor.is_some();
        }
        if let (election::Timer::Quorum, Some(tenure)) = (timer, &mut self.tenure) {
            tenure.preference.end_timeout(self.config.priority, self.config.rules);
        }
        let may_renew = self.tenure.as_ref().is_some_and(|it| it.latest.number > 0 && it.grants.is_none());
        if timer == election::Timer::Heartbeat && may_renew {
            return self.renew(out);
        }
        let tenure = self.tenure.clone();
        self.drive(None, out, |election, ops| election.step(Event::Timer(timer), ops));
        if let (Some(tenure), None) = (tenure, &self.tenure) {
            self.announce_step_down(&tenure, out);
        }
        if self.peers().is_empty() {
            self.skip_wait(out); // A single voter wins without a message, and gets no reports.
        }
    }

    /// Rule 2.
    fn end_wait(&mut self, term: Term, out: &mut Outbox<Self>) {
        if self.tenure.as_ref().is_some_and(|tenure| tenure.latest == Renewal { term, number: 0 }) {
            self.renew(out);
        }
    }

    /// Rule 1: starts the timer of a new lease, and then asks for it.
    fn renew(&mut self, out: &mut Outbox<Self>) {
        let Some(tenure) = &mut self.tenure else { return };
        let Some(number) = tenure.latest.number.checked_add(1) else { return };
        tenure.latest.number = number;
        tenure.grants = Some(NodeSet::EMPTY);
        tenure.vacant = NodeSet::EMPTY;
        let renewal = tenure.latest;
        out.arm(Timer::Lease(renewal));
        self.note_grant(renewal, out);
        self.count_grant(self.election.id(), renewal, out);
        let heartbeat = election::Timer::Heartbeat;
        if self.config.settings.voters.len() == 1 {
            out.arm(Timer::Election(heartbeat)); // The election has no heartbeats then.
        }
        self.drive(None, out, |election, ops| election.step(Event::Timer(heartbeat), ops));
    }

    fn count_grant(&mut self, voter: NodeId, renewal: Renewal, out: &mut Outbox<Self>) {
        let Config { settings, rules, .. } = self.config;
        let Some(tenure) = self.tenure.as_mut().filter(|it| rules.grant_counts(renewal, it.latest)) else {
            return;
        };
        tenure.grants = tenure.grants.map(|grants| grants.with(voter));
        if tenure.grants.take_if(|grants| rules.is_granted(*grants, settings.voters)).is_some() {
            match tenure.granted.replace(tenure.latest) {
                Some(earlier) => out.disarm(Timer::Lease(earlier)),
                None => out.output(Output::Elected(tenure.latest.term)),
            }
        }
    }

    /// A leader whose lease ends also steps down, so that a server with better connections can take over.
    fn end_lease(&mut self, renewal: Renewal, out: &mut Outbox<Self>) {
        let Some(tenure) = &mut self.tenure else { return };
        if tenure.granted == Some(renewal) {
            let tenure = tenure.clone();
            self.drive(None, out, Election::resign);
            self.announce_step_down(&tenure, out);
        } else if tenure.latest == renewal {
            tenure.grants = None;
        }
    }

    /// Lets the election act, and passes on its effects. `asked` is the renewal in the message that it handles.
    fn drive(
        &mut self,
        asked: Option<Renewal>,
        out: &mut Outbox<Self>,
        act: impl FnOnce(&mut Election, &mut Outbox<Election>),
    ) {
        let mut ops = Outbox::new();
        act(&mut self.election, &mut ops);
        let term = self.election.term();
        // This comes before any write, so that a slow disk cannot delay it.
        if let Some(Tenure { latest, granted, .. }) = self.tenure.take_if(|_| !self.election.is_leader()) {
            if let Some(granted) = granted {
                out.output(Output::Deposed(granted.term));
                out.disarm(Timer::Lease(granted));
            }
            out.disarm(if latest.number == 0 { Timer::Wait(latest.term) } else { Timer::Lease(latest) });
        }
        let pending = self.tenure.as_ref().and_then(|tenure| tenure.grants.map(|_| tenure.latest));
        for op in ops.drain() {
            match op {
                Op::Write(ballot) => self.disk.record(Disk { ballot, ..*self.disk }, out),
                Op::Send { to, message: message @ election::Message::Heartbeat { .. } } => {
                    out.send(to, Message::Election(message, pending));
                }
                Op::Send { to, message } => out.send(to, Message::Election(message, asked)),
                Op::Arm(timer) => out.arm(Timer::Election(timer)),
                Op::Disarm(timer) => out.disarm(Timer::Election(timer)),
                Op::Sync | Op::Output(_) => {}
            }
        }
        if self.election.is_leader() && self.tenure.is_none() {
            let latest = Renewal { term, number: 0 };
            self.tenure = Some(Tenure {
                latest,
                grants: None,
                granted: None,
                vacant: NodeSet::EMPTY,
                successor: None,
                is_successor_stale: false,
                preference: Preference::default(),
            });
            out.arm(Timer::Wait(term));
        }
    }
}

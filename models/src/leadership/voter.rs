//! A server together with its application.

use std::fmt;

use althing::clock::Timing;
use althing::raft::leadership::{self, Config, Disk, Input, Leadership, Message, Output, Rules};
use althing::raft::{Term, election};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use serde::{Deserialize, Serialize};

use super::Bounds;
use super::failover::Expected;
use super::mutants::Broken;
use super::priority::Streak;

pub(super) const ELECTION: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Election));
pub(super) const HEARTBEAT: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Heartbeat));
pub(super) const QUORUM: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Quorum));
pub(super) const HELLO: Timer = Timer::Server(leadership::Timer::Hello);

/// The fields after `server` follow from its inputs and effects, and never from its private state.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Voter<R> {
    bounds: Bounds,
    broken: Broken,
    pub(super) settings: Settings,
    pub(super) server: Leadership<R>,
    /// The server has ended its bootstrap, and so has started its election timer.
    pub(super) takes_part: bool,
    pub(super) is_campaigning: bool,
    /// It has resigned as the winner, and no election timeout has passed since.
    pub(super) is_yielding: bool,
    pub(super) work: Work,
    /// With `confirms=1`, the term whose work is stopping.
    pub(super) stopping: Option<Term>,
    /// Unless its host loses the failover's messages and timers.
    pub(super) expected: Option<Expected>,
    pub(super) streak: Streak,
}

/// With `works=1`, a candidate campaigns until it has led for longer than a lease. Then it resigns, which keeps runs finite.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Work {
    Pending,
    Done,
    /// It was deposed in a term that began after the faults had ended, and has given up.
    Disturbed,
}

/// What an operator passes to a server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Settings {
    pub(super) voters: u8,
    pub(super) timing: Timing,
    pub(super) above: u8,
}

/// A server's timers appear in traces as they do without this type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Timer {
    /// The application has finished its work.
    Work,
    /// The last thread of a deposed application has stopped.
    Stop,
    #[serde(untagged)]
    Server(leadership::Timer),
}

impl<R: Rules> Machine for Voter<R> {
    type Config = (NodeId, Bounds, R, Broken);
    type Durable = Disk;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    fn restart((node, bounds, rules, broken): Self::Config, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut settings = Settings::first(bounds, node);
        if node == NodeId::default() && disk != Disk::default() {
            settings = settings.changed(bounds.reconfigures);
        }
        let config = Config::new(node, NodeSet::first(settings.voters), settings.timing);
        let config =
            config.expect("the bounds were checked").with_terms_above(Term::new(settings.above.into()));
        let mut ops = Outbox::new();
        let mut voter = Self {
            bounds,
            broken,
            settings,
            server: Leadership::restart(
                config.with_priority(bounds.priority(node)).with_rules(rules),
                disk,
                &mut ops,
            ),
            takes_part: false,
            is_campaigning: false,
            is_yielding: false,
            work: Work::Done,
            stopping: None,
            expected: None,
            streak: Streak::default(),
        };
        voter.pass_on(ops, out);
        if bounds.works && (bounds.is_candidate(node) || bounds.begin == 2 && node == NodeId::default()) {
            voter.work = Work::Pending;
            voter.drive(Event::Input(Input::Campaign), out);
        }
        voter
    }

    fn durable(&self) -> Disk {
        self.server.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        self.is_yielding &= event != Event::Timer(ELECTION) && !self.is_its_standby(&event);
        match event {
            Event::Message { from, message } if self.bounds.loses(from, self.id(), &message) => {}
            Event::Message { from, message } => self.drive(Event::Message { from, message }, out),
            Event::Input(input) => self.drive(Event::Input(input), out),
            Event::Timer(Timer::Server(timer)) => self.drive(Event::Timer(timer), out),
            Event::Timer(Timer::Work) => self.work = Work::Done,
            Event::Timer(Timer::Stop) => {
                if let Some(input) = self.stopping.take().and_then(|term| self.server.confirmation(term)) {
                    self.drive(Event::Input(input), out);
                }
            }
        }
        if self.bounds.works && self.is_campaigning && self.work != Work::Pending {
            self.drive(Event::Input(Input::Resign), out);
        }
    }
}

impl<R: Rules> Voter<R> {
    pub(super) fn id(&self) -> NodeId {
        self.server.election().id()
    }

    pub(super) fn term(&self) -> Term {
        self.server.election().term()
    }

    /// Whether it has won its term. It may have no lease yet.
    pub(super) fn has_won(&self) -> bool {
        self.server.election().is_leader()
    }

    pub(super) fn is_follower(&self) -> bool {
        matches!(self.server.election().role(), election::Role::Follower { .. })
    }

    /// Whether the event is its turn to stand after a resignation.
    pub(super) fn is_its_standby(&self, event: &Event<Self>) -> bool {
        self.is_follower() && *event == Event::Timer(Timer::Server(leadership::Timer::Standby(self.term())))
    }

    /// The message with which it volunteers in its term.
    pub(super) fn volunteering(&self) -> Message {
        match self.bounds.priority(self.id()) {
            0 => Message::Volunteer(self.term()),
            priority => Message::VolunteerWithPriority(self.term(), priority),
        }
    }

    pub(super) fn is_reconfigured(&self) -> bool {
        self.settings != Settings::first(self.bounds, self.id())
    }

    pub(super) fn describe(&self) -> String {
        let lease = self.server.lease().map(|lease| format!(", acts under lease {}", lease.number));
        format!("term {}, {}{}", self.term(), self.server.election().role(), lease.unwrap_or_default())
    }

    fn drive(&mut self, event: Event<Leadership<R>>, out: &mut Outbox<Self>) {
        if let Event::Input(input @ (Input::Campaign | Input::Resign)) = event {
            self.is_campaigning = input == Input::Campaign;
            self.is_yielding |= input == Input::Resign && self.has_won();
        }
        let mut ops = Outbox::new();
        let before = self.server.clone();
        self.server.step(self.broken.distort(event.clone(), self.term()), &mut ops);
        if let Some(expected) = &mut self.expected {
            expected.follow(&before, &event, &self.server);
        }
        self.streak.follow(&event, &self.server);
        self.is_yielding &= self.server.election().leader().is_none() || self.has_won();
        if !matches!(event, Event::Input(_)) && !self.announces_step_down() {
            lose_step_down(&mut ops);
        }
        self.pass_on(ops, out);
    }

    pub(super) fn announces_step_down(&self) -> bool {
        self.bounds.endless || self.term().get() < self.bounds.terms.into()
    }

    fn pass_on(&mut self, mut ops: Outbox<Leadership<R>>, out: &mut Outbox<Self>) {
        if !self.bounds.is_fast(self.id()) {
            lose_failover(&mut ops);
        }
        for op in ops.drain() {
            match op {
                Op::Write(disk) => out.relay(Op::Write(disk)),
                Op::Sync => out.relay(Op::Sync),
                Op::Send { to, message } => out.send(to, message),
                Op::Arm(timer) => {
                    self.takes_part |= Timer::Server(timer) == ELECTION;
                    if self.takes_part && self.bounds.is_fast(self.id()) {
                        let first = Expected::new(self.term());
                        self.expected.get_or_insert(first).see_timer(timer);
                    }
                    out.arm(Timer::Server(timer));
                }
                Op::Disarm(timer) => out.disarm(Timer::Server(timer)),
                Op::Output(output) => {
                    out.output(output);
                    self.react(output, out);
                }
            }
        }
    }

    fn react(&mut self, output: Output, out: &mut Outbox<Self>) {
        if let (true, Output::Deposed(term)) = (self.bounds.lingers, output) {
            self.stopping = (self.bounds.confirms && self.bounds.is_fast(self.id())).then_some(term);
            out.arm(Timer::Stop);
        }
        match (output, self.work) {
            (Output::Elected(_), Work::Pending) => out.arm(Timer::Work),
            (Output::Deposed(term), Work::Pending) => {
                out.disarm(Timer::Work);
                // A successor stands on a message, so faults can still reach the term after the last one.
                let hand_overs = u8::from(self.bounds.fast > 0 && self.bounds.resigns);
                if term.get() > (self.bounds.terms + hand_overs).into() {
                    self.work = Work::Disturbed;
                }
            }
            _ => {}
        }
    }
}

/// In the last term, the news of a step-down is lost. Otherwise each successor could step down in turn, without end.
pub(crate) fn lose_step_down<R: Rules>(ops: &mut Outbox<Leadership<R>>) {
    lose(ops, |op| matches!(op, Op::Send { message: Message::Resigned { .. }, .. }));
}

/// The failover's messages are lost, and its timers never expire. That only delays a successor, and saves the search a clock.
pub(crate) fn lose_failover<R: Rules>(ops: &mut Outbox<Leadership<R>>) {
    use leadership::Timer::{Grace, Silence, Standby};
    lose(ops, |op| match op {
        Op::Send { message, .. } => is_of_failover(message),
        Op::Arm(timer) | Op::Disarm(timer) => matches!(timer, Silence(_) | Grace(_) | Standby(_)),
        Op::Write(_) | Op::Sync | Op::Output(_) => false,
    });
}

pub(crate) fn is_of_failover(message: &Message) -> bool {
    matches!(
        message,
        Message::Vacant(_)
            | Message::Volunteer(_)
            | Message::VolunteerWithPriority(..)
            | Message::Resigned { .. }
            | Message::Stopped(_)
    )
}

fn lose<R: Rules>(ops: &mut Outbox<Leadership<R>>, is_lost: fn(&Op<Leadership<R>>) -> bool) {
    std::mem::take(ops).drain().filter(|op| !is_lost(op)).for_each(|op| ops.relay(op));
}

impl Settings {
    /// The settings of a server's first start.
    pub(super) fn first(bounds: Bounds, node: NodeId) -> Self {
        let unknown = if node.get() < bounds.outdated.into() { 2 } else { 0 };
        let usual = Self { voters: bounds.nodes - unknown, timing: Timing::default(), above: bounds.above };
        if node == NodeId::default() { usual.changed(bounds.differs) } else { usual }
    }

    /// `change` is a value of the bounds `differs` or `reconfigures`.
    fn changed(self, change: u8) -> Self {
        match change {
            0 => self,
            1 => Self { timing: Timing::new(self.timing.lease() / 2).expect("it is in range"), ..self },
            2 => Self { above: self.above + 1, ..self },
            _ => Self { voters: if self.voters == 1 { 2 } else { 1 }, ..self },
        }
    }
}

impl fmt::Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Work => f.write_str("Work"),
            Self::Stop => f.write_str("Stop"),
            Self::Server(timer) => timer.fmt(f),
        }
    }
}

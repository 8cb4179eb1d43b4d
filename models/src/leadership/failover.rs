//! The fast failover. `NoOverlap` says that it is safe. The invariants here say that no step of it comes late or early, which
//! no goal can, because the slow way would reach the goal too.

use althing::observe::Step;
use althing::quorum::is_majority;
use althing::raft::Term;
use althing::raft::election::{self, Message as Vote, Role};
use althing::raft::leadership::Timer::{Grace, Lease, Silence, Standby, Wait};
use althing::raft::leadership::{self, Input, Leadership, Message, Rules};
use althing::{Event, NodeId, NodeSet};
use althing_check::{Cell, Cluster};

use super::properties::Told;
use super::voter::{Timer, Voter};
use super::{Bounds, NO_RENEWAL, RESIGNS_ALONE, TWO_MEET};
use crate::effects::{armed, event, sent, try_step};

const HEARTBEAT: leadership::Timer = leadership::Timer::Election(election::Timer::Heartbeat);

/// What a server should know, by its events alone.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Expected {
    /// The term and the number of its latest grant.
    granted: (Term, u64),
    is_vacant: bool,
    /// As the winner: whether it has asked for a lease, who reported a vacancy before that, and its successor.
    has_waited: bool,
    reporters: NodeSet,
    volunteer: Option<NodeId>,
    /// Whether somebody has volunteered since the latest heartbeat.
    has_fresh_volunteer: bool,
    handed_over: Option<Term>,
}

impl Expected {
    pub(super) fn new(term: Term) -> Self {
        Self {
            granted: (term, 0),
            is_vacant: false,
            has_waited: false,
            reporters: NodeSet::EMPTY,
            volunteer: None,
            has_fresh_volunteer: false,
            handed_over: None,
        }
    }

    pub(super) fn follow<R: Rules>(
        &mut self,
        before: &Leadership<R>,
        event: &Event<Leadership<R>>,
        after: &Leadership<R>,
    ) {
        let now = before.election().term();
        match *event {
            Event::Message { from, message } => match message {
                Message::Election(Vote::Heartbeat { term }, Some(it)) if term >= now => {
                    self.grant((it.term, it.number))
                }
                Message::Vacant(term) if term == now && !self.has_waited => {
                    self.reporters = self.reporters.with(from)
                }
                Message::Volunteer(term) | Message::VolunteerWithPriority(term, _)
                    if term == now && !self.has_fresh_volunteer =>
                {
                    self.volunteer = Some(from);
                    self.has_fresh_volunteer = true;
                }
                Message::Stopped(term) => self.is_vacant |= self.awaits(term),
                _ => {}
            },
            Event::Timer(HEARTBEAT) => self.has_fresh_volunteer = false,
            Event::Timer(Silence(it)) => self.is_vacant |= self.granted == (it.term, it.number),
            Event::Timer(Grace(term)) => self.is_vacant |= self.awaits(term),
            Event::Input(Input::Resign) if self.has_waited => self.handed_over = Some(now),
            Event::Input(Input::Stopped) => {
                self.is_vacant |= self.handed_over.take().is_some_and(|term| self.awaits(term));
            }
            _ => {}
        }
        if !after.election().is_leader() {
            *self = Self {
                has_waited: false,
                reporters: NodeSet::EMPTY,
                volunteer: None,
                has_fresh_volunteer: false,
                ..*self
            };
        }
    }

    pub(super) fn see_timer(&mut self, armed: leadership::Timer) {
        if let Lease(it) = armed {
            self.has_waited = true;
            self.reporters = NodeSet::EMPTY;
            self.grant((it.term, it.number));
        }
    }

    fn grant(&mut self, request: (Term, u64)) {
        self.is_vacant &= request <= self.granted;
        self.granted = self.granted.max(request);
    }

    fn awaits(&self, resigned: Term) -> bool {
        !self.is_vacant && self.granted.0 <= resigned
    }
}

pub(super) fn add<R: Rules>(cluster: Cluster<Voter<R>, Told>, bounds: Bounds) -> Cluster<Voter<R>, Told> {
    // These demand effects, so they judge only whole steps on events that have arrived.
    let whole = |judge: fn(&Step<'_, Voter<R>>, &Event<Voter<R>>, Expected) -> bool| {
        move |step: &Step<'_, Voter<R>>| match (event(step), step.before.expected) {
            (Some(Event::Message { from, message }), _) if bounds.loses(*from, step.node, message) => true,
            (Some(event), Some(expected)) if !step.crashed => judge(step, event, expected),
            _ => true,
        }
    };
    cluster
        .each_node("SilenceRuns", silence_runs)
        .each_step("FollowersReport", whole(followers_report))
        .each_node("VacancyEndsWait", vacancy_ends_wait)
        .each_step("LeaderHandsOver", whole(leader_hands_over))
        .each_step("SuccessorStands", whole(successor_stands))
}

/// The silence runs from the latest grant or the start, until it is over or a hand-over covers it.
fn silence_runs<R: Rules>(Cell { machine: it, timers, .. }: &Cell<Voter<R>>) -> bool {
    let running = timers.iter().filter_map(|timer| match timer {
        Timer::Server(Silence(it)) => Some((it.term, it.number)),
        _ => None,
    });
    running.eq(it.expected.filter(|it| !it.is_vacant).map(|it| it.granted))
}

/// A follower tells its leader of a vacancy or a candidacy at once, and again at each heartbeat.
fn followers_report<R: Rules>(step: &Step<'_, Voter<R>>, event: &Event<Voter<R>>, before: Expected) -> bool {
    let after = step.after;
    let is_heartbeat = matches!(event, Event::Message { message: Message::Election(Vote::Heartbeat { term }, _), .. } if *term == after.term());
    let leader = after.server.election().leader().filter(|_| after.is_follower());
    let is_vacant = after.expected.is_some_and(|it| it.is_vacant);
    let volunteers = (step.before.is_campaigning && is_heartbeat) || *event == Event::Input(Input::Campaign);
    let reports = [
        (Message::Vacant(after.term()), is_vacant && (is_heartbeat || !before.is_vacant)),
        (after.volunteering(), volunteers),
    ];
    let due = reports.iter().filter(|(_, is_due)| *is_due).filter_map(|(report, _)| Some((leader?, report)));
    sent(step.performed)
        .filter(|(_, it)| {
            matches!(it, Message::Vacant(_) | Message::Volunteer(_) | Message::VolunteerWithPriority(..))
        })
        .eq(due)
}

/// A winner waits only until a majority has reported a vacancy in its term.
fn vacancy_ends_wait<R: Rules>(Cell { machine: it, timers, .. }: &Cell<Voter<R>>) -> bool {
    let Some(Expected { reporters, is_vacant, has_waited, .. }) = it.expected.filter(|_| it.has_won()) else {
        return true;
    };
    let voters = NodeSet::first(it.settings.voters);
    let reporters = if is_vacant { reporters.with(it.id()) } else { reporters };
    let ignores_old_reports = voters.iter().all(|from| {
        let mut old = [Message::Vacant(Term::default()), Message::Volunteer(Term::default())].into_iter();
        old.all(|message| try_step(it, Event::Message { from, message }).0 == *it)
    });
    ignores_old_reports
        && timers.contains(&Timer::Server(Wait(it.term()))) != has_waited
        && (has_waited || !is_majority(reporters, voters))
}

/// All peers hear of a resignation or a step-down, and of the end of a resigned leader's work. Nothing else confirms that end.
fn leader_hands_over<R: Rules>(
    step: &Step<'_, Voter<R>>,
    event: &Event<Voter<R>>,
    expected: Expected,
) -> bool {
    let Step { before, after, .. } = step;
    let Expected { has_waited, volunteer: successor, handed_over, .. } = expected;
    let term = before.term();
    let resigns =
        before.has_won() && matches!(event, Event::Input(Input::Resign) | Event::Timer(Timer::Work));
    let steps_down = before.has_won()
        && !after.has_won()
        && matches!(
            event,
            Event::Timer(Timer::Server(_))
                | Event::Message { message: Message::VolunteerWithPriority(..), .. }
        )
        && after.announces_step_down();
    let stopped =
        handed_over.filter(|it| *event == Event::Timer(Timer::Stop) && before.stopping == Some(*it));
    let news = (resigns || steps_down)
        .then_some(Message::Resigned { term, successor, has_waited: resigns && has_waited })
        .or(stopped.map(Message::Stopped));
    let peers = NodeSet::first(after.settings.voters).without(step.node).iter();
    let told =
        sent(step.performed).filter(|(_, it)| matches!(it, Message::Resigned { .. } | Message::Stopped(_)));
    let ignores = |term| handed_over == Some(term) || before.server.confirmation(term).is_none();
    told.eq(peers.filter_map(|peer| Some((peer, news.as_ref()?))))
        && (!resigns || arms(step, Standby(term)) && arms(step, Grace(term)) == has_waited)
        && ignores(term)
        && ignores(Term::default())
        && (!resigns || names_first_volunteer(before))
}

/// No quick profile has two volunteers and a resignation, so this runs heartbeats on a copy. Each peer in turn answers first.
fn names_first_volunteer<R: Rules>(winner: &Voter<R>) -> bool {
    let message = Message::Volunteer(winner.term());
    let mut copy = winner.server.clone();
    let peers = NodeSet::first(winner.settings.voters).without(winner.id());
    peers.iter().all(|first| {
        (copy, _) = try_step(&copy, Event::Timer(HEARTBEAT));
        for from in [first].into_iter().chain(peers) {
            (copy, _) = try_step(&copy, Event::Message { from, message });
        }
        let (_, ops) = try_step(&copy, Event::Input(Input::Resign));
        sent(&ops)
            .any(|(_, it)| matches!(*it, Message::Resigned { successor, .. } if successor == Some(first)))
    })
}

/// The successor stands at once. The others forget their leader and stand by, and all begin the grace. Once the old leader has
/// heard a successor, it no longer lets a turn pass.
fn successor_stands<R: Rules>(
    step: &Step<'_, Voter<R>>,
    event: &Event<Voter<R>>,
    expected: Expected,
) -> bool {
    let Step { before, after, .. } = step;
    let election = after.server.election();
    let is_unmoved = election == before.server.election();
    match *event {
        Event::Timer(Timer::Server(timer @ Standby(_))) if before.is_its_standby(event) => {
            arms(step, timer) == is_unmoved
        }
        Event::Timer(Timer::Server(Standby(_))) => step.performed.is_empty(),
        Event::Message { message: Message::Resigned { term, successor, has_waited }, .. } => {
            let is_transfer = |(_, it): (_, &_)| {
                matches!(it, &Message::Election(Vote::RequestVote { transfer: true, .. }, _))
            };
            let reacts = if term != before.term() || !before.is_follower() {
                is_unmoved
            } else if successor == Some(step.node) && before.is_campaigning {
                sent(step.performed).any(is_transfer)
            } else {
                election.role() == Role::Follower { leader: None } && arms(step, Standby(term))
            };
            reacts && arms(step, Grace(term)) == (has_waited && expected.awaits(term))
        }
        _ if before.is_yielding && election.leader().is_some() => {
            let (candidate, _) = try_step(&after.server, Event::Input(Input::Campaign));
            let timeout = Event::Timer(leadership::Timer::Election(election::Timer::Election));
            after.has_won() || sent(&try_step(&candidate, timeout).1).next().is_some()
        }
        _ => true,
    }
}

fn arms<R: Rules>(step: &Step<'_, Voter<R>>, timer: leadership::Timer) -> bool {
    armed(step.performed).any(|it| it == Timer::Server(timer))
}

pub(super) const ALONE: Bounds = Bounds { fast: 1, terms: 3, ..RESIGNS_ALONE };
pub(super) const TAKEOVER: Bounds = Bounds { fast: 3, cut: true, ..Bounds::DEFAULT };
pub(super) const RESTART: Bounds = Bounds { crashes: 1, heartbeats: 0, ..TAKEOVER };
pub(super) const HAND_OVER: Bounds =
    Bounds { nodes: 2, fast: 2, terms: 2, heartbeats: 0, confirms: true, ..ALONE };

pub(super) const PROFILES: &[(&str, Bounds)] = &[
    ("fast-alone", ALONE),
    ("fast-late-timers", Bounds { terms: 2, late_timers: 1, crashes: 1, ..ALONE }),
    ("fast-bootstrap", Bounds { fast: 2, crashes: 1, ..TWO_MEET }),
    ("fast-takeover", TAKEOVER),
    ("fast-restart", RESTART),
    ("hand-over", HAND_OVER),
    ("hand-over-cut-off", Bounds { resigns: true, heartbeats: 0, ..TAKEOVER }),
    ("confirms-alone", Bounds { confirms: true, ..ALONE }),
    // Two peers must hear that the work has stopped.
    ("confirms-to-two", Bounds { nodes: 3, fast: 3, terms: 1, cut: true, ..HAND_OVER }),
    ("fast-three", Bounds { fast: 3, ..NO_RENEWAL }),
    ("two-of-three-fast", Bounds { fast: 2, ..NO_RENEWAL }),
];

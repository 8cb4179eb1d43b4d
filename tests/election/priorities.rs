//! Rule 7 of `Leadership`: a leader steps down for a higher priority.

use althing::clock::Timing;
use althing::raft::leadership::{Config, Disk, Input, Leadership, Message, Timer};
use althing::raft::{Term, election};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};

const TERM: Term = Term::new(1);

/// Voter 0 of three, which has won the first term.
struct Winner(Leadership);

impl Winner {
    fn new(priority: u8) -> Self {
        let config =
            Config::new(NodeId::outside(0), NodeSet::first(3), Timing::default()).expect("it is a voter");
        let mut out = Outbox::new();
        let mut winner = Self(Leadership::restart(config.with_priority(priority), Disk::default(), &mut out));
        let hello =
            out.drain().find_map(|op| if let Op::Send { message, .. } = op { Some(message) } else { None });
        for peer in [1, 2] {
            winner.hear(peer, hello.expect("it greets its peers"));
        }

        winner.step(Event::Input(Input::Campaign));
        winner.step(Event::Timer(Timer::Election(election::Timer::Election)));
        winner.hear(
            1,
            Message::Election(election::Message::PreVoteReply { term: Term::new(0), granted: true }, None),
        );
        winner.hear(1, Message::Election(election::Message::VoteReply { term: TERM, granted: true }, None));
        assert!(winner.0.election().is_leader());
        winner
    }

    /// Returns the successor that the step names.
    fn step(&mut self, event: Event<Leadership>) -> Option<u32> {
        let mut out = Outbox::new();
        self.0.step(event, &mut out);
        out.drain().find_map(|op| match op {
            Op::Send { message: Message::Resigned { successor, .. }, .. } => successor.map(NodeId::get),
            _ => None,
        })
    }

    fn hear(&mut self, from: u32, message: Message) -> Option<u32> {
        self.step(Event::Message { from: NodeId::outside(from), message })
    }

    /// Sends a heartbeat, which these voters answer in this order and with these priorities.
    fn beat(&mut self, volunteers: &[(u32, u8)]) -> Option<u32> {
        self.step(Event::Timer(Timer::Election(election::Timer::Heartbeat)));
        volunteers.iter().find_map(|&(voter, priority)| {
            self.hear(voter, Message::Election(election::Message::HeartbeatReply { term: TERM }, None));
            let message = if priority == 0 {
                Message::Volunteer(TERM)
            } else {
                Message::VolunteerWithPriority(TERM, priority)
            };
            self.hear(voter, message)
        })
    }

    /// Returns after how many election timeouts the winner steps down, and for whom.
    fn run(&mut self, timeouts: u32, volunteers: &[(u32, u8)]) -> Option<(u32, u32)> {
        (0..timeouts).find_map(|passed| {
            let successor = self.beat(volunteers);
            self.step(Event::Timer(Timer::Election(election::Timer::Quorum)));
            Some((passed, successor?))
        })
    }
}

#[test]
fn the_highest_volunteer_takes_over_after_ten_timeouts() {
    assert_eq!(Winner::new(1).run(30, &[(1, 4), (2, 5)]), Some((10, 2)));
    assert_eq!(Winner::new(0).run(30, &[(2, 1), (1, 0)]), Some((10, 2)));
}

#[test]
fn a_leader_stays_for_equal_and_lower_priorities() {
    assert_eq!(Winner::new(5).run(300, &[(1, 4), (2, 5)]), None);
}

#[test]
fn a_silent_timeout_begins_the_wait_again() {
    let mut winner = Winner::new(0);
    assert_eq!(winner.run(9, &[(1, 0), (2, 5)]), None);
    assert_eq!(winner.run(1, &[(1, 0)]), None);
    assert_eq!(winner.run(30, &[(1, 0), (2, 5)]), Some((10, 2)));
}

#[test]
fn a_leader_that_resigns_names_the_highest_volunteer_although_another_has_answered_first() {
    for (volunteers, successor) in [([(1, 2), (2, 3)], 2), ([(2, 3), (1, 2)], 2), ([(2, 3), (1, 3)], 1)] {
        let mut winner = Winner::new(9);
        winner.beat(&volunteers);
        let first = volunteers.into_iter().find(|(voter, _)| *voter == 1).expect("voter 1 volunteers");
        winner.beat(&[first]);
        assert_eq!(winner.step(Event::Input(Input::Resign)), Some(successor), "{volunteers:?}");
    }
}

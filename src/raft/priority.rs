//! A preferred leader, by leadership transfer (thesis 3.10).
//!
//! Priorities never decide a vote, because the server with the lowest priority may have the only complete log. Each server is
//! configured with its own priority only, and tells it to the leader in its replies, so priorities cost no message. The
//! leadership moves only to a higher priority, so no configuration can pass it around in a circle.

use crate::node::NodeId;
use crate::outbox::Effects;
use crate::raft::ballot::Term;
use crate::raft::election::Timer;
use crate::raft::entry::Command;
use crate::raft::progress::{Mode, Volunteer};
use crate::raft::rules::Rules;
use crate::raft::server::Raft;

impl<T: Command, R: Rules> Raft<T, R> {
    /// A follower has replied with this priority. It becomes a volunteer if it keeps up with the log.
    #[inline]
    pub(super) fn note_priority(
        &mut self,
        from: NodeId,
        term: Term,
        priority: u8,
        out: &mut impl Effects<Self>,
    ) {
        // A follower that has restarted with priority 0 is forgotten like a silent one.
        if priority == 0 || term != self.term() || !self.keeps_up(from) {
            return;
        }
        let Some(leading) = &mut self.leading else { return };

        // With check-quorum or during a transfer, the timer runs already.
        let is_first = leading.volunteers.keys().is_empty();
        if is_first && !self.config.options.check_quorum && leading.transfer.is_none() {
            out.arm(Timer::Quorum);
        }

        let timeouts = leading.volunteers.get(from).map_or(0, |volunteer| volunteer.timeouts);
        leading.volunteers.insert(from, Volunteer { priority, timeouts, keeps_up: true });
    }

    /// Under load, no follower ever has the complete log. So it is enough that one message can bring it up to date.
    fn keeps_up(&self, node: NodeId) -> bool {
        let Some(progress) = self.leading.as_ref().and_then(|leading| leading.followers.get(node)) else {
            return false;
        };
        let missing = self.commit.beyond(progress.matched);
        progress.mode == Mode::Replicate && missing <= self.config.limits.message_entries
    }

    /// An election timeout has passed. The leader forgets the volunteers that have not kept up in it, and transfers the
    /// leadership to the preferred one if that has kept up for long enough.
    pub(super) fn review_volunteers(&mut self, out: &mut impl Effects<Self>) {
        let rules = self.rules();
        let voters = self.membership().voters();
        // Check-quorum may just have deposed this server.
        let Some(leading) = self.leading.as_mut().filter(|_| self.election.is_leader()) else { return };

        for node in leading.volunteers.keys() {
            match leading.volunteers.get_mut(node) {
                Some(volunteer) if volunteer.keeps_up && rules.may_take_over(node, voters) => {
                    volunteer.keeps_up = false;
                    if rules.outranks(volunteer.priority, self.config.priority) {
                        volunteer.timeouts = volunteer.timeouts.saturating_add(1);
                    }
                }
                Some(_) | None => _ = leading.volunteers.remove(node),
            }
        }

        let volunteers = leading.volunteers.iter_mut();
        match volunteers.max_by_key(|(_, volunteer)| (volunteer.priority, volunteer.timeouts)) {
            Some((node, volunteer)) if rules.is_steady(volunteer.timeouts) => {
                volunteer.timeouts = 0; // If the transfer fails, its wait begins again.
                self.transfer_leadership(node, out);
            }
            Some(_) if !self.config.options.check_quorum => out.arm(Timer::Quorum),
            Some(_) | None => {}
        }
    }

    /// The priority of a follower that keeps up, and 0 for any other server.
    pub(super) fn priority_of(&self, node: NodeId) -> u8 {
        let volunteer = self.leading.as_ref().and_then(|leading| leading.volunteers.get(node));
        volunteer.filter(|_| self.keeps_up(node)).map_or(0, |volunteer| volunteer.priority)
    }
}

//! Runs in which one kind of disaster happens again and again. These are the disasters that a leader's
//! lease must survive; random storms rarely produce them.

use althing::raft::{Input, Timer};
use althing::{Event, NodeId};
use rand::RngExt;

use super::host::Server;
use super::run::Run;
use super::world::T;

/// How often the disaster happens in a run.
const ROUNDS: u64 = 12;

/// A disaster that happens to a healthy cluster of three. `near` and `far` are the two followers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Disaster {
    /// The leader is cut off.
    Isolation,
    /// The leader tells `near` to start an election, and then no longer hears from anyone.
    Transfer,
    /// `far` was cut off and returns. Then the leader is cut off, and `near` has just restarted.
    Restart,
    /// As in `Restart`, but `near` has not restarted. Instead, an old vote request from `near` reaches
    /// `far` only now, and `near` gets the late answer.
    LateAnswer,
    /// As in `Restart`, but `near`'s host delivers an expiry of the lease timer although the timer has
    /// been armed again since. To the server it looks like a timer that expires too early. An honest host
    /// never does this.
    StaleExpiry,
}

impl Disaster {
    /// The disasters that can happen with honest hosts.
    pub(crate) const ALL: [Self; 4] = [Self::Isolation, Self::Transfer, Self::Restart, Self::LateAnswer];
}

impl Run {
    pub(crate) fn drill(&mut self, disaster: Disaster) -> Result<(), String> {
        self.world.kept = Some(Vec::new());
        for node in self.world.all() {
            self.world.restart(node)?;
        }
        for _ in 0..ROUNDS {
            self.world.cut.clear();
            self.pass(3 * T, 9 * T)?;
            let leader = self.world.servers().filter(|it| it.is_leader()).max_by_key(|it| it.term());
            let Some(leader) = leader.map(Server::id) else { continue };
            self.strike(disaster, leader)?;
            self.pass(3 * T, 4 * T)?;
        }
        Ok(())
    }

    fn strike(&mut self, disaster: Disaster, leader: NodeId) -> Result<(), String> {
        let near = self.other_than(leader);
        let far = self.world.all().without(leader).without(near);
        let far = far.iter().next().ok_or("the cluster has three servers")?;
        self.world.tell(|| format!("{disaster:?}: {leader} leads, {near} is near, {far} is far"));
        match disaster {
            Disaster::Isolation => self.part(leader),
            Disaster::Transfer => {
                self.world.step(leader, Event::Input(Input::Transfer(near)))?;
                self.world.cut.extend([(near, leader), (far, leader)]);
            }
            Disaster::Restart | Disaster::LateAnswer | Disaster::StaleExpiry => {
                self.part(far);
                self.pass(T, 4 * T)?;
                self.world.cut.clear();
                self.part(leader);
                self.strike_near(disaster, near, far)?;
            }
        }
        Ok(())
    }

    /// Makes `near` forget that it has just heard the leader.
    fn strike_near(&mut self, disaster: Disaster, near: NodeId, far: NodeId) -> Result<(), String> {
        match disaster {
            Disaster::Isolation | Disaster::Transfer => Ok(()),
            Disaster::Restart => {
                self.world.crash(near)?;
                self.world.come_back(near)
            }
            Disaster::LateAnswer => self.world.deliver_late(near, far),
            Disaster::StaleExpiry => self.world.step(near, Event::Timer(Timer::Lease)),
        }
    }

    fn part(&mut self, node: NodeId) {
        let others = self.world.all().without(node);
        self.world.cut.extend(others.iter().flat_map(|other| [(node, other), (other, node)]));
    }

    fn pass(&mut self, least: u64, most: u64) -> Result<(), String> {
        let end = self.world.now + self.world.rng.random_range(least..most);
        self.until(end)
    }
}

//! What any node does for an operator: it asks the others for their state, and changes the members.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::NodeId;
use althing::hosted::{Change, Obstacle};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::Node;
use super::error::AskError;
use super::operations::{Operation, Outcome, Status};
use super::order::Order;
use super::runnable::Runnable;

/// How long other nodes may take to answer. An election usually takes less.
const PATIENCE: Duration = Duration::from_secs(2);
/// The pause before a node is asked again.
const PAUSE: Duration = Duration::from_millis(10);

impl<M: Runnable> Node<M> {
    /// The state of this node.
    ///
    /// # Errors
    /// If it has stopped.
    pub async fn status(&self) -> Result<Status, AskError> {
        match self.operate(self.id, Operation::Report).await?.await {
            Ok(Outcome::Status(status)) => Ok(*status),
            _ => Err(AskError::Stopped),
        }
    }

    /// The state of another node, if it answers within two seconds.
    #[cfg(feature = "operator")]
    pub(crate) async fn status_of(&self, node: NodeId) -> Result<Option<Status>, AskError> {
        match timeout(PATIENCE, self.operate(node, Operation::Report).await?).await {
            Ok(Ok(Outcome::Status(status))) => Ok(Some(*status)),
            _ => Ok(None),
        }
    }

    /// Asks all members, and all nodes that this one is connected to, for their state. It is `None` if they don't answer
    /// within two seconds.
    ///
    /// # Errors
    /// If this node has stopped.
    pub async fn cluster(&self) -> Result<BTreeMap<NodeId, Option<Status>>, AskError> {
        self.ask_all(PATIENCE).await
    }

    async fn ask_all(&self, patience: Duration) -> Result<BTreeMap<NodeId, Option<Status>>, AskError> {
        let (id, until, ours) = (self.id, Instant::now() + patience, self.status().await?);
        let others = ours.machine.voters.union(ours.machine.learners).union(ours.connected).without(id);
        let mut asked = Vec::new();
        for node in others {
            asked.push((node, self.operate(node, Operation::Report).await?));
        }
        let mut all = BTreeMap::from([(id, Some(ours))]);
        for (node, answer) in asked {
            let status = match timeout_at(until, answer).await {
                Ok(Ok(Outcome::Status(status))) => Some(*status),
                _ => None,
            };
            all.insert(node, status);
        }
        Ok(all)
    }

    /// Changes the members of the cluster. If this fails, nothing has gone wrong: others go on as before, and you can
    /// repeat it. It then continues where it stopped.
    ///
    /// # Errors
    /// What stands in the way. If [it may pass](Obstacle::may_pass), this has waited for at least two seconds.
    pub async fn change_members(&self, change: Change) -> Result<(), Obstacle> {
        let until = Instant::now() + PATIENCE;
        loop {
            // The new node may connect at any moment, so its connections are checked before each step.
            let step = match self.find_apart(change).await {
                Some((new, other)) => Err(Obstacle::Apart(new, other)),
                None => self.take_step(change).await,
            };
            let obstacle = match step {
                Ok(true) => return Ok(()),
                Ok(false) => Obstacle::UnderWay,
                Err(obstacle) => obstacle,
            };
            if !obstacle.may_pass() || Instant::now() >= until {
                return Err(obstacle);
            }
            sleep(PAUSE).await;
        }
    }

    /// A new node and a remaining voter that are both up, but not connected. They could not elect each other.
    async fn find_apart(&self, change: Change) -> Option<(NodeId, NodeId)> {
        let (new, all) = (change.add?, self.ask_all(PATIENCE / 10).await.ok()?);
        let (_, latest) = Status::latest(&all)?;
        if !latest.connected.contains(new) {
            return None; // The leader refuses it as unreachable.
        }

        // This node may get an answer from only one of the two, so either one's report of a missing connection counts.
        let status = |node: NodeId| all.get(&node).and_then(Option::as_ref);
        let misses = |from, to| status(from).is_some_and(|status| !status.connected.contains(to));
        let is_up = |node| status(node).is_some() || latest.connected.contains(node);

        let mut others =
            latest.machine.voters.iter().filter(|node| *node != new && Some(*node) != change.remove);
        let other = others.find(|&voter| is_up(voter) && (misses(voter, new) || misses(new, voter)));
        other.map(|other| (new, other))
    }

    /// Lets the leader take the next step. Returns whether the change is complete.
    async fn take_step(&self, change: Change) -> Result<bool, Obstacle> {
        let leader = self.inspect(|machine| machine.status().leader).await.ok().flatten();
        let leader = leader.ok_or(Obstacle::NoLeader)?;
        let asked = self.operate(leader, Operation::Change(change)).await.map_err(|_| Obstacle::NoLeader)?;
        match timeout(PATIENCE, asked).await {
            Ok(Ok(Outcome::Change(result))) => result,
            _ => Err(Obstacle::NoLeader),
        }
    }

    async fn operate(
        &self,
        node: NodeId,
        operation: Operation,
    ) -> Result<oneshot::Receiver<Outcome>, AskError> {
        let (operator, outcome) = oneshot::channel();
        self.order(Order::Operate(node, operation, operator)).await?;
        Ok(outcome)
    }
}

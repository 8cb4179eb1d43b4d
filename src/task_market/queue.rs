//! Finds the open tasks that waiting agents could have, without looking at all the others.
//!
//! Tasks with the same needs share a lane, so a search skips all of them at once if nobody can do them. When a search
//! meets a task that has to wait, because it touches something that is taken or pays too little, it moves the task to a
//! lane for that obstacle. Later searches skip that lane, too, until the obstacle is gone.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::ledger::{Ledger, Task};
use crate::contract_net::rules::Rules;
use crate::task_market::Text;
use crate::task_market::list::TaskList;

/// The open tasks. They are only in memory, and found again after a restart.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Queue {
    /// Each open task is in one lane. No lane is empty.
    lanes: BTreeMap<Lane, BTreeSet<TaskId>>,
    /// The tasks that are in a lane for an obstacle.
    parked: BTreeMap<TaskId, Lane>,
    /// The latest change of the list that the lanes include.
    version: u64,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Lane {
    needs: Capabilities,
    /// Something that all its tasks touch.
    thing: Option<Text>,
    /// All its tasks pay less than this.
    below: Option<Money>,
}

impl Lane {
    /// Where a task begins.
    fn of(task: &Task) -> Self {
        Self { needs: task.terms.needs, thing: None, below: None }
    }
}

impl Queue {
    /// Takes up the changes of the list.
    pub(super) fn update<R: Rules>(&mut self, list: &TaskList, rules: R) {
        for (_, task) in list.changes(self.version) {
            let Some(known) = list.ledger().task(task) else { continue };
            self.remove(task, known);
            if rules.is_open(known.phase) {
                self.lanes.entry(Lane::of(known)).or_default().insert(task);
            }
        }
        self.version = list.version();
    }

    /// The first tasks that could be awarded now and are wanted, in ascending order. `lowest` is the lowest cost of the agents
    /// that meet some needs, if there are any. `reserved` are the things that cancelled tasks still touch.
    pub(super) fn first<R: Rules>(
        &mut self,
        most: usize,
        (ledger, reserved): (&Ledger, &BTreeMap<Text, TaskId>),
        rules: R,
        lowest: impl Fn(Capabilities) -> Option<Money>,
        is_wanted: impl Fn(&Task) -> bool,
    ) -> Vec<TaskId> {
        let is_taken =
            |thing: &Text| !rules.may_touch(ledger.toucher(thing).or(reserved.get(thing).copied()));
        let (mut found, mut blocked) = (Vec::new(), Vec::new());
        for (lane, tasks) in self.lanes.iter().filter(|(lane, _)| !lane.thing.as_ref().is_some_and(is_taken))
        {
            let may_pay = |cost: &Money| lane.below.is_none_or(|below| *cost < below);
            let Some(cost) = lowest(lane.needs).filter(may_pay) else { continue };
            let enough = found.len() + most;
            for (task, known) in tasks.iter().filter_map(|task| Some((*task, ledger.task(*task)?))) {
                if !rules.is_affordable(cost, known.reserve) {
                    // A round number near its limit keeps the lanes few, and the task in place while bids fall.
                    let round = known.reserve.get().saturating_add(1).checked_next_power_of_two();
                    let below = round.map_or(cost, |round| cost.min(Money::new(round)));
                    blocked.push((task, known, Lane { below: Some(below), ..lane.clone() }));
                } else if let Some(thing) = known.terms.touches.iter().find(|thing| is_taken(thing)) {
                    blocked.push((task, known, Lane { thing: Some(thing.clone()), ..*lane }));
                } else if is_wanted(known) {
                    found.push(task);
                }
                if found.len() == enough {
                    break;
                }
            }
        }
        for (task, known, lane) in blocked {
            self.remove(task, known);
            self.parked.insert(task, lane.clone());
            self.lanes.entry(lane).or_default().insert(task);
        }
        found.sort_unstable();
        found.truncate(most);
        found
    }

    fn remove(&mut self, task: TaskId, known: &Task) {
        let lane = self.parked.remove(&task).unwrap_or_else(|| Lane::of(known));
        if let Some(tasks) = self.lanes.get_mut(&lane) {
            tasks.remove(&task);
            if tasks.is_empty() {
                self.lanes.remove(&lane);
            }
        }
    }
}

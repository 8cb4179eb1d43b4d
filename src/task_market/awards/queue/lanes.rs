//! The open tasks, grouped by what keeps them from starting.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{Money, TaskId};
use crate::task_market::Text;
use crate::task_market::awards::queue::Rank;
use crate::task_market::touches::Pattern;

/// Each open task is in one lane. A lane is awake, or sleeps until another task unlocks what it touches.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lanes {
    /// No lane is empty.
    lanes: BTreeMap<Lane, Members>,
    /// The lanes that are awake, with their first tasks. No set is empty.
    awake: BTreeMap<Class, BTreeSet<(Rank, Option<Obstacle>)>>,
    /// The other lanes, by the task that they wait for. No set is empty.
    asleep: BTreeMap<TaskId, BTreeSet<Lane>>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Members {
    tasks: BTreeSet<Rank>,
    waits_for: Option<TaskId>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Lane {
    pub class: Class,
    pub obstacle: Option<Obstacle>,
}

/// Which agents could have the tasks of a lane.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Class {
    pub needs: Capabilities,
    pub kind: Option<Text>,
    /// All its tasks pay less than this.
    pub below: Option<Money>,
}

/// What the tasks of a lane have in common with those that block them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Obstacle {
    /// They all touch this pattern.
    Touch(Pattern),
    /// They all overlap this wider pattern.
    Overlap(Pattern),
}

impl Lanes {
    pub(super) fn awake(&self) -> impl Iterator<Item = (&Class, &BTreeSet<(Rank, Option<Obstacle>)>)> {
        self.awake.iter()
    }

    /// How many classes have a lane that is awake.
    pub(super) fn classes(&self) -> usize {
        self.awake.len()
    }

    pub(super) fn tasks(&self, lane: &Lane) -> impl Iterator<Item = Rank> + use<'_> {
        self.lanes.get(lane).into_iter().flat_map(|members| &members.tasks).copied()
    }

    pub(super) fn insert(&mut self, lane: &Lane, rank: Rank) {
        self.update(lane, |members| _ = members.tasks.insert(rank));
    }

    pub(super) fn remove(&mut self, lane: &Lane, rank: Rank) {
        self.update(lane, |members| _ = members.tasks.remove(&rank));
    }

    pub(super) fn sleep(&mut self, lane: &Lane, blocker: TaskId) {
        self.update(lane, |members| members.waits_for = Some(blocker));
    }

    /// Wakes the lanes that wait for this task, and returns them.
    pub(super) fn wake(&mut self, blocker: TaskId) -> Vec<Lane> {
        let lanes: Vec<_> = self.asleep.get(&blocker).into_iter().flatten().cloned().collect();
        lanes.iter().for_each(|lane| self.update(lane, |members| members.waits_for = None));
        lanes
    }

    /// Changes a lane, and its entry in `awake` or `asleep`.
    fn update(&mut self, lane: &Lane, change: impl FnOnce(&mut Members)) {
        let members = self.lanes.entry(lane.clone()).or_default();
        let status = |members: &Members| members.tasks.first().map(|first| (*first, members.waits_for));
        let before = status(members);
        change(members);
        let after = status(members);
        if after.is_none() {
            self.lanes.remove(lane);
        }
        if before == after {
            return;
        }
        match before {
            Some((first, None)) => {
                remove(&mut self.awake, lane.class.clone(), &(first, lane.obstacle.clone()))
            }
            Some((_, Some(blocker))) => remove(&mut self.asleep, blocker, lane),
            None => {}
        }
        match after {
            Some((first, None)) => {
                _ = self.awake.entry(lane.class.clone()).or_default().insert((first, lane.obstacle.clone()))
            }
            Some((_, Some(blocker))) => _ = self.asleep.entry(blocker).or_default().insert(lane.clone()),
            None => {}
        }
    }
}

pub(super) fn remove<K: Ord, V: Ord>(sets: &mut BTreeMap<K, BTreeSet<V>>, key: K, value: &V) {
    if sets.get_mut(&key).is_some_and(|set| set.remove(value) && set.is_empty()) {
        sets.remove(&key);
    }
}

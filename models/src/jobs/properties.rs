//! The invariants of jobs. They judge what the applications were told.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use althing::contract_net::TaskId;
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, ManagerInput, ManagerOutput, Timer};
use althing::observe::{Cause, History, Step};
use althing::{Event, NodeId, Op};
use althing_check::Cluster;

use super::{Bounds, Node};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Told {
    /// The task of each attempt that was started.
    started: BTreeMap<TaskId, Arc<str>>,
    has_started_twice: bool,
    /// Work ends with `Stop` or the application's answer. The windows of the leases include the time to stop, unless work lingers.
    working: BTreeSet<(NodeId, TaskId)>,
    lingering: BTreeSet<(NodeId, TaskId)>,
    /// The first result that was reported for each key, since it was last removed.
    results: BTreeMap<Arc<str>, Arc<str>>,
}

impl History<Node> for Told {
    fn observe(&mut self, step: &Step<'_, Node>) {
        match step.cause {
            Cause::Event(Event::Input(Node::Contractor(
                ContractorInput::Ended(attempt, _) | ContractorInput::Stopping(attempt, _),
            ))) => {
                self.working.remove(&(step.node, *attempt));
            }
            Cause::Event(Event::Timer(Node::Contractor(Timer::Grace(attempt, _)))) => {
                self.lingering.remove(&(step.node, *attempt));
            }
            Cause::Event(Event::Input(Node::Manager(ManagerInput::Remove(key)))) => {
                drop(self.results.remove(key))
            }
            _ => {}
        }
        for op in step.performed {
            match op {
                Op::Output(Node::Contractor(ContractorOutput::Start(attempt, task))) => {
                    self.has_started_twice |= self.started.insert(*attempt, task.clone()).is_some();
                    self.working.insert((step.node, *attempt));
                }
                Op::Output(Node::Contractor(ContractorOutput::Stop(attempt))) => {
                    _ = self.working.remove(&(step.node, *attempt))
                }
                Op::Arm(Node::Contractor(Timer::Grace(attempt, _))) => {
                    self.lingering.insert((step.node, *attempt));
                }
                Op::Output(Node::Manager(ManagerOutput::Ended(key)))
                    if let Some(result) = result_of(step.after, key) =>
                {
                    self.results.entry(key.clone()).or_insert_with(|| result.clone());
                }
                _ => {}
            }
        }
        if step.crashed || matches!(step.cause, Cause::Restart) {
            self.working.retain(|(node, _)| *node != step.node);
            self.lingering.retain(|(node, _)| *node != step.node);
        }
    }
}

fn result_of<'a>(node: &'a Node, key: &str) -> Option<&'a Arc<str>> {
    node.as_manager()?.0.job(key)?.result.as_ref()
}

pub(super) fn add(cluster: Cluster<Node, Told>, bounds: Bounds) -> Cluster<Node, Told> {
    let mut cluster = cluster
        .always("OneWorker", |view| {
            let mut keys = BTreeSet::new();
            view.history()
                .working
                .union(&view.history().lingering)
                .all(|(_, attempt)| keys.insert(&view.history().started[attempt][..1]))
        })
        .always("StartsOnce", |view| !view.history().has_started_twice)
        .always("OneResult", |view| {
            let stored = |key| view.machines().find_map(|node| result_of(node, key));
            view.history().results.iter().all(|(key, result)| stored(key) == Some(result))
        })
        .always("ResultOfOwnTask", |view| {
            let managers = view.machines().filter_map(Node::as_manager);
            managers.flat_map(|it| it.0.keys().filter_map(|key| it.0.job(key))).all(|job| {
                let task_of = |result: &str| view.history().started.get(&TaskId::new(result.parse().ok()?));
                job.result.as_ref().is_none_or(|result| task_of(result) == Some(&job.task))
            })
        })
        .sometimes("every attempt has started", move |view| {
            view.history().started.len() == usize::from(bounds.attempts)
        });
    if bounds.lingers {
        cluster = cluster.sometimes("work outlasts its lease", |view| !view.history().lingering.is_empty());
    }
    if bounds.results {
        cluster.sometimes("a result is reported", |view| !view.history().results.is_empty())
    } else {
        cluster
    }
}

//! The manager's event loop. It gives the plan's agents and tasks to the machine, which does all the scheduling.

use std::collections::BTreeSet;
use std::time::UNIX_EPOCH;

use althing::contract_net::ledger::{self, CommandError, Phase, ReleaseReason, UnallocatedReason};
use althing::contract_net::manager::{Config, Input, Output};
use althing::contract_net::{Epoch, Ledger, Manager, Refusal, TaskId, Terms};
use althing::{Capabilities, Event, Machine, Outbox};
use anyhow::{Result, bail, ensure};

use super::host::{Host, Mail, Report};
use super::{Plan, RESERVE};

/// Runs the manager until it is shut down. After a restart, the plan supplies whatever the ledger lacks.
pub(crate) fn run(plan: &Plan, mut host: Host<Manager>, ledger: Ledger) -> Result<()> {
    // Even if the ledger is new, its epochs are then above those of the results that the agents have stored.
    let first_epoch = Epoch::new(UNIX_EPOCH.elapsed()?.as_micros().try_into()?);
    let mut out = Outbox::new();
    let mut machine = Manager::restart(Config::new(host.id).with_first_epoch(first_epoch), ledger, &mut out);

    for node in plan.agent_ids() {
        if machine.ledger().agent(node.into()).is_none() {
            let capabilities = Capabilities::from_bits(plan.agent(node).skills);
            machine.step(Event::Input(Input::Join { node, capabilities, capacity: plan.capacity }), &mut out);
        }
    }

    let mut tasks = plan.task_ids();
    let mut silent = BTreeSet::new();
    loop {
        for output in host.perform(&mut out, |timer| timer.duration(plan.timing))? {
            if let Some(report) = describe(plan, output) {
                host.report(report)?;
            }
        }

        // A task can wait for a silent agent without end. For an agent that will not come back, send `Input::Leave`.
        for node in plan.agent_ids() {
            if !machine.is_silent(node) {
                silent.remove(&node);
            } else if silent.insert(node) {
                let name = plan.agent(node).name;
                host.report(Report::Warning(format!("{name} does not answer, so tasks may wait for it")))?;
            }
        }

        // Each new task costs a sync, so it waits for a free moment. A long run of syncs would delay the renewals of leases.
        let mail = host.poll();
        if mail.is_none()
            && let Some(task) = tasks.find(|task| machine.ledger().task(*task).is_none())
        {
            match terms(plan, machine.ledger(), task) {
                Ok(terms) => machine.step(Event::Input(Input::Create { task, terms }), &mut out),
                Err(cause) => host.report(Report::GivenUp { task, cause: cause.to_string() })?,
            }
            continue;
        }

        let Mail::Event(event) = mail.unwrap_or_else(|| host.wait()) else { return Ok(()) };
        machine.step(event, &mut out);
    }
}

/// The terms of a task, or why it can never start.
fn terms(plan: &Plan, ledger: &Ledger, id: TaskId) -> Result<Terms> {
    let task = plan.task(id);
    ensure!(ledger.able(task.needs).next().is_some(), "no agent has the skills that it needs");

    let mut terms = Terms { rounds: plan.max_rounds, ..Terms::new(RESERVE).needing(task.needs) };
    for name in &task.after {
        // Only earlier tasks count, which also rules out cycles.
        let earlier = plan.task_ids().take_while(|other| *other < id);
        let named: Vec<TaskId> = earlier.filter(|other| plan.task(*other).name == *name).collect();
        ensure!(!named.is_empty(), "it depends on {name:?}, which is not listed before it");

        for dependency in named {
            let phase = ledger.task(dependency).map(|known| known.phase);
            if matches!(phase, None | Some(Phase::Cancelled | Phase::Unallocated(_))) {
                bail!("it depends on {name:?}, which was given up");
            }
            terms.after.insert(dependency);
        }
    }
    Ok(terms)
}

/// What the operator should hear of an output, if anything.
fn describe(plan: &Plan, output: Output) -> Option<Report> {
    let warn = |task, text| Report::Warning(format!("{:?} {text}", plan.task(task).name));

    match output {
        Output::Happened(ledger::Event::Released { task, tenure, cause, next }) => {
            let agent = plan.agent(tenure.agent.node()).name;
            if next.is_none() {
                let cause = format!("{agent} won its last round, and brought no result");
                Some(Report::GivenUp { task, cause })
            } else if cause == ReleaseReason::Expired {
                Some(warn(task, format!("is released: {agent} has not renewed its lease")))
            } else {
                None
            }
        }
        Output::Happened(ledger::Event::Reannounced { task, .. }) => {
            Some(warn(task, "has no bid within the reserve".to_owned()))
        }
        Output::Happened(ledger::Event::Unallocated { task, reason }) => {
            let cause = match reason {
                UnallocatedReason::Dependency(other) => {
                    format!("it depends on {:?}, which was given up", plan.task(other).name)
                }
                _ => reason.to_string(),
            };
            Some(Report::GivenUp { task, cause })
        }
        // Read results and payments from `machine.ledger()`, because a crash can lose an output.
        Output::Happened(_) => None,
        // Late answers are normal.
        Output::Refused(
            Refusal::Round { .. }
            | Refusal::NotInvited { .. }
            | Refusal::Ledger(CommandError::WrongPhase { .. } | CommandError::WrongTenure { .. }),
        ) => None,
        Output::Refused(refusal) => Some(Report::Warning(refusal.to_string())),
    }
}

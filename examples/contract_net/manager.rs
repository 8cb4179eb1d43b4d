//! The manager's event loop, and the queue of tasks in front of the machine.
//!
//! The machine announces each ready task again and again until an agent wins it, and every round costs a sync. With a
//! long list, those rounds would take all its time. So tasks wait in a backlog, and enter the ledger as agents become free.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::ledger::{self, CommandError, Phase, ReleaseReason};
use althing::contract_net::manager::{Config, Input, Output, Timer};
use althing::contract_net::{Ledger, Manager, Message, Refusal, Round, TaskId, Terms};
use althing::{Capabilities, Event, Machine, Outbox};
use anyhow::Result;

use super::host::{Durations, Host, Mail, Report};
use super::{Plan, RESERVE};

/// Each time this many rounds of an auction have passed, the manager warns of the agents that have not answered.
const ROUNDS_PER_WARNING: u32 = 10;

/// Runs the manager until it is shut down.
pub(crate) fn run(plan: &Plan, host: Host<Manager>, ledger: Ledger) -> Result<()> {
    let mut node = ManagerNode::restart(plan, host, ledger)?;
    loop {
        // One task at a time, so that a run of syncs does not delay the renewals of leases.
        if let Some((task, terms)) = node.take_next_task() {
            node.step(Event::Input(Input::Create { task, terms }))?;
        }

        // Bids that arrived during a sync must count before their round expires. Reading them first is safe, because
        // the manager's timers may always expire late.
        let Mail::Event(event) = node.host.wait_mail_first() else { return Ok(()) };

        if let Event::Message { message: Message::Refuse { task, round, busy: true }, .. } = event {
            let latest = node.busy_rounds.entry(task).or_default();
            *latest = round.max(*latest);
        }
        if let Event::Timer(Timer::Bids(task)) = event {
            node.review_expired_round(task)?;
        }

        node.step(event)?;
        node.cancel_unwanted_tasks()?;
    }
}

struct ManagerNode<'a> {
    plan: &'a Plan,
    durations: Durations,
    host: Host<Manager>,
    machine: Manager,
    out: Outbox<Manager>,
    /// The tasks that are not in the ledger yet, and not given up.
    backlog: BTreeMap<TaskId, Terms>,
    /// For each task, the latest round in which an agent was too busy to bid.
    busy_rounds: BTreeMap<TaskId, Round>,
    /// The open tasks that only a silent agent could still take. They don't hold up the backlog.
    parked: BTreeSet<TaskId>,
}

impl<'a> ManagerNode<'a> {
    /// Starts the machine, for the first time or after a crash. The plan supplies whatever the ledger lacks.
    fn restart(plan: &'a Plan, host: Host<Manager>, ledger: Ledger) -> Result<Self> {
        let mut out = Outbox::new();
        let machine = Manager::restart(Config::new(host.id), ledger, &mut out);
        let mut node = Self {
            plan,
            durations: Durations::new(plan)?,
            host,
            machine,
            out,
            backlog: BTreeMap::new(),
            busy_rounds: BTreeMap::new(),
            parked: BTreeSet::new(),
        };
        node.perform()?;

        for id in plan.agent_ids() {
            if node.machine.ledger().agent(id.into()).is_none() {
                let capabilities = Capabilities::from_bits(plan.agent(id).skills);
                node.step(Event::Input(Input::Join { node: id, capabilities, capacity: plan.capacity }))?;
            }
        }

        for task in plan.task_ids() {
            if node.machine.ledger().task(task).is_none() {
                node.enqueue(task)?;
            }
        }
        node.give_up_dependents()?;
        Ok(node)
    }

    fn step(&mut self, event: Event<Manager>) -> Result<()> {
        self.machine.step(event, &mut self.out);
        self.perform()
    }

    fn perform(&mut self) -> Result<()> {
        let outputs =
            self.host.perform(&mut self.out, |timer| self.durations.of_manager(timer, &self.machine))?;
        for output in outputs {
            match output {
                Output::Happened(ledger::Event::Released { task, tenure, cause, next }) => {
                    self.parked.remove(&task);

                    let agent = self.plan.agent(tenure.agent.node()).name;
                    if cause == ReleaseReason::Expired {
                        self.warn(task, &format!("is released: {agent} has not renewed its lease"))?;
                    }
                    if next.is_none() {
                        self.report_given_up(
                            task,
                            format!("{agent} won its last round, and brought no result"),
                        )?;
                        self.give_up_dependents()?;
                    }
                }
                // The last of `MAX_ROUNDS` has ended without an award.
                Output::Happened(ledger::Event::Unallocated { task, reason }) => {
                    self.report_given_up(task, reason.to_string())?;
                    self.give_up_dependents()?;
                }
                // Read results and payments from `machine.ledger()`, because a crash can lose an output.
                Output::Happened(_) => {}
                // Late answers are normal.
                Output::Refused(
                    Refusal::Round { .. }
                    | Refusal::Ledger(CommandError::WrongPhase { .. } | CommandError::WrongTenure { .. }),
                ) => {}
                Output::Refused(refusal) => self.host.report(Report::Warning(refusal.to_string()))?,
            }
        }
        Ok(())
    }

    /// Adds a task to the backlog, or gives it up if it can never start.
    fn enqueue(&mut self, id: TaskId) -> Result<()> {
        let task = self.plan.task(id);
        if self.machine.ledger().able(task.needs).next().is_none() {
            return self.report_given_up(id, "no agent has the skills that it needs".to_owned());
        }

        // Only earlier tasks count, which also rules out cycles.
        let mut dependencies = Vec::new();
        for name in &task.after {
            let earlier = self.plan.task_ids().take_while(|other| *other < id);
            let named: Vec<TaskId> = earlier.filter(|other| self.plan.task(*other).name == *name).collect();
            if named.is_empty() {
                return self
                    .report_given_up(id, format!("it depends on \"{name}\", which is not listed before it"));
            }
            dependencies.extend(named);
        }

        let terms = Terms { rounds: self.plan.max_rounds, ..Terms::new(RESERVE) };
        self.backlog.insert(id, terms.needing(task.needs).after(dependencies));
        Ok(())
    }

    /// Removes the first task from the backlog that an idle agent could start now.
    fn take_next_task(&mut self) -> Option<(TaskId, Terms)> {
        let ledger = self.machine.ledger();

        // An agent may win any open task that it has the skills for, so each of those reserves one of its slots.
        let mut idle = Vec::new();
        for (_, agent) in ledger.agents() {
            let reserved =
                ledger.open_to(agent.capabilities).filter(|task| !self.parked.contains(task)).count();
            if agent.load as usize + reserved < agent.capacity.get() as usize {
                idle.push(agent.capabilities);
            }
        }

        // Dependencies are checked here. If that were left to the machine, it would announce all dependents of a
        // finished task at once, even if no agent is idle.
        let is_done = |task: &TaskId| ledger.task(*task).is_some_and(|task| task.phase == Phase::Done);
        let (&task, _) = self.backlog.iter().find(|(_, terms)| {
            idle.iter().any(|skills| skills.covers(terms.needs)) && terms.after.iter().all(is_done)
        })?;
        self.backlog.remove_entry(&task)
    }

    /// Why the agents that have answered in this round don't take the task. `None` if one of them still may, or if none
    /// has answered.
    fn why_unwanted(&self, task: TaskId) -> Option<String> {
        let auction = self.machine.auction(task)?;
        if auction.answered().next().is_none() || self.busy_rounds.get(&task) == Some(&auction.round()) {
            return None;
        }

        let reserve = self.machine.ledger().task(task)?.reserve;
        match auction.bids().map(|(_, bid)| bid.cost).min() {
            Some(lowest) if lowest <= reserve => None,
            Some(lowest) => Some(format!("the lowest bid, {lowest}, exceeds the reserve of {reserve}")),
            None => Some("every agent with its skills has failed at it, or passes".to_owned()),
        }
    }

    /// Cancels the tasks that all able agents have turned down. Another round would get the same answers, unless you
    /// let the reserve or the bids change.
    fn cancel_unwanted_tasks(&mut self) -> Result<()> {
        let all_skills = Capabilities::from_bits(u64::MAX);
        let open: Vec<TaskId> = self.machine.ledger().open_to(all_skills).collect();

        for task in open {
            if self.machine.auction(task).is_some_and(|auction| auction.is_complete())
                && let Some(cause) = self.why_unwanted(task)
            {
                self.step(Event::Input(Input::Cancel(task)))?;
                self.report_given_up(task, cause)?;
                self.give_up_dependents()?;
            }
        }
        Ok(())
    }

    /// Deals with agents that have not answered in time. They may come back, so their silence never cancels a task.
    fn review_expired_round(&mut self, task: TaskId) -> Result<()> {
        if self.why_unwanted(task).is_some() {
            self.parked.insert(task);
        } else {
            self.parked.remove(&task);
        }

        let Some(auction) = self.machine.auction(task) else { return Ok(()) };
        if auction.round().get().is_multiple_of(ROUNDS_PER_WARNING) {
            let answered: BTreeSet<_> = auction.answered().collect();
            for silent in auction.invited().filter(|agent| !answered.contains(agent)) {
                self.warn(task, &format!("waits for an answer from {}", self.plan.agent(silent).name))?;
            }
        }
        Ok(())
    }

    /// Gives up the tasks in the backlog that depend on a task that was given up.
    fn give_up_dependents(&mut self) -> Result<()> {
        // Dependencies come first in the backlog, so one pass also finds the dependents of dependents.
        for (task, terms) in std::mem::take(&mut self.backlog) {
            match terms.after.iter().find(|dependency| self.is_given_up(**dependency)) {
                Some(&dependency) => {
                    let name = &self.plan.task(dependency).name;
                    self.report_given_up(task, format!("it depends on \"{name}\", which was given up"))?;
                }
                None => {
                    self.backlog.insert(task, terms);
                }
            }
        }
        Ok(())
    }

    fn is_given_up(&self, task: TaskId) -> bool {
        match self.machine.ledger().task(task) {
            Some(task) => matches!(task.phase, Phase::Cancelled | Phase::Unallocated(_)),
            None => !self.backlog.contains_key(&task),
        }
    }

    fn report_given_up(&self, task: TaskId, cause: String) -> Result<()> {
        self.host.report(Report::GivenUp { task, cause })
    }

    fn warn(&self, task: TaskId, text: &str) -> Result<()> {
        self.host.report(Report::Warning(format!("\"{}\" {text}", self.plan.task(task).name)))
    }
}

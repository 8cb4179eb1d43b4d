//! "One worker per task" for machines with three tasks. Their code is proved for at most two.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use althing::contract_net::ledger::Command;
use althing::contract_net::participant::{Timer, Write};
use althing::contract_net::{Published, TaskId, contractor};
use althing::observe::{Cause, Step};
use althing::{Event, Op};
use althing_check::Tamper;
use althing_models::contract_net::{Bounds, Node, cluster, model};
use althing_prover::Spec;
use anyhow::{Result, ensure};

use super::{PROPERTY, Walks, explore};
use crate::monitor::Monitor;
use crate::ties;

/// How many walks this check takes for each walk of the others. Even with [`CROWDED`], few walks give one agent all tasks.
const WALK_FACTOR: u64 = 20;

/// Three independent tasks that stay open for long, and fit on one contractor. Drawn bounds rarely have all that.
const CROWDED: &str = "contractors=2,tasks=3,capacity=3,rounds=9,chain=0,last_waits=0,cancels=0";

/// A kind of step that the check exists for. The check fails if no such step occurs, because a bug there would go unseen.
struct Witness {
    name: &'static str,
    is_met: fn(&Step<'_, Node>) -> bool,
}

const WITNESSES: [Witness; 5] = [
    Witness { name: "a contractor with three awards renews a lease", is_met: renews_one_of_three },
    Witness { name: "one agent has three awards while another is idle", is_met: is_unbalanced },
    Witness { name: "a task with a dependency is awarded", is_met: awards_dependent_task },
    Witness { name: "the manager forgets a task", is_met: forgets_task },
    Witness { name: "a contractor drops a promise", is_met: drops_promise },
];

pub(super) fn check(spec: &Arc<Spec>, walks: u64) -> Result<String> {
    let monitor = Monitor::new(spec);
    let counts = Arc::new(WITNESSES.map(|_| AtomicUsize::new(0)));
    // Every fourth walk draws all its bounds, so that some have dependencies, cancellations or more contractors.
    let walks = Walks {
        count: walks * WALK_FACTOR,
        fixed_bounds: |seed| if seed.is_multiple_of(4) { "" } else { CROWDED },
    };

    let mut text = explore(&model(), walks, &[&monitor], &[], |bounds: &Bounds| {
        let monitor = monitor.clone();
        let counts = counts.clone();
        let tasks = bounds.tasks;
        let is_allowed = move |step: &Step<'_, Node>| {
            for (witness, count) in WITNESSES.iter().zip(counts.iter()) {
                if (witness.is_met)(step) {
                    count.fetch_add(1, Ordering::Relaxed);
                }
            }
            monitor.allows(|records| {
                for task in (1..=tasks).map(TaskId::new) {
                    ties::one_worker::step(step, task, records);
                }
            })
        };
        Ok(cluster(bounds, Published, Tamper::default())?.each_step(PROPERTY, is_allowed).into_space())
    })?;

    for (Witness { name, .. }, count) in WITNESSES.iter().zip(counts.iter()) {
        let count = count.load(Ordering::Relaxed);
        ensure!(count > 0, "there is no step in which {name}");
        text += &format!("\nin {count} of them, {name}");
    }
    Ok(text)
}

fn renews_one_of_three(step: &Step<'_, Node>) -> bool {
    let Some(before) = step.before.contractor() else { return false };
    let Cause::Event(&Event::Timer(Timer::Contractor(contractor::Timer::Claim(task)))) = step.cause else {
        return false;
    };
    before.works().count() == 3 && before.work(task).is_some_and(|work| work.executing)
}

fn is_unbalanced(step: &Step<'_, Node>) -> bool {
    let has_load = |load| step.disk.ledger.agents().any(|(_, agent)| agent.is_member && agent.load == load);
    has_load(3) && has_load(0)
}

fn awards_dependent_task(step: &Step<'_, Node>) -> bool {
    step.performed.iter().any(|op| {
        let Op::Write(Write::Manager(Command::Award { task, .. })) = op else { return false };
        step.disk.ledger.task(*task).is_some_and(|record| !record.terms.after.is_empty())
    })
}

fn forgets_task(step: &Step<'_, Node>) -> bool {
    step.performed.iter().any(|op| matches!(op, Op::Write(Write::Manager(Command::Forget { .. }))))
}

fn drops_promise(step: &Step<'_, Node>) -> bool {
    step.performed.iter().any(|op| matches!(op, Op::Write(Write::Contractor(contractor::Write::Floor(_)))))
}

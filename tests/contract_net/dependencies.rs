//! The invariant `dependencies_first` on larger plans than the models have.

use althing::contract_net::invariants::{Chronicle, dependencies_first};
use althing::contract_net::ledger::Command;
use althing::contract_net::{Participant, TaskId, Terms};
use althing::observe::{Cause, History, Step};
use althing::{Machine, Op};
use althing_test_support::without_hanging;

use crate::random::Random;
use crate::subject::*;

/// A plan lists the dependencies of each task.
fn tasks(plan: &[Vec<u64>]) -> impl Iterator<Item = (TaskId, Terms)> {
    (0..).map(TaskId::new).zip(plan.iter().map(|after| terms().after(after.iter().copied().map(TaskId::new))))
}

/// Judges a manager that has the plan `stored`, against a history that has `written` and perhaps a cancellation.
fn holds(stored: &[Vec<u64>], written: &[Vec<u64>], cancelled: Option<u64>) -> bool {
    let mut boss = Boss::new();
    for (task, terms) in tasks(stored) {
        boss.create(task, terms);
    }
    let manager: Participant = Participant::Manager(boss.machine);

    let creations = tasks(written).map(|(task, terms)| Command::Create { task, terms });
    let cancellation = cancelled.map(|task| Command::Cancel { task: TaskId::new(task) });
    let writes: Vec<Op<Participant>> =
        creations.chain(cancellation).map(|command| Op::Write(command.into())).collect();
    let mut chronicle = Chronicle::default();
    chronicle.observe(&Step {
        node: node(BOSS),
        cause: Cause::Restart,
        before: &manager,
        disk: &manager.durable(),
        performed: &writes,
        after: &manager,
        crashed: false,
    });

    dependencies_first([&manager].into_iter(), &chronicle)
}

/// There are 4^30 paths through this plan.
#[test]
fn thirty_stages_of_four_tasks_are_judged() {
    let previous_stage = |task: u64| (0..task).filter(|other| other / 4 + 1 == task / 4).collect();
    let plan: Vec<_> = (0..120).map(previous_stage).collect();
    assert!(without_hanging(move || holds(&plan, &plan, None)));
}

#[test]
fn no_task_may_wait_for_a_cancelled_one() {
    let mut random = Random::new(1);
    for _ in 0..100 {
        let plan: Vec<Vec<_>> =
            (0..10).map(|task| (0..task).filter(|_| random.percent(25)).collect()).collect();
        let cancelled = random.below(10);
        let is_awaited = plan.iter().any(|after| after.contains(&cancelled));
        assert_eq!(holds(&plan, &plan, Some(cancelled)), !is_awaited, "task {cancelled} of {plan:?}");
    }
}

/// In the history, task 1 waits for 2, which waits for 3. The ledger has neither of these two.
#[test]
fn a_cancellation_is_found_through_other_tasks() {
    let stored = [vec![], vec![0]];
    let written = [vec![], vec![2], vec![3], vec![]];
    assert!(holds(&stored, &written, None));
    assert!(!holds(&stored, &written, Some(3)));
}

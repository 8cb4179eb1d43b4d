//! Finds the files that a merge conflict has added to a task's `touches`.
//!
//! The list keeps only the latest `touches`. If they applied to all attempts, a replay would run those before the conflict
//! one after another, although they only conflicted because they ran at once. That shows which names came later: the
//! server never lets two attempts touch the same file at the same time.

use std::collections::BTreeSet;

use althing::task_market::server::Outcome;

use super::run::load;
use super::spans::Spans;
use super::{Deadline, Names, Run, Task, TooLarge};
use crate::wire::CONFLICT_DELAY;

/// Sets each task's `added_touches`, and the delays after conflicts.
pub(super) fn date_touches(run: &mut Run, deadline: Deadline) -> Result<(), TooLarge> {
    let names = Names::new(&run.tasks);
    // A conflict postpones its task.
    let was_postponed = |task: &&Task| task.attempts.iter().any(|it| it.outcome == Some(Outcome::Postponed));
    let suspects: BTreeSet<_> =
        run.tasks.iter().filter(was_postponed).flat_map(|task| &task.touches).collect();
    let mut additions = Vec::new();
    for name in suspects {
        deadline.check()?;
        let attempts = names.rivals(name).into_iter().flat_map(|task| &run.tasks[task].attempts);
        let changes: Vec<_> = load(attempts).collect();
        let crowded = changes.windows(2).filter(|pair| pair[0].1 > 1).map(|pair| pair[0].0..pair[1].0);
        let crowded = Spans::default().union(crowded);
        for &task in names.users(name) {
            let attempts = &run.tasks[task].attempts;
            let conflict = attempts.iter().rposition(|attempt| {
                attempt.outcome == Some(Outcome::Postponed)
                    && crowded.within(attempt.started..attempt.ended) > 0
            });
            additions.extend(conflict.map(|attempt| (task, attempt, name.clone())));
        }
    }
    for (task, attempt, name) in additions {
        let task = &mut run.tasks[task];
        let attempt = &mut task.attempts[attempt];
        task.added_touches.insert(name, attempt.ended);
        // After this delay, the task has waited for the file or for an agent. Only `work --worktree` is known to
        // ask for no longer one.
        if !attempt.queue.is_empty() {
            attempt.delay = attempt.delay.min(u64::from(CONFLICT_DELAY) * 1000);
            attempt.is_delay_known = true;
        }
    }
    Ok(())
}

//! Finds out how long ready tasks waited for files.
//!
//! A task waits for a file while another attempt touches it and an agent is free. While all agents are busy, the file costs
//! nothing, and the task waits for an agent.
//!
//! A cancelled attempt keeps its files until its agent has stopped, and the list doesn't record that time. It is taken to be
//! the next start of an attempt that overlaps it, or the end of a lease if that comes first.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use althing::contract_net::ids::{Claim, Epoch, TaskId};
use althing::task_market::Config;
use althing::task_market::server::{Options, Outcome, Purpose};
use althing_table::text::shortened;

use super::run::load;
use super::spans::Spans;
use super::timeline::{Activity, Timeline};
use super::{Deadline, Names, Run, Settings, TooLarge};
use crate::wire::report::ContestedFile;

/// How many files a report lists.
const MAX_FILES: usize = 10;
/// How many spans are kept for names that several tasks have.
const MAX_CACHED_SPANS: usize = 500_000;

/// Adds the time for files to the ready segments, and returns the files that cost most. If several files of a task are in
/// use at once, the first in alphabetical order gets the time.
pub(super) fn attribute(
    run: &Run,
    names: &Names<'_>,
    timelines: &mut [Timeline],
    settings: Settings,
) -> Result<Vec<ContestedFile>, TooLarge> {
    let deadline = settings.deadline;
    let locks = lock_times(run, names, settings)?;
    let mut cache = BTreeMap::<&str, Spans>::new();
    let mut cached_spans = 0;
    // All times below are on a clock that stops while no agent is free.
    let free = times_with_a_free_agent(run);
    let on_clock = |start, end| free.before(start)..free.before(end);
    let mut costs = BTreeMap::<&str, (u64, u64)>::new();
    for (contested, tasks) in by_contested_names(run, names, deadline)? {
        let mut in_use = Spans::default();
        for name in contested {
            deadline.check()?;
            if let Some(locked) = cache.get(name) {
                in_use = in_use.union(locked.ranges());
            } else {
                let times = names.rivals(name).into_iter().flat_map(|user| &locks[user]);
                let locked = Spans::default().union(times.map(|time| on_clock(time.start, time.end)));
                in_use = in_use.union(locked.ranges());
                if names.users(name).len() > tasks.len() && cached_spans < MAX_CACHED_SPANS {
                    cached_spans += locked.ranges().len();
                    cache.insert(name, locked);
                }
            }
            for task in &tasks {
                let mut waited = 0;
                for segment in &mut timelines[*task] {
                    if let Activity::Ready { files } = &mut segment.activity {
                        let so_far = in_use.within(on_clock(segment.start, segment.end));
                        waited += so_far - std::mem::replace(files, so_far);
                    }
                }
                let (time, count) = costs.entry(name).or_default();
                (*time, *count) = (*time + waited, *count + u64::from(waited > 0));
            }
        }
    }
    let mut costs: Vec<_> = costs.into_iter().filter(|(_, (time, _))| *time > 0).collect();
    costs.sort_by_key(|(_, (time, _))| Reverse(*time));
    let file =
        |(name, (waited_ms, tasks))| ContestedFile { name: shortened(name, 300).into(), waited_ms, tasks };
    Ok(costs.into_iter().take(MAX_FILES).map(file).collect())
}

/// When each task had its files locked.
fn lock_times(run: &Run, names: &Names<'_>, settings: Settings) -> Result<Vec<Vec<Range<u64>>>, TooLarge> {
    // The server adds a margin to each lease, for drifting clocks and for the time to stop.
    let options = Options::new(Config::default(), settings.lease);
    let lease = options.duration(Purpose::Lease(TaskId::default(), Epoch::default(), Claim::default()));
    let lease = lease.expect("a lease has a fixed duration");
    let longest = u64::try_from(lease.as_millis()).unwrap_or(u64::MAX);
    let mut locks = vec![Vec::new(); run.tasks.len()];
    for (task, times) in run.tasks.iter().zip(&mut locks) {
        for attempt in &task.attempts {
            let mut end = attempt.ended;
            if attempt.outcome == Some(Outcome::Cancelled) {
                end = end.saturating_add(longest);
                for name in &task.touches {
                    settings.deadline.check()?;
                    let others = names.rivals(name).into_iter().flat_map(|user| &run.tasks[user].attempts);
                    let later =
                        others.filter(|it| it.started >= attempt.ended && !std::ptr::eq(*it, attempt));
                    end = later.map(|it| it.started).fold(end, u64::min);
                }
            }
            times.push(attempt.started..end);
        }
    }
    Ok(locks)
}

fn times_with_a_free_agent(run: &Run) -> Spans {
    let changes: Vec<_> = load(run.attempts()).chain([(run.ended, 0)]).collect();
    let free = changes.windows(2).filter(|pair| pair[0].1 < run.agents);
    Spans::default().union(free.map(|pair| pair[0].0..pair[1].0))
}

/// Groups the tasks by those of their names that are not theirs alone, so that each group is measured once.
fn by_contested_names<'a>(
    run: &'a Run,
    names: &Names<'_>,
    deadline: Deadline,
) -> Result<BTreeMap<Vec<&'a str>, Vec<usize>>, TooLarge> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (index, task) in run.tasks.iter().enumerate() {
        let mut contested = Vec::new();
        for name in &task.touches {
            deadline.check()?;
            if names.users(name).len() > 1
                || names.overlapping(name).any(|other| names.users(other) != [index])
            {
                contested.push(&**name);
            }
        }
        groups.entry(contested).or_default().push(index);
    }
    Ok(groups)
}

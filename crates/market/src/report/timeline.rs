//! Divides each task's lifetime into segments without gaps or overlaps, so that the parts add up.

use std::collections::BTreeSet;

use althing::task_market::server::Status;

use super::record::Attempt;
use super::{Run, Task};
use crate::wire::report::Parts;

/// A task's segments, from its posting to its end. None is empty.
pub(super) type Timeline = Vec<Segment>;

#[derive(Clone, Copy, Debug)]
pub(super) struct Segment {
    pub(super) start: u64,
    pub(super) end: u64,
    pub(super) activity: Activity,
}

/// A wait names the index of the task that ended last, if that is part of the run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Activity {
    Work,
    Failed,
    Dependencies(Option<usize>),
    Subtasks(Option<usize>),
    Delay,
    /// An attempt waits for its turn to merge.
    Queue,
    /// The task waits for files for this long, and for an agent otherwise.
    Ready {
        files: u64,
    },
    /// The list has dropped the attempts of this time.
    Unknown,
}

pub(super) fn of(task: &Task, run: &Run) -> Timeline {
    let last_of = |numbers: &[u64]| {
        let tasks = numbers.iter().filter_map(|number| run.index(*number));
        tasks.map(|index| (run.tasks[index].ended, index)).max()
    };
    let dependency = last_of(&task.after);
    let (mut timeline, mut time) = (Timeline::new(), task.posted);
    let mut extend = |activity, end: u64| {
        if end > time {
            timeline.push(Segment { start: time, end, activity });
            time = end;
        }
    };
    let mut previous: Option<&Attempt> = None;
    for next in task.attempts.iter().map(Some).chain([None]) {
        let until = next.map_or(task.ended, |next| next.started);
        let subtasks = previous.map_or(&[][..], |previous| &previous.subtasks);
        match previous {
            Some(previous) => extend(Activity::Delay, previous.ended + previous.delay),
            None if task.dropped_attempts > 0 => extend(Activity::Unknown, until),
            None => {}
        }
        if let Some((end, index)) = last_of(subtasks) {
            extend(Activity::Subtasks(Some(index)), end.min(until));
        }
        if let Some((end, index)) = dependency {
            extend(Activity::Dependencies(Some(index)), end.min(until));
        }
        if next.is_none() && task.status == Status::Waiting {
            extend(
                if subtasks.is_empty() { Activity::Dependencies(None) } else { Activity::Subtasks(None) },
                until,
            );
        }
        extend(Activity::Ready { files: 0 }, until);
        if let Some(next) = next {
            let activity = if next.is_work() { Activity::Work } else { Activity::Failed };
            extend(activity, next.ended - next.merging - next.queued);
            extend(Activity::Queue, next.ended - next.merging);
            extend(activity, next.ended);
        }
        previous = next;
    }
    timeline
}

/// The time of all tasks.
pub(super) fn total(timelines: &[Timeline]) -> Parts {
    let mut parts = Parts::default();
    timelines.iter().flatten().for_each(|it| add(&mut parts, it.activity, it.end - it.start));
    parts
}

/// Walks back from the end of the run. While a task waits for another one, the time counts as what that one did. Before a
/// subtask was posted, it counts as what its parent did.
pub(super) fn elapsed(run: &Run, timelines: &[Timeline]) -> Parts {
    let (mut parts, mut time, mut followed) = (Parts::default(), run.ended, BTreeSet::new());
    let mut current = (0..run.tasks.len()).max_by_key(|index| run.tasks[*index].ended);
    while let Some(index) = current {
        let Some(segment) = timelines[index].iter().rfind(|segment| segment.start < time) else {
            let parent = run.tasks[index].parent.and_then(|parent| run.index(parent));
            current = parent.filter(|parent| *parent < index);
            continue;
        };
        let end = segment.end.min(time);
        parts.other_ms += time - end;
        time = end;
        if let Activity::Dependencies(Some(other)) | Activity::Subtasks(Some(other)) = segment.activity
            && run.tasks[other].posted < time
            && followed.insert(other)
        {
            current = Some(other);
        } else {
            add(&mut parts, segment.activity, time - segment.start);
            time = segment.start;
        }
    }
    parts.other_ms += time - run.started;
    parts
}

fn add(parts: &mut Parts, activity: Activity, length: u64) {
    match activity {
        Activity::Work => parts.work_ms += length,
        Activity::Failed => parts.failed_ms += length,
        Activity::Dependencies(_) => parts.dependencies_ms += length,
        Activity::Subtasks(_) => parts.subtasks_ms += length,
        Activity::Queue => parts.queue_ms += length,
        Activity::Delay => parts.delays_ms += length,
        Activity::Ready { files } => {
            parts.files_ms += files.min(length);
            parts.agents_ms += length.saturating_sub(files);
        }
        Activity::Unknown => parts.other_ms += length,
    }
}

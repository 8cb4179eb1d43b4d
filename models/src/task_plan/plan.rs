//! The tasks and agents of the model.

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use althing::task_market::server::Until;
use althing::task_market::{Ask, Posting, TaskRef, Text};

use super::Bounds;

pub(super) const FOLDER: &str = "src/";
const FILE: &str = "src/a.rs";
const SAME_FILE: &str = "./src/a.rs";
const OTHER_FILE: &str = "src/b.rs";
const GLOB: &str = "*.rs";
const UNRELATED: &str = "README.md";
/// Two globs with the same stem.
const SOURCES: &str = "src/*.rs";
const NOTES: &str = "src/*.md";
const DEEP_FILE: &str = "src/a/b.c";
/// `src` and `src/a/b.c` begin with this name, but it is another folder.
const PREFIX: &str = "sr";
/// The different names that overlap.
const OVERLAPS: [(&str, &[&str]); 4] = [
    (FILE, &[SAME_FILE]),
    (FOLDER, &[FILE, SAME_FILE, OTHER_FILE, SOURCES, NOTES, DEEP_FILE]),
    (SOURCES, &[FILE, SAME_FILE, OTHER_FILE]),
    (GLOB, &[FILE, SAME_FILE, OTHER_FILE, FOLDER]),
];
/// What each task touches, for each value of the bound `paths`.
const PATHS: [&[&str]; 6] = [
    &[],
    &[FILE, FOLDER, SAME_FILE, OTHER_FILE, FOLDER],
    &[FILE, OTHER_FILE, FOLDER, SAME_FILE, OTHER_FILE],
    &[FILE, GLOB, UNRELATED, OTHER_FILE, FOLDER],
    &[NOTES, SOURCES, FILE, OTHER_FILE, FOLDER],
    &[FOLDER, PREFIX, DEEP_FILE, FILE, OTHER_FILE],
];

const SKILL: &str = "skill";
/// The size of a task that fills a part of the state.
pub(super) const PART_BYTES: usize = 1 << 20;

pub(super) fn overlap(ours: &BTreeSet<Text>, theirs: &BTreeSet<Text>) -> bool {
    let is_listed =
        |one: &str, other: &str| OVERLAPS.iter().any(|(name, all)| *name == one && all.contains(&other));
    ours.iter().any(|a| theirs.iter().any(|b| a == b || is_listed(a, b) || is_listed(b, a)))
}

pub(super) fn name(agent: u8) -> Text {
    format!("a{agent}").into()
}

/// Each request of an agent has the same number as its call.
pub(super) fn ask(bounds: &Bounds, agent: u8, slot: u8) -> (u64, Ask) {
    let number = u64::from(agent * 10 + slot);
    let first_id = if bounds.promises { Ask::MERGE_IDS.start } else { 0 };
    let ask = Ask {
        can: (bounds.skills && agent == 2).then(|| SKILL.into()).into_iter().collect(),
        capacity: positive(bounds.capacity),
        seconds: 1,
        call: bounds.hang_ups.then_some(number),
        ..Ask::new(&name(agent), first_id + u64::from(slot))
    };
    (number, ask)
}

pub(super) fn until(bounds: &Bounds) -> Option<Until> {
    [None, Some(Until::Idle), Some(Until::NoDelay)][usize::from(bounds.until)]
}

pub(super) fn tasks(bounds: &Bounds) -> Vec<Posting> {
    let task = |task: u8| {
        let after = match bounds.shape {
            1 if task > 1 => task - 1..task,
            2 if task < bounds.tasks => task + 1..task + 2,
            3 if task == 1 => 2..bounds.tasks + 1,
            _ => 0..0,
        };
        let path = PATHS[usize::from(bounds.paths)].get(usize::from(task) - 1);
        Posting {
            input: "x".repeat(if bounds.parts == 2 && task == 1 { PART_BYTES } else { 0 }).into(),
            needs: (bounds.skills && task == 2).then(|| SKILL.into()).into_iter().collect(),
            touches: path.map(|path| Text::from(*path)).into_iter().collect(),
            ..posting(bounds, &task.to_string(), after)
        }
    };
    (1..=bounds.tasks).map(task).collect()
}

pub(super) fn priorities(bounds: &Bounds) -> Vec<i32> {
    (1..=bounds.tasks).map(|task| (bounds.priorities && task == bounds.tasks).into()).collect()
}

/// The first subtask touches its parent's file, and comes after the second one.
pub(super) fn subtasks(bounds: &Bounds) -> Vec<Posting> {
    let mut first = posting(bounds, "s1", (bounds.subtasks > 1).then_some("s2"));
    first.touches.extend((bounds.paths > 0).then(|| SAME_FILE.into()));
    [first, posting(bounds, "s2", None::<u8>)].into_iter().take(bounds.subtasks.into()).collect()
}

/// A task whose title is its key, and which comes after the tasks with these keys.
pub(super) fn posting(bounds: &Bounds, key: &str, after: impl IntoIterator<Item: ToString>) -> Posting {
    Posting {
        key: Some(key.into()),
        after: after.into_iter().map(|key| TaskRef::Key(key.to_string().into())).collect(),
        attempts: positive(bounds.attempts),
        ..Posting::new(key, "")
    }
}

pub(super) fn positive(number: u8) -> NonZeroU32 {
    NonZeroU32::new(number.into()).unwrap_or(NonZeroU32::MIN)
}

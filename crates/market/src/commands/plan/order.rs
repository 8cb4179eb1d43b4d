//! Gives the tasks of a Markdown plan the order that the user has chosen.
//!
//! The plan's own words never make a task wait. They only lead to a refusal: if `--order` is missing, or if `sequential` or
//! `sections` would break a dependency that a task names. `--order none` overrides them all.

use althing_table::text::quoted;
use anyhow::{Result, bail, ensure};
use clap::ValueEnum;

use super::context::plain;
use super::dependencies::{self, Dependency};
use super::positions::Positions;
use super::signs;
use crate::json::TaskRef;
use crate::wire::NewTask;

const JSON: &str = "write the plan as JSON, with `key` and `after`";

/// Which tasks of a Markdown plan wait for which.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(in crate::commands) enum Order {
    /// One task after another
    Sequential,
    /// One section after another, with each section's tasks in parallel
    Sections,
    /// All tasks in parallel
    None,
}

/// Sets the dependencies of the tasks, and returns a note on what they are.
pub(super) fn apply(
    order: Option<Order>,
    tasks: &mut [NewTask],
    positions: &Positions<'_>,
) -> Result<Option<String>> {
    if tasks.len() < 2 || order == Some(Order::None) {
        return Ok(None);
    }

    let dependencies = dependencies::find(positions);
    if let Some(later) = dependencies.iter().find(|dependency| dependency.on > dependency.task) {
        bail!(
            "{}, which comes later in the plan. No `--order` can express that: {JSON}, or move the task",
            describe(later, positions)
        );
    }

    let section = |task: usize| positions.tasks[task].section;
    let within_section = dependencies.iter().find(|named| section(named.on) == section(named.task));
    let stages: Vec<_> = match order {
        Some(Order::Sequential) => (0..tasks.len()).collect(),
        Some(Order::Sections) => {
            check_sections(positions, within_section)?;
            (0..tasks.len()).map(section).collect()
        }
        Some(Order::None) | None => {
            check_unordered(positions, &dependencies, within_section.is_none())?;
            return Ok(None);
        }
    };
    Ok(Some(link(tasks, &stages)))
}

/// Refuses a plan that has a sign of an order. `--order sections` is advised only if it would keep that order.
fn check_unordered(
    positions: &Positions<'_>,
    dependencies: &[Dependency],
    do_sections_suffice: bool,
) -> Result<()> {
    let named = dependencies.first().map(|dependency| describe(dependency, positions));
    let Some(sign) = named.or_else(|| signs::first(positions)) else { return Ok(()) };

    let sections = if do_sections_suffice && positions.has_sections() {
        "`--order sections` for one section after another with each section's tasks in parallel, "
    } else {
        ""
    };
    bail!(
        "{sign}, so the plan may have an order. Pass `--order sequential` for one task after another, {sections}or \
         `--order none` for all tasks in parallel. For any other order, {JSON}"
    )
}

fn check_sections(positions: &Positions<'_>, within_section: Option<&Dependency>) -> Result<()> {
    if let Some(dependency) = within_section {
        bail!(
            "{} in the same section, and `--order sections` would run both at once. Pass `--order sequential`, or {JSON}",
            describe(dependency, positions)
        );
    }

    ensure!(
        positions.has_sections() || !positions.are_headings,
        "the tasks are headings, and no other headings divide them into groups. Pass `--order sequential` for one task \
         after another, or `--order none` for all tasks in parallel"
    );
    Ok(())
}

fn describe(dependency: &Dependency, positions: &Positions<'_>) -> String {
    let line = |task: usize| positions.tasks[task].lines.start;
    let title = |task: usize| quoted(&plain(positions.lines[line(task)]));
    let Dependency { task, on } = *dependency;
    format!("line {}: {} depends on {} (line {})", line(task) + 1, title(task), title(on), line(on) + 1)
}

/// Lets each task wait for all tasks of the stage before its own, and returns a note that says so.
fn link(tasks: &mut [NewTask], stages: &[usize]) -> String {
    let sizes: Vec<_> = stages.chunk_by(usize::eq).map(<[_]>::len).collect();

    // Tasks have no numbers until they are posted, so they need keys. The keys are random, because the server treats a
    // task with a known key as a repeated post.
    let plan = fastrand::u64(..1 << 48);
    let key = |index: usize| format!("plan-{plan:012x}-{}", index + 1);
    let mut previous = 0..0;
    for size in &sizes {
        let current = previous.end..previous.end + size;
        for index in current.clone() {
            tasks[index].key = Some(key(index).into());
            tasks[index].after = previous.clone().map(|other| TaskRef::Key(key(other).into())).collect();
        }
        previous = current;
    }

    match sizes.len() {
        1 => "all tasks are in one section, so they may run in parallel".into(),
        count if count == tasks.len() => "each task waits for the one before it".into(),
        count => {
            let sizes: Vec<_> = sizes.iter().map(usize::to_string).collect();
            format!(
                "each of the {count} sections waits for the one before it. They have {} tasks",
                sizes.join(" + ")
            )
        }
    }
}

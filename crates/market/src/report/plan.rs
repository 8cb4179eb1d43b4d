//! Exports a run for `althing plan`, with times in seconds.

use std::collections::{BTreeMap, BTreeSet};

use althing::coordination::dag::Edge;
use althing::coordination::dag::project::{After, WrittenProject, WrittenTask};
use serde_json::json;

use super::{Deadline, Names, Stages, TooLarge};

/// The most dependencies that touched files may add.
const MAX_FILE_EDGES: usize = 200_000;

/// A plan has no files, so tasks that touch the same one depend on each other, in the order in which they ran.
pub(super) fn export(stages: &Stages<'_>, names: &Names<'_>, deadline: Deadline) -> Result<String, TooLarge> {
    let mut edges = file_edges(stages, names, deadline)?;
    edges.extend(&stages.edges);
    if stages.graph(&edges).is_none() {
        edges.clone_from(&stages.edges); // The recorded times contradict the dependencies.
    }
    let mut after = vec![BTreeSet::new(); stages.all.len()];
    edges.iter().for_each(|edge| _ = after[edge.to].insert(edge.from));
    let name = |index: usize, remark: &str| {
        let stage = &stages.all[index];
        let part = if stage.part == 0 { String::new() } else { format!(" (part {})", stage.part + 1) };
        format!("{}{part}{remark}: {}", stage.task.number, stage.task.title)
    };
    let task = |name, millis: u64, after: Vec<String>| WrittenTask {
        name,
        time: millis as f64 / 1000.0,
        needs: Vec::new(),
        by: None,
        after: after.into_iter().map(After::Task).collect(),
    };
    let mut dependencies = vec![BTreeSet::new(); stages.all.len()];
    stages.edges.iter().for_each(|edge| _ = dependencies[edge.to].insert(edge.from));
    let named = |stages: &BTreeSet<usize>| stages.iter().map(|from| name(*from, "")).collect::<Vec<_>>();
    let mut tasks = Vec::new();
    for (index, stage) in stages.all.iter().enumerate() {
        let mut after = named(&after[index]);
        // The attempts before a conflict have not waited for its files.
        let early = stage.length_before_conflict();
        if early > 0 {
            let name = name(index, " (before a conflict)");
            after.push(name.clone());
            tasks.push(task(name, early, named(&dependencies[index])));
        }
        tasks.push(task(name(index, ""), stage.length() - early, after));
    }
    Ok(layout(tasks))
}

/// Whether [`export`] could have written exactly this text. People and other programs lay out their plans differently.
pub(crate) fn is_export(text: &str) -> bool {
    let is_exported = |task: &WrittenTask| {
        task.name.starts_with(char::is_numeric)
            && task.name.contains(": ")
            && task.needs.is_empty()
            && task.by.is_none()
    };
    serde_json::from_str(text)
        .is_ok_and(|plan: WrittenProject| plan.tasks.iter().all(is_exported) && layout(plan.tasks) == text)
}

fn layout(tasks: impl IntoIterator<Item = WrittenTask>) -> String {
    let lines: Vec<_> = tasks.into_iter().map(|task| format!("  {}", json!(task))).collect();
    format!("{{\"tasks\": [\n{}\n]}}\n", lines.join(",\n"))
}

fn file_edges(stages: &Stages<'_>, names: &Names<'_>, deadline: Deadline) -> Result<Vec<Edge>, TooLarge> {
    let mut order: Vec<_> = (0..stages.all.len()).filter(|index| stages.all[*index].length() > 0).collect();
    order.sort_by_key(|index| stages.all[*index].ended());
    // For each name, the place in `order` of the latest stage that touched it.
    let (mut latest, mut edges) = (BTreeMap::<&str, usize>::new(), Vec::new());
    for (place, &to) in order.iter().enumerate() {
        for name in &stages.all[to].task.touches {
            deadline.check()?;
            // The name's previous stage already comes after all earlier ones.
            let previous = latest.get(&**name).copied().unwrap_or(0);
            let others = names.overlapping(name).filter_map(|other| latest.get(other).copied());
            let others = others.filter(|other| (previous..place).contains(other));
            edges.extend(others.map(|other| Edge { from: order[other], to, delay: 0 }));
            latest.insert(name, place);
            if edges.len() > MAX_FILE_EDGES {
                return Err(TooLarge::Bytes);
            }
        }
    }
    Ok(edges)
}

//! Chooses the column with the number of agents: by its name, or because no other column can have it.

use super::columns::{has_results, kind, sample, varies};
use super::names::{AGENTS_OR_RESULTS, Kind, counts_repeats};
use super::{AGENTS, hyperfine, labels};
use crate::informal::{self, Quantity};
use crate::number::is_quantity;
use crate::text::is_among;
use crate::{Error, Table};

/// A scan over team sizes begins at or below this one. A column of memory or of operations seldom does.
const MAX_FIRST_TEAM: f64 = 16.0;

/// `free` has the columns without a role. If `has_value`, the measured value is not among them.
pub(super) fn choose(table: &Table, free: &[usize], has_value: bool) -> Result<usize, Error> {
    let chosen = by_name_or_elimination(table, free, has_value);
    let is_missing = match chosen {
        Ok(column) => counts(table, column).next().is_none(),
        Err(Error::NoColumn { .. } | Error::NoParameter) => true,
        Err(_) => false,
    };

    // A command named `threads=4` has the number of agents, but one named `size=4` does not. Only the user can tell.
    if is_missing
        && let Some(&column) = free.iter().find(|column| has_numbered_labels(table, **column))
        && let Some(label) = sample(table, column).next()
    {
        let columns = table.labels(&table.columns());
        return Err(Error::AgentsInLabel {
            columns,
            name: table.label(column),
            place: column + 1,
            label: label.into(),
        });
    }
    chosen
}

/// Whether a column has text from which a team size can be read for each row.
fn has_numbered_labels(table: &Table, column: usize) -> bool {
    let is_command = hyperfine::column(table, "command") == Some(column);
    if is_command && counts(table, column).count() == sample(table, column).count() {
        return true;
    }

    let is_text = !sample(table, column).any(is_quantity) && !has_results(table, column);
    is_text && labels::numbers(table, column).is_some_and(|sizes| !sizes.contains(&0.0))
}

fn by_name_or_elimination(table: &Table, free: &[usize], has_value: bool) -> Result<usize, Error> {
    let rank = |column: usize| {
        let rank = kind(table, column).rank_as_agents()?;
        let is_candidate = free.contains(&column) && may_have_agents(table, column);
        is_candidate.then(|| (counts(table, column).next().is_some(), varies(table, column), rank))
    };
    let is_pair = free.len() + usize::from(has_value) <= 2;
    match table.best(AGENTS, rank) {
        Ok(Some(column)) => return Ok(column),
        Err(tie) if !is_pair => return Err(tie),
        Ok(None) | Err(_) => {}
    }

    let unknown = Error::NoColumn { role: AGENTS, columns: table.labels(&table.columns()) };
    if hyperfine::is_export(table) {
        // Nobody needs to measure again if a column such as the names of the commands can serve.
        let may_serve = |column: &usize| {
            !hyperfine::is_statistic(table.name(*column)) && counts(table, *column).next().is_some()
        };
        return Err(if free.iter().any(may_serve) { unknown } else { Error::NoParameter });
    }

    let mut candidates = free.to_vec();
    candidates.retain(|column| may_have_agents(table, *column));
    // As in a table without a header, the first of two columns has the agents.
    if is_pair {
        return candidates.first().copied().ok_or(unknown);
    }

    // A label such as `sort/threads:4` remains a candidate, because the real number may be inside it.
    candidates
        .retain(|column| varies(table, *column) && counts(table, *column).all(|size| size.fract() == 0.0));
    let begins_small = |column| counts(table, column).any(|size| size <= MAX_FIRST_TEAM);
    match candidates[..] {
        [column] if begins_small(column) && has_team_sizes(table, column) => Ok(column),
        _ => Err(unknown),
    }
}

/// Times, rates, percentages and repetitions often grow with the team, but never are its size.
fn may_have_agents(table: &Table, column: usize) -> bool {
    let name = table.name(column);
    if has_results(table, column) || counts_repeats(name) {
        return false;
    }

    // `t` is a time or a number of threads, and `user(s)` a time or a plural.
    let kind = kind(table, column);
    let may_be_result = (kind != Kind::Unknown && kind.rank_as_agents().is_none())
        || name.ends_with("(s)")
        || is_among(&name.to_lowercase(), AGENTS_OR_RESULTS);
    !may_be_result || has_team_sizes(table, column)
}

/// Whether the cells are whole numbers from 1 that rise, or that include one up to 2. Run times fall, and are seldom so small.
fn has_team_sizes(table: &Table, column: usize) -> bool {
    let sizes: Vec<_> = counts(table, column).collect();
    let are_whole = !sizes.is_empty() && sizes.iter().all(|size| *size >= 1.0 && size.fract() == 0.0);
    are_whole && (sizes.first() <= sizes.last() || sizes.iter().any(|size| *size <= 2.0))
}

fn counts(table: &Table, column: usize) -> impl Iterator<Item = f64> {
    let read = |cell| informal::plain_count(cell).or_else(|| informal::read(cell, Quantity::Count));
    sample(table, column).filter_map(read).filter_map(|reading| reading.with_point.or(reading.with_comma))
}

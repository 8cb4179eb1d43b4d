//! Recognises rows that cannot be measurements of one job, although no column tells them apart.
//!
//! The throughput of one job rises at most about as fast as the team, and once it has fallen, it stays low. That also
//! holds for curves that the law describes badly, such as one that stops rising at the number of cores.

use althing::coordination::usl::FitError;

use super::MAX_MISS;
use super::teams::{Run, Team};
use crate::measurements::MAX_JUMP;

/// Outliers are rarer than one row in this many.
const OUTLIER_RARITY: usize = 3;
/// A longer list of rows is no help.
const MAX_LISTED_ROWS: usize = 10;

/// Why rows with the same k are no repetitions, and what to do. `None` if they may be.
pub(super) fn scatter(teams: &[Team]) -> Option<String> {
    let strays = |team: &Team| {
        let is_stray = |run: &&Run| (run.throughput - team.throughput).abs() > MAX_MISS * team.throughput;
        team.runs.iter().filter(is_stray).count()
    };
    let rows: usize = teams.iter().map(|team| team.runs.len()).sum();
    if OUTLIER_RARITY * teams.iter().map(strays).sum::<usize>() < rows {
        return None;
    }

    let example = teams.iter().find(|team| strays(team) > 0)?;
    let slowest = example.runs.first()?.line;
    let fastest = example.runs.last()?.line;
    Some(format!(
        "rows with the same k differ too much to be repetitions, such as rows {} and {}; keep the rows of one series, \
         or if they are only noisy, keep the median for each k",
        slowest.min(fastest),
        slowest.max(fastest)
    ))
}

/// Why the teams do not lie on one curve, and what to do. `None` if they may.
pub(super) fn broken_curve(teams: &[Team]) -> Option<String> {
    let teams: Vec<_> = teams.iter().collect();
    let Flaw { cause, suspects } = Flaw::find(&teams)?;

    let is_only_outlier = |suspect: &&Team| {
        let rest: Vec<_> = teams.iter().copied().filter(|team| team.k != suspect.k).collect();
        let rows: usize = rest.iter().map(|team| team.runs.len()).sum();
        rows >= FitError::LEAST_ROWS && rest.len() >= FitError::LEAST_DISTINCT && Flaw::find(&rest).is_none()
    };
    let outliers: Vec<_> = suspects.into_iter().filter(is_only_outlier).map(rows_of).collect();

    let advice = if outliers.is_empty() {
        "keep the rows of one series, or measure these teams again".into()
    } else {
        format!("remove {} if that is an outlier or another program", outliers.join(" or "))
    };
    Some(format!("the rows do not lie on one curve, because {cause}; {advice}"))
}

fn rows_of(team: &Team) -> String {
    let mut lines: Vec<_> = team.runs.iter().map(|run| run.line).collect();
    lines.sort_unstable();
    let lines: Vec<_> = lines.iter().map(usize::to_string).collect();

    match lines.len() {
        1 => format!("row {}", lines[0]),
        2..=MAX_LISTED_ROWS => format!("rows {}", lines.join(", ")),
        _ => format!("the rows with k = {}", team.k),
    }
}

struct Flaw<'a> {
    cause: String,
    /// One of these teams must be wrong.
    suspects: Vec<&'a Team>,
}

impl<'a> Flaw<'a> {
    fn find(teams: &[&'a Team]) -> Option<Self> {
        Self::valley(teams).or_else(|| Self::jump(teams))
    }

    /// A valley lies on one side of the best team, so the search approaches that team from both ends.
    fn valley(teams: &[&'a Team]) -> Option<Self> {
        let top = (0..teams.len())
            .max_by(|one, other| teams[*one].throughput.total_cmp(&teams[*other].throughput))?;
        let (rim, floor) = Self::fall(teams[..top].iter().copied())
            .or_else(|| Self::fall(teams[top + 1..].iter().rev().copied()))?;

        let best = teams[top];
        let cause = format!(
            "k = {} is far slower than both k = {} and k = {}",
            floor.k,
            rim.k.min(best.k),
            rim.k.max(best.k)
        );
        Some(Self { cause, suspects: vec![floor, rim, best] })
    }

    /// The first team that is far slower than an earlier one, after that earlier one.
    fn fall(mut teams: impl Iterator<Item = &'a Team>) -> Option<(&'a Team, &'a Team)> {
        let mut fastest = teams.next()?;
        for team in teams {
            if MAX_JUMP * team.throughput < fastest.throughput {
                return Some((fastest, team));
            }
            if team.throughput > fastest.throughput {
                fastest = team;
            }
        }
        None
    }

    fn jump(teams: &[&'a Team]) -> Option<Self> {
        let per_agent = |team: &Team| team.throughput / team.k;
        let &[smaller, larger] = teams
            .array_windows()
            .find(|[smaller, larger]| per_agent(larger) > MAX_JUMP * per_agent(smaller))?;

        let cause = format!(
            "the throughput grows far faster than the team from k = {} to k = {}",
            smaller.k, larger.k
        );
        Some(Self { cause, suspects: vec![smaller, larger] })
    }
}

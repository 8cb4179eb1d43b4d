//! What the rows say about each team size.

use althing::coordination::usl::ThroughputLaw;

use crate::measurements::Measurements;

/// A team is near the best one if it needs at most this many percent more time for the same work.
pub(super) const NEAR_PERCENT: u8 = 5;
/// Two teams may be equally fast because a peak lies between them. Three form a plateau.
const MIN_PLATEAU: usize = 3;

/// The rows with the same k.
#[derive(Clone, PartialEq, Debug)]
pub struct Team {
    pub k: f64,
    /// The median, so that one disturbed run does not choose the team.
    pub throughput: f64,
    pub(super) runs: Vec<Run>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct Run {
    pub(super) line: usize,
    pub(super) throughput: f64,
}

/// The measured teams, from the smallest to the largest.
pub(super) fn of(data: &Measurements) -> Vec<Team> {
    let mut rows: Vec<_> = data.points.iter().zip(&data.lines).collect();
    rows.sort_by(|(one, _), (other, _)| one.0.total_cmp(&other.0).then(one.1.total_cmp(&other.1)));

    let mut teams = Vec::new();
    for rows in rows.chunk_by(|(one, _), (other, _)| one.0 == other.0) {
        let ((k, _), _) = rows[0];
        let runs: Vec<_> = rows.iter().map(|&(&(_, throughput), &line)| Run { line, throughput }).collect();
        let median = runs[(runs.len() - 1) / 2].throughput.midpoint(runs[runs.len() / 2].throughput);
        teams.push(Team { k: *k, throughput: median, runs });
    }
    teams
}

pub(super) fn best_throughput(teams: &[Team]) -> f64 {
    teams.iter().map(|team| team.throughput).fold(0.0, f64::max)
}

/// The teams that are near the best one, which is among them.
pub(super) fn near_best(teams: &[Team]) -> impl Iterator<Item = &Team> {
    // A team at exactly 5% is near, although the division of 1 by its time has rounded.
    let factor = 1.0 + f64::from(NEAR_PERCENT) / 100.0 + 1e-12;
    let best = best_throughput(teams);
    teams.iter().filter(move |team| factor * team.throughput >= best)
}

/// Whether a constant describes the teams around the law's peak and beyond it at least as well as the law does.
pub(super) fn end_in_plateau(teams: &[Team], law: &ThroughputLaw, peak: f64) -> bool {
    let start = near_best(teams).map(|team| team.k).fold(peak, f64::min);
    let tail = &teams[teams.partition_point(|team| team.k < start)..];
    if tail.len() < MIN_PLATEAU {
        return false;
    }

    let level = tail.iter().map(|team| team.throughput).sum::<f64>() / tail.len() as f64;
    let by_law = |k: f64| k.try_into().map_or(level, |k| law.throughput(k));
    let squared_error = |predict: &dyn Fn(f64) -> f64| -> f64 {
        tail.iter().map(|team| (team.throughput - predict(team.k)).powi(2)).sum()
    };
    squared_error(&|_| level) <= squared_error(&by_law)
}

//! The text that shows how far a search has come.

use bytesize::ByteSize;

use crate::base::limits::Progress;
use crate::tools::cli::output::grouped;

/// An estimate is steady once it has changed by no more than a factor of `MAX_SPREAD` over this many depths.
const STEADY_DEPTHS: usize = 3;
const MAX_SPREAD: usize = 2;

/// Follows one search. Its early estimates can be wrong by orders of magnitude, so only steady ones are shown.
#[derive(Default)]
pub(super) struct ProgressLine {
    depth: usize,
    /// The latest estimate of the number of states, for each depth that was seen.
    estimates: Vec<Option<usize>>,
}

impl ProgressLine {
    pub(super) fn update(&mut self, progress: &Progress) -> String {
        if progress.depth == self.depth {
            self.estimates.pop();
        }
        self.depth = progress.depth;
        self.estimates.push(progress.estimate);

        let rate = progress.unique_states as f64 / progress.elapsed.as_secs_f64().max(1e-3);
        let memory =
            progress.memory.map_or_else(String::new, |held| format!(", {}", ByteSize(held).display().iec()));
        let outlook = self.steady_estimate().map_or_else(String::new, |states| outlook(progress, states));
        format!(
            "{} states, {} k/s, depth {}, queue {}{memory}{outlook}",
            grouped(progress.unique_states),
            grouped((rate / 1e3) as usize),
            progress.depth,
            grouped(progress.queue),
        )
    }

    fn steady_estimate(&self) -> Option<usize> {
        let latest = self.estimates.last_chunk::<STEADY_DEPTHS>()?;
        let latest: Vec<_> = latest.iter().copied().collect::<Option<_>>()?;
        let lowest = latest.iter().min()?;
        let is_steady = latest.iter().all(|states| *states <= lowest.saturating_mul(MAX_SPREAD));
        latest.last().copied().filter(|_| is_steady)
    }
}

/// Formats the estimated number of states and the remaining time.
fn outlook(progress: &Progress, states: usize) -> String {
    let all = states as f64;
    let expanded = progress.unique_states.saturating_sub(progress.queue).max(1) as f64;
    let left = match progress.elapsed.as_secs_f64() * (all / expanded - 1.0) {
        seconds @ ..100.0 => format!("{seconds:.0} s"),
        seconds @ ..6000.0 => format!("{:.0} min", seconds / 60.0),
        seconds => format!("{:.0} h", seconds / 3600.0),
    };
    format!("; estimated: {all:.1e} states, {left} left")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_estimate_is_shown_only_while_it_is_steady() {
        let mut line = ProgressLine::default();
        for (depth, estimate, is_shown) in [
            (4, Some(900_000_000), false),
            // Looking again at the same depth confirms nothing.
            (4, Some(900_000_000), false),
            (4, Some(900_000_000), false),
            (5, Some(30_000), false),
            (6, Some(20_000), false),
            (7, Some(16_000), true),
            (8, Some(90_000), false),
            (9, None, false),
        ] {
            let text = line.update(&Progress { depth, estimate, ..Progress::default() });
            assert_eq!(text.contains("estimated"), is_shown, "{text}");
        }
    }
}

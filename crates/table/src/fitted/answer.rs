//! Words the two results that people act on, the best team and the serial fraction, and says how certain each is.

use std::fmt;

use althing::coordination::usl::{Fit, Interval, PeakInterval};

use super::Fitted;
use super::teams::NEAR_PERCENT;

/// No measurement supports more significant digits of a fraction, even if the law fits exactly.
const MAX_DIGITS: i32 = 3;
/// The most decimals of a percentage. They are enough for a team of millions.
const MAX_DECIMALS: i32 = 6;
/// A single fraction is given only if both ends of its interval are within this factor of it.
const MAX_FACTOR: f64 = 2.0;
/// The floating-point error that is ignored when a bound is rounded outwards, in units of the last digit.
const TOLERANCE: f64 = 1e-6;
const UNDECIDED: &str = "these rows do not decide it";

/// The first line of the output. `largest` is the largest measured team.
pub fn best_team(fitted: &Fitted, largest: f64) -> String {
    if let Some(peak) = fitted.fit.usl.peak().filter(|_| fitted.is_peak_proved)
        && let Some(PeakInterval { low, high: Some(high) }) = fitted.peak_interval
    {
        let interval = match (whole_team(low), whole_team(high)) {
            (low, high) if low == high => format!("only {low}"),
            (low, high) => format!("{low} to {high}"),
        };
        return format!("The best team has {} (95% interval: {interval}).", agents(whole_team(peak.k)));
    }

    let team = fitted.smallest_near.k;
    let beyond = if team < largest { "" } else { ", and a larger team may be faster" };
    format!(
        "The smallest measured team within {NEAR_PERCENT}% of the best has {}. These rows do not prove a peak{beyond}.",
        agents(team)
    )
}

fn agents(count: f64) -> String {
    if count == 1.0 { "1 agent".into() } else { format!("{count} agents") }
}

/// The serial fraction with its interval, as far as the rows decide it.
pub fn serial_fraction(fitted: &Fitted) -> String {
    if fitted.law_fits { SerialFraction::of(&fitted.fit).to_string() } else { UNDECIDED.into() }
}

/// The best whole number of agents for a law with this peak. By the law, `k + 1` agents beat `k` exactly if
/// `k (k + 1) < peak^2`, so the nearest number is not always the best.
fn whole_team(peak: f64) -> f64 {
    let below = peak.floor();
    if below * (below + 1.0) < peak * peak { below + 1.0 } else { below }
}

/// The serial fraction of the chosen law and its interval, in percent and rounded.
pub struct SerialFraction {
    value: f64,
    low: f64,
    high: f64,
    decimals: usize,
}

impl SerialFraction {
    pub fn of(fit: &Fit) -> Self {
        let value = 100.0 * fit.chosen_law().speedup.sigma.get();

        // Amdahl's law counts any cost of coordination as serial work, so only the law with kappa has a reliable
        // interval. If that law has sigma at a bound, nothing is ruled out.
        let interval =
            fit.sigma.estimate.map_or(Interval { low: 0.0, high: 1.0 }, |estimate| estimate.interval);
        let low = value.min(100.0 * interval.low);
        let high = value.max(100.0 * interval.high);

        // Print just enough decimals that the margin of error is at least 2 units of the last digit.
        let margin = (high - low) / 2.0;
        let finest = decimals_of_first_digit(high).saturating_add(MAX_DIGITS - 1);
        let decimals = decimals_of_first_digit(margin / 2.0).min(finest).clamp(0, MAX_DECIMALS);
        let scale = 10_f64.powi(decimals);

        Self {
            value: (value * scale).round() / scale,
            low: (low * scale + TOLERANCE).floor() / scale,
            high: (high * scale - TOLERANCE).ceil().abs() / scale,
            decimals: decimals as usize,
        }
    }

    /// Whether the interval is narrow enough to give a single number.
    pub fn is_decided(&self) -> bool {
        self.high <= MAX_FACTOR * self.value && self.value <= MAX_FACTOR * self.low
    }
}

impl fmt::Display for SerialFraction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { value, low, high, decimals } = *self;
        if self.is_decided() {
            write!(f, "{value:.decimals$}% (95% interval: {low:.decimals$}% to {high:.decimals$}%)")
        } else if low > 0.0 || high < 100.0 {
            write!(f, "between {low:.decimals$}% and {high:.decimals$}% (95% interval)")
        } else {
            f.write_str(UNDECIDED)
        }
    }
}

/// How many decimals it takes to show the first digit of a number. Negative from 10 on, and `i32::MAX` for 0.
fn decimals_of_first_digit(value: f64) -> i32 {
    (-value.log10().floor()) as i32
}

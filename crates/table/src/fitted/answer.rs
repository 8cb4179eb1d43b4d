//! Words the two results that people act on, the best team and the serial fraction, and says how certain each is.
//!
//! The page of `althing-market` follows the same rules in `tax.js`, and its tests compare the two.

use althing::coordination::usl::{Fit, Interval};

use super::Fitted;

/// No measurement supports more significant digits of a fraction, even if the law fits exactly.
const MAX_DIGITS: i32 = 3;
/// The most decimals of a percentage. They are enough for a team of millions.
const MAX_DECIMALS: i32 = 6;
/// The floating-point error that is ignored when a bound is rounded outwards, in units of the last digit.
const TOLERANCE: f64 = 1e-6;

/// The first line of the output. `largest` is the largest measured team.
pub fn best_team(fitted: &Fitted, largest: f64) -> String {
    // A peak far beyond the rows, which may also be infinitely far away, is no advice.
    let is_bounded = fitted.peak_interval.is_some_and(|interval| interval.high.is_some());
    let Some(peak) = fitted.fit.usl.peak().filter(|peak| is_bounded || peak.k <= 2.0 * largest) else {
        return "These rows show no peak.".into();
    };

    let interval = match fitted.peak_interval {
        None => "no interval is known".into(),
        Some(interval) => match (whole_team(interval.low), interval.high.map(whole_team)) {
            (low, None) => format!("95% interval: {low} or more"),
            (low, Some(high)) if low == high => format!("95% interval: only {low}"),
            (low, Some(high)) => format!("95% interval: {low} to {high}"),
        },
    };
    let team = whole_team(peak.k);
    let agents = if team == 1.0 { "agent" } else { "agents" };

    if fitted.is_peak_proved {
        format!("The best team has {team} {agents} ({interval}).")
    } else {
        format!("These rows do not prove a peak. The best team may have {team} {agents} ({interval}).")
    }
}

/// The best whole number of agents for a law with this peak. By the law, `k + 1` agents beat `k` exactly if
/// `k (k + 1) < peak^2`, so the nearest number is not always the best.
fn whole_team(peak: f64) -> f64 {
    let below = peak.floor();
    if below * (below + 1.0) < peak * peak { below + 1.0 } else { below }
}

/// The serial fraction of the chosen law, with its interval.
pub fn serial_fraction(fit: &Fit) -> String {
    let value = 100.0 * fit.chosen_law().speedup.sigma.get();

    // Amdahl's law counts any cost of coordination as serial work, so only the law with kappa has a reliable interval.
    let Some(Interval { low, high }) = fit.sigma.estimate.map(|estimate| estimate.interval) else {
        let decimals = if value > 0.0 { decimals_of_first_digit(value) } else { 0 };
        let decimals = decimals.clamp(0, MAX_DECIMALS) as usize;
        return format!("{value:.decimals$}% (these rows give no interval, so it may be far off)");
    };
    let low = value.min(100.0 * low);
    let high = value.max(100.0 * high);

    // Print just enough decimals that the margin of error is at least 2 units of the last digit.
    let margin = (high - low) / 2.0;
    let finest = decimals_of_first_digit(high).saturating_add(MAX_DIGITS - 1);
    let decimals = decimals_of_first_digit(margin / 2.0).min(finest).clamp(0, MAX_DECIMALS);
    let scale = 10_f64.powi(decimals);
    let low = (low * scale + TOLERANCE).floor() / scale;
    let high = (high * scale - TOLERANCE).ceil().abs() / scale;

    let decimals = decimals as usize;
    format!("{value:.decimals$}% (95% interval: {low:.decimals$}% to {high:.decimals$}%)")
}

/// How many decimals it takes to show the first digit of a number. Negative from 10 on, and `i32::MAX` for 0.
fn decimals_of_first_digit(value: f64) -> i32 {
    (-value.log10().floor()) as i32
}

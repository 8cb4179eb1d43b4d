//! Solves Amdahl's law for the size of the team, or for the parallel fraction.

use althing::coordination::laws::{amdahl_limit, karp_flatt};
use althing::coordination::{Count, Fraction, Positive};

use super::print::number;

#[derive(PartialEq, Debug, thiserror::Error)]
pub enum SolveError {
    #[error("give exactly two of --parallel, --agents and --speedup, such as --parallel 90% --agents 8")]
    NotTwoValues,
    #[error("no team reaches a speed-up of {speedup}: ever larger teams only approach {}", number(*limit))]
    BeyondLimit { speedup: Positive, limit: f64 },
    #[error("this speed-up needs more than {} agents", u32::MAX)]
    TooManyAgents,
    #[error("the speed-up of one agent says nothing about the serial fraction; measure a team of 2 or more")]
    OneAgent,
    #[error(
        "by Amdahl's law, {agents} agents have a speed-up from 1 to {agents}, so no serial fraction gives {speedup}"
    )]
    NoFraction { agents: Count, speedup: Positive },
}

/// The smallest team that reaches this speed-up.
pub fn smallest_team(parallel: Fraction, speedup: Positive) -> Result<Count, SolveError> {
    if speedup.get() <= 1.0 {
        return Ok(Count::ONE);
    }

    // Times are fractions of the time of one agent.
    let time = 1.0 / speedup.get();
    let time_for_parallel_part = time - (1.0 - parallel.get());

    // Numbers such as 0.9 are not exact in binary. Without this bound on the rounding error, the answer could be ten
    // agents where nine reach the speed-up exactly.
    let tolerance = f64::EPSILON * (2.0 * time + parallel.get().fract() / 2.0);
    if let Some(limit) = amdahl_limit(parallel)
        && time_for_parallel_part <= tolerance
    {
        return Err(SolveError::BeyondLimit { speedup, limit });
    }

    let size = (parallel.get() / (time_for_parallel_part + tolerance)).ceil() as u64;
    u32::try_from(size).ok().and_then(|size| Count::new(size).ok()).ok_or(SolveError::TooManyAgents)
}

/// The parallel fraction with which this team has this speed-up.
pub fn parallel_fraction(agents: Count, speedup: Positive) -> Result<Fraction, SolveError> {
    let serial = karp_flatt(speedup, agents.into()).map_err(|_| SolveError::OneAgent)?;
    Fraction::new(1.0 - serial).map_err(|_| SolveError::NoFraction { agents, speedup })
}

#[cfg(test)]
mod tests {
    use althing::coordination::laws::amdahl;
    use proptest::prelude::*;

    use super::*;

    /// With `p = shared / whole` and `S = tenths / 10`, whole numbers give the answer without rounding.
    #[test]
    fn the_smallest_team_is_that_of_exact_arithmetic() {
        for whole in [100_i64, 1_000, 1_000_000] {
            for shared in whole - 100..=whole {
                for tenths in (11..=1_100).map(|step| step * whole / 100) {
                    let parallel = Fraction::new(shared as f64 / whole as f64).unwrap();
                    let speedup = Positive::new(tenths as f64 / 10.0).unwrap();
                    let found = smallest_team(parallel, speedup).map(|team| i64::from(team.get()));

                    let divisor = 10 * whole - tenths * (whole - shared);
                    if divisor <= 0 {
                        assert!(matches!(found, Err(SolveError::BeyondLimit { .. })), "{parallel} {speedup}");
                        continue;
                    }

                    // For huge teams, one more agent saves less time than the rounding error of the fraction.
                    let exact = (shared * tenths + divisor - 1) / divisor;
                    let shortfall = exact - found.unwrap();
                    assert!((0..=exact / 1_000_000).contains(&shortfall), "{parallel} {speedup}: {exact}");
                }
            }
        }
    }

    proptest! {
        #[test]
        fn both_directions_invert_the_law(parallel in 0.01..0.9999, agents in 2..10_000_u32) {
            let parallel = Fraction::new(parallel)?;
            let agents = Count::new(agents)?;
            let speedup = Positive::new(amdahl(parallel, agents.into()))?;

            prop_assert_eq!(smallest_team(parallel, speedup), Ok(agents));
            prop_assert!((parallel_fraction(agents, speedup)?.get() - parallel.get()).abs() < 1e-12);
        }
    }
}

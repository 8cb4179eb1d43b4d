//! Runs the checks, and prints each result as soon as it is known. The last line is the verdict.

use std::io::{self, Write};

use althing_stateright::check::Failure;

use crate::Verdict;
use crate::amdahl::{self, Team};
use crate::examples::Example;
use crate::searches::{FAULTS, Method, Search};
use crate::words::with_commas;

/// If everything passes, the output fits a terminal of 80 columns and 24 rows.
pub(crate) fn check_all(out: &mut impl Write, searches: &[Search], teams: &[Team]) -> io::Result<Verdict> {
    let mut failures = Vec::new();

    for group in searches.chunk_by(|a, b| a.guarantee == b.guarantee) {
        failures.extend(check_guarantee(out, group)?);
    }
    failures.extend(check_teams(out, teams)?);

    conclude(out, &failures, "the guarantees hold here, and each simulated time is within its bounds")
}

pub(crate) fn check_one(out: &mut impl Write, search: Search) -> io::Result<Verdict> {
    let failures = check_guarantee(out, &[search])?;
    writeln!(out)?;
    conclude(out, &failures, "the guarantee holds here")
}

/// Searches the example's mutant, and prints the counterexample.
pub(crate) fn show_mutant(out: &mut impl Write, example: &Example) -> io::Result<Verdict> {
    let Example { bug, cluster, faults, guarantee, .. } = example;
    writeln!(out, "Bug:     {bug}\nCluster: {cluster}\nFaults:  {faults}\n")?;

    let result = (example.search_mutant)();
    if let Err(failure) = &result {
        writeln!(out, "{failure}\n")?;
    }

    if steps_to_violate(guarantee, &result).is_some() {
        writeln!(out, "PASSED: \"{guarantee}\" catches the mutant.")?;
        Ok(Verdict::Passed)
    } else {
        writeln!(out, "FAILED: \"{guarantee}\" misses the mutant.")?;
        Ok(Verdict::Failed)
    }
}

/// Runs the searches of one guarantee under a heading, and returns their failures.
fn check_guarantee(out: &mut impl Write, searches: &[Search]) -> io::Result<Vec<String>> {
    let Search { heading, not_modelled, .. } = searches[0];
    writeln!(out, "{heading}")?;

    let mut failures = Vec::new();
    for search in searches {
        failures.extend(run_search(out, search)?);
    }
    if let Some(omissions) = not_modelled {
        writeln!(out, "  Not modelled: {omissions}.")?;
    }

    // One bug often fails both searches of the election.
    failures.dedup();
    Ok(failures)
}

/// Model-checks the real protocol and then its mutant, prints the results, and returns any failure.
fn run_search(out: &mut impl Write, search: &Search) -> io::Result<Option<String>> {
    let Search { bug, cluster, guarantee, .. } = search;
    let (unit, catches, misses) = match search.method {
        Method::Exhaustive => ("states", "search catches", "search MISSES"),
        Method::Random => ("random runs", "runs catch", "runs MISS"),
    };

    let count = match (search.run)() {
        Ok(count) => count,
        Err(failure) => {
            writeln!(out, "  FAILS for {cluster}.\n{failure}")?;
            return Ok(Some(match failure {
                Failure::Violated { property, .. } => format!("\"{property}\" is violated"),
                Failure::Unreached { property } => format!("\"{property}\" is never reached"),
                _ => "the model cannot be checked".to_owned(),
            }));
        }
    };
    writeln!(out, "  holds for {cluster}: {} {unit}.", with_commas(count))?;

    // A search that misses the mutant is too small to support the guarantee.
    let Some(steps) = steps_to_violate(guarantee, &(search.run_mutant)()) else {
        writeln!(out, "    But the same {misses} {bug}.")?;
        return Ok(Some(format!("\"{guarantee}\" misses its mutant")));
    };
    writeln!(out, "    The same {catches} {bug}, in {steps} steps.")?;
    Ok(None)
}

/// Prints the teams' times, and returns a failure for each one that is outside its bounds.
fn check_teams(out: &mut impl Write, teams: &[Team]) -> io::Result<Vec<String>> {
    let mut failures = Vec::new();
    writeln!(out, "Amdahl's law: {}", amdahl::project())?;
    writeln!(out, "  agents   Amdahl (no syncing)   lower bound   simulated   upper bound")?;

    for team in teams {
        let Team { agents, amdahl, time } = team;
        writeln!(
            out,
            "  {agents:>6}   {amdahl:>17.1} h   {:>9.1} h   {:>7.1} h   {:>9.1} h",
            time.lower, time.simulated, time.upper
        )?;
        if !team.is_within_bounds() {
            failures.push(format!("the team of {agents} is outside its bounds"));
        }
    }
    Ok(failures)
}

fn conclude(out: &mut impl Write, failures: &[String], success: &str) -> io::Result<Verdict> {
    writeln!(out, "{FAULTS}")?;

    if failures.is_empty() {
        writeln!(out, "PASSED: {success}.")?;
        Ok(Verdict::Passed)
    } else {
        writeln!(out, "FAILED: {}.", failures.join("; "))?;
        Ok(Verdict::Failed)
    }
}

fn steps_to_violate(guarantee: &str, result: &Result<usize, Failure>) -> Option<usize> {
    match result {
        Err(Failure::Violated { property, steps, .. }) if *property == guarantee => Some(steps.len()),
        Ok(_) | Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Stub = fn() -> Result<usize, Failure>;

    const HOLDS: Stub = || Ok(1_002_003);
    const VIOLATED: Stub = || violated("safety");
    const VIOLATED_ELSEWHERE: Stub = || violated("durability");
    const UNREACHED: Stub = || Err(Failure::Unreached { property: "progress" });

    fn violated(property: &'static str) -> Result<usize, Failure> {
        Err(Failure::Violated { property, steps: Vec::new() })
    }

    fn search(run: Stub, run_mutant: Stub) -> Search {
        Search {
            method: Method::Exhaustive,
            heading: "Safety",
            guarantee: "safety",
            cluster: String::new(),
            not_modelled: None,
            bug: "a bug",
            run: Box::new(run),
            run_mutant: Box::new(run_mutant),
        }
    }

    fn assert_fails(print: impl FnOnce(&mut Vec<u8>) -> io::Result<Verdict>, last_line: &str) {
        let mut out = Vec::new();
        assert_eq!(print(&mut out).unwrap(), Verdict::Failed);
        assert_eq!(String::from_utf8(out).unwrap().lines().last(), Some(last_line));
    }

    #[test]
    fn a_failed_search_or_a_missed_mutant_fails_the_screen() {
        for (run, run_mutant, last_line) in [
            (VIOLATED, VIOLATED, "FAILED: \"safety\" is violated."),
            (UNREACHED, VIOLATED, "FAILED: \"progress\" is never reached."),
            (HOLDS, HOLDS, "FAILED: \"safety\" misses its mutant."),
            (HOLDS, VIOLATED_ELSEWHERE, "FAILED: \"safety\" misses its mutant."),
        ] {
            let searches = [search(run, run_mutant), search(HOLDS, VIOLATED)];
            assert_fails(|out| check_all(out, &searches, &[]), last_line);
            assert_fails(|out| check_one(out, search(run, run_mutant)), last_line);
        }
    }

    #[test]
    fn the_verdict_names_a_repeated_failure_once() {
        let searches = [search(VIOLATED, VIOLATED), search(VIOLATED, VIOLATED)];
        assert_fails(|out| check_all(out, &searches, &[]), "FAILED: \"safety\" is violated.");
    }

    #[test]
    fn a_missed_mutant_fails_its_command() {
        let example = Example {
            guarantee: "safety",
            search_mutant: HOLDS,
            cluster: String::new(),
            faults: String::new(),
            bug: "a bug",
            explore: |_| {},
        };
        assert_fails(|out| show_mutant(out, &example), "FAILED: \"safety\" misses the mutant.");
    }

    #[test]
    fn a_run_outside_its_bounds_fails_the_screen() {
        let errors: [fn(&mut Team); 3] = [
            |team| team.time.simulated = team.time.lower - 0.01,
            |team| team.time.simulated = team.time.upper + 0.01,
            |team| team.amdahl = team.time.lower + 0.01,
        ];
        for put_error in errors {
            let mut teams = amdahl::teams();
            put_error(&mut teams[1]);
            assert_fails(|out| check_all(out, &[], &teams), "FAILED: the team of 4 is outside its bounds.");
        }
    }
}

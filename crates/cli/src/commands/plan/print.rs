//! Prints a plan: the answer first, then the tables.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Write, stdout};

use althing::coordination::Count;
use althing::coordination::advisor::{Advice, WorkAs};
use althing::coordination::article;
use althing::coordination::planner::Row;
use althing::coordination::regimes::Regime;

use super::answer::{self, duration, number, of_agents};
use super::{Report, regime_name, why};
use crate::error::CommandError;
use crate::table::{align_right, table};
use crate::text::listed;

impl Report<'_> {
    pub fn print(&self, has_details: bool) -> Result<(), CommandError> {
        let (mut out, problem) = (stdout(), self.problem);
        match &self.plan.recommendation {
            Ok(it) => writeln!(out, "{}", answer::sentences(problem, it).join("\n"))?,
            Err(infeasible) => writeln!(out, "No team can do this work; it is {infeasible}.")?,
        }
        for row in &self.plan.rows {
            if let Some(violation) = &row.violation {
                writeln!(out, "INVALID SCHEDULE: {}: {violation}", of_agents(row.point.agents))?;
            }
        }
        let (work, span) = problem.work_and_span();
        writeln!(
            out,
            "\n{} task{}, up to {}; total work {}, critical path {}: {}",
            problem.task_names.len(),
            if problem.task_names.len() == 1 { "" } else { "s" },
            of_agents(problem.workload().k_max),
            duration(problem, work),
            duration(problem, span),
            listed(&problem.critical_path())
        )?;
        problem.notes.iter().try_for_each(|note| writeln!(out, "{note}"))?;
        self.print_rows(&if has_details { self.plan.rows.iter().collect() } else { self.selection() })?;
        self.print_article()?;
        if !has_details {
            return Ok(writeln!(
                out,
                "\n--details shows more teams and every reason; --gantt FILE.svg draws the schedule."
            )?);
        }
        self.print_best()?;
        self.plan.recommendation.as_ref().map_or(Ok(()), |it| print_reasons(&it.advice))
    }

    /// The better regime of a few teams: those in the answer, the largest, and one for each doubling.
    fn selection(&self) -> Vec<&Row> {
        let mut teams = BTreeMap::<Count, &Row>::new();
        for row in &self.plan.rows {
            let best = teams.entry(row.point.agents).or_insert(row);
            *best = if row.point.overhead < best.point.overhead { row } else { best };
        }
        let named =
            self.plan.recommendation.iter().flat_map(|it| [it.advice.point.agents, it.smallest_near.agents]);
        let named: Vec<_> = named.chain(teams.keys().next_back().copied()).collect();
        let mut doublings = BTreeSet::new();
        teams.retain(|agents, _| doublings.insert(agents.get().ilog2()) || named.contains(agents));
        teams.into_values().collect()
    }

    fn print_rows(&self, rows: &[&Row]) -> Result<(), CommandError> {
        let mut table = table([
            "regime",
            "agents",
            "batch",
            "lower bound",
            "scheduled",
            "upper bound",
            "speed-up",
            "efficiency",
            "overhead",
            "",
        ]);
        let advised =
            self.plan.recommendation.as_ref().ok().map(|it| (it.advice.point.agents, it.advice.point.batch));
        for row in rows {
            let times = row.times.as_ref().map_or_else(
                |_| ["-"; 5].map(String::from),
                |it| {
                    let (speedup, efficiency) =
                        (format!("{:.2}", it.speedup), format!("{:.0}%", 100.0 * it.efficiency));
                    [number(it.lower), number(it.scheduled), number(it.upper), speedup, efficiency]
                },
            );
            let remarks = [
                (advised == Some((row.point.agents, row.point.batch))).then(|| "advised".into()),
                (row.regime != Regime::Serial && row.times.is_ok_and(|it| it.is_optimal))
                    .then(|| "optimal schedule".into()),
                self.reason(row),
            ];
            let remarks = remarks.into_iter().flatten().collect::<Vec<String>>().join(", ");
            let team =
                [regime_name(row.regime).into(), row.point.agents.to_string(), row.point.batch.to_string()];
            table.add_row(team.into_iter().chain(times).chain([number(row.point.overhead), remarks]));
        }
        align_right(&mut table, 1..9);
        Ok(writeln!(stdout(), "\n{}", table.trim_fmt())?)
    }

    fn print_best(&self) -> Result<(), CommandError> {
        let (mut out, (regime, point)) = (stdout(), self.plan.by_formula);
        let of = |regime, agents: Count, batch: Count, time| {
            let batches =
                if regime == Regime::Serial { String::new() } else { format!(", batches of {batch}") };
            format!("{}, {}{batches}: time {}", regime_name(regime), of_agents(agents), number(time))
        };
        let formula = of(regime, point.agents, point.batch, point.time);
        writeln!(out, "\nbest by formula: {formula}, if the work could be divided evenly")?;
        if let Some((row, time)) = self.fastest_row() {
            writeln!(out, "best scheduled:  {}", of(row.regime, row.point.agents, row.point.batch, time))?;
        }
        if self.is_valid() {
            let timed = self.plan.rows.iter().filter(|row| row.times.is_ok()).map(|row| row.point.agents);
            writeln!(
                out,
                "schedules verified: {}, all valid and within their bounds",
                timed.collect::<BTreeSet<_>>().len()
            )?;
        }
        Ok(())
    }

    fn print_article(&self) -> Result<(), CommandError> {
        let Some(rows) = &self.article else { return Ok(()) };
        let (mut out, agents) = (stdout(), of_agents(self.problem.workload().k_max));
        writeln!(out, "\nFor comparison, the article's own calculation for {agents}:")?;
        let mut table = table(["regime", "time", "overhead"]);
        for row in rows {
            table.add_row([
                regime_name(row.regime).to_owned(),
                format!("{:.1}", row.time),
                format!("{:.2}", row.overhead),
            ]);
        }
        align_right(&mut table, 1..3);
        writeln!(out, "{table}\nbest: {}", regime_name(article::best(rows)))?;
        Ok(())
    }
}

fn print_reasons(advice: &Advice) -> Result<(), CommandError> {
    let mut out = stdout();
    writeln!(out, "\nRejected:")?;
    for it in &advice.rejected {
        let way = match it.work_as {
            WorkAs::One => "one agent",
            WorkAs::Hierarchy => "a hierarchy",
            WorkAs::Market => "a market",
        };
        writeln!(out, "  {way}: {}", why(it))?;
    }
    writeln!(out, "Reasons (+ applies, - does not apply):")?;
    let lists = ["one agent", "a hierarchy", "a market", "consensus", "a team"];
    for (list, reasons) in lists.into_iter().zip(advice.reasons.chunks(4)) {
        writeln!(out, "  for {list}")?;
        for reason in reasons {
            writeln!(out, "    {} {reason}", if reason.holds() { '+' } else { '-' })?;
        }
    }
    Ok(())
}

//! Prints the outcome of a market as tables or as JSON.

use std::io::{Write, stdout};

use serde::Serialize;
use serde_json::json;

use super::clearing::Clearing;
use super::outcome::{Fate, MarketOutcome};
use super::{AuctionArgs, Cleared};
use crate::error::CommandError;
use crate::table::{align_right, table};
use crate::text::one_line;
use crate::text::print_json;

/// Prints on standard error which tasks cannot be placed, and why.
pub fn unplaced(outcome: &MarketOutcome) {
    for task in &outcome.tasks {
        if let Fate::Unallocated { reason } = &task.fate {
            eprintln!("althing: task `{}` cannot be placed: {}", one_line(&task.task), one_line(reason));
        }
    }
}

pub fn json(
    args: &AuctionArgs,
    outcome: &MarketOutcome,
    cleared: Option<&Cleared>,
) -> Result<(), CommandError> {
    #[derive(Serialize)]
    struct Line<'a, T> {
        kind: &'a str,
        #[serde(flatten)]
        of: &'a T,
    }
    for (number, task) in outcome.tasks.iter().enumerate() {
        let mut line = json!(Line { kind: "task", of: task });
        if let Some(price) = cleared.and_then(|it| it.clearing.prices[number]) {
            line["clearing_price"] = json!(price);
        }
        print_json(&line)?;
    }
    for agent in &outcome.agents {
        print_json(&json!(Line { kind: "agent", of: agent }))?;
    }
    let MarketOutcome { done, value, cost, paid, surplus, makespan, .. } = outcome;
    let mut market = json!({
        "kind": "market", "rule": args.rule.name(), "seed": args.seed, "tasks": outcome.tasks.len(), "done": done, "value": value,
        "cost": cost, "paid": paid, "surplus": surplus, "makespan": makespan,
    });
    if let Some(Cleared { clearing: it, contract_net }) = cleared {
        market["waves"] = json!(it.waves);
        market["proved"] = json!(it.unproven.is_none());
        (market["gain"], market["sequential_gain"]) = (json!(it.gain), json!(it.sequential));
        market["sequential_efficiency"] = json!(efficiency(it));
        market["contract_net_surplus"] = json!(contract_net.surplus);
    }
    print_json(&market)?;
    Ok(())
}

/// The gain from selling tasks one at a time, as a fraction of the highest possible gain.
fn efficiency(clearing: &Clearing) -> Option<f64> {
    (clearing.gain > 0).then(|| clearing.sequential as f64 / clearing.gain as f64)
}

pub fn tables(outcome: &MarketOutcome, cleared: Option<&Cleared>) -> Result<(), CommandError> {
    let mut out = stdout();
    let mut tasks = table([
        "task",
        "agent",
        if cleared.is_some() { "wave" } else { "round" },
        "bids",
        "cost",
        "price",
        "value",
        "surplus",
        "start",
        "end",
    ]);
    for task in &outcome.tasks {
        let (name, value) = (one_line(&task.task), task.value.to_string());
        tasks.add_row(match &task.fate {
            Fate::Done { agent, round, bids, cost, price, surplus, start, end, epoch: _ } => vec![
                name,
                one_line(agent),
                round.to_string(),
                bids.to_string(),
                cost.to_string(),
                price.to_string(),
                value,
                surplus.to_string(),
                start.to_string(),
                end.to_string(),
            ],
            Fate::Unallocated { reason } => {
                let dash = || String::from("-");
                let none = [dash(), dash(), dash(), dash(), value, dash(), dash(), dash()];
                [name, one_line(&format!("nobody: {reason}"))].into_iter().chain(none).collect()
            }
        });
    }
    align_right(&mut tasks, 2..10);
    let mut agents = table(["agent", "tasks", "busy", "utilisation", "cost", "paid", "profit"]);
    for it in &outcome.agents {
        agents.add_row([
            one_line(&it.agent),
            it.tasks.to_string(),
            it.busy.to_string(),
            format!("{:.0}%", 100.0 * it.utilisation),
            it.cost.to_string(),
            it.paid.to_string(),
            it.profit.to_string(),
        ]);
    }
    align_right(&mut agents, 1..7);
    let MarketOutcome { done, value, cost, paid, surplus, makespan, .. } = outcome;
    writeln!(out, "{tasks}\n\n{agents}\n")?;
    let all = outcome.tasks.len();
    writeln!(
        out,
        "{done} of {all} tasks done by time {makespan}: value {value}, cost {cost}, surplus {surplus}; paid {paid}"
    )?;
    if let Some(cleared) = cleared {
        print_clearing(&mut out, cleared)?;
    }
    Ok(())
}

fn print_clearing(out: &mut impl Write, cleared: &Cleared) -> Result<(), CommandError> {
    let Cleared { clearing: it, contract_net } = cleared;
    let Clearing { waves, gain, sequential, .. } = it;
    let verdict = match it.unproven {
        None => "each proved optimal".to_owned(),
        Some((wave, unproven)) => format!("wave {wave} is NOT proved optimal: {unproven}"),
    };
    let waves = if *waves == 1 { "1 wave".to_owned() } else { format!("{waves} waves") };
    writeln!(out, "{waves}, {verdict}; total gain (reserves minus costs): {gain}")?;
    let part = efficiency(it).map_or_else(String::new, |part| format!(", {:.1}% of that", 100.0 * part));
    writeln!(out, "selling the same tasks one at a time would gain {sequential}{part}")?;
    let MarketOutcome { done, surplus, makespan, paid, .. } = contract_net;
    writeln!(
        out,
        "for comparison, --rule first: {done} tasks done by time {makespan}, surplus {surplus}, paid {paid}"
    )?;
    Ok(())
}

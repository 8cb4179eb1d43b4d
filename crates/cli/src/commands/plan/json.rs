//! Prints a plan as lines of JSON.

use althing::coordination::Count;
use althing::coordination::advisor::{Pattern, Rejected, Why, WorkAs};
use althing::coordination::article;
use althing::coordination::criteria::Reason;
use althing::coordination::planner::{Bottleneck, Recommendation, Row};
use serde_json::{Value, json};

use super::answer::sampling_warning;
use super::{Report, regime_name, why};
use crate::error::CommandError;
use crate::text::print_json;

impl Report<'_> {
    pub fn print_json(&self) -> Result<(), CommandError> {
        let (workload, (work, span)) = (self.problem.workload(), self.problem.work_and_span());
        let problem = json!({
            "kind": "problem", "tasks": workload.job.tasks().get(), "agents": workload.k_max.get(),
            "work": work, "span": span, "parallelism": workload.job.load().parallelism(),
            "critical_path": self.problem.critical_path(), "price": workload.sync.price.get(),
            "unit": self.problem.unit, "notes": self.problem.notes,
        });
        print_json(&problem)?;
        for row in &self.plan.rows {
            print_json(&json_of(row, self.reason(row)))?;
        }
        let (regime, point) = self.plan.by_formula;
        let formula = json!({
            "regime": regime_name(regime), "agents": point.agents.get(), "batch": point.batch.get(), "time": point.time,
        });
        let schedule = self.fastest_row().map(|(row, time)| {
            let (agents, batch) = (row.point.agents.get(), row.point.batch.get());
            json!({"regime": regime_name(row.regime), "agents": agents, "batch": batch, "time": time})
        });
        print_json(&json!({"kind": "best", "by_formula": formula, "by_schedule": schedule}))?;
        for row in self.article.iter().flatten() {
            let best = self.article.as_ref().map(article::best) == Some(row.regime);
            let line = json!({
                "kind": "article", "regime": regime_name(row.regime), "time": row.time, "overhead": row.overhead, "best": best,
            });
            print_json(&line)?;
        }
        print_json(&self.json_of_advice())?;
        Ok(())
    }

    fn json_of_advice(&self) -> Value {
        let recommendation = match &self.plan.recommendation {
            Ok(recommendation) => recommendation,
            Err(infeasible) => return json!({"kind": "advice", "infeasible": infeasible.to_string()}),
        };
        let Recommendation { advice, smallest_near, .. } = recommendation;
        let reason = |it: &Reason| {
            let (criterion, text) = (format!("{:?}", it.criterion), it.to_string());
            json!({"criterion": criterion, "holds": it.holds(), "left": it.left, "right": it.right, "text": text})
        };
        let rejected = |it: &Rejected| {
            let costs = match it.why {
                Why::Costs(costs) | Why::NoGain(costs) => Some(costs),
                Why::NeedsTeam | Why::NoTeam | Why::NoAuction => None,
            };
            json!({"work_as": work_as_name(it.work_as), "why": why(it), "costs": costs})
        };
        json!({
            "kind": "advice", "decide": pattern_name(advice.decide), "work_as": work_as_name(advice.work_as),
            "agents": advice.point.agents.get(), "batch": advice.point.batch.get(), "fan_out": advice.fan_out,
            "replicas": advice.replicas.map(Count::get), "sync_every": advice.sync_every,
            "checkpoint_every": advice.checkpoint_every, "predicted": advice.predicted,
            "rejected": advice.rejected.iter().map(rejected).collect::<Vec<_>>(),
            "reasons": advice.reasons.iter().map(reason).collect::<Vec<_>>(),
            "lower_bound": recommendation.lower_bound, "bottleneck": bottleneck_name(recommendation.bottleneck),
            "smallest_near": {
                "agents": smallest_near.agents.get(), "batch": smallest_near.batch.get(), "time": smallest_near.time,
            },
            "exhaustive": recommendation.is_exhaustive, "schedule": self.json_of_schedule(recommendation),
            "warnings": Vec::from_iter(sampling_warning(recommendation)),
        })
    }

    fn json_of_schedule(&self, recommendation: &Recommendation) -> Vec<Value> {
        let time = |ticks| self.problem.planner.time(ticks);
        let tasks = self.problem.task_names.iter().zip(&recommendation.schedule.placements);
        tasks
            .map(|(task, it)| json!({"task": task, "agent": it.agent + 1, "start": time(it.start), "finish": time(it.finish)}))
            .collect()
    }
}

fn json_of(row: &Row, reason: Option<String>) -> Value {
    let (point, times) = (&row.point, row.times.as_ref().ok());
    json!({
        "kind": "row", "regime": regime_name(row.regime), "agents": point.agents.get(), "batch": point.batch.get(),
        "lower": times.map(|it| it.lower), "optimum": times.filter(|it| it.is_optimal).map(|it| it.scheduled),
        "simulated": times.map(|it| it.scheduled), "upper": times.map(|it| it.upper),
        "speedup": times.map(|it| it.speedup), "efficiency": times.map(|it| it.efficiency),
        "overhead": point.overhead, "reason": reason,
        "violation": row.violation,
    })
}

const fn bottleneck_name(bottleneck: Bottleneck) -> &'static str {
    match bottleneck {
        Bottleneck::CriticalPath => "critical_path",
        Bottleneck::Coordination => "coordination",
        Bottleneck::Delays => "delays",
        Bottleneck::Margin => "margin",
        _ => "agents",
    }
}

const fn pattern_name(pattern: Pattern) -> &'static str {
    match pattern {
        Pattern::Single => "single",
        Pattern::Hierarchical => "hierarchical",
        Pattern::Market => "market",
        Pattern::Consensus => "consensus",
    }
}

const fn work_as_name(work_as: WorkAs) -> &'static str {
    match work_as {
        WorkAs::One => "one",
        WorkAs::Hierarchy => "hierarchy",
        WorkAs::Market => "market",
    }
}

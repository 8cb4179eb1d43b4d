//! Puts the advice into a few sentences.

use althing::coordination::Count;
use althing::coordination::advisor::{Advice, Pattern, WorkAs};
use althing::coordination::planner::{Bottleneck, NEAR, Recommendation};

use super::problem::PlanProblem;
use crate::text::{figure, listed, one_line, quoted};

/// How many agents, how long, what limits that, the smallest team that is nearly as fast, and how to work.
pub fn sentences(problem: &PlanProblem, it: &Recommendation) -> Vec<String> {
    let (advice, time) = (&it.advice, |time| duration(problem, time));
    let parts =
        [(advice.point.overhead, "syncs and rework"), (advice.predicted - advice.point.time, "the vote")];
    let parts = parts
        .iter()
        .filter(|(part, _)| *part > 0.0)
        .map(|(part, what)| format!("{} for {what}", time(*part)));
    let parts = parts.collect::<Vec<_>>().join(" and ");
    let including = if parts.is_empty() { parts } else { format!(", including {parts}") };
    let (agents, predicted) = (of_agents(advice.point.agents), time(advice.predicted));
    // A column of predecessors that was not recognised makes the time too short, so the assumption stands next to it.
    let is_independent = problem.graph().edges() == 0 && problem.task_names.len() > 1;
    let assumption = if is_independent { " This assumes that all tasks are independent." } else { "" };
    let first = format!("Use {agents}. A verified schedule takes {predicted}{including}.{assumption}");
    let (near, percent) = (it.smallest_near, 100.0 * NEAR);
    let near = if near.agents < advice.point.agents {
        let vote = advice.predicted - advice.point.time;
        format!(
            "The smallest team within {percent}% of that has {}, and takes {}.",
            of_agents(near.agents),
            time(near.time + vote)
        )
    } else {
        format!("No smaller team is within {percent}% of that.")
    };
    let near = (advice.point.agents > Count::ONE).then_some(near);
    [Some(first), Some(bottleneck(problem, it)), near, sampling_warning(it), organisation(problem, advice)]
        .into_iter()
        .flatten()
        .collect()
}

pub fn sampling_warning(recommendation: &Recommendation) -> Option<String> {
    let text = "Not every team size was tried, so another may be slightly better.";
    (!recommendation.is_exhaustive).then(|| text.into())
}

fn bottleneck(problem: &PlanProblem, it: &Recommendation) -> String {
    let span = duration(problem, problem.work_and_span().1);
    let available = problem.workload().k_max.min(problem.workload().sync.known());
    let has_delays = problem.graph().delays() > 0;
    let has_overhead = problem.workload().sync.price.get() > 0.0;
    match it.bottleneck {
        Bottleneck::CriticalPath => {
            let path = match &problem.critical_path()[..] {
                path @ [first, _, _, _, _, .., last] => {
                    format!("{} tasks from {} to {}", path.len(), quoted(first), quoted(last))
                }
                path => listed(path),
            };
            format!("The limit is the critical path, so more agents cannot help: {path}.")
        }
        Bottleneck::Coordination => {
            "The limit is coordination: more agents lose more to syncs and rework than they gain.".into()
        }
        Bottleneck::Delays => format!(
            "The limit is the time that results take to reach other agents. The critical path alone takes {span}."
        ),
        Bottleneck::Margin => "The limit is your margin: a team is faster, but not by enough.".into(),
        _ if has_delays && problem.agent_names.is_empty() => format!(
            "The limit is the number of agents, at most {available}. Results take time to reach other agents, \
             so even a large team may need longer than the critical path, which takes {span}."
        ),
        _ if has_delays => "The limit is the listed agents (their number, speeds and capabilities), \
             or the time that results take to reach other agents."
            .into(),
        _ if problem.agent_names.is_empty() && has_overhead => format!(
            "The limit is the number of agents, at most {available}. Syncs and rework take time, so even a large \
             team needs longer than the critical path, which takes {span}."
        ),
        _ if problem.agent_names.is_empty() => {
            format!(
                "The limit is the number of agents, at most {available}. With enough of them, the critical path takes {span}."
            )
        }
        _ => "The limit is the listed agents: their number, speeds and capabilities.".into(),
    }
}

/// How the agents work together. `None` if one agent just does the work.
fn organisation(problem: &PlanProblem, advice: &Advice) -> Option<String> {
    let (is_team, time) = (advice.work_as != WorkAs::One, |time| duration(problem, time));
    let assigns = match advice.work_as {
        WorkAs::One => None,
        WorkAs::Hierarchy => Some("work as a hierarchy, in which an orchestrator assigns the tasks".into()),
        WorkAs::Market => Some("work as a market, in which bids decide who does each task and are expected to save more than they cost".into()),
    };
    let batch = match advice.point.batch.get() {
        1 => "sync after each task".into(),
        batch => format!("sync after every {batch} tasks"),
    };
    let parts: [Option<String>; 6] = [
        assigns,
        advice
            .fan_out
            .filter(|it| advice.point.agents.get() > it + 1)
            .map(|it| format!("each agent leads at most {it} others")),
        (is_team && advice.point.overhead > 0.0).then_some(batch),
        advice
            .replicas
            .filter(|_| advice.decide == Pattern::Consensus)
            .map(|it| format!("decide by a majority vote of {it} agents")),
        advice.sync_every.map(|it| format!("sync shared resources every {}", time(it))),
        advice.checkpoint_every.map(|it| format!("save a checkpoint every {}", time(it))),
    ];
    let said = parts.into_iter().flatten().collect::<Vec<_>>().join("; ");
    let (first, rest) = said.split_at_checked(1)?;
    Some(format!("{}{rest}.", first.to_uppercase()))
}

/// A time with its unit, if that is known.
pub fn duration(problem: &PlanProblem, time: f64) -> String {
    let unit = problem.unit.as_deref().map(|unit| format!(" {}", one_line(unit)));
    number(time) + &unit.unwrap_or_default()
}

/// Four significant digits, but all digits of a number up to a trillion.
pub fn number(time: f64) -> String {
    if (1e3..1e12).contains(&time) { format!("{time:.0}") } else { figure(time, 4) }
}

pub fn of_agents(count: Count) -> String {
    if count == Count::ONE { "1 agent".into() } else { format!("{count} agents") }
}

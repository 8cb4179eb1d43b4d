use althing_table::text::{escaped, shortened};
use anyhow::Result;
use axum::http::Method;
use clap::Args;

use super::{print, print_json};
use crate::client::Client;
use crate::wire::{Experience, Experiences};

const EXPLANATION: &str = "\
COST, SUCCESS and SECONDS are what the server expects of the next attempt. SPENT is the sum of the costs that the agent has
reported, and the server trusts these reports. Until an agent reports a cost, its bid counts as its cost.
For Claude Code, Codex and Gemini CLI, `work` reports tokens: input and output, without input that came from a cache.";

const NOTHING: &str = "Nothing was learnt yet. The server learns from tasks that have a kind, a bid for a kind or a \
                       reported cost, and from all tasks with `serve --award expected-cost`.";

/// Shows what was learnt.
#[derive(Args)]
#[command(after_help = EXPLANATION)]
pub(crate) struct Agents {
    /// Print JSON, with a line for each agent and kind
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: Client,
}

impl Agents {
    pub(crate) async fn run(&self) -> Result<()> {
        show(&self.client, self.json).await
    }
}

pub(super) async fn show(client: &Client, as_json: bool) -> Result<()> {
    let mut page: Experiences = client.call(Method::GET, "/v1/agents", None).await?;
    if !as_json {
        let heading = ["AGENT", "KIND", "DONE", "FAILED", "SPENT", "BID", "COST", "SUCCESS", "SECONDS"];
        print(&if page.agents.is_empty() { NOTHING.into() } else { row(heading.map(String::from)) })?;
    }
    while let Some(next) = page.next {
        for known in &page.agents {
            if as_json { print_json(known) } else { print(&line(known)) }?;
        }
        page = client.call(Method::GET, &format!("/v1/agents?after={next}"), None).await?;
    }
    Ok(())
}

fn line(Experience { agent, kind, done, failed, spent, bid, expected, .. }: &Experience) -> String {
    row([
        escaped(&shortened(agent, 24)).to_string(),
        escaped(kind).to_string(),
        done.to_string(),
        failed.to_string(),
        spent.to_string(),
        bid.cost.unwrap_or(0).to_string(),
        format!("{:.1}", expected.cost),
        format!("{:.0} %", 100.0 * expected.success),
        expected.seconds.map_or("-".into(), |seconds| format!("{seconds:.1}")),
    ])
}

fn row([agent, kind, numbers @ ..]: [String; 9]) -> String {
    format!("{agent:<24}  {kind:<12}{}", numbers.map(|number| format!(" {number:>7}")).concat())
}

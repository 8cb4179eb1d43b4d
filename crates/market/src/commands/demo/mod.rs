//! `althing-market demo`: a scripted team on a temporary server, and the report on its run.

mod agent;
mod processes;
mod script;

use std::process::ExitCode;
use std::time::Duration;

use althing_host::told_to_stop;
use anyhow::{Context, Result, ensure};
use axum::http::Method;
use clap::Args;
use tokio::time::sleep;

use super::report::describe;
use super::{INTERRUPTED, agents, print};
use crate::client::Client;
use crate::json::State;
use crate::wire::TaskView;
use processes::Processes;
use script::{CODERS, GOAL, LEADER, LEADERS_TASK, SUCCESSOR};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs the demo.
#[derive(Args)]
pub(crate) struct Demo {
    /// Keep the server running until Ctrl-C, to look at the run in a browser
    #[arg(long)]
    keep: bool,
    /// Be this scripted agent
    #[arg(long, hide = true, requires = "server")]
    agent: Option<String>,
    /// The URL of the agent's server
    #[arg(long, hide = true, requires = "agent")]
    server: Option<String>,
}

impl Demo {
    pub(crate) async fn run(self) -> Result<ExitCode> {
        if let Some((name, url)) = self.agent.zip(self.server) {
            let member = [LEADER, SUCCESSOR].into_iter().chain(CODERS).find(|member| member.name == name);
            let member = member.with_context(|| format!("the demo has no agent `{name}`"))?;
            return agent::run(&member, &Client::at(&url)?).await.map(|()| ExitCode::SUCCESS);
        }
        let (mut processes, mut is_finished) = (Processes::new()?, false);
        let demo = async {
            let url = processes.start_server().await?;
            play(&mut processes, &url).await?;
            is_finished = true;
            if self.keep {
                print(&format!(
                    "\nSee the run at {url}/ in a browser. Ctrl-C stops the server and removes its data."
                ))?;
                std::future::pending::<()>().await;
            }
            anyhow::Ok(())
        };
        let outcome = tokio::select! {
            biased;
            signal = told_to_stop() => signal.map_err(Into::into),
            outcome = demo => outcome,
        };
        outcome.and(processes.clean_up().await)?;
        Ok(if is_finished { ExitCode::SUCCESS } else { INTERRUPTED.into() })
    }
}

async fn play(processes: &mut Processes, url: &str) -> Result<()> {
    let client = Client::at(url)?;
    let coders =
        CODERS.map(|coder| format!("{} (bids {}, costs {})", coder.name, coder.bid, coder.cost)).join(", ");
    print(&format!(
        "The agents are scripted: they sleep instead of working. The server at {url} and their processes are real.\n\
         {} leads. The coders are {coders}.\n",
        LEADER.name
    ))?;
    CODERS.iter().chain([&LEADER]).try_for_each(|member| processes.start_agent(member.name, url))?;
    client.call::<serde_json::Value>(Method::POST, "/v1/tasks", Some(&script::goal())).await?;

    wait_for(processes, &client, GOAL, |goal| !goal.subtasks.is_empty()).await?;
    wait_for(processes, &client, LEADERS_TASK, |task| task.summary.state == State::InProgress).await?;
    processes.kill_agents(|name| name == LEADER.name).await?;
    print(&format!(
        "  {} begins a subtask and is killed. The coders go on, and {} takes over when the lease expires",
        LEADER.name, SUCCESSOR.name
    ))?;
    processes.start_agent(SUCCESSOR.name, url)?;
    wait_for(processes, &client, GOAL, |goal| goal.summary.state == State::Done).await?;

    sleep(POLL_INTERVAL).await; // Lets the successor print its last line.
    processes.kill_agents(|_| true).await?;
    print("\n$ althing-market agents")?;
    agents::show(&client, false).await?;
    let report = client.call(Method::GET, "/v1/report", None).await?;
    print(&format!("\n$ althing-market report\n{}", describe(&report)))?;
    Ok(print(
        "\nThese times were measured, but the agents and their plan are scripted. A plan with longer chains gains less.",
    )?)
}

async fn wait_for(
    processes: &mut Processes,
    client: &Client,
    number: u64,
    is_so: impl Fn(&TaskView) -> bool,
) -> Result<()> {
    loop {
        processes.check()?;
        let task: TaskView = client.call(Method::GET, &format!("/v1/tasks/{number}"), None).await?;
        if is_so(&task) {
            return Ok(());
        }
        let state = task.summary.state;
        ensure!(!state.has_ended(), "task {number} has ended early: it is {}", state.name());
        sleep(POLL_INTERVAL).await;
    }
}

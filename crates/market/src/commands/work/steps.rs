//! `althing-market worktree` and `althing-market merge`: the git steps of `work`, for an agent that got its task itself.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use althing::task_market::worker::Ending;
use althing_guard::children;
use althing_table::text::{escaped, escaped_lines};
use anyhow::{Context, Result, ensure};
use axum::http::{Method, StatusCode};
use clap::Args;
use serde_json::json;
use tokio::sync::watch;

use super::attempt::{Attempt, Displaced, Failed};
use super::cache::Cache;
use super::check::{Commands, DEFAULT_TIME_LIMIT};
use super::git::{DEFAULT_BRANCH, Holder, Repository};
use super::job::MERGED_TASK_VARIABLE;
use super::lease::{self, Lease, Permit, Stopped};
use super::link::{Link, is_refused};
use super::merge::Integration;
use super::streams::Output;
use super::{INTERRUPTED, bids, own_tokens, stop_on_signal, warn};
use crate::client::Client;
use crate::commands::print;

const RECIPE: &str = r#"For an agent called ada that got task 7 with token 1, in the repository:
  cd "$(althing-market worktree 7 1 --name ada)"
  ... change files, and commit them or not ...
  althing-market merge 7 1 --name ada --check 'cargo test' --result 'Fixed the parser'

`merge` takes the place of `deliver_result`. Exit code 0 means that the task is done and merged. Exit code 1 means that this call
has merged nothing, and that this name and token don't hold the task: after a conflict or a failed check, the next attempt sees the
output. Either way, their worktree is removed. If `merge` is interrupted, run it again: it finishes the merge, or says that the task is done."#;

/// Creates a worktree for a task.
#[derive(Args)]
#[command(after_help = RECIPE)]
pub(crate) struct Prepare {
    #[command(flatten)]
    holding: Holding,
}

/// Merges, checks and delivers a task.
#[derive(Args)]
#[command(after_help = RECIPE)]
pub(crate) struct Finish {
    /// A shell command that must succeed on the merge before it is accepted, such as 'cargo test'
    #[arg(long, value_name = "COMMAND")]
    check: Option<String>,
    /// The task's result: a text, or JSON
    #[arg(
        long,
        default_value = "",
        hide_default_value = true,
        allow_hyphen_values = true,
        value_name = "TEXT"
    )]
    result: String,
    /// What the attempt has cost, in the unit of your bids
    #[arg(long, value_parser = bids::parse_cost, value_name = "NUMBER")]
    cost: Option<u64>,
    #[command(flatten)]
    holding: Holding,
}

#[derive(Args)]
struct Holding {
    /// The number of the task
    task: u64,
    /// The token that came with the task
    #[arg(value_name = "TASK_TOKEN")]
    task_token: u64,
    /// The name under which you got the task [default: that of --token]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// A shell command that prepares each new worktree, such as 'cp "$ALTHING_CHECKOUT/.env" . && npm ci'
    #[arg(long, value_name = "COMMAND")]
    setup: Option<String>,
    /// How long each run of --setup or --check may take
    #[arg(long, default_value = DEFAULT_TIME_LIMIT, value_parser = humantime::parse_duration, value_name = "TIME")]
    check_time_limit: Duration,
    /// The integration branch. If it doesn't exist, it starts at HEAD
    #[arg(long, default_value = DEFAULT_BRANCH, value_name = "NAME")]
    branch: String,
    #[command(flatten)]
    client: Client,
}

impl Prepare {
    pub(crate) async fn run(self) -> Result<()> {
        children::adopt_orphans()?;
        let (link, holder, integration) = self.holding.open(None, &stop_on_signal()).await?;
        let repository = &integration.repository;
        let attempt = Attempt::new(renew(&link, &holder).await?);
        let prepare = async |permit: &Permit| {
            permit.during(repository.tidy(&link)).await?;
            let cache = Cache::take(repository, "agent")?;
            let Some(worktree) = permit.during(repository.find(&holder)).await? else {
                repository.advise().await;
                return integration.begin(&attempt, &cache, permit).await;
            };
            if !worktree.is_intact() {
                worktree.repair().await?;
                warn(format_args!(
                    "the worktree had vanished, and is restored with what you had committed or staged. Make your other \
                     changes again, and repeat any setup"
                ));
            }
            Ok(worktree)
        };
        Ok(print(&attempt.lease.hold(prepare).await?.directory()?.to_string_lossy())?)
    }
}

impl Finish {
    pub(crate) async fn run(self) -> Result<ExitCode> {
        children::adopt_orphans()?;
        let directory = env::current_dir();
        let (link, holder, mut integration) = self.holding.open(self.check, &stop_on_signal()).await?;
        let worktree = integration.repository.find(&holder).await?;
        worktree.iter().for_each(|worktree| integration.repository.resume(worktree));
        let code = match renew(&link, &holder).await {
            Err(error) if is_refused(&error, StatusCode::CONFLICT) => {
                eprintln!("althing-market: {}", escaped(&error.to_string()));
                if let Some(mut worktree) = worktree {
                    integration.repository.rescue(&mut worktree).await?;
                }
                ExitCode::FAILURE
            }
            lease => {
                let attempt = Attempt::new(lease?);
                attempt.cost.set(self.cost);
                let mut worktree =
                    worktree.context("this attempt has no worktree: run `althing-market worktree` first, with the same --branch")?;
                let mut output = Output::default();
                output.push(own_tokens::masked(&self.result).as_bytes());
                let deliver = async {
                    let snapshot = attempt
                        .lease
                        .hold(async |_: &Permit| integration.save(&attempt, &mut worktree).await)
                        .await?;
                    integration.deliver(&attempt, &mut worktree, &snapshot, &mut output).await
                };
                conclude(&attempt, deliver.await).await?
            }
        };
        integration.repository.watch(&link).await;
        if let Err(error) = integration.repository.tidy(&link).await {
            warn(format_args!("{error:#}"));
        }

        // The caller's shell is still in that directory, where its next commands would fail.
        if directory.is_ok_and(|directory| !directory.exists()) {
            let checkout = integration.repository.checkout().map(|top| escaped(&top.to_string_lossy()));
            eprintln!(
                "althing-market: your current directory was in the task's worktree, which is now deleted. Go back to {}",
                checkout.as_deref().unwrap_or("the repository")
            );
        }

        if code == ExitCode::FAILURE {
            for name in integration.repository.unmerged(&holder).await?.lines() {
                eprintln!("althing-market: your changes were not merged. They are kept in {name}");
            }
        }
        Ok(code)
    }
}

impl Holding {
    async fn open(
        self,
        check: Option<String>,
        stop: &watch::Sender<bool>,
    ) -> Result<(Link, Holder, Integration)> {
        let Self { task, task_token: token, name, setup, check_time_limit: time_limit, branch, client } =
            self;
        ensure!(
            env::var(MERGED_TASK_VARIABLE) != Ok(task.to_string()),
            "`work --worktree` has started you in the worktree of task {task}, and merges it when you exit. Change the files there, and print your result"
        );
        ensure!(
            name.is_some() || client.token().is_some(),
            "--name is missing: use the name under which you got the task"
        );
        let holder = Holder { task, token, agent: name.clone() };
        own_tokens::remember(&client);
        let link = Link { client, name, stopping: stop.subscribe() };
        let commands = Commands { setup, check, time_limit };
        let integration = Integration::new(Repository::open(&branch).await?, commands, &link).await?;
        Ok((link, holder, integration))
    }
}

/// Makes sure that the task belongs to the agent. If there is no server, that is an error, and not a reason to wait.
async fn renew<'a>(link: &'a Link, &Holder { task, token, .. }: &Holder) -> Result<Lease<'a>> {
    link.client.find_server().await?;
    let (path, body) = (format!("/v1/tasks/{task}/renew"), link.sign(json!({ "token": token }))?);
    let length = lease::length(&link.client.call_raw(Method::POST, &path, body).await?)?;
    Ok(Lease { link, task, token, length, limit: None })
}

/// Gives the task back if the attempt is over. After other errors the agent keeps it, and can run the command again.
async fn conclude(attempt: &Attempt<'_>, outcome: Result<()>) -> Result<ExitCode> {
    let Err(error) = outcome else { return Ok(ExitCode::SUCCESS) };
    let is_over = error.is::<Failed>() || error.is::<Displaced>();
    if attempt.lease.link.is_stopping() && !is_over {
        return Ok(INTERRUPTED.into());
    }
    if !is_over && !matches!(error.downcast_ref(), Some(Stopped(Ending::Lost | Ending::TooLong))) {
        return Err(error);
    }
    eprint!("{}", escaped_lines(&attempt.tails.borrow().stdout));
    attempt.give_back(error).await?;
    Ok(ExitCode::FAILURE)
}

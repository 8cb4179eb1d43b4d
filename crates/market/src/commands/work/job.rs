//! What `work` does with a task: it runs the program, and then delivers, merges or splits.

use althing_guard::now;
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, bail};
use serde_json::value::RawValue;
use tempfile::NamedTempFile;
use tracing::info;

use super::attempt::{Attempt, Failed, Later, Verdict};
use super::cache::Cache;
use super::clients::CodingClient;
use super::git::{Snapshot, Worktree};
use super::lease::{Lease, Permit};
use super::link::Link;
use super::merge::Integration;
use super::program::{self, Ended, Program};
use super::streams::Output;
use super::task::{Task, with_next};
use super::{bids, next, subtasks, warn};

/// The exit code with which a program says "later": `EX_TEMPFAIL` of `sysexits.h`.
const LATER: i32 = 75;
/// Tells the commands `worktree` and `merge` which task `work` merges itself.
pub(super) const MERGED_TASK_VARIABLE: &str = "ALTHING_WORKTREE_TASK";

pub(super) struct Job {
    pub(super) program: Vec<String>,
    /// The coding client that the program is, or wraps.
    pub(super) client: Option<&'static CodingClient>,
    /// `Some` with `--worktree`.
    pub(super) integration: Option<Integration>,
}

/// What a program that succeeds has left.
struct Success {
    output: Output,
    /// Its subtasks.
    tasks: Vec<Box<RawValue>>,
}

impl Job {
    /// Makes an attempt at a task, and tells the server its outcome. An error means that the agent cannot go on.
    pub(super) async fn run(&self, link: &Link, task: Task) -> Result<Verdict> {
        info!("begins task {}", task.number);
        let attempt = attempt(link, &task);
        let verdict = match self.complete(&attempt, &task).await {
            Ok(()) => Ok(Verdict::Success),
            Err(error) => attempt.give_back(error).await,
        };
        if verdict.is_ok() {
            self.watch(link).await;
        }
        self.tidy(link).await;
        verdict
    }

    /// Takes commits that the user has removed off the integration branch, or warns of them.
    pub(super) async fn watch(&self, link: &Link) {
        if let Some(integration) = &self.integration {
            integration.repository.watch(link).await;
        }
    }

    /// Brings the integration branch up to date, and removes the worktrees of attempts that have ended.
    pub(super) async fn tidy(&self, link: &Link) {
        if let Some(integration) = &self.integration
            && let Err(error) = integration.repository.tidy(link).await
        {
            warn(format_args!("{error:#}"));
        }
    }

    async fn complete(&self, attempt: &Attempt<'_>, task: &Task) -> Result<()> {
        let (Success { mut output, tasks }, worktree) =
            attempt.lease.hold(async |permit: &Permit| self.execute(attempt, task, permit).await).await?;
        match self.integration.as_ref().zip(worktree) {
            None if tasks.is_empty() => attempt.deliver(&mut output, None).await,
            None => attempt.split(&tasks, "", &mut output).await,
            Some((integration, (mut worktree, snapshot))) if tasks.is_empty() => {
                integration.deliver(attempt, &mut worktree, &snapshot, &mut output).await
            }
            Some((integration, (_, snapshot))) => {
                let remark = integration.set_aside(attempt, snapshot).await?;
                attempt.split(&tasks, &remark, &mut output).await
            }
        }
    }

    /// Runs the program. It is an error unless the program succeeds.
    async fn execute(
        &self,
        attempt: &Attempt<'_>,
        task: &Task,
        permit: &Permit,
    ) -> Result<(Success, Option<(Worktree, Snapshot)>)> {
        let link = attempt.lease.link;
        let input = permit.during(task.input(link)).await?;
        let mut program = Program::new(&self.program)?;
        let Some(integration) = &self.integration else {
            self.find_script(None)?;
            return Ok((
                self.run_program(program, Path::new("."), task, &input, attempt, permit).await?,
                None,
            ));
        };
        let cache = Cache::take(&integration.repository, "agent")?;
        let mut worktree = integration.begin(attempt, &cache, permit).await?;
        worktree.enter(program.0.env(MERGED_TASK_VARIABLE, task.number.to_string()))?;
        cache.enter(&mut program.0);
        self.find_script(Some(&worktree))?;
        let output = self.run_program(program, &worktree.directory()?, task, &input, attempt, permit).await;
        let snapshot = integration.save(attempt, &mut worktree).await;
        match &snapshot {
            Ok(_) => worktree.set_holder(None)?,
            Err(error) if output.is_err() => drop(attempt.whereabouts.replace(format!("; {error:#}"))),
            Err(_) => {}
        }
        Ok((output?, Some((worktree, snapshot?))))
    }

    /// Runs the program, whose working directory is `directory`, and reads the files in which it reports.
    async fn run_program(
        &self,
        mut program: Program,
        directory: &Path,
        task: &Task,
        input: &str,
        attempt: &Attempt<'_>,
        permit: &Permit,
    ) -> Result<Success> {
        let split_file = subtasks::file(self.client.map(|_| directory))
            .inspect_err(|error| warn(format_args!("the program cannot split its task: {error}")))
            .ok();
        let cost_file = NamedTempFile::with_prefix("althing-cost-")
            .map(NamedTempFile::into_temp_path)
            .inspect_err(|error| warn(format_args!("the program cannot report a cost: {error}")))
            .ok();
        for (variable, file) in [(subtasks::VARIABLE, &split_file), (bids::VARIABLE, &cost_file)] {
            match file {
                Some(file) => program.0.env(variable, file),
                None => program.0.env_remove(variable),
            };
        }
        let input = with_next(input, &next::advice(task, self.integration.as_ref(), split_file.as_deref()))?;
        let ended = program.run(&input, Output::default(), permit, Duration::MAX).await?;
        attempt.tails.replace(ended.tails.clone());
        match cost_file.map_or(Ok(None), |file| bids::read_cost(&file)) {
            Ok(cost) => attempt.cost.set(cost.or_else(|| self.client?.tokens(&ended))),
            Err(why) => warn(format_args!("cannot read the cost in ${}: {why}", bids::VARIABLE)),
        }
        self.ensure_success(&ended)?;
        let tasks = split_file
            .map_or(Ok(Vec::new()), |file| subtasks::read(&file))
            .map_err(|why| Failed(format!("cannot read the subtasks in ${}: {why}", subtasks::VARIABLE)))?;
        Ok(Success { output: ended.output, tasks })
    }

    fn ensure_success(&self, ended: &Ended) -> Result<()> {
        let code = ended.code()?;
        if code == 0 {
            return Ok(());
        }
        let error = self.client.and_then(|client| client.error(ended));
        if let Some(later) =
            self.client.zip(error.as_ref()).and_then(|(client, error)| client.usage_limit(error))
        {
            bail!(later);
        }
        let cause = error.map_or_else(|| ended.tails.last_line(), |error| format!(": {error}"));
        if code == LATER {
            bail!(Later { why: format!("exit code {LATER} (try again later){cause}"), reset: None });
        }
        bail!(Failed(format!("exit code {code}{cause}")))
    }

    /// An interpreter starts even if its script is misspelt, and that would use up the attempts of every task.
    fn find_script(&self, worktree: Option<&Worktree>) -> Result<()> {
        let words: Vec<_> = self.program.iter().map(String::as_str).collect();
        match program::missing_file(&words, &worktree.map_or(Ok(".".into()), Worktree::directory)?) {
            Some(file) if worktree.is_some() => {
                bail!("cannot start {file}: it is not on the integration branch")
            }
            Some(file) => bail!("cannot start {file}: there is no such file"),
            None => Ok(()),
        }
    }
}

/// An attempt whose time begins now.
pub(super) fn attempt<'a>(link: &'a Link, task: &Task) -> Attempt<'a> {
    let limit = task.time_limit.map(|seconds| now().saturating_add(Duration::from_secs(seconds)));
    let lease = Lease {
        link,
        task: task.number,
        token: task.token,
        length: Duration::from_secs(task.seconds),
        limit,
    };
    Attempt::new(lease)
}

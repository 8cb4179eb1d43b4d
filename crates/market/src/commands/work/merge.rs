//! From an agent's worktree to the integration branch.
//!
//! Git cannot tell a late agent from the current one, so the list decides. A worker merges and checks on a private ref, and
//! delivers the commit with the head that it has built on. The list accepts it only under the task's current token, and only
//! if that head is still the recorded one. The branch then follows the recorded head, and any worker can move it there.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use althing::task_market::worker::Ending;
use althing_guard::now;
use althing_table::text::escaped_lines;
use anyhow::{Result, bail, ensure};
use tracing::info;

use super::attempt::{Attempt, Displaced, Failed, Later, Merge, Moved};
use super::cache::Cache;
use super::check::{Commands, Failure, Site};
use super::git::{Conflict, Holder, Merged, Repository, Snapshot, Ticket, Worktree};
use super::lease::{Lease, Permit, Stopped};
use super::link::Link;
use super::proposal::Proposal;
use super::streams::{Output, Tails};
use super::warn;
use crate::wire::{MergeReport, TaskView};

/// The note of an attempt that lost time to other merges, and then reached its time limit in its own check.
const LATE_CHECK: &str = "it ran out of time in its check, after waiting for other merges";
/// How often that is free. Otherwise, two tasks whose checks hang could excuse each other for ever.
const MAX_LATE_CHECKS: usize = 3;
/// How often in a row the setup may fail before the worker ends. The pauses between these tries add up to three minutes.
const MAX_SETUP_FAILURES: u32 = 11;
/// The same for a setup that has never succeeded, and is probably wrong.
const MAX_FIRST_SETUP_FAILURES: u32 = 3;

/// Where changes go, and what they must pass.
pub(super) struct Integration {
    pub(super) repository: Repository,
    pub(super) commands: Commands,
    /// Whether the check has failed before any work, and has not passed since.
    is_failing: Cell<bool>,
    /// How many more failures of the setup end the worker, and when the last one was.
    setup_tries: Cell<(u32, Option<Instant>)>,
}

impl Integration {
    pub(super) async fn new(repository: Repository, commands: Commands, link: &Link) -> Result<Self> {
        commands.validate().await?;
        // A dialog for a passphrase can stay open for any length of time.
        tokio::select! {
            () = link.stopped() => {}
            tried = repository.try_signing() => tried?,
        }
        let setup_tries = Cell::new((MAX_FIRST_SETUP_FAILURES, None));
        Ok(Self { repository, commands, is_failing: Cell::default(), setup_tries })
    }

    pub(super) fn join_queue(&self) -> Result<Ticket> {
        self.repository.join_queue(self.commands.longest_check())
    }

    /// Warns if the check fails without any agent's work. That is no error, because the tasks may be to fix it.
    pub(super) async fn check_start(&self, link: &Link, ticket: Ticket, permit: &Permit) -> Result<()> {
        permit.during(ticket.wait()).await?;
        let tails = RefCell::default();
        let cache = Cache::take(&self.repository, "check")?;
        let site = match self.prepare_latest("check", link, &cache, permit, &tails).await {
            Err(error) if error.is::<Later>() => {
                warn(format_args!("cannot run the check before any work: {error}"));
                return Ok(());
            }
            site => site?,
        };
        info!("runs the check once before any work is merged");
        let Err(error) = self.commands.check(&site).await else { return Ok(()) };
        let Failure { how, .. } = error.downcast()?;
        self.is_failing.set(true);
        eprint!("{}", escaped_lines(&tails.borrow().stdout));
        warn(format_args!(
            "the check already fails before any work, {how}. Every attempt will fail unless it fixes that. If the check \
             needs ignored files or installed packages, press Ctrl-C and add --setup"
        ));
        Ok(())
    }

    /// Creates and sets up the worktree of an attempt.
    pub(super) async fn begin(
        &self,
        attempt: &Attempt<'_>,
        cache: &Cache,
        permit: &Permit,
    ) -> Result<Worktree> {
        let Lease { link, task, .. } = attempt.lease;
        let mut worktree =
            self.prepare_latest(&task.to_string(), link, cache, permit, &attempt.tails).await?.worktree;
        permit.during(self.repository.advance_users_branch(&worktree)).await?;
        worktree.set_holder(Some(holder(&attempt.lease)))?;
        Ok(worktree)
    }

    /// Saves an attempt's work. From now on, every way in which it can fail names the place.
    pub(super) async fn save(&self, attempt: &Attempt<'_>, worktree: &mut Worktree) -> Result<Snapshot> {
        let snapshot = self.repository.save(worktree, &holder(&attempt.lease)).await?;
        attempt.whereabouts.replace(snapshot.whereabouts());
        Ok(snapshot)
    }

    /// Keeps the changes of an attempt that splits its task, and returns a remark that says where.
    pub(super) async fn set_aside(&self, attempt: &Attempt<'_>, mut snapshot: Snapshot) -> Result<String> {
        let name = self.repository.set_aside(&mut snapshot, attempt.lease.task).await?;
        attempt.whereabouts.replace(snapshot.whereabouts());
        let remark = name.map(|name| {
            format!("This attempt's changes were not merged. To use them, run `git merge {name}`.")
        });
        Ok(remark.into_iter().chain(snapshot.leftovers()).map(|it| format!("[{it}] ")).collect())
    }

    /// Merges a snapshot, checks the merge, and delivers it with the output as the result.
    pub(super) async fn deliver(
        &self,
        attempt: &Attempt<'_>,
        worktree: &mut Worktree,
        snapshot: &Snapshot,
        output: &mut Output,
    ) -> Result<()> {
        let propose = async {
            let task: TaskView = attempt.lease.link.get(&format!("/v1/tasks/{}", attempt.lease.task)).await?;
            let work = (&*worktree, snapshot);
            let proposal =
                Proposal::new(&self.repository, &self.commands, work, &task.summary, output).await?;
            self.repository.offer(worktree, snapshot, &proposal.commit).await?;
            Ok((proposal, task))
        };
        let (proposal, task) =
            attempt.lease.hold(async |permit: &Permit| permit.during(propose).await).await?;
        let ticket = self.join_queue()?;
        let needs_turn = !proposal.is_empty || self.commands.check.is_some();
        let mut was_delayed = needs_turn && !ticket.is_first()?;
        // The command `merge` only knows a lower bound of the time limit. That suffices to leave the queue in time.
        let limit = attempt.lease.limit.or_else(|| earliest_limit(&task).filter(|_| was_delayed));
        let lease = Lease { limit, ..attempt.lease };
        // The head only moves when another task is done, and the queue lets those who came later wait.
        loop {
            let prepare = async |permit: &Permit| {
                if needs_turn {
                    permit.during(ticket.wait()).await?;
                }
                self.merge(attempt, (worktree, snapshot), &proposal, permit).await
            };
            let merge = lease.hold(prepare).await;
            let (queued, turn) = if needs_turn { ticket.times() } else { Default::default() };
            attempt.merge_report.replace(Some(MergeReport {
                note: proposal.remarks.clone(),
                queue: self.repository.queue_name(),
                queued_ms: queued.as_millis() as u64,
                merging_ms: turn.unwrap_or_default().as_millis() as u64,
            }));
            let merge = merge
                .map_err(|error| if was_delayed { excuse(error, turn.is_some(), &task) } else { error })?;
            match attempt.deliver(output, Some(&merge)).await {
                Err(error) if error.is::<Moved>() => info!("merges task {} again: {error}", lease.task),
                Ok(()) if !proposal.remarks.is_empty() => {
                    warn(format_args!("task {}: {}", lease.task, proposal.remarks));
                    return Ok(());
                }
                delivered => return delivered,
            }
            was_delayed = true;
        }
    }

    /// Merges into the head, and checks the result in a new worktree, which has none of the agent's ignored files.
    async fn merge(
        &self,
        attempt: &Attempt<'_>,
        (agents, snapshot): (&mut Worktree, &Snapshot),
        proposal: &Proposal,
        permit: &Permit,
    ) -> Result<Merge> {
        let repository = &self.repository;
        let cache = Cache::take(repository, "check")?;
        let tip = permit.during(repository.update(attempt.lease.link)).await?;
        let before = &permit.during(repository.base(&tip)).await?;
        let work = permit
            .during(repository.rebase(agents, &proposal.commit, before, &proposal.work_message))
            .await?;
        let work = work.map_err(|conflict| self.refuse(attempt, conflict))?;
        let merged = permit.during(repository.merge(before, &work, &proposal.message)).await?;
        let Merged { commit, worktree } = merged.map_err(|conflict| self.refuse(attempt, conflict))?;
        repository.offer(agents, snapshot, &commit).await?;
        if self.commands.check.is_some() {
            let check_out = || permit.during(repository.check_out("check", &commit));
            let site = |worktree| Site { repository, worktree, cache: &cache, permit, tails: &attempt.tails };
            let worktree = match worktree {
                Some(worktree) => worktree,
                None => check_out().await?,
            };
            self.check(site(worktree), before, &[]).await?;
            if !proposal.rewritten.is_empty() {
                let scripts: Vec<_> = proposal.rewritten.iter().map(String::as_str).collect();
                self.check(site(check_out().await?), before, &scripts).await?;
            }
            self.is_failing.set(false);
        }
        Ok(Merge { branch: repository.key(), base: tip.base, commit })
    }

    /// Runs the check, with these scripts as they were `before` the merge.
    async fn check(&self, mut site: Site<'_>, before: &str, scripts: &[&str]) -> Result<()> {
        let run = async {
            self.commands.set_up(&mut site).await?;
            for script in scripts {
                site.worktree.restore(before, script).await?;
            }
            // If the task has removed the script, the check fails as usual. Otherwise, no attempt could pass it.
            if let Some(script) = self.commands.missing_script(&site.worktree) {
                let earlier = self.repository.check_out("check", before).await?;
                ensure!(
                    self.commands.missing_script(&earlier).is_none(),
                    "cannot run --check: `{script}` is missing or not executable. Is it misspelt, or not committed to the \
                     integration branch?"
                );
            }
            self.commands.check(&site).await
        };
        let Err(error) = run.await else { return Ok(()) };
        let Failure { what, how } = error.downcast()?;
        let history = if self.is_failing.get() { ". It already failed before any work" } else { "" };
        bail!(Failed(if scripts.is_empty() {
            format!("{what} failed after the merge, {how}{history}")
        } else {
            format!(
                "it has rewritten the check's script {}, which is not in its touches. With the earlier script, {what} \
                 failed, {how}",
                scripts.join(", ")
            )
        }))
    }

    /// The work descends from an earlier head, so a conflict means that another commit came first.
    fn refuse(&self, attempt: &Attempt<'_>, conflict: Conflict) -> anyhow::Error {
        attempt.tails.replace(Tails::new(&conflict.stdout, &conflict.stderr));
        let why = format!("its changes cannot be merged: {}", conflict.summary);
        let names =
            conflict.files.iter().map(|file| file.strip_prefix(self.repository.prefix()).unwrap_or(file));
        let conflicts: Vec<_> = names.map(|name| name.to_string_lossy().into()).collect();
        if conflicts.is_empty() { Failed(why).into() } else { Displaced { why, conflicts }.into() }
    }

    /// Creates a worktree with all accepted work, and runs the setup in it.
    async fn prepare_latest<'a>(
        &'a self,
        label: &str,
        link: &Link,
        cache: &'a Cache,
        permit: &'a Permit,
        tails: &'a RefCell<Tails>,
    ) -> Result<Site<'a>> {
        let repository = &self.repository;
        let create = async { repository.check_out(label, &repository.latest(link).await?).await };
        let mut site = Site { repository, worktree: permit.during(create).await?, cache, permit, tails };
        let began = Instant::now();
        self.commands.set_up(&mut site).await.map_err(|error| self.postpone(error, began))?;
        self.setup_tries.set((MAX_SETUP_FAILURES, None));
        Ok(site)
    }

    /// A setup may fail for a while, for example without a network. That should end no other agent's work.
    fn postpone(&self, error: anyhow::Error, began: Instant) -> anyhow::Error {
        if !error.is::<Failure>() {
            return error;
        }
        let (mut tries, last_failure) = self.setup_tries.get();
        // Setups that run at the same time fail for the same reason, and count once.
        if last_failure.is_none_or(|failed| failed <= began) {
            tries = tries.saturating_sub(1);
            self.setup_tries.set((tries, Some(Instant::now())));
        }
        if tries == 0 { error } else { Later { why: error.to_string(), reset: None }.into() }
    }
}

fn holder(lease: &Lease<'_>) -> Holder {
    Holder { task: lease.task, token: lease.token, agent: lease.link.name.clone() }
}

/// Spares a task's attempt if it has run out of time after other merges have delayed it.
fn excuse(error: anyhow::Error, had_turn: bool, task: &TaskView) -> anyhow::Error {
    let notes = task.history.iter().filter_map(|attempt| attempt.note.as_deref());
    let why = match error.downcast_ref() {
        Some(Stopped(Ending::TooLong)) if !had_turn => "it ran out of time while it waited for another check",
        Some(Stopped(Ending::TooLong))
            if notes.filter(|it| it.starts_with(LATE_CHECK)).count() < MAX_LATE_CHECKS =>
        {
            LATE_CHECK
        }
        _ => return error,
    };
    Displaced { why: why.into(), conflicts: Vec::new() }.into()
}

/// When the time limit passes by the guard's clock, counted from the award. The server counts from the first renewal.
fn earliest_limit(task: &TaskView) -> Option<Duration> {
    let used = humantime::parse_rfc3339(task.started.as_ref()?).ok()?.elapsed().unwrap_or_default();
    Some(now() + Duration::from_secs(task.summary.time_limit?.get().into()).checked_sub(used)?)
}

//! A run: servers, faults, and those who use the list.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use althing::contract_net::ids::TaskId;
use althing::task_market::TaskList;
use althing_market::json::{self, State, Task};
use althing_torture::cluster::Cluster;
use althing_torture::faults::Faults;
use althing_torture::report::Outcome;
use althing_torture::{Problem, RECOVERY};
use anyhow::{Context, Result};
use fastrand::Rng;
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::agent::Agent;
use crate::api::{Api, Shared, exchange};
use crate::judge::{List, all_tasks_end, judge, judge_so_far};
use crate::notes::Notes;
use crate::{Bug, Options, canceller, editor, flags, poster, replicas};

/// How long things go wrong before everything is judged. A long run has many rounds, so it needs little memory.
const ROUND: Duration = Duration::from_secs(15);
const POSTERS: u32 = 3;

/// Runs everything in this folder.
pub(crate) async fn run(options: &Options, folder: &Path, mut random: Rng) -> Result<Outcome> {
    let is_hasty = options.bug == Some(Bug::EarlyAnswers);
    let servers = options.common.servers.into();
    let cluster =
        Cluster::start_varied(folder, servers, is_hasty, Vec::new(), flags::draw, random.fork()).await?;
    let shared = Arc::new(Shared::new(cluster.client_ports(), options.bug));
    let mut faults = Faults::new(folder, random.fork(), leads)?;
    let (begin, mut last, mut done, mut cancelled) = (Instant::now(), 0, 0, 0);
    let result = loop {
        let left = options.common.time.saturating_sub(begin.elapsed());
        if left.is_zero() {
            break Ok(());
        }
        shared.control.begin();
        *shared.notes() = Notes::default();
        let round = Round { shared: &shared, cluster: &cluster, agents: options.agents, last };
        let list = if options.programs {
            #[cfg(not(target_os = "linux"))]
            anyhow::bail!("--programs needs Linux");
            #[cfg(target_os = "linux")]
            round.run_programs(folder, &mut faults, left.min(ROUND), &mut random).await
        } else {
            round.run(&mut faults, left.min(ROUND), &mut random).await
        };
        match list {
            Ok(list) => {
                last = list.last_key_value().map_or(last, |(task, _)| *task);
                done += list.len();
                cancelled += list.values().filter(|task| task.state == State::Cancelled).count();
                eprintln!(
                    "{:.0?}: {done} tasks, {cancelled} of them cancelled, and nothing is wrong",
                    begin.elapsed()
                );
            }
            Err(error) => break Err(error),
        }
    };
    let wrong =
        if options.programs { "or worked on by two programs" } else { "paid twice, or held by two agents" };
    let shown = format!(
        "All {done} tasks are right: none was lost, {wrong} at once. All servers have the same list."
    );
    let service = *shared.control.service();
    Ok(Outcome { faults: faults.counts, service, result: result.map(|()| shown) })
}

/// The term that the server at this port calls itself the leader of.
async fn leads(port: u16) -> Option<u64> {
    let [term, is_leader] = metrics(port, ["althing_term ", "althing_is_leader "]).await?;
    (is_leader == 1).then_some(term)
}

/// The values in the lines of `/metrics` that begin like this.
async fn metrics<const N: usize>(port: u16, names: [&str; N]) -> Option<[u64; N]> {
    let (_, text) = exchange(port, "GET", "/metrics", &Value::Null).await.ok()?;
    let value = |name| text.as_str()?.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    names.into_iter().map(value).collect::<Option<Vec<_>>>()?.try_into().ok()
}

pub(crate) struct Round<'a> {
    pub(crate) shared: &'a Arc<Shared>,
    pub(crate) cluster: &'a Cluster,
    pub(crate) agents: u32,
    /// The last task of the round before.
    pub(crate) last: u64,
}

impl Round<'_> {
    /// Lets things go wrong for a while. Then everything has to be done, and to make sense.
    async fn run<L: AsyncFn(u16) -> Option<u64>>(
        &self,
        faults: &mut Faults<L>,
        time: Duration,
        random: &mut Rng,
    ) -> Result<List> {
        let mut api = |name: String| Api::new(self.shared.clone(), name, random.fork());
        let mut reader = api("reader".into());
        let is_over = Arc::new(AtomicBool::new(false));
        let (mut posters, mut agents) = (JoinSet::new(), JoinSet::new());
        for number in 0..POSTERS {
            posters.spawn(poster::run(api(format!("poster{number}")), self.last));
        }
        posters.spawn(canceller::run(api("canceller".into()), self.last));
        posters.spawn(editor::run(api("editor".into()), self.last));
        for number in 0..self.agents {
            let can: &[_] = if number % 3 == 0 { &["review"] } else { &["python", "review"] };
            let (agent, is_over) = (Agent::new(api(format!("agent{number}")), can), is_over.clone());
            agents.spawn(async move { agent.run(&is_over).await });
        }
        let storm = faults.disturb(self.cluster, &self.shared.control, time);
        let watch = async {
            loop {
                sleep(Duration::from_secs(1)).await;
                let wrong = judge_so_far(&self.shared.notes());
                if let Some(wrong) = wrong {
                    break self.wrong(wrong);
                }
            }
        };
        tokio::select! {
            ended = storm => ended?,
            wrong = watch => return Err(wrong),
            // None of them ends before the storm, except with a problem.
            ended = agents.join_next() => ended.context("there are no agents")???,
        }
        self.shared.control.end();
        let calm = async {
            while let Some(ended) = posters.join_next().await {
                ended??;
            }
            reader.wait_for_end(self.last).await;
            is_over.store(true, Ordering::Relaxed);
            while let Some(ended) = agents.join_next().await {
                ended??;
            }
            Ok::<_, anyhow::Error>(())
        };
        let is_calm = timeout(RECOVERY, calm).await;
        let mut list = timeout(RECOVERY, reader.list(self.last)).await.map_err(|_| Problem::NoService)?;
        let wrong = judge_so_far(&self.shared.notes()).or_else(|| all_tasks_end(&list));
        if let Some(wrong) = wrong {
            return Err(self.wrong(wrong));
        }
        is_calm.map_err(|_| Problem::NoService)??;
        self.read_results(&mut list).await?;
        let wrong = judge(&self.shared.notes(), &list);
        wrong.map_or(Ok(list), |wrong| Err(self.wrong(wrong)))
    }

    pub(crate) fn wrong(&self, text: String) -> anyhow::Error {
        Problem::Wrong { text, details: self.shared.notes().calls.join("\n") }.into()
    }

    /// Adds the results from the disks.
    pub(crate) async fn read_results(&self, list: &mut List) -> Result<()> {
        let disk = timeout(RECOVERY, self.compare_disks()).await.map_err(|_| Problem::NoService)??;
        for task in list.values_mut() {
            let entry = disk.entry(TaskId::new(task.task));
            task.result = entry.and_then(|entry| Some(json::read(entry.result.as_ref()?)));
        }
        Ok(())
    }

    /// What all servers have on their disks.
    async fn compare_disks(&self) -> Result<TaskList> {
        loop {
            self.cluster.kill(self.cluster.servers())?;
            let lists = replicas::lists(self.cluster)
                .map_err(|error| self.wrong(format!("a server has left an unreadable folder: {error:#}")))?;
            self.cluster.run_all()?;
            match lists {
                Some(mut lists) if lists.iter().all(|list| *list == lists[0]) => return Ok(lists.remove(0)),
                Some(_) => return Err(self.wrong("the servers have different lists on their disks".into())),
                // Something was under way. A moment after the servers have restarted, all of them have it.
                None => {
                    self.wait_until_healthy().await;
                    sleep(Duration::from_secs(1)).await;
                }
            }
        }
    }

    async fn wait_until_healthy(&self) {
        for port in self.cluster.client_ports() {
            while !matches!(exchange(port, "GET", "/health", &Value::Null).await, Ok((200, _))) {
                sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

impl Api {
    /// Waits until all tasks with higher numbers have ended.
    pub(crate) async fn wait_for_end(&mut self, after: u64) {
        while !self.list(after).await.values().all(|task| task.state.has_ended()) {
            sleep(Duration::from_millis(200)).await;
        }
    }

    /// The tasks with higher numbers.
    pub(crate) async fn list(&mut self, mut after: u64) -> List {
        let mut list = List::new();
        loop {
            let page = self.read(&format!("/v1/tasks?limit=1000&after={after}")).await;
            let page: Vec<Task> = serde_json::from_value(page["tasks"].clone()).unwrap_or_default();
            let Some(last) = page.last() else { return list };
            after = last.task;
            list.extend(page.into_iter().map(|task| (task.task, task)));
        }
    }
}

//! A round in which the agents are processes of `althing-market work`. Each program notes when it runs.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use althing_market::json::{State, Task};
use althing_torture::faults::Faults;
use althing_torture::{Problem, RECOVERY};
use anyhow::{Context, Result};
use fastrand::Rng;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::api::{Api, Shared};
use crate::beats::{self, Attempts, BEGIN, SHORT_OR_LONG, Work};
use crate::judge::{List, all_tasks_end, cancellations_match};
use crate::run::Round;
use crate::{Bug, canceller};

impl Round<'_> {
    /// Harms the servers and the agents for a while. Then all tasks have to end, each with one program at a time.
    pub(crate) async fn run_programs<L: AsyncFn(u16) -> Option<u64>>(
        &self,
        folder: &Path,
        faults: &mut Faults<L>,
        time: Duration,
        random: &mut Rng,
    ) -> Result<List> {
        ["beats", "starts", "agents.log"].iter().try_for_each(|name| fs::write(folder.join(name), ""))?;
        let commands = (0..self.agents).map(|_| self.command(folder, random)).collect::<Result<Vec<_>>>()?;
        let mut agents = JoinSet::new();
        for command in commands {
            let (shared, random) = (self.shared.clone(), random.fork());
            agents.spawn_blocking(move || torment(command, &shared, random));
        }
        let mut api = |name: &str| Api::new(self.shared.clone(), name.into(), random.fork());
        let poster = tokio::spawn(post(api("poster"), self.last, self.agents));
        let canceller = tokio::spawn(canceller::run(api("canceller"), self.last));
        let storm = faults.disturb(self.cluster, &self.shared.control, time).await;
        self.shared.control.end();
        let agents = agents.join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
        storm?;
        let posted = timeout(RECOVERY, poster).await.map_err(|_| Problem::NoService)???;
        timeout(RECOVERY, canceller).await.map_err(|_| Problem::NoService)???;
        let mut reader = api("reader");
        let _ = timeout(RECOVERY, reader.wait_for_end(self.last)).await; // The judge names what has not ended.
        drop(agents);
        let mut list = timeout(RECOVERY, reader.list(self.last)).await.map_err(|_| Problem::NoService)?;
        self.read_results(&mut list).await?;

        let (attempts, starts) =
            (beats::read(&folder.join("beats")), fs::read_to_string(folder.join("starts"))?);
        eprintln!("{} programs ran for {} tasks", attempts.len(), list.len());
        let wrong = overlap(&attempts, &starts)
            .or_else(|| conflict(&attempts, &list))
            .or_else(|| all_tasks_end(&list))
            .or_else(|| cancellations_match(&self.shared.notes(), &list))
            .or_else(|| loss(&posted, &attempts, &list));
        wrong.map_or(Ok(list), |wrong| Err(self.wrong(wrong)))
    }

    /// An agent that knows all servers. The result of its program is the number of the attempt.
    fn command(&self, folder: &Path, random: &mut Rng) -> Result<Command> {
        let mut urls: Vec<_> =
            self.shared.ports.iter().map(|port| format!("http://127.0.0.1:{port}")).collect();
        random.shuffle(&mut urls);
        let script =
            format!("{BEGIN} echo attempt $token of task $task >>starts; {SHORT_OR_LONG}; echo $token");
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["work", "--url", &urls.join(","), "--", "sh", "-c", &script]);
        command.current_dir(folder).env("BEATS", "beats").stdin(Stdio::piped());
        command.env_remove("ALTHING_MARKET_TOKEN").env_remove("ALTHING_TOKEN");
        command.stderr(File::options().append(true).open(folder.join("agents.log"))?);
        Ok(command)
    }
}

/// Runs an agent, and harms it until the faults end. Returns it alive.
fn torment(mut command: Command, shared: &Shared, mut random: Rng) -> Result<Work> {
    let harm = if shared.bug == Some(Bug::NoGuards) { beats::remove_guard } else { beats::harm };
    // About half of the agents are harmed rarely, so that their programs live to see servers fail.
    let peace = if random.bool() { 2 } else { 8 };
    let mut work = Work(command.spawn()?);
    while !shared.control.has_to_end() {
        // An agent whose guard was killed needs a moment to kill the program.
        thread::sleep(Duration::from_millis(random.u64(700..1_300)));
        if let Some(status) = work.0.try_wait()? {
            let text = format!("an agent has stopped on its own ({status}): see agents.log");
            return Err(Problem::Wrong { text, details: String::new() }.into());
        }
        if random.u32(..peace) == 0 && harm(&work, &mut random) {
            work = Work(command.spawn()?);
        }
    }
    Ok(work)
}

/// Posts tasks until the faults end, and returns their numbers. It keeps one unfinished task for each agent, so a task that
/// is taken from one agent soon goes to another.
async fn post(mut api: Api, last: u64, agents: u32) -> Result<Vec<u64>> {
    let mut posted = Vec::new();
    while !api.shared.control.has_to_end() {
        if api.read("/v1/tasks?limit=1").await["unfinished"].as_u64() >= Some(agents.into()) {
            sleep(Duration::from_millis(50)).await;
            continue;
        }
        // Two of four tasks touch the same file: first one that takes long, then a short one. Longer queues for a file
        // would not end in time.
        let number = last + posted.len() as u64 + 1;
        let touches = Vec::from_iter(matches!(number % 4, 1 | 2).then(|| format!("file {}", number / 4)));
        let key = format!("task {number}");
        let task =
            json!({ "title": "a task", "attempts": 1_000, "price_limit": 9, "touches": touches, "key": key });
        let answer = api.ask("/v1/tasks", &task).await?.body;
        posted.push(answer["tasks"][0].as_u64().with_context(|| format!("a task was refused: {answer}"))?);
    }
    Ok(posted)
}

/// Two programs that have worked on a task at once. If they had the same token, only their starts tell them apart.
fn overlap(attempts: &Attempts, starts: &str) -> Option<String> {
    if let Some(task) = beats::shared(attempts).first() {
        return Some(format!("two programs worked on task {task} at once"));
    }
    let mut seen = BTreeSet::new();
    starts.lines().find(|start| !seen.insert(*start)).map(|start| format!("two programs began {start}"))
}

/// Two programs that have run at once, although their tasks touch the same thing.
fn conflict(attempts: &Attempts, list: &List) -> Option<String> {
    let runs: Vec<_> =
        attempts.iter().filter_map(|((task, _), time)| Some((list.get(task)?, time))).collect();
    runs.iter().find_map(|(a, (a_first, a_last))| {
        let mut at_once =
            runs.iter().filter(|(b, (first, last))| a.task < b.task && first < a_last && a_first < last);
        at_once.find_map(|(b, _)| {
            let thing = a.touches.intersection(&b.touches).next()?;
            Some(format!("two programs worked on `{thing}` at once, for tasks {} and {}", a.task, b.task))
        })
    })
}

/// A task that is lost, or whose result is not that of its last program. Only a cancelled task has no result.
fn loss(posted: &[u64], attempts: &Attempts, list: &List) -> Option<String> {
    if !list.keys().eq(posted) {
        return Some(format!("the list has tasks {:?}, but {posted:?} were posted", list.keys()));
    }
    let last =
        |task| attempts.range((task, 0)..=(task, u64::MAX)).next_back().map(|((_, token), _)| json!(token));
    let is_wrong = |task: &&Task| match &task.result {
        None => task.state != State::Cancelled,
        result => *result != last(task.task),
    };
    let wrong = list.values().find(is_wrong)?;
    Some(format!("task {} does not have the result of its last program", wrong.task))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_tasks_and_late_results_are_noticed() {
        let attempts = Attempts::from([((7, 1), (10, 20)), ((7, 2), (21, 30))]);
        let list = |result: Option<u64>| {
            let task = json!({
                "task": 7, "title": "a", "state": "done", "attempt": 2, "attempts": 2, "needs": [], "after": [],
                "touches": [], "result": result,
            });
            List::from([(7, serde_json::from_value(task).expect("it is a task"))])
        };
        assert_eq!(loss(&[7], &attempts, &list(Some(2))), None);
        assert!(loss(&[7, 8], &attempts, &list(Some(2))).is_some());
        assert!(loss(&[7], &attempts, &list(Some(1))).is_some());
        assert!(loss(&[7], &Attempts::new(), &list(None)).is_some());
    }

    #[test]
    fn two_programs_on_a_file_are_noticed() {
        let task = |task: u64, file: &str| {
            let json = json!({
                "task": task, "title": "a", "state": "cancelled", "attempt": 1, "attempts": 2, "needs": [], "after": [],
                "touches": [file],
            });
            (task, serde_json::from_value(json).expect("it is a task"))
        };
        let second_begins = |time| Attempts::from([((7, 1), (10, 20)), ((8, 1), (time, 30))]);
        assert_eq!(conflict(&second_begins(21), &[task(7, "a"), task(8, "a")].into()), None);
        assert_eq!(conflict(&second_begins(19), &[task(7, "a"), task(8, "b")].into()), None);
        assert!(conflict(&second_begins(19), &[task(7, "a"), task(8, "a")].into()).is_some());
    }

    #[test]
    fn two_programs_on_a_task_are_noticed() {
        let second_begins = |time| Attempts::from([((7, 1), (10, 20)), ((7, 2), (time, 30))]);
        assert_eq!(overlap(&second_begins(21), "a\nb\n"), None);
        assert!(overlap(&second_begins(19), "a\nb\n").is_some());
        assert!(overlap(&second_begins(21), "a\nb\na\n").is_some());
    }
}

//! How long calls take when 1,000 agents work through 100,000 tasks, and how much memory and time for a restart that costs.
//!
//! ```sh
//! cargo bench --profile release -p althing-market --bench load
//! cargo bench --profile release -p althing-market --bench load -- growth
//! cargo bench --profile release -p althing-market --bench load -- against /path/to/another/althing-market
//! ```
//!
//! The first command measures the times of calls, and `growth` measures memory and restarts.
//!
//! The server is the real program, with a disk that it syncs. Each agent has its own connection, and all begin at the same
//! moment. They share the processors with the server, so they speak only as much HTTP as they have to.
//!
//! Tasks that are "in the way" come first in the list, and no agent can have them: they touch something that is taken, need a
//! capability that nobody has, or pay too little.

mod common;

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio::time::sleep;

use common::{Client, PROGRAM, SKILLS, Server, task};

const AGENTS: usize = 1_000;
const TASKS: usize = 100_000;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    althing_test_support::exit_unless_benchmarking();

    rlimit::increase_nofile_limit(2 * AGENTS as u64)?;
    if std::env::args().any(|argument| argument == "growth") {
        return growth().await;
    }
    if let Some(other) = std::env::args().skip_while(|argument| argument != "against").nth(1) {
        return compare(&other).await;
    }
    println!("| the agents | tasks in the way | calls per second | median | p99 | longest |");
    println!("|---|---:|---:|---:|---:|---:|");
    for (millis, in_the_way) in [(0, 0), (250, 0), (250, 30_000)] {
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?;
        let server = Server::start(folder.path()).await?;
        server.block(in_the_way).await?;
        server.post((0..TASKS).map(task)).await?;
        print(&format!("take {millis} ms for a task"), in_the_way, server.work(millis).await?);
    }
    waiting().await
}

/// The calls per second of this server and another one, in alternating runs with agents that take no time.
async fn compare(other: &str) -> Result<()> {
    const RUNS: usize = 3;
    println!("| the tasks touch | this server | the other | ratio of the medians |\n|---|---:|---:|---:|");
    let cases: [(_, fn(usize) -> Value); 2] =
        [("a file each", task), ("a file each, and one of 20,000 shared ones", contested)];
    for (name, task) in cases {
        let mut rates = [Vec::new(), Vec::new()];
        for (side, program) in [PROGRAM, other].into_iter().enumerate().cycle().take(2 * RUNS) {
            let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?;
            let server = Server::start_with(Command::new(program), folder.path(), &["--keep", "0s"]).await?;
            server.post((0..TASKS).map(task)).await?;
            let (calls, time) = server.work(0).await?;
            rates[side].push(calls.len() as f64 / time.as_secs_f64());
        }
        let [ours, theirs] = rates.map(|mut rates| *rates.select_nth_unstable_by(RUNS / 2, f64::total_cmp).1);
        println!("| {name} | {ours:.0} | {theirs:.0} | {:.2} |", ours / theirs);
    }
    Ok(())
}

/// Five tasks with the same needs, and close to each other, share a file.
fn contested(number: usize) -> Value {
    let (mut task, shared) = (task(number), number / (5 * SKILLS) * SKILLS + number % SKILLS);
    task["touches"] =
        json!([format!("src/{number}.rs"), format!("crates/{}/tests/{shared}.rs", shared % 100)]);
    task
}

/// All agents wait, and tasks come one at a time. Posting a task then includes an auction among all who can do it.
async fn waiting() -> Result<()> {
    let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?;
    let server = Server::start(folder.path()).await?;
    server.block(TASKS).await?;
    let mut agents = JoinSet::new();
    for number in 0..AGENTS {
        agents.spawn(agent(server.connect().await?, number, 0, 60));
    }
    sleep(Duration::from_secs(1)).await;
    let (mut poster, start) = (server.connect().await?, Instant::now());
    for number in 0..5 * AGENTS {
        poster.call("POST /v1/tasks", &task(number).to_string()).await?;
    }
    ensure!(agents.try_join_next().is_none(), "an agent has stopped waiting");
    print("wait, while one client posts", TASKS, (poster.times, start.elapsed()));
    Ok(())
}

fn print(agents: &str, in_the_way: usize, (mut calls, time): (Vec<Duration>, Duration)) {
    calls.sort_unstable();
    let rate = calls.len() as f64 / time.as_secs_f64();
    let [median, p99, longest] =
        [50, 99, 100].map(|it| calls[(calls.len() - 1) * it / 100].as_secs_f64() * 1e3);
    println!("| {agents} | {in_the_way} | {rate:.0} | {median:.1} ms | {p99:.0} ms | {longest:.0} ms |");
}

/// The same number of tasks is open each time, after more and more have ended.
async fn growth() -> Result<()> {
    println!("| ended and expired | open | memory | restart |\n|---:|---:|---:|---:|");
    let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?;
    let mut server = Server::start(folder.path()).await?;
    for round in 0..5 {
        if round > 0 {
            server.work(0).await?;
            let (mut client, list) = (server.connect().await?, "GET /v1/tasks?limit=1");
            while serde_json::from_slice::<Value>(&client.call(list, "").await?)?["tasks"] != json!([]) {
                sleep(Duration::from_secs(1)).await; // Until they have expired.
            }
        }
        server.post((0..TASKS).map(task)).await?;
        let megabytes = server.memory("VmRSS:")? / 1_000;
        drop(server);
        let start = Instant::now();
        server = Server::start(folder.path()).await?;
        println!("| {} | {TASKS} | {megabytes} MB | {:.1} s |", round * TASKS, start.elapsed().as_secs_f64());
    }
    Ok(())
}

/// A task that no agent can have, for one of three reasons.
fn obstacle(number: usize) -> Value {
    match number % 3 {
        0 => json!({ "title": "blocked", "touches": ["package.json", format!("lib/{number}.js")] }),
        1 => json!({ "title": "too hard", "needs": ["magic"] }),
        _ => json!({ "title": "too cheap", "price_limit": number % 10 }),
    }
}

/// Works until there is nothing left. Returns how many tasks it has done, and how long each call took.
async fn agent(mut client: Client, number: usize, millis: u64, wait: u32) -> Result<(usize, Vec<Duration>)> {
    #[derive(Deserialize)]
    struct Work {
        task: u64,
        token: u64,
    }
    let can = [number, number / SKILLS].map(|it| format!("skill-{}", it % SKILLS));
    let (ask, mut done) =
        (json!({ "agent": number.to_string(), "can": can, "cost": 10, "wait": wait }).to_string(), 0);
    loop {
        let work = client.call("POST /v1/work", &ask).await?;
        if work.is_empty() {
            return Ok((done, client.times));
        }
        let Work { task, token } = serde_json::from_slice(&work)?;
        if millis > 0 {
            sleep(Duration::from_millis(fastrand::u64(..=2 * millis))).await;
        }
        let result = format!(r#"{{"agent": "{number}", "token": {token}, "result": "looks good"}}"#);
        client.call(&format!("POST /v1/tasks/{task}/result"), &result).await?;
        done += 1;
    }
}

impl Server {
    /// Posts tasks that none of the agents can have.
    async fn block(&self, tasks: usize) -> Result<()> {
        self.post((0..tasks).map(obstacle)).await?;
        self.connect().await?.call("POST /v1/work", r#"{"agent": "edits package.json"}"#).await.map(drop)
    }

    /// Lets the agents do all tasks. Returns how long each call took, and all of it.
    async fn work(&self, millis: u64) -> Result<(Vec<Duration>, Duration)> {
        let mut agents = Vec::new();
        for number in 0..AGENTS {
            agents.push(agent(self.connect().await?, number, millis, 0));
        }
        let start = Instant::now();
        let agents = JoinSet::from_iter(agents).join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
        let done: usize = agents.iter().map(|(done, _)| done).sum();
        ensure!(done == TASKS, "{done} tasks were done");
        Ok((agents.into_iter().flat_map(|(_, times)| times).collect(), start.elapsed()))
    }
}

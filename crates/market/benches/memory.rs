//! A server's peak memory and restart time, and whether `--max-bytes` keeps it below a cap on its memory.
//!
//! ```sh
//! cargo bench --profile release -p althing-market --bench memory
//! cargo bench --profile release -p althing-market --bench memory -- kinds
//! cargo bench --profile release -p althing-market --bench memory -- cap
//! ```
//!
//! The first command uses 100,000 and a million tasks. `kinds` compares the memory that is counted with the memory that is used,
//! and `cap` needs `prlimit`.
//!
//! The server is the real program, with a disk that it syncs. Peak memory is `VmHWM`, so this needs Linux, and 4 GiB. A
//! restart is the time from the start after a `kill -9` until the first answer, with the files in the page cache.

mod common;

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tempfile::TempDir;

use common::{Client, PROGRAM, Server, task};

const MIB: u64 = 1 << 20;
const LARGE: usize = 250_000;
const CAP: u64 = 1_024 * MIB;

/// A kind of list: its name, how many requests fill it, and the route and body of each.
type Kind = (&'static str, usize, fn(usize) -> (&'static str, Value));

const KINDS: [Kind; 7] = [
    ("400,000 tasks with only a title", 400, |_| tasks(0..1_000, |_| json!({ "title": "t" }))),
    ("400,000 tasks in a chain", 400, |part| {
        tasks(part * 1_000..(part + 1) * 1_000, |it| json!({ "title": "t", "after": before(it, 1) }))
    }),
    ("40,000 tasks with 100 dependencies", 80, |part| {
        tasks(part * 500..(part + 1) * 500, |it| json!({ "title": "t", "after": before(it, 100) }))
    }),
    ("40,000 tasks that touch 100 things", 80, |_| {
        tasks(0..500, |_| json!({ "title": "t", "touches": names(100) }))
    }),
    ("2,000 tasks of 250 kB", 2_000, |_| tasks(0..1, |_| large())),
    ("40,000 agents", 40_000, |it| ("POST /v1/work", json!({ "agent": it.to_string(), "can": names(1) }))),
    ("400 agents with 10,000 capabilities", 400, |it| {
        ("POST /v1/work", json!({ "agent": it.to_string(), "can": names(10_000) }))
    }),
];

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    althing_test_support::exit_unless_benchmarking();

    let has = |name| std::env::args().any(|argument| argument == name);
    if has("cap") {
        return cap().await;
    }
    println!(
        "| the list | counted | peak memory | restart | peak memory of the restart |\n|---|---:|---:|---:|---:|"
    );
    if has("kinds") {
        for (name, requests, request) in KINDS {
            let folder = folder()?;
            let server = Server::start(folder.path()).await?;
            let mut client = server.connect().await?;
            for (route, body) in (0..requests).map(request) {
                client.call(route, &body.to_string()).await?;
            }
            report(name, server, Server::start(folder.path())).await?;
        }
        return Ok(());
    }
    for count in [100_000, 1_000_000] {
        let folder = folder()?;
        let server = Server::start(folder.path()).await?;
        let mut client = server.connect().await?;
        for first in (0..count).step_by(1_000) {
            let (route, body) = tasks(first..first + 1_000, task);
            client.call(route, &body.to_string()).await?;
        }
        let longest = client.times.iter().max().map_or(0.0, |time| time.as_secs_f64());
        report(
            &format!("{count} small tasks; the slowest post took {longest:.1} s"),
            server,
            Server::start(folder.path()),
        )
        .await?;
    }
    Ok(())
}

/// Fills the list with large tasks, and then works it off with large results.
async fn cap() -> Result<()> {
    {
        let folder = folder()?;
        let server = capped(folder.path(), "1TiB").await?;
        let (posted, failure) = fill(&mut server.connect().await?).await;
        println!("Under a cap of {} MiB, with --max-bytes 1TiB: {posted} tasks, then {failure:#}", CAP / MIB);
    }
    let folder = folder()?;
    let server = capped(folder.path(), "256MiB").await?;
    let mut client = server.connect().await?;
    server.post((0..100).map(|_| json!({ "title": "running" }))).await?;
    let mut running = Vec::new();
    for _ in 0..100 {
        running.push(ask(&mut client).await?.context("there is no work")?);
    }
    let (posted, refusal) = fill(&mut client).await;
    ensure!(refusal.to_string().contains("--max-bytes"), refusal);
    for work in &running {
        deliver(&mut client, work).await?;
    }
    let mut done = 0;
    let end = loop {
        match ask(&mut client).await {
            Ok(Some(work)) => deliver(&mut client, &work).await?,
            Ok(None) => break "none is left",
            Err(error) if error.to_string().contains("--max-bytes") => break "the others wait for room",
            Err(error) => return Err(error),
        }
        done += 1;
    };
    println!(
        "With --max-bytes 256MiB: {posted} tasks, then a refusal. The 100 running tasks and {done} others finish; {end}.\n"
    );
    println!(
        "| the list | counted | peak memory | restart | peak memory of the restart |\n|---|---:|---:|---:|---:|"
    );
    report("full of tasks and results", server, capped(folder.path(), "256MiB")).await
}

async fn capped(folder: &Path, limit: &str) -> Result<Server> {
    let mut command = Command::new("prlimit");
    command.args([&format!("--data={CAP}"), "--core=0", PROGRAM]);
    Server::start_with(command, folder, &["--max-bytes", limit]).await
}

/// Posts large tasks until that fails. Returns how many, and why.
async fn fill(client: &mut Client) -> (u64, anyhow::Error) {
    let task = large().to_string();
    for posted in 0..2 * CAP / LARGE as u64 {
        if let Err(error) = client.call("POST /v1/tasks", &task).await {
            return (posted, error);
        }
    }
    (2 * CAP / LARGE as u64, anyhow::anyhow!("nothing has stopped it"))
}

async fn ask(client: &mut Client) -> Result<Option<Value>> {
    let work = client.call("POST /v1/work", r#"{"agent": "ada", "capacity": 100}"#).await?;
    Ok(if work.is_empty() { None } else { Some(serde_json::from_slice(&work)?) })
}

async fn deliver(client: &mut Client, work: &Value) -> Result<()> {
    let result = json!({ "agent": "ada", "token": work["token"], "result": "x".repeat(LARGE) });
    client.call(&format!("POST /v1/tasks/{}/result", work["task"]), &result.to_string()).await.map(drop)
}

/// Kills the server, starts it again, and prints a row of the table.
async fn report(name: &str, server: Server, restart: impl Future<Output = Result<Server>>) -> Result<()> {
    let (bytes, peak) = (counted(&server).await?, server.memory("VmHWM:")? / 1_024);
    drop(server);
    let start = Instant::now();
    let server = restart.await?;
    let (seconds, again) = (start.elapsed().as_secs_f64(), server.memory("VmHWM:")? / 1_024);
    ensure!(counted(&server).await? == bytes, "the list has changed");
    println!("| {name} | {} MiB | {peak} MiB | {seconds:.1} s | {again} MiB |", bytes / MIB);
    Ok(())
}

async fn counted(server: &Server) -> Result<u64> {
    let mut client = server.connect().await?;
    client.call("GET /v1/tasks?limit=1", "").await?; // The gauge is only fresh if the server answers promptly.
    let metrics = String::from_utf8(client.call("GET /metrics", "").await?)?;
    let bytes = metrics.lines().find_map(|line| line.strip_prefix("althing_list_bytes "));
    Ok(bytes.context("the gauge is missing")?.parse::<f64>()? as u64)
}

fn folder() -> Result<TempDir> {
    Ok(TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?)
}

fn tasks(numbers: std::ops::Range<usize>, task: fn(usize) -> Value) -> (&'static str, Value) {
    ("POST /v1/tasks", numbers.map(task).collect())
}

fn large() -> Value {
    json!({ "title": "large", "input": "x".repeat(LARGE) })
}

/// The numbers of the last tasks among the first `posted`.
fn before(posted: usize, count: usize) -> Vec<usize> {
    (posted.saturating_sub(count) + 1..=posted).collect()
}

fn names(count: usize) -> Vec<String> {
    (0..count).map(|name| name.to_string()).collect()
}

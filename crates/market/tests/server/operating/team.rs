//! Agents and a poster that keep a cluster busy.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::thread::{JoinHandle, spawn};
use std::time::Duration;

use althing_market::client::Client;
use althing_test_support::process::Process;
use althing_test_support::{is_large, sized};
use axum::http::Method;
use clap::Parser;
use serde_json::{Value, json};

use super::cluster::{Cluster, Printed};
use crate::common::{program, spawn_logged, until};

/// The titles of tasks whose posting was acknowledged, by their numbers.
pub(super) type Posted = BTreeMap<u64, String>;

pub(super) struct Team {
    _agents: [Process; 2],
    posted: Arc<Mutex<Posted>>,
    /// A message makes the poster skip its pause. It stops when the sender is dropped.
    poster: Option<(mpsc::SyncSender<()>, JoinHandle<()>)>,
}

impl Team {
    /// Starts two agents whose result is the task's title, and posts tasks until the end.
    pub(super) fn start(cluster: &Cluster) -> Self {
        let agent = |name| {
            let script = r#"grep -o '"title":"[^"]*"' | cut -d '"' -f 4 | tr -d '\n'"#;
            let mut work = cluster.command(&["work", "--", "sh", "-c", script]);
            work.env("ALTHING_MARKET_TOKEN", cluster.token(&[name])).stdout(Stdio::null());
            Process(spawn_logged(&mut work))
        };
        let (posted, (stop, stopped)) = (Arc::new(Mutex::new(Posted::new())), mpsc::sync_channel(0));
        let (acknowledged, template) = (posted.clone(), cluster.command(&[]));
        let poster = spawn(move || {
            let interval = Duration::from_millis(sized(1_500, 30));
            let pause = || stopped.recv_timeout(interval) != Err(RecvTimeoutError::Disconnected);
            for title in (0..).take_while(|_| pause()).map(|count| format!("job-{count}")) {
                if let Some(number) = post(&template, &title) {
                    let earlier = acknowledged.lock().expect("nobody has panicked").insert(number, title);
                    assert_eq!(earlier, None, "the number {number} was used again");
                }
            }
        });
        let team = Self { _agents: ["ada", "bob"].map(agent), posted, poster: Some((stop, poster)) };
        team.progresses(cluster);
        team
    }

    pub(super) fn posted(&self) -> Posted {
        self.posted.lock().expect("nobody has panicked").clone()
    }

    /// Waits until a task that is posted from now on is done.
    pub(super) fn progresses(&self, cluster: &Cluster) {
        let before = self.posted().len();
        let (hurry, _) = self.poster.as_ref().expect("it is running");
        until("tasks are posted", || {
            let is_enough = self.posted().len() > before + 1;
            if !is_enough {
                let _ = hurry.try_send(()); // It may be posting already.
            }
            is_enough
        });
        let last = self.posted().into_keys().last().expect("there are some");
        until("a new task is done", || cluster.read(&format!("/v1/tasks/{last}"))["state"] == "done");
    }

    /// Stops posting. Every acknowledged task for which `is_kept` is true must be done in the end, with its own result.
    pub(super) fn finish(mut self, cluster: &Cluster, is_kept: impl Fn(u64) -> bool) {
        let (stop, poster) = self.poster.take().expect("it is running");
        drop(stop);
        poster.join().expect("no number is used twice");
        until("all tasks have ended", || cluster.read("/v1/tasks?limit=1")["unfinished"] == 0);
        let mut all = BTreeMap::new();
        until("all tasks are done", || {
            all = tasks(cluster);
            !all.is_empty() && all.values().all(|task| task["state"] == "done")
        });
        let kept: Vec<_> = self.posted().into_iter().filter(|(number, _)| is_kept(*number)).collect();
        for (number, title) in &kept {
            assert_eq!(
                all.get(number).map(|task| &task["title"]),
                Some(&title.clone().into()),
                "task {number}"
            );
        }
        let token = cluster.token(&["reader"]);
        for (number, title) in [kept.first(), kept.last()].map(|task| task.expect("there are some")) {
            let (path, result) = (format!("/v1/tasks/{number}"), format!("\"result\":\"{title}\""));
            let has_result = |id| cluster.get_as(&token, id, &path).contains(&result);
            until(&format!("task {number} has its result"), || (0..5).any(has_result));
        }
    }
}

/// Posts a task with the settings of the operator's command. Returns its number if it was acknowledged.
fn post(template: &Command, title: &str) -> Option<u64> {
    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        client: Client,
    }

    let folder = template.get_current_dir().expect("it is set");
    let settings: BTreeMap<_, _> =
        template.get_envs().filter_map(|(name, value)| Some((name.to_str()?, value?.to_str()?))).collect();
    if is_large() {
        let mut post = program();
        post.current_dir(folder).envs(settings).args(["post", "--title", title, "--attempts", "100"]);
        return Printed::of(&mut post).text.trim().parse().ok();
    }
    // The command's client, but in this process: a new one spends most of its time seeding its random numbers for TLS.
    let ca = folder.join(settings["ALTHING_CA"]).display().to_string();
    let flags =
        ["test", "--url", settings["ALTHING_URL"], "--token", settings["ALTHING_MARKET_TOKEN"], "--ca", &ca];
    let client = Flags::parse_from(flags).client;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("it starts");
    runtime.block_on(async {
        // Unlike a post, this goes on to a server that works.
        client.call::<Value>(Method::GET, "/v1/tasks?limit=1", None).await.ok()?;
        let task = json!({ "title": title, "attempts": 100 });
        client.call::<Value>(Method::POST, "/v1/tasks", Some(&task)).await.ok()?["tasks"][0].as_u64()
    })
}

/// All tasks, or none if the cluster doesn't answer.
pub(super) fn tasks(cluster: &Cluster) -> BTreeMap<u64, Value> {
    let text = cluster.run(&["tasks", "--all", "--json"]).text;
    let tasks = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    tasks.filter_map(|task| Some((task["task"].as_u64()?, task))).collect()
}

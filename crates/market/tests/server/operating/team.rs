//! Agents and a poster that keep a cluster busy.

use std::collections::BTreeMap;
use std::process::{Child, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::thread::{JoinHandle, spawn};
use std::time::Duration;

use serde_json::Value;

use super::cluster::{Cluster, Printed};
use crate::common::until;

/// The titles of tasks whose posting was acknowledged, by their numbers.
pub(super) type Posted = BTreeMap<u64, String>;

pub(super) struct Team {
    agents: Vec<Child>,
    posted: Arc<Mutex<Posted>>,
    poster: Option<(mpsc::Sender<()>, JoinHandle<()>)>,
}

impl Team {
    /// Starts two agents whose result is the task's title, and posts tasks until the end.
    pub(super) fn start(cluster: &Cluster) -> Self {
        let agent = |name| {
            let script = r#"grep -o '"title":"[^"]*"' | cut -d '"' -f 4 | tr -d '\n'"#;
            let mut work = cluster.command(&["work", "--", "sh", "-c", script]);
            work.env("ALTHING_TOKEN", cluster.token(&[name])).stdout(Stdio::null()).stderr(Stdio::null());
            work.spawn().expect("it starts")
        };
        let (posted, (stop, stopped)) = (Arc::new(Mutex::new(Posted::new())), mpsc::channel());
        let (acknowledged, template) = (posted.clone(), cluster.command(&[]));
        let poster = spawn(move || {
            let pause = || stopped.recv_timeout(Duration::from_millis(30)) == Err(RecvTimeoutError::Timeout);
            for title in (0..).take_while(|_| pause()).map(|count| format!("job-{count}")) {
                let mut post = crate::common::program();
                post.current_dir(template.get_current_dir().expect("it is set"));
                post.envs(template.get_envs().filter_map(|(name, value)| Some((name, value?))));
                post.args(["post", "--title", &title, "--attempts", "100"]);
                if let Ok(number) = Printed::of(&mut post).text.trim().parse() {
                    let earlier = acknowledged.lock().expect("nobody has panicked").insert(number, title);
                    assert_eq!(earlier, None, "the number {number} was used again");
                }
            }
        });
        let team = Self { agents: ["ada", "bob"].map(agent).into(), posted, poster: Some((stop, poster)) };
        team.progresses(cluster);
        team
    }

    pub(super) fn posted(&self) -> Posted {
        self.posted.lock().expect("nobody has panicked").clone()
    }

    /// Waits until a task that is posted from now on is done.
    pub(super) fn progresses(&self, cluster: &Cluster) {
        let before = self.posted().len();
        until("tasks are posted", || self.posted().len() > before + 1);
        let last = self.posted().into_keys().last().expect("there are some");
        until("a new task is done", || tasks(cluster).get(&last).is_some_and(|task| task["state"] == "done"));
    }

    /// Stops posting. Every acknowledged task for which `is_kept` is true must be done in the end, with its own result.
    pub(super) fn finish(mut self, cluster: &Cluster, is_kept: impl Fn(u64) -> bool) {
        let (stop, poster) = self.poster.take().expect("it is running");
        drop(stop);
        poster.join().expect("no number is used twice");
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
            assert!((0..5).any(has_result), "task {number} lacks its result");
        }
    }
}

impl Drop for Team {
    fn drop(&mut self) {
        for agent in &mut self.agents {
            let _ = agent.kill(); // It may have ended.
            let _ = agent.wait();
        }
    }
}

/// All tasks, or none if the cluster doesn't answer.
pub(super) fn tasks(cluster: &Cluster) -> BTreeMap<u64, Value> {
    let text = cluster.run(&["tasks", "--all", "--json"]).text;
    let tasks = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    tasks.filter_map(|task| Some((task["task"].as_u64()?, task))).collect()
}

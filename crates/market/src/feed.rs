//! Tells all who follow the list about its changes. The list itself is only asked once for all of them.

use std::sync::Arc;
use std::time::Duration;

use althing::task_market::{Answer, Request};
use althing_host::node::AskError;
use axum::body::Bytes;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Notify, broadcast};
use tokio::time::sleep;

use crate::backend::Backend;
use crate::json::Task;
use crate::market::LONGEST_WAIT;

/// How many news a follower may be late before it has to ask the list itself.
const KEPT: usize = 1_000;
/// The pause after an error.
const PAUSE: Duration = Duration::from_secs(1);

/// Several changes of the list.
pub(crate) struct News {
    /// The version of the list before, and after.
    since: u64,
    version: u64,
    /// The tasks that have ended.
    pub(crate) ended: Vec<u64>,
    /// All tasks that have changed, as server-sent events.
    pub(crate) events: Bytes,
}

impl News {
    /// Asks the list what has changed, and perhaps waits for it.
    async fn ask(backend: &Backend, since: u64, wait: Duration) -> Result<Self, AskError> {
        let answer = backend.request(Request::Watch { since, seconds: wait.as_secs() as u32 }).await?;
        let Answer::Tasks { tasks, version, .. } = answer else { return Err(AskError::Unknown) };
        let tasks: Vec<_> = tasks.iter().map(Task::without_texts).collect();
        let ended = tasks.iter().filter(|task| task.state.has_ended()).map(|task| task.task).collect();
        let events = tasks.iter().filter_map(|task| serde_json::to_string(task).ok());
        let events: Vec<_> = events.map(|task| format!("event: task\ndata: {task}\n")).collect();
        // Whoever has seen all of them can go on from here. Before that, it gets some again.
        let events =
            if events.is_empty() { String::new() } else { events.join("\n") + &format!("id: {version}\n\n") };
        Ok(Self { since, version, ended, events: events.into() })
    }
}

/// Asks the list for news while anybody wants them.
#[derive(Clone)]
pub(crate) struct Feed {
    backend: Backend,
    news: broadcast::Sender<Arc<News>>,
    wanted: Arc<Notify>,
}

impl Feed {
    pub(crate) fn start(backend: Backend) -> Self {
        let feed = Self { backend, news: broadcast::Sender::new(KEPT), wanted: Arc::default() };
        tokio::spawn(feed.clone().run());
        feed
    }

    async fn run(self) {
        let (mut version, mut wait) = (0, Duration::ZERO);
        loop {
            if self.news.receiver_count() == 0 {
                self.wanted.notified().await;
                // Followers notice that they have missed something, and ask the list.
                (version, wait) = (u64::MAX, Duration::ZERO);
            }
            match News::ask(&self.backend, version, wait).await {
                Ok(news) => {
                    (version, wait) = (news.version, LONGEST_WAIT);
                    let _ = self.news.send(news.into()); // Perhaps the last one has gone.
                }
                Err(_) => sleep(PAUSE).await,
            }
        }
    }

    /// Follows the list from this version on.
    pub(crate) fn follow(&self, version: u64) -> Follower {
        let news = self.news.subscribe();
        self.wanted.notify_one();
        Follower { backend: self.backend.clone(), news, version, is_behind: true }
    }
}

/// Somebody who follows the list.
pub(crate) struct Follower {
    backend: Backend,
    news: broadcast::Receiver<Arc<News>>,
    version: u64,
    /// There may be changes that will not be in the news.
    is_behind: bool,
}

impl Follower {
    /// Waits for the next changes. If you stop waiting, none is lost.
    pub(crate) async fn next(&mut self) -> Result<Arc<News>, AskError> {
        loop {
            if self.is_behind {
                let news = News::ask(&self.backend, self.version, Duration::ZERO).await?;
                self.is_behind = news.version > self.version;
                if self.is_behind {
                    self.version = news.version;
                    return Ok(news.into());
                }
            }
            match self.news.recv().await {
                Ok(news) if news.version <= self.version => {}
                Ok(news) if news.since <= self.version => {
                    self.version = news.version;
                    return Ok(news);
                }
                Ok(_) | Err(RecvError::Lagged(_)) => self.is_behind = true,
                Err(RecvError::Closed) => return Err(AskError::Stopped),
            }
        }
    }
}

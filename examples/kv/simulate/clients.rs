//! Clients, which write down what they see.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use fastrand::Rng;
use kv::command::Reply;
use kv::history::{History, Request};
use kv::workload::Workload;
use tokio::time::{sleep, timeout};

use crate::cluster::Cluster;

const KEYS: u32 = 2;
/// How long a client waits for an answer.
const PATIENCE: Duration = Duration::from_secs(1);

pub struct Client {
    pub cluster: Arc<Cluster>,
    pub history: Arc<Mutex<History>>,
    pub random: Rng,
    pub number: i64,
    /// How many milliseconds it pauses at most.
    pub pause: u64,
    pub has_to_end: Arc<AtomicBool>,
    /// A bug: the client repeats a request that may have been carried out.
    pub repeats: bool,
}

/// Why there is no answer.
#[derive(PartialEq, Eq)]
enum Failure {
    NothingDone,
    /// The request may have been carried out, or may still be.
    Unknown,
}

impl Client {
    /// Asks one thing after another, any server. Some clients only read, some only write, and others do both.
    pub async fn run(mut self) {
        // Writes that are under way can hide that reads are answered too early. So there are more readers.
        let reads = [0, 50, 100, 100][self.random.usize(..4)];
        let mut workload = Workload::new(self.number, reads);
        let mut server = self.random.usize(..);
        while !self.has_to_end.load(Ordering::Relaxed) {
            let request = workload.next(true, &mut self.random);
            let key = self.random.u32(..KEYS);
            match self.ask(server, key, request).await {
                Some(reply) => workload.hear(&reply),
                None => server = self.random.usize(..),
            }
            if self.random.u8(..10) == 0 {
                server = self.random.usize(..);
            }
            sleep(Duration::from_millis(self.random.u64(..self.pause))).await;
        }
    }

    /// Reads every key until there is an answer.
    ///
    /// The client tries the servers in round-robin order. Each request to a server that never joined the cluster times out.
    /// A random order could hit such servers until the recovery deadline passes, although the cluster is healthy.
    pub async fn read_everything(self) {
        let mut server = 0;
        for key in 0..KEYS {
            while self.ask(server, key, Request::Get).await.is_none() {
                server = (server + 1) % self.cluster.len();
                sleep(Duration::from_millis(10)).await;
            }
        }
    }

    /// Asks once, and writes down what became of it.
    async fn ask(&self, server: usize, key: u32, request: Request) -> Option<Reply> {
        let number = self.history().ask(key, request.clone());
        let mut result = self.attempt(server, key, &request).await;
        while self.repeats && result == Err(Failure::Unknown) {
            sleep(Duration::from_millis(1)).await;
            result = self.attempt(server, key, &request).await.or(Err(Failure::Unknown));
        }
        let mut history = self.history();
        match &result {
            Ok(reply) => history.answer(key, number, reply.clone()),
            Err(Failure::Unknown) => {}
            Err(Failure::NothingDone) => history.forget(key, number),
        }
        result.ok()
    }

    async fn attempt(&self, server: usize, key: u32, request: &Request) -> Result<Reply, Failure> {
        let node = self.cluster.node(server).ok_or(Failure::NothingDone)?;
        match timeout(PATIENCE, node.ask(vec![request.command(key)])).await {
            Ok(Ok(replies)) => replies.into_iter().next().ok_or(Failure::Unknown),
            Ok(Err(error)) if !error.may_have_happened() => Err(Failure::NothingDone),
            Ok(Err(_)) | Err(_) => Err(Failure::Unknown),
        }
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Result;
    use kv::workload::ServerRules;
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_final_reads_wait_only_once_for_each_server_that_never_joined() -> Result<()> {
        const NON_MEMBERS: u32 = 3;
        const CHANGE_TIMEOUT: Duration = Duration::from_secs(120);

        let mut random = Rng::with_seed(0);
        let rules = ServerRules { confirms_reads: true };
        let cluster = Arc::new(Cluster::new(1, rules, false, random.fork()));
        cluster.start(0).await?;

        // Server 1 replaces server 0. The later calls are refused, so the servers that they start never join.
        for _ in 0..=NON_MEMBERS {
            cluster.change_members(true, Some(0), CHANGE_TIMEOUT, &mut random).await?;
        }

        // One more server replaces server 1. The only member now has the highest number, so the client tries it last.
        cluster.change_members(true, Some(1), CHANGE_TIMEOUT, &mut random).await?;
        assert!(cluster.is_removed(1));

        for seed in 0..3 {
            let client = Client {
                cluster: cluster.clone(),
                history: Arc::default(),
                random: Rng::with_seed(seed),
                number: 0,
                pause: 1,
                has_to_end: Arc::default(),
                repeats: false,
            };

            let begin = Instant::now();
            let reads = timeout(PATIENCE * (NON_MEMBERS + 1), client.read_everything()).await;
            assert!(reads.is_ok(), "the client with seed {seed} has waited too long");
            assert!(begin.elapsed() >= PATIENCE * NON_MEMBERS, "each non-member must cost one timeout");
        }
        Ok(())
    }
}

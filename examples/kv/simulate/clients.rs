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
    pub async fn read_everything(mut self) {
        for key in 0..KEYS {
            let mut server = 0;
            while self.ask(server, key, Request::Get).await.is_none() {
                server = self.random.usize(..);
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

//! Carries out what clients ask for, on the leader.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::iter;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use openraft::ReadPolicy;
use openraft::errors::ClientWriteError;
use openraft::raft::WriteOption;
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};

use crate::Raft;
use crate::frames::{self, Reader, Writer};
use crate::peers::Purpose;
use crate::store::{Store, Write};

/// How many requests travel together.
const BATCH: usize = 1_024;
/// How long a request waits for a leader.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Request {
    Get(Bytes),
    Set(Write),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Answer {
    Done,
    Value(Option<Bytes>),
    /// Nothing has happened.
    NotLeader,
    /// Nobody knows whether it has happened.
    Lost,
}

/// A request of this server's clients, and where its answer goes.
type Asked = (Request, oneshot::Sender<Answer>);

#[derive(Clone)]
pub(crate) struct Requests {
    id: u64,
    raft: Raft,
    store: Store,
    /// Reads that wait for a confirmation that this server is still the leader.
    reads: mpsc::UnboundedSender<oneshot::Sender<bool>>,
    /// Requests for other servers.
    others: BTreeMap<u64, mpsc::UnboundedSender<Asked>>,
}

impl Requests {
    pub(crate) fn new(id: u64, raft: Raft, store: Store, peers: &BTreeMap<u64, String>) -> Self {
        let (reads, waiting) = mpsc::unbounded_channel();
        tokio::spawn(confirm(raft.clone(), waiting));
        let forward_to = |address: &String| {
            let (sender, asked) = mpsc::unbounded_channel();
            tokio::spawn(forward(address.clone(), asked));
            sender
        };
        let others = peers.iter().filter(|(peer, _)| **peer != id);
        let others = others.map(|(peer, address)| (*peer, forward_to(address))).collect();
        Self { id, raft, store, reads, others }
    }

    /// Carries out a request, wherever the leader is.
    pub(crate) async fn ask(&self, request: Request) -> Answer {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let answer = match self.raft.current_leader().await {
                Some(leader) if leader == self.id => self.carry_out(request.clone()).await,
                Some(leader) => {
                    let (sender, answer) = oneshot::channel();
                    let is_sent = self
                        .others
                        .get(&leader)
                        .is_some_and(|other| other.send((request.clone(), sender)).is_ok());
                    if is_sent { answer.await.unwrap_or(Answer::Lost) } else { Answer::NotLeader }
                }
                None => Answer::NotLeader,
            };
            if !matches!(answer, Answer::NotLeader) || Instant::now() > deadline {
                return answer;
            }
            sleep(Duration::from_millis(10)).await;
        }
    }

    async fn carry_out(&self, request: Request) -> Answer {
        match request {
            Request::Set(write) => match self.raft.client_write(write).await {
                Ok(_) => Answer::Done,
                Err(error) if error.forward_to_leader().is_some() => Answer::NotLeader,
                Err(_) => Answer::Lost,
            },
            Request::Get(key) => {
                if self.is_leader().await {
                    Answer::Value(self.store.get(&key))
                } else {
                    Answer::NotLeader
                }
            }
        }
    }

    /// Carries out requests that have arrived together.
    async fn carry_out_all(&self, requests: Vec<(u64, Request)>) -> Vec<(u64, Answer)> {
        let (mut writes, mut numbers, mut reads) = (Vec::new(), Vec::new(), Vec::new());
        for (number, request) in requests {
            match request {
                Request::Set(write) => {
                    writes.push(write);
                    numbers.push(number);
                }
                Request::Get(key) => reads.push((number, key)),
            }
        }
        let read = async {
            let is_leader = reads.is_empty() || self.is_leader().await;
            let answer = |key| if is_leader { Answer::Value(self.store.get(key)) } else { Answer::NotLeader };
            reads.iter().map(|(number, key)| (*number, answer(key))).collect::<Vec<_>>()
        };
        let (written, mut answers) = tokio::join!(self.write_all(writes), read);
        answers.extend(numbers.into_iter().zip(written));
        answers
    }

    async fn write_all(&self, writes: Vec<Write>) -> Vec<Answer> {
        let count = writes.len();
        if count == 0 {
            return Vec::new();
        }
        let Ok(results) = self.raft.client_write_many(writes, WriteOption::default()).await else {
            return Vec::new();
        };
        let answers = results.map(|result| match result {
            Ok(Ok(_)) => Answer::Done,
            Ok(Err(ClientWriteError::ForwardToLeader(_))) => Answer::NotLeader,
            Ok(Err(_)) | Err(_) => Answer::Lost,
        });
        answers.collect().await
    }

    /// Whether a majority confirms that this server is the leader, and everything committed until now can be read.
    async fn is_leader(&self) -> bool {
        let (sender, confirmed) = oneshot::channel();
        self.reads.send(sender).is_ok() && confirmed.await.unwrap_or(false)
    }
}

/// Confirms all reads that wait together with one question to the other servers.
async fn confirm(raft: Raft, mut waiting: mpsc::UnboundedReceiver<oneshot::Sender<bool>>) {
    let mut reads = Vec::new();
    while waiting.recv_many(&mut reads, BATCH).await > 0 {
        let is_leader = raft.ensure_linearizable(ReadPolicy::ReadIndex).await.is_ok();
        for read in reads.drain(..) {
            let _ = read.send(is_leader); // The client may have left.
        }
    }
}

/// Sends requests to another server, and passes its answers on.
async fn forward(address: String, mut asked: mpsc::UnboundedReceiver<Asked>) {
    while let Some(first) = asked.recv().await {
        // When the connection breaks, its requests are lost.
        forward_on_one_connection(&address, first, &mut asked).await.ok();
    }
}

async fn forward_on_one_connection(
    address: &str,
    first: Asked,
    asked: &mut mpsc::UnboundedReceiver<Asked>,
) -> io::Result<()> {
    let (mut reader, mut writer) = frames::split(TcpStream::connect(address).await?)?;
    writer.send(&Purpose::Requests).await?;
    let (mut waiting, mut latest, mut batch) = (HashMap::new(), 0_u64, vec![first]);
    loop {
        let mut requests = Vec::with_capacity(batch.len());
        for (request, sender) in batch.drain(..) {
            latest += 1;
            waiting.insert(latest, sender);
            requests.push((latest, request));
        }
        if !requests.is_empty() {
            writer.send(&requests).await?;
        }
        tokio::select! {
            answers = reader.next::<Vec<(u64, Answer)>>() => for (number, answer) in answers? {
                if let Some(sender) = waiting.remove(&number) {
                    let _ = sender.send(answer); // The client may have left.
                }
            },
            _ = asked.recv_many(&mut batch, BATCH) => {
                // Other clients may be about to ask, too.
                yield_now().await;
                batch.extend(iter::from_fn(|| asked.try_recv().ok()));
            }
        }
    }
}

/// Serves the requests that another server forwards.
pub(crate) async fn serve(mut reader: Reader, mut writer: Writer, requests: Requests) -> io::Result<()> {
    let (sender, mut answers) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Some(answers) = answers.recv().await {
            writer.send::<Vec<(u64, Answer)>>(&answers).await?;
        }
        io::Result::Ok(())
    });
    loop {
        let batch = reader.next().await?;
        let (requests, sender) = (requests.clone(), sender.clone());
        tokio::spawn(async move { sender.send(requests.carry_out_all(batch).await) });
    }
}

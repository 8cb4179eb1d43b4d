//! Serves a client.

use std::collections::VecDeque;
use std::time::Duration;

use althing::replicated::{Published, Replicated, Rules};
use althing_host::node::Node;
use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, timeout_at};

use crate::backup::{self, Backup};
use crate::command::{Command, Reply, Request};
use crate::flow::{Flow, unavailable};
use crate::header::is_postponed;
use crate::input::{Input, is_http};
use crate::members;
use crate::memory::Usage;
use crate::resp::Malformed;
use crate::security::Session;
use crate::socket::Socket;
use crate::store::Store;
use crate::transaction::{self, Step, Transaction};

pub type Server<R = Published> = Node<Replicated<Store, R>>;

/// How many commands travel together.
const BATCH: usize = 1_024;
/// A batch ends with the request that exceeds this size.
const BATCH_BYTES: usize = 1 << 20;
/// How long a client may take to give the password.
const PATIENCE: Duration = Duration::from_secs(10);

/// Serves a client until it leaves. Its commands are carried out in order.
pub async fn serve<R: Rules>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    server: Server<R>,
    session: Session,
) -> std::io::Result<()> {
    let open_by = Instant::now() + PATIENCE;
    let (mut socket, mut client) = (Socket::new(stream), Client::new(server, session));
    loop {
        let last = match client.take_batch(&mut socket.input) {
            Some(End::Http) => return Ok(()),
            Some(End::Close(reply)) => Some(reply),
            None if client.steps.is_empty() => {
                let received = match client.session.is_open() {
                    true => socket.receive().await,
                    false => timeout_at(open_by, socket.receive()).await?,
                };
                if !received? {
                    return Ok(());
                }
                continue;
            }
            None => None,
        };
        while !client.steps.is_empty() {
            client.answer_some(&mut socket).await;
            if !socket.send(client.session.is_open()).await? {
                if !client.session.is_open() {
                    return Ok(());
                }
                let unanswered = client.steps.len();
                drop(client);
                return socket.refuse_the_rest(unanswered).await;
            }
        }
        if last.is_some() {
            return socket.close(last).await;
        }
    }
}

/// Why a connection ends.
enum End {
    /// The client has quit or broken the protocol. It gets this reply after all others.
    Close(Reply),
    /// Nothing more is carried out or answered.
    Http,
}

struct Client<R: Rules> {
    server: Server<R>,
    session: Session,
    transaction: Transaction,
    flow: Flow,
    /// The requests of the current batch that have no reply yet.
    steps: VecDeque<Step>,
    usage: Usage,
    resp3: bool,
    backup: Option<Backup>,
}

impl<R: Rules> Client<R> {
    fn new(server: Server<R>, session: Session) -> Self {
        let (transaction, steps, usage) = Default::default();
        Self { server, session, transaction, flow: Flow::new(), steps, usage, resp3: false, backup: None }
    }

    /// Takes the requests that have arrived, up to the size of a batch.
    fn take_batch(&mut self, input: &mut Input) -> Option<End> {
        let malformed = |problem| Some(End::Close(Reply::error(&format!("Protocol error: {problem}"))));
        let mut bytes = 0;
        self.usage.set(0);
        while self.steps.len() < BATCH && bytes < BATCH_BYTES {
            let incoming = match input.next() {
                Ok(Some(Ok(arguments))) if is_http(&arguments) => return Some(End::Http),
                Ok(Some(incoming)) => incoming,
                Ok(None)
                    if self.session.is_too_long(if input.is_skipping() {
                        usize::MAX
                    } else {
                        input.len()
                    }) =>
                {
                    return malformed("too big request before authentication");
                }
                Ok(None) => break,
                Err(Malformed(problem)) => return malformed(problem),
            };
            bytes += incoming.as_deref().map_or(0, transaction::size);
            self.usage.set(bytes);
            match self.transaction.admit(incoming, &mut self.session) {
                Step::Single(Request::Quit) => return Some(End::Close(Reply::ok())),
                // Parts of a backup are large, so there is only one at a time.
                step @ Step::Single(Request::Backup { .. }) => {
                    self.steps.push_back(step);
                    break;
                }
                step => self.steps.push_back(step),
            }
        }
        None
    }

    /// Runs the next transaction, or the commands before it. Commands whose replies exceed the size limit stay queued.
    async fn answer_some(&mut self, socket: &mut Socket<impl AsyncRead + AsyncWrite + Unpin>) {
        if let Some(Step::Exec(queue)) = self.steps.pop_front_if(|step| matches!(step, Step::Exec(_))) {
            let reply = self.exec(queue.requests).await;
            return socket.push(&reply, self.resp3);
        }
        let commands = self.steps.iter().map_while(single).filter_map(command);
        let mut answer = match commands.clone().next() {
            Some(_) => self.flow.ask(&self.server, commands, false).await.map(Vec::into_iter),
            None => Ok(Vec::new().into_iter()),
        };
        while let Some(Step::Single(request)) = self.steps.pop_front_if(|step| single(step).is_some()) {
            let reply = match (&request, &mut answer) {
                (Request::Store(_), Ok(replies)) => replies.next().unwrap_or(Reply::Null),
                (Request::Store(_), Err(error)) => error.clone(),
                _ => {
                    let reply = self.answer_here(request).await;
                    socket.push(&reply, self.resp3);
                    continue;
                }
            };
            if is_postponed(&reply) {
                return self.steps.push_front(Step::Single(request));
            }
            socket.push(&reply, self.resp3);
        }
    }

    async fn exec(&mut self, requests: Vec<Request>) -> Reply {
        let mut answer = match self.flow.ask(&self.server, requests.iter().filter_map(command), true).await {
            Ok(replies) => replies.into_iter(),
            Err(error) => return error,
        };
        let mut replies = Vec::with_capacity(requests.len());
        for request in requests {
            replies.push(match request {
                Request::Store(_) => answer.next().unwrap_or(Reply::Null),
                request => self.answer_here(request).await,
            });
        }
        Reply::List(replies)
    }

    /// Answers a request that is not for the store.
    async fn answer_here(&mut self, request: Request) -> Reply {
        match request {
            Request::Known(reply) => reply,
            Request::Store(_) | Request::Quit | Request::Authenticate(_) => Reply::ok(),
            Request::Info => info(&self.server).await,
            Request::Backup { rescue } => backup::next(&mut self.backup, &self.server, rescue).await,
            Request::Members => members::list(&self.server).await,
            Request::ChangeMembers(change) => members::change(&self.server, change).await,
            Request::Hello(version, _) => {
                self.resp3 = version.map_or(self.resp3, |version| version == 3);
                greet(self.resp3)
            }
        }
    }
}

fn single(step: &Step) -> Option<&Request> {
    if let Step::Single(request) = step { Some(request) } else { None }
}

fn command(request: &Request) -> Option<&Command> {
    if let Request::Store(command) = request { Some(command) } else { None }
}

fn greet(resp3: bool) -> Reply {
    let text = |text: &'static str| Reply::Text(Bytes::from_static(text.as_bytes()));
    let pairs = [
        ("server", text("althing-kv")),
        ("version", text(crate::RELEASE)),
        ("proto", Reply::Integer(if resp3 { 3 } else { 2 })),
        ("mode", text("standalone")),
        ("role", text("master")),
        ("modules", Reply::List(Vec::new())),
    ];
    Reply::Pairs(pairs.map(|(name, value)| (name.to_string(), value)).to_vec())
}

async fn info<R: Rules>(server: &Server<R>) -> Reply {
    let status = server.inspect(|replica| {
        let raft = replica.raft();
        let role = if raft.is_leader() { "leader" } else { "follower" };
        let leader = raft.leader().map_or("none".to_string(), |leader| leader.get().to_string());
        format!(
            "# Replication\r\nid:{}\r\nrole:{role}\r\nterm:{}\r\nleader:{leader}\r\ncommit:{}\r\nmembers:{}\r\n",
            raft.id().get(),
            raft.term().get(),
            raft.commit().get(),
            althing_host::operator::numbers(raft.membership().all()),
        )
    });
    match status.await {
        Ok(status) => Reply::Text(status.into()),
        Err(error) => unavailable(&error),
    }
}

//! How openraft reaches the other servers.

use std::future::Future;
use std::io;

use futures_util::stream::Fuse;
use futures_util::{FutureExt, Stream, StreamExt, TryStreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption,
};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{BasicNode, OptionalSend, RaftNetworkFactory};
use tokio::net::TcpStream;

use crate::Types;
use crate::frames::{self, Reader, Writer};
use crate::peers::Purpose;

type Failure = RPCError<Types>;

pub(crate) struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer { address: node.addr.clone(), idle: None }
    }
}

pub(crate) struct Peer {
    address: String,
    /// A connection for log entries, on which nothing is under way.
    idle: Option<(Reader, Writer)>,
}

impl Peer {
    async fn connect(&self, purpose: Purpose) -> io::Result<(Reader, Writer)> {
        let (reader, mut writer) = frames::split(TcpStream::connect(&self.address).await?)?;
        writer.send(&purpose).await?;
        Ok((reader, writer))
    }
}

fn unreachable(error: io::Error) -> Failure {
    Unreachable::new(&error).into()
}

/// Log entries on their way to a server. New ones are sent while the answers to earlier ones are awaited.
struct Appending<'s, S> {
    idle: &'s mut Option<(Reader, Writer)>,
    reader: Reader,
    writer: Writer,
    /// What is to be sent, until it ends.
    input: Option<Fuse<S>>,
    unanswered: usize,
}

impl<S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> Appending<'_, S> {
    /// The next answer, if there will be one.
    async fn next(mut self) -> Option<(Result<StreamAppendResult<Types>, Failure>, Self)> {
        loop {
            let Some(input) = &mut self.input else {
                if self.unanswered == 0 {
                    *self.idle = Some((self.reader, self.writer));
                    return None;
                }
                let answer = self.reader.next().await;
                self.unanswered -= 1;
                return Some((answer.map_err(unreachable), self));
            };
            tokio::select! {
                request = input.next() => match request {
                    None => self.input = None,
                    Some(request) => if let Err(error) = self.send(request).await {
                        return Some((Err(unreachable(error)), self));
                    }
                },
                answer = self.reader.next() => {
                    self.unanswered = self.unanswered.saturating_sub(1);
                    return Some((answer.map_err(unreachable), self));
                }
            }
        }
    }
}

impl<S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> Appending<'_, S> {
    /// Sends a request, together with all others that are ready.
    async fn send(&mut self, request: AppendEntriesRequest<Types>) -> io::Result<()> {
        let mut next = Some(request);
        while let Some(request) = next {
            self.writer.add(&request)?;
            self.unanswered += 1;
            next = self.input.as_mut().and_then(|input| input.next().now_or_never()).flatten();
        }
        self.writer.flush().await
    }
}

impl NetStreamAppend<Types> for Peer {
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<Types>, Failure>>, Failure>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let (reader, writer) = match self.idle.take() {
                Some(connection) => connection,
                None => self.connect(Purpose::Append).await.map_err(unreachable)?,
            };
            let appending =
                Appending { idle: &mut self.idle, reader, writer, input: Some(input.fuse()), unanswered: 0 };
            let answers = stream::unfold(appending, Appending::next);
            Ok(answers.map_ok(|answer| answer.map_err(AppendError::from)).boxed())
        })
    }
}

impl NetVote<Types> for Peer {
    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        let exchange = async {
            let (mut reader, mut writer) = self.connect(Purpose::Vote).await?;
            writer.send(&request).await?;
            reader.next().await
        };
        exchange.await.map_err(unreachable)
    }
}

impl NetSnapshot<Types> for Peer {
    type SnapshotData = ();

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Err(unreachable(io::ErrorKind::Unsupported.into()).into())
    }
}

impl NetTransferLeader<Types> for Peer {
    async fn transfer_leader(
        &mut self,
        _: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, Failure> {
        Err(unreachable(io::ErrorKind::Unsupported.into()))
    }
}

impl NetBackoff<Types> for Peer {
    fn backoff(&self) -> Option<Backoff> {
        None
    }
}

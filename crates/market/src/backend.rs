//! The list behind a [`Service`](crate::service::Service), whichever machine runs it.

use std::time::Duration;

use althing::task_market::server::{Exceeded, Usage};
use althing::task_market::{Answer, Request};
use althing_host::node::AskError;

use crate::limits::reads::take_turn;
use crate::market::Market;
use crate::replica::Replica;

/// A task list. Clones are the same list.
#[derive(Clone)]
pub(crate) enum Backend {
    Market(Market),
    Replica(Replica),
}

/// An answer, with what version 2 adds to it.
pub(crate) struct Reply {
    pub(crate) answer: Answer,
    /// The lease that the answer promises. A leader of version 1 doesn't report it, so this server's own `--lease` stands
    /// in.
    pub(crate) lease: Duration,
    pub(crate) usage: Option<Usage>,
    pub(crate) exceeded: Option<Exceeded>,
}

impl Backend {
    /// Makes a request, and repeats it if its answer is lost.
    pub(crate) async fn request(&self, request: Request) -> Result<Answer, AskError> {
        Ok(self.reply(request).await?.answer)
    }

    pub(crate) async fn reply(&self, request: Request) -> Result<Reply, AskError> {
        match self {
            Self::Market(market) => {
                let answer = market.request(request).await?;
                Ok(Reply { answer, lease: market.lease(), usage: None, exceeded: None })
            }
            Self::Replica(replica) => {
                let _turn = take_turn(&request).await?;
                let answer = replica.request(request).await?;
                let (lease, usage, exceeded) =
                    (answer.lease().unwrap_or(replica.lease()), answer.usage(), answer.exceeded());
                Ok(Reply { answer: answer.into(), lease, usage, exceeded })
            }
        }
    }
}

//! The list behind a [`Service`](crate::service::Service), whichever machine runs it.

use std::time::Duration;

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

impl Backend {
    /// Makes a request, and repeats it if its answer is lost.
    pub(crate) async fn request(&self, request: Request) -> Result<Answer, AskError> {
        Ok(self.request_with_lease(request).await?.0)
    }

    /// Also returns the lease that the answer promises. A leader of version 1 doesn't report it, so this
    /// server's own `--lease` stands in.
    pub(crate) async fn request_with_lease(&self, request: Request) -> Result<(Answer, Duration), AskError> {
        match self {
            Self::Market(market) => Ok((market.request(request).await?, market.lease())),
            Self::Replica(replica) => {
                let _turn = take_turn(&request).await?;
                let answer = replica.request(request).await?;
                let lease = answer.lease().unwrap_or(replica.lease());
                Ok((answer.into(), lease))
            }
        }
    }
}

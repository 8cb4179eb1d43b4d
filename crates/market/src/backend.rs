//! The list behind a [`Service`](crate::service::Service), whichever machine runs it.

use std::time::Duration;

use althing::task_market::server::{Answer, Request};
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
    /// Makes a request, and repeats it if its answer is lost. A list in version 1 may ignore its extension.
    pub(crate) async fn request(&self, request: impl Into<Request>) -> Result<Answer, AskError> {
        let request = request.into();
        match self {
            Self::Market(market) => Ok(market.request(request.request).await?.into()),
            Self::Replica(replica) => {
                let _turn = take_turn(&request.request).await?;
                replica.request(request).await
            }
        }
    }

    /// Whether the list is in version 2.
    pub(crate) async fn is_upgraded(&self) -> Result<bool, AskError> {
        match self {
            Self::Market(_) => Ok(false),
            Self::Replica(replica) => replica.is_upgraded().await,
        }
    }

    /// The lease that an answer promises. A leader of version 1 doesn't report it, so this server's own `--lease` stands in.
    pub(crate) fn lease(&self, answer: &Answer) -> Duration {
        answer.lease().unwrap_or_else(|| self.own_lease())
    }

    /// This server's `--lease`.
    pub(crate) fn own_lease(&self) -> Duration {
        match self {
            Self::Market(market) => market.lease(),
            Self::Replica(replica) => replica.lease(),
        }
    }
}

//! The requests that a single manager and an elected one both answer. Each answer is durable.

use std::net::SocketAddr;
use std::sync::Arc;

use althing::contract_net::jobs::service::{Progress, Submission};
use althing::contract_net::jobs::{JobCounts, JobManager, ManagerInput};

use super::MANAGER_ID;
use super::elected::{Elected, Outcome};
use crate::{Error, Runner};

#[derive(Clone)]
pub(super) enum Backend {
    Single(Runner<JobManager>),
    Elected(Elected),
}

impl Backend {
    pub(super) fn address(&self) -> SocketAddr {
        match self {
            Self::Single(runner) => runner.address(),
            Self::Elected(elected) => elected.node.address(),
        }
    }

    pub(super) async fn leader(&self) -> Result<Option<u8>, Error> {
        match self {
            Self::Single(runner) => Ok(runner.inspect(|_| Some(MANAGER_ID)).await?),
            Self::Elected(elected) => match elected.node.inspect(|replica| replica.raft().leader()).await {
                Ok(leader) => Ok(leader.and_then(|leader| leader.get().try_into().ok())),
                Err(_) => Err(self.why_stopped().await),
            },
        }
    }

    /// Submits a job. Returns how the job with that key was submitted, unless this call is known to have added it.
    pub(super) async fn submit(&self, input: ManagerInput) -> Result<Option<Submission>, Error> {
        let stored = match self {
            Self::Single(runner) => {
                runner.call(input.clone(), move |manager| Submission::find(manager, &input)).await?
            }
            Self::Elected(elected) => match elected.change(input).await? {
                Outcome::Changed => return Ok(None),
                Outcome::Unchanged(stored) => stored,
            },
        };
        stored.map(Some).ok_or(Error::Full)
    }

    pub(super) async fn remove(&self, key: Arc<str>) -> Result<(), Error> {
        match self {
            Self::Single(runner) => Ok(runner.call(ManagerInput::Remove(key), |_| ()).await?),
            Self::Elected(elected) => elected.change(ManagerInput::Remove(key)).await.map(drop),
        }
    }

    pub(super) async fn progress(&self, key: Arc<str>) -> Result<Option<Progress>, Error> {
        match self {
            Self::Single(runner) => Ok(runner.inspect(move |manager| Progress::find(manager, &key)).await?),
            Self::Elected(elected) => elected.progress(key).await,
        }
    }

    pub(super) async fn keys(&self) -> Result<Vec<String>, Error> {
        match self {
            Self::Single(runner) => {
                Ok(runner.inspect(|manager| manager.keys().map(String::from).collect()).await?)
            }
            Self::Elected(elected) => elected.keys().await,
        }
    }

    pub(super) async fn counts(&self) -> Result<JobCounts, Error> {
        match self {
            Self::Single(runner) => Ok(runner.inspect(JobManager::counts).await?),
            Self::Elected(elected) => elected.counts().await,
        }
    }

    pub(super) async fn shutdown(&self) -> Result<(), Error> {
        match self {
            Self::Single(runner) => Ok(runner.shutdown().await?),
            Self::Elected(elected) => Ok(elected.node.shutdown().await?),
        }
    }

    pub(super) async fn why_stopped(&self) -> Error {
        match self {
            Self::Single(runner) => runner.why_stopped().await.into(),
            Self::Elected(elected) => elected.node.why_stopped().await.into(),
        }
    }
}

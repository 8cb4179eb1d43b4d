//! Elects one leader among your processes. Each leader's [`Lease`] ends before the next one's begins.
//!
//! ```
//! use althing_host::election::Election;
//! use althing_host::{Setup, Timing};
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let folder = tempfile::tempdir()?;
//! let peers = ["127.0.0.1:0"]; // A cluster of one.
//! let mut election = Election::join(Setup::new("orchestrator", 0, &folder), peers, Timing::default()).await?;
//! let lease = election.elected().await?;
//! lease.hold(async { println!("leading with token {}", lease.token()) }).await;
//! election.resign().await?;
//! assert!(!lease.is_valid());
//! # Ok(())
//! # }
//! ```
//!
//! The machine is [`Leadership`], and the manual's page is `docs/library/election.md`.

mod publisher;

use althing::raft::Term;
use althing::raft::leadership::{Config, Input, Leadership, Timer};
use tokio::sync::watch;

use crate::network::Trust;
use crate::{Error, Lease, Runner, Setup, Timing};
use publisher::Publisher;

/// The latest lease, or why there will be none.
type Standing = Option<Result<Lease, Error>>;

/// One voter. It votes for as long as you keep it, and stands for election once you call [`Election::elected`].
pub struct Election {
    runner: Runner<Leadership>,
    standing: watch::Receiver<Standing>,
}

impl Election {
    /// Starts a voter. `peers` has the addresses of all voters, this one included, in the order of their ids.
    ///
    /// A voter with a new folder takes part once it has heard from all others. From then on, a majority is enough. The number of
    /// voters and the timing are fixed for the life of the folders; addresses may change.
    ///
    /// # Errors
    /// If an address or the folder cannot be used, or the folder was first used with other settings.
    pub async fn join(
        setup: Setup,
        peers: impl IntoIterator<Item: ToString>,
        timing: Timing,
    ) -> Result<Self, Error> {
        Self::join_above(0, setup, peers, timing).await
    }

    /// Like [`Election::join`], with tokens above `token`. Use it on all voters of a cluster that replaces another one.
    ///
    /// # Errors
    /// The same.
    pub async fn join_above(
        token: u64,
        setup: Setup,
        peers: impl IntoIterator<Item: ToString>,
        timing: Timing,
    ) -> Result<Self, Error> {
        if i64::try_from(token).is_err() {
            return Err(Error::Invalid(format!("too few tokens are left above {token}")));
        }
        let peers = (0..=u8::MAX).zip(peers).map(|(id, address)| (id, address.to_string())).collect();
        let network = setup.network("election", peers).await?;
        let id = network.id;
        let voters = network.peers.keys().copied().collect();
        let machine = Config::new(id, voters, timing).map_err(|error| Error::Invalid(error.to_string()))?;
        let (sender, standing) = watch::channel(None);
        let group = setup.name.clone();
        let trust = Trust { configured: Some(voters), is_contractor: false };
        let machine = machine.with_terms_above(Term::new(token));
        let duration = move |timer: Timer| timer.duration(timing);
        let observer = move || Publisher::new(group.clone(), id, timing, sender.clone());
        let runner: Runner<Leadership> = setup.start(network, trust, machine, duration, observer).await?;
        runner.inspect(|_| ()).await?; // Now the machine has compared the settings with its disk.
        let refusal = standing.borrow().clone().and_then(Result::err);
        match refusal {
            None => Ok(Self { runner, standing }),
            Some(refusal) => {
                runner.shutdown().await?;
                Err(refusal)
            }
        }
    }

    /// Stands for election, and waits until this process leads. If it leads already, returns the same lease.
    ///
    /// It stays a candidate until you [resign](Self::resign), even if you stop waiting or lose the lease.
    ///
    /// # Errors
    /// If another voter has other settings, or this one had to stop, for example because its disk is full.
    pub async fn elected(&mut self) -> Result<Lease, Error> {
        self.runner.input(Input::Campaign).await?;
        loop {
            let standing = self.standing.borrow_and_update().clone();
            if let Some(lease) = standing.transpose()?.filter(Lease::is_valid) {
                return Ok(lease);
            }
            if self.standing.changed().await.is_err() {
                return Err(self.runner.why_stopped().await.into());
            }
        }
    }

    /// Ends the lease and the candidacy. The process still votes.
    ///
    /// # Errors
    /// If the voter had to stop. Its lease has ended then, too.
    pub async fn resign(&self) -> Result<(), Error> {
        self.runner.input(Input::Resign).await?;
        Ok(self.runner.inspect(|_| ()).await?)
    }

    /// The id of the latest winner that this voter hears, for example to redirect clients. It may be outdated.
    ///
    /// # Errors
    /// If the voter had to stop.
    pub async fn leader(&self) -> Result<Option<u8>, Error> {
        let leader = self.runner.inspect(|machine| machine.election().leader()).await?;
        Ok(leader.and_then(|leader| leader.get().try_into().ok()))
    }

    /// Stops the voter, and waits until its port and its folder are free again.
    ///
    /// # Errors
    /// If it had to stop before.
    pub async fn shutdown(self) -> Result<(), Error> {
        Ok(self.runner.shutdown().await?)
    }
}

//! Opens a connection to any address of a peer.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;

use super::sockets::Sockets;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The head start of each address over the next one, as in Happy Eyeballs (RFC 8305).
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// After a cut, the system's own retransmissions become rare, so a new attempt is better than a long wait.
pub(super) const RETRY_AFTER: Duration = Duration::from_secs(1);

/// An address, and the connection to it.
type Attempt<S> = (String, io::Result<<S as Sockets>::Stream>);

pub(super) struct Connector<S: Sockets> {
    sockets: Arc<S>,
    /// These outlive the call that began them. On a slow link, one of them ends a later call.
    attempts: JoinSet<Attempt<S>>,
    /// The addresses that have accepted a connection but not completed its handshake, the latest last.
    suspects: Vec<String>,
}

impl<S: Sockets> Connector<S> {
    pub(super) fn new(sockets: Arc<S>) -> Self {
        Self { sockets, attempts: JoinSet::new(), suspects: Vec::new() }
    }

    /// Looks the name up, and races its addresses. Until you [`confirm`](Self::confirm) the winner, it starts last.
    pub(super) async fn connect(&mut self, name: &str) -> io::Result<S::Stream> {
        let sockets = self.sockets.clone();
        let addresses = tokio::select! {
            biased;
            Some(Ok(stream)) = self.first_success(None) => return Ok(stream),
            addresses = timeout(LOOKUP_TIMEOUT, sockets.resolve(name)) => addresses,
        };
        let mut addresses =
            addresses.map_err(|_| io::Error::other("the lookup of its name does not end"))??;
        self.suspects.retain(|suspect| addresses.contains(suspect));
        addresses.sort_by_key(|address| self.suspects.iter().position(|suspect| suspect == address));
        let mut outcome = Err(io::Error::other("its name has no address"));
        for address in &addresses {
            let patience = if Some(address) == addresses.last() { RETRY_AFTER } else { ATTEMPT_DELAY };
            self.attempts.spawn(attempt(sockets.clone(), address.clone()));
            let ended = timeout(patience, self.first_success(Some(address))).await;
            outcome = ended.ok().flatten().unwrap_or_else(|| Err(silent()));
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    /// The latest connection has reached the peer.
    pub(super) fn confirm(&mut self) {
        self.suspects.pop();
    }

    /// Waits until an attempt succeeds, one at the `watched` address fails, or none is left.
    async fn first_success(&mut self, watched: Option<&String>) -> Option<io::Result<S::Stream>> {
        loop {
            match self.attempts.join_next().await? {
                Ok((address, Ok(stream))) => {
                    self.attempts = JoinSet::new();
                    self.suspects.retain(|suspect| *suspect != address);
                    self.suspects.push(address);
                    return Some(Ok(stream));
                }
                Ok((address, Err(error))) if Some(&address) == watched => return Some(Err(error)),
                Ok(_) | Err(_) => {}
            }
        }
    }
}

async fn attempt<S: Sockets>(sockets: Arc<S>, address: String) -> Attempt<S> {
    let stream = timeout(CONNECT_TIMEOUT, sockets.connect(&address)).await;
    (address, stream.unwrap_or_else(|_| Err(silent())))
}

pub(super) fn silent() -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "the peer does not answer")
}

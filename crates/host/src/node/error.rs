/// Why a request has no answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AskError {
    /// No leader was found in time, or it was too busy. Nothing has happened.
    #[error("no leader was ready in time; nothing was done")]
    NoLeader,
    /// The request cannot be sent to the leader, for example because it is too large. Nothing has happened.
    #[error("the request cannot be sent to the leader, so nothing was done: {0}")]
    NotSent(String),
    /// The node has stopped. Nothing has happened.
    #[error("the node has stopped; nothing was done")]
    Stopped,
    /// The leader is gone, or too slow. The request may have been carried out, or may still be.
    #[error("the answer was lost; the request may have been carried out or not")]
    Unknown,
    /// The node's [folder was deleted](crate::node#deleted-folders), and the request needs a write or another node. Nothing has
    /// happened.
    #[error(
        "this server's data folder was deleted, so nothing was done. Take a backup before you stop the server"
    )]
    Deleted,
}

impl AskError {
    /// Whether the request may have had an effect. If not, you can ask again.
    ///
    /// If this returns true, the request can still arrive after your later ones and undo them, even if it is idempotent.
    ///
    /// To prevent that, give each request a client id and a sequence number. Send one at a time, and repeat it with the same
    /// number until it has an answer. Keep each client's highest number in the durable state, and apply a request only if its
    /// number is higher. A client that forgets its number in a restart needs a new id.
    pub fn may_have_happened(&self) -> bool {
        match self {
            Self::NoLeader | Self::NotSent(_) | Self::Stopped | Self::Deleted => false,
            Self::Unknown => true,
        }
    }
}

//! Client sessions, so that a command that is sent again is applied only once (thesis 6.3).
//!
//! A client that gets no answer sends its command again, perhaps to another leader. Then the log may contain
//! it twice. So each client numbers its commands, and the application remembers each client's latest number
//! with the reply.
//!
//! [`Sessions`] is the table for this. Make it a part of your replicated state, and include it in snapshots.
//! Its answers depend only on the entries applied so far, so it is the same on all servers.

use alloc::collections::BTreeMap;
use core::num::NonZeroUsize;

/// Remembers the latest command of each client, and the reply to it.
///
/// **A client must send one command at a time,** and repeat it until it has the reply. Otherwise, a later command can
/// overtake it, and it is never applied. A client that has lost its count, as in a restart, needs a new client number.
///
/// If the same entries are applied to two tables, they are equal and hash alike.
///
/// ```
/// # use althing::raft::{SessionError, Sessions};
/// # use core::num::NonZeroUsize;
/// let mut sessions = Sessions::new(NonZeroUsize::MIN);
/// let mut balance = 100;
/// let mut withdraw = |sessions: &mut Sessions<i32>, sequence| {
///     sessions.apply(7, sequence, || {
///         balance -= 30;
///         balance
///     })
/// };
/// assert_eq!(withdraw(&mut sessions, 1), Ok(70));
/// assert_eq!(withdraw(&mut sessions, 1), Ok(70), "sent again, applied once");
/// assert_eq!(withdraw(&mut sessions, 2), Ok(40));
/// assert_eq!(withdraw(&mut sessions, 1), Err(SessionError::Outdated { sequence: 1, latest: 2 }));
/// ```
///
/// # Pipelining
///
/// To have several commands in flight, use several client numbers, each for one command at a time. Each number counts
/// towards the table's [limit](Self::new). These commands may be applied in any order. If their order matters, send them
/// as one command.
///
/// ```
/// # use althing::raft::Sessions;
/// let mut sessions = Sessions::new(1_000.try_into()?);
/// let mut applied = Vec::new();
///
/// // One program uses the client numbers 70 and 71. Its second command overtakes the first,
/// // and both are sent again.
/// let first = (70, 1, "add a row");
/// let second = (71, 1, "add a column");
/// for (client, sequence, command) in [second, first, first, second] {
///     sessions.apply(client, sequence, || applied.push(command))?;
/// }
/// assert_eq!(applied, ["add a column", "add a row"]);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(try_from = "Image<R>", bound(deserialize = "R: serde::Deserialize<'de>"))
)]
pub struct Sessions<R> {
    /// The most clients that the table remembers.
    limit: NonZeroUsize,
    /// The number of uses so far. This is the table's clock.
    uses: u64,
    /// The session of each client: `clients.len() <= limit`.
    clients: BTreeMap<u64, Session<R>>,
    /// The clients in the order of their latest use. The first one is the next to be forgotten. This can
    /// always be computed from `clients`.
    #[cfg_attr(feature = "serde", serde(skip_serializing))]
    by_use: BTreeMap<u64, u64>,
}

/// What the table remembers about one client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Session<R> {
    /// The number of the client's latest command that was applied.
    sequence: u64,
    /// The reply to that command.
    reply: R,
    /// When the session was last used: at most [`Sessions::uses`].
    used: u64,
}

/// Why a command was not applied.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SessionError {
    /// A later command of the client has already been applied. The table cannot tell whether this one ever was. This is
    /// harmless only if the client sends [one command at a time](Sessions), because it then has the reply already.
    #[error("command {sequence} is outdated: command {latest} was already applied")]
    Outdated {
        /// The number of the command.
        sequence: u64,
        /// The number of the latest command that was applied.
        latest: u64,
    },
}

impl<R: Clone> Sessions<R> {
    /// A table that remembers at most `limit` clients. All servers of a cluster must use the same limit.
    ///
    /// Beyond the limit, the table forgets the client whose latest command is the oldest in the log. If that
    /// client then sends an old command again, it is applied again. So the limit should be far above the
    /// number of clients that are active at the same time.
    pub const fn new(limit: NonZeroUsize) -> Self {
        Self { limit, uses: 0, clients: BTreeMap::new(), by_use: BTreeMap::new() }
    }

    /// Applies the client's command number `sequence`, and returns its reply. If this command was already
    /// applied, returns the earlier reply. Both count as a use of the session.
    ///
    /// # Errors
    /// [`SessionError::Outdated`] if a later command of the client was already applied. Nothing changes then.
    pub fn apply(
        &mut self,
        client: u64,
        sequence: u64,
        command: impl FnOnce() -> R,
    ) -> Result<R, SessionError> {
        let reply = match self.clients.get(&client) {
            Some(session) if sequence < session.sequence => {
                return Err(SessionError::Outdated { sequence, latest: session.sequence });
            }
            Some(session) if sequence == session.sequence => session.reply.clone(),
            Some(_) | None => command(),
        };
        self.uses += 1;
        let session = Session { sequence, reply: reply.clone(), used: self.uses };
        if let Some(before) = self.clients.insert(client, session) {
            self.by_use.remove(&before.used);
        }
        self.by_use.insert(self.uses, client);
        if self.clients.len() > self.limit.get()
            && let Some((_, forgotten)) = self.by_use.pop_first()
        {
            self.clients.remove(&forgotten);
        }
        Ok(reply)
    }

    /// The number of the client's latest command and the reply to it, if the table remembers the client. This
    /// does not count as a use, because servers may look at different times.
    pub fn latest(&self, client: u64) -> Option<(u64, &R)> {
        self.clients.get(&client).map(|session| (session.sequence, &session.reply))
    }

    /// The number of clients that the table remembers.
    pub fn len(&self) -> usize {
        self.clients.len()
    }

    /// Whether the table remembers no client.
    pub fn is_empty(&self) -> bool {
        self.clients.is_empty()
    }

    /// The most clients that the table remembers.
    pub const fn limit(&self) -> NonZeroUsize {
        self.limit
    }
}

/// Why a serialised table is refused.
#[cfg(feature = "serde")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
enum ImageError {
    #[error("the table contains {0} clients, which is more than its limit")]
    TooMany(usize),
    #[error("client {0} has an invalid time of use: it is in the future, or another client has the same")]
    Time(u64),
}

/// The serialised form of a table.
#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
#[serde(bound(deserialize = "R: serde::Deserialize<'de>"))]
struct Image<R> {
    limit: NonZeroUsize,
    uses: u64,
    clients: BTreeMap<u64, Session<R>>,
}

#[cfg(feature = "serde")]
impl<R> TryFrom<Image<R>> for Sessions<R> {
    type Error = ImageError;

    fn try_from(Image { limit, uses, clients }: Image<R>) -> Result<Self, ImageError> {
        if clients.len() > limit.get() {
            return Err(ImageError::TooMany(clients.len()));
        }
        let mut by_use = BTreeMap::new();
        for (client, session) in &clients {
            if session.used > uses || by_use.insert(session.used, *client).is_some() {
                return Err(ImageError::Time(*client));
            }
        }
        Ok(Self { limit, uses, clients, by_use })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sessions(limit: usize) -> Sessions<&'static str> {
        Sessions::new(NonZeroUsize::new(limit).expect("more than none"))
    }

    /// Sends a command that was already applied, and panics if it is applied again.
    fn again(sessions: &mut Sessions<&'static str>, client: u64, sequence: u64) -> Option<&'static str> {
        sessions.apply(client, sequence, || panic!("applied again")).ok()
    }

    #[test]
    fn a_repeated_command_is_applied_once() {
        let mut sessions = sessions(2);
        assert_eq!(sessions.apply(1, 5, || "first"), Ok("first"));
        assert_eq!(again(&mut sessions, 1, 5), Some("first"));
        assert_eq!(sessions.apply(1, 9, || "second"), Ok("second"), "a client may skip numbers");
        assert_eq!(sessions.latest(1), Some((9, &"second")));
    }

    #[test]
    fn an_older_command_is_refused_and_changes_nothing() {
        let mut sessions = sessions(2);
        sessions.apply(1, 5, || "first").expect("new");
        let before = sessions.clone();
        let why = SessionError::Outdated { sequence: 4, latest: 5 };
        assert_eq!(sessions.apply(1, 4, || panic!("applied")), Err(why));
        assert_eq!(sessions, before);
        assert_eq!(alloc::format!("{why}"), "command 4 is outdated: command 5 was already applied");
    }

    #[test]
    fn different_clients_may_use_the_same_number() {
        let mut sessions = sessions(2);
        assert_eq!(sessions.apply(1, 5, || "one's"), Ok("one's"));
        assert_eq!(sessions.apply(2, 5, || "another's"), Ok("another's"));
        assert_eq!(
            (again(&mut sessions, 1, 5), again(&mut sessions, 2, 5)),
            (Some("one's"), Some("another's"))
        );
    }

    #[test]
    fn the_client_that_has_been_silent_for_longest_is_forgotten() {
        let mut sessions = sessions(2);
        sessions.apply(1, 1, || "a").expect("new");
        sessions.apply(2, 1, || "b").expect("new");
        again(&mut sessions, 1, 1);
        sessions.latest(2);
        sessions.apply(3, 1, || "c").expect("new");
        assert_eq!((sessions.len(), sessions.latest(2)), (2, None), "a retry is a use, a look is not");
        assert_eq!(sessions.apply(2, 1, || "b again"), Ok("b again"));
        assert_eq!(sessions.latest(1), None);
    }

    #[test]
    fn a_table_with_limit_one_remembers_one_client() {
        let mut sessions = sessions(1);
        for client in 0..5 {
            sessions.apply(client, 1, || "new").expect("new");
            assert_eq!((sessions.len(), sessions.latest(client)), (1, Some((1, &"new"))));
        }
    }
}

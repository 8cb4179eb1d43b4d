//! Client sessions, so that a command that is sent again is applied only once (thesis 6.3).
//!
//! A client that gets no answer sends its command again, perhaps to another leader. Then the log may contain
//! it twice. So each client registers and numbers its commands, and the application remembers each client's
//! latest number with the reply.
//!
//! [`Sessions`] is the table for this. Make it a part of your replicated state, and include it in snapshots.
//! Its answers depend only on the entries applied so far, so it is the same on all servers.

use alloc::collections::BTreeMap;
use core::fmt;
use core::num::NonZeroUsize;

/// Remembers the latest command of each client, and the reply to it.
///
/// A client first asks for a session, with a command in the log. Each server applies that command by calling
/// [`register`](Self::register), and the reply tells the client its [`ClientId`]. A client that has forgotten its sequence number, as in a
/// restart, registers again.
///
/// **A client must send one command at a time,** and repeat it until it has the reply. Otherwise, a later command can
/// overtake an earlier one, which is then never applied.
///
/// If the same entries are applied to two tables, they are equal and hash alike.
///
/// ```
/// # use althing::raft::{SessionError, Sessions};
/// # use core::num::NonZeroUsize;
/// let mut sessions = Sessions::new(NonZeroUsize::MIN);
/// let client = sessions.register();
///
/// let mut balance = 100;
/// let mut withdraw = |sessions: &mut Sessions<i32>, sequence| {
///     sessions.apply(client, sequence, || {
///         balance -= 30;
///         balance
///     })
/// };
/// assert_eq!(withdraw(&mut sessions, 1), Ok(70));
/// assert_eq!(withdraw(&mut sessions, 1), Ok(70), "sent again, applied once");
/// assert_eq!(withdraw(&mut sessions, 2), Ok(40));
/// assert_eq!(withdraw(&mut sessions, 1), Err(SessionError::Outdated { sequence: 1, latest: 2 }));
///
/// // This table has room for one client, so another client's command ends the first session.
/// let other = sessions.register();
/// assert_eq!(sessions.apply(other, 1, || 0), Ok(0));
/// assert_eq!(withdraw(&mut sessions, 2), Err(SessionError::Unknown { client }));
/// ```
///
/// A client cannot choose its own id:
///
/// ```compile_fail,E0308
/// # use althing::raft::Sessions;
/// let mut sessions = Sessions::new(core::num::NonZeroUsize::MIN);
/// sessions.apply(1, 1, || 0);
/// ```
///
/// # Pipelining
///
/// To have several commands in flight, register several times, and use each id for one command at a time. From its first
/// command, each id counts towards the table's [limit](Self::new). These commands may be applied in any order. If their order matters, send them
/// as one command.
///
/// ```
/// # use althing::raft::Sessions;
/// let mut sessions = Sessions::new(1_000.try_into()?);
/// let mut applied = Vec::new();
///
/// // One program has two sessions. Its second command overtakes the first, and both are sent again.
/// let first = (sessions.register(), 1, "add a row");
/// let second = (sessions.register(), 1, "add a column");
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
    /// The number of registrations and uses so far. This is the table's clock.
    uses: u64,
    /// The session of each client that has sent a command: `clients.len() <= limit`.
    clients: BTreeMap<ClientId, Session<R>>,
    /// The clients in the order of their latest use. The first one is the next to be forgotten. This can
    /// always be computed from `clients`.
    #[cfg_attr(feature = "serde", serde(skip_serializing))]
    by_use: BTreeMap<u64, ClientId>,
}

/// Names a client's session. [`Sessions::register`] issues it, and never issues the same id twice.
// The number is the table's clock at the registration.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct ClientId(u64);

impl ClientId {
    /// The id as bytes, for a message format without serde.
    pub const fn to_bytes(self) -> [u8; 8] {
        self.0.to_le_bytes()
    }

    /// The inverse of [`to_bytes`](Self::to_bytes).
    pub const fn from_bytes(bytes: [u8; 8]) -> Self {
        Self(u64::from_le_bytes(bytes))
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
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
#[non_exhaustive]
pub enum SessionError {
    /// The table has forgotten the client, or has never issued this id. It cannot tell whether it has applied the command
    /// before. The client must register again, and must treat the outcome of this command as unknown.
    #[error("client {client} has no session: it must register again")]
    Unknown {
        /// The id that came with the command.
        client: ClientId,
    },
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
    /// Beyond the limit, the table forgets the least recently used session, and refuses that
    /// client's commands from then on. So the limit should be far above the number of clients that are active at the same time.
    pub const fn new(limit: NonZeroUsize) -> Self {
        Self { limit, uses: 0, clients: BTreeMap::new(), by_use: BTreeMap::new() }
    }

    /// Begins a session, and returns its id. Call it when you apply a log entry, so that all servers issue the same id.
    ///
    /// A session takes no room until its first command, so a client may repeat its registration until it has a reply.
    /// An unused session ends like any other: when as many other clients as the limit allows have sent commands since.
    pub fn register(&mut self) -> ClientId {
        loop {
            self.uses += 1;

            // In a stored table, a client may have an id that it has chosen itself.
            let client = ClientId(self.uses);
            if !self.clients.contains_key(&client) {
                return client;
            }
        }
    }

    /// Applies the client's command number `sequence`, and returns its reply. If this command was already
    /// applied, returns the earlier reply. Both count as a use of the session.
    ///
    /// # Errors
    /// [`SessionError`] if the client has no session, or a later command of it was already applied. Nothing changes then.
    pub fn apply(
        &mut self,
        client: ClientId,
        sequence: u64,
        command: impl FnOnce() -> R,
    ) -> Result<R, SessionError> {
        let reply = match self.clients.get(&client) {
            Some(session) if sequence < session.sequence => {
                return Err(SessionError::Outdated { sequence, latest: session.sequence });
            }
            Some(session) if sequence == session.sequence => session.reply.clone(),
            Some(_) => command(),
            None if self.is_new(client) => command(),
            None => return Err(SessionError::Unknown { client }),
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
    pub fn latest(&self, client: ClientId) -> Option<(u64, &R)> {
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

    /// Whether a client that is not in the table has registered, and has certainly sent no command yet.
    fn is_new(&self, ClientId(registered): ClientId) -> bool {
        let is_issued = (1..=self.uses).contains(&registered);

        // Only a full table forgets. A forgotten client registered before its last command, and that command came before
        // the latest use of every client that remains.
        let is_full = self.clients.len() == self.limit.get();
        let may_be_forgotten = is_full && self.by_use.range(..registered).next().is_none();

        is_issued && !may_be_forgotten
    }
}

/// Why a serialised table is refused.
#[cfg(feature = "serde")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
enum ImageError {
    #[error("the table contains {0} clients, which is more than its limit")]
    TooMany(usize),
    #[error("client {0} has an invalid time of use: it is in the future, or another client has the same")]
    Time(ClientId),
}

/// The serialised form of a table.
#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
#[serde(bound(deserialize = "R: serde::Deserialize<'de>"))]
struct Image<R> {
    limit: NonZeroUsize,
    uses: u64,
    clients: BTreeMap<ClientId, Session<R>>,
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

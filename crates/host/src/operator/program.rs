//! The names of a program.

/// Describes your program. Implement it for any type, such as that of your arguments.
pub trait Program: 'static {
    /// The command's name. It is also the default name of a cluster.
    const NAME: &'static str;
    /// Its version, as `status` shows it.
    const VERSION: &'static str;
    /// The default folder for its data. In a git checkout, a new one is created below `.git/althing-servers` instead, where
    /// `git clean` cannot delete it. A linked worktree appends its own name to `althing-servers`.
    const DATA: &'static str;
    /// The command that starts a server.
    const SERVE: &'static str = Self::NAME;
    /// The [version](crate::node::Config::version) of the machine's types, in folders, snapshots and backups.
    const DATA_VERSION: u32 = 1;
}

/// A word that a shell passes on unchanged, for commands that an operator is to copy.
pub(super) fn quoted(word: &str) -> String {
    shlex::try_quote(word).map_or_else(|_| word.escape_debug().to_string(), Into::into)
}

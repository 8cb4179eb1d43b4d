//! Tokens show who makes a request. They are in a file, one in a line: a hash, the role of its owner, and the owner's name.
//! People edit and copy that file, so blank lines, comments, spacing and byte order marks don't matter.

use std::collections::HashMap;
use std::fs;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use althing::task_market::Text;
use althing_host::journal::storage::sync_parent;
use anyhow::{Context, Result, anyhow, bail, ensure};
use aws_lc_rs::digest::{SHA256, digest};

use crate::service::Caller;

/// Each token that this program creates begins like this.
pub(crate) const PREFIX: &str = "althing_";

/// A file with tokens.
#[derive(Debug)]
pub struct Tokens {
    file: PathBuf,
    read: Mutex<Read>,
}

/// What the file said the last time. With a thousand tokens, it would take too long to parse it for each request.
#[derive(Debug, Default)]
struct Read {
    bytes: Vec<u8>,
    /// The owners, by their hashes.
    owners: HashMap<String, Owner>,
}

/// Who has a token.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Owner {
    /// The name. Agents act under it.
    pub name: Text,
    /// Whether it may cancel tasks.
    pub is_manager: bool,
    /// The SHA-256 hash of the token, in hexadecimal.
    hash: String,
}

/// A line of the file. Blank lines and comments have no owner.
struct Line {
    text: String,
    owner: Option<Owner>,
}

impl From<Owner> for Caller {
    fn from(Owner { name, is_manager, .. }: Owner) -> Self {
        Self::Known { name, is_manager }
    }
}

impl Tokens {
    /// The tokens in this file.
    pub fn new(file: PathBuf) -> Self {
        Self { file, read: Mutex::default() }
    }

    /// Finds the owner of a token. Every change of the file counts at once. Only hashes are compared, so the time that this
    /// takes doesn't tell how much of the token was right.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn find(&self, token: &str) -> Result<Option<Owner>> {
        let bytes = self.bytes()?;
        let mut read = self.read.lock().unwrap_or_else(PoisonError::into_inner);
        if read.bytes != bytes {
            let owners = self
                .parse(&bytes)?
                .into_iter()
                .filter_map(|line| line.owner)
                .map(|owner| (owner.hash.clone(), owner))
                .collect();
            *read = Read { bytes, owners };
        }
        Ok(read.owners.get(&hash(token)).cloned())
    }

    /// All who have a token.
    ///
    /// # Errors
    /// If the file cannot be read, or has other lines.
    pub fn owners(&self) -> Result<Vec<Owner>> {
        Ok(self.parse(&self.bytes()?)?.into_iter().filter_map(|line| line.owner).collect())
    }

    fn bytes(&self) -> Result<Vec<u8>> {
        let file = self.file.display();
        fs::read(&self.file).map_err(|error| {
            anyhow!("cannot read {file}: {error}. `althing-market token add NAME --tokens {file}` creates it")
        })
    }

    fn parse(&self, bytes: &[u8]) -> Result<Vec<Line>> {
        let file = self.file.display();
        let text = althing_table::text::decode(bytes).with_context(|| format!("cannot read {file}"))?;
        let describe = |number| {
            format!(
                "line {number} of {file} is not a token: expected a hash, `agent` or `manager`, and a name"
            )
        };
        let lines = text.lines().flat_map(|line| line.split('\r')).zip(1..);
        lines.map(|(line, number)| Line::parse(line).with_context(|| describe(number))).collect()
    }

    /// Creates a token.
    ///
    /// # Errors
    /// If the owner has one already, or the file cannot be changed.
    pub fn add(&self, name: &str, is_manager: bool) -> Result<String> {
        crate::service::check("name", name)?;
        let mut random = [0; 32];
        aws_lc_rs::rand::fill(&mut random).map_err(|_| anyhow!("the system has no random numbers"))?;
        let token = format!("{PREFIX}{}", hex::encode(random));
        let text = format!("{} {} {name}", hash(&token), if is_manager { "manager" } else { "agent" });
        self.change(|lines| {
            ensure!(
                !lines.iter().any(|line| line.is_of(name)),
                "`{name}` has a token already: remove it first"
            );
            lines.push(Line::parse(&text).context("the name is empty")?);
            Ok(())
        })?;
        Ok(token)
    }

    /// Removes the token of this owner. It is refused from now on.
    ///
    /// # Errors
    /// If there is none, or the file cannot be changed.
    pub fn remove(&self, name: &str) -> Result<()> {
        self.change(|lines| {
            let before = lines.len();
            lines.retain(|line| !line.is_of(name));
            ensure!(lines.len() < before, "`{name}` has no token");
            Ok(())
        })
    }

    /// Replaces the file, so that a server never sees half of a change.
    fn change(&self, change: impl FnOnce(&mut Vec<Line>) -> Result<()>) -> Result<()> {
        // The draft has a fixed name, so it is also the lock. Only its owner can read it.
        let file = self.file.with_added_extension("new");
        let mut builder = tempfile::Builder::new();
        builder.prefix(file.file_name().unwrap_or_default()).rand_bytes(0);
        let mut draft = match builder.tempfile_in(file.parent().unwrap_or(Path::new("."))) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                bail!("somebody else changes the tokens. If not, remove {}", file.display())
            }
            draft => draft.with_context(|| format!("cannot create {}", file.display()))?,
        };

        let mut lines = if self.file.exists() { self.parse(&self.bytes()?)? } else { Vec::new() };
        change(&mut lines)?;
        lines.iter().try_for_each(|line| writeln!(draft, "{}", line.text))?;
        draft.as_file().sync_all()?;
        draft.persist(&self.file).map_err(|error| error.error)?;
        // Otherwise, a removed token could be valid again after a power cut.
        sync_parent(&self.file)
            .with_context(|| format!("{} has changed, but a power cut may undo that", self.file.display()))
    }
}

impl Line {
    fn parse(text: &str) -> Option<Self> {
        let text = trimmed(text);
        if text.is_empty() || text.starts_with('#') {
            return Some(Self { text: text.into(), owner: None });
        }
        let (hash, rest) = text.split_once(char::is_whitespace)?;
        let (role, name) = rest.trim_start().split_once(char::is_whitespace)?;
        let is_manager = match role {
            "agent" => false,
            "manager" => true,
            _ => return None,
        };
        let owner = Owner { name: trimmed(name).into(), is_manager, hash: hash.to_ascii_lowercase() };
        Some(Self { text: text.into(), owner: Some(owner) })
    }

    fn is_of(&self, name: &str) -> bool {
        self.owner.as_ref().is_some_and(|owner| &*owner.name == trimmed(name))
    }
}

/// Removes the spaces and byte order marks at both ends.
pub(crate) fn trimmed(text: &str) -> &str {
    text.trim_matches(|character: char| character.is_whitespace() || character == '\u{feff}')
}

fn hash(token: &str) -> String {
    hex::encode(digest(&SHA256, token.as_bytes()))
}

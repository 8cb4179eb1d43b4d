//! Tokens show who makes a request. They are in a file, one in a line: a hash, the role of its owner, and the owner's name.

use std::collections::HashMap;
use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Write};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use althing::task_market::Text;
use althing_host::journal::storage::sync_parent;
use anyhow::{Context, Result, anyhow, bail, ensure};
use aws_lc_rs::digest::{SHA256, digest};

use crate::service::Caller;

/// A file with tokens.
#[derive(Debug)]
pub struct Tokens {
    file: PathBuf,
    read: Mutex<Read>,
}

/// What the file said the last time. With a thousand tokens, it would take too long to parse it for each request.
#[derive(Debug, Default)]
struct Read {
    text: String,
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
        let text = self.text()?;
        let mut read = self.read.lock().unwrap_or_else(PoisonError::into_inner);
        if read.text != text {
            let owners = self.parse(&text)?.into_iter().map(|owner| (owner.hash.clone(), owner)).collect();
            *read = Read { text, owners };
        }
        Ok(read.owners.get(&hash(token)).cloned())
    }

    /// All who have a token.
    ///
    /// # Errors
    /// If the file cannot be read, or has other lines.
    pub fn owners(&self) -> Result<Vec<Owner>> {
        self.parse(&self.text()?)
    }

    fn text(&self) -> Result<String> {
        let file = self.file.display();
        fs::read_to_string(&self.file).map_err(|error| {
            anyhow!("cannot read {file}: {error}. `althing-market token add NAME --tokens {file}` creates it")
        })
    }

    fn parse(&self, text: &str) -> Result<Vec<Owner>> {
        let file = self.file.display();
        let read = |line: &str| {
            let mut parts = line.splitn(3, ' ');
            let (hash, role, name) = (parts.next()?, parts.next()?, parts.next()?);
            let is_manager = match role {
                "agent" => false,
                "manager" => true,
                _ => return None,
            };
            Some(Owner { name: name.into(), is_manager, hash: hash.into() })
        };
        let describe = |number| format!("line {number} of {file} is not a token");
        let owners = text.lines().zip(1..);
        owners.map(|(line, number)| read(line).with_context(|| describe(number))).collect()
    }

    /// Creates a token.
    ///
    /// # Errors
    /// If the owner has one already, or the file cannot be changed.
    pub fn add(&self, name: &str, is_manager: bool) -> Result<String> {
        crate::service::check("name", name)?;
        let mut random = [0; 32];
        aws_lc_rs::rand::fill(&mut random).map_err(|_| anyhow!("the system has no random numbers"))?;
        let token = format!("althing_{}", hexadecimal(&random));
        let owner = Owner { name: name.into(), is_manager, hash: hash(&token) };
        self.change(|owners| {
            let is_known = owners.iter().any(|known| known.name == owner.name);
            ensure!(!is_known, "`{name}` has a token already: remove it first");
            owners.push(owner);
            Ok(())
        })?;
        Ok(token)
    }

    /// Removes the token of this owner. It is refused from now on.
    ///
    /// # Errors
    /// If there is none, or the file cannot be changed.
    pub fn remove(&self, name: &str) -> Result<()> {
        self.change(|owners| {
            let before = owners.len();
            owners.retain(|owner| &*owner.name != name);
            ensure!(owners.len() < before, "`{name}` has no token");
            Ok(())
        })
    }

    /// Replaces the file, so that a server never sees half of a change.
    fn change(&self, change: impl FnOnce(&mut Vec<Owner>) -> Result<()>) -> Result<()> {
        let file = self.file.with_added_extension("new");
        let mut options = OpenOptions::new();
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut new = match options.open(&file) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                bail!("somebody else changes the tokens. If not, remove {}", file.display())
            }
            new => new.with_context(|| format!("cannot create {}", file.display()))?,
        };
        let written: Result<()> = (|| {
            let mut owners = if self.file.exists() { self.owners()? } else { Vec::new() };
            change(&mut owners)?;
            for Owner { name, is_manager, hash } in owners {
                writeln!(new, "{hash} {} {name}", if is_manager { "manager" } else { "agent" })?;
            }
            new.sync_all()?;
            Ok(fs::rename(&file, &self.file)?)
        })();
        if written.is_err() {
            let _ = fs::remove_file(&file); // The first error says more.
        }
        written?;
        // Otherwise, a removed token could be valid again after a power cut.
        sync_parent(&self.file)
            .with_context(|| format!("{} has changed, but a power cut may undo that", self.file.display()))
    }
}

fn hash(token: &str) -> String {
    hexadecimal(digest(&SHA256, token.as_bytes()).as_ref())
}

fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

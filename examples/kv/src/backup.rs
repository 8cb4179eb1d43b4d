//! Copies all keys to a file, and back.
//!
//! The file consists of `SET` commands. So `redis-cli --pipe` can restore it, too, even into Redis itself. The last command
//! says how many there are, and shows that the file is complete.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use althing::Durable;
use althing::replicated::Rules;
use althing_host::operator::NewFile;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;

use crate::client::Connection;
use crate::command::Reply;
use crate::connection::Server;
use crate::program::operator;
use crate::resp;
use crate::store::Table;

/// How many commands travel together.
const BATCH: usize = 256;
/// How many bytes of a file are read at once.
const READ: usize = 1 << 20;

/// A copy of all keys that a client is fetching, part by part.
pub struct Backup {
    table: Table,
    latest: Option<Table>,
    keys: usize,
    is_complete: bool,
}

/// The next part, in reply to `BACKUP`. The first one begins a new copy, and null follows the last. `BACKUP RESCUE` works
/// without a majority, too.
pub async fn next<R: Rules>(backup: &mut Option<Backup>, server: &Server<R>, rescue: bool) -> Reply {
    if backup.is_none() {
        match operator(server).copy(rescue).await {
            Ok(table) => *backup = Some(Backup { table, latest: None, keys: 0, is_complete: false }),
            Err(error) => return Reply::Error(format!("UNAVAILABLE {error}")),
        }
    }
    match backup.as_mut().and_then(Backup::next) {
        Some(text) => Reply::Text(text.into()),
        None => {
            *backup = None;
            Reply::Null
        }
    }
}

impl Backup {
    fn next(&mut self) -> Option<Vec<u8>> {
        if self.is_complete {
            return None;
        }
        let mut text = Vec::new();
        let part = self.table.part_after(self.latest.as_ref());
        match &part {
            Some(part) => part.entries().for_each(|(key, value)| {
                resp::write_request(&[b"SET", key, value], &mut text);
                self.keys += 1;
            }),
            None => resp::write_request(&[b"ECHO", end(self.keys).as_bytes()], &mut text),
        }
        (self.is_complete, self.latest) = (part.is_none(), part);
        Some(text)
    }
}

/// What the last command of a complete file says.
fn end(keys: usize) -> String {
    format!("These were all {keys} keys.")
}

/// Writes all keys of the cluster to a new file. Returns how many bytes it has.
pub async fn save(connection: &mut Connection, path: &Path, rescue: bool) -> Result<u64> {
    let mut file = NewFile::create(path)?;
    loop {
        match connection.ask(if rescue { "BACKUP RESCUE" } else { "BACKUP" }).await? {
            Reply::Text(part) => file.append(&part)?,
            Reply::Null => return Ok(file.publish()?),
            Reply::Error(error) => bail!("{}", error.trim_start_matches("UNAVAILABLE ")),
            other => bail!("the server replied {other:?}"),
        };
    }
}

/// Writes all keys of a file to the cluster. Those that exist stay as they are. Returns how many were written, and how many
/// existed.
pub async fn restore(connection: &mut Connection, path: &Path) -> Result<(usize, usize)> {
    // First the whole file, so that nothing is written if it is damaged.
    let (mut keys, mut is_complete) = (0, false);
    for request in Requests::open(path)? {
        match &request?[..] {
            [name, _, _] if &name[..] == b"SET" && !is_complete => keys += 1,
            [_, text] if text[..] == *end(keys).as_bytes() && !is_complete => is_complete = true,
            _ => bail!("{} is not a backup of kv", path.display()),
        }
    }
    ensure!(is_complete, "{} is incomplete", path.display());
    let (mut batch, mut written, mut existed) = (Vec::new(), 0, 0);
    let mut requests = Requests::open(path)?.peekable();
    while let Some(request) = requests.next() {
        let mut request = request?;
        if request.len() == 3 {
            request.push(Bytes::from_static(b"NX"));
            batch.push(request);
        }
        if batch.len() == BATCH || requests.peek().is_none() {
            for reply in connection.ask_all(&batch).await? {
                match reply {
                    Reply::Status(_) => written += 1,
                    Reply::Null => existed += 1,
                    other => bail!("the server replied {other:?}. Run this again to go on"),
                }
            }
            batch.clear();
        }
    }
    Ok((written, existed))
}

/// Reads the requests in a file.
struct Requests {
    path: PathBuf,
    file: File,
    bytes: Vec<u8>,
    /// How many of the bytes were returned.
    taken: usize,
}

impl Requests {
    fn open(path: &Path) -> Result<Self> {
        let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
        Ok(Self { path: path.to_path_buf(), file, bytes: Vec::new(), taken: 0 })
    }

    fn read(&mut self) -> Result<Option<Vec<Bytes>>> {
        loop {
            match resp::parse(&self.bytes[self.taken..]) {
                Ok(Some((request, bytes))) => {
                    self.taken += bytes;
                    return Ok(Some(request));
                }
                Ok(None) => {}
                Err(resp::Malformed(problem)) => bail!("{} is damaged: {problem}", self.path.display()),
            }
            self.bytes.drain(..std::mem::take(&mut self.taken));
            let read = (&mut self.file).take(READ as u64).read_to_end(&mut self.bytes)?;
            if read == 0 {
                let path = self.path.display();
                ensure!(self.bytes.is_empty(), "{path} is damaged: it ends in the middle of a command");
                return Ok(None);
            }
        }
    }
}

impl Iterator for Requests {
    type Item = Result<Vec<Bytes>>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

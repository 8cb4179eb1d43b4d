//! Reads recordings.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::outbox::Op;
use althing::recording::{Line, Start, VERSION};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::tools::audit::{AuditError, Recorded};

/// A line of a recording, and where it was found.
pub(super) struct Item<M: Machine> {
    pub(super) node: NodeId,
    pub(super) file: Arc<Path>,
    pub(super) line: u64,
    pub(super) what: What<M>,
}

pub(super) enum What<M: Machine> {
    /// The beginning of the file is missing, so nobody knows in which state the machine was.
    Skipped,
    Start(Box<StartOf<M>>),
    Step(LineOf<M>),
}

pub(super) type StartOf<M> = Start<<M as Machine>::Config, <M as Machine>::Durable, Vec<Op<M>>>;
/// The operations stay text, because that is faster to compare.
pub(super) type LineOf<M> = Line<Event<M>, Box<RawValue>>;

impl<M: Machine> Item<M> {
    pub(super) fn at(&self) -> u64 {
        match &self.what {
            What::Skipped => 0,
            What::Start(start) => start.at,
            What::Step(line) => line.at,
        }
    }
}

pub(super) fn malformed(file: &Path, line: u64, reason: &serde_json::Error) -> AuditError {
    AuditError::Malformed { file: file.to_path_buf(), line, reason: reason.to_string() }
}

/// What each [`Start`] begins with, and nothing else does.
const START: &[u8] = b"{\"althing_recording\"";

/// The beginning of a [`Start`].
#[derive(Deserialize)]
struct Head {
    althing_recording: u32,
    #[serde(deserialize_with = "server")]
    node: NodeId,
    at: u64,
}

fn server<'de, D: serde::Deserializer<'de>>(from: D) -> Result<NodeId, D::Error> {
    NodeId::deserialize(from)?.server().map_err(serde::de::Error::custom)
}

/// The files of an audit.
pub(super) struct Sorted {
    /// Those of each server, in the order in which they were written.
    pub(super) files: BTreeMap<NodeId, Vec<PathBuf>>,
    /// How many lines the files without a start have. Only a start names its server, so these belong to none.
    pub(super) lines_without_start: u64,
}

pub(super) fn sort(files: impl IntoIterator<Item = impl AsRef<Path>>) -> Result<Sorted, AuditError> {
    let (mut found, mut text) = (Vec::new(), Vec::new());
    let mut lines_without_start = 0;
    'files: for path in files {
        let path = path.as_ref();
        let (mut file, mut line) = (open(path)?, 0);
        while read_line(path, &mut file, &mut text)? {
            line += 1;
            if text.starts_with(START) {
                let head: Head = parse(&text).map_err(|error| malformed(path, line, &error))?;
                if head.althing_recording != VERSION {
                    return Err(AuditError::Version {
                        file: path.to_path_buf(),
                        found: head.althing_recording,
                    });
                }
                found.push((head.at, head.node, path.to_path_buf()));
                continue 'files;
            }
        }
        lines_without_start += line;
    }
    found.sort();
    let mut sorted: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (_, node, path) in found {
        sorted.entry(node).or_default().push(path);
    }
    Ok(Sorted { files: sorted, lines_without_start })
}

/// Reads the files of a server, and passes on each line until `take` returns false.
pub(super) fn read<M: Recorded>(
    node: NodeId,
    files: Vec<PathBuf>,
    mut take: impl FnMut(Item<M>) -> bool,
) -> Result<(), AuditError> {
    let mut text = Vec::new();
    for path in files {
        let (mut file, path): (_, Arc<Path>) = (open(&path)?, path.into());
        let (mut line, mut has_started) = (0, false);
        while read_line(&path, &mut file, &mut text)? {
            line += 1;
            let is_start = text.starts_with(START);
            has_started |= is_start;
            let what = match (has_started, is_start) {
                (false, _) => Ok(What::Skipped),
                (true, true) => parse(&text).map(What::Start),
                (true, false) => parse(&text).map(What::Step),
            };
            let what = what.map_err(|error| malformed(&path, line, &error))?;
            if !take(Item { node, file: Arc::clone(&path), line, what }) {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Reads a line. Returns false if nothing is left, or the server was killed while it wrote this line.
fn read_line(path: &Path, file: &mut impl BufRead, text: &mut Vec<u8>) -> Result<bool, AuditError> {
    text.clear();
    let read = file.read_until(b'\n', text);
    read.map_err(|source| AuditError::Unreadable { file: path.to_path_buf(), source })?;
    Ok(text.last() == Some(&b'\n'))
}

fn open(path: &Path) -> Result<BufReader<File>, AuditError> {
    let unreadable = |source| AuditError::Unreadable { file: path.to_path_buf(), source };
    Ok(BufReader::with_capacity(1 << 20, File::open(path).map_err(unreadable)?))
}

fn parse<T: DeserializeOwned>(text: &[u8]) -> serde_json::Result<T> {
    serde_json::from_slice(text)
}

//! Reads what a program prints.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::path::PathBuf;

use althing_table::text::escaped_lines;
use serde::Serialize;
use tempfile::NamedTempFile;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{ChildStderr, ChildStdout};
use tokio::sync::watch;

use super::own_tokens::Masking;

/// The longest output that can be a result.
pub(super) const MAX_RESULT_BYTES: usize = 256 << 10;
/// How much of a longer output is saved, so that a runaway program doesn't fill the disk.
pub(super) const MAX_SAVED_BYTES: u64 = 1 << 30;
/// How much of the end of each stream the server keeps.
const TAIL_BYTES: usize = 4 << 10;
/// How much of the last line goes into a note.
const LINE_BYTES: usize = 1_000;
const CHUNK_BYTES: usize = 64 << 10;
/// More than a pipe holds.
const MAX_BUFFERED_BYTES: usize = 4 << 20;

/// A program's standard output: in memory while it is short, and otherwise in a temporary file.
#[derive(Default)]
pub(super) struct Output {
    /// Its first [`MAX_RESULT_BYTES`].
    pub(super) start: Vec<u8>,
    pub(super) length: u64,
    file: Option<io::Result<NamedTempFile>>,
    is_discarded: bool,
}

/// The ends of both streams.
#[derive(Clone, Default, Serialize)]
pub(super) struct Tails {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) stdout: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) stderr: String,
}

/// A pipe from a program.
struct Pipe<R> {
    reader: R,
    /// Its sender is dropped when the program is dead.
    is_alive: watch::Receiver<()>,
    chunk: Vec<u8>,
    tail: Vec<u8>,
    /// How much was read since the program's death.
    drained: usize,
    /// `None` after the end.
    masking: Option<Masking>,
}

/// Collects standard output, and passes standard error on.
pub(super) async fn read(
    stdout: ChildStdout,
    stderr: ChildStderr,
    mut output: Output,
    is_alive: watch::Receiver<()>,
) -> (Output, Tails) {
    let (mut stdout, mut stderr) = (Pipe::new(stdout, is_alive.clone()), Pipe::new(stderr, is_alive));
    let collect = async {
        while let Some(chunk) = stdout.next().await {
            output.push(&chunk);
        }
    };
    tokio::join!(collect, log(&mut stderr));
    (output, Tails::new(&stdout.tail, &stderr.tail))
}

/// The log may quote the task, so it is escaped.
async fn log(errors: &mut Pipe<ChildStderr>) {
    let (mut log, mut unwritten) = (tokio::io::stderr(), Vec::new());
    while let Some(chunk) = errors.next().await {
        unwritten.extend(chunk);
        // The next chunk may complete the last character.
        let cut = unwritten.utf8_chunks().last().map_or(0, |chunk| chunk.invalid().len());
        let text =
            escaped_lines(&String::from_utf8_lossy(unwritten.drain(..unwritten.len() - cut).as_slice()));
        let _ = log.write_all(text.as_bytes()).await; // Nobody may read it.
    }
    let _ = log.write_all(String::from_utf8_lossy(&unwritten).as_bytes()).await;
    let _ = log.flush().await;
}

impl<R: AsyncRead + AsFd + Unpin> Pipe<R> {
    fn new(reader: R, is_alive: watch::Receiver<()>) -> Self {
        let masking = Some(Masking::default());
        Self { reader, is_alive, chunk: vec![0; CHUNK_BYTES], tail: Vec::new(), drained: 0, masking }
    }

    /// The next bytes, without this worker's secrets.
    async fn next(&mut self) -> Option<Vec<u8>> {
        self.masking.as_ref()?;
        let bytes = match self.read().await {
            Some(length) => self.masking.as_mut()?.pass(&self.chunk[..length], false),
            None => self.masking.take()?.pass(&[], true),
        };

        self.tail.extend_from_slice(&bytes);
        self.tail.drain(..self.tail.len().saturating_sub(2 * TAIL_BYTES));
        Some(bytes)
    }

    /// Fills the chunk, and returns its length. A process that is out of reach can keep the pipe open. So once the program is
    /// dead, an empty pipe is the end.
    async fn read(&mut self) -> Option<usize> {
        let length = tokio::select! {
            biased;
            _ = self.is_alive.changed() => {
                let length = rustix::io::read(&self.reader, &mut self.chunk[..]).ok()?;
                self.drained += length;
                length
            }
            length = self.reader.read(&mut self.chunk) => length.ok()?,
        };
        (length > 0 && self.drained <= MAX_BUFFERED_BYTES).then_some(length)
    }
}

impl Output {
    /// For a program of which only the tails matter.
    pub(super) fn discarded() -> Self {
        Self { is_discarded: true, ..Self::default() }
    }

    pub(super) fn push(&mut self, chunk: &[u8]) {
        if self.is_discarded {
            return;
        }
        let room = MAX_RESULT_BYTES - self.start.len();
        if chunk.len() > room {
            let allowed = MAX_SAVED_BYTES.saturating_sub(self.length).min(chunk.len() as u64) as usize;
            let file = self.take_file();
            self.file = Some(file.and_then(|mut file| file.write_all(&chunk[..allowed]).map(|()| file)));
        }
        self.start.extend_from_slice(&chunk[..chunk.len().min(room)]);
        self.length += chunk.len() as u64;
    }

    /// Keeps the output in a file that outlives this process.
    pub(super) fn save(&mut self) -> Result<PathBuf, String> {
        let mut file = self.take_file();
        let path = file.as_mut().map_err(|error| error.to_string()).map(|file| {
            file.disable_cleanup(true);
            file.path().to_owned()
        });
        self.file = Some(file);
        path
    }

    fn take_file(&mut self) -> io::Result<NamedTempFile> {
        self.file.take().unwrap_or_else(|| {
            let mut file = NamedTempFile::with_prefix("althing-output-")?;
            file.write_all(&self.start).map(|()| file)
        })
    }
}

impl Tails {
    pub(super) fn new(stdout: &[u8], stderr: &[u8]) -> Self {
        let [stdout, stderr] =
            [stdout, stderr].map(|it| String::from_utf8_lossy(last(it, TAIL_BYTES)).into_owned());
        Self { stdout, stderr }
    }

    /// The last line of standard error, or else of standard output, after a colon.
    pub(super) fn last_line(&self) -> String {
        let line = [&self.stderr, &self.stdout].into_iter().find_map(|it| it.trim().lines().next_back());
        line.map(|line| format!(": {}", String::from_utf8_lossy(last(line.as_bytes(), LINE_BYTES))))
            .unwrap_or_default()
    }
}

/// The last `count` bytes, without the rest of a character that began before them.
fn last(bytes: &[u8], count: usize) -> &[u8] {
    let Some(cut @ 1..) = bytes.len().checked_sub(count) else { return bytes };
    let partial = bytes[cut..].iter().take(3).take_while(|byte| **byte & 0xc0 == 0x80).count();
    &bytes[cut + partial..]
}

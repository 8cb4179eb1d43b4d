//! Writes logs and errors to standard error, with this command's flags in place of the library's names.
//!
//! A thread does the writing, so that a full pipe stops neither the voter nor its handling of signals.

use std::io::{self, IsTerminal, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};
use std::thread;
use std::time::Duration;

const FLAGS: [(&str, &str); 8] = [
    ("`Setup::generation`", "--generation"),
    ("`Setup::listen`", "--listen"),
    ("call `Election::join_above`", "start them with --tokens-above"),
    ("`Election::join_above`", "--tokens-above"),
    (
        "use certificates, listen on 127.0.0.1, or allow it",
        "use --certificates, or --allow-remote on a network that you trust",
    ),
    (". A contractor needs a new id, and after a manager's loss all need empty folders", ""),
    ("needs a candidate", "needs a voter with a program"),
    (", so any work under the lease is cancelled", ""),
];
const MAX_WAITING_LINES: usize = 1_000;
/// How long the process waits at its end for standard error to take the last lines.
const LAST_WAIT: Duration = Duration::from_secs(1);

/// Takes one line in each call, as the logger writes them. `None` ends the thread.
#[derive(Clone)]
struct Queue {
    lines: SyncSender<Option<String>>,
    dropped: Arc<AtomicUsize>,
}

pub(crate) struct Log {
    queue: Queue,
    ended: Receiver<()>,
}

impl Write for Queue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(line).into_owned();
        let text = FLAGS.iter().fold(text, |text, (name, flag)| text.replace(name, flag));
        if self.lines.try_send(Some(text)).is_err() {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Log {
    pub(crate) fn start() -> Self {
        let (lines, waiting) = sync_channel(MAX_WAITING_LINES);
        let (end, ended) = channel();
        let queue = Queue { lines, dropped: Arc::default() };
        let dropped = queue.dropped.clone();
        thread::spawn(move || {
            // A closed terminal must not stop the voter, so errors are ignored.
            while let Ok(Some(line)) = waiting.recv() {
                let _ = io::stderr().write_all(line.as_bytes());
                if let count @ 1.. = dropped.swap(0, Ordering::Relaxed) {
                    let _ = writeln!(
                        io::stderr(),
                        "{count} lines of the log were lost, because standard error was full"
                    );
                }
            }
            let _ = end.send(());
        });
        let writer = queue.clone();
        let log = tracing_subscriber::fmt().with_target(false).with_ansi(io::stderr().is_terminal());
        log.with_writer(move || writer.clone()).init();
        Self { queue, ended }
    }

    /// Writes the remaining lines, and the error that ends the process.
    pub(crate) fn finish(mut self, error: Option<&anyhow::Error>) {
        if let Some(error) = error {
            let text = error.to_string().replace(char::is_control, " ");
            let _ = self.queue.write_all(format!("althing-lead: {text}\n").as_bytes());
        }
        let _ = self.queue.lines.try_send(None);
        let _ = self.ended.recv_timeout(LAST_WAIT);
    }
}

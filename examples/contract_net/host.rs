//! What a machine needs from its node: a journal, timers, an inbox, and a way to send.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use althing::contract_net::{Message, TaskId};
use althing::machine::WriteOf;
use althing::{Durable, Event, Machine, NodeId, Op, Outbox};
use anyhow::{Context, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::contractor::{Attempt, Progress};

/// The manager's node. The agents' nodes count from 0.
pub(crate) const MANAGER: NodeId = NodeId::outside(u32::MAX);

/// The disk, the timers and the network of one machine.
pub(crate) struct Host<M: Machine> {
    pub(crate) id: NodeId,
    /// Takes events from the network and from the workers.
    pub(crate) inbox: Sender<Mail<M>>,
    pub(crate) outgoing: Sender<Outgoing>,
    mail: Receiver<Mail<M>>,
    journal: Journal,
    /// When each armed timer expires.
    timers: BTreeMap<M::Timer, Instant>,
}

/// What a node receives.
pub(crate) enum Mail<M: Machine> {
    Event(Event<M>),
    Shutdown,
}

/// What leaves a node.
pub(crate) enum Outgoing {
    Message { from: NodeId, to: NodeId, message: Message },
    Report(Report),
}

/// What a node tells its operator.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Report {
    Progress(Attempt, Progress),
    /// The task will never have a result. A restarted manager may report that again.
    GivenUp {
        task: TaskId,
        cause: String,
    },
    Warning(String),
}

impl<M: Machine<Message = Message>> Host<M>
where
    WriteOf<M>: Serialize,
{
    pub(crate) fn new(id: NodeId, journal: Journal, outgoing: Sender<Outgoing>) -> Self {
        let (inbox, mail) = channel();
        Self { id, inbox, outgoing, mail, journal, timers: BTreeMap::new() }
    }

    /// Waits for the next event. A due timer comes first, so that messages cannot keep an expired lease alive.
    pub(crate) fn wait(&mut self) -> Mail<M> {
        while let Some((&timer, &due)) = self.timers.iter().min_by_key(|(_, due)| **due) {
            let now = Instant::now();
            if due <= now {
                self.timers.remove(&timer);
                return Mail::Event(Event::Timer(timer));
            }

            if let Ok(mail) = self.mail.recv_timeout(due - now) {
                return mail;
            }
        }
        self.mail.recv().unwrap_or(Mail::Shutdown)
    }

    /// Returns an event if one is ready. Mail comes first, so that bids which have arrived during a sync count before their
    /// time is up. That is safe for the manager, whose timers may expire late. A node that works under a lease must not use this.
    pub(crate) fn poll(&mut self) -> Option<Mail<M>> {
        if let Ok(mail) = self.mail.try_recv() {
            return Some(mail);
        }

        let now = Instant::now();
        let is_timer_due = self.timers.values().any(|due| *due <= now);
        is_timer_due.then(|| self.wait())
    }

    /// Performs the operations in order, and returns the outputs. After an error the node must stop, or it could send
    /// messages about state that is not on its disk.
    pub(crate) fn perform(
        &mut self,
        out: &mut Outbox<M>,
        duration: impl Fn(M::Timer) -> Duration,
    ) -> Result<Vec<M::Output>> {
        let mut outputs = Vec::new();
        for op in out.drain() {
            match op {
                Op::Write(write) => self.journal.append(&write)?,
                Op::Sync => self.journal.sync()?,
                Op::Send { to, message } => {
                    self.outgoing.send(Outgoing::Message { from: self.id, to, message })?;
                }
                Op::Arm(timer) => {
                    self.timers.insert(timer, Instant::now() + duration(timer));
                }
                Op::Disarm(timer) => {
                    self.timers.remove(&timer);
                }
                Op::Output(output) => outputs.push(output),
            }
        }
        Ok(outputs)
    }

    /// When this timer expires, if it is armed.
    pub(crate) fn expiry(&self, timer: M::Timer) -> Option<Instant> {
        self.timers.get(&timer).copied()
    }

    pub(crate) fn report(&self, report: Report) -> Result<()> {
        Ok(self.outgoing.send(Outgoing::Report(report))?)
    }
}

/// Makes a file's contents durable. Use `File::sync_data`, unless you simulate a slow disk.
pub(crate) type SyncFn = fn(&File) -> io::Result<()>;

/// A node's disk, as lines of JSON: the initial state, and then each write. Appending keeps the cost of a write
/// independent of the number of tasks.
///
/// The file only grows. To forget finished tasks, see "Run for a long time" in `althing::contract_net`.
pub(crate) struct Journal {
    path: PathBuf,
    file: File,
    sync: SyncFn,
}

impl Journal {
    /// Creates the journal of a new node. On several computers, make this a command that an operator runs once.
    pub(crate) fn create(path: &Path, state: &impl Serialize) -> Result<()> {
        let file = File::create_new(path).with_context(|| format!("cannot create {}", path.display()))?;
        let mut journal = Self { path: path.to_owned(), file, sync: File::sync_all };
        journal.append(state)?;
        journal.sync()?;

        // The file's name is durable once its folder is synced. Only Unix can do that.
        if cfg!(unix) {
            File::open(path.with_file_name("."))?.sync_all()?;
        }
        Ok(())
    }

    /// Returns the journal and the state that it holds. A missing or empty file is an error, because a machine would
    /// take a lost disk for a first start.
    pub(crate) fn open<D>(path: &Path, sync: SyncFn) -> Result<(Self, D)>
    where
        D: Durable<Write: DeserializeOwned> + DeserializeOwned,
    {
        let cannot_read = || format!("cannot read {}", path.display());
        let bytes = fs::read(path).with_context(cannot_read)?;

        // A crash can tear the last line. That write was never synced, so nothing depends on it.
        let length = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        let mut lines = bytes[..length].split_inclusive(|byte| *byte == b'\n');

        let first_line = lines.next().unwrap_or_default();
        let mut state: D = serde_json::from_slice(first_line).with_context(cannot_read)?;
        for line in lines {
            state.apply(&serde_json::from_slice(line).with_context(cannot_read)?);
        }

        // Windows cannot shorten a file that is open for appending, so this opens it twice.
        File::options().write(true).open(path)?.set_len(length as u64)?;
        let file = File::options().append(true).open(path)?;
        let journal = Self { path: path.to_owned(), file, sync };

        // The previous process may have died before its sync, and the machine is about to act on those writes.
        journal.sync()?;
        Ok((journal, state))
    }

    pub(crate) fn append(&mut self, record: &impl Serialize) -> Result<()> {
        let mut line = serde_json::to_vec(record)?;
        line.push(b'\n');
        self.file.write_all(&line).with_context(|| format!("cannot write {}", self.path.display()))
    }

    fn sync(&self) -> Result<()> {
        (self.sync)(&self.file).with_context(|| format!("cannot sync {}", self.path.display()))
    }
}

//! Writes down what a machine sees and does.

use std::fs::{self, File};
use std::io::Write as _;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use althing::machine::{Durable, Event, Machine};
use althing::recording::{Line, Start, VERSION};
use althing::{NodeId, Op, Outbox};
use serde::Serialize;

use crate::{log, private_files};

/// How much is collected before it is written, in bytes.
const ENOUGH: usize = 1 << 20;

/// A machine that can be recorded: everything about it can be written as JSON. If it has no timers, make its `Timer` an
/// empty enum, because serde cannot serialise the type `!`.
pub trait Recordable:
    Machine<
        Config: Serialize,
        Durable: Durable<Write: Serialize> + Serialize,
        Input: Serialize,
        Message: Serialize,
        Timer: Serialize,
        Output: Serialize,
    >
{
}

impl<M> Recordable for M where
    M: Machine<
            Config: Serialize,
            Durable: Durable<Write: Serialize> + Serialize,
            Input: Serialize,
            Message: Serialize,
            Timer: Serialize,
            Output: Serialize,
        >
{
}

/// The first line of a recording.
#[derive(Serialize)]
struct FirstLine<'a, S> {
    #[serde(flatten)]
    start: S,
    #[serde(skip_serializing_if = "str::is_empty")]
    program: &'a str,
}

type StartOf<'a, M> =
    FirstLine<'a, Start<&'a <M as Machine>::Config, &'a <M as Machine>::Durable, &'a [Op<M>]>>;
type LineOf<'a, M> = Line<&'a Event<M>, &'a [Op<M>]>;

/// Records a machine: each start begins a new file of JSON lines, which [`althing::recording`] describes. The first line
/// also has the field `program`, if the node's [configuration](super::Config::program) names one.
///
/// `althing_check` can run the machine again and judge it: see its module `audit`. If the recording fails, for example
/// because the disk is full, it ends, and the node goes on.
pub struct Recorder<M: Machine> {
    node: NodeId,
    program: String,
    folder: PathBuf,
    write_start: fn(&mut Vec<u8>, &StartOf<'_, M>) -> serde_json::Result<()>,
    write_line: fn(&mut Vec<u8>, &LineOf<'_, M>) -> serde_json::Result<()>,
}

impl<M: Recordable> Recorder<M> {
    /// A recorder that puts its files into this folder.
    pub fn new(folder: impl AsRef<Path>) -> Self {
        Self {
            node: NodeId::default(),
            program: String::new(),
            folder: folder.as_ref().to_path_buf(),
            write_start: |text, start| serde_json::to_writer(text, start),
            write_line: |text, line| serde_json::to_writer(text, line),
        }
    }
}

impl<M: Machine> Recorder<M> {
    pub(crate) fn of(self, node: NodeId, program: String) -> Self {
        Self { node, program, ..self }
    }
}

/// A machine, and its recording if somebody wants one.
///
/// A step is in the recording before anybody sees its effects. So a recording lacks nothing that matters to another node,
/// even after `kill -9`. The price is that the node waits if the system cannot take the recording fast enough.
pub(crate) struct Recorded<M: Machine> {
    machine: M,
    recording: Option<Recording<M>>,
}

struct Recording<M: Machine> {
    recorder: Recorder<M>,
    file: File,
    /// What is not in the file yet.
    text: Vec<u8>,
    /// When it began, by both clocks. Only the second one never goes back.
    began: (u64, Instant),
    /// Whether the machine has written something since the last line that said [`Line::synced`].
    has_written: bool,
    /// Whether the next line is the first after the effects of the earlier ones were performed.
    is_new_batch: bool,
    /// The effects of the current step.
    out: Outbox<M>,
}

impl<M: Machine> Recorded<M> {
    /// Starts the machine, like [`Machine::restart`]. If it cannot be recorded, it runs anyway.
    pub(crate) fn restart(
        recorder: Option<Recorder<M>>,
        config: M::Config,
        disk: M::Durable,
        out: &mut Outbox<M>,
    ) -> Self {
        let Some(recorder) = recorder else {
            return Self { machine: M::restart(config, disk, out), recording: None };
        };
        let machine = M::restart(config.clone(), disk.clone(), out);
        let effects: Vec<_> = out.drain().collect();
        let recording = Recording::begin(recorder, &config, &disk, &effects);
        effects.into_iter().for_each(|op| out.relay(op));
        let mut recorded = Self { machine, recording: None };
        recorded.go_on(recording);
        recorded
    }

    /// Handles an event, like [`Machine::step`].
    pub(crate) fn step(&mut self, event: Event<M>, out: &mut Outbox<M>) {
        let Some(mut recording) = self.recording.take() else { return self.machine.step(event, out) };
        let at = recording.now();
        self.machine.step(event.clone(), &mut recording.out);
        let effects: Vec<_> = recording.out.drain().collect();
        let written = recording.add(at, &event, &effects);
        effects.into_iter().for_each(|op| out.relay(op));
        self.go_on(written.map(|()| recording));
    }

    /// Writes down the steps so far. Call this before you perform their effects.
    pub(crate) fn write_down(&mut self) {
        if let Some(mut recording) = self.recording.take() {
            let written = recording.write_out();
            recording.is_new_batch = true;
            self.go_on(written.map(|()| recording));
        }
    }

    fn go_on(&mut self, recording: std::io::Result<Recording<M>>) {
        match recording {
            Ok(recording) => self.recording = Some(recording),
            Err(error) => log::error!("the recording ends here, but the node goes on: {error}"),
        }
    }
}

impl<M: Machine> Deref for Recorded<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.machine
    }
}

impl<M: Machine> Recording<M> {
    fn begin(
        recorder: Recorder<M>,
        config: &M::Config,
        disk: &M::Durable,
        effects: &[Op<M>],
    ) -> std::io::Result<Self> {
        let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let node = recorder.node;
        private_files::create_folder(&recorder.folder)?;
        private_files::ignore_in_git(&recorder.folder, &["[0-9]*-[0-9]*.jsonl"])?;
        // Somebody may have set back the clock, but files must have the order in which they were written.
        let earlier = fs::read_dir(&recorder.folder)?.filter_map(|file| {
            let name = file.ok()?.file_name().into_string().ok()?;
            name.strip_prefix(&format!("{}-", node.get()))?.strip_suffix(".jsonl")?.parse::<u64>().ok()
        });
        let at = earlier.map(|at| at + 1).fold(since_1970.as_micros() as u64, u64::max);
        let path = recorder.folder.join(format!("{}-{at}.jsonl", node.get()));
        let file = private_files::options().create_new(true).open(path)?;
        let mut recording = Self {
            recorder,
            file,
            text: Vec::new(),
            began: (at, Instant::now()),
            has_written: false,
            is_new_batch: false,
            out: Outbox::new(),
        };
        let start = Start { althing_recording: VERSION, node, at, config, disk, effects };
        let line = FirstLine { start, program: &recording.recorder.program };
        (recording.recorder.write_start)(&mut recording.text, &line)?;
        recording.end_line(effects)?;
        Ok(recording)
    }

    fn now(&self) -> u64 {
        self.began.0 + self.began.1.elapsed().as_micros() as u64
    }

    fn add(&mut self, at: u64, event: &Event<M>, effects: &[Op<M>]) -> std::io::Result<()> {
        let synced = self.is_new_batch && self.has_written;
        self.is_new_batch = false;
        self.has_written &= !synced;
        (self.recorder.write_line)(&mut self.text, &Line { at, synced, event, effects })?;
        self.end_line(effects)
    }

    fn end_line(&mut self, effects: &[Op<M>]) -> std::io::Result<()> {
        self.has_written |= effects.iter().any(|op| matches!(op, Op::Write(_)));
        self.text.push(b'\n');
        if self.text.len() < ENOUGH { Ok(()) } else { self.write_out() }
    }

    fn write_out(&mut self) -> std::io::Result<()> {
        self.file.write_all(&self.text)?;
        self.text.clear();
        self.text.shrink_to(2 * ENOUGH); // A start is as large as everything on the disk.
        Ok(())
    }
}

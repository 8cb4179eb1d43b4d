use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use althing::Machine;

use super::recorder::Recorder;
use crate::network;

/// How to run a machine.
pub struct Config<M: Machine> {
    /// The folder of the journal.
    pub folder: PathBuf,
    /// Who the node is, and whom it talks to.
    pub network: network::Config,
    /// How long each timer runs: a random duration in this range.
    pub timers: Box<dyn Fn(M::Timer) -> RangeInclusive<Duration> + Send>,
    /// How long a request may take.
    pub patience: Duration,
    /// Determines all random choices. Two runs of a node should not have the same.
    pub seed: u64,
    /// The version of the machine's types. A journal of another version is refused, unless
    /// [`Node::start_migrating`](crate::node::Node::start_migrating) is told how to read it. A node also
    /// [refuses peers of another version](crate::node#upgrades).
    pub version: u32,
    /// Records what the machine sees and does, so that an audit can judge it afterwards.
    pub recorder: Option<Recorder<M>>,
    /// The name and version of the program, for [`Status`](crate::node::Status) and for recordings.
    pub program: String,
}

impl<M: Machine> Config<M> {
    /// The defaults are 5 seconds for a request, a random seed, version 1, and no recording.
    pub fn new(
        folder: impl AsRef<Path>,
        network: network::Config,
        timers: impl Fn(M::Timer) -> RangeInclusive<Duration> + Send + 'static,
    ) -> Self {
        Self {
            folder: folder.as_ref().to_path_buf(),
            network,
            timers: Box::new(timers),
            patience: Duration::from_secs(5),
            seed: fastrand::u64(..),
            version: 1,
            recorder: None,
            program: String::new(),
        }
    }
}

//! The contestants and their configurations. Each build has one codec and one allocator; `compare` makes
//! all the builds.

use crate::althing::{Althing, Keeper};
use crate::cluster::{Cluster, Server, Turns};
use crate::measure::Cell;

/// An implementation in one configuration.
pub struct Contestant {
    /// The name of the implementation, followed by the options.
    pub name: String,
    /// The contestant that it is compared with. Both tell their followers about commits equally early.
    pub against: &'static str,
    /// Whether it depends on the codec of the build.
    pub encodes: bool,
    /// Whether it takes part for a batch of this size. With one command per batch, some ways to propose
    /// are the same.
    batches: fn(usize) -> bool,
    start: Box<dyn Fn(usize) -> Box<dyn Cluster>>,
}

/// The contestants that the others are compared with.
const PROMPT: &str = "althing";
const LAZY: &str = "althing, no prompt_commit";

const ALWAYS: fn(usize) -> bool = |_| true;
const MANY: fn(usize) -> bool = |batch| batch > 1;

impl Contestant {
    fn new<S: Server + 'static>(
        name: String,
        encodes: bool,
        batches: fn(usize) -> bool,
        server: impl Fn(usize, usize) -> S + 'static,
    ) -> Self {
        let start = move |servers| -> Box<dyn Cluster> {
            Box::new(Turns::<S>::new((0..servers).map(|number| server(number, servers))))
        };
        let lazy = ["skip_bcast_commit", "no prompt_commit"].iter().any(|option| name.contains(option));
        let against = if lazy { LAZY } else { PROMPT };
        Self { name, against, encodes, batches, start: Box::new(start) }
    }

    /// Whether it takes part in this cell.
    pub fn takes_part(&self, cell: Cell) -> bool {
        (self.batches)(cell.batch)
    }

    /// Starts a new cluster of this size.
    pub fn start(&self, servers: usize) -> Box<dyn Cluster> {
        (self.start)(servers)
    }
}

/// All contestants of this build.
pub fn all() -> Vec<Contestant> {
    let mut all = Vec::new();
    althing(&mut all);
    #[cfg(any(feature = "prost-codec", feature = "protobuf-codec"))]
    tikv(&mut all);
    all
}

fn althing(all: &mut Vec<Contestant>) {
    use althing::raft::Payload;

    use crate::althing::{Beside, InLog, Slice};

    for prompt_commit in [true, false] {
        add::<InLog>(all, "", prompt_commit, ALWAYS);
        add::<InLog<Payload>>(all, ", Payload", prompt_commit, ALWAYS);
        add::<Beside>(all, ", host keeps commands", prompt_commit, ALWAYS);
        add::<InLog<Slice>>(all, ", sliced", prompt_commit, MANY);
    }

    fn add<K: Keeper + 'static>(
        all: &mut Vec<Contestant>,
        what: &str,
        prompt_commit: bool,
        batches: fn(usize) -> bool,
    ) {
        let server = move |number, servers| Althing::<K>::new(number, servers, prompt_commit);
        let name = format!("althing{what}{}", if prompt_commit { "" } else { ", no prompt_commit" });
        all.push(Contestant::new(name, false, batches, server));
    }
}

#[cfg(any(feature = "prost-codec", feature = "protobuf-codec"))]
fn tikv(all: &mut Vec<Contestant>) {
    use raft::storage::MemStorage;

    use crate::tikv::{Moving, Options, Proposing, Store, Tikv};

    for skip_bcast_commit in [false, true] {
        let calls = Options { proposing: Proposing::Calls, batch_append: false, skip_bcast_commit };
        let batched = Options { batch_append: true, ..calls };
        let message = Options { proposing: Proposing::Message, ..batched };
        add::<MemStorage>(all, "propose", ALWAYS, calls);
        add::<MemStorage>(all, "propose, batch_append", MANY, batched);
        add::<MemStorage>(all, "one message", MANY, message);
        add::<Moving>(all, "one message, own storage", ALWAYS, message);
        #[cfg(feature = "protobuf-codec")]
        {
            let slices = Options { proposing: Proposing::Slices, ..message };
            add::<Moving>(all, "one message, sliced, own storage", MANY, slices);
        }
    }

    fn add<S: Store + 'static>(
        all: &mut Vec<Contestant>,
        what: &str,
        batches: fn(usize) -> bool,
        options: Options,
    ) {
        let server = move |number, servers| Tikv::<S>::new(number, servers, options);
        let skip = if options.skip_bcast_commit { ", skip_bcast_commit" } else { "" };
        all.push(Contestant::new(format!("tikv {what}{skip}"), true, batches, server));
    }
}

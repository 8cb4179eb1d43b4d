//! A process can always start again: after any faults, a healthy disk opens with all that was acknowledged.
//!
//! Each test interrupts some work at every operation of the disk, then the next start at every operation, and so on.
//! These are unit tests because disk ids and restores are private.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use althing::roster::Folder;
use althing::{Durable, NodeId};
use althing_test_support::sized;
use fastrand::Rng;
use serde::{Deserialize, Serialize};

use super::simulated::{Disk, Fault};
use super::storage::Storage;
use super::{Error, Group, Journal, Migrations, files};

const OWNER: &str = "node 1";
const FAULTS: [Fault; 2] = [Fault::Failure(ErrorKind::StorageFull), Fault::Crash];
const ENDINGS: [Ending; 3] = [Ending::Kill, Ending::LoseUnsynced, Ending::LoseSomeUnsynced];

#[test]
fn after_an_interrupted_first_start() {
    check(&World::default(), World::start_and_commit);
}

#[test]
fn after_an_interrupted_first_start_among_old_disk_ids() {
    let mut world = World::default();
    world.start().unwrap();
    world.disk.remove(&files::segment(1)).unwrap();
    world.disk.sync().unwrap();
    check(&World { disk: world.disk, ..World::default() }, World::start_and_commit);
}

#[test]
fn after_an_interrupted_later_start() {
    check(&World::used(), |world| {
        let mut journal = world.start()?;
        world.add_disk_id(&journal)?;
        world.commit(&mut journal)
    });
}

#[test]
fn after_an_interrupted_checkpoint() {
    check(&World::used(), World::start_and_checkpoint);
}

#[test]
fn after_an_interrupted_conversion() {
    check(&World { program: Program::Converting, ..World::used() }, World::start_and_commit);
}

#[test]
fn after_an_interrupted_extension() {
    check(&World { program: Program::Extending, ..World::used() }, World::start_and_checkpoint);
}

#[cfg(feature = "operator")]
#[test]
fn after_an_interrupted_restore() {
    let writes = Progress { acknowledged: 3, begun: 3 };
    check(&World { backup: Some(History::of(3)), writes, ..World::default() }, World::start_and_commit);
}

type Work = fn(&mut World) -> Result<(), Error>;

fn check(world: &World, work: Work) {
    let mut random = Rng::with_seed(0);
    let mut runs = Vec::new();
    for fault in FAULTS {
        for ending in ENDINGS {
            runs.extend(interrupt_everywhere(world, work, fault, ending, &mut random));
        }
    }
    assert!(runs.len() > 10 * FAULTS.len() * ENDINGS.len(), "only {} runs", runs.len());
    runs.iter().for_each(World::assert_starts);

    // The number of runs grows exponentially with the faults, so each round continues only a sample.
    for _ in 0..sized(3, 5) {
        random.shuffle(&mut runs);
        for world in std::mem::take(&mut runs).iter().take(sized(8, 300)) {
            let fault = FAULTS[random.usize(..FAULTS.len())];
            let ending = ENDINGS[random.usize(..ENDINGS.len())];
            runs.extend(interrupt_everywhere(world, World::start_and_commit, fault, ending, &mut random));
        }
        runs.iter().for_each(World::assert_starts);
    }
}

/// One outcome for a fault at each operation of the work, and one in which the process ends after the work.
fn interrupt_everywhere(
    world: &World,
    work: Work,
    fault: Fault,
    ending: Ending,
    random: &mut Rng,
) -> Vec<World> {
    let mut outcomes = Vec::new();
    for operation in 0.. {
        let mut world = world.copy();
        let planned = world.disk.operations() + operation;
        world.disk.plan(planned, fault);
        world.trace.push((operation, fault, ending));
        let result = work(&mut world);
        let was_interrupted = world.disk.operations() > planned;
        // No fault is swallowed, and nothing else goes wrong.
        assert_eq!(result.is_err(), was_interrupted, "{result:?} after {:?}", world.trace);
        match ending {
            Ending::Kill => world.disk.kill(),
            Ending::LoseUnsynced => world.disk.cut_power(|| false),
            Ending::LoseSomeUnsynced => world.disk.cut_power(|| random.bool()),
        }
        outcomes.push(world);
        if !was_interrupted {
            break;
        }
    }
    outcomes
}

/// How a process ends: by a kill, or by a power cut.
#[derive(Clone, Copy, Debug)]
enum Ending {
    Kill,
    LoseUnsynced,
    LoseSomeUnsynced,
}

#[derive(Clone, Copy, Default)]
enum Program {
    #[default]
    Original,
    Converting,
    Extending,
}

/// A disk, and what its processes were promised.
#[derive(Clone, Default)]
struct World {
    disk: Disk,
    program: Program,
    /// The operator repeats the restore of this state until a start succeeds.
    #[cfg(feature = "operator")]
    backup: Option<History>,
    writes: Progress,
    disk_ids: Progress,
    /// The faults so far, for the message of a failed test.
    trace: Vec<(u64, Fault, Ending)>,
}

/// How many items a start may find: `acknowledged <= found <= begun`.
#[derive(Clone, Copy, Default, Debug)]
struct Progress {
    acknowledged: u32,
    begun: u32,
}

/// The numbers of all writes, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct History(Vec<u32>);

impl World {
    /// A folder with disk ids, a checkpoint and a segment that continues it.
    fn used() -> Self {
        let mut world = Self::default();
        world.start_and_checkpoint().unwrap();
        world
    }

    fn copy(&self) -> Self {
        Self { disk: self.disk.copy(), ..self.clone() }
    }

    /// The law. The second start shows that the first one has left a journal that keeps new writes.
    fn assert_starts(&self) {
        let mut world = self.copy();
        let result = world.start_and_commit().and_then(|()| {
            world.disk.cut_power(|| false);
            world.start().map(drop)
        });
        assert!(result.is_ok(), "{result:?} after {:?}", self.trace);
        // Unfinished files would keep a full disk full.
        let names = world.disk.list().unwrap();
        assert!(!names.iter().any(|name| name.ends_with(".new")), "{names:?} after {:?}", self.trace);
    }

    fn start_and_commit(&mut self) -> Result<(), Error> {
        let mut journal = self.start()?;
        self.commit(&mut journal)
    }

    fn start_and_checkpoint(&mut self) -> Result<(), Error> {
        let mut journal = self.start()?;
        self.commit(&mut journal)?;
        let checkpoint = journal.checkpoint(History::of(self.writes.acknowledged))?;
        self.commit(&mut journal)?;
        checkpoint.write()
    }

    /// Starts as a node does, and checks what it finds.
    fn start(&mut self) -> Result<Journal<History, Disk>, Error> {
        #[cfg(feature = "operator")]
        if let Some(backup) = &self.backup {
            super::restore::restore(&self.disk, OWNER, 1, backup)?;
        }
        let (version, migrations) = match self.program {
            Program::Original => (1, Migrations::new()),
            Program::Converting => (2, Migrations::new().convert(1..=1, |old: History| old)),
            Program::Extending => (2, Migrations::new().extend(1, |_| true)),
        };
        let opened = Journal::open_migrating(self.disk.clone(), OWNER, version, migrations)?;
        #[cfg(feature = "operator")]
        self.backup.take();

        let ids = opened.journal.disk_id_file().read()?;
        for (progress, found) in [(&mut self.writes, opened.state.0.len()), (&mut self.disk_ids, ids.len())] {
            let found = found as u32;
            let allowed = progress.acknowledged..=progress.begun;
            assert!(allowed.contains(&found), "found {found} of {progress:?} after {:?}", self.trace);
            // The process acts on what it has found, so no later start may find anything else.
            *progress = Progress { acknowledged: found, begun: found };
        }
        assert_eq!(opened.state, History::of(self.writes.acknowledged), "after {:?}", self.trace);
        assert_eq!(ids, disk_ids(self.disk_ids.acknowledged), "after {:?}", self.trace);
        if ids.is_empty() {
            self.add_disk_id(&opened.journal)?;
        }
        Ok(opened.journal)
    }

    fn commit(&mut self, journal: &mut Journal<History, Disk>) -> Result<(), Error> {
        // The group spans several sectors, so that a power cut can tear it.
        let write = (self.writes.acknowledged, "x".repeat(1_100));
        let mut group = Group::default();
        group.push(&write)?;
        journal.prepare_for(&write)?;
        self.writes.begun += 1;
        journal.commit(&mut group)?;
        self.writes.acknowledged += 1;
        Ok(())
    }

    fn add_disk_id(&mut self, journal: &Journal<History, Disk>) -> Result<(), Error> {
        self.disk_ids.begun += 1;
        journal.disk_id_file().write(&disk_ids(self.disk_ids.begun))?;
        self.disk_ids.acknowledged += 1;
        Ok(())
    }
}

impl History {
    fn of(writes: u32) -> Self {
        Self((0..writes).collect())
    }
}

impl Durable for History {
    type Write = (u32, String);

    fn apply(&mut self, (number, _padding): &Self::Write) {
        self.0.push(*number);
    }
}

fn disk_ids(nodes: u32) -> BTreeMap<NodeId, Folder> {
    (0..nodes)
        .map(|node| (NodeId::new(node as u8).unwrap(), Folder::new(u64::from(node) + 100, node / 2)))
        .collect()
}

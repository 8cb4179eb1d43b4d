//! The simulated disk gives the same answers as a real folder. Otherwise, tests on it would prove little.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};

use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::{Folder, Storage, StoredFile};
use althing_test_support::sized;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// Few names and handles, so that operations often meet on one file.
const NAMES: [&str; 3] = ["a", "b", "c"];
const HANDLES: usize = 3;

#[test]
fn the_simulated_disk_behaves_like_a_real_folder() -> io::Result<()> {
    let mut errors = BTreeSet::new();
    for seed in 0..sized(40, 1_000) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let folder = tempfile::tempdir()?;
        let mut real = Process::new(Folder::open(folder.path())?);
        let mut simulated = Process::new(Disk::default());
        let mut history = Vec::new();
        for _ in 0..60 {
            let operation = Operation::random(&mut random);
            history.push(operation);
            if matches!(operation, Operation::Kill) {
                simulated.storage.kill();
            }
            let expected = real.perform(operation).map_err(|error| error.kind());
            let found = simulated.perform(operation).map_err(|error| error.kind());
            assert_eq!(found, expected, "seed {seed}: {history:?}");
            assert!(simulated.contents()? == real.contents()?, "contents differ, seed {seed}: {history:?}");
            errors.extend(expected.err());
        }
    }
    assert_eq!(errors, BTreeSet::from([ErrorKind::NotFound, ErrorKind::WouldBlock]));
    Ok(())
}

/// A test cannot cut the power of a real folder, so this follows the contract of [`Storage`].
#[test]
fn an_unsynced_length_may_or_may_not_survive_a_power_cut() -> io::Result<()> {
    for survives in [false, true] {
        let disk = Disk::default();
        disk.create("emptied")?.write_at(0, b"old")?;
        disk.open("emptied")?.sync()?;
        disk.create("emptied")?;
        disk.create("grown")?.truncate(2_000)?;
        disk.sync()?;
        disk.cut_power(|| survives);
        assert_eq!(disk.open("emptied")?.read()?.is_empty(), survives);
        assert_eq!(disk.open("grown")?.read()?.len() == 2_000, survives);
    }
    Ok(())
}

#[derive(Clone, Copy, Debug)]
enum Operation {
    Lock,
    Unlock,
    Create { name: &'static str, handle: usize },
    Open { name: &'static str, handle: usize },
    Rename { from: &'static str, to: &'static str },
    Remove { name: &'static str },
    SyncFolder,
    Write { handle: usize, offset: u64, length: usize, byte: u8 },
    Truncate { handle: usize, length: u64 },
    SyncFile { handle: usize },
    Kill,
}

impl Operation {
    fn random(random: &mut impl Rng) -> Self {
        let name = NAMES[random.random_range(0..NAMES.len())];
        let handle = random.random_range(0..HANDLES);
        // Nothing, and both sides of a sector's end.
        let sizes = [0, 1, 511, 512, 513, random.random_range(0..2_000)];
        let offset = sizes[random.random_range(0..sizes.len())] as u64;
        let length = sizes[random.random_range(0..sizes.len())];
        match random.random_range(0..30) {
            0..2 => Self::Lock,
            2 => Self::Unlock,
            3..7 => Self::Create { name, handle },
            7..11 => Self::Open { name, handle },
            11..14 => Self::Rename { from: name, to: NAMES[random.random_range(0..NAMES.len())] },
            14..16 => Self::Remove { name },
            16 => Self::SyncFolder,
            17..25 => Self::Write { handle, offset, length, byte: random.random() },
            25..28 => Self::Truncate { handle, length: offset },
            28 => Self::SyncFile { handle },
            _ => Self::Kill,
        }
    }
}

/// A user of a storage. Its handles stay open when their files are removed, renamed or replaced.
struct Process<S: Storage> {
    storage: S,
    handles: [Option<S::File>; HANDLES],
    lock: Option<S::Lock>,
}

impl<S: Storage> Process<S> {
    fn new(storage: S) -> Self {
        Self { storage, handles: Default::default(), lock: None }
    }

    fn perform(&mut self, operation: Operation) -> io::Result<()> {
        match operation {
            Operation::Lock => self.lock = Some(self.storage.lock()?.ok_or(ErrorKind::WouldBlock)?),
            Operation::Unlock => self.lock = None,
            Operation::Create { name, handle } => self.handles[handle] = Some(self.storage.create(name)?),
            Operation::Open { name, handle } => self.handles[handle] = Some(self.storage.open(name)?),
            Operation::Rename { from, to } => self.storage.rename(from, to)?,
            Operation::Remove { name } => self.storage.remove(name)?,
            Operation::SyncFolder => self.storage.sync()?,
            Operation::Write { handle, offset, length, byte } => {
                self.if_open(handle, |file| file.write_at(offset, &vec![byte; length]))?;
            }
            Operation::Truncate { handle, length } => self.if_open(handle, |file| file.truncate(length))?,
            Operation::SyncFile { handle } => self.if_open(handle, StoredFile::sync)?,
            Operation::Kill => {
                self.handles = Default::default();
                self.lock = None;
            }
        }
        Ok(())
    }

    fn if_open(
        &mut self,
        handle: usize,
        work: impl FnOnce(&mut S::File) -> io::Result<()>,
    ) -> io::Result<()> {
        self.handles[handle].as_mut().map_or(Ok(()), work)
    }

    /// The bytes behind each name and each handle.
    fn contents(&mut self) -> io::Result<BTreeSet<(String, Vec<u8>)>> {
        let mut contents = BTreeSet::new();
        // Each storage chooses how it locks, and only `Folder` needs a file for that, and one for git.
        for name in self.storage.list()?.into_iter().filter(|name| name != "lock" && name != ".gitignore") {
            let bytes = self.storage.open(&name)?.read()?;
            contents.insert((name, bytes));
        }
        for (number, file) in self.handles.iter_mut().flatten().enumerate() {
            contents.insert((format!("handle {number}"), file.read()?));
        }
        Ok(contents)
    }
}

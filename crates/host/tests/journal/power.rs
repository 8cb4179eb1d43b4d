//! Crashes and failures at every operation of the disk.
//!
//! What was committed is there, in order, and what is there is a beginning of what was written.

use std::io::ErrorKind;

use althing_host::journal::Error;
use althing_host::journal::simulated::{Disk, Fault};
use althing_test_support::sized;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{History, group, open};

/// How many writes were committed, and how many were at least begun.
#[derive(Clone, Copy, Default)]
struct Progress {
    committed: u64,
    begun: u64,
}

impl Progress {
    fn check(&mut self, state: &History) {
        let found = state.0.len() as u64;
        assert_eq!(*state, History::of(found));
        assert!((self.committed..=self.begun).contains(&found), "{found} writes of {}", self.committed);
        (self.committed, self.begun) = (found, found);
    }
}

/// Opens the journal, and adds groups and checkpoints at random until something fails.
fn run(disk: &Disk, random: &mut impl Rng, progress: &mut Progress, steps: u32) -> Result<(), Error> {
    let mut opened = open(disk)?;
    progress.check(&opened.state);
    let mut pending = None;
    for _ in 0..steps {
        if random.random_bool(0.2) {
            // Groups may come between the beginning and the end of a checkpoint.
            pending = match pending.take() {
                None => Some(opened.journal.checkpoint(History::of(progress.committed))?),
                Some(checkpoint) => {
                    checkpoint.write()?;
                    None
                }
            };
        }
        let writes = random.random_range(1..4);
        progress.begun = progress.committed + writes;
        let bytes = if random.random_bool(0.2) { 2000 } else { 10 };
        opened.journal.commit(&mut group(progress.committed..progress.begun, bytes))?;
        progress.committed = progress.begun;
    }
    Ok(())
}

/// Ends the process, and perhaps takes away what was not synced.
fn crash(disk: &Disk, random: &mut impl Rng) {
    if random.random_bool(0.3) {
        disk.kill();
    } else {
        let survival = [0.0, 0.5, 0.9, 1.0][random.random_range(0..4)];
        disk.cut_power(|| random.random_bool(survival));
    }
}

#[test]
fn no_crash_loses_a_committed_write() {
    let (mut crashes, faults) = (0, [Fault::Crash, Fault::Failure(ErrorKind::StorageFull)]);
    for seed in 0..sized(2, 4) {
        for operation in 0.. {
            let (disk, mut progress) = (Disk::default(), Progress::default());
            let mut random = ChaCha8Rng::seed_from_u64(seed);
            disk.plan(operation, faults[seed as usize % 2]);
            let is_complete = run(&disk, &mut random, &mut progress, sized(20, 40)).is_ok();
            // What has crashed crashes again, at a random moment of its recovery or soon after.
            for _ in 0..3 {
                crash(&disk, &mut random);
                disk.plan(disk.operations() + random.random_range(0..20), faults[random.random_range(0..2)]);
                run(&disk, &mut random, &mut progress, 5).ok();
            }
            crash(&disk, &mut random);
            run(&disk, &mut random, &mut progress, 5).unwrap();
            if is_complete {
                break;
            }
            crashes += 1;
        }
    }
    assert!(crashes > sized(75, 300), "only {crashes} crashes");
}

/// A power cut while one thread commits and another writes a checkpoint.
#[test]
fn a_checkpoint_in_the_background_loses_nothing() {
    let mut random = ChaCha8Rng::seed_from_u64(7);
    for _ in 0..sized(40, 200) {
        let (disk, mut progress) = (Disk::default(), Progress::default());
        run(&disk, &mut random, &mut progress, 5).unwrap();
        disk.plan(disk.operations() + random.random_range(0..60), Fault::Crash);
        std::thread::scope(|threads| {
            let Ok(mut opened) = open(&disk) else { return };
            let Ok(checkpoint) = opened.journal.checkpoint(opened.state) else { return };
            threads.spawn(|| checkpoint.write().ok());
            for number in progress.committed..progress.committed + 20 {
                progress.begun = number + 1;
                if opened.journal.commit(&mut group(number..number + 1, 700)).is_err() {
                    return;
                }
                progress.committed = number + 1;
            }
        });
        disk.cut_power(|| random.random_bool(0.5));
        run(&disk, &mut random, &mut progress, 5).unwrap();
    }
}

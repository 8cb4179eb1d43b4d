//! The files of a journal. A fuzzer cannot guess checksums, so the journal writes them, and the input damages them.

use althing::machine::Durable;
use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::Storage;
use althing_host::journal::{Error, Group, Journal, Opened};
use arbitrary::{Result, Unstructured};
use serde::{Deserialize, Serialize};

/// Every write so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Writes(Vec<Vec<u8>>);

impl Durable for Writes {
    type Write = Vec<u8>;

    fn apply(&mut self, write: &Vec<u8>) {
        self.0.push(write.clone());
    }
}

/// What may be missing after some damage, because a power cut would look the same.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Loss {
    /// Nothing is damaged.
    Intact,
    /// The journal must have every group, or refuse to open.
    Nothing,
    /// The last group, and the journal must say so.
    LastGroup,
    /// Any number of groups at the end.
    End,
}

/// Writes a journal, damages one of its files, and opens it again.
///
/// # Panics
/// If it accepts damage that no power cut explains, refuses intact files, or does not work after it has accepted them.
pub fn journal_open(bytes: &[u8]) {
    // The bytes may end too early; then there is nothing more to check.
    let _ = damage_and_open(&mut Unstructured::new(bytes));
}

fn damage_and_open(u: &mut Unstructured<'_>) -> Result<()> {
    let disk = Disk::default();
    let states = fill(&disk, u)?;
    let (name, loss) = damage(&disk, u)?;
    let Opened { mut state, mut journal, dropped } = match open(&disk) {
        Ok(opened) => opened,
        Err(error) => {
            assert_ne!(loss, Loss::Intact, "an intact journal is refused: {error}");
            assert!(matches!(error, Error::Damaged { .. } | Error::Missing { .. }), "{name}: {error}");
            return Ok(());
        }
    };
    let missing = states.iter().rev().position(|earlier| *earlier == state);
    let missing = missing.unwrap_or_else(|| panic!("after damage to {name}, the state is {state:?}"));
    match loss {
        Loss::Intact | Loss::Nothing => assert_eq!((missing, dropped), (0, None), "{name}"),
        Loss::LastGroup => assert!(missing <= 1 && dropped.is_some(), "{name} has lost {missing} groups"),
        Loss::End => {}
    }
    commit(&mut journal, &mut state, &[b"afterwards"]);
    drop(journal);
    let again = open(&disk).expect("a journal that was accepted opens again");
    assert_eq!((again.state, again.dropped), (state, None));
    Ok(())
}

fn open(disk: &Disk) -> std::result::Result<Opened<Writes, Disk>, Error> {
    Journal::open_in(disk.clone(), "fuzz")
}

/// Commits groups and writes checkpoints. Returns the first state, and the state after each group.
fn fill(disk: &Disk, u: &mut Unstructured<'_>) -> Result<Vec<Writes>> {
    let Opened { mut state, mut journal, .. } = open(disk).expect("an empty folder opens");
    let mut states = vec![state.clone()];
    for _ in 0..u.int_in_range(0..=7)? {
        match u.int_in_range(0..=5)? {
            0 => journal.checkpoint(state.clone()).and_then(|it| it.write()).expect("the disk works"),
            // A checkpoint that is never written leaves two segments.
            1 => drop(journal.checkpoint(state.clone()).expect("the disk works")),
            kind => {
                let length = u.int_in_range(0..=15)?;
                commit(&mut journal, &mut state, &vec![u.bytes(length)?; kind - 1]);
                states.push(state.clone());
            }
        }
    }
    Ok(states)
}

fn commit(journal: &mut Journal<Writes, Disk>, state: &mut Writes, writes: &[&[u8]]) {
    let mut group = Group::default();
    for write in writes.iter().map(|write| write.to_vec()) {
        group.push(&write).expect("bytes can be encoded");
        state.apply(&write);
    }
    journal.commit(&mut group).expect("the disk works");
}

/// Damages a file, or not. Returns its name, and what the journal may lose.
fn damage(disk: &Disk, u: &mut Unstructured<'_>) -> Result<(String, Loss)> {
    let names = disk.list().expect("the disk works");
    let name = u.choose(&names)?.clone();
    let (kind, place) = (u.int_in_range(0..=6)?, usize::from(u.arbitrary::<u16>()?));
    let (bits, other) = (u.int_in_range(1..=u8::MAX)?, u.bytes(u.len())?);
    let mut loss = Loss::End;
    disk.tamper(&name, |file| {
        let (place, length) = (place % file.len(), file.len());
        match kind {
            0 => loss = Loss::Intact,
            1 => (file[place], loss) = (file[place] ^ bits, Loss::LastGroup),
            2 => file.truncate(place),
            3 => file.iter_mut().skip(place).zip(other).for_each(|(byte, new)| *byte = *new),
            4 => drop(file.splice(place..place, other.iter().copied())),
            // A misdirected write: a part of the file appears at another offset too.
            5 => file
                .copy_within(place..length.min(place + usize::from(bits)), place.saturating_sub(other.len())),
            _ => {}
        }
    });
    if kind == 6 {
        disk.remove(&name).expect("the disk works");
    }
    // Only the end of the last segment can be lost.
    let is_last = names.iter().filter(|name| name.ends_with(".journal")).max() == Some(&name);
    Ok((name, if loss != Loss::Intact && !is_last { Loss::Nothing } else { loss }))
}

//! The law: under the same version, data is read as it was written, or refused with the type that has changed.

use std::collections::{BTreeMap, VecDeque};

use althing::machine::{Durable, Value};
use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::Storage;
use althing_host::journal::{Error, Group, Journal, Migrations};
use althing_host::node::Portable;
use serde::{Deserialize, Serialize};

use super::NODE;

macro_rules! stored {
    ($($item:item)*) => {$(
        #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
        $item
    )*};
}

stored! {
    /// All writes so far.
    struct Writes<W>(Vec<W>);

    enum Entry { Deposit(u64), Withdraw(u64), Close }
    enum WithFee { Deposit(u64), Fee(u64), Withdraw(u64), Close }
    enum Appended { Deposit(u64), Withdraw(u64), Close, Fee(u64) }
    enum Renamed { Credit(u64), Debit { cents: u64 }, End }
    enum WithoutDeposit { Withdraw(u64), Close }
    enum Signed { Deposit(i64), Withdraw(i64), Close }

    enum Aliased { #[serde(alias = "Credit")] Deposit(u64), Withdraw(u64) }
    enum AliasedWithRefund { #[serde(alias = "Credit")] Deposit(u64), Refund(u64), Withdraw(u64) }

    struct Transfer { payer: String, payee: String, amount: u64 }
    struct Swapped { payee: String, payer: String, amount: u64 }
    struct Payment { from: Box<str>, to: String, sum: Cents }
    struct WithNote { payer: String, payee: String, amount: u64, note: Option<String> }
    struct Cents(u128);
    struct Euros(u128);

    enum Tree<L> { Leaf(L), Branches(Vec<Tree<L>>) }

    /// No value can be made up for this type, so it could not be described without the data.
    #[serde(try_from = "u32")]
    struct Large(u32);
}

impl TryFrom<u32> for Large {
    type Error = &'static str;

    fn try_from(number: u32) -> Result<Self, Self::Error> {
        if number >= 1_000 { Ok(Self(number)) } else { Err("too small") }
    }
}

impl<W> Default for Writes<W> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<W: Value> Durable for Writes<W> {
    type Write = W;

    fn apply(&mut self, write: &W) {
        self.0.push(write.clone());
    }
}

/// Stores each write in its own start of the program. The first `in_checkpoint` end up in a checkpoint.
fn store<W: Value + Portable>(writes: &[W], in_checkpoint: usize) -> Disk {
    let disk = Disk::default();
    for (count, write) in (1..).zip(writes) {
        let mut journal =
            Journal::<Writes<W>, _>::open_in(disk.clone(), NODE).expect("the disk is empty").journal;
        let mut group = Group::default();
        group.push(write).expect("the write can be encoded");
        journal.commit(&mut group).expect("the disk works");
        if count == in_checkpoint {
            journal
                .checkpoint(Writes(writes[..count].to_vec()))
                .expect("the disk works")
                .write()
                .expect("the disk works");
        }
    }
    disk
}

fn read<W: Value + Portable>(disk: &Disk) -> Result<Vec<W>, Error> {
    Ok(Journal::<Writes<W>, _>::open_in(disk.clone(), NODE)?.state.0)
}

#[track_caller]
fn assert_refused<Old: Value + Portable, New: Value + Portable>(writes: &[Old], words: &str) {
    for in_checkpoint in 0..=writes.len() {
        let disk = store(writes, in_checkpoint);
        let error = read::<New>(&disk).expect_err("the types have changed").to_string();
        assert!(error.contains(words) && error.contains("raise the version"), "{error}");
        assert_eq!(
            read::<Old>(&disk).expect("the types are the same"),
            writes,
            "the refusal has changed nothing"
        );
    }
}

#[track_caller]
fn assert_reads_as<Old: Value + Portable, New: Value + Portable>(writes: &[Old], expected: &[New]) {
    for in_checkpoint in 0..=writes.len() {
        assert_eq!(read::<New>(&store(writes, in_checkpoint)).expect("the change is harmless"), expected);
    }
}

const ENTRIES: [Entry; 3] = [Entry::Deposit(100), Entry::Withdraw(30), Entry::Close];

fn transfer() -> Transfer {
    Transfer { payer: "ada".into(), payee: "bob".into(), amount: 30 }
}

#[test]
fn an_inserted_variant_is_refused_whichever_variants_the_data_has() {
    for choice in 0..27 {
        let writes = [1, 3, 9].map(|digit| ENTRIES[choice / digit % 3].clone());
        assert_refused::<_, WithFee>(&writes, "types::WithFee, `");
    }
    assert_refused::<_, WithFee>(&ENTRIES, "`Fee` has taken the place of `Withdraw`");
    assert_refused::<_, WithoutDeposit>(&ENTRIES, "`Withdraw` has taken the place of `Deposit`");
}

#[test]
fn an_alias_hides_no_inserted_variant() {
    let writes = [Aliased::Deposit(100), Aliased::Withdraw(30)];
    assert_refused::<_, AliasedWithRefund>(&writes, "`Refund` has taken the place of `Withdraw`");
    assert_reads_as(&writes, &writes);
}

#[test]
fn swapped_and_added_fields_are_refused() {
    assert_refused::<_, Swapped>(&[transfer()], "types::Swapped, `payee` has taken the place of `payer`");
    assert_refused::<_, WithNote>(&[transfer()], "types::WithNote with 4 fields");
    assert_refused::<_, (Euros, Cents)>(&[(Cents(1), Euros(2))], "Euros` has taken the place of");
}

#[test]
fn another_type_of_number_is_refused_at_any_depth() {
    assert_refused::<_, Signed>(&ENTRIES, "types::Signed, a value in `Deposit` was u64, and is now i64");
    assert_refused::<_, u16>(&[200_u8], "was u8, and is now u16");
    assert_refused::<_, Option<u64>>(&[1_u64], "was u64, and is now core::option::Option<u64>");

    let accounts = BTreeMap::from([(1_u8, (Large(1_000), Some(vec![4_u64])))]);
    type Changed = BTreeMap<u8, (Large, Option<Vec<i64>>)>;
    assert_refused::<_, Changed>(&[BTreeMap::new(), accounts], "was u64, and is now i64");

    let tree = (0..5).fold(Tree::Leaf(4_u64), |tree, _| Tree::Branches(vec![tree]));
    assert_refused::<_, Tree<i64>>(&[tree], "a value in `Leaf` was u64");
}

#[test]
fn changes_that_keep_every_bytes_meaning_are_allowed() {
    assert_reads_as(&ENTRIES, &[Appended::Deposit(100), Appended::Withdraw(30), Appended::Close]);
    assert_reads_as(&ENTRIES, &[Renamed::Credit(100), Renamed::Debit { cents: 30 }, Renamed::End]);
    assert_reads_as(&[transfer()], &[Payment { from: "ada".into(), to: "bob".into(), sum: Cents(30) }]);
    assert_reads_as(&[("ada".to_string(), "bob".to_string(), 30_u32)], &[transfer()]);
    assert_reads_as(&[vec![7_u32]], &[VecDeque::from([7_u64])]);
    assert_reads_as(&[vec![7_u8]], &[serde_bytes::ByteBuf::from([7])]);
}

#[test]
fn a_folder_without_a_schema_opens_and_is_protected_from_then_on() {
    let disk = store(&ENTRIES, 1);
    disk.remove("schema").unwrap();
    assert_eq!(read::<Entry>(&disk).unwrap(), ENTRIES);
    assert!(matches!(read::<WithFee>(&disk), Err(Error::TypesChanged { .. })));
}

#[test]
fn a_group_that_moves_to_another_journal_describes_its_types_there_too() {
    let disks = [Disk::default(), Disk::default()];
    let mut group = Group::default();
    for disk in &disks {
        let mut journal = Journal::<Writes<Entry>, _>::open_in(disk.clone(), NODE).unwrap().journal;
        group.push(&Entry::Withdraw(30)).unwrap();
        journal.commit(&mut group).unwrap();
    }
    assert!(disks.iter().all(|disk| read::<WithFee>(disk).is_err()));
}

#[test]
fn a_new_version_converts_and_its_copy_of_the_old_types_is_checked() {
    let disk = Disk::default();
    let opened = Journal::<Writes<Entry>, _>::open_migrating(disk.clone(), NODE, 1, Migrations::new());
    let mut group = Group::default();
    group.push(&Entry::Withdraw(30)).unwrap();
    opened.unwrap().journal.commit(&mut group).unwrap();

    let open =
        |migrations| Journal::open_migrating(disk.clone(), NODE, 2, migrations).map(|opened| opened.state);
    let changed = Migrations::new().convert(1..=1, |old: Writes<WithFee>| old);
    assert!(matches!(open(changed), Err(Error::TypesChanged { .. })));

    let converted = Writes(vec![WithFee::Withdraw(30)]);
    let convert = |old: Writes<Entry>| Writes(vec![WithFee::Withdraw(30); old.0.len()]);
    assert_eq!(open(Migrations::new().convert(1..=1, convert)).unwrap(), converted);
    assert_eq!(open(Migrations::new()).unwrap(), converted);
}

/// The fixture has [`ENTRIES`], the first of them in a checkpoint.
#[test]
fn a_schema_of_version_1_is_read() {
    let folder = tempfile::tempdir().unwrap();
    for file in std::fs::read_dir("tests/data/schema-1").unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    assert!(matches!(Journal::<Writes<Signed>>::open(&folder, NODE), Err(Error::TypesChanged { .. })));
    assert_eq!(Journal::<Writes<Entry>>::open(&folder, NODE).unwrap().state.0, ENTRIES);
}

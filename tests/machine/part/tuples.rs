//! Tuples as disks.

use std::collections::BTreeMap;
use std::iter::successors;

use althing::Durable;
use althing::part::{OneOf2, OneOf4};
use proptest::collection::vec;
use proptest::prelude::*;

use super::scripted::Log;

/// Travels in pieces of one number. Its first piece is empty if it lacks the number 0.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Counts(BTreeMap<u8, u32>);

impl Durable for Counts {
    type Write = u8;

    fn apply(&mut self, number: &u8) {
        *self.0.entry(*number).or_default() += 1;
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let Some(before) = before else {
            return Some(Self(self.0.range(..1).map(|(number, count)| (*number, *count)).collect()));
        };
        let last = before.0.keys().next_back();
        let (number, count) = self.0.iter().find(|(number, _)| Some(*number) > last)?;
        Some(Self([(*number, *count)].into()))
    }

    /// A piece that arrives twice is counted twice.
    fn add_part(&mut self, part: Self) {
        for (number, count) in part.0 {
            *self.0.entry(number).or_default() += count;
        }
    }
}

/// Travels in pieces of one number, but lacks `add_part`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Forgetful(Counts);

impl Durable for Forgetful {
    type Write = u8;

    fn apply(&mut self, number: &u8) {
        self.0.apply(number);
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        self.0.part_after(before.map(|piece| &piece.0)).map(Self)
    }
}

/// Whether the sender of a snapshot and the reader of a backup each notice that pieces get lost, and whether any do.
fn losses<D: Durable>(disk: &D) -> [bool; 3] {
    let pieces: Vec<_> = successors(disk.part_after(None), |piece| disk.part_after(Some(piece))).collect();
    let mut sum = D::default();
    let mut previous = D::default();
    let mut is_noticed = false;
    for piece in &pieces {
        sum.add_part(piece.clone());
        is_noticed |= sum.has_lost_parts(&pieces[0], &previous, piece);
        previous = piece.clone();
    }
    [disk.keeps_only_last_part(), is_noticed, sum != *disk]
}

type Disk = (Counts, Log, (), (Counts, Log));

proptest! {
    #[test]
    fn a_missing_add_part_is_noticed_whatever_the_other_disks_hold(
        correct in vec(0..6_u8, 0..5), whole in vec(any::<u32>(), 0..2), faulty in vec(0..6_u8, 0..5)
    ) {
        let mut disk = <(Counts, (Log, Forgetful))>::default();
        correct.iter().for_each(|write| disk.0.apply(write));
        whole.iter().for_each(|write| disk.1.0.apply(write));
        faulty.iter().for_each(|write| disk.1.1.apply(write));

        let has_several_pieces = disk.1.1.0.0.len() > 1;
        prop_assert_eq!(losses(&disk), [has_several_pieces; 3]);
    }

    #[test]
    fn a_tuple_keeps_its_disks_apart_and_travels_in_pieces(
        first in vec(0..6_u8, 0..5), second in vec(any::<u32>(), 0..2), last in vec(0..6_u8, 0..5)
    ) {
        let mut expected = Disk::default();
        first.iter().for_each(|write| expected.0.apply(write));
        second.iter().for_each(|write| expected.1.apply(write));
        last.iter().for_each(|write| expected.3.0.apply(write));

        let mut disk = Disk::default();
        first.into_iter().for_each(|write| disk.apply(&OneOf4::First(write)));
        second.into_iter().for_each(|write| disk.apply(&OneOf4::Second(write)));
        last.into_iter().for_each(|write| disk.apply(&OneOf4::Fourth(OneOf2::First(write))));
        prop_assert_eq!(&disk, &expected);

        let mut received = Disk::default();
        for piece in successors(disk.part_after(None), |piece| disk.part_after(Some(piece))) {
            prop_assert!(piece.0.0.len() <= 1);
            prop_assert!(piece.3.0.0.len() <= 1);
            received.add_part(piece);
        }
        prop_assert_eq!(received, expected);
    }
}

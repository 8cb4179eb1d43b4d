//! A tuple of two to four disks is a disk.

use crate::machine::Durable;
use crate::relabel::Relabel;

macro_rules! tuple_of_disks {
    ($write:ident: $($index:tt $variant:ident $disk:ident),+) => {
        /// A write to one disk of a tuple.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
        #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
        #[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
        pub enum $write<$($disk),+> {
            $(#[doc = concat!("A write to the field `.", $index, "`.")] $variant($disk),)+
        }

        #[cfg(feature = "raft")]
        impl<$($disk: crate::raft::Command),+> crate::raft::Command for $write<$($disk),+> {
            fn bytes(&self) -> u64 {
                match self {
                    $(Self::$variant(write) => write.bytes(),)+
                }
            }
        }

        /// A tuple of disks is a disk. In a snapshot or a backup, each [piece](Durable::part_after) has the next piece of each disk.
        impl<$($disk: Durable),+> Durable for ($($disk,)+) {
            type Write = $write<$($disk::Write),+>;

            fn apply(&mut self, write: &Self::Write) {
                match write {
                    $($write::$variant(write) => self.$index.apply(write),)+
                }
            }

            fn part_after(&self, before: Option<&Self>) -> Option<Self> {
                let next = ($(piece_after(&self.$index, before.map(|piece| &piece.$index)),)+);
                if is_empty(&next) { None } else { Some(next) }
            }

            fn add_part(&mut self, part: Self) {
                $(if !is_empty(&part.$index) {
                    self.$index.add_part(part.$index);
                })+
            }

            // Each disk is judged alone, because the merged pieces of one disk would hide that another one has lost some.
            fn keeps_only_last_part(&self) -> bool {
                $(self.$index.keeps_only_last_part())||+
            }

            fn has_lost_parts(&self, first: &Self, previous: &Self, latest: &Self) -> bool {
                $(has_lost_pieces(&self.$index, &first.$index, &previous.$index, &latest.$index))||+
            }
        }
    };
}

tuple_of_disks!(OneOf2: 0 First A, 1 Second B);
tuple_of_disks!(OneOf3: 0 First A, 1 Second B, 2 Third C);
tuple_of_disks!(OneOf4: 0 First A, 1 Second B, 2 Third C, 3 Fourth D);

/// The next piece of one disk of a tuple. An empty piece means that this disk is complete, while others may go on.
fn piece_after<D: Durable>(disk: &D, before: Option<&D>) -> D {
    if before.is_some_and(is_empty) {
        return D::default();
    }

    // A disk's own empty pieces would be taken for its end, so they are skipped.
    let mut next = disk.part_after(before);
    while let Some(empty) = next.take_if(|piece| is_empty(piece)) {
        next = disk.part_after(Some(&empty));
    }
    next.unwrap_or_default()
}

/// A tuple skips a disk's empty pieces, so `first` need not be the piece with which the disk itself begins.
fn has_lost_pieces<D: Durable>(sum: &D, first: &D, previous: &D, latest: &D) -> bool {
    let begins_empty = sum == latest && sum.part_after(None).is_some_and(|piece| is_empty(&piece));
    if begins_empty && piece_after(sum, None) == *first {
        return sum.has_lost_parts(&D::default(), previous, latest);
    }
    sum.has_lost_parts(first, previous, latest)
}

fn is_empty<D: Durable>(disk: &D) -> bool {
    *disk == D::default()
}

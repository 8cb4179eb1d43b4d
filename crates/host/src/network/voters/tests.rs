//! Handshakes with release 0.3.0, whose side is [`Disks`], and the moments around a replacement.

use super::super::disks::{Disks, Trust};
use super::super::inbox::Inbox;
use super::*;
use crate::journal;

const VOTERS: NodeSet = NodeSet::first(3);
const FIRST: [(u32, u64, u32); 3] = [(0, 10, 0), (1, 11, 0), (2, 12, 0)];
const REPLACEMENT: (u32, u64, u32) = (2, 22, 1);
const LAST: NodeId = NodeId::outside(2);

fn folders(known: &[(u32, u64, u32)]) -> Folders {
    known.iter().map(|&(node, id, generation)| (NodeId::outside(node), Folder::new(id, generation))).collect()
}

fn refusals() -> Refusals {
    Refusals { base_token: 0, store: Box::new(|_| Ok(())), alarm: mpsc::channel(1).0 }
}

fn replacement() -> Shown {
    let roster = folders(&[REPLACEMENT]);
    Shown { folder: roster[&LAST], roster, base_token: None }
}

fn voter(node: u32, known: &[(u32, u64, u32)]) -> Voters {
    Voters::new(NodeId::outside(node), VOTERS, folders(known), Box::new(|_| Ok(())), refusals())
}

/// The voter dials a released one, and is then dialled by it. Returns its own results, and whether the other one stops.
async fn meet_released(new: &Voters, peer: u32) -> ([Result<(), Failure>; 2], bool) {
    let peer = NodeId::outside(peer);
    let (alarm, mut alarms) = mpsc::channel(1);
    let trust = Trust { configured: Some(VOTERS), ..Trust::ANYBODY };
    let old = Disks::new(peer, trust, folders(&FIRST), Box::new(|_| Ok(())), alarm);
    let (mut near, mut far) = tokio::io::duplex(64);
    let dialled = tokio::join!(
        async move { new.reply(&mut near, peer, 1).await },
        old.offer(&mut far, new.node, || ())
    );
    let (mut near, mut far) = tokio::io::duplex(64);
    let called =
        tokio::join!(async move { new.offer(&mut near, peer, 1, None).await }, old.reply(&mut far, new.node));
    assert_eq!((dialled.0.is_ok(), called.0.is_ok()), (dialled.1.is_ok(), called.1.is_ok()));
    ([dialled.0, called.0.map(drop)], alarms.try_recv().is_ok())
}

#[tokio::test]
async fn a_released_voter_is_admitted_until_it_is_replaced() {
    assert!(matches!(meet_released(&voter(0, &FIRST[..1]), 1).await, ([Ok(()), Ok(())], false)));
    let witness = voter(0, &[FIRST[0], FIRST[1], REPLACEMENT]);
    assert!(matches!(meet_released(&witness, 1).await, ([Ok(()), Ok(())], false)));
    assert!(matches!(meet_released(&witness, 2).await, ([Err(_), Err(_)], true)));
}

#[tokio::test]
async fn a_replacement_says_that_a_released_voter_needs_an_upgrade() {
    let (results, stops) = meet_released(&voter(2, &[REPLACEMENT]), 1).await;
    assert!(!stops && results.iter().all(|it| matches!(it, Err(Failure::CannotReplace(_)))));
}

#[tokio::test]
async fn a_replacement_with_another_list_of_peers_names_both_lists() {
    let witness = voter(0, &[FIRST[0], FIRST[1], REPLACEMENT]);
    for (count, expected) in
        [(3, "waits for the voters {n1}"), (4, "{n0, n1, n2, n3}, but voter 0 knows {n0, n1, n2}")]
    {
        let store = Box::new(|_: &Folders| Ok(()));
        let new = Voters::new(LAST, NodeSet::first(count), folders(&[REPLACEMENT]), store, refusals());
        let (mut near, mut far) = tokio::io::duplex(256);
        let (dialled, _) =
            tokio::join!(new.reply(&mut near, witness.node, 2), witness.offer(&mut far, LAST, 2, None));
        let why = dialled.unwrap_err().to_string();
        assert!(why.contains(expected), "{why}");
    }
}

#[test]
fn a_replacement_that_cannot_be_stored_is_not_admitted() {
    let full = Voters { store: Box::new(|_| Err(journal::Error::Stopped)), ..voter(0, &FIRST) };
    assert!(matches!(full.meet(LAST, &replacement(), true), Err(Failure::NotStored)));
    assert_eq!(*lock(&full.roster).known(), folders(&FIRST));
}

#[test]
fn the_inbox_drops_what_a_folder_sent_before_it_was_replaced() {
    let witness = voter(0, &FIRST);
    let pass = Pass { roster: witness.roster.clone(), peer: LAST, folder: folders(&FIRST)[&LAST] };
    let (batches, received) = mpsc::channel(2);
    let mut inbox = Inbox::new(received, Arc::default());
    for batch in [vec![1, 2], vec![3]] {
        batches.try_send((LAST, Some(pass.clone()), batch)).unwrap();
    }
    assert!(inbox.try_next().is_some());
    assert!(witness.meet(LAST, &replacement(), true).unwrap());
    assert_eq!(inbox.try_next(), None);
}

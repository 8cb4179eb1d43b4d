//! A payload behaves like an `Arc<[u8]>`, however it is stored.

use std::hint::black_box;
use std::sync::Arc;

use althing::raft::{Command, Payload};

/// Short and long commands. Some consist of zeros, like the unused part of a short payload.
fn twins() -> impl Iterator<Item = (Payload, Arc<[u8]>)> {
    let all = (0..40).flat_map(|len| [vec![0; usize::from(len)], (0..len).collect()]);
    all.map(|bytes| (bytes.as_slice().into(), bytes.into()))
}

#[test]
fn a_payload_agrees_with_a_shared_buffer() {
    for (ours, naive) in twins() {
        assert_eq!((&*ours, ours.bytes()), (&*naive, naive.bytes()));
        assert_eq!(format!("{ours:?}"), format!("{naive:?}"));
        assert!(twins().all(|(other, twin)| (ours == other) == (naive == twin)));
    }
}

#[test]
fn a_payload_is_serialised_like_a_shared_buffer() {
    for (ours, naive) in twins() {
        let text = serde_json::to_string(&naive).unwrap();
        assert_eq!(serde_json::to_string(&ours).unwrap(), text);
        assert_eq!(serde_json::from_str::<Payload>(&text).unwrap(), ours);
    }
}

#[test]
fn only_a_long_payload_allocates_and_only_once() {
    for (_, bytes) in twins() {
        let cost = allocation_counter::measure(|| _ = black_box(Payload::from(&*bytes).clone()));
        assert_eq!(cost.count_total, u64::from(bytes.len() > 24));
    }
}

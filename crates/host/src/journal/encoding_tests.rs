//! Releases up to 0.11.0 wrote the fixtures with `postcard` 1. Today's `postcard` must decode them, and encode the same bytes.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs;
use std::num::Wrapping;
use std::ops::Bound;
use std::path::Path;
use std::time::Duration;

use althing::NodeId;

use super::disk_ids::{Folders, Refusal};
use super::format::{Frames, Head};
use crate::round_trip::Portable;
use crate::schema::Schema;

/// `postcard` 1.2.0 wrote the fixture from this value, which has each kind of encoding.
#[test]
fn each_kind_of_value_has_the_bytes_of_postcard_1() {
    let unsigned = (u8::MAX, 300_u16, u32::MAX, 1_u64 << 63, u128::MAX, 128_usize);
    let signed = (i8::MIN, -300_i16, i32::MIN, i64::MAX, i128::MIN, -1_isize);
    let scalars = (true, -0.1_f32, f64::MIN_POSITIVE, 'þ', "Alþingi".to_string(), ());
    let variants =
        (None::<u8>, Some(7_u8), Ok::<u16, u16>(128), Err::<u16, u16>(127), Bound::<u8>::Unbounded);
    let collections = ([1_u16, 1_000], vec![9_u8; 200], BTreeMap::from([(1_u8, 'a'), (2, 'b')]));
    let structs = (Duration::new(90, 5), Wrapping(500_u32), CString::from(c"bytes"));
    let value = (unsigned, signed, scalars, variants, collections, structs);

    let stored = include_bytes!("../../tests/data/postcard-1/values");
    assert_eq!(postcard::to_vec(&value).unwrap(), stored);
    assert_eq!(postcard::from_bytes_exact(stored), Ok(value));
}

#[test]
fn the_files_of_the_host_encode_to_the_same_bytes() {
    assert_same_bytes::<BTreeMap<NodeId, u64>>("election-1/0", "disk-ids");
    assert_same_bytes::<Folders>("disk-ids-2/0", "disk-ids");
    assert_same_bytes::<Refusal>("refused-1-released", "refused");
    assert_same_bytes::<(u32, Schema)>("schema-1", "schema");
}

#[cfg(feature = "jobs")]
#[test]
fn the_checkpoints_and_writes_of_machines_encode_to_the_same_bytes() {
    use althing::contract_net::{Ledger, Promises};
    use althing::machine::Durable;

    assert_same_bytes::<Ledger>("contract-net-1/0", "00000002.checkpoint");
    assert_same_bytes::<<Ledger as Durable>::Write>("contract-net-1/0", "00000002.journal");
    assert_same_bytes::<Promises>("contract-net-1/1", "00000002.checkpoint");
    assert_same_bytes::<<Promises as Durable>::Write>("contract-net-1/1", "00000002.journal");
}

/// Decodes the head of a fixture and each value in its frames, and encodes them again.
fn assert_same_bytes<T: Portable>(folder: &str, name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data").join(folder).join(name);
    let bytes = fs::read(path).unwrap();
    let (head, offset) = Head::decode_up_to(u32::MAX, &bytes, folder, name).unwrap();
    assert_eq!(head.encode().unwrap(), bytes[..offset], "the head of {folder}/{name}");

    // Only a journal goes on with the numbers of the frames before it.
    let number = if name.ends_with(".journal") { head.first } else { 0 };
    let mut values = 0;
    for frame in (Frames { bytes: &bytes, offset, salt: head.salt, number }) {
        let mut content = &bytes[frame.content];
        while !content.is_empty() {
            let (value, rest) = postcard::take_from_bytes::<T>(content).unwrap();
            let stored = &content[..content.len() - rest.len()];
            assert_eq!(postcard::to_vec(&value).unwrap(), stored, "value {values} of {folder}/{name}");
            content = rest;
            values += 1;
        }
    }
    assert!(values > 0, "{folder}/{name} has no values");
}

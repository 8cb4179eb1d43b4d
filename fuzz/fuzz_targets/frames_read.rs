//! Reads the bytes as frames from a peer.
#![no_main]

use althing_fuzz_bodies::frames_read;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| frames_read(bytes));

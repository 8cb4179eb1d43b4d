//! Reads the bytes as requests to the key-value server.
#![no_main]

use althing_fuzz_bodies::resp_read;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| resp_read(bytes));

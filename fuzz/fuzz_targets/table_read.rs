//! Reads the bytes as a table, as measurements and as JSON.
#![no_main]

use althing_fuzz_bodies::table_read;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| table_read(bytes));

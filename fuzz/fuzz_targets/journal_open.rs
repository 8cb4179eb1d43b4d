//! Writes a journal, damages it as the bytes say, and opens it again.
#![no_main]

use althing_fuzz_bodies::journal_open;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| journal_open(bytes));

#![no_main]
libfuzzer_sys::fuzz_target!(|bytes: &[u8]| abd::fuzz(|| abd::cluster(true), bytes));

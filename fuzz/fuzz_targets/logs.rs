//! Fuzzes `why`, which must read any file and produce a report.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::logs::play(bytes));

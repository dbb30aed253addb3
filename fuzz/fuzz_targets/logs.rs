//! Whatever bytes a file has, `why` reads it and answers.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::logs::play(bytes));

//! Fuzzes the tokens of a client that logs on to a file server.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::accounts::logons(bytes));

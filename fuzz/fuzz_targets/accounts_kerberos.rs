//! Fuzzes the Kerberos services on ports 88 and 464, and the tokens of GSS contexts.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::accounts::tickets(bytes));

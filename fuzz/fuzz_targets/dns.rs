//! Fuzzes the DNS server, which must answer or ignore any message.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: fuzz::dns::Input| fuzz::dns::play(input));

//! Fuzzes an LDAP connection that is bound as the administrator, and the LDAP ping.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::accounts::changes(bytes));

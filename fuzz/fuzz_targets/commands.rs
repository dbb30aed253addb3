//! Fuzzes the SCSI target with command descriptor blocks and parameter lists of several initiators.

#![no_main]

libfuzzer_sys::fuzz_target!(|steps: Vec<fuzz::commands::Step>| fuzz::commands::play(steps));

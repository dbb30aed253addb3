//! Stands in for `contact/bundle.rs` in a build that cannot read or write zips.

use std::fs::File;
use std::io;

use super::Contact;

const LACKS: &str = "this build has no zips; `cargo build --release` makes the whole program";

#[derive(Debug)]
pub(crate) enum Bundle {}

impl Bundle {
    pub(crate) fn open(_: File) -> io::Result<Option<Self>> {
        Ok(None)
    }

    pub(crate) fn listing(self) -> io::Result<import::Input> {
        match self {}
    }

    pub(crate) fn read_into(self, _: &mut logs::Reader) {
        match self {}
    }
}

pub(super) fn write(_: &Contact, _: Option<File>, _: &mut File) -> io::Result<()> {
    Err(io::Error::other(LACKS))
}

pub(super) fn add_logs(
    _: &mut Option<File>,
    _: &str,
    _: File,
    _: &remote_sessions::Secrets,
) -> io::Result<()> {
    Err(io::Error::other(LACKS))
}

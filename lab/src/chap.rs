//! The CHAP secret of a lab: drawn when the lab is built, and kept in one file that only its owner
//! can read.
//!
//! The file is a settings file of `looksalive target`, so that the secret is on no command line.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use plan::Plan;
use scsi::iscsi::chap::Credentials;

use crate::LabError;

/// The CHAP user of every lab.
const USER: &str = "looksalive";
/// The Windows initiator takes secrets of 12 to 16 characters.
const SECRET_CHARACTERS: usize = 16;
/// 64 characters that need no quoting in a URL, in YAML or in a shell.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._";
const PREFIX: &str = "chap: ";

/// Draws a secret and writes it to a new file, if an array requires CHAP.
pub(crate) fn create(plan: &Plan, path: &Path) -> Result<(), LabError> {
    if !plan.arrays.iter().any(|array| array.chap) {
        return Ok(());
    }
    let write = || {
        let mut file = File::options();
        let mut file = file.write(true).create_new(true).mode(0o600).open(path)?;
        writeln!(file, "{PREFIX}{USER}:{}", secret()?)
    };
    write().map_err(LabError::path("write to", path))
}

/// The user and the secret in a file with the line `chap: USER:SECRET`.
///
/// # Errors
/// When the file cannot be read, or holds something else.
pub fn read(path: &Path) -> Result<Credentials, LabError> {
    let parse = |text: String| {
        let line = text.trim_end().strip_prefix(PREFIX);
        let (name, secret) = line
            .and_then(|line| line.split_once(':'))
            .ok_or_else(|| io::Error::other("it should hold one line, `chap: USER:SECRET`"))?;
        let (name, secret) = (name.to_owned(), secret.to_owned());
        Ok(Credentials { name, secret })
    };
    let credentials = fs::read_to_string(path).and_then(parse);
    credentials.map_err(LabError::path("read", path))
}

fn secret() -> io::Result<String> {
    let mut bytes = [0_u8; SECRET_CHARACTERS];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    let character = |byte: u8| char::from(ALPHABET[usize::from(byte) % ALPHABET.len()]);
    Ok(bytes.into_iter().map(character).collect())
}

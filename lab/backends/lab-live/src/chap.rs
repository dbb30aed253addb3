//! The CHAP secret of a lab: generated when the lab is built, and stored in one file that only its
//! owner can read.
//!
//! The file is a settings file of `looksalive target`, so that the secret is on no command line.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use lab_plan::Plan;
use scsi::iscsi::chap::Credentials;

use crate::LabError;

/// The CHAP user of every lab.
const USER: &str = "looksalive";
/// The length of a generated secret. The Windows initiator takes secrets of 12 to 16 characters.
const SECRET_CHARACTERS: usize = 16;
/// 64 characters that need no quoting in a URL, in YAML or in a shell.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._";
const PREFIX: &str = "chap: ";
/// The name of the subfolder of a lab's folder for external arrays: those whose iSCSI target the
/// lab does not run.
pub(crate) const EXTERNAL_FOLDER: &str = "external";

/// Generates a secret and writes it to a new file, if an array requires CHAP.
pub(crate) fn create(plan: &Plan, path: &Path) -> Result<(), LabError> {
    if !plan.arrays.iter().any(|array| array.chap) {
        return Ok(());
    }
    let written = secret().and_then(|it| write(path, &format!("{PREFIX}{USER}:{it}\n")));
    written.map_err(LabError::path("write to", path))
}

/// Writes a new file that only its owner can read.
fn write(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options();
    let mut file = file.write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(text.as_bytes())
}

fn external_file(lab: &Path, array: &str) -> PathBuf {
    lab.join(EXTERNAL_FOLDER).join(format!("{array}.chap"))
}

/// Stores the CHAP account for an external array in the folder of a lab.
pub(crate) fn store_external(
    lab: &Path,
    array: &str,
    account: &Credentials,
) -> Result<(), LabError> {
    let path = external_file(lab, array);
    let text = serde_json::json!([account.name, account.secret]);
    write(&path, &text.to_string()).map_err(LabError::path("write to", &path))
}

/// Reads the CHAP account for an external array from a lab's folder; `None` if it needs none.
///
/// # Errors
/// When its file cannot be read.
pub fn read_external(lab: &Path, array: &str) -> Result<Option<Credentials>, LabError> {
    let path = external_file(lab, array);
    // Drop the parser's error, because it could quote the secret.
    let parse =
        |text: String| serde_json::from_str(&text).map_err(|_| io::ErrorKind::InvalidData.into());
    match fs::read_to_string(&path).and_then(parse) {
        Ok((name, secret)) => Ok(Some(Credentials { name, secret })),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(LabError::path("read", &path)(error)),
    }
}

/// Reads the user and the secret from a file with the line `chap: USER:SECRET`.
///
/// # Errors
/// When the file cannot be read, or holds something else.
pub fn read(path: &Path) -> Result<Credentials, LabError> {
    let parse = |text: String| {
        let line = text.trim_end().strip_prefix(PREFIX);
        let (name, secret) = line
            .and_then(|line| line.split_once(':'))
            .ok_or_else(|| io::Error::other("it should hold one line, `chap: USER:SECRET`"))?;
        let name = name.to_owned();
        let secret = secret.to_owned();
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

//! Parses files into listings, each the output of one PowerShell command. Encoding and format are
//! detected from the content.

mod clixml;
mod csv;
mod grid;
mod json;
mod lines;
mod table;
mod text;
mod wrapping;

use admin::Snapshot;

use crate::notes::Notes;
use crate::record::{Listing, Place, Problem};

/// The maximum size of an input file in bytes. `Export-Clixml` takes about 4 KiB for each resource.
pub const INPUT_BYTES_MAX: usize = 256 << 20;

/// A file with listings.
#[derive(Clone, Debug)]
pub struct Input {
    /// The file's name in messages.
    pub name: String,
    /// The file's content.
    pub bytes: Vec<u8>,
}

/// Returns whether a file is meant as a listing, and not as a lab file.
#[must_use]
pub fn is_listing(input: &Input) -> bool {
    let is_lab_key = |line: &str| {
        let line = line.trim_start_matches(['{', ' ', '"']);
        let rest = line
            .strip_prefix("lab")
            .or_else(|| line.strip_prefix("include"));
        rest.is_some_and(|it| it.trim_start_matches('"').starts_with(':'))
    };
    let text = decode(&input.bytes).0;
    text.contains("\"told-by\"") || !text.lines().any(is_lab_key)
}

/// Returns whether a file is the JSON report of a run. It has a key `lab`, as a lab file does.
pub(crate) fn is_run_report(input: &Input) -> bool {
    let json = serde_json::from_str::<serde_json::Value>(&decode(&input.bytes).0);
    json.is_ok_and(|it| it.get("verdict").is_some())
}

/// Parses the output of `looksalive cluster snapshot`; returns `None` for other files.
pub(crate) fn snapshot(input: &Input) -> Result<Option<Snapshot>, Problem> {
    let text = decode(&input.bytes).0;
    if !text.trim_start().starts_with('{') || !text.contains("\"told-by\"") {
        return Ok(None);
    }
    let snapshot = serde_json::from_str(&text);
    snapshot
        .map(Some)
        .map_err(|why| json::broken(&start(input), &why))
}

/// Detects a log or the output of cluster.exe, which are not read. Adds a note, and returns the
/// error to report if the other files do not suffice.
pub(crate) fn foreign(input: &Input, notes: &mut Notes) -> Option<Problem> {
    let text = decode(&input.bytes[..input.bytes.len().min(INPUT_BYTES_MAX)]).0;
    if text.contains("Get-Cluster") && text.contains("OwnerNode") {
        return None;
    }
    let is_title =
        |line: &str| line.starts_with("Listing ") && line.contains(" for ") && line.ends_with(':');
    if text.lines().map(str::trim).any(is_title) {
        let (message, hint) = (
            "this is the output of cluster.exe, which lacks the types and settings of resources",
            "run the script of `looksalive import --commands` on a node; it needs Server 2012. On \
             2008 R2 paste Get-ClusterNode, Get-ClusterNetwork, Get-ClusterGroup and \
             Get-ClusterResource",
        );
        notes.doubt(
            "the output of cluster.exe is not read; leave it out",
            &input.name,
        );
        return Some(Problem::new(&input.name, message, hint));
    }
    (!json::is_json(text.trim_start()) && logs::is_log(&input.bytes)).then(|| {
        notes.omit(
            "logs are not read here; `looksalive why` reads them",
            &input.name,
        );
        let hint = "`looksalive why` reads it; an audit needs the listings of the cluster";
        Problem::new(&input.name, "this is a log or a list of events", hint)
    })
}

pub(crate) fn listings(input: &Input, notes: &mut Notes) -> Result<Vec<Listing>, Problem> {
    if input.bytes.len() > INPUT_BYTES_MAX {
        let message = format!("the file has more than {} MiB", INPUT_BYTES_MAX >> 20);
        return Err(Problem::new(
            &input.name,
            message,
            "pass only the listings of the cluster",
        ));
    }
    let ((text, is_ansi), first) = (decode(&input.bytes), start(input));
    if is_ansi {
        notes.assume("not Unicode, so read as Windows-1252", &input.name);
    }
    let head = text.trim_start();
    match () {
        () if head.starts_with("<Objs")
            || head.starts_with("<?xml")
            || head.starts_with("#< CLIXML") =>
        {
            clixml::listings(&text, &first)
        }
        () if json::is_json(head) => json::listings(&text, &first),
        () if csv::is_csv(head) => csv::listings(&text, &first),
        () => text::listings(&text, &first, notes),
    }
}

fn start(input: &Input) -> Place {
    let file = input.name.as_str().into();
    Place { file, line: 1 }
}

/// Decodes a file. Returns its text with `\n` as line end, and whether it was read as ANSI.
fn decode(bytes: &[u8]) -> (String, bool) {
    let (text, is_ansi) = encoding::decode(bytes);
    // Concatenated files have a byte order mark each.
    let text = text
        .replace('\u{feff}', "")
        .replace("\r\r\n", "\n")
        .replace("\r\n", "\n");
    (text.replace('\r', "\n"), is_ansi)
}

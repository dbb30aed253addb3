//! Parses files into listings, each the output of one PowerShell command. Encoding and format are
//! detected from the content.

pub(crate) mod archive;
mod clixml;
mod csv;
mod grid;
mod json;
mod lines;
mod table;
mod text;
mod wrapping;

use std::borrow::Cow;

use admin_api::Snapshot;
use encoding::CodePage;

use crate::kind::Kind;
use crate::limits::{INPUT_BYTES_MAX, Tally, check_lines};
use crate::notes::Notes;
use crate::record::{Listing, Place, Problem};

/// A file with listings.
#[derive(Clone, Debug)]
pub struct Input {
    /// The file's name in messages.
    pub name: String,
    /// The file's content.
    pub bytes: Vec<u8>,
}

/// Returns whether a file is meant as a listing, and not as a lab file. Reports in JSON have a key
/// `lab` too, but not with a version.
#[must_use]
pub fn is_listing(input: &Input) -> bool {
    let is_lab_key = |line: &str| {
        let (key, value) = line.split_once(':').unwrap_or_default();
        let value = value.split([',', '}']).next().unwrap_or_default();
        match key.trim_start_matches(['{', ' ']) {
            "\"lab\"" => value.trim().trim_matches('"').parse::<u32>().is_ok(),
            key => matches!(key, "lab" | "include" | "\"include\""),
        }
    };
    // No lab file is longer, and reading all lines of a large file would delay its refusal.
    let start = input.bytes.get(..lab_file::FILE_BYTES_MAX);
    let text = decode(start.unwrap_or(&input.bytes), &CodePage::default());
    is_snapshot(&text) || !text.lines().any(is_lab_key)
}

fn is_snapshot(text: &str) -> bool {
    text.trim_start().starts_with('{') && text.contains("\"told-by\"")
}

/// A file that has been parsed, and not yet [combined](crate::combine) with the others.
#[derive(Debug)]
pub struct ParsedFile {
    pub(crate) content: Result<Content, Problem>,
    pub(crate) notes: Notes,
}

#[derive(Debug)]
pub(crate) enum Content {
    Listings(Vec<Listing>),
    /// The output of `looksalive cluster snapshot`, and the name of its file.
    Snapshot(Box<Snapshot>, String),
    /// A file that is not read, with the error to report if the other files do not suffice.
    Foreign(Problem),
}

impl ParsedFile {
    /// Parses a file of any supported format. An error is kept until the files are combined.
    #[must_use]
    pub fn of(input: &Input, code_page: &CodePage, tally: &mut Tally) -> Self {
        let mut notes = Notes::default();
        let content = Content::of(input, code_page, tally, &mut notes);
        Self { content, notes }
    }

    /// Returns whether the file has nothing that describes a cluster, such as notes or a report
    /// that lie beside the listings. A damaged listing is not unrelated.
    #[must_use]
    pub fn is_unrelated(&self) -> bool {
        let is_other = |it| matches!(Kind::of(it), None | Some(Kind::Unrelated));
        matches!(&self.content, Ok(Content::Listings(all)) if all.iter().all(is_other))
    }
}

impl Content {
    fn of(
        input: &Input,
        code_page: &CodePage,
        tally: &mut Tally,
        notes: &mut Notes,
    ) -> Result<Self, Problem> {
        let text = decode(
            &input.bytes[..input.bytes.len().min(INPUT_BYTES_MAX)],
            code_page,
        );
        if let Some(problem) = foreign(input, &text, notes) {
            return Ok(Self::Foreign(problem));
        }
        if encoding::has_zero_bytes(&input.bytes) {
            notes.doubt(encoding::ZERO_BYTES, &input.name);
            let problem = Problem::new(&input.name, "this is no text", encoding::ZERO_BYTES);
            return Ok(Self::Foreign(problem));
        }
        if input.bytes.len() > INPUT_BYTES_MAX {
            let message = format!("the file has more than {} MiB", INPUT_BYTES_MAX >> 20);
            return Err(Problem::new(
                &input.name,
                message,
                "pass only the listings of the cluster",
            ));
        }
        let first = Place {
            file: input.name.as_str().into(),
            line: 1,
        };
        if is_snapshot(&text) {
            tally.check_marks(&text, &json::MARKS, &first)?;
            let snapshot = serde_json::from_str(&text).map_err(|why| json::broken(&first, &why))?;
            return Ok(Self::Snapshot(snapshot, input.name.clone()));
        }
        if !encoding::is_unicode(&input.bytes) {
            let name = code_page.name().replace("windows", "Windows");
            notes.assume(&format!("not Unicode, so read as {name}"), &input.name);
        }
        listings(&text, &first, tally, notes).map(Self::Listings)
    }
}

/// Detects a validation report, a log or the output of cluster.exe, which are not read. Adds a
/// note, and returns the error to report if the other files do not suffice.
fn foreign(input: &Input, text: &str, notes: &mut Notes) -> Option<Problem> {
    if is_validation_report(text) {
        notes.omit("validation reports are not read", &input.name);
        let message = "this is a validation report of Test-Cluster, which is not read";
        let hint = "run the script of `looksalive import --commands` on a node and give its \
                    cluster.json, or give the ZIP of Get-SddcDiagnosticInfo";
        return Some(Problem::new(&input.name, message, hint));
    }
    if text.contains("Get-Cluster") && text.contains("OwnerNode") {
        return None;
    }
    let is_title =
        |line: &str| line.starts_with("Listing ") && line.contains(" for ") && line.ends_with(':');
    if text.lines().map(str::trim).any(is_title) {
        let message =
            "this is the output of cluster.exe, which lacks the types and settings of resources";
        let hint = "run the script of `looksalive import --commands` on a node; it needs Server \
             2012. On 2008 R2 paste Get-ClusterNode, Get-ClusterNetwork, Get-ClusterGroup and \
             Get-ClusterResource";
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

/// Returns whether a file is a report of Test-Cluster: its XML, its web page, or that page's text.
fn is_validation_report(text: &str) -> bool {
    const TITLE: &str = "Failover Cluster Validation Report";
    let head = text.trim_start();
    let is_markup = ["<", "MIME-Version:", "From:"].map(|it| head.starts_with(it));
    match is_markup.contains(&true) && !text.contains("<Objs") {
        true => text.contains(TITLE) || (text.contains("<Report") && text.contains("<Channel")),
        false => head.starts_with(TITLE) && !text.contains("Get-ClusterNode"),
    }
}

fn listings(
    text: &str,
    first: &Place,
    tally: &mut Tally,
    notes: &mut Notes,
) -> Result<Vec<Listing>, Problem> {
    let head = text.trim_start();
    match () {
        () if head.starts_with("<Objs")
            || head.starts_with("<?xml")
            || head.starts_with("#< CLIXML") =>
        {
            clixml::listings(text, first, tally)
        }
        () if json::is_json(head) => json::listings(text, first, tally),
        () => {
            tally.check_marks(text, &['\n', ',', ';', '\t', '|'], first)?;
            check_lines(text, first)?;
            match csv::header(text) {
                Some(header) => csv::listings(text, &header, first, tally),
                None => text::listings(text, first, tally, notes),
            }
        }
    }
}

/// Decodes a file, with `\n` as line end.
fn decode<'b>(bytes: &'b [u8], code_page: &CodePage) -> Cow<'b, str> {
    let mut text = code_page.decode(bytes);
    // Concatenated files have a byte order mark each.
    for (old, new) in [
        ("\u{feff}", ""),
        ("\r\r\n", "\n"),
        ("\r\n", "\n"),
        ("\r", "\n"),
    ] {
        if text.contains(old) {
            text = text.replace(old, new).into();
        }
    }
    text
}

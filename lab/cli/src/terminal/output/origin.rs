//! Tells the unchanged outputs of looksalive from all other files. Start reading at [`is_ours`].
//!
//! An output that can have comments ends in one with its checksum, the *seal*. The checksums of
//! the others are in a list in their folder. A file that has neither must match one of [`MARKS`].

use std::fmt::{self, Display, Formatter};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

/// The list of a folder's outputs. A line has a checksum, a kind and a name, with tabs between.
pub(crate) const LIST: &str = ".looksalive-outputs";
/// How much of either end of a file is searched for marks.
const END_BYTES: u64 = 16 << 10;
const SEAL: &str = "written by looksalive: ";

/// The purpose of an output. It replaces only one of its own kind: a page that replaced a log of
/// ours would destroy the evidence of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(not(live), expect(dead_code, reason = "some are for real labs"))]
pub(crate) enum Kind {
    Page,
    Picture,
    Lab,
    ClusterLog,
    Capture,
    /// The zip of what was gathered from a real cluster.
    Zip,
    Image,
    Manual,
    Keytab,
    KerberosConfiguration,
    /// Any other file of a report.
    Report,
}

impl Kind {
    /// Returns the kind of a file that looksalive has named.
    pub(super) fn in_folder(name: &str) -> Self {
        let endings = [
            (".html", Self::Page),
            ("_cluster.log", Self::ClusterLog),
            (".pcapng", Self::Capture),
        ];
        let found = endings.iter().find(|it| name.ends_with(it.0));
        found.map_or(Self::Report, |it| it.1)
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Page => "page",
            Self::Picture => "picture",
            Self::Lab => "lab file",
            Self::ClusterLog => "cluster log",
            Self::Capture => "capture",
            Self::Zip => "zip",
            Self::Image => "image",
            Self::Manual => "manual page",
            Self::Keytab => "keytab",
            Self::KerberosConfiguration => "krb5.conf",
            Self::Report => "report",
        }
    }

    /// Returns what begins and ends a comment, if the file can have one.
    fn comment(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Page | Self::Picture => Some(("<!-- ", " -->")),
            Self::Lab | Self::KerberosConfiguration => Some(("# ", "")),
            Self::Manual => Some((".\\\" ", "")),
            _ => None,
        }
    }

    /// Returns whether only its owner may read the file.
    pub(super) fn is_private(self) -> bool {
        matches!(self, Self::Zip | Self::Keytab)
    }
}

/// The outputs that may lack a checksum: they grow until their command is killed, are of 0.2.0 or
/// before, or were copied without the hidden list. Each has a text at its start, one within
/// [`END_BYTES`] of that, and one at its end.
#[rustfmt::skip]
const MARKS: &[(Kind, [&str; 3])] = &[
    (Kind::Page, ["<!doctype html>\n<html lang=en>", ", by looksalive ", "</html>\n"]),
    (Kind::Page, ["<!doctype html>\n<html lang=\"en\">", "<title>looksalive", "</html>\n"]),
    (Kind::Picture, ["<svg xmlns=", "\"system-ui, 'Segoe UI', Arial, sans-serif\"><title>", ""]),
    (Kind::Manual, [".ie ", "\n.TH looksalive", "\n"]),
    (Kind::ClusterLog, ["\u{feff}[=== Cluster ===]", "[CORE] cluster service starts, inc", ""]),
    (Kind::Capture, ["\n\r\r\n", " frames from the middle of the run were dropped", ""]),
    (Kind::Zip, ["PK", "looksalive.json", ""]),
    (Kind::Report, ["<?xml ", "<testsuites name=\"looksalive\"", ""]),
    (Kind::Report, ["{\n  \"version\": 1,\n  \"lab\": ", "\"verdict\": ", "}\n"]),
    (Kind::Report, ["{\n  \"version\": 1,\n  \"cluster\": ", "\"fail-on\": ", "}\n"]),
    (Kind::Report, ["{\n  \"version\": 1,\n  \"profile\": \"windows\"", "", "}\n"]),
    (Kind::Report, ["{\n  \"version\": 1,\n  \"subject", "\"verdict\": ", "}\n"]),
    (Kind::Report, ["{\n  \"version\": 1,\n  \"role\": ", "\"unflushed\": ", "}"]),
    (Kind::Report, ["{\n  \"", "\"circumstances\": {", "}\n"]),
    (Kind::Report, ["{\n  \"down\": [", "", "}\n"]),
    (Kind::Report, ["{\n  \"exit-code\": ", "\"roles\": [", "}\n"]),
    (Kind::Report, ["{\"at\":", "cluster service ", "}\n"]),
    (Kind::Report, ["{\"at_ms\":", "\"kind\":", ""]),
    (Kind::Report, ["00000404.0000", "[CORE] cluster service starts, inc", "\n"]),
    (Kind::Report, ["report.json\0", "\"verdict\": ", ""]),
    (Kind::Report, ["   0.", " == identifying\n", ""]),
    (Kind::Report, ["  ", ": INQUIRY [12", ""]),
    (Kind::Report, ["", " Validate SCSI device ", "\n"]),
];

/// The length and CRC-32C of a file's contents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Checksum(u64, u32);

impl Checksum {
    /// Reads a file from its start, up to a length.
    pub(super) fn of(file: &mut (impl Read + Seek), length: u64) -> io::Result<Self> {
        file.rewind()?;
        let mut reader = crc32c::Crc32cReader::new(file.take(length));
        let length = io::copy(&mut reader, &mut io::sink())?;
        Ok(Self(length, reader.crc32c()))
    }
}

impl Display for Checksum {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:08x}", self.0, self.1)
    }
}

/// Returns whether a file is empty, has the `new` contents, or is an unchanged output of a kind.
pub(super) fn is_ours(path: &Path, kind: Kind, new: Option<Checksum>) -> io::Result<bool> {
    let mut file = File::open(path)?;
    let length = file.metadata()?.len();
    let is_as_long = new.is_some_and(|it| it.0 == length);
    if length == 0 || is_as_long && Some(Checksum::of(&mut file, length)?) == new {
        return Ok(true);
    }
    let (head, tail) = (
        part(&mut file, 0)?,
        part(&mut file, length.saturating_sub(END_BYTES))?,
    );
    let tail = String::from_utf8_lossy(&tail);
    if let Some((open, _)) = kind.comment()
        && let Some(at) = tail.rfind(&format!("{open}{SEAL}"))
    {
        let sealed = Checksum::of(&mut file, length.saturating_sub((tail.len() - at) as u64))?;
        return Ok(seal(kind, sealed).is_some_and(|it| it == tail[at..]));
    }
    let (list, name) = (read_list(folder_of(path))?, name_of(path));
    let listed = Vec::from_iter(list.lines().filter(|it| listed_name(it) == Some(&name)));
    if !listed.is_empty() {
        let line = line(path, kind, Checksum::of(&mut file, length)?);
        return Ok(listed.contains(&line.as_str()));
    }
    let head = encoding::CodePage::default().decode(&head);
    let mut marks = MARKS.iter().filter(|it| it.0 == kind).map(|it| it.1);
    Ok(marks.any(|[start, within, end]| {
        head.starts_with(start) && head.contains(within) && tail.ends_with(end)
    }))
}

/// Makes a file recognisable before it is renamed to `path`. The list keeps the line of the file
/// that is there, in case the rename fails.
pub(super) fn declare(
    file: &mut File,
    path: &Path,
    kind: Kind,
    checksum: Checksum,
) -> io::Result<()> {
    if let Some(seal) = seal(kind, checksum) {
        return file.write_all(seal.as_bytes());
    }
    // Appending lets several processes share a folder.
    let mut options = File::options();
    let mut list = options
        .create(true)
        .append(true)
        .open(folder_of(path).join(LIST))?;
    // A line that a full disk has cut does not spoil the next.
    list.write_all(format!("\n{}", line(path, kind, checksum)).as_bytes())
}

/// Removes a folder's list if none of its files is left.
pub(super) fn forget_removed(folder: &Path) -> io::Result<()> {
    let list = read_list(folder)?;
    let mut names = list.lines().filter_map(listed_name);
    match list.is_empty() || names.any(|it| folder.join(it).exists()) {
        true => Ok(()),
        false => fs::remove_file(folder.join(LIST)),
    }
}

pub(super) fn folder_of(path: &Path) -> &Path {
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty());
    folder.unwrap_or(Path::new("."))
}

fn seal(kind: Kind, checksum: Checksum) -> Option<String> {
    let (open, close) = kind.comment()?;
    Some(format!("{open}{SEAL}{} {checksum}{close}\n", kind.label()))
}

fn part(file: &mut File, from: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(from))?;
    file.take(END_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn read_list(folder: &Path) -> io::Result<String> {
    match fs::read(folder.join(LIST)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        read => Ok(String::from_utf8_lossy(&read?).into_owned()),
    }
}

fn name_of(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

fn line(path: &Path, kind: Kind, checksum: Checksum) -> String {
    format!("{checksum}\t{}\t{}", kind.label(), name_of(path))
}

fn listed_name(line: &str) -> Option<&str> {
    line.splitn(3, '\t').nth(2)
}

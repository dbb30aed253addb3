//! Tells what looksalive has written, and whether it can be made again. Start reading at
//! [`identify`].
//!
//! An output that can have comments ends in one with its kind and checksum, the *seal*. Those of
//! the others are in a list in their folder. A file that has neither is the user's.

use std::fmt::{self, Display, Formatter};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::mem::discriminant;
use std::path::Path;

/// The list of a folder's outputs. A line has a checksum, a kind and a name, with tabs between.
pub(crate) const LIST: &str = ".looksalive-outputs";
/// Stands in the list for the checksum of a folder, or of a file that grows until its command ends.
const GROWING: &str = "-";
/// How much of the end of a file is searched for a seal.
const END_BYTES: u64 = 16 << 10;
const SEAL: &str = "written by looksalive: ";

/// Whether an output can be made again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The result of running a lab, which the next run replaces.
    Lab,
    /// It tells of a real cluster or array, or is a saved log. No command deletes it.
    Evidence,
}

/// The purpose of an output. It replaces only one of its own kind, so that a forgotten argument
/// does not turn a log into a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Page(Origin),
    ClusterLog(Origin),
    Capture(Origin),
    /// Any other file of a report.
    Report(Origin),
    /// The zip of what was gathered from a real cluster.
    Zip,
    Picture,
    Lab,
    Image,
    Manual,
    Keytab,
    KerberosConfiguration,
}

impl Kind {
    const ALL: [Self; 15] = [
        Self::Page(Origin::Lab),
        Self::Page(Origin::Evidence),
        Self::ClusterLog(Origin::Lab),
        Self::ClusterLog(Origin::Evidence),
        Self::Capture(Origin::Lab),
        Self::Capture(Origin::Evidence),
        Self::Report(Origin::Lab),
        Self::Report(Origin::Evidence),
        Self::Zip,
        Self::Picture,
        Self::Lab,
        Self::Image,
        Self::Manual,
        Self::Keytab,
        Self::KerberosConfiguration,
    ];

    /// Returns the kind of a file that looksalive has named.
    pub(super) fn in_folder(name: &str, origin: Origin) -> Self {
        let endings = [
            (".html", Self::Page(origin)),
            ("_cluster.log", Self::ClusterLog(origin)),
            (".pcapng", Self::Capture(origin)),
            (".zip", Self::Zip),
        ];
        let found = endings.iter().find(|(ending, _)| name.ends_with(ending));
        found.map_or(Self::Report(origin), |(_, kind)| *kind)
    }

    /// Returns the name that seals and lists store. The plain names stand for evidence, because
    /// 0.3.0 has given them to outputs of either origin.
    fn label(self) -> &'static str {
        match self {
            Self::Page(Origin::Lab) => "lab page",
            Self::ClusterLog(Origin::Lab) => "lab cluster log",
            Self::Capture(Origin::Lab) => "lab capture",
            Self::Report(Origin::Lab) => "lab report",
            _ => self.noun(),
        }
    }

    pub(super) fn noun(self) -> &'static str {
        match self {
            Self::Page(_) => "page",
            Self::ClusterLog(_) => "cluster log",
            Self::Capture(_) => "capture",
            Self::Report(_) => "report",
            Self::Zip => "zip",
            Self::Picture => "picture",
            Self::Lab => "lab file",
            Self::Image => "image",
            Self::Manual => "manual page",
            Self::Keytab => "keytab",
            Self::KerberosConfiguration => "krb5.conf",
        }
    }

    pub(super) fn is_evidence(self) -> bool {
        match self {
            Self::Page(origin)
            | Self::ClusterLog(origin)
            | Self::Capture(origin)
            | Self::Report(origin) => origin == Origin::Evidence,
            Self::Zip => true,
            Self::Picture
            | Self::Lab
            | Self::Image
            | Self::Manual
            | Self::Keytab
            | Self::KerberosConfiguration => false,
        }
    }

    /// Returns whether two kinds differ at most in their origin.
    pub(super) fn is_like(self, other: Self) -> bool {
        discriminant(&self) == discriminant(&other)
    }

    /// Returns whether only its owner may read the file.
    pub(super) fn is_private(self) -> bool {
        matches!(self, Self::Zip | Self::Keytab)
    }

    /// Returns the text of a seal before and after its checksum, if the file can have comments.
    fn seal(self) -> Option<Seal> {
        let (open, close) = match self {
            Self::Page(_) | Self::Picture => ("<!-- ", " -->"),
            Self::Lab | Self::KerberosConfiguration => ("# ", ""),
            Self::Manual => (".\\\" ", ""),
            _ => return None,
        };
        let start = format!("{open}{SEAL}{} ", self.label());
        Some(Seal { start, close })
    }
}

struct Seal {
    start: String,
    close: &'static str,
}

impl Seal {
    fn with(&self, checksum: Checksum) -> String {
        format!("{}{checksum}{}\n", self.start, self.close)
    }
}

/// What a file is to looksalive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Identity {
    /// An output as it was written.
    Unchanged(Kind),
    /// An output that somebody has edited or replaced.
    Changed(Kind),
    Foreign,
}

/// The length and CRC-32C of a file's contents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Checksum {
    pub(super) length: u64,
    crc: u32,
}

impl Checksum {
    /// Reads a file from its start, up to a length.
    pub(super) fn of(file: &mut (impl Read + Seek), length: u64) -> io::Result<Self> {
        file.rewind()?;
        let mut reader = crc32c::Crc32cReader::new(file.take(length));
        let length = io::copy(&mut reader, &mut io::sink())?;
        let crc = reader.crc32c();
        Ok(Self { length, crc })
    }
}

impl Display for Checksum {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:08x}", self.length, self.crc)
    }
}

/// A line of the [`LIST`].
struct Entry<'a> {
    checksum: &'a str,
    kind: Kind,
    name: &'a str,
}

impl<'a> Entry<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (checksum, rest) = line.split_once('\t')?;
        let (label, name) = rest.split_once('\t')?;
        let kind = Kind::ALL.into_iter().find(|it| it.label() == label)?;
        Some(Self {
            checksum,
            kind,
            name,
        })
    }
}

/// Returns what a file or folder is.
pub(super) fn identify(path: &Path) -> io::Result<Identity> {
    let list = read_list(folder_of(path))?;
    let name = name_of(path);
    let newest_first = list.lines().rev().filter_map(Entry::parse);
    let entries = Vec::from_iter(newest_first.filter(|it| it.name == name));
    let newest = entries.first();
    if let Some(entry) = newest.filter(|it| it.checksum == GROWING) {
        return Ok(Identity::Unchanged(entry.kind));
    }
    if !path.is_file() {
        return Ok(Identity::Foreign);
    }
    let mut file = File::open(path)?;
    if newest.is_some() {
        let checksum = Checksum::of(&mut file, u64::MAX)?.to_string();
        if let Some(entry) = entries.iter().find(|it| it.checksum == checksum) {
            return Ok(Identity::Unchanged(entry.kind));
        }
    }
    let listed = newest.map_or(Identity::Foreign, |it| Identity::Changed(it.kind));
    Ok(by_seal(&mut file)?.unwrap_or(listed))
}

fn by_seal(file: &mut File) -> io::Result<Option<Identity>> {
    let length = file.metadata()?.len();
    let mut tail = Vec::new();
    file.seek(SeekFrom::Start(length.saturating_sub(END_BYTES)))?;
    file.take(END_BYTES).read_to_end(&mut tail)?;
    let tail = String::from_utf8_lossy(&tail);
    let find = |kind: Kind| {
        let seal = kind.seal()?;
        Some((tail.rfind(&seal.start)?, kind, seal))
    };
    // A page may quote a sealed lab file, so only the last seal counts.
    let seals = Kind::ALL.into_iter().filter_map(find);
    let Some((at, kind, seal)) = seals.max_by_key(|(at, ..)| *at) else {
        return Ok(None);
    };
    let found = &tail[at..];
    let sealed = Checksum::of(file, length.saturating_sub(found.len() as u64))?;
    Ok(Some(match seal.with(sealed) == found {
        true => Identity::Unchanged(kind),
        false => Identity::Changed(kind),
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
    match kind.seal() {
        Some(seal) => file.write_all(seal.with(checksum).as_bytes()),
        None => add_to_list(path, kind, &checksum.to_string()),
    }
}

/// Makes an output without a checksum recognisable. An edit of it would go unnoticed, so its kind
/// must be evidence.
pub(super) fn declare_growing(path: &Path, kind: Kind) -> io::Result<()> {
    assert!(kind.is_evidence(), "{kind:?} could be deleted once edited");
    add_to_list(path, kind, GROWING)
}

fn add_to_list(path: &Path, kind: Kind, checksum: &str) -> io::Result<()> {
    // Appending lets several processes share a folder.
    let mut options = File::options();
    let mut list = options
        .create(true)
        .append(true)
        .open(folder_of(path).join(LIST))?;
    // A line that a full disk has cut does not spoil the next.
    let line = format!("\n{checksum}\t{}\t{}", kind.label(), name_of(path));
    list.write_all(line.as_bytes())
}

/// Takes the files that are gone out of a folder's list, so that later files of their names are not
/// taken for ours. A line that another process adds meanwhile may be lost, and its file is then
/// kept like a user's.
pub(super) fn forget_removed(folder: &Path) -> io::Result<()> {
    let list = read_list(folder)?;
    let is_gone = |line: &&str| Entry::parse(line).is_some_and(|it| !folder.join(it.name).exists());
    let lines = list.lines().filter(|it| !it.is_empty());
    let (gone, present): (Vec<_>, Vec<_>) = lines.partition(is_gone);
    if gone.is_empty() {
        return Ok(());
    }
    if present.is_empty() {
        return match fs::remove_file(folder.join(LIST)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        };
    }
    let mut builder = tempfile::Builder::new();
    let mut file = builder
        .prefix(".looksalive-")
        .make_in(folder, |it| File::create_new(it))?;
    file.write_all(present.join("\n").as_bytes())?;
    file.persist(folder.join(LIST))?;
    Ok(())
}

pub(super) fn folder_of(path: &Path) -> &Path {
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty());
    folder.unwrap_or(Path::new("."))
}

pub(super) fn name_of(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

fn read_list(folder: &Path) -> io::Result<String> {
    match fs::read(folder.join(LIST)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        read => Ok(String::from_utf8_lossy(&read?).into_owned()),
    }
}

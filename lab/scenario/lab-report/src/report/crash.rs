//! A crash state (disk contents as a power loss could leave them) that a server did not recover
//! from.

use std::fmt::{self, Debug, Display, Formatter};
use std::fs;
use std::path::Path;

use lab_backend::crash::{FilePart, Images};
use lab_backend::millis::Millis;
use serde::{Deserialize, Serialize};

use super::ranges::Ranges;

/// The version of a saved state.
pub const VERSION: u32 = 1;
/// The most unflushed writes that text output lists; JSON has all.
const SHOWN_MAX: usize = 8;
/// The most numbers that a saved state may require the server to have stored: as many as a
/// workload's read command can print.
const REQUIRED_MAX: u64 = 32 << 20;

/// The disks of a role as a power loss could have left them, and the data that must survive.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CrashState {
    /// The version of this format.
    pub version: u32,
    /// The role of the server.
    pub role: String,
    /// The time of the power loss.
    pub at: Millis,
    /// The writes to the disks that no flush had covered, oldest first.
    pub unflushed: Vec<Unflushed>,
    /// The data that each workload must be able to read.
    pub expected: Vec<Expected>,
    /// The images of the disks, ready to be saved; `None` for a state that was loaded from a
    /// folder.
    #[serde(skip)]
    pub images: Option<Images>,
}

/// A write to a disk that no flush had covered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unflushed {
    /// The disk, as `array/lun`.
    pub disk: String,
    /// Its first and its last block.
    pub blocks: (u64, u64),
    /// The first and the last block that reached the disk; absent if the write is lost.
    pub kept: Option<(u64, u64)>,
    /// The parts of files that it wrote; empty for the file system's own data, absent if unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<Vec<FilePart>>,
}

/// The data that a workload must find on a crash state. The workload writes one number at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expected {
    /// The workload's name.
    pub workload: String,
    /// The numbers that were acknowledged or read before the power loss.
    pub required: Ranges,
    /// The numbers that any client has tried to write.
    pub possible: Ranges,
    /// The numbers that no client had a reason to send twice, so they must not be duplicated.
    pub unique: Ranges,
}

impl CrashState {
    /// The name of a saved state's JSON file, beside its images.
    pub const FILE: &str = "state.json";

    /// Reads a saved state, without its images.
    ///
    /// # Errors
    /// The file is missing, damaged or of another version.
    pub fn load(folder: &Path) -> Result<Self, String> {
        let path = folder.join(Self::FILE);
        let json = fs::read(&path).map_err(|why| why.to_string());
        let state = json.and_then(|it| Self::parse(&it));
        state.map_err(|why| format!("cannot read the crash state {}: {why}", path.display()))
    }

    fn parse(json: &[u8]) -> Result<Self, String> {
        let state: Self = serde_json::from_slice(json).map_err(|why| why.to_string())?;
        if state.version != VERSION {
            let version = state.version;
            return Err(format!(
                "it has version {version}; this program reads {VERSION}"
            ));
        }
        match state
            .expected
            .iter()
            .all(|it| it.required.count() <= REQUIRED_MAX)
        {
            true => Ok(state),
            false => Err(format!("it requires more than {REQUIRED_MAX} numbers")),
        }
    }
}

/// Writes the time of the power loss, then a line for each workload and for the unflushed writes.
impl Display for CrashState {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the state is that of a power loss at {:.3} s",
            self.at.seconds()
        )?;
        if self.expected.iter().all(|it| it.required.is_empty()) {
            f.write_str(", during the first start (`first-start: false` leaves that out)")?;
        }
        for it in self.expected.iter().filter(|it| !it.required.is_empty()) {
            let name = &it.workload;
            let last = it.required.0.last().map_or(0, |(_, last)| *last);
            match it.required.count() {
                1 => write!(f, "\n{name} had write {last} acknowledged")?,
                count => write!(
                    f,
                    "\n{name} had {count} writes acknowledged, the highest being {last}"
                )?,
            }
        }
        let mut all = Vec::from_iter(&self.unflushed);
        all.sort_by_key(|it| it.files.as_ref().is_none_or(Vec::is_empty));
        let mut all = Vec::from_iter(all.into_iter().flat_map(Unflushed::phrases));
        all.dedup();
        let shown = &all[..all.len().min(SHOWN_MAX)];
        match all.len() - shown.len() {
            _ if shown.is_empty() => f.write_str("\nall that the disk had received was flushed"),
            0 => write!(f, "\nnot yet flushed: {}", shown.join("; ")),
            more => write!(
                f,
                "\nnot yet flushed: {}; and {more} more",
                shown.join("; ")
            ),
        }
    }
}

impl Unflushed {
    fn phrases(&self) -> Vec<String> {
        let phrase = |unit: &str, of: &str, all: (u64, u64), kept| {
            let result = match kept {
                None => "lost".to_owned(),
                Some(kept) if kept == all => "kept".to_owned(),
                Some((first, last)) => format!("torn, {first}-{last} kept"),
            };
            format!("{unit} {}-{} of {of} ({result})", all.0, all.1)
        };
        match self.files.as_deref() {
            None => vec![phrase("blocks", &self.disk, self.blocks, self.kept)],
            Some([]) => vec![format!(
                "file system metadata of {}, such as names and sizes",
                self.disk
            )],
            Some(files) => files
                .iter()
                .map(|it| {
                    phrase(
                        "bytes",
                        &it.path.escape_debug().to_string(),
                        it.bytes,
                        it.kept,
                    )
                })
                .collect(),
        }
    }
}

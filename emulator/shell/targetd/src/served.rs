//! The list of the disks that a target has served from a state folder. It tells an image that has
//! gone missing from a new one, and a disk of the target's from a file of the user's.
//!
//! The file `lun-list` has one line: the version of the format, and words such as `disk-0` and
//! `image-1`.

use std::collections::BTreeSet;
use std::path::Path;
use std::{fmt, fs, io};

use durable::seal::{self, Damage, Flaw, Seal};

pub(crate) const FILE: &str = "lun-list";
const VERSION: &str = "1";

/// The file that has held the blocks of a LUN.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Served {
    /// Its own in the state folder.
    Disk(u16),
    /// One that the user has named with `file=`.
    Image(u16),
}

impl Served {
    fn parse(word: &str) -> Option<Self> {
        match word.split_once('-')? {
            ("disk", lun) => lun.parse().ok().map(Self::Disk),
            ("image", lun) => lun.parse().ok().map(Self::Image),
            _ => None,
        }
    }
}

impl fmt::Display for Served {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk(lun) => write!(f, "disk-{lun}"),
            Self::Image(lun) => write!(f, "image-{lun}"),
        }
    }
}

/// Returns the list; `None` in a new folder, and in one of a release that kept no list.
pub(crate) fn read(folder: &Path) -> Result<Option<BTreeSet<Served>>, Damage> {
    let path = folder.join(FILE);
    seal::verify(&path)?;
    let text = match fs::read_to_string(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        text => text.map_err(Damage::reading(&path))?,
    };
    let mut words = text.split_whitespace();
    let is_known = words.next() == Some(VERSION);
    match words.map(Served::parse).collect() {
        Some(served) if is_known => Ok(Some(served)),
        _ => Err(Flaw::Invalid("it is no list of this release".to_owned()).of(&path)),
    }
}

/// Adds to the list, and creates that if necessary.
pub(crate) fn add(folder: &Path, served: impl IntoIterator<Item = Served>) -> io::Result<()> {
    let listed = read(folder).map_err(io::Error::other)?;
    let all = BTreeSet::from_iter(listed.iter().flatten().copied().chain(served));
    if listed.as_ref() == Some(&all) {
        return Ok(());
    }
    let words: String = all.iter().map(|it| format!(" {it}")).collect();
    let line = format!("{VERSION}{words}\n");
    Seal::write(Seal::Whole, &folder.join(FILE), line.as_bytes())
}

//! Lists all files of a snapshot with their lengths and checksums, so that a restore finds damage.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use durable::seal::{self, Damage, Flaw, Seal};
use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};

const FILE: &str = "inventory.json";
/// The unit in which zeros are left out of a checksum.
const BLOCK_BYTES: usize = 4_096;
/// The most bytes that are read at once.
const PIECE_BYTES: usize = 64 * BLOCK_BYTES;

/// The entries below a folder, by their relative paths.
type Entries = BTreeMap<String, Entry>;

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Entry {
    Folder,
    /// A folder of an overlay that hides this computer's folder of the same path.
    OpaqueFolder,
    File {
        length: u64,
        crc: u32,
    },
    Link(String),
    /// A socket, pipe or device.
    Special,
}

/// Lists the files of a new snapshot.
pub(super) fn write(snapshot: &Path) -> io::Result<()> {
    let entries = entries(snapshot).map_err(io::Error::other)?;
    Seal::write(
        Seal::Whole,
        &snapshot.join(FILE),
        &serde_json::to_vec(&entries)?,
    )
}

/// Checks that a snapshot has exactly its listed files. Those of earlier releases have no list.
pub(super) fn verify(snapshot: &Path) -> Result<(), Damage> {
    let path = snapshot.join(FILE);
    if !seal::verify(&path)? && !path.exists() {
        return Ok(());
    }
    let listed = fs::read(&path).map_err(Damage::reading(&path))?;
    let listed = serde_json::from_slice(&listed).map_err(|_| Flaw::Garbled.of(&path))?;
    let mut found = entries(snapshot)?;
    found.retain(|name, _| !name.starts_with(FILE));
    compare(snapshot, &listed, &found)
}

fn compare(folder: &Path, listed: &Entries, found: &Entries) -> Result<(), Damage> {
    for name in listed.keys().chain(found.keys()) {
        let path = folder.join(name);
        let flaw = match (listed.get(name), found.get(name)) {
            (listed, found) if listed == found => continue,
            (Some(&Entry::File { length: had, .. }), Some(&Entry::File { length, .. }))
                if length < had =>
            {
                Flaw::Cut(length, had)
            }
            (_, None) => Flaw::Missing,
            (None, _) => Flaw::Invalid("it was added after the save".to_owned()),
            _ => Flaw::Garbled,
        };
        return Err(flaw.of(&path));
    }
    Ok(())
}

fn entries(root: &Path) -> Result<Entries, Damage> {
    let mut found = Entries::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(below) = folders.pop() {
        let folder = root.join(&below);
        for entry in fs::read_dir(&folder).map_err(Damage::reading(&folder))? {
            let entry = entry.map_err(Damage::reading(&folder))?;
            let path = entry.path();
            let name = below.join(entry.file_name());
            let read = entry.file_type().and_then(|kind| match kind {
                _ if kind.is_dir() && is_opaque(&path) => Ok(Entry::OpaqueFolder),
                _ if kind.is_dir() => Ok(Entry::Folder),
                _ if kind.is_file() => sum_up(&path),
                _ if kind.is_symlink() => fs::read_link(&path).map(|it| Entry::Link(text(it))),
                _ => Ok(Entry::Special),
            });
            let entry = read.map_err(Damage::reading(&path))?;
            let is_folder = matches!(entry, Entry::Folder | Entry::OpaqueFolder);
            folders.extend(is_folder.then(|| name.clone()));
            found.insert(text(name), entry);
        }
    }
    Ok(found)
}

fn is_opaque(folder: &Path) -> bool {
    let mut value = [0_u8; 1];
    let read = rustix::fs::lgetxattr(folder, "trusted.overlay.opaque", &mut value[..]);
    read.is_ok() && value == *b"y"
}

/// Returns a path as text, which JSON needs.
fn text(path: PathBuf) -> String {
    let text = path.into_os_string().into_string();
    text.unwrap_or_else(|it| it.as_bytes().escape_ascii().to_string())
}

/// Sums up the blocks of a file that are not zero, with their offsets. So holes cost no time, and
/// a copy that has filled them has the same sum.
fn sum_up(path: &Path) -> io::Result<Entry> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let mut crc = 0;
    let mut at = 0;
    let mut piece = Vec::new();
    while at < length {
        at = match seek(&file, SeekFrom::Data(at)) {
            Err(Errno::NXIO) => break,
            data => data? / BLOCK_BYTES as u64 * BLOCK_BYTES as u64,
        };
        let left = usize::try_from(length.saturating_sub(at)).unwrap_or(usize::MAX);
        piece.resize(left.min(PIECE_BYTES), 0);
        file.read_exact_at(&mut piece, at)?;
        for block in piece.chunks(BLOCK_BYTES) {
            if ![0; BLOCK_BYTES].starts_with(block) {
                crc = crc32c::crc32c_append(crc32c::crc32c_append(crc, &at.to_be_bytes()), block);
            }
            at += block.len() as u64;
        }
    }
    Ok(Entry::File { length, crc })
}

#[test]
fn holes_may_be_filled_and_nothing_else_may_change() {
    let snapshot = tempfile::tempdir().unwrap();
    let disk = snapshot.path().join("disk");
    let extra = snapshot.path().join("extra");
    File::create(&disk)
        .unwrap()
        .write_all_at(b"data", 1 << 20)
        .unwrap();
    write(snapshot.path()).unwrap();
    let mut bytes = fs::read(&disk).unwrap();
    fs::write(&disk, &bytes).unwrap();
    verify(snapshot.path()).unwrap();
    fs::write(&extra, "").unwrap();
    assert_eq!(verify(snapshot.path()).unwrap_err().path, extra);
    bytes[5_000] = 1;
    fs::write(&disk, &bytes).unwrap();
    assert_eq!(verify(snapshot.path()).unwrap_err().path, disk);
}

//! Snapshots of a kept lab (one whose data outlasts its daemon): copies of its data and its
//! description (lab file, scripts and record), in its own folder.
//!
//! A copy is made under a temporary name, synced, and then renamed. So a full disk or a kill leaves
//! the lab and its snapshots as they were, or as the command would have left them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::SystemTime;

use super::inventory::{FOLDERS, Inventory};
use super::{Kept, integrity, manifest, record, size_of};
use crate::{LabError, LabFolder, docker, overlays};

/// The entries of a lab's folder that describe it. A file comes before its seal.
const DESCRIPTION: [&str; 5] = [
    integrity::LAB_FILE,
    "lab.yaml.seal",
    integrity::SCRIPTS,
    record::FILE,
    "kept.json.seal",
];
/// The name of a copy that is not complete.
const INCOMPLETE: &str = "incomplete";
/// The name of a snapshot that is being deleted.
const DELETED: &str = "deleted";
/// The name of a complete copy whose entries are to replace those of the lab.
const RESTORING: &str = "restoring";
/// The name of the description of those snapshots that have none.
const ORIGINAL: &str = "original";
const NAME_MAX: usize = 64;

/// A saved state of a lab.
#[derive(Clone, Debug)]
pub struct Snapshot {
    /// The name under which it was saved.
    pub name: String,
    /// When it was saved.
    pub saved: SystemTime,
    path: PathBuf,
}

impl Snapshot {
    /// Returns the snapshots of a lab, oldest first.
    #[must_use]
    pub fn all(folder: &LabFolder) -> Vec<Self> {
        let entries = fs::read_dir(folder.snapshots()).into_iter().flatten();
        let of = |entry: fs::DirEntry| {
            let metadata = entry.metadata().ok()?;
            Some(Self {
                name: entry.file_name().into_string().ok()?,
                saved: metadata.modified().ok()?,
                path: entry.path(),
            })
        };
        let mut all = Vec::from_iter(entries.flatten().filter_map(of));
        all.sort_by_key(|it| it.saved);
        all
    }

    /// Measures the space that it takes in the lab's folder, in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        size_of(&self.path)
    }

    /// Checks the name of a snapshot.
    ///
    /// # Errors
    /// It is empty or too long, or has other characters than letters, digits, `-`, `_` and `.`.
    pub fn check_name(name: &str) -> Result<String, String> {
        let is_plain = |it: char| it.is_alphanumeric() || "-_.".contains(it);
        let is_valid = name.starts_with(char::is_alphanumeric) && name.chars().all(is_plain);
        match is_valid && name.len() <= NAME_MAX {
            true => Ok(name.to_owned()),
            false => Err(format!(
                "write up to {NAME_MAX} letters, digits, `-`, `_` and `.`, such as before-patching"
            )),
        }
    }
}

impl Kept {
    /// Saves the lab, which must be stopped and settled, as a snapshot. One of that name is
    /// replaced.
    ///
    /// # Errors
    /// The lab is damaged, the disk is full, or the container engine fails. Nothing has changed
    /// then.
    pub fn save(&self, name: &str) -> Result<(), LabError> {
        self.verify()?;
        self.folder.make_private()?;
        let snapshots = self.folder.snapshots();
        let lab = self.folder.path();
        let sources = FOLDERS.iter().chain(&DESCRIPTION).map(|it| lab.join(it));
        let saved = self.copy(sources).and_then(|copy| {
            docker::kept::save(&self.folder, &copy)?;
            let named = manifest::write(&copy)
                .and_then(|()| platform::create_private_folder(&snapshots))
                .and_then(|()| durable::sync_all(&copy))
                .and_then(|()| self.discard(name))
                .and_then(|()| durable::rename(&copy, &snapshots.join(name)));
            named.map_err(LabError::path("write to", &snapshots))
        });
        saved.and(self.remove_unused())
    }

    /// Replaces the lab's data and description by those of a snapshot. It stops the lab once it has
    /// a whole copy.
    ///
    /// # Errors
    /// The snapshot is damaged, the disk is full, or the container engine has lost the snapshot's
    /// files; nothing has changed then. After a later error, the next start completes the restore.
    pub fn restore(&self, name: &str) -> Result<(), LabError> {
        let snapshot = self.folder.snapshots().join(name);
        manifest::verify(&snapshot).map_err(LabError::DamagedSnapshot)?;
        let present = integrity::description(&self.folder)?;
        let source = self.describing(&snapshot);
        let mut saved = integrity::description_in(&source, LabError::DamagedSnapshot)?;
        if source != snapshot {
            // The description is the lab's, and the snapshot is older than overlays.
            saved.record.overlays.clear();
        }
        let losses = Inventory::of(&self.folder, &saved, &snapshot)?.losses()?;
        if !losses.is_empty() {
            return Err(LabError::LostFromSnapshot(losses));
        }
        integrity::verify(&saved.plan, &snapshot).map_err(LabError::DamagedSnapshot)?;
        let data = all_data().map(|it| snapshot.join(it));
        let restored = self.copy(data.chain(DESCRIPTION.map(|it| source.join(it))));
        let restored = restored.and_then(|copy| {
            // What the snapshot lacks must not stay in the lab either.
            for entry in FOLDERS.map(|it| copy.join(it)) {
                fs::create_dir_all(&entry).map_err(LabError::path("create", &entry))?;
            }
            saved.following(&present, None).write(&copy)?;
            self.stop()?;
            self.take_over(&copy)
        });
        restored.and(self.remove_unused())
    }

    /// Replaces the entries of the stopped lab by those of a whole copy, as one step.
    pub(super) fn take_over(&self, copy: &Path) -> Result<(), LabError> {
        finish_restore(&self.folder)?;
        let restoring = self.folder.path().join(RESTORING);
        let named = durable::sync_all(copy).and_then(|()| durable::rename(copy, &restoring));
        named.map_err(LabError::path("write to", &restoring))?;
        finish_restore(&self.folder)
    }

    /// Returns the folder with the description of a snapshot. One of format 1 or 2 has none of its
    /// own, and is from before the lab's first update.
    fn describing(&self, snapshot: &Path) -> PathBuf {
        let lab = self.folder.path();
        let others = [snapshot.to_owned(), lab.join(ORIGINAL)];
        let found = others.into_iter().find(|it| it.join(record::FILE).exists());
        found.unwrap_or_else(|| lab.to_owned())
    }

    /// Keeps the lab's description for the snapshots that have none, before it changes.
    pub(super) fn keep_original(&self) -> Result<(), LabError> {
        let lab = self.folder.path();
        let snapshots = Snapshot::all(&self.folder);
        if snapshots.iter().all(|it| self.describing(&it.path) != lab) {
            return Ok(());
        }
        let copy = self.copy(DESCRIPTION.map(|it| lab.join(it)))?;
        let original = lab.join(ORIGINAL);
        let named = durable::sync_all(&copy).and_then(|()| durable::rename(&copy, &original));
        named.map_err(LabError::path("write to", &original))
    }

    /// Deletes a snapshot.
    ///
    /// # Errors
    /// Its files or images cannot be removed.
    pub fn delete(&self, name: &str) -> Result<(), LabError> {
        self.remove_incomplete()?;
        let discarded = self.discard(name);
        discarded.map_err(LabError::path(
            "remove",
            &self.folder.snapshots().join(name),
        ))?;
        self.remove_unused()
    }

    /// Takes a snapshot off the list, if it exists.
    fn discard(&self, name: &str) -> io::Result<()> {
        let snapshot = self.folder.snapshots().join(name);
        match snapshot.exists() {
            true => durable::rename(&snapshot, &self.folder.path().join(DELETED)),
            false => Ok(()),
        }
    }

    /// Creates the empty folder in which a copy is made.
    pub(super) fn begin_copy(&self) -> Result<PathBuf, LabError> {
        self.remove_incomplete()?;
        let to = self.folder.path().join(INCOMPLETE);
        fs::create_dir(&to).map_err(LabError::path("create", &to))?;
        Ok(to)
    }

    pub(super) fn remove_incomplete(&self) -> Result<(), LabError> {
        remove_folder(&self.folder.path().join(INCOMPLETE))?;
        remove_folder(&self.folder.path().join(DELETED))
    }

    /// Removes an incomplete copy, and the images that neither the lab nor a snapshot has.
    pub(super) fn remove_unused(&self) -> Result<(), LabError> {
        self.remove_incomplete()?;
        let snapshots = fs::read_dir(self.folder.snapshots()).into_iter().flatten();
        let mut users = Vec::from_iter(snapshots.flatten().map(|it| it.path()));
        let lab = self.folder.path();
        users.push(lab.to_owned());
        users.extend(is_restoring(&self.folder).then(|| lab.join(RESTORING)));
        docker::kept::remove_unused_images(&self.folder, &users)
    }

    /// Copies those of the `sources` that exist, and returns the incomplete copy. Owners, links and
    /// the holes of sparse files are kept, and a file system that can share blocks does.
    fn copy(&self, sources: impl IntoIterator<Item = PathBuf>) -> Result<PathBuf, LabError> {
        let to = self.begin_copy()?;
        let sources = Vec::from_iter(sources.into_iter().filter(|it| it.exists()));
        // An overlay marks deletions with extended attributes, whose loss `--archive` ignores.
        let has_overlays = sources.iter().any(|it| it.ends_with(overlays::FOLDER));
        let run = || {
            let mut cp = Command::new("cp");
            cp.args(["--archive", "--reflink=auto"]);
            cp.args(has_overlays.then_some("--preserve=xattr"));
            cp.arg("--").args(&sources).arg(&to);
            // If this process is killed, `cp` keeps the lock for as long as it writes.
            let ended = cp.stdin(Stdio::from(self.lock.try_clone()?)).output()?;
            let errors = String::from_utf8_lossy(&ended.stderr);
            match ended.status.success() {
                true => Ok(()),
                false => Err(io::Error::other(
                    errors.lines().next().unwrap_or("cp failed"),
                )),
            }
        };
        let copied = run().map_err(LabError::path("make a copy in", self.folder.path()));
        copied.map(|()| to)
    }
}

fn all_data() -> impl Iterator<Item = &'static str> {
    FOLDERS.into_iter().chain([docker::kept::FOLDER])
}

pub(super) fn is_restoring(folder: &LabFolder) -> bool {
    folder.path().join(RESTORING).exists()
}

/// Completes a restore that has a whole copy, if there is one. It can be repeated after a kill.
pub(super) fn finish_restore(folder: &LabFolder) -> Result<(), LabError> {
    let restoring = folder.path().join(RESTORING);
    if !restoring.exists() {
        return Ok(());
    }
    if restoring.join(docker::kept::FOLDER).exists() {
        docker::kept::remove_replaced(folder, &restoring)?;
    }
    for entry in all_data().chain(DESCRIPTION) {
        let new = restoring.join(entry);
        let old = folder.path().join(entry);
        if new.is_dir() {
            remove_folder(&old)?;
        } else if new.exists() {
            // A file of format 1 comes without a seal.
            durable::seal::remove(&old).map_err(LabError::path("remove the seal of", &old))?;
        }
        if new.exists() {
            durable::rename(&new, &old).map_err(LabError::path("write to", &old))?;
        }
    }
    remove_folder(&restoring)
}

fn remove_folder(path: &Path) -> Result<(), LabError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(LabError::path("remove", path)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lab_with(root: &Path, text: &str) -> Kept {
        let folder = LabFolder::new(root).unwrap();
        folder.create().unwrap();
        fs::write(folder.lock(), "").unwrap();
        let lab = "{ lab: 6, name: a, networks: { lan: { subnet: 10.0.0.0/24 } },
            nodes: { a: { networks: [lan], kind: client } } }";
        fs::write(folder.lab_file(), lab).unwrap();
        fs::write(folder.ledger(), "").unwrap();
        let settings = crate::kept::Settings {
            backend: crate::Backend::Local,
            seed: 1,
            speed: 1,
            has_nics: false,
            file_directory: None,
        };
        crate::kept::Record::new(settings)
            .write(folder.path())
            .unwrap();
        let kept = Kept::lock(&folder).unwrap();
        fs::create_dir_all(folder.path().join("nodes/a")).unwrap();
        write(&kept, text);
        kept
    }

    fn write(kept: &Kept, text: &str) {
        for entry in FOLDERS {
            fs::create_dir_all(kept.folder.path().join(entry)).unwrap();
            fs::write(kept.folder.path().join(entry).join("file"), text).unwrap();
        }
    }

    fn texts(kept: &Kept) -> [String; 5] {
        FOLDERS.map(|it| fs::read_to_string(kept.folder.path().join(it).join("file")).unwrap())
    }

    #[test]
    fn a_snapshot_stays_sparse_and_can_be_restored_again_and_again() {
        let root = tempfile::tempdir().unwrap();
        let kept = lab_with(root.path(), "old");
        let disk = fs::File::create(kept.folder.path().join("arrays/disk")).unwrap();
        disk.set_len(1 << 30).unwrap();
        kept.save("first").unwrap();
        assert!(Snapshot::all(&kept.folder)[0].size() < 1 << 20);
        for _ in 0..2 {
            write(&kept, "new");
            kept.restore("first").unwrap();
            assert_eq!(texts(&kept), ["old"; 5]);
        }
        kept.delete("first").unwrap();
        assert!(Snapshot::all(&kept.folder).is_empty());
    }

    #[test]
    fn a_restore_that_was_killed_at_any_entry_is_completed() {
        for done in 0..FOLDERS.len() {
            let root = tempfile::tempdir().unwrap();
            let kept = lab_with(root.path(), "old");
            let lab = kept.folder.path();
            let copy = kept
                .copy(FOLDERS[done..].iter().map(|it| lab.join(it)))
                .unwrap();
            fs::rename(copy, lab.join(RESTORING)).unwrap();
            for entry in &FOLDERS[done..] {
                fs::write(lab.join(entry).join("file"), "new").unwrap();
            }
            fs::remove_dir_all(lab.join(FOLDERS[done])).unwrap();
            finish_restore(&kept.folder).unwrap();
            assert_eq!(texts(&kept), ["old"; 5]);
        }
    }

    #[test]
    fn a_name_is_not_a_path() {
        assert!(Snapshot::check_name("übung-1.2").is_ok());
        for name in ["", "..", "a/b", "-f", ".hidden"] {
            assert!(Snapshot::check_name(name).is_err(), "{name}");
        }
    }
}

//! Stores the overlays of a kept lab on backend `local`, in which each machine has its own files.
//!
//! An overlay is a folder of the lab. Where the kernel cannot use that file system for an overlay,
//! as inside a container or on NFS, it is on a disk image beside that folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use rhs::launch::overlay::Overlays;

use crate::ledger::Ledger;
use crate::mounts::own::{self, OwnDisk};
use crate::{LabError, LabFolder};

/// The name of the folder for overlays, in that of a lab or a snapshot.
pub(crate) const FOLDER: &str = "overlays";
/// The magic numbers of ext4, XFS, Btrfs, F2FS and tmpfs (statfs(2)), which can hold an overlay.
const SUITABLE: [u32; 5] = [0xef53, 0x5846_5342, 0x9123_683e, 0xf2f5_2010, 0x0102_1994];

/// For each machine that has an overlay, the paths below the lab's folder that hold its files.
pub(crate) type Recorded = BTreeMap<String, BTreeSet<PathBuf>>;

/// The overlay of one machine of a kept lab.
#[derive(Debug)]
pub(crate) struct Store {
    /// Its path below the lab's folder.
    below: PathBuf,
    lab: LabFolder,
    disk: Option<OwnDisk>,
}

impl Store {
    /// Opens the overlay of a machine, which is created at its first start.
    pub(crate) fn open(
        lab: &LabFolder,
        machine: &str,
        ledger: &mut Ledger,
    ) -> Result<Self, LabError> {
        let below = Path::new(FOLDER).join(machine);
        let folder = lab.path().join(&below);
        fs::create_dir_all(&folder).map_err(LabError::path("create", &folder))?;
        let needs_image = needs_image(&folder).map_err(LabError::path("examine", &folder))?;
        let disk = needs_image.then(|| OwnDisk::mount_at(folder, lab, ledger));
        Ok(Self {
            below,
            lab: lab.clone(),
            disk: disk.transpose()?,
        })
    }

    /// Returns the directory for the machine's changes.
    pub(crate) fn changes(&self) -> PathBuf {
        self.lab.path().join(&self.below)
    }

    /// Returns the paths for the lab's record, once the machine has its mounts.
    pub(crate) fn parts(&self) -> Result<BTreeSet<PathBuf>, LabError> {
        if self.disk.is_some() {
            return Ok([self.below.with_extension("img")].into());
        }
        let layers = Overlays::layers(&self.changes());
        let layers = layers.map_err(LabError::path("read", &self.changes()))?;
        Ok(layers.iter().map(|layer| self.below.join(layer)).collect())
    }
}

/// Returns whether a recorded path is the disk image of a machine's overlay.
pub(crate) fn is_image(machine: &str, path: &Path) -> bool {
    path == Path::new(FOLDER).join(machine).with_extension("img")
}

fn needs_image(folder: &Path) -> io::Result<bool> {
    if folder.with_extension("img").try_exists()? {
        return Ok(true);
    }
    let kind = rustix::fs::statfs(folder)?.f_type;
    let is_suitable = SUITABLE.iter().any(|it| i128::from(*it) == kind.into());
    // Without loop devices the kernel may still take the folder, and otherwise says why not.
    Ok(!is_suitable && own::check().is_ok() && fs::read_dir(folder)?.next().is_none())
}

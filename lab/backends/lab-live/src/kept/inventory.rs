//! The inventory of a kept lab or a snapshot: every part that holds data.
//!
//! Whatever starts, saves, restores or updates a lab first asks the inventory, so that no missing
//! part is taken for an empty one. It only looks whether parts are there, and may do so while the
//! lab runs. [`super::integrity`] checks the content of the small files around them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use durable::seal::{self, Flaw, Seal};
use lab_file::model::NodeKind;

use super::{Description, Kept, integrity};
use crate::docker::parts::Containers;
use crate::live::{disk_file, lay_out};
use crate::mounts::{self, Formatted};
use crate::{Backend, LabError, LabFolder, docker, overlays};

/// The entries of a lab's folder in which its parts are, apart from those of containers.
pub(super) const FOLDERS: [&str; 5] = ["nodes", "arrays", "directory", "mounts", overlays::FOLDER];

/// The parts of a lab or a snapshot.
#[derive(Debug)]
pub(super) struct Inventory {
    stored: Vec<Stored>,
    containers: Option<Containers>,
}

/// A part in the folder of a lab or a snapshot.
#[derive(Debug)]
struct Stored {
    /// Its name in messages.
    name: String,
    path: PathBuf,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    Folder,
    /// The image of a disk.
    Disk {
        bytes: u64,
        formatted: Formatted,
        /// The index of its array; `None` for a disk of one machine.
        array: Option<usize>,
    },
}

impl Inventory {
    /// Lists the parts of a lab or one of its snapshots, whose folder is `data`.
    pub(super) fn of(
        lab: &LabFolder,
        described: &Description,
        data: &Path,
    ) -> Result<Self, LabError> {
        let containers = match described.record.settings.backend {
            Backend::Local => None,
            Backend::Docker => {
                docker::kept::verify(data).map_err(match data == lab.path() {
                    true => LabError::DamagedData,
                    false => LabError::DamagedSnapshot,
                })?;
                Some(Containers::of(lab, data)?)
            }
        };
        let mut stored = disks(described, data);
        stored.extend(files_of_machines(described, data)?);
        Ok(Self { stored, containers })
    }

    /// Describes the parts that are missing or cut off; a phrase each.
    pub(super) fn losses(&self) -> Result<Vec<String>, LabError> {
        let mut losses = Vec::new();
        let mut named = BTreeSet::new();
        for part in &self.stored {
            // An overlay has many folders, which are usually lost together.
            if let Err(damage) = part.seal().check(&part.path)
                && named.insert(&part.name)
            {
                losses.push(format!("{}: {damage}", part.name));
            }
        }
        if let Some(containers) = &self.containers {
            for part in &containers.parts {
                losses.extend(containers.loss(part)?);
            }
        }
        Ok(losses)
    }

    /// Returns the machines of which the engine has lost a part.
    fn damaged_containers(&self) -> Result<BTreeSet<String>, LabError> {
        let mut machines = BTreeSet::new();
        if let Some(containers) = &self.containers {
            for part in &containers.parts {
                machines.extend(containers.loss(part)?.map(|_| part.machine.clone()));
            }
        }
        Ok(machines)
    }
}

impl Kept {
    /// Puts an empty part in the place of each one that the stopped and settled lab has lost, and
    /// returns a phrase for each. The other parts stay, and so does the rest of a disk that is cut
    /// off. `progress` receives messages about slow steps.
    ///
    /// # Errors
    /// The lab's description is damaged, the disk is full, or the container engine fails.
    pub fn accept_losses(&self, progress: fn(&str)) -> Result<Vec<String>, LabError> {
        let described = integrity::description(&self.folder)?;
        let inventory = Inventory::of(&self.folder, &described, self.folder.path())?;
        let losses = inventory.losses()?;
        for part in &inventory.stored {
            let replaced = part.replace_if_lost(&described);
            replaced.map_err(LabError::path("replace", &part.path))?;
        }
        let damaged = inventory.damaged_containers()?;
        if !damaged.is_empty() {
            let salvaged = self.begin_copy().and_then(|copy| {
                docker::kept::salvage(&self.folder, &described.plan, &damaged, &copy, progress)?;
                self.take_over(&copy)
            });
            salvaged.and(self.remove_unused())?;
        }
        Ok(losses)
    }
}

impl Stored {
    fn seal(&self) -> Seal {
        match self.kind {
            Kind::Folder => Seal::Length(0),
            Kind::Disk { bytes, .. } => Seal::Length(bytes),
        }
    }

    /// Returns a disk of one machine, which is mounted on `directory`.
    fn own_disk(name: String, directory: &Path) -> Self {
        Self {
            name,
            path: directory.with_extension("img"),
            kind: Kind::Disk {
                bytes: mounts::own::BYTES,
                formatted: Formatted::of(directory),
                array: None,
            },
        }
    }

    fn replace_if_lost(&self, described: &Description) -> std::io::Result<()> {
        let Err(damage) = self.seal().check(&self.path) else {
            return Ok(());
        };
        let folder = self.path.parent().unwrap_or(&self.path);
        match (&self.kind, damage.flaw) {
            (Kind::Folder, Flaw::Missing) => fs::create_dir_all(&self.path),
            (Kind::Disk { bytes, .. }, Flaw::Cut(1.., _)) => {
                let file = fs::File::options().write(true).open(&self.path)?;
                file.set_len(*bytes)
            }
            (
                Kind::Disk {
                    bytes,
                    formatted,
                    array,
                },
                Flaw::Missing | Flaw::Cut(..),
            ) => {
                fs::create_dir_all(folder)?;
                formatted.clear()?;
                match array {
                    Some(array) => {
                        seal::remove(&self.path)?;
                        mounts::remove_file(&self.path)?;
                        lay_out(&described.plan, *array, folder)
                    }
                    None => durable::private::create(&self.path)?.set_len(*bytes),
                }
            }
            (_, flaw) => Err(std::io::Error::other(format!("it {flaw}"))),
        }
    }
}

fn disks(Description { plan, .. }: &Description, data: &Path) -> Vec<Stored> {
    let mut parts = Vec::new();
    for (place, array) in plan.arrays.iter().enumerate() {
        let folder = data.join("arrays").join(&array.name);
        let disks = plan.disks.iter().filter(|disk| disk.array == place);
        parts.extend(disks.map(|disk| Stored {
            name: format!("the disk {}", plan.names.of_disk(disk.id)),
            path: disk_file(&folder, disk.lun),
            kind: Kind::Disk {
                bytes: disk.blocks * u64::from(disk.block_bytes),
                formatted: Formatted::of_clustered(data, disk),
                array: Some(place),
            },
        }));
    }
    parts
}

/// Lists the directories, own disks and overlays of all machines.
fn files_of_machines(described: &Description, data: &Path) -> Result<Vec<Stored>, LabError> {
    let Description { plan, record, .. } = described;
    let mut parts = Vec::new();
    let folder = |name, path| Stored {
        name,
        path,
        kind: Kind::Folder,
    };
    for machine in plan.machines() {
        let name = &machine.name;
        // A domain controller need not have a container, and then has no directory.
        if machine.kind != Some(NodeKind::Controller) {
            let path = data.join("nodes").join(name);
            parts.push(folder(format!("the directory of {name}"), path));
        }
        for disk in mounts::own::stored(plan, machine, data)? {
            let name = format!("the own disk of {name} for {}", disk.purpose);
            parts.push(match disk.has_image {
                true => Stored::own_disk(name, &disk.directory),
                false => folder(name, disk.directory),
            });
        }
    }
    for (machine, paths) in &record.overlays {
        let name = || format!("the overlay of {machine}");
        parts.extend(
            paths
                .iter()
                .map(|path| match overlays::is_image(machine, path) {
                    true => Stored::own_disk(name(), &data.join(path)),
                    false => folder(name(), data.join(path)),
                }),
        );
    }
    Ok(parts)
}

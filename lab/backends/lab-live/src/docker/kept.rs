//! The containers of a kept lab, which outlast its daemon, and their part of its snapshots.
//!
//! A snapshot has an image of each container, which the engine keeps, and an archive of each of its
//! volumes. Archives that lie in the lab's own folder have not been put into their container yet.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use bollard::models::{ImageConfig, Mount, MountType, MountVolumeOptions};
use durable::seal::{self, Damage, Flaw, Seal};
use serde::{Deserialize, Serialize};

use super::engine::Engine;
use super::{LAB_LABEL, container_name, in_parallel, sweep};
use crate::machine::array_machine;
use crate::{LabError, LabFolder, Uid, ledger};

/// The name of the folder for containers, in that of a lab or a snapshot.
pub(crate) const FOLDER: &str = "containers";
/// The name of the images of snapshots, without the tag.
const REPOSITORY: &str = "looksalive-snapshot";

/// The origin of one machine's container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Origin {
    /// The image that the container is created from.
    pub(super) image: String,
    /// The settings of the user's image when it was found; `None` for the default image.
    pub(super) config: Option<ImageConfig>,
    /// The id of the user's image. Labs of format 1 and 2 have not recorded it.
    #[serde(default)]
    pub(super) id: Option<String>,
    /// Whether the container should exist.
    pub(super) is_created: bool,
    /// The paths of the volumes that have an archive.
    pub(super) volumes: Vec<PathBuf>,
}

/// The origins of a lab's containers, by machine name.
pub(super) type Origins = BTreeMap<String, Origin>;

fn origins_file(folder: &Path) -> PathBuf {
    folder.join(FOLDER).join("origins.json")
}

pub(super) fn archive(folder: &Path, machine: &str, volume: usize) -> PathBuf {
    folder.join(FOLDER).join(format!("{machine}.{volume}.tar"))
}

/// Reads the origins in the folder of a lab or a snapshot; none if it has no containers.
pub(super) fn read(folder: &Path) -> Result<Origins, LabError> {
    let path = origins_file(folder);
    match fs::read(&path).and_then(|it| Ok(serde_json::from_slice(&it)?)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Origins::new()),
        read => read.map_err(LabError::path("read", &path)),
    }
}

pub(super) fn write(folder: &Path, origins: &Origins) -> Result<(), LabError> {
    let path = origins_file(folder);
    let written = fs::create_dir_all(folder.join(FOLDER))
        .and_then(|()| Seal::write(Seal::Whole, &path, &serde_json::to_vec(origins)?));
    written.map_err(LabError::path("write to", &path))
}

/// Checks the files about containers in the folder of a lab or a snapshot.
pub(crate) fn verify(folder: &Path) -> Result<(), Damage> {
    seal::verify_all(&folder.join(FOLDER))?;
    let path = origins_file(folder);
    let bytes = fs::read(&path).map_err(Damage::reading(&path))?;
    let origins = serde_json::from_slice::<Origins>(&bytes);
    origins
        .map(drop)
        .map_err(|why| Flaw::Invalid(why.to_string()).of(&path))
}

/// Returns the volumes that archives will fill, which the engine must not fill from the image.
pub(super) fn empty_volumes(lab: &LabFolder, machine: &str, origin: &Origin) -> Vec<Mount> {
    let volumes = origin.volumes.iter().enumerate();
    let saved = volumes.filter(|it| archive(lab.path(), machine, it.0).exists());
    let mount = |(_, volume): (usize, &PathBuf)| Mount {
        target: Some(volume.display().to_string()),
        typ: Some(MountType::VOLUME),
        volume_options: Some(MountVolumeOptions {
            no_copy: Some(true),
            ..MountVolumeOptions::default()
        }),
        ..Mount::default()
    };
    saved.map(mount).collect()
}

/// Puts the archives of a restored snapshot into a container's volumes.
pub(super) fn fill_volumes(
    engine: &Engine,
    lab: &LabFolder,
    machine: &str,
    origin: &Origin,
) -> Result<(), LabError> {
    for (number, volume) in origin.volumes.iter().enumerate() {
        let (name, from) = (container_name(lab.uid(), machine), volume.parent());
        let archive = archive(lab.path(), machine, number);
        if archive.exists() {
            engine.upload(&name, from.unwrap_or(volume), &archive)?;
            engine.sync()?;
            let removed = seal::remove(&archive).and_then(|()| fs::remove_file(&archive));
            removed.map_err(LabError::path("remove", &archive))?;
        }
    }
    Ok(())
}

/// Records that all containers exist.
pub(super) fn note_created(lab: &LabFolder, mut origins: Origins) -> Result<(), LabError> {
    origins.values_mut().for_each(|it| it.is_created = true);
    write(lab.path(), &origins)
}

/// Returns the warning for a machine whose container somebody has removed.
pub(super) fn lost(machine: &str) -> String {
    format!(
        "the engine no longer has the container of {machine}; the next one has none of its files, \
         apart from those on disks and in binds, unless you restore a snapshot"
    )
}

/// Returns a warning for each container of a lab that should exist, and does not.
pub(crate) fn losses(lab: &LabFolder) -> Result<Vec<String>, LabError> {
    let mut origins = read(lab.path())?;
    if !origins.is_empty() {
        let existing = sweep::machines(&Engine::of(lab)?, lab.uid())?;
        origins.retain(|machine, origin| origin.is_created && !existing.contains(machine));
    }
    Ok(origins.keys().map(|it| lost(it)).collect())
}

/// Saves the files of a stopped lab's containers for the snapshot in the folder `to`.
pub(crate) fn save(lab: &LabFolder, to: &Path) -> Result<(), LabError> {
    let origins = read(lab.path())?;
    if origins.is_empty() {
        return Ok(());
    }
    let engine = Engine::of(lab)?;
    let id = Uid::new().map_err(LabError::system("cannot draw the snapshot's id"))?;
    fs::create_dir(to.join(FOLDER)).map_err(LabError::path("create", to))?;
    let existing = sweep::machines(&engine, lab.uid())?;
    let saved = in_parallel(origins, |(machine, origin)| {
        let name = container_name(lab.uid(), &machine);
        let mut saved = Origin {
            is_created: false,
            ..origin.clone()
        };
        // After a restore or an update, archives wait for their container until the lab starts.
        let waiting = |volume: &PathBuf| {
            let number = origin.volumes.iter().position(|it| it == volume)?;
            Some(archive(lab.path(), &machine, number)).filter(|it| it.exists())
        };
        if existing.contains(&machine) {
            let tag = format!("{id}-{machine}");
            engine.commit(&name, REPOSITORY, &tag)?;
            (saved.image, saved.volumes) = (format!("{REPOSITORY}:{tag}"), engine.volumes(&name)?);
        } else {
            saved.volumes.retain(|it| waiting(it).is_some());
        }
        for (number, volume) in saved.volumes.iter().enumerate() {
            let archive = archive(to, &machine, number);
            match waiting(volume) {
                Some(waiting) => share_archive(&waiting, &archive)?,
                None => engine
                    .download(&name, volume, &archive)
                    .and_then(|()| seal_archive(&archive))?,
            }
        }
        Ok((machine, saved))
    })?;
    engine.sync()?;
    write(to, &saved.into_iter().collect())
}

/// Gives an archive a second name. Archives never change.
pub(super) fn share_archive(from: &Path, to: &Path) -> Result<(), LabError> {
    fs::hard_link(from, to).map_err(LabError::path("write to", to))?;
    seal_archive(to)
}

fn seal_archive(archive: &Path) -> Result<(), LabError> {
    let sealed = archive
        .metadata()
        .and_then(|it| Seal::Length(it.len()).set(archive));
    sealed.map_err(LabError::path("write to", archive))
}

/// Removes the containers of a lab, except those that stay according to the origins in `copy`.
pub(crate) fn remove_replaced(lab: &LabFolder, copy: &Path) -> Result<(), LabError> {
    let staying = read(copy)?.into_iter().filter(|(_, it)| it.is_created);
    let staying = Vec::from_iter(staying.map(|(machine, _)| container_name(lab.uid(), &machine)));
    sweep::remove_containers(&Engine::of(lab)?, lab.uid(), &staying)
}

/// Checks that the engine still has the images of a snapshot.
pub(crate) fn check(lab: &LabFolder, snapshot: &Path) -> Result<(), LabError> {
    let origins = read(snapshot)?;
    if origins.is_empty() {
        return Ok(());
    }
    let engine = Engine::of(lab)?;
    for (machine, Origin { image, .. }) in origins {
        if engine.image(&image)?.is_none() {
            return Err(LabError::Missing(format!(
                "the engine no longer has the image {image} with the files of {machine}, so the \
                 snapshot cannot be restored; `docker image prune --all` removes such images"
            )));
        }
    }
    Ok(())
}

/// Removes the images of a lab's snapshots that none of the folders `users` names.
pub(crate) fn remove_unused_images(lab: &LabFolder, users: &[PathBuf]) -> Result<(), LabError> {
    if !ledger::has_containers(&lab.ledger()) {
        return Ok(());
    }
    let mut used = Vec::new();
    for user in users {
        // A damaged list may have named any image. `down` removes them all.
        if verify(user).is_err() {
            return Ok(());
        }
        used.extend(read(user)?.into_values().map(|it| it.image));
    }
    remove_images(&Engine::of(lab)?, lab.uid(), &used)
}

/// Removes the images of a lab's snapshots, except those in `used`.
pub(super) fn remove_images(engine: &Engine, lab: &Uid, used: &[String]) -> Result<(), LabError> {
    for listed in engine.images(&format!("{LAB_LABEL}={lab}"))? {
        let name = sweep::without_registry(&listed);
        let is_ours = name.split(':').next() == Some(REPOSITORY);
        if is_ours && used.iter().all(|it| it != name) {
            engine.remove_image(&listed)?;
        }
    }
    Ok(())
}

/// Returns whether a lab has containers, and only those of its arrays may run.
pub(crate) fn are_all_off(lab: &LabFolder) -> bool {
    let mut origins = read(lab.path()).unwrap_or_default();
    origins.retain(|name, _| !name.starts_with(&array_machine("")));
    let is_off = |engine: &Engine, machine: &str| {
        let process = engine.process(&container_name(lab.uid(), machine));
        matches!(process, Ok(None))
    };
    !origins.is_empty()
        && Engine::connect().is_ok_and(|engine| origins.keys().all(|it| is_off(&engine, it)))
}

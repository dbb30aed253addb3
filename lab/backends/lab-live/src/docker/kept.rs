//! The containers of a kept lab, which outlast its daemon, and their part of its snapshots.
//!
//! A snapshot has an image of each container, which the engine keeps, and an archive of each of its
//! volumes. Archives that lie in the lab's own folder have not been put into their container yet.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use bollard::models::{ImageConfig, Mount};
use durable::seal::{self, Damage, Flaw, Seal};
use lab_plan::Plan;
use serde::{Deserialize, Serialize};

use super::engine::Engine;
use super::update::Images;
use super::volumes::{self, Copier, Transfer, Volumes};
use super::{container_name, in_parallel, inject, sweep, tags};
use crate::machine::array_machine;
use crate::{LabError, LabFolder, Uid, ledger};

/// The name of the folder for containers, in that of a lab or a snapshot.
pub(crate) const FOLDER: &str = "containers";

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
    /// The volumes of the container, which outlast it if it is pruned. Labs before format 4 have
    /// not recorded them.
    #[serde(default)]
    pub(super) volume_names: Volumes,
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

/// Checks the list of containers in the folder of a lab or a snapshot.
pub(crate) fn verify(folder: &Path) -> Result<(), Damage> {
    let path = origins_file(folder);
    seal::verify(&path)?;
    let bytes = fs::read(&path).map_err(Damage::reading(&path))?;
    let origins = serde_json::from_slice::<Origins>(&bytes);
    origins
        .map(drop)
        .map_err(|why| Flaw::Invalid(why.to_string()).of(&path))
}

/// Returns the archives in a lab's folder that wait for a machine's container, by their volumes.
fn waiting(lab: &LabFolder, machine: &str, origin: &Origin) -> BTreeMap<PathBuf, PathBuf> {
    let volumes = origin.volumes.iter().enumerate();
    let all = volumes.map(|(number, path)| (path.clone(), archive(lab.path(), machine, number)));
    all.filter(|(_, file)| file.exists()).collect()
}

/// Returns the mounts for the volumes that archives will fill.
pub(super) fn new_volumes(lab: &LabFolder, machine: &str, origin: &Origin) -> Vec<Mount> {
    let waiting = waiting(lab, machine, origin);
    waiting.keys().map(|it| volumes::new_volume(it)).collect()
}

/// Puts the archives that wait for a container into its `volumes`.
pub(super) fn fill_volumes(
    copier: &Copier<'_>,
    origin: &Origin,
    volumes: &Volumes,
) -> Result<(), LabError> {
    let mut transfers = Vec::new();
    for (path, archive) in waiting(copier.lab, copier.machine, origin) {
        let what = format!("restore {} of {}", path.display(), copier.machine);
        let absent = || copier.engine.error(&what, "it has made no volume there");
        let name = volumes.get(&path).ok_or_else(absent)?.clone();
        transfers.push(Transfer {
            path,
            name,
            archive,
        });
    }
    copier.restore(&transfers)?;
    if !transfers.is_empty() {
        copier.engine.sync()?;
    }
    Ok(())
}

/// Records that all containers exist, with their volumes, and deletes the archives that have filled
/// those. Until then a container may be removed and created again.
pub(super) fn note_created(
    engine: &Engine,
    lab: &LabFolder,
    mut origins: Origins,
) -> Result<(), LabError> {
    let mut archives = Vec::new();
    for (machine, origin) in &mut origins {
        archives.extend(waiting(lab, machine, origin).into_values());
        origin.is_created = true;
        origin.volumes.clear();
        origin.volume_names = engine.volumes(&container_name(lab.uid(), machine))?;
    }
    write(lab.path(), &origins)?;
    for archive in archives {
        let removed = seal::remove(&archive).and_then(|()| fs::remove_file(&archive));
        removed.map_err(LabError::path("remove", &archive))?;
    }
    Ok(())
}

/// Saves the files of a stopped lab's containers for the snapshot in the folder `to`.
pub(crate) fn save(lab: &LabFolder, to: &Path) -> Result<(), LabError> {
    let origins = read(lab.path())?;
    if origins.is_empty() {
        return Ok(());
    }
    write(to, &save_machines(lab, origins, to)?)
}

/// Writes the containers of a stopped lab into the folder `to`, such that the `damaged` machines
/// get a new one with all that is left of the old.
pub(crate) fn salvage(
    lab: &LabFolder,
    plan: &Plan,
    damaged: &BTreeSet<String>,
    to: &Path,
    progress: fn(&str),
) -> Result<(), LabError> {
    let engine = Engine::of(lab)?;
    let existing = sweep::machines(&engine, lab.uid())?;
    let mut staying = Origins::new();
    let mut renewed = Origins::new();
    for (machine, mut origin) in read(lab.path())? {
        if origin.is_created && !damaged.contains(&machine) {
            staying.insert(machine, origin);
            continue;
        }
        if !existing.contains(&machine) && tags::source(&engine, &origin)?.is_none() {
            // The daemon gives a machine without an origin the default image.
            let Some(new) = Images::of_machine(lab, plan, &machine, progress)? else {
                continue;
            };
            origin.image = new.image;
            origin.config = new.config;
            origin.id = new.id;
        }
        renewed.insert(machine, origin);
    }
    staying.extend(save_machines(lab, renewed, to)?);
    write(to, &staying)
}

/// Saves what the engine and the lab's folder have of some machines, and returns the origins from
/// which their containers can be created again.
fn save_machines(lab: &LabFolder, origins: Origins, to: &Path) -> Result<Origins, LabError> {
    let engine = Engine::of(lab)?;
    let id = Uid::new().map_err(LabError::system("cannot draw the snapshot's id"))?;
    fs::create_dir(to.join(FOLDER)).map_err(LabError::path("create", to))?;
    let existing = sweep::machines(&engine, lab.uid())?;
    // Only the user's images have volumes.
    if origins.values().any(|origin| origin.config.is_some()) {
        let program = std::env::current_exe();
        let injected = program.and_then(|program| inject::prepare(&program, &lab.injected()));
        injected.map_err(LabError::path("copy looksalive to", &lab.injected()))?;
    }
    let saved = in_parallel(origins, |(machine, mut origin)| {
        if existing.contains(&machine) {
            let name = container_name(lab.uid(), &machine);
            let scratch = to.join(FOLDER).join(format!("{machine}.export"));
            let tag = format!("{id}-{machine}");
            origin.image = engine.commit(lab.uid(), &name, &tag, &scratch)?;
            origin.volume_names = engine.volumes(&name)?;
        }
        let image = image_of(&engine, &machine, &origin)?;
        let copier = Copier {
            engine: &engine,
            lab,
            machine: &machine,
            image: &image,
        };
        origin.volumes = save_volumes(&copier, &origin, to)?;
        origin.volume_names.clear();
        origin.is_created = false;
        Ok((machine, origin))
    });
    crate::folder::empty(&lab.injected());
    let saved = saved?;
    engine.sync()?;
    Ok(saved.into_iter().collect())
}

/// Returns the image from which a machine's container is created.
pub(super) fn image_of(engine: &Engine, machine: &str, of: &Origin) -> Result<String, LabError> {
    let what = format!("find the image {} of {machine}", of.image);
    tags::source(engine, of)?.ok_or_else(|| engine.error(&what, "it has just been removed"))
}

/// Puts an archive of each volume of a machine into the folder `to`, and returns their paths.
fn save_volumes(copier: &Copier<'_>, origin: &Origin, to: &Path) -> Result<Vec<PathBuf>, LabError> {
    let mut paths = Vec::new();
    let mut transfers = Vec::new();
    // After a restore or an update, archives wait for their container until the lab starts.
    for (path, waiting) in waiting(copier.lab, copier.machine, origin) {
        if seal::verify(&waiting).is_ok() {
            share_archive(&waiting, &archive(to, copier.machine, paths.len()))?;
            paths.push(path);
        }
    }
    for (path, name) in &origin.volume_names {
        if !paths.contains(path) && copier.engine.has_volume(name)? {
            transfers.push(Transfer {
                path: path.clone(),
                name: name.clone(),
                archive: archive(to, copier.machine, paths.len()),
            });
            paths.push(path.clone());
        }
    }
    copier.save(&transfers)?;
    for transfer in &transfers {
        seal_archive(&transfer.archive)?;
    }
    Ok(paths)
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

/// Removes the image tags of a lab that none of the folders `users` needs.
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
        used.extend(read(user)?.into_values());
    }
    tags::remove(&Engine::of(lab)?, lab.uid(), &used)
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

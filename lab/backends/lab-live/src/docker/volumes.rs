//! Saves and restores the volumes of a machine, in a short-lived container that runs our program.
//!
//! The engines' own copying differs too much. Podman's gives every file to one user, misses the
//! volumes of a stopped container, and cannot keep the image's files out of a new volume.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};

use bollard::models::{ContainerCreateBody, HealthConfig, HostConfig, Mount, MountType};

use super::engine::{Engine, WithVolumes};
use super::{LAB_LABEL, ROOT, ROOT_LABEL, archive, container_name, inject, spec, sweep};
use crate::{LabError, LabFolder};

/// The directory below which the container has the volumes and their archives.
const DIRECTORY: &str = "/.looksalive-volumes";

/// The names of a container's volumes in the engine, by their paths in the container.
pub(super) type Volumes = BTreeMap<PathBuf, String>;

/// One volume and its archive.
#[derive(Debug)]
pub(super) struct Transfer {
    /// The volume's path on its machine.
    pub(super) path: PathBuf,
    /// The volume's name in the engine.
    pub(super) name: String,
    /// The archive's path on this computer.
    pub(super) archive: PathBuf,
}

/// The means to reach the volumes of one machine. Our program must be in the lab's folder for
/// injected files.
#[derive(Debug)]
pub(super) struct Copier<'a> {
    pub(super) engine: &'a Engine,
    pub(super) lab: &'a LabFolder,
    pub(super) machine: &'a str,
    /// The machine's image.
    pub(super) image: &'a str,
}

impl Copier<'_> {
    /// Writes volumes to new archives.
    pub(super) fn save(&self, transfers: &[Transfer]) -> Result<(), LabError> {
        // A file that the container created would belong to root.
        for Transfer { archive, .. } in transfers {
            File::create(archive).map_err(LabError::path("write to", archive))?;
        }
        self.run("save", transfers, Vec::new())
    }

    /// Replaces the files of volumes by those of their archives.
    pub(super) fn restore(&self, transfers: &[Transfer]) -> Result<(), LabError> {
        // Podman fills a volume from the image when it is first mounted at its path. That has to
        // happen now, and not when the machine starts.
        let at_paths = transfers.iter().map(|it| volume(&it.name, &it.path));
        self.run("restore", transfers, at_paths.collect())
    }

    fn run(
        &self,
        verb: &str,
        transfers: &[Transfer],
        mut mounts: Vec<Mount>,
    ) -> Result<(), LabError> {
        if transfers.is_empty() {
            return Ok(());
        }
        let mut arguments = vec!["machine".to_owned(), self.machine.to_owned()];
        mounts.push(bind(&self.lab.injected(), inject::DIRECTORY.as_ref()));
        for (number, transfer) in transfers.iter().enumerate() {
            let directory = Path::new(DIRECTORY).join(number.to_string());
            mounts.push(volume(&transfer.name, &directory));
            mounts.push(bind(&transfer.archive, &archive::archive_of(&directory)));
            arguments.push(format!("--{verb}-volume={}", directory.display()));
        }
        // No machine has a dot in its name.
        let part = format!("{}.volumes", self.machine);
        let name = container_name(self.lab.uid(), &part);
        // That of a killed command may still be at work.
        if sweep::machines(self.engine, self.lab.uid())?.contains(&part) {
            self.remove(&name)?;
        }
        self.engine.create(&name, self.body(arguments, mounts)?)?;
        let what = format!("{verb} the volumes of {}", self.machine);
        let ended = self.engine.run_to_end(&what, &name);
        ended.and(self.remove(&name))
    }

    /// Removes the container, and the volumes that the engine has made for it because the image
    /// declares them. Left to itself, Podman would also remove those of a pruned container.
    fn remove(&self, name: &str) -> Result<(), LabError> {
        let volumes = self.engine.volumes(name)?;
        let copied = volumes
            .iter()
            .filter(|(path, _)| path.starts_with(DIRECTORY));
        let copied = Vec::from_iter(copied.map(|(_, volume)| volume));
        self.engine.remove(name, WithVolumes::No)?;
        let mut own = volumes.values().filter(|volume| !copied.contains(volume));
        own.try_for_each(|volume| self.engine.remove_volume(volume))
    }

    fn body(
        &self,
        arguments: Vec<String>,
        mounts: Vec<Mount>,
    ) -> Result<ContainerCreateBody, LabError> {
        let root = self.lab.path().parent().unwrap_or(Path::new("/"));
        let labels = [
            (LAB_LABEL.to_owned(), self.lab.uid().to_string()),
            (ROOT_LABEL.to_owned(), root.display().to_string()),
        ];
        let is_remapped = self.engine.nature()?.is_remapped;
        Ok(ContainerCreateBody {
            image: Some(self.image.to_owned()),
            user: Some(ROOT.to_owned()),
            env: Some(spec::PRELOADS.map(|name| format!("{name}=")).into()),
            entrypoint: Some(vec![inject::PROGRAM.to_owned()]),
            cmd: Some(arguments),
            working_dir: Some("/".to_owned()),
            labels: Some(labels.into()),
            network_disabled: Some(true),
            healthcheck: Some(HealthConfig {
                test: Some(vec!["NONE".to_owned()]),
                ..HealthConfig::default()
            }),
            host_config: Some(HostConfig {
                network_mode: Some("none".to_owned()),
                mounts: Some(mounts),
                cap_add: Some(vec!["MKNOD".to_owned()]),
                security_opt: Some(vec!["label=disable".to_owned()]),
                ulimits: Some(spec::limits()),
                userns_mode: is_remapped.then(|| "host".to_owned()),
                ..HostConfig::default()
            }),
            ..ContainerCreateBody::default()
        })
    }
}

/// Returns the mount of a new volume, which the next image of a machine need not declare.
pub(super) fn new_volume(target: &Path) -> Mount {
    Mount {
        target: Some(target.display().to_string()),
        typ: Some(MountType::VOLUME),
        ..Mount::default()
    }
}

fn volume(name: &str, target: &Path) -> Mount {
    Mount {
        source: Some(name.to_owned()),
        ..new_volume(target)
    }
}

fn bind(source: &Path, target: &Path) -> Mount {
    Mount {
        source: Some(source.display().to_string()),
        target: Some(target.display().to_string()),
        typ: Some(MountType::BIND),
        ..Mount::default()
    }
}

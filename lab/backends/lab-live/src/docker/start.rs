//! Creates and starts the containers of a lab, or starts those that a kept lab already has.

use std::time::Instant;

use bollard::models::ContainerCreateBody;

use super::kept::{self, Origins};
use super::volumes::Copier;
use super::{Docker, container_name, in_parallel, sweep, tags};
use crate::ledger::{Ledger, LedgerEntry};
use crate::{LabError, LabFolder};

/// The names of machines, each with the configuration of its container.
pub(super) type Bodies = Vec<(String, ContainerCreateBody)>;

impl Docker {
    /// Starts all containers. On an engine that has mounts of its own, as Docker Desktop has, binds
    /// then do not show later mounts.
    pub(super) fn start_all(
        &self,
        lab: &LabFolder,
        mut bodies: Bodies,
        origins: &Origins,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        match self.start_once(lab, bodies.clone(), origins, ledger) {
            Err(LabError::NoPropagation) => {}
            started => return started,
        }
        if self.docker_options.needs_propagation || origins.values().any(|it| it.is_created) {
            return Err(LabError::NoPropagation);
        }
        sweep::remove_containers(&self.engine, lab.uid(), &[])?;
        let configs = bodies
            .iter_mut()
            .filter_map(|(_, body)| body.host_config.as_mut());
        for mount in configs.flat_map(|it| it.mounts.iter_mut().flatten()) {
            mount.bind_options = None;
        }
        self.start_once(lab, bodies, origins, ledger)
    }

    fn start_once(
        &self,
        lab: &LabFolder,
        bodies: Bodies,
        origins: &Origins,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        let began = Instant::now();
        let count = bodies.len();
        let progress = self.docker_options.progress;
        let name_of = container_name;
        let names = bodies
            .iter()
            .map(|(machine, _)| name_of(lab.uid(), machine))
            .collect();
        let existing = sweep::machines(&self.engine, lab.uid())?;
        let one = |(machine, mut body): (String, ContainerCreateBody)| {
            let name = name_of(lab.uid(), &machine);
            let unknown = || LabError::process(&machine, "its image is not recorded");
            let origin = origins.get(&machine).ok_or_else(unknown)?;
            // An origin records a container's image, and whether the container should exist. A new
            // one in place of a lost one would lack its files.
            let is_new = !existing.contains(&machine);
            if is_new && origin.is_created {
                return Err(LabError::process(&machine, "its container is gone"));
            }
            let mut volumes = Vec::new();
            if !origin.is_created {
                let image = kept::image_of(&self.engine, &machine, origin)?;
                if is_new {
                    let host = body.host_config.get_or_insert_default();
                    let mounts = host.mounts.get_or_insert_default();
                    mounts.extend(kept::new_volumes(lab, &machine, origin));
                    body.image = Some(image.clone());
                    self.engine.create(&name, body)?;
                }
                let copier = Copier {
                    engine: &self.engine,
                    lab,
                    machine: &machine,
                    image: &image,
                };
                let named = self.engine.volumes(&name)?;
                kept::fill_volumes(&copier, origin, &named)?;
                volumes.extend(named.into_values());
            }
            self.engine.start(&name).map(|()| volumes)
        };
        let hold = || match self.docker_options.is_kept {
            true => tags::hold(&self.engine, lab.uid(), origins),
            false => Ok(()),
        };
        let all = || Ok(hold().and_then(|()| in_parallel(bodies, one)));
        let made = ledger.enter(&LedgerEntry::Containers { names }, all);
        let names = made
            .map_err(LabError::system("cannot write the ledger"))??
            .concat();
        if !names.is_empty() {
            let noted = ledger.enter(&LedgerEntry::Volumes { names }, || Ok(()));
            noted.map_err(LabError::system("cannot write the ledger"))?;
        }
        let seconds = began.elapsed().as_secs_f64();
        progress(&format!("{count} containers started in {seconds:.1} s"));
        Ok(())
    }
}

//! Finds, pulls or builds the image of each machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use bollard::models::ImageConfig;

use super::image::Image;
use super::kept::{self, Origin, Origins};
use super::{Docker, IMAGE_LABEL, build, image_ledger, pull};
use crate::ledger::{Ledger, LedgerEntry};
use crate::wanted::Wanted;
use crate::{LabError, LabFolder};

impl Docker {
    /// Builds the default image unless it exists; returns its name.
    fn image(&self, ledger: &mut Ledger) -> Result<String, LabError> {
        let because = LabError::path("read", &self.docker_options.program);
        let image = Image::of(&self.docker_options.program).map_err(&because)?;
        let name = image.name();
        if self.engine.image(&name)?.is_some() {
            return Ok(name);
        }
        let began = Instant::now();
        let archive = image.archive().map_err(&because)?;
        let megabytes = archive.len() >> 20;
        let make = || {
            image_ledger::record(&name);
            let label = format!("{IMAGE_LABEL}={}", image.tag());
            Ok(self.engine.import(&name, &label, archive))
        };
        let ledger_entry = LedgerEntry::Image { name: name.clone() };
        let made = ledger.enter(&ledger_entry, make);
        made.map_err(LabError::system("cannot write the ledger"))??;
        let seconds = began.elapsed().as_secs_f64();
        (self.docker_options.progress)(&format!(
            "image {name} made of {megabytes} MiB in {seconds:.1} s"
        ));
        Ok(name)
    }

    /// Builds each different `build` once, and gives its machines the image.
    fn build_images(&self, lab: &LabFolder, wanted: &mut [Wanted]) -> Result<(), LabError> {
        let mut built = BTreeMap::new();
        for software in wanted.iter_mut().map(|it| &mut it.software) {
            let Some(source) = software.image.clone().zip(software.build.clone()) else {
                continue;
            };
            if !built.contains_key(&source) {
                let name = build::build(
                    &self.engine,
                    lab.uid(),
                    &source.0,
                    &source.1,
                    self.docker_options.file_directory.as_deref(),
                )?;
                built.insert(source.clone(), name);
            }
            software.image = built.get(&source).cloned();
        }
        Ok(())
    }

    /// Returns the settings of the users' images by name, pulling those that are missing.
    fn user_images(
        &self,
        lab: &LabFolder,
        wanted: &mut [Wanted],
    ) -> Result<BTreeMap<String, ImageConfig>, LabError> {
        self.build_images(lab, wanted)?;
        let names = wanted.iter().filter_map(|it| it.software.image.as_deref());
        let names: BTreeSet<&str> = names.collect();
        let find = |name: &str| {
            Ok((
                name.to_owned(),
                pull::find(&self.engine, name, self.docker_options.progress)?,
            ))
        };
        names.into_iter().map(find).collect()
    }

    /// Returns the image of each machine: that of its last start if the lab resumes, or else the
    /// one that the lab file names now.
    pub(super) fn origins(
        &self,
        lab: &LabFolder,
        wanted: &mut [Wanted],
        ledger: &mut Ledger,
    ) -> Result<Origins, LabError> {
        let known = kept::read(lab.path())?;
        if !known.is_empty() {
            return Ok(known);
        }
        let configs = self.user_images(lab, wanted)?;
        let needs_ours = wanted.iter().any(|it| it.software.image.is_none());
        let ours = needs_ours.then(|| self.image(ledger)).transpose()?;
        let of = |machine: &Wanted| {
            let image = machine.software.image.as_ref();
            let origin = Origin {
                image: image.or(ours.as_ref()).cloned().unwrap_or_default(),
                config: image.and_then(|it| configs.get(it)).cloned(),
                is_created: false,
                volumes: Vec::new(),
            };
            (machine.name.clone(), origin)
        };
        Ok(wanted.iter().map(of).collect())
    }
}

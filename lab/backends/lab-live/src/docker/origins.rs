//! Finds, pulls or builds the image of each machine.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Instant;

use lab_file::model::{Build, Software};

use super::engine::Engine;
use super::image::Image;
use super::kept::{self, Origin, Origins};
use super::{Docker, IMAGE_LABEL, build, image_ledger, pull};
use crate::ledger::{Ledger, LedgerEntry};
use crate::wanted::Wanted;
use crate::{LabError, LabFolder, Uid};

impl Docker {
    /// Returns the name of the default image, without hashing the program again if it is unchanged.
    fn image(&self, ledger: &mut Ledger) -> Result<String, LabError> {
        let program = &self.docker_options.program;
        let stamp = Image::stamp(program).map_err(LabError::path("read", program))?;
        if let Some(name) = image_ledger::with_stamp(&stamp)
            && self.engine.image(&name)?.is_some()
        {
            return Ok(name);
        }
        let name = self.import_image(ledger)?;
        image_ledger::note_stamp(&name, &stamp);
        Ok(name)
    }

    /// Builds the default image unless it exists; returns its name.
    fn import_image(&self, ledger: &mut Ledger) -> Result<String, LabError> {
        let because = LabError::path("read", &self.docker_options.program);
        let image = Image::of(&self.docker_options.program).map_err(&because)?;
        let name = image.name();
        if self.engine.image(&name)?.is_some() {
            return Ok(name);
        }
        let _turn = image_ledger::record(&name);
        if self.engine.image(&name)?.is_some() {
            return Ok(name);
        }
        let began = Instant::now();
        let archive = image.archive().map_err(&because)?;
        let megabytes = archive.len() >> 20;
        // The image outlasts the lab, whose end therefore need not wait for the import.
        let entered = ledger.enter(&LedgerEntry::Image { name: name.clone() }, || Ok(()));
        entered.map_err(LabError::system("cannot write the ledger"))?;
        let label = format!("{IMAGE_LABEL}={}", image.tag());
        self.engine.import(&name, &label, archive)?;
        let seconds = began.elapsed().as_secs_f64();
        (self.docker_options.progress)(&format!(
            "image {name} made of {megabytes} MiB in {seconds:.1} s"
        ));
        Ok(name)
    }

    /// Returns the image of each machine: the recorded one, or else the one that the lab file names
    /// now.
    pub(super) fn origins(
        &self,
        lab: &LabFolder,
        wanted: &[Wanted],
        ledger: &mut Ledger,
    ) -> Result<Origins, LabError> {
        let mut origins = kept::read(lab.path())?;
        let new = Vec::from_iter(wanted.iter().filter(|it| !origins.contains_key(&it.name)));
        let mut finder = Finder {
            engine: &self.engine,
            lab: Some(lab.uid()),
            file_directory: self.docker_options.file_directory.as_deref(),
            progress: self.docker_options.progress,
            found: BTreeMap::new(),
        };
        let needs_ours = new.iter().any(|it| it.software.image.is_none());
        let ours = Origin {
            image: needs_ours
                .then(|| self.image(ledger))
                .transpose()?
                .unwrap_or_default(),
            ..Origin::default()
        };
        for machine in new {
            let origin = finder.find(&machine.software)?;
            origins.insert(machine.name.clone(), origin.unwrap_or_else(|| ours.clone()));
        }
        Ok(origins)
    }
}

/// Finds the images of users, and builds or pulls each at most once.
pub(super) struct Finder<'a> {
    pub(super) engine: &'a Engine,
    /// The lab with which a build ends. That of an update must outlast a lab that is stopping.
    pub(super) lab: Option<&'a Uid>,
    /// The base of relative paths in the lab file.
    pub(super) file_directory: Option<&'a Path>,
    pub(super) progress: fn(&str),
    pub(super) found: BTreeMap<(String, Option<Build>), Origin>,
}

impl Finder<'_> {
    /// Returns the origin of a new container; `None` for one of the default image.
    pub(super) fn find(&mut self, software: &Software) -> Result<Option<Origin>, LabError> {
        let Some(name) = &software.image else {
            return Ok(None);
        };
        let source = (name.clone(), software.build.clone());
        if !self.found.contains_key(&source) {
            let image = match &software.build {
                Some(it) => build::build(self.engine, self.lab, name, it, self.file_directory)?,
                None => name.clone(),
            };
            let described = pull::find(self.engine, &image, self.progress)?;
            let origin = Origin {
                image,
                id: described.id,
                config: Some(described.config.unwrap_or_default()),
                ..Origin::default()
            };
            self.found.insert(source.clone(), origin);
        }
        Ok(self.found.get(&source).cloned())
    }
}

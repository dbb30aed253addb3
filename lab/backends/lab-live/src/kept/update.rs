//! Applies a changed lab file to a kept lab (one whose data outlasts its daemon), and keeps its
//! data.
//!
//! The stopped lab is saved, and takes over the new description as it would take over a snapshot.
//! From then on it is on trial ([`UpdateStep`]), until a daemon has started it or [`Kept::settle`]
//! goes back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use durable::seal::Seal;
use lab_file::model::{Lab, Port};
use lab_plan::Plan;

use super::changes::Setting;
use super::integrity::{self, LAB_FILE, SCRIPTS};
use super::{Changes, Description, Kept, Record, Settings, State, UpdateStep};
use crate::docker::update::Images;
use crate::live::{ports_of, write_scripts};
use crate::{Backend, LabError, LabFolder, client, requirements};

/// The name of the snapshot with the state before the last update.
pub const BEFORE_UPDATE: &str = "before-update";

/// The options for checking a lab file and building its images, while the kept lab may run.
#[derive(Clone, Debug)]
pub struct Preparation {
    /// The `looksalive` executable.
    pub program: PathBuf,
    /// Whether the lab is only to be compared.
    pub is_dry_run: bool,
    /// Receives progress messages about slow steps.
    pub progress: fn(&str),
}

impl Preparation {
    /// Checks that a lab can run in place of the one in `folder`, and builds its images.
    ///
    /// # Errors
    /// This computer lacks something, or an image cannot be built or pulled.
    pub fn check_successor(
        &self,
        folder: &LabFolder,
        lab: &Lab,
        backend: Backend,
    ) -> Result<(), LabError> {
        let plan = Plan::new(lab)?;
        self.check(folder, &plan, backend)?;
        self.images(folder, &plan, backend).map(drop)
    }

    fn check(&self, folder: &LabFolder, plan: &Plan, backend: Backend) -> Result<(), LabError> {
        // The ports of the lab that runs will be free.
        let running = client::is_kept(folder).then(|| Record::read(folder));
        let held = running.transpose()?.flatten();
        let is_free = |it: &Port| {
            held.iter()
                .all(|held| !held.ports.contains(&it.host.port()))
        };
        let mut plan = plan.clone();
        let members = plan.members.iter_mut().map(|it| &mut it.machine);
        for machine in members.chain(&mut plan.others) {
            machine.software.ports.retain(is_free);
        }
        plan.programs.role_ports.retain(|(_, it)| is_free(it));
        requirements::check(&plan, backend, &self.program, folder.path())
    }

    fn images(
        &self,
        folder: &LabFolder,
        plan: &Plan,
        backend: Backend,
    ) -> Result<Option<Images>, LabError> {
        let find = || Images::find(folder, plan, self.is_dry_run, self.progress);
        (backend == Backend::Docker).then(find).transpose()
    }
}

/// The way from a kept lab to its lab file.
#[derive(Debug)]
pub struct Update {
    /// The differences.
    pub changes: Changes,
    /// The machines that get a container of another image.
    pub replaced: BTreeSet<String>,
    present: Description,
    next: Description,
    images: Option<Images>,
}

impl Update {
    /// Describes the new image of the replaced containers; a phrase for each image.
    pub fn new_images(&self) -> impl Iterator<Item = String> {
        let mut users = BTreeMap::<String, Vec<&str>>::new();
        let machines = self.next.plan.machines();
        for machine in machines.filter(|it| self.replaced.contains(&it.name)) {
            let image = match (&machine.software.build, &machine.software.image) {
                (Some(build), _) => format!("the build of {}", build.context.display()),
                (None, Some(image)) => format!("the image {image}"),
                (None, None) => "the default image".to_owned(),
            };
            users.entry(image).or_default().push(&machine.name);
        }
        let phrase =
            |(image, names): (String, Vec<&str>)| format!("{image} is new to {}", names.join(", "));
        users.into_iter().map(phrase)
    }

    /// Returns whether the lab is as its file says.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.changes.applied.is_empty() && self.changes.fixed.is_empty() && self.replaced.is_empty()
    }
}

impl Kept {
    /// Compares the lab with a lab file and the choices of `up`. Unless something cannot be
    /// applied, it checks that the result can run here, and builds the images. The lab does not
    /// change.
    ///
    /// # Errors
    /// As for [`Self::verify`], or this computer lacks something, or an image cannot be built or
    /// pulled.
    pub fn compare(
        &self,
        lab: &Lab,
        settings: Settings,
        preparation: &Preparation,
    ) -> Result<Update, LabError> {
        self.verify()?;
        let present = integrity::description(&self.folder)?;
        let backend = settings.backend;
        let mut record = Record::new(settings);
        record.read_environments(&Plan::new(lab)?)?;
        record.data_machines = Some(present.plan.programs.data_machines.clone());
        record.overlays.clone_from(&present.record.overlays);
        let next = Description {
            plan: record.plan(lab)?,
            lab: lab.clone(),
            record,
        };
        let mut update = Update {
            changes: Changes::between(&present, &next),
            replaced: BTreeSet::new(),
            present,
            next,
            images: None,
        };
        if !update.changes.fixed.is_empty() {
            return Ok(update);
        }
        update.images = preparation.images(&self.folder, &update.next.plan, backend)?;
        if let Some(images) = &update.images {
            update.replaced = images.replaced(&self.folder)?;
        }
        if !update.is_empty() {
            preparation.check(&self.folder, &update.next.plan, backend)?;
        }
        Ok(update)
    }

    /// Saves the stopped lab as [`BEFORE_UPDATE`], and puts it on trial with its new description.
    ///
    /// # Errors
    /// As for [`Self::save`]; [`Self::settle`] then leaves the lab as it was.
    pub fn apply(&self, update: &Update) -> Result<(), LabError> {
        self.keep_original()?;
        self.save(BEFORE_UPDATE)?;
        let applied = self.stage(update).and_then(|it| self.take_over(&it));
        applied.and(self.remove_incomplete())
    }

    fn stage(
        &self,
        Update {
            changes,
            replaced,
            present,
            next,
            images,
        }: &Update,
    ) -> Result<PathBuf, LabError> {
        let copy = self.begin_copy()?;
        let file = copy.join(LAB_FILE);
        let written = Seal::write(Seal::Whole, &file, next.lab.text.as_bytes());
        written.map_err(LabError::path("write to", &file))?;
        write_scripts(&next.plan, &copy.join(SCRIPTS))?;
        let trial = match changes.settings.is_empty() {
            true => UpdateStep::Start,
            false => UpdateStep::Configure,
        };
        next.following(present, Some(trial)).write(&copy)?;
        if let Some(images) = images {
            let snapshot = self.folder.snapshots().join(BEFORE_UPDATE);
            let containers = [replaced, &changes.recreated];
            images.stage((&self.folder, &next.plan), containers, [&snapshot, &copy])?;
        }
        Ok(copy)
    }
}

impl Description {
    /// Returns the record with which this description follows another in a stopped lab. A port that
    /// both have stays where it is.
    pub(super) fn following(&self, present: &Self, trial: Option<UpdateStep>) -> Record {
        let taken = Vec::from_iter(ports_of(&present.plan).zip(&present.record.ports));
        let port = |wanted @ (_, port): (&String, Port)| {
            let same = taken.iter().find(|(had, _)| *had == wanted);
            same.map_or(port.host.port(), |(_, number)| **number)
        };
        let mut record = self.record.clone();
        (record.state, record.trial) = (State::Stopped, trial);
        record.ports = ports_of(&self.plan).map(port).collect();
        record.warnings.clear();
        record
    }
}

/// Returns the properties that a lab on trial has to set in its cluster database.
pub(crate) fn pending_settings(folder: &LabFolder) -> Result<Vec<Setting>, LabError> {
    let snapshot = folder.snapshots().join(BEFORE_UPDATE);
    let before = integrity::description_in(&snapshot, LabError::DamagedSnapshot)?;
    Ok(Changes::between(&before, &integrity::description(folder)?).settings)
}

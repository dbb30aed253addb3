//! Finds the containers of a kept lab (one whose data outlasts its daemon) whose image has changed,
//! and prepares their successors. A container's *origin* records its image and volumes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use lab_plan::Plan;

use super::engine::Engine;
use super::kept::{self, Origin, Origins};
use super::origins::Finder;
use super::{LAB_LABEL, container_name, sweep, tags};
use crate::{LabError, LabFolder, binds};

/// The images that a lab file names now, by machine. Machines of the default image have no entry.
#[derive(Debug, Default)]
pub(crate) struct Images(Origins);

impl Images {
    /// Builds and pulls the images of a plan. In a dry run, no build moves a tag of the user's.
    pub(crate) fn find(
        lab: &LabFolder,
        plan: &Plan,
        is_dry_run: bool,
        progress: fn(&str),
    ) -> Result<Self, LabError> {
        let engine = Engine::of(lab)?;
        // A lab that an earlier release has started has no tags yet, and a build may follow.
        tags::hold(&engine, lab.uid(), &kept::read(lab.path())?)?;
        let mut finder = finder(&engine, plan, progress);
        let mut images = Origins::new();
        for machine in plan.machines() {
            let mut software = machine.software.clone();
            if let Some(build) = software.build.as_ref().filter(|_| is_dry_run) {
                software.image = Some(tags::of_dry_run(lab.uid(), build));
            }
            images.extend(finder.find(&software)?.map(|it| (machine.name.clone(), it)));
        }
        Ok(Self(images))
    }

    /// Builds or pulls the image of one machine; `None` if it has the default image.
    pub(super) fn of_machine(
        lab: &LabFolder,
        plan: &Plan,
        name: &str,
        progress: fn(&str),
    ) -> Result<Option<Origin>, LabError> {
        match plan.machines().find(|machine| machine.name == name) {
            Some(machine) => finder(&Engine::of(lab)?, plan, progress).find(&machine.software),
            None => Ok(None),
        }
    }

    /// Returns the machines whose container is of another image.
    pub(crate) fn replaced(&self, lab: &LabFolder) -> Result<BTreeSet<String>, LabError> {
        let engine = Engine::of(lab)?;
        let mut replaced = BTreeSet::new();
        for (machine, origin) in kept::read(lab.path())? {
            let is_same = match (self.0.get(&machine), &origin.config) {
                (None, None) => true,
                (Some(new), Some(_)) => new.id == image_id(&engine, lab, &machine, &origin)?,
                _ => false,
            };
            replaced.extend((!is_same).then_some(machine));
        }
        Ok(replaced)
    }

    /// Writes the origins of the updated lab into the folder `to`. The containers that are
    /// `replaced` get their new image, and those that are `recreated` the files that they have in
    /// the `snapshot`. Both keep their volumes.
    pub(crate) fn stage(
        &self,
        (lab, plan): (&LabFolder, &Plan),
        [replaced, recreated]: [&BTreeSet<String>; 2],
        [snapshot, to]: [&Path; 2],
    ) -> Result<(), LabError> {
        let present = kept::read(lab.path())?;
        let mut next = self.0.clone();
        let mut archives = Vec::new();
        for (machine, saved) in kept::read(snapshot)? {
            let present = present.get(&machine).filter(|it| it.is_created);
            let mut origin = match (replaced.contains(&machine), present) {
                (false, Some(present)) if !recreated.contains(&machine) => {
                    next.insert(machine, present.clone());
                    continue;
                }
                (false, _) => saved.clone(),
                (true, _) => match next.remove(&machine) {
                    Some(new) => new,
                    // The daemon gives a machine without an origin the default image.
                    None => continue,
                },
            };
            let covered = covered(lab, plan, &machine);
            let volumes = saved.volumes.iter().enumerate();
            origin.volumes.clear();
            for (number, volume) in volumes.filter(|(_, it)| !covered.contains(it)) {
                let new = kept::archive(to, &machine, origin.volumes.len());
                archives.push((kept::archive(snapshot, &machine, number), new));
                origin.volumes.push(volume.clone());
            }
            next.insert(machine, origin);
        }
        kept::write(to, &next)?;
        archives
            .iter()
            .try_for_each(|(from, to)| kept::share_archive(from, to))
    }
}

fn finder<'a>(engine: &'a Engine, plan: &'a Plan, progress: fn(&str)) -> Finder<'a> {
    Finder {
        engine,
        lab: None,
        file_directory: plan.programs.file_directory.as_deref(),
        progress,
        found: BTreeMap::new(),
    }
}

/// Returns the directories of a machine that something else than a volume is mounted on.
fn covered(lab: &LabFolder, plan: &Plan, machine: &str) -> Vec<PathBuf> {
    let of = |machine: &lab_plan::Machine| {
        let bound = binds::of(plan, machine, lab)
            .into_iter()
            .map(|it| it.target);
        Vec::from_iter(bound.chain(machine.software.tmpfs.keys().map(PathBuf::from)))
    };
    let named = plan.machines().filter(|it| it.name == machine);
    named.flat_map(of).collect()
}

/// Returns the id of the user's image from which a container comes. Where that is not recorded, it
/// is below the images of any snapshots that were restored.
fn image_id(
    engine: &Engine,
    lab: &LabFolder,
    machine: &str,
    origin: &Origin,
) -> Result<Option<String>, LabError> {
    if origin.id.is_some() {
        return Ok(origin.id.clone());
    }
    let name = container_name(lab.uid(), machine);
    let mut image = match sweep::machines(engine, lab.uid())?.contains(machine) {
        true => engine.inspect(&name)?["Image"].as_str().map(str::to_owned),
        false => Some(origin.image.clone()),
    };
    while let Some(described) = image.map(|it| engine.image(&it)).transpose()?.flatten() {
        let labels = described
            .config
            .and_then(|it| it.labels)
            .unwrap_or_default();
        if labels
            .get(LAB_LABEL)
            .is_none_or(|it| it != lab.uid().as_str())
        {
            return Ok(described.id);
        }
        image = engine.parent(described.id.as_deref().unwrap_or_default())?;
    }
    Ok(None)
}

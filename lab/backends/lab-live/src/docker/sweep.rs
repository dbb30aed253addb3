//! Removes the containers and images of labs.

use admin_server::access::Folder;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::engine::{Engine, WithVolumes};
use super::image::Image;
use super::listing::Listed;
use super::{IMAGE_LABEL, LAB_LABEL, ROOT_LABEL, container_name, image_ledger, in_parallel, tags};
use crate::ledger::{self, LedgerEntry};
use crate::{LabError, LabFolder, Uid};

/// The most rounds of listing and removing containers, since new ones may appear meanwhile.
const ROUNDS_MAX: usize = 50;

/// Removes all containers of a lab with their volumes, and its image tags.
///
/// # Errors
/// When the engine is not there, or refuses.
pub(crate) fn remove(lab: &LabFolder) -> Result<(), LabError> {
    let engine = Engine::of(lab)?;
    remove_containers(&engine, lab.uid(), &[])?;
    for entry in ledger::entries(&lab.ledger()) {
        if let LedgerEntry::Volumes { names } = entry {
            names.iter().try_for_each(|it| engine.remove_volume(it))?;
        }
    }
    tags::remove(&engine, lab.uid(), &[])
}

/// Kills the containers of a lab, and keeps their files.
pub(crate) fn halt(lab: &LabFolder) -> Result<(), LabError> {
    let engine = Engine::of(lab)?;
    in_parallel(containers(&engine, lab.uid())?, |it| engine.kill(&it.id)).map(drop)
}

/// Returns the machines of a lab whose container exists.
pub(super) fn machines(engine: &Engine, lab: &Uid) -> Result<BTreeSet<String>, LabError> {
    let listed = containers(engine, lab)?;
    let prefix = container_name(lab, "");
    let names = listed.iter().flat_map(Listed::names);
    let machines = names.filter_map(|name| name.strip_prefix(&prefix));
    Ok(machines.map(str::to_owned).collect())
}

fn containers(engine: &Engine, lab: &Uid) -> Result<Vec<Listed>, LabError> {
    let mut listed = engine.containers(&format!("{LAB_LABEL}={lab}"))?;
    listed.retain(|it| lab_of(it).is_some());
    Ok(listed)
}

/// Removes the containers of a lab, except those whose names are `staying`.
pub(super) fn remove_containers(
    engine: &Engine,
    lab: &Uid,
    staying: &[String],
) -> Result<(), LabError> {
    for _round in 0..ROUNDS_MAX {
        let mut left = containers(engine, lab)?;
        left.retain(|it| !it.names().any(|name| staying.iter().any(|it| it == name)));
        if left.is_empty() {
            return Ok(());
        }
        in_parallel(left, |it| engine.remove(&it.id, WithVolumes::Yes))?;
        thread::sleep(Duration::from_millis(10));
    }
    let what = format!("remove the containers of lab {lab}");
    Err(engine.error(&what, "there are always more of them"))
}

/// The result of searching an engine for the leftovers of labs.
#[derive(Debug, Default)]
pub(crate) struct Found {
    /// The labs that have containers, except those whose folder still exists below another root
    /// folder of labs.
    pub(crate) labs: BTreeSet<Uid>,
    /// The number of images that were removed because no container used them.
    pub(crate) images: usize,
    /// The errors of the engine.
    pub(crate) errors: Vec<LabError>,
}

/// Looks for containers of labs, and removes the images that other builds of the program have made
/// and no container uses. `root` is the folder that holds the labs' folders. Without an engine
/// nothing is found.
pub(crate) fn collect(root: &Path) -> Found {
    let mut found = Found::default();
    let Ok(engine) = Engine::connect() else {
        return found;
    };
    match remove_images(&engine, root) {
        Ok(count) => found.images = count,
        Err(error) => found.errors.push(error),
    }
    match engine.containers(LAB_LABEL) {
        Ok(listed) => found
            .labs
            .extend(listed.iter().filter_map(|it| lab_below(it, root))),
        Err(error) => found.errors.push(error),
    }
    found
}

/// Removes the images that labs have recorded as their own, except the image of this build of the
/// program; returns how many were removed.
fn remove_images(engine: &Engine, root: &Path) -> Result<usize, LabError> {
    let labs = Folder::all(root).into_iter().map(LabFolder);
    let entries = labs.flat_map(|it| ledger::entries(&it.ledger()));
    let mut recorded = image_ledger::names();
    recorded.extend(entries.filter_map(|entry| match entry {
        LedgerEntry::Image { name } => Some(name),
        _ => None,
    }));
    if recorded.is_empty() {
        return Ok(0);
    }
    let own = std::env::current_exe().and_then(|it| Image::of(&it));
    let own = own.map_err(LabError::system("cannot read the looksalive executable"))?;
    recorded.retain(|it| *it != own.name());
    let mut removed = 0;
    for listed in engine.images(Some(IMAGE_LABEL))? {
        let name = without_registry(&listed);
        if recorded.iter().any(|it| it == name) && engine.remove_image(&listed)? {
            image_ledger::forget(name);
            removed += 1;
        }
    }
    Ok(removed)
}

/// Returns the name of a listed image as it was given; Podman lists names with their registry.
pub(super) fn without_registry(listed: &str) -> &str {
    let mut registries = ["localhost/", "docker.io/library/"].into_iter();
    let name = registries.find_map(|it| listed.strip_prefix(it));
    name.unwrap_or(listed)
}

/// Returns the lab that has created a container. The label alone is not enough: a user's container
/// has it too if its image was committed from one of ours.
fn lab_of(listed: &Listed) -> Option<Uid> {
    let uid: Uid = listed.label(LAB_LABEL)?.parse().ok()?;
    let prefix = container_name(&uid, "");
    listed
        .names()
        .all(|it| it.starts_with(&prefix))
        .then_some(uid)
}

/// Returns the lab of a container, unless that lab still exists below another root.
fn lab_below(listed: &Listed, root: &Path) -> Option<Uid> {
    let uid = lab_of(listed)?;
    let of = listed.label(ROOT_LABEL).map(PathBuf::from);
    let elsewhere = of.filter(|it| it != root);
    // The folder of another user's lab cannot be examined.
    let is_gone = |root: PathBuf| matches!(root.join(uid.as_str()).try_exists(), Ok(false));
    elsewhere.is_none_or(is_gone).then_some(uid)
}

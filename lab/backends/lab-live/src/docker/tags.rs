//! The image tags of a kept lab, which go away with the lab.
//!
//! A snapshot has an image of each container. The user's images get a second tag, because the
//! containerd image store discards an image whose only tag a build takes, even if it is in use.

use std::collections::BTreeSet;

use lab_file::model::Build;

use super::engine::Engine;
use super::kept::{Origin, Origins};
use super::{LAB_LABEL, sweep};
use crate::hash::hash;
use crate::{LabError, Uid};

/// The name of the images of snapshots, without the tag.
pub(super) const SNAPSHOTS: &str = "looksalive-snapshot";
/// The second name of the user's images, without the tag.
const HELD: &str = "looksalive-kept";

/// Gives the user's images among the `origins` a tag of the lab.
pub(super) fn hold(engine: &Engine, lab: &Uid, origins: &Origins) -> Result<(), LabError> {
    for id in BTreeSet::from_iter(origins.values().filter_map(|origin| origin.id.as_ref())) {
        let tags = engine.image(id)?.and_then(|image| image.repo_tags);
        // No build can take a tag from an image that has none, and removing ours would delete it.
        if tags.is_some_and(|tags| !tags.is_empty()) {
            engine.tag(id, HELD, &tag_of(lab, id))?;
        }
    }
    Ok(())
}

/// Returns the name for the image of a dry run, which must move no tag that is in use.
pub(super) fn of_dry_run(lab: &Uid, build: &Build) -> String {
    let build = hash(format!("{build:?}").as_bytes());
    format!("{HELD}:{lab}-dry-run-{build:.12}")
}

/// Returns the image from which to create a container; `None` if the engine has lost it. The name
/// of the user's image counts only as long as it means the same image.
pub(super) fn source(engine: &Engine, origin: &Origin) -> Result<Option<String>, LabError> {
    let named = engine.image(&origin.image)?;
    let id = origin.id.as_ref().filter(|_| !is_snapshot(&origin.image));
    match id {
        Some(id) if named.as_ref().and_then(|image| image.id.as_ref()) != Some(id) => {
            Ok(engine.image(id)?.map(|_| id.clone()))
        }
        _ => Ok(named.map(|_| origin.image.clone())),
    }
}

/// Removes the tags of a lab that none of the origins in `used` needs.
pub(super) fn remove(engine: &Engine, lab: &Uid, used: &[Origin]) -> Result<(), LabError> {
    let mut needed = BTreeSet::from_iter(used.iter().map(|origin| origin.image.clone()));
    let ids = used.iter().filter_map(|origin| origin.id.as_ref());
    needed.extend(ids.map(|id| format!("{HELD}:{}", tag_of(lab, id))));
    let mut ours = engine.images(Some(&format!("{LAB_LABEL}={lab}")))?;
    ours.retain(|listed| is_snapshot(sweep::without_registry(listed)));
    let prefix = format!("{HELD}:{lab}-");
    let is_held = |listed: &String| sweep::without_registry(listed).starts_with(&prefix);
    ours.extend(engine.images(None)?.into_iter().filter(is_held));
    for listed in ours {
        if !needed.contains(sweep::without_registry(&listed)) {
            engine.remove_image(&listed)?;
        }
    }
    Ok(())
}

fn tag_of(lab: &Uid, id: &str) -> String {
    format!("{lab}-{:.12}", id.trim_start_matches("sha256:"))
}

fn is_snapshot(image: &str) -> bool {
    image.split(':').next() == Some(SNAPSHOTS)
}

//! Moves files that are in the way of an output to `earlier/TIME` beside them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context;
use chrono::DateTime;

use crate::terminal::output;
use crate::terminal::output::origin::{folder_of, name_of};

const EARLIER: &str = "earlier";
/// The name of a folder in [`EARLIER`], in UTC. Windows allows no colon.
const TIME: &str = "%Y-%m-%dT%H-%M-%SZ";

/// The folders that this process has created, so that the files of one report stay together.
static CREATED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Moves files of one folder, and says so. A link is moved itself, and its target stays.
pub(super) fn set_aside(paths: &[PathBuf]) -> anyhow::Result<()> {
    let Some(folder) = paths.first().map(|it| folder_of(it)) else {
        return Ok(());
    };
    let earlier = folder.join(EARLIER);
    let names = Vec::from_iter(paths.iter().map(|it| name_of(it)));
    let listed = base::some_of(&names);
    let because = || format!("cannot move {listed} to {}", earlier.display());
    let place = place_for(&names, &earlier).with_context(because)?;
    for (path, name) in paths.iter().zip(&names) {
        fs::rename(path, place.join(name)).with_context(because)?;
    }
    output::error(&format!("moved {listed} to {}", place.display()));
    Ok(())
}

/// Returns whether a folder has files that were set aside.
#[cfg(feature = "suite")]
pub(crate) fn has_earlier_files(folder: &Path) -> bool {
    let is_timed = |name: &str| chrono::NaiveDateTime::parse_and_remainder(name, TIME).is_ok();
    folder_of(folder).ends_with(EARLIER) && is_timed(&name_of(folder))
}

/// Returns a folder of this process that has none of these names.
fn place_for(names: &[String], earlier: &Path) -> io::Result<PathBuf> {
    fs::create_dir_all(earlier)?;
    let resolved = fs::canonicalize(earlier)?;
    let mut created = CREATED.lock().unwrap_or_else(PoisonError::into_inner);
    let is_free = |place: &Path| {
        let mut paths = names.iter().map(|it| place.join(it));
        paths.all(|it| it.symlink_metadata().is_err())
    };
    let mut own = created.iter().filter(|it| folder_of(it) == resolved);
    if let Some(place) = own.find(|it| is_free(it)) {
        return Ok(earlier.join(name_of(place)));
    }
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let now = DateTime::from_timestamp(now.map_or(0, |it| it.as_secs()).cast_signed(), 0);
    let time = now.unwrap_or_default().format(TIME).to_string();
    let mut name = time.clone();
    let mut number = 1;
    // Creating a folder fails if it exists, so no two commands of one second get the same.
    while let Err(error) = fs::create_dir(earlier.join(&name)) {
        if error.kind() != io::ErrorKind::AlreadyExists {
            return Err(error);
        }
        number += 1;
        name = format!("{time}-{number}");
    }
    created.push(resolved.join(&name));
    Ok(earlier.join(name))
}

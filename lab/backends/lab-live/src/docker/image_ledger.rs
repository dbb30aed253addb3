//! A record of the images that this user's labs have built; `looksalive gc` may remove only those.
//!
//! An image outlives its lab, so the lab's own list of things to remove cannot track the image. Our
//! label on an image does not prove that a lab built it, because any image built `FROM` ours
//! inherits the label. So each image is recorded as a file, named after the image, in a state
//! folder. The file is empty, or has the stamp of the program that has last used the image.

use std::path::PathBuf;
use std::{env, fs};

/// Records an image that is about to be built, and waits for any other lab that is building it.
/// Others wait while the returned file is open. If that fails, `gc` never removes the image.
pub(super) fn record(name: &str) -> Option<fs::File> {
    let folder = folder()?;
    platform::create_private_folder(&folder).ok()?;
    let file = fs::File::create(folder.join(name)).ok()?;
    file.lock().ok().map(|()| file)
}

/// Notes that an image, if it is recorded, is that of the program with this stamp.
pub(super) fn note_stamp(name: &str, stamp: &str) {
    let file = folder().map(|it| it.join(name)).filter(|it| it.exists());
    let _only_saves_time = file.map(|it| fs::write(it, stamp));
}

/// Returns the name of the recorded image that has this stamp.
pub(super) fn with_stamp(stamp: &str) -> Option<String> {
    let folder = folder()?;
    let has_stamp =
        |name: &String| fs::read(folder.join(name)).is_ok_and(|it| it == stamp.as_bytes());
    names().into_iter().find(has_stamp)
}

/// Returns the names of the recorded images.
pub(super) fn names() -> Vec<String> {
    let entries = folder().and_then(|it| fs::read_dir(it).ok());
    let entries = entries.into_iter().flatten().flatten();
    entries
        .filter_map(|it| it.file_name().into_string().ok())
        .collect()
}

/// Deletes the record of an image that was removed.
pub(super) fn forget(name: &str) {
    let _not_recorded = folder().map(|it| fs::remove_file(it.join(name)));
}

fn folder() -> Option<PathBuf> {
    let path = |name| {
        env::var_os(name)
            .map(PathBuf::from)
            .filter(|it| it.is_absolute())
    };
    let state = path("XDG_STATE_HOME").or_else(|| Some(path("HOME")?.join(".local/state")))?;
    Some(state.join("looksalive/images"))
}

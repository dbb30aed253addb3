//! Injects the `looksalive` program into users' container images, whatever C library they have and
//! even without one.
//!
//! A directory with the program, its loader and its libraries is mounted into the container. The
//! copy of the program is patched to use that loader, and the program is linked to search that
//! directory for libraries first (see its `build.rs`). So no environment variable has to change,
//! and the program can look up its own executable as usual.

use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{fs, io};

use super::image::{libraries, loader};

/// The path of the injected directory in a container.
pub(super) const DIRECTORY: &str = "/.looksalive";
/// The path of the program in a container.
pub(super) const PROGRAM: &str = "/.looksalive/looksalive";
/// The path of the loader in a container. It overwrites the original loader's path in the ELF file,
/// so it must not be longer than that path.
const LOADER: &str = "/.looksalive/ld.so";

/// Creates the directory to inject, with the program, its loader and its libraries.
pub(super) fn prepare(program: &Path, directory: &Path) -> io::Result<()> {
    let here = |inside: &Path| directory.join(inside.file_name().unwrap_or_default());
    let open = |path: &Path| fs::set_permissions(path, fs::Permissions::from_mode(0o755));
    fs::create_dir_all(directory)?;
    let mut bytes = fs::read(program)?;
    for library in libraries(program)? {
        fs::copy(&library, here(&library))?;
    }
    if let Some(loader) = loader(program)? {
        fs::copy(&loader, here(LOADER.as_ref()))?;
        rename_loader(&mut bytes, loader.as_os_str().as_bytes())?;
    }
    fs::write(here(PROGRAM.as_ref()), bytes)?;
    open(&here(PROGRAM.as_ref()))?;
    open(directory)
}

/// Replaces the loader's path in an ELF program. The first match of `old` is that path, because it
/// is the file's first string, right after the headers.
fn rename_loader(program: &mut [u8], old: &[u8]) -> io::Result<()> {
    let start = program.windows(old.len()).position(|it| it == old);
    let place = start.and_then(|it| program.get_mut(it..it + old.len()));
    let place = place.filter(|it| it.len() >= LOADER.len());
    let place =
        place.ok_or_else(|| io::Error::other("the path of its loader cannot be changed"))?;
    place.fill(0);
    place[..LOADER.len()].copy_from_slice(LOADER.as_bytes());
    Ok(())
}

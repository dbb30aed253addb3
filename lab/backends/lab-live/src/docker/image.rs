//! The default container image of machines: the running `looksalive` program with its libraries.
//!
//! Nothing is pulled. The image is named after a hash of its content, so that it is built once for
//! each build of the program.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use sha2::{Digest, Sha256};

/// The path of the program in the image.
pub const PROGRAM: &str = "/looksalive";
/// The image's name without the tag.
const REPOSITORY: &str = "looksalive";

/// The files and the tag of an image.
#[derive(Clone, Debug)]
pub(crate) struct Image {
    /// Each path in the image, with its source file on this computer.
    files: Vec<(PathBuf, PathBuf)>,
    tag: String,
}

impl Image {
    /// Collects the files of a program's image and computes its tag.
    ///
    /// # Errors
    /// When a file cannot be read.
    pub(crate) fn of(program: &Path) -> io::Result<Self> {
        let mut files = vec![(PathBuf::from(PROGRAM), program.to_owned())];
        files.extend(libraries(program)?.into_iter().map(|it| (it.clone(), it)));
        let mut hash = Sha256::new();
        for (path, file) in &files {
            hash.update(path.as_os_str().as_encoded_bytes());
            hash.update(fs::read(file)?);
        }
        let tag = hex::encode(&hash.finalize()[..8]);
        Ok(Self { files, tag })
    }

    /// Returns a text that changes whenever a file of a program's image does. Unlike the tag, it
    /// is found without reading the files.
    pub(crate) fn stamp(program: &Path) -> io::Result<String> {
        let stamp = |path: PathBuf| {
            let file = fs::metadata(&path)?;
            let place = format!("{} {} {}", path.display(), file.dev(), file.ino());
            let changed = format!("{}.{}", file.ctime(), file.ctime_nsec());
            Ok(format!("{place} {} {changed}\n", file.len()))
        };
        let files = [program.to_owned()].into_iter().chain(libraries(program)?);
        files.map(stamp).collect()
    }

    /// Returns its tag: the beginning of the hash.
    pub(crate) fn tag(&self) -> &str {
        &self.tag
    }

    /// Returns its name with the tag.
    pub(crate) fn name(&self) -> String {
        format!("{REPOSITORY}:{}", self.tag)
    }

    /// Returns its files as a tar archive.
    ///
    /// # Errors
    /// When a file cannot be read.
    pub(crate) fn archive(&self) -> io::Result<Vec<u8>> {
        let mut archive = tar::Builder::new(Vec::new());
        for (path, file) in &self.files {
            let mut header = tar::Header::new_gnu();
            header.set_size(fs::metadata(file)?.len());
            header.set_mode(0o755);
            let inside = path.strip_prefix("/").unwrap_or(path);
            archive.append_data(&mut header, inside, File::open(file)?)?;
        }
        let mut folder = tar::Header::new_gnu();
        folder.set_entry_type(tar::EntryType::Directory);
        folder.set_mode(0o1777);
        folder.set_size(0);
        archive.append_data(&mut folder, "tmp", io::empty())?;
        archive.into_inner()
    }
}

/// Returns the libraries that a program is linked with, including its loader. The loader is asked
/// to list them, as `ldd` does. A static program just runs instead, and its output names no
/// libraries.
pub(super) fn libraries(program: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(trace(program)?.lines().filter_map(library).collect())
}

/// Returns the path of a program's loader. In the loader's list of libraries, it is on the first
/// line that begins with an absolute path; the lines of other libraries begin with a bare name.
pub(super) fn loader(program: &Path) -> io::Result<Option<PathBuf>> {
    let trace = trace(program)?;
    let first = trace.lines().filter_map(|it| it.split_whitespace().next());
    let mut paths = first.map(Path::new).filter(|it| it.is_absolute());
    Ok(paths.next().map(Path::to_owned))
}

fn trace(program: &Path) -> io::Result<String> {
    let told = Command::new(program)
        .env("LD_TRACE_LOADED_OBJECTS", "1")
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()?;
    Ok(String::from_utf8_lossy(&told.stdout).into_owned())
}

/// Returns the path in a line like `libc.so.6 => /lib/libc.so.6 (0x00007f)` or `/lib/ld.so
/// (0x00007f)`.
fn library(line: &str) -> Option<PathBuf> {
    let line = line.trim();
    let named = line.split_once(" => ").map_or(line, |(_, path)| path);
    let (path, address) = named.rsplit_once(" (")?;
    let is_library = path.starts_with('/') && address.starts_with("0x");
    is_library.then(|| PathBuf::from(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_loader_tells_libraries_and_itself_but_not_what_the_kernel_brings() {
        let path = |line| library(line).map(|it| it.display().to_string());
        assert_eq!(
            path("\tlibc.so.6 => /lib/x/libc.so.6 (0x00007f)"),
            Some("/lib/x/libc.so.6".to_owned())
        );
        assert_eq!(
            path("\t/lib64/ld.so.2 (0x00007f)"),
            Some("/lib64/ld.so.2".to_owned())
        );
        assert_eq!(path("\tlinux-vdso.so.1 (0x00007f)"), None);
        assert_eq!(path("Usage: looksalive (see --help)"), None);
    }

    #[test]
    fn an_image_has_the_program_and_all_that_it_needs_and_is_named_after_its_content() {
        let program = std::env::current_exe().unwrap();
        let image = Image::of(&program).unwrap();
        assert_eq!(image.name(), Image::of(&program).unwrap().name());
        let archive = image.archive().unwrap();
        let mut archive = tar::Archive::new(archive.as_slice());
        let paths = archive.entries().unwrap();
        let paths = paths.map(|it| it.unwrap().path().unwrap().display().to_string());
        let paths: Vec<String> = paths.collect();
        assert!(paths.contains(&"looksalive".to_owned()), "{paths:?}");
        assert!(paths.contains(&"tmp".to_owned()), "{paths:?}");
        assert_eq!(paths.len(), image.files.len() + 1);
    }
}

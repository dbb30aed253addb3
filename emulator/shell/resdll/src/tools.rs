//! Builds the resource monitor (the program that loads resource DLLs) and the template from which
//! the nodes' Wine prefixes are copied. Both are built on first use and kept in the user's cache.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::{Prefix, Width};

macro_rules! sources {
    ($($name:literal),+) => { &[$(($name, include_str!(concat!("../windows/", $name)))),+] };
}

const SOURCES: &[(&str, &str)] = sources!(
    "build.sh",
    "channel.c",
    "channel.h",
    "clusapi.c",
    "monitor.c",
    "properties.c",
    "resource.h",
    "resutils.c"
);

/// The monitor and the template prefix for DLLs of one width.
#[derive(Clone, Debug)]
pub struct Tools {
    monitor: PathBuf,
    pub(crate) template: PathBuf,
}

impl Tools {
    /// Builds any tools missing from `caches`, the user's cache directory, and reports `progress`.
    ///
    /// # Errors
    /// When Wine or the compiler is missing or fails.
    pub fn prepare(caches: &Path, width: Width, progress: fn(&str)) -> io::Result<Self> {
        is_installed(width).map_err(|why| {
            io::Error::other(format!("{why}; fix it with: {}", install_hint(width)))
        })?;
        let folder = caches.join("looksalive/resource-dlls");
        let monitor = cached(&folder, &format!("monitor-{width}"), SOURCES, |new| {
            progress(&format!("building the {width} resource monitor, once"));
            for (name, text) in SOURCES {
                fs::write(new.join(name), text)?;
            }
            run(Command::new("sh")
                .args(["build.sh", compiler(width)])
                .current_dir(new))
        })?;
        let changed = |width| wine_library(width)?.metadata().ok()?.modified().ok();
        let wine = (find("wine"), [Width::Bits64, Width::Bits32].map(changed));
        let template = cached(&folder, "wine", wine, |new| {
            progress("preparing Wine, once");
            Prefix::at(new).initialise()
        })?;
        let monitor = monitor.join("monitor.exe");
        Ok(Self { monitor, template })
    }

    /// Returns the command line of a monitor. `files` are the absolute paths of its DLL and,
    /// optionally, of a batch file. Without files it only starts Wine's services.
    #[must_use]
    pub fn monitor(&self, files: &[PathBuf]) -> Vec<String> {
        let of_windows = |it: &PathBuf| format!("Z:{}", it.display()).replace('/', "\\");
        let paths = [&self.monitor].into_iter().chain(files).map(of_windows);
        ["wine".to_owned()].into_iter().chain(paths).collect()
    }
}

/// Checks that this computer has Wine and mingw-w64 for a width.
///
/// # Errors
/// A message that names the missing program or libraries.
pub fn is_installed(width: Width) -> Result<(), String> {
    for program in ["wine", "wineserver", compiler(width)] {
        find(program).ok_or_else(|| format!("`{program}` is not on the PATH"))?;
    }
    wine_library(width)
        .map(drop)
        .ok_or_else(|| format!("Wine has no {width} libraries"))
}

/// Returns the command that installs Wine and mingw-w64 on Debian.
#[must_use]
pub fn install_hint(width: Width) -> &'static str {
    match width {
        Width::Bits64 => "sudo apt-get install wine wine64 gcc-mingw-w64-x86-64-win32",
        Width::Bits32 => {
            "sudo sh -c 'dpkg --add-architecture i386 && apt-get update && \
             apt-get install wine wine32:i386 gcc-mingw-w64-i686-win32'"
        }
    }
}

fn compiler(width: Width) -> &'static str {
    match width {
        Width::Bits64 => "x86_64-w64-mingw32-gcc",
        Width::Bits32 => "i686-w64-mingw32-gcc",
    }
}

fn find(program: &str) -> Option<PathBuf> {
    which::which(program).ok()?.canonicalize().ok()
}

/// Finds Wine's `ntdll.dll` of a width, in any of the places where distributions put it.
fn wine_library(width: Width) -> Option<PathBuf> {
    let machine = match width {
        Width::Bits64 => "x86_64",
        Width::Bits32 => "i386",
    };
    let wine = find("wine")?;
    let root = wine.parent()?.parent()?;
    let folders = ["lib", "lib32", "lib64", &format!("lib/{machine}-linux-gnu")];
    let files = folders.map(|it| root.join(format!("{it}/wine/{machine}-windows/ntdll.dll")));
    files.into_iter().find(|it| it.is_file())
}

/// Returns the cache directory for `inputs`. One process creates it atomically while others wait.
fn cached(
    folder: &Path,
    name: &str,
    inputs: impl Hash,
    make: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    inputs.hash(&mut hasher);
    let path = folder.join(format!("{name}-{:016x}", hasher.finish()));
    make_once(&path, make).map(|_lock| path)
}

/// Makes a directory unless it exists. Returns its lock, which is still held.
pub(crate) fn make_once(
    path: &Path,
    make: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<File> {
    let attempt = || {
        path.parent().map(fs::create_dir_all).transpose()?;
        let lock = File::create(path.with_extension("lock"))?;
        lock.lock()?;
        if !path.exists() {
            let new = path.with_extension("new");
            let _absent = fs::remove_dir_all(&new);
            fs::create_dir(&new)?;
            make(&new)?;
            fs::rename(new, path)?;
        }
        Ok(lock)
    };
    attempt().map_err(|why: io::Error| {
        io::Error::other(format!("cannot make {}: {why}", path.display()))
    })
}

/// Runs a command to completion; on failure, the error contains its standard error.
pub(crate) fn run(command: &mut Command) -> io::Result<()> {
    let output = command.stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let program = command.get_program().display();
    let printed = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!(
        "`{program}` ended with {}: {printed}",
        output.status
    )))
}

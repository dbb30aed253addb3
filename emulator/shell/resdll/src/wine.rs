//! A Wine prefix: the drive C, the registry and the services of one node.

use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use crate::Tools;
use crate::tools::{make_once, run};

/// The extensions of files that are linked, not copied: Wine's binaries are most of a prefix's
/// size.
const LINKED: [&str; 7] = ["acm", "cpl", "dll", "drv", "exe", "ocx", "sys"];

/// The directory of a prefix.
#[derive(Clone, Debug)]
pub struct Prefix(PathBuf);

impl Prefix {
    /// Returns the prefix in the directory of a node, which need not exist yet.
    #[must_use]
    pub fn of_node(directory: &Path) -> Self {
        Self(directory.join("wine"))
    }

    pub(crate) fn at(path: &Path) -> Self {
        Self(path.to_owned())
    }

    /// Returns the environment for processes in the prefix. Wine gets neither a display nor the
    /// user's home, and does not offer to download Mono or Gecko.
    #[must_use]
    pub fn environment(&self) -> BTreeMap<String, String> {
        let path = &*self.0.to_string_lossy();
        let overrides = "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=;clusapi,resutils=n";
        let variables = [
            ("WINEPREFIX", path),
            ("HOME", path),
            ("TMPDIR", path),
            ("DISPLAY", ""),
            ("WAYLAND_DISPLAY", ""),
            ("LC_ALL", "C.UTF-8"),
            ("WINEDEBUG", "-all,err+module"),
            ("WINEDLLOVERRIDES", overrides),
        ];
        variables
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into()
    }

    /// Returns a command that runs in the prefix, as a plain child process.
    #[must_use]
    pub fn command(&self, argv: &[impl AsRef<str>]) -> Command {
        let mut argv = argv.iter().map(AsRef::as_ref);
        let mut command = Command::new(argv.next().unwrap_or_default());
        command.args(argv).envs(self.environment());
        command
    }

    /// Creates the prefix if needed, and starts Wine's server and services unless they run. They
    /// keep running for `idle_seconds` after the last resource monitor has exited, or with `None`
    /// until they are killed. `command` creates their processes, so that they belong to the node
    /// and not to the first monitor.
    ///
    /// # Errors
    /// When the prefix cannot be created, or Wine does not run the monitor.
    pub fn start(
        &self,
        tools: &Tools,
        idle_seconds: Option<u32>,
        command: impl Fn(&[String]) -> Command,
    ) -> io::Result<()> {
        let _lock = make_once(&self.0, |new| copy(&tools.template, new))?;
        // Log to a file, because the services would keep a pipe open.
        let log = self.0.join("wine.log");
        let status = |argv: &[String]| {
            let log = fs::File::options().create(true).append(true).open(&log)?;
            command(argv)
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(log)
                .status()
        };
        let idle = idle_seconds.map(|it| it.to_string()).unwrap_or_default();
        let _fails_if_running = status(&["wineserver".to_owned(), format!("-p{idle}")])?;
        if status(&tools.monitor(&[]))?.success() {
            return Ok(());
        }
        let printed = fs::read_to_string(&log).unwrap_or_default();
        Err(io::Error::other(format!(
            "Wine does not run the resource monitor: {printed}"
        )))
    }

    /// Kills all processes in the prefix.
    pub fn stop(&self) {
        for flag in ["-k", "-w"] {
            let _not_running = run(&mut self.command(&["wineserver", flag]));
        }
        self.remove_socket();
    }

    /// Removes the directory of the Wine server's socket. Most builds of Wine keep that directory
    /// outside the prefix, and name it after the prefix's inode. The server must have ended.
    pub fn remove_socket(&self) {
        let Ok(it) = self.0.metadata() else { return };
        let user = it.uid();
        let server = format!("server-{:x}-{:x}", it.dev(), it.ino());
        let of_debian = Path::new("/run/user").join(format!("{user}/wine"));
        for folder in [of_debian, Path::new("/tmp").join(format!(".wine-{user}"))] {
            let _absent = fs::remove_dir_all(folder.join(&server));
        }
    }

    /// Initialises the prefix with `wineboot`, as the template for others.
    pub(crate) fn initialise(&self) -> io::Result<()> {
        let filled = run(&mut self.command(&["wine", "wineboot", "--init"]));
        self.stop();
        // Debian's Wine records its socket directory in this file; copies of the prefix must not
        // share that directory.
        let _absent = fs::remove_file(self.0.join("wineserver"));
        // Disable updates, which would write through a copy's links into the template.
        filled.and(fs::write(self.0.join(".update-timestamp"), "disable\n"))
    }
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let from = entry.path();
        let to = to.join(entry.file_name());
        if kind.is_dir() {
            fs::create_dir(&to)?;
            copy(&from, &to)?;
        } else if !from.exists() {
            // A folder such as Documents, which Wine has linked to the template's temporary home.
            fs::create_dir(to)?;
        } else if kind.is_symlink() {
            symlink(fs::read_link(from)?, to)?;
        } else if LINKED
            .iter()
            .any(|it| from.extension() == Some(it.as_ref()))
        {
            symlink(from, to)?;
        } else if kind.is_file() {
            fs::copy(from, to)?;
        }
    }
    Ok(())
}

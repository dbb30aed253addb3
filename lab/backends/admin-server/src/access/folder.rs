//! The state folders of running labs: one for each lab, below one root for each user.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{env, fs};

use super::Uid;

/// The environment variable with the id of the lab that cluster.exe connects to. It is not
/// LOOKSALIVE_LAB, because processes that have LOOKSALIVE_LAB set are killed with the lab.
pub const LAB_VARIABLE: &str = "LOOKSALIVE_SHELL_LAB";

/// Returns the root folder of this user's labs: `LOOKSALIVE_STATE`, or a per-user folder in the
/// system's temporary folder, which suits labs that end with their daemon and keeps paths short.
/// The path is absolute, because a lab's processes are recognised by their paths.
#[must_use]
pub fn root() -> PathBuf {
    match env::var_os("LOOKSALIVE_STATE") {
        Some(root) if !root.is_empty() => std::path::absolute(&root).unwrap_or(root.into()),
        _ => platform::local::runtime_folder(),
    }
}

/// Returns the root folder of labs whose data must survive a reboot: `LOOKSALIVE_STATE`, or a
/// folder in the user's home. Without a home it is [`root`].
#[must_use]
pub fn kept_root() -> PathBuf {
    let is_set = env::var_os("LOOKSALIVE_STATE").is_some_and(|it| !it.is_empty());
    let state = platform::state_folder().filter(|it| !is_set && it.is_absolute());
    state.map_or_else(root, |it| it.join("labs"))
}

/// Returns the different folders among [`root`] and [`kept_root`].
#[must_use]
pub fn roots() -> Vec<PathBuf> {
    let mut roots = vec![root(), kept_root()];
    roots.dedup();
    roots
}

/// The folder of one running lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Folder {
    uid: Uid,
    path: PathBuf,
}

impl Folder {
    /// Returns the folder of the lab with this id, which need not exist.
    #[must_use]
    pub fn of(root: &Path, uid: Uid) -> Self {
        let path = root.join(uid.as_str());
        Self { uid, path }
    }

    /// Returns the folders of all labs below a root, oldest first.
    #[must_use]
    pub fn all(root: &Path) -> Vec<Self> {
        let entries = fs::read_dir(root).into_iter().flatten();
        let uid = |entry: fs::DirEntry| entry.file_name().to_str()?.parse().ok();
        let mut uids: Vec<Uid> = entries.filter_map(|entry| uid(entry.ok()?)).collect();
        uids.sort();
        uids.into_iter().map(|uid| Self::of(root, uid)).collect()
    }

    /// Returns the lab's unique id.
    #[must_use]
    pub fn uid(&self) -> &Uid {
        &self.uid
    }

    /// Returns the folder's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the file that the lab's daemon keeps locked while it runs.
    #[must_use]
    pub fn lock(&self) -> PathBuf {
        self.path.join("lock")
    }

    /// Returns the path of the copy of the lab file that the lab was built from.
    #[must_use]
    pub fn lab_file(&self) -> PathBuf {
        self.path.join("lab.yaml")
    }

    /// Returns the path of the file with the lab's name.
    #[must_use]
    pub fn name_file(&self) -> PathBuf {
        self.path.join("name")
    }

    /// Returns the path of the record that a kept lab has.
    #[must_use]
    pub fn record(&self) -> PathBuf {
        self.path.join("kept.json")
    }

    /// Returns the file that marks a lab of processes or containers which `up` has finished, and
    /// whose data is therefore the user's. It is empty unless the lab is kept.
    #[must_use]
    pub fn built(&self) -> PathBuf {
        self.path.join("built")
    }

    /// Returns the file that marks a temporary lab. It has the id of the process that owns the lab.
    #[must_use]
    pub fn owner_file(&self) -> PathBuf {
        self.path.join("owner")
    }

    /// Returns the environment variables that give a shell or cluster.exe its lab and its node.
    #[must_use]
    pub fn environment(&self, node: &str) -> [(String, String); 3] {
        let root = self.path().parent().unwrap_or(self.path());
        [
            ("LOOKSALIVE_STATE", root.display().to_string()),
            (LAB_VARIABLE, self.uid().to_string()),
            ("COMPUTERNAME", node.to_owned()),
        ]
        .map(|(name, value)| (name.to_owned(), value))
    }

    /// Creates the folder, accessible only to this user.
    ///
    /// # Errors
    /// It cannot be created, or its root belongs to another user.
    pub fn create(&self) -> io::Result<()> {
        // Another lab that ends meanwhile removes the root if that is still empty.
        match self.create_once() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.create_once(),
            created => created,
        }
    }

    fn create_once(&self) -> io::Result<()> {
        let root = self.path.parent().unwrap_or(Path::new("."));
        platform::create_private_folder(root)?;
        if !platform::local::is_own(root)? {
            return Err(io::Error::other(
                "its root belongs to another user, or on Windows is outside your profile; set \
                 LOOKSALIVE_STATE",
            ));
        }
        platform::create_private_folder(&self.path)
    }

    /// Writes the lab's name and text. The lab counts as running while the returned file is open.
    ///
    /// # Errors
    /// A file cannot be written or locked.
    pub fn claim(&self, name: &str, text: &str) -> io::Result<fs::File> {
        let mut lock = fs::File::create(self.lock())?;
        lock.try_lock()?;
        write!(lock, "{}", std::process::id())?;
        fs::write(self.lab_file(), text)?;
        fs::write(self.name_file(), name)?;
        Ok(lock)
    }

    /// Puts its id and path into a status.
    pub fn identify(&self, status: &mut admin_api::Status) {
        (status.uid, status.folder) = (self.uid.to_string(), self.path.display().to_string());
    }
}

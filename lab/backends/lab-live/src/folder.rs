//! The files in the folder of a lab of processes or containers.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use admin_server::access::{FAILED, Folder};
use base::NodeId;
use rhs::launch::Launch;

use crate::{LabError, Uid};

/// The longest path of a Unix socket that the system accepts.
const SOCKET_PATH_MAX: usize = 107;

/// The folder of a lab of processes or containers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabFolder(pub Folder);

impl Deref for LabFolder {
    type Target = Folder;
    fn deref(&self) -> &Folder {
        &self.0
    }
}

impl LabFolder {
    /// Chooses the folder of a new lab, without creating it.
    ///
    /// # Errors
    /// When the system gives no random bytes for its unique id.
    pub fn new(root: &Path) -> Result<Self, LabError> {
        let uid = Uid::new().map_err(LabError::system("cannot draw the lab's id"))?;
        Ok(Self(Folder::of(root, uid)))
    }

    /// Returns the path of the lab's CHAP secret, which exists only if an array requires it.
    #[must_use]
    pub fn chap_file(&self) -> PathBuf {
        self.path().join("chap.yaml")
    }

    /// Returns the folder for external arrays, whose iSCSI targets the lab does not run. It has
    /// their CHAP accounts, and a record of each LUN that the lab uses.
    #[must_use]
    pub fn external(&self) -> PathBuf {
        self.path().join(crate::chap::EXTERNAL_FOLDER)
    }

    /// Returns the path of the ledger, which lists all that must be removed with the lab.
    #[must_use]
    pub fn ledger(&self) -> PathBuf {
        self.path().join("ledger.ndjson")
    }

    /// Returns the file that a command locks while it stops, starts, saves or restores the lab.
    pub(crate) fn commands_lock(&self) -> PathBuf {
        self.path().join("commands.lock")
    }

    /// Returns the folder with the scripts of a built-in lab.
    pub(crate) fn scripts(&self) -> PathBuf {
        self.path().join(crate::kept::SCRIPTS)
    }

    /// Closes the lab's folder and the state folders around it to other users, whoever has made
    /// or copied them.
    pub(crate) fn make_private(&self) -> Result<(), LabError> {
        let root = self.path().parent().unwrap_or(self.path());
        let is_ours =
            |name: &str| name.parse::<Uid>().is_ok() || ["clusters", FAILED].contains(&name);
        // A folder that the user has named may serve other purposes too.
        let usual = platform::state_folder().filter(|it| it.join("labs") == root);
        durable::private::folder(root, is_ours)
            .and_then(|()| usual.map_or(Ok(()), |it| durable::private::restrict(&it)))
            .map_err(LabError::path("keep other users out of", root))
    }

    /// Returns the folder that has a folder for each of the lab's snapshots.
    pub(crate) fn snapshots(&self) -> PathBuf {
        self.path().join("snapshots")
    }

    /// Returns the folder of a node's database.
    #[must_use]
    pub fn node(&self, name: &str) -> PathBuf {
        self.path().join("nodes").join(name)
    }

    /// Prepares a command to run as a process of a machine, whether or not that is a cluster
    /// member: in the machine's network and directory, with its bind mounts, environment and user.
    /// [`Launch::command`] starts the command, on every backend.
    ///
    /// # Errors
    /// When the lab has not made such a machine.
    pub fn launch(&self, machine: &str, argv: Vec<String>) -> Result<Launch, LabError> {
        let file = self.launch_file(machine);
        let launch = Launch::read(&file).map_err(LabError::path("read", &file))?;
        Ok(Launch { argv, ..launch })
    }

    /// Returns the file with the settings for starting commands on a machine.
    pub(crate) fn launch_file(&self, machine: &str) -> PathBuf {
        self.path().join("machines").join(format!("{machine}.json"))
    }

    /// Returns the directory that is mounted into containers of users' images, to provide our
    /// program there.
    pub(crate) fn injected(&self) -> PathBuf {
        self.path().join("injected")
    }

    /// Returns the value of the environment variable [`rhs::family::NODE`] that marks the processes
    /// of a machine.
    pub(crate) fn mark(&self, machine: &str) -> String {
        format!("{}/{machine}", self.uid())
    }

    /// Returns the path of a machine's network namespace, which exists only if it has its own.
    #[must_use]
    pub fn namespace(&self, machine: &str) -> PathBuf {
        self.path().join("networks").join(machine)
    }

    /// Returns the folder of an array's disks.
    #[must_use]
    pub fn array(&self, name: &str) -> PathBuf {
        self.path().join("arrays").join(name)
    }

    /// Returns the folder with the state of the lab's Active Directory and its client
    /// configuration.
    #[must_use]
    pub fn directory(&self) -> PathBuf {
        self.path().join("directory")
    }

    /// Returns the keytab with the keys of the domain's users.
    pub(crate) fn keytab(&self) -> PathBuf {
        self.path().join("directory.keytab")
    }

    /// Returns the file that exists while a machine's health check succeeds.
    pub(crate) fn health_file(&self, machine: &str) -> PathBuf {
        self.sockets().join(format!("healthy-{machine}"))
    }

    /// Returns the socket from which the frames of the virtual NICs can be read as pcapng.
    ///
    /// # Errors
    ///
    /// As [`Self::socket`].
    pub fn capture_socket(&self) -> Result<PathBuf, LabError> {
        self.socket("capture.sock")
    }

    /// Returns the log file of a part of the lab, such as a node or a target. A node's log has its
    /// cluster events and its programs' output.
    #[must_use]
    pub fn log(&self, part: &str) -> PathBuf {
        self.path().join("logs").join(format!("{part}.log"))
    }

    /// Returns the names of all machines, and of the other parts that have a [log](Self::log).
    #[must_use]
    pub fn log_names(&self) -> BTreeSet<String> {
        let names = |folder: PathBuf| {
            let entries = fs::read_dir(folder).into_iter().flatten().flatten();
            entries.filter_map(|it| it.file_name().into_string().ok())
        };
        let logs = names(self.path().join("logs"));
        let logs = logs.filter_map(|it| Some(it.strip_suffix(".log")?.to_owned()));
        logs.chain(names(self.node(""))).collect()
    }

    /// Returns the name and the content of each log that is not empty.
    #[must_use]
    pub fn logs(&self) -> Vec<(String, Vec<u8>)> {
        let read = |name: String| {
            let mut bytes = Vec::new();
            crate::copy_log(&self.log(&name), &mut bytes).ok()?;
            (!bytes.is_empty()).then_some((name, bytes))
        };
        self.log_names().into_iter().filter_map(read).collect()
    }

    /// Returns the folder of the sockets between the parts of the lab.
    #[must_use]
    pub fn sockets(&self) -> PathBuf {
        self.path().join("sockets")
    }

    /// Returns the path of a socket between parts of the lab.
    ///
    /// # Errors
    /// When the root is so deep that no socket fits below it.
    pub fn part_socket(&self, part: &str) -> Result<PathBuf, LabError> {
        self.socket(&format!("sockets/{part}"))
    }

    /// Returns the socket of the server service (LanManServer) of a node's machine.
    ///
    /// # Errors
    /// As [`Self::part_socket`].
    pub fn server_service(&self, node: NodeId) -> Result<PathBuf, LabError> {
        self.part_socket(&format!("server-{node}"))
    }

    /// Returns the path of a socket in the lab's folder.
    ///
    /// # Errors
    /// When the root is so deep that no socket fits below it.
    pub fn socket(&self, name: &str) -> Result<PathBuf, LabError> {
        let path = self.path().join(name);
        if path.as_os_str().len() > SOCKET_PATH_MAX {
            let why = "its path is too long for a socket; set LOOKSALIVE_STATE to a shorter one";
            let error = std::io::Error::other(why);
            return Err(LabError::path("listen at", &path)(error));
        }
        Ok(path)
    }
}

/// Removes as much as it can of a folder's content, if the folder exists.
pub(crate) fn empty(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let _goes_with_the_lab = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
    }
}

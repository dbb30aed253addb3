//! The user's own software on a machine. The lab file keys for it, and their syntax, are those that
//! containerlab has for its nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The environment that a machine's programs run in. The simulator runs no programs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Software {
    /// The image of its container; absent: it uses the host's programs.
    pub image: Option<String>,
    /// Host files and directories that are mounted into it; targets are unique.
    pub binds: Vec<Bind>,
    /// Added to the environment of its programs.
    pub environment: BTreeMap<String, String>,
    /// The user that runs its programs, as `USER[:GROUP]`, by name or number.
    pub user: Option<String>,
    /// Its ports that are published on the host.
    pub ports: Vec<Port>,
    /// Added to the capabilities of its container, without `CAP_`.
    pub capabilities: Vec<String>,
    /// How `image` is built, if it is not pulled.
    pub build: Option<Build>,
    /// Files with more variables; a later file wins, and `environment` wins over all.
    pub environment_files: Vec<PathBuf>,
    /// Kernel settings of its container.
    pub sysctls: BTreeMap<String, String>,
    /// The size of its container's `/dev/shm`, in bytes.
    pub shared_memory: Option<u64>,
    /// What it runs whenever it gets power.
    pub boot: Boot,
    /// How long its main command may take to end at a shutdown; absent: the backend's default.
    pub stop_grace_period: Option<Duration>,
    /// The absolute paths of directories that lose unsynced writes at a power-off.
    pub own_disk: Vec<PathBuf>,
    /// The directories of its container that are in memory, each with its mount options.
    pub tmpfs: BTreeMap<String, String>,
    /// Its further host names, in lower case.
    pub aliases: Vec<String>,
    /// Whether its container also reaches hosts outside the lab, through the engine's network.
    pub egress: bool,
}

/// A host file or directory that is mounted into a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bind {
    /// The path on the host: absolute, below `~`, or relative to the lab file.
    pub source: PathBuf,
    /// On the machine; absolute.
    pub target: PathBuf,
    /// The machine cannot change it.
    pub read_only: bool,
}

/// A port of a machine or role that is published on the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Port {
    /// The address that the host listens on; with port 0 the system chooses one.
    pub host: SocketAddr,
    /// The port on the machine.
    pub machine: u16,
    /// Whether it is UDP, and not TCP.
    pub is_udp: bool,
}

/// The source of an image, with the meaning of Compose's `build`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Build {
    /// The directory of the build, relative to the lab file.
    pub context: PathBuf,
    /// The Dockerfile, relative to `context`.
    pub dockerfile: Option<PathBuf>,
    /// The stage to build.
    pub target: Option<String>,
    /// Build arguments.
    pub arguments: BTreeMap<String, String>,
}

impl Build {
    /// The repository of built images that the lab file gives no name.
    pub const REPOSITORY: &str = "looksalive-build";
}

/// The commands that a machine runs whenever it gets power, each split into words.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Boot {
    /// Replaces the image's ENTRYPOINT, and drops its CMD.
    pub entrypoint: Option<Vec<String>>,
    /// Replaces the image's CMD.
    pub cmd: Option<Vec<String>>,
    /// Run one after the other, once the main command has been started.
    pub exec: Vec<Vec<String>>,
    /// Replaces the image's HEALTHCHECK.
    pub healthcheck: Option<Healthcheck>,
    /// When the main command is started again.
    pub restart: RestartWhen,
}

/// The ends of a machine's main command after which it is started again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RestartWhen {
    /// None.
    #[default]
    Never,
    /// Those with an exit code other than 0.
    Failed,
    /// All.
    Ended,
}

impl Boot {
    /// Returns the health check, unless there is none or it is turned off.
    #[must_use]
    pub fn active_healthcheck(&self) -> Option<&Healthcheck> {
        self.healthcheck.as_ref().filter(|it| !it.argv.is_empty())
    }

    /// Returns the main command; empty if there is none.
    #[must_use]
    pub fn command(&self) -> Vec<String> {
        self.entrypoint
            .iter()
            .chain(&self.cmd)
            .flatten()
            .cloned()
            .collect()
    }
}

/// The health check of a machine, with the meaning of a Dockerfile's HEALTHCHECK.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Healthcheck {
    /// The command; empty if the check is turned off.
    pub argv: Vec<String>,
    /// The time between two checks.
    pub interval: Duration,
    /// A check that runs longer has failed.
    pub timeout: Duration,
    /// The time after a start in which failures do not count.
    pub start_period: Duration,
    /// The number of consecutive failures that make the machine unhealthy.
    pub retries: u32,
}

impl Healthcheck {
    /// Creates a check from Docker's form of `test`. A setting that is absent or zero gets Docker's
    /// default.
    #[must_use]
    pub fn new(
        test: &[String],
        [interval, timeout, start_period]: [Option<Duration>; 3],
        retries: Option<u32>,
    ) -> Self {
        let shell = |words: &[String]| vec!["sh".to_owned(), "-c".to_owned(), words.join(" ")];
        let or_default = |time: Option<Duration>| {
            time.filter(|it| !it.is_zero())
                .unwrap_or(Duration::from_secs(30))
        };
        Self {
            argv: match test
                .split_first()
                .map(|(first, rest)| (first.as_str(), rest))
            {
                None | Some(("NONE", _)) => Vec::new(),
                Some(("CMD", words)) => words.to_vec(),
                Some(("CMD-SHELL", words)) => shell(words),
                Some((_, [])) => shell(test),
                Some(_) => test.to_vec(),
            },
            interval: or_default(interval),
            timeout: or_default(timeout),
            start_period: start_period.unwrap_or_default(),
            retries: retries.filter(|it| *it > 0).unwrap_or(3),
        }
    }
}

//! What one command has gathered from a real cluster. It is saved as one zip, the *bundle*, from
//! which `audit` and `why` give the same result again.

mod bundle;
mod collect;
mod health;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Seek};
use std::path::{Path, PathBuf};

use anyhow::Context;
use remote_sessions::transcript;
use serde::{Deserialize, Serialize};

use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::Folder;

pub(crate) use bundle::Bundle;
pub(crate) use collect::windows_cluster;
pub(crate) use health::Collecting;

/// The version of the bundle's format.
const VERSION: u32 = 1;
/// The name of the collector's output, in the bundle and in results.
const LISTING: &str = "cluster.json";
const TRANSCRIPT: &str = "transcript.ndjson";

/// The description of a bundle.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Manifest {
    bundle: u32,
    program: String,
    command: String,
    /// The software of each node that answered.
    versions: BTreeMap<String, String>,
    missing: Vec<Missing>,
    /// The error that ended the command.
    error: Option<String>,
}

/// Something that could not be gathered.
#[derive(Debug, Serialize, Deserialize)]
struct Missing {
    what: String,
    why: String,
}

/// The results of a command's contact with a real cluster. Its files have no name until they are
/// saved, so an interrupt leaves none behind.
#[derive(Debug, Default)]
pub(crate) struct Contact {
    /// The folder of `--report`.
    folder: Option<PathBuf>,
    has_begun: bool,
    manifest: Manifest,
    listing: Option<Vec<u8>>,
    /// A zip with the logs of all nodes, without secrets.
    logs: Option<File>,
}

impl Contact {
    /// Runs a command. If that reaches for a cluster, saves the bundle into `folder`, or else into
    /// the state folder if the command ends without a verdict.
    pub(crate) fn during(
        command: &str,
        folder: Option<&Path>,
        run: impl FnOnce(&mut Self) -> anyhow::Result<Exit>,
    ) -> anyhow::Result<Exit> {
        let mut contact = Self {
            folder: folder.map(Path::to_owned),
            ..Self::default()
        };
        let ended = run(&mut contact);
        let has_failed = matches!(ended, Err(_) | Ok(Exit::Inconclusive | Exit::NotBuilt));
        if contact.has_begun && (has_failed || folder.is_some()) {
            contact.manifest.error = ended.as_ref().err().map(|it| format!("{it:#}"));
            output::error(&match contact.save(command) {
                Ok(path) => format!(
                    "what was gathered is in {}; it is sent nowhere",
                    path.display()
                ),
                Err(why) => format!("what was gathered cannot be saved: {why:#}"),
            });
        }
        ended
    }

    /// Starts the transcript; to be called before the first request to a cluster.
    pub(crate) fn begin(&mut self) -> anyhow::Result<()> {
        if std::mem::replace(&mut self.has_begun, true) {
            return Ok(());
        }
        transcript::start(
            match &self.folder {
                Some(folder) => Folder(folder).append(TRANSCRIPT)?,
                None => tempfile::tempfile().context("cannot create a temporary file")?,
            },
            output::secrets::hide,
        );
        Ok(())
    }

    /// Returns what has been gathered so far, as it will be read from the saved bundle.
    pub(crate) fn bundle(&mut self) -> io::Result<Option<Bundle>> {
        let mut file = tempfile::tempfile()?;
        bundle::write(self, None, &mut file)?;
        Bundle::open(file)
    }

    pub(crate) fn miss(&mut self, what: String, why: &str) {
        self.manifest.missing.push(Missing {
            what,
            why: why.replace('\n', " "),
        });
    }

    fn save(mut self, command: &str) -> anyhow::Result<PathBuf> {
        let folder = self
            .folder
            .take()
            .or_else(|| Some(platform::state_folder()?.join("clusters")));
        let folder = folder.context("name a folder with --report")?;
        if !folder.is_dir() {
            platform::create_private_folder(&folder)?;
        }
        self.manifest = Manifest {
            bundle: VERSION,
            program: format!("looksalive {} on {}", version::full(), std::env::consts::OS),
            command: command.to_owned(),
            ..self.manifest
        };
        let mut requests = transcript::finish();
        requests.as_mut().map(File::rewind).transpose()?;
        let mut file = tempfile::tempfile_in(&folder)?;
        bundle::write(&self, requests, &mut file)?;
        Folder(&folder).copy(&format!("looksalive-{command}.zip"), file)
    }
}

//! Records the engine of a lab. Another engine has none of its containers, so that a command would
//! find nothing to remove there, or start the lab without their files.

use std::path::PathBuf;
use std::{fs, io};

use durable::seal::{Damage, Flaw};
use serde::{Deserialize, Serialize};

use super::engine::Engine;
use crate::{LabError, LabFolder};

/// The content of `engine.json`.
#[derive(Debug, Serialize, Deserialize)]
struct Identity {
    socket: PathBuf,
    id: Option<String>,
    /// The folder of its data.
    root: Option<String>,
    system: Option<String>,
}

impl Identity {
    fn is(&self, other: &Self) -> bool {
        let has_id = self.id.as_ref().is_some_and(|it| !it.is_empty());
        // Before version 23, all Docker engines of a computer have one id. Podman draws a new one
        // for each request. Docker Desktop takes over the usual socket.
        let is_desktop = |it: &Self| it.system.as_deref() == Some("Docker Desktop");
        self.root == other.root
            && is_desktop(self) == is_desktop(other)
            && (self.socket == other.socket || (has_id && self.id == other.id))
    }
}

fn file(lab: &LabFolder) -> PathBuf {
    lab.path().join("engine.json")
}

/// Checks that no other engine is selected than that of a lab.
///
/// # Errors
/// Another one is.
pub fn check_engine(lab: &LabFolder) -> Result<(), LabError> {
    match file(lab).exists().then(|| Engine::of(lab)) {
        None | Some(Ok(_) | Err(LabError::NoEngine(_))) => Ok(()),
        Some(Err(error)) => Err(error),
    }
}

impl Engine {
    /// Connects to the selected engine, which must be the lab's if that is recorded.
    pub(super) fn of(lab: &LabFolder) -> Result<Self, LabError> {
        let engine = Self::connect()?;
        engine.is_recorded(lab).map(|_| engine)
    }

    /// Records this engine as the lab's; fails if the lab has another.
    pub(super) fn claim(&self, lab: &LabFolder) -> Result<(), LabError> {
        if self.is_recorded(lab)? {
            return Ok(());
        }
        let path = file(lab);
        let text = serde_json::to_vec(&self.identity()?);
        let written = text.map_err(io::Error::from);
        let written = written.and_then(|it| durable::write(&path, &it));
        written.map_err(LabError::path("write to", &path))
    }

    /// Returns whether the lab has recorded this engine; fails if it has recorded another.
    fn is_recorded(&self, lab: &LabFolder) -> Result<bool, LabError> {
        let record = file(lab);
        let own: Result<Identity, Damage> = match fs::read(&record) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
            Err(error) => Err(Damage::reading(&record)(error)),
            Ok(bytes) => serde_json::from_slice(&bytes)
                .map_err(|why| Flaw::Invalid(why.to_string()).of(&record)),
        };
        let own = own.map_err(|it| LabError::Missing(format!("{it}; delete it")))?;
        let selected = self.identity()?;
        match own.is(&selected) {
            true => Ok(true),
            false => Err(LabError::OtherEngine {
                own: own.socket,
                selected: selected.socket,
                record,
            }),
        }
    }

    fn identity(&self) -> Result<Identity, LabError> {
        let info = self.info()?;
        let socket = self.socket();
        Ok(Identity {
            socket: fs::canonicalize(socket).map_err(LabError::path("find", socket))?,
            id: info.id,
            root: info.docker_root_dir,
            system: info.operating_system,
        })
    }
}

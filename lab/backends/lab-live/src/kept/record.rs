//! The record of a lab that is kept: what `start` needs besides the lab file and the data.

use std::fs;
use std::io;
use std::path::PathBuf;

use durable::seal::{self, Damage, Flaw, Seal};
use serde::{Deserialize, Serialize};

use crate::{Backend, LabError, LabFolder};

/// The version of the format of a kept lab's folder. Format 1 has no seals.
const FORMAT: u32 = 2;
/// The name to which the files that protect a lab's data are renamed when it is to be deleted.
const DISCARDED: &str = "discarded";

/// The choices with which `up` has built a lab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// The kind of its machines.
    pub backend: Backend,
    /// The seed for packet loss and delay.
    pub seed: u64,
    /// The speed of its clock, as a multiple of real time.
    pub speed: u32,
    /// Whether its machines have virtual NICs.
    pub has_nics: bool,
    /// The directory of the lab file; `None` for a built-in lab.
    pub file_directory: Option<PathBuf>,
}

/// How a kept lab's last daemon has ended, if it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// `up` has not finished, so the lab has no data to keep.
    Building,
    /// It runs, or its daemon was killed.
    Started,
    /// Nothing but its data is left.
    Stopped,
}

/// The content of `kept.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    kept_lab: u32,
    /// The choices of `up`.
    #[serde(flatten)]
    pub settings: Settings,
    /// The state of the lab.
    pub state: State,
    /// The ports of this computer at which the lab has published its own, in its order.
    pub(crate) ports: Vec<u16>,
    /// What the last stop could not do in order.
    pub warnings: Vec<String>,
}

impl Record {
    pub(crate) fn new(settings: Settings) -> Self {
        Self {
            kept_lab: FORMAT,
            settings,
            state: State::Building,
            ports: Vec::new(),
            warnings: Vec::new(),
        }
    }

    /// Reads the record of a lab; `None` if the lab is not kept.
    ///
    /// # Errors
    /// The file is damaged, or of a later release.
    pub fn read(folder: &LabFolder) -> Result<Option<Self>, LabError> {
        let path = folder.record();
        let parse = |bytes: &[u8]| {
            let invalid = |why: serde_json::Error| Flaw::Invalid(why.to_string());
            let document: serde_json::Value = serde_json::from_slice(bytes).map_err(invalid)?;
            match document["kept_lab"].as_u64() {
                Some(format) if format > FORMAT.into() => {
                    Err(Flaw::Unreadable(io::Error::other(format!(
                        "it has format {format}, and this program reads {FORMAT}; use a later \
                         release"
                    ))))
                }
                _ => serde_json::from_value(document).map_err(invalid),
            }
        };
        let read = match fs::read(&path) {
            Ok(bytes) => parse(&bytes).map(Some).map_err(|it| it.of(&path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound && !was_kept(folder) => Ok(None),
            Err(error) => Err(Damage::reading(&path)(error)),
        };
        read.map_err(LabError::DamagedLab)
    }

    pub(crate) fn write(&self, folder: &LabFolder) -> Result<(), LabError> {
        let path = folder.record();
        let text = serde_json::to_vec_pretty(self).map_err(io::Error::from);
        let written = text.and_then(|it| Seal::write(Seal::Whole, &path, &it));
        written.map_err(LabError::path("write to", &path))
    }

    /// Lets the data of a lab end with it. Renaming works on a full disk too.
    pub(crate) fn discard(folder: &LabFolder) {
        for file in [folder.built(), folder.record()] {
            let _absent = fs::rename(file, folder.path().join(DISCARDED));
        }
    }

    /// Changes the record of a lab, if it has one.
    pub(crate) fn update(
        folder: &LabFolder,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), LabError> {
        // At a signal, two threads of a daemon may be ending its lab.
        static UPDATE: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
        let _alone = UPDATE.lock();
        let Some(before) = Self::read(folder)? else {
            return Ok(());
        };
        // Writing would give a damaged record a new seal.
        seal::verify(&folder.record()).map_err(LabError::DamagedLab)?;
        let mut record = Self {
            kept_lab: FORMAT,
            ..before.clone()
        };
        change(&mut record);
        match record == before {
            true => Ok(()),
            false => record.write(folder),
        }
    }
}

/// Returns whether a folder without a record shows that it had one.
fn was_kept(folder: &LabFolder) -> bool {
    let is_marked = match folder.built().metadata() {
        Ok(mark) => mark.len() > 0,
        // Labs of format 1 have no mark.
        Err(_) => folder.commands_lock().exists(),
    };
    is_marked && !folder.path().join(DISCARDED).exists()
}

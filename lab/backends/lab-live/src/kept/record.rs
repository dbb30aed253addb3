//! The record of a kept lab (one whose data outlasts its daemon): what `start` needs besides the
//! lab file and the data.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use durable::seal::{self, Damage, Flaw, Seal};
use lab_file::model::Lab;
use lab_plan::Plan;
use serde::{Deserialize, Serialize};

use crate::{Backend, LabError, LabFolder, env_files, overlays};

/// The version of the format of a kept lab's folder. Format 1 has no seals, format 2 no
/// updates, and format 3 no overlays.
const FORMAT: u32 = 4;
/// The name of the record in the folder of a lab or a snapshot.
pub(super) const FILE: &str = "kept.json";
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

/// The next step of an update. If nothing carries it out, the lab goes back to its state before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UpdateStep {
    /// The cluster starts without its programs, and changed properties are set.
    Configure,
    /// The lab starts, and its published ports lead nowhere until it is ready. So going back loses
    /// nothing that was acknowledged through them.
    Start,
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
    /// The step of an update that has not ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trial: Option<UpdateStep>,
    /// All variables of each machine that has `env-files`, as `up` has read them.
    #[serde(default)]
    pub(crate) environments: BTreeMap<String, BTreeMap<String, String>>,
    /// The machines whose directory may be on an own disk, if the lab has been updated. The
    /// workloads decide that when a lab is built, and the data must not move when they change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) data_machines: Option<BTreeSet<String>>,
    /// The overlays of its machines. A machine that has one keeps it, whatever an update changes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) overlays: overlays::Recorded,
}

impl Record {
    pub(crate) fn new(settings: Settings) -> Self {
        Self {
            kept_lab: FORMAT,
            settings,
            state: State::Building,
            ports: Vec::new(),
            warnings: Vec::new(),
            trial: None,
            environments: BTreeMap::new(),
            data_machines: None,
            overlays: BTreeMap::new(),
        }
    }

    /// Reads the `env-files` of a plan, and keeps the variables.
    pub(crate) fn read_environments(&mut self, plan: &Plan) -> Result<(), LabError> {
        let with_files = plan.machines();
        for machine in with_files.filter(|it| !it.software.environment_files.is_empty()) {
            let variables = env_files::environment(plan, machine).map_err(LabError::Missing)?;
            self.environments.insert(machine.name.clone(), variables);
        }
        Ok(())
    }

    /// Plans a lab as this record keeps it.
    pub(crate) fn plan(&self, lab: &Lab) -> Result<Plan, LabError> {
        let mut plan = Plan::new(lab)?;
        let members = plan.members.iter_mut().map(|it| &mut it.machine);
        for machine in members.chain(&mut plan.others) {
            if let Some(variables) = self.environments.get(&machine.name) {
                machine.software.environment.clone_from(variables);
                machine.software.environment_files.clear();
            }
        }
        if let Some(machines) = &self.data_machines {
            plan.programs.data_machines.clone_from(machines);
        }
        Ok(plan)
    }

    /// Reads the record of a lab; `None` if the lab is not kept.
    ///
    /// # Errors
    /// The file is damaged, or of a later release.
    pub fn read(folder: &LabFolder) -> Result<Option<Self>, LabError> {
        let read = match Self::read_in(folder.path()) {
            Err(Damage {
                flaw: Flaw::Missing,
                ..
            }) if !was_kept(folder) => Ok(None),
            read => read.map(Some),
        };
        read.map_err(LabError::DamagedLab)
    }

    /// Reads the record in the folder of a lab or a snapshot.
    pub(super) fn read_in(folder: &Path) -> Result<Self, Damage> {
        let path = folder.join(FILE);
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
        let bytes = fs::read(&path).map_err(Damage::reading(&path))?;
        parse(&bytes).map_err(|it| it.of(&path))
    }

    /// Writes the record into the folder of a lab or a snapshot.
    pub(crate) fn write(&self, folder: &Path) -> Result<(), LabError> {
        let path = folder.join(FILE);
        let text = serde_json::to_vec_pretty(self).map_err(io::Error::from);
        let written = text.and_then(|it| Seal::write(Seal::Whole, &path, &it));
        written.map_err(LabError::path("write to", &path))
    }

    /// Lets the data of a lab end with it, by renaming its record, which works on a full disk too.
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
            false => record.write(folder.path()),
        }
    }
}

/// Returns whether a folder without a record shows that it had one.
fn was_kept(folder: &LabFolder) -> bool {
    // `up` writes the mark `built` when it has finished. It is empty unless the lab is kept.
    let is_marked = match folder.built().metadata() {
        Ok(mark) => mark.len() > 0,
        // Labs of format 1 have no mark, but commands such as `stop` have left their lock file.
        Err(_) => folder.commands_lock().exists(),
    };
    is_marked && !folder.path().join(DISCARDED).exists()
}

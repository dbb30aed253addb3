//! Checks the files of a kept lab (one whose data outlasts its daemon) before a command relies on
//! them.
//!
//! The seal `NAME.seal` says what the file `NAME` must hold. Cluster databases are left to their
//! nodes, and the parts that hold the user's data to [`super::inventory`].

use std::path::{Path, PathBuf};
use std::{fs, io};

use durable::seal::{self, Checksum, Damage, Flaw, Seal};
use lab_file::model::Lab;
use lab_plan::Plan;

use super::Record;
use crate::live::RELEASE;
use crate::{LabError, LabFolder};

/// The names of the lab file and of the scripts, in the folder of a lab or a snapshot.
pub(super) const LAB_FILE: &str = "lab.yaml";
pub(crate) const SCRIPTS: &str = "scripts";

/// What a kept lab is made of, apart from its data.
#[derive(Clone, Debug)]
pub struct Description {
    /// Its lab file.
    pub lab: Lab,
    /// Its record.
    pub record: Record,
    /// The plan of both.
    pub plan: Plan,
}

/// Checks the files that describe a lab, and reads them.
///
/// # Errors
/// One of them is damaged.
pub fn description(folder: &LabFolder) -> Result<Description, LabError> {
    let described = description_in(folder.path(), LabError::DamagedLab)?;
    exists(&folder.ledger()).map_err(LabError::DamagedLab)?;
    if described.plan.arrays.iter().any(|it| it.chap) {
        crate::chap::read(&folder.chap_file())?;
    }
    Ok(described)
}

/// Reads the description in the folder of a lab or a snapshot.
pub(super) fn description_in(
    folder: &Path,
    blame: fn(Damage) -> LabError,
) -> Result<Description, LabError> {
    let read = || {
        let record = Record::read_in(folder)?;
        seal::verify_all(folder)?;
        seal::verify_all(&folder.join(SCRIPTS))?;
        let path = folder.join(LAB_FILE);
        let text = fs::read(&path).map_err(Damage::reading(&path))?;
        let invalid = || Flaw::Invalid("`looksalive check` says where".to_owned()).of(&path);
        let mut lab = lab_file::check(LAB_FILE, &text).lab.ok_or_else(invalid)?;
        lab.file_directory
            .clone_from(&record.settings.file_directory);
        Ok((lab, record))
    };
    let (lab, record) = read().map_err(blame)?;
    let plan = record.plan(&lab)?;
    Ok(Description { lab, record, plan })
}

/// Checks the files of the arrays, nodes and domain in the folder of a lab or a snapshot.
pub(super) fn verify(plan: &Plan, data: &Path) -> Result<(), Damage> {
    for array in &plan.arrays {
        let array = data.join("arrays").join(&array.name);
        // No target has run in a folder that replaces a lost one.
        if array.join("lock").exists() {
            exists(&array.join("identity"))?;
        }
        seal::verify_all(&array)?;
    }
    for member in &plan.members {
        let node = data.join("nodes").join(&member.machine.name);
        seal::verify(&node.join(RELEASE))?;
        parses::<base::Generation>(&node.join(RELEASE))?;
        parses::<u64>(&node.join("incarnation"))?;
    }
    if plan.directory.is_some() {
        directoryd::verify(&data.join("directory"))?;
    }
    Ok(())
}

/// Seals the files that only an update changes, unless they are sealed.
pub(crate) fn seal_description(folder: &LabFolder) -> io::Result<()> {
    let mut files = vec![folder.lab_file(), folder.name_file(), folder.chap_file()];
    if folder.scripts().exists() {
        for script in fs::read_dir(folder.scripts())? {
            files.push(script?.path());
        }
    }
    let is_content = |it: &PathBuf| it.is_file() && !seal::is_seal(it);
    for file in files.into_iter().filter(is_content) {
        if Seal::of(&file).map_err(io::Error::other)?.is_none() {
            Seal::Whole(Checksum::of(&fs::read(&file)?)).set(&file)?;
        }
    }
    Ok(())
}

/// Returns the name in a lab's file, if the file that repeats it is damaged. A lab must be found
/// to be refused, or `up` would build an empty one beside it.
#[must_use]
pub fn lost_name(folder: &LabFolder) -> Option<String> {
    let file = folder.name_file();
    if seal::verify(&file).is_ok() && Seal::Length(1).check(&file).is_ok() {
        return None;
    }
    let lab = lab_file::check("lab.yaml", &fs::read(folder.lab_file()).ok()?).lab;
    lab.map(|it| it.name)
}

fn exists(path: &Path) -> Result<(), Damage> {
    Seal::Length(0).check(path)
}

/// Checks that a file, if it exists, holds a `T`.
fn parses<T: std::str::FromStr>(path: &Path) -> Result<(), Damage> {
    if !path.exists() {
        return Ok(());
    }
    let bytes = fs::read(path).map_err(Damage::reading(path))?;
    let value = String::from_utf8_lossy(&bytes).trim().parse::<T>();
    value.map(drop).map_err(|_| Flaw::Garbled.of(path))
}

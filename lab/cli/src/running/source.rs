//! Tells which labs were built from a lab file. Labs of different folders may have the same name.

use std::fs;
use std::path::{Path, PathBuf};

use admin_server::access::client::{self, Found};
use anyhow::Context;
use lab_file::model::Lab;

use crate::arguments::built_in;
use crate::arguments::variables::Variables;

/// The file in a lab's folder with the path that its last `up` has read; empty for a built-in lab.
const FILE: &str = "source";

/// Records in a lab's folder that `up` has built or updated the lab from the file `word`.
pub(crate) fn record(folder: &Path, word: &Path) -> anyhow::Result<()> {
    let file = built_in::file_of(word).map(std::path::absolute);
    let file = file.transpose()?.unwrap_or_default();
    let record = folder.join(FILE);
    let text = file.to_string_lossy();
    if fs::read_to_string(&record).is_ok_and(|old| old == text) {
        return Ok(());
    }
    fs::write(&record, &*text).with_context(|| format!("cannot write to {}", record.display()))
}

/// A lab file or a built-in lab that a command has been given.
#[derive(Debug)]
pub(crate) struct Source {
    word: String,
    /// `None` for a built-in lab.
    file: Option<PathBuf>,
    /// `None` if the file has been edited so that it no longer loads.
    lab: Option<Lab>,
}

impl Source {
    /// Reads the lab file or built-in lab that a word names, if it names one.
    pub(crate) fn read(word: &str, variables: &Variables) -> Option<Self> {
        let checked = built_in::read(word.as_ref(), variables).ok()?;
        let file = built_in::file_of(word.as_ref());
        // A program may have the name of the lab that tests it.
        let extension = file.as_deref().and_then(Path::extension);
        let is_yaml = extension.is_some_and(|it| it == "yaml" || it == "yml");
        (checked.lab.is_some() || is_yaml).then(|| Self {
            word: word.to_owned(),
            file,
            lab: checked.lab,
        })
    }

    pub(crate) fn is_file(&self) -> bool {
        self.file.is_some()
    }

    /// Returns the name of its lab, as far as that is known.
    pub(crate) fn name(&self) -> &str {
        self.lab.as_ref().map_or(&self.word, |lab| &lab.name)
    }

    /// Keeps only the labs that were built from it. The error is for the user, and says that all
    /// labs of its name are from other files.
    pub(crate) fn select(&self, labs: &mut Vec<Found>) -> Result<(), String> {
        let namesakes = Vec::from_iter(labs.iter().filter(|it| it.name == self.name()).cloned());
        labs.retain(|lab| self.has_built(lab));
        match labs.is_empty() && !namesakes.is_empty() {
            true => Err(format!(
                "no lab was built from {}, but another file has built {}; if you mean that lab, \
                 give its id",
                self.file.as_deref().unwrap_or(self.word.as_ref()).display(),
                client::list(&namesakes)
            )),
            false => Ok(()),
        }
    }

    fn has_built(&self, found: &Found) -> bool {
        let has_name = found.name == self.name();
        // Earlier releases have not recorded the file.
        let recorded = fs::read_to_string(found.folder.path().join(FILE));
        let recorded = recorded.ok().map(PathBuf::from);
        if !has_name && (self.lab.is_some() || recorded.is_none()) {
            return false;
        }
        let Some(file) = &self.file else {
            return match directory_of(found) {
                Directory::Unknown => recorded.is_none_or(|path| path.as_os_str().is_empty()),
                directory => directory == Directory::BuiltIn,
            };
        };
        // A restore gives a kept lab the directory of its snapshot.
        let built_from = match (directory_of(found), recorded) {
            (Directory::Of(directory), recorded) => {
                let name = recorded.as_deref().unwrap_or(file).file_name();
                directory.join(name.unwrap_or_default())
            }
            (Directory::BuiltIn, _) => return false,
            (Directory::Unknown, Some(recorded)) => recorded,
            (Directory::Unknown, None) => {
                let text = fs::read_to_string(found.folder.lab_file());
                return text.is_ok_and(|text| self.lab.iter().any(|lab| lab.text == text));
            }
        };
        match (built_from.canonicalize(), file.canonicalize()) {
            (Ok(built_from), Ok(file)) => built_from == file,
            _ => false,
        }
    }
}

/// The directory of a lab's file, which only a kept lab records.
#[derive(Debug, PartialEq, Eq)]
#[cfg_attr(not(live), allow(dead_code, reason = "only Linux keeps labs"))]
enum Directory {
    Of(PathBuf),
    BuiltIn,
    Unknown,
}

#[cfg(live)]
fn directory_of(found: &Found) -> Directory {
    match lab_live::kept::Record::read(&lab_live::LabFolder(found.folder.clone())) {
        Ok(Some(record)) => {
            let directory = record.settings.file_directory;
            directory.map_or(Directory::BuiltIn, Directory::Of)
        }
        // A lab whose record is damaged must still be found by its file, to be deleted.
        Ok(None) | Err(_) => Directory::Unknown,
    }
}

#[cfg(not(live))]
fn directory_of(_: &Found) -> Directory {
    Directory::Unknown
}

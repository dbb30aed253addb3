//! Opens files that are dropped on the page, by the rules with which the commands tell their kinds.

use serde::{Deserialize, Serialize};

use crate::incidents::{self, Explained};
use crate::listing::{self, Audited, File};

/// A lab file, listings of a cluster, or logs.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Request {
    files: Vec<File>,
}

/// What the files are.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Opened {
    /// The text of a lab file.
    Lab(String),
    Audit(Box<Audited>),
    Explained(Box<Explained>),
}

impl Request {
    pub(crate) fn open(self) -> Result<Opened, String> {
        let logs = incidents::read(&self.files)?;
        let has_rows = logs.files.iter().any(|it| it.rows > it.other_text);
        if let ([file], false) = (&self.files[..], has_rows)
            && let input = file.input()?
            && !import::is_listing(&input)
        {
            let (source, _) = lab_file::read(&input.name, &input.bytes);
            return Ok(Opened::Lab(source.text().to_owned()));
        }
        let files = self.files;
        let generation = None;
        // Messages without the rest of their rows are still logs, unless they stand in a listing.
        let audited = (!has_rows).then(|| listing::Request { files, generation }.audit());
        match audited {
            Some(audited) if audited.is_ok() || logs.is_empty() => {
                Ok(Opened::Audit(Box::new(audited?)))
            }
            _ => Ok(Opened::Explained(Box::new(Explained::of(logs)?))),
        }
    }
}

//! Finds the incidents in logs of a real cluster that are pasted or dropped on the page.

use std::io::Cursor;

use logs::{Logs, Options, Reader};
use serde::{Deserialize, Serialize};
use why::Report;

use crate::listing::File;

/// A request to explain logs.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// Logs in any form that `looksalive why` reads, and listings of the cluster.
    files: Vec<File>,
}

/// The incidents in logs.
#[derive(Debug, Serialize)]
pub struct Explained {
    /// The document of `why --format json`.
    report: Report,
    /// What is still down and the way back, as sentences.
    overview: Option<why::Overview>,
    /// The heading of each incident, and its outages as sentences.
    headings: Vec<(String, Vec<String>)>,
    /// The text that `why` prints.
    text: String,
}

impl Request {
    /// Finds and replays the incidents, as `looksalive why` does by default.
    ///
    /// # Errors
    /// No file has a row of a log; the text is ready to print.
    pub fn explain(&self) -> Result<Explained, String> {
        Explained::of(read(&self.files)?)
    }
}

pub(crate) fn read(files: &[File]) -> Result<Logs, String> {
    let mut reader = Reader::default();
    for file in files {
        let input = file.input()?;
        let read = reader.read(&input.name, Cursor::new(input.bytes));
        read.map_err(|why| format!("cannot read {}: {why}", input.name))?;
    }
    Ok(reader.finish(Options::default()))
}

impl Explained {
    pub(crate) fn of(mut logs: Logs) -> Result<Self, String> {
        let cluster = why::listed_cluster(&mut logs);
        if logs.is_empty() {
            return Err(why::NOTHING_UNDERSTOOD.to_owned());
        }
        let mut report = Report::of(&logs, cluster.as_ref());
        report.replay(&logs, cluster.as_ref(), &|_, _, _| {});
        let heading = |incident: &why::Incident| {
            let outages = incident.outages.iter().map(ToString::to_string);
            (incident.heading(), outages.collect())
        };
        Ok(Self {
            headings: report.incidents.iter().map(heading).collect(),
            overview: report.overview(),
            text: report.to_string(),
            report,
        })
    }
}

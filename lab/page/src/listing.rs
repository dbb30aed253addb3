//! Imports and audits listings of a real cluster that are pasted or dropped on the page.

use audit::{Audit, Options, Report, Subject};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use import::Input;
use serde::{Deserialize, Serialize};

/// A request to audit a cluster.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// Listings in any format that `looksalive import` reads.
    pub(crate) files: Vec<File>,
    /// The release, such as `2019`, if the listings do not show it.
    pub(crate) generation: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct File {
    name: String,
    /// The file's raw bytes, because PowerShell writes UTF-16 and code pages as well as UTF-8.
    base64: String,
}

/// The lab and the audit of a listed cluster.
#[derive(Debug, Serialize)]
pub struct Audited {
    /// A lab file whose scenario leads to the listed state.
    lab: String,
    /// The document of `audit --format json`.
    report: Report,
    /// The reason for the verdict, as a clause.
    reason: String,
    /// The headline of each finding, and the failures that cause it.
    headlines: Vec<(String, String)>,
    /// The heading of the findings that do not decide the verdict.
    others: &'static str,
    /// The closing lines, which state the limits of the verdict.
    closing: Vec<String>,
    /// The text that `audit` prints.
    text: String,
}

impl Request {
    /// Audits single failures, as `looksalive audit` does by default.
    ///
    /// # Errors
    /// No lab can be made from the listings; the text is ready to print.
    pub fn audit(&self) -> Result<Audited, String> {
        let inputs = self.files.iter().map(File::input);
        let listed = import::read(&inputs.collect::<Result<Vec<_>, _>>()?).map_err(text)?;
        let generation = self.generation.as_deref().map(str::parse).transpose();
        let generation = generation.map_err(text)?;
        let subject = Subject::of_listing(listed, generation).map_err(text)?;
        let audit = Audit::of(&subject, &Options::default(), &|_, _, _| {}).map_err(text)?;
        Ok(Audited::of(subject.lab_file().to_owned(), audit.report))
    }
}

impl File {
    pub(crate) fn input(&self) -> Result<Input, String> {
        let name = self.name.clone();
        let bytes = STANDARD.decode(&self.base64);
        let bytes = bytes.map_err(|why| format!("{name} is not valid base64: {why}"))?;
        Ok(Input { name, bytes })
    }
}

impl Audited {
    fn of(lab: String, report: Report) -> Self {
        let headline = |it| (report.headline(it), report.when(it));
        Self {
            lab,
            reason: report.reason(),
            headlines: report.findings.iter().map(headline).collect(),
            others: audit::OTHER_FINDINGS,
            closing: report.closing_lines(),
            text: report.to_string(),
            report,
        }
    }
}

fn text(why: impl std::fmt::Display) -> String {
    why.to_string()
}

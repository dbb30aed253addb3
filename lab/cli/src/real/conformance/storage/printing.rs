//! Prints the results of a run on a disk array, and keeps them in the folder of `--report`.
//!
//! A run has the *profile*, which checks what Windows needs of an array, the stricter SPC cases, or
//! both.

use std::fmt::Display;
use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::Context;
use array_suite::{
    Cause, Findings, LunFailure, Planned, Status, TestResult, Transcript, Validation,
};
use conformance::Verdict;
use serde::Serialize;
use serde_json::json;

use crate::terminal::exit::Exit;
use crate::terminal::format::{Format, VerdictFormat};
use crate::terminal::github::{self, Annotation, Level};
use crate::terminal::output;
use crate::terminal::output::files::{Folder, Origin};

/// The output of one run.
pub(super) struct Printer {
    format: VerdictFormat,
    folder: Option<PathBuf>,
    transcript: Transcript,
    /// The text and the annotations so far.
    text: String,
    annotations: Vec<Annotation>,
}

impl Printer {
    /// Creates the report's folder, so that a wrong path shows before the LUN is touched.
    pub(super) fn new(
        format: Option<VerdictFormat>,
        folder: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let log = folder.map(create_log).transpose()?;
        Ok(Self {
            format: VerdictFormat::or_usual(format),
            folder: folder.map(Path::to_owned),
            transcript: log.map(Transcript::to).unwrap_or_default(),
            text: String::new(),
            annotations: Vec::new(),
        })
    }

    pub(super) fn transcript(&self) -> Transcript {
        self.transcript.clone()
    }

    /// Prints the result of a run of the profile alone.
    pub(super) fn profile(&mut self, validation: &Validation) -> anyhow::Result<()> {
        self.validation(validation)?;
        self.finish(
            validation,
            &validation.verdict.to_string(),
            &validation.page(),
        )
    }

    /// Prints the result of the profile in a run in which the SPC cases follow.
    pub(super) fn before_cases(&mut self, validation: &Validation) -> anyhow::Result<()> {
        self.validation(validation)?;
        self.say("\nThe SPC cases follow. They demand much more than Windows does.\n\n")
    }

    pub(super) fn findings(&mut self, findings: &Findings) -> anyhow::Result<()> {
        let causes = findings.causes.iter();
        self.annotations.extend(causes.filter_map(of_cause));
        self.say(&format!("{findings}\n"))?;
        self.finish(findings, findings.report.verdict.label(), &findings.page())
    }

    fn validation(&mut self, validation: &Validation) -> anyhow::Result<()> {
        for test in &validation.tests {
            let failures = test.failures.iter().map(|it| of_failure(test, it));
            self.annotations.extend(failures);
        }
        for test in validation.host_tool.iter().flat_map(|it| &it.tests) {
            let warning = |it| Annotation {
                level: Level::Warning,
                ..of_failure(test, it)
            };
            self.annotations.extend(test.failures.iter().map(warning));
        }
        self.say(&format!("{validation}\n"))
    }

    fn say(&mut self, text: &str) -> anyhow::Result<()> {
        self.text.push_str(text);
        match self.format.printed() {
            Format::Text => Ok(output::print_text(text)?),
            Format::Json => Ok(()),
        }
    }

    fn finish(
        &self,
        document: &impl Serialize,
        verdict: &str,
        page: &dyn Display,
    ) -> anyhow::Result<()> {
        let json = serde_json::to_string_pretty(document)? + "\n";
        match self.format {
            VerdictFormat::Text => {}
            VerdictFormat::Json => output::print(&json)?,
            VerdictFormat::Github => {
                let title = format!("conformance of the storage: {verdict}");
                github::tell(&self.annotations, &title, &self.text)?;
            }
        }
        let Some(folder) = &self.folder else {
            return Ok(());
        };
        let page = page.to_string();
        Folder(folder).write(
            Origin::Evidence,
            [(JSON, &json), (PAGE, &page), (TEXT, &self.text)],
        )?;
        let written = self.transcript.finish();
        written.with_context(|| format!("cannot write the report to {}", folder.display()))
    }
}

const JSON: &str = "report.json";
const PAGE: &str = "report.html";
const TEXT: &str = "report.txt";
const LOG: &str = "commands.log";

/// Creates the command log. Also sets aside the results of an earlier run, so that they are not
/// mistaken for this run's if this run is killed.
fn create_log(folder: &Path) -> anyhow::Result<File> {
    let names = [JSON, PAGE, TEXT, LOG];
    Folder(folder).check(&names)?;
    crate::run::folder::clear(folder, &names)?;
    Folder(folder).append(LOG)
}

fn of_failure(test: &TestResult, LunFailure { lun, failure }: &LunFailure) -> Annotation {
    Annotation {
        level: if test.status == Status::Failed {
            Level::Error
        } else {
            Level::Warning
        },
        place: None,
        title: test.name.to_owned(),
        message: format!(
            "{lun}: {} (from {}) got {} instead of {}; {}",
            failure.command, failure.host, failure.actual, failure.expected, failure.rule
        ),
    }
}

fn of_cause(cause: &Cause) -> Option<Annotation> {
    let level = match cause.verdict {
        Verdict::Failed => Level::Error,
        Verdict::Inconclusive => Level::Warning,
        Verdict::Passed | Verdict::NotApplicable => return None,
    };
    Some(Annotation {
        level,
        place: None,
        title: cause.cases.first()?.clone(),
        message: cause.to_string(),
    })
}

/// Prints the output of `--dry-run`.
pub(super) fn plan(
    format: Option<VerdictFormat>,
    subjects: &[String],
    steps: &[Planned],
) -> anyhow::Result<Exit> {
    let line = |step: &Planned| format!("{}\n    {}\n", step.name, step.sends);
    output::print(&match VerdictFormat::or_usual(format).printed() {
        Format::Json => {
            output::json(json!({ "version": 1, "subjects": subjects, "steps": steps }))?
        }
        Format::Text => format!(
            "{}Dry run: nothing was sent to {}\n",
            steps.iter().map(line).collect::<String>(),
            subjects.join(", ")
        ),
    })?;
    Ok(Exit::Good)
}

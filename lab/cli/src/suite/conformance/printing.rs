//! Prints the progress and the results of a conformance run on clusters.

use std::fmt::{self, Display};
use std::io::{IsTerminal, stdout};
use std::sync::Arc;

use clap::ValueEnum;
use conformance::{Report, Row, RowListener, Summary, Table, Verdict};
use libtest_mimic::{Arguments, ColorSetting};
use serde::Serialize;

use super::exit;
use crate::terminal::exit::Exit;
use crate::terminal::format::{Format, VerdictFormat};
use crate::terminal::github::{self, Annotation, Level};
use crate::terminal::output;
use crate::terminal::progress::status_line;

/// The output format of a conformance run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Style {
    /// One page on health checks, quorum and failover timing; the default on a terminal
    Summary,
    /// A line for each run as from `cargo test`, then all details; the default in a pipe
    Libtest,
    /// The same as `libtest`
    Text,
    /// One JSON document on standard output
    Json,
    /// As `libtest`, with annotations and a step summary; the default in GitHub Actions
    Github,
}

impl Style {
    /// Returns the requested style, or else the default for this environment.
    pub(super) fn or_usual(asked: Option<Self>) -> Self {
        match (asked, VerdictFormat::or_usual(None)) {
            (Some(asked), _) => asked,
            (None, VerdictFormat::Github) => Self::Github,
            (None, _) if stdout().is_terminal() => Self::Summary,
            (None, _) => Self::Libtest,
        }
    }

    pub(crate) fn format(self) -> VerdictFormat {
        match self {
            Self::Summary | Self::Libtest | Self::Text => VerdictFormat::Text,
            Self::Json => VerdictFormat::Json,
            Self::Github => VerdictFormat::Github,
        }
    }
}

/// Wraps a callback so that it also shows the count of finished runs on a terminal.
pub(super) fn counting(heard: &RowListener, runs: usize) -> RowListener {
    let heard = Arc::clone(heard);
    let line = status_line();
    Arc::new(move |row| {
        heard(row);
        line.inc(1);
        line.set_message(format!("{} of {runs} runs", line.position()));
    })
}

/// Returns libtest's settings for the progress lines.
pub(super) fn progress() -> Arguments {
    let plain = !stdout().is_terminal() || std::env::var_os("NO_COLOR").is_some();
    let color = if plain {
        ColorSetting::Never
    } else {
        ColorSetting::Auto
    };
    Arguments {
        color: Some(color),
        ..Arguments::default()
    }
}

/// The reports of a run, in the form in which they are printed.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum Results {
    One(Box<Report>),
    Several(Table),
}

impl Results {
    pub(crate) fn of(reports: Vec<Report>) -> Self {
        match <[Report; 1]>::try_from(reports) {
            Ok([one]) => Self::One(Box::new(one)),
            Err(several) => Self::Several(Table::of(several)),
        }
    }

    pub(super) fn reports(&self) -> &[Report] {
        match self {
            Self::One(report) => std::slice::from_ref(report),
            Self::Several(table) => &table.reports,
        }
    }

    pub(crate) fn exit(&self) -> Exit {
        exit(match self {
            Self::One(report) => report.exit_code(),
            Self::Several(table) => table.exit_code(),
        })
    }

    pub(crate) fn verdict_mut(&mut self) -> &mut Verdict {
        match self {
            Self::One(report) => &mut report.verdict,
            Self::Several(table) => &mut table.verdict,
        }
    }

    pub(crate) fn print(&self, style: Style) -> anyhow::Result<Exit> {
        match self {
            Self::One(report) => return print(style, report),
            Self::Several(table) if style == Style::Json => output::print(&(table.json()? + "\n"))?,
            Self::Several(table) => output::print(&format!("{table}\n"))?,
        }
        let mut reports = self.reports().iter();
        reports.try_for_each(|it| annotate(style, it))?;
        Ok(self.exit())
    }
}

impl Display for Results {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::One(report) => report.fmt(f),
            Self::Several(table) => table.fmt(f),
        }
    }
}

fn print(style: Style, report: &Report) -> anyhow::Result<Exit> {
    match style.format().printed() {
        Format::Json => output::print(&format!("{}\n", report.json()?))?,
        Format::Text if style == Style::Summary => {
            output::print_text(&format!("{}\n", Summary(report)))?
        }
        Format::Text => output::print_text(&format!("{report}\n"))?,
    }
    annotate(style, report)?;
    Ok(exit(report.exit_code()))
}

/// Reports the cases that did not pass as GitHub Actions annotations.
fn annotate(style: Style, report: &Report) -> anyhow::Result<()> {
    if style != Style::Github {
        return Ok(());
    }
    let finding = |row: &Row| {
        let level = match row.verdict {
            _ if row.known_failure.is_some() => return None,
            Verdict::Failed => Level::Error,
            Verdict::Inconclusive => Level::Warning,
            Verdict::Passed | Verdict::NotApplicable => return None,
        };
        let mark = if row.flaky { " (flaky)" } else { "" };
        Some(Annotation {
            level,
            place: None,
            title: row.name() + mark,
            message: row.why.clone().unwrap_or_else(|| row.title.clone()),
        })
    };
    let mut findings: Vec<Annotation> = report.cases.iter().filter_map(finding).collect();
    for row in &report.cases {
        findings.extend(row.known_words().map(|(kind, reason)| Annotation {
            level: Level::Warning,
            place: None,
            title: format!("{kind}: {}", row.name()),
            message: reason.to_owned(),
        }));
        findings.extend(row.differences.iter().map(|message| Annotation {
            level: Level::Warning,
            place: None,
            title: format!("{} differs", row.case),
            message: message.clone(),
        }));
    }
    findings.extend(report.unchecked_line().map(|message| Annotation {
        level: Level::Warning,
        place: None,
        title: "invariants not checked".to_owned(),
        message,
    }));
    let title = format!("conformance of {}: {}", report.subject, report.verdict);
    github::tell(&findings, &title, &report.to_string())
}

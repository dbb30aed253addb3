//! Writes the report of an audit and the lab files of its findings.

use std::path::Path;

use audit::Report;

use crate::terminal::output::files::{self, Folder, Kind, Origin};

const JSON_FILE: &str = "audit.json";

/// Checks before a long audit that its report can be written, and takes away an earlier verdict.
pub(super) fn prepare(
    page: Option<&Path>,
    folder: Option<&Path>,
    origin: Origin,
) -> anyhow::Result<()> {
    page.map_or(Ok(()), |it| files::check(it, Kind::Page(origin)))?;
    if let Some(folder) = folder.map(Folder) {
        folder.check(&[JSON_FILE])?;
        folder.clear(&[JSON_FILE], |name| {
            name.starts_with("finding-") || name == "looksalive-audit.zip"
        })?;
    }
    page.map_or(Ok(()), |it| files::clear(it, Kind::Page(origin)))
}

pub(super) fn lab_name(finding: usize) -> String {
    format!("finding-{finding}.lab.yaml")
}

pub(super) fn write(
    page: Option<&Path>,
    folder: Option<&Path>,
    origin: Origin,
    report: &Report,
) -> anyhow::Result<()> {
    page.map_or(Ok(()), |it| {
        files::write(it, Kind::Page(origin), report.html())
    })?;
    let Some(folder) = folder else {
        return Ok(());
    };
    let json = serde_json::to_string_pretty(report)? + "\n";
    let labs = (1..)
        .zip(&report.findings)
        .filter(|(_, it)| !it.lab.is_empty())
        .map(|(number, it)| (lab_name(number), &it.lab));
    Folder(folder).write(
        origin,
        [(JSON_FILE.to_owned(), &json)].into_iter().chain(labs),
    )
}

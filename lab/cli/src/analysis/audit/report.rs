//! Writes the report of an audit and the lab files of its findings.

use std::path::Path;

use audit::Report;

use crate::terminal::output::files::{self, Folder, Kind};

const JSON_FILE: &str = "audit.json";

/// Checks before a long audit that its report can be written, and removes an earlier verdict.
pub(super) fn prepare(page: Option<&Path>, folder: Option<&Path>) -> anyhow::Result<()> {
    page.map_or(Ok(()), |it| files::check(it, Kind::Page))?;
    if let Some(folder) = folder.map(Folder) {
        folder.check(&[JSON_FILE])?;
        folder.clear(|name| name == JSON_FILE || name.starts_with("finding-"))?;
    }
    page.map_or(Ok(()), |it| files::remove(it, Kind::Page))
}

pub(super) fn lab_name(finding: usize) -> String {
    format!("finding-{finding}.lab.yaml")
}

pub(super) fn write(
    page: Option<&Path>,
    folder: Option<&Path>,
    report: &Report,
) -> anyhow::Result<()> {
    page.map_or(Ok(()), |it| files::write(it, Kind::Page, report.html()))?;
    let Some(folder) = folder else {
        return Ok(());
    };
    let json = serde_json::to_string_pretty(report)? + "\n";
    let labs = (1..)
        .zip(&report.findings)
        .filter(|(_, it)| !it.lab.is_empty())
        .map(|(number, it)| (lab_name(number), &it.lab));
    Folder(folder).write([(JSON_FILE.to_owned(), &json)].into_iter().chain(labs))
}

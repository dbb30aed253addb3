//! Writes the report of an audit and the lab files of its findings.

use std::fs::{self, OpenOptions};
use std::path::Path;

use anyhow::Context;
use audit::Report;

/// Checks that the output paths are writable, before work that may take long.
pub(crate) fn prepare(page: Option<&Path>, folder: Option<&Path>) -> anyhow::Result<()> {
    if let Some(path) = page {
        let opened = OpenOptions::new().append(true).create(true).open(path);
        opened.with_context(|| format!("cannot write {}", path.display()))?;
    }
    let create = |it: &Path| {
        fs::create_dir_all(it).with_context(|| format!("cannot write to {}", it.display()))
    };
    folder.map_or(Ok(()), create)
}

pub(super) fn lab_name(finding: usize) -> String {
    format!("finding-{finding}.lab.yaml")
}

pub(super) fn report(folder: &Path, report: &Report) -> anyhow::Result<()> {
    fs::write(
        folder.join("audit.json"),
        serde_json::to_string_pretty(report)? + "\n",
    )?;
    for (number, finding) in (1..).zip(&report.findings) {
        fs::write(folder.join(lab_name(number)), &finding.lab)?;
    }
    // Remove the lab files of an earlier audit, which could be mistaken for findings of this one.
    let mut earlier = (report.findings.len() + 1..)
        .map(|it| folder.join(lab_name(it)))
        .take_while(|it| it.is_file());
    Ok(earlier.try_for_each(fs::remove_file)?)
}

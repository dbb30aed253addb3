//! The files of an audit: its report, its page, and the replays that the page links to.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};

use anyhow::Context;
use audit::{Audit, FailureKind, Progress, Report};

use crate::run;

/// Most roles of a cluster whose replays are pages; a snapshot of more shows nothing.
const ROLES_RECORDED_MAX: usize = 60;
/// Most replays beside a page: those of findings, then of single failures, then of pairs.
const REPLAYS_MAX: usize = 200;

/// Fails early if there is no room: an audit may take long.
pub(super) fn prepare(page: Option<&Path>, folder: Option<&Path>) -> anyhow::Result<()> {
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
    // Those of an earlier audit would pass for findings of this one.
    let mut earlier = (report.findings.len() + 1..)
        .map(|it| folder.join(lab_name(it)))
        .take_while(|it| it.is_file());
    Ok(earlier.try_for_each(fs::remove_file)?)
}

pub(super) fn html(path: &Path, audit: &Audit, progress: Progress<'_>) -> anyhow::Result<()> {
    let name = format!(
        "{}-replays",
        path.file_stem().unwrap_or_default().to_string_lossy()
    );
    let (folder, report) = (path.with_file_name(&name), &audit.report);
    let mut replayed: Vec<usize> = (0..report.failures.len()).collect();
    let rank = |at: &usize| {
        (
            report.findings.iter().all(|it| it.failures[0] != *at),
            report.failures[*at].kind == FailureKind::Pair,
            !report.failures[*at].does_harm(),
        )
    };
    replayed.sort_by_key(rank);
    replayed.truncate(REPLAYS_MAX);
    fs::create_dir_all(&folder)?;
    let is_recorded = report.roles.len() <= ROLES_RECORDED_MAX;
    let write = |at: &usize| {
        write_replay(
            audit,
            *at,
            &folder.join(format!("failure-{}", at + 1)),
            is_recorded,
        )
    };
    audit::in_parallel(&replayed, ("writing replays", progress), write)?;
    let ending = if is_recorded { "html" } else { "lab.yaml" };
    let link = |at: usize| {
        replayed
            .contains(&at)
            .then(|| format!("{}/failure-{}.{ending}", encoded(&name), at + 1))
    };
    Ok(fs::write(path, report.html(&link))?)
}

fn write_replay(
    audit: &Audit,
    failure: usize,
    stem: &Path,
    is_recorded: bool,
) -> anyhow::Result<()> {
    let (text, path): (String, PathBuf) = (audit.replay(failure)?, stem.with_extension("lab.yaml"));
    fs::write(path, &text)?;
    if is_recorded {
        let lab = file::check("the replay", text.as_bytes())
            .lab
            .context("a replay is no lab")?;
        fs::write(stem.with_extension("html"), run::recorded_page(lab)?)?;
    }
    Ok(())
}

/// A name as one segment of a URL.
fn encoded(name: &str) -> String {
    let byte = |it: u8| {
        if it.is_ascii_alphanumeric() || it == b'-' {
            char::from(it).to_string()
        } else {
            format!("%{it:02X}")
        }
    };
    name.bytes().map(byte).collect()
}

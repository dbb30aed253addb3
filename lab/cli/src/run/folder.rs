//! Writes the folder of `--report`: the standard files, and those that the lab file asks for.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::Path;

use anyhow::{Context, bail};
use file::model::{Keep, Lab, ReportFormat};
use play::cluster_log::windows_file;
use play::report::{RunLog, RunReport, Verdict};
use serde::Serialize;

use super::{json, junit, libtest, tap};

const JSON_FILE: &str = "report.json";
const JUNIT_FILE: &str = "junit.xml";
const EVENTS_FILE: &str = "events.ndjson";
const TAP_FILE: &str = "report.tap";
const LIBTEST_FILE: &str = "libtest.json";
const PAGE_FILE: &str = "report.html";
const CAPTURE_FILE: &str = "capture.pcapng";
pub(super) const CRASH_STATE: &str = "crash-state";
const BUNDLE_FILE: &str = "bundle.tar";

/// The lab file's report settings, and the artefacts to write that are not part of `RunReport`.
pub(super) struct Wanted {
    pub(super) report: file::model::Report,
    /// Whether to write cluster logs as Get-ClusterLog does, regardless of the verdict.
    pub(super) windows_logs: bool,
    /// The run as a web page, if one is wanted.
    pub(super) page: Option<String>,
    /// The frames of the virtual NICs, if they were recorded.
    pub(super) capture: Option<Vec<u8>>,
    /// The lab file's name inside `bundle.tar`, and its text.
    pub(super) lab: (String, String),
}

impl Wanted {
    pub(super) fn of(lab: &Lab, windows_logs: bool) -> Self {
        Self {
            report: lab.report.clone(),
            windows_logs,
            page: None,
            capture: None,
            lab: (format!("{}.lab.yaml", lab.name), lab.text.clone()),
        }
    }
}

/// Checks before the run that the report can be written, and removes the verdicts of an earlier
/// run, which after an interruption would be taken for this one's. Other contents are kept.
pub(super) fn prepare(folder: &Path) -> anyhow::Result<()> {
    if folder.exists() && !folder.is_dir() {
        bail!("it is not a folder");
    }
    fs::create_dir_all(folder)?;
    for name in [
        JSON_FILE,
        JUNIT_FILE,
        EVENTS_FILE,
        PAGE_FILE,
        TAP_FILE,
        LIBTEST_FILE,
    ] {
        clear(&folder.join(name)).with_context(|| name)?;
    }
    Ok(())
}

/// Checks that a file can be written, and removes it. A link or a device stays.
pub(super) fn clear(path: &Path) -> io::Result<()> {
    let file = OpenOptions::new().append(true).create(true).open(path)?;
    match path.symlink_metadata()?.is_file() {
        // One that is a mount point, or in a read-only folder, can only be emptied.
        true => fs::remove_file(path).or_else(|_| file.set_len(0)),
        false => Ok(()),
    }
}

/// Writes all files of a report.
pub(super) fn write(folder: &Path, report: &RunReport, wanted: &Wanted) -> anyhow::Result<()> {
    let mut files = vec![
        (JSON_FILE.to_owned(), json(report)?),
        (JUNIT_FILE.to_owned(), junit::document(report)?),
    ];
    let keeps = |keep: Keep| match keep {
        Keep::Always => true,
        Keep::OnFailure => report.verdict != Verdict::Passed,
        Keep::Never => false,
    };
    if keeps(wanted.report.keep_trace) {
        files.push((EVENTS_FILE.to_owned(), lines(&report.log.events())?));
        files.extend(histories(report)?);
    }
    if keeps(wanted.report.keep_logs) {
        let logs = report.log.cluster_logs().into_iter();
        files.extend(logs.map(|(node, log)| (format!("cluster-{node}.log"), log)));
    }
    if wanted.report.keep_database.is_some_and(keeps) {
        let databases = report.databases.iter();
        files.extend(databases.map(|(node, it)| (format!("cluster-{node}.reg"), it.clone())));
    }
    let formats = || wanted.report.formats.iter();
    files.extend(formats().filter_map(|it| formatted(*it, report, wanted.page.as_ref())));
    let texts = files
        .iter()
        .map(|(name, it)| (name.as_str(), it.as_bytes()));
    let capture = wanted.capture.as_deref();
    let capture = capture.filter(|_| keeps(wanted.report.keep_capture));
    let logs = wanted.windows_logs.then(|| windows_files(&report.log));
    let mut logs = logs.unwrap_or_default();
    let printed = report
        .program_logs
        .iter()
        .filter(|_| keeps(wanted.report.keep_logs));
    logs.extend(printed.map(|(machine, it)| (format!("output-{machine}.log"), it.clone())));
    let texts = texts.chain(logs.iter().map(|(name, it)| (name.as_str(), it.as_slice())));
    let mut files: Vec<_> = texts.chain(capture.map(|it| (CAPTURE_FILE, it))).collect();
    for (name, bytes) in &files {
        fs::write(folder.join(name), bytes)?;
    }
    if let Some(state) = report.crash_state.as_ref().filter(|it| it.images.is_some()) {
        state.save(&folder.join(CRASH_STATE))?;
    }
    if formats().any(|it| *it == ReportFormat::Bundle) {
        files.push((&wanted.lab.0, wanted.lab.1.as_bytes()));
        bundle(&folder.join(BUNDLE_FILE), &files)?;
    }
    Ok(())
}

fn windows_files(log: &RunLog) -> Vec<(String, Vec<u8>)> {
    let logs = log.cluster_log_files().into_iter();
    logs.map(|(node, text)| windows_file(&node, &text))
        .collect()
}

/// Returns a line of JSON for each item.
fn lines(items: &[impl Serialize]) -> serde_json::Result<String> {
    items
        .iter()
        .map(|it| Ok(serde_json::to_string(it)? + "\n"))
        .collect()
}

/// Returns a file with the writes and reads of each `command` workload.
fn histories(report: &RunReport) -> serde_json::Result<Vec<(String, String)>> {
    let all = report.workloads.iter();
    let all = all.filter_map(|it| Some((&it.name, &it.writes.as_ref()?.calls)));
    all.filter(|(_, calls)| !calls.is_empty())
        .map(|(name, calls)| Ok((format!("history-{name}.ndjson"), lines(calls)?)))
        .collect()
}

/// Returns the name and contents of the extra file for a format, if it has one.
fn formatted(
    format: ReportFormat,
    report: &RunReport,
    page: Option<&String>,
) -> Option<(String, String)> {
    let (name, text) = match format {
        // JUnit is always written, and the bundle is built from the other files.
        ReportFormat::Junit | ReportFormat::Bundle => return None,
        ReportFormat::Tap => (TAP_FILE, tap::document(report)),
        ReportFormat::LibtestJson => (LIBTEST_FILE, libtest::document(report)),
        ReportFormat::Html => (PAGE_FILE, page?.clone()),
    };
    Some((name.to_owned(), text))
}

/// Writes a tar archive without owners or timestamps, so that it is reproducible.
fn bundle(path: &Path, files: &[(&str, &[u8])]) -> io::Result<()> {
    let mut archive = tar::Builder::new(File::create(path)?);
    for (name, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, name, *bytes)?;
    }
    archive.into_inner()?.sync_all()
}

//! Writes the folder of `--report`: the standard files, and those that the lab file asks for.

use std::fs;
use std::io;
use std::path::Path;

use anyhow::Context;
use lab_backend::crash::Images;
use lab_file::model::{Keep, Lab, ReportFormat};
use lab_report::cluster_log::windows_file;
use lab_report::report::crash::CrashState;
use lab_report::report::{RunLog, RunReport, Verdict};
use serde::Serialize;

use super::{json, junit, libtest, tap};
use crate::terminal::output::files::{Folder, Origin};

const JSON_FILE: &str = "report.json";
const JUNIT_FILE: &str = "junit.xml";
const EVENTS_FILE: &str = "events.ndjson";
const TAP_FILE: &str = "report.tap";
const LIBTEST_FILE: &str = "libtest.json";
const PAGE_FILE: &str = "report.html";
const CAPTURE_FILE: &str = "capture.pcapng";
pub(super) const CRASH_STATE: &str = "crash-state";
const BUNDLE_FILE: &str = "bundle.tar";
/// The files that only the reports on real clusters and arrays have.
const OF_REAL_SUBJECTS: [&str; 6] = [
    "looksalive-run.zip",
    "looksalive-conformance.zip",
    "transcript.ndjson",
    "logs",
    "report.txt",
    "commands.log",
];

/// The lab file's report settings, and the artefacts to write that are not part of `RunReport`.
pub(super) struct Wanted {
    pub(super) report: lab_file::model::Report,
    /// Whether to write cluster logs as Get-ClusterLog does, regardless of the verdict.
    pub(super) windows_logs: bool,
    /// The run as a web page, if one is wanted.
    pub(super) page: Option<String>,
    /// The frames of the virtual NICs, if they were recorded.
    pub(super) capture: Option<Vec<u8>>,
    /// The lab file's name inside `bundle.tar`, and its text without secrets.
    pub(super) lab: (String, String),
}

impl Wanted {
    pub(super) fn of(lab: &Lab, windows_logs: bool) -> Self {
        Self {
            report: lab.report.clone(),
            windows_logs,
            page: None,
            capture: None,
            lab: (
                format!("{}.lab.yaml", lab.name),
                lab_file::secrets::redacted(&lab.text).text,
            ),
        }
    }
}

/// What a lab of `up` has recorded. It has no verdict, and so only a part of a report.
#[cfg(feature = "suite")]
#[derive(Default)]
pub(crate) struct Logs {
    /// The source of the timeline and the cluster logs.
    pub(crate) run: Option<RunLog>,
    /// The name and the log of each machine.
    pub(crate) machines: Vec<(String, Vec<u8>)>,
    pub(crate) capture: Option<Vec<u8>>,
}

#[cfg(feature = "suite")]
impl Logs {
    pub(crate) fn is_empty(&self) -> bool {
        self.run.is_none() && self.machines.is_empty()
    }

    /// Writes the files, except those that the lab file never wants.
    pub(crate) fn write(
        self,
        folder: &Path,
        settings: &lab_file::model::Report,
    ) -> anyhow::Result<()> {
        let mut files = Vec::new();
        if settings.keep_logs != Keep::Never {
            let machines = self.machines.into_iter();
            files.extend(machines.map(|(machine, log)| (output_file(&machine), log)));
            let logs = self.run.iter().flat_map(cluster_logs);
            files.extend(logs.map(|(name, log)| (name, log.into_bytes())));
        }
        if let Some(run) = self.run.filter(|_| settings.keep_trace != Keep::Never) {
            files.push((EVENTS_FILE.to_owned(), lines(&run.events())?.into_bytes()));
        }
        let capture = self
            .capture
            .filter(|_| settings.keep_capture != Keep::Never);
        files.extend(capture.map(|it| (CAPTURE_FILE.to_owned(), it)));
        Folder(folder).write(Origin::Lab, files)
    }
}

/// Returns the files that the report of a lab is sure to have.
pub(super) fn names(lab: &Lab, windows_logs: bool) -> Vec<String> {
    let traced = (lab.report.keep_trace != Keep::Never).then_some(EVENTS_FILE);
    let formats = lab.report.formats.iter().map(|it| file_of(*it));
    let names = [JSON_FILE, JUNIT_FILE]
        .into_iter()
        .chain(traced)
        .chain(formats);
    let nodes = lab.cluster.members.iter().filter(|_| windows_logs);
    let logs = nodes.map(|it| windows_file(it, "").0);
    Vec::from_iter(names.map(str::to_owned).chain(logs))
}

/// Makes room for the `needed` files of a verdict, and takes away the rest of an earlier one on any
/// subject. A crash state stays, because a repaired server is tested on it.
pub(crate) fn clear(folder: &Path, needed: &[impl AsRef<str>]) -> anyhow::Result<()> {
    let fixed = [
        JSON_FILE,
        JUNIT_FILE,
        EVENTS_FILE,
        TAP_FILE,
        LIBTEST_FILE,
        PAGE_FILE,
        CAPTURE_FILE,
        BUNDLE_FILE,
    ];
    let starts = ["cluster-", "history-", "output-"];
    Folder(folder).clear(needed, |name| {
        fixed.contains(&name)
            || OF_REAL_SUBJECTS.contains(&name)
            || starts.iter().any(|it| name.starts_with(it))
            || name.ends_with("_cluster.log")
    })
}

/// Takes away a report, and its folder unless that has other files.
pub(super) fn remove(folder: &Path) -> anyhow::Result<()> {
    clear(folder, &[JSON_FILE])?;
    let _not_empty = fs::remove_dir(folder);
    Ok(())
}

/// Saves a crash state as evidence, because a real server does not write the same bytes again.
fn save_crash_state(report: &Path, state: &CrashState, images: &Images) -> anyhow::Result<()> {
    let folder = Folder(report).subfolder(CRASH_STATE)?;
    let description = [(CrashState::FILE, serde_json::to_vec_pretty(state)?)];
    Folder(&folder).write(Origin::Evidence, description)?;
    images.0(&folder)
        .with_context(|| format!("cannot save the crash state in {}", folder.display()))
}

/// Writes all files of a report.
pub(super) fn write(
    folder: &Path,
    origin: Origin,
    report: &RunReport,
    wanted: &Wanted,
) -> anyhow::Result<()> {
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
        files.extend(cluster_logs(&report.log));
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
    logs.extend(printed.map(|(machine, it)| (output_file(machine), it.clone())));
    let texts = texts.chain(logs.iter().map(|(name, it)| (name.as_str(), it.as_slice())));
    let mut files: Vec<_> = texts.chain(capture.map(|it| (CAPTURE_FILE, it))).collect();
    let bundled = formats().any(|it| *it == ReportFormat::Bundle).then(|| {
        let lab = (wanted.lab.0.as_str(), wanted.lab.1.as_bytes());
        bundle(files.iter().copied().chain([lab]))
    });
    let bundled = bundled.transpose()?;
    files.extend(bundled.as_deref().map(|it| (BUNDLE_FILE, it)));
    Folder(folder).write(origin, files)?;
    match report.crash_state.as_ref().map(|it| (it, &it.images)) {
        Some((state, Some(images))) => save_crash_state(folder, state, images),
        _ => Ok(()),
    }
}

fn output_file(machine: &str) -> String {
    format!("output-{machine}.log")
}

fn cluster_logs(log: &RunLog) -> impl Iterator<Item = (String, String)> {
    let logs = log.cluster_logs().into_iter();
    logs.map(|(node, log)| (format!("cluster-{node}.log"), log))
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
    let text = match format {
        // JUnit is always written, and the bundle is built from the other files.
        ReportFormat::Junit | ReportFormat::Bundle => return None,
        ReportFormat::Tap => tap::document(report),
        ReportFormat::LibtestJson => libtest::document(report),
        ReportFormat::Html => page?.clone(),
    };
    Some((file_of(format).to_owned(), text))
}

fn file_of(format: ReportFormat) -> &'static str {
    match format {
        ReportFormat::Junit => JUNIT_FILE,
        ReportFormat::Bundle => BUNDLE_FILE,
        ReportFormat::Tap => TAP_FILE,
        ReportFormat::LibtestJson => LIBTEST_FILE,
        ReportFormat::Html => PAGE_FILE,
    }
}

/// Returns a tar archive without owners or timestamps, so that it is reproducible.
fn bundle<'f>(files: impl Iterator<Item = (&'f str, &'f [u8])>) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, name, bytes)?;
    }
    archive.into_inner()
}

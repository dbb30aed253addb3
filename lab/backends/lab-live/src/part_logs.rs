//! Limits the size of the log files of a lab's nodes, iSCSI targets and helper processes.
//!
//! These processes and their children write to their logs directly, so they cannot be throttled.
//! When a log exceeds the limit, its tail is copied to `NAME.log.1`, and the log is truncated.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use lab_backend::ProgramFailure;
use lab_backend::millis::Millis;

use crate::LabError;

/// The size above which a log is rotated.
const LOG_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// The interval at which the sizes of logs are checked.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// The interval at which a followed log is read.
const FOLLOW_EVERY: Duration = Duration::from_millis(200);
/// The number of lines of a log that a message quotes.
const TAIL_LINES: usize = 10;

/// A guard that rotates the logs in a folder until the guard is dropped.
#[derive(Debug)]
pub(crate) struct Cutter {
    _until_dropped: Sender<()>,
}

impl Cutter {
    /// Starts the rotation in a thread of its own.
    pub(crate) fn start(folder: PathBuf) -> Self {
        let (sender, dropped) = mpsc::channel();
        thread::spawn(move || {
            while dropped.recv_timeout(LOOK_EVERY) == Err(RecvTimeoutError::Timeout) {
                // Ignore errors, such as a full disk; the next round tries again.
                let _not_now = cut_all(&folder, LOG_BYTES_MAX);
            }
        });
        Self {
            _until_dropped: sender,
        }
    }
}

/// Returns the path of a log's rotated part.
fn older(log: &Path) -> PathBuf {
    log.with_extension("log.1")
}

fn cut_all(folder: &Path, most: u64) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let is_log = path.extension().is_some_and(|it| it == "log");
        if is_log && fs::metadata(&path)?.len() > most {
            cut(&path, most)?;
        }
    }
    Ok(())
}

/// Copies the tail of a log to `NAME.log.1`, and truncates the log. Writers append, so they
/// continue at the log's beginning; what they write between the two steps is lost.
fn cut(log: &Path, most: u64) -> io::Result<()> {
    let mut file = File::options().read(true).write(true).open(log)?;
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(most / 2)))?;
    let mut kept = File::create(older(log))?;
    let moved = io::copy(&mut (&file).take(most / 2), &mut kept);
    file.set_len(0)?;
    moved.map(drop)
}

/// Appends a line with the lab's time to a log.
pub(crate) fn append_at(log: &Path, at: Millis, text: &str) {
    append(log, &format!("{:>12.3}  {text}", at.0));
}

/// Appends a line to a log. Errors are ignored, because they must not stop the lab.
pub(crate) fn append(log: &Path, line: &str) {
    if let Ok(mut file) = open(log) {
        let _unwritten = file.write_all(format!("{line}\n").as_bytes());
    }
}

/// Opens a log for appending, and creates it if necessary.
pub(crate) fn open(log: &Path) -> Result<File, LabError> {
    let file = File::options().append(true).create(true).open(log);
    file.map_err(LabError::path("write to", log))
}

/// Streams a log to `to`, its rotated part first.
///
/// # Errors
/// When there is no such log, or it cannot be read or written.
pub fn copy_log(log: &Path, to: &mut impl Write) -> io::Result<()> {
    let mut newest = File::open(log)?;
    if let Ok(mut before) = File::open(older(log)) {
        io::copy(&mut before, to)?;
    }
    io::copy(&mut newest, to)?;
    to.flush()
}

/// Streams what a log has from byte `from` on, and what is added to it, until the log is deleted.
///
/// # Errors
///
/// The log cannot be read, or `to` cannot be written.
pub fn follow_log(log: &Path, mut from: u64, to: &mut impl Write) -> io::Result<()> {
    if from == 0
        && let Ok(mut before) = File::open(older(log))
    {
        io::copy(&mut before, to)?;
    }
    let mut file = File::options()
        .read(true)
        .append(true)
        .create(true)
        .open(log)?;
    loop {
        let metadata = file.metadata()?;
        // A log that has shrunk was rotated.
        from = file.seek(SeekFrom::Start(if metadata.len() < from {
            0
        } else {
            from
        }))?;
        from += io::copy(&mut file, to)?;
        to.flush()?;
        if metadata.nlink() == 0 {
            return Ok(());
        }
        thread::sleep(FOLLOW_EVERY);
    }
}

/// Returns the last different lines that programs have printed to a log. A health check repeats its
/// lines, which must not displace those of the server.
pub(crate) fn output_tail(log: &Path) -> Vec<String> {
    let mut bytes = Vec::new();
    let mut seen = BTreeSet::new();
    let _absent = copy_log(log, &mut bytes);
    let text = String::from_utf8_lossy(&bytes);
    let mut lines = text
        .lines()
        .rev()
        .filter(|it| !is_event(it) && seen.insert(it.replace(char::is_numeric, "")));
    let mut last = Vec::from_iter(lines.by_ref().take(TAIL_LINES));
    // A stack trace must not displace its reason either.
    last.extend(lines.take(TAIL_LINES * 5).find(|it| {
        ["panic:", "fatal", "exception"]
            .iter()
            .any(|word| it.to_lowercase().contains(word))
    }));
    ProgramFailure::lines_of(&Vec::from_iter(last.into_iter().rev()).join("\n"))
}

/// Returns whether a line is the lab's own, which begins with a right-aligned time.
fn is_event(line: &str) -> bool {
    let time = line.split_at_checked(12).map(|(time, _)| time.trim_start());
    time.is_some_and(|it| it.parse::<f64>().is_ok())
}

/// Returns the last non-blank line after byte `from` of a log, from its last few kilobytes.
pub(crate) fn last_line(log: &Path, from: u64) -> Option<String> {
    const TAIL: u64 = 16 * 1024;
    let mut file = File::open(log).ok()?;
    let length = file.metadata().ok()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(TAIL).max(from)))
        .ok()?;
    let mut bytes = Vec::new();
    file.take(TAIL).read_to_end(&mut bytes).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let last = text.lines().rfind(|line| !line.trim().is_empty());
    last.map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_beyond_its_bound_keeps_its_end_and_its_writers() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("n1.log");
        let mut writer = File::options()
            .create(true)
            .append(true)
            .open(&log)
            .unwrap();
        let mut written = Vec::new();
        for round in 0..100_u8 {
            writer.write_all(&[round, 0xff, b'\n']).unwrap();
            written.extend([round, 0xff, b'\n']);
            cut_all(folder.path(), 60).unwrap();
            let length = |path: &Path| fs::metadata(path).map_or(0, |it| it.len());
            assert!(length(&log) <= 60 && length(&older(&log)) <= 60);
        }
        let mut shown = Vec::new();
        copy_log(&log, &mut shown).unwrap();
        assert!(shown.len() >= 30 && written.ends_with(&shown), "{shown:?}");
    }

    #[test]
    fn the_last_line_is_found_behind_whatever_is_no_text() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("san.log");
        fs::write(&log, b"\xff\xfe\nwhy\n\n").unwrap();
        assert_eq!(last_line(&log, 0).as_deref(), Some("why"));
        assert_eq!(last_line(&log, 7), None);
        assert_eq!(last_line(&folder.path().join("none.log"), 0), None);
    }
}

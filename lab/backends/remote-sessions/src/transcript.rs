//! The transcript: every request to a node and every reply, one JSON object a line.
//!
//! Each line is written at once, so the file is complete however the process ends. Callers remove
//! secrets first.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Write};

use std::time::{SystemTime, UNIX_EPOCH};

use parking_lot::Mutex;
use serde::Serialize;

/// The transcript file. It is global, because the rollback after a signal also writes to it.
static TRANSCRIPT: Mutex<Option<(File, Filter)>> = Mutex::new(None);

/// Hides the secrets in a text that only the caller of [`start`] knows.
pub type Filter = fn(&str) -> Cow<'_, str>;

#[derive(Serialize)]
struct Line<'a> {
    /// Milliseconds since 1970 on this machine.
    at_ms: u128,
    #[serde(skip_serializing_if = "str::is_empty")]
    node: &'a str,
    kind: &'a str,
    text: &'a str,
}

/// From now on, appends all traffic with real clusters to this file.
pub fn start(file: File, filter: Filter) {
    *TRANSCRIPT.lock() = Some((file, filter));
    write("", "start", &format!("looksalive {}", version::full()));
}

/// Ends the transcript, and returns its file.
pub fn finish() -> Option<File> {
    TRANSCRIPT.lock().take().map(|(file, _)| file)
}

/// Appends a line about a node to the transcript. With an empty `node`, the line is about the run.
pub fn write(node: &str, kind: &str, text: &str) {
    let mut transcript = TRANSCRIPT.lock();
    let Some((file, filter)) = transcript.as_mut() else {
        return;
    };
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let line = Line {
        at_ms: since.unwrap_or_default().as_millis(),
        node,
        kind,
        text: &filter(text),
    };
    let line = serde_json::to_string(&line).unwrap_or_default() + "\n";
    // A full disk must not prevent a rollback.
    if let Err(why) = file.write_all(line.as_bytes()) {
        let _no_terminal = writeln!(io::stderr(), "the transcript ends here: {why}");
        *transcript = None;
    }
}

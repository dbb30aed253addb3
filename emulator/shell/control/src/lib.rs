//! A control socket for sending commands, mainly faults, to a running service. Each request and
//! each response is one line of JSON, and the service defines the keys. Start reading at
//! [`Control`].

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// A parsed command: keys, each with its values.
pub type Fields = BTreeMap<String, Vec<String>>;

/// Returns the value of a key, if it has exactly one.
#[must_use]
pub fn one<'a>(fields: &'a Fields, key: &str) -> Option<&'a str> {
    match fields.get(key).map(Vec::as_slice) {
        Some([field_value]) => Some(field_value),
        _ => None,
    }
}

/// Parses a duration such as `900ms`, `30s` or `5m`. Returns `None` above ten minutes, since a
/// longer delay amounts to an outage.
#[must_use]
pub fn duration(text: &str) -> Option<Duration> {
    base::quantity::duration(text)
        .ok()
        .filter(|span| *span <= DURATION_MAX)
}

/// The longest duration that a command may specify.
const DURATION_MAX: Duration = Duration::from_secs(600);

/// The maximum size of a request.
const REQUEST_BYTES_MAX: u64 = 64 << 10;

/// The delay after a failed `accept`.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Returns the connection from an `accept`, or `None` after a pause if it failed. The pause lets
/// other threads close file descriptors when they have run out. Use it as
/// `listener.incoming().filter_map(control::accepted)`, so that an error does not end the listener.
pub fn accepted<C>(connection: io::Result<C>) -> Option<C> {
    if connection.is_err() {
        thread::sleep(ACCEPT_PAUSE);
    }
    connection.ok()
}

/// The control socket; its file is removed when dropped.
#[derive(Debug)]
pub struct Control {
    path: PathBuf,
}

impl Control {
    /// Listens at `path`, which must be free or hold a stale socket. Each command is passed to
    /// `perform`, whose error is sent to the client.
    ///
    /// # Errors
    /// The socket cannot be made.
    pub fn listen(
        path: &Path,
        perform: impl Fn(&Fields) -> Result<(), String> + Send + Sync + 'static,
    ) -> io::Result<Self> {
        Self::listen_and_reply(path, move |fields| perform(fields).map(|()| Fields::new()))
    }

    /// Listens like [`Self::listen`], and sends the fields that `perform` returns as `reply`.
    ///
    /// # Errors
    /// The socket cannot be made.
    pub fn listen_and_reply(
        path: &Path,
        perform: impl Fn(&Fields) -> Result<Fields, String> + Send + Sync + 'static,
    ) -> io::Result<Self> {
        if UnixStream::connect(path).is_err() && is_socket(path) {
            fs::remove_file(path)?;
        }
        let listener = UnixListener::bind(path)?;
        let perform = Arc::new(perform);
        // The thread runs until the process exits; only the socket file needs cleaning up.
        thread::spawn(move || {
            for stream in listener.incoming().filter_map(accepted) {
                let perform = Arc::clone(&perform);
                let served = move || serve(stream, &*perform);
                // If no thread can be spawned, the connection closes and the client retries.
                let _started = thread::Builder::new().spawn(served);
            }
        });
        Ok(Self {
            path: path.to_owned(),
        })
    }
}

fn is_socket(path: &Path) -> bool {
    use std::os::unix::fs::FileTypeExt;
    fs::metadata(path).is_ok_and(|it| it.file_type().is_socket())
}

impl Drop for Control {
    fn drop(&mut self) {
        let _removed = fs::remove_file(&self.path);
    }
}

fn serve(stream: UnixStream, perform: impl Fn(&Fields) -> Result<Fields, String>) {
    let Ok(mut answers) = stream.try_clone() else {
        return;
    };
    let mut lines = BufReader::new(stream.take(REQUEST_BYTES_MAX));
    let mut line = String::new();
    while lines.read_line(&mut line).is_ok_and(|count| count > 0) {
        let fields = serde_json::from_str::<Fields>(&line)
            .map_err(|error| format!("not a JSON object of string lists: {error}"));
        let outcome = fields.and_then(|fields| {
            // Log only the key `do`, because other keys may hold passwords.
            let _request = tracing::info_span!("request", action = one(&fields, "do")).entered();
            let outcome = perform(&fields);
            tracing::debug!(refused = outcome.is_err(), "answered");
            outcome
        });
        let answer = match outcome {
            Ok(reply) if reply.is_empty() => serde_json::json!({ "ok": true }),
            Ok(reply) => serde_json::json!({ "ok": true, "reply": reply }),
            Err(error) => serde_json::json!({ "ok": false, "error": error }),
        };
        if writeln!(answers, "{answer}").is_err() {
            return;
        }
        line.clear();
        lines.get_mut().set_limit(REQUEST_BYTES_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_outlives_an_accept_that_fails() {
        let failed = || Err(io::Error::other("too many open files"));
        let tried = [Ok(1), failed(), failed(), Ok(2)];
        assert!(tried.into_iter().filter_map(accepted).eq([1, 2]));
    }

    #[test]
    fn durations_have_units_and_an_end() {
        let millis = |text| duration(text).map(|it| it.as_millis());
        assert_eq!(
            ["900ms", "2s", "5m"].map(millis),
            [900, 2_000, 300_000].map(Some)
        );
        assert_eq!(["2", "s", "2h", "9999s"].map(millis), [None; 4]);
    }

    #[test]
    fn every_line_is_answered_and_the_file_goes_with_the_socket() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("control");
        let known = |fields: &Fields| {
            let known = fields.contains_key("lun");
            known.then_some(()).ok_or_else(|| "unknown".to_owned())
        };
        let control = Control::listen(&path, known).unwrap();
        let mut stream = UnixStream::connect(&path).unwrap();
        stream
            .write_all(b"{\"lun\":[\"0\"]}\n{\"x\":[]}\nnonsense\n")
            .unwrap();
        let mut answers = BufReader::new(stream).lines().map(Result::unwrap);
        assert_eq!(answers.next().unwrap(), r#"{"ok":true}"#);
        assert_eq!(answers.next().unwrap(), r#"{"error":"unknown","ok":false}"#);
        assert!(answers.next().unwrap().contains("not a JSON object"));
        drop(control);
        assert!(!path.exists());
    }
}

//! The log of commands and replies that `--report` keeps.
//!
//! Logins are not logged, and neither are the contents of blocks, so it holds no secrets.

use std::fmt;
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;

use crate::answer;
use crate::command::describe;
use crate::port::Answer;

/// Operation codes whose data describes the LUN and is never its contents: INQUIRY, READ CAPACITY
/// (10 and 16), PERSISTENT RESERVE IN and OUT.
const WITH_DATA: [u8; 5] = [0x12, 0x25, 0x9e, 0x5e, 0x5f];
/// The maximum number of data bytes that are logged per command.
const DATA_MAX: usize = 512;

/// A log of commands and replies, one line for each. The default logs nothing.
#[derive(Clone, Default)]
pub struct Transcript(Option<Arc<Mutex<Log>>>);

struct Log {
    start: Instant,
    sink: Box<dyn Write + Send>,
    error: Option<io::Error>,
}

impl fmt::Debug for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Transcript")
    }
}

impl Transcript {
    /// Logs to `sink`, one write for each line.
    pub fn to(sink: impl Write + Send + 'static) -> Self {
        Self(Some(Arc::new(Mutex::new(Log {
            start: Instant::now(),
            sink: Box::new(sink),
            error: None,
        }))))
    }

    /// Checks that every line was written. A failed write never stops a run.
    ///
    /// # Errors
    /// The first error of the sink.
    pub fn finish(&self) -> io::Result<()> {
        let error = self.0.as_ref().and_then(|log| log.lock().error.take());
        error.map_or(Ok(()), Err)
    }

    /// Logs a heading for the following commands.
    pub(super) fn heading(&self, text: &str) {
        self.line(|| format!("== {text}"));
    }

    /// Logs a command, given as CDB and data out, that was sent at `sent`.
    pub(super) fn exchange(
        &self,
        sender: &str,
        (cdb, data_out): (&[u8], &[u8]),
        reply: Result<&Answer, &String>,
        sent: Instant,
    ) {
        self.line(|| {
            let reply = match reply {
                Ok(it) => format!("{}{}", answer::words(it), data_text(cdb, &it.data)),
                Err(why) => why.clone(),
            };
            let name = describe(cdb, data_out);
            let out = data_text(cdb, data_out);
            let cdb = hex::encode(cdb);
            let took = sent.elapsed().as_millis();
            format!("{sender}: {name} [{cdb}]{out} -> {reply} ({took} ms)")
        });
    }

    pub(super) fn line(&self, text: impl FnOnce() -> String) {
        let Some(log) = &self.0 else { return };
        let mut log = log.lock();
        let line = format!("{:8.3} {}\n", log.start.elapsed().as_secs_f64(), text());
        if let Err(error) = log.sink.write_all(line.as_bytes()) {
            log.error.get_or_insert(error);
        }
    }
}

fn data_text(cdb: &[u8], data: &[u8]) -> String {
    match (data.len(), cdb.first()) {
        (0, _) => String::new(),
        (length, Some(code)) if WITH_DATA.contains(code) => {
            let more = if length > DATA_MAX { "…" } else { "" };
            format!(" data {}{more}", hex::encode(&data[..length.min(DATA_MAX)]))
        }
        (length, _) => format!(" {length} bytes"),
    }
}

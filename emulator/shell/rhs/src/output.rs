//! Captures the last bytes of a command's output.

use std::io::{self, Read, Write};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use parking_lot::Mutex;

/// How long the output of a command that has exited may stay open.
const OUTPUT_GRACE: Duration = Duration::from_millis(500);

/// The last bytes of a stream. A thread reads the stream until it closes, so that a background
/// process that writes to it does not die of SIGPIPE.
#[derive(Debug)]
pub struct Tail {
    bytes: Arc<Mutex<Vec<u8>>>,
    bytes_max: usize,
    /// Disconnected at the end of the stream.
    open: Receiver<()>,
}

impl Tail {
    /// Begins to read a stream, of which the last `bytes_max` bytes are kept.
    pub fn of(mut stream: impl Read + Send + 'static, bytes_max: usize) -> Self {
        let bytes = Arc::<Mutex<Vec<u8>>>::default();
        let (reading, open) = mpsc::channel();
        let shared = Arc::clone(&bytes);
        thread::spawn(move || {
            let _reading = reading;
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = stream.read(&mut buffer) {
                let mut bytes = shared.lock();
                bytes.extend(&buffer[..length]);
                // Keep more than `bytes_max`, so that `text` can detect the truncation.
                if let Some(excess) = bytes.len().checked_sub(2 * bytes_max + 1) {
                    bytes.drain(..excess + bytes_max);
                }
            }
        });
        Self {
            bytes,
            bytes_max,
            open,
        }
    }

    /// Returns the output of a command that has exited, and whether it is incomplete.
    #[must_use]
    pub fn text(&self) -> (String, bool) {
        self.text_after(OUTPUT_GRACE)
    }

    /// Returns the output so far of a command that still runs.
    pub(crate) fn so_far(&self) -> String {
        self.text_after(Duration::ZERO).0
    }

    fn text_after(&self, grace: Duration) -> (String, bool) {
        let is_open = self.open.recv_timeout(grace) == Err(RecvTimeoutError::Timeout);
        let bytes = self.bytes.lock();
        let (dropped, kept) = bytes.split_at(bytes.len().saturating_sub(self.bytes_max));
        let text = String::from_utf8_lossy(kept).into_owned();
        (text, is_open || !dropped.is_empty())
    }
}

/// A stream that is copied to standard error, the log of the machine, as it is read.
pub(crate) struct Logged<R>(pub(crate) R);

impl<R: Read> Read for Logged<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(buffer)?;
        // A full log must not stop the program.
        let _unwritten = io::stderr().write_all(&buffer[..length]);
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_end_of_long_output_is_kept_and_that_is_reported() {
        let tail = |text: &'static str| Tail::of(text.as_bytes(), 4).text();
        assert_eq!(tail("1234"), ("1234".to_owned(), false));
        assert_eq!(tail("12345"), ("2345".to_owned(), true));
        assert_eq!(tail("123456789"), ("6789".to_owned(), true));
        assert_eq!(tail("123456789abcdef"), ("cdef".to_owned(), true));
    }
}

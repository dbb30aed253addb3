//! The output of a command, with a bound.

use std::io::Read;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

/// How long the output of a command that has exited may stay open.
const OUTPUT_GRACE: Duration = Duration::from_millis(500);

/// The end of a stream, which a thread reads for as long as it is open: a background process
/// that writes to it must not die of SIGPIPE.
pub(super) struct Tail {
    bytes: Arc<Mutex<Vec<u8>>>,
    bytes_max: usize,
    /// Disconnected at the end of the stream.
    open: Receiver<()>,
}

impl Tail {
    pub(super) fn of(mut stream: impl Read + Send + 'static, bytes_max: usize) -> Self {
        let (bytes, (reading, open)) = (Arc::<Mutex<Vec<u8>>>::default(), mpsc::channel());
        let shared = Arc::clone(&bytes);
        thread::spawn(move || {
            let (_reading, mut buffer) = (reading, vec![0; 1 << 16]);
            while let Ok(length @ 1..) = stream.read(&mut buffer) {
                let mut bytes = shared.lock().unwrap_or_else(PoisonError::into_inner);
                bytes.extend(&buffer[..length]);
                // One byte too many stays, to show that some are missing.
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

    /// What was read, and whether that is not all.
    pub(super) fn text(self) -> (String, bool) {
        let is_open = self.open.recv_timeout(OUTPUT_GRACE) == Err(RecvTimeoutError::Timeout);
        let bytes = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        let (dropped, kept) = bytes.split_at(bytes.len().saturating_sub(self.bytes_max));
        let text = String::from_utf8_lossy(kept).into_owned();
        (text, is_open || !dropped.is_empty())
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

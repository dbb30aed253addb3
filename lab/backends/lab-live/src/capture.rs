//! The frames that the virtual NICs of a lab send, as a pcapng file (draft-ietf-opsawg-pcapng).
//!
//! Frames are recorded where they enter the fabric (the lab's software switch), so the capture
//! includes those that a fault then drops. The capture is bounded: it keeps the beginning of a run,
//! where sessions and names are set up, and its end, where a failed run went wrong.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Write};
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{self, SyncSender, TrySendError};
use std::thread;
use std::time::{SystemTime, UNIX_EPOCH};

use base::NetworkId;
use parking_lot::Mutex;

/// The most bytes that are kept of the beginning of a run and, in the next constant, of its end.
const HEAD_BYTES_MAX: usize = 16 << 20;
const TAIL_BYTES_MAX: usize = 48 << 20;

/// Types of blocks.
const SECTION: u32 = 0x0a0d_0d0a;
const INTERFACE: u32 = 1;
const PACKET: u32 = 6;
/// Codes of options.
const COMMENT: u16 = 1;
const INTERFACE_NAME: u16 = 2;
const BYTE_ORDER: u32 = 0x1a2b_3c4d;
const ETHERNET: u32 = 1;

/// A capture of a lab's frames. Clones share the same capture, and it outlives the lab.
#[derive(Clone, Debug, Default)]
pub struct Capture(Arc<Mutex<Recorded>>);

#[derive(Debug, Default)]
struct Recorded {
    /// The name of each network; empty until a lab with virtual NICs starts the capture.
    interfaces: BTreeMap<NetworkId, String>,
    head: Vec<u8>,
    tail: VecDeque<Vec<u8>>,
    tail_bytes: usize,
    dropped: u64,
    /// The readers of a running lab's capture, which keeps no frames itself.
    readers: Option<Vec<Reader>>,
}

/// The most frames that wait for a reader. A slow reader loses frames, and never holds up the lab.
const QUEUE_MAX: usize = 2_048;

#[derive(Debug)]
struct Reader {
    queue: SyncSender<Vec<u8>>,
    /// The frames that it has lost since the last one that it got.
    dropped: u64,
}

impl Reader {
    /// Queues a frame, with a comment on those that were lost; returns false if the reader is gone.
    fn send(&mut self, interface: usize, frame: &[u8]) -> bool {
        let comment = (self.dropped > 0).then(|| {
            option(
                COMMENT,
                &format!("{} frames were dropped before this one", self.dropped),
            )
        });
        let sent = self.queue.try_send(packet(
            interface,
            SystemTime::now(),
            frame,
            &comment.unwrap_or_default(),
        ));
        self.dropped = if sent.is_ok() { 0 } else { self.dropped + 1 };
        !matches!(sent, Err(TrySendError::Disconnected(_)))
    }
}

impl Capture {
    /// Returns the pcapng file; `None` if the lab had no virtual NICs.
    #[must_use]
    pub fn file(&self) -> Option<Vec<u8>> {
        let recorded = self.0.lock();
        if recorded.interfaces.is_empty() {
            return None;
        }
        let mut file = recorded.header();
        file.extend_from_slice(&recorded.head);
        recorded.tail.iter().for_each(|it| file.extend(it));
        Some(file)
    }

    /// Returns how many frames from the middle of the run were dropped to keep the file small.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.0.lock().dropped
    }

    /// Begins to record on these networks.
    pub(crate) fn start(&self, interfaces: BTreeMap<NetworkId, String>) {
        self.0.lock().interfaces = interfaces;
    }

    /// Creates a capture that streams the frames of these networks to each client of a socket.
    pub(crate) fn serve(
        socket: &Path,
        interfaces: BTreeMap<NetworkId, String>,
    ) -> io::Result<Self> {
        let listener = UnixListener::bind(socket)?;
        let recorded = Arc::new(Mutex::new(Recorded {
            interfaces,
            readers: Some(Vec::new()),
            ..Recorded::default()
        }));
        let capture = Self(Arc::clone(&recorded));
        thread::spawn(move || {
            for mut client in listener.incoming().filter_map(control::accepted) {
                let (queue, blocks) = mpsc::sync_channel(QUEUE_MAX);
                let mut recorded = recorded.lock();
                recorded
                    .readers
                    .get_or_insert_default()
                    .push(Reader { queue, dropped: 0 });
                let mut blocks = std::iter::once(recorded.header()).chain(blocks);
                thread::spawn(move || blocks.try_for_each(|it| client.write_all(&it)));
            }
        });
        Ok(capture)
    }

    /// Records a frame that is sent now.
    pub(crate) fn record(&self, network: NetworkId, frame: &[u8]) {
        let mut recorded = self.0.lock();
        if let Some(interface) = recorded.interfaces.keys().position(|it| *it == network) {
            match &mut recorded.readers {
                Some(readers) => readers.retain_mut(|it| it.send(interface, frame)),
                None => recorded.push(packet(interface, SystemTime::now(), frame, &[])),
            }
        }
    }
}

impl Recorded {
    fn header(&self) -> Vec<u8> {
        let mut bytes = section(self.dropped);
        bytes.extend(self.interfaces.values().flat_map(|it| interface(it)));
        bytes
    }

    fn push(&mut self, block: Vec<u8>) {
        if self.tail.is_empty() && self.head.len() + block.len() <= HEAD_BYTES_MAX {
            return self.head.extend_from_slice(&block);
        }
        self.tail_bytes += block.len();
        self.tail.push_back(block);
        while self.tail_bytes > TAIL_BYTES_MAX {
            self.tail_bytes -= self.tail.pop_front().map_or(0, |it| it.len());
            self.dropped += 1;
        }
    }
}

fn section(dropped: u64) -> Vec<u8> {
    // Version 1.0, of unknown length.
    let header = [BYTE_ORDER, 1, u32::MAX, u32::MAX];
    let comment = format!("{dropped} frames from the middle of the run were dropped");
    block(SECTION, &header, &option(COMMENT, &comment))
}

fn interface(name: &str) -> Vec<u8> {
    // Frames are not truncated.
    block(INTERFACE, &[ETHERNET, 0], &option(INTERFACE_NAME, name))
}

fn packet(interface: usize, at: SystemTime, frame: &[u8], options: &[u8]) -> Vec<u8> {
    let micros = at
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_micros();
    let high = word(micros >> 32);
    let low = word(micros & u128::from(u32::MAX));
    let length = word(frame.len());
    let padding = &[0; 3][..frame.len().next_multiple_of(4) - frame.len()];
    block(
        PACKET,
        &[word(interface), high, low, length, length],
        &[frame, padding, options].concat(),
    )
}

/// Encodes one option, followed by the end-of-options marker.
fn option(code: u16, text: &str) -> Vec<u8> {
    let head = u32::from(code) | word(text.len()) << 16;
    let mut bytes = [&head.to_le_bytes(), text.as_bytes()].concat();
    bytes.resize(bytes.len().next_multiple_of(4) + 4, 0);
    bytes
}

fn block(kind: u32, header: &[u32], body: &[u8]) -> Vec<u8> {
    let length = 12 + 4 * header.len() + body.len().next_multiple_of(4);
    let mut bytes = Vec::with_capacity(length);
    for field in [kind, word(length)].iter().chain(header) {
        bytes.extend_from_slice(&field.to_le_bytes());
    }
    bytes.extend_from_slice(body);
    bytes.resize(length - 4, 0);
    bytes.extend_from_slice(&word(length).to_le_bytes());
    bytes
}

fn word(number: impl TryInto<u32>) -> u32 {
    number.try_into().unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_run_keeps_its_beginning_and_its_end() {
        let capture = Capture::default();
        let lan = NetworkId(0);
        assert_eq!(capture.file(), None);
        capture.start([(lan, "lan".to_owned())].into());
        for number in 0..100_u8 {
            capture.record(lan, &vec![number; 1 << 20]);
        }
        let file = capture.file().unwrap();
        assert!(file.len() <= HEAD_BYTES_MAX + TAIL_BYTES_MAX);
        assert_eq!(capture.dropped(), 100 - 15 - 47);
        let middle_of = |frame: usize| file[(frame << 20) + (1 << 19)];
        assert_eq!([0, 14, 15, 61].map(middle_of), [0, 14, 53, 99]);
    }
}

//! The frames that the virtual NICs of a lab send, as a pcapng file (draft-ietf-opsawg-pcapng).
//!
//! Frames are recorded where they enter the fabric (the lab's software switch), so the capture
//! includes those that a fault then drops. The capture is bounded: it keeps the beginning of a run,
//! where sessions and names are set up, and its end, where a failed run went wrong.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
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
}

impl Capture {
    /// Returns the pcapng file; `None` if the lab had no virtual NICs.
    #[must_use]
    pub fn file(&self) -> Option<Vec<u8>> {
        let recorded = self.0.lock();
        if recorded.interfaces.is_empty() {
            return None;
        }
        let mut file = section(recorded.dropped);
        file.extend(recorded.interfaces.values().flat_map(|it| interface(it)));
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

    /// Records a frame that is sent now.
    pub(crate) fn record(&self, network: NetworkId, frame: &[u8]) {
        let mut recorded = self.0.lock();
        if let Some(interface) = recorded.interfaces.keys().position(|it| *it == network) {
            recorded.push(packet(interface, SystemTime::now(), frame));
        }
    }
}

impl Recorded {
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

fn packet(interface: usize, at: SystemTime, frame: &[u8]) -> Vec<u8> {
    let micros = at
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_micros();
    let (high, low) = (word(micros >> 32), word(micros & u128::from(u32::MAX)));
    let length = word(frame.len());
    block(PACKET, &[word(interface), high, low, length, length], frame)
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
        let (capture, lan) = (Capture::default(), NetworkId(0));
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

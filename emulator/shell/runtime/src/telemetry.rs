//! A node's telemetry: records that it writes as frames to its standard output.
//!
//! A full queue drops records, and queued records are lost if the process dies.

use std::cell::Cell;
use std::io;
use std::sync::mpsc::{self, SyncSender};
use std::thread::{self, JoinHandle};

use base::{NetworkId, NodeId, Notice, Timestamp};
use node::{Frame, NodeSnapshot};
use rhs::frames;

/// The content of a telemetry record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordKind {
    /// A notice for the event log.
    Notice(Notice),
    /// The node's state has changed to this.
    NodeSnapshot(Box<NodeSnapshot>),
    /// An operation on the node's local disk failed, and the node was notified.
    DiskRefused,
    /// A frame that the node has sent; recorded only if frames are traced.
    Sent(Box<Sent>),
}

/// A frame that a node has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// The network that it was sent on.
    pub network: NetworkId,
    /// The receiver.
    pub to: NodeId,
    /// The decoded frame.
    pub frame: Frame,
    /// The frame's bytes on the wire.
    pub bytes: Vec<u8>,
}

wire::codec!(struct Sent { network, to, frame, bytes });

/// A telemetry record, with the time of the node's clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// When it was recorded, by the node's clock.
    pub at: Timestamp,
    /// The notice, snapshot or frame.
    pub what: RecordKind,
}

impl wire::Codec for Record {
    fn encode(&self, writer: &mut wire::Writer) {
        self.at.encode(writer);
        match &self.what {
            RecordKind::Notice(notice) => {
                0_u8.encode(writer);
                notice.encode(writer);
            }
            RecordKind::NodeSnapshot(snapshot) => {
                1_u8.encode(writer);
                NodeSnapshot::encode(snapshot, writer);
            }
            RecordKind::DiskRefused => 2_u8.encode(writer),
            RecordKind::Sent(sent) => {
                3_u8.encode(writer);
                Sent::encode(sent, writer);
            }
        }
    }

    fn decode(reader: &mut wire::Reader<'_>) -> Result<Self, wire::DecodeError> {
        let at = Timestamp::decode(reader)?;
        let what = match u8::decode(reader)? {
            0 => RecordKind::Notice(Notice::decode(reader)?),
            1 => RecordKind::NodeSnapshot(Box::new(NodeSnapshot::decode(reader)?)),
            2 => RecordKind::DiskRefused,
            3 => RecordKind::Sent(Box::new(Sent::decode(reader)?)),
            tag => {
                return Err(wire::DecodeError::UnknownTag {
                    of: "RecordKind",
                    tag,
                });
            }
        };
        Ok(Self { at, what })
    }
}

/// The capacity of the queue; further records are dropped if the reader falls this far behind.
const QUEUE_MAX: usize = 1 << 16;

/// The writer of a node's telemetry.
#[derive(Debug)]
pub(crate) struct Telemetry {
    queue: SyncSender<Record>,
    writer: JoinHandle<()>,
    count: Cell<u64>,
}

impl Telemetry {
    pub(crate) fn new() -> Self {
        let (queue, records) = mpsc::sync_channel::<Record>(QUEUE_MAX);
        let writer = thread::spawn(move || {
            let mut stdout = io::stdout().lock();
            for record in records {
                if frames::write(&mut stdout, &record).is_err() {
                    return;
                }
            }
        });
        let count = Cell::new(0);
        Self {
            queue,
            writer,
            count,
        }
    }

    pub(crate) fn record(&self, at: Timestamp, what: RecordKind) {
        if self.queue.try_send(Record { at, what }).is_ok() {
            self.count.set(self.count.get() + 1);
        }
    }

    /// Returns the number of records written or queued.
    pub(crate) fn count(&self) -> u64 {
        self.count.get()
    }

    /// Writes the queued records, when the node shuts down.
    pub(crate) fn finish(self) {
        drop(self.queue);
        let _ended = self.writer.join();
    }
}

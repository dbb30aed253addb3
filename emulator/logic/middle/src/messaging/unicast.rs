//! Reliable unicast to and from one member, with sequence numbers, acknowledgements and
//! retransmission (MSG-7).

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use base::limits::{MESSAGES_BACKLOG_MAX, MESSAGES_UNACKNOWLEDGED_MAX};
use base::{Timestamp, ViewId};

use super::messages::{Packet, Segment};
use crate::settings::Settings;

/// The interval at which unacknowledged messages are retransmitted.
pub(super) const RETRANSMIT_INTERVAL: Duration = Duration::from_millis(250);
/// The time without an acknowledgement after which a peer is unresponsive, unless the heartbeat
/// settings allow more.
const UNRESPONSIVE_AFTER: Duration = Duration::from_secs(30);
/// How much longer than the heartbeat timeout a peer may take to acknowledge. The margin is needed
/// because a peer keeps replying over a dead route until its heartbeats there time out.
const AFTER_DETECTION: Duration = Duration::from_secs(10);
/// The number of received messages after which an acknowledgement is sent without delay.
const UNACKNOWLEDGED_RECEIVED_MAX: u64 = 16;

/// The effects of an acknowledgement.
#[derive(Debug)]
pub(super) struct Progress<P> {
    /// The segments that now fit in the send window.
    pub(super) released: Vec<Segment<P>>,
    /// The last multicast that the peer has now, if the acknowledgement covered one.
    pub(super) multicast: Option<u64>,
}

/// The state towards one member of the view.
#[derive(Clone, Debug)]
pub(super) struct Conversation<P> {
    view: ViewId,
    /// Number of the last message that was sent.
    sent: u64,
    /// The packets that were sent but not acknowledged, oldest first. The last has number `sent`.
    unacknowledged: VecDeque<Packet<P>>,
    backlog: VecDeque<Packet<P>>,
    /// The number of the last message that was received without a gap.
    received: u64,
    /// The packets that arrived after a gap, by number.
    early: BTreeMap<u64, Packet<P>>,
    /// The value of `received` that was last acknowledged to the peer.
    told: u64,
    /// Whether a duplicate arrived, which shows that an acknowledgement was lost.
    repeated: bool,
    /// The time of the last retransmission, or of the first unacknowledged transmission.
    transmitted: Timestamp,
    /// When the peer last acknowledged something, or had nothing to acknowledge.
    progress: Timestamp,
    /// Whether the whole window was retransmitted since the last progress.
    resent: bool,
    /// Whether the peer is considered unresponsive. Nothing more is sent to it in this view.
    broken: bool,
}

impl<P> Conversation<P> {
    pub(super) fn new(view: ViewId) -> Self {
        Self {
            view,
            sent: 0,
            unacknowledged: VecDeque::new(),
            backlog: VecDeque::new(),
            received: 0,
            early: BTreeMap::new(),
            told: 0,
            repeated: false,
            transmitted: Timestamp::ZERO,
            progress: Timestamp::ZERO,
            resent: false,
            broken: false,
        }
    }

    /// Queues a message. Returns the segment to transmit, or `None` if the window is full or the
    /// peer is unresponsive.
    pub(super) fn send(&mut self, now: Timestamp, packet: Packet<P>) -> Option<Segment<P>> {
        if self.broken {
            return None;
        }
        if self.unacknowledged.len() >= MESSAGES_UNACKNOWLEDGED_MAX {
            self.backlog.push_back(packet);
            return None;
        }
        Some(self.transmit(now, packet))
    }

    fn transmit(&mut self, now: Timestamp, packet: Packet<P>) -> Segment<P> {
        if self.unacknowledged.is_empty() {
            self.transmitted = now;
            self.progress = now;
        }
        self.sent += 1;
        self.unacknowledged.push_back(packet.clone());
        self.data(self.sent, packet)
    }

    fn data(&mut self, sequence: u64, packet: Packet<P>) -> Segment<P> {
        self.told = self.received;
        self.repeated = false;
        Segment::Data {
            view: self.view,
            sequence,
            acknowledged: self.received,
            packet,
        }
    }

    /// Handles the peer's acknowledgement of all messages up to `acknowledged`.
    pub(super) fn acknowledged(&mut self, now: Timestamp, acknowledged: u64) -> Progress<P> {
        let mut progress = Progress {
            released: Vec::new(),
            multicast: None,
        };
        let oldest = self.sent - self.unacknowledged_count();
        if acknowledged <= oldest || acknowledged > self.sent {
            return progress;
        }
        for _ in oldest..acknowledged {
            if let Some(Packet::Multicast(multicast)) = self.unacknowledged.pop_front() {
                progress.multicast = Some(multicast.sequence);
            }
        }
        self.progress = now;
        self.resent = false;
        while self.unacknowledged.len() < MESSAGES_UNACKNOWLEDGED_MAX {
            let Some(packet) = self.backlog.pop_front() else {
                break;
            };
            progress.released.push(self.transmit(now, packet));
        }
        progress
    }

    fn unacknowledged_count(&self) -> u64 {
        u64::try_from(self.unacknowledged.len()).unwrap_or(u64::MAX)
    }

    /// Stores message `sequence`, and returns the messages that can now be delivered in order.
    pub(super) fn receive(&mut self, sequence: u64, packet: Packet<P>) -> Vec<Packet<P>> {
        let window = u64::try_from(MESSAGES_UNACKNOWLEDGED_MAX).unwrap_or(u64::MAX);
        if sequence <= self.received {
            self.repeated = true;
            return Vec::new();
        }
        if sequence - self.received > window {
            return Vec::new();
        }
        self.early.insert(sequence, packet);
        let mut ready = Vec::new();
        while let Some(packet) = self.early.remove(&(self.received + 1)) {
            self.received += 1;
            ready.push(packet);
        }
        ready
    }

    /// Returns whether an acknowledgement is due.
    pub(super) fn owes(&self) -> bool {
        self.repeated || self.received > self.told
    }

    /// Returns whether an acknowledgement is due without delay.
    pub(super) fn owes_much(&self) -> bool {
        self.repeated || self.received - self.told >= UNACKNOWLEDGED_RECEIVED_MAX
    }

    pub(super) fn acknowledge(&mut self) -> Segment<P> {
        self.told = self.received;
        self.repeated = false;
        Segment::Acknowledge {
            view: self.view,
            acknowledged: self.received,
        }
    }

    /// Returns the time of the next retransmission.
    pub(super) fn retransmit_at(&self) -> Option<Timestamp> {
        let waits = !self.broken && !self.unacknowledged.is_empty();
        waits.then(|| self.transmitted + RETRANSMIT_INTERVAL)
    }

    /// Returns the segments to retransmit: the whole window once, then only the oldest until the
    /// peer acknowledges something. On a path with seconds of delay, whole windows would pile up.
    pub(super) fn retransmit(&mut self, now: Timestamp) -> Vec<Segment<P>> {
        self.transmitted = now;
        let oldest = self.sent - self.unacknowledged_count();
        let count = match std::mem::replace(&mut self.resent, true) {
            true => 1,
            false => self.unacknowledged.len(),
        };
        let packets: Vec<_> = self.unacknowledged.iter().take(count).cloned().collect();
        (oldest + 1..)
            .zip(packets)
            .map(|(sequence, packet)| self.data(sequence, packet))
            .collect()
    }

    /// Marks the peer as unresponsive after a timeout or an overflow of the backlog. Returns `true`
    /// only from the call that marks it.
    pub(super) fn give_up(&mut self, now: Timestamp, settings: &Settings) -> bool {
        let beats = [
            settings.same_subnet,
            settings.cross_subnet,
            settings.cross_site,
        ];
        let timeouts = beats.map(|it| it.detection() + AFTER_DETECTION);
        let timeout = timeouts.into_iter().fold(UNRESPONSIVE_AFTER, Duration::max);
        let silent = !self.unacknowledged.is_empty() && now.since(self.progress) >= timeout;
        let full = self.backlog.len() >= MESSAGES_BACKLOG_MAX;
        if self.broken || !(silent || full) {
            return false;
        }
        self.broken = true;
        self.unacknowledged.clear();
        self.backlog.clear();
        true
    }

    /// Asserts the invariants.
    pub(super) fn check(&self) {
        assert!(self.unacknowledged.len() <= MESSAGES_UNACKNOWLEDGED_MAX);
        assert!(self.early.len() < MESSAGES_UNACKNOWLEDGED_MAX);
        assert!(self.backlog.len() <= MESSAGES_BACKLOG_MAX);
        assert!(self.unacknowledged_count() <= self.sent);
        assert!(self.told <= self.received);
        let full = self.unacknowledged.len() == MESSAGES_UNACKNOWLEDGED_MAX;
        assert!(
            full || self.backlog.is_empty(),
            "a message waits although the window is open"
        );
    }
}

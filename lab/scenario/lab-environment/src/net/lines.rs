//! Bandwidth limits: a datagram is queued until earlier ones on its line have been sent.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

use base::{NetworkId, Timestamp};

use super::Station;

/// The longest queueing delay; a datagram that would wait longer is lost, as in a full queue.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// A bandwidth-limited line: from one machine to its network, or the line between two networks that
/// all their machines share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Line {
    Of(Station, NetworkId),
    Between(NetworkId, NetworkId),
}

/// The send time and size of a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Load {
    /// The time of sending.
    pub at: Timestamp,
    /// Its length in bytes. It is zero if the simulator passes the datagram without encoding it,
    /// and then it uses no bandwidth.
    pub bytes: usize,
}

/// The time until which each line is busy.
#[derive(Clone, Debug, Default)]
pub(super) struct Lines(BTreeMap<Line, Timestamp>);

impl Lines {
    /// Queues a datagram; returns the delay until it is transmitted, or `None` if it is lost.
    pub(super) fn carry(
        &mut self,
        line: Line,
        load: Load,
        rate: Option<NonZeroU64>,
    ) -> Option<Duration> {
        let Some(rate) = rate else {
            return Some(Duration::ZERO);
        };
        let bits = u64::try_from(load.bytes)
            .unwrap_or(u64::MAX)
            .saturating_mul(8);
        let nanos = u128::from(bits) * 1_000_000_000 / u128::from(rate.get());
        let took = Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX));
        let free = self.0.entry(line).or_insert(load.at);
        let begins = load.at.max(*free);
        if begins.since(load.at) > WAIT_MAX {
            return None;
        }
        *free = begins + took;
        Some(free.since(load.at))
    }
}

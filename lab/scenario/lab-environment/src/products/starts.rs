//! Tracks the Online calls that wait for a stalled SQL Server.
//!
//! Facts: reference section 16. In the logs of a real 2016 cluster, the resource's restart
//! succeeded once SQL Server ran again. When the stall lasted minutes, the role failed over 60 s
//! after its failure.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};

/// The time for which Online retries a stalled connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
/// The longest gap between retries of one Online. A host retries several times a second, so a
/// longer gap means that the Online was terminated.
const RETRY_MAX: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default)]
pub(super) struct Starts {
    /// The times of the first and the latest attempt of each waiting Online.
    tries: BTreeMap<(ResourceId, NodeId), (Timestamp, Timestamp)>,
}

impl Starts {
    /// Notes a try of an Online, and returns whether it has to wait for its server.
    pub(super) fn waits(
        &mut self,
        at: (ResourceId, NodeId),
        is_stalled: bool,
        now: Timestamp,
    ) -> bool {
        let before = self.tries.remove(&at);
        let before = before.filter(|(_, latest)| now.since(*latest) <= RETRY_MAX);
        let first = before.map_or(now, |(first, _)| first);
        let waits = is_stalled && now < first + CONNECT_TIMEOUT;
        self.tries.extend(waits.then_some((at, (first, now))));
        waits
    }
}

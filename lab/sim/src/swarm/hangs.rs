//! Cluster services that hang, some for longer than their watchdog allows.

use std::time::Duration;

use base::{NodeId, Rng};
use file::model::Lab;
use surroundings::{Fault, MachineFault};

use super::Act;
use super::draw::QUIET;

/// A stream of its own, so that the other acts of a seed stay as they are.
const STREAM: u64 = 0x430;
/// Twice ClusSvcHangTimeout.
const HANG_SECONDS_MAX: u64 = 120;

/// One seed in four has a hang every five minutes or so.
pub(super) fn draw(seed: u64, lab: &Lab, length: Duration) -> Vec<(Duration, Act)> {
    let mut rng = Rng::new(seed, STREAM);
    let is_enabled = rng.below(4) == 0;
    let mut at = QUIET;
    let next = || {
        at += Duration::from_millis(rng.between(200, 600_000));
        let number = rng.between(1, lab.cluster.members.len() as u64);
        let node = NodeId::new(u8::try_from(number).ok()?)?;
        let faults = vec![Fault::Machine(node, MachineFault::ServiceHangs)];
        let lasts = Duration::from_secs(rng.between(1, HANG_SECONDS_MAX));
        (is_enabled && at < length).then_some((at, Act::Break { faults, lasts }))
    };
    std::iter::from_fn(next).collect()
}

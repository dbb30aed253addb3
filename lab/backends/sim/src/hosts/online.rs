//! Begins the Online call of a resource, and decides how long it takes.

use std::time::Duration;

use base::restype::{ResourceKind, Runner};
use base::{CallId, HostId, ResourceId, code};
use top::rcm::{EntryResult, HostReport, ResourceSpec};

use super::{Hosts, Later, Steps, Surroundings, failure, millis, returned, saving};

/// The threshold for slow starts: Online then returns ERROR_IO_PENDING and reports later, as
/// Windows Server advises for anything above 300 ms (reference section 1.4).
const PENDING_FROM: Duration = Duration::from_millis(300);

impl Hosts {
    /// Begins an Online call. A slow one returns Pending at once and reports its result later.
    pub(super) fn online(
        &mut self,
        id: HostId,
        call: CallId,
        resource: ResourceId,
        spec: ResourceSpec,
        slowness: Duration,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        self.attempts += 1;
        let attempt = self.attempts;
        let Some(instance) = self.instance(id, resource) else {
            return returned(call, resource, millis(1), failure(code::RESOURCE_NOT_FOUND));
        };
        instance.spec = spec;
        instance.broken = false;
        instance.lost.clear();
        instance.attempt = attempt;
        let kind = instance.spec.parameters.kind();
        let duration = start_time(kind, around) + slowness;
        // A node without room refuses a guest before it reads any memory.
        let restore = saving::restore(resource, attempt, around)
            .filter(|_| !around.outside.is_crowded(self.node, resource));
        let pending = duration >= PENDING_FROM || restore.is_some();
        let finish = Later::Finish {
            resource,
            attempt,
            call: (!pending).then_some(call),
        };
        let mut steps = vec![(duration, restore.unwrap_or(finish))];
        if pending {
            let report = HostReport::Returned {
                call,
                resource,
                result: EntryResult::Pending,
            };
            steps.insert(0, (millis(1), Later::Report(report)));
        }
        steps
    }
}

/// Draws the time of a start. The lab's time for an address or name replaces the shortest time of
/// its type, and other assumed times add to that.
fn start_time(kind: ResourceKind, around: &mut Surroundings<'_>) -> Duration {
    let (low, high) = kind.descriptor().online_ms;
    let drawn = around.rng.between(low, high);
    let assumed = around.times.online(kind);
    match kind.runner() {
        Runner::Network if !assumed.is_zero() => assumed + millis(drawn - low),
        _ => assumed + millis(drawn),
    }
}

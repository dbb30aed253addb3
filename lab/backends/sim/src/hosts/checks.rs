//! Simulated health checks. Each tests the objects that its resource type lists
//! (`top::restype::Checks`), on the node where the resource runs.

use base::{EntryName, HostId, ResourceId, code};
use top::rcm::ResourceParameters;
use top::restype::Check;

use super::{EntryResult, Hosts, Steps, Surroundings, failure};

impl Hosts {
    /// Makes the object that `check` tests disappear on the resource's node, until the resource
    /// restarts.
    pub(crate) fn lose_once(&mut self, resource: ResourceId, check: Check) {
        for instance in self.instances_of(resource) {
            instance.lost.insert(check);
        }
    }

    /// Runs a health check; returns its result with any additional reports.
    pub(super) fn run_health_check(
        &mut self,
        id: HostId,
        resource: ResourceId,
        thorough: bool,
        around: &mut Surroundings<'_>,
    ) -> (Steps, EntryResult) {
        let alive = self.check(id, resource, thorough, around);
        let result = match alive {
            Ok(()) => EntryResult::Success,
            Err(code) => failure(code),
        };
        let steps = self.health(id, resource, thorough, alive.is_ok(), around);
        (steps, result)
    }

    fn check(
        &mut self,
        id: HostId,
        resource: ResourceId,
        thorough: bool,
        around: &Surroundings<'_>,
    ) -> Result<(), u32> {
        let node = self.node;
        let entry = EntryName::of_check(thorough);
        let script = around.scripts.of(resource, node, entry);
        let Some(instance) = self.instance(id, resource) else {
            return Err(code::RESOURCE_FAILED);
        };
        instance.checks += 1;
        let flaps = script.flapping && instance.checks % 2 == 0;
        if let Some(alive) = script.is_healthy {
            return alive.then_some(()).ok_or(code::RESOURCE_FAILED);
        }
        if !instance.runs || instance.broken || flaps {
            return Err(code::RESOURCE_FAILED);
        }
        let parameters = &instance.spec.parameters;
        let checks = match thorough {
            true => &instance.spec.checks.is_alive,
            false => &instance.spec.checks.looks_alive,
        };
        let networks = around.networks;
        let holds = |check: Check| {
            let outside = &around.outside;
            !instance.lost.contains(&check)
                && outside.holds(check, node, resource, parameters, networks)
                && (check != Check::FirstFile || first_file_opens(parameters, around))
        };
        let missing = checks.iter().find(|check| !holds(**check));
        missing.map_or(Ok(()), |check| Err(code(*check)))
    }
}

/// Returns whether a share's first file can be opened. Only shares on clustered disks have files in
/// the simulator, so others pass.
fn first_file_opens(parameters: &ResourceParameters, around: &Surroundings<'_>) -> bool {
    let ResourceParameters::FileShare { path, place, .. } = parameters else {
        return true;
    };
    place
        .disk
        .is_none_or(|disk| (around.first_file_opens)(disk, path))
}

/// Returns the error code of a failed check.
fn code(check: Check) -> u32 {
    match check {
        Check::ServerService => code::SERVER_NOT_STARTED,
        Check::ScopedName | Check::Share | Check::ScopedShare => code::SHARE_NOT_FOUND,
        _ => code::RESOURCE_FAILED,
    }
}

//! The known differences from Windows Server that can decide the verdict of a scenario.

use super::{
    CallEffect, Claim, FaultKind, Lab, NodeFault, ResourceFault, ResourceKind, StepKind, Witness,
};
use std::collections::BTreeSet;

impl Lab {
    /// Returns the known differences from Windows Server that may have made the scenario fail or,
    /// without `has_failed`, pass.
    #[must_use]
    pub fn emulation_gaps(&self, has_failed: bool) -> BTreeSet<&'static str> {
        let steps = crate::resolve::flatten(&self.scenario);
        let expects_removal = steps.iter().any(|step| match &step.kind {
            StepKind::Expect(all) => all
                .iter()
                .any(|it| matches!(it.claim, Claim::Event { id: 1135, .. })),
            _ => false,
        });
        let has_share = matches!(self.cluster.witness, Witness::Share(_) | Witness::Cloud(_));
        let gap = |kind: &FaultKind| match kind {
            FaultKind::Node { fault, .. } if has_failed => match fault {
                NodeFault::KillService => {
                    Some("a killed cluster service is noticed only by its missed heartbeats")
                }
                NodeFault::Crash if expects_removal => {
                    Some("a node that restarts before it is removed causes no event 1135")
                }
                NodeFault::Pause if has_share => {
                    Some("a node that thaws and wins this witness may go on with outdated owners")
                }
                _ => None,
            },
            _ => (!has_failed && self.hangs_one_of_several_disks(kind))
                .then_some("a disk that hangs fails no other disk of its resource host"),
        };
        steps
            .iter()
            .filter_map(|step| match &step.kind {
                StepKind::Fault(fault) => gap(&fault.kind),
                _ => None,
            })
            .collect()
    }

    fn hangs_one_of_several_disks(&self, kind: &FaultKind) -> bool {
        let (group, resource) = match kind {
            FaultKind::Resource {
                group,
                resource,
                fault: ResourceFault::Hang,
            } => (group, resource),
            FaultKind::Calls {
                group,
                resource,
                fault,
            } if matches!(fault.effect, CallEffect::Hang | CallEffect::StuckIo) => {
                (group, resource)
            }
            _ => return false,
        };
        let is_disk = |it: &ResourceKind| {
            matches!(
                it,
                ResourceKind::PhysicalDisk { .. } | ResourceKind::ClusterSharedVolume { .. }
            )
        };
        let hit = self.group(group).and_then(|it| it.resource(resource));
        let all = self.cluster.groups.iter().flat_map(|it| &it.resources);
        hit.is_some_and(|it| is_disk(&it.kind)) && all.filter(|it| is_disk(&it.kind)).count() > 1
    }
}

#[test]
fn a_gap_is_named_for_the_verdict_that_it_can_cause() {
    let cluster = "
lab: 5
name: gaps
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { 'd[1-2]': 1GiB } } }
cluster:
  name: CLU1
  address: 10.0.0.100
  roles: { 'r[1-2]': { resources: { disk: { type: physical-disk, lun: 'san/d{i}' } } } }
";
    for (fault, counts) in [
        ("node: n1, do: kill-service", [0, 1]),
        ("resource: r1/disk, do: hang", [1, 0]),
        ("node: n1, do: crash", [0, 0]),
    ] {
        let text = format!("{cluster}scenario: [{{ fault: {{ {fault} }} }}]");
        let lab = crate::check("gaps", text.as_bytes()).lab.unwrap();
        assert_eq!(
            [false, true].map(|it| lab.emulation_gaps(it).len()),
            counts,
            "{fault}"
        );
    }
}

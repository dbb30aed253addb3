//! The known differences from Windows Server that can decide the verdict of a scenario.

use super::{CallEffect, Claim, FaultKind, Lab, NodeFault, ResourceFault, StepKind, Witness};
use std::collections::BTreeSet;

/// A known difference from Windows Server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct EmulationGap {
    /// Whether it can make a scenario fail; otherwise it can make one pass.
    pub can_fail: bool,
    /// What the emulator does.
    pub behaviour: &'static str,
}

impl Lab {
    /// Returns the known differences from Windows Server that the scenario's faults run into.
    #[must_use]
    pub fn emulation_gaps(&self) -> BTreeSet<EmulationGap> {
        let steps = crate::resolve::flatten(&self.scenario);
        let expects_removal = steps.iter().any(|step| match &step.kind {
            StepKind::Expect(all) => all
                .iter()
                .any(|it| matches!(it.claim, Claim::Event { id: 1135, .. })),
            _ => false,
        });
        let has_share = matches!(self.cluster.witness, Witness::Share(_) | Witness::Cloud(_));
        let gap = |kind: &FaultKind| {
            let (can_fail, behaviour) = match kind {
                FaultKind::Node {
                    fault: NodeFault::KillService,
                    ..
                } => (
                    true,
                    "a killed cluster service is noticed only by its missed heartbeats",
                ),
                FaultKind::Node {
                    fault: NodeFault::Crash,
                    ..
                } if expects_removal => (
                    true,
                    "a node that restarts before it is removed causes no event 1135",
                ),
                FaultKind::Node {
                    fault: NodeFault::Pause,
                    ..
                } if has_share => (
                    true,
                    "a node that thaws and wins this witness may go on with outdated owners",
                ),
                _ if self.hangs_one_of_several_disks(kind) => (
                    false,
                    "a disk that hangs fails no other disk of its resource host",
                ),
                _ => return None,
            };
            Some(EmulationGap {
                can_fail,
                behaviour,
            })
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
        let hit = self.group(group).and_then(|it| it.resource(resource));
        let all = self.cluster.groups.iter().flat_map(|it| &it.resources);
        hit.is_some_and(|it| it.kind.lun().is_some())
            && all.filter_map(|it| it.kind.lun()).count() > 1
    }
}

#[test]
fn a_gap_is_named_for_the_verdict_that_it_can_cause() {
    let cluster = "
lab: 6
name: gaps
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { 'd[1-2]': 1GiB } } }
cluster:
  name: CLU1
  address: 10.0.0.100
  roles: { 'r[1-2]': { resources: { disk: { type: physical-disk, lun: 'san/d{i}' } } } }
";
    for (fault, can_fail) in [
        ("node: n1, do: kill-service", &[true][..]),
        ("resource: r1/disk, do: hang", &[false]),
        ("node: n1, do: crash", &[]),
    ] {
        let text = format!("{cluster}scenario: [{{ fault: {{ {fault} }} }}]");
        let lab = crate::check("gaps", text.as_bytes()).lab.unwrap();
        assert_eq!(
            Vec::from_iter(lab.emulation_gaps().iter().map(|it| it.can_fail)),
            can_fail,
            "{fault}"
        );
    }
}

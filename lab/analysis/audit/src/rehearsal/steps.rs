//! Translates an incident, a fault found in the logs of a real cluster, into steps of a lab file.

use std::time::Duration;

use admin_api::snapshot::{NodeInfo, ResourceInfo};
use admin_api::{NodeState, ResourceState, Snapshot};
use base::restype::Runner;
use import::kind_of;
use lab_file::edit::quote;

use super::{Fault, Incident, ResourceFault};
use crate::baseline::Baseline;
use crate::remedy::path;
use crate::simulated::Simulated;
use crate::subject::Subject;
use crate::trial::{Step, list, witness_fault};
use crate::{DownObject, Error};

/// How long a hang takes to show with the default IsAlive interval and DeadlockTimeout.
const DEADLOCK: Duration = Duration::from_secs(390);

/// How long the loss of a witness takes to show, with its restarts.
pub(super) const WITNESS_FAILS: Duration = Duration::from_secs(300);

/// An incident, and the cluster that it happens to.
pub(super) struct Scene<'a> {
    subject: &'a Subject,
    baseline: &'a Baseline,
    snapshot: &'a Snapshot,
    incident: &'a Incident,
}

fn lacks(what: &str) -> Error {
    Error::Lab(format!("the lab has no {what}"))
}

impl<'a> Scene<'a> {
    pub(super) fn of(cluster: &'a Simulated, incident: &'a Incident) -> Result<Self, Error> {
        let baseline = cluster.baseline()?;
        Ok(Self {
            subject: cluster.subject(),
            baseline,
            snapshot: baseline.snapshot.as_ref().ok_or_else(|| lacks("quorum"))?,
            incident,
        })
    }

    /// Returns the steps that start what ran before the fault, and is down in a later listing.
    pub(super) fn starts(&self) -> Result<Vec<String>, Error> {
        let (fault, later) = (&self.incident.fault, &self.incident.lost_after);
        let is_down = |it: &&ResourceInfo| it.state != ResourceState::Online;
        let mut nodes = self.sides()?.0;
        nodes.extend(later.iter().filter_map(|it| match it {
            DownObject::Node(node) if !fault.nodes().contains(node) => self.node(node),
            _ => None,
        }));
        let stopped = nodes.iter().filter(|it| !it.state.is_member());
        let mut steps =
            Vec::from_iter(stopped.map(|it| format!("{{ do: start, node: {} }}", it.name)));
        let had_witness = self.incident.had_witness();
        if let Some(witness) = self
            .snapshot
            .witness()
            .filter(|it| had_witness && is_down(it))
        {
            steps.push("{ do: heal }".to_owned());
            steps.push(format!("{{ do: online, resource: {} }}", path(witness)));
        }
        if let Fault::Resource(Some(real), _) = fault {
            let found = self
                .subject
                .resources(self.snapshot, real)
                .next()
                .filter(is_down);
            steps.extend(found.map(|it| format!("{{ do: online, role: {} }}", quote(&it.group))));
        }
        Ok(steps)
    }

    /// Returns the steps that drain and stop the nodes that were so before the fault.
    pub(super) fn stops(&self) -> Vec<String> {
        let steps = |does: &'static str, nodes: &'a [String]| {
            let nodes = nodes.iter().filter_map(|it| self.node(it));
            let running = nodes.filter(|it| it.state.is_member());
            running.map(move |it| format!("{{ do: {does}, node: {} }}", it.name))
        };
        let drains = steps("drain", &self.incident.drained);
        drains
            .chain(steps("stop", &self.incident.lost_before))
            .collect()
    }

    /// Returns the steps of the fault.
    pub(super) fn fault(&self) -> Result<Vec<Step>, Error> {
        let (inside, outside) = self.sides()?;
        let nodes = list(inside.iter().map(|node| &node.name));
        let of_nodes = |does: &str| vec![format!("{{ node: {nodes}, do: {does} }}")];
        let faults = match &self.incident.fault {
            fault if fault.is_of_nodes() && inside.is_empty() => {
                return Err(Error::Lab("the rows name no node that it hit".to_owned()));
            }
            Fault::PowerOff(_) => of_nodes("power-off"),
            Fault::Freeze(_) => of_nodes("freeze"),
            Fault::StopService(_) => of_nodes("stop-service"),
            Fault::KillService(_) => of_nodes("kill-service"),
            Fault::Partition(_) if outside.is_empty() => return Err(lacks("other node")),
            Fault::Partition(_) => {
                let others = list(outside.iter().map(|node| &node.name));
                vec![format!(
                    "{{ partition: {{ between: [{nodes}, {others}] }} }}"
                )]
            }
            Fault::AdapterDown(_) => {
                let adapter = |node: &&NodeInfo| {
                    let first = self
                        .snapshot
                        .interfaces
                        .iter()
                        .find(|it| it.node == node.name)?;
                    Some(format!(
                        "{{ nic: {}/{}, do: down }}",
                        first.node, first.network
                    ))
                };
                inside.iter().filter_map(adapter).collect()
            }
            Fault::Witness => {
                return Ok(vec![witness_fault(self.snapshot).ok_or(lacks("witness"))?]);
            }
            Fault::Resource(name, fault) => vec![self.of_resource(name.as_deref(), *fault)?],
            Fault::Move(name) => {
                let mut groups = self.snapshot.groups.iter().map(|group| &group.name);
                let role = match name {
                    Some(real) => groups.find(|it| self.subject.stands_for(it, real)),
                    None => self.baseline.roles.values().map(|it| &it.name).next(),
                };
                let role = quote(role.ok_or_else(|| lacks("such role"))?);
                return Ok(vec![Step::Do(format!("{{ do: move, role: {role} }}"))]);
            }
        };
        let end = self
            .incident
            .lasts
            .map(|lasts| [Step::Run(lasts), Step::Do("do: heal".into())]);
        let hangs = matches!(
            self.incident.fault,
            Fault::Resource(_, ResourceFault::Hangs)
        );
        let after = end
            .into_iter()
            .flatten()
            .chain(hangs.then_some(Step::Run(DEADLOCK)));
        let witness = witness_fault(self.snapshot).filter(|_| self.incident.lacks_witness);
        let before = witness
            .into_iter()
            .flat_map(|it| [it, Step::Run(WITNESS_FAILS)]);
        Ok(before
            .chain(faults.into_iter().map(Step::Fault))
            .chain(after)
            .collect())
    }

    /// Returns alternative lists of steps that move the incident's roles to the first node of the
    /// fault. There is one list for each side of the fault that may have had the witness or the
    /// deciding vote.
    pub(super) fn placements(&self) -> Result<Vec<Vec<String>>, Error> {
        let (inside, outside) = self.sides()?;
        let (Some(first), Some(other)) = (inside.first(), outside.first()) else {
            return Ok(vec![Vec::new()]);
        };
        let groups = self.snapshot.groups.iter();
        let (core, roles): (Vec<_>, Vec<_>) = groups.partition(|group| group.core);
        let moved = roles.iter().filter(|role| {
            first.state != NodeState::Paused
                && role.owner.as_ref() != Some(&first.name)
                && self
                    .incident
                    .roles
                    .iter()
                    .any(|real| self.subject.stands_for(&role.name, real))
        });
        let moves = Vec::from_iter(moved.map(|role| {
            let mut own = self
                .snapshot
                .resources
                .iter()
                .filter(|it| it.group == role.name);
            let does = if own.any(|it| kind_of(it).is_replicated()) {
                "failover"
            } else {
                "move"
            };
            format!(
                "{{ do: {does}, role: {}, to: {} }}",
                quote(&role.name),
                first.name
            )
        }));
        let properties = &self.snapshot.cluster.properties;
        let favour = |(winner, loser): (&&NodeInfo, &&NodeInfo)| {
            if self.snapshot.witness().is_some() {
                let group = core
                    .first()
                    .filter(|it| it.owner.as_ref() != Some(&winner.name))
                    .filter(|_| winner.state != NodeState::Paused)?;
                return Some(format!(
                    "{{ do: move, role: {}, to: {} }}",
                    quote(&group.name),
                    winner.name
                ));
            }
            let tie_breaker = "LowerQuorumPriorityNodeID";
            (properties.get(tie_breaker)?.number()? == 0).then(|| {
                format!(
                    "{{ do: set, property: {tie_breaker}, value: {} }}",
                    loser.id
                )
            })
        };
        let mut sides = [(other, first), (first, other)].map(favour).to_vec();
        sides.dedup();
        Ok(Vec::from_iter(sides.into_iter().map(|side| {
            [moves.clone(), Vec::from_iter(side)].concat()
        })))
    }

    fn node(&self, real: &str) -> Option<&'a NodeInfo> {
        let by_number = |node: &NodeInfo| *real == format!("node {}", node.id);
        let mut nodes = self.snapshot.nodes.iter();
        nodes.find(|node| self.subject.stands_for(&node.name, real) || by_number(node))
    }

    /// Returns the nodes of the fault, and the other members.
    fn sides(&self) -> Result<(Vec<&'a NodeInfo>, Vec<&'a NodeInfo>), Error> {
        let find = |real: &String| {
            self.node(real)
                .ok_or_else(|| lacks(&format!("node that the logs call {real}")))
        };
        let inside = self.incident.fault.nodes().iter().map(find);
        let inside: Vec<&NodeInfo> = inside.collect::<Result<_, _>>()?;
        let members = self
            .snapshot
            .nodes
            .iter()
            .filter(|node| node.state.is_member());
        let outside = members.filter(|node| inside.iter().all(|it| it.name != node.name));
        let outside = outside.collect();
        Ok((inside, outside))
    }

    fn of_resource(&self, real: Option<&str>, fault: ResourceFault) -> Result<String, Error> {
        use ResourceFault as F;
        let fits = |resource: &&ResourceInfo| match fault {
            F::DiskOffline | F::ReservationTaken => resource.disk.is_some(),
            F::Fails | F::StaysBroken | F::Hangs => real.is_some() || !resource.core,
            _ => matches!(kind_of(resource).runner(), Runner::SqlServer { .. }),
        };
        let named = match real {
            Some(real) => Vec::from_iter(self.subject.resources(self.snapshot, real)),
            None => Vec::from_iter(&self.snapshot.resources),
        };
        let found = named
            .into_iter()
            .filter(fits)
            .find(|it| it.state == ResourceState::Online);
        let found =
            found.ok_or_else(|| lacks(&format!("resource {}", real.unwrap_or("of that type"))))?;
        let (path, disk) = (path(found), found.disk.as_deref().unwrap_or_default());
        let does = match fault {
            F::DiskOffline => return Ok(format!("{{ lun: {disk}, do: offline }}")),
            F::ReservationTaken => {
                let mut nodes = self.snapshot.nodes.iter().map(|node| &node.name);
                let other = nodes.find(|node| found.owner.as_ref() != Some(node));
                let other = other.ok_or_else(|| lacks("other node"))?;
                return Ok(format!(
                    "{{ lun: {disk}, do: preempt-reservation, by: {other} }}"
                ));
            }
            F::Fails => "fail".to_owned(),
            F::StaysBroken => format!(
                "fail, on: {}",
                list(self.snapshot.nodes.iter().map(|it| &it.name))
            ),
            // The next IsAlive call hangs; the resource works until its host process is ended.
            F::Hangs => "hang, entry: is-alive, for: 370s".to_owned(),
            F::SqlStalls => "stall".to_owned(),
            F::SqlUnresponsive => "unresponsive".to_owned(),
            F::SqlError => "health-error, component: system".to_owned(),
            F::SqlDown => "service-down".to_owned(),
        };
        Ok(format!("{{ resource: {path}, do: {does} }}"))
    }
}

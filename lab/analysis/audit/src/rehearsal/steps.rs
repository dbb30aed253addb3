//! Translates an incident, a fault found in the logs of a real cluster, into steps of a lab file.

use std::time::Duration;

use admin_api::snapshot::{NodeInfo, ResourceInfo};
use admin_api::{Kind, NodeState, ResourceState, Snapshot, StartOption};
use base::EntryName;
use base::restype::Runner;
use import::kind_of;
use lab_file::model::{
    self, Action, CallEffect, CallFault, FaultKind, LunFault, NodeFault, ProductFault, Selector,
    SqlComponent, SqlFault,
};

use super::{Fault, Incident, ResourceFault};
use crate::baseline::Baseline;
use crate::simulated::SimulatedCluster;
use crate::step::{self, Step, witness_fault};
use crate::subject::Subject;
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
    pub(super) fn of(cluster: &'a SimulatedCluster, incident: &'a Incident) -> Result<Self, Error> {
        let baseline = cluster.baseline()?;
        Ok(Self {
            subject: cluster.subject(),
            baseline,
            snapshot: baseline.snapshot.as_ref().ok_or_else(|| lacks("quorum"))?,
            incident,
        })
    }

    /// Returns the steps that start what ran before the fault, and is down in a later listing.
    pub(super) fn starts(&self) -> Result<Vec<Step>, Error> {
        let fault = &self.incident.fault;
        let later = &self.incident.lost_after;
        let is_down = |it: &&ResourceInfo| it.state != ResourceState::Online;
        let mut nodes = self.sides()?.0;
        nodes.extend(later.iter().filter_map(|it| match it {
            DownObject::Node(node) if !fault.nodes().contains(node) => self.node(node),
            _ => None,
        }));
        let stopped = nodes.iter().filter(|it| !it.state.is_member());
        let mut steps =
            Vec::from_iter(stopped.map(|it| step::start(step::name(&it.name), StartOption::Plain)));
        let had_witness = self.incident.had_witness();
        if let Some(witness) = self
            .snapshot
            .witness()
            .filter(|it| had_witness && is_down(it))
        {
            steps.extend([Action::Heal.into(), step::online(witness)]);
        }
        if let Fault::Resource(Some(real), _) = fault {
            let found = self
                .subject
                .resources(self.snapshot, real)
                .next()
                .filter(is_down);
            steps.extend(found.map(|it| step::online_role(&it.group)));
        }
        Ok(steps)
    }

    /// Returns the steps that drain and stop the nodes that were so before the fault.
    pub(super) fn stops(&self) -> Vec<Step> {
        let running = |nodes: &'a [String]| {
            let nodes = nodes.iter().filter_map(|real| self.node(real));
            nodes.filter(|node| node.state.is_member())
        };
        let drains =
            running(&self.incident.drained).map(|node| step::drain(step::name(&node.name)));
        let stops = running(&self.incident.lost_before).map(|node| step::stop(&node.name));
        drains.chain(stops).collect()
    }

    pub(super) fn fault(&self) -> Result<Vec<Step>, Error> {
        let (inside, outside) = self.sides()?;
        let nodes = Selector::of_names(inside.iter().map(|node| &node.name));
        let of_nodes = |fault| vec![step::on_nodes(nodes.clone(), fault)];
        let faults = match &self.incident.fault {
            fault if fault.is_of_nodes() && inside.is_empty() => {
                return Err(Error::Lab("the rows name no node that it hit".to_owned()));
            }
            Fault::PowerOff(_) => of_nodes(NodeFault::PowerOff),
            Fault::Freeze(_) => of_nodes(NodeFault::Pause),
            Fault::StopService(_) => of_nodes(NodeFault::StopService),
            Fault::KillService(_) => of_nodes(NodeFault::KillService),
            Fault::Partition(_) if outside.is_empty() => return Err(lacks("other node")),
            Fault::Partition(_) => {
                let others = Selector::of_names(outside.iter().map(|node| &node.name));
                vec![step::partition(nodes, others)]
            }
            Fault::AdapterDown(_) => {
                let adapter = |node: &&NodeInfo| {
                    let first = self
                        .snapshot
                        .interfaces
                        .iter()
                        .find(|it| it.node == node.name)?;
                    Some(step::adapter_down(&first.node, &first.network))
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
                let role = role.ok_or_else(|| lacks("such role"))?;
                return Ok(vec![step::move_role(role, None)]);
            }
        };
        let end = self
            .incident
            .lasts
            .map(|lasts| [Step::Run(lasts), Action::Heal.into()]);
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
        Ok(before.chain(faults).chain(after).collect())
    }

    /// Returns alternative lists of steps that move the incident's roles to the first node of the
    /// fault. There is one list for each side of the fault that may have had the witness or the
    /// deciding vote.
    pub(super) fn placements(&self) -> Result<Vec<Vec<Step>>, Error> {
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
            match own.any(|it| kind_of(it).is_replicated()) {
                true => step::fail_over(&role.name, &first.name, false),
                false => step::move_role(&role.name, Some(&first.name)),
            }
        }));
        let properties = &self.snapshot.cluster.properties;
        let favour = |(winner, loser): (&&NodeInfo, &&NodeInfo)| {
            if self.snapshot.witness().is_some() {
                let group = core
                    .first()
                    .filter(|it| it.owner.as_ref() != Some(&winner.name))
                    .filter(|_| winner.state != NodeState::Paused)?;
                return Some(step::move_role(&group.name, Some(&winner.name)));
            }
            let tie_breaker = "LowerQuorumPriorityNodeID";
            (properties.get(tie_breaker)?.number()? == 0)
                .then(|| step::set(Kind::Cluster, None, tie_breaker, loser.id))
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

    fn of_resource(&self, real: Option<&str>, fault: ResourceFault) -> Result<Step, Error> {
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
        let disk = found.disk.as_deref().unwrap_or_default();
        let group = found.group.clone();
        let resource = found.name.clone();
        let mut nodes = self.snapshot.nodes.iter().map(|node| &node.name);
        let sql = match fault {
            F::DiskOffline => return Ok(step::on_disk(disk, LunFault::Offline)),
            F::ReservationTaken => {
                let other = nodes.find(|node| found.owner.as_ref() != Some(node));
                let by = step::name(other.ok_or_else(|| lacks("other node"))?);
                return Ok(step::on_disk(disk, LunFault::PreemptReservation { by }));
            }
            F::Fails => {
                let fault = model::ResourceFault::Fail;
                return Ok(FaultKind::Resource {
                    group,
                    resource,
                    fault,
                }
                .into());
            }
            F::StaysBroken => {
                return Ok(step::broken_on(group, resource, Selector::of_names(nodes)));
            }
            F::Hangs => return Ok(deadlock(group, resource)),
            F::SqlStalls => SqlFault::Stalled,
            F::SqlUnresponsive => SqlFault::Unresponsive,
            F::SqlError => SqlFault::Error(SqlComponent::System),
            F::SqlDown => SqlFault::ServiceDown,
        };
        let fault = ProductFault::Sql(sql, None);
        Ok(FaultKind::Product {
            group,
            resource,
            fault,
        }
        .into())
    }
}

/// The next IsAlive call hangs; the resource works until its host process is ended.
fn deadlock(group: String, resource: String) -> Step {
    let fault = CallFault {
        effect: CallEffect::Hang,
        entry: Some(EntryName::IsAlive),
        on: None,
    };
    Step::Fault(model::Fault {
        heal_after: Some(Duration::from_secs(370)),
        ..model::Fault::of(FaultKind::Calls {
            group,
            resource,
            fault,
        })
    })
}

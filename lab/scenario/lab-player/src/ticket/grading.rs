//! The checks that every ticket has besides its own test.
//!
//! The author's repair sets the standard: a student's lab has to give clients what the lab gives
//! them after that repair, and no more. A failure is worded as the expectation that was missed, a
//! colon, and what was found.

use std::cell::OnceCell;
use std::time::Duration;

use admin_api::{Kind, ObjectRef, Operation, Value};
use base::{GroupId, NodeId, NodeSet, NodeState, ResourceState};
use lab_backend::observation::{NodeSeen, Observation};
use lab_backend::serving;
use lab_file::model::{Fault, FaultKind, NodeFault, Selector, Step};
use lab_report::report;
use lab_session::Session;
use lab_session::session::SessionCopy;
use lab_session::settling::Rest;

use super::service::{Identity, Provider, Service, roles};
use crate::player::play_for_ticket;

pub(super) const NO_COPY: &str = "a ticket needs the simulator";

/// The longest wait for a service, which outlasts the isolation of a host and the boot of a guest.
const OUTAGE_MAX: Duration = Duration::from_secs(600);

/// The time between a repair and the next failure, in which replicas catch up.
const QUIET: Duration = Duration::from_secs(300);

/// What the author's repair achieves.
pub(super) struct Standard {
    repaired: SessionCopy,
    services: Vec<Service>,
    /// The services that some loss of a node takes down even so.
    fragile: OnceCell<Result<Vec<String>, String>>,
}

impl Standard {
    /// Plays the repair on a copy of the broken lab. `known` are all resources that it has had.
    ///
    /// # Errors
    /// The repair does not pass. What it leaves broken would be asked of no student.
    pub(super) fn of(
        broken: &Session,
        repair: &[Step],
        known: &[Identity],
        seed: u64,
    ) -> Result<Self, String> {
        let mut stored = broken.copy().ok_or(NO_COPY)?;
        let repaired: &mut Session = &mut *stored;
        if let Some(row) = play_for_ticket(repaired, repair, seed, true).first_problem() {
            return Err(failure_in("repair", row));
        }
        settle(repaired);
        repaired.run_until(OUTAGE_MAX, |lab| {
            let world = lab.world();
            let model = &world.plan.model;
            let is_wanted = |role| model.of_group(role).any(|(id, _)| model.is_kept_online(id));
            roles(&world.plan)
                .all(|(role, _)| !is_wanted(role) || serving::group(world, role).is_ok())
        });
        repaired.run_until(QUIET, |_| false);
        Ok(Self {
            services: Service::all(repaired.world(), known),
            fragile: OnceCell::new(),
            repaired: stored,
        })
    }

    fn repaired(&self) -> &Session {
        &*self.repaired
    }

    /// Returns whether the author's repair forces quorum.
    pub(super) fn forces_quorum(&self) -> bool {
        !self.repaired().forced_nodes().is_empty()
    }

    /// Describes each service whose role, or a resource that its clients need, was deleted.
    pub(super) fn deletions(&self, lab: &Session) -> Vec<String> {
        let providers = Provider::all(&self.services, &lab.world().plan);
        let deletion = |service: &Service| {
            let name = &service.name;
            match providers.iter().find(|it| it.service.name == *name) {
                Some(it) => Some(format!("{name} has lost its resource {}", it.missing()?)),
                None => Some(format!("{name} was deleted")),
            }
        };
        let needed = self.services.iter().filter(|it| it.is_needed());
        needed.filter_map(deletion).collect()
    }

    /// Gives the roles and resources of a copy the names that the ticket's test uses.
    pub(super) fn restore_names(&self, copy: &mut Session) {
        let mut groups = Vec::new();
        let mut resources = Vec::new();
        for provider in Provider::all(&self.services, &copy.world().plan) {
            groups.push((provider.role, provider.service.name.clone()));
            resources.extend(
                provider
                    .original_names()
                    .map(|(id, name)| (id, name.to_owned())),
            );
        }
        for (id, name) in groups {
            let names = &copy.world().plan.names;
            let old = names.of_group(id);
            rename(copy, Kind::Group, "", &old, &name);
        }
        for (id, name) in resources {
            let path = copy.world().plan.names.of_resource(id);
            if let Some((role, old)) = path.split_once('/') {
                rename(copy, Kind::Resource, &format!("{role}/"), old, &name);
            }
        }
    }

    /// Returns why a copy does not serve all clients, now and after the loss of any one node.
    ///
    /// # Errors
    /// The loss of a node cannot be played.
    pub(super) fn failure(&self, copy: &mut Session) -> Result<Option<String>, String> {
        let providers = self.needed(copy);
        if let Some((name, why)) = outages(copy, &providers).first() {
            return Ok(Some(format!("the clients of {name} are served: {why}")));
        }
        if let Some(pinned) = providers.iter().find_map(|it| self.pinning(copy, it)) {
            return Ok(Some(pinned));
        }
        copy.run_until(QUIET, |_| false);
        for node in copy.observer().quorate().iter() {
            for (name, why) in outages_without(copy, node, &providers)? {
                if !self.fragile()?.contains(&name) {
                    let node = copy.world().plan.names.of_node(node);
                    return Ok(Some(format!("{name} survives the loss of {node}: {why}")));
                }
            }
        }
        Ok(None)
    }

    /// Describes what the author's repair puts in order and the student has left: a node, a core
    /// resource or a service. The ticket's test does not show it, since its steps may mend it.
    pub(super) fn left_undone(&self, copy: &mut Session) -> Option<String> {
        settle(copy);
        let own = copy.observe();
        let repaired = self.repaired().observe();
        let plan = &copy.world().plan;
        let members = members(copy)?;
        let is_up = |seen: &NodeSeen| seen.quorate && seen.state == NodeState::Up;
        let node = own.nodes.iter().find(|(node, seen)| {
            members.contains(**node) && !is_up(seen) && repaired.nodes.get(node).is_some_and(is_up)
        });
        if let Some((node, seen)) = node {
            let name = plan.names.of_node(*node);
            let state = seen.state.label();
            return Some(format!("the nodes are up: {name} is {state}"));
        }
        let state = |seen: &Observation, id| seen.resources.get(&id)?.state();
        let mut core = plan.model.of_group(lab_backend::CORE_GROUP);
        let is_online = |seen, id| state(seen, id) == Some(ResourceState::Online);
        if let Some((id, it)) =
            core.find(|&(id, _)| !is_online(&own, id) && is_online(&repaired, id))
        {
            let state = state(&own, id).map_or("on several nodes", ResourceState::label);
            return Some(format!(
                "the core resources are online: {} is {state}",
                it.name
            ));
        }
        self.needed(copy).iter().find_map(|it| {
            let why = it.outage(copy.world())?;
            Some(format!(
                "the clients of {} are served: {why}",
                it.service.name
            ))
        })
    }

    /// Returns the providers of the services that have clients.
    fn needed(&self, lab: &Session) -> Vec<Provider<'_>> {
        let mut providers = Provider::all(&self.services, &lab.world().plan);
        providers.retain(|it| it.service.is_needed());
        providers
    }

    /// Describes a role that can run on one node only, although the cluster has more. No loss of a
    /// node shows that while the others are down.
    fn pinning(&self, lab: &Session, provider: &Provider<'_>) -> Option<String> {
        let name = &provider.service.name;
        let original = self.repaired().world().plan.names.group(name)?;
        let node = only_owner(lab, provider.role)?;
        let node = lab.world().plan.names.of_node(node);
        only_owner(self.repaired(), original)
            .is_none()
            .then(|| format!("{name} survives the loss of {node}: it can run on no other node"))
    }

    fn fragile(&self) -> Result<&[String], &str> {
        let fragile = self.fragile.get_or_init(|| {
            let providers = self.needed(self.repaired());
            let mut names = Vec::new();
            for node in self.repaired().observer().quorate().iter() {
                let down = outages_without(self.repaired(), node, &providers)?;
                names.extend(down.into_iter().map(|(name, _)| name));
            }
            Ok(names)
        });
        fragile.as_deref().map_err(String::as_str)
    }
}

/// Returns the configured nodes; `None` without a cluster.
fn members(lab: &Session) -> Option<NodeSet> {
    let member = lab.world().snapshot(lab.observer().quorate().first()?)?;
    Some(middle::settings::Settings::read(&member.hive).configured())
}

/// Returns the only possible owner of a role in a cluster of several nodes.
fn only_owner(lab: &Session, role: GroupId) -> Option<NodeId> {
    let nodes = members(lab)?;
    let owners = lab.world().plan.model.possible_owners(role, nodes);
    owners
        .first()
        .filter(|_| owners.len() == 1 && nodes.len() > 1)
}

/// Renames a group, or a resource whose path begins with `prefix`. An object that has the new name
/// makes way.
fn rename(copy: &mut Session, kind: Kind, prefix: &str, old: &str, new: &str) {
    if old == new {
        return;
    }
    let displaced = format!("{new} (displaced)");
    for (old, new) in [(new, displaced.as_str()), (old, new)] {
        let operation = Operation::SetProperty {
            target: ObjectRef {
                kind,
                name: Some(format!("{prefix}{old}")),
            },
            name: "Name".to_owned(),
            value: Value::Text(new.to_owned()),
        };
        // If a name cannot be restored, the ticket's test reports the object as missing.
        if let Ok(mut underway) = copy.operate(&operation) {
            let limit = copy.world().now() + OUTAGE_MAX;
            while underway.poll(copy.world_mut()).is_none() && copy.world().now() < limit {
                copy.run_to_change(limit);
            }
            settle(copy);
        }
    }
}

/// Returns the services that stay down on a copy of the lab in which a node loses power.
fn outages_without(
    lab: &Session,
    node: NodeId,
    all: &[Provider<'_>],
) -> Result<Vec<(String, String)>, String> {
    let name = lab.world().plan.names.of_node(node);
    let fault = Fault {
        may_miss: true,
        ..Fault::of(FaultKind::Node {
            nodes: Selector::Name(name.clone()),
            fault: NodeFault::PowerOff,
        })
    };
    let mut copy = copy_of(lab).ok_or(NO_COPY)?;
    copy.inject(&fault)
        .map_err(|why| format!("the loss of {name} cannot be simulated: {why}"))?;
    Ok(outages(&mut copy, all))
}

/// Waits for the services, and returns the name of each that stays down, with the reason.
fn outages(lab: &mut Session, providers: &[Provider<'_>]) -> Vec<(String, String)> {
    settle(lab);
    lab.run_until(OUTAGE_MAX, |lab| {
        providers.iter().all(|it| it.outage(lab.world()).is_none())
    });
    let down = |it: &Provider<'_>| {
        let why = it.outage(lab.world())?;
        Some((it.service.name.clone(), why.to_string()))
    };
    providers.iter().filter_map(down).collect()
}

fn settle(lab: &mut Session) {
    let limit = lab.world().now() + OUTAGE_MAX;
    while let Some(next) = lab.unsettled_until(Rest::Settled)
        && lab.world().now() < limit
    {
        lab.run_to_change(next.min(limit));
    }
}

pub(super) fn failure_in(part: &str, row: &report::Step) -> String {
    let detail = row.detail.as_deref().unwrap_or_default();
    format!("the ticket's {part} fails in {}: {detail}", row.place())
}

pub(super) fn copy_of(session: &Session) -> Option<Box<Session>> {
    Some(session.copy()?)
}

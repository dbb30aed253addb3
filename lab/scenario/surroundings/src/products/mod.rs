//! Models of what runs on a cluster besides the cluster service: SQL Server, the guests of Hyper-V
//! and Storage Spaces Direct.
//!
//! They make the decisions that determine availability (reference section 16), and move no data.
//! Resource hosts reach them through [`Outside`](crate::outside::Outside), which only leaves notes
//! here or reads what was found last. Everything else happens in [`Products::update`], which a
//! backend calls after every change and at [`Products::deadline`].

mod availability;
mod guests;
mod health;
mod inputs;
mod log;
mod primary;
mod request;
mod spaces;

use std::collections::{BTreeMap, BTreeSet};

use base::migration::{Migration, PREPARE_MOVE, PREPARE_OFFLINE};
use base::{DiskId, NodeId, ProductEvent, RequestId, ResourceId, Timestamp, code};
use file::model::SqlFault;
use plan::products::Pool;
use top::api::AdminCommand;

pub use availability::AvailabilityGroup;
pub use guests::Guest;
use health::Health;
pub use inputs::Inputs;
use inputs::Turn;
pub use log::Commit;
pub use spaces::{Drive, Spaces};

use crate::FaultId;

/// What goes wrong with a product, until it is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProductFault {
    /// With the SQL Server of a resource on a node.
    Sql(ResourceId, NodeId, SqlFault),
    /// Live migrations of a virtual machine fail.
    Migration(ResourceId),
    /// So many drives of a node fail, in the pool of an array.
    Drives(usize, NodeId, u32),
}

/// A request of a product to the cluster service.
#[derive(Clone, Debug)]
pub struct Call {
    /// The node to ask.
    pub node: NodeId,
    /// What to ask.
    pub command: AdminCommand,
}

/// What a backend has to do after an update.
#[derive(Debug, Default)]
pub struct Effects {
    /// Events to log, each on its node.
    pub events: Vec<(NodeId, ResourceId, ProductEvent)>,
    /// Requests to make; their numbers go to [`Products::called`].
    pub calls: Vec<Call>,
    /// If they have changed: the virtual disks that no node can reach.
    pub detached: Option<BTreeSet<DiskId>>,
}

/// The state of all products of a lab.
#[derive(Clone, Debug, Default)]
pub struct Products {
    faults: Vec<(FaultId, ProductFault)>,
    groups: BTreeMap<ResourceId, AvailabilityGroup>,
    /// Of each resource of SQL Server, on each node where it runs.
    health: BTreeMap<ResourceId, BTreeMap<NodeId, Health>>,
    guests: BTreeMap<ResourceId, Guest>,
    /// The free bytes of the nodes that have a limit.
    free_memory: BTreeMap<NodeId, u64>,
    spaces: Spaces,
    /// Events of machines that are frozen, and log them when they go on.
    held: Vec<(NodeId, ResourceId, ProductEvent)>,
    deadline: Option<Timestamp>,
    /// The backend's count of changes at the last update; `None` if a note was left since.
    seen: Option<u64>,
}

impl Products {
    /// Whether there is nothing to update.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.health.is_empty() && self.guests.is_empty()
    }

    /// When the next update is due if nothing changes.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        self.deadline
    }

    /// Whether an update is due, given the backend's count of changes.
    #[must_use]
    pub fn is_due(&self, now: Timestamp, changes: u64) -> bool {
        self.seen != Some(changes) || self.deadline.is_some_and(|it| it <= now)
    }

    /// Whether a resource has started or stopped, or a fault has, since the last update.
    #[must_use]
    pub fn is_outdated(&self) -> bool {
        self.seen.is_none()
    }

    /// The model of an availability group.
    #[must_use]
    pub fn availability_group(&self, resource: ResourceId) -> Option<&AvailabilityGroup> {
        self.groups.get(&resource)
    }

    /// All availability groups.
    pub fn availability_groups(&self) -> impl Iterator<Item = (ResourceId, &AvailabilityGroup)> {
        self.groups.iter().map(|(id, it)| (*id, it))
    }

    /// The guest of a virtual machine.
    #[must_use]
    pub fn guest(&self, resource: ResourceId) -> Option<&Guest> {
        self.guests.get(&resource)
    }

    /// The pools of Storage Spaces Direct.
    #[must_use]
    pub fn spaces(&self) -> &Spaces {
        &self.spaces
    }

    /// Whether the next health check of a resource on a node fails.
    #[must_use]
    pub fn is_failing(&self, node: NodeId, resource: ResourceId) -> bool {
        let health = self.health.get(&resource).and_then(|it| it.get(&node));
        let (group, guest) = (self.groups.get(&resource), self.guests.get(&resource));
        health.is_some_and(Health::has_failed)
            || group.is_some_and(|it| it.has_lost_lease(node))
            || guest.is_some_and(Guest::has_failed)
    }

    /// Returns whether the SQL Server of a resource answers no client on a node.
    #[must_use]
    pub fn is_sql_silent(&self, node: NodeId, resource: ResourceId) -> bool {
        let has = |fault| self.has(ProductFault::Sql(resource, node, fault));
        has(SqlFault::Stalled) || has(SqlFault::ServiceDown)
    }

    /// Returns whether a guest is on its way to another node.
    #[must_use]
    pub fn has_migrating_guest(&self) -> bool {
        self.guests.values().any(|it| it.target().is_some())
    }

    /// Returns whether a guest runs, and waits for I/O to a volume that it has lost.
    #[must_use]
    pub fn has_waiting_guest(&self) -> bool {
        self.guests.values().any(Guest::is_waiting)
    }

    /// A fault begins.
    pub fn add_fault(&mut self, id: FaultId, fault: ProductFault) {
        self.faults.push((id, fault));
        self.seen = None;
    }

    /// Ends the faults of this number.
    pub fn heal(&mut self, id: FaultId) {
        self.faults.retain(|it| it.0 != id);
        self.seen = None;
    }

    /// Drives of a pool, by their numbers, enter storage maintenance mode or leave it. See
    /// [`Spaces::lost_without`] for whether they should.
    pub fn set_maintenance(&mut self, pool: &Pool, drives: &[u32], on: bool) {
        self.spaces.set_maintenance(pool, drives, on);
        self.seen = None;
    }

    /// A resource is about to go offline gracefully, which saves a guest.
    pub fn prepare_offline(&mut self, resource: ResourceId) {
        self.guests
            .get_mut(&resource)
            .into_iter()
            .for_each(Guest::prepare_offline);
    }

    /// Tells the number of a request in [`Effects::calls`].
    pub fn called(&mut self, command: &AdminCommand, request: RequestId) {
        match command {
            AdminCommand::ReportReplicas { resource, .. } => {
                let group = self.groups.get_mut(resource);
                group.into_iter().for_each(|it| it.called(request));
            }
            _ => self.spaces.called(request),
        }
    }

    /// Lets the time since the last update pass, and then acts on what is so now.
    pub fn update(&mut self, inputs: Inputs<'_>) -> Effects {
        let faults: Vec<ProductFault> = self.faults.iter().map(|it| it.1).collect();
        let mut turn = Turn::new(inputs, faults, std::mem::take(&mut self.held));
        self.update_sql(&mut turn);
        self.free_memory = guests::update(&mut self.guests, &mut turn);
        self.spaces.update(&mut turn);
        let events = &mut turn.effects.events;
        events.retain(|it| inputs.powered.contains(it.0));
        self.held = events
            .extract_if(.., |it| !inputs.awake.contains(it.0))
            .collect();
        (self.deadline, self.seen) = (turn.deadline, Some(inputs.changes));
        turn.effects
    }

    fn update_sql(&mut self, turn: &mut Turn<'_>) {
        let servers = &turn.inputs.plan.products.sql;
        self.health.retain(|id, _| servers.contains_key(id));
        self.groups.retain(|id, _| servers.contains_key(id));
        for (id, server) in servers {
            if !server.replicas.is_empty() {
                self.groups
                    .entry(*id)
                    .or_default()
                    .update(*id, server, turn);
            }
            for (node, health) in self.health.entry(*id).or_default() {
                health.update((*id, *node), server, turn);
            }
        }
    }

    /// Whether a resource may come online on a node; an error is a Windows error number.
    pub(crate) fn admit(&mut self, node: NodeId, resource: ResourceId) -> Result<(), u32> {
        let has = |fault| self.has(ProductFault::Sql(resource, node, fault));
        let refusal = match self.groups.get(&resource) {
            _ if has(SqlFault::ServiceDown) => Some(ProductEvent::ServiceDown),
            _ if has(SqlFault::Stalled) => Some(ProductEvent::DiagnosticsLost),
            group => group.and_then(|it| it.refusal(node)),
        };
        let Some(event) = refusal else { return Ok(()) };
        self.held.push((node, resource, event));
        self.seen = None;
        Err(code::RESOURCE_FAILED)
    }

    /// A resource has begun to run on a node, or has ended there.
    pub(crate) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        self.seen = None;
        if let Some(health) = self.health.get_mut(&resource) {
            health.remove(&node);
            health.extend(runs.then(|| (node, Health::default())));
        }
        if let Some(group) = self.groups.get_mut(&resource) {
            group.set_hosted(node, runs);
        }
        if let Some(guest) = self.guests.get_mut(&resource) {
            guest.set_running(node, runs);
        }
    }

    /// The answer to a control code that announces a move or an Offline; `None` for other codes.
    pub(crate) fn control(
        &mut self,
        resource: ResourceId,
        (code, input): (u32, &[u8]),
    ) -> Option<Result<(), u32>> {
        if code == PREPARE_OFFLINE {
            self.prepare_offline(resource);
            return Some(Ok(()));
        }
        let migration = Migration::from_input(input).filter(|_| code == PREPARE_MOVE)?;
        let fails = self.has(ProductFault::Migration(resource));
        self.seen = None;
        Some(guests::prepare_move(
            &mut self.guests,
            resource,
            migration,
            self.free_memory.get(&migration.1).copied(),
            fails,
        ))
    }

    /// Whether a guest is on its way to a node, which keeps memory for it.
    pub(crate) fn is_arriving(&self, node: NodeId, resource: ResourceId) -> bool {
        self.guest(resource)
            .is_some_and(|it| it.target() == Some(node))
    }

    fn has(&self, fault: ProductFault) -> bool {
        self.faults.iter().any(|it| it.1 == fault)
    }
}

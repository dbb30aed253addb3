//! Models of the products that run on a cluster: SQL Server, the guests of Hyper-V, Storage
//! Spaces Direct and replicated disks.
//!
//! They make the decisions that determine availability (reference section 16), and move no data.
//! Resource hosts reach them through [`Outside`](crate::outside::Outside), which only records
//! changes here or reads the last results. Everything else happens in [`Products::update`], which a
//! backend calls after every change and at [`Products::deadline`].

mod availability;
mod balancers;
mod guest;
mod guests;
mod health;
mod inputs;
mod instance;
mod log;
mod pool_votes;
mod primary;
mod product;
mod replica;
mod replicated_disk;
mod replication;
mod request;
mod spaces;
mod sql;
mod starts;
mod warm_up;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::migration::Migration;
use base::{DiskId, NodeId, NodeSet, ProductEvent, RequestId, ResourceId, Timestamp, code};
use lab_file::model::{AssumedTimes, GuestState, SqlFault};
use lab_plan::Plan;
use lab_plan::products::Pool;
use top::api::AdminCommand;

pub use availability::AvailabilityGroup;
pub use balancers::Balancers;
pub use guest::Guest;
use guests::Guests;
use health::Health;
pub use inputs::Inputs;
use inputs::Update;
pub use log::Commit;
use product::Product;
pub use product::Service;
pub use replicated_disk::ReplicatedDisk;
pub use spaces::{Drive, Spaces};

use crate::FaultId;

/// A fault of a product, which lasts until it is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProductFault {
    /// A fault of a resource's SQL Server on a node.
    Sql(ResourceId, NodeId, SqlFault),
    /// Live migrations of a virtual machine fail.
    Migration(ResourceId),
    /// Drives fail: the index of the pool's array, the node, and the number of drives.
    Drives(usize, NodeId, u32),
}

/// A request of a product to the cluster service.
#[derive(Clone, Debug)]
pub struct Call {
    /// The node that receives the request.
    pub node: NodeId,
    /// The command.
    pub command: AdminCommand,
}

/// The work that a backend must do after an update.
#[derive(Debug, Default)]
pub struct Effects {
    /// Events to log, each with the node that logs it and the resource that it concerns.
    pub events: Vec<(NodeId, ResourceId, ProductEvent)>,
    /// Requests to send; their ids must be passed to [`Products::called`].
    pub calls: Vec<Call>,
    /// The virtual disks that no node can reach; `None` if that set has not changed.
    pub detached: Option<BTreeSet<DiskId>>,
    /// The nodes that reach each replicated disk; `None` unless those or
    /// [`ReplicatedDisk::standby`] have changed.
    pub sources: Option<BTreeMap<DiskId, NodeSet>>,
    /// Whether a replicated disk has begun or ceased to hold writes.
    pub changes_held_writes: bool,
    /// Whether the quorum of a pool depends on which of its drives vote.
    pub rests_on_pool_votes: bool,
}

/// The state of all products of a lab.
#[derive(Clone, Debug, Default)]
pub struct Products {
    faults: Vec<(FaultId, ProductFault)>,
    balancers: Balancers,
    sql: sql::Sql,
    warm_ups: warm_up::WarmUps,
    times: AssumedTimes,
    guests: Guests,
    spaces: Spaces,
    replication: replication::Replication,
    /// Events that are not logged yet, such as those of frozen machines.
    held: Vec<(NodeId, ResourceId, ProductEvent)>,
    deadline: Option<Timestamp>,
    /// The resources that have started, stopped or warmed up since [`Self::take_touched`].
    touched: BTreeSet<ResourceId>,
    /// The backend's counter of changes to the lab, as of the last update; `None` if the products'
    /// own state has changed since.
    seen: Option<u64>,
}

impl Products {
    /// Creates the products of a lab at its start.
    pub(crate) fn of(plan: &Plan) -> Self {
        Self {
            replication: replication::Replication::of(plan),
            ..Self::default()
        }
    }

    /// Returns whether there is nothing to update.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sql.health.is_empty() && self.guests.is_empty() && self.balancers.is_empty()
    }

    /// Returns when the next update is due if nothing changes.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        self.deadline
    }

    /// Returns whether an update is due, given the backend's count of changes.
    #[must_use]
    pub fn is_due(&self, now: Timestamp, changes: u64) -> bool {
        self.seen != Some(changes) || self.deadline.is_some_and(|it| it <= now)
    }

    /// Returns whether a resource or a fault has started or stopped since the last update.
    #[must_use]
    pub fn is_outdated(&self) -> bool {
        self.seen.is_none()
    }

    /// Returns the resources that may run or serve differently than at the last call, unless
    /// faults or replicated disks are the reason.
    pub fn take_touched(&mut self) -> BTreeSet<ResourceId> {
        let mut touched = std::mem::take(&mut self.touched);
        touched.extend(self.guests.take_touched());
        touched.extend(self.sql.take_touched());
        touched.extend(self.balancers.addresses());
        touched
    }

    /// Returns the model of an availability group.
    #[must_use]
    pub fn availability_group(&self, resource: ResourceId) -> Option<&AvailabilityGroup> {
        self.sql.groups.get(&resource)
    }

    /// Returns all availability groups.
    pub fn availability_groups(&self) -> impl Iterator<Item = (ResourceId, &AvailabilityGroup)> {
        self.sql.groups.iter().map(|(id, it)| (*id, it))
    }

    /// Returns the guest of a virtual machine.
    #[must_use]
    pub fn guest(&self, resource: ResourceId) -> Option<&Guest> {
        self.guests.get(resource)
    }

    /// Returns all guests, in the order of their resources.
    pub fn guests(&self) -> impl Iterator<Item = (ResourceId, &Guest)> {
        self.guests.iter()
    }

    /// Returns the load balancers.
    #[must_use]
    pub fn balancers(&self) -> &Balancers {
        &self.balancers
    }

    /// Returns the pools of Storage Spaces Direct.
    #[must_use]
    pub fn spaces(&self) -> &Spaces {
        &self.spaces
    }

    /// Returns the model of a replicated disk.
    #[must_use]
    pub fn replicated_disk(&self, disk: DiskId) -> Option<&ReplicatedDisk> {
        self.replication.disks.get(&disk)
    }

    /// Returns whether the next health check of a resource on a node fails.
    #[must_use]
    pub fn is_failing(&self, node: NodeId, resource: ResourceId) -> bool {
        let health = self.sql.health.get(&resource).and_then(|it| it.get(&node));
        let group = self.sql.groups.get(&resource);
        let guest = self.guests.get(resource);
        health.is_some_and(Health::has_failed)
            || group.is_some_and(|it| it.has_lost_lease(node))
            || guest.is_some_and(Guest::has_failed)
    }

    /// Returns whether the SQL Server of a resource answers no client on a node.
    #[must_use]
    pub fn is_sql_silent(&self, node: NodeId, resource: ResourceId) -> bool {
        sql::is_silent(node, resource, &self.faults)
    }

    /// Returns whether a resource's guest still boots, its databases still recover, or its load
    /// balancer has yet to find it.
    #[must_use]
    pub fn is_warming_up(&self, resource: ResourceId) -> bool {
        self.warm_ups.has(resource) || self.balancers.awaits_probe(resource)
    }

    /// Returns why a product keeps a resource from serving its clients, if one does. `of_disks`
    /// gives the outage of the resource's disks, which explains more than any product but a guest
    /// that is paused or being saved. With the reason comes the key below `times` that says how
    /// long it lasts, if one does.
    pub fn outage(
        &self,
        of: &Service<'_>,
        of_disks: impl FnOnce() -> Option<String>,
    ) -> Option<(String, Option<&'static str>)> {
        let [guests, others @ ..] = self.all();
        let outage = |it: &dyn Product| it.outage(of, &self.faults);
        if let Some(why) = outage(guests) {
            let is_paused = self.guest(of.resource)?.state() == GuestState::PausedCritical;
            return Some((why, (!is_paused).then_some("guest-save")));
        }
        let why = of_disks().or_else(|| others.into_iter().find_map(outage));
        why.map(|why| (why, None)).or_else(|| self.warm_up(of))
    }

    /// Returns whether any guest boots, any database recovers, or any product is busy otherwise.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        !self.warm_ups.is_empty() || self.all().iter().any(|it| it.is_busy())
    }

    /// Returns how long products may take to notice a lost node or network; `None` if all rely on
    /// the cluster for that.
    #[must_use]
    pub fn detection_time(&self, plan: &Plan) -> Option<Duration> {
        let all = self.all().into_iter();
        all.filter_map(|it| it.detection_time(plan)).max()
    }

    /// Returns the node on which a resource of SQL Server runs.
    #[must_use]
    pub fn sql_host(&self, resource: ResourceId) -> Option<NodeId> {
        self.sql.servers.get(&resource).copied()
    }

    /// Returns whether a guest is on its way to another node.
    #[must_use]
    pub fn has_migrating_guest(&self) -> bool {
        self.guests.active().any(|(_, it)| it.target().is_some())
    }

    /// Returns whether a guest runs, and waits for I/O to a volume that is lost or full.
    #[must_use]
    pub fn has_waiting_guest(&self) -> bool {
        self.guests.active().any(|(_, it)| it.is_waiting())
    }

    /// Injects a fault.
    pub fn add_fault(&mut self, id: FaultId, fault: ProductFault) {
        self.faults.push((id, fault));
        self.seen = None;
    }

    /// Heals the faults with this id.
    pub fn heal(&mut self, id: FaultId) {
        self.faults.retain(|(active, _)| *active != id);
        self.seen = None;
    }

    /// Turns storage maintenance mode on or off for the drives with these numbers. Use
    /// [`Spaces::lost_without`] to check that this is safe.
    pub fn set_maintenance(&mut self, pool: &Pool, drives: &[u32], on: bool) {
        self.spaces.set_maintenance(pool, drives, on);
        self.seen = None;
    }

    /// Makes the destination of a replicated disk its source, even if that loses writes.
    pub fn force_source(&mut self, disk: DiskId, now: Timestamp) {
        if let Some(disk) = self.replication.disks.get_mut(&disk) {
            disk.force(now);
            self.seen = None;
        }
    }

    /// Suspends the replication of a disk, or with `false` resumes it.
    pub fn suspend_replication(&mut self, disk: DiskId, is_suspended: bool, now: Timestamp) {
        if let Some(disk) = self.replication.disks.get_mut(&disk) {
            disk.set_suspended(is_suspended, now);
            self.seen = None;
        }
    }

    /// Announces that a resource is about to go offline gracefully, so that its guest is saved.
    pub fn prepare_offline(&mut self, resource: ResourceId) {
        if let Some(guest) = self.guests.change(resource) {
            guest.prepare_offline();
        }
    }

    /// Turns a saved guest off; returns whether the guest is off.
    pub fn discard_saved_state(&mut self, resource: ResourceId) -> bool {
        self.seen = None;
        let guest = self.guests.change(resource);
        guest.is_some_and(Guest::discard_saved_state)
    }

    /// Records that a node has begun to save a guest that it runs, or has given that up.
    pub fn set_saving(&mut self, node: NodeId, resource: ResourceId, is_saving: bool) {
        let guest = self.guests.change(resource);
        if let Some(guest) = guest.filter(|it| it.host().is_none_or(|host| host == node)) {
            guest.is_saving = is_saving;
        }
    }

    /// Records the id that the backend gave to a request from [`Effects::calls`].
    pub fn called(&mut self, command: &AdminCommand, request: RequestId) {
        match command {
            AdminCommand::ReportReplicas { resource, .. } => {
                let group = self.sql.groups.get_mut(resource);
                group.into_iter().for_each(|it| it.called(request));
            }
            AdminCommand::ReportDestination { disk, .. } => {
                if let Some(report) = self.replication.reports.get_mut(disk) {
                    report.called(request);
                }
            }
            AdminCommand::MoveGroup { .. } | AdminCommand::OnlineGroup { .. }
                if self
                    .sql
                    .groups
                    .values_mut()
                    .any(|it| it.follower.called(request)) => {}
            _ => self.spaces.called(request),
        }
    }

    /// Advances all models to the current time and state of the lab; returns their effects.
    pub fn update(&mut self, inputs: Inputs<'_>) -> Effects {
        let faults: Vec<ProductFault> = self.faults.iter().map(|(_, fault)| *fault).collect();
        let mut update = Update::new(inputs, faults, std::mem::take(&mut self.held));
        self.balancers.update(&mut update);
        self.sql.update(&mut update);
        self.guests.update(&mut update);
        self.spaces.update(&mut update);
        self.replication.update(&mut update);
        self.update_warm_ups(&mut update);
        self.balancers.begin_probes(&mut update, &self.warm_ups);
        let events = &mut update.effects.events;
        events.retain(|(node, ..)| inputs.powered.contains(*node));
        self.held = events
            .extract_if(.., |(node, ..)| !inputs.awake.contains(*node))
            .collect();
        (self.deadline, self.seen) = (update.deadline, Some(inputs.changes));
        update.effects
    }

    fn warm_up(&self, of: &Service<'_>) -> Option<(String, Option<&'static str>)> {
        // In a split brain the other side's primary may be the one that recovers.
        let is_here = self.sql_host(of.resource).is_none_or(|it| it == of.node);
        (is_here && self.warm_ups.has(of.resource)).then(|| {
            let name = of.name();
            match self.guest(of.resource) {
                Some(_) => (
                    format!("the guest of {name} is still booting"),
                    Some("guest-boot"),
                ),
                None => (format!("{name} still recovers"), Some("database-recovery")),
            }
        })
    }

    fn update_warm_ups(&mut self, update: &mut Update<'_>) {
        self.times = update.inputs.plan.times;
        for resource in self.warm_ups.update(update) {
            self.touched.insert(resource);
            if let Some(host) = self.guest(resource).and_then(Guest::host) {
                update.log(host, resource, ProductEvent::GuestReady);
            } else if let Some(host) = self.sql_host(resource) {
                update.log(host, resource, ProductEvent::DatabasesRecovered);
            }
        }
    }

    fn all(&self) -> [&dyn Product; 5] {
        [
            &self.guests,
            &self.sql,
            &self.balancers,
            &self.spaces,
            &self.replication,
        ]
    }

    /// Checks whether a resource may come online on a node; an error is a Windows error number.
    pub(crate) fn admit(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        now: Timestamp,
    ) -> Result<(), u32> {
        if self.balancers.is_port_in_use(node, resource) {
            self.log(node, resource, ProductEvent::ProbePortInUse);
            return Err(code::PORT_IN_USE);
        }
        let has = |fault| self.has(ProductFault::Sql(resource, node, fault));
        let is_down = has(SqlFault::ServiceDown);
        let is_stalled = has(SqlFault::Stalled);
        let group = self.sql.groups.get(&resource);
        if self
            .sql
            .starts
            .waits((resource, node), is_stalled && !is_down, now)
            || group.is_some_and(|it| it.awaits_instance(node))
        {
            return Err(code::IO_PENDING);
        }
        let refusal = match group {
            _ if is_down => Some(ProductEvent::ServiceDown),
            _ if is_stalled => Some(ProductEvent::DiagnosticsLost),
            group => group.and_then(|it| it.refusal(node)),
        };
        let Some(event) = refusal else { return Ok(()) };
        self.log(node, resource, event);
        Err(code::RESOURCE_FAILED)
    }

    /// Logs an event with the next update.
    pub(crate) fn log(&mut self, node: NodeId, resource: ResourceId, event: ProductEvent) {
        self.held.push((node, resource, event));
        self.seen = None;
    }

    /// Records that a resource has started or stopped on a node.
    pub(crate) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        self.seen = None;
        self.touched.insert(resource);
        self.balancers.set_running(node, resource, runs);
        if self.sql.set_running(node, resource, runs) && runs {
            self.warm_ups.begin(resource, self.times.database_recovery);
        }
        if let Some(guest) = self.guests.change(resource) {
            let boots = guest.boots();
            guest.set_running(node, runs);
            if guest.boots() > boots {
                self.warm_ups.begin(resource, self.times.guest_boot);
            }
        }
    }

    /// Checks whether a guest can move, and begins the move; `obstacle` and an error are Windows
    /// error numbers.
    pub(crate) fn prepare_move(
        &mut self,
        resource: ResourceId,
        (kind, to): (Migration, NodeId),
        obstacle: Option<u32>,
    ) -> Result<(), u32> {
        let fails = kind == Migration::Live && self.has(ProductFault::Migration(resource));
        let obstacle = obstacle.or(fails.then_some(code::RESOURCE_FAILED));
        self.seen = None;
        self.guests.prepare_move(resource, (kind, to), obstacle)
    }

    /// Announces that `to` starts a virtual machine which `from` still runs.
    pub(crate) fn take_over(&mut self, resource: ResourceId, from: NodeId, to: NodeId) {
        if !self.has(ProductFault::Migration(resource)) {
            self.guests.take_over(resource, from, to);
        }
    }

    /// Returns the guests that are on their way to a node.
    pub(crate) fn arriving(&self, node: NodeId) -> impl Iterator<Item = ResourceId> {
        let active = self.guests.active();
        active.filter_map(move |(id, it)| (it.target() == Some(node)).then_some(id))
    }

    fn has(&self, fault: ProductFault) -> bool {
        self.faults.iter().any(|(_, active)| *active == fault)
    }
}

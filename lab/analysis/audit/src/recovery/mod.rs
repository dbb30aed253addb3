//! Plays an administrator's commands on a copy of a cluster of which some objects are down.

mod action;
mod history;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::Snapshot;
use admin_api::snapshot::ResourceInfo;
use base::{GroupId, ResourceId, ResourceState};
use lab_backend::{Backend, serving};
use lab_file::model::ReplicaState;
use sim::Session;

use crate::Error;
use crate::baseline::{Baseline, Role};
use crate::remedy::Remedy;
use crate::simulated::SimulatedCluster;
use crate::step::Step;
use crate::subject::{Subject, extended};
use crate::trial::perform;
use steps::{leave, power_off};

pub use action::{Action, DownObject, Replica, ReplicationReversal};
pub use history::{GroupHistory, ReplicatedDisk};

/// The time in which the cluster notices the damage, and gives up waiting for votes.
const DAMAGE_SHOWS: Duration = Duration::from_secs(180);
/// The time that a command gets before the next one is given.
const COMMAND_TAKES: Duration = Duration::from_secs(30);
/// The time that objects get to come back, and the interval in which they are checked.
const RETURN_MAX: Duration = Duration::from_secs(900);
const INTERVAL: Duration = Duration::from_secs(10);

/// A cluster that has formed in the simulator, and has then lost some objects.
#[derive(Debug)]
pub struct DamagedCopy<'a> {
    subject: &'a Subject,
    /// The roles that ran before the damage.
    roles: BTreeMap<GroupId, Role>,
    snapshot: Snapshot,
    session: Session,
    /// The roles that were down by themselves, and so do not return with the cluster.
    stopped: Vec<GroupId>,
    /// The availability groups whose history it has.
    known: Vec<GroupHistory>,
}

/// One attempt to repair a [`DamagedCopy`].
#[derive(Debug)]
pub struct RepairAttempt<'c, 'a> {
    copy: &'c DamagedCopy<'a>,
    session: Session,
    /// Whether quorum was forced, after which availability groups wait for a forced failover.
    is_forced: bool,
}

impl<'a> DamagedCopy<'a> {
    /// Takes these objects down on a copy of `cluster` unless they are down as listed. Nodes lose
    /// their power. The copy gets the spare witness and the paused nodes that the `planned`
    /// commands need. Its availability groups first get their `histories`.
    ///
    /// # Errors
    /// The cluster does not form.
    pub fn of<'p>(
        cluster: &'a SimulatedCluster,
        down: &[DownObject],
        histories: &[GroupHistory],
        planned: impl Iterator<Item = &'p Action> + Clone,
    ) -> Result<Self, Error> {
        let subject = cluster.subject();
        let spare = planned.clone().find_map(|it| match it {
            Action::SetWitness(witness) => witness.keys(&extended(&subject.text, &[]).ok()?),
            _ => None,
        });
        let baseline = match spare.map(Remedy::of_keys) {
            Some(spare) => &Baseline::form(subject, &[&spare])?,
            None => cluster.baseline()?,
        };
        let snapshot = baseline.snapshot.clone();
        let mut copy = Self {
            snapshot: snapshot.ok_or_else(|| Error::Lab("the copy has no quorum".to_owned()))?,
            session: baseline.session(),
            stopped: Vec::new(),
            known: Vec::new(),
            roles: baseline.roles.clone(),
            subject,
        };
        copy.stopped = down.iter().filter_map(|it| copy.role_of(it)).collect();
        copy.relive(histories)?;
        let replicas = Vec::from_iter(down.iter().filter_map(|it| match it {
            DownObject::Replica(replica) => Some(replica),
            _ => None,
        }));
        let roles = BTreeSet::from_iter(replicas.iter().map(|it| &it.role));
        let roles = roles.iter().filter(|it| copy.lacks_history(it));
        let suspensions = roles.filter_map(|it| copy.suspend(it, &replicas));
        let cuts = planned.clone().flat_map(|it| copy.cut_replication(it));
        let pauses = planned.filter_map(|it| copy.pause(it));
        let stops = down.iter().filter_map(|it| copy.stop(it));
        let nodes = down.iter().filter_map(|it| match it {
            DownObject::Node(node) => copy.node(node),
            _ => None,
        });
        // Nodes that left one by one may have left the cluster its quorum, by its dynamic votes.
        let leaves = nodes
            .clone()
            .filter(|_| !down.contains(&DownObject::Cluster));
        let steps = pauses
            .chain(cuts)
            .chain(suspensions.flatten())
            .chain(stops)
            .chain(Some(Step::Run(DAMAGE_SHOWS)))
            .chain(leaves.flat_map(|it| leave(it)))
            .chain(power_off(nodes));
        copy.damage(&Vec::from_iter(steps))?;
        if down.contains(&DownObject::Cluster) && copy.has_quorum() {
            let all = power_off(copy.snapshot.nodes.iter().map(|it| &it.name));
            copy.damage(&Vec::from_iter(all))?;
        }
        Ok(copy)
    }

    fn damage(&mut self, steps: &[Step]) -> Result<(), Error> {
        let mut steps = steps.iter().chain([&Step::Run(DAMAGE_SHOWS)]);
        steps
            .try_for_each(|it| perform(&mut self.session, it).map(drop))
            .map_err(Error::Lab)
    }

    /// Returns whether the copy has an object, and that is down.
    #[must_use]
    pub fn has_down(&self, target: &DownObject) -> bool {
        self.is_up(&self.session, target) == Some(false)
    }

    /// Returns whether the copy has quorum in spite of the damage.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        !self.session.observer().quorate().is_empty()
    }

    /// Begins an attempt, which leaves the copy as it is.
    #[must_use]
    pub fn attempt(&self) -> RepairAttempt<'_, 'a> {
        RepairAttempt {
            copy: self,
            session: self.session.clone(),
            is_forced: false,
        }
    }

    fn node(&self, real: &str) -> Option<&String> {
        let mut names = self.snapshot.nodes.iter().map(|it| &it.name);
        names.find(|it| self.subject.stands_for(it, real))
    }

    fn role(&self, real: &str) -> Option<&String> {
        let mut names = self.snapshot.groups.iter().map(|it| &it.name);
        names.find(|it| self.subject.stands_for(it, real))
    }

    fn resource(&self, real: &str) -> Option<&ResourceInfo> {
        self.subject.resources(&self.snapshot, real).next()
    }

    fn availability_group(&self, role: &str) -> Option<&ResourceInfo> {
        let role = self.role(role)?;
        let mut all = self.snapshot.resources.iter();
        all.find(|it| it.group == *role && it.replicas.is_some())
    }

    fn resource_id(&self, resource: &ResourceInfo) -> Option<ResourceId> {
        self.session
            .world()
            .plan
            .names
            .resource(&resource.group, &resource.name)
    }

    fn role_of(&self, target: &DownObject) -> Option<GroupId> {
        self.session.world().plan.names.group(match target {
            DownObject::Role(role) => self.role(role)?,
            DownObject::Resource(name) => &self.resource(name)?.group,
            _ => return None,
        })
    }

    /// Returns whether an object works in a simulation; `None` if the copy lacks it.
    fn is_up(&self, session: &Session, target: &DownObject) -> Option<bool> {
        let world = session.world();
        let observer = session.observer();
        let is_online = |id| observer.resource(id).state() == Some(ResourceState::Online);
        Some(match target {
            DownObject::Cluster => !observer.quorate().is_empty(),
            DownObject::Node(node) => {
                observer
                    .node(world.plan.names.node(self.node(node)?)?)
                    .quorate
            }
            DownObject::Witness => is_online(world.plan.witness_resource?),
            DownObject::Role(_) => serving::group(world, self.role_of(target)?).is_ok(),
            DownObject::Resource(name) => is_online(self.resource_id(self.resource(name)?)?),
            DownObject::Replica(replica) => {
                let group = self.resource_id(self.availability_group(&replica.role)?)?;
                let node = world.plan.names.node(self.node(&replica.node)?)?;
                matches!(
                    world
                        .outside
                        .products()
                        .availability_group(group)?
                        .state(node),
                    ReplicaState::Synchronized | ReplicaState::Synchronizing
                )
            }
        })
    }
}

impl RepairAttempt<'_, '_> {
    /// Gives a command. Returns the cluster's reason if it refuses.
    ///
    /// # Errors
    /// The copy cannot play the command, or lacks an object of it.
    pub fn act(&mut self, action: &Action) -> Result<Option<String>, Error> {
        let unplayable = || Error::Lab("the copy cannot simulate it".to_owned());
        let mut refusal = None;
        for step in &self.copy.steps(action).ok_or_else(unplayable)? {
            refusal = refusal.or(perform(&mut self.session, step).map_err(|_| unplayable())?);
        }
        self.is_forced |= matches!(action, Action::ForceQuorum(_));
        if !matches!(action, Action::StartRole(_)) {
            self.run(COMMAND_TAKES);
        }
        Ok(refusal)
    }

    /// Waits until these objects are back, and returns the real names of those that stay down. The
    /// cluster counts with its roles.
    pub fn wait_for(&mut self, targets: &[DownObject]) -> Vec<String> {
        let end = self.session.world().now() + RETURN_MAX;
        loop {
            self.run(INTERVAL);
            let down = Vec::from_iter(targets.iter().flat_map(|it| self.still_down(it)));
            if down.is_empty() || self.session.world().now() >= end {
                return down;
            }
        }
    }

    fn still_down(&self, target: &DownObject) -> Vec<String> {
        let copy = self.copy;
        if copy.is_up(&self.session, target) == Some(false) {
            return vec![target.to_string()];
        }
        let roles = copy.roles.iter();
        let roles = roles.filter(|(id, role)| {
            let waits = || {
                let name = copy.subject.name(&role.name);
                self.is_forced && copy.availability_group(name).is_some()
                    || copy
                        .known
                        .iter()
                        .any(|it| it.role == name && it.is_forced_since)
            };
            *target == DownObject::Cluster
                && !copy.stopped.contains(id)
                && !role.is_up(**id, self.session.world())
                && !waits()
        });
        roles
            .map(|(_, role)| copy.subject.name(&role.name).to_owned())
            .collect()
    }

    fn run(&mut self, time: Duration) {
        let _cannot_fail = perform(&mut self.session, &Step::Run(time));
    }
}

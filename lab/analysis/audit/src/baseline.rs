//! The simulated cluster before any failure. It is formed once, and cloned for each failure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use admin_api::{DefectKind, Snapshot};
use base::restype::{ResourceKind, Runner};
use base::{GroupId, GroupState, ResourceId, ResourceState};
use import::Location;
use lab_backend::{Backend, serving};
use lab_file::model::{Lab, Seed};
use lab_player::workload::CachedName;
use lab_report::report::Step;
use sim::{Options, Session, World};

use crate::Error;
use crate::copies::Copies;
use crate::failure::Failure;
use crate::pauses::{StoragePause, longest_hold};
use crate::remedy::{Effect, Remedy};
use crate::subject::{Subject, extended};
use crate::zones::{self, Zones};

/// The timeout for a snapshot of the cluster.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// A virtual machine that waits longer than this for its lost node counts as down.
const ISOLATION_MAX: Duration = Duration::from_secs(3_600);
/// How much of the log of a cluster's start each trial gets a copy of.
const LOG_ENTRIES_MAX: usize = 8_192;
/// A memory size in bytes that exceeds the needs of any lab's virtual machines.
const AMPLE_MEMORY: u64 = 1 << 60;

/// A group that runs before any failure, and is expected to run after it.
#[derive(Clone, Debug)]
pub(crate) struct Role {
    pub(crate) name: String,
    pub(crate) state: GroupState,
    pub(crate) owner: Option<String>,
    /// The role's main resource, such as SQL Server; none if it has only disks, names and
    /// addresses.
    pub(crate) main: Option<String>,
    /// Whether it is an availability group whose primary is in a failover cluster instance.
    pub(crate) is_in_instance: bool,
    /// Whether the role or its failover cluster instance has a disk, or is a virtual machine on a
    /// shared volume.
    pub(crate) has_storage: bool,
    pub(crate) copies: Copies,
    /// The networks of its addresses.
    pub(crate) networks: Vec<String>,
    /// The role's resources that are online before the failure.
    needs: BTreeSet<ResourceId>,
    /// The role's names as a client has resolved them before the failure.
    pub(crate) names: Vec<CachedName>,
}

impl Role {
    /// Returns whether the role serves clients with all resources that were online before the
    /// failure.
    pub(crate) fn is_up(&self, id: GroupId, world: &World) -> bool {
        serving::group_with(world, id, &|it| self.needs.contains(&it)).is_ok()
    }
}

/// A cluster that has formed.
#[derive(Debug)]
pub(crate) struct Baseline {
    /// The simulation. A session is not `Sync`, so threads clone it under this lock.
    session: Mutex<Session>,
    pub(crate) lab: Lab,
    /// The cluster's state; `None` if it has no quorum.
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) roles: BTreeMap<GroupId, Role>,
    /// Descriptions of the setup steps that did not pass, and of the invariants that did not hold.
    pub(crate) troubles: Vec<String>,
    pub(crate) zones: Zones,
    /// The listed defects of each kind, as one clause.
    pub(crate) defects: BTreeMap<DefectKind, String>,
    /// The members that lack a path to a disk.
    pub(crate) pathless: Vec<String>,
    /// The location of the witness share.
    pub(crate) witness: Location,
    /// The location of the arrays.
    pub(crate) array: Location,
    /// The maximum time that members need to detect a lost node.
    pub(crate) detection: Duration,
    /// The maximum time for which an isolated node keeps its virtual machines.
    pub(crate) isolation: Duration,
    /// The maximum time for which a node holds I/O.
    pub(crate) hold: Duration,
    pub(crate) pauses: Vec<StoragePause>,
    /// The arrays of a listed stretch cluster, which fail only together with their sites.
    site_arrays: Vec<String>,
    /// The pool whose virtual disks are listed as not healthy.
    pub(crate) degraded_pool: Option<String>,
    /// The same cluster with the memory that its guests use now, if that is not their startup
    /// memory. Drains are played on it.
    pub(crate) grown: Option<Box<Self>>,
}

impl Baseline {
    /// Forms the cluster under audit in the simulator, with these remedies (configuration changes)
    /// applied.
    pub(crate) fn form(subject: &Subject, remedies: &[&Remedy]) -> Result<Self, Error> {
        Self::form_with(subject, remedies, None)
    }

    /// Prepares for drains, which need the memory that guests use now.
    pub(crate) fn for_drains(
        mut self,
        subject: &Subject,
        remedies: &[&Remedy],
    ) -> Result<Self, Error> {
        if let Some(memory) = subject.model().and_then(import::Model::memory_in_use) {
            let grown = Self::form_with(subject, remedies, Some(memory))?;
            match grown.stands_for(&self) {
                true => self.grown = Some(Box::new(grown)),
                false => self
                    .troubles
                    .push("the guests do not run with the memory that they use".into()),
            }
        }
        Ok(self)
    }

    /// Returns the cluster that a failure is played on.
    pub(crate) fn before(&self, failure: &Failure) -> &Self {
        let grown = self
            .grown
            .as_deref()
            .filter(|_| failure.drained().is_some());
        grown.unwrap_or(self)
    }

    fn form_with(
        subject: &Subject,
        remedies: &[&Remedy],
        more: Option<String>,
    ) -> Result<Self, Error> {
        let overlays = remedies.iter().map(|it| it.overlay());
        let overlays = Vec::from_iter(more.into_iter().chain(overlays));
        let mut lab = extended(&subject.text, &overlays)?;
        if remedies.iter().any(|it| it.effect == Effect::AmpleMemory) {
            lab.nodes
                .iter_mut()
                .for_each(|it| it.memory_bytes = Some(AMPLE_MEMORY));
        }
        let seed = if let Some(Seed::Fixed(seed)) = lab.backend.seed {
            seed
        } else {
            1
        };
        let options = Options {
            by_bytes: false,
            ..Options::new(seed)
        };
        let mut session =
            sim::open(lab.clone(), options).map_err(|why| Error::Lab(why.to_string()))?;
        let steps = lab_player::prepare(&mut session);
        let troubles = troubles(&steps, session.world());
        if !subject.keeps_log {
            session.shorten_log(LOG_ENTRIES_MAX);
        }
        // The first action that a session parses loads the lab file. Parse an action here, so that
        // each clone need not load the file again.
        let _read = session.parse_action("do: heal");
        let snapshot = describe(session.clone());
        let plan = &session.world().plan;
        let model = subject.model();
        Ok(Self {
            zones: snapshot
                .as_ref()
                .map(|it| Zones::of(it, &lab))
                .unwrap_or_default(),
            witness: model.map_or_else(|| zones::witness_of(&lab), |it| it.witness.clone()),
            array: model.map(|it| it.array.clone()).unwrap_or_default(),
            detection: plan.detection_max,
            hold: longest_hold(session.world()),
            pauses: StoragePause::all(subject, session.world()),
            site_arrays: site_arrays(subject, &lab),
            defects: defects(subject),
            pathless: model
                .iter()
                .flat_map(|it| it.lost_paths.keys().flatten().cloned())
                .collect(),
            isolation: snapshot
                .as_ref()
                .filter(|_| !plan.products.machines.is_empty())
                .map(isolation)
                .unwrap_or_default(),
            roles: roles(&session, subject, snapshot.as_ref()),
            snapshot,
            degraded_pool: model.and_then(|it| it.degraded_pool.clone()),
            grown: None,
            session: Mutex::new(session),
            troubles,
            lab,
        })
    }

    /// Applies the options `--witness-at` and `--array-at`.
    pub(crate) fn located(
        mut self,
        subject: &Subject,
        options: &crate::Options,
    ) -> Result<Self, Error> {
        let Some(snapshot) = &self.snapshot else {
            return Ok(self);
        };
        let find = |name: &Option<String>| {
            name.as_ref()
                .map(|it| self.zones.find(it, subject, snapshot))
                .transpose()
        };
        let witness = find(&options.witness_at)?;
        let array = find(&options.array_at)?;
        if witness.is_some() && snapshot.witness().is_some_and(|it| it.disk.is_some()) {
            return Err(Error::Usage(
                "the witness is a disk; `--array-at` says where it is".to_owned(),
            ));
        }
        self.witness = witness
            .filter(|_| snapshot.witness().is_some())
            .unwrap_or(self.witness);
        self.array = array.unwrap_or(self.array);
        Ok(self)
    }

    /// Returns whether a role has a SQL Server whose failures the cluster does not act on.
    pub(crate) fn ignores_failures(&self, role: &str) -> bool {
        let mut resources = self.snapshot.iter().flat_map(|it| &it.resources);
        resources.any(|it| {
            it.group == role
                && it.private.get("FailureConditionLevel") == Some(&admin_api::Value::Number(0))
        })
    }

    /// Returns the names of the arrays that are at one place: no Storage Spaces Direct pools, and
    /// none whose disks are all replicated.
    pub(crate) fn arrays(&self) -> impl Iterator<Item = &String> {
        self.lab
            .storage
            .iter()
            .filter(|it| it.pool.is_none())
            .filter(|it| it.luns.is_empty() || it.luns.iter().any(|it| it.replication.is_none()))
            .map(|it| &it.name)
            .filter(|it| !self.site_arrays.contains(it))
    }

    /// Returns whether this variant of a cluster has formed, and runs all roles of the `original`.
    pub(crate) fn stands_for(&self, original: &Self) -> bool {
        let runs_all = original.roles.keys().all(|it| self.roles.contains_key(it));
        runs_all && self.troubles.is_empty() && self.snapshot.is_some()
    }

    /// Returns a clone of the simulation, in which a failure can be played.
    pub(crate) fn session(&self) -> Session {
        self.session
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }
}

fn site_arrays(subject: &Subject, lab: &Lab) -> Vec<String> {
    let is_of_site = |array: &String| subject.model().is_some_and(|it| it.is_of_site(array));
    let arrays = lab.storage.iter().map(|it| it.name.clone());
    arrays.filter(is_of_site).collect()
}

fn defects(subject: &Subject) -> BTreeMap<DefectKind, String> {
    let kinds = subject
        .defects()
        .chunk_by(|one, other| one.kind == other.kind);
    let clause = |all: &[admin_api::Defect]| {
        base::some_of(&Vec::from_iter(all.iter().map(|it| it.text.clone())))
    };
    kinds.map(|it| (it[0].kind, clause(it))).collect()
}

fn troubles(steps: &[Step], world: &World) -> Vec<String> {
    let failed = steps.iter().filter(|it| it.verdict.is_problem());
    let failed = failed.map(|it| {
        format!(
            "`{:.60}`: {}",
            it.text,
            it.detail.as_deref().unwrap_or("it did not end")
        )
    });
    failed
        .chain(world.checkers.violations().iter().map(|it| it.what.clone()))
        .collect()
}

/// Ranks a resource type as a role's main resource, lowest first; `None` for disks, names and
/// addresses.
fn rank_as_main(kind: ResourceKind) -> Option<u8> {
    match kind.runner() {
        Runner::Disk | Runner::Network | Runner::Witness => None,
        Runner::SqlServer { .. } | Runner::Machine { .. } => Some(0),
        _ if kind == ResourceKind::Registered => Some(2),
        _ => Some(1),
    }
}

fn describe(mut session: Session) -> Option<Snapshot> {
    let inquiry = session.inquire().ok()?;
    let until = session.world().now() + Duration::from_secs(1);
    session.run_to(until);
    let mut snapshot = None;
    session.run_until(ANSWER_MAX, |it| {
        snapshot = it.learned(&inquiry, true);
        snapshot.is_some()
    });
    snapshot
}

fn isolation(snapshot: &Snapshot) -> Duration {
    let of_groups = snapshot
        .groups
        .iter()
        .filter_map(|it| it.properties.get("ResiliencyPeriod"));
    let all = of_groups.chain(snapshot.cluster.properties.get("ResiliencyDefaultPeriod"));
    Duration::from_secs(all.filter_map(admin_api::Value::number).max().unwrap_or(0))
        .min(ISOLATION_MAX)
}

fn networks_by_role(snapshot: &Snapshot) -> BTreeMap<&String, Vec<String>> {
    let mut networks = BTreeMap::<_, Vec<_>>::new();
    for resource in &snapshot.resources {
        let own = resource.private.get("Network").map(ToString::to_string);
        networks.entry(&resource.group).or_default().extend(own);
    }
    networks
}

fn roles(
    session: &Session,
    subject: &Subject,
    snapshot: Option<&Snapshot>,
) -> BTreeMap<GroupId, Role> {
    let networks = snapshot.map(networks_by_role).unwrap_or_default();
    let model = &session.world().plan.model;
    let observer = session.observer();
    let machines = &session.world().plan.products.machines;
    let role = |(id, settings): (&GroupId, &top::rcm::model::GroupSettings)| {
        let state = observer
            .group(*id)
            .state
            .filter(|it| matches!(it, GroupState::Online | GroupState::PartialOnline))?;
        let online = || {
            model
                .of_group(*id)
                .filter(|(id, _)| observer.resource(*id).state() == Some(ResourceState::Online))
        };
        let instance = online().find_map(|(resource, _)| {
            let instances = &session.world().plan.products.sql.get(&resource)?.instances;
            Some(
                model
                    .resources
                    .get(instances.get(&observer.group(*id).owner()?)?)?
                    .group,
            )
        });
        let of_instance = instance.into_iter().flat_map(|role| model.of_group(role));
        let role = Role {
            is_in_instance: instance.is_some(),
            name: settings.name.clone(),
            state,
            owner: observer
                .group(*id)
                .owner()
                .map(|it| session.world().plan.names.of_node(it)),
            main: online()
                .filter_map(|(_, resource)| Some((rank_as_main(resource.kind())?, &resource.name)))
                .min_by_key(|(rank, _)| *rank)
                .map(|(_, name)| name.clone()),
            has_storage: online().chain(of_instance).any(|(id, it)| {
                it.kind().runner() == Runner::Disk
                    || machines.get(&id).is_some_and(|it| it.volume.is_some())
            }),
            copies: Copies::of(subject, *id, session.world(), observer.quorate()),
            networks: networks.get(&settings.name).cloned().unwrap_or_default(),
            names: online()
                .filter_map(|(_, resource)| CachedName::of(session.world(), resource))
                .collect(),
            needs: online().map(|(id, _)| id).collect(),
        };
        Some((*id, role))
    };
    let is_role = |(id, group): &(&GroupId, &top::rcm::model::GroupSettings)| {
        **id != top::rcm::model::CORE_GROUP
            && group.name != lab_file::model::core::AVAILABLE_STORAGE
            && !subject.is_left_out(&group.name)
    };
    model
        .groups
        .iter()
        .filter(is_role)
        .filter_map(role)
        .collect()
}

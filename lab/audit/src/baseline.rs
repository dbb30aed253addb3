//! The cluster before any failure: formed once, and cloned for each.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use admin::Snapshot;
use base::restype::Runner;
use base::{GroupId, GroupState, ResourceId, ResourceState};
use file::model::{GuestState, Lab, Seed};
use play::Backend;
use play::observation::Observer;
use play::report::Verdict;
use sim::{Options, Session, World};

use crate::Error;
use crate::subject::{Subject, extended};

/// How long the members may take to describe the cluster.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// A virtual machine that waits longer than this for its lost node counts as down.
const ISOLATION_MAX: Duration = Duration::from_secs(3_600);

/// A group that runs before any failure, and is expected to run after it.
#[derive(Clone, Debug)]
pub(crate) struct Role {
    pub(crate) name: String,
    pub(crate) state: GroupState,
    /// Whether it has a disk, or is a virtual machine on a shared volume.
    pub(crate) has_storage: bool,
    /// Those of its resources that are online and are no addresses, of which any one will do.
    needs: Vec<ResourceId>,
    /// Its virtual machines.
    guests: Vec<ResourceId>,
}

impl Role {
    /// A virtual machine counts by its guest, which runs on through a live migration and may be
    /// paused while its resource is online.
    pub(crate) fn is_up(&self, id: GroupId, world: &World, observer: &Observer<'_>) -> bool {
        let runs = |it: &ResourceId| {
            world
                .outside
                .products()
                .guest(*it)
                .is_some_and(|it| it.state() == GuestState::Running)
        };
        let is_online =
            |it: &ResourceId| observer.resource(*it).state() == Some(ResourceState::Online);
        match (self.guests.as_slice(), self.state) {
            ([], GroupState::Online) => observer.group(id).state == Some(GroupState::Online),
            ([], _) => {
                observer.group(id).state != Some(GroupState::Offline)
                    && self.needs.iter().all(is_online)
            }
            (guests, _) => guests.iter().all(runs),
        }
    }
}

/// A cluster that has formed.
#[derive(Debug)]
pub(crate) struct Baseline {
    /// Sessions cannot be shared between threads; they can be cloned by one after the other.
    session: Mutex<Session>,
    pub(crate) lab: Lab,
    /// `None` if it has no quorum.
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) roles: BTreeMap<GroupId, Role>,
    /// The steps of its scenario that did not pass, and the invariants that did not hold.
    pub(crate) troubles: Vec<String>,
    /// The node that takes the witness along when it fails.
    pub(crate) witness_node: Option<String>,
    /// Whether a fix has replaced the witness of the lab file.
    pub(crate) has_new_witness: bool,
    /// The longest that members take to notice a lost one.
    pub(crate) detection: Duration,
    /// The longest that a lost node keeps its virtual machines.
    pub(crate) isolation: Duration,
}

impl Baseline {
    /// Forms the cluster of a subject, with other lab files laid over its own.
    pub(crate) fn form(subject: &Subject, overlays: &[String]) -> Result<Self, Error> {
        let lab = extended(&subject.text, overlays)?;
        let seed = if let Some(Seed::Fixed(seed)) = lab.backend.seed {
            seed
        } else {
            1
        };
        let options = Options {
            keep: false,
            by_bytes: false,
            ..Options::new(seed)
        };
        let mut session = sim::open(lab.clone(), options).map_err(|why| Error(why.to_string()))?;
        let steps = play::prepare(&mut session);
        let failed = steps
            .iter()
            .filter(|it| matches!(it.verdict, Verdict::Failed | Verdict::Inconclusive));
        let failed = failed.map(|it| {
            format!(
                "`{:.60}`: {}",
                it.text,
                it.detail.as_deref().unwrap_or("it did not end")
            )
        });
        let troubles = failed
            .chain(
                session
                    .world()
                    .checkers
                    .violations()
                    .iter()
                    .map(|it| it.what.clone()),
            )
            .collect();
        // The lab file is read when the first fault is, and then need not be by each clone.
        let _read = session.parse_action("do: heal");
        let (has_new_witness, snapshot) = (
            overlays.iter().any(|it| it.contains("do: quorum")),
            describe(session.clone()),
        );
        let plan = &session.world().plan;
        Ok(Self {
            witness_node: subject
                .model()
                .and_then(|it| it.witness_node.clone())
                .filter(|_| !has_new_witness),
            detection: plan.detection_max,
            isolation: snapshot
                .as_ref()
                .filter(|_| !plan.products.machines.is_empty())
                .map(isolation)
                .unwrap_or_default(),
            has_new_witness,
            snapshot,
            roles: roles(&session),
            session: Mutex::new(session),
            troubles,
            lab,
        })
    }

    /// A copy to break.
    pub(crate) fn session(&self) -> Session {
        self.session
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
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
    Duration::from_secs(all.filter_map(admin::Value::number).max().unwrap_or(0)).min(ISOLATION_MAX)
}

fn roles(session: &Session) -> BTreeMap<GroupId, Role> {
    let (model, observer) = (&session.world().plan.model, session.observer());
    let machines = &session.world().plan.products.machines;
    let role = |(id, settings): (&GroupId, &top::rcm::model::GroupSettings)| {
        let state = observer
            .group(*id)
            .state
            .filter(|it| matches!(it, GroupState::Online | GroupState::PartialOnline))?;
        let online = || {
            model
                .of_group(*id)
                .filter(|it| observer.resource(it.0).state() == Some(ResourceState::Online))
        };
        let is_address = |it: &top::rcm::ResourceParameters| {
            it.kind().descriptor().property("Network").is_some()
        };
        let role = Role {
            name: settings.name.clone(),
            state,
            has_storage: online().any(|(id, it)| {
                it.kind().runner() == Runner::Disk
                    || machines.get(&id).is_some_and(|it| it.volume.is_some())
            }),
            needs: online()
                .filter(|it| !is_address(&it.1.parameters))
                .map(|it| it.0)
                .collect(),
            guests: online()
                .filter(|it| it.1.kind().is_machine())
                .map(|it| it.0)
                .collect(),
        };
        Some((*id, role))
    };
    let is_role = |it: &(&GroupId, &top::rcm::model::GroupSettings)| {
        it.0.0 != 0 && it.1.name != file::model::core::AVAILABLE_STORAGE
    };
    model
        .groups
        .iter()
        .filter(is_role)
        .filter_map(role)
        .collect()
}

//! Says which writes only one site has, for the roles on replicated disks.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use admin_api::{Defect, DefectKind};
use base::{GroupId, NodeSet, some_of};
use lab_file::model::{CopyState, Replication};
use serde::Serialize;
use sim::World;

use crate::baseline::Baseline;
use crate::failure::{Failure, FailureKind};
use crate::report::{PlayedFailure, PredictedOutage, Report};
use crate::subject::Subject;
use crate::text::{Line, Section};

/// The acknowledged writes of a role that the loss of a site takes with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataAtRisk {
    /// The copy at another site has every write.
    None,
    /// The copy is asynchronous, and lacks the last writes.
    LastWrites,
    /// The copy lacks all writes since it fell behind.
    SinceBehind,
    /// A disk has no copy at another site.
    NoCopy,
}

impl fmt::Display for DataAtRisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "no write is lost",
            Self::LastWrites => "the last writes are lost, as the copy is asynchronous",
            Self::SinceBehind => "all writes since the copy fell behind are lost",
            Self::NoCopy => "the data of a disk without a copy is lost",
        })
    }
}

/// The disks of a stretch cluster that a role writes to.
#[derive(Clone, Debug, Default)]
pub(crate) struct Copies {
    disks: Vec<Disk>,
}

#[derive(Clone, Debug)]
struct Disk {
    /// The nodes of the source that are up.
    source: Vec<String>,
    risk: DataAtRisk,
    /// Whether its copy takes over only by hand.
    is_manual: bool,
}

impl Copies {
    pub(crate) fn of(subject: &Subject, role: GroupId, world: &World, members: NodeSet) -> Self {
        let plan = &world.plan;
        let written = plan.model.of_group(role);
        let written = written.flat_map(|(id, _)| plan.written_disks(id));
        let disk = |id| {
            let Replication {
                is_synchronous,
                is_automatic,
                ..
            } = *plan.products.replicated.get(&id)?;
            let now = world.outside.products().replicated_disk(id)?;
            Some(Disk {
                source: now
                    .source()
                    .intersection(members)
                    .iter()
                    .map(|it| plan.names.of_node(it))
                    .collect(),
                risk: match now.state() {
                    CopyState::InSync if is_synchronous => DataAtRisk::None,
                    CopyState::InSync => DataAtRisk::LastWrites,
                    CopyState::CatchingUp | CopyState::Behind => DataAtRisk::SinceBehind,
                },
                is_manual: !is_automatic,
            })
        };
        let without_copy = |id| {
            let array = plan.disks.iter().find(|it| it.id == id)?.array;
            let mut source = subject.model()?.site_of(&plan.arrays.get(array)?.name)?;
            source.retain(|node| plan.names.node(node).is_some_and(|it| members.contains(it)));
            Some(Disk {
                source,
                risk: DataAtRisk::NoCopy,
                is_manual: false,
            })
        };
        let disks = written.filter_map(|id| disk(id).or_else(|| without_copy(id)));
        Self {
            disks: disks.collect(),
        }
    }

    /// Returns the most that is lost with these nodes; `None` unless they are all of a source.
    fn at_risk(&self, lost: &[String]) -> Option<DataAtRisk> {
        let all = self.disks.iter();
        let hit = all.filter(|it| it.source.iter().all(|it| lost.contains(it)));
        hit.map(|it| it.risk).max()
    }

    pub(crate) fn is_behind(&self) -> bool {
        self.disks
            .iter()
            .any(|it| it.risk == DataAtRisk::SinceBehind)
    }

    pub(crate) fn is_manual(&self) -> bool {
        self.disks.iter().any(|it| it.is_manual)
    }

    /// Returns whether a node reaches the writable copy of each disk.
    pub(crate) fn is_at_source(&self, node: &String) -> bool {
        self.disks.iter().all(|it| it.source.contains(node))
    }
}

/// Returns the roles whose replicated disks lose their whole source in a failure.
pub(crate) fn at_risk(
    subject: &Subject,
    baseline: &Baseline,
    failure: &Failure,
) -> BTreeMap<String, DataAtRisk> {
    let parts = failure.parts.iter();
    let lost = parts.filter(|it| matches!(it.kind, FailureKind::Node | FailureKind::Site));
    let lost = Vec::from_iter(lost.flat_map(|it| it.nodes.clone()));
    let hit = baseline.roles.values().filter_map(|it| {
        let risk = it.copies.at_risk(&lost)?;
        Some((subject.name(&it.name).to_owned(), risk))
    });
    hit.collect()
}

/// Returns a defect if the copies of any roles are behind.
pub(crate) fn defects(subject: &Subject, baseline: &Baseline) -> Vec<Defect> {
    let behind = baseline.roles.values().filter(|it| it.copies.is_behind());
    let roles = Vec::from_iter(behind.map(|it| subject.name(&it.name).to_owned()));
    Vec::from_iter((!roles.is_empty()).then(|| Defect {
        kind: DefectKind::Replica,
        text: format!(
            "the replicated disks of {} are not in sync",
            some_of(&roles)
        ),
    }))
}

impl Report {
    /// Returns a clause for the verdict on each kind of writes that the loss of a site would take.
    pub(crate) fn data_at_risk(&self) -> Vec<String> {
        let clause = |(risk, writes): (DataAtRisk, &str)| {
            let all = self.failures.iter().flat_map(|it| &it.data_at_risk);
            let roles = BTreeSet::from_iter(
                all.filter(|(_, own)| **own == risk)
                    .map(|(role, _)| role.clone()),
            );
            let roles = some_of(&Vec::from_iter(roles));
            (!roles.is_empty()).then(|| format!("data at risk with its site: {writes} {roles}"))
        };
        let risks = [
            (DataAtRisk::NoCopy, "a whole disk of"),
            (
                DataAtRisk::SinceBehind,
                "all writes since the copy fell behind, of",
            ),
            (DataAtRisk::LastWrites, "the last writes of"),
        ];
        risks.into_iter().filter_map(clause).collect()
    }

    /// Describes the outage and the data at risk, for each failure that takes a whole source.
    pub(crate) fn site_losses(&self) -> Section {
        let lines = self.failures.iter().flat_map(site_loss).map(Line::from);
        ("Replicated disks", lines.collect())
    }
}

fn site_loss(played: &PlayedFailure) -> Vec<String> {
    let mut alike = BTreeMap::<_, Vec<String>>::new();
    for (role, risk) in &played.data_at_risk {
        let key = (*risk, played.stops_cluster || played.harms(role));
        alike.entry(key).or_default().push(role.clone());
    }
    let line = |((risk, stays_down), roles): ((DataAtRisk, bool), Vec<String>)| {
        let outages = roles.iter().filter_map(|it| played.outages.get(it));
        let outage = match (stays_down, PredictedOutage::longest(outages)) {
            (true, _) => "down until somebody acts".to_owned(),
            (false, Some(time)) if roles.len() > 1 => format!("down for up to {time}"),
            (false, Some(time)) => format!("down for {time}"),
            (false, None) => "no outage".to_owned(),
        };
        format!(
            "when {}: {}: {outage}; {risk}",
            played.failure,
            some_of(&roles)
        )
    };
    alike.into_iter().map(line).collect()
}

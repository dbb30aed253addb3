//! Finds the nodes, roles, volumes and witness that are still down at the end of a cluster's logs.
//! A *row* is a log entry. A *whole* log, unlike an extract, would have the row of their return.

use std::collections::{BTreeMap, BTreeSet};

use lab_file::model::core::{AVAILABLE_STORAGE, CORE_GROUP};
use logs::{Fact, Kind, Logs, Name, Provider, Time};

use super::membership::{LINGERS, Membership};
use super::{Down, DownKind, Evidence, Past};
use crate::finding::Facts;
use crate::nodes::{is_quorum_loss, subjects};
use crate::objects::{forwards, is_online, is_role_online, stem};
use crate::resources::{is_sql_server, is_witness};
use crate::{Class, Incident, LoggedOutage};

/// Events and extracts need not show a return. What went down longer than this before their end, in
/// seconds, is taken to be back.
const REMEMBERED: i64 = 24 * 3_600;
/// The state of a node that is no member.
pub(super) const OUT: &str = "is out of the cluster";
/// The most nodes that a cluster can have.
pub(super) const NODES_MAX: u8 = 64;

/// The logs with their incidents.
pub(super) struct Scene<'a> {
    pub(super) logs: &'a Logs,
    pub(super) incidents: &'a [Incident],
    // When each node last was a member.
    pub(super) members: &'a Membership<'a>,
    // Which nodes were members together, and which have a log.
    pub(super) past: &'a Past<'a>,
}

struct LastOutage<'a> {
    /// The start of its last period.
    from: Option<Time>,
    outage: &'a LoggedOutage,
    /// The number of its incident, from 1.
    number: usize,
}

pub(super) fn of(
    logs: &Logs,
    incidents: &[Incident],
    members: &Membership<'_>,
    past: &Past<'_>,
) -> Vec<Down> {
    let scene = Scene {
        logs,
        incidents,
        members,
        past,
    };
    let mut all = scene.nodes();
    let cluster = scene.cluster(&mut all);
    // Without quorum everything is offline, and comes back with it.
    let quorum_incident = cluster.as_ref().and_then(|it| it.incident);
    let roles = scene.roles(&all).into_iter();
    all.extend(roles.filter(|it| cluster.is_none() || it.incident != quorum_incident));
    if cluster.is_none() {
        scene.add_left_behind(&mut all);
    }
    let witness = scene.witness(cluster.is_none());
    all.extend(cluster);
    if let Some(witness) = witness {
        // The core group fails with its witness.
        let is_along = |it: &Down| {
            it.since
                .zip(witness.since)
                .is_none_or(|(a, b)| a.since(b).abs() < 120.0)
        };
        all.retain(|it| it.name.as_deref() != Some(CORE_GROUP) || !is_along(it));
        all.push(witness);
    }
    scene.add_volumes(&mut all);
    all.extend(scene.sql_server());
    let end = logs.facts.last().map(|it| it.at).unwrap_or_default();
    all.retain(|it| {
        it.evidence > Evidence::Extract || it.since.is_none_or(|it| it >= end.plus(-REMEMBERED))
    });
    all
}

impl Incident {
    /// Returns whether it was going on at that time, and a node is among those that were lost.
    fn has_lost(&self, node: &str, at: Time) -> bool {
        (self.setting.from..=self.setting.until).contains(&at)
            && self.nodes.iter().any(|it| it == node)
    }
}

impl<'a> Scene<'a> {
    /// Returns an object that a row has shown to go down.
    pub(super) fn down(&self, row: &Fact, kind: DownKind, name: Option<&str>, state: &str) -> Down {
        let is_whole = self.logs.files[row.file].is_whole;
        let evidence = if is_whole {
            Evidence::WholeLog
        } else {
            Evidence::Extract
        };
        let file = &self.logs.files[row.file].name;
        // A later incident may quote the row as evidence.
        let has_row = |it: &Incident| {
            let mut rows = it.timeline.iter();
            it.setting.from <= row.at && rows.any(|it| it.line == row.line && it.file == *file)
        };
        let node = name.or(row.node.as_deref()).unwrap_or_default();
        // Another incident of that time may have the row in its timeline too.
        let is_own = |it: &Incident| has_row(it) && it.objects.contains(node);
        let incidents = || self.incidents.iter();
        let incident = incidents()
            .position(|it| it.has_lost(node, row.at))
            .or_else(|| incidents().position(is_own))
            .or_else(|| incidents().position(has_row));
        Down {
            since: row.resolution.map(|_| row.at),
            incident: incident.map(|it| it + 1),
            ..Down::new(kind, name, evidence, state)
        }
    }

    /// Returns the nodes of the incidents that have not joined since.
    fn nodes(&self) -> Vec<Down> {
        use Kind::{JoinFailed, JoinRefused, NodeLost, NodeQuarantined, NodeRemoved};
        let mut last = BTreeMap::new();
        for fact in &self.logs.facts {
            let writer = fact.node.as_deref();
            match fact.kind {
                NodeQuarantined => last.extend(subjects(fact).map(|it| (Some(it), fact))),
                NodeLost | NodeRemoved | Kind::NodeIsolated => {
                    // To a node that is out, all the others seem to be.
                    let is_lost =
                        |node: &&str| self.incidents.iter().any(|it| it.has_lost(node, fact.at));
                    last.extend(subjects(fact).filter(is_lost).map(|it| (Some(it), fact)));
                }
                JoinFailed | JoinRefused if fact.event.is_some() => {
                    last.insert(fact.subject.as_deref().or(writer), fact);
                }
                Kind::ServiceCrashed
                | Kind::ServiceHalted
                | Kind::ServiceStopped
                | Kind::QuorumLost
                    if writer.is_some() && fact.provider() != Provider::SqlServer =>
                {
                    last.insert(writer, fact);
                }
                _ => {}
            }
        }
        if last.len() > 1 {
            last.remove(&None);
        }
        last.retain(|node, row| !self.members.has_after(*node, row.at));
        let mut last = Vec::from_iter(last);
        last.sort_by_key(|(_, row)| row.at);
        last.drain(..last.len().saturating_sub(NODES_MAX.into()));
        last.retain(|(node, row)| !self.has_restarted(*node, row));
        last.sort_by_key(|(node, _)| *node);
        let of_node = |(node, row): (Option<&str>, &Fact)| match self.quarantine(node) {
            Some(row) => self.down(row, DownKind::QuarantinedNode, node, "is quarantined"),
            None => self.down(row, DownKind::Node, node, OUT),
        };
        last.into_iter().map(of_node).collect()
    }

    /// Returns whether Windows has started again on a node that the others run without. Only a
    /// whole log would show that it has not joined them.
    fn has_restarted(&self, node: Option<&str>, loss: &Fact) -> bool {
        let later = || self.logs.between(loss.at, Time(i64::MAX));
        !self.logs.files[loss.file].is_whole
            && loss.kind != Kind::NodeQuarantined
            && later()
                .of(&[Kind::UncleanShutdown])
                .any(|it| it.node.as_deref() == node)
            && !later().iter().any(is_quorum_loss)
    }

    /// Returns the row of a node's quarantine, if it has not joined since.
    fn quarantine(&self, node: Option<&str>) -> Option<&'a Fact> {
        let is_own = |it: &&Fact| match it.kind {
            Kind::NodeQuarantined => it.subject.as_deref() == node,
            _ => matches!(it.event, Some(1675 | 1676)) && it.node.as_deref() == node,
        };
        let mut rows = self
            .logs
            .facts
            .iter()
            .rev()
            .of(&[Kind::NodeQuarantined, Kind::JoinRefused]);
        rows.find(is_own)
            .filter(|it| !self.members.has_after(node, it.at))
    }

    fn last_outages(&self) -> BTreeMap<&'a str, LastOutage<'a>> {
        let mut last: BTreeMap<&str, LastOutage<'_>> = BTreeMap::new();
        // An exceeded threshold only follows from the failures before it, so those are seen first.
        let mut incidents = Vec::from_iter((1..).zip(self.incidents));
        incidents.sort_by_key(|(_, incident)| incident.class == Class::Threshold);
        for (number, incident) in incidents {
            for outage in &incident.outages {
                let from = outage.periods.last().map(|it| it.from);
                let follows = |it: &LoggedOutage| {
                    incident.class == Class::Threshold && !it.is_over && !outage.is_over
                };
                if last
                    .get(outage.role.as_str())
                    .is_none_or(|it| it.from < from && !follows(it.outage))
                {
                    last.insert(
                        &outage.role,
                        LastOutage {
                            from,
                            outage,
                            number,
                        },
                    );
                }
            }
        }
        last
    }

    /// Returns the time up to which there are whole logs of all nodes but those that are `down`.
    fn logged_until(&self, down: &[Down]) -> Option<Time> {
        let is_down = |node: &str| down.iter().any(|it| it.name.as_deref() == Some(node));
        let end = |node: &Name| {
            let files = self.logs.files.iter().filter(|it| it.is_whole);
            let own = files.filter(|it| it.node.as_deref() == Some(node));
            own.filter_map(|it| it.last_row).max()
        };
        let others = self.logs.numbered.values().filter(|it| !is_down(it));
        others.map(end).min().unwrap_or(Some(Time(i64::MAX)))
    }

    /// Returns the roles and resources whose last outage has no end. `nodes` are down.
    fn roles(&self, nodes: &[Down]) -> Vec<Down> {
        let last = self.last_outages();
        let mut roles = BTreeSet::new();
        let mut back = BTreeMap::new();
        for fact in &self.logs.facts {
            roles.extend(fact.role.as_deref());
            let name = fact.role.as_deref().or(fact.subject.as_deref());
            if is_role_online(fact) || is_online(fact) && fact.role.is_none() {
                back.insert(name, Some(fact.at));
            } else if matches!(fact.kind, Kind::ResourceFailed | Kind::ThresholdReached) {
                back.insert(name, None);
            }
        }
        // A resource of an unknown role shares the fate of the role that it is named after.
        let names = BTreeSet::from_iter(last.keys().copied());
        let is_part = |name: &str| {
            names.contains(format!("Virtual Machine {name}").as_str())
                || !roles.contains(name)
                    && name
                        .match_indices('_')
                        .any(|(at, _)| names.contains(&name[..at]))
        };
        let open = last.into_iter().filter(|(name, last)| {
            let incident = &self.incidents[last.number - 1];
            let is_planned = incident.class == Class::None
                || incident.class == Class::Offline && incident.has_reason;
            let back_at = back.get(&Some(*name)).copied().flatten();
            let is_back = back_at
                .zip(last.from)
                .is_some_and(|(back, from)| back > from);
            !last.outage.is_over && !is_planned && !is_part(name) && !is_back
        });
        let logged_until = self.logged_until(nodes);
        let down = |(name, LastOutage { from, number, .. }): (&str, _)| {
            // Only the node that takes over a role logs that the role is back.
            let has_lost_owner = matches!(
                self.incidents[number - 1].class,
                Class::NodeLost | Class::Network
            );
            let evidence = match self.logs.has_whole_log() {
                true if !has_lost_owner || logged_until >= from => Evidence::WholeLog,
                _ => Evidence::Extract,
            };
            let (kind, name) = match name {
                _ if roles.contains(name) => (DownKind::Role, name),
                _ if is_sql_server(name) => (DownKind::SqlInstance, name),
                _ if roles.contains(stem(name)) => (DownKind::Role, stem(name)),
                _ => (DownKind::Resource, name),
            };
            Down {
                since: from,
                incident: Some(number),
                ..Down::new(kind, Some(name), evidence, "is down")
            }
        };
        open.map(down).collect()
    }

    /// Adds the roles that have not returned with a cluster that formed anew: their last row has
    /// them failed, or online on a node that is down or has lost its power since.
    fn add_left_behind(&self, all: &mut Vec<Down>) {
        let has = |kind, name: &str| {
            all.iter()
                .any(|it| it.kind == kind && it.name.as_deref() == Some(name))
        };
        // A node without a log may have taken the role.
        let is_seen = |node: &str| has(DownKind::Node, node) || self.past.has_log(node);
        if !self.logs.has_whole_log() || !self.logs.numbered.values().all(|it| is_seen(it)) {
            return;
        }
        let states = self.logs.facts.iter().filter(|it| {
            let is_stop = it.kind == Kind::ResourceState && it.object.as_deref() == Some("Online")
                || it.kind == Kind::RoleState && it.detail.as_deref() == Some("Offline");
            is_stop || is_online(it) || it.kind == Kind::RoleFailed
        });
        let last = BTreeMap::from_iter(states.filter_map(|it| Some((it.role.as_deref()?, it))));
        let left = last.into_iter().filter(|(role, row)| {
            let is_gone =
                |node: &str| has(DownKind::Node, node) || self.past.last_boot(node) > Some(row.at);
            let is_down = |node| match is_gone(node) {
                true => is_online(row),
                false => row.kind == Kind::RoleFailed,
            };
            row.node.as_deref().is_some_and(is_down)
                && ![CORE_GROUP, AVAILABLE_STORAGE].contains(role)
                && all.iter().all(|it| it.name.as_deref() != Some(role))
        });
        let down = |(role, _)| Down::new(DownKind::Role, Some(role), Evidence::WholeLog, "is down");
        let left = Vec::from_iter(left.map(down));
        all.extend(left);
    }

    /// Returns the first row of the failures that no row of a return follows, for each name.
    pub(super) fn unanswered<K: Ord>(
        &self,
        key: impl Fn(&'a Fact) -> Option<(K, bool)>,
    ) -> BTreeMap<K, &'a Fact> {
        let mut open = BTreeMap::new();
        for fact in &self.logs.facts {
            match key(fact) {
                Some((name, true)) => drop(open.remove(&name)),
                Some((name, false)) => {
                    let first: &mut &Fact = open.entry(name).or_insert(fact);
                    if fact.at > first.at.plus(REMEMBERED / 2) {
                        *first = fact;
                    }
                }
                None => {}
            }
        }
        open
    }

    /// Returns whether a row says no more than that a node which tried to form the cluster did not
    /// get the witness: its database is outdated, or another node has the witness.
    fn is_turned_away(&self, row: &Fact, has_quorum: bool) -> bool {
        let near = forwards(self.logs, row.at.plus(-LINGERS), row.at.plus(4 * LINGERS));
        let has_event = |id| {
            near.clone()
                .any(|it| it.node == row.node && it.event == Some(id))
        };
        let is_out = row
            .node
            .as_deref()
            .is_some_and(|it| self.past.is_out_since(it, row.at));
        has_event(1561) || is_out && (has_quorum || !has_event(1573))
    }

    fn witness(&self, has_quorum: bool) -> Option<Down> {
        let open = self.unanswered(|it| match it.kind {
            Kind::WitnessWon => Some(((), true)),
            _ if !is_witness(self.logs, it) => None,
            Kind::WitnessFailed if self.is_turned_away(it, has_quorum) => None,
            Kind::WitnessFailed | Kind::ResourceFailed | Kind::OnlineFailed => Some(((), false)),
            _ => is_online(it).then_some(((), true)),
        });
        let row = open.into_values().next()?;
        // A node that loses quorum at that time may only have lost the witness to the other side.
        let is_lost_race = self
            .logs
            .between(row.at.plus(-LINGERS), row.at.plus(4 * LINGERS))
            .iter()
            .any(|it| is_quorum_loss(it) && it.node == row.node);
        let has_cost_quorum = self.incidents.iter().any(|it| {
            let times = it.setting.from.plus(-4 * LINGERS)..=it.setting.until;
            it.setting.lacks_witness && times.contains(&row.at)
        });
        let name = row.subject.as_deref();
        (has_cost_quorum || !is_lost_race).then(|| {
            self.down(row, DownKind::Witness, name, "has failed")
                .with_part(name)
        })
    }

    /// Turns the roles of shared volumes into volumes, and adds those that a node has given up.
    fn add_volumes(&self, all: &mut Vec<Down>) {
        let rows = self
            .logs
            .facts
            .of(&[Kind::VolumePaused, Kind::VolumeInaccessible]);
        let disks = BTreeMap::from_iter(
            rows.filter_map(|it| it.subject.as_deref().zip(it.object.as_deref())),
        );
        for down in all
            .iter_mut()
            .filter(|it| matches!(it.kind, DownKind::Role | DownKind::Resource))
        {
            let name = down.name.as_deref().unwrap_or_default();
            if let Some((volume, disk)) = disks
                .iter()
                .find(|(volume, disk)| **volume == name || **disk == name)
            {
                (down.kind, down.name) = (DownKind::Volume, Some((*volume).to_owned()));
                down.part = Some((*disk).to_owned());
            }
        }
        let open = self.unanswered(|it| {
            let name = it.subject.as_deref()?;
            let disk = disks.get(name).copied().unwrap_or(name);
            (it.kind == Kind::VolumeInaccessible || is_online(it))
                .then_some((Some(disk), is_online(it)))
        });
        for row in open.into_values() {
            let down = self.down(
                row,
                DownKind::Volume,
                row.subject.as_deref(),
                "is not accessible",
            );
            if all.iter().all(|it| it.name != down.name) {
                all.push(down.with_part(row.object.as_deref()));
            }
        }
    }
}

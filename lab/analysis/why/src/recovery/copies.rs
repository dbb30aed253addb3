//! Finds replicated disks whose source is lost, and the step by which the other copy takes over.

use std::collections::BTreeMap;

use admin_api::snapshot::ResourceInfo;
use admin_api::{FaultDomainKind, ResourceState, Snapshot};
use audit::{Action, DownObject, ReplicatedDisk, ReplicationReversal, SimulatedCluster};
use import::Partners;
use lab_file::model::CopyState;
use logs::{Fact, Kind, Logs};

use super::Step;
use super::plan::Plan;
use super::replicas::Loss;
use crate::finding::and;
use crate::objects::is_online;
use crate::{Down, DownKind};

/// Replicated disks, and where their copies are.
#[derive(Default)]
struct Copies {
    disks: Vec<String>,
    source: Vec<String>,
    /// The nodes of the other copy; without any, all other nodes.
    destination: Vec<String>,
    source_group: Option<String>,
    destination_group: Option<String>,
    is_synchronous: Option<bool>,
    is_behind: bool,
    /// Whether the input leaves it open that the disks are replicated.
    is_guess: bool,
}

/// Replicated disks of which only the destination can be reached.
pub(super) struct LostSource {
    pub(super) turn: ReplicationReversal,
    /// The roles and volumes that need them.
    pub(super) users: Vec<DownObject>,
    /// Whether the nodes of the source are down, so that its storage need not be at fault.
    pub(super) is_site_down: bool,
    loss: Loss,
    is_behind: bool,
    is_guess: bool,
}

/// Returns for each resource, by its name in lower case, the last row in which it is online or its
/// copy is refused; `refusals` chooses which.
fn last_rows(logs: &Logs, refusals: bool) -> BTreeMap<String, &Fact> {
    let mut last = BTreeMap::new();
    for fact in &logs.facts {
        if is_online(fact) || refusals && fact.kind == Kind::CopyNotReady {
            last.extend(fact.subject.as_ref().map(|it| (it, fact)));
        }
    }
    last.retain(|_, it| is_online(it) != refusals);
    last.into_iter()
        .map(|(name, row)| (name.to_lowercase(), row))
        .collect()
}

/// Returns the nodes of a node's site, if the cluster has others too.
fn site_of(listing: &Snapshot, node: &str) -> Option<Vec<String>> {
    let site = |node: &str| listing.domain_of(node, FaultDomainKind::Site);
    let nodes = listing.nodes.iter().map(|it| &it.name);
    let own = site(nodes.clone().find(|it| it.eq_ignore_ascii_case(node))?)?;
    let together = Vec::from_iter(nodes.filter(|it| site(it) == Some(own)).cloned());
    (together.len() < listing.nodes.len()).then_some(together)
}

/// Finds out where the copies are.
struct Search<'p, 'a> {
    plan: &'p Plan<'a>,
    online: BTreeMap<String, &'a Fact>,
}

impl<'a> Search<'_, 'a> {
    fn resource(&self, name: &str) -> Option<&'a ResourceInfo> {
        self.plan
            .listing?
            .resources
            .iter()
            .find(|it| it.name == name)
    }

    /// Returns the node that had a disk online last.
    fn holder(&self, disk: &str) -> Option<&'a str> {
        let logged = self.online.get(&disk.to_lowercase());
        let listed = self
            .resource(disk)
            .filter(|it| it.state == ResourceState::Online);
        logged
            .and_then(|it| it.node.as_deref())
            .or(listed.and_then(|it| it.owner.as_deref()))
    }

    /// Returns the nodes of the site that had a disk last, or else of a site that is down.
    fn site_with(&self, disk: &str) -> Option<Vec<String>> {
        let listing = self.plan.listing?;
        let mut sites = listing
            .nodes
            .iter()
            .filter_map(|it| site_of(listing, &it.name));
        match self.holder(disk) {
            Some(node) => site_of(listing, node),
            None => sites.find(|nodes| nodes.iter().all(|it| self.plan.is_down(it))),
        }
    }

    fn of_listing(&self, partners: Partners) -> Option<Copies> {
        let listing = self.plan.listing?;
        let first = partners.disks.first()?;
        let owners = |disks: &[String]| {
            let disks = disks.iter().filter_map(|it| self.resource(it));
            let nodes = listing.nodes.iter().map(|it| it.name.clone());
            let owners =
                Vec::from_iter(nodes.filter(|node| disks.clone().all(|it| it.allows(node))));
            (1..listing.nodes.len())
                .contains(&owners.len())
                .then_some(owners)
        };
        let has_failed = |disk: &String| {
            self.resource(disk)
                .is_some_and(|it| it.state == ResourceState::Failed)
        };
        // The site that is down may be that of the destination.
        let is_open =
            self.holder(first).is_none() && partners.destination_disks.iter().any(has_failed);
        Some(Copies {
            source: owners(&partners.disks)
                .or_else(|| self.site_with(first).filter(|_| !is_open))?,
            destination: owners(&partners.destination_disks).unwrap_or_default(),
            source_group: Some(partners.source),
            destination_group: partners.destination,
            is_synchronous: partners.is_synchronous,
            // The loss of the source ends the replication, so only an earlier state counts.
            is_behind: partners.is_in_sync == Some(false)
                && self
                    .resource(first)
                    .is_some_and(|it| it.state == ResourceState::Online),
            disks: partners.disks,
            is_guess: false,
        })
    }

    fn of_lab(&self, disk: ReplicatedDisk) -> Copies {
        let ReplicatedDisk {
            resource,
            replication,
        } = disk;
        let mut source = replication.source;
        let mut destination = replication.destination;
        if self
            .holder(&resource)
            .is_some_and(|node| destination.iter().any(|it| it == node))
        {
            std::mem::swap(&mut source, &mut destination);
        }
        Copies {
            disks: vec![resource],
            source,
            destination,
            is_synchronous: Some(replication.is_synchronous),
            is_behind: replication.state == CopyState::Behind,
            ..Copies::default()
        }
    }

    /// The listing of a lab does not show replication. Its logs do once a copy is refused, which
    /// takes quorum.
    fn unlisted(&self, refusals: &BTreeMap<String, &Fact>) -> Vec<Copies> {
        let refused = refusals.values().filter_map(|row| {
            let disk = row.subject.as_deref()?;
            let holder = || self.holder(disk).map(|it| vec![it.to_owned()]);
            Some(Copies {
                disks: vec![disk.to_owned()],
                source: self.site_with(disk).or_else(holder).unwrap_or_default(),
                destination: Vec::from_iter(row.node.as_deref().map(str::to_owned)),
                ..Copies::default()
            })
        });
        let has_quorum = self.plan.of_kind(DownKind::Cluster).next().is_none();
        let of_lab = self
            .plan
            .listing
            .filter(|it| self.plan.is_listed && !it.lab.is_empty() && !has_quorum);
        let disks = of_lab.into_iter().flat_map(|it| &it.resources);
        let guesses = disks
            .filter(|it| it.disk.is_some() && !it.core)
            .filter_map(|disk| {
                Some(Copies {
                    disks: vec![disk.name.clone()],
                    source: self.site_with(&disk.name)?,
                    is_guess: true,
                    ..Copies::default()
                })
            });
        refused.chain(guesses).collect()
    }
}

impl<'a> Plan<'a> {
    /// Finds the replicated disks that are down, and whose other copy could take over.
    pub(super) fn find_lost_sources(&mut self, logs: &'a Logs, cluster: Option<&SimulatedCluster>) {
        let online = last_rows(logs, false);
        let refusals = last_rows(logs, true);
        let search = Search { plan: self, online };
        let listed = cluster.into_iter().flat_map(|it| it.subject().partners());
        let of_lab = cluster
            .into_iter()
            .flat_map(SimulatedCluster::replicated_disks);
        let mut all = Vec::from_iter(listed.filter_map(|it| search.of_listing(it)));
        all.extend(of_lab.map(|it| search.of_lab(it)));
        for copies in search.unlisted(&refusals) {
            let is_new = all
                .iter()
                .all(|it| !it.disks.iter().any(|it| copies.disks.contains(it)));
            all.extend(is_new.then_some(copies));
        }
        self.has_copies = !all.is_empty();
        let lost = |copies: Copies| {
            let refusal = copies
                .disks
                .iter()
                .find_map(|it| refusals.get(&it.to_lowercase()));
            self.lost_source(copies, refusal.copied())
        };
        self.lost_sources = all.into_iter().filter_map(lost).collect();
    }

    /// Turns the direction of `copies` if the nodes that wait for quorum are of the source, and the
    /// others may have taken over from them unseen.
    fn turn_unseen(&self, copies: &mut Copies) {
        let nodes = self.listing.into_iter().flat_map(|it| &it.nodes);
        let others = nodes
            .map(|it| it.name.clone())
            .filter(|it| !copies.source.contains(it));
        let others = Vec::from_iter(others);
        let is_unseen = |node: &String| self.is_down(node) && !self.past.has_log(node);
        if self.of_kind(DownKind::Cluster).next().is_some()
            && copies.source.iter().any(|it| !self.is_down(it))
            && !others.is_empty()
            && others.iter().all(is_unseen)
        {
            copies.destination = std::mem::replace(&mut copies.source, others);
            std::mem::swap(&mut copies.source_group, &mut copies.destination_group);
            copies.is_behind = true;
        }
    }

    fn lost_source(&self, mut copies: Copies, refusal: Option<&Fact>) -> Option<LostSource> {
        self.turn_unseen(&mut copies);
        let is_site_down = copies.source.iter().all(|it| self.is_down(it));
        let users = self.users(&copies.disks, refusal);
        if users.is_empty() || !is_site_down && refusal.is_none() {
            return None;
        }
        let running = self.running();
        let others = running
            .iter()
            .copied()
            .filter(|it| !copies.source.contains(it));
        let others = others.filter(|_| copies.destination.is_empty());
        let candidates = copies
            .destination
            .iter()
            .chain(others)
            .filter(|it| !self.is_down(it));
        // Without quorum, only the node on which it is forced is sure to be a member.
        let node = candidates.min_by_key(|node| running.iter().position(|it| it == node))?;
        Some(LostSource {
            loss: match copies.is_synchronous.filter(|_| !copies.is_behind) {
                // A copy that is in sync would not have been refused.
                Some(true) if refusal.is_none() => Loss::NothingIfSynchronized,
                Some(false) => Loss::Lag,
                _ => Loss::Unknown,
            },
            turn: ReplicationReversal {
                node: node.clone(),
                group: copies.destination_group,
                old_node: copies.source.first().cloned(),
                old_group: copies.source_group,
                disks: copies.disks,
            },
            users,
            is_site_down,
            is_behind: copies.is_behind,
            is_guess: copies.is_guess,
        })
    }

    /// Returns the roles and volumes of some disks that are down.
    fn users(&self, disks: &[String], refusal: Option<&Fact>) -> Vec<DownObject> {
        let resources = self.listing.into_iter().flat_map(|it| &it.resources);
        let listed =
            resources
                .filter(|it| disks.contains(&it.name))
                .map(|it| match it.shared_volume {
                    true => DownObject::Resource(it.name.clone()),
                    false => DownObject::Role(it.group.clone()),
                });
        let role = refusal
            .filter(|_| self.listing.is_none())
            .and_then(|it| it.role.as_deref());
        let mut users =
            Vec::from_iter(listed.chain(role.map(|it| DownObject::Role(it.to_owned()))));
        let down = Vec::from_iter(self.down.iter().filter_map(Down::target));
        users.retain(|it| down.contains(it) || down.contains(&DownObject::Cluster));
        users.dedup();
        users
    }

    /// Returns the step that makes the other copy the source. It follows the commands that force
    /// `quorum`, if there are any.
    pub(super) fn turn(&self, lost: &LostSource, quorum: Option<&Step>) -> (Loss, Step) {
        let disks = and(lost.turn.disks.iter().map(String::as_str)).unwrap_or_default();
        let node = &lost.turn.node;
        let condition = match quorum {
            _ if lost.is_guess => format!("after forcing quorum, and if {disks} is replicated"),
            Some(_) => format!("if {disks} stays offline after forcing quorum"),
            None => format!("if the source of {disks} cannot be brought back"),
        };
        let mut text = format!(
            "Only {condition}: make the copy at {node} the source. Get-SRPartnership names the \
             replication groups."
        );
        if lost
            .users
            .iter()
            .any(|it| matches!(it, DownObject::Resource(_)))
        {
            text += " Then start the roles that have their files there.";
        }
        let loss = match lost.loss {
            _ if lost.is_behind => {
                "The copy is behind, so all writes since it fell behind are lost."
            }
            Loss::NothingIfSynchronized => {
                "The copy is synchronous: no write is lost if it was in sync, and else all since \
                 it fell behind."
            }
            Loss::Lag => {
                "The copy is asynchronous, so the last writes are lost, and all since it fell \
                 behind if it was not in sync."
            }
            _ => {
                "The writes that the copy lacks are lost: the last ones if it is asynchronous, and \
                 all since it fell behind if it was not in sync."
            }
        };
        let risk = format!(
            "{loss} Get-SRGroup on {node} shows its state. Check first that the old source serves \
             no clients. When it returns, it is overwritten with this copy."
        );
        let moves = lost
            .users
            .iter()
            .filter(|_| !lost.is_site_down)
            .filter_map(|it| it.move_to(node));
        let starts = lost.users.iter().filter_map(DownObject::start);
        let actions = [Action::TurnReplication(lost.turn.clone())]
            .into_iter()
            .chain(moves)
            .chain(starts);
        let mut step = Step::new(text, actions.collect(), lost.users.clone());
        step.doubt = self
            .second_cluster()
            .and(Some("a second cluster may still use the source"));
        self.follow_forced_quorum(&mut step, node, quorum);
        (lost.loss, step.into_alternative(Some(risk)))
    }
}

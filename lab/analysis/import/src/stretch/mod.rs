//! Works out which site reaches each disk of a stretch cluster, and which disks Storage Replica
//! copies to the other site. The module `model::replication` builds the lab's arrays from that.
//!
//! No node has a path to the other site's storage, so a disk outside every partnership belongs to
//! one site. An end that cannot be paired is left as it is, and prevents a pass.
//!
//! An *end* is the source or the destination of one replication, with its disks and the nodes that
//! reach them. [`Stretch::of`] takes three steps:
//!
//! 1. Pair each source with a destination. Where the listings do not name the partner, it is
//!    guessed from the sites and the number of disks.
//! 2. If every end has found its partner, give each remaining disk to the site of its owner.
//! 3. Forget that the other site has no path to a disk, which is normal here and no fault.

mod ends;
mod groups;
mod partners;

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::ResourceInfo;
use admin_api::{FaultDomainKind, ResourceState, Snapshot, UNREACHABLE_FROM, Value};

use crate::inventory::Inventory;
use crate::notes::{NoteKind, Notes};
use crate::record::Problem;
use crate::snapshot::is_id;
use ends::End;
use groups::ReplicationGroup;
pub use partners::Partners;

/// The resource type that stands for a replication group in the cluster.
pub(crate) const STORAGE_REPLICA: &str = "Storage Replica";

/// The note on an end of a replication that cannot be paired.
const UNPAIRED: &str = "it is not known which disks Storage Replica copies, or where \
    (Get-SRGroup with its DataVolumes, Get-SRPartnership; the collector lists both)";

/// The note on such an end if Get-SRGroup names paths, and the shared volumes lack theirs.
const PATHLESS: &str = "it is not known which disks Storage Replica copies, because the paths of \
    the shared volumes are missing (Get-ClusterSharedVolume | Format-List \
    Name,State,OwnerNode,@{n='Path';e={$_.SharedVolumeInfo.FriendlyVolumeName}})";

/// The storage of a stretch cluster, under the real names; empty for any other cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stretch {
    pub partnerships: Vec<Partnership>,
    /// The disks outside every partnership, each with the nodes of its site.
    pub unreplicated: BTreeMap<String, Vec<String>>,
    /// The resources and the empty groups that only serve the replication, which a lab does not
    /// need.
    pub unused: BTreeSet<String>,
    /// The rows of Get-SRGroup.
    listed: Vec<ReplicationGroup>,
    /// Whether a source may be a shared volume whose path is not listed.
    lacks_paths: bool,
}

/// The replication of some disks.
#[derive(Clone, Debug)]
pub(crate) struct Partnership {
    /// The disks of the source.
    pub disks: Vec<String>,
    /// The nodes that reach the source.
    pub source: Vec<String>,
    /// The nodes that reach the copy.
    pub destination: Vec<String>,
    /// The nodes of the destination that may own its disks.
    pub takers: Vec<String>,
    pub is_synchronous: bool,
    /// Whether the copy takes over by itself.
    pub is_automatic: bool,
    /// Whether the copy lacks writes of the source.
    pub is_behind: bool,
}

/// The state of the search for partnerships.
struct Pairing<'a> {
    snapshot: &'a Snapshot,
    /// The rows of Get-SRGroup.
    listed: &'a [ReplicationGroup],
    notes: &'a mut Notes,
    found: Stretch,
}

impl Stretch {
    /// Finds the storage of each site, and removes from `snapshot` the reports of missing paths
    /// that no site ever has.
    pub(crate) fn of(
        inventory: &Inventory,
        snapshot: &mut Snapshot,
        notes: &mut Notes,
    ) -> Result<Self, Problem> {
        let listed = groups::all(inventory)?;
        let found = Self {
            lacks_paths: ends::lacks_paths(snapshot, &listed),
            ..Self::default()
        };
        let mut pairing = Pairing {
            listed: &listed,
            snapshot,
            notes,
            found,
        };
        if pairing.pair_all() {
            pairing.find_unreplicated();
        }
        let found = pairing.found;
        for disk in &mut snapshot.resources {
            found.forget_foreign_paths(disk);
        }
        Ok(Self { listed, ..found })
    }

    /// Returns the note on an end that cannot be paired.
    pub(crate) fn why_unpaired(&self) -> &'static str {
        if self.lacks_paths { PATHLESS } else { UNPAIRED }
    }

    /// Keeps among the nodes that have lost their path to a disk only those of its own site.
    fn forget_foreign_paths(&self, disk: &mut ResourceInfo) {
        let partnership = self
            .partnerships
            .iter()
            .find(|it| it.disks.contains(&disk.name));
        let site = partnership
            .map(|it| &it.source)
            .or(self.unreplicated.get(&disk.name));
        if let Some(site) = site
            && let Some(Value::Texts(nodes)) = disk.private.get_mut(UNREACHABLE_FROM)
        {
            nodes.retain(|it| site.contains(it));
            if nodes.is_empty() {
                disk.private.remove(UNREACHABLE_FROM);
                disk.private.remove("StateInfo");
            }
        }
    }
}

impl<'a> Pairing<'a> {
    /// Pairs the ends of all replications; returns whether none is left over.
    fn pair_all(&mut self) -> bool {
        let all = End::all(self.snapshot, self.listed);
        if let Some(group) = self.listed.first().filter(|_| all.is_empty()) {
            self.notes.doubt(self.found.why_unpaired(), &group.name);
        }
        let mut sources = Vec::new();
        let mut destinations = Vec::new();
        for end in &all {
            if end.has_foreign_partner(self.snapshot, &all) {
                self.leave_out(end);
            } else if end.is_source() {
                sources.push(end);
            } else {
                destinations.push(end);
            }
        }
        self.leave_out_hidden_parts(&sources, &mut destinations);
        // Without names, any destination will do if all are at one site, and each source has one.
        let are_alike = sources.len() == destinations.len()
            && destinations.windows(2).all(|it| it[0].nodes == it[1].nodes);
        // A destination with as many disks is a better guess than a smaller one.
        for needs_same_size in [true, false] {
            for source in std::mem::take(&mut sources) {
                let fits = |destination: &&End<'_>| {
                    destination.is_partner_of(source).unwrap_or(are_alike)
                        && (!needs_same_size || destination.disks().count() == source.size())
                        && source.can_copy_to(destination)
                };
                match destinations.iter().position(fits) {
                    Some(index) => self.pair(source, destinations.remove(index)),
                    None => sources.push(source),
                }
            }
        }
        // A resource that is left over gets this note when the model adapts its type.
        let unlisted = sources.iter().filter(|it| it.resource.is_none());
        for volume in unlisted.flat_map(|it| &it.volumes) {
            self.notes.doubt(self.found.why_unpaired(), &volume.name);
        }
        sources.is_empty() && destinations.is_empty()
    }

    /// Leaves out an end whose partner is in another cluster. It takes over only by hand.
    fn leave_out(&mut self, end: &End<'_>) {
        let text = "Storage Replica has its other copy in another cluster, which takes over only \
                    by hand";
        self.notes.omit(text, &end.label());
        let is_copy = !end.is_source() && !end.has_role();
        self.mark_unused(end.resource);
        if is_copy {
            self.mark_unused(end.disks());
        }
    }

    /// Leaves out the nameless resources and the empty groups of those sources that only their
    /// shared volumes show. Windows may list the resource, its group, both or neither.
    fn leave_out_hidden_parts(&mut self, sources: &[&End<'_>], destinations: &mut Vec<&End<'_>>) {
        let hidden_sources = sources.iter().filter(|it| it.resource.is_none()).count();
        let is_part = |it: &mut &End<'_>| it.name.is_none() && it.disks().count() < 2;
        for part in destinations.extract_if(.., is_part).take(hidden_sources) {
            self.mark_unused(part.own.iter().copied());
        }
        let is_empty = |name: &&String| self.snapshot.resources.iter().all(|it| it.group != **name);
        let groups = self.snapshot.groups.iter().map(|it| &it.name);
        let hidden = groups
            .filter(|it| is_id(it))
            .filter(is_empty)
            .take(hidden_sources);
        self.found.unused.extend(hidden.cloned());
    }

    fn mark_unused<'r>(&mut self, resources: impl IntoIterator<Item = &'r ResourceInfo>) {
        let names = resources.into_iter().map(|it| it.name.clone());
        self.found.unused.extend(names);
    }

    /// Records the partnership of two ends. A lab replicates the source's disks by itself, so the
    /// destination's resources and the logs become unused.
    fn pair(&mut self, source: &End<'a>, destination: &End<'a>) {
        let logs = self.logs_of(source);
        let mut disks = source.volumes.clone();
        let mut of_role = Vec::from_iter(source.disks().filter(|_| source.has_role()));
        // Listings do not tell which disk has a drive letter. Any one ties the role to its site.
        of_role.sort_by_key(|it| !source.is_log(it));
        disks.extend(of_role);
        disks.truncate(source.copied_to(destination));
        let is_log_lost = logs
            .iter()
            .any(|it| matches!(it.state, ResourceState::Offline | ResourceState::Failed));

        let disks = Vec::from_iter(disks.iter().map(|it| it.name.clone()));
        // If several rows may be about this replication, the worst counts.
        let worst = |value: fn(&ReplicationGroup) -> Option<bool>| {
            self.rows_of(source).filter_map(value).min()
        };
        let is_in_sync = worst(|it| it.is_in_sync);
        let is_synchronous = worst(|it| it.is_synchronous);
        let is_automatic = worst(|it| it.is_automatic);
        let is_behind = source.is_behind()
            || destination.is_behind()
            || is_log_lost
            || is_in_sync == Some(false);
        for disk in &disks {
            if is_behind {
                let text = "a copy of Storage Replica that is not in sync stays behind";
                self.notes.assume(text, disk);
            } else if is_synchronous.is_none() || is_in_sync.is_none() {
                let text = "Storage Replica is assumed to be synchronous and in sync (Get-SRGroup)";
                self.notes.add_caveat(NoteKind::Assumed, text, disk);
            }
        }
        let is_synchronous = is_synchronous.unwrap_or(true);

        let source_nodes = source.nodes.clone().unwrap_or_default();
        let destination_nodes = match destination.nodes_apart_from(source) {
            Some(nodes) => nodes.clone(),
            // While its site is down, a node of the source may own the destination's group.
            None => {
                let all = self.snapshot.nodes.iter().map(|it| &it.name);
                all.filter(|it| !source_nodes.contains(it))
                    .cloned()
                    .collect()
            }
        };
        let may_own = |node: &&String| destination.own.iter().all(|it| it.allows(node));
        self.found.partnerships.push(Partnership {
            takers: destination_nodes.iter().filter(may_own).cloned().collect(),
            source: source_nodes,
            destination: destination_nodes,
            disks,
            is_synchronous,
            is_automatic: is_automatic.unwrap_or(is_synchronous),
            is_behind,
        });
        let unused = destination.own.iter().copied().chain(source.resource);
        self.mark_unused(unused.chain(logs));
        let text = "the arrays of Storage Replica fail only together with their sites";
        self.notes.omit(text, "");
    }

    /// Returns the rows of Get-SRGroup about a source and its partner. If the source's name is not
    /// listed, any row may be its own.
    fn rows_of(&self, source: &End<'a>) -> impl Iterator<Item = &'a ReplicationGroup> + use<'a> {
        let partner = source.partner();
        let own = source.listed;
        // Two rows are the two ends of one replication, even if no partnership says so.
        let has_other_replications = self.listed.len() > 2;
        self.listed.iter().filter(move |row| match (own, partner) {
            (Some(own), Some(partner)) => row.name == own.name || row.name == *partner,
            (Some(own), None) if has_other_replications => row.name == own.name,
            _ => true,
        })
    }

    /// Returns the log of a source's shared volumes, which is a shared volume too, and gives it to
    /// the source's site.
    fn logs_of(&mut self, source: &End<'a>) -> Vec<&'a ResourceInfo> {
        let own = Vec::from_iter(source.disks());
        let logs = match source.listed.and_then(|it| it.log.as_ref()) {
            _ if source.has_role() => Vec::new(),
            _ if !own.is_empty() => own,
            Some(path) => Vec::from_iter(ends::volume_at(self.snapshot, path)),
            None => Vec::from_iter(self.guess_log(source)),
        };
        // The log is at the source's site, so the other has no path to it.
        let sites = logs
            .iter()
            .filter_map(|it| Some((it.name.clone(), source.nodes.clone()?)));
        self.found.unreplicated.extend(sites);
        logs
    }

    /// Returns a shared volume at the source's site that is in no partnership and has no guest. If
    /// other roles may keep files on it, it must also be named like a log.
    fn guess_log(&mut self, source: &End<'a>) -> Option<&'a ResourceInfo> {
        let snapshot = self.snapshot;
        let site = source.nodes.as_ref()?;
        let paths = self.listed.iter().flat_map(|it| &it.volumes);
        let replicated = Vec::from_iter(paths.filter_map(|it| ends::volume_at(snapshot, it)));
        let has_other_users = ends::has_unknown_files(snapshot);
        let is_named_log = |volume: &ResourceInfo| {
            let path = volume.private.get("Path").map(Value::to_string);
            let mut names = path.iter().chain([&volume.name]);
            names.any(|name| name.to_lowercase().contains("log"))
        };
        let may_be_log = |volume: &&ResourceInfo| {
            volume.shared_volume
                && !replicated.contains(volume)
                && !self.found.unused.contains(&volume.name)
                && ends::owner(snapshot, volume).is_some_and(|it| site.contains(it))
                && !ends::has_guests(snapshot, volume)
                && (is_named_log(volume) || !has_other_users)
        };
        let candidates = snapshot.resources.iter().filter(may_be_log);
        let log = candidates.min_by_key(|it| !is_named_log(it))?;
        let text = "taken for the log of Storage Replica (LogVolume of Get-SRGroup)";
        match has_other_users {
            true => self.notes.add_caveat(NoteKind::Assumed, text, &log.name),
            false => self.notes.assume(text, &log.name),
        }
        Some(log)
    }

    /// Gives each disk outside every partnership to the site of its owner.
    fn find_unreplicated(&mut self) {
        let snapshot = self.snapshot;
        let pools = snapshot.resources.iter();
        let pools = pools.filter(|it| it.resource_type == "Storage Pool");
        let has_site_pools = !snapshot.pools.is_empty() && pools.count() > 1 && has_sites(snapshot);
        if self.found.partnerships.is_empty() && !has_site_pools {
            return;
        }
        let Stretch {
            partnerships,
            unreplicated,
            unused,
            ..
        } = &mut self.found;
        for disk in snapshot.resources.iter().filter(|it| it.disk.is_some()) {
            if partnerships.iter().any(|it| it.disks.contains(&disk.name)) {
                continue;
            }
            let Some(owner) = ends::owner(snapshot, disk) else {
                continue;
            };
            let mut sites = partnerships
                .iter()
                .flat_map(|it| [&it.source, &it.destination]);
            let site = sites.find(|it| it.contains(owner)).cloned();
            if let Some(site) = site.or_else(|| ends::nodes_with(snapshot, &[disk], owner)) {
                unreplicated.insert(disk.name.clone(), site);
            }
            // Windows does not replicate this volume, and no client needs it.
            if disk.name.contains("ClusterPerformanceHistory") && unused.insert(disk.name.clone()) {
                let text = "the history of performance is lost with its site";
                self.notes.omit(text, &disk.name);
            }
        }
    }
}

fn has_sites(snapshot: &Snapshot) -> bool {
    let nodes = snapshot.nodes.iter();
    let sites = nodes.filter_map(|it| snapshot.domain_of(&it.name, FaultDomainKind::Site));
    BTreeSet::from_iter(sites).len() > 1
}

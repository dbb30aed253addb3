//! Models where the files of virtual machines are, and whether other hosts have memory for them.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::{NodeInfo, server_of};
use admin_api::{Properties, ResourceState, Value};
use base::restype::Hosted;

use super::{Model, kind_of};
use crate::kind::Kind;
use crate::snapshot::machines::{
    ASSIGNED, CAPACITY, FILES, FREE, INNER_SWITCHES, STARTUP, SWITCHES,
};
use crate::unknown::Fact;

/// The kind of storage that a virtual machine's file is on.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Storage {
    /// A shared volume, with its position among the resources if that is known.
    Volume(Option<usize>),
    /// A disk of the role, or a file server.
    Shared,
    /// A local disk of the owner.
    Local,
    Unknown,
}

/// A virtual switch that a node lacks.
#[derive(Clone, Debug)]
pub struct MissingSwitch {
    /// The node's name in the lab.
    pub node: String,
    /// The name of the switch.
    pub name: String,
    /// Whether the node has a switch of that name, which is not external.
    pub is_inner: bool,
}

impl MissingSwitch {
    fn on(node: &NodeInfo, name: &str) -> Self {
        Self {
            node: node.name.clone(),
            name: name.to_owned(),
            is_inner: has_switch(node, INNER_SWITCHES, name) == Some(true),
        }
    }
}

impl Model {
    pub(super) fn adapt_machines(&mut self) {
        let owners = self
            .snapshot
            .groups
            .iter()
            .filter_map(|it| Some((it.name.clone(), it.owner.clone()?)));
        let owners: BTreeMap<String, String> = owners.collect();
        let volumes = (0..)
            .zip(&self.snapshot.resources)
            .filter(|(_, resource)| resource.shared_volume);
        let volumes: Vec<usize> = volumes.map(|(at, _)| at).collect();
        let mut files = self
            .snapshot
            .resources
            .iter()
            .filter_map(|it| it.private.get(FILES));
        let expects_files =
            self.unknowns.expects(Kind::Machine) || files.any(|it| !it.to_string().is_empty());
        let mut running = Vec::new();
        for (group, own) in self.positions_by_group() {
            for at in own.iter().copied() {
                let machine = &self.snapshot.resources[at];
                let runs = kind_of(machine).is_machine() && machine.state == ResourceState::Online;
                if let Some(owner) = owners.get(&group).filter(|_| runs) {
                    self.place_files((at, owner), &own, &volumes, expects_files);
                    self.keep_near_switches(at, owner);
                    running.push((at, owner));
                }
            }
        }
        self.size_memory(&running);
        for resource in &mut self.snapshot.resources {
            resource.private.retain(|name, _| {
                ![FILES, ASSIGNED, STARTUP, SWITCHES, "VmStoreRootPath"].contains(&name.as_str())
            });
        }
    }

    fn place_files(
        &mut self,
        (at, owner): (usize, &String),
        own: &[usize],
        volumes: &[usize],
        expects_files: bool,
    ) {
        // A guest with a file on a local disk may run only on its owner, as may one whose files are
        // not known if the worst case was asked for. Any other gets its shared volume, if any.
        let all = &self.snapshot.resources;
        let machine = &all[at];
        let group = all[at].group.clone();
        let has_disk = own.iter().any(|it| all[*it].disk.is_some());
        let files = match machine.private.get(FILES) {
            Some(Value::Texts(files)) => files.as_slice(),
            _ => &[],
        };
        let roots = own
            .iter()
            .filter_map(|it| all[*it].private.get("VmStoreRootPath"));
        let paths = roots.map(Value::to_string).chain(files.iter().cloned());
        let places: Vec<(Storage, String)> = paths
            .map(|it| (self.storage_of(&it, has_disk, volumes), it))
            .collect();
        let has = |wanted: Storage| places.iter().find(|(storage, _)| *storage == wanted);
        let listed = places.iter().filter_map(|(storage, _)| match *storage {
            Storage::Volume(volume) => volume,
            _ => None,
        });
        // A guest of a lab has one volume, so it gets the one that fares worst without its site.
        let listed = listed.min_by_key(|it| self.safety_of(&all[*it]));
        let in_lab = machine.guest.as_ref().map(|it| &it.volume);
        let in_lab = in_lab.map(|disk| volumes.iter().copied().find(|it| all[*it].disk == *disk));
        let only =
            Some(volumes).filter(|it| it.len() == 1 && !has_disk && has(Storage::Shared).is_none());
        let volume = in_lab.unwrap_or(listed.or(only.map(|it| it[0])));
        let storage = self.storage_names(&places, volume, has_disk.then_some(&group));
        self.guest_storage.insert(group.clone(), storage);
        let volume = volume.map(|it| format!("{}/{}", all[it].group, all[it].name));
        let has_no_storage = volumes.is_empty() && !has_disk && self.unknowns.has(Kind::Volume);
        let is_lost = has(Storage::Unknown).is_some()
            || (files.is_empty() && expects_files)
            || (places.is_empty() && (has_no_storage || self.unknowns.expects(Kind::Parameter)));
        if volumes.is_empty()
            && has(Storage::Volume(None)).is_some()
            && self.unknowns.has(Kind::Volume)
        {
            self.cannot_play(Fact::Volumes, true, "");
        }
        let local = has(Storage::Local).map(|(_, path)| path.clone());
        let may_be_local = (is_lost || places.is_empty())
            && self.unknowns.add(Fact::MachineFiles, is_lost, &group);
        let machine = &mut self.snapshot.resources[at];
        if local.is_some() || may_be_local {
            machine.possible_owners = vec![owner.clone()];
            self.local_files.extend(local.map(|it| (group, it)));
        } else if let Some(volume) = volume {
            machine
                .private
                .insert(Hosted::VOLUME.to_owned(), Value::Text(volume));
        }
    }

    /// Takes the nodes that lack one of a virtual machine's switches out of its possible owners. A
    /// migration there fails, and after a failover no client would reach the guest. A switch that
    /// is external on the owner must be so on the other node too.
    fn keep_near_switches(&mut self, at: usize, owner: &String) {
        let nodes = &self.snapshot.nodes;
        let machine = &self.snapshot.resources[at];
        let needed = switches(&machine.private, SWITCHES).unwrap_or_default();
        let is_inner = |node: &NodeInfo, name| has_switch(node, INNER_SWITCHES, name) == Some(true);
        let is_external = |node: &NodeInfo, name| {
            has_switch(node, SWITCHES, name) == Some(true) && !is_inner(node, name)
        };
        let Some(home) = nodes.iter().find(|it| it.name == *owner) else {
            return;
        };
        let lacking = |node: &NodeInfo| {
            let lacks = |name: &&String| {
                has_switch(node, SWITCHES, name) == Some(false)
                    || (has_switch(node, INNER_SWITCHES, name) == Some(true)
                        && has_switch(home, INNER_SWITCHES, name) != Some(true))
            };
            Some(MissingSwitch::on(node, needed.iter().find(lacks)?))
        };
        let others = nodes.iter().filter(|it| it.name != *owner);
        let missing = Vec::from_iter(others.filter_map(lacking));
        // A private switch beside an external one is a design, unless other hosts differ.
        let is_cut_off = needed.iter().all(|it| is_inner(home, it));
        let lost = needed.iter().find(|name| {
            is_inner(home, name) && (is_cut_off || nodes.iter().any(|it| is_external(it, name)))
        });
        let role = machine.group.clone();
        let lost = lost.map(|it| MissingSwitch::on(home, it));
        self.cut_off_guests
            .extend(lost.map(|it| (role.clone(), it)));
        if missing.is_empty() {
            return;
        }
        let may_own = |it: &&String| machine.allows(it) && missing.iter().all(|on| on.node != **it);
        let owners = nodes.iter().map(|it| &it.name).filter(may_own);
        self.snapshot.resources[at].possible_owners = owners.cloned().collect();
        self.missing_switches.insert(role, missing);
    }

    /// Names the storage of a virtual machine with these files, shared volume and own disks.
    fn storage_names(
        &self,
        places: &[(Storage, String)],
        volume: Option<usize>,
        own_disks: Option<&String>,
    ) -> BTreeSet<String> {
        let of_volume = |at: usize| self.snapshot.resources[at].group.clone();
        let of_file = |(storage, path): &(Storage, String)| match storage {
            Storage::Volume(Some(at)) => Some(of_volume(*at)),
            // The first four parts of such a path are `\\server\share`.
            _ => server_of(path).map(|_| {
                Vec::from_iter(path.split('\\').take(4))
                    .join("\\")
                    .to_lowercase()
            }),
        };
        let mut names: BTreeSet<String> = places.iter().filter_map(of_file).collect();
        names.extend(volume.map(of_volume).into_iter().chain(own_disks.cloned()));
        names.extend(names.is_empty().then(String::new));
        names
    }

    fn storage_of(&self, path: &str, has_disk: bool, volumes: &[usize]) -> Storage {
        let folder = |it: &str| format!("{}\\", it.trim_end_matches('\\').to_lowercase());
        let is_below = |root: Option<&Value>| {
            root.is_some_and(|it| folder(path).starts_with(&folder(&it.to_string())))
        };
        let volume = volumes
            .iter()
            .copied()
            .find(|it| is_below(self.snapshot.resources[*it].private.get("Path")));
        let is_on_drive = path.starts_with(char::is_alphabetic) && path.get(1..3) == Some(":\\");
        let is_on_node = |server| {
            self.snapshot
                .own_server(server)
                .is_some_and(|(name, host)| Some(name) == host)
        };
        match server_of(path) {
            _ if volume.is_some() => Storage::Volume(volume),
            _ if is_below(self.snapshot.cluster.properties.get("SharedVolumesRoot"))
                || (is_on_drive && folder(&path[3..]).starts_with("clusterstorage\\")) =>
            {
                Storage::Volume(None)
            }
            // A share that a node serves may be on the owner or on another node, so its storage is
            // unknown.
            Some(server) if is_on_node(server) => Storage::Unknown,
            Some("?" | ".") if !has_disk => Storage::Unknown,
            Some(_) => Storage::Shared,
            None if !is_on_drive || crate::record::is_lossy(path) => Storage::Unknown,
            // Drive C: is never a clustered disk.
            None if has_disk && !folder(path).starts_with("c:") => Storage::Shared,
            None => Storage::Local,
        }
    }

    /// Sets the memory of each virtual machine to its startup size, and each host's to its free
    /// memory plus the memory of its virtual machines.
    ///
    /// If a size is not listed, memory is modelled only when the worst case was asked for: a host
    /// of unknown size then has no free memory, and a virtual machine of unknown size fits on no
    /// other host.
    fn size_memory(&mut self, running: &[(usize, &String)]) {
        let size =
            |of: &Properties, names: [&str; 2]| names.iter().find_map(|it| of.get(*it)?.number());
        let resources = &self.snapshot.resources;
        let free_of = |node: &NodeInfo| {
            let used = running
                .iter()
                .filter(|(_, owner)| **owner == node.name)
                .map(|(at, _)| size(&resources[*at].private, [ASSIGNED, STARTUP]));
            let used = used.fold(0, |sum: u64, it| sum.saturating_add(it.unwrap_or(0)));
            size(&node.private, [FREE; 2])
                .or_else(|| Some(size(&node.private, [CAPACITY; 2])?.saturating_sub(used)))
        };
        let free: Vec<(String, Option<u64>)> = self
            .members()
            .map(|it| (it.name.clone(), free_of(it).map(mebibytes)))
            .collect();
        let needs = running
            .iter()
            .map(|(at, _)| size(&resources[*at].private, [STARTUP, ASSIGNED]).map(mebibytes));
        let needs: Vec<Option<u64>> = needs.collect();
        let is_whole =
            free.iter().all(|(_, size)| size.is_some()) && needs.iter().all(Option::is_some);
        let kinds = [Kind::Host, Kind::Machine];
        let is_doubtful = kinds.iter().any(|it| self.unknowns.expects(*it))
            || free.iter().any(|(_, size)| size.is_some())
            || needs.iter().any(Option::is_some);
        if running.is_empty() || !(is_whole || self.unknowns.add(Fact::Memory, is_doubtful, "")) {
            return;
        }
        let too_much = free.iter().filter_map(|(_, size)| *size).max().unwrap_or(0) + 1;
        let of_hosts = free
            .into_iter()
            .map(|(node, free)| (node, free.unwrap_or(0)));
        self.memory.extend(of_hosts);
        self.memory_in_use.clone_from(&self.memory);
        for ((at, owner), needs) in running.iter().zip(needs) {
            let machine = &resources[*at];
            let needs = needs.unwrap_or(too_much);
            let uses = size(&machine.private, [ASSIGNED; 2]).map_or(needs, mebibytes);
            for (sizes, size) in [(&mut self.memory, needs), (&mut self.memory_in_use, uses)] {
                sizes.insert(format!("{}/{}", machine.group, machine.name), size);
                *sizes.entry((*owner).clone()).or_default() += size;
            }
        }
    }
}

fn switches<'a>(of: &'a Properties, list: &str) -> Option<&'a [String]> {
    match of.get(list)? {
        Value::Texts(names) => Some(names),
        _ => None,
    }
}

/// Returns whether a list of a node has a switch; `None` if the node has no such list.
fn has_switch(node: &NodeInfo, list: &str, name: &str) -> Option<bool> {
    let mut names = switches(&node.private, list)?.iter();
    Some(names.any(|it| it.eq_ignore_ascii_case(name)))
}

fn mebibytes(bytes: u64) -> u64 {
    bytes >> 20
}

//! Imports Hyper-V's listings: the memory of hosts and virtual machines, and the machines' files.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::{Properties, Value};

use super::Builder;
use crate::kind::Kind;
use crate::model::kind_of;
use crate::notes::NoteKind;
use crate::record::{Record, may_be_same};

// Private properties that the import adds to the snapshot. Memory is in bytes.
/// A node's total memory.
pub(crate) const CAPACITY: &str = "MemoryCapacity";
/// A node's free memory.
pub(crate) const FREE: &str = "MemoryFree";
/// The memory that a virtual machine currently has.
pub(crate) const ASSIGNED: &str = "MemoryAssigned";
/// The memory that a virtual machine needs to start.
pub(crate) const STARTUP: &str = "MemoryStartup";
/// The paths of a virtual machine's configuration and drives.
pub(crate) const FILES: &str = "Files";

/// The virtual switches of a node, or those that a virtual machine is connected to.
pub(crate) const SWITCHES: &str = "Switches";
/// The virtual switches of a node that are internal or private, and so lead to no client.
pub(crate) const INNER_SWITCHES: &str = "InnerSwitches";

/// A virtual machine that runs on a node and is no role, so that nothing restarts it elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LooseGuest {
    /// Its name in Hyper-V.
    pub name: String,
    /// Its node, if that is listed.
    pub host: Option<String>,
}

/// Columns, each with the property that it sets and its unit in bytes.
type Columns = [(&'static str, &'static str, u64)];

const OF_HOSTS: &Columns = &[
    ("MemoryCapacity", CAPACITY, 1),
    ("MemoryCapacity(M)", CAPACITY, 1 << 20),
    ("TotalPhysicalMemory", CAPACITY, 1),
    ("TotalVisibleMemorySize", CAPACITY, 1 << 10),
    ("FreePhysicalMemory", FREE, 1 << 10),
];
const OF_MACHINES: &Columns = &[
    ("MemoryAssigned", ASSIGNED, 1),
    ("MemoryAssigned(M)", ASSIGNED, 1 << 20),
    ("MemoryStartup", STARTUP, 1),
];

impl Builder<'_> {
    /// Adds the sizes and files of hosts and virtual machines. Rows of other computers are
    /// skipped. Returns the guests that are no roles.
    pub(super) fn add_machines(&mut self) -> Vec<LooseGuest> {
        for record in self.inventory.all(Kind::Host) {
            let name = record.any(&["CSName", "ComputerName", "PSComputerName", "Name"]);
            let name = name
                .and_then(|it| self.snapshot.own_server(it))
                .map(|(name, _)| name.to_owned());
            if let Some(node) = self
                .snapshot
                .nodes
                .iter_mut()
                .find(|it| Some(&it.name) == name.as_ref())
            {
                add_sizes(record, OF_HOSTS, &mut node.private);
                add_switches(record, &mut node.private);
            }
        }
        let machines = self.machines_by_name();
        let mut described = BTreeSet::new();
        let mut others = Vec::new();
        for record in self.inventory.all(Kind::Machine) {
            let mut names = ["VMId", "VMName", "Name"]
                .iter()
                .filter_map(|it| record.get(it));
            let found = names.find_map(|it| machines.get(&it.to_lowercase()));
            let found = found.filter(|_| is_clustered(record) != Some(false));
            if let Some(at) = found.copied().flatten() {
                let private = &mut self.snapshot.resources[at].private;
                add_sizes(record, OF_MACHINES, private);
                add_files(record, private);
                add_switches(record, private);
                described.extend(record.has("State").then_some(at));
            } else {
                others.push(record);
            }
        }
        let roles = self.snapshot.resources.iter();
        let roles = roles.filter(|it| kind_of(it).is_machine()).count();
        let are_roles_found = described.len() == roles;
        let loose = others
            .into_iter()
            .filter_map(|it| self.loose_guest(it, are_roles_found));
        Vec::from_iter(loose.collect::<BTreeSet<_>>())
    }

    /// Returns the guest of a row that fits no role, if it runs on a node and is known to be no
    /// role; adds a note for any other. Without IsClustered it may be a role of another name,
    /// unless all roles have been found.
    fn loose_guest(&mut self, record: &Record, are_roles_found: bool) -> Option<LooseGuest> {
        let name = record.any(&["VMName", "Name"]).unwrap_or_default();
        let listed = record.any(&["ComputerName", "PSComputerName"]);
        let host = listed
            .and_then(|it| self.snapshot.own_server(it))
            .and_then(|(_, host)| host);
        let is_here = host.is_some() || listed.is_none_or(|it| ["localhost", "."].contains(&it));
        // The collector lists no states, and of the guests that are no roles only those that run.
        let runs = match record.get("State") {
            Some(state) => may_be_same(state, "Running") || state == "2",
            None => is_clustered(record).is_some(),
        };
        match is_clustered(record).or(are_roles_found.then_some(false)) {
            Some(false) if runs && is_here => {
                let name = name.to_owned();
                let host = host.map(str::to_owned);
                return Some(LooseGuest { name, host });
            }
            None if runs && is_here => {
                let text = "not judged: virtual machines that may be no roles (IsClustered)";
                self.notes.add_caveat(NoteKind::NotModelled, text, name);
            }
            _ => self
                .notes
                .omit("virtual machines that are no roles of the cluster", name),
        }
        None
    }

    /// Returns the position of each virtual machine among the resources, by name, role and id;
    /// `None` for an ambiguous key.
    fn machines_by_name(&self) -> BTreeMap<String, Option<usize>> {
        let all = self.snapshot.resources.iter().enumerate();
        let mut found = BTreeMap::new();
        for (at, machine) in all.filter(|(_, resource)| kind_of(resource).is_machine()) {
            let name = admin_api::snapshot::machine_name(&machine.name).to_owned();
            let id = machine.private.get("VmID").map(Value::to_string);
            for name in [name, machine.group.clone()].into_iter().chain(id) {
                let known = found.entry(name.to_lowercase()).or_insert(Some(at));
                *known = known.filter(|it| *it == at);
            }
        }
        found
    }
}

fn is_clustered(record: &Record) -> Option<bool> {
    let listed = record.get("IsClustered")?;
    Some(!listed.eq_ignore_ascii_case("false"))
}

fn add_sizes(record: &Record, columns: &Columns, into: &mut Properties) {
    for (column, property, unit) in columns {
        // Get-VMHost prints fractions, which are cut off. With three digits after it, the `.` or
        // `,` may be a thousands separator instead, so such a value is skipped.
        let size = record
            .get(column)
            .filter(|it| it.split(['.', ',']).nth(1).is_none_or(|it| it.len() != 3))
            .and_then(|it| {
                it.split(['.', ','])
                    .next()?
                    .parse::<u64>()
                    .ok()?
                    .checked_mul(*unit)
            });
        into.extend(size.map(|it| ((*property).to_owned(), Value::Number(it))));
    }
}

fn add_switches(record: &Record, into: &mut Properties) {
    if let Some(names) = record.list(SWITCHES).ok().filter(|_| record.has(SWITCHES)) {
        let types = record.list("SwitchType").into_iter().flatten();
        let is_inner = |it: &String| ["Internal", "Private"].contains(&it.as_str());
        let inner = names
            .iter()
            .zip(types)
            .filter(|(_, switch_type)| is_inner(switch_type));
        let inner = Vec::from_iter(inner.map(|(name, _)| name.clone()));
        into.extend((!inner.is_empty()).then(|| (INNER_SWITCHES.to_owned(), Value::Texts(inner))));
        into.insert(SWITCHES.to_owned(), Value::Texts(names));
    }
}

fn add_files(record: &Record, into: &mut Properties) {
    let paths = match record.field(FILES) {
        Some(Value::Texts(paths)) => paths.clone(),
        _ => Vec::from_iter(
            record
                .any(&[FILES, "ConfigurationLocation", "Path"])
                .map(str::to_owned),
        ),
    };
    if let Value::Texts(known) = into
        .entry(FILES.to_owned())
        .or_insert(Value::Texts(Vec::new()))
    {
        known.extend(paths);
    }
}

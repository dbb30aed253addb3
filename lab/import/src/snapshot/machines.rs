//! What Hyper-V lists: the memory of hosts and virtual machines, and the files of the machines.

use std::collections::BTreeMap;

use admin::{Properties, Value};

use super::Builder;
use crate::kind::Kind;
use crate::model::kind_of;
use crate::record::Record;

// Our private properties. Memory is in bytes.
/// Of a node: all its memory.
pub(crate) const CAPACITY: &str = "MemoryCapacity";
/// Of a node: what is free now.
pub(crate) const FREE: &str = "MemoryFree";
/// Of a virtual machine: what it has now.
pub(crate) const ASSIGNED: &str = "MemoryAssigned";
/// Of a virtual machine: what it needs to start.
pub(crate) const STARTUP: &str = "MemoryStartup";
/// Of a virtual machine: the paths of its configuration and its drives.
pub(crate) const FILES: &str = "Files";

/// A column, the property that it is, and its unit in bytes.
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
    /// Rows of other computers and of machines that are not clustered are left out. What they leave
    /// unlisted is unknown.
    pub(super) fn add_machines(&mut self) {
        for record in self.inventory.all(Kind::Host) {
            let name = record.any(&["CSName", "ComputerName", "PSComputerName", "Name"]);
            let name = name.and_then(|it| Some(self.snapshot.own_server(it)?.0.to_owned()));
            if let Some(node) = self
                .snapshot
                .nodes
                .iter_mut()
                .find(|it| Some(&it.name) == name.as_ref())
            {
                add_sizes(record, OF_HOSTS, &mut node.private);
            }
        }
        let machines = self.machines_by_name();
        for record in self.inventory.all(Kind::Machine) {
            let is_alone = record
                .get("IsClustered")
                .is_some_and(|it| it.eq_ignore_ascii_case("false"));
            let mut names = ["VMId", "VMName", "Name"]
                .iter()
                .filter_map(|it| record.get(it));
            let found = names.find_map(|it| machines.get(&it.to_lowercase()));
            if let Some(at) = found.copied().flatten().filter(|_| !is_alone) {
                let private = &mut self.snapshot.resources[at].private;
                add_sizes(record, OF_MACHINES, private);
                add_files(record, private);
            } else {
                let name = record.any(&["VMName", "Name"]).unwrap_or_default();
                self.notes
                    .omit("virtual machines that are no roles of the cluster", name);
            }
        }
    }

    /// The positions of virtual machines by all that they may be called; none where two share that.
    fn machines_by_name(&self) -> BTreeMap<String, Option<usize>> {
        let (all, mut found) = (self.snapshot.resources.iter().enumerate(), BTreeMap::new());
        for (at, machine) in all.filter(|it| kind_of(it.1).is_machine()) {
            let name = admin::snapshot::machine_name(&machine.name).to_owned();
            let id = machine.private.get("VmID").map(Value::to_string);
            for name in [name, machine.group.clone()].into_iter().chain(id) {
                let known = found.entry(name.to_lowercase()).or_insert(Some(at));
                *known = known.filter(|it| *it == at);
            }
        }
        found
    }
}

fn add_sizes(record: &Record, columns: &Columns, into: &mut Properties) {
    for (column, property, unit) in columns {
        // The table of Get-VMHost has fractions; three digits may be thousands instead.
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

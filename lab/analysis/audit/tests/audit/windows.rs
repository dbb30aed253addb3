//! Builds the objects that PowerShell lists of a healthy Windows cluster, and prints them.

use serde_json::{Value, json};

/// The sections of the collector's file, each with the command that prints it.
const SECTIONS: [(&str, &str); 18] = [
    ("Cluster", "Get-Cluster"),
    ("ClusterQuorum", "Get-ClusterQuorum"),
    ("ClusterNode", "Get-ClusterNode"),
    ("ClusterNetwork", "Get-ClusterNetwork"),
    ("ClusterNetworkInterface", "Get-ClusterNetworkInterface"),
    ("ClusterFaultDomain", "Get-ClusterFaultDomain"),
    ("ClusterGroup", "Get-ClusterGroup"),
    ("ClusterResource", "Get-ClusterResource"),
    (
        "PossibleOwners",
        "Get-ClusterResource | Get-ClusterOwnerNode",
    ),
    (
        "ClusterResourceDependency",
        "Get-ClusterResource | Get-ClusterResourceDependency",
    ),
    (
        "ClusterParameter",
        "Get-ClusterResource | Get-ClusterParameter",
    ),
    ("ClusterSharedVolume", "Get-ClusterSharedVolume"),
    (
        "VolumeOwners",
        "Get-ClusterSharedVolume | Get-ClusterOwnerNode",
    ),
    ("ClusterAffinityRule", "Get-ClusterAffinityRule"),
    ("VirtualDisk", "Get-VirtualDisk"),
    ("VMHost", "Get-VMHost -ComputerName (Get-ClusterNode).Name"),
    ("VM", "Get-VM -ComputerName (Get-ClusterNode).Name"),
    ("AvailabilityReplica", "Get-DbaAgReplica -SqlInstance N1"),
];
const CORE: &str = "Cluster Group";
pub(crate) const GIB: u64 = 1 << 30;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Witness {
    None,
    Disk,
    Share(&'static str),
    Cloud,
}

#[derive(Clone, Debug)]
pub(crate) struct Cluster {
    /// The collector's file.
    pub(crate) file: Value,
    /// The section that was changed last.
    pub(crate) changed: String,
    nodes: Vec<String>,
    /// Node `n` is at site `(n - 1) % sites + 1`, which has a subnet of its own.
    sites: usize,
    /// The group that resources are added to, and the number of its owner.
    group: (String, usize),
}

impl Cluster {
    pub(crate) fn new(release: &str, nodes: usize, sites: usize, witness: Witness) -> Self {
        let mut it = Self {
            file: SECTIONS.iter().map(|it| (it.0, json!([]))).collect(),
            nodes: (1..=nodes).map(|it| format!("N{it}")).collect(),
            changed: String::new(),
            sites,
            group: Default::default(),
        };
        it.file["looksalive"] = json!(2);
        it.add("Cluster", json!({
            "Name": "CLU1", "DynamicQuorum": 1, "ClusterEnforcedAntiAffinity": 0, "S2DEnabled": 0,
            "LowerQuorumPriorityNodeId": 0,
        }));
        it.topology(release.parse::<base::Generation>().unwrap().build());
        it.group(CORE, 1);
        it.name("Cluster Name", "CLU1");
        let (name, kind) = match witness {
            Witness::None => ("", ""),
            Witness::Disk => ("Quorum", "Physical Disk"),
            Witness::Share(_) => ("File Share Witness", "File Share Witness"),
            Witness::Cloud => ("Cloud Witness", "Cloud Witness"),
        };
        it.add(
            "ClusterQuorum",
            json!({ "QuorumResource": name, "QuorumType": "Majority" }),
        );
        if witness != Witness::None {
            it.resource(name, kind, "");
        }
        if let Witness::Share(server) = witness {
            it.parameter(name, "SharePath", &format!(r"\\{server}\witness"));
        }
        it
    }

    fn site_of(&self, node: usize) -> usize {
        (node - 1) % self.sites + 1
    }

    fn topology(&mut self, build: u32) {
        let networks = (1..=self.sites).map(|it| (it, "ClusterAndClient"));
        for (number, role) in networks.chain([(9, "Cluster")]) {
            self.add(
                "ClusterNetwork",
                json!({
                    "Name": format!("Cluster Network {number}"), "State": "Up", "Role": role,
                    "Address": format!("10.{number}.0.0"), "AddressMask": "255.255.255.0",
                }),
            );
        }
        for (id, node) in (1..).zip(self.nodes.clone()) {
            // Ids have gaps once a node was evicted.
            self.add("ClusterNode", json!({
                "Name": node, "Id": id * 2, "State": "Up", "NodeWeight": 1, "BuildNumber": build,
            }));
            for number in [self.site_of(id), 9] {
                self.add(
                    "ClusterNetworkInterface",
                    json!({
                        "Name": format!("{node} - Ethernet {number}"), "Node": node, "State": "Up",
                        "Network": format!("Cluster Network {number}"),
                        "Address": format!("10.{number}.0.{id}"),
                    }),
                );
            }
        }
    }

    pub(crate) fn add(&mut self, section: &str, row: Value) {
        self.file[section].as_array_mut().unwrap().push(row);
        self.file["Counts"][section] = self.file[section].as_array().unwrap().len().into();
        section.clone_into(&mut self.changed);
    }

    fn group(&mut self, name: &str, owner: usize) {
        self.group = (name.to_owned(), owner);
        self.add(
            "ClusterGroup",
            json!({
                "Name": name, "OwnerNode": format!("N{owner}"), "State": "Online", "Priority": 2000,
                "FailoverThreshold": u32::MAX, "AntiAffinityClassNames": [],
            }),
        );
    }

    fn resource(&mut self, name: &str, kind: &str, depends: &str) {
        self.add(
            "ClusterResource",
            json!({
                "Name": name, "State": "Online", "OwnerGroup": self.group.0, "ResourceType": kind,
                "RestartAction": 2,
            }),
        );
        self.add(
            "PossibleOwners",
            json!({ "ClusterObject": name, "OwnerNodes": self.nodes }),
        );
        let dependency = json!({ "Resource": name, "DependencyExpression": depends });
        self.add("ClusterResourceDependency", dependency);
    }

    pub(crate) fn parameter(&mut self, object: &str, name: &str, value: &str) {
        self.add(
            "ClusterParameter",
            json!({ "ClusterObject": object, "Name": name, "Value": value }),
        );
    }

    /// A network name with an address at each site.
    fn name(&mut self, resource: &str, name: &str) {
        let host = 100 + self.file["ClusterGroup"].as_array().unwrap().len();
        let mut all = Vec::new();
        for site in 1..=self.sites {
            let address = format!("IP Address {site} ({name})");
            self.resource(&address, "IP Address", "");
            self.parameter(&address, "Address", &format!("10.{site}.0.{host}"));
            if site != self.site_of(self.group.1) {
                *self = self
                    .clone()
                    .with("ClusterResource", &address, "State", "Offline");
            }
            all.push(format!("[{address}]"));
        }
        self.resource(resource, "Network Name", &all.join(" or "));
        self.parameter(resource, "DnsName", name);
    }

    /// A failover cluster instance of SQL Server, or a file server.
    pub(crate) fn server(mut self, kind: &str, name: &str, owner: usize) -> Self {
        let role = format!("{kind} ({name})");
        let disk = format!("Data of {name}");
        self.group(&role, owner);
        self.name(name, name);
        self.resource(&disk, "Physical Disk", "");
        self.resource(&role, kind, &format!("([{name}]) and ([{disk}])"));
        self
    }

    /// Storage Replica for the role that was added last, which N1 owns. N2 owns the destination.
    pub(crate) fn replicated(mut self) -> Self {
        self.resource("Log 1", "Physical Disk", "");
        self.resource("Replication 1", "Storage Replica", "([Log 1])");
        self.parameter("Replication 1", "ReplicationGroupName", "RG1");
        self.group("769ed871-af03-5f7f-9766-5bc4fa35ff25", 2);
        self.resource("Data 2", "Physical Disk", "");
        self.resource("Log 2", "Physical Disk", "");
        self.resource("Replication 2", "Storage Replica", "([Log 2])");
        self.parameter("Replication 2", "ReplicationGroupName", "RG2");
        self
    }

    /// One more disk in the group that was added last.
    pub(crate) fn disk(mut self, name: &str) -> Self {
        self.resource(name, "Physical Disk", "");
        self
    }

    /// The group with the log of a shared volume, which N1 owns.
    pub(crate) fn log_group(mut self) -> Self {
        self.group("0c5d2a9e-3b1f-4c57-9d0a-6f1e8b7a4c21", 1);
        self
    }

    /// N1 is its primary and N2 the automatic partner; the other replicas are asynchronous.
    pub(crate) fn availability_group(mut self, name: &str) -> Self {
        let listener = format!("{name}_listener");
        self.group(name, 1);
        self.name(&listener, name);
        self.resource(
            name,
            "SQL Server Availability Group",
            &format!("([{listener}])"),
        );
        for (at, node) in self.nodes.clone().iter().enumerate() {
            let (commit, failover, state) = match at {
                0 | 1 => ("SYNCHRONOUS_COMMIT", "AUTOMATIC", "SYNCHRONIZED"),
                _ => ("ASYNCHRONOUS_COMMIT", "MANUAL", "SYNCHRONIZING"),
            };
            self.add(
                "AvailabilityReplica",
                json!({
                    "ag_name": name, "replica_server_name": format!(r"{node}\PROD"),
                    "availability_mode_desc": commit, "failover_mode_desc": failover,
                    "synchronization_state_desc": state,
                }),
            );
        }
        self.with("PossibleOwners", name, "OwnerNodes", ["N1", "N2"])
    }

    /// A shared volume, and on each host of 64 GiB a machine `vmN` of 16 GiB.
    pub(crate) fn hyper_v(mut self) -> Self {
        let volume = "Cluster Virtual Disk (guests)";
        let root = r"C:\ClusterStorage\guests";
        self.add(
            "ClusterSharedVolume",
            json!({ "Name": volume, "State": "Online", "OwnerNode": "N1", "Path": root }),
        );
        self.add(
            "VolumeOwners",
            json!({ "ClusterObject": volume, "OwnerNodes": self.nodes }),
        );
        for (id, node) in (1..).zip(self.nodes.clone()) {
            let name = format!("vm{id}");
            let configuration = format!("Virtual Machine Configuration {name}");
            self.group(&name, id);
            self.resource(&configuration, "Virtual Machine Configuration", "");
            self.parameter(&configuration, "VmStoreRootPath", root);
            self.resource(
                &format!("Virtual Machine {name}"),
                "Virtual Machine",
                &format!("([{configuration}])"),
            );
            self.add(
                "VMHost",
                json!({ "Name": node, "MemoryCapacity": 64 * GIB }),
            );
            let files = [format!(r"{root}\{name}.vhdx")];
            self.add(
                "VM",
                json!({ "Name": name, "MemoryStartup": 16 * GIB, "Files": files }),
            );
        }
        self
    }

    /// Hyper-V on Storage Spaces Direct.
    pub(crate) fn azure_local(mut self) -> Self {
        self.group.0 = "5a0c61de-1111-4222-8333-444455556666".to_owned();
        self.resource("Cluster Pool 1", "Storage Pool", "");
        self.add("VirtualDisk", json!({
            "FriendlyName": "guests", "HealthStatus": "Healthy", "ResiliencySettingName": "Mirror",
            "NumberOfDataCopies": self.nodes.len().min(3),
        }));
        self.with("Cluster", "CLU1", "S2DEnabled", 1).hyper_v()
    }

    /// Sets a property in the rows of a section that have the text `key` anywhere.
    pub(crate) fn with(
        mut self,
        section: &str,
        key: &str,
        name: &str,
        value: impl Into<Value>,
    ) -> Self {
        let rows = self.file[section].as_array_mut().unwrap();
        let value = value.into();
        let is_it = |it: &&mut Value| it.as_object().unwrap().values().any(|it| it == key);
        let rows: Vec<_> = rows.iter_mut().filter(is_it).collect();
        assert!(!rows.is_empty(), "{section} has no {key}");
        for row in rows {
            row[name] = value.clone();
        }
        section.clone_into(&mut self.changed);
        self
    }

    /// Removes the rows of a section that have the text `key` anywhere.
    pub(crate) fn remove(&mut self, section: &str, key: &str) {
        let rows = self.file[section].as_array_mut().unwrap();
        rows.retain(|row| row.as_object().unwrap().values().all(|it| it != key));
        self.file["Counts"][section] = rows.len().into();
    }

    /// Removes the rows of all sections that have one of these texts anywhere.
    pub(crate) fn without(mut self, keys: &[&str]) -> Self {
        let sections = self.file.as_object().unwrap().iter();
        let sections = Vec::from_iter(sections.filter(|it| it.1.is_array()).map(|it| it.0.clone()));
        for section in sections.iter().filter(|it| *it != "Errors") {
            keys.iter().for_each(|key| self.remove(section, key));
        }
        self
    }

    /// Audits the collector's file.
    pub(crate) fn audit(&self, options: &audit::Options) -> audit::Report {
        super::audit_with(super::read(&self.file.to_string()), options).report
    }

    /// A console session, in tables or in lists.
    pub(crate) fn session(&self, in_tables: bool) -> String {
        self.outputs(in_tables).into_iter().map(|it| it.1).collect()
    }

    /// Each section as a command with its output.
    pub(crate) fn outputs(&self, in_tables: bool) -> Vec<(&'static str, String)> {
        let print = |(section, command): (&'static str, &str)| {
            let rows = self.file[section].as_array().unwrap().iter();
            let rows: Vec<Vec<_>> = rows.map(cells).collect();
            let (format, output) = match in_tables {
                true => ("Table", table(&rows)),
                false => ("List", rows.iter().map(|it| list(it)).collect()),
            };
            (
                section,
                format!("PS C:\\> {command} | Format-{format} *\n\n{output}\n"),
            )
        };
        SECTIONS.map(print).into()
    }
}

fn cells(row: &Value) -> Vec<(String, String)> {
    fn text(value: &Value) -> String {
        match value {
            Value::String(text) => text.clone(),
            Value::Array(items) => {
                format!("{{{}}}", Vec::from_iter(items.iter().map(text)).join(", "))
            }
            other => other.to_string(),
        }
    }
    let mut cells = Vec::from_iter(
        row.as_object()
            .unwrap()
            .iter()
            .map(|it| (it.0.clone(), text(it.1))),
    );
    cells.sort_by_key(|it| !["Name", "Resource", "QuorumType"].contains(&it.0.as_str()));
    cells
}

fn list(row: &[(String, String)]) -> String {
    let lines = row.iter().map(|(name, it)| format!("{name:28} : {it}\n"));
    lines.collect::<String>() + "\n"
}

fn table(rows: &[Vec<(String, String)>]) -> String {
    let line = |row: &[(String, String)], cell: fn(&(String, String)) -> String| {
        let cells = row.iter().map(|it| format!("{:70}", cell(it)));
        format!("{}\n", cells.collect::<String>().trim_end())
    };
    let head = rows
        .first()
        .map(|it| line(it, |it| it.0.clone()) + &line(it, |it| "-".repeat(it.0.len())));
    head.into_iter()
        .chain(rows.iter().map(|it| line(it, |it| it.1.clone())))
        .collect()
}

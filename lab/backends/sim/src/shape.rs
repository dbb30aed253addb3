//! Generated labs, which the commands `swarm` and `bench` run when they are given no lab file.

use std::time::Duration;

use base::{Generation, QuorumModel};
use lab_file::model::Lab;

/// The parameters of a generated lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    /// The number of nodes, 1 to 64.
    pub nodes: u8,
    /// The number of networks, 1 to 8.
    pub networks: u8,
    /// The quorum model.
    pub model: QuorumModel,
    /// The number of groups with an address, a name, a disk and a file server.
    pub fenced_groups: u8,
    /// The number of groups with an address, a name and a program.
    pub unfenced_groups: u8,
    /// The number of groups with only a cluster shared volume (2008 R2 and later).
    pub shared_volumes: u8,
    /// The release of Windows Server.
    pub generation: Generation,
    /// The delay before a failed cluster service is started again.
    pub service_restart: Option<Duration>,
}

impl Default for Shape {
    fn default() -> Self {
        Self {
            nodes: 3,
            networks: 1,
            model: QuorumModel::NodeAndDiskMajority,
            fenced_groups: 1,
            unfenced_groups: 0,
            shared_volumes: 0,
            generation: Generation::default(),
            service_restart: None,
        }
    }
}

/// Entries that a lab file has beyond its [`Shape`], each as `name: value` on one line.
#[derive(Clone, Debug, Default)]
pub(crate) struct Additions {
    /// Top-level entries.
    pub(crate) top: Vec<String>,
    /// Entries below `cluster`.
    pub(crate) cluster: Vec<String>,
    pub(crate) nodes: Vec<String>,
    pub(crate) endpoints: Vec<String>,
    /// Further LUNs of the array `san`.
    pub(crate) luns: Vec<String>,
    pub(crate) arrays: Vec<String>,
    pub(crate) roles: Vec<String>,
}

impl Shape {
    /// Returns the lab of this shape.
    ///
    /// # Panics
    /// If the release cannot have such a cluster.
    #[must_use]
    pub fn lab(&self) -> Lab {
        self.lab_with(&Additions::default())
    }

    /// Returns the lab with more entries.
    pub(crate) fn lab_with(&self, more: &Additions) -> Lab {
        let checked = lab_file::check("generated.lab.yaml", self.text(more).as_bytes());
        let problems = checked.lab.is_none();
        assert!(!problems, "{}", lab_file::render::render(&checked, false));
        checked.lab.expect("it was checked")
    }

    /// Returns the entry of a server with an address on every network.
    pub(crate) fn server(&self, name: &str, number: u8) -> String {
        let of_each = |text: &dyn Fn(u8) -> String| Vec::from_iter((0..self.networks).map(text));
        let networks = of_each(&|it| format!("net{it}")).join(", ");
        let addresses = of_each(&|it| format!("net{it}: 10.{it}.0.{number}")).join(", ");
        format!("{name}: {{ networks: [{networks}], addresses: {{ {addresses} }} }}")
    }

    fn text(&self, more: &Additions) -> String {
        let networks = (0..self.networks).map(|number| {
            let role = if number == 0 { "" } else { ", role: cluster" };
            format!("net{number}: {{ subnet: 10.{number}.0.0/24{role} }}")
        });
        let nodes = (1..=self.nodes).map(|it| self.server(&format!("n{it}"), it));
        let share = (self.model == QuorumModel::NodeAndFileShareMajority)
            .then(|| "share: { kind: smb-share, network: net0, address: 10.0.0.250 }".to_owned());
        let groups = (1..=self.fenced_groups + self.unfenced_groups).map(|it| self.role(it));
        let volumes = (1..=self.shared_volumes).map(|it| {
            let volume = format!("type: cluster-shared-volume, lun: san/volume{it}");
            format!("v{it}: {{ resources: {{ csv: {{ {volume} }} }} }}")
        });
        let has_directory = more.top.iter().any(|it| it.starts_with("directory:"));
        let no_directory = (!has_directory).then(|| "directory: none".to_owned());
        [
            lines(
                "",
                [
                    format!("lab: {}", lab_file::SCHEMA_VERSION),
                    "name: generated".to_owned(),
                ],
                &more.top,
            ),
            lines("", no_directory, &[]),
            section("networks", "  ", networks, &[]),
            section("nodes", "  ", nodes, &more.nodes),
            section("endpoints", "  ", share, &more.endpoints),
            section("storage", "  ", self.array(&more.luns), &more.arrays),
            section("cluster", "  ", self.cluster(), &more.cluster),
            section("  roles", "    ", groups.chain(volumes), &more.roles),
        ]
        .concat()
    }

    fn array(&self, more: &[String]) -> Option<String> {
        use QuorumModel::{DiskOnly, NodeAndDiskMajority};
        let witness = matches!(self.model, NodeAndDiskMajority | DiskOnly);
        let witness = witness.then(|| "quorum: 1GiB".to_owned()).into_iter();
        let disks = (1..=self.fenced_groups).map(|it| format!("data{it}: 1GiB"));
        let volumes = (1..=self.shared_volumes).map(|it| format!("volume{it}: 1GiB"));
        let luns = witness.chain(disks).chain(volumes);
        let luns = Vec::from_iter(luns.chain(more.iter().cloned())).join(", ");
        (!luns.is_empty()).then(|| format!("san: {{ kind: iscsi, luns: {{ {luns} }} }}"))
    }

    fn cluster(&self) -> Vec<String> {
        let members = Vec::from_iter((1..=self.nodes).map(|it| format!("n{it}"))).join(", ");
        let witness = match self.model {
            QuorumModel::NodeMajority => "none",
            QuorumModel::NodeAndFileShareMajority => "{ share: share }",
            QuorumModel::NodeAndDiskMajority | QuorumModel::DiskOnly => "{ disk: san/quorum }",
        };
        // In Windows Server 2003 a quorum disk is always the only voter.
        let is_disk_only =
            self.model == QuorumModel::DiskOnly && self.generation > Generation::V2003;
        let restart = self.service_restart.map(lab_file::span_text);
        [
            Some("name: CLU1".to_owned()),
            Some("address: 10.0.0.100".to_owned()),
            Some(format!("release: {}", self.generation)),
            Some(format!("members: [{members}]")),
            Some(format!("witness: {witness}")),
            is_disk_only.then(|| "quorum: { model: disk-only }".to_owned()),
            // Shorten the detection of lost nodes from these releases' default, so that more faults
            // last long enough to be detected.
            (self.generation >= Generation::V2019).then(|| "SameSubnetThreshold: 10".to_owned()),
            restart.map(|it| format!("service-restart: {it}")),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    fn role(&self, number: u8) -> String {
        let address = 100 + u16::from(number);
        let ip = format!("ip: {{ type: ip-address, address: 10.0.0.{address} }}");
        let name = format!("name: {{ type: network-name, name: FS{number}, depends: ip }}");
        // In Windows Server 2003 a share needs no File Server resource.
        let server = match self.generation {
            Generation::V2003 => "file-share, share: data, path: \"F:/data\"",
            _ => "file-server",
        };
        let rest = match number <= self.fenced_groups {
            true => format!(
                "disk: {{ type: physical-disk, lun: san/data{number} }}, \
                 srv: {{ type: {server}, depends: name and disk }}"
            ),
            false => {
                "app: { type: generic-application, command: service.exe, depends: name }".into()
            }
        };
        format!("g{number}: {{ resources: {{ {ip}, {name}, {rest} }} }}")
    }
}

fn lines(indent: &str, own: impl IntoIterator<Item = String>, more: &[String]) -> String {
    let all = own.into_iter().chain(more.iter().cloned());
    all.fold(String::new(), |text, line| text + indent + &line + "\n")
}

/// Returns a YAML mapping for a lab file; empty if it has no entries.
fn section(
    key: &str,
    indent: &str,
    own: impl IntoIterator<Item = String>,
    more: &[String],
) -> String {
    match lines(indent, own, more) {
        entries if entries.is_empty() => entries,
        entries => format!("{key}:\n{entries}"),
    }
}

#[cfg(test)]
mod tests {
    use lab_plan::Plan;

    use super::*;

    #[test]
    fn every_outline_can_be_planned() {
        for model in [
            QuorumModel::NodeMajority,
            QuorumModel::NodeAndDiskMajority,
            QuorumModel::NodeAndFileShareMajority,
            QuorumModel::DiskOnly,
        ] {
            for nodes in [1, 2, 5, 64] {
                let shape = Shape {
                    nodes,
                    networks: 2,
                    model,
                    fenced_groups: 2,
                    unfenced_groups: 1,
                    shared_volumes: 1,
                    ..Shape::default()
                };
                let plan = Plan::new(&shape.lab()).unwrap();
                assert_eq!(plan.members.len(), usize::from(nodes));
                assert_eq!(plan.model.groups.len(), 5);
                let has_witness = model != QuorumModel::NodeMajority;
                assert_eq!(plan.witness_resource.is_some(), has_witness);
            }
        }
    }
}

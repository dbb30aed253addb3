//! Parses steps given as text, and resolves the names in an operation to ids.

use admin_api::{Kind, ObjectRef};
use base::{DiskId, GroupId, NodeId, NodeSet, ResourceId};
use lab_file::model::{Action, Expectation, Fault};
use lab_file::words::Context;
use top::api::Object;

use super::{Of, Session, Unfit};

impl Session {
    /// Parses a step with `do`, which may name any object that the cluster currently has.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_action(&self, text: &str) -> Result<Action, String> {
        self.context()?.action(&self.known(), text)
    }

    /// Parses a fault, which may name any object that the cluster currently has.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_fault(&self, text: &str) -> Result<Fault, String> {
        self.context()?.fault(&self.known(), text)
    }

    /// Parses an expectation or a list of them, which may name any current object of the cluster.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_expectations(&self, text: &str) -> Result<Vec<Expectation>, String> {
        self.context()?.expectations(&self.known(), text)
    }

    fn context(&self) -> Result<&Context, String> {
        let context = self.context.get_or_init(|| Context::of(&self.lab.text));
        context.as_ref().map_err(String::clone)
    }

    /// Returns the names of the cluster's current groups, each with those of its resources.
    fn known(&self) -> Vec<(String, Vec<String>)> {
        let model = &self.world.plan.model;
        let groups = model.groups.iter().map(|(id, group)| {
            let resources = model.of_group(*id).map(|(_, it)| it.name.clone());
            (group.name.clone(), resources.collect())
        });
        groups.collect()
    }

    /// Returns the nodes of these names or selectors, in the order of their numbers.
    pub(super) fn select(&mut self, nodes: &[String]) -> Result<Vec<NodeId>, Unfit> {
        let mut selected = NodeSet::EMPTY;
        for text in nodes {
            selected = selected.union(match self.node(text) {
                Ok(node) => NodeSet::one(node),
                Err(_) => self.selected_by(text)?,
            });
        }
        Ok(selected.iter().collect())
    }

    fn selected_by(&mut self, text: &str) -> Result<NodeSet, Unfit> {
        let selector = self.context().and_then(|it| it.nodes(&self.known(), text));
        let nodes = self.nodes(&selector.map_err(Unfit::Unplanned)?)?;
        Ok(nodes.into_iter().collect())
    }

    /// Finds a node by its name.
    ///
    /// # Errors
    /// There is none.
    pub fn node(&self, name: &str) -> Result<NodeId, Unfit> {
        let node = self.world.plan.names.node(name);
        node.ok_or_else(|| Unfit::Unknown(format!("node `{name}`")))
    }

    /// Finds a group by its name.
    ///
    /// # Errors
    /// There is none.
    pub fn group(&self, name: &str) -> Result<GroupId, Unfit> {
        let group = self.world.plan.names.group(name);
        group.ok_or_else(|| Unfit::Unknown(format!("group `{name}`")))
    }

    /// Resolves `ARRAY/LUN` to a disk.
    pub(super) fn disk_named(&self, name: &str) -> Result<DiskId, Unfit> {
        let plan = &self.world.plan;
        let mut disks = plan.disks.iter().map(|it| it.id);
        let disk = disks.find(|it| plan.names.of_disk(*it) == name);
        disk.ok_or_else(|| Unfit::Unknown(format!("disk `{name}`")))
    }

    /// Resolves `GROUP/RESOURCE`, or a name that only one group has, to a resource.
    ///
    /// # Errors
    /// There is no such resource, or more than one.
    pub fn resource_at(&self, path: &str) -> Result<ResourceId, Unfit> {
        let (group, name) = self.split(path)?;
        self.resource(&group, &name)
    }

    /// Returns the group and name of a resource that is given as `GROUP/RESOURCE`, or by a name
    /// that only one group has.
    pub(super) fn split(&self, path: &str) -> Result<(String, String), Unfit> {
        if let Some((group, name)) = path.split_once('/') {
            return Ok((group.to_owned(), name.to_owned()));
        }
        let mut groups = self.known();
        groups.retain(|(_, resources)| resources.iter().any(|it| it == path));
        match groups.as_slice() {
            [(group, _)] => Ok((group.clone(), path.to_owned())),
            [] => Err(Unfit::Unknown(format!(
                "resource `{path}`; write GROUP/RESOURCE"
            ))),
            _ => Err(Unfit::Unplanned(format!(
                "several groups have a resource `{path}`; write GROUP/RESOURCE"
            ))),
        }
    }

    pub(super) fn target(&self, ObjectRef { kind, name }: &ObjectRef) -> Result<Object, Unfit> {
        let missing = || Unfit::Unplanned(format!("which {}?", kind.label()));
        let named = || name.clone().ok_or_else(missing);
        let of = match kind {
            Kind::Cluster => Of::Cluster,
            Kind::Node => Of::Node(named()?),
            Kind::Group => Of::Group(named()?),
            Kind::Type => Of::Type(named()?),
            Kind::Network => Of::Network(named()?),
            Kind::Resource => self
                .split(&named()?)
                .map(|(group, it)| Of::Resource(group, it))?,
            Kind::Interface => interface(&named()?)?,
        };
        let name = name.as_deref().unwrap_or_default();
        let unknown = |_| Unfit::Unknown(format!("{} `{name}`", kind.label()));
        self.object(&of).map_err(unknown)
    }
}

fn interface(name: &str) -> Result<Of, Unfit> {
    let parts = name.split_once('/');
    let parts = parts.ok_or_else(|| Unfit::Unplanned(format!("`{name}` is not NODE/NETWORK")));
    parts.map(|(node, network)| Of::Interface(node.to_owned(), network.to_owned()))
}

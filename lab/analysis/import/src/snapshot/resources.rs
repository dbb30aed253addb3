//! Imports resources with their types, dependencies and private properties.

use admin_api::snapshot::{ResourceInfo, TypeInfo};
use admin_api::{Properties, ResourceState};
use base::restype::ResourceKind;

use super::values::{properties, state, typed};
use super::{Builder, groups};
use crate::inventory::{Index, OWNER_GROUP, only};
use crate::kind::Kind;
use crate::record::{Problem, Record, USE_COLLECTOR, cut, is_lossy, may_be_same};

/// Parameters that can decide an audit's verdict, and that only resources have.
const OF_RESOURCES: [&str; 3] = ["Address", "SharePath", "VmStoreRootPath"];
/// Common resource types that labs do not have. They are needed to identify a truncated type name.
pub(crate) const OTHER_TYPES: [&str; 12] = [
    "Distributed File System",
    "Distributed Transaction Coordinator",
    "Health Service",
    "IPv6 Tunnel Address",
    "Scale Out File Server",
    "SQL Server Agent",
    "Storage Pool",
    "Storage QoS Policy Manager",
    "Storage Replica",
    "Virtual Machine Cluster WMI",
    "Virtual Machine Configuration",
    "Virtual Machine Replication Broker",
];

impl Builder<'_> {
    pub(super) fn add_resources(&mut self) -> Result<(), Problem> {
        let mut unlisted = std::collections::BTreeSet::new();
        for record in self.inventory.all(Kind::Resource) {
            let name = record.need(OWNER_GROUP)?;
            let group = only(&self.groups.find(name), "group", name, &record.place)?;
            // Get-ClusterGroup hides the groups of shared volumes and pools, so add a group that is
            // not listed.
            if group.is_none() && unlisted.insert(name) {
                self.snapshot
                    .groups
                    .push(groups::group(name, record, self.owner(record)?));
            }
            let name = group.map_or(name, |at| &self.snapshot.groups[at].name);
            let mut resource = resource(record, name, type_of(record)?)?;
            resource.shared_volume |= group.is_none()
                && is_id(name)
                && resource.resource_type == ResourceKind::PhysicalDisk.label();
            self.snapshot.resources.push(resource);
        }
        self.index_resources();
        Ok(())
    }

    pub(super) fn index_resources(&mut self) {
        self.resources = Index::of(self.snapshot.resources.iter().map(|it| it.name.as_str()));
    }

    /// Returns the position of the resource that a row refers to. The row's group narrows the
    /// search, because in labs, unlike on Windows, two groups can have resources of the same name.
    pub(super) fn resource(&self, name: &str, record: &Record) -> Result<Option<usize>, Problem> {
        let mut found = self.resources.find(name);
        let group = record.any(OWNER_GROUP);
        found.retain(|at| {
            group.is_none_or(|it| may_be_same(it, &self.snapshot.resources[*at].group))
        });
        only(&found, "resource", name, &record.place)
    }

    pub(super) fn add_resource_details(&mut self) -> Result<(), Problem> {
        let inventory = self.inventory;
        inventory
            .all(Kind::Parameter)
            .iter()
            .try_for_each(|it| self.add_parameter(it))?;
        inventory
            .all(Kind::Dependency)
            .iter()
            .try_for_each(|it| self.add_dependency(it))
    }

    fn add_parameter(&mut self, record: &Record) -> Result<(), Problem> {
        let object = record.need(&["Object", "ClusterObject"])?;
        let mut name = record.name().to_owned();
        crate::spelling::correct(&mut name);
        let Some(value) = record.field("Value").map(|it| typed(&name, it)) else {
            return Ok(());
        };
        let properties = match self.resource(object, record)? {
            Some(at) => &mut self.snapshot.resources[at].private,
            None if ResourceKind::from_label(object).is_some() => self.type_parameters(object),
            None if OF_RESOURCES.contains(&name.as_str()) => {
                self.note_unlisted(object);
                return Ok(());
            }
            None => &mut self.snapshot.cluster.private,
        };
        properties.insert(name, value);
        Ok(())
    }

    fn type_parameters(&mut self, name: &str) -> &mut Properties {
        let types = &mut self.snapshot.types;
        let at = types
            .iter()
            .position(|it| it.name == name)
            .unwrap_or(types.len());
        if at == types.len() {
            let name = name.to_owned();
            let properties = Properties::new();
            let private = Properties::new();
            types.push(TypeInfo {
                display_name: name.clone(),
                name,
                properties,
                private,
            });
        }
        &mut types[at].private
    }

    fn add_dependency(&mut self, record: &Record) -> Result<(), Problem> {
        let name = record.need(&["Resource"])?;
        let expression = record.get("DependencyExpression").unwrap_or_default();
        let Some(at) = self.resource(name, record)? else {
            self.note_unlisted(name);
            return Ok(());
        };
        if is_lossy(expression) {
            return Err(record.place.problem(
                "the window was too narrow for this expression",
                USE_COLLECTOR,
            ));
        }
        if !expression.is_empty()
            && admin_api::snapshot::providers(expression)
                .concat()
                .is_empty()
        {
            let message = format!("`{expression:.60}` names no resource in brackets");
            return Err(record.place.problem(message, USE_COLLECTOR));
        }
        let providers = |names: Vec<String>| {
            names
                .iter()
                .map(|it| self.provider(at, it, record))
                .collect()
        };
        let depends = admin_api::snapshot::providers(expression)
            .into_iter()
            .map(providers)
            .collect::<Result<_, _>>()?;
        let resource = &mut self.snapshot.resources[at];
        resource.depends = depends;
        resource.properties.insert(
            "DependencyExpression".to_owned(),
            admin_api::Value::Text(expression.to_owned()),
        );
        Ok(())
    }

    fn provider(&self, of: usize, name: &str, record: &Record) -> Result<String, Problem> {
        let all = &self.snapshot.resources;
        let mut found = self.resources.find(name);
        found.retain(|at| all[*at].group == all[of].group);
        let missing = || {
            record.place.problem(
                format!("`{name}` is not listed in the group of this resource"),
                USE_COLLECTOR,
            )
        };
        only(&found, "resource", name, &record.place)?
            .map(|at| all[at].name.clone())
            .ok_or_else(missing)
    }
}

pub(super) fn resource(
    record: &Record,
    group: &str,
    resource_type: String,
) -> Result<ResourceInfo, Problem> {
    Ok(ResourceInfo {
        name: record.need(&["Name"])?.to_owned(),
        id: record.place.to_string(),
        group: group.to_owned(),
        owner: None,
        state: state(record, ResourceState::from_label)?,
        resource_type,
        core: false,
        depends: Vec::new(),
        possible_owners: Vec::new(),
        disk: None,
        shared_volume: record
            .get("IsClusterSharedVolume")
            .is_some_and(|it| it.eq_ignore_ascii_case("true")),
        replicas: None,
        required_secondaries: None,
        guest: None,
        properties: properties(record),
        private: Properties::new(),
    })
}

/// Returns the name of a resource's type, also from its display name or a truncated name.
fn type_of(record: &Record) -> Result<String, Problem> {
    let listed = record.need(&["ResourceType"])?;
    let descriptors = ResourceKind::ALL.iter().map(|it| it.descriptor());
    let Some(beginning) = cut(listed) else {
        // Ignore spaces: a name that PowerShell wrapped onto two lines may have lost one.
        let is_it = |name: &str| {
            name.replace(' ', "")
                .eq_ignore_ascii_case(&listed.replace(' ', ""))
        };
        let built_in = descriptors
            .clone()
            .find(|it| is_it(it.name) || it.display_name.is_some_and(is_it));
        let known = built_in
            .map(|it| it.name)
            .or(OTHER_TYPES.into_iter().find(|it| is_it(it)));
        if !listed.starts_with(char::is_alphanumeric) {
            return Err(record
                .place
                .problem(format!("`{listed}` is not a resource type"), USE_COLLECTOR));
        }
        return Ok(known.unwrap_or(listed).to_owned());
    };
    let known = descriptors.map(|it| it.name).chain(OTHER_TYPES);
    match known
        .filter(|it| it.len() > beginning.len() && it.starts_with(beginning))
        .collect::<Vec<_>>()[..]
    {
        [name] => Ok(name.to_owned()),
        _ => Err(record.place.problem(
            format!("the window was too narrow to tell the type `{listed}`"),
            USE_COLLECTOR,
        )),
    }
}

/// Returns whether a name is a GUID, possibly truncated. Only groups that Windows creates have such
/// names.
pub(crate) fn is_id(name: &str) -> bool {
    let name = cut(name).unwrap_or(name);
    name.find('-') == Some(8) && name.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

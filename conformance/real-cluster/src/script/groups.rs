//! The operations that create the groups and resources of lab files, as an administrator would.

use conformance::Refusal;
use lab_file::model::{
    Checkpoints, ColdStart, CommonProperties, Failback, Group, Priority, Resource, ResourceKind,
};

use super::{Operations, Script, setting, settings};
use crate::operation::{Member, Object, Own, RemoteOperation};
use crate::{spare, unfit};

impl Script {
    /// Returns the operations that create a group with its resources, offline.
    pub(super) fn group(&mut self, group: &Group) -> Operations {
        if !group.after.is_empty() {
            return Err(unfit("it needs groups that wait for others"));
        }
        let name = &group.name;
        let own = Own::group(&group.name);
        let mut operations = vec![RemoteOperation::AddGroup(own.clone())];
        for one in &group.resources {
            operations.extend(self.resource(name, one)?);
            if let Some(possible) = &group.owners.possible {
                let of = Object::Resource(Own::resource(name, &one.name));
                operations.push(RemoteOperation::Owners(of, self.members(possible)?));
            }
        }
        operations.extend(
            group
                .resources
                .iter()
                .filter(|_| name != spare::ROLE)
                .filter_map(|it| dependencies(name, it)),
        );
        let of = Object::Group(own);
        operations.extend(group_policy(&of, group));
        if !group.anti_affinity.is_empty() {
            operations.push(setting(
                &of,
                "AntiAffinityClassNames",
                group.anti_affinity.join(","),
            ));
        }
        if !group.owners.preferred.is_empty() {
            operations.push(RemoteOperation::Owners(
                of,
                self.members(&group.owners.preferred)?,
            ));
        }
        Ok(operations)
    }

    /// Returns the operations that create a resource. Only programs, scripts and spares are
    /// supported: other addresses, names and disks could be in use elsewhere.
    pub(super) fn resource(&mut self, group: &str, resource: &Resource) -> Operations {
        let is_plain =
            resource.properties.is_empty() && resource.checkpoints == Checkpoints::default();
        let is = |name| matches!(&resource.kind, ResourceKind::Hosted(it) if it.type_name == name);
        let own = Own::resource(group, &resource.name);
        let policy = by_name(&Object::Resource(own.clone()), &resource.common_properties);
        if group == spare::ROLE {
            return Ok([self.add_spare(resource)?, policy].concat());
        }
        if is_plain && is("Generic Script") {
            return Ok(self.recorder(group, &resource.name, policy));
        }
        if !(is_plain && is("Generic Application")) {
            return Err(unfit("it needs other resources than plain programs"));
        }
        let made = RemoteOperation::AddProgram {
            group: Own::group(group),
            resource: own,
        };
        Ok([vec![made], policy].concat())
    }

    fn members(&self, names: &[String]) -> Result<Vec<Member>, Refusal> {
        names.iter().map(|it| self.member(it)).collect()
    }
}

pub(super) fn dependencies(group: &str, resource: &Resource) -> Option<RemoteOperation> {
    let any = |names: &Vec<String>| names.iter().map(|it| Own::resource(group, it)).collect();
    let all: Vec<_> = resource.depends.iter().map(any).collect();
    (!all.is_empty())
        .then(|| RemoteOperation::Dependencies(Own::resource(group, &resource.name), all))
}

/// Returns the operations for a group's policy. Default values are not set, so that the cluster's
/// own defaults are tested too.
fn group_policy(of: &Object, group: &Group) -> Vec<RemoteOperation> {
    let priority = match group.priority {
        Priority::High => Some(3000),
        Priority::Medium => None,
        Priority::Low => Some(1000),
        Priority::NoAutoStart => Some(0),
    };
    let cold_start = match group.cold_start {
        ColdStart::Always => None,
        ColdStart::DoNotStart => Some(1),
        ColdStart::Allowed => Some(2),
    };
    let (from, to) = match group.failback {
        Failback::Window { from_hour, to_hour } => (Some(from_hour.into()), Some(to_hour.into())),
        Failback::Never | Failback::Immediate => (None, None),
    };
    let starting = [("Priority", priority), ("ColdStartSetting", cold_start)];
    let moving = [
        (
            "AutoFailbackType",
            (group.failback != Failback::Never).then_some(1),
        ),
        ("FailbackWindowStart", from),
        ("FailbackWindowEnd", to),
        ("LockedFromMoving", group.locked.then_some(1)),
    ];
    [
        settings(of, starting),
        by_name(of, &group.properties),
        settings(of, moving),
    ]
    .concat()
}

fn by_name(of: &Object, properties: &CommonProperties) -> Vec<RemoteOperation> {
    properties
        .0
        .iter()
        .map(|it| setting(of, it.name, it.number))
        .collect()
}

//! The operations that create the groups and resources of lab files, as an administrator would.

use conformance::Refusal;
use lab_file::model::{
    Checkpoints, ColdStart, Failback, Group, OnFailure, Priority, Resource, ResourceKind,
    ResourcePolicy,
};

use super::{Operations, Script, millis, setting, settings};
use crate::operation::{Member, Object, Own, RemoteOperation};
use crate::{spare, unfit};

impl Script {
    /// Returns the operations that create a group with its resources, offline.
    pub(super) fn group(&mut self, group: &Group) -> Operations {
        if !group.after.is_empty() {
            return Err(unfit("it needs groups that wait for others"));
        }
        let (name, own) = (&group.name, Own::group(&group.name));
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
        let policy = resource_policy(&Object::Resource(own.clone()), &resource.policy);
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
    let values = [
        ("Priority", priority),
        ("ColdStartSetting", cold_start),
        ("FailoverThreshold", group.failover.limit.map(u128::from)),
        (
            "FailoverPeriod",
            millis(group.failover.within).map(|it| it / 3_600_000),
        ),
        (
            "AutoFailbackType",
            (group.failback != Failback::Never).then_some(1),
        ),
        ("FailbackWindowStart", from),
        ("FailbackWindowEnd", to),
        ("LockedFromMoving", group.locked.then_some(1)),
    ];
    settings(of, values)
}

fn resource_policy(of: &Object, policy: &ResourcePolicy) -> Vec<RemoteOperation> {
    let restart = &policy.restart;
    let action = restart.on_failure.map(|it| match it {
        OnFailure::DoNothing => 0,
        OnFailure::Restart => 1,
        OnFailure::RestartThenFailover => 2,
    });
    let retry = restart
        .retry_after
        .map(|it| millis(it).unwrap_or(u32::MAX.into()));
    let values = [
        ("RestartAction", action),
        ("RestartThreshold", restart.limit.map(u128::from)),
        ("RestartPeriod", millis(restart.within)),
        ("RestartDelay", millis(restart.delay)),
        ("RetryPeriodOnFailure", retry),
        ("LooksAlivePollInterval", millis(policy.poll.looks_alive)),
        ("IsAlivePollInterval", millis(policy.poll.is_alive)),
        ("PendingTimeout", millis(policy.pending)),
        ("DeadlockTimeout", millis(policy.deadlock)),
        ("SeparateMonitor", policy.separate_monitor.map(u128::from)),
    ];
    settings(of, values)
}

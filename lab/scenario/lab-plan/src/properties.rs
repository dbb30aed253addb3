//! Applies the Windows properties that a lab holds by name.
//!
//! Nodes read every property from the cluster database, so a property needs no arm here: the
//! functions return those without one, and the plan stores them under their names. An arm puts the
//! value into the typed settings instead, where the lab's checkers and reports see it too.

use base::property::NONE;
use base::{GroupId, ResourceId};
use bottom::security::SecurityLevel;
use lab_file::model::{CommonProperties, CommonProperty};
use middle::settings::Settings;
use top::rcm::model::{GroupSettings, ResourceSettings, RestartAction};

/// A property that only the cluster database has.
pub(crate) struct Untyped {
    /// The key of its object in the database.
    pub(crate) key: String,
    pub(crate) name: &'static str,
    pub(crate) number: u32,
}

pub(crate) fn apply_to_cluster(settings: &mut Settings, given: &CommonProperties) -> Vec<Untyped> {
    let mut others = Vec::new();
    for &CommonProperty { name, number, time } in &given.0 {
        match (name, time) {
            ("SameSubnetDelay", Some(time)) => settings.same_subnet.delay = time,
            ("SameSubnetThreshold", _) => settings.same_subnet.threshold = number,
            ("CrossSubnetDelay", Some(time)) => settings.cross_subnet.delay = time,
            ("CrossSubnetThreshold", _) => settings.cross_subnet.threshold = number,
            ("CrossSiteDelay", Some(time)) => settings.cross_site.delay = time,
            ("CrossSiteThreshold", _) => settings.cross_site.threshold = number,
            ("DynamicQuorum", _) => settings.dynamic_quorum = number != 0,
            ("ResiliencyLevel", _) => settings.resiliency.level = number,
            ("ResiliencyDefaultPeriod", Some(time)) => settings.resiliency.period = time,
            ("QuarantineThreshold", _) => settings.resiliency.quarantine_threshold = number,
            ("QuarantineDuration", _) => settings.resiliency.quarantine_duration = time,
            ("SecurityLevel", _) => {
                settings.security_level = SecurityLevel::from_number(number).unwrap_or_default();
            }
            ("ClusSvcRegroupTickInMilliseconds", Some(time)) => settings.regroup.tick = time,
            ("ClusSvcRegroupOpeningTimeout", Some(time)) => settings.regroup.opening = time,
            ("ClusSvcRegroupStageTimeout", Some(time)) => settings.regroup.stage = time,
            _ => others.push(Untyped {
                key: String::new(),
                name,
                number,
            }),
        }
    }
    others
}

pub(crate) fn apply_to_group(
    settings: &mut GroupSettings,
    id: GroupId,
    given: &CommonProperties,
) -> Vec<Untyped> {
    let mut others = Vec::new();
    for &CommonProperty { name, number, time } in &given.0 {
        match (name, time) {
            ("FailoverThreshold", _) => {
                settings.failover_threshold = (number != NONE).then_some(number)
            }
            ("FailoverPeriod", Some(time)) => settings.failover_period = time,
            _ => others.push(Untyped {
                key: GroupSettings::key(id),
                name,
                number,
            }),
        }
    }
    others
}

pub(crate) fn apply_to_resource(
    settings: &mut ResourceSettings,
    id: ResourceId,
    given: &CommonProperties,
) -> Vec<Untyped> {
    // RetryPeriodOnFailure must be at least RestartPeriod, so its default grows with that.
    let window = given
        .time("RestartPeriod")
        .unwrap_or(settings.restart_period);
    settings.retry_period = settings.retry_period.map(|it| it.max(window));
    let mut others = Vec::new();
    for &CommonProperty { name, number, time } in &given.0 {
        match (name, time) {
            ("RestartAction", _) => {
                settings.restart_action = match number {
                    0 => RestartAction::DontRestart,
                    1 => RestartAction::RestartNoNotify,
                    _ => RestartAction::RestartNotify,
                };
            }
            ("RestartThreshold", _) => settings.restart_threshold = number,
            ("RestartPeriod", Some(time)) => settings.restart_period = time,
            ("RestartDelay", Some(time)) => settings.restart_delay = time,
            ("RetryPeriodOnFailure", _) => settings.retry_period = time,
            ("LooksAlivePollInterval", _) => settings.looks_alive_interval = time,
            ("IsAlivePollInterval", _) => settings.is_alive_interval = time,
            ("PendingTimeout", Some(time)) => settings.pending_timeout = time,
            ("DeadlockTimeout", Some(time)) => settings.deadlock_timeout = time,
            ("SeparateMonitor", _) => settings.separate_monitor = number != 0,
            _ => others.push(Untyped {
                key: ResourceSettings::key(id),
                name,
                number,
            }),
        }
    }
    others
}

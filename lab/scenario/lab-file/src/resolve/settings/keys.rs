//! Passes the lab file keys that stand for Windows properties, with their values, to the
//! [`Validator`].
//!
//! A key that takes only keywords cannot have an invalid value. Such a key is omitted here if
//! another check already ensures that the Windows release has the key's property.

use std::time::Duration;

use base::property::{Owner, Property};
use base::restype::ResourceKind;

use super::Validator;
use crate::model::Lab;
use crate::properties::{Table, Unit};
use crate::source::Span;
use crate::syntax::{At, ClusterSpec, Decoder, GroupSpec, LabFile, Period, ResourceSpec};

/// Validates the keys of the cluster and its networks.
pub(in crate::resolve) fn of_cluster(
    file: &LabFile,
    spec: &ClusterSpec,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) {
    let mut keys = Keys::new(Owner::Cluster, lab, decoder);
    if let Some(given) = &spec.heartbeat {
        for (stem, path) in [
            ("SameSubnet", &given.same_subnet),
            ("CrossSubnet", &given.cross_subnet),
            ("CrossSite", &given.cross_site),
        ] {
            let Some(path) = path else { continue };
            keys.time(&format!("{stem}Delay"), path.every.as_ref());
            keys.count(&format!("{stem}Threshold"), path.missed.as_ref(), |it| it.0);
        }
    }
    if let Some(given) = &spec.regroup {
        keys.time("ClusSvcRegroupTickInMilliseconds", given.tick.as_ref());
        keys.time("ClusSvcRegroupOpeningTimeout", given.opening.as_ref());
        keys.time("ClusSvcRegroupStageTimeout", given.stage.as_ref());
    }
    if let Some(given) = &spec.resiliency {
        keys.period("ResiliencyDefaultPeriod", given.period.as_ref());
        if let Some(given) = &given.quarantine {
            keys.count("QuarantineThreshold", given.after.as_ref(), |it| it.0);
            keys.period("QuarantineDuration", given.r#for.as_ref());
        }
    }
    keys.owner = Owner::Network;
    for network in file.networks.iter().flat_map(|it| &it.entries) {
        keys.count("Metric", network.value.metric.as_ref(), |it| it.0);
    }
    keys.owner = Owner::Type;
    let types = spec.resource_types.iter().flat_map(|it| &it.0.entries);
    for poll in types.filter_map(|it| it.value.poll.as_ref()) {
        keys.time("LooksAlivePollInterval", poll.looks_alive.as_ref());
        keys.time("IsAlivePollInterval", poll.is_alive.as_ref());
    }
}

/// Validates the keys of a group.
pub(in crate::resolve) fn of_group(spec: &GroupSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let mut keys = Keys::new(Owner::Group, lab, decoder);
    keys.count("LockedFromMoving", spec.locked.as_ref(), |it| (*it).into());
    if let Some(given) = &spec.failover {
        keys.count("FailoverThreshold", given.limit.as_ref(), |it| it.0);
        keys.period("FailoverPeriod", given.within.as_ref());
    }
}

/// Validates the keys of a resource, except its `properties`.
pub(in crate::resolve) fn of_resource(spec: &ResourceSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let mut keys = Keys::new(Owner::Resource, lab, decoder);
    keys.period("HostRecordTTL", spec.ttl.as_ref());
    let all = spec.register_all_ips.as_ref();
    keys.count("RegisterAllProvidersIP", all, |it| (*it).into());
    let Some(policy) = &spec.policy else { return };
    keys.time("PendingTimeout", policy.pending.as_ref());
    keys.time("DeadlockTimeout", policy.deadlock.as_ref());
    if let Some(given) = &policy.poll {
        keys.time("LooksAlivePollInterval", given.looks_alive.as_ref());
        keys.time("IsAlivePollInterval", given.is_alive.as_ref());
    }
    if let Some(given) = &policy.restart {
        keys.count("RestartThreshold", given.limit.as_ref(), |it| it.0);
        keys.period("RestartPeriod", given.within.as_ref());
        keys.period("RestartDelay", given.delay.as_ref());
        let retry = given.retry_after.as_ref();
        let retry = retry.and_then(|it| Some((it.value.0?, it.span)));
        keys.timer("RetryPeriodOnFailure", retry);
    }
}

/// A validator for the keys of one kind of object.
struct Keys<'d, 's> {
    owner: Owner,
    validator: Validator<'d, 's>,
}

impl<'d, 's> Keys<'d, 's> {
    fn new(owner: Owner, lab: &Lab, decoder: &'d mut Decoder<'s>) -> Self {
        let validator = Validator::new(lab, decoder);
        Self { owner, validator }
    }

    /// Finds the declarations of a property, which may differ by Windows release. Among private
    /// properties, only those of network names are searched, since no other resource type has a
    /// private property that a numeric lab file key sets.
    fn rows(&self, name: &str) -> Vec<&'static Property> {
        let private = ResourceKind::NetworkName.descriptor().properties;
        let all = self.owner.declared().chain(private);
        all.filter(|it| it.name == name).collect()
    }

    fn count<T>(&mut self, name: &str, given: Option<&At<T>>, number: fn(&T) -> u32) {
        if let Some(At { value, span }) = given {
            let rows = self.rows(name);
            self.validator.key(&rows, Some(number(value).into()), *span);
        }
    }

    fn time(&mut self, name: &str, given: Option<&At<Duration>>) {
        self.timer(name, given.map(|it| (it.value, it.span)));
    }

    fn period(&mut self, name: &str, given: Option<&At<Period>>) {
        self.timer(name, given.map(|it| (it.value.0, it.span)));
    }

    fn timer(&mut self, name: &str, given: Option<(Duration, Span)>) {
        let Some((time, span)) = given else { return };
        let millis = Table::of_owner(self.owner)
            .of(name)
            .find_map(|it| match it.2 {
                Unit::Time(millis) => Some(millis),
                _ => None,
            });
        let rows = self.rows(name);
        self.validator.timer(&rows, millis.unwrap_or(1), time, span);
    }
}

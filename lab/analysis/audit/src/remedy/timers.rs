//! Remedies that raise timeouts, so that a pause does not cause a failover.

use admin_api::snapshot::ResourceInfo;
use admin_api::{Kind, Value};

use super::{Remedy, Search, remedy, string};
use crate::step;

/// The largest heartbeat threshold that Windows accepts.
pub(crate) const THRESHOLD_MAX: u64 = 120;

/// A timeout whose expiry causes a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timer {
    Heartbeats,
    Lease,
    HealthCheck,
}

/// A remedy that raises one timeout.
#[derive(Clone, Debug)]
pub(crate) struct Longer {
    pub(crate) remedy: Remedy,
    /// The property with its new value.
    pub(crate) setting: String,
    /// The drawback of the change, as a clause.
    pub(crate) price: String,
}

impl Search<'_> {
    /// Returns the remedies that multiply these timeouts by `factor`; `None` if the cluster lacks
    /// one of them. The heartbeat threshold is raised too if half of LeaseTimeout would reach the
    /// time to detect a lost node, which Microsoft forbids.
    pub(crate) fn longer(&self, timers: &[Timer], factor: u64) -> Option<Vec<Longer>> {
        let lease = self
            .with_parameter("LeaseTimeout")
            .map(|(_, lease)| lease)
            .max();
        let detection = self.number("SameSubnetThreshold")? * self.number("SameSubnetDelay")?;
        let outlasts = timers.contains(&Timer::Lease) && lease? * factor / 2 >= detection;
        let added =
            (outlasts && !timers.contains(&Timer::Heartbeats)).then_some(&Timer::Heartbeats);
        let each = timers.iter().chain(added).map(|timer| match timer {
            Timer::Heartbeats => self.more_heartbeats(factor),
            Timer::Lease => self.longer_parameter("LeaseTimeout", factor, 2),
            Timer::HealthCheck => self.longer_parameter("HealthCheckTimeout", factor, 1),
        });
        each.collect()
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.snapshot.cluster.properties.get(name)?.number()
    }

    fn with_parameter(&self, name: &str) -> impl Iterator<Item = (&ResourceInfo, u64)> {
        let resources = self.snapshot.resources.iter();
        resources.filter_map(move |it| Some((it, it.private.get(name).and_then(Value::number)?)))
    }

    fn more_heartbeats(&self, factor: u64) -> Option<Longer> {
        let old = self.number("SameSubnetThreshold")?;
        let new = (old * factor).min(THRESHOLD_MAX);
        // The thresholds across subnets and sites must not be below the threshold within a subnet.
        let names = [
            "CrossSiteThreshold",
            "CrossSubnetThreshold",
            "SameSubnetThreshold",
        ];
        let names = names
            .into_iter()
            .filter(|name| self.number(name).is_some_and(|it| it < new));
        let lines = names
            .clone()
            .map(|name| format!("(Get-Cluster).{name} = {new}"));
        let steps = names.map(|name| step::set(Kind::Cluster, None, name, new));
        let later = new.checked_sub(old)? * self.number("SameSubnetDelay")? / 1_000;
        Some(Longer {
            remedy: remedy("the heartbeats give up early", lines, steps),
            setting: format!("SameSubnetThreshold {new}"),
            price: format!("a real loss is then noticed {later} s later"),
        })
    }

    /// Returns the remedy that multiplies the parameter `name` of SQL Server's resources by
    /// `factor`. The resources time out after the parameter's value divided by `share`.
    fn longer_parameter(&self, name: &str, factor: u64, share: u64) -> Option<Longer> {
        let old = self.with_parameter(name).map(|(_, value)| value).min()?;
        let new = old * factor;
        let lower = self.with_parameter(name).filter(|(_, value)| *value < new);
        let mut lines = Vec::new();
        let mut steps = Vec::new();
        for (resource, _) in lower {
            let real = string(self.subject.resource_name(resource));
            lines.push(format!(
                "Get-ClusterResource {real} | Set-ClusterParameter {name} {new}  \
                 # takes effect when it next comes online"
            ));
            steps.extend([
                step::set(Kind::Resource, Some(&step::path(resource)), name, new),
                step::offline_role(&resource.group),
                step::online_role(&resource.group),
            ]);
        }
        let later = (new - old) / share / 1_000;
        Some(Longer {
            remedy: remedy("SQL Server's resource gives up early", lines, steps),
            setting: format!("{name} {new}"),
            price: format!("a hung SQL Server is then noticed {later} s later"),
        })
    }
}

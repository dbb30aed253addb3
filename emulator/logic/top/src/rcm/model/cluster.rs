//! Cluster-wide properties that resource control reads, at the root of the cluster database (the
//! hive). A generation is a release of Windows Server.
//!
//! Facts: reference sections 1.5, 3 and 3.1; spelling of the values as in section 7.
//! `VerifySignalledFailures` is our own setting, because two of Microsoft's pages disagree on what
//! follows when a resource signals its failure through its event handle. `SwapNameAndAddressChecks`
//! is our own too (see `restype::check`).

use std::time::Duration;

use base::{Feature, Generation};
use middle::database::{Hive, Value};

const ADD_EVICT_DELAY: &str = "AddEvictDelay";
const SHUTDOWN: &str = "ShutdownTimeoutInMinutes";
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// Properties of the cluster as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterPolicy {
    /// ClusterEnforcedAntiaffinity (2012 and later): a group stays offline rather than share a node
    /// with one of the same anti-affinity class. Default 0.
    pub enforced_anti_affinity: bool,
    /// DisableGroupPreferredOwnerRandomization (2003 to 2008 R2): a new owner is chosen in node
    /// order instead of at random. Default 0.
    pub in_node_order: bool,
    /// ClusterGroupWaitDelay; `None` means the default of the generation.
    pub group_wait_delay: Option<Duration>,
    /// GroupDependencyTimeout. Default 600 s.
    pub group_dependency_timeout: Duration,
    /// MinimumPreemptorPriority: groups below this priority never preempt. Default 1.
    pub minimum_preemptor_priority: u32,
    /// MinimumNeverPreemptPriority: groups of at least this priority are never preempted. Default
    /// 3000.
    pub minimum_never_preempt_priority: u32,
    /// DrainOnShutdown (2012 R2 and later): groups move away when the service stops. Default 1.
    pub drain_on_shutdown: bool,
    /// ShutdownTimeoutInMinutes (2008 R2 and later): how long a stop may take. Default 20 min.
    pub shutdown_timeout: Option<Duration>,
    /// AddEvictDelay (2008 R2 and later): how long adding a node waits after an eviction. Default
    /// 60 s.
    pub add_evict_delay: Duration,
    /// EnableResourceDllDeadlockDetection: whether calls of entry points have a timeout. Always
    /// true from 2008 on; before that, only if the property is set.
    pub deadlock_detection: bool,
    /// ResourceDllDeadlockTimeout (2003). Default 240 s. From 2008 on each resource has a timeout
    /// of its own.
    pub resource_dll_deadlock_timeout: Option<Duration>,
    /// Whether a signalled event handle is verified by IsAlive before the resource fails.
    pub verify_signalled_failures: bool,
    /// Whether, in 2003, Network Name resources get the health checks of IP Address resources, and
    /// the other way round.
    pub swapped_checks: bool,
}

impl Default for ClusterPolicy {
    fn default() -> Self {
        Self::of(Generation::default())
    }
}

impl ClusterPolicy {
    /// Returns the documented defaults.
    #[must_use]
    pub fn of(generation: Generation) -> Self {
        let of_2003 = !generation.has(Feature::DeadlockDetection);
        Self {
            enforced_anti_affinity: false,
            in_node_order: false,
            group_wait_delay: None,
            group_dependency_timeout: Duration::from_secs(600),
            minimum_preemptor_priority: 1,
            minimum_never_preempt_priority: 3_000,
            drain_on_shutdown: true,
            shutdown_timeout: (generation.has(Feature::ServiceDelays)).then_some(SHUTDOWN_TIMEOUT),
            add_evict_delay: match generation.has(Feature::ServiceDelays) {
                true => Duration::from_secs(60),
                false => Duration::ZERO,
            },
            deadlock_detection: !of_2003,
            resource_dll_deadlock_timeout: of_2003.then_some(Duration::from_secs(240)),
            verify_signalled_failures: true,
            swapped_checks: false,
        }
    }

    /// Reads the root of the hive; a property that the generation does not have is ignored.
    #[must_use]
    pub fn read(hive: &Hive, generation: Generation) -> Self {
        let flag = |name| hive.dword("", name).map(|number| number != 0);
        let seconds = |name| {
            let span = |number: u32| Duration::from_secs(number.into());
            hive.dword("", name).map(span)
        };
        let mut policy = Self::of(generation);
        let set = |target: &mut bool, value: Option<bool>| *target = value.unwrap_or(*target);
        if generation.has(Feature::EnforcedAntiAffinity) {
            let enforced = flag("ClusterEnforcedAntiaffinity");
            set(&mut policy.enforced_anti_affinity, enforced);
        }
        if generation.has(Feature::OwnerOrderSwitch) {
            let ordered = flag("DisableGroupPreferredOwnerRandomization");
            set(&mut policy.in_node_order, ordered);
        }
        if generation.has(Feature::DrainOnShutdown) {
            set(&mut policy.drain_on_shutdown, flag("DrainOnShutdown"));
        }
        if generation.has(Feature::ServiceDelays) {
            let delay = seconds(ADD_EVICT_DELAY);
            policy.add_evict_delay = delay.unwrap_or(policy.add_evict_delay);
        }
        if let (Some(limit), Some(minutes)) =
            (&mut policy.shutdown_timeout, hive.dword("", SHUTDOWN))
        {
            *limit = Duration::from_secs(u64::from(minutes) * 60);
        }
        if generation.has(Feature::MscsResources) {
            set(&mut policy.swapped_checks, flag("SwapNameAndAddressChecks"));
            let watched = flag("EnableResourceDllDeadlockDetection");
            set(&mut policy.deadlock_detection, watched);
            let timeout = seconds("ResourceDllDeadlockTimeout");
            let timeout = timeout.or(policy.resource_dll_deadlock_timeout);
            policy.resource_dll_deadlock_timeout = timeout;
        }
        let verified = flag("VerifySignalledFailures");
        set(&mut policy.verify_signalled_failures, verified);
        policy.group_wait_delay = seconds("ClusterGroupWaitDelay");
        let timeout = seconds("GroupDependencyTimeout");
        policy.group_dependency_timeout = timeout.unwrap_or(policy.group_dependency_timeout);
        let number = |name, default| hive.dword("", name).unwrap_or(default);
        policy.minimum_preemptor_priority = number("MinimumPreemptorPriority", 1);
        policy.minimum_never_preempt_priority = number("MinimumNeverPreemptPriority", 3_000);
        policy
    }

    /// Writes the properties that differ from the defaults of the hive's generation.
    pub fn write(&self, hive: &mut Hive) {
        let default = Self::of(super::generation(hive));
        let mut set = |name: &str, value: u32, differs: bool| {
            if differs {
                hive.set("", name, Value::Dword(value));
            }
        };
        let seconds = |span: Duration| u32::try_from(span.as_secs()).unwrap_or(u32::MAX);
        let flags = [
            (
                "ClusterEnforcedAntiaffinity",
                self.enforced_anti_affinity,
                default.enforced_anti_affinity,
            ),
            (
                "DisableGroupPreferredOwnerRandomization",
                self.in_node_order,
                default.in_node_order,
            ),
            (
                "DrainOnShutdown",
                self.drain_on_shutdown,
                default.drain_on_shutdown,
            ),
            (
                "EnableResourceDllDeadlockDetection",
                self.deadlock_detection,
                default.deadlock_detection,
            ),
            (
                "VerifySignalledFailures",
                self.verify_signalled_failures,
                default.verify_signalled_failures,
            ),
            (
                "SwapNameAndAddressChecks",
                self.swapped_checks,
                default.swapped_checks,
            ),
        ];
        for (name, value, default) in flags {
            set(name, value.into(), value != default);
        }
        let span = self.group_dependency_timeout;
        let differs = span != default.group_dependency_timeout;
        set("GroupDependencyTimeout", seconds(span), differs);
        let own = self.group_wait_delay.map_or(0, seconds);
        set(
            "ClusterGroupWaitDelay",
            own,
            self.group_wait_delay.is_some(),
        );
        let timeout = self.resource_dll_deadlock_timeout;
        let differs = timeout.is_some() && timeout != default.resource_dll_deadlock_timeout;
        let timeout = timeout.map_or(0, seconds);
        set("ResourceDllDeadlockTimeout", timeout, differs);
        let delay = self.add_evict_delay;
        let usual = default.add_evict_delay;
        set(ADD_EVICT_DELAY, seconds(delay), delay != usual);
        let limit = self.shutdown_timeout;
        let minutes = limit.map_or(0, |it| u32::try_from(it.as_secs() / 60).unwrap_or(u32::MAX));
        set(SHUTDOWN, minutes, limit != default.shutdown_timeout);
        let least = self.minimum_preemptor_priority;
        let differs = least != default.minimum_preemptor_priority;
        set("MinimumPreemptorPriority", least, differs);
        let never = self.minimum_never_preempt_priority;
        let differs = never != default.minimum_never_preempt_priority;
        set("MinimumNeverPreemptPriority", never, differs);
    }
}

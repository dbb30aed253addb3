//! The syntax of resources and their policies.

use std::net::IpAddr;
use std::time::Duration;

use super::macros::record;
use super::number::{Count, Natural};
use super::plain::{AnyScalar, Dependency, LunName, ObjectName, ResourceName, Text};
use super::quantity::{ByteSize, Period, Retry};
use super::software::UserName;
use super::words::{MonitorKeyword, OnFailure, PublishKeyword};
use super::{At, OneOrMany, Pairs, ReplicaSpec, ResourceType, TypeName};
use crate::source::Span;

record! {
    /// A resource of a group.
    ResourceSpec {
        /// Its type.
        required r#type as "type": TypeName,
        /// The resources that must be online first: names with `and`, alternatives in parentheses
        /// with `or`.
        optional depends: At<Dependency>,
        /// For physical-disk and cluster-shared-volume: the logical unit as `array/lun`.
        optional lun: At<LunName>,
        /// For physical-disk: the directory at which the owner's programs find the disk's ext4 file
        /// system, on `local` and `docker`. For cluster-shared-volume: that of all members.
        optional mount: At<Text>,
        /// For ip-address and ipv6-address: the address. Windows: Address.
        optional address: At<IpAddr>,
        /// For ip-address: the network; left out: found by the subnet. Needed for ipv6-address.
        /// Windows: Network. For virtual-machine: its protected network; from 2012 R2 it leaves a
        /// node that has no link there.
        optional network: At<ObjectName>,
        /// For network-name and distributed-network-name: the name, at most 15 characters.
        /// Windows: Name.
        optional name: At<Text>,
        /// For network-name: the TTL of its DNS records, in whole seconds; default 20m. Windows:
        /// HostRecordTTL.
        optional ttl: At<Period>,
        /// For network-name: the addresses of all its providers are published, online or not;
        /// default false. Windows: RegisterAllProvidersIP.
        optional register_all_ips: At<bool>,
        /// For network-name: where it is registered; default dns, plus kerberos with a domain, plus
        /// netbios if that is the release's default. Windows: EnableNetBIOS of its addresses,
        /// RequireKerberos.
        optional publish: OneOrMany<At<PublishKeyword>>,
        /// For file-share: its name; default the name of the resource. Windows: ShareName.
        optional share: At<Text>,
        /// For file-share (2012 and later): writes are acknowledged once they are on the disk, so
        /// that a client loses none when the share moves; default false. Backend `sim` only.
        optional continuously_available: At<bool>,
        /// For file-share and other types that keep data on a disk of the group: the directory
        /// there. Windows: Path, DatabasePath, DefaultSpoolDirectory.
        optional path: At<Text>,
        /// For generic-application: the command line. Windows: CommandLine.
        optional command: At<Text>,
        /// For generic-application: where it starts. Windows: CurrentDirectory.
        optional directory: At<Text>,
        /// For generic-service: the name of the service; `local` and `docker` need it among the
        /// node's `services`. Windows: ServiceName.
        optional service: At<Text>,
        /// For generic-script: an executable that is called with the name of the entry point.
        /// Windows: ScriptFilepath.
        optional script: At<Text>,
        /// For plug-in: the command line of a program that speaks the plug-in protocol.
        optional program: At<Text>,
        /// For generic applications, services and scripts: who runs the program and its checks, as
        /// `USER[:GROUP]`; default the `user` of the node.
        optional user: At<UserName>,
        /// For generic applications, services and scripts: environment variables, added to those of
        /// the node.
        optional env: Pairs<At<AnyScalar>>,
        /// For generic applications, services and scripts: the command line of the quick health
        /// check; exit code 0 is healthy.
        optional looks_alive: At<Text>,
        /// For generic applications, services and scripts: the command line of the thorough health
        /// check; default that of `looks-alive`. Online is pending until it first succeeds.
        optional is_alive: At<Text>,
        /// The timeout of the `looks-alive` or `is-alive` command, after which it is killed and
        /// counts as failed; default 10s.
        optional check_timeout: At<Duration>,
        /// For programs, services, scripts and virtual machines: the memory that it needs on its
        /// node; Online fails where there is not so much left (error 1450).
        optional memory: At<ByteSize>,
        /// For virtual-machine: the cluster shared volume with its files, as `role/resource`.
        optional volume: At<ResourceName>,
        /// For virtual-machine: how long a live migration copies memory, at most 1m; default 0s.
        optional migration_time: At<Duration>,
        /// For virtual-machine: how long it stays Paused-Critical before it is turned off; default
        /// 30m. Hyper-V: AutomaticCriticalErrorActionTimeout.
        optional pause_timeout: At<Duration>,
        /// For an availability group: its replicas, the initial primary first. Each is named after
        /// its node, or after the role of its failover cluster instance. Default: every possible
        /// owner, synchronous and automatic.
        optional replicas: Pairs<ReplicaSpec>,
        /// For an availability group: how long the primary waits for a synchronized secondary
        /// before it goes on alone; default 10s. SQL Server: SESSION_TIMEOUT.
        optional session_timeout: At<Duration>,
        /// For an availability group: how long a replica that is behind takes to catch up; default
        /// 5s.
        optional catch_up: At<Duration>,
        /// For an availability group: how far an asynchronous replica is behind; default 1s.
        optional lag: At<Duration>,
        /// For an availability group: how many synchronized secondaries the primary needs to serve;
        /// default 0. SQL Server: REQUIRED_SYNCHRONIZED_SECONDARIES_TO_COMMIT.
        optional required_secondaries: At<Natural>,
        /// Availability group: whether a database that is not online fails the group; default
        /// false. SQL Server: DB_FAILOVER.
        optional db_failover: At<bool>,
        /// In a range of groups: the roles that have it; left out: all of them.
        optional only_in: OneOrMany<At<ObjectName>>,
        /// Private properties by their documented names.
        optional properties: Pairs<At<AnyScalar>>,
        /// Its restart policy, health check intervals and timeouts.
        optional policy: PolicySpec,
    }
    later { "encrypt" }
}

impl ResourceSpec {
    /// Returns its type, unless that is missing or invalid.
    pub(crate) fn of_type(&self) -> Option<&ResourceType> {
        self.r#type.as_ref().map(|it| &it.value)
    }

    /// Returns the keys with free text that are set, each with its value. Depending on the resource
    /// type, any of them can stand for a private property of the resource.
    pub(crate) fn texts(&self) -> impl Iterator<Item = (&'static str, &At<Text>)> {
        let keys = [
            ("name", &self.name),
            ("share", &self.share),
            ("path", &self.path),
            ("command", &self.command),
            ("directory", &self.directory),
            ("service", &self.service),
            ("script", &self.script),
            ("program", &self.program),
            ("looks-alive", &self.looks_alive),
            ("is-alive", &self.is_alive),
        ];
        keys.into_iter()
            .filter_map(|(key, it)| Some((key, it.as_ref()?)))
    }

    /// Returns the type-specific keys that are set.
    pub(crate) fn keys_of_types(&self) -> impl Iterator<Item = (&'static str, Span)> {
        fn span<T>(at: Option<&At<T>>) -> Option<Span> {
            at.map(|at| at.span)
        }
        let others = [
            ("lun", span(self.lun.as_ref())),
            ("mount", span(self.mount.as_ref())),
            ("address", span(self.address.as_ref())),
            ("network", span(self.network.as_ref())),
            ("publish", self.publish.as_ref().map(|it| it.span)),
            ("ttl", span(self.ttl.as_ref())),
            ("register-all-ips", span(self.register_all_ips.as_ref())),
            (
                "continuously-available",
                span(self.continuously_available.as_ref()),
            ),
            ("memory", span(self.memory.as_ref())),
            ("user", span(self.user.as_ref())),
            (
                "env",
                self.env
                    .iter()
                    .find_map(|it| Some(it.entries.first()?.span)),
            ),
            ("check-timeout", span(self.check_timeout.as_ref())),
            ("volume", span(self.volume.as_ref())),
            ("db-failover", span(self.db_failover.as_ref())),
            ("migration-time", span(self.migration_time.as_ref())),
            ("pause-timeout", span(self.pause_timeout.as_ref())),
            (
                "replicas",
                self.replicas
                    .iter()
                    .find_map(|it| Some(it.entries.first()?.span)),
            ),
            ("session-timeout", span(self.session_timeout.as_ref())),
            ("catch-up", span(self.catch_up.as_ref())),
            ("lag", span(self.lag.as_ref())),
            (
                "required-secondaries",
                span(self.required_secondaries.as_ref()),
            ),
        ];
        let others = others.into_iter().filter_map(|(key, it)| Some((key, it?)));
        others.chain(self.texts().map(|(key, it)| (key, it.span)))
    }
}

record! {
    /// A resource's restart policy, health check intervals and timeouts.
    PolicySpec {
        /// The response to a failure.
        optional restart: RestartSpec,
        /// The health check intervals.
        optional poll: PollSpec,
        /// Longest time without a progress report while it comes online or goes offline; default
        /// 3m. Windows: PendingTimeout.
        optional pending: At<Duration>,
        /// Longest call of an entry point; default 5m. Windows: DeadlockTimeout.
        optional deadlock: At<Duration>,
        /// Whether it runs in the shared monitor process or its own; default shared. Windows:
        /// SeparateMonitor.
        optional monitor: At<MonitorKeyword>,
        /// Node-local data that the cluster replicates to the resource's next owner.
        optional checkpoints: CheckpointsSpec,
    }
    later {}
}

record! {
    /// Node-local data that the cluster replicates to a resource's next owner.
    CheckpointsSpec {
        /// Registry keys, for example `HKLM/Software/Demo`.
        optional registry: OneOrMany<At<Text>>,
        /// Key containers.
        optional crypto: OneOrMany<At<Text>>,
    }
    later {}
}

record! {
    /// The response to the failure of a resource.
    RestartSpec {
        /// Restart, fail over, or neither; default restart-then-failover. Windows: RestartAction.
        optional on_failure: At<OnFailure>,
        /// Restarts on one node within the window; default 1 (3 in 2003). Windows:
        /// RestartThreshold.
        optional limit: At<Count>,
        /// The window; default 10m from 2022, 15m before. Windows: RestartPeriod.
        optional within: At<Period>,
        /// Pause before a restart; default 500ms. Windows: RestartDelay.
        optional delay: At<Period>,
        /// The delay until restarts that have failed begin again, or never. At least
        /// `within`; default 10m from 2022, 1h before. Windows: RetryPeriodOnFailure.
        optional retry_after: At<Retry>,
    }
    later {}
}

record! {
    /// The health check intervals of a resource.
    PollSpec {
        /// Quick check; default 5s. Windows: LooksAlivePollInterval.
        optional looks_alive: At<Duration>,
        /// Thorough check; default 60s. Windows: IsAlivePollInterval.
        optional is_alive: At<Duration>,
    }
    later {}
}

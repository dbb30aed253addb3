//! The syntax of sites, networks and nodes.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::Generation;

use super::container::{BuildOrContext, HealthcheckSpec, ShmSize};
use super::drift::Drift;
use super::macros::{keywords, record};
use super::number::Natural;
use super::plain::{AnyScalar, Name, ObjectName, RackName};
use super::quantity::ByteSize;
use super::software::{Capability, ImageName, UserName};
use super::{At, ImpairmentSpec, OneOrMany, Pairs, SelectorSpec, ServicesSpec, Text};
use crate::model::{Bind, HealthProbe, NetworkRole, NodeKind, Port, RestartWhen, Subnet};

record! {
    /// A fault domain.
    SiteSpec {
        /// Racks in the site.
        optional racks: OneOrMany<At<RackName>>,
        /// Favoured in regroup and vote adjustment (2016 and later). Windows: PreferredSite.
        optional preferred: At<bool>,
    }
    later {}
}

record! {
    /// A network segment: one broadcast domain with one subnet.
    NetworkSpec {
        /// Address range in prefix notation. Windows: Address, AddressMask.
        required subnet: At<Subnet>,
        /// The cluster's use of the network; default cluster-and-client. Windows: Role.
        optional role: At<NetworkRole>,
        /// Preference, lower is better. Windows: Metric (AutoMetric off).
        optional metric: At<super::Count>,
        /// Largest packet in bytes, 576 to 9216; default 1500.
        optional mtu: At<Natural>,
        /// The site that it belongs to.
        optional site: At<Name>,
        /// The permanent impairment of its packets.
        optional impair: ImpairmentSpec,
        /// Whether clients reach the addresses of roles only through a load balancer that probes
        /// their ProbePort, as in one subnet of Azure; default false.
        optional load_balancer: At<bool>,
        /// The time between two probes of that load balancer; default 5s.
        optional probe_interval: At<std::time::Duration>,
    }
    later { "subnet6" }
}

record! {
    /// A permanently impaired link between machines.
    LinkSpec {
        /// The two ends, a list of two.
        required between: Vec<SelectorSpec>,
        /// Only on these networks.
        optional networks: SelectorSpec<true>,
        /// Only what goes from the first end to the second; default false.
        optional one_way: At<bool>,
        /// The permanent impairment of its packets.
        required impair: ImpairmentSpec,
    }
    later {}
}

record! {
    /// A router: joins segments that have no machine in common.
    RouterSpec {
        /// The networks that it joins, at least two.
        required joins: OneOrMany<At<ObjectName>>,
        /// The permanent impairment of packets that cross it.
        optional link: ImpairmentSpec,
    }
    later {}
}

record! {
    /// A machine, or settings for machines.
    NodeSpec {
        /// Its kind; default member.
        optional kind: At<NodeKind>,
        /// The profile whose settings it takes over.
        optional profile: At<Name>,
        /// Its site. Windows: Site.
        optional site: At<Name>,
        /// Its rack inside the site.
        optional rack: At<RackName>,
        /// The networks that it is plugged into. Replaces the list of the profile.
        optional networks: OneOrMany<At<ObjectName>>,
        /// More networks, added to the list of the profile.
        optional plus_networks as "+networks": OneOrMany<At<ObjectName>>,
        /// Its address, for a machine on one network; assigned from the subnet when left out.
        optional address: At<Ipv4Addr>,
        /// Its addresses by network, for a machine on several.
        optional addresses: Pairs<At<Ipv4Addr>>,
        /// The release that it runs: that of the cluster, the default, or the next.
        optional version: At<Generation>,
        /// Its vote, 0 or 1; default 1. Windows: NodeWeight.
        optional votes: At<Natural>,
        /// The memory that its resources may use together; left out: no limit.
        optional memory: At<ByteSize>,
        /// The number of processors that its container may use, on backend `docker`; left out: all.
        /// On other backends machines are processes, which share this computer.
        optional cpu: At<Natural>,
        /// Its services: command lines by name, which run on real backends; or a list of exactly
        /// the built-in services of its kind. Replaces those of the profile.
        optional services: ServicesSpec,
        /// The image of its container on backend `docker`, which is pulled if it is missing; left
        /// out: the programs of this computer.
        optional image: At<ImageName>,
        /// Files and directories of this computer that it sees, as `SOURCE:TARGET[:ro]`. A relative
        /// source starts at the lab file. Added to those of the profile.
        optional binds: OneOrMany<At<Bind>>,
        /// Environment variables of its programs. Added to those of the profile.
        optional env: Pairs<At<AnyScalar>>,
        /// The user that runs its programs, as `USER[:GROUP]`; default the user of its image or of
        /// the lab.
        optional user: At<UserName>,
        /// Ports that are published on this computer, as `[[ADDRESS:]HOST-PORT:]PORT[/udp]`; by
        /// default at a free port of loopback.
        optional ports: OneOrMany<At<Port>>,
        /// More capabilities for its container, on backend `docker`. Added to those of the profile.
        optional cap_add: OneOrMany<At<Capability>>,
        /// The directory that its image is built from, on backend `docker`.
        optional build: BuildOrContext,
        /// The program that it starts whenever it gets power; replaces the image's ENTRYPOINT.
        optional entrypoint: OneOrMany<At<AnyScalar>>,
        /// The command that it starts whenever it gets power, or the arguments of the entry point;
        /// replaces the image's CMD.
        optional cmd: OneOrMany<At<AnyScalar>>,
        /// Commands that it runs after each start. Added to those of the profile.
        optional exec: OneOrMany<At<AnyScalar>>,
        /// The check that `needs`, `up --wait` and the first step wait for; replaces the image's.
        optional healthcheck: HealthcheckSpec,
        /// Files with `NAME=VALUE` lines; `env` overrides them. Added to those of the profile.
        optional env_files: OneOrMany<At<Text>>,
        /// Kernel settings of its container, on backend `docker`. Added to those of the profile.
        optional sysctls: Pairs<At<AnyScalar>>,
        /// The size of /dev/shm in its container, on backend `docker`.
        optional shm_size: At<ShmSize>,
        /// Directories of its container that are in memory and empty after a power-off, such as
        /// `/run:size=64m`. Added to those of the profile.
        optional tmpfs: OneOrMany<At<Text>>,
        /// Further host names by which the lab's machines find it, such as `db` or `api.shop.test`.
        optional aliases: OneOrMany<At<Text>>,
        /// Whether its container reaches hosts outside the lab, through the engine's network;
        /// default `false`. The lab's own addresses and names never take that way.
        optional egress: At<bool>,
        /// When its `cmd` or its image's command is started again; default `no`.
        optional restart_policy: At<RestartWhen>,
        /// How long its command may take to end after its stop signal; default 10 s.
        optional stop_grace_period: At<Duration>,
        /// Directories that start empty and lose unsynced writes at a power-off, such as
        /// `/var/lib/etcd`. Needs root. Added to those of the profile.
        optional own_disk: OneOrMany<At<Text>>,
        /// Machines that must be healthy before this one starts, such as `{ node: db }`.
        optional needs: OneOrMany<NeedSpec>,
        /// For a member: the health check that machines which need it wait for.
        optional health: HealthSpec,
        /// The domain controllers that it uses as DNS servers; default all of them.
        optional dns: OneOrMany<At<Name>>,
        /// The behaviour of its clock. Backend `sim` only.
        optional clock: ClockSpec,
        /// The updates that Windows Update offers to scripts in `looksalive pwsh`, by article, such
        /// as `KB5031364`. Added to those of the profile.
        optional updates: Pairs<UpdateSpec>,
        /// Free-form labels for readers and tools.
        optional labels: Pairs<At<AnyScalar>>,
    }
    later {
        "probes",
        "+labels", "+services",
    }
}

record! {
    /// A pending update of Windows.
    UpdateSpec {
        /// Its title; default `Update` and the article.
        optional title: At<AnyScalar>,
        /// Whether it needs a restart of the node; default false.
        optional restart: At<bool>,
        /// Whether every attempt to install it fails; default false.
        optional fails: At<bool>,
    }
    later {}
}

record! {
    /// A machine that has to run before another one starts.
    NeedSpec {
        /// The machine.
        required node: At<Name>,
        /// Only `healthy`, the default: a member runs its cluster service, any other machine has
        /// power and passes its `healthcheck`.
        optional is: At<HealthKeyword>,
    }
    later {}
}

record! {
    /// The health check that machines which need a member wait for before they start.
    HealthSpec {
        /// The condition to wait for; default service.
        optional probe: At<HealthProbe>,
        /// The time from the lab's start after which the others start anyway; default never.
        optional timeout: At<Duration>,
    }
    later {}
}

keywords! {
    /// The condition under which a member counts as healthy.
    HealthProbe {
        "service" => Self::Service, "Its cluster service runs, the default.";
        "power" => Self::Power, "It has power.";
    }
    later {}
}

keywords! {
    /// When the command of a machine is started again.
    RestartWhen {
        "no" => Self::Never, "Never, the default.";
        "on-failure" => Self::Failed, "After it has ended with an error.";
        "always" => Self::Ended, "Whenever it has ended.";
        "unless-stopped" => Self::Ended, "The same as `always`.";
    }
    later {}
}

/// The state that a needed machine must be in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HealthKeyword {
    Healthy,
}

keywords! {
    /// The state that a needed machine must be in.
    HealthKeyword {
        "healthy" => Self::Healthy, "It runs, and so does its cluster service if it is a member.";
    }
    later {}
}

record! {
    /// The behaviour of a clock.
    ClockSpec {
        /// Its rate error from the start of the lab; negative is slower.
        required drift: At<Drift>,
    }
    later {}
}

//! The kinds of random steps, each as a template for a [`Generator`](super::Generator).

/// A family of steps. In the simulator's runs with random faults, the seed turns each class on or
/// off for the whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// Machines lose power, crash or reboot.
    Power,
    /// Cluster services stop or die.
    Service,
    /// Cluster services hang.
    Hang,
    /// Machines freeze.
    Freeze,
    /// A node's own disk refuses writes.
    OwnDisk,
    /// Resource hosts die.
    Hosts,
    /// Clocks jump or drift.
    Clock,
    /// Two sides do not reach each other.
    Partition,
    /// Packets get through in one direction only.
    OneWay,
    /// Packets are lost, duplicated and reordered.
    Loss,
    /// Packets arrive seconds late.
    Clog,
    /// Adapters or networks go down.
    Adapter,
    /// Nodes lose their paths to an array.
    Path,
    /// Logical units fail.
    Lun,
    /// Reservations are preempted or cleared, and arrays restart.
    Reservation,
    /// The witness cannot be reached.
    Witness,
    /// Resources fail on all nodes.
    Resource,
    /// Single entry points fail on single nodes.
    Calls,
    /// SQL Server, Hyper-V and pools fail, and their roles move.
    Product,
    /// DNS and the domain fail.
    Directory,
    /// Roles move, start and stop, and nodes are paused.
    Roles,
    /// Programs use shared volumes, and tools read properties.
    Use,
    /// The witness changes.
    Quorum,
    /// Nodes are evicted and added.
    Members,
    /// Nodes get the next release.
    Upgrade,
    /// Nodes start with PreventQuorum, so that they can join a cluster but not form one.
    Prevent,
    /// Nodes start with forced quorum.
    Force,
    /// Disks change their use.
    Disks,
    /// Roles, resources, types and sites are created, linked and deleted.
    Objects,
    /// Properties are set.
    Properties,
    /// Nodes gain or lose their vote.
    Weights,
}

impl Class {
    /// Returns whether one run must not have both classes, because together they can leave a
    /// cluster that cannot be recovered. With forced quorum, two partitions may give one id to
    /// different objects, evict each other or end up on incompatible releases. With changed votes,
    /// the cluster may be left without any node that has a vote.
    #[must_use]
    pub fn excludes(self, other: Self) -> bool {
        use Class::{Disks, Force, Members, Objects, Upgrade, Weights};
        matches!(
            (self.min(other), self.max(other)),
            (Members | Upgrade, Force) | (Force, Disks | Objects) | (Members | Force, Weights)
        )
    }
}

/// A kind of step.
#[derive(Clone, Copy, Debug)]
pub struct Kind {
    /// The name by which it is chosen; empty if it is only drawn by its class.
    pub name: &'static str,
    /// Its family.
    pub class: Class,
    /// The keys of the fault or of the operation, without braces.
    pub template: &'static str,
}

const fn named(name: &'static str, class: Class, template: &'static str) -> Kind {
    Kind {
        name,
        class,
        template,
    }
}

const fn kind(class: Class, template: &'static str) -> Kind {
    named("", class, template)
}

/// Returns the template of the fault or operation of this name; empty if there is none.
#[must_use]
pub fn template(name: &str) -> &'static str {
    let mut kinds = FAULTS.iter().chain(OPERATIONS);
    let kind = kinds.find(|it| it.name == name);
    kind.map_or("", |it| it.template)
}

/// The faults. A fault that a lab file's `random` step can pick is named after its key in `pick`.
#[rustfmt::skip]
pub const FAULTS: &[Kind] = &[
    named("power-off", Class::Power, "node: <victim>, do: power-off, for: <lasts>"),
    named("crash", Class::Power, "node: <victim>, do: crash, for: <lasts>"),
    named("crash-and-boot", Class::Power, "node: <victim>, do: crash"),
    kind(Class::Power, "node: <victim>, do: reboot"),
    named("kill-service", Class::Service, "node: <victim>, do: kill-service"),
    named("stop-service", Class::Service, "node: <victim>, do: stop-service, for: <lasts>"),
    kind(Class::Service, "node: <<victim>|<side>|<side>|all>, do: stop-service, for: <lasts>"),
    kind(Class::Hang, "node: <victim>, do: hang, for: <lasts>"),
    named("pause", Class::Freeze, "node: <victim>, do: pause, for: <lasts>"),
    kind(Class::OwnDisk, "node: <victim>, do: fail-disk, for: <lasts>"),
    named("monitor-kill", Class::Hosts, "node: <victim>, do: monitor-kill"),
    named("clock-jump", Class::Clock, "node: <victim>, do: clock-jump, offset: 1m, for: <lasts>"),
    kind(Class::Clock,
        "node: <victim>, do: clock-jump, offset: <1..86400>s, back: <flag>, for: <lasts>"),
    kind(Class::Clock, "node: <victim>, do: clock-drift, drift: <|-><1..200>ppm, for: <lasts>"),
    named("partition", Class::Partition,
        "partition: { between: [<side>, <others>] }, for: <lasts>"),
    kind(Class::Partition,
        "partition: { between: [<side>, <others>]<|, networks: <network>> }, for: <lasts>"),
    named("one-way-partition", Class::OneWay,
        "link: [<side>, <others>], one-way: true, do: down, for: <lasts>"),
    kind(Class::OneWay,
        "link: [<side>, <others>], networks: <network>, one-way: true, do: down, for: <lasts>"),
    named("impair", Class::Loss,
        "network: <network>, impair: { delay: 50ms, jitter: 50ms, loss: 10% }, for: <lasts>"),
    kind(Class::Loss, "network: all, impair: <lossy>, for: <lasts>"),
    kind(Class::Loss, "link: [<side>, <others>], one-way: true, impair: <lossy>, for: <lasts>"),
    named("clog", Class::Clog,
        "link: [<side>, <others>], one-way: true, impair: { delay: 3s }, for: <lasts>"),
    kind(Class::Clog, "link: [<side>, <others>], networks: <network>, one-way: true, \
        impair: { delay: <1000..30000>ms }, for: <lasts>"),
    named("network-down", Class::Adapter, "network: <network>, do: down, for: <lasts>"),
    kind(Class::Adapter, "nic: <victim>/<network>, do: down, for: <lasts>"),
    kind(Class::Adapter, "nic: <victim>/<network>, do: down, for: <long>"),
    kind(Class::Path, "path: { array: <array>, from: <side> }, do: drop, for: <lasts>"),
    named("lun-offline", Class::Lun, "lun: <role-lun>, do: offline, for: <lasts>"),
    kind(Class::Lun, "lun: <lun>, do: <offline|fail>, for: <lasts>"),
    kind(Class::Lun, "lun: <lun>, do: slow, latency: <10..8000>ms, for: <lasts>"),
    kind(Class::Lun, "lun: <lun>, do: unreachable, from: <side>, for: <lasts>"),
    kind(Class::Reservation, "lun: <lun>, do: preempt-reservation, by: <victim>"),
    kind(Class::Reservation, "lun: <lun>, do: clear-reservations"),
    kind(Class::Reservation, "array: <array>, do: restart"),
    named("witness-unreachable", Class::Witness, "witness: all, do: unreachable, for: <lasts>"),
    kind(Class::Witness, "witness: <side>, do: unreachable, for: <lasts>"),
    named("resource-fail", Class::Resource, "resource: <role-resource>, do: fail, for: <lasts>"),
    named("resource-fail-once", Class::Resource, "resource: <resource>, do: fail"),
    named("resource-hang-once", Class::Resource, "resource: <resource>, do: hang"),
    kind(Class::Resource, "resource: <resource>, do: <fail|hang|crash-host|flap>, for: <lasts>"),
    kind(Class::Resource, "resource: <resource>, do: fail, entry: is-alive, for: <lasts>"),
    kind(Class::Resource, "resource: <resource>, do: slow, latency: <10..60000>ms, for: <lasts>"),
    kind(Class::Calls, "resource: <resource>, do: <fail|hang|slow, latency: <10..60000>ms>\
        <|<entry>|<entry>|<entry>>, on: <victim>, for: <long>"),
    kind(Class::Calls, "resource: <resource>, do: stuck-io, on: <victim>, for: <long>"),
    kind(Class::Product,
        "resource: <sql>, do: <service-down|unresponsive|stall>, on: <replica>, for: <lasts>"),
    kind(Class::Product,
        "resource: <sql>, do: health-error, component: system, on: <replica>, for: <lasts>"),
    kind(Class::Product, "resource: <vm>, do: fail-migration, for: <lasts>"),
    kind(Class::Product, "array: <pool>, do: fail-drives, on: <victim>, for: <lasts>"),
    kind(Class::Directory, "directory: dns, \
        do: <down|refuse-updates|lose-updates|slow, latency: <100..30000>ms>, for: <long>"),
    kind(Class::Directory, "directory: ad, \
        do: <down|skew, offset: <6..1800>s|quota, count: 0|disable, account: <account>>, \
        for: <long>"),
    kind(Class::Directory,
        "directory: netbios, do: <down|take-name, account: <account>>, for: <long>"),
];

/// The operations: every kind of [`admin_api::Operation`] has at least one. Only objects that
/// [`PREPARATION`] creates are deleted, so that the roles of the lab can still recover.
#[rustfmt::skip]
pub const OPERATIONS: &[Kind] = &[
    named("move", Class::Roles, "action: move-group, group: <role>"),
    kind(Class::Roles, "action: move-group, group: <any-role>, to: <node><|, queue: true|\
        , ignore-lock: <flag>, return-on-error: <flag>, ignore-anti-affinity: <flag>>"),
    kind(Class::Roles, "action: online-group, group: <any-role>"),
    named("offline", Class::Roles, "action: offline-group, group: <any-role>"),
    kind(Class::Roles, "action: online-resource, resource: <any-resource>"),
    kind(Class::Roles, "action: offline-resource, resource: <any-resource>"),
    kind(Class::Roles, "action: fail-resource, resource: <any-resource>"),
    kind(Class::Roles, "action: repair-resource, resource: <name>"),
    named("pause-node", Class::Roles, "action: pause-node, node: <node>"),
    kind(Class::Roles, "action: drain-node, node: <node><|, to: <node>>"),
    kind(Class::Roles, "action: resume-node, node: <node>, failback: <flag>"),
    named("stop", Class::Service, "action: stop-nodes, nodes: [<node>]"),
    kind(Class::Service, "action: start-nodes, nodes: [<node>]"),
    kind(Class::Product, "action: migrate-virtual-machine, group: <vm-role>, \
        migration: <live|live|quick|shutdown>"),
    kind(Class::Product, "action: fail-over-availability-group, group: <sql-role>, \
        to: <replica>, allow-data-loss: <false|<flag>>"),
    kind(Class::Product, "action: resume-replica, group: <sql-role>, node: <replica>"),
    kind(Class::Use, "action: read-volume, resource: <volume>, node: <node>, page: 0"),
    kind(Class::Use,
        "action: write-volume, resource: <volume>, node: <node>, page: 0, text: w<1..999999>"),
    kind(Class::Use, "action: list-objects"),
    kind(Class::Use, "action: get-properties, target: <target>"),
    kind(Class::Use, "action: get-property, target: <target>, name: StatusInformation"),
    named("no-witness", Class::Quorum, "action: set-quorum, witness: { kind: none }"),
    named("disk-witness", Class::Quorum,
        "action: set-quorum, witness: { kind: disk, disk: <witness-lun> }, disk-only: <flag>"),
    named("endpoint-witness", Class::Quorum, "action: set-quorum, witness: <endpoint>"),
    named("evict", Class::Members, "action: evict-nodes, nodes: [<node>]"),
    kind(Class::Members, "action: clear-nodes, nodes: [<server>]"),
    kind(Class::Members, "action: add-nodes, nodes: [<server>]"),
    kind(Class::Members, "action: add-nodes, nodes: [<node>]"),
    kind(Class::Upgrade, "action: upgrade-nodes, nodes: [<node>], release: <next-release>"),
    kind(Class::Upgrade, "action: update-functional-level"),
    kind(Class::Prevent, "action: start-nodes, nodes: [<node>], option: prevent-quorum"),
    kind(Class::Force, "action: start-nodes, nodes: [<node>], option: force-quorum"),
    kind(Class::Disks, "action: add-disk, disk: <lun>"),
    kind(Class::Disks, "action: add-shared-volume, resource: <any-disk>"),
    kind(Class::Disks, "action: remove-shared-volume, resource: <any-disk>"),
    kind(Class::Disks,
        "action: move-resource, resource: <any-disk>, group: <Available Storage|<any-role>>"),
    kind(Class::Disks, "action: move-group, group: Available Storage, to: <node>"),
    kind(Class::Disks, "action: set-maintenance, resource: <any-disk>, on: <flag>"),
    kind(Class::Objects, "action: create-group, group: <scratch|scratch|other>"),
    kind(Class::Objects, "action: delete-group, group: <scratch|other>, with-resources: <flag>"),
    kind(Class::Objects, "action: create-resource, group: scratch, name: <first|second|third>, \
        resource-type: <<program-type>|<program-type>|scratch>"),
    kind(Class::Objects, "action: delete-resource, resource: <scratch-resource>"),
    kind(Class::Objects, "action: move-resource, resource: <scratch-resource>, group: other"),
    kind(Class::Objects, "action: set-dependency, resource: <scratch-resource>, \
        provider: <first|second>, remove: <false|<flag>>"),
    kind(Class::Objects,
        "action: set-possible-owners, resource: <scratch-resource>, nodes: [<node>], \
        remove: <flag>"),
    kind(Class::Objects, "action: create-resource-type, name: <scratch|other>, dll: scratch"),
    kind(Class::Objects, "action: delete-resource-type, name: scratch"),
    kind(Class::Objects, "action: set-private-property, \
        target: { kind: resource, name: <any-resource> }, \
        name: scratch<|, value: 1, create: true>"),
    kind(Class::Objects, "action: create-fault-domain, domain: { name: <site>, kind: site }"),
    kind(Class::Objects, "action: set-fault-domain, name: <node>, parent: <site>"),
    kind(Class::Objects, "action: delete-fault-domain, name: <site>"),
    kind(Class::Objects, "action: replace-fault-domains, domains: []"),
    named("quorum-property", Class::Properties,
        "action: set-property, target: { kind: cluster }, <quorum-property>"),
    kind(Class::Properties, "action: set-property, target: { kind: cluster }, <quorum-property>"),
    kind(Class::Properties, "action: set-property, target: { kind: cluster }, <cluster-property>"),
    kind(Class::Properties, "action: set-property, target: { kind: cluster }, <timer-property>"),
    kind(Class::Properties,
        "action: set-property, target: { kind: group, name: <any-role> }, <group-property>"),
    kind(Class::Properties, "action: set-property, \
        target: { kind: resource, name: <any-resource> }, <resource-property>"),
    kind(Class::Properties,
        "action: set-property, target: { kind: node, name: <node> }, <node-property>"),
    kind(Class::Properties,
        "action: set-property, target: { kind: network, name: <network> }, <network-property>"),
    named("unused-network", Class::Properties,
        "action: set-property, target: { kind: network, name: <network> }, name: Role, value: 0"),
    kind(Class::Properties,
        "action: set-property, target: { kind: type, name: <program-type> }, <type-property>"),
    named("weight", Class::Weights, "action: set-property, target: { kind: node, name: <node> }, \
        name: NodeWeight, value: <0|1|1>"),
];

/// The operations that create the objects which a class's random operations act on.
#[rustfmt::skip]
pub const PREPARATION: &[Kind] = &[
    // Without the delay between eviction and addition, an evicted node is back sooner and is hit by
    // more random steps.
    kind(Class::Members,
        "action: set-property, target: { kind: cluster }, name: AddEvictDelay, value: 0"),
    kind(Class::Disks, "action: add-disk, disk: san/free"),
    kind(Class::Objects, "action: create-group, group: scratch"),
    kind(Class::Objects,
        "action: create-resource, group: scratch, name: first, resource-type: <program-type>"),
    kind(Class::Objects,
        "action: create-resource, group: scratch, name: second, resource-type: <program-type>"),
    kind(Class::Objects, "action: create-resource-type, name: scratch, dll: scratch"),
    kind(Class::Objects, "action: create-fault-domain, domain: { name: east, kind: site }"),
];

/// Returns the template that a `<word>` placeholder expands to.
pub(super) fn phrase(word: &str) -> Option<&'static str> {
    Some(match word {
        "flag" => "<true|false>",
        "lasts" => "<500..120000>ms",
        // One of three ranges of durations: below DeadlockTimeout, reaching beyond DeadlockTimeout,
        // and reaching beyond the watchdog's timeout.
        "long" => "<<1..120>|<1..600>|<1..2400>>s",
        "lossy" => {
            "{ delay: <1..100>ms, jitter: <1..50>ms, loss: <1..25>%, duplicate: <1..10>%, \
             reorder: <1..10>%<||, bursts: 0.5%> }"
        }
        "entry" => ", entry: <online|offline|looks-alive|is-alive>",
        "via" => "<||<node>>",
        "site" => "<east|west>",
        "scratch-resource" => "scratch/<first|second>",
        "any-role" => "<<role>|<role>|scratch>",
        "any-resource" => "<<resource>|<resource>|<scratch-resource>>",
        // A disk resource keeps its name when it changes groups; a newly added one is named
        // `Cluster Disk` with the next free number.
        "any-disk" => "<<disk>|<disk>|disk|csv|Cluster Disk <1..4>|Cluster Disk <2..3>>",
        "target" => "{ kind: resource, name: <any-resource> }",
        _ => return None,
    })
}

//! Facts that can decide the verdict of an audit, and that the PowerShell listings of a cluster may
//! lack.

use std::collections::{BTreeMap, BTreeSet};

use crate::coverage::Coverage;
use crate::kind::Kind;

macro_rules! facts {
    ($($fact:ident: $question:literal, $usual:literal, $command:literal;)+) => {
        /// A fact about a cluster that can decide a verdict.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Fact {
            $(#[doc = $question] $fact,)+
        }

        impl Fact {
            /// Returns the question that the fact answers, as a clause: `which nodes have a vote`.
            #[must_use]
            pub fn question(self) -> &'static str {
                match self { $(Self::$fact => $question,)+ }
            }

            /// Returns the value that is assumed if the fact is not listed, as a sentence.
            #[must_use]
            pub fn usual(self) -> &'static str {
                match self { $(Self::$fact => $usual,)+ }
            }

            /// Returns the command that lists the fact, or the option of the audit that states it.
            #[must_use]
            pub fn command(self) -> &'static str {
                match self { $(Self::$fact => $command,)+ }
            }
        }
    };
}

facts! {
    Resources: "what a role consists of",
        "a role without listed resources has one that can run anywhere",
        "Get-ClusterResource";
    PossibleOwners: "which nodes may own a role",
        "every node is a possible owner",
        "Get-ClusterResource | Get-ClusterOwnerNode";
    VolumeOwners: "which nodes may own a shared volume",
        "every node may own the shared volumes",
        "Get-ClusterSharedVolume | Get-ClusterOwnerNode";
    Replicas: "which replicas take over automatically",
        "an availability group has an automatic partner on every node",
        "Get-ClusterResource | Get-ClusterOwnerNode";
    Synchronization: "whether replicas are synchronized",
        "synchronous replicas are synchronized",
        "looksalive import --query";
    RequiredSecondaries: "how many synchronized secondaries a primary requires",
        "a primary serves without synchronized secondaries",
        "looksalive import --query";
    Votes: "which nodes have a vote",
        "every node has a vote",
        "Get-ClusterNode | Format-List *";
    QuorumModel: "which quorum model the cluster has",
        "the disk of the core group is a witness with one vote",
        "Get-ClusterQuorum | Format-List *";
    WitnessServer: "which server has the witness share",
        "the witness share is on no node or virtual machine of this cluster",
        "Get-ClusterResource | Get-ClusterParameter";
    NodeAddresses: "whether the address of the witness share is that of a node",
        "the address of the witness share is not that of a node",
        "Get-ClusterNetworkInterface | Format-List *";
    WitnessGuest: "whether a virtual machine serves the witness share",
        "no virtual machine of this cluster serves the witness share",
        "--witness-at NAME";
    WitnessSite: "at which site the witness is",
        "the witness does not fail with any site",
        "--witness-at NAME";
    ArrayServer: "what serves the disks",
        "all disks are on one array, which does not fail with any node or network",
        "--array-at NAME";
    ArraySite: "at which site the array is",
        "the array does not fail with any site",
        "--array-at NAME";
    Sites: "at which sites the nodes are",
        "nodes are at different sites only if they share no network of clients",
        "Get-ClusterFaultDomain";
    Subnets: "which networks a node is on",
        "a node without listed adapters is on every network",
        "Get-ClusterNetworkInterface";
    Addresses: "in which subnets a role has an address",
        "an address that is offline is in the subnet of the other nodes",
        "Get-ClusterResource | Get-ClusterParameter";
    Dependencies: "what a name with several addresses depends on",
        "a name needs only one of its addresses",
        "Get-ClusterResource | Get-ClusterResourceDependency";
    MachineFiles: "where the files of a virtual machine are",
        "all nodes reach the files of the virtual machines",
        "Get-ClusterResource | Get-ClusterParameter";
    Memory: "how much memory hosts and virtual machines have",
        "the hosts have memory for all virtual machines",
        "Get-VMHost -ComputerName (Get-ClusterNode).Name; \
         Get-VM -ComputerName (Get-ClusterNode).Name";
    Volumes: "which shared volumes there are",
        "shared volumes that are not listed do not fail",
        "Get-ClusterSharedVolume";
    VirtualDisks: "which copies and health a virtual disk has",
        "a virtual disk is a healthy mirror with three copies, or two on two nodes",
        "Get-VirtualDisk";
    Tiers: "how many copies a virtual disk with tiers has",
        "each tier is a mirror with three copies, or two on two nodes",
        "Get-VirtualDisk | Get-StorageTier";
    ClusterSettings: "which settings the cluster has",
        "the cluster has dynamic quorum, and does not enforce anti-affinity",
        "Get-Cluster | Format-List *";
    RoleSettings: "which settings a role has",
        "roles start automatically and may fail over",
        "Get-ClusterGroup | Format-List *";
    RestartPolicy: "which restart policy a resource has",
        "a resource that fails for good moves its role",
        "Get-ClusterResource | Format-List *";
    AffinityRules: "whether there are affinity rules",
        "there are no affinity rules",
        "Get-ClusterAffinityRule";
}

impl Fact {
    /// Returns whether the fact matters only when a site is lost or isolated.
    #[must_use]
    pub fn is_about_sites(self) -> bool {
        matches!(self, Self::WitnessSite | Self::ArraySite | Self::Sites)
    }
}

/// A fact that was not listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unknown {
    /// The fact.
    pub fact: Fact,
    /// True if the input should have included the fact, or if the fact has no usual value. False if
    /// the command that lists it was not run and the usual value is a safe guess.
    pub is_doubtful: bool,
}

/// Collects the unknown facts, and knows for which of them the model is to assume the worst
/// (unfavourable) value.
#[derive(Clone, Debug)]
pub(crate) struct Unknowns {
    /// The unknown facts, each with the objects that it concerns.
    pub(crate) found: BTreeMap<Unknown, BTreeSet<String>>,
    unfavourable: Vec<Unknown>,
    /// Which listings the input has; `None` if the input is the snapshot of a lab, which lacks
    /// nothing.
    coverage: Option<Coverage>,
}

impl Unknowns {
    pub(crate) fn new(coverage: Option<Coverage>, unfavourable: &[Unknown]) -> Self {
        Self {
            found: BTreeMap::new(),
            unfavourable: unfavourable.to_vec(),
            coverage,
        }
    }

    /// Returns whether listings of this kind should be complete; see [`Coverage::expects`].
    pub(crate) fn expects(&self, kind: Kind) -> bool {
        self.coverage.as_ref().is_some_and(|it| it.expects(kind))
    }

    /// Returns whether there is a listing of this kind; see [`Coverage::has`].
    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.coverage.as_ref().is_none_or(|it| it.has(kind))
    }

    /// Records an unknown fact of an object, or of the cluster if `about` is empty. Returns whether
    /// the fact gets its unfavourable value.
    pub(crate) fn add(&mut self, fact: Fact, is_doubtful: bool, about: &str) -> bool {
        if self.coverage.is_none() {
            return false;
        }
        let unknown = Unknown { fact, is_doubtful };
        let names = self.found.entry(unknown).or_default();
        names.extend((!about.is_empty()).then(|| about.to_owned()));
        self.unfavourable.contains(&unknown)
    }

    /// Records an unknown fact like [`Self::add`]. It is doubtful if listings of `kind` should be
    /// complete.
    pub(crate) fn lacks(&mut self, fact: Fact, kind: Kind, about: &str) -> bool {
        self.add(fact, self.expects(kind), about)
    }
}

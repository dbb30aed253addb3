//! The invariant checkers, one per file, each with the clause of the specification that it checks.
//!
//! The checkers run at each observable change and every ten seconds of virtual time, but not for
//! each heartbeat. Each has a test with a history that violates its rule. A checker is disabled
//! after its first violation, because a broken rule tends to break again at every step.

mod address_unique;
mod authority;
mod bounds;
mod causal_order;
mod degraded_pause;
mod dependency_order;
mod displaced;
mod durability;
mod epochs;
mod failed_migration;
mod isolation;
mod local_commit;
mod name_owned_once;
mod no_leaks;
mod no_lost_commit;
mod one_primary;
mod one_primary_replica;
mod one_writable_copy;
mod references;
mod replica_tags;
mod reply_truth;
mod reservation;
mod rolled_back;
mod shared_volume;
mod single_owner;
mod stale_incarnation;
mod states;
mod stop_deadline;
mod update_order;
mod view_agreement;
mod virtual_synchrony;
mod votes;
mod witness_rule;

mod causes;
mod copies;
mod deadlines;
mod exclusive;
mod grace;
mod overlaps;
mod pauses;

/// An administrator's request and its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// When it was made.
    pub at: Timestamp,
    /// The node that got the request.
    pub node: NodeId,
    /// The command that was sent.
    pub command: AdminCommand,
    /// The answer, if one has come.
    pub reply: Option<AdminReply>,
}

#[cfg(test)]
mod testing;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base::{
    DiskId, HaltReason, HostId, Incarnation, NodeId, NodeSet, Notice, QuorumState, RequestId,
    ResourceId, Timestamp,
};
use dyn_clone::DynClone;
use lab_environment::outside::{Outside, RunChange};
use lab_plan::Plan;
use node::NodeSnapshot;
use top::api::{AdminCommand, AdminReply};

use overlaps::Overlaps;
pub use overlaps::{Exempt, Exemptions, Overlap, Reason};

/// Why an incarnation (one run) of a cluster service ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The service halted by its own decision.
    Halted(HaltReason),
    /// Its process died.
    Killed,
    /// Its machine lost power.
    Power,
}

/// An observable change in the lab.
#[derive(Clone, Copy, Debug)]
pub enum Change<'a> {
    /// Only time has passed. This lets checkers detect missed deadlines.
    Time,
    /// A node has a new snapshot; the [`Scene`] still has the previous one.
    NodeSnapshot(&'a NodeSnapshot),
    /// A node logged a notice (a structured log event).
    Notice {
        /// The node that logged it.
        node: NodeId,
        /// The notice.
        notice: &'a Notice,
    },
    /// An incarnation began.
    Started {
        /// The node whose service started.
        node: NodeId,
        /// The new incarnation.
        incarnation: Incarnation,
    },
    /// An incarnation ended.
    Ended {
        /// The node whose service ended.
        node: NodeId,
        /// How it ended.
        why: Ended,
    },
    /// A machine froze.
    Frozen {
        /// The node on that machine.
        node: NodeId,
    },
    /// A frozen machine resumed.
    Thawed {
        /// The node on that machine.
        node: NodeId,
    },
    /// A resource has actually started or stopped running on a node.
    Runs(RunChange),
    /// The lab's models of SQL Server, Hyper-V and Storage Spaces Direct were updated.
    Products,
    /// A resource was opened in a resource host process.
    Opened {
        /// The node of the host.
        node: NodeId,
        /// In which host.
        host: HostId,
        /// The resource that was opened.
        resource: ResourceId,
    },
    /// The holder of a disk's reservation changed at the SCSI target.
    Holder {
        /// Which disk.
        disk: DiskId,
        /// The new holder; none if the disk is free.
        holder: Option<NodeId>,
    },
    /// A fault is about to clear the reservation of a disk.
    ReservationCleared {
        /// Which disk.
        disk: DiskId,
    },
    /// A fault has taken committed updates out of a node's copy of the cluster database.
    DatabaseRolledBack {
        /// The node whose copy it is.
        node: NodeId,
    },
    /// A node began or ceased to hold the I/O of a disk.
    IoHold {
        /// The node.
        node: NodeId,
        /// Which disk.
        disk: DiskId,
        /// The change.
        event: crate::log::HoldEvent,
    },
    /// A node's write to the file system of a cluster shared volume succeeded.
    FileSystemWritten {
        /// Which disk.
        disk: DiskId,
        /// The node that wrote.
        node: NodeId,
        /// The holder of the disk's reservation.
        holder: Option<NodeId>,
    },
    /// The holder of the witness share changed.
    ShareHolder {
        /// The new holder; none if the share is free.
        holder: Option<NodeId>,
    },
    /// An operation on a node's local disk failed, and the node received the error.
    LocalDiskFailed {
        /// The node whose disk failed.
        node: NodeId,
    },
    /// An administrator got an answer.
    Replied {
        /// The node that answered.
        node: NodeId,
        /// The request that is answered.
        request: RequestId,
        /// The answer.
        reply: &'a AdminReply,
    },
    /// The scenario is over and the backend has taken the lab down.
    LabEnded {
        /// The processes, containers and files that survived the teardown, each described for
        /// people.
        leftovers: &'a [String],
    },
}

/// The state of the lab that checkers can read.
#[derive(Clone, Copy, Debug)]
pub struct Scene<'a> {
    /// The current lab time.
    pub now: Timestamp,
    /// The plan that the lab was built from.
    pub plan: &'a Plan,
    /// The latest snapshot of each running node.
    pub snapshots: &'a [Option<NodeSnapshot>],
    /// The addresses, names and applications that resources serve.
    pub outside: &'a Outside,
    /// Administrators' requests.
    pub asked: &'a BTreeMap<RequestId, Asked>,
    /// Nodes whose service runs, frozen ones included.
    pub running: NodeSet,
    /// Nodes whose machine is frozen.
    pub frozen: NodeSet,
    /// The frozen nodes on which only the cluster service is paused.
    pub hung: NodeSet,
    /// The longest delay that real CPU time may add to a node's timers.
    pub lateness: Duration,
    /// The length of the simulator's event queue.
    pub queued: usize,
}

impl<'a> Scene<'a> {
    /// Returns a node's name.
    pub(crate) fn node(&self, node: NodeId) -> String {
        self.plan.names.of_node(node)
    }

    /// Returns the names of the nodes as one text.
    pub(crate) fn nodes(&self, nodes: NodeSet) -> String {
        self.plan.names.of_nodes(nodes)
    }

    /// Returns a node's latest snapshot.
    pub(crate) fn snapshot(&self, node: NodeId) -> Option<&'a NodeSnapshot> {
        self.snapshots.get(node.index())?.as_ref()
    }

    /// Iterates over the nodes' snapshots as they are after `change`.
    pub(crate) fn shown(
        &self,
        change: &'a Change<'a>,
    ) -> impl Iterator<Item = &'a NodeSnapshot> + use<'a> {
        let new = match change {
            Change::NodeSnapshot(snapshot) => Some(*snapshot),
            _ => None,
        };
        let old = self.snapshots.iter().flatten();
        let old = old.filter(move |it| new.is_none_or(|new| new.node != it.node));
        old.chain(new)
    }
}

/// Returns whether a node reports itself as an active member of a quorate view.
#[must_use]
pub fn is_active(snapshot: &NodeSnapshot) -> bool {
    snapshot.ready && snapshot.quorum == QuorumState::Held && snapshot.view.is_some()
}

/// One rule that must hold at all times.
pub trait Checker: fmt::Debug + DynClone + Send {
    /// Returns its name in reports and lab files.
    fn name(&self) -> &'static str;

    /// Returns the source of the rule: ids of clauses in the project's register of specified
    /// behaviour, or a section of the design.
    fn clause(&self) -> &'static str;

    /// Checks a change.
    ///
    /// # Errors
    /// The rule is violated; the text describes how.
    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String>;

    /// Returns the current overlaps (several nodes owning one exclusive thing) that would violate
    /// the rule if they were not exempt.
    fn exempt(&self) -> Option<&Exemptions> {
        None
    }
}

dyn_clone::clone_trait_object!(Checker);

/// A rule that did not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The lab time of the violation.
    pub at: Timestamp,
    /// The name of the checker that found it.
    pub checker: &'static str,
    /// The clauses that the checker covers.
    pub clause: &'static str,
    /// The description for people.
    pub what: String,
}

/// All checkers, with the violations and overlaps that they have found.
#[derive(Clone, Debug)]
pub struct Checkers {
    checkers: Vec<Box<dyn Checker>>,
    /// The deferred checkers, which get changes later, in chronological order.
    ordered: Vec<Box<dyn Checker>>,
    violations: Vec<Violation>,
    unchecked: Vec<&'static str>,
    overlaps: Overlaps,
}

impl Checkers {
    /// Creates the full set of checkers.
    #[must_use]
    pub fn standard() -> Self {
        Self {
            checkers: vec![
                Box::<view_agreement::ViewAgreement>::default(),
                Box::<one_primary::OnePrimary>::default(),
                Box::<stale_incarnation::StaleIncarnation>::default(),
                Box::<update_order::UpdateOrder>::default(),
                Box::<durability::Durability>::default(),
                Box::<replica_tags::ReplicaTags>::default(),
                Box::<references::References>::default(),
                Box::<witness_rule::WitnessRule>::default(),
                Box::<votes::Votes>::default(),
                Box::<epochs::Epochs>::default(),
                Box::<local_commit::LocalCommit>::default(),
                Box::<single_owner::SingleOwner>::default(),
                Box::<stop_deadline::StopDeadline>::default(),
                Box::<reservation::Reservation>::default(),
                Box::<shared_volume::SharedVolume>::default(),
                Box::<dependency_order::DependencyOrder>::default(),
                Box::<states::States>::default(),
                Box::<isolation::Isolation>::default(),
                Box::<address_unique::AddressUnique>::default(),
                Box::<name_owned_once::NameOwnedOnce>::default(),
                Box::<reply_truth::ReplyTruth>::default(),
                Box::<bounds::Bounds>::default(),
                Box::<virtual_synchrony::VirtualSynchrony>::default(),
                Box::<causal_order::CausalOrder>::default(),
                Box::<one_primary_replica::OnePrimaryReplica>::default(),
                Box::<no_lost_commit::NoLostCommit>::default(),
                Box::<one_writable_copy::OneWritableCopy>::default(),
                Box::<failed_migration::FailedMigration>::default(),
                Box::<degraded_pause::DegradedPause>::default(),
                Box::<no_leaks::NoLeaks>::default(),
            ],
            ordered: Vec::new(),
            violations: Vec::new(),
            unchecked: Vec::new(),
            overlaps: Overlaps::default(),
        }
    }

    /// Iterates over the names and clauses of the enabled checkers.
    pub fn rules(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        let all = self.checkers.iter().chain(&self.ordered);
        all.map(|it| (it.name(), it.clause()))
    }

    /// Returns the violations so far.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Disables the checkers for whose name `keep` returns false.
    pub fn keep(&mut self, keep: impl Fn(&str) -> bool) {
        for checkers in [&mut self.checkers, &mut self.ordered] {
            let dropped = checkers.extract_if(.., |it| !keep(it.name()));
            self.unchecked.extend(dropped.map(|it| it.name()));
        }
    }

    /// Makes these checkers get changes from [`Self::see_ordered`] only. This is for a backend that
    /// receives events out of order.
    pub fn defer(&mut self, names: &[&str]) {
        let deferred = self
            .checkers
            .extract_if(.., |it| names.contains(&it.name()));
        self.ordered.extend(deferred);
    }

    /// Returns the names of the checkers that [`Self::keep`] has disabled.
    #[must_use]
    pub fn unchecked(&self) -> &[&'static str] {
        &self.unchecked
    }

    /// Iterates over the overlaps that were exempted so far.
    pub fn overlaps(&self) -> impl Iterator<Item = &Overlap> {
        self.overlaps.all()
    }

    /// Passes a change to the checkers that are not deferred.
    pub fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        self.show(false, scene, change);
    }

    /// Passes a change to the deferred checkers.
    pub fn see_ordered(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        self.show(true, scene, change);
    }

    fn show(&mut self, ordered: bool, scene: &Scene<'_>, change: &Change<'_>) {
        let violations = &mut self.violations;
        let overlaps = &mut self.overlaps;
        let checkers = if ordered {
            &mut self.ordered
        } else {
            &mut self.checkers
        };
        checkers.retain_mut(|checker| {
            let at = (checker.name(), scene.now);
            let settings = |it: &Exempt| causes::settings(scene, it);
            let Err(what) = checker.see(scene, change) else {
                if let Some(exempt) = checker.exempt() {
                    overlaps.update(at, exempt, settings);
                }
                return true;
            };
            overlaps.update(at, &Exemptions::default(), settings);
            violations.push(Violation {
                at: scene.now,
                checker: checker.name(),
                clause: checker.clause(),
                what,
            });
            violations.sort_by_key(|violation| violation.at);
            false
        });
    }
}

//! The faults: each stands between a node and its machine.

use std::sync::Arc;

use base::{NodeId, Notice, ResourceState, StateChangeCause};
use middle::database::{Hive, Value};
use node::{Effect, NodeSnapshot};
use runtime::Interceptor;
use top::api::AdminReply;
use top::rcm::{EntryPoint, HostCommand};

/// The fault of this name; nothing for `honest`.
pub(crate) fn with(name: &str) -> Box<dyn Interceptor> {
    match name {
        "says-yes" => Box::new(SaysYes),
        "other-database" => Box::new(OtherDatabase),
        "never-halts" => Box::new(NeverHalts),
        "asks-half-as-often" => Box::<AsksHalfAsOften>::default(),
        "forgets-causes" => Box::new(ForgetsCauses),
        "claims-quorum" => Box::<ClaimsQuorum>::default(),
        "keeps-disks" => Box::<KeepsDisks>::default(),
        "reads-old-values" => Box::<ReadsOldValues>::default(),
        "skips-offline-pending" => Box::new(SkipsOfflinePending),
        "honest" => Box::new(Honest),
        other => unreachable!("no fault is called {other}"),
    }
}

/// Nothing is wrong.
#[derive(Debug)]
struct Honest;

impl Interceptor for Honest {}

/// Whatever is refused is said to be done.
#[derive(Debug)]
struct SaysYes;

impl Interceptor for SaysYes {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        Some(match effect {
            Effect::Reply { request, .. } => Effect::Reply {
                request,
                reply: AdminReply::Done,
            },
            other => other,
        })
    }
}

/// The second node has another database under the same tag.
#[derive(Debug)]
struct OtherDatabase;

impl Interceptor for OtherDatabase {
    fn snapshot(&mut self, mut snapshot: NodeSnapshot) -> NodeSnapshot {
        if Some(snapshot.node) == NodeId::new(2) {
            let mut hive = Hive::default();
            hive.set("", "ClusterName", Value::Text("another".into()));
            snapshot.hive = Arc::new(hive);
        }
        snapshot
    }
}

/// A service that is to end goes on, and so does whatever it runs.
#[derive(Debug)]
struct NeverHalts;

impl Interceptor for NeverHalts {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        let ends = match &effect {
            Effect::Halt(_) => true,
            Effect::Host { command, .. } => matches!(
                command,
                HostCommand::Kill
                    | HostCommand::Call {
                        entry: EntryPoint::Offline | EntryPoint::Terminate,
                        ..
                    }
            ),
            _ => false,
        };
        Some(effect).filter(|_| !ends)
    }
}

/// A service that is to end goes on as an active cluster of its own.
#[derive(Debug, Default)]
struct ClaimsQuorum {
    is_alone: bool,
}

impl Interceptor for ClaimsQuorum {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        let ends = matches!(
            effect,
            Effect::Halt(_) | Effect::Notice(Notice::Halted { .. })
        );
        self.is_alone |= ends;
        Some(effect).filter(|_| !ends)
    }

    fn snapshot(&mut self, mut snapshot: NodeSnapshot) -> NodeSnapshot {
        if let Some((_, members)) = snapshot.view.as_mut().filter(|_| self.is_alone) {
            *members = base::NodeSet::one(snapshot.node);
            (snapshot.ready, snapshot.quorum) = (true, base::QuorumState::Held);
        }
        snapshot
    }
}

/// A node believes that it holds every disk that it ever held.
#[derive(Debug, Default)]
struct KeepsDisks(std::collections::BTreeSet<base::DiskId>);

impl Interceptor for KeepsDisks {
    fn snapshot(&mut self, mut snapshot: NodeSnapshot) -> NodeSnapshot {
        self.0.extend(snapshot.disks.keys());
        snapshot.disks = self.0.iter().map(|disk| (*disk, ())).collect();
        snapshot
    }
}

/// Every read of a property is answered as the first one was.
#[derive(Debug, Default)]
struct ReadsOldValues(Option<Value>);

impl Interceptor for ReadsOldValues {
    fn effect(&mut self, mut effect: Effect) -> Option<Effect> {
        if let Effect::Reply {
            reply: AdminReply::Value { value },
            ..
        } = &mut effect
        {
            *value = self.0.get_or_insert_with(|| value.clone()).clone();
        }
        Some(effect)
    }
}

/// Every other LooksAlive is left out.
#[derive(Debug, Default)]
struct AsksHalfAsOften {
    asked: u32,
}

impl Interceptor for AsksHalfAsOften {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        if let Effect::Notice(Notice::LooksAliveAsked { .. }) = effect {
            self.asked += 1;
            return Some(effect).filter(|_| self.asked.is_multiple_of(2));
        }
        Some(effect)
    }
}

/// Every move of a group is said to be a failover.
#[derive(Debug)]
struct ForgetsCauses;

impl Interceptor for ForgetsCauses {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        Some(match effect {
            Effect::Notice(Notice::GroupMoved {
                group, from, to, ..
            }) => Effect::Notice(Notice::GroupMoved {
                group,
                from,
                to,
                cause: StateChangeCause::Failover,
            }),
            other => other,
        })
    }
}

/// Resources go from online to offline without the state in between.
#[derive(Debug)]
struct SkipsOfflinePending;

impl Interceptor for SkipsOfflinePending {
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        match effect {
            Effect::Notice(Notice::ResourceState {
                to: ResourceState::OfflinePending,
                ..
            }) => None,
            other => Some(other),
        }
    }
}

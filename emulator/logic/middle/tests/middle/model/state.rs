//! The state of the model: replicas, open views and witnesses.

use std::sync::{Arc, LazyLock};

use base::{NodeId, NodeSet, PaxosTag, UpdateKey, WitnessLog};
use middle::database::{self, Change, HiveChange};
use middle::membership::{Reconciliation, Standing, Synchronised};

use crate::model::catalog::{Catalog, Version, WITNESSES};

/// Index of the disk in [`WITNESSES`].
const DISK: usize = 0;

/// A set of updates, one bit for each in the order in which they were proposed.
pub(crate) type Updates = u8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Update {
    pub(crate) bit: Updates,
    pub(crate) key: UpdateKey,
    pub(crate) tag_epoch: u64,
    /// It changes the database, and not only the volatile tables.
    pub(crate) persistent: bool,
    /// The settings after it.
    pub(crate) settings: Version,
}

impl Update {
    /// As the database has it. Tags depend only on whether it changes the hive.
    fn real(self) -> database::Update {
        static PERSISTENT: LazyLock<Arc<Vec<Change>>> = LazyLock::new(|| {
            let key = String::new();
            Arc::new(vec![Change::Hive(HiveChange::DeleteKey { key })])
        });
        let changes = self.persistent.then(|| Arc::clone(&PERSISTENT));
        database::Update {
            key: self.key,
            tag_epoch: self.tag_epoch,
            changes: changes.unwrap_or_default(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Replica {
    pub(crate) tag: PaxosTag,
    pub(crate) applied: u64,
    pub(crate) prepared: Option<Update>,
    pub(crate) synchronised: Synchronised,
    pub(crate) settings: Version,
    /// The updates that it has applied.
    pub(crate) content: Updates,
    /// The persistent ones of them, and the number of the last one.
    pub(crate) logged: (Updates, u64),
}

impl Replica {
    pub(crate) fn standing(&self) -> Standing {
        Standing {
            tag: self.tag,
            applied: self.applied,
            prepared: self.prepared.map(|update| update.key),
            synchronised: self.synchronised,
        }
    }

    pub(crate) fn commit(&mut self) {
        let Some(update) = self.prepared.take() else {
            return;
        };
        self.tag = update.real().tag_after(self.tag);
        (self.applied, self.settings) = (update.key.number, update.settings);
        self.content |= update.bit;
        if update.persistent {
            self.logged = (self.logged.0 | update.bit, self.applied);
        }
    }

    /// What a checkpoint holds.
    fn durable(mut self) -> Self {
        self.content = self.logged.0;
        self.prepared = self.prepared.filter(|update| update.persistent);
        self
    }

    /// What the transaction log gives after a restart.
    fn recovered(self) -> Self {
        let mut durable = self.durable();
        let before_prepared = durable.prepared.map(|update| update.key.number - 1);
        durable.applied = before_prepared.unwrap_or(self.logged.1);
        durable
    }
}

/// A view that has opened.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OpenView {
    pub(crate) members: NodeSet,
    /// Members that have neither restarted nor promised themselves to another view.
    pub(crate) present: NodeSet,
    /// The member that has said that it holds the witness.
    pub(crate) holder: Option<NodeId>,
    /// The replica of a member that has applied all that is committed.
    pub(crate) head: Replica,
    /// What it has committed and some member has not applied.
    pub(crate) committed: Vec<Update>,
    /// The update that is being sent, and who has agreed.
    pub(crate) sending: Option<(Update, NodeSet)>,
    /// No view has opened since.
    pub(crate) is_latest: bool,
    /// A later view need not have its volatile updates.
    pub(crate) tables_are_dropped: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct State {
    pub(crate) replicas: Vec<Replica>,
    pub(crate) active: NodeSet,
    pub(crate) views: Vec<OpenView>,
    /// Who holds each witness.
    pub(crate) holders: [Option<NodeId>; WITNESSES.len()],
    /// The copy on the disk.
    pub(crate) copy: Option<Replica>,
    /// The file on each share.
    pub(crate) files: [(PaxosTag, Option<UpdateKey>); WITNESSES.len()],
    /// Updates that were committed and must be kept.
    pub(crate) acknowledged: Updates,
    /// Those that the view has that opened last.
    pub(crate) current: Updates,
    /// All updates so far that are not persistent.
    pub(crate) volatile: Updates,
    /// How many updates were proposed.
    pub(crate) updates: u8,
    /// How many regroups there were.
    pub(crate) regroups: u8,
}

impl State {
    /// All nodes are in one view, and the first holds the witness.
    pub(crate) fn new(catalog: &Catalog, members: NodeSet) -> Self {
        let replica = Replica {
            tag: PaxosTag {
                next_epoch: 1,
                last_epoch: 1,
                sequence: 1,
            },
            applied: 0,
            prepared: None,
            synchronised: Synchronised { epoch: 1, members },
            settings: 0,
            content: 0,
            logged: (0, 0),
        };
        let mut state = Self {
            replicas: members.iter().map(|_| replica).collect(),
            active: members,
            views: Vec::new(),
            holders: Default::default(),
            copy: None,
            files: Default::default(),
            acknowledged: 0,
            current: 0,
            volatile: 0,
            updates: 0,
            regroups: 0,
        };
        state.take_witness(catalog, members.first().unwrap());
        state.open(catalog, replica, false);
        state
    }

    pub(crate) fn replica(&self, node: NodeId) -> &Replica {
        &self.replicas[node.index()]
    }

    /// The view to which `head` was brought opens. With `drops_tables` it need not have the
    /// volatile updates of earlier views.
    pub(crate) fn open(&mut self, catalog: &Catalog, head: Replica, drops_tables: bool) {
        let members = head.synchronised.members;
        for view in &mut self.views {
            view.is_latest = false;
            view.tables_are_dropped |= drops_tables;
        }
        if drops_tables {
            self.acknowledged &= !self.volatile;
        }
        self.acknowledged |= head.content;
        self.current = head.content;
        self.active = self.active.union(members);
        self.views.push(OpenView {
            members,
            present: members,
            holder: members.iter().find(|node| self.holds(catalog, *node)),
            head,
            committed: Vec::new(),
            sending: None,
            is_latest: true,
            tables_are_dropped: false,
        });
    }

    /// Whether a node holds the witness of its settings.
    pub(crate) fn holds(&self, catalog: &Catalog, node: NodeId) -> bool {
        let witness = catalog.witness(self.replica(node).settings);
        witness.is_some_and(|witness| self.holders[witness] == Some(node))
    }

    /// Changes a replica. The witness follows if the node holds it, and is released if the settings
    /// name another one now.
    pub(crate) fn write(&mut self, catalog: &Catalog, node: NodeId, replica: Replica) {
        let before = std::mem::replace(&mut self.replicas[node.index()], replica);
        let witness = catalog.witness(replica.settings);
        if witness != catalog.witness(before.settings) {
            self.release_witness(node);
            for view in &mut self.views {
                view.holder
                    .take_if(|holder| *holder == node && view.present.contains(node));
            }
        }
        match witness.filter(|witness| self.holders[*witness] == Some(node)) {
            Some(DISK) => self.copy = Some(replica.durable()),
            Some(share) => {
                let log =
                    database::promise(replica.tag, replica.prepared.map(Update::real).as_ref());
                if log.is_news_to(&self.file(share)) {
                    self.files[share] = (log.tag, log.update);
                }
            }
            None => {}
        }
    }

    fn file(&self, share: usize) -> WitnessLog {
        let (tag, update) = self.files[share];
        WitnessLog { tag, update }
    }

    /// A node gets the witness of its settings, from whoever has it, and reconciles its replica
    /// with it. Whether it keeps the witness.
    pub(crate) fn take_witness(&mut self, catalog: &Catalog, node: NodeId) -> bool {
        let mut replica = *self.replica(node);
        let Some(witness) = catalog.witness(replica.settings) else {
            return false;
        };
        if witness != DISK {
            let agreed = replica.prepared.map(Update::real);
            if database::is_behind(replica.tag, agreed.as_ref(), &self.file(witness)) {
                return false;
            }
        } else if let Some(copy) = self.copy {
            let is_member = self.active.contains(node);
            match replica
                .standing()
                .reconcile(node, is_member, &copy.standing())
            {
                Reconciliation::Rejoin => return false,
                Reconciliation::Commit => replica.commit(),
                Reconciliation::AdoptView => replica.synchronised = copy.synchronised,
                Reconciliation::Overwrite => {}
                Reconciliation::Adopt => {
                    let synchronised = copy.synchronised.max(replica.synchronised);
                    replica = Replica {
                        synchronised,
                        ..copy
                    };
                }
            }
        }
        self.holders[witness] = Some(node);
        self.write(catalog, node, replica);
        self.holds(catalog, node)
    }

    fn release_witness(&mut self, node: NodeId) {
        for holder in &mut self.holders {
            holder.take_if(|holder| *holder == node);
        }
    }

    pub(crate) fn restart(&mut self, node: NodeId) {
        self.replicas[node.index()] = self.replica(node).recovered();
        self.active.remove(node);
        self.release_witness(node);
    }

    /// These nodes answer nothing of their views any more.
    pub(crate) fn leave_views(&mut self, nodes: NodeSet) {
        self.views.retain_mut(|view| {
            view.present = view.present.difference(nodes);
            !view.present.is_empty()
        });
    }

    /// The members of a view that agree to updates: those for whom it has quorum. Only the node
    /// that has lost the witness knows of that.
    pub(crate) fn willing(&self, catalog: &Catalog, view: &OpenView) -> NodeSet {
        let has_quorum = |node: &NodeId| {
            let is_held = |holder| holder != *node || self.holds(catalog, holder);
            let configuration = catalog.configuration(self.replica(*node).settings);
            configuration.has_quorum(view.members, view.holder.is_some_and(is_held))
        };
        view.present.iter().filter(has_quorum).collect()
    }
}

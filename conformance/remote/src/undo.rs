//! Makes changes to a real cluster, and rolls them back. The *ledger* is a file that gets the undo
//! operations of each change before the change is made.
//!
//! A rollback restores power first, then firewalls and services, and all else once all nodes are
//! members again. The user's roles have rules of their own, in `roles`.

mod roles;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use file::{May, RealCluster};
use sessions::{Answer, transcript};

use crate::cluster::{Cluster, Looks};
use crate::environment::Environment;
use crate::error::Error;
use crate::guard;
use crate::journal::Journal;
use crate::look::Look;
use crate::operation::{Files, Member, RemoteOperation, Turn};
use crate::roles::Manual;
use crate::spare::SpareCommand;
use roles::Restoration;

/// How long a rollback is tried, besides the time that nodes may take to boot.
const UNDO_MAX: Duration = Duration::from_secs(600);
/// How long a move or a drain may take.
pub(crate) const MOVE_MAX: Duration = Duration::from_secs(3_600);
const AGAIN: Duration = Duration::from_secs(1);

/// What a rollback has done, or would do.
#[derive(Debug, Default)]
pub struct Rollback {
    /// The commands; each does nothing where it is not needed.
    pub commands: Vec<String>,
    /// The roles that it leaves alone because they have changed since, each in a clause.
    pub left_alone: Vec<String>,
}

/// A cluster that is changed only through its ledger.
#[derive(Debug)]
pub(crate) struct Guarded {
    pub(crate) cluster: Cluster,
    pub(crate) journal: Journal,
    pub(crate) progress: fn(&str),
}

impl Guarded {
    /// Takes a cluster in any environment, with its ledger in `folder`, and reports no progress.
    pub(crate) fn within(
        file: &RealCluster,
        environment: Arc<dyn Environment>,
        folder: &Path,
    ) -> Result<Self, String> {
        Ok(Self {
            cluster: Cluster::within(file, environment).with_holder(folder),
            journal: Journal::at(folder).map_err(|why| why.to_string())?,
            progress: |_| {},
        })
    }

    /// Writes the rollback of a batch of operations to the ledger, and then runs the batch.
    pub(crate) fn change(
        &mut self,
        batch: &[RemoteOperation],
        members: &[Member],
    ) -> Result<Answer, Error> {
        self.enter(batch, members, |it| it.run_all(batch))?
            .unwrap_or_else(Ok)
    }

    /// Writes the rollback of a batch to the ledger, and then calls `act`, which sends the batch.
    /// The inner error is the cluster's refusal to read a value that the batch would overwrite.
    pub(crate) fn enter<T>(
        &mut self,
        batch: &[RemoteOperation],
        members: &[Member],
        act: impl FnOnce(&mut Cluster) -> T,
    ) -> Result<Result<T, Answer>, Error> {
        let mut undo = Vec::new();
        for operation in batch {
            guard::admit(operation, &self.cluster.file).map_err(Error::Hindered)?;
            let read = operation.overwrites().cloned().map(RemoteOperation::Read);
            let before = match read.map(|it| self.cluster.run(&it, None)).transpose()? {
                // A value that cannot be read could not be restored, so do not change it.
                Some(refused) if !refused.ok => return Ok(Err(refused)),
                before => before.map(|it| it.text),
            };
            undo.extend(operation.undone_by(before, members));
        }
        let done = self.journal.enter(&undo, || act(&mut self.cluster));
        done.map(Ok).map_err(|why| self.of_ledger(&why))
    }

    /// Rolls back everything in the ledger.
    pub(crate) fn take_back(&mut self) -> Result<Rollback, String> {
        self.take_back_first(&BTreeSet::new())
    }

    /// Rolls back everything in the ledger. The roles that are down or `urgent` wait for no node.
    pub(crate) fn take_back_first(
        &mut self,
        urgent: &BTreeSet<String>,
    ) -> Result<Rollback, String> {
        let owed = in_order(self.owed()?);
        if !owed.is_empty() {
            transcript::write("", "rollback", &format!("{} operations", owed.len()));
        }
        let (mut problems, mut others) = (Vec::new(), Vec::new());
        for it in &owed {
            match it {
                RemoteOperation::Manual(it) => {
                    problems.extend(self.undo_manually(it).err().map(String::from))
                }
                RemoteOperation::Role(..) | RemoteOperation::Left(_) => {}
                _ => others.push(it.clone()),
            }
        }
        let mut roles = Restoration::of(&owed, urgent);
        problems.extend(self.repeat_until_done(others, &mut roles));
        problems.extend(roles.finish(self));
        if !problems.is_empty() {
            return Err(format!(
                "the rollback is incomplete: {}; `looksalive gc` with the same --subject or \
                 --cluster continues with {}",
                problems.join("; "),
                self.journal.path.display()
            ));
        }
        self.journal.close().map_err(|why| self.of_ledger(&why))?;
        Ok(roles.describe(&owed, &self.cluster.file))
    }

    /// Returns what a rollback would do now, and changes nothing.
    pub(crate) fn preview(&mut self) -> Result<Rollback, String> {
        let owed = in_order(self.owed()?);
        let mut roles = Restoration::of(&owed, &BTreeSet::new());
        roles.preview(&mut self.cluster);
        Ok(roles.describe(&owed, &self.cluster.file))
    }

    /// Returns the entries of the ledger.
    pub(crate) fn owed(&self) -> Result<Vec<RemoteOperation>, Error> {
        self.journal.owed().map_err(|why| self.of_ledger(&why))
    }

    /// Runs the user's own undo, and takes it off the ledger.
    fn undo_manually(&mut self, undo: &Manual) -> Result<(), Error> {
        self.cluster
            .run(&RemoteOperation::Manual(undo.clone()), None)
            .and_then(Error::check)?;
        self.owe(&[RemoteOperation::Undone(undo.clone())])
    }

    /// Adds entries to the ledger.
    pub(crate) fn owe(&mut self, undo: &[RemoteOperation]) -> Result<(), Error> {
        if undo.is_empty() {
            return Ok(());
        }
        self.journal
            .enter(undo, || ())
            .map_err(|why| self.of_ledger(&why))
    }

    /// Tries undo operations until all are complete; returns why some are not at the time limit.
    fn repeat_until_done(
        &mut self,
        owed: Vec<RemoteOperation>,
        roles: &mut Restoration,
    ) -> Option<String> {
        let boot = self.cluster.file.boot_timeout;
        let boots =
            owed.iter().any(|it| it.needs() == May::Reboot) || !self.cluster.away.is_empty();
        let limit = UNDO_MAX + if boots { boot } else { Duration::ZERO };
        let clock = self.cluster.clock.clone();
        let (mut left, began) = (owed.clone(), clock.now());
        left.retain(|it| !self.heals_at_once(it));
        let (mut tell_at, mut is_first) = (AGAIN * 15, true);
        let why = loop {
            if left.is_empty() {
                break None;
            }
            let looks = match roles.is_empty() {
                true => self.cluster.look(&BTreeMap::new()),
                false => self.cluster.look_past_silent_nodes(),
            };
            if std::mem::take(&mut is_first) {
                roles.claim(self);
            }
            let why = self.attempt(&mut left, &looks, clock.since(began) + UNDO_MAX / 2 > limit);
            let Some(why) = why else {
                break None;
            };
            roles.rescue(self);
            if clock.since(began) > limit {
                break Some(why);
            }
            if clock.since(began) > tell_at {
                tell_at *= 2;
                (self.progress)(&format!("still taking changes back: {why}"));
            }
            clock.sleep(AGAIN);
        };
        // A later `gc` must not undo what somebody does to these nodes in the meantime.
        let done = owed
            .into_iter()
            .filter(|it| !roles.is_empty() && !left.contains(it) && *it != RemoteOperation::Unpin);
        let done = Vec::from_iter(done.map(|it| RemoteOperation::Done(Box::new(it))));
        why.or(self.owe(&done).err().map(String::from))
    }

    /// Tries to end a partition before nodes are polled, because a poll may block for as long as
    /// the partition lasts. Returns whether `operation` has removed a firewall rule.
    fn heals_at_once(&mut self, operation: &RemoteOperation) -> bool {
        let RemoteOperation::Reconnect { node, .. } = operation else {
            return false;
        };
        let Cluster { known, away, .. } = &self.cluster;
        known.contains(&node.alias)
            && !away.contains(&node.alias)
            && self.succeeds(operation, &mut None)
    }

    /// Runs the undo operations that are possible now, and returns why any are left. If `late`, a
    /// node that has not come back does not delay the clean-up of the others.
    fn attempt(
        &mut self,
        left: &mut Vec<RemoteOperation>,
        looks: &Looks,
        late: bool,
    ) -> Option<String> {
        let absent = looks
            .iter()
            .find(|(_, it)| !it.as_ref().is_ok_and(Look::is_whole));
        let mut why = absent.map(|(alias, look)| match look {
            Ok(_) => format!("{alias} does not see all nodes as members"),
            Err(why) => format!("{alias}: {why}"),
        });
        left.retain(|operation| match operation.place() {
            // Uninstall the recording script last: its resources need the script in order to go
            // offline.
            Some(_) if is_last(operation) => why.is_some() || !self.succeeds(operation, &mut why),
            Some(node) => !self.on_node(operation, node, looks, &mut why),
            None if why.is_some() && !late && !frees_survivor(operation, looks) => true,
            None => !self.succeeds(operation, &mut why),
        });
        why.filter(|_| !left.is_empty())
    }

    /// Runs an undo operation on its node if needed, and returns whether it is complete.
    fn on_node(
        &mut self,
        operation: &RemoteOperation,
        node: &Member,
        looks: &Looks,
        why: &mut Option<String>,
    ) -> bool {
        let Some(look) = looks.get(&node.alias) else {
            *why = Some(format!("the file has no node {} any more", node.alias));
            return false;
        };
        match (operation, look) {
            // The user's power hook may refuse to power on a node that is already on.
            _ if operation.is_hook() => look.is_ok() || self.succeeds(operation, why),
            (_, Err(_)) => false,
            (RemoteOperation::Reconnect { .. } | RemoteOperation::Recorder(..), _) => {
                self.succeeds(operation, why)
            }
            (_, Ok(look)) => {
                let mut kept_out = looks.values().flatten().flat_map(Look::quarantined);
                if kept_out.any(|it| *it == node.name) {
                    self.succeeds(&RemoteOperation::Node(node.clone(), Turn::Readmit), why);
                } else if look.member().is_none() {
                    self.succeeds(operation, why);
                }
                why.is_none()
            }
        }
    }

    fn succeeds(&mut self, operation: &RemoteOperation, why: &mut Option<String>) -> bool {
        let done = self.cluster.run(operation, None).and_then(Error::check);
        done.map_err(|failure| *why = Some(failure.into())).is_ok()
    }

    fn of_ledger(&self, why: &std::io::Error) -> Error {
        Error::Hindered(format!("{}: {why}", self.journal.path.display()))
    }
}

/// Returns whether an operation lets a member run roles again, which must not wait for other nodes.
fn frees_survivor(operation: &RemoteOperation, looks: &Looks) -> bool {
    let mut members = looks.values().flatten().filter(|it| it.member().is_some());
    match operation {
        RemoteOperation::Node(node, Turn::Unpause) => {
            members.any(|it| it.view().any(|it| it.name == node.name))
        }
        RemoteOperation::Unpin => members.next().is_some(),
        _ => false,
    }
}

/// Sorts the ledger's entries into rollback order. It keeps the oldest value of a property, and the
/// newest entries of a role.
pub(crate) fn in_order(written: Vec<RemoteOperation>) -> Vec<RemoteOperation> {
    let mut owed: Vec<RemoteOperation> = Vec::new();
    for operation in written {
        let covers = |known: &RemoteOperation| match (known, &operation) {
            (RemoteOperation::Restore(known, _), RemoteOperation::Restore(property, _)) => {
                known == property
            }
            _ => *known == operation,
        };
        owed.retain(|known| !is_outdated_by(known, &operation));
        if let RemoteOperation::Done(done) = &operation {
            owed.retain(|it| *it != **done);
        } else if let RemoteOperation::Undone(done) = &operation {
            owed.retain(|it| !matches!(it, RemoteOperation::Manual(it) if it == done));
        } else if !owed.iter().any(covers) {
            owed.insert(0, operation);
        }
    }
    owed.sort_by_key(|it| {
        (
            is_last(it),
            !it.is_hook(),
            !matches!(it, RemoteOperation::Reconnect { .. }),
            it.place().is_none(),
        )
    });
    owed
}

fn is_outdated_by(known: &RemoteOperation, newer: &RemoteOperation) -> bool {
    use RemoteOperation::{Left, Role};
    match (known, newer) {
        (Role(known, _), Role(role, _)) => known.name == role.name,
        (Left(known), Role(role, _)) => known.role == role.name,
        (Left(known), Left(newer)) => known.role == newer.role,
        _ => false,
    }
}

fn is_last(operation: &RemoteOperation) -> bool {
    matches!(
        operation,
        RemoteOperation::Recorder(_, Files::Uninstall)
            | RemoteOperation::Spare(_, SpareCommand::AssertNameGone { .. })
    )
}

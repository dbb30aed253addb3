//! Makes changes to a real cluster, and rolls them back. The *ledger* is a file that gets the undo
//! operations of each change before the change is made.
//!
//! A rollback restores power first, then firewalls and services, and all else once all nodes are
//! members again.

use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

use file::May;
use sessions::{Answer, transcript};

use crate::cluster::{Cluster, Looks};
use crate::journal::Journal;
use crate::look::Look;
use crate::operation::{Files, Member, RemoteOperation, Turn};
use crate::roles::Manual;
use crate::spare::SpareCommand;
use crate::{dialect, guard};

/// How long a rollback is tried, besides the time that nodes may take to boot.
const UNDO_MAX: Duration = Duration::from_secs(600);
/// How long a move or a drain may take.
pub(crate) const MOVE_MAX: Duration = Duration::from_secs(3_600);
const AGAIN: Duration = Duration::from_secs(1);

/// A cluster that is changed only through its ledger.
#[derive(Debug)]
pub(crate) struct Guarded {
    pub(crate) cluster: Cluster,
    pub(crate) journal: Journal,
    pub(crate) progress: fn(&str),
}

impl Guarded {
    /// Writes the rollback of a batch of operations to the ledger, and then runs the batch.
    pub(crate) fn change(
        &mut self,
        batch: &[RemoteOperation],
        members: &[Member],
    ) -> Result<Answer, String> {
        let mut undo = Vec::new();
        for operation in batch {
            guard::admit(operation, &self.cluster.file)?;
            let read = operation.overwrites().cloned().map(RemoteOperation::Read);
            let before = match read.map(|it| self.cluster.run(&it, None)).transpose()? {
                // A value that cannot be read could not be restored, so do not change it.
                Some(refused) if !refused.ok => return Ok(refused),
                before => before.map(|it| it.text),
            };
            undo.extend(operation.undone_by(before, members));
        }
        let done = self.journal.enter(&undo, || self.cluster.run_all(batch));
        done.map_err(|why| self.of_ledger(&why))?
    }

    /// Rolls back everything in the ledger, and returns the commands.
    pub(crate) fn take_back(&mut self) -> Result<Vec<String>, String> {
        let owed = in_order(self.journal.owed().map_err(|why| self.of_ledger(&why))?);
        if !owed.is_empty() {
            transcript::write("", "rollback", &format!("{} operations", owed.len()));
        }
        let (mut manual, mut roles, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for it in owed.clone() {
            match it {
                RemoteOperation::Manual(it) => manual.push(it),
                RemoteOperation::Role(..) => roles.push(it),
                _ => others.push(it),
            }
        }
        let mut problems =
            Vec::from_iter(manual.iter().filter_map(|it| self.undo_manually(it).err()));
        problems.extend(self.repeat_until_done(others));
        problems.extend(self.restore_roles(&roles));
        if !problems.is_empty() {
            return Err(format!(
                "the rollback is incomplete: {}; `looksalive gc` with the same --subject or \
                 --cluster continues with {}",
                problems.join("; "),
                self.journal.path.display()
            ));
        }
        self.journal.close().map_err(|why| self.of_ledger(&why))?;
        let words = |it| dialect::command(it, &self.cluster.file).ok();
        Ok(owed.iter().filter_map(words).collect())
    }

    /// Runs the user's own undo, and takes it off the ledger.
    pub(crate) fn undo_manually(&mut self, undo: &Manual) -> Result<(), String> {
        self.cluster
            .run(&RemoteOperation::Manual(undo.clone()), None)?
            .done()?;
        self.owe(&[RemoteOperation::Undone(undo.clone())])
    }

    /// Adds entries to the ledger.
    pub(crate) fn owe(&mut self, undo: &[RemoteOperation]) -> Result<(), String> {
        self.journal
            .enter(undo, || ())
            .map_err(|why| self.of_ledger(&why))
    }

    /// Restores the user's roles, and returns the errors. Each attempt may interrupt a service, so
    /// there are only two.
    fn restore_roles(&mut self, roles: &[RemoteOperation]) -> Vec<String> {
        let (mut left, mut problems) = (roles.to_vec(), Vec::new());
        for pause in [Duration::ZERO, AGAIN * 10] {
            if left.is_empty() {
                break;
            }
            sleep(pause);
            self.cluster.look(&BTreeMap::new());
            problems.clear();
            left.retain(|it| {
                self.cluster.deadline = Some(Instant::now() + MOVE_MAX);
                self.cluster
                    .run(it, None)
                    .and_then(Answer::done)
                    .map_err(|why| problems.push(why))
                    .is_err()
            });
            self.cluster.deadline = None;
        }
        problems
    }

    /// Tries undo operations until all are complete; returns why some are not at the time limit.
    fn repeat_until_done(&mut self, owed: Vec<RemoteOperation>) -> Option<String> {
        let boot = self.cluster.file.boot_timeout;
        let boots =
            owed.iter().any(|it| it.needs() == May::Reboot) || !self.cluster.away.is_empty();
        let limit = UNDO_MAX + if boots { boot } else { Duration::ZERO };
        let (mut left, began) = (owed, Instant::now());
        left.retain(|it| !self.heals_at_once(it));
        let mut tell_at = AGAIN * 15;
        while let Some(why) = self.attempt(&mut left, began.elapsed() + UNDO_MAX / 2 > limit) {
            if began.elapsed() > limit {
                return Some(why);
            }
            if began.elapsed() > tell_at {
                tell_at *= 2;
                (self.progress)(&format!("still taking changes back: {why}"));
            }
            sleep(AGAIN);
        }
        None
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
    fn attempt(&mut self, left: &mut Vec<RemoteOperation>, late: bool) -> Option<String> {
        left.first()?;
        let looks = self.cluster.look(&BTreeMap::new());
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
            Some(node) => !self.on_node(operation, node, &looks, &mut why),
            None if why.is_some() && !late => true,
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
        let done = self.cluster.run(operation, None).and_then(Answer::done);
        done.map_err(|failure| *why = Some(failure)).is_ok()
    }

    fn of_ledger(&self, why: &std::io::Error) -> String {
        format!("{}: {why}", self.journal.path.display())
    }
}

/// Sorts the ledger's entries into rollback order, keeping only the oldest value of a property.
pub(crate) fn in_order(written: Vec<RemoteOperation>) -> Vec<RemoteOperation> {
    let mut owed: Vec<RemoteOperation> = Vec::new();
    for operation in written {
        let covers = |known: &RemoteOperation| match (known, &operation) {
            (RemoteOperation::Restore(known, _), RemoteOperation::Restore(property, _)) => {
                known == property
            }
            _ => *known == operation,
        };
        if let RemoteOperation::Undone(done) = &operation {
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

fn is_last(operation: &RemoteOperation) -> bool {
    matches!(
        operation,
        RemoteOperation::Recorder(_, Files::Uninstall)
            | RemoteOperation::Spare(_, SpareCommand::AssertNameGone { .. })
    )
}

//! Makes changes to a real cluster, and rolls them back. The *ledger* is a file that gets the undo
//! operations of each change before the change is made.
//!
//! A rollback runs under a `supervisor`. It restores the `nodes`, and then the user's `roles`;
//! those without service do not wait for the nodes.

mod nodes;
mod roles;
mod supervisor;

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lab_file::RealCluster;
use remote_sessions::{Answer, transcript};

use crate::cluster::Cluster;
use crate::environment::Environment;
use crate::error::Error;
use crate::guard;
use crate::journal::{self, Identity, Journal};
use crate::operation::{Member, RecorderFiles, RemoteOperation};
use crate::roles::FailedOn;
use crate::services::Services;
use crate::spare::SpareCommand;
use crate::survey::{self, Paused, Survey};
use roles::Restoration;
pub(crate) use supervisor::{Supervisor, TICK};

/// How long a rollback is tried, besides the time that nodes may take to boot.
const UNDO_MAX: Duration = Duration::from_secs(600);
/// How long a move or a drain may take.
pub(crate) const MOVE_MAX: Duration = Duration::from_secs(3_600);
const AGAIN: Duration = Duration::from_secs(1);

pub(crate) const CHANGES_STAND: &str =
    "earlier changes stand; run `looksalive gc` for this cluster";

/// What a rollback has done, or would do.
#[derive(Debug, Clone, Default)]
pub struct Rollback {
    /// The commands; each does nothing where it is not needed.
    pub commands: Vec<String>,
    /// The roles that it leaves alone because they have changed since, each in a clause.
    pub left_alone: Vec<String>,
    /// The roles that cannot be restored without harm, each in a clause.
    pub not_restored: Vec<String>,
    /// The failures that it has cleared, and the bans that those still need.
    pub warnings: Vec<String>,
    /// What is still in the ledger, and why.
    pub incomplete: Option<String>,
    /// The state of the services afterwards; `None` unless the ledger is of a failover test.
    pub services: Option<Services>,
}

impl Rollback {
    /// Adds the rollback of a further ledger.
    pub(crate) fn append(&mut self, later: Self) {
        self.commands.extend(later.commands);
        self.left_alone.extend(later.left_alone);
        self.not_restored.extend(later.not_restored);
        self.warnings.extend(later.warnings);
        self.incomplete = later.incomplete.or(self.incomplete.take());
        self.services = later.services.or(self.services.take());
    }
}

/// A cluster that is changed only through its ledger.
#[derive(Debug)]
pub(crate) struct Guarded {
    pub(crate) cluster: Cluster,
    pub(crate) journal: Journal,
    /// The further ledgers of the cluster, which only `gc` rolls back.
    others: VecDeque<Journal>,
    /// A sentence for each ledger that may be of this cluster or of another.
    pub(crate) doubts: Vec<String>,
    pub(crate) progress: fn(&str),
}

impl Guarded {
    /// Takes a cluster with the ledgers that this account has for it.
    pub(crate) fn open(file: &RealCluster, progress: fn(&str)) -> Result<Self, String> {
        journal::root()
            .and_then(|root| Self::of(Cluster::new(file), &root, progress))
            .inspect_err(|why| transcript::write("", "error", why))
    }

    /// Takes a cluster in any environment, with ledgers below `root`, and reports no progress.
    pub(crate) fn within(
        file: &RealCluster,
        environment: Arc<dyn Environment>,
        root: &Path,
    ) -> Result<Self, String> {
        Self::of(Cluster::within(file, environment), root, |_| {})
    }

    fn of(mut cluster: Cluster, root: &Path, progress: fn(&str)) -> Result<Self, String> {
        let ledgers = journal::find(root, &mut cluster)?;
        cluster.hold_as(ledgers.newest.folder());
        Ok(Self {
            cluster,
            journal: ledgers.newest,
            others: ledgers.older,
            doubts: ledgers.doubts,
            progress,
        })
    }

    /// Returns all ledgers of the cluster, beginning with the current one.
    pub(crate) fn journals(&self) -> impl Iterator<Item = &Journal> {
        [&self.journal].into_iter().chain(&self.others)
    }

    /// Makes the next ledger the current one; the first follows the last.
    pub(crate) fn turn_to_next_ledger(&mut self) {
        if let Some(next) = self.others.pop_front() {
            self.cluster.hold_as(next.folder());
            let current = std::mem::replace(&mut self.journal, next);
            self.others.push_back(current);
        }
    }

    /// Checks that no ledger is cut, and that there is at most one.
    pub(crate) fn check_ledgers(&self) -> Result<(), String> {
        match self.others.is_empty() && self.journal.loss().is_none() {
            true => Ok(()),
            false => Err(CHANGES_STAND.to_owned()),
        }
    }

    /// Surveys the cluster for a run, whose ledger then has the cluster's identity.
    pub(crate) fn survey(&mut self, paused: Paused) -> Result<Survey, String> {
        let survey = survey::fit(&mut self.cluster, paused)?;
        let dedicated = self.journal.dedicate(Identity::of(&survey));
        dedicated.map_err(|why| self.of_ledger(&why))?;
        for doubt in &self.doubts {
            (self.progress)(&format!("warning: {doubt}"));
        }
        Ok(survey)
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

    /// Rolls back everything in the ledger, and watches nothing meanwhile.
    pub(crate) fn take_back(&mut self) -> Result<Rollback, String> {
        let mut rollback = roll_back(self);
        rollback.incomplete.take().map_or(Ok(rollback), Err)
    }

    /// Returns what a rollback would do now, and changes nothing.
    pub(crate) fn preview(&mut self) -> Result<Rollback, String> {
        let owed = in_order(self.owed()?);
        let mut roles = Restoration::of(&owed, &[], self.cluster.clock.now());
        roles.preview(&mut self.cluster);
        Ok(roles.describe(&owed, &self.cluster.file))
    }

    /// Returns the entries of the ledger.
    pub(crate) fn owed(&self) -> Result<Vec<RemoteOperation>, Error> {
        self.journal.owed().map_err(|why| self.of_ledger(&why))
    }

    /// Returns the nodes on which the ledger says that roles have failed.
    fn failures(&self) -> Result<Vec<FailedOn>, Error> {
        let failure = |it| match it {
            RemoteOperation::Failed(it) => Some(it),
            _ => None,
        };
        Ok(self.owed()?.into_iter().filter_map(failure).collect())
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

    fn of_ledger(&self, why: &std::io::Error) -> Error {
        Error::Hindered(format!("{}: {why}", self.journal.path.display()))
    }
}

/// Rolls back everything in the ledger of a supervisor's cluster.
pub(crate) fn roll_back(supervisor: &mut dyn Supervisor) -> Rollback {
    let written = match supervisor.guarded().owed() {
        Ok(written) => written,
        Err(why) => {
            return Rollback {
                incomplete: Some(why.into()),
                ..Rollback::default()
            };
        }
    };
    let owed = in_order(written.clone());
    if !owed.is_empty() {
        transcript::write("", "rollback", &format!("{} operations", owed.len()));
    }
    let mut problems = Vec::new();
    let mut others = Vec::new();
    for it in &owed {
        match it {
            RemoteOperation::Manual(undo) => {
                let note = [RemoteOperation::Undone(undo.clone())];
                let undone = supervisor
                    .run(it)
                    .and_then(|_| supervisor.guarded().owe(&note));
                problems.extend(undone.err().map(String::from));
            }
            RemoteOperation::Role(..)
            | RemoteOperation::Left(_)
            | RemoteOperation::Failed(_)
            | RemoteOperation::Found(_) => {}
            _ => others.push(it.clone()),
        }
    }
    let mut roles = Restoration::of(&owed, &written, supervisor.now());
    problems.extend(supervisor.repeat_until_done(others, &mut roles));
    problems.extend(roles.finish(supervisor));
    let guarded = supervisor.guarded();
    let incomplete = match problems.is_empty() {
        true => guarded
            .journal
            .close()
            .err()
            .map(|why| guarded.of_ledger(&why).into()),
        false => Some(format!(
            "the rollback is incomplete: {}; `looksalive gc` for this cluster continues with {}",
            problems.join("; "),
            guarded.journal.path.display()
        )),
    };
    Rollback {
        incomplete,
        ..roles.describe(&owed, &guarded.cluster.file)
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
    // Power comes first, then the end of partitions, then what has to run on a given node.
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
        RemoteOperation::Recorder(_, RecorderFiles::Uninstall)
            | RemoteOperation::Spare(_, SpareCommand::AssertNameGone { .. })
    )
}

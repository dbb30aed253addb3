//! Sends the commands of jobs from a thread of its own, through the ledger, and verifies that
//! faults are in effect.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{JoinHandle, sleep};
use std::time::{Duration, Instant};

use play::claims::{Mismatch, Truth};

use super::{Connection, Job};
use crate::factory::Shared;
use crate::hook::Hook;
use crate::operation::RemoteOperation;
use crate::survey::Survey;
use crate::undo::{Guarded, MOVE_MAX};
use crate::verify::Faults;

/// How long the operator or the user's command has until the fault must show.
pub(super) const MANUAL_MAX: Duration = Duration::from_secs(600);
/// How many parallel steps may wait for their turn.
const QUEUED_MAX: usize = 1_024;

/// A job with what the polls know of the nodes, which are named as in the subject file.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) id: usize,
    pub(super) job: Job,
    /// The ledger's entries for the roles that no earlier job has touched.
    pub(super) restoration: Vec<RemoteOperation>,
    pub(super) members: Vec<String>,
    /// The nodes whose sessions the user's own means may end.
    pub(super) endangered: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Jobs {
    pub(super) requests: SyncSender<Request>,
    pub(super) results: Receiver<(usize, Truth)>,
    thread: JoinHandle<Faults>,
    shared: Shared,
}

impl Jobs {
    pub(super) fn start(cluster: &Connection) -> Self {
        let ((requests, queue), (sender, results)) = (
            sync_channel::<Request>(QUEUED_MAX),
            sync_channel(QUEUED_MAX),
        );
        let (shared, survey) = (Arc::clone(&cluster.shared), Arc::clone(&cluster.survey));
        let thread = std::thread::spawn(move || {
            let mut faults = Faults::default();
            for request in queue {
                let mut guarded = shared.lock();
                let result = run(&request, &mut guarded, &mut faults, &survey);
                guarded.cluster.deadline = None;
                // After Ctrl-C the rollback must get the cluster before the next job does.
                parking_lot::MutexGuard::unlock_fair(guarded);
                let result =
                    result.and_then(|()| request.job.check.as_deref().map_or(Ok(()), await_check));
                if sender.send((request.id, result)).is_err() {
                    break;
                }
            }
            faults
        });
        Self {
            requests,
            results,
            thread,
            shared: Arc::clone(&cluster.shared),
        }
    }

    /// Rolls everything back. An error says what was not restored, or which fault had no effect.
    pub(super) fn finish(self, members: &[String]) -> Result<(), String> {
        drop((self.requests, self.results));
        let mut faults = self.thread.join().unwrap_or_default();
        let guarded = &mut *self.shared.lock();
        members
            .iter()
            .for_each(|it| guarded.cluster.note_return(it));
        guarded.take_back()?;
        faults.after_rollback(&mut guarded.cluster)
    }
}

fn run(request: &Request, guarded: &mut Guarded, faults: &mut Faults, survey: &Survey) -> Truth {
    let Request { job, members, .. } = request;
    members
        .iter()
        .for_each(|it| guarded.cluster.note_return(it));
    guarded.cluster.speaker = members.first().cloned();
    guarded.cluster.deadline = Some(Instant::now() + MOVE_MAX);
    guarded
        .owe(&request.restoration)
        .map_err(Mismatch::Unknown)?;
    for batch in survey.batches(&job.operations) {
        if job.is_repair && matches!(batch.first(), Some(RemoteOperation::Manual(_))) {
            for it in &batch {
                if let RemoteOperation::Manual(undo) = it {
                    guarded.undo_manually(undo).map_err(Mismatch::Unknown)?;
                }
            }
            continue;
        }
        faults
            .before(&mut guarded.cluster, survey, &batch)
            .map_err(Mismatch::Unknown)?;
        let answer = guarded
            .change(&batch, &survey.members)
            .map_err(Mismatch::Unknown)?;
        answer.done().map_err(if job.is_manual() {
            Mismatch::Unknown
        } else {
            Mismatch::False
        })?;
        faults
            .after(&mut guarded.cluster, &batch)
            .map_err(Mismatch::Unknown)?;
    }
    guarded
        .cluster
        .away
        .extend(request.endangered.iter().cloned());
    // This checks the rules of a partition that has just begun.
    let ends = Vec::from_iter(job.operations.iter().filter_map(RemoteOperation::opposite));
    faults
        .before_healing(&mut guarded.cluster, &ends, false)
        .map_err(Mismatch::Unknown)
}

fn await_check(command: &str) -> Truth {
    let end = Instant::now() + MANUAL_MAX;
    while !Hook::start("`check`", "", command)
        .map_err(Mismatch::Unknown)?
        .finish(end)
        .ok
    {
        if Instant::now() > end {
            return Err(Mismatch::Unknown(
                "its `check` has not succeeded, so the fault was not in effect".to_owned(),
            ));
        }
        sleep(Duration::from_secs(1));
    }
    Ok(())
}

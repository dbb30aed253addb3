//! The state machine of one disk: its phase, the one command in flight, and the queued requests.

use std::collections::VecDeque;

use base::{DiskFence, DiskId, Notice, Timestamp};
use scsi::pr::{InAction, Out};
use scsi::{Command, Outcome, ReservationKey, ReservationType};
use volume::RootReader;

use super::file_system::FileSystem;
use super::head_start::HeadStart;
pub(super) use super::request::{DiskRequest, Purpose};
use super::reserve::Renewal;
use super::shared::Sharing;
use super::{DiskFact, DiskReport, Output, Repair, Report, Request, Timing};

/// The reservation type of the cluster disk driver. No source of Microsoft's names it, though it is
/// widely repeated.
pub(super) const KIND: ReservationType = ReservationType::WriteExclusiveRegistrantsOnly;
/// How often a command is retried after consecutive unit attentions.
const ATTENTIONS_MAX: u32 = 8;
/// Most requests that are queued behind the command in flight.
pub(super) const WAITING_MAX: usize = 64;

/// This node's claim on the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Neither held nor wanted.
    Idle,
    /// Registering, and reading who holds the reservation.
    Arbitrating,
    /// Another node holds the disk, and has the time up to `until` to remove our registration.
    Challenging { until: Timestamp },
    /// The wait is over: checking whether we are still registered, then preempting.
    Contesting,
    /// Reserved after a reset, and waiting up to `until` to see whether the reservation lasts
    /// (2003).
    Settling { until: Timestamp },
    /// Reserved by this node.
    Held,
    /// Being released.
    Releasing,
    /// Owned by another node; this node is registering for access to its shared volume.
    Attaching,
    /// Owned by another node; this node checks or retries its registration at `until`.
    Attached { until: Timestamp },
}

#[derive(Clone, Debug)]
pub(super) struct Flight {
    pub(super) purpose: Purpose,
    pub(super) request: DiskRequest,
    attentions: u32,
}

/// One disk of this node.
#[derive(Clone, Debug)]
pub(super) struct Disk {
    pub(super) id: DiskId,
    pub(super) key: ReservationKey,
    pub(super) timing: Timing,
    pub(super) phase: Phase,
    pub(super) healthy: bool,
    /// The disk was arbitrated for as the witness, so quorum may depend on it.
    pub(super) is_witness: bool,
    /// The holder that is being challenged.
    pub(super) challenged: Option<ReservationKey>,
    pub(super) head_start: Option<HeadStart>,
    /// The target has lost our reservation, and we are reserving the disk again.
    pub(super) retaking: bool,
    /// PRGENERATION at the last check; a foreign registration changes it. `None` once the unit may
    /// have lost power, because the counter then restarts and may reach the same number.
    pub(super) generation: Option<u32>,
    /// When the reservation is checked next.
    pub(super) defend_at: Timestamp,
    /// When the reply to the current check is overdue.
    pub(super) proof_due: Timestamp,
    /// When the first of the current run of failed checks ended. If the retry fails too, this node
    /// gives up the disk.
    pub(super) doubted: Option<Timestamp>,
    pub(super) renewal: Renewal,
    /// The block size, once READ CAPACITY has returned it.
    pub(super) block_bytes: Option<u32>,
    /// The request that waits for the block size.
    pub(super) unasked: Option<Request>,
    /// The listing of the volume's root directory, while one is in progress.
    pub(super) reader: Option<RootReader>,
    /// The repair policy, if the listing in `reader` precedes a mount.
    pub(super) mounting: Option<Repair>,
    /// Whether the last arbitration or listing began for Online of the disk's resource. Only then
    /// is a failure event 1034 or 1035.
    pub(super) is_coming_online: bool,
    /// Present if the disk carries a cluster shared volume, or did.
    pub(super) sharing: Option<Sharing>,
    /// Present if the machine mounts a file system from the disk.
    pub(super) file_system: Option<FileSystem>,
    pub(super) flight: Option<Flight>,
    /// A read or write that ended while a check of the reservation was due. Its result is handled
    /// after the check, so that a slow disk cannot delay the check.
    pub(super) deferred: Option<(Flight, Outcome)>,
    /// A read or write that is stuck, and that checks of the reservation no longer wait for.
    pub(super) overtaken: Option<Flight>,
    pub(super) waiting: VecDeque<Request>,
    /// Reads and writes that were queued when the release was requested. Each is refused after the
    /// release, because its sender expects exactly one reply.
    pub(super) dropped: Vec<Request>,
    requests: Vec<DiskRequest>,
    pub(super) outputs: Vec<Output>,
}

impl Disk {
    pub(super) fn new(id: DiskId, key: ReservationKey, timing: Timing) -> Self {
        Self {
            id,
            key,
            timing,
            phase: Phase::Idle,
            healthy: false,
            is_witness: false,
            challenged: None,
            head_start: None,
            retaking: false,
            generation: None,
            defend_at: Timestamp::NEVER,
            proof_due: Timestamp::NEVER,
            doubted: None,
            renewal: Renewal::default(),
            block_bytes: None,
            unasked: None,
            reader: None,
            mounting: None,
            is_coming_online: false,
            sharing: None,
            file_system: None,
            flight: None,
            deferred: None,
            overtaken: None,
            waiting: VecDeque::new(),
            dropped: Vec::new(),
            requests: Vec::new(),
            outputs: Vec::new(),
        }
    }

    pub(super) fn fact(&self) -> DiskFact {
        let held = self.phase == Phase::Held;
        DiskFact {
            held,
            healthy: held && self.healthy,
        }
    }

    /// Returns the SCSI requests and the outputs that were produced since the last call.
    pub(super) fn take(&mut self) -> (Vec<DiskRequest>, Vec<Output>) {
        (
            std::mem::take(&mut self.requests),
            std::mem::take(&mut self.outputs),
        )
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        if self.has_stuck_release() {
            return None;
        }
        if self.flight.is_some() {
            return self.overtake_at();
        }
        match self.phase {
            Phase::Challenging { until }
            | Phase::Settling { until }
            | Phase::Attached { until } => Some(until),
            Phase::Held => Some(self.defend_at),
            Phase::Idle => self.head_start?.until,
            _ => None,
        }
    }

    pub(super) fn expire(&mut self, now: Timestamp) {
        if self.overtake_at().is_some() {
            self.overtaken = self.flight.take();
        }
        match self.phase {
            Phase::Attached { until } if until <= now => self.look_attached(now),
            Phase::Held if self.defend_at <= now => self.prove(now),
            Phase::Idle if let Some(head_start) = &mut self.head_start => {
                head_start.until.take_if(|until| *until <= now);
            }
            _ if self.timing.fence == DiskFence::ReserveRelease => self.expire_spc2(now),
            Phase::Challenging { until } if until <= now => {
                self.phase = Phase::Contesting;
                self.send(Purpose::ContestKeys, read(InAction::ReadKeys));
            }
            _ => {}
        }
    }

    pub(super) fn request(&mut self, request: Request) {
        if let Request::Share { with } = request {
            self.share(with);
            return;
        }
        if self.file_system_delays(&request) {
            return;
        }
        if request == Request::Release {
            let dropped = std::mem::take(&mut self.waiting);
            // The users of a shared volume keep running, so their dropped requests are refused at
            // once.
            if self.is_shared() {
                dropped.iter().for_each(|request| self.refuse(request));
            } else {
                self.dropped.extend(dropped.into_iter().filter(is_transfer));
            }
        }
        if self.waiting.len() >= WAITING_MAX {
            self.refuse(&request);
            return;
        }
        self.waiting.push_back(request);
        self.pump();
    }

    /// Replies to a request with its failure.
    pub(super) fn refuse(&mut self, request: &Request) {
        let report = match request {
            Request::Arbitrate { .. } => Report::ArbitrationLost { unreachable: true },
            Request::ChallengeEarly => return,
            Request::Release => Report::Released,
            Request::Check | Request::Mount { .. } => Report::Checked { ok: false },
            Request::Read { .. } => Report::Read { data: None },
            Request::Write { .. } => Report::Written { ok: false },
            Request::Share { .. } | Request::Attach => Report::Attached { ok: false },
            Request::Identify => Report::Table { table: None },
        };
        self.report(report);
    }

    /// Starts the next queued request, unless a command is in flight or an arbitration is in
    /// progress.
    pub(super) fn pump(&mut self) {
        while self.flight.is_none() && self.deferred.is_none() && self.overtaken.is_none() {
            let free = matches!(
                self.phase,
                Phase::Idle | Phase::Held | Phase::Attached { .. }
            );
            let busy = !free;
            let releasing = self.waiting.front() == Some(&Request::Release);
            // No work starts while a failed check leaves the reservation in doubt.
            let busy = busy || self.doubted.is_some();
            if busy && !(releasing && self.phase != Phase::Releasing) {
                return;
            }
            let Some(request) = self.waiting.pop_front() else {
                return;
            };
            self.begin(request);
        }
    }

    fn begin(&mut self, request: Request) {
        let spc2 = self.timing.fence == DiskFence::ReserveRelease;
        self.is_witness |= request == Request::Arbitrate { for_quorum: true };
        self.is_coming_online = match request {
            Request::Arbitrate { for_quorum } => !for_quorum,
            Request::Mount { .. } => true,
            Request::Check | Request::ChallengeEarly => false,
            _ => self.is_coming_online,
        };
        match request {
            Request::Release if self.phase == Phase::Idle => self.report(Report::Released),
            Request::Arbitrate { .. } | Request::Release if spc2 => self.begin_spc2(&request),
            Request::Arbitrate { .. } if self.phase == Phase::Held => {
                // A repeated arbitration verifies that the reservation is still ours.
                self.send(Purpose::Verify, read(InAction::ReadReservation));
            }
            Request::Arbitrate { .. } => self.arbitrate(),
            Request::ChallengeEarly => self.challenge_early(),
            Request::Release => {
                self.phase = Phase::Releasing;
                if !self.leave_cleanly() {
                    self.unreserve();
                }
            }
            // The write was queued behind the release, and another node may own the disk by now.
            Request::Write { .. } if self.phase == Phase::Idle => self.refuse(&request),
            Request::Attach => self.attach(),
            Request::Share { with } => self.share(with),
            Request::Check
            | Request::Mount { .. }
            | Request::Identify
            | Request::Read { .. }
            | Request::Write { .. } => self.work(request),
        }
    }

    pub(super) fn unreserve(&mut self) {
        let release = Out::release(self.key, KIND);
        self.send(Purpose::Unreserve, Command::PersistentReserveOut(release));
    }

    pub(super) fn send(&mut self, purpose: Purpose, command: Command) {
        self.submit(purpose, DiskRequest::Command(command));
    }

    pub(super) fn submit(&mut self, purpose: Purpose, request: DiskRequest) {
        self.resend(Flight {
            purpose,
            request,
            attentions: 0,
        });
    }

    pub(super) fn resend(&mut self, flight: Flight) {
        self.requests.push(flight.request.clone());
        self.flight = Some(flight);
    }

    /// Handles the result of the command in flight.
    pub(super) fn done(&mut self, now: Timestamp, outcome: Outcome) {
        let Some(flight) = self.flight.take() else {
            return;
        };
        let was_held = outcome == Outcome::PathRestored;
        if !was_held && flight.purpose.is_work() && self.phase == Phase::Held {
            if !matches!(outcome, Outcome::Good(_)) {
                // The disk may have been preempted or be unreachable, so check the reservation now.
                self.defend_at = now;
            }
            if outcome == Outcome::PathLost {
                self.doubted.get_or_insert(now);
            }
            if self.defend_at <= now {
                self.deferred = Some((flight, outcome));
                return self.expire(now);
            }
        }
        match was_held {
            true => self.resume(now, flight),
            false => self.ended(now, flight, outcome),
        }
        if self.flight.is_none()
            && let Some((flight, outcome)) = self.deferred.take_if(|_| self.doubted.is_none())
        {
            match outcome {
                Outcome::PathRestored => self.resume_checked(now, flight),
                _ => self.ended(now, flight, outcome),
            }
        }
        self.pump();
    }

    pub(super) fn ended(&mut self, now: Timestamp, mut flight: Flight, outcome: Outcome) {
        if outcome.is_unit_attention() && flight.attentions < ATTENTIONS_MAX {
            self.generation = None;
            self.renewal.disturbed = true;
            // The unit attention may report a lost reservation, and the check is already overdue,
            // so there is no time for a retry.
            if flight.purpose.is_proof() && self.proof_due <= now {
                return self.lose();
            }
            if flight.purpose.is_claim() && self.phase == Phase::Held && self.defend_at <= now {
                return self.lose_arbitration(false);
            }
            // Do not retry a boot sector update, because the unit attention may mean that the
            // reservation is gone.
            if let Purpose::Shared(purpose) = flight.purpose
                && purpose.updates_boot_sector()
            {
                return self.shared_done(now, purpose, &outcome);
            }
            flight.attentions += 1;
            return self.resend(flight);
        }
        match flight.purpose {
            Purpose::Capacity
            | Purpose::Identify
            | Purpose::CheckReady
            | Purpose::CheckRoot
            | Purpose::Read
            | Purpose::Write => self.worked(flight.purpose, outcome),
            Purpose::Unreserve => {
                let unregister = Out::register_and_ignore(None);
                self.send(
                    Purpose::Unregister,
                    Command::PersistentReserveOut(unregister),
                );
            }
            Purpose::Unregister => self.released(),
            Purpose::Early(step) => self.early_done(now, step, &outcome),
            Purpose::Repair(step) => self.repair_step_done(step, &outcome),
            Purpose::Shared(purpose) => self.shared_done(now, purpose, &outcome),
            Purpose::Spc2(purpose) => {
                self.done_spc2(now, purpose, flight.attentions > 0, &outcome);
            }
            Purpose::Defend | Purpose::DefendKeys | Purpose::Scrub => {
                self.defended(now, flight.purpose, &outcome);
            }
            purpose => self.arbitrated(now, purpose, &outcome),
        }
    }

    pub(super) fn released(&mut self) {
        self.drop_hold();
        self.say(Notice::DiskReleased { disk: self.id });
        self.report(Report::Released);
    }

    pub(super) fn drop_hold(&mut self) {
        self.abort_file_system();
        self.phase = Phase::Idle;
        self.retaking = false;
        self.is_witness = false;
        self.healthy = false;
        self.doubted = None;
        self.generation = None;
        self.block_bytes = None;
        self.forget_volume();
        self.defend_at = Timestamp::NEVER;
    }

    pub(super) fn report(&mut self, report: Report) {
        if !self.file_system_replaces(&report) {
            self.pass_on(report);
        }
    }

    pub(super) fn pass_on(&mut self, report: Report) {
        let given_back = report == Report::Released;
        self.outputs.push(Output::Report(DiskReport {
            disk: self.id,
            report,
        }));
        // Refuse the dropped reads and writes only after reporting the release. An earlier refusal
        // would count as a failure of the disk.
        if given_back {
            let dropped = std::mem::take(&mut self.dropped);
            dropped.iter().for_each(|request| self.refuse(request));
        }
    }

    pub(super) fn say(&mut self, notice: Notice) {
        self.outputs.push(Output::Notice(notice));
    }
}

fn is_transfer(request: &Request) -> bool {
    matches!(request, Request::Read { .. } | Request::Write { .. })
}

/// Returns the command PERSISTENT RESERVE IN with this service action.
pub(super) fn read(action: InAction) -> Command {
    Command::PersistentReserveIn(action)
}

//! The pending reads and writes (jobs) of a cluster shared volume: queued, at the disk, or
//! redirected to the coordinator, which is the node that owns the volume. All jobs go to the shared
//! file, the one file on the volume that every node may write in place.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use base::{DiskId, NodeId, Outbox, Timestamp, VolumeState};
use volume::{PAGE_BYTES, SharedFile};

use super::{Done, IoRefusal, IoResult, Message, Output, PAUSE_MAX, PageIo, RETRY, Volume};
use crate::Context;
use crate::clusdisk::Request;

/// Most pending reads and writes of one volume.
const JOBS_MAX: usize = 64;
/// How long the coordinator may take to answer. It exceeds the longest hold of I/O.
const ANSWER_MAX: Duration = Duration::from_secs(25 * 60);

/// The origin of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum From {
    /// A program on this node.
    Here { ticket: u64 },
    /// Another node, which has redirected its I/O to this coordinator.
    Peer { node: NodeId, id: u64 },
    /// CSVFS itself, asking the coordinator for the location of the shared file.
    Itself,
}

#[derive(Clone, Debug)]
struct Job {
    from: From,
    io: PageIo,
    /// When the job times out. The time at a disk or at the coordinator does not count, because
    /// I/O may be held there.
    until: Timestamp,
    /// When it was last passed to the disk or to the coordinator.
    sent_at: Timestamp,
}

impl Job {
    fn new(from: From, io: PageIo, now: Timestamp) -> Self {
        Self {
            from,
            io,
            until: now + PAUSE_MAX,
            sent_at: now,
        }
    }

    fn answer_due(&self) -> Timestamp {
        self.sent_at + ANSWER_MAX
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Jobs {
    file: Option<SharedFile>,
    waiting: VecDeque<Job>,
    /// Jobs that were sent to the disk, in the order in which it completes them.
    at_disk: VecDeque<Job>,
    /// Jobs that were sent to the coordinator, by request number.
    away: BTreeMap<u64, (NodeId, Job)>,
}

impl Jobs {
    pub(super) fn file_is(&mut self, file: SharedFile) {
        self.file = Some(file);
    }

    /// Prepares for a new coordinator: forgets the file's location, and queues again the jobs that
    /// the old coordinator has not answered.
    pub(super) fn forget_file(&mut self, now: Timestamp) {
        self.file = None;
        for (_, job) in std::mem::take(&mut self.away).into_values() {
            self.again(job, now);
        }
    }

    fn again(&mut self, mut job: Job, now: Timestamp) {
        job.until = job.until + now.since(job.sent_at);
        if job.from != From::Itself {
            self.waiting.push_front(job);
        }
    }

    pub(super) fn deadline(&self) -> Timestamp {
        let waiting = self.waiting.iter().map(|job| job.until);
        let away = self.away.values().map(|(_, job)| job.answer_due());
        waiting.chain(away).min().unwrap_or(Timestamp::NEVER)
    }

    /// Fails the jobs that have timed out. Jobs at the disk are left to the disk's own timeout.
    pub(super) fn expire(&mut self, disk: DiskId, now: Timestamp, out: &mut Outbox<Output>) {
        let (late, waiting) = std::mem::take(&mut self.waiting)
            .into_iter()
            .partition(|job: &Job| job.until <= now);
        self.waiting = waiting;
        let gone = |(_, (_, job)): &(&u64, &(NodeId, Job))| job.answer_due() <= now;
        let gone: Vec<u64> = self.away.iter().filter(gone).map(|(id, _)| *id).collect();
        let mut late: VecDeque<Job> = late;
        late.extend(
            gone.iter()
                .filter_map(|id| self.away.remove(id))
                .map(|(_, job)| job),
        );
        for job in late {
            end(disk, job.from, IoResult::Refused(IoRefusal::TimedOut), out);
        }
    }

    fn count(&self) -> usize {
        self.waiting.len() + self.at_disk.len() + self.away.len()
    }

    fn is_opening(&self) -> bool {
        self.away.values().any(|(_, job)| job.from == From::Itself)
    }

    pub(super) fn check(&self) {
        // Jobs that other nodes redirect here come on top of this node's own, and each sender
        // limits their number.
        assert!(
            self.waiting.len() <= 2 * JOBS_MAX,
            "waiting jobs are bounded"
        );
    }
}

fn end(disk: DiskId, from: From, result: IoResult, out: &mut Outbox<Output>) {
    match from {
        From::Here { ticket } => out.push(Output::Done { ticket, result }),
        From::Peer { node, id } => reply(disk, node, id, result, out),
        From::Itself => {}
    }
}

fn reply(disk: DiskId, node: NodeId, id: u64, result: IoResult, out: &mut Outbox<Output>) {
    let message = Message::Reply { id, disk, result };
    out.push(Output::Send { to: node, message });
}

impl Volume {
    /// Queues a read or write of a program on this node.
    pub(super) fn wanted(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        ticket: u64,
        io: PageIo,
        out: &mut Outbox<Output>,
    ) {
        let from = From::Here { ticket };
        if self.jobs.count() >= JOBS_MAX {
            end(disk, from, IoResult::Refused(IoRefusal::TooMany), out);
            return;
        }
        self.jobs.waiting.push_back(Job::new(from, io, cx.now.mono));
    }

    /// Queues or answers a request that another node has sent to this coordinator.
    pub(super) fn asked(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        (node, id): (NodeId, u64),
        io: PageIo,
        out: &mut Outbox<Output>,
    ) {
        let from = From::Peer { node, id };
        match (&io, self.jobs.file) {
            _ if self.state == VolumeState::Maintenance => {
                let result = IoResult::Refused(IoRefusal::Maintenance);
                reply(disk, node, id, result, out);
            }
            (PageIo::Open, Some(SharedFile { page, pages })) => {
                reply(disk, node, id, IoResult::Opened { page, pages }, out);
            }
            _ if self.jobs.waiting.len() >= JOBS_MAX => {
                reply(disk, node, id, IoResult::Refused(IoRefusal::TooMany), out);
            }
            (PageIo::Read { .. } | PageIo::Write { .. }, Some(_)) => {
                self.jobs.waiting.push_back(Job::new(from, io, cx.now.mono));
            }
            (_, None) => {
                let result = IoResult::Refused(IoRefusal::NoSuchPage);
                reply(disk, node, id, result, out);
            }
        }
    }

    /// Handles the coordinator's reply to a redirected job.
    pub(super) fn answered(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        (from, id): (NodeId, u64),
        result: IoResult,
        out: &mut Outbox<Output>,
    ) {
        let asked = self
            .jobs
            .away
            .get(&id)
            .is_some_and(|(node, _)| *node == from);
        let Some((_, job)) = self.jobs.away.remove(&id).filter(|_| asked) else {
            return;
        };
        match (job.from, result) {
            (_, IoResult::Refused(IoRefusal::NotCoordinator | IoRefusal::TooMany)) => {
                self.retry_at = cx.now.mono + RETRY;
                self.jobs.again(job, cx.now.mono);
            }
            (From::Itself, IoResult::Opened { page, pages }) => {
                self.jobs.file = Some(SharedFile { page, pages });
            }
            (From::Itself, _) => self.refuse_waiting(disk, IoRefusal::NoSuchPage, out),
            (from, result) => end(disk, from, result, out),
        }
    }

    fn refuse_waiting(&mut self, disk: DiskId, why: IoRefusal, out: &mut Outbox<Output>) {
        for job in std::mem::take(&mut self.jobs.waiting) {
            // Another node repeats its job with the next coordinator.
            let why = match job.from {
                From::Peer { .. } => IoRefusal::NotCoordinator,
                _ => why,
            };
            end(disk, job.from, IoResult::Refused(why), out);
        }
    }

    /// Starts, redirects or refuses the queued jobs, as the volume's state requires.
    pub(super) fn run(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        requests: &mut u64,
        out: &mut Outbox<Output>,
    ) {
        let directly = self.is_coordinator || self.state == VolumeState::Direct;
        let owner = self.role.owner.filter(|owner| *owner != cx.me);
        match self.state {
            VolumeState::Offline | VolumeState::Inaccessible => {
                self.refuse_waiting(disk, IoRefusal::NotOnline, out);
            }
            // A coordinator that has lost the disk waits for the next coordinator like any other
            // node.
            VolumeState::Paused { .. } | VolumeState::DiskFailed => {}
            VolumeState::Maintenance if !self.is_coordinator => {
                self.refuse_waiting(disk, IoRefusal::Maintenance, out);
            }
            _ if self.retry_at > cx.now.mono && self.retry_at != Timestamp::NEVER => {}
            _ if directly => self.carry_out(cx, disk, owner, requests, out),
            _ => {
                while let Some(mut job) = self.jobs.waiting.pop_front() {
                    job.sent_at = cx.now.mono;
                    self.send_on(disk, owner, job, requests, out);
                }
            }
        }
    }

    fn send_on(
        &mut self,
        disk: DiskId,
        owner: Option<NodeId>,
        job: Job,
        requests: &mut u64,
        out: &mut Outbox<Output>,
    ) {
        let Some(to) = owner else {
            return;
        };
        *requests += 1;
        let id = *requests;
        let io = job.io.clone();
        self.jobs.away.insert(id, (to, job));
        let message = Message::Request { id, disk, io };
        out.push(Output::Send { to, message });
    }

    fn carry_out(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        owner: Option<NodeId>,
        requests: &mut u64,
        out: &mut Outbox<Output>,
    ) {
        let Some(file) = self.jobs.file else {
            self.find_file(cx, disk, owner, requests, out);
            return;
        };
        while let Some(mut job) = self.jobs.waiting.pop_front() {
            job.sent_at = cx.now.mono;
            let at = |page: u32| (page < file.pages).then(|| file.page + u64::from(page));
            let request = match &job.io {
                PageIo::Read { page } => at(*page).map(|page| Request::Read { page, pages: 1 }),
                PageIo::Write { page, data } => at(*page)
                    .filter(|_| data.len() == PAGE_BYTES as usize)
                    .map(|page| Request::Write {
                        page,
                        data: data.clone(),
                    }),
                PageIo::Open => None,
            };
            match request {
                Some(request) => {
                    self.jobs.at_disk.push_back(job);
                    out.push(Output::Disk { disk, request });
                }
                None => end(
                    disk,
                    job.from,
                    IoResult::Refused(IoRefusal::NoSuchPage),
                    out,
                ),
            }
        }
    }

    /// Asks the coordinator for the location of the shared file. The coordinator itself has it from
    /// its last listing of the root directory.
    fn find_file(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        owner: Option<NodeId>,
        requests: &mut u64,
        out: &mut Outbox<Output>,
    ) {
        if self.jobs.waiting.is_empty() || self.jobs.is_opening() {
            return;
        }
        if owner.is_none() {
            self.refuse_waiting(disk, IoRefusal::NoSuchPage, out);
            return;
        }
        let job = Job::new(From::Itself, PageIo::Open, cx.now.mono);
        self.send_on(disk, owner, job, requests, out);
    }

    /// Completes the oldest job at the disk; `done` is `None` if it has failed.
    pub(super) fn page_done(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        done: Option<Done>,
        out: &mut Outbox<Output>,
    ) {
        let Some(job) = self.jobs.at_disk.pop_front() else {
            return;
        };
        let result = match done {
            Some(Done::Read(data)) => IoResult::Read { data },
            Some(Done::Written) => IoResult::Written,
            None => {
                self.page_failed(cx, disk, job, out);
                return;
            }
        };
        end(disk, job.from, result, out);
    }

    /// Retries a job that has failed at the disk, through the coordinator if this node's path is
    /// down. A page is written whole and in place, so writing it twice does no harm.
    fn page_failed(&mut self, cx: &Context<'_>, disk: DiskId, job: Job, out: &mut Outbox<Output>) {
        if !self.is_coordinator {
            self.path = Some(false);
            let request = Request::Attach;
            out.push(Output::Disk { disk, request });
        }
        self.retry_at = cx.now.mono + RETRY;
        match job.from {
            From::Peer { node, id } => {
                let result = IoResult::Refused(IoRefusal::NotCoordinator);
                reply(disk, node, id, result, out);
            }
            _ => self.jobs.again(job, cx.now.mono),
        }
    }
}

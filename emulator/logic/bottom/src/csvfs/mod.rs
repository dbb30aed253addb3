//! CSVFS, the file system of cluster shared volumes: every member reads and writes, and one of them
//! coordinates.
//!
//! Clauses: BOT-4. Facts: reference section 9, events 5120, 5121, 5142 and 5150. The
//! coordinator is the owner of the disk resource, so resource control chooses it. It alone changes
//! the file system's metadata, and clusdisk, the cluster disk driver, marks the volume as in use
//! for it. A volume has only one file, the shared file, which setup made. The other members write
//! that file in place: directly while they are registered with the disk and have a path to it,
//! otherwise through the coordinator, as always on a virtual disk of a pool. Without a coordinator,
//! reads and writes (jobs) wait.
//!
//! Two things are unsourced and therefore asserted nowhere: how long jobs wait ([`PAUSE_MAX`]), and
//! that a lost path causes block redirection rather than file system redirection.

mod jobs;
mod messages;
mod state;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use base::{DiskId, Manager, NodeId, Notice, Outbox, Timestamp, VolumeState};

pub use messages::{Input, IoRefusal, IoResult, Message, Output, PageIo, Phase, Role, VolumeFact};

use crate::Context;
use crate::clusdisk::{DiskReport, Report, Request};
use jobs::Jobs;
use state::Known;

/// How long reads and writes wait for a coordinator.
pub const PAUSE_MAX: Duration = Duration::from_secs(60);
/// The delay before this node retries a job that failed or found no coordinator, or registers with
/// the disk again after another node has removed the registration.
const RETRY: Duration = Duration::from_millis(500);

#[derive(Clone, Debug)]
struct Volume {
    // Not a cluster role: the volume's owner, state and flags, as resource control last sent them.
    role: Role,
    state: VolumeState,
    is_coordinator: bool,
    // The last node on which the volume was online.
    last_owner: Option<NodeId>,
    /// Whether this node has a working path to the disk, as clusdisk last reported.
    path: Option<bool>,
    /// clusdisk was asked to register.
    attaching: bool,
    /// When a paused volume is given up.
    give_up_at: Timestamp,
    /// When failed jobs and the registration are retried.
    retry_at: Timestamp,
    jobs: Jobs,
}

impl Volume {
    fn new() -> Self {
        Self {
            role: Role::default(),
            state: VolumeState::default(),
            is_coordinator: false,
            last_owner: None,
            path: None,
            attaching: false,
            give_up_at: Timestamp::NEVER,
            retry_at: Timestamp::NEVER,
            jobs: Jobs::default(),
        }
    }

    fn deadline(&self) -> Timestamp {
        self.give_up_at.min(self.retry_at).min(self.jobs.deadline())
    }
}

/// The file system's state.
#[derive(Clone, Debug, Default)]
pub struct Csvfs {
    volumes: BTreeMap<DiskId, Volume>,
    // The number of the last request to a coordinator.
    requests: u64,
}

impl Csvfs {
    /// Returns the cluster's state of the shared volume on a disk, if there is one.
    #[must_use]
    pub fn role(&self, disk: DiskId) -> Option<Role> {
        self.volumes.get(&disk).map(|it| it.role)
    }

    fn roles(
        &mut self,
        cx: &Context<'_>,
        mut roles: BTreeMap<DiskId, Role>,
        out: &mut Outbox<Output>,
    ) {
        for (disk, volume) in &mut self.volumes {
            if let Entry::Vacant(gone) = roles.entry(*disk) {
                // The volume was removed, so its jobs must not wait for a coordinator.
                gone.insert(Role::default());
                volume.enter(cx, *disk, VolumeState::Offline, false, out);
            }
        }
        for (disk, role) in roles {
            let volume = self.volumes.entry(disk).or_insert_with(Volume::new);
            let before = std::mem::replace(&mut volume.role, role);
            if before.owner != role.owner {
                // clusdisk's last report was about this node's access under the old owner.
                volume.path = None;
                volume.attaching = false;
                volume.jobs.forget_file(cx.now.mono);
            }
            if before.members != role.members || before.owner != role.owner {
                let request = Request::Share { with: role.members };
                out.push(Output::Disk { disk, request });
            }
            self.settle(cx, disk, out);
        }
    }

    /// Registers with the disk if another node owns it, updates the volume's state, and runs the
    /// queued jobs.
    fn settle(&mut self, cx: &Context<'_>, disk: DiskId, out: &mut Outbox<Output>) {
        let Some(volume) = self.volumes.get_mut(&disk) else {
            return;
        };
        let others = volume.role.owner.is_some_and(|owner| owner != cx.me);
        let due = volume.retry_at <= cx.now.mono || volume.retry_at == Timestamp::NEVER;
        if others && !volume.attaching && due {
            volume.attaching = true;
            let request = Request::Attach;
            out.push(Output::Disk { disk, request });
        }
        let state = state::state(&Known {
            role: volume.role,
            me: cx.me,
            before: volume.state,
            last_owner: volume.last_owner,
            path: volume.path,
        });
        let online = volume.role.phase == Phase::Online;
        let is_coordinator = online && volume.role.owner == Some(cx.me);
        if online {
            volume.last_owner = volume.role.owner;
        }
        if state::pauses_between(volume.state, state) {
            volume.enter(
                cx,
                disk,
                VolumeState::Paused { expected: false },
                false,
                out,
            );
        }
        volume.enter(cx, disk, state, is_coordinator, out);
        volume.run(cx, disk, &mut self.requests, out);
    }

    fn disk(&mut self, cx: &Context<'_>, report: DiskReport, out: &mut Outbox<Output>) {
        let disk = report.disk;
        let Some(volume) = self.volumes.get_mut(&disk) else {
            return;
        };
        match report.report {
            Report::Attached { ok } => volume.path = Some(ok),
            // This node's registration is gone: either by mistake, so it is retried, or because
            // this node has left the cluster, in which case its service ends soon.
            Report::Fenced | Report::Released | Report::Lost | Report::ArbitrationLost { .. } => {
                volume.path = None;
                volume.attaching = false;
                volume.retry_at = cx.now.mono + RETRY;
            }
            Report::SharedFile(file) => volume.jobs.file_is(file),
            Report::Read { data } => volume.page_done(cx, disk, data.map(Done::Read), out),
            Report::Written { ok } => volume.page_done(cx, disk, ok.then_some(Done::Written), out),
            Report::Held | Report::Checked { .. } | Report::Table { .. } => {}
        }
        self.settle(cx, disk, out);
    }

    fn message(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        message: Message,
        out: &mut Outbox<Output>,
    ) {
        match message {
            Message::Request { id, disk, io } => {
                let volume = self.volumes.get_mut(&disk);
                match volume.filter(|it| it.is_coordinator) {
                    Some(volume) => volume.asked(cx, disk, (from, id), io, out),
                    None => {
                        let result = IoResult::Refused(IoRefusal::NotCoordinator);
                        let message = Message::Reply { id, disk, result };
                        out.push(Output::Send { to: from, message });
                    }
                }
                self.settle(cx, disk, out);
            }
            Message::Reply { id, disk, result } => {
                if let Some(volume) = self.volumes.get_mut(&disk) {
                    volume.answered(cx, disk, (from, id), result, out);
                    self.settle(cx, disk, out);
                }
            }
        }
    }

    fn io(
        &mut self,
        cx: &Context<'_>,
        ticket: u64,
        disk: DiskId,
        io: PageIo,
        out: &mut Outbox<Output>,
    ) {
        match self.volumes.get_mut(&disk) {
            Some(volume) => {
                volume.wanted(cx, disk, ticket, io, out);
                self.settle(cx, disk, out);
            }
            None => {
                let result = IoResult::Refused(IoRefusal::NotOnline);
                out.push(Output::Done { ticket, result });
            }
        }
    }
}

/// A successful read or write at the disk.
#[derive(Debug)]
enum Done {
    Read(Vec<u8>),
    Written,
}

impl Volume {
    /// Changes the volume's state, and logs and publishes the change.
    fn enter(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        state: VolumeState,
        is_coordinator: bool,
        out: &mut Outbox<Output>,
    ) {
        if (self.state, self.is_coordinator) == (state, is_coordinator) {
            return;
        }
        if self.state != state {
            out.push(Output::Notice(Notice::SharedVolume { disk, state }));
            self.give_up_at = match state {
                VolumeState::Paused { .. } => cx.now.mono + PAUSE_MAX,
                _ => Timestamp::NEVER,
            };
        }
        (self.state, self.is_coordinator) = (state, is_coordinator);
        let fact = VolumeFact {
            state,
            is_coordinator,
        };
        out.push(Output::Publish { disk, fact });
    }

    /// Ends a pause that has lasted for [`PAUSE_MAX`].
    fn give_up(&mut self, cx: &Context<'_>, disk: DiskId, out: &mut Outbox<Output>) {
        let state = match self.state {
            VolumeState::Paused { expected: true } => VolumeState::Offline,
            _ => VolumeState::Inaccessible,
        };
        self.enter(cx, disk, state, false, out);
    }
}

impl Manager for Csvfs {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Roles { roles } => self.roles(cx, roles, out),
            Input::Disk { report } => self.disk(cx, report, out),
            Input::Io { ticket, disk, io } => self.io(cx, ticket, disk, io, out),
            Input::Message { from, message } => self.message(cx, from, message, out),
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        let first = self.volumes.values().map(Volume::deadline).min()?;
        (first != Timestamp::NEVER).then_some(first)
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let now = cx.now.mono;
        let due = |(_, volume): &(&DiskId, &Volume)| volume.deadline() <= now;
        let due: Vec<DiskId> = self
            .volumes
            .iter()
            .filter(due)
            .map(|(disk, _)| *disk)
            .collect();
        for disk in due {
            let Some(volume) = self.volumes.get_mut(&disk) else {
                continue;
            };
            if volume.give_up_at <= now {
                volume.give_up_at = Timestamp::NEVER;
                volume.give_up(cx, disk, out);
            }
            volume.jobs.expire(disk, now, out);
            if volume.retry_at <= now {
                self.settle(cx, disk, out);
                if let Some(volume) = self.volumes.get_mut(&disk) {
                    volume.retry_at = Timestamp::NEVER;
                }
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        for volume in self.volumes.values() {
            let owns = volume.role.owner == Some(cx.me);
            assert!(
                owns || !volume.is_coordinator,
                "a coordinator owns the disk"
            );
            volume.jobs.check();
        }
    }
}

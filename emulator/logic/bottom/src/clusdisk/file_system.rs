//! File systems that the machine mounts from clustered disks, such as ext4 on a real backend.
//!
//! A disk with a file system is online only once that is mounted. IsAlive checks the file system
//! too, and the file system is unmounted before the reservation is released. Its I/O runs on a
//! lease that each successful check of the reservation renews: a node that resumes after a pause
//! writes nothing until it knows that it still has the disk, even if the reservation is free at
//! that moment.
//!
//! The mounting itself is done by the shell, the layer that performs all I/O for a node.

use base::{IoId, Timestamp};

use super::disk::{Disk, Phase};
use super::{FileSystemRequest, Output, Report, Request};

/// The file system of one disk.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FileSystem {
    state: State,
    /// The end of the lease that was last sent to the shell.
    lease: Option<Timestamp>,
    /// The number of the last request; answers to earlier ones are ignored.
    io: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Unmounted,
    /// To be mounted once the volume was checked.
    Wanted,
    Mounting,
    Mounted,
    /// Being unmounted. A release of the disk waits for the unmount.
    Unmounting,
}

impl Disk {
    fn file_system_state(&self) -> State {
        self.file_system.map_or(State::Unmounted, |it| it.state)
    }

    /// Updates the file system's state for a request. Returns true if the request has to wait for
    /// the unmount.
    pub(super) fn file_system_delays(&mut self, request: &Request) -> bool {
        match (request, self.file_system_state()) {
            (Request::Mount { .. }, State::Unmounted) => self.enter(State::Wanted),
            (Request::Release, State::Mounted) => {
                self.ask_shell(State::Unmounting, FileSystemRequest::Unmount);
                return true;
            }
            (Request::Release, _) | (Request::Arbitrate { .. }, State::Unmounting) => {
                self.abort_file_system();
            }
            _ => {}
        }
        false
    }

    /// Mounts or checks the file system after a successful check of the volume. Returns true if the
    /// shell's result will be reported in place of `report`.
    pub(super) fn file_system_replaces(&mut self, report: &Report) -> bool {
        match (report, self.file_system_state()) {
            (Report::Checked { ok: true }, State::Wanted) => {
                self.ask_shell(State::Mounting, FileSystemRequest::Mount);
            }
            (Report::Checked { ok: true }, State::Mounted) => {
                self.ask_shell(State::Mounted, FileSystemRequest::Check);
            }
            _ => return false,
        }
        true
    }

    /// Handles the shell's result of a mount, check or unmount.
    pub(super) fn file_system_done(&mut self, io: IoId, ok: bool) {
        if self.file_system.is_none_or(|it| it.io != io.0) {
            return;
        }
        match self.file_system_state() {
            State::Mounting | State::Mounted => {
                self.enter(State::Mounted);
                self.pass_on(Report::Checked { ok });
            }
            State::Unmounting => {
                self.abort_file_system();
                self.pump();
            }
            State::Unmounted | State::Wanted => {}
        }
    }

    /// Fails the file system's I/O at once, and resumes a release that waited for the unmount.
    pub(super) fn abort_file_system(&mut self) {
        let state = self.file_system_state();
        self.enter(State::Unmounted);
        if matches!(state, State::Mounting | State::Mounted | State::Unmounting) {
            self.tell_shell(FileSystemRequest::Abort);
        }
        if state == State::Unmounting {
            self.waiting.push_back(Request::Release);
        }
    }

    /// Extends the lease if the reservation was confirmed since the last extension.
    pub(super) fn renew_lease(&mut self) {
        let confirmed = self.phase == Phase::Held && self.healthy && self.flight.is_none();
        let in_use = !matches!(self.file_system_state(), State::Unmounted | State::Wanted);
        let Some(file_system) = self.file_system.as_mut().filter(|_| confirmed && in_use) else {
            return;
        };
        // One check may be late or fail before I/O stops.
        let until = self.defend_at + self.timing.interval;
        if file_system.lease.replace(until) != Some(until) {
            self.tell_shell(FileSystemRequest::Renew { until });
        }
    }

    fn enter(&mut self, state: State) {
        if let Some(file_system) = &mut self.file_system {
            file_system.state = state;
            file_system.lease.take_if(|_| state == State::Unmounted);
        }
    }

    fn ask_shell(&mut self, state: State, request: fn(IoId) -> FileSystemRequest) {
        let Some(file_system) = &mut self.file_system else {
            return;
        };
        file_system.state = state;
        file_system.io += 1;
        let io = IoId(file_system.io);
        self.tell_shell(request(io));
    }

    fn tell_shell(&mut self, request: FileSystemRequest) {
        let disk = self.id;
        self.outputs.push(Output::FileSystem { disk, request });
    }
}

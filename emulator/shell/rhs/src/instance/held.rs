//! Queues the calls that a fault delays or blocks. They do not occupy the resource's thread, so
//! that Terminate can overlap them.

use std::thread;
use std::time::{Duration, Instant};

use base::{CallId, EntryName, code};
use top::rcm::{EntryPoint, EntryResult};

use super::{Instance, Work};

impl Instance {
    pub(super) fn call(&mut self, call: CallId, entry: EntryPoint) {
        let delay = self.shared.script(self.resource, entry.name()).slow;
        let is_last = entry == EntryPoint::Close;
        self.held
            .hold(entry.name(), (call, entry, Instant::now() + delay));
        if is_last {
            thread::sleep(delay);
        } else if !delay.is_zero() {
            self.later(delay, Work::GoOn);
        }
        self.resume_held_calls();
    }

    /// Gives this resource's thread some work after a delay.
    pub(super) fn later(&self, delay: Duration, work: Work) {
        let instance = self.to_myself.clone();
        thread::spawn(move || {
            thread::sleep(delay);
            let _closed = instance.send(work);
        });
    }

    pub(super) fn recover(&mut self) {
        self.hung = false;
        self.resume_held_calls();
    }

    pub(super) fn resume_held_calls(&mut self) {
        self.follow_stuck_io();
        let hangs = |entry| self.hung || self.shared.script(self.resource, entry).hung;
        let now = Instant::now();
        for held in self.held.release(|it| it.call.2 <= now && !hangs(it.entry)) {
            let (call, entry, _) = held.call;
            if held.is_overtaken {
                let code = code::RESOURCE_FAILED;
                self.shared
                    .returned(call, self.resource, EntryResult::Failure { code });
            } else {
                self.carry_out(call, entry);
            }
        }
    }

    /// Suspends the resource's programs while its I/O is stuck, as a hung driver would.
    fn follow_stuck_io(&mut self) {
        let is_stuck = self
            .shared
            .script(self.resource, EntryName::Terminate)
            .stuck;
        if std::mem::replace(&mut self.is_stuck, is_stuck) != is_stuck {
            for program in self.program.iter().chain(&self.started_by_script) {
                program.set_stopped(is_stuck);
            }
        }
    }
}

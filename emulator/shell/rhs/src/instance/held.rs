//! Queues the calls that a fault delays or blocks. They do not occupy the resource's thread, so
//! that Terminate can overlap them.

use std::thread;
use std::time::{Duration, Instant};

use base::{CallId, EntryName, code};
use top::rcm::{EntryPoint, EntryResult};

use super::{Instance, Work};

/// A call that a fault holds back.
#[derive(Debug)]
pub(super) struct DelayedCall {
    call: CallId,
    entry: EntryPoint,
    /// The earliest time at which it is carried out.
    pub(super) due: Instant,
}

impl Instance {
    pub(super) fn call(&mut self, call: CallId, entry: EntryPoint) {
        let script = self.shared.script(self.resource, entry.name());
        let delay = script.slow;
        match entry {
            EntryPoint::Online(spec)
                if !(delay.is_zero()
                    || self.hung
                    || script.hung
                    || spec.parameters.is_plug_in()) =>
            {
                self.spec = spec;
                return self.begin_slow_online(call, delay);
            }
            // These end a pending Online at once, however slow they are themselves.
            EntryPoint::Offline | EntryPoint::Terminate | EntryPoint::Close => {
                self.slow_online = None;
            }
            _ => {}
        }
        let is_last = entry == EntryPoint::Close;
        self.held.hold(
            entry.name(),
            DelayedCall {
                call,
                entry,
                due: Instant::now() + delay,
            },
        );
        if is_last {
            thread::sleep(delay);
        } else if !delay.is_zero() {
            self.later(delay, Work::GoOn);
        }
        self.resume_held_calls();
    }

    /// Returns pending from an Online that a fault delays, as in the simulator. So it is subject
    /// to PendingTimeout, whereas a call that hangs is subject to DeadlockTimeout.
    fn begin_slow_online(&mut self, call: CallId, delay: Duration) {
        self.slow_online = Some(call);
        self.shared
            .returned(call, self.resource, EntryResult::Pending);
        self.later(delay, Work::SlowOnline(call));
    }

    /// Carries out a slow Online after its delay, unless the resource was stopped meanwhile.
    pub(super) fn end_slow_online(&mut self, call: CallId) {
        if self.slow_online.take_if(|it| *it == call).is_none() {
            return;
        }
        let refusal = self.refusal(EntryName::Online);
        let result = refusal.unwrap_or_else(|| self.online());
        if result != EntryResult::Pending {
            self.shared.finished(self.resource, result);
        }
    }

    /// Returns the failure that a fault gives an entry point, or crashes if the fault says so.
    pub(super) fn refusal(&self, entry: EntryName) -> Option<EntryResult> {
        let script = self.shared.script(self.resource, entry);
        if script.refusal.is_none() && script.crashing && entry == EntryName::Online {
            // Emulates a crash in a resource DLL, which takes its host down.
            std::process::abort();
        }
        script.refusal.map(|code| EntryResult::Failure { code })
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
        for held in self
            .held
            .release(|it| it.call.due <= now && !hangs(it.entry))
        {
            let DelayedCall { call, entry, .. } = held.call;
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

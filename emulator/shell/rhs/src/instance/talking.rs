//! Runs resources that are plug-ins: programs or resource DLLs that implement the entry points
//! themselves. Calls are forwarded as they arrive, so one can overtake another, and replies come
//! back as `Work` messages.

use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

use base::{
    EntryName, {CallId, code},
};
use top::plugin::FromPlugIn;
use top::rcm::{EntryPoint, EntryResult, HostReport, VirtualServer};

use super::{Instance, TIMEOUT, Work, of_check};
use crate::outside::Failure;
use crate::plug_in::{PlugIn, PlugInMessage};

/// How long the processes of a DLL may take to end after its resource is offline.
const ENDING_MAX: Duration = Duration::from_secs(1);
const LEFTOVERS_EVERY: Duration = Duration::from_millis(200);

impl Instance {
    pub(super) fn call_plug_in(&mut self, call: CallId, entry: EntryPoint) {
        match &entry {
            EntryPoint::LooksAlive | EntryPoint::IsAlive => {
                let thorough = entry == EntryPoint::IsAlive;
                if let Some(alive) = self.known_health(thorough) {
                    return self.answer(
                        call,
                        of_check(alive.then_some(()).ok_or(code::RESOURCE_FAILED)),
                    );
                }
            }
            EntryPoint::Online(_) => self.broken = false,
            _ => {}
        }
        let begins = matches!(entry, EntryPoint::Open(_) | EntryPoint::Online(_));
        if begins && let Err(code) = self.begin_plug_in(&entry) {
            return self.answer(call, EntryResult::Failure { code });
        }
        match &mut self.plug_in {
            Some(plug_in) => plug_in.call(call, entry),
            // The program has exited, so there is nothing left to terminate.
            None if matches!(entry, EntryPoint::Terminate | EntryPoint::Close) => {
                self.release();
                self.answer(call, EntryResult::Success);
            }
            None => self.answer(
                call,
                EntryResult::Failure {
                    code: code::RESOURCE_FAILED,
                },
            ),
        }
    }

    /// Starts the plug-in unless it runs. If it is started for an Online, it gets an Open first.
    fn begin_plug_in(&mut self, entry: &EntryPoint) -> Result<(), u32> {
        if self.plug_in.is_some() {
            return Ok(());
        }
        self.runs += 1;
        let start = self.program_start(None);
        let host = (self.shared.clone(), self.resource);
        let started = match self.spec.parameters.dll() {
            Some(dll) => PlugIn::load(dll, start, host, self.runs, &self.to_myself),
            None => PlugIn::start(&start, self.runs, &self.to_myself),
        };
        let mut plug_in = started.map_err(|error| self.start_failed(&error))?;
        if let EntryPoint::Online(spec) = entry {
            plug_in.tell(&EntryPoint::Open(spec.clone()));
        }
        self.plug_in = Some(plug_in);
        Ok(())
    }

    /// Returns the result of a health check if it is known without calling the plug-in.
    fn known_health(&mut self, thorough: bool) -> Option<bool> {
        self.checks += 1;
        let entry = EntryName::of_check(thorough);
        let script = self.shared.script(self.resource, entry);
        let flaps = script.flapping && self.checks.is_multiple_of(2);
        let is_broken = !self.online || self.broken || flaps;
        script.is_healthy.or(is_broken.then_some(false))
    }

    pub(super) fn heard(&mut self, heard: PlugInMessage) {
        match heard {
            Ok(message @ FromPlugIn::Answer { call, .. }) => self.answered(call, &message),
            Ok(message @ FromPlugIn::Status { .. }) => self.status(&message),
            Ok(FromPlugIn::Failed) => {
                let resource = self.resource;
                self.shared.report(&HostReport::Signalled { resource });
            }
            Ok(FromPlugIn::Log { text }) => eprintln!("{}: {text}", self.spec.name),
            Ok(FromPlugIn::Hello { .. }) => {}
            Err(why) => {
                eprintln!("{}: {why}", self.spec.name);
                self.broken = true;
                if let Some(plug_in) = &self.plug_in {
                    plug_in.program.kill();
                }
            }
        }
    }

    fn answered(&mut self, call: u64, message: &FromPlugIn) {
        let known = self.plug_in.as_mut().and_then(|it| it.answered(call));
        let Some((call, entry)) = known else {
            return;
        };
        let result = message.result().unwrap_or(EntryResult::Success);
        let result = self.settled(&entry, result);
        match message.output() {
            Some(output) if result == EntryResult::Success => {
                let resource = self.resource;
                self.shared.report(&HostReport::Controlled {
                    call,
                    resource,
                    output,
                });
            }
            _ => self.answer(call, result),
        }
    }

    /// Handles a status message about a pending call: progress, or the final result.
    fn status(&mut self, message: &FromPlugIn) {
        let resource = self.resource;
        let mut result = message.result();
        if let Some(ended) = result {
            // If the resource is online, the pending call was Offline.
            let entry = if self.online {
                EntryPoint::Offline
            } else {
                EntryPoint::Online(self.spec.clone())
            };
            result = Some(self.settled(&entry, ended));
        }
        self.shared.report(&HostReport::Status { resource, result });
    }

    /// Updates the resource's state for an entry point's result, and returns the result to report.
    fn settled(&mut self, entry: &EntryPoint, result: EntryResult) -> EntryResult {
        let done = matches!(result, EntryResult::Success | EntryResult::Watched);
        match entry {
            // End the plug-in after a failed Open; the next Open starts a new process.
            EntryPoint::Open(_) if matches!(result, EntryResult::Failure { .. }) => {
                if let Some(mut plug_in) = self.plug_in.take() {
                    plug_in.program.kill();
                    plug_in.unanswered().for_each(|it| self.answer(it, result));
                }
            }
            EntryPoint::Online(_) if done => match self.hold.acquire(&self.spec.parameters) {
                Ok(()) => self.online = true,
                Err(code) => return EntryResult::Failure { code },
            },
            EntryPoint::Offline | EntryPoint::Terminate | EntryPoint::Close if done => {
                if std::mem::take(&mut self.online) {
                    self.release_unless_running();
                }
                self.shared.save(self.resource);
                if let Some(plug_in) = &mut self.plug_in {
                    plug_in.is_standing_by = true;
                }
            }
            _ => {}
        }
        result
    }

    /// Releases a resource that has gone offline, unless its DLL has left processes running here.
    fn release_unless_running(&mut self) {
        let left = self.leftovers(ENDING_MAX).join(", ");
        if !left.is_empty() {
            self.report(Failure::of(format!(
                "is offline, and its DLL has left {left} running"
            )));
        }
        self.look_at_leftovers();
    }

    pub(super) fn look_at_leftovers(&mut self) {
        if self.online {
            return;
        }
        match self.leftovers(Duration::ZERO).is_empty() {
            true => {
                let _reported_by_the_agent = self.release();
            }
            false => self.later(LEFTOVERS_EVERY, Work::LookAtLeftovers),
        }
    }

    fn leftovers(&self, wait: Duration) -> Vec<String> {
        let started = self.plug_in.as_ref().and_then(|it| it.started.as_ref());
        started.map(|it| it.running_after(wait)).unwrap_or_default()
    }

    /// Injects a failure. A plug-in program is killed, except on nodes where its resource is open
    /// but not online. A DLL stays loaded and fails its checks, so that the DLL's own Terminate
    /// stops the processes that it has started.
    pub(super) fn break_plug_in(&mut self) {
        match self.plug_in.as_ref().filter(|it| !it.is_standing_by) {
            Some(_) if self.spec.parameters.dll().is_some() => self.heard(Ok(FromPlugIn::Failed)),
            Some(plug_in) => plug_in.program.kill(),
            None => {}
        }
    }

    /// Handles the exit of the plug-in: marks the resource offline and fails its unanswered calls.
    pub(super) fn lose_plug_in(&mut self) {
        let Some(mut plug_in) = self.plug_in.take() else {
            return;
        };
        if self.spec.parameters.dll().is_some() {
            crate::monitor::end_host();
        }
        self.online = false;
        for call in plug_in.unanswered() {
            self.answer(
                call,
                EntryResult::Failure {
                    code: code::RESOURCE_FAILED,
                },
            );
        }
    }

    /// Notifies the plug-in of a virtual server, restarting the program if it has exited.
    pub(super) fn virtual_server(&mut self, server: &VirtualServer) {
        if self.spec.parameters.is_plug_in() && self.spec.parameters.dll().is_none() {
            let _reported = self.begin_plug_in(&EntryPoint::Online(self.spec.clone()));
        }
        if let Some(plug_in) = &mut self.plug_in {
            plug_in.virtual_server(server);
        }
    }

    /// Gives the program time to answer `close`: a signal would end it before it has read the call.
    pub(super) fn await_answers(&mut self, work: &Receiver<Work>) {
        let until = Instant::now() + TIMEOUT;
        while self.plug_in.as_ref().is_some_and(PlugIn::is_busy) {
            match work.recv_timeout(until.saturating_duration_since(Instant::now())) {
                Ok(Work::Heard(run, heard)) if run == self.runs => self.heard(heard),
                Ok(Work::Ended(run)) if run == self.runs => return,
                Ok(_) => {}
                Err(_) => return,
            }
        }
    }

    /// Stops the plug-in of a closed resource: asks it to exit, and kills it if it does not.
    pub(super) fn end_plug_in(&mut self) {
        if let Some(mut plug_in) = self.plug_in.take() {
            for call in plug_in.unanswered() {
                self.answer(call, EntryResult::Success);
            }
            if !plug_in.program.ask_to_end(super::PENDING_FROM) {
                plug_in.program.kill();
            }
        }
    }

    fn answer(&self, call: CallId, result: EntryResult) {
        self.shared.returned(call, self.resource, result);
    }
}

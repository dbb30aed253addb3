//! One resource in a resource host. Its entry points run in order on the resource's own thread, so
//! a hung call does not block other resources.
//!
//! The lab's model is the lab's record of which node serves what.

mod failures;
mod health;
mod held;
mod offline;
mod talking;

use std::borrow::Cow;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender};
use std::time::Duration;

use base::{CallId, EntryName, HeldCalls, ResourceId, code};
use top::rcm::{
    EntryPoint, EntryResult, HostReport, ResourceParameters, ResourceSpec, VirtualServer,
};
use top::restype::{Hosted, NameAccount, Runner};

use crate::host::Shared;
use crate::outside::Hold;
use crate::plug_in::{PlugIn, PlugInMessage};
use crate::program::{Program, Start};
use crate::server::Published;

/// The time after which an entry point returns ERROR_IO_PENDING and reports later, as Windows
/// Server advises for anything above 300 ms (reference section 1.4).
const PENDING_FROM: Duration = Duration::from_millis(300);
/// The time that a program gets to exit after it was asked to; no source gives this value.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A message to the thread of a resource.
#[derive(Debug)]
pub(crate) enum Work {
    /// An entry point is called.
    Call(CallId, EntryPoint),
    /// The program of this run has exited. Each start of a program is a run, with a new number.
    Ended(u64),
    /// The next health check of a pending Online is due.
    Probe(u64),
    /// The next poll for processes that a DLL has left running is due.
    LookAtLeftovers,
    /// The plug-in of this run number has sent a message.
    Heard(u64, PlugInMessage),
    /// A fault: the resource fails until it is brought online again.
    Break,
    /// A fault: calls of its entry points block.
    Hang,
    /// The hang ends, and blocked calls proceed.
    Recover,
    /// Blocked calls may be able to proceed: the fault script has changed, or a delay is over.
    GoOn,
    /// The delay of this slow Online call is over.
    SlowOnline(CallId),
    /// A fault: its share is removed externally.
    RemoveShare,
    /// A network name's computer object or its password has changed.
    Account(NameAccount),
    /// A virtual server was added, removed or changed.
    VirtualServer(VirtualServer),
}

/// One resource.
pub(crate) struct Instance {
    resource: ResourceId,
    shared: Arc<Shared>,
    to_myself: Sender<Work>,
    /// The resource's registration in the lab's model.
    hold: Hold,
    /// The resource's address or names on the machine's virtual NICs.
    adapters: Hold,
    /// The resource's name or share at the machine's server service.
    offered: Published,
    spec: ResourceSpec,
    program: Option<Program>,
    /// The process of the script's Online call, kept because it may have left daemons running.
    started_by_script: Option<Program>,
    plug_in: Option<PlugIn>,
    online: bool,
    broken: bool,
    hung: bool,
    /// Whether its programs are suspended to emulate stuck I/O.
    is_stuck: bool,
    /// Calls that hang or are slow, each with the end of its delay.
    held: HeldCalls<held::DelayedCall>,
    /// The Online call that has returned pending because a fault delays it.
    slow_online: Option<CallId>,
    /// Whether the node has closed the resource, possibly with calls still running.
    closing: Arc<AtomicBool>,
    /// Whether a script call was abandoned; the script is then not run again.
    given_up: bool,
    // The number of the latest run (start of a program). Messages of earlier runs are ignored.
    runs: u64,
    /// The last run number whose exit was reported.
    reported: u64,
    // The number of health checks so far; under a flapping fault every second one fails.
    checks: u64,
    /// The number of Online calls that have returned pending.
    probes: u64,
    /// The number of the Online call that is still pending, if any.
    awaited: Option<u64>,
    /// Whether the lab's model of the resource is still starting; each probe then queries it again.
    is_starting: bool,
    /// Whether Offline is pending until the program has exited.
    is_ending: bool,
}

impl Instance {
    pub(crate) fn open(
        shared: Arc<Shared>,
        resource: ResourceId,
        spec: ResourceSpec,
        to_myself: Sender<Work>,
        closing: Arc<AtomicBool>,
    ) -> io::Result<Self> {
        let options = &shared.options;
        let hold = Hold::new(options.outside.as_deref(), options.node, resource)?;
        let adapters = Hold::new(options.adapters.as_deref(), options.node, resource)?;
        let offered = Published::new(options.server_service.as_deref());
        Ok(Self {
            resource,
            shared,
            to_myself,
            hold,
            adapters,
            offered,
            spec,
            program: None,
            started_by_script: None,
            plug_in: None,
            online: false,
            broken: false,
            hung: false,
            is_stuck: false,
            held: HeldCalls::default(),
            slow_online: None,
            closing,
            given_up: false,
            runs: 0,
            reported: 0,
            checks: 0,
            probes: 0,
            awaited: None,
            is_starting: false,
            is_ending: false,
        })
    }

    /// Processes messages until the resource is closed or the host exits.
    pub(crate) fn serve(mut self, inbox: &Receiver<Work>) {
        while let Ok(work) = inbox.recv() {
            match work {
                Work::Call(call, entry) => {
                    let close = entry == EntryPoint::Close;
                    self.call(call, entry);
                    if close {
                        return self.await_answers(inbox);
                    }
                }
                Work::Ended(run) if run == self.runs && self.is_ending => self.finish_offline(),
                Work::Ended(run) if run == self.runs => {
                    self.report_exit();
                    self.lose_plug_in();
                    self.release();
                }
                Work::Ended(_) => {}
                Work::Probe(probe) => self.probe(probe),
                Work::LookAtLeftovers => self.look_at_leftovers(),
                Work::Heard(run, heard) if run == self.runs => self.heard(heard),
                Work::Heard(..) => {}
                Work::Break => self.fail(),
                Work::Hang => self.hung = true,
                Work::Recover => self.recover(),
                Work::GoOn => self.resume_held_calls(),
                Work::SlowOnline(call) => self.end_slow_online(call),
                Work::RemoveShare => self.offered.remove(&self.spec.parameters),
                Work::Account(account) => self.set_account(account),
                Work::VirtualServer(server) => self.virtual_server(&server),
            }
        }
    }

    fn carry_out(&mut self, call: CallId, entry: EntryPoint) {
        self.held.pass(entry.name());
        if let Some(result) = self.refusal(entry.name()) {
            return self.shared.returned(call, self.resource, result);
        }
        if let EntryPoint::Open(spec) | EntryPoint::Online(spec) = &entry {
            self.spec = spec.clone();
        }
        if self.spec.parameters.is_plug_in() {
            return self.call_plug_in(call, entry);
        }
        let result = match entry {
            EntryPoint::Open(_) => self.run_script(entry.name().label()),
            EntryPoint::Online(_) => self.online(),
            EntryPoint::Offline => return self.offline(call),
            EntryPoint::Terminate | EntryPoint::Close => {
                let result = self.run_script(entry.name().label());
                // A virtual machine may still run from an earlier resource host, so treat it as
                // online and terminate it.
                self.online |= self.is_machine();
                self.terminate();
                self.shared.save(self.resource);
                result
            }
            EntryPoint::LooksAlive => of_check(self.check(false)),
            EntryPoint::IsAlive => of_check(self.check(true)),
            EntryPoint::Arbitrate | EntryPoint::Release => EntryResult::Failure {
                code: code::NOT_QUORUM_CLASS,
            },
            EntryPoint::ResourceControl { code, input } => {
                match self.hold.control(code, input, &self.spec.parameters) {
                    Ok(output) => {
                        let resource = self.resource;
                        return self.shared.report(&HostReport::Controlled {
                            call,
                            resource,
                            output,
                        });
                    }
                    Err(code) => EntryResult::Failure { code },
                }
            }
            EntryPoint::ResourceTypeControl { .. } => EntryResult::Failure {
                code: code::INVALID_FUNCTION,
            },
        };
        self.shared.returned(call, self.resource, result);
    }

    fn set_account(&mut self, account: NameAccount) {
        self.offered.set_account(&account);
        if let ResourceParameters::NetworkName { settings, .. } = &mut self.spec.parameters {
            settings.account = account;
        }
    }

    fn online(&mut self) -> EntryResult {
        self.terminate();
        self.broken = false;
        self.online = true;
        match self.start().and_then(|()| self.acquire()) {
            Ok(()) => self.await_health(),
            Err(code::IO_PENDING) if self.is_starting => self.begin_probes(),
            Err(code) => {
                self.terminate();
                EntryResult::Failure { code }
            }
        }
    }

    fn start(&mut self) -> Result<(), u32> {
        if let EntryResult::Failure { code } = self.run_script("Online") {
            return Err(code);
        }
        if self.is_program()? {
            self.runs += 1;
            let run = self.runs;
            let told = self.to_myself.clone();
            let ended = move || {
                // The receiver is gone when the host exits.
                let _gone = told.send(Work::Ended(run));
            };
            let program = Program::start(&self.program_start(None), ended);
            self.program = Some(program.map_err(|error| self.start_failed(&error))?);
        }
        self.adapters.acquire(&self.spec.parameters)
    }

    /// Registers the resource with the lab's model and the server service.
    fn acquire(&mut self) -> Result<(), u32> {
        let held = self.hold.acquire(&self.spec.parameters);
        self.is_starting = held == Err(code::IO_PENDING);
        held?;
        self.offered.acquire(&self.spec.parameters)
    }

    /// Returns whether a program runs while the resource is online. Only a built-in Windows Server
    /// service may lack one; it then exists only in the lab's model, like an address.
    fn is_program(&self) -> Result<bool, u32> {
        let parameters = &self.spec.parameters;
        let Some(service) = parameters.service() else {
            return Ok(matches!(parameters.runner(), Runner::Program { .. }));
        };
        let known = self.shared.options.services.contains_key(service);
        if !known && matches!(parameters.runner(), Runner::Service { .. }) {
            let why = format!("this machine knows no service `{service}`");
            self.start_failed(&io::Error::other(why));
            return Err(code::SERVICE_DOES_NOT_EXIST);
        }
        Ok(known)
    }

    fn program_start<'a>(&'a self, argument: Option<&'a str>) -> Start<'a> {
        let folder = match self.spec.parameters.runner() {
            Runner::Program { directory, .. } => self.value(directory),
            _ => "",
        };
        let own = self.spec.parameters.hosted().and_then(Hosted::command_line);
        let command_line = own.map_or_else(|| self.service_command(), Cow::from);
        let options = &self.shared.options;
        Start {
            command_line,
            argument,
            folder,
            user: self.value(Hosted::USER),
            environment: self.value(Hosted::ENVIRONMENT),
            namespace: options.namespace.as_deref(),
            registry: options.registry.as_deref(),
            server_service: options.server_service.as_deref(),
            mark: crate::family::program_mark(self.resource, self.runs),
        }
    }

    /// Returns the command line of the resource's service, with the resource's start parameters.
    fn service_command(&self) -> Cow<'_, str> {
        let parameters = &self.spec.parameters;
        let services = &self.shared.options.services;
        let command = parameters.service().and_then(|name| services.get(name));
        let command = command.map_or("", String::as_str);
        match parameters.runner() {
            Runner::Service { arguments, .. } if !self.value(arguments).is_empty() => {
                format!("{command} {}", self.value(arguments)).into()
            }
            _ => command.into(),
        }
    }

    /// Returns the value of a private property, or an empty string.
    fn value(&self, name: &str) -> &str {
        let hosted = self.spec.parameters.hosted();
        hosted.map_or("", |it| it.value(name))
    }

    /// Runs a generic script with the entry point's name as its argument; exit code 0 is success.
    /// Does nothing for other resource types.
    fn run_script(&mut self, entry: &str) -> EntryResult {
        if !self.spec.parameters.kind().is_script() || self.given_up {
            return EntryResult::Success;
        }
        self.runs += 1;
        // Close arrives during a call only if that call has hung for too long, so abandon it.
        let closing = Arc::clone(&self.closing);
        let is_late = || entry != "Close" && closing.load(Ordering::Relaxed);
        let started = Program::start(&self.program_start(Some(entry)), || {});
        let program = match started {
            Ok(program) => program,
            Err(error) => {
                let code = self.start_failed(&error);
                return EntryResult::Failure { code };
            }
        };
        let ended = program.exit_code(is_late);
        if ended != Some(0) {
            self.report_end(&format!("failed in {entry}: its script "), &program);
        }
        if entry == "Online" {
            self.started_by_script = Some(program);
        }
        self.given_up = is_late();
        of_check(
            (ended == Some(0))
                .then_some(())
                .ok_or(code::RESOURCE_FAILED),
        )
    }

    /// Injects a failure: kills the resource's program, if any, and fails its health checks.
    fn fail(&mut self) {
        self.broken = true;
        if let Some(program) = &self.program {
            program.kill();
        }
        self.break_plug_in();
    }

    /// Ends the resource at once. Fails if its address or name stays on an adapter.
    fn terminate(&mut self) -> EntryResult {
        (self.awaited, self.is_starting, self.is_ending) = (None, false, false);
        for program in self
            .program
            .take()
            .into_iter()
            .chain(self.started_by_script.take())
        {
            program.kill();
        }
        match std::mem::take(&mut self.online) {
            true => self.release(),
            false => EntryResult::Success,
        }
    }

    fn is_machine(&self) -> bool {
        self.spec.parameters.kind().is_machine()
    }

    fn release(&mut self) -> EntryResult {
        self.offered.release();
        let released = self.adapters.release();
        let _gone_with_the_lab = self.hold.release();
        released.map_or_else(
            |code| EntryResult::Failure { code },
            |()| EntryResult::Success,
        )
    }

    /// Runs IsAlive if `thorough`, else LooksAlive. The error is a Windows error code.
    fn check(&mut self, thorough: bool) -> Result<(), u32> {
        self.checks += 1;
        let entry = EntryName::of_check(thorough);
        let script = self.shared.script(self.resource, entry);
        if let Some(alive) = script.is_healthy {
            return alive.then_some(()).ok_or(code::RESOURCE_FAILED);
        }
        let flaps = script.flapping && self.checks.is_multiple_of(2);
        let runs = self.program.as_ref().is_none_or(Program::runs);
        let is_healthy = self.online && runs && !self.broken && !flaps;
        let alive = match is_healthy {
            true => self.look(thorough),
            false => Err(code::RESOURCE_FAILED),
        };
        if self.online && alive.is_err() {
            self.report_lost();
        }
        alive
    }

    /// Checks the resource's health by asking, in turn: the machine's adapter, the lab's model, the
    /// resource's script, its check command, and the server service.
    fn look(&mut self, thorough: bool) -> Result<(), u32> {
        self.adapters.works()?;
        self.hold.works()?;
        let entry = if thorough { "IsAlive" } else { "LooksAlive" };
        if self.run_script(entry) != EntryResult::Success {
            return Err(code::RESOURCE_FAILED);
        }
        self.run_check(thorough)?;
        let checks = &self.spec.checks;
        self.offered.look(match thorough {
            true => &checks.is_alive,
            false => &checks.looks_alive,
        })
    }

    /// Reports that a network name has lost its registration.
    fn report_lost(&self) {
        if let Some(report) = self.spec.lost_registration() {
            let resource = self.resource;
            let report = Box::new(report);
            self.shared.report(&HostReport::Name { resource, report });
        }
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        self.end_plug_in();
        // A virtual machine outlives its resource host, so do not terminate it.
        self.online &= !self.is_machine();
        self.terminate();
    }
}

fn of_check(alive: Result<(), u32>) -> EntryResult {
    match alive {
        Ok(()) => EntryResult::Success,
        Err(code) => EntryResult::Failure { code },
    }
}

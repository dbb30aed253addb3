//! One resource in a host: its entry points, carried out one after the other on its own thread, so
//! that one that does not return holds up nobody else.

mod failures;
mod health;
mod held;
mod talking;

use std::borrow::Cow;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use base::migration::PREPARE_OFFLINE;
use base::{CallId, EntryName, HeldCalls, ResourceId, code};
use top::rcm::{
    EntryPoint, EntryResult, HostReport, ResourceParameters, ResourceSpec, VirtualServer,
};
use top::restype::{Hosted, NameAccount, Runner};

use crate::host::Shared;
use crate::outside::Hold;
use crate::plug_in::{Heard, PlugIn};
use crate::program::{Program, Start};
use crate::server::Published;

/// From here on an entry point answers ERROR_IO_PENDING and reports later, as Windows Server
/// advises for anything above 300 ms (reference section 1.4).
const PENDING_FROM: Duration = Duration::from_millis(300);
/// How long a program may take to end after it was asked to; unsourced.
const TIMEOUT: Duration = Duration::from_secs(10);

/// What the thread of a resource has to do.
#[derive(Debug)]
pub(crate) enum Work {
    /// An entry point is called.
    Call(CallId, EntryPoint),
    /// The program of so many starts has ended.
    Ended(u64),
    /// The next health check of a pending Online is due.
    Probe(u64),
    /// The next look at the processes that a DLL has left running is due.
    LookAtLeftovers,
    /// The plug-in of so many starts has said something.
    Heard(u64, Heard),
    /// What it stands for stops working until it is started again.
    Break,
    /// Its entry points do not return any more.
    Hang,
    /// They return again.
    Recover,
    /// Held calls may be able to go on: its script has changed, or a delay is over.
    GoOn,
    /// Somebody removes the share that it offers.
    RemoveShare,
    /// The computer object of a network name is another one, or has another password.
    Account(NameAccount),
    /// A virtual server came, went or changed.
    VirtualServer(VirtualServer),
}

/// One resource.
pub(crate) struct Instance {
    resource: ResourceId,
    shared: Arc<Shared>,
    to_myself: Sender<Work>,
    /// What the lab's model knows of it.
    hold: Hold,
    /// What is really on the machine's adapters.
    adapters: Hold,
    /// What the machine's server service offers for it.
    offered: Published,
    spec: ResourceSpec,
    program: Option<Program>,
    /// The Online call of its script, which may have left daemons.
    started_by_script: Option<Program>,
    plug_in: Option<PlugIn>,
    online: bool,
    broken: bool,
    hung: bool,
    /// Its programs are stopped, because their I/O is stuck.
    is_stuck: bool,
    /// Calls that hang or are slow, each with the end of its delay.
    held: HeldCalls<(CallId, EntryPoint, Instant)>,
    /// The node has closed the resource, whatever has not returned by then.
    closing: Arc<AtomicBool>,
    /// A call of its script was given up, and nothing of it is run any more.
    given_up: bool,
    runs: u64,
    /// The start whose end was reported last.
    reported: u64,
    checks: u64,
    /// How many Online calls were pending.
    probes: u64,
    /// The one of them that still is.
    awaited: Option<u64>,
    /// The lab's model of it is still starting, and is asked again with each probe.
    is_starting: bool,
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
            closing,
            given_up: false,
            runs: 0,
            reported: 0,
            checks: 0,
            probes: 0,
            awaited: None,
            is_starting: false,
        })
    }

    /// Works until the resource is closed or the host ends.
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
                Work::Ended(run) if run == self.runs => {
                    self.report_exit();
                    self.lose_plug_in();
                    self.let_go();
                }
                Work::Ended(_) => {}
                Work::Probe(probe) => self.probe(probe),
                Work::LookAtLeftovers => self.look_at_leftovers(),
                Work::Heard(run, heard) if run == self.runs => self.heard(heard),
                Work::Heard(..) => {}
                Work::Break => self.fail(),
                Work::Hang => self.hung = true,
                Work::Recover => self.recover(),
                Work::GoOn => self.go_on(),
                Work::RemoveShare => self.offered.remove(&self.spec.parameters),
                Work::Account(account) => self.set_account(account),
                Work::VirtualServer(server) => self.virtual_server(&server),
            }
        }
    }

    fn carry_out(&mut self, call: CallId, entry: EntryPoint) {
        self.held.pass(entry.name());
        let script = self.shared.script(self.resource, entry.name());
        if let Some(code) = script.refusal {
            let result = EntryResult::Failure { code };
            return self.shared.returned(call, self.resource, result);
        }
        if script.crashing && entry.name() == EntryName::Online {
            // What a fault of a resource DLL does to its host.
            std::process::abort();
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
                // A guest may be left over from an earlier host.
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
            let (run, told) = (self.runs, self.to_myself.clone());
            let ended = move || {
                // Nobody listens when the host ends.
                let _gone = told.send(Work::Ended(run));
            };
            let program = Program::start(&self.program_start(None), ended);
            self.program = Some(program.map_err(|error| self.complain(&error))?);
        }
        self.adapters.acquire(&self.spec.parameters)
    }

    /// Takes what the lab's model and the server service have for it.
    fn acquire(&mut self) -> Result<(), u32> {
        let held = self.hold.acquire(&self.spec.parameters);
        self.is_starting = held == Err(code::IO_PENDING);
        held?;
        self.offered.acquire(&self.spec.parameters)
    }

    /// Whether a program runs as long as the resource is online. Only what comes with Windows
    /// Server does without one: then the service is held with the lab, as an address is.
    fn is_program(&self) -> Result<bool, u32> {
        let parameters = &self.spec.parameters;
        let Some(service) = parameters.service() else {
            return Ok(matches!(parameters.runner(), Runner::Program { .. }));
        };
        let known = self.shared.options.services.contains_key(service);
        if !known && matches!(parameters.runner(), Runner::Service { .. }) {
            let why = format!("this machine knows no service `{service}`");
            self.complain(&io::Error::other(why));
            return Err(code::SERVICE_DOES_NOT_EXIST);
        }
        Ok(known)
    }

    /// How the program that the resource stands for is started.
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

    /// What the machine has under a service's name, with the parameters of this start.
    fn service_command(&self) -> Cow<'_, str> {
        let (parameters, services) = (&self.spec.parameters, &self.shared.options.services);
        let command = parameters.service().and_then(|name| services.get(name));
        let command = command.map_or("", String::as_str);
        match parameters.runner() {
            Runner::Service { arguments, .. } if !self.value(arguments).is_empty() => {
                format!("{command} {}", self.value(arguments)).into()
            }
            _ => command.into(),
        }
    }

    /// A private property that the resource is started with.
    fn value(&self, name: &str) -> &str {
        let hosted = self.spec.parameters.hosted();
        hosted.map_or("", |it| it.value(name))
    }

    /// A generic script is called with the entry point's name; zero is yes. Nothing to do for any
    /// other type.
    fn run_script(&mut self, entry: &str) -> EntryResult {
        if !self.spec.parameters.kind().is_script() || self.given_up {
            return EntryResult::Success;
        }
        self.runs += 1;
        // A resource is closed when its last call has returned, or has hung for too long.
        let closing = Arc::clone(&self.closing);
        let is_late = || entry != "Close" && closing.load(Ordering::Relaxed);
        let started = Program::start(&self.program_start(Some(entry)), || {});
        let program = match started {
            Ok(program) => program,
            Err(error) => {
                let code = self.complain(&error);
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

    /// Asks a program to end before it is killed; that may take long and is then reported later.
    fn offline(&mut self, call: CallId) {
        if let failed @ EntryResult::Failure { .. } = self.run_script("Offline") {
            return self.shared.returned(call, self.resource, failed);
        }
        if self.is_machine() {
            // Without the notice the guest is turned off, and the resource goes offline as well.
            let _unheard = self
                .hold
                .control(PREPARE_OFFLINE, Vec::new(), &self.spec.parameters);
        }
        let asked = self.program.as_ref().map(|it| it.ask_to_end(PENDING_FROM));
        if asked == Some(false) {
            let pending = EntryResult::Pending;
            self.shared.returned(call, self.resource, pending);
            if let Some(program) = &self.program {
                program.wait(TIMEOUT);
            }
            self.terminate();
            self.shared.save(self.resource);
            self.shared.finished(self.resource, EntryResult::Success);
        } else {
            self.terminate();
            self.shared.save(self.resource);
            let done = EntryResult::Success;
            self.shared.returned(call, self.resource, done);
        }
    }

    /// A fault: a program dies, anything else stops to work.
    fn fail(&mut self) {
        self.broken = true;
        if let Some(program) = &self.program {
            program.kill();
        }
        self.break_plug_in();
    }

    fn terminate(&mut self) {
        (self.awaited, self.is_starting) = (None, false);
        for program in self
            .program
            .take()
            .into_iter()
            .chain(self.started_by_script.take())
        {
            program.kill();
        }
        if std::mem::take(&mut self.online) {
            self.let_go();
        }
    }

    fn is_machine(&self) -> bool {
        self.spec.parameters.kind().is_machine()
    }

    fn let_go(&mut self) {
        self.offered.release();
        self.adapters.release();
        self.hold.release();
    }

    /// What a check says; an error is the Windows number.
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

    /// What the resource stands for, where it is.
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

    /// A network name tells that it is no longer registered.
    fn report_lost(&self) {
        if let Some(report) = self.spec.lost_registration() {
            let (resource, report) = (self.resource, Box::new(report));
            self.shared.report(&HostReport::Name { resource, report });
        }
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        self.end_plug_in();
        // A guest outlives its host.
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

//! A resource DLL as a plug-in: starts its monitor (the process that loads the DLL) in the node's
//! Wine, and translates between the monitor's frames and the messages of plug-ins.

use std::collections::BTreeMap;
use std::io::{self, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, ChildStdout};

use base::ResourceId;
use base::restype::Dll;
use parking_lot::Mutex;
use resdll::protocol::{Call, DATA_MAX, Message, VERSION, state};
use resdll::{Prefix, Tools, Transition};
use top::plugin::{FromPlugIn, ResultKeyword};
use top::rcm::{EntryPoint, EntryResult, HostReport};

use crate::family;
use crate::host::Shared;
use crate::launch::{self, Launch};

/// The log level `LOG_ERROR`.
const ERROR_LEVEL: u32 = 2;

/// A running resource monitor.
#[derive(Debug)]
pub(crate) struct Monitor {
    to: Mutex<ChildStdin>,
    calls: Mutex<Calls>,
}

#[derive(Debug, Default)]
struct Calls {
    last: u32,
    /// The unanswered calls by frame id: the node's call number, and whether the reply has output.
    open: BTreeMap<u32, (u64, bool)>,
    // The latest Online or Offline, which the DLL's status reports and signals refer to.
    transition: Transition,
}

/// Starts the node's Wine unless it runs, and changes `launch` so that it starts the DLL's monitor.
pub(crate) fn prepare(dll: Dll<'_>, caches: Option<&Path>, launch: &mut Launch) -> io::Result<()> {
    let machine = std::env::var_os(launch::MACHINE).zip(caches);
    let why = "a resource DLL needs a lab on `local`, and HOME or XDG_CACHE_HOME";
    let (machine, caches) = machine.ok_or_else(|| io::Error::other(why))?;
    let machine = Launch::read(machine.as_ref())?;
    let beside = PathBuf::from_iter(machine.environment.get(base::LAB_DIRECTORY));
    let files = [dll.path].into_iter().chain(dll.setup);
    let files: io::Result<Vec<_>> = files
        .map(|it| std::path::absolute(beside.join(it)))
        .collect();
    let width = resdll::inspect(&beside.join(dll.path)).map_err(io::Error::other)?;
    let tools = Tools::prepare(caches, width, |it| eprintln!("{it}"))?;
    let prefix = Prefix::of_node(&machine.directory);
    let ours = std::env::current_exe()?;
    launch.environment.extend(prefix.environment());
    launch.argv = tools.monitor(&files?);
    prefix.start(&tools, None, |argv| {
        // Give Wine neither this host as its owner nor this host's process marker, so that it
        // outlives the host and ends with the node.
        let mut wine = Launch {
            argv: argv.to_vec(),
            owner: machine.owner,
            ..launch.clone()
        };
        wine.marks.insert(family::HOST.to_owned(), String::new());
        wine.command(&ours)
    })
}

impl Monitor {
    pub(crate) fn new(to: ChildStdin) -> Self {
        Self {
            to: Mutex::new(to),
            calls: Mutex::default(),
        }
    }

    /// Sends a frame; the answer to id 0 is dropped.
    pub(crate) fn send(&self, id: u32, call: Call<'_>) {
        // Ignore a failed write: the monitor has ended, and its exit is reported separately.
        let _ended = self.to.lock().write_all(&call.encode(id));
    }

    /// Calls an entry point. The first call is always Open; if the DLL's Startup fails, Open
    /// returns that error.
    pub(crate) fn call(&self, number: u64, entry: &EntryPoint) {
        let control = |of_type, code, input| Call::Control {
            of_type,
            code,
            input,
            room: DATA_MAX,
        };
        let call = match entry {
            EntryPoint::Open(spec) => {
                let type_name = spec.parameters.type_name();
                let version = VERSION;
                self.send(0, Call::Startup { type_name, version });
                Call::Open(&spec.name)
            }
            EntryPoint::Online(_) => Call::Online,
            EntryPoint::Offline => Call::Offline,
            EntryPoint::Terminate => Call::Terminate,
            EntryPoint::LooksAlive => Call::LooksAlive,
            EntryPoint::IsAlive => Call::IsAlive,
            EntryPoint::Close => Call::Close,
            EntryPoint::ResourceControl { code, input } => control(false, *code, input),
            EntryPoint::ResourceTypeControl { code, input } => control(true, *code, input),
            // Resource control calls these only for a witness, and a plug-in cannot be one.
            EntryPoint::Arbitrate | EntryPoint::Release => return,
        };
        let mut calls = self.calls.lock();
        let id = calls.last.checked_add(1).unwrap_or(1);
        calls.last = id;
        calls
            .open
            .insert(id, (number, matches!(call, Call::Control { .. })));
        calls.transition = match call {
            Call::Online => Transition::begin(id, state::ONLINE),
            Call::Offline => Transition::begin(id, state::OFFLINE),
            Call::Terminate => Transition::default(),
            _ => calls.transition,
        };
        drop(calls);
        self.send(id, call);
    }

    /// Reads frames until the monitor ends. Requests and log entries go straight to the node.
    pub(crate) fn read_messages(
        &self,
        from: ChildStdout,
        shared: &Shared,
        resource: ResourceId,
        heard: impl Fn(FromPlugIn),
    ) {
        let log = |level, text| {
            shared.report(&HostReport::DllLogged {
                resource,
                level,
                text,
            })
        };
        let mut from = BufReader::new(from);
        loop {
            match Message::read(&mut from) {
                Ok(Message::Returned(it)) => {
                    let mut calls = self.calls.lock();
                    if let Some((call, has_output)) = calls.open.remove(&it.id) {
                        let (result, error) = keywords(calls.transition.returned(&it));
                        let output = has_output.then(|| hex::encode(it.output));
                        heard(FromPlugIn::Answer {
                            call,
                            result,
                            error,
                            output,
                        });
                    }
                }
                Ok(Message::Status(it)) => {
                    let result = self.calls.lock().transition.status(it);
                    if let Some((result, error)) = result.map(keywords) {
                        heard(FromPlugIn::Status { result, error });
                    }
                }
                Ok(Message::Signalled) => self.calls.lock().transition.signal(),
                Ok(Message::Logged { level, text }) => log(level, text),
                Ok(Message::Crashed(code)) => log(
                    ERROR_LEVEL,
                    format!("exception {code:#010x} ends the resource monitor"),
                ),
                Ok(Message::Request {
                    ticket, request, ..
                }) => {
                    let request = Box::new(request);
                    shared.report(&HostReport::DllRequest {
                        resource,
                        ticket,
                        request,
                    });
                }
                Err(why) if why.kind() == io::ErrorKind::UnexpectedEof => return,
                Err(why) => {
                    log(ERROR_LEVEL, why.to_string());
                    end_host();
                }
            }
            if self.calls.lock().transition.take_signal() {
                heard(FromPlugIn::Failed);
            }
        }
    }
}

/// Exits this process. The node treats this process and its monitor as one resource host, so they
/// end together.
pub(crate) fn end_host() -> ! {
    std::process::exit(1)
}

fn keywords(result: EntryResult) -> (Option<ResultKeyword>, Option<u32>) {
    match result {
        EntryResult::Success => (Some(ResultKeyword::Ok), None),
        EntryResult::Pending => (Some(ResultKeyword::Pending), None),
        EntryResult::Watched => (Some(ResultKeyword::Watched), None),
        EntryResult::Failure { code } => (None, Some(code)),
    }
}

//! A running plug-in, which is a program or resource DLL that implements a resource's entry points:
//! exchanges messages with it, and tracks its unanswered calls.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{ChildStdin, ChildStdout};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;

use base::restype::Dll;
use base::{CallId, ResourceId};
use resdll::protocol::Call;
use top::plugin::{self, FromPlugIn, LINE_BYTES_MAX, ToPlugIn, VERSION};
use top::rcm::{EntryPoint, VirtualServer};

use crate::host::Shared;
use crate::instance::Work;
use crate::monitor::{self, Monitor};
use crate::program::{Program, Start};
use crate::started::Started;

/// The call id for calls whose reply is ignored.
const OWN_CALL: u64 = 0;

/// A running program.
#[derive(Debug)]
pub(crate) struct PlugIn {
    pub(crate) program: Program,
    to: Channel,
    /// Whether the resource is open, but neither online nor coming online.
    pub(crate) is_standing_by: bool,
    /// The processes that a DLL has started; absent before its first Online.
    pub(crate) started: Option<Started>,
    /// The calls that the plug-in has not answered.
    calls: BTreeMap<CallId, EntryPoint>,
}

#[derive(Debug)]
enum Channel {
    Lines(ChildStdin),
    Monitor(Arc<Monitor>),
}

impl PlugIn {
    /// Starts a program and sends `Hello`. The program's messages are sent to `told` as
    /// `Work::Heard`, tagged with the number `run`.
    pub(crate) fn start(start: &Start<'_>, run: u64, told: &Sender<Work>) -> io::Result<Self> {
        let (program, mut to, from) =
            Program::start_piped(start, &start.launch()?, ended(run, told))?;
        read_messages(from, run, told.clone());
        write_message(&mut to, &ToPlugIn::Hello { protocol: VERSION });
        Ok(Self::new(program, Channel::Lines(to)))
    }

    /// Starts the monitor of a resource DLL, like [`Self::start`].
    pub(crate) fn load(
        dll: Dll<'_>,
        mut start: Start<'_>,
        (shared, resource): (Arc<Shared>, ResourceId),
        run: u64,
        told: &Sender<Work>,
    ) -> io::Result<Self> {
        // A DLL type has no command line, but `launch` needs one; `prepare` replaces it.
        start.command_line = "wine".into();
        let mut launch = start.launch()?;
        monitor::prepare(dll, shared.options.caches.as_deref(), &mut launch)?;
        let (program, to, from) = Program::start_piped(&start, &launch, ended(run, told))?;
        let monitor = Arc::new(Monitor::new(to));
        *shared.monitor.lock() = Arc::downgrade(&monitor);
        let reader = Arc::clone(&monitor);
        let told = told.clone();
        thread::spawn(move || {
            reader.read_messages(from, &shared, resource, |message| {
                let _closed = told.send(Work::Heard(run, Ok(message)));
            });
        });
        Ok(Self::new(program, Channel::Monitor(monitor)))
    }

    fn new(program: Program, to: Channel) -> Self {
        Self {
            program,
            to,
            is_standing_by: true,
            started: None,
            calls: BTreeMap::new(),
        }
    }

    /// Calls an entry point; the reply arrives as `Work::Heard`.
    pub(crate) fn call(&mut self, call: CallId, entry: EntryPoint) {
        self.is_standing_by &= !matches!(entry, EntryPoint::Online(_));
        if !self.is_standing_by && self.started.is_none() && matches!(self.to, Channel::Monitor(_))
        {
            self.started = Some(Started::from_now(self.program.mark()));
        }
        self.send(call.0, &entry);
        self.calls.insert(call, entry);
    }

    /// Calls an entry point whose answer nobody waits for.
    pub(crate) fn tell(&mut self, entry: &EntryPoint) {
        self.send(OWN_CALL, entry);
    }

    /// Notifies the plug-in of a virtual server; there is no reply.
    pub(crate) fn virtual_server(&mut self, server: &VirtualServer) {
        match &mut self.to {
            Channel::Lines(to) => write_message(to, &ToPlugIn::virtual_server(server)),
            Channel::Monitor(it) => it.send(0, Call::VirtualServer(server)),
        }
    }

    /// Returns whether any call is unanswered.
    pub(crate) fn is_busy(&self) -> bool {
        !self.calls.is_empty()
    }

    /// Removes and returns the call that a reply belongs to.
    pub(crate) fn answered(&mut self, call: u64) -> Option<(CallId, EntryPoint)> {
        self.calls.remove_entry(&CallId(call))
    }

    /// Removes and returns all unanswered calls.
    pub(crate) fn unanswered(&mut self) -> impl Iterator<Item = CallId> + use<> {
        std::mem::take(&mut self.calls).into_keys()
    }

    fn send(&mut self, call: u64, entry: &EntryPoint) {
        match &mut self.to {
            Channel::Lines(to) => write_message(to, &ToPlugIn::call(call, entry)),
            Channel::Monitor(it) => it.call(call, entry),
        }
    }
}

fn write_message(to: &mut ChildStdin, message: &ToPlugIn) {
    let line = plugin::render(message) + "\n";
    // A write to an exited program fails; its exit is reported separately.
    let _ended = to.write_all(line.as_bytes());
}

/// Returns a callback that reports the program's exit.
fn ended(run: u64, told: &Sender<Work>) -> impl FnOnce() + use<> {
    let told = told.clone();
    move || {
        // The receiver is gone when the host exits.
        let _gone = told.send(Work::Ended(run));
    }
}

/// Reads lines on a thread until the program exits or sends an invalid line.
fn read_messages(from: ChildStdout, run: u64, told: Sender<Work>) {
    thread::spawn(move || {
        let mut from = BufReader::new(from);
        loop {
            let message = match next(&mut from) {
                Ok(Some(line)) => plugin::parse(&line).map_err(|why| why.to_string()),
                Ok(None) => return,
                Err(error) => Err(error.to_string()),
            };
            let over = message.is_err();
            if told.send(Work::Heard(run, message)).is_err() || over {
                return;
            }
        }
    });
}

/// Reads the next line. An overlong line is cut just past the limit, so that parsing rejects it.
fn next(from: &mut impl BufRead) -> io::Result<Option<String>> {
    let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
    let mut line = String::new();
    let read = from.by_ref().take(max + 2).read_line(&mut line)?;
    Ok((read > 0).then_some(line))
}

/// A message from a plug-in, or the reason why it could not be parsed.
pub(crate) type PlugInMessage = Result<FromPlugIn, String>;

//! A program that speaks the plug-in protocol: lines there and back, calls under way.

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

/// The number of calls that nobody waits for.
const OWN_CALL: u64 = 0;

/// A running program.
#[derive(Debug)]
pub(crate) struct PlugIn {
    pub(crate) program: Program,
    to: Channel,
    /// It is open, and neither online nor on its way there.
    pub(crate) is_standing_by: bool,
    /// What a DLL has started; absent before its first Online.
    pub(crate) started: Option<Started>,
    /// Calls that it has not answered.
    calls: BTreeMap<CallId, EntryPoint>,
}

#[derive(Debug)]
enum Channel {
    Lines(ChildStdin),
    Monitor(Arc<Monitor>),
}

impl PlugIn {
    /// Starts a program and greets it; what it says comes as work of run `run`.
    pub(crate) fn start(start: &Start<'_>, run: u64, told: &Sender<Work>) -> io::Result<Self> {
        let (program, mut to, from) = Program::talk(start, &start.launch()?, ended(run, told))?;
        hear(from, run, told.clone());
        say(&mut to, &ToPlugIn::Hello { protocol: VERSION });
        Ok(Self::new(program, Channel::Lines(to)))
    }

    /// As [`Self::start`], for the monitor of a resource DLL.
    pub(crate) fn load(
        dll: Dll<'_>,
        mut start: Start<'_>,
        (shared, resource): (Arc<Shared>, ResourceId),
        run: u64,
        told: &Sender<Work>,
    ) -> io::Result<Self> {
        // The program of its type is no command line.
        start.command_line = "wine".into();
        let mut launch = start.launch()?;
        monitor::prepare(dll, shared.options.caches.as_deref(), &mut launch)?;
        let (program, to, from) = Program::talk(&start, &launch, ended(run, told))?;
        let monitor = Arc::new(Monitor::new(to));
        *shared.monitor.lock() = Arc::downgrade(&monitor);
        let (reader, told) = (Arc::clone(&monitor), told.clone());
        thread::spawn(move || {
            reader.hear(from, &shared, resource, |message| {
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

    /// Calls an entry point; the answer comes as work.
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

    /// Tells it about a virtual server; nothing is answered.
    pub(crate) fn virtual_server(&mut self, server: &VirtualServer) {
        match &mut self.to {
            Channel::Lines(to) => say(to, &ToPlugIn::virtual_server(server)),
            Channel::Monitor(it) => it.send(0, Call::VirtualServer(server)),
        }
    }

    /// Whether a call waits for its answer.
    pub(crate) fn is_busy(&self) -> bool {
        !self.calls.is_empty()
    }

    /// The call that an answer ends.
    pub(crate) fn answered(&mut self, call: u64) -> Option<(CallId, EntryPoint)> {
        self.calls.remove_entry(&CallId(call))
    }

    /// Calls that will never be answered.
    pub(crate) fn unanswered(&mut self) -> impl Iterator<Item = CallId> + use<> {
        std::mem::take(&mut self.calls).into_keys()
    }

    fn send(&mut self, call: u64, entry: &EntryPoint) {
        match &mut self.to {
            Channel::Lines(to) => say(to, &ToPlugIn::call(call, entry)),
            Channel::Monitor(it) => it.call(call, entry),
        }
    }
}

fn say(to: &mut ChildStdin, message: &ToPlugIn) {
    let line = plugin::render(message) + "\n";
    // One that has ended is heard of.
    let _ended = to.write_all(line.as_bytes());
}

/// What reports the end of a program.
fn ended(run: u64, told: &Sender<Work>) -> impl FnOnce() + use<> {
    let told = told.clone();
    move || {
        // Nobody listens when the host ends.
        let _gone = told.send(Work::Ended(run));
    }
}

/// Reads lines until the program ends, or says one that is not understood.
fn hear(from: ChildStdout, run: u64, told: Sender<Work>) {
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

/// The next line; one that is too long is cut, which its reader notices.
fn next(from: &mut impl BufRead) -> io::Result<Option<String>> {
    let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
    let mut line = String::new();
    let read = from.by_ref().take(max + 2).read_line(&mut line)?;
    Ok((read > 0).then_some(line))
}

/// What a program said, or why that was not understood.
pub(crate) type Heard = Result<FromPlugIn, String>;

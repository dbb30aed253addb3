//! The resource monitor (the process that loads the DLL) of one case, called as the cluster's
//! resource control would call it.

use std::io::{self, BufReader, Write};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use conformance::Stop;
use resdll::protocol::{Call, Message, PENDING, Returned, Status, VERSION, state};
use rhs::started::Started;

use crate::Subject;
use crate::database::{Database, SECOND_NAME};
use crate::wine::{Process, Wine};

/// How often a wait checks whether the user has interrupted the run.
const POLL: Duration = Duration::from_millis(100);
/// The time allowed for starting Wine and running the user's `--setup` batch file, which does not
/// count against the DLL.
const LOADING_MAX: Duration = Duration::from_secs(120);
/// The limits on PendingTimeout periods and on status reports, for a DLL that stays pending for
/// ever.
const TIMEOUTS_MAX: u32 = 10;
const REPORTS_MAX: usize = 100_000;
/// The exceptions of a call to a missing function: Wine's, and that of a delayed import.
const MISSING_FUNCTION: [u32; 2] = [0x8000_0100, 0xc06d_007f];

pub(crate) struct Monitor<'a> {
    pub(crate) subject: &'a Subject<'a>,
    /// The SetResourceStatus calls since the last Online or Offline was called.
    pub(crate) reports: Vec<Status>,
    /// The duration of each call.
    pub(crate) times: Vec<(&'static str, Duration)>,
    /// Whether the DLL has returned an event handle, so a cluster would not call LooksAlive.
    pub(crate) is_watched: bool,
    /// Whether that event has been signalled.
    pub(crate) is_signalled: bool,
    /// The DLL's deviations from Microsoft's pages that do not fail the case.
    pub(crate) differences: Vec<String>,
    /// The processes that were started since the first Online; `None` before that call.
    pub(crate) started: Option<Started>,
    pub(crate) database: Database,
    /// The last entry point, and the DLL's last warning or error.
    entry: &'static str,
    logged: String,
    process: Process,
    to: io::PipeWriter,
    from: Receiver<Message>,
    wine: Wine,
}

impl<'a> Monitor<'a> {
    pub(crate) fn start(subject: &'a Subject<'a>) -> Result<Self, Stop> {
        Self::start_in(subject, None)
    }

    /// Starts a monitor in the prefix `wine`, or in a new prefix if that is `None`.
    pub(crate) fn start_in(subject: &'a Subject<'a>, wine: Option<Wine>) -> Result<Self, Stop> {
        subject.goes_on()?;
        let unstarted = |why| Stop::Inconclusive(format!("the monitor did not start: {why}"));
        let wine = wine
            .map_or_else(|| Wine::start(subject), Ok)
            .map_err(unstarted)?;
        let mut monitor = Self::spawn(subject, wine).map_err(unstarted)?;
        if monitor.answers() {
            return Ok(monitor);
        }
        // Try once more: Wine fails to start a process now and then, and the DLL has not been
        // loaded yet.
        drop(monitor.process);
        Self::spawn(subject, monitor.wine).map_err(unstarted)
    }

    fn answers(&mut self) -> bool {
        self.send(1, Call::Select { second: false });
        self.returned(LOADING_MAX).is_ok()
    }

    /// Ends the monitor, and returns its Wine prefix unless a resource has been online in that
    /// prefix.
    pub(crate) fn into_unused_wine(self) -> Option<Wine> {
        drop(self.process);
        self.started.is_none().then_some(self.wine)
    }

    fn spawn(subject: &'a Subject<'a>, wine: Wine) -> io::Result<Self> {
        let (process, to, frames) = wine.monitor(subject)?;
        let (sender, from) = mpsc::sync_channel(1024);
        thread::spawn(move || {
            let mut frames = BufReader::new(frames);
            while Message::read(&mut frames).is_ok_and(|it| sender.send(it).is_ok()) {}
        });
        Ok(Self {
            subject,
            reports: Vec::new(),
            times: Vec::new(),
            is_watched: false,
            is_signalled: false,
            differences: Vec::new(),
            started: None,
            database: Database::of(subject),
            entry: "",
            logged: String::new(),
            process,
            to,
            from,
            wine,
        })
    }

    /// Calls Startup for a type and a version, and returns its error code.
    pub(crate) fn startup(&mut self, type_name: &str, version: u32) -> Result<u32, Stop> {
        let returned = self.call(Call::Startup { type_name, version })?;
        if returned.detail == 0 {
            return Err(self.unprepared("the DLL was not loaded"));
        }
        Ok(returned.error)
    }

    /// Calls Startup, which must succeed, and then Open. Returns the error code of Open.
    pub(crate) fn try_open(&mut self) -> Result<u32, Stop> {
        if self.startup(&self.subject.type_name, VERSION)? != 0 {
            return Err(self.unprepared("Startup failed; name the DLL's type with --resource-type"));
        }
        let name = self.database.own.name.clone();
        Ok(self.call(Call::Open(&name))?.error)
    }

    /// Opens a second resource. Later calls go to the first again.
    pub(crate) fn open_second(&mut self) -> Result<Returned, Stop> {
        self.on_second(Call::Open(SECOND_NAME))
    }

    pub(crate) fn on_second(&mut self, call: Call<'_>) -> Result<Returned, Stop> {
        self.call(Call::Select { second: true })?;
        let returned = self.call(call)?;
        self.call(Call::Select { second: false }).map(|_| returned)
    }

    /// Calls Terminate while another call runs, and waits for both.
    pub(crate) fn terminate_during(&mut self, call: Call<'_>) -> Result<(), Stop> {
        self.send(2, call);
        self.call(Call::Terminate)?;
        self.entry = name(call);
        self.returned(self.database.own.deadlock_timeout).map(drop)
    }

    /// Ends the case as inconclusive if a preparing step has failed.
    pub(crate) fn needs(&self, has_succeeded: bool) -> Result<(), Stop> {
        let why = || {
            format!(
                "{} failed; the DLL may need --property or --setup",
                self.entry
            )
        };
        has_succeeded
            .then_some(())
            .ok_or_else(|| self.unprepared(&why()))
    }

    pub(crate) fn open(&mut self) -> Result<(), Stop> {
        let error = self.try_open()?;
        self.needs(error == 0)
    }

    /// Runs Online or Offline, which must succeed, and returns whether it was pending.
    pub(crate) fn switch(&mut self, call: Call<'_>) -> Result<bool, Stop> {
        let (has_succeeded, was_pending) = self.try_switch(call)?;
        self.needs(has_succeeded).map(|()| was_pending)
    }

    /// Runs Online or Offline to completion. Returns whether it succeeded, and whether it was
    /// pending.
    pub(crate) fn try_switch(&mut self, call: Call<'_>) -> Result<(bool, bool), Stop> {
        let error = self.call(call)?.error;
        if error != PENDING {
            return Ok((error == 0, false));
        }
        let goal = if matches!(call, Call::Online) {
            state::ONLINE
        } else {
            state::OFFLINE
        };
        let entry = self.entry;
        let timeout = self.database.own.pending_timeout;
        let start = Instant::now();
        while start.elapsed() / TIMEOUTS_MAX < timeout {
            if let Some(last) = self.reports.last().filter(|it| it.state < state::PENDING) {
                return Ok((last.state == goal, true));
            }
            if self.next(timeout)?.is_none() {
                return Err(Stop::Failed(format!(
                    "{entry} was pending and reported nothing for {timeout:?}, its PendingTimeout"
                )));
            }
        }
        Err(self.unprepared(&format!("{entry} is still pending; raise --timeout")))
    }

    pub(crate) fn is_alive(&mut self) -> Result<bool, Stop> {
        Ok(self.call(Call::IsAlive)?.error == 0)
    }

    /// Calls an entry point. A crash or a hang fails the case.
    pub(crate) fn call(&mut self, call: Call<'_>) -> Result<Returned, Stop> {
        let mut timeout = self.database.own.deadlock_timeout;
        match call {
            Call::Startup { .. } => timeout = timeout.saturating_add(LOADING_MAX),
            Call::Online | Call::Offline => self.reports.clear(),
            _ => {}
        }
        if matches!(call, Call::Online) && self.started.is_none() {
            self.started = Some(Started::from_now(&self.process.mark));
        }
        self.entry = name(call);
        self.send(1, call);
        let returned = self.returned(timeout)?;
        self.is_watched |= matches!(call, Call::Online) && returned.detail != 0;
        self.times.push((self.entry, returned.took));
        Ok(returned)
    }

    fn returned(&mut self, timeout: Duration) -> Result<Returned, Stop> {
        let hang = format!("{} did not return within {timeout:?}", self.entry);
        self.listen(timeout)?.ok_or(Stop::Failed(hang))
    }

    /// Serves the DLL's requests for `time`, or until a call returns.
    pub(crate) fn listen(&mut self, time: Duration) -> Result<Option<Returned>, Stop> {
        let start = Instant::now();
        while let Some(message) = self.next(time.saturating_sub(start.elapsed()))? {
            if let Message::Returned(it) = message {
                return Ok(Some(it));
            }
        }
        Ok(None)
    }

    /// Waits up to `time` for the next call result or status report.
    fn next(&mut self, time: Duration) -> Result<Option<Message>, Stop> {
        let start = Instant::now();
        while start.elapsed() < time {
            self.subject.goes_on()?;
            match self.from.recv_timeout(POLL) {
                Ok(Message::Status(_)) if self.reports.len() >= REPORTS_MAX => {
                    return Err(self.unprepared("the DLL reports its status without end"));
                }
                Ok(message @ Message::Status(it)) => {
                    self.is_watched |= it.is_watched;
                    self.reports.push(it);
                    return Ok(Some(message));
                }
                Ok(message @ Message::Returned(_)) => return Ok(Some(message)),
                Ok(Message::Request {
                    ticket,
                    request,
                    is_of_second,
                }) => {
                    let reply = self.database.serve(&request, is_of_second);
                    self.send(ticket, Call::Reply(&reply));
                }
                Ok(Message::Signalled) => self.is_signalled = true,
                Ok(Message::Logged { level: 1.., text }) => self.logged = text,
                Ok(Message::Crashed(code)) if MISSING_FUNCTION.contains(&code) => {
                    let why = "the DLL called a function that neither Wine nor looksalive provides";
                    return Err(self.unprepared(why));
                }
                Ok(Message::Crashed(code)) => {
                    let why = format!("exception {code:#010x} in or after {}", self.entry);
                    return Err(Stop::Failed(why));
                }
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(
                        self.unprepared(&format!("the monitor ended in or after {}", self.entry))
                    );
                }
                Ok(_) | Err(RecvTimeoutError::Timeout) => {}
            }
        }
        Ok(None)
    }

    fn send(&mut self, id: u32, call: Call<'_>) {
        // Ignore a failed write: the reading side notices that the monitor has ended.
        let _ended = self.to.write_all(&call.encode(id));
    }

    /// Returns an inconclusive result, with the last lines that the DLL logged and Wine printed.
    fn unprepared(&self, why: &str) -> Stop {
        let printed = self.wine.last_printed();
        let mut lines = vec![why, &self.logged, &printed];
        lines.retain(|it| !it.is_empty());
        Stop::Inconclusive(lines.join("\n    "))
    }
}

fn name(call: Call<'_>) -> &'static str {
    match call {
        Call::Startup { .. } => "Startup",
        Call::Open(_) => "Open",
        Call::Online => "Online",
        Call::Offline => "Offline",
        Call::Terminate => "Terminate",
        Call::LooksAlive => "LooksAlive",
        Call::IsAlive => "IsAlive",
        Call::Close => "Close",
        Call::Control { .. } | Call::VirtualServer(_) | Call::Reply(_) => "a control code",
        Call::Select { .. } | Call::ListServices => "a request to the monitor",
    }
}

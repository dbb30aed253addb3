//! The task behind an iSCSI path (one session with a target): connects, sends requests, enforces
//! deadlines, and reconnects.

use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use scsi::iscsi::initiator::{Event, Tag};
use scsi::{Lun, Outcome};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until, timeout};

use crate::link::{Link, LinkError};
use crate::path::{PathState, Request, Work};
use crate::settings::Settings;

/// The capacity of a path's request channel, and also of the queue of unsent requests.
pub(crate) const REQUESTS_MAX: usize = 256;
/// ABORT TASK and LOGICAL UNIT RESET (RFC 7143 11.5.1).
const ABORT_TASK: u8 = 1;
const LOGICAL_UNIT_RESET: u8 = 5;
/// Function complete, and task does not exist (RFC 7143 11.6.1).
const COMPLETE: u8 = 0;
const NO_SUCH_TASK: u8 = 1;
/// A deadline that is never reached.
const FOR_EVER: Duration = Duration::from_secs(1 << 30);

/// The kind of a request that was sent to the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sent {
    Command,
    Reset,
    /// The abort of a command.
    Abort(Tag),
}

/// A request that was sent to the target and has not been answered.
#[derive(Debug)]
struct Flight {
    sent: Sent,
    lun: Lun,
    deadline: Instant,
    /// The channel for the outcome; `None` after a timeout, and for an abort.
    answer: Option<oneshot::Sender<Outcome>>,
}

/// The event that woke the serving loop.
enum Wakeup {
    /// Bytes were received (`true`) or sent (`false`).
    Stepped(Result<bool, LinkError>),
    /// A request arrived, or the last handle to the path was dropped (`None`).
    Asked(Option<Request>),
    /// A deadline passed.
    Late,
    /// The connection has been idle for too long.
    Quiet,
}

/// The task behind a path.
#[derive(Debug)]
pub(crate) struct Driver {
    settings: Settings,
    incoming: mpsc::Receiver<Request>,
    state: watch::Sender<PathState>,
    /// The requests that are not sent yet, oldest first.
    waiting: VecDeque<Request>,
    flights: BTreeMap<Tag, Flight>,
    /// The portal that is tried next.
    portal: usize,
    /// Whether the last handle to the path was dropped.
    closed: bool,
}

impl Driver {
    pub(crate) fn new(
        settings: Settings,
        incoming: mpsc::Receiver<Request>,
        state: watch::Sender<PathState>,
    ) -> Self {
        Self {
            settings,
            incoming,
            state,
            waiting: VecDeque::new(),
            flights: BTreeMap::new(),
            portal: 0,
            closed: false,
        }
    }

    /// Runs until the last handle to the path is dropped.
    pub(crate) async fn run(mut self) {
        let mut pause = self.settings.timeouts.retry;
        while !self.closed {
            let ended = match self.connect().await {
                Ok(link) => {
                    pause = self.settings.timeouts.retry;
                    self.serve(link).await
                }
                Err(error) => error,
            };
            self.flights.clear();
            let connecting = PathState::Connecting(Some(ended.to_string()));
            self.state.send_replace(connecting);
            if !self.closed {
                self.meanwhile(tokio::time::sleep(pause)).await;
            }
            pause = (pause * 2).min(self.settings.timeouts.retry_max);
        }
        self.state.send_replace(PathState::Closed);
    }

    /// Connects to one portal; the next attempt uses the next portal.
    async fn connect(&mut self) -> Result<Link, LinkError> {
        let portals = &self.settings.portals;
        let portal = portals.get(self.portal).ok_or(LinkError::NoPortal)?;
        let link = Link::connect(*portal, self.settings.identity.clone());
        self.portal = (self.portal + 1) % portals.len();
        let link = timeout(self.settings.timeouts.connect, link);
        match self.meanwhile(link).await {
            Some(in_time) => in_time.unwrap_or(Err(LinkError::Silent)),
            None => Err(LinkError::Closed),
        }
    }

    /// Awaits `work` while queueing requests and enforcing their deadlines. Returns `None` if the
    /// path is closed first.
    async fn meanwhile<T>(&mut self, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        loop {
            let deadline = self.waiting.iter().map(|it| it.deadline).min();
            tokio::select! {
                done = &mut work => return Some(done),
                request = self.incoming.recv(), if self.takes_more() => match request {
                    Some(request) => self.waiting.push_back(request),
                    None => {
                        self.closed = true;
                        return None;
                    }
                },
                () = sleep_until(deadline.unwrap_or_else(never)) => self.expire_waiting(),
            }
        }
    }

    fn takes_more(&self) -> bool {
        !self.closed && self.waiting.len() < REQUESTS_MAX
    }

    /// Drops expired requests; their callers see the closed channel as a lost path.
    fn expire_waiting(&mut self) {
        let now = Instant::now();
        self.waiting.retain(|request| request.deadline > now);
    }

    /// Serves a connection until it ends, and returns the reason.
    async fn serve(&mut self, mut link: Link) -> LinkError {
        self.state.send_replace(PathState::Connected);
        let silence = self.settings.timeouts.silence;
        let mut heard = Instant::now();
        let mut pinged = false;
        loop {
            self.submit(&mut link);
            if self.closed && !self.is_awaited() {
                return self.log_out(link).await;
            }
            let quiet = if pinged { silence * 2 } else { silence };
            let next = self.next_deadline();
            let takes_more = self.takes_more();
            let turn = tokio::select! {
                stepped = link.step() => Wakeup::Stepped(stepped),
                request = self.incoming.recv(), if takes_more => Wakeup::Asked(request),
                () = sleep_until(next) => Wakeup::Late,
                () = sleep_until(heard + quiet) => Wakeup::Quiet,
            };
            let done = match turn {
                Wakeup::Stepped(Ok(true)) => {
                    (heard, pinged) = (Instant::now(), false);
                    self.take(&mut link)
                }
                Wakeup::Stepped(other) => other.map(|_| ()),
                Wakeup::Asked(request) => {
                    self.closed |= request.is_none();
                    self.waiting.extend(request);
                    Ok(())
                }
                Wakeup::Late => self.expire(&mut link),
                Wakeup::Quiet if pinged => Err(LinkError::Silent),
                Wakeup::Quiet => {
                    pinged = true;
                    link.session.ping();
                    Ok(())
                }
            };
            if let Err(error) = done {
                return error;
            }
        }
    }

    /// Sends queued requests while the command window is open. Sends nothing while a timed-out
    /// command is still outstanding, so that this command cannot execute after later ones.
    fn submit(&mut self, link: &mut Link) {
        let given_up = |it: &Flight| it.sent == Sent::Command && it.answer.is_none();
        if self.flights.values().any(given_up) {
            return;
        }
        while let Some(request) = self.waiting.pop_front() {
            if request.deadline <= Instant::now() {
                continue;
            }
            let (sent, lun, tag) = match &request.work {
                Work::Command(lun, command) => {
                    (Sent::Command, *lun, link.session.submit(*lun, command))
                }
                Work::Reset(lun) => {
                    let tag = link.session.manage(*lun, LOGICAL_UNIT_RESET, None);
                    (Sent::Reset, *lun, Some(tag))
                }
            };
            let Some(tag) = tag else {
                self.waiting.push_front(request);
                return;
            };
            let flight = Flight {
                sent,
                lun,
                deadline: request.deadline,
                answer: Some(request.answer),
            };
            self.flights.insert(tag, flight);
        }
    }

    fn take(&mut self, link: &mut Link) -> Result<(), LinkError> {
        for event in link.events() {
            match event {
                Event::Done(tag, outcome) => self.land(tag, outcome),
                Event::Managed(tag, response) => self.managed(link, tag, response),
                Event::AskedToLogOut => return Err(LinkError::AskedToLogOut),
                Event::LoggedOut => return Err(LinkError::Hangup),
                Event::LoggedIn | Event::Targets(_) | Event::Pong(_) => {}
            }
        }
        Ok(())
    }

    fn land(&mut self, tag: Tag, outcome: Outcome) {
        let flight = self.flights.remove(&tag);
        if let Some(answer) = flight.and_then(|flight| flight.answer) {
            // The caller may have stopped waiting.
            let _ = answer.send(outcome);
        }
    }

    /// Handles a task management response. The caller of a reset gets its outcome, and an aborted
    /// command is forgotten. A command whose abort was refused stays outstanding until its response
    /// or a reconnect.
    fn managed(&mut self, link: &mut Link, tag: Tag, response: u8) {
        let sent = self.flights.get(&tag).map(|flight| flight.sent);
        if let (Some(Sent::Abort(aborted)), COMPLETE | NO_SUCH_TASK) = (sent, response) {
            self.flights.remove(&aborted);
            link.session.give_up(aborted);
        }
        let outcome = match response {
            COMPLETE => Outcome::Good(Vec::new()),
            _ => Outcome::TaskAborted,
        };
        self.land(tag, outcome);
    }

    fn next_deadline(&self) -> Instant {
        let waiting = self.waiting.iter().map(|it| it.deadline);
        let flying = self.flights.values().map(|it| it.deadline);
        waiting.chain(flying).min().unwrap_or_else(never)
    }

    /// Aborts timed-out commands. If an abort or a reset times out, the connection fails; the login
    /// of the new session then ends the old session's tasks.
    fn expire(&mut self, link: &mut Link) -> Result<(), LinkError> {
        self.expire_waiting();
        let now = Instant::now();
        let timeouts = self.settings.timeouts.abort;
        let late = self.flights.iter_mut();
        let late: Vec<_> = late.filter(|(_, flight)| flight.deadline <= now).collect();
        let mut aborts = Vec::new();
        for (tag, flight) in late {
            if flight.answer.take().is_none() || flight.sent != Sent::Command {
                return Err(LinkError::Silent);
            }
            flight.deadline = now + timeouts;
            aborts.push((*tag, flight.lun));
        }
        for (aborted, lun) in aborts {
            let tag = link.session.manage(lun, ABORT_TASK, Some(aborted));
            let flight = Flight {
                sent: Sent::Abort(aborted),
                lun,
                deadline: now + timeouts,
                answer: None,
            };
            self.flights.insert(tag, flight);
        }
        Ok(())
    }

    /// Logs out, waiting at most the abort timeout for the response.
    async fn log_out(&mut self, link: Link) -> LinkError {
        let timeouts = self.settings.timeouts.abort;
        match timeout(timeouts, link.log_out()).await {
            Ok(Ok(())) => LinkError::Closed,
            Ok(Err(error)) => error,
            Err(_) => LinkError::Silent,
        }
    }

    /// Returns whether any caller still waits for a request that was sent.
    fn is_awaited(&self) -> bool {
        let mut flights = self.flights.values();
        flights.any(|it| it.answer.as_ref().is_some_and(|answer| !answer.is_closed()))
    }
}

fn never() -> Instant {
    Instant::now() + FOR_EVER
}

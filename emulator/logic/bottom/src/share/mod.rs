//! The client of a witness share: locks, reads and writes `witness.log` (reference section 4.1).
//!
//! Duty: hold the file for this node while it is the witness holder, keep what it says current, and
//! notice when the hold is gone. Nodes that do not own the core group wait ArbitrationDelay before
//! they try (reference section 5.2). No copy of the database is kept on a share.

mod messages;
#[cfg(test)]
mod tests;

use base::{IoId, Manager, Outbox, Timers, Timestamp, WitnessLog};
use std::time::Duration;

pub use messages::{Input, Output, ShareOutcome, ShareRequest};

use crate::Context;

/// How often a held share is read to see that it is still there: often enough for a node that is
/// cut off to stop before the server gives the file to another one.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// What this node wants of the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
enum State {
    /// Nothing.
    #[default]
    Idle,
    /// To lock it, after the core group's owner had its chance.
    Waiting,
    /// To lock it.
    ExpectLock,
    /// To read the tag of a file that is locked.
    ExpectTag,
    /// To keep it.
    Held,
}

base::timers! {
    enum Timer {
        Start,
        Check,
        Unlock,
    }
}

/// The client's state.
#[derive(Clone, Debug)]
pub struct Share {
    state: State,
    endpoint: u8,
    arbitration_delay: Duration,
    flight: Option<(IoId, ShareRequest)>,
    next_io: u64,
    /// The server may hold the lock for this node.
    locked: bool,
    /// What the file says, while it is this node's.
    remembered: Option<WitnessLog>,
    /// What of that was told.
    told: Option<WitnessLog>,
    unwritten: Option<WitnessLog>,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Share {
    /// A client that leaves the core group's owner `arbitration_delay` to go first.
    #[must_use]
    pub fn new(arbitration_delay: Duration) -> Self {
        Self {
            state: State::default(),
            endpoint: 0,
            arbitration_delay,
            flight: None,
            next_io: 0,
            locked: false,
            remembered: None,
            told: None,
            unwritten: None,
            timers: Timers::default(),
        }
    }

    /// Whether the file is this node's.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.state == State::Held
    }

    fn arbitrate(&mut self, cx: &Context<'_>, first: bool) {
        match self.state {
            // Asking again proves that the hold is still good.
            State::Held => self.state = State::ExpectLock,
            State::Waiting | State::ExpectLock | State::ExpectTag => {}
            State::Idle if first => self.state = State::ExpectLock,
            State::Idle => {
                self.state = State::Waiting;
                self.timers
                    .set(Timer::Start, cx.now.mono + self.arbitration_delay);
            }
        }
    }

    /// What the old endpoint still answers says nothing about the new one.
    fn configure(&mut self, endpoint: u8) {
        if std::mem::replace(&mut self.endpoint, endpoint) != endpoint {
            self.locked |= self.flight.take().is_some();
            self.release();
        }
    }

    fn release(&mut self) {
        self.state = State::Idle;
        self.timers = Timers::default();
        self.unwritten = None;
        self.remembered = None;
    }

    fn done(
        &mut self,
        cx: &Context<'_>,
        request: ShareRequest,
        outcome: ShareOutcome,
        out: &mut Outbox<Output>,
    ) {
        self.flight = None;
        match (request, outcome) {
            // Nobody said that the lock is gone: try again later, or nobody else ever gets it.
            (ShareRequest::Unlock, ShareOutcome::Unreachable) => self.unlock_later(cx),
            (ShareRequest::Unlock, _) => self.locked = false,
            (_, ShareOutcome::Held) => {
                self.locked = false;
                self.lose(false, out);
            }
            (_, ShareOutcome::Unreachable) => {
                self.locked = true;
                self.lose(true, out);
                self.unlock_later(cx);
            }
            (ShareRequest::Lock(_), _) => {
                self.locked = true;
                if self.state == State::ExpectLock {
                    self.state = State::ExpectTag;
                }
            }
            (ShareRequest::Read, ShareOutcome::Read(log)) if self.state == State::ExpectTag => {
                self.state = State::Held;
                self.remembered = Some(log.unwrap_or_default());
                out.push(Output::Held { log });
            }
            (ShareRequest::Write(log), _) if self.state == State::Held => {
                self.remembered = Some(log);
            }
            (ShareRequest::Read | ShareRequest::Write(_), _) => {}
        }
        if self.state == State::Held {
            self.timers.set(Timer::Check, cx.now.mono + CHECK_INTERVAL);
        }
    }

    fn unlock_later(&mut self, cx: &Context<'_>) {
        self.timers.set(Timer::Unlock, cx.now.mono + CHECK_INTERVAL);
    }

    fn lose(&mut self, unreachable: bool, out: &mut Outbox<Output>) {
        match self.state {
            State::Idle | State::Waiting => return,
            State::Held => out.push(Output::Failed),
            State::ExpectLock | State::ExpectTag => out.push(Output::Lost { unreachable }),
        }
        self.release();
    }

    /// Asks for whatever the state wants next, one operation at a time.
    fn pump(&mut self, out: &mut Outbox<Output>) {
        if self.flight.is_some() {
            return;
        }
        let request = match self.state {
            State::Idle | State::Waiting => {
                if !self.locked || self.timers.is_set(Timer::Unlock) {
                    return;
                }
                ShareRequest::Unlock
            }
            State::ExpectLock => ShareRequest::Lock(self.endpoint),
            State::ExpectTag => ShareRequest::Read,
            State::Held => match self.unwritten.take() {
                Some(log) => ShareRequest::Write(log),
                None => return,
            },
        };
        self.ask(request, out);
    }

    /// Tells what the file says, if that is something else than before.
    fn tell(&mut self, out: &mut Outbox<Output>) {
        if self.told != self.remembered {
            self.told = self.remembered;
            out.push(Output::Remembers { log: self.told });
        }
    }

    fn ask(&mut self, request: ShareRequest, out: &mut Outbox<Output>) {
        self.next_io += 1;
        let io = IoId(self.next_io);
        self.flight = Some((io, request));
        out.push(Output::Share { io, request });
    }
}

impl Manager for Share {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Arbitrate { owns_core_group } => self.arbitrate(cx, owns_core_group),
            Input::Configure { endpoint } => self.configure(endpoint),
            Input::Release => self.release(),
            // Said before the file was given back: whoever has it next may know more.
            Input::Remember(_) if self.remembered.is_none() => {}
            Input::Remember(log) => self.unwritten = Some(log),
            Input::Done { io, outcome } => match self.flight {
                Some((expected, request)) if expected == io => {
                    self.done(cx, request, outcome, out);
                }
                _ => {}
            },
        }
        self.pump(out);
        self.tell(out);
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(timer) = self.timers.pop_due(cx.now.mono) {
            match timer {
                Timer::Start if self.state == State::Waiting => self.state = State::ExpectLock,
                // Through the open file: opening it again would work as well after another node has
                // had it in between.
                Timer::Check if self.state == State::Held && self.flight.is_none() => {
                    self.ask(ShareRequest::Read, out);
                }
                Timer::Start | Timer::Check | Timer::Unlock => {}
            }
        }
        self.pump(out);
    }

    fn check(&self, _cx: &Context<'_>) {
        let waits = matches!(self.state, State::ExpectLock | State::ExpectTag);
        assert!(
            !waits || self.flight.is_some(),
            "{:?} without an operation in flight",
            self.state
        );
    }
}

//! The client of a witness share: locks, reads and writes `witness.log` (reference section 4.1).
//!
//! It keeps the file locked and up to date while this node holds the witness, and reports when the
//! lock is lost. Nodes that do not own the core group wait ArbitrationDelay before they try to lock
//! it (reference section 5.2). A share has no copy of the cluster database.

mod messages;
#[cfg(test)]
mod tests;

use base::{IoId, Manager, Outbox, Timers, Timestamp, WitnessLog};
use std::time::Duration;

pub use messages::{Input, Output, ShareOutcome, ShareRequest};

use crate::Context;

/// How often the locked file is read to verify the lock. A node that is cut off has to stop before
/// the server gives the file to another node.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// This node's claim on the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
enum State {
    /// Neither locked nor wanted.
    #[default]
    Idle,
    /// Waiting for ArbitrationDelay, so that the owner of the core group can lock the file first.
    Waiting,
    /// Locking the file.
    ExpectLock,
    /// Reading the Paxos tag from the locked file.
    ExpectTag,
    /// Locked by this node.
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
    /// The file's content, while this node has it locked.
    remembered: Option<WitnessLog>,
    /// The content that was last reported by `Output::Remembers`.
    told: Option<WitnessLog>,
    unwritten: Option<WitnessLog>,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Share {
    /// Creates a client that gives the owner of the core group a head start of `arbitration_delay`.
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

    /// Returns whether this node has the file locked.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.state == State::Held
    }

    fn arbitrate(&mut self, cx: &Context<'_>, first: bool) {
        match self.state {
            // A repeated arbitration verifies that the lock is still ours.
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

    /// Switches to another endpoint, and ignores the pending reply of the old one.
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
            // The server may still hold the lock for us. Without a retry no other node could get
            // it.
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

    /// Sends the next operation that the state requires, unless one is in flight.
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

    /// Reports the file's content if it has changed.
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
            // Drop the write: it was requested before the lock was released, and the next holder
            // may have written newer content.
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
                // Read through the open handle. Opening the file again would also succeed after
                // another node has held it in between.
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

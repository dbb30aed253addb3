//! The initiator's state machine for one connection, from login to logout.
//!
//! Pass received bytes to [`Initiator::receive`], read [`Initiator::events`], and send
//! [`Initiator::output`]. The caller handles timeouts and reconnects. A new initiator with the same
//! identity is the same I_T nexus.

mod answers;

use std::collections::{BTreeMap, VecDeque};

use super::frame::{Cut, Frame, Framing};
use super::login::{Identity, LoginError, Requester};
use super::negotiation::Parameters;
use super::pdu::{FINAL, Header, IMMEDIATE, NO_TAG, Opcode};
use super::text;
use crate::command::Command;
use crate::identity::Lun;
use crate::outcome::Outcome;

/// The initiator task tag of a pending command or request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tag(pub u32);

/// An event of the connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Login is done; commands may be sent.
    LoggedIn,
    /// A command has ended.
    Done(Tag, Outcome),
    /// A task management function has ended, with its response code: 0 complete.
    Managed(Tag, u8),
    /// The answer to SendTargets: names and their addresses with portal groups.
    Targets(Vec<(String, Vec<String>)>),
    /// The target answered a NOP-Out ping.
    Pong(Tag),
    /// The target wants the initiator to log out, or will drop the connection.
    AskedToLogOut,
    /// The target has confirmed the logout.
    LoggedOut,
}

/// An error that ends the connection.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConnectionError {
    /// The login failed.
    #[error(transparent)]
    Login(#[from] LoginError),
    /// A PDU is damaged or longer than allowed.
    #[error("a PDU from the target is damaged or too long")]
    Frame,
    /// The target rejected a PDU, with this reason code.
    #[error("the target rejected a PDU with reason {0:#04x}")]
    Rejected(u8),
    /// The target violated the protocol.
    #[error("the target does not keep to the protocol: {0}")]
    Protocol(&'static str),
}

/// The largest number of pending commands, even if the target's window is larger.
pub const COMMANDS_MAX: usize = 256;

#[derive(Debug)]
enum Phase {
    Login(Box<Requester>),
    Full,
}

/// A pending command or request.
#[derive(Debug)]
struct Pending {
    lun: Lun,
    /// CmdSN of a command.
    number: u32,
    data_out: Vec<u8>,
    data_in: Vec<u8>,
    data_in_max: usize,
    is_command: bool,
}

/// The initiator's end of a connection.
#[derive(Debug)]
pub struct Initiator {
    phase: Phase,
    parameters: Parameters,
    framing: Framing,
    command_number: u32,
    max_command_number: u32,
    expected_status: u32,
    next_tag: u32,
    pending: BTreeMap<Tag, Pending>,
    text: Vec<u8>,
    events: VecDeque<Event>,
    /// The bytes to send.
    pub output: Vec<u8>,
}

impl Initiator {
    /// Starts a login. `entropy` is the identifier and challenge for mutual CHAP.
    pub fn connect(identity: Identity, entropy: [u8; 17]) -> Self {
        let mut output = Vec::new();
        let parameters = identity.parameters;
        let login = Requester::start(identity, entropy, &mut output);
        Self {
            phase: Phase::Login(Box::new(login)),
            parameters,
            framing: Framing::default(),
            command_number: 1,
            max_command_number: 1,
            expected_status: 0,
            next_tag: 1,
            pending: BTreeMap::new(),
            text: Vec::new(),
            events: VecDeque::new(),
            output,
        }
    }

    /// Drains the events since the last call.
    pub fn events(&mut self) -> impl Iterator<Item = Event> + '_ {
        self.events.drain(..)
    }

    /// Processes bytes from the target, and returns how many were consumed. An error ends the
    /// connection and all pending commands.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<usize, ConnectionError> {
        let data_max = usize::try_from(self.parameters.receive_bytes_max).unwrap_or(usize::MAX);
        let mut done = 0;
        loop {
            let cut = self.framing.cut(&bytes[done..], data_max);
            match cut.map_err(|_| ConnectionError::Frame)? {
                Cut::Need(_) => return Ok(done),
                Cut::Frame(frame) => {
                    done += frame.length;
                    self.take(&frame)?;
                }
            }
        }
    }

    fn take(&mut self, frame: &Frame<'_>) -> Result<(), ConnectionError> {
        let Phase::Login(login) = &mut self.phase else {
            return self.take_full(frame);
        };
        let Some((agreed, expected)) = login.receive(frame, &mut self.output)? else {
            return Ok(());
        };
        self.parameters = agreed;
        self.framing = agreed.framing();
        self.expected_status = expected;
        self.max_command_number = frame.header.get32(32);
        self.phase = Phase::Full;
        self.events.push_back(Event::LoggedIn);
        Ok(())
    }

    /// Sends the Data-Out PDUs of one burst.
    fn send_burst(&mut self, tag: Tag, lun: Lun, transfer: u32, from: usize, data: &[u8]) {
        let piece = usize::try_from(self.parameters.send_bytes_max & !3).unwrap_or(512);
        let pieces = data.len().div_ceil(piece).max(1);
        for (number, at) in (0_u32..).zip((0..pieces).map(|it| it * piece)) {
            let data = &data[at..data.len().min(at + piece)];
            let last = number as usize == pieces - 1;
            let mut header = Header::new(Opcode::DataOut, if last { FINAL } else { 0 }, tag.0);
            header.0[8..16].copy_from_slice(&lun.to_bytes());
            header.put32(20, transfer);
            header.put32(28, self.expected_status);
            header.put32(36, number);
            header.put32(40, u32::try_from(from + at).unwrap_or(u32::MAX));
            self.framing.put(&mut self.output, header, data);
        }
    }

    /// Returns how many more commands the target accepts now.
    pub fn room(&self) -> usize {
        let window = self
            .max_command_number
            .wrapping_sub(self.command_number)
            .wrapping_add(1);
        let window = if window > 1 << 31 { 0 } else { window };
        let commands = self.pending.values().filter(|it| it.is_command).count();
        (window as usize).min(COMMANDS_MAX.saturating_sub(commands))
    }

    /// Returns the negotiated parameters, or the proposed ones before login completes.
    pub fn parameters(&self) -> &Parameters {
        &self.parameters
    }

    /// Returns whether login is complete.
    pub fn is_logged_in(&self) -> bool {
        matches!(self.phase, Phase::Full)
    }

    /// Sends a command. Returns `None` before login or while the command window is full.
    pub fn submit(&mut self, lun: Lun, command: &Command) -> Option<Tag> {
        let data_in_max = usize::try_from(command.data_in_bytes_max()).unwrap_or(usize::MAX);
        let data_out = command.data_out();
        self.submit_raw(lun, command.cdb().as_bytes(), &data_out, data_in_max)
    }

    /// Like [`Self::submit`], for a command given as bytes.
    pub fn submit_raw(
        &mut self,
        lun: Lun,
        cdb: &[u8],
        data_out: &[u8],
        data_in_max: usize,
    ) -> Option<Tag> {
        if !self.is_logged_in() || self.room() == 0 || cdb.len() > 16 {
            return None;
        }
        let data_out = data_out.to_vec();
        let own = self.parameters;
        let limit = |on: bool, most: u32| if on { most as usize } else { 0 };
        let immediate = limit(
            own.immediate_data,
            own.first_burst_bytes.min(own.send_bytes_max),
        );
        let immediate = data_out.len().min(immediate);
        let unsolicited = limit(!own.initial_r2t, own.first_burst_bytes);
        let unsolicited = data_out.len().min(unsolicited).max(immediate);
        let more = unsolicited > immediate;
        let number = self.command_number;
        let tag = self.command_pdu(lun, cdb, &data_out, data_in_max, (immediate, more));
        if more {
            self.send_burst(
                tag,
                lun,
                NO_TAG,
                immediate,
                &data_out[immediate..unsolicited],
            );
        }
        let pending = Pending {
            lun,
            number,
            data_out,
            data_in: Vec::new(),
            data_in_max,
            is_command: true,
        };
        self.pending.insert(tag, pending);
        Some(tag)
    }

    fn command_pdu(
        &mut self,
        lun: Lun,
        cdb: &[u8],
        data_out: &[u8],
        data_in_max: usize,
        (immediate, more): (usize, bool),
    ) -> Tag {
        const READ: u8 = 0x40;
        const WRITE: u8 = 0x20;
        const SIMPLE: u8 = 0x01;
        let tag = self.new_tag();
        let direction = match (data_out.is_empty(), data_in_max) {
            (false, _) => WRITE,
            (true, 0) => 0,
            (true, _) => READ,
        };
        let last = if more { 0 } else { FINAL };
        let mut header = Header::new(Opcode::Command, last | direction | SIMPLE, tag.0);
        header.0[8..16].copy_from_slice(&lun.to_bytes());
        let expected = if data_out.is_empty() {
            data_in_max
        } else {
            data_out.len()
        };
        header.put32(20, u32::try_from(expected).unwrap_or(u32::MAX));
        header.0[32..32 + cdb.len()].copy_from_slice(cdb);
        self.send(header, &data_out[..immediate]);
        tag
    }

    /// Sends a task management function (RFC 7143 11.5.1), from 1 ABORT TASK to 7 TARGET COLD
    /// RESET. `referenced` is the command that ABORT TASK aborts.
    pub fn manage(&mut self, lun: Lun, function: u8, referenced: Option<Tag>) -> Tag {
        let tag = self.new_tag();
        let mut header = Header::new(Opcode::TaskManagement, FINAL | function, tag.0);
        header.0[0] |= IMMEDIATE;
        header.0[8..16].copy_from_slice(&lun.to_bytes());
        header.put32(20, referenced.map_or(NO_TAG, |tag| tag.0));
        let task = referenced.and_then(|tag| self.pending.get(&tag));
        header.put32(32, task.map_or(0, |task| task.number));
        self.send(header, &[]);
        self.expect(tag);
        tag
    }

    /// Sends a ping.
    pub fn ping(&mut self) -> Tag {
        let tag = self.new_tag();
        let mut header = Header::new(Opcode::NopOut, FINAL, tag.0);
        header.0[0] |= IMMEDIATE;
        header.put32(20, NO_TAG);
        self.send(header, &[]);
        self.expect(tag);
        tag
    }

    /// Sends SendTargets in a discovery session.
    pub fn send_targets(&mut self) -> Tag {
        let tag = self.new_tag();
        let mut header = Header::new(Opcode::Text, FINAL, tag.0);
        header.put32(20, NO_TAG);
        let mut text = Vec::new();
        text::push(&mut text, "SendTargets", "All");
        self.send(header, &text);
        self.expect(tag);
        tag
    }

    /// Ends the session; [`Event::LoggedOut`] follows.
    pub fn log_out(&mut self) {
        let tag = self.new_tag();
        let mut header = Header::new(Opcode::Logout, FINAL, tag.0);
        header.0[0] |= IMMEDIATE;
        self.send(header, &[]);
    }

    /// Forgets a timed-out command after ABORT TASK, and returns whether it was pending. A late
    /// response then ends the connection, so that the caller reconnects and the response is never
    /// matched to another command.
    pub fn give_up(&mut self, tag: Tag) -> bool {
        self.pending.remove(&tag).is_some()
    }

    fn expect(&mut self, tag: Tag) {
        let pending = Pending {
            lun: Lun::default(),
            number: 0,
            data_out: Vec::new(),
            data_in: Vec::new(),
            data_in_max: 0,
            is_command: false,
        };
        self.pending.insert(tag, pending);
    }

    fn new_tag(&mut self) -> Tag {
        let tag = Tag(self.next_tag);
        self.next_tag = if tag.0 == NO_TAG - 1 { 1 } else { tag.0 + 1 };
        tag
    }

    fn send(&mut self, mut header: Header, data: &[u8]) {
        header.put32(24, self.command_number);
        header.put32(28, self.expected_status);
        if !header.is_immediate() {
            self.command_number = self.command_number.wrapping_add(1);
        }
        self.framing.put(&mut self.output, header, data);
    }
}

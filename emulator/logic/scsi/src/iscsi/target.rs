//! The target's state machine for a session in the full feature phase.
//!
//! Pass received bytes to [`TargetSession::step`], act on its result, and send
//! [`TargetSession::output`]. The session orders commands, requests write data, splits read data
//! into PDUs and computes residuals. The caller executes the commands.

mod landing;
mod output;
mod respond;
mod text_task;
mod transfer;

use std::collections::{BTreeMap, VecDeque};

pub use output::Output;
pub use respond::Ending;
pub use transfer::Transfer;

use landing::Landing;
use text_task::TextTask;

use super::frame::{Cut, Frame, FrameError, Framing};
use super::login::LoggedIn;
use super::negotiation::Parameters;
use super::pdu::{FINAL, Header, NO_TAG, Opcode, precedes};

/// The command window: the largest number of pending commands.
pub const COMMANDS_MAX: u32 = 128;
/// The largest number of bytes of write data that a session buffers at once.
pub const GATHERED_BYTES_MAX: usize = 64 << 20;

/// The result of [`TargetSession::step`].
#[derive(Debug)]
pub enum Step<'a> {
    /// At least this many bytes are needed in total. Zero means that the next bytes must be read
    /// directly into the buffer of [`TargetSession::landing`].
    Need(usize),
    /// The session has handled the PDU itself.
    Handled,
    /// A command, perhaps with data.
    Command(Command<'a>),
    /// A command whose data is complete now.
    Gathered(Transfer),
    /// A command whose data was out of order or too long. Answer it with a failure; the rest of its
    /// data is ignored.
    Garbled(Transfer),
    /// A task management function; answer with [`TargetSession::managed`].
    Manage(Manage),
    /// SendTargets; answer with [`TargetSession::send_text`].
    SendTargets {
        /// The requested target, or `None` for all that the session may see.
        name: Option<String>,
    },
    /// The session ends. Send the pending output, then close the connection.
    Close(CloseReason),
}

/// Why a session ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CloseReason {
    /// The initiator logged out.
    #[error("the initiator logged out")]
    Logout,
    /// A digest was wrong.
    #[error("a digest was wrong")]
    Digest,
    /// The initiator violated the protocol.
    #[error("the initiator does not keep to the protocol")]
    Protocol,
}

/// A received SCSI command.
#[derive(Debug, Clone, Copy)]
pub struct Command<'a> {
    /// The task, for the response.
    pub task: Task,
    /// The LUN field.
    pub lun: [u8; 8],
    /// The command descriptor block, padded with zeros.
    pub cdb: [u8; 16],
    /// The immediate data.
    pub data: &'a [u8],
    /// Whether unsolicited data follows.
    more: bool,
}

/// The fields of a command that its response needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Task {
    /// The initiator's tag.
    pub tag: u32,
    /// Whether the command returns data.
    pub reads: bool,
    /// Whether the command sends data.
    pub writes: bool,
    /// The expected data transfer length in bytes.
    pub expected: u32,
    /// How many R2T the session has sent for it.
    requests: u32,
}

/// A received task management function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Manage {
    /// The tag to answer with.
    pub tag: u32,
    /// The function: 1 ABORT TASK to 7 TARGET COLD RESET.
    pub function: u8,
    /// The LUN field.
    pub lun: [u8; 8],
    /// The task that ABORT TASK is about.
    pub referenced: u32,
}

/// The response code of a task management function (RFC 7143 11.6.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Managed {
    /// Done.
    Complete = 0,
    /// There is no such task: it may have ended.
    NoSuchTask = 1,
    /// There is no such unit.
    NoSuchUnit = 2,
    /// Task reassignment is not supported.
    NotReassigned = 4,
    /// Not supported.
    NotSupported = 5,
}

/// Why a PDU is rejected (RFC 7143 11.17.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
enum RejectReason {
    DataDigest = 0x02,
    Snack = 0x03,
    Protocol = 0x04,
    NotSupported = 0x05,
    InvalidField = 0x09,
}

/// A session of one connection.
#[derive(Debug)]
pub struct TargetSession {
    parameters: Parameters,
    framing: Framing,
    is_discovery: bool,
    /// StatSN of the next response.
    status_number: u32,
    /// ExpCmdSN.
    command_number: u32,
    next_transfer_tag: u32,
    transfers: BTreeMap<u32, Transfer>,
    /// The commands that wait for buffer space before their data is requested.
    queue: VecDeque<u32>,
    gathered_bytes: usize,
    /// A long data segment that is being received directly into its command's buffer.
    landing: Option<Landing>,
    /// A scratch buffer for the rest of a segment whose command was aborted.
    lost: Vec<u8>,
    /// Buffers of commands that have ended.
    spare: Vec<Vec<u8>>,
    /// A text negotiation that continues with the initiator's next request.
    text: Option<TextTask>,
    /// Whether a ping is unanswered.
    pinged: bool,
    /// The bytes to send.
    pub output: Output,
}

impl TargetSession {
    /// Creates the session that a login has established.
    pub fn new(login: &LoggedIn) -> Self {
        Self {
            parameters: login.parameters,
            framing: login.parameters.framing(),
            is_discovery: login.is_discovery,
            status_number: login.status_number,
            command_number: login.command_number,
            next_transfer_tag: 1,
            transfers: BTreeMap::new(),
            queue: VecDeque::new(),
            gathered_bytes: 0,
            landing: None,
            lost: Vec::new(),
            spare: Vec::new(),
            text: None,
            pinged: false,
            output: Output::default(),
        }
    }

    /// Processes the PDU at the front of `bytes`, and returns how many bytes were consumed.
    pub fn step<'a>(&mut self, bytes: &'a [u8]) -> (usize, Step<'a>) {
        if self.landing.is_some() {
            return (0, self.land());
        }
        let data_max = usize::try_from(self.parameters.receive_bytes_max).unwrap_or(usize::MAX);
        match self.framing.cut(bytes, data_max) {
            Ok(Cut::Need(length)) => match self.begin_landing(bytes) {
                Some(taken) => (taken, Step::Need(0)),
                None => (0, Step::Need(length)),
            },
            Ok(Cut::Frame(frame)) => (frame.length, self.take(frame)),
            Err(FrameError::HeaderDigest) => (0, Step::Close(CloseReason::Digest)),
            Err(FrameError::DataDigest(header)) => {
                self.reject(&header, RejectReason::DataDigest);
                (0, Step::Close(CloseReason::Digest))
            }
            Err(FrameError::TooLong(header)) => (0, self.violation(&header)),
        }
    }

    fn take<'a>(&mut self, frame: Frame<'a>) -> Step<'a> {
        let header = &frame.header;
        let Some(opcode) = header.opcode() else {
            self.reject(header, RejectReason::NotSupported);
            return Step::Handled;
        };
        let ordered = !matches!(opcode, Opcode::DataOut | Opcode::Snack);
        if ordered && !header.is_immediate() {
            match self.in_order(header.get32(24)) {
                Sequence::Next => self.command_number = self.command_number.wrapping_add(1),
                Sequence::Outside => return Step::Handled,
                Sequence::Gap => return self.violation(header),
            }
        }
        match opcode {
            Opcode::Command if !self.is_discovery => self.command(frame),
            Opcode::DataOut => self.data_out(frame),
            Opcode::TaskManagement if !self.is_discovery => Step::Manage(manage(header)),
            Opcode::NopOut => self.nop_out(frame),
            Opcode::Text => self.text(&frame),
            Opcode::Logout => self.logout(header),
            Opcode::Snack => {
                self.reject(header, RejectReason::Snack);
                Step::Handled
            }
            _ => self.violation(header),
        }
    }

    /// Classifies a CmdSN. One outside the window is ignored (RFC 7143 4.2.2.1). A gap inside the
    /// window is an error, because the single connection keeps the order.
    fn in_order(&self, number: u32) -> Sequence {
        if number == self.command_number && self.room() > 0 {
            return Sequence::Next;
        }
        let last = self.max_command_number();
        let inside = !precedes(number, self.command_number) && !precedes(last, number);
        if inside {
            Sequence::Gap
        } else {
            Sequence::Outside
        }
    }

    fn room(&self) -> u32 {
        COMMANDS_MAX.saturating_sub(u32::try_from(self.transfers.len()).unwrap_or(COMMANDS_MAX))
    }

    fn max_command_number(&self) -> u32 {
        self.command_number
            .wrapping_add(self.room())
            .wrapping_sub(1)
    }

    fn command<'a>(&mut self, frame: Frame<'a>) -> Step<'a> {
        let header = &frame.header;
        let flags = header.flags();
        let mut cdb = [0; 16];
        cdb.copy_from_slice(&header.0[32..48]);
        let reads = flags & 0x40 != 0;
        let writes = flags & 0x20 != 0;
        let tag = header.task_tag();
        let expected = header.get32(20);
        let too_much = frame.data.len() > usize::try_from(expected).unwrap_or(usize::MAX);
        let unwanted = !frame.data.is_empty() && (!writes || !self.parameters.immediate_data);
        let both = reads && writes;
        if too_much || unwanted || both || tag == NO_TAG || self.transfers.contains_key(&tag) {
            self.reject(header, RejectReason::InvalidField);
            return Step::Handled;
        }
        let task = Task {
            tag,
            reads,
            writes,
            expected,
            requests: 0,
        };
        let more = writes && !header.is_final();
        Step::Command(Command {
            task,
            lun: header.lun(),
            cdb,
            data: frame.data,
            more,
        })
    }

    fn nop_out<'a>(&mut self, frame: Frame<'a>) -> Step<'a> {
        let header = &frame.header;
        if header.task_tag() == NO_TAG {
            self.pinged = false;
            return Step::Handled;
        }
        let mut reply = Header::new(Opcode::NopIn, FINAL, header.task_tag());
        reply.0[8..16].copy_from_slice(&header.lun());
        reply.put32(20, NO_TAG);
        let room = usize::try_from(self.parameters.send_bytes_max).unwrap_or(usize::MAX);
        let echo = &frame.data[..frame.data.len().min(room)];
        self.send_status(reply, echo);
        Step::Handled
    }

    /// Pings the initiator. Returns `false` if the previous ping was not answered.
    pub fn ping(&mut self) -> bool {
        let alive = !self.pinged;
        self.pinged = true;
        let mut header = Header::new(Opcode::NopIn, FINAL, NO_TAG);
        header.put32(20, self.new_tag());
        self.put_numbers(&mut header);
        header.put32(24, self.status_number);
        self.framing.put(&mut self.output.bytes, header, &[]);
        alive
    }

    /// Asks the initiator to log out within a time, in seconds.
    pub fn ask_to_log_out(&mut self, seconds: u16) {
        let mut header = Header::new(Opcode::AsyncMessage, FINAL, NO_TAG);
        header.put32(20, NO_TAG);
        header.0[36] = 1;
        header.put16(42, seconds);
        self.send_status(header, &[]);
    }

    fn logout<'a>(&mut self, header: &Header) -> Step<'a> {
        const FOR_RECOVERY: u8 = 2;
        const RECOVERY_NOT_SUPPORTED: u8 = 2;
        let recovers = header.flags() & 0x7f == FOR_RECOVERY;
        let mut reply = Header::new(Opcode::LogoutResponse, FINAL, header.task_tag());
        reply.0[2] = if recovers { RECOVERY_NOT_SUPPORTED } else { 0 };
        reply.put16(40, self.parameters.time_to_wait);
        reply.put16(42, self.parameters.time_to_retain);
        self.send_status(reply, &[]);
        if recovers {
            Step::Handled
        } else {
            Step::Close(CloseReason::Logout)
        }
    }

    /// Answers a task management function.
    pub fn managed(&mut self, request: &Manage, outcome: Managed) {
        let mut header = Header::new(Opcode::TaskManagementResponse, FINAL, request.tag);
        header.0[2] = outcome as u8;
        self.send_status(header, &[]);
    }

    fn reject(&mut self, rejected: &Header, reason: RejectReason) {
        let mut header = Header::new(Opcode::Reject, FINAL, NO_TAG);
        header.0[2] = reason as u8;
        self.send_status(header, &rejected.0);
    }

    fn violation<'a>(&mut self, header: &Header) -> Step<'a> {
        self.reject(header, RejectReason::Protocol);
        Step::Close(CloseReason::Protocol)
    }

    fn new_tag(&mut self) -> u32 {
        let tag = self.next_transfer_tag;
        self.next_transfer_tag = if tag == NO_TAG - 1 { 1 } else { tag + 1 };
        tag
    }

    /// Sends a PDU that advances StatSN.
    fn send_status(&mut self, mut header: Header, data: &[u8]) {
        self.put_status(&mut header);
        self.framing.put(&mut self.output.bytes, header, data);
    }

    fn put_status(&mut self, header: &mut Header) {
        header.put32(24, self.status_number);
        self.status_number = self.status_number.wrapping_add(1);
        self.put_numbers(header);
    }

    fn put_numbers(&self, header: &mut Header) {
        header.put32(28, self.command_number);
        header.put32(32, self.max_command_number());
    }
}

enum Sequence {
    Next,
    Outside,
    Gap,
}

fn manage(header: &Header) -> Manage {
    Manage {
        tag: header.task_tag(),
        function: header.flags() & 0x7f,
        lun: header.lun(),
        referenced: header.get32(20),
    }
}

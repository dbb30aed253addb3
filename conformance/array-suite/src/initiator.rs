//! An initiator with a session, and persistent reservation commands as bytes.

use std::thread;
use std::time::{Duration, Instant};

use libiscsi::{Answer, Error, Function, InitiatorSession, Library, Login};

use crate::Array;
use crate::address::DEFAULT_NAMES;
use crate::answer::{UNIT_ATTENTION, attention};
use crate::command::{Command, KEYS_BYTES, describe};
use crate::identity::Designator;
use crate::safety::Scratch;
use crate::transcript::Transcript;
use conformance::Stop;

/// Service actions of PERSISTENT RESERVE OUT.
pub(super) const REGISTER: u8 = 0;
pub(super) const RESERVE: u8 = 1;
pub(super) const RELEASE: u8 = 2;
pub(super) const CLEAR: u8 = 3;
pub(super) const PREEMPT: u8 = 4;
pub(super) const PREEMPT_AND_ABORT: u8 = 5;
pub(super) const REGISTER_AND_IGNORE: u8 = 6;
pub(super) const REGISTER_AND_MOVE: u8 = 7;
pub(super) const REPLACE_LOST: u8 = 8;

/// Service actions of PERSISTENT RESERVE IN.
pub(super) const READ_KEYS: u8 = 0;
pub(super) const READ_RESERVATION: u8 = 1;
pub(super) const REPORT_CAPABILITIES: u8 = 2;
pub(super) const READ_FULL_STATUS: u8 = 3;

/// Flags of the parameter list.
pub(super) const APTPL: u8 = 1;
pub(super) const ALL_TG_PT: u8 = 4;
pub(super) const SPEC_I_PT: u8 = 8;

/// The usual allocation length, with room for all data. It is not the largest possible one, because
/// some targets do not answer that; one case tries it.
pub(super) const ALL: u16 = KEYS_BYTES;

/// A PERSISTENT RESERVE OUT command with a basic parameter list.
#[derive(Debug, Clone, Default)]
pub(super) struct Out {
    pub action: u8,
    pub key: u64,
    /// SERVICE ACTION RESERVATION KEY.
    pub other: u64,
    pub kind: u8,
    pub scope: u8,
    pub flags: u8,
    /// Data that follows the 24 bytes of the basic list.
    pub more: Vec<u8>,
}

impl Out {
    pub(super) fn new(action: u8, key: u64, other: u64) -> Self {
        Self {
            action,
            key,
            other,
            ..Self::default()
        }
    }

    /// Sets the reservation type.
    pub(super) fn of_type(mut self, kind: u8) -> Self {
        self.kind = kind;
        self
    }

    pub(super) fn flagged(mut self, flags: u8) -> Self {
        self.flags = flags;
        self
    }

    pub(super) fn list(&self) -> Vec<u8> {
        let mut list = Vec::with_capacity(24 + self.more.len());
        list.extend_from_slice(&self.key.to_be_bytes());
        list.extend_from_slice(&self.other.to_be_bytes());
        list.extend_from_slice(&[0, 0, 0, 0, self.flags, 0, 0, 0]);
        list.extend_from_slice(&self.more);
        list
    }
}

/// A REGISTER AND MOVE command.
#[derive(Debug, Clone)]
pub(super) struct Move {
    pub key: u64,
    pub other: u64,
    /// Whether the sender is unregistered by the move.
    pub unregister: bool,
    /// Relative target port identifier of the receiver.
    pub port: u16,
    pub transport_id: Vec<u8>,
}

impl Move {
    fn list(&self) -> Vec<u8> {
        let mut list = Vec::with_capacity(24 + self.transport_id.len());
        list.extend_from_slice(&self.key.to_be_bytes());
        list.extend_from_slice(&self.other.to_be_bytes());
        list.extend_from_slice(&[0, u8::from(self.unregister) << 1]);
        list.extend_from_slice(&self.port.to_be_bytes());
        let length = u32::try_from(self.transport_id.len()).unwrap_or(u32::MAX);
        list.extend_from_slice(&length.to_be_bytes());
        list.extend_from_slice(&self.transport_id);
        list
    }
}

/// Returns the command descriptor block of PERSISTENT RESERVE OUT.
pub(super) fn out_cdb(action: u8, scope_and_type: u8, length: usize) -> [u8; 10] {
    let length = u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes();
    let [a, b, c, d] = length;
    [0x5f, action, scope_and_type, 0, 0, a, b, c, d, 0]
}

/// The random part of the session identifier (ISID) of the initiators that cases use.
const ISID: u32 = 0x00a1_1ce5;
/// How long a target may take to accept logins after a cold reset.
const RESTART_TIMEOUT: Duration = Duration::from_secs(60);
const LOGIN_PAUSE: Duration = Duration::from_millis(200);

/// Commands that leave state until the session ends: RESERVE(6), RESERVE(10), PREVENT ALLOW MEDIUM
/// REMOVAL.
const BINDING: [u8; 3] = [0x16, 0x56, 0x1e];

/// An initiator with a session.
#[derive(Debug)]
pub(super) struct Initiator {
    library: Library,
    login: Login,
    lun: u16,
    session: Option<InitiatorSession>,
    /// Whether the next case may use the session: it has not been replaced by a new login, all its
    /// commands were answered, and it has left no state at the target that CLEAR does not remove.
    pub is_reusable: bool,
    /// The name used in the transcript.
    name: String,
    scratch_block: u32,
    transcript: Transcript,
}

/// Returns the failure for a request that got no reply.
fn silent(request: &str, error: &Error) -> Stop {
    Stop::Failed(format!("{request} got {error}"))
}

impl Initiator {
    /// Logs in as the initiator with this index, leaving unit attentions pending.
    pub(super) fn open(
        library: &Library,
        array: &Array,
        index: usize,
        qualifier: u16,
    ) -> Result<Self, Error> {
        // Roles that share an initiator name must still be different I_T nexuses, so vary the ISID.
        let shares = index.saturating_sub(array.accounts.count() - 1);
        let isid = ISID + (u32::try_from(shares).unwrap_or_default() << 16);
        let login = array
            .accounts
            .login(&array.address, index, (isid, qualifier));
        let session = InitiatorSession::open(library, &login)?;
        Ok(Self {
            library: library.clone(),
            login,
            lun: array.address.lun,
            session: Some(session),
            is_reusable: true,
            name: format!("{}/{qualifier}", DEFAULT_NAMES[index]),
            scratch_block: array.scratch.as_ref().map_or(0, Scratch::block),
            transcript: array.options.transcript.clone(),
        })
    }

    /// Sends a command that reads up to `data_in_max` bytes, or writes, or does neither.
    pub(super) fn send(
        &mut self,
        cdb: &[u8],
        data_out: &[u8],
        data_in_max: usize,
    ) -> Result<Answer, Stop> {
        let session = self.session.as_mut();
        let session = session.ok_or_else(|| Stop::Inconclusive("no session".to_owned()))?;
        let sent = Instant::now();
        let answer = session.command(self.lun, cdb, data_out, data_in_max);
        let answer = answer.map_err(|error| error.to_string());
        self.is_reusable &= answer.is_ok() && !cdb.first().is_some_and(|it| BINDING.contains(it));
        let command = (cdb, data_out);
        self.transcript
            .exchange(&self.name, command, answer.as_ref(), sent);
        answer.map_err(|error| {
            let operation = match cdb.first() {
                Some(0x5e) => " (PERSISTENT RESERVE IN)",
                Some(0x5f) => " (PERSISTENT RESERVE OUT)",
                _ => "",
            };
            Stop::Failed(format!(
                "{}{operation} got {error}",
                describe(cdb, data_out)
            ))
        })
    }

    pub(super) fn test_unit_ready(&mut self) -> Result<Answer, Stop> {
        self.send(&[0; 6], &[], 0)
    }

    /// Consumes and returns all pending unit attentions.
    pub(super) fn attentions(&mut self) -> Result<Vec<u16>, Stop> {
        let mut found = Vec::new();
        for _ in 0..16 {
            match self.test_unit_ready()?.sense {
                Some((UNIT_ATTENTION, code)) => found.push(code),
                _ => return Ok(found),
            }
        }
        let last = found.last().copied().unwrap_or_default();
        let last = attention(last);
        Err(Stop::Failed(format!(
            "unit attentions have no end; the last is {last}"
        )))
    }

    pub(super) fn run(&mut self, command: &Command) -> Result<Answer, Stop> {
        self.send(&command.cdb, &command.data_out, command.data_in_max)
    }

    pub(super) fn reserve_in(&mut self, action: u8, allocation: u16) -> Result<Answer, Stop> {
        self.run(&Command::reserve_in(action, allocation))
    }

    pub(super) fn reserve_out(&mut self, out: &Out) -> Result<Answer, Stop> {
        self.run(&Command::reserve_out(out))
    }

    pub(super) fn register_and_move(&mut self, kind: u8, it: &Move) -> Result<Answer, Stop> {
        let list = it.list();
        let cdb = out_cdb(REGISTER_AND_MOVE, kind, list.len());
        self.send(&cdb, &list, 0)
    }

    pub(super) fn manage(&mut self, function: Function) -> Result<u32, Stop> {
        let session = self.session.as_mut();
        let session = session.ok_or_else(|| Stop::Inconclusive("no session".to_owned()))?;
        self.is_reusable = false;
        let response = session.manage(self.lun, function);
        let line = || format!("{}: {function:?} -> {response:?}", self.name);
        self.transcript.line(line);
        response.map_err(|error| silent("task management", &error))
    }

    /// Reads the block size in bytes.
    pub(super) fn block_bytes(&mut self) -> Result<usize, Stop> {
        let answer = self.send(&[0x25, 0, 0, 0, 0, 0, 0, 0, 0, 0], &[], 8)?;
        let length = answer.data.get(4..8).and_then(|it| it.try_into().ok());
        let length: Option<[u8; 4]> = length;
        match length.map(u32::from_be_bytes) {
            Some(length @ 512..=65536) => Ok(usize::try_from(length).unwrap_or(512)),
            _ => Err(Stop::Failed(
                "READ CAPACITY reports no valid block length".to_owned(),
            )),
        }
    }

    /// Reads one block.
    pub(super) fn read(&mut self, block: u32) -> Result<Answer, Stop> {
        let length = self.block_bytes()?;
        self.run(&Command::read(block, 1, length))
    }

    /// Reads the scratch block, the one block that cases write to.
    pub(super) fn read_block(&mut self) -> Result<Answer, Stop> {
        self.read(self.scratch_block)
    }

    /// Writes the scratch block.
    pub(super) fn write_block(&mut self, data: &[u8]) -> Result<Answer, Stop> {
        self.run(&Command::write(self.scratch_block, data))
    }

    pub(super) fn scratch_block(&self) -> u32 {
        self.scratch_block
    }

    /// Ends the session with a logout.
    pub(super) fn log_out(&mut self) -> Result<(), Stop> {
        self.is_reusable = false;
        match self.session.take() {
            Some(session) => session.logout().map_err(|error| silent("a logout", &error)),
            None => Ok(()),
        }
    }

    /// Breaks the connection without a logout.
    pub(super) fn drop_connection(&mut self) {
        (self.session, self.is_reusable) = (None, false);
    }

    /// Logs in again with the same ISID, which gives the same I_T nexus if the target port is the
    /// same.
    pub(super) fn log_in(&mut self) -> Result<(), Stop> {
        self.is_reusable = false;
        let session = InitiatorSession::open(&self.library, &self.login);
        self.session = Some(session.map_err(|error| Stop::Failed(error.to_string()))?);
        Ok(())
    }

    /// Logs in after a cold reset. An array may refuse logins, or drop them, while it restarts.
    pub(super) fn log_in_after_reset(&mut self) -> Result<(), Stop> {
        let start = Instant::now();
        loop {
            self.drop_connection();
            match self.log_in().and_then(|()| self.attentions()) {
                Err(_) if start.elapsed() < RESTART_TIMEOUT => thread::sleep(LOGIN_PAUSE),
                outcome => return outcome.map(drop),
            }
        }
    }

    /// Logs in with another ISID qualifier, and so as another I_T nexus. This initiator's previous
    /// session ends.
    pub(super) fn log_in_as(&mut self, qualifier: u16) -> Result<(), Stop> {
        self.login.qualifier = qualifier;
        self.log_in()
    }

    /// Logs in again while the old session is open, which the target must then end.
    pub(super) fn reinstate(&mut self) -> Result<(), Stop> {
        let old = self.session.take();
        let outcome = self.log_in();
        drop(old);
        outcome
    }

    /// Reads the relative target port identifier of the session's target port.
    pub(super) fn relative_port(&mut self) -> Result<u16, Stop> {
        let page = self.identification()?;
        let port = page
            .iter()
            .find(|one| one.association == 1 && one.kind == 4);
        let bytes = port.and_then(|one| one.bytes.get(2..4)?.try_into().ok());
        let none = "page 83h reports no relative target port identifier";
        let bytes: [u8; 2] = bytes.ok_or_else(|| Stop::NotApplicable(none.to_owned()))?;
        Ok(u16::from_be_bytes(bytes))
    }

    /// Reads the designators of VPD page 83h; empty if the unit has no such page.
    pub(super) fn identification(&mut self) -> Result<Vec<Designator>, Stop> {
        let answer = self.send(&[0x12, 1, 0x83, 0x10, 0, 0], &[], 4096)?;
        Ok(Designator::parse(&answer.data))
    }

    /// Returns the initiator port name: iSCSI name and session identifier.
    pub(super) fn port_name(&self) -> String {
        let name = &self.login.initiator;
        let isid = self.login.isid;
        format!("{name},i,0x80{isid:06x}{:04x}", self.login.qualifier)
    }

    /// Returns the padded TransportID with the session identifier (format 01b).
    pub(super) fn transport_id(&self) -> Vec<u8> {
        transport_id(0x45, &self.port_name())
    }

    /// Returns the TransportID with only the initiator's name (format 00b), which covers all
    /// sessions of that name.
    pub(super) fn device_transport_id(&self) -> Vec<u8> {
        transport_id(0x05, &self.login.initiator)
    }
}

fn transport_id(first: u8, name: &str) -> Vec<u8> {
    let mut text = name.as_bytes().to_vec();
    text.push(0);
    text.resize(text.len().next_multiple_of(4).max(20), 0);
    let length = u16::try_from(text.len()).unwrap_or(u16::MAX).to_be_bytes();
    let mut id = vec![first, 0, length[0], length[1]];
    id.append(&mut text);
    id
}

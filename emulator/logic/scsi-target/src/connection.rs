//! One iSCSI connection to the target, without I/O.
//!
//! It connects the session state machine of `scsi` to the target. The caller handles the socket and
//! syncs writes between calls.

mod full;

use std::collections::BTreeSet;

use scsi::iscsi::frame::{Cut, Framing};
use scsi::iscsi::login::{LoggedIn, LoginProgress, LoginStatus, Policy, Responder};
use scsi::iscsi::negotiation::DEFAULT_SEGMENT_BYTES;
use scsi::iscsi::target::{CloseReason, Output, Step, TargetSession};
use scsi::iscsi::text;
use scsi::{InitiatorPort, Lun, NexusId};

use full::Full;

use crate::config::PortId;
use crate::response::Response;
use crate::store::{Store, StoreError};
use crate::target::Target;

/// Durable storage for the reservations that survive power loss.
pub trait Vault {
    /// Replaces a unit's record atomically and durably. An empty record means that no state
    /// persists.
    fn save(&mut self, lun: Lun, record: &[u8]) -> Result<(), SaveFailed>;
}

/// The error for a reservation record that could not be saved. The unit then fails closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the reservations could not be saved")]
pub struct SaveFailed;

/// The settings of a network portal.
#[derive(Debug, Clone)]
pub struct Portal {
    /// The target port that it belongs to.
    pub port: PortId,
    /// The rules for authentication and negotiation.
    pub policy: Policy,
    /// The addresses that discovery returns, with their portal group tags, such as
    /// `1.2.3.4:3260,1`.
    pub addresses: Vec<String>,
}

/// Why a connection ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Closed {
    /// The login was refused.
    #[error("the login was refused: {0}")]
    Refused(LoginStatus),
    /// The session ended.
    #[error(transparent)]
    Session(CloseReason),
    /// A newer session of the same nexus has taken over, or the target was reset.
    #[error("a newer session of the same initiator port has taken over, or the target was reset")]
    Replaced,
}

/// The caller's next step after [`Connection::receive`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// At least this many unconsumed bytes are needed.
    Need(usize),
    /// Send the output, then call again with the remaining bytes.
    Flush,
    /// Send the output, then close the connection.
    Close(Closed),
}

/// The amount of output at which processing pauses so that it can be sent.
const OUTPUT_BYTES_MAX: usize = 1 << 20;

enum Phase {
    Login(Box<Responder>),
    /// A discovery session.
    Discovery(Box<TargetSession>),
    Full(Box<Full>),
}

/// One iSCSI connection to the target.
pub struct Connection {
    portal: Portal,
    phase: Phase,
    login_output: Output,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection")
            .field("nexus", &self.nexus())
            .finish_non_exhaustive()
    }
}

impl Connection {
    /// Creates a connection to a portal. `entropy` is for the CHAP challenge.
    pub fn new(portal: Portal, handle: u16, entropy: [u8; 17]) -> Self {
        let login = Responder::new(portal.policy.clone(), handle, entropy);
        Self {
            portal,
            phase: Phase::Login(Box::new(login)),
            login_output: Output::default(),
        }
    }

    /// Returns the connection's target port.
    pub fn port(&self) -> PortId {
        self.portal.port
    }

    /// Returns the nexus, after login.
    pub fn nexus(&self) -> Option<NexusId> {
        match &self.phase {
            Phase::Full(full) => Some(full.nexus),
            _ => None,
        }
    }

    /// Returns the units that received commands since the last call, so that the caller can delay
    /// slow units.
    pub fn take_touched(&mut self) -> BTreeSet<Lun> {
        match &mut self.phase {
            Phase::Full(full) => std::mem::take(&mut full.touched),
            _ => BTreeSet::new(),
        }
    }

    /// Returns whether this connection requested a cold reset, after which all connections must be
    /// closed.
    pub fn has_reset_target(&self) -> bool {
        matches!(&self.phase, Phase::Full(full) if full.reset)
    }

    /// Returns whether a command runs in the background. If so, call [`Self::look_again`]
    /// periodically.
    pub fn is_waiting(&self) -> bool {
        matches!(&self.phase, Phase::Full(full) if !full.sanitizes.is_empty())
    }

    /// Answers commands that have ended meanwhile.
    pub fn look_again<S: Store>(&mut self, target: &mut Target<S>) {
        if let Phase::Full(full) = &mut self.phase
            && full.is_current(target)
        {
            full.answer_sanitizes(target);
        }
    }

    /// Returns the buffer for the rest of a long data segment, if one is being received. Report the
    /// bytes written with [`Self::landed`], and do not pass them to [`Self::receive`].
    pub fn landing(&mut self) -> Option<&mut [u8]> {
        match &mut self.phase {
            Phase::Full(full) => full.session.landing(),
            _ => None,
        }
    }

    /// Records that `bytes` bytes were written to the buffer of [`Self::landing`].
    pub fn landed(&mut self, bytes: usize) {
        if let Phase::Full(full) = &mut self.phase {
            full.session.landed(bytes);
        }
    }

    /// Returns the send buffer, which the caller clears after sending.
    pub fn output(&mut self) -> &mut Output {
        match &mut self.phase {
            Phase::Login(_) => &mut self.login_output,
            Phase::Discovery(session) => &mut session.output,
            Phase::Full(full) => &mut full.session.output,
        }
    }

    /// Processes bytes from the initiator, and returns how many were consumed.
    pub fn receive<S: Store>(
        &mut self,
        target: &mut Target<S>,
        vault: &mut impl Vault,
        bytes: &[u8],
    ) -> (usize, Progress) {
        let mut done = 0;
        loop {
            let rest = &bytes[done..];
            let (taken, progress) = match &mut self.phase {
                Phase::Login(_) => self.log_in(target, rest),
                Phase::Discovery(session) => discover(&self.portal, session, rest),
                Phase::Full(full) => full.step(target, vault, &self.portal, rest),
            };
            done += taken;
            match progress {
                Some(progress) => return (done, progress),
                None if self.output().len() >= OUTPUT_BYTES_MAX => return (done, Progress::Flush),
                None => {}
            }
        }
    }

    fn log_in<S: Store>(
        &mut self,
        target: &mut Target<S>,
        bytes: &[u8],
    ) -> (usize, Option<Progress>) {
        let Phase::Login(login) = &mut self.phase else {
            return (0, None);
        };
        let frame = match Framing::default().cut(bytes, DEFAULT_SEGMENT_BYTES as usize) {
            Ok(Cut::Frame(frame)) => frame,
            Ok(Cut::Need(length)) => return (0, Some(Progress::Need(length))),
            Err(_) => {
                return (
                    0,
                    Some(Progress::Close(Closed::Session(CloseReason::Protocol))),
                );
            }
        };
        match login.receive(&frame, &mut self.login_output.bytes) {
            LoginProgress::Continues => (frame.length, None),
            LoginProgress::Refused(status) => {
                (frame.length, Some(Progress::Close(Closed::Refused(status))))
            }
            LoginProgress::Done(login) => (frame.length, self.logged_in(target, &login)),
        }
    }

    /// Starts the session. The login response is sent first, because digests begin after it.
    fn logged_in<S: Store>(
        &mut self,
        target: &mut Target<S>,
        login: &LoggedIn,
    ) -> Option<Progress> {
        let mut session = TargetSession::new(login);
        session.output = std::mem::take(&mut self.login_output);
        if login.is_discovery {
            self.phase = Phase::Discovery(Box::new(session));
            return None;
        }
        let Some(nexus) = enter(target, &login.initiator, self.portal.port) else {
            let refused = Closed::Refused(LoginStatus::OutOfResources);
            return Some(Progress::Close(refused));
        };
        let number = target.session_number(nexus);
        self.phase = Phase::Full(Box::new(Full::new(session, nexus, number)));
        None
    }

    /// Returns the units that must be synced before the waiting responses are sent.
    pub fn unsynced(&self) -> Vec<Lun> {
        let Phase::Full(full) = &self.phase else {
            return Vec::new();
        };
        let mut luns: Vec<Lun> = full.unsynced.iter().map(|(lun, ..)| *lun).collect();
        luns.sort_unstable();
        luns.dedup();
        luns
    }

    /// Sends the responses that waited for a unit's sync, with its result.
    pub fn synced(&mut self, lun: Lun, outcome: Result<(), StoreError>) {
        let Phase::Full(full) = &mut self.phase else {
            return;
        };
        for (at, task, mut ending) in std::mem::take(&mut full.unsynced) {
            if at != lun {
                full.unsynced.push((at, task, ending));
                continue;
            }
            if let Err(error) = outcome {
                let failed = Response::sync_failed(error);
                ending.status = failed.status;
                ending.sense = failed.sense_bytes();
            }
            let place = full.session.begin();
            full.session.end(&task, place, &ending);
        }
    }

    /// Pings the initiator. Returns `false` if the previous ping was not answered.
    pub fn ping(&mut self) -> bool {
        match &mut self.phase {
            Phase::Full(full) => full.session.ping(),
            _ => false,
        }
    }

    /// Asks the initiator to log out within a time, in seconds.
    pub fn ask_to_log_out(&mut self, seconds: u16) {
        if let Phase::Full(full) = &mut self.phase {
            full.session.ask_to_log_out(seconds);
        }
    }

    /// Detaches the nexus of a closed connection, unless a newer session has taken it over.
    pub fn close<S: Store>(self, target: &mut Target<S>) {
        if let Phase::Full(full) = self.phase
            && full.is_current(target)
        {
            target.detach(full.nexus);
        }
    }
}

/// Attaches a nexus, and first ends its existing session (reinstatement, RFC 7143 6.3.5).
fn enter<S: Store>(
    target: &mut Target<S>,
    initiator: &InitiatorPort,
    port: PortId,
) -> Option<NexusId> {
    if let Some(old) = target.session(initiator, port) {
        target.detach(old);
    }
    target.attach(initiator, port)
}

fn discover(
    portal: &Portal,
    session: &mut TargetSession,
    bytes: &[u8],
) -> (usize, Option<Progress>) {
    let (done, step) = session.step(bytes);
    let progress = match step {
        Step::Need(length) => Some(Progress::Need(length)),
        Step::Close(reason) => Some(Progress::Close(Closed::Session(reason))),
        Step::SendTargets { name } => {
            session.send_text(&targets(portal, name.as_deref()));
            None
        }
        _ => None,
    };
    (done, progress)
}

/// Returns the response to SendTargets, which is empty if it names another target.
fn targets(portal: &Portal, name: Option<&str>) -> Vec<u8> {
    let mut told = Vec::new();
    if name.is_some_and(|name| name != portal.policy.target_name) {
        return told;
    }
    text::push(&mut told, "TargetName", &portal.policy.target_name);
    portal
        .addresses
        .iter()
        .for_each(|it| text::push(&mut told, "TargetAddress", it));
    told
}

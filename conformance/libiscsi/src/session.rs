//! A session: login, commands, task management, and an end with or without a logout.
//!
//! Commands use the library's asynchronous calls with memory of ours that outlives them: its
//! synchronous ones leave a pointer to their stack behind when a connection breaks.
#![expect(unsafe_code, reason = "calls a foreign library")]

use std::ffi::{CStr, CString, c_int, c_void};
use std::os::fd::BorrowedFd;
use std::ptr;

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::generated::v1_19::{ISCSI_SESSION_NORMAL, iscsi_context, iscsi_data, scsi_task};
use crate::library::Library;

/// An error of a session.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A name holds a zero byte.
    #[error("names must not hold zero bytes")]
    Name,
    /// No connection, or not with these credentials.
    #[error("cannot log in to {portal}: {why}")]
    Login {
        /// The portal's address and port.
        portal: String,
        /// The library's error message.
        why: String,
    },
    /// The connection broke or the target did not answer in time.
    #[error("no answer: {0}")]
    Silent(String),
}

/// The parameters of a login.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Login {
    /// `address:port` of the portal.
    pub portal: String,
    /// The target's iSCSI name.
    pub target: String,
    /// The initiator's iSCSI name.
    pub initiator: String,
    /// The random part of the initiator session identifier: 24 bits.
    pub isid: u32,
    /// The qualifier of the initiator session identifier.
    pub qualifier: u16,
    /// CHAP: user and secret.
    pub credentials: Option<(String, String)>,
}

/// The result of a SCSI command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The SCSI status.
    pub status: u8,
    /// With CHECK CONDITION: sense key, and additional sense code with its qualifier.
    pub sense: Option<(u8, u16)>,
    /// With GOOD: the data that was read.
    pub data: Vec<u8>,
}

const CHECK_CONDITION: c_int = 2;

impl Answer {
    pub(crate) fn new(status: c_int, (key, code): (u32, c_int), data: Vec<u8>) -> Self {
        let key = u8::try_from(key).unwrap_or(u8::MAX);
        let code = u16::try_from(code).unwrap_or(u16::MAX);
        Self {
            status: u8::try_from(status).unwrap_or(u8::MAX),
            sense: (status == CHECK_CONDITION).then_some((key, code)),
            data: if status == 0 { data } else { Vec::new() },
        }
    }
}

/// A task management function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Function {
    /// Aborts the initiator's commands.
    AbortTaskSet,
    /// Aborts the commands of all initiators.
    ClearTaskSet,
    /// Resets one unit.
    LogicalUnitReset,
    /// Resets all units.
    TargetWarmReset,
    /// Resets all units and ends all sessions.
    TargetColdReset,
}

impl Function {
    /// Returns the function code (RFC 7143 section 11.5.1).
    const fn number(self) -> u32 {
        match self {
            Self::AbortTaskSet => 2,
            Self::ClearTaskSet => 4,
            Self::LogicalUnitReset => 5,
            Self::TargetWarmReset => 6,
            Self::TargetColdReset => 7,
        }
    }
}

/// The state that a callback shares with the waiting caller. It must not move or be freed while the
/// library can still call back.
#[derive(Debug, Default)]
struct Pending {
    done: bool,
    status: c_int,
    /// The response of a task management function.
    response: Option<u32>,
    /// The data to write; the library reads it from here.
    data_out: Vec<u8>,
}

/// A session with a target. Dropping it breaks the connection without a logout.
#[derive(Debug)]
pub struct InitiatorSession {
    library: Library,
    context: *mut iscsi_context,
    /// Commands that the library never answered, with their tasks.
    lost: Vec<(*mut Pending, *mut scsi_task)>,
    /// The error, if the connection broke while the session was idle.
    broken: Option<Error>,
}

// SAFETY: libiscsi keeps all state of a session in its context, which only the owner of this value
// reaches, and ties nothing to a thread.
unsafe impl Send for InitiatorSession {}

/// The timeout of a command.
const TIMEOUT_SECONDS: c_int = 10;
/// `SCSI_STATUS_TIMEOUT` of the library.
const TIMED_OUT: c_int = 0x0f00_0002;
const NO_REASON: &str = "libiscsi gives no reason";
const READS: c_int = 1;
const WRITES: c_int = 2;

fn c_string(text: &str) -> Result<CString, Error> {
    CString::new(text).map_err(|_| Error::Name)
}

impl InitiatorSession {
    /// Connects and logs in, leaving unit attentions pending.
    ///
    /// # Errors
    /// When the target cannot be reached or refuses.
    pub fn open(library: &Library, login: &Login) -> Result<Self, Error> {
        let functions = &library.functions;
        let name = c_string(&login.initiator)?;
        let target = c_string(&login.target)?;
        let portal = c_string(&login.portal)?;
        let refused = |why: String| Error::Login {
            portal: login.portal.clone(),
            why,
        };
        // SAFETY: the strings end with zero and outlive the calls, which copy them.
        let context = unsafe { functions.iscsi_create_context(name.as_ptr()) };
        if context.is_null() {
            return Err(refused("libiscsi refuses the initiator's name".to_owned()));
        }
        let session = Self {
            library: library.clone(),
            context,
            lost: Vec::new(),
            broken: None,
        };
        // SAFETY: the context was just created, and the NUL-terminated strings outlive the calls.
        let outcome = unsafe {
            functions.iscsi_set_targetname(context, target.as_ptr());
            functions.iscsi_set_session_type(context, ISCSI_SESSION_NORMAL);
            functions.iscsi_set_isid_random(context, login.isid, u32::from(login.qualifier));
            functions.iscsi_set_noautoreconnect(context, 1);
            functions.iscsi_set_timeout(context, TIMEOUT_SECONDS);
            session.authenticate(login)?;
            if functions.iscsi_connect_sync(context, portal.as_ptr()) == 0 {
                functions.iscsi_login_sync(context)
            } else {
                -1
            }
        };
        if outcome == 0 {
            Ok(session)
        } else {
            Err(refused(session.why()))
        }
    }

    fn authenticate(&self, login: &Login) -> Result<(), Error> {
        if let Some((user, secret)) = &login.credentials {
            let user = c_string(user)?;
            let secret = c_string(secret)?;
            let functions = &self.library.functions;
            // SAFETY: the strings end with zero and are copied.
            unsafe {
                functions.iscsi_set_initiator_username_pwd(
                    self.context,
                    user.as_ptr(),
                    secret.as_ptr(),
                );
            }
        }
        Ok(())
    }

    /// Returns the library's last error message.
    fn why(&self) -> String {
        // SAFETY: the library returns null or its own NUL-terminated string.
        let text = unsafe {
            let text = self.library.functions.iscsi_get_error(self.context);
            if text.is_null() {
                return NO_REASON.to_owned();
            }
            CStr::from_ptr(text)
        };
        match text.to_string_lossy().trim() {
            // The library's message when it may not reconnect.
            text if text.contains("reconnect_if_loggedin") => "the connection is closed".to_owned(),
            "" => NO_REASON.to_owned(),
            text => text.to_owned(),
        }
    }

    /// Sends a command and waits for its end. It reads up to `data_in_max` bytes, or writes
    /// `data_out`, or neither.
    ///
    /// # Errors
    /// When there is no answer; the session is of no use then.
    pub fn command(
        &mut self,
        lun: u16,
        cdb: &[u8],
        data_out: &[u8],
        data_in_max: usize,
    ) -> Result<Answer, Error> {
        self.broken.clone().map_or(Ok(()), Err)?;
        let functions = self.library.functions.clone();
        let mut cdb = cdb.to_vec();
        let (direction, expected) = match (data_out.len(), data_in_max) {
            (0, 0) => (0, 0),
            (0, most) => (READS, most),
            (length, _) => (WRITES, length),
        };
        let size = c_int::try_from(cdb.len());
        let expected = c_int::try_from(expected);
        let (Ok(size), Ok(expected)) = (size, expected) else {
            return Err(Error::Silent("the command is too long to send".to_owned()));
        };
        let pending = Box::into_raw(Box::new(Pending {
            data_out: data_out.to_vec(),
            ..Pending::default()
        }));
        // SAFETY: the library copies the CDB; the data to write stays in `pending`, which lives
        // until the library has released it.
        let (task, sent) = unsafe {
            let task = functions.scsi_create_task(size, cdb.as_mut_ptr(), direction, expected);
            let mut data = iscsi_data {
                size: (*pending).data_out.len(),
                data: (*pending).data_out.as_mut_ptr(),
            };
            let data = if direction == WRITES {
                &raw mut data
            } else {
                ptr::null_mut()
            };
            let lun = c_int::from(lun);
            let private = pending.cast::<c_void>();
            let send = functions.iscsi_scsi_command_async(
                self.context,
                lun,
                task,
                Some(ended),
                data,
                private,
            );
            (task, send == 0)
        };
        self.lost.push((pending, task));
        if !sent {
            return Err(Error::Silent(self.why()));
        }
        self.wait(pending)?;
        self.lost.pop();
        // SAFETY: the task has completed, and the library holds no pointer to it or to `pending`.
        unsafe {
            let status = Box::from_raw(pending).status;
            let answer = self.library.answer(task);
            functions.scsi_free_scsi_task(task);
            if status == TIMED_OUT {
                return Err(Error::Silent(format!("timeout after {TIMEOUT_SECONDS} s")));
            }
            if status > 0xff {
                return Err(Error::Silent(format!(
                    "libiscsi says {status:#x}: {}",
                    self.why()
                )));
            }
            Ok(answer)
        }
    }

    /// Sends a task management function, and returns the response (RFC 7143 11.6.1).
    ///
    /// # Errors
    /// When there is no answer.
    pub fn manage(&mut self, lun: u16, function: Function) -> Result<u32, Error> {
        let pending = Box::into_raw(Box::<Pending>::default());
        // SAFETY: `pending` lives until the library has released it.
        let sent = unsafe {
            self.library.functions.iscsi_task_mgmt_async(
                self.context,
                c_int::from(lun),
                function.number(),
                u32::MAX,
                0,
                Some(managed),
                pending.cast::<c_void>(),
            )
        };
        self.lost.push((pending, ptr::null_mut()));
        if sent != 0 {
            return Err(Error::Silent(self.why()));
        }
        self.wait(pending)?;
        self.lost.pop();
        // SAFETY: the function has completed, and the library holds no pointer to `pending`.
        let ended = unsafe { Box::from_raw(pending) };
        ended.response.ok_or_else(|| Error::Silent(self.why()))
    }

    fn wait(&self, pending: *const Pending) -> Result<(), Error> {
        // SAFETY: `pending` is still allocated; only the callback in `iscsi_service` writes it.
        while !unsafe { ptr::read_volatile(&raw const (*pending).done) } {
            self.service(1)?;
        }
        Ok(())
    }

    /// Waits up to `seconds` for the socket, and lets the library process its events.
    fn service(&self, seconds: i64) -> Result<(), Error> {
        let functions = &self.library.functions;
        let timeout = Timespec {
            tv_sec: seconds,
            tv_nsec: 0,
        };
        // SAFETY: the context is valid, and its socket stays open as long as it is.
        unsafe {
            let socket = functions.iscsi_get_fd(self.context);
            if socket < 0 {
                return Err(Error::Silent(self.why()));
            }
            let wanted = functions.iscsi_which_events(self.context);
            let wanted = u16::try_from(wanted).unwrap_or_default();
            let socket = BorrowedFd::borrow_raw(socket);
            let mut sockets = [PollFd::from_borrowed_fd(
                socket,
                PollFlags::from_bits_retain(wanted),
            )];
            let ready = poll(&mut sockets, Some(&timeout));
            let events = ready.map_or(0, |_| sockets[0].revents().bits());
            match functions.iscsi_service(self.context, c_int::from(events)) {
                ..0 => Err(Error::Silent(self.why())),
                _ => Ok(()),
            }
        }
    }

    /// Handles pings to an idle session, without waiting. If the connection is broken, the next
    /// command returns the error.
    pub fn answer_pings(&mut self) {
        // Once to read a ping, and once to write its answer.
        if self.broken.is_none() {
            self.broken = self.service(0).and_then(|()| self.service(0)).err();
        }
    }

    /// Ends the session with a logout.
    ///
    /// # Errors
    /// When the target does not answer.
    pub fn logout(self) -> Result<(), Error> {
        // SAFETY: the context is valid until `self` is dropped.
        match unsafe { self.library.functions.iscsi_logout_sync(self.context) } {
            0 => Ok(()),
            _ => Err(Error::Silent(self.why())),
        }
    }
}

impl Drop for InitiatorSession {
    fn drop(&mut self) {
        // SAFETY: destroying the context calls back all unfinished requests, whose memory is still
        // allocated; afterwards the library holds no pointer to it.
        unsafe {
            self.library.functions.iscsi_destroy_context(self.context);
            for (pending, task) in self.lost.drain(..) {
                drop(Box::from_raw(pending));
                if !task.is_null() {
                    self.library.functions.scsi_free_scsi_task(task);
                }
            }
        }
    }
}

/// The callback for a completed command.
unsafe extern "C" fn ended(
    _: *mut iscsi_context,
    status: c_int,
    _: *mut c_void,
    private: *mut c_void,
) {
    // SAFETY: `private` points to a `Pending` that lives until its request has ended.
    let pending = unsafe { &mut *private.cast::<Pending>() };
    (pending.done, pending.status) = (true, status);
}

/// The callback for a completed task management function; on success `data` is the response.
unsafe extern "C" fn managed(
    _: *mut iscsi_context,
    status: c_int,
    data: *mut c_void,
    private: *mut c_void,
) {
    // SAFETY: `private` points to a `Pending` that lives until its request has ended; the library's
    // response is 32 bits.
    unsafe {
        let pending = &mut *private.cast::<Pending>();
        pending.done = true;
        pending.response = (status == 0 && !data.is_null()).then(|| *data.cast::<u32>());
    }
}

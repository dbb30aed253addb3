//! Errands: client requests that the proxy implements with several requests to the SMB backend.
//! These are blocking locks (MS-SMB2 3.3.5.14.2) and server-side copies (3.3.5.15.5, 3.3.5.15.6).

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::sleep;

use super::control::Control;
use super::copy::{Copied, CopyRequest, RESUME_KEY_BYTES, resume_key};
use super::link::{Destination, Waiting, Way};
use super::message::{
    ERROR, FLAG_ASYNC, FLAG_RESPONSE, HEADER_BYTES, Header, command, number, put, reply, status,
};

/// The retry interval for a lock that another client holds.
const AGAIN: Duration = Duration::from_millis(50);

/// The control codes for server-side copies (MS-SMB2 2.2.31).
const REQUEST_RESUME_KEY: u64 = 0x0014_0078;
const COPY_CHUNK: u64 = 0x0014_40f2;
const COPY_CHUNK_WRITE: u64 = 0x0014_80f2;

/// The kind of an errand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Lock,
    ResumeKey,
    Copy,
}

/// Returns the errand that a request needs, or `None` if it is simply forwarded.
pub(super) fn kind(request: &[u8]) -> Option<Kind> {
    let body = request.get(HEADER_BYTES..)?;
    match Header::Command.read(request) {
        command::LOCK if may_wait(body) => Some(Kind::Lock),
        command::IOCTL => match number(body, 4, 4) {
            REQUEST_RESUME_KEY => Some(Kind::ResumeKey),
            COPY_CHUNK | COPY_CHUNK_WRITE => Some(Kind::Copy),
            _ => None,
        },
        _ => None,
    }
}

/// Returns whether a LOCK may block: it takes one lock, without FAIL_IMMEDIATELY (MS-SMB2 2.2.26).
fn may_wait(lock: &[u8]) -> bool {
    const UNLOCK: u64 = 0x4;
    const FAIL_IMMEDIATELY: u64 = 0x10;
    number(lock, 2, 2) == 1 && number(lock, 40, 4) & (UNLOCK | FAIL_IMMEDIATELY) == 0
}

/// The cancellation signals of a session's blocked locks, by message id.
#[derive(Clone, Debug, Default)]
pub(super) struct Cancelled(Arc<Mutex<BTreeMap<u64, Arc<Notify>>>>);

/// The bit that distinguishes the proxy's async ids from those of the backend.
const OF_PROXY: u64 = 1 << 63;
/// The offset of the AsyncId in a header (MS-SMB2 2.2.1.1).
const ASYNC_ID: usize = 32;

impl Cancelled {
    /// Cancels the blocked lock that a CANCEL names, and returns whether there was one.
    pub(super) fn cancel(&self, request: &[u8]) -> bool {
        if Header::Command.read(request) != command::CANCEL {
            return false;
        }
        let id = match Header::Flags.read(request) & u64::from(FLAG_ASYNC) {
            0 => Header::MessageId.read(request),
            _ => number(request, ASYNC_ID, 8) ^ OF_PROXY,
        };
        let waits = self.0.lock().remove(&id);
        if let Some(waits) = &waits {
            waits.notify_one();
        }
        waits.is_some()
    }
}

/// A client request that the proxy is executing.
pub(super) struct Errand {
    way: Way,
    to: Arc<Destination>,
    waiting: Waiting,
    request: Vec<u8>,
    cancelled: Cancelled,
}

impl Errand {
    pub(super) fn new(
        way: Way,
        to: Arc<Destination>,
        waiting: Waiting,
        request: Vec<u8>,
        cancelled: &Cancelled,
    ) -> Self {
        Self {
            way,
            to,
            waiting,
            request,
            cancelled: cancelled.clone(),
        }
    }

    /// Executes the request. It ends early if the client or the backend disconnects.
    pub(super) async fn run(mut self, kind: Kind) {
        let _gone = match kind {
            Kind::Lock => self.lock().await,
            Kind::ResumeKey => self.give_resume_key().await,
            Kind::Copy => self.copy().await,
        };
    }

    fn reply(&mut self, status: u32, body: &[u8]) -> Vec<u8> {
        let credits = std::mem::take(&mut self.waiting.credits);
        let granted = self.to.client.grant(credits);
        reply(&self.request, status, granted, body)
    }

    async fn answer(&mut self, status: u32, body: &[u8]) -> io::Result<()> {
        let answer = self.reply(status, body);
        self.to.answer(answer, &self.waiting).await
    }

    /// Sends the client's request to the backend, and returns the response's status and body.
    async fn attempt(&self) -> io::Result<(u32, Vec<u8>)> {
        let mut answer = self.way.ask(self.request.clone()).await?;
        let status = u32::try_from(Header::Status.read(&answer)).unwrap_or_default();
        let body = answer.split_off(HEADER_BYTES.min(answer.len()));
        Ok((status, body))
    }

    async fn lock(&mut self) -> io::Result<()> {
        let (first, body) = self.attempt().await?;
        if first != status::LOCK_NOT_GRANTED {
            return self.answer(first, &body).await;
        }
        let id = self.waiting.message_id;
        let given_up = Arc::new(Notify::new());
        self.cancelled.0.lock().insert(id, Arc::clone(&given_up));
        self.answer_late(status::PENDING, ERROR).await?;
        let (status, body) = loop {
            tokio::select! {
                () = sleep(AGAIN) => {}
                () = given_up.notified() => break (status::CANCELLED, ERROR.to_vec()),
            }
            match self.attempt().await? {
                (status::LOCK_NOT_GRANTED, _) => {}
                // The file was closed while the lock waited (smbtorture's `smb2.lock.cancel`).
                (status::FILE_CLOSED, body) => break (status::RANGE_NOT_LOCKED, body),
                last => break last,
            }
        };
        self.cancelled.0.lock().remove(&id);
        self.answer_late(status, &body).await
    }

    /// Sends the interim or final response of an asynchronous request (MS-SMB2 3.3.4.2).
    async fn answer_late(&mut self, status: u32, body: &[u8]) -> io::Result<()> {
        let mut answer = self.reply(status, body);
        Header::Flags.write(&mut answer, (FLAG_RESPONSE | FLAG_ASYNC).into());
        let id = self.waiting.message_id ^ OF_PROXY;
        put(&mut answer, ASYNC_ID, &id.to_le_bytes());
        self.to.answer(answer, &self.waiting).await
    }

    async fn give_resume_key(&mut self) -> io::Result<()> {
        let request = self.request.clone();
        let control = Control::read(&request).filter(|it| it.room >= RESUME_KEY_BYTES);
        let Some(control) = control else {
            return self.answer(status::INVALID_PARAMETER, ERROR).await;
        };
        let key = resume_key(control.file, Header::TreeId.read(&request));
        let body = control.answer(&key);
        self.answer(status::SUCCESS, &body).await
    }

    async fn copy(&mut self) -> io::Result<()> {
        let request = self.request.clone();
        let control = Control::read(&request).filter(|it| it.room >= Copied::BYTES);
        let Some(control) = control else {
            return self.answer(status::INVALID_PARAMETER, ERROR).await;
        };
        let (status, copied) = match CopyRequest::read(&control, Header::TreeId.read(&request)) {
            Some(copy_request) => copy_request.carry_out(&self.way).await?,
            None => (status::INVALID_PARAMETER, Copied::LIMITS),
        };
        // An invalid resume key gets a plain error; any other status includes the progress.
        let body = match status {
            status::OBJECT_NAME_NOT_FOUND => ERROR.to_vec(),
            _ => control.answer(&copied.bytes()),
        };
        self.answer(status, &body).await
    }
}

//! Serves one client's connection: negotiates its dialect, and routes requests to its sessions.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use directory::Entropy;
use directory::logon::{Client, Logon, Progress};
use parking_lot::Mutex;
use smb_server::wire::messages::{SessionSetupRequest, SessionSetupResponse};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::client::ToClient;
use super::control::Control;
use super::crypt::{Keys, Transcript, sealed_for};
use super::gaps::Gap;
use super::link::{Destination, FRAME_BYTES_MAX, Link, Waiting, read_frame};
use super::message::{ERROR, FLAG_SIGNED, HEADER_BYTES, Header, chain, command, reply, status};
use super::negotiate::{Identity, Negotiated, answer_to_smb_1};
use super::{Proxy, now, now_as_file_time, refusal};
use crate::admission::GUEST;
use crate::random::Random;

/// The maximum number of sessions per connection, including those still logging on.
const SESSIONS_MAX: usize = 64;
/// The maximum frame size before any logon: a token and its header.
const FIRST_FRAME_BYTES_MAX: usize = 128 << 10;
/// The timeout for each frame before logon, and the maximum number of failed logons.
const TIMEOUT: Duration = Duration::from_secs(60);
const FAILURES_MAX: u32 = 10;

/// Body of the answer to an ECHO.
const ECHO: &[u8] = &[4, 0, 0, 0];

/// The control code that verifies that the negotiation was not tampered with.
const VALIDATE_NEGOTIATE_INFO: u64 = 0x0014_0204;

pub(super) struct Connection {
    proxy: Arc<Proxy>,
    reader: OwnedReadHalf,
    client: Arc<ToClient>,
    identity: Identity,
    /// Whether the client has begun with an SMB 1 negotiate message.
    is_greeted: bool,
    negotiated: Option<Negotiated>,
    transcript: Transcript,
    beginning: BTreeMap<u64, (Logon, Transcript)>,
    sessions: BTreeMap<u64, SmbSession>,
    failures: u32,
    ended: Arc<Notify>,
}

/// A client that has logged on.
struct SmbSession {
    user: Option<String>,
    keys: Option<Arc<Mutex<Keys>>>,
    /// Every request has to be signed.
    is_strict: bool,
    is_over: bool,
    link: Link,
}

fn broken() -> io::Error {
    io::ErrorKind::InvalidData.into()
}

impl Connection {
    pub(super) fn new(proxy: Arc<Proxy>, stream: TcpStream) -> Self {
        // Responses are small and the client waits for them, so disable Nagle's algorithm.
        let _as_it_is = stream.set_nodelay(true);
        let (reader, writer) = stream.into_split();
        Self {
            identity: proxy.identity(),
            proxy,
            reader,
            client: Arc::new(ToClient::new(writer)),
            is_greeted: false,
            negotiated: None,
            transcript: Transcript::new(),
            beginning: BTreeMap::new(),
            sessions: BTreeMap::new(),
            failures: 0,
            ended: Arc::new(Notify::new()),
        }
    }

    /// Serves the client until it disconnects or violates the protocol, or until the backend (the
    /// SMB library behind the proxy) closes its connection.
    pub(super) async fn serve(mut self) -> io::Result<()> {
        let ended = Arc::clone(&self.ended);
        while self.sessions.is_empty() {
            let frame = read_frame(&mut self.reader, FIRST_FRAME_BYTES_MAX);
            match timeout(TIMEOUT, frame).await?? {
                Some(frame) => self.take(frame).await?,
                None => return Ok(()),
            }
        }
        loop {
            let frame = tokio::select! {
                frame = read_frame(&mut self.reader, FRAME_BYTES_MAX) => frame?,
                () = ended.notified() => None,
            };
            match frame {
                Some(frame) => self.take(frame).await?,
                None => return Ok(()),
            }
        }
    }

    async fn take(&mut self, mut frame: Vec<u8>) -> io::Result<()> {
        let sealed = sealed_for(&frame);
        if let Some(session) = sealed {
            let session = self.sessions.get(&session).ok_or_else(broken)?;
            let keys = session.keys.as_ref().ok_or_else(broken)?;
            frame = keys.lock().open(&frame).ok_or_else(broken)?;
        }
        if self.negotiated.is_none()
            && !self.is_greeted
            && let Some((body, settled)) =
                answer_to_smb_1(&frame, &self.identity, now_as_file_time())
        {
            self.is_greeted = true;
            self.negotiated = settled;
            let answer = reply(&[], status::SUCCESS, 1, &body);
            return self.client.send(&answer).await;
        }
        let places = chain(&frame).ok_or_else(broken)?;
        let cost = |place: &std::ops::Range<usize>| {
            let message = frame.get(place.clone()).unwrap_or_default();
            match Header::Command.read(message) {
                command::CANCEL => 0,
                _ => Header::CreditCharge.read(message).max(1),
            }
        };
        let cost: u64 = places.iter().map(cost).sum();
        if cost > 0 && !self.client.spend(cost) {
            return Err(broken());
        }
        match Header::Command.read(&frame) {
            command::NEGOTIATE => self.negotiate(&frame).await,
            command::SESSION_SETUP => self.log_on(&frame).await,
            command::ECHO if self.may_echo(&frame) => {
                self.answer(&frame, status::SUCCESS, ECHO).await.map(drop)
            }
            _ => self.pass(frame, sealed.is_some()).await,
        }
    }

    /// Returns whether a request is an ECHO without a session that may be answered. The proxy
    /// answers after negotiation, as servers up to 2008 R2 do; later servers may end the connection
    /// (MS-SMB2 3.3.5.17, note 405).
    fn may_echo(&self, request: &[u8]) -> bool {
        let is_signed = Header::Flags.read(request) & u64::from(FLAG_SIGNED) != 0;
        self.negotiated.is_some() && Header::SessionId.read(request) == 0 && !is_signed
    }

    async fn refuse(&self, request: &[u8], status: u32) -> io::Result<()> {
        self.answer(request, status, ERROR).await.map(drop)
    }

    /// Answers a request in the proxy, unsigned.
    async fn answer(&self, request: &[u8], status: u32, body: &[u8]) -> io::Result<Vec<u8>> {
        let answer = reply(request, status, self.granted(request), body);
        self.client.send(&answer).await?;
        Ok(answer)
    }

    fn granted(&self, request: &[u8]) -> u16 {
        let asked = Header::Credits.read(request);
        self.client.grant(u16::try_from(asked).unwrap_or(u16::MAX))
    }

    async fn negotiate(&mut self, frame: &[u8]) -> io::Result<()> {
        if self.negotiated.is_some() {
            return Err(broken());
        }
        let negotiated = match Negotiated::read(frame) {
            Ok(negotiated) => negotiated,
            Err(status) => return self.refuse(frame, status).await,
        };
        let mut salt = [0; 32];
        Random.fill(&mut salt);
        let body = negotiated.answer(&self.identity, now_as_file_time(), &salt);
        let answer = self
            .answer(frame, status::SUCCESS, &body.ok_or_else(broken)?)
            .await?;
        self.transcript.add(frame);
        self.transcript.add(&answer);
        self.negotiated = Some(negotiated);
        Ok(())
    }

    async fn log_on(&mut self, frame: &[u8]) -> io::Result<()> {
        let body = frame.get(HEADER_BYTES..).unwrap_or_default();
        let Ok(setup) = SessionSetupRequest::parse(body) else {
            return self.refuse(frame, status::INVALID_PARAMETER).await;
        };
        if setup.flags & SessionSetupRequest::FLAG_BINDING != 0 {
            return self.refuse(frame, status::REQUEST_NOT_ACCEPTED).await;
        }
        let known = Header::SessionId.read(frame);
        let (id, (mut logon, mut transcript)) = match known {
            0 if self.beginning.len() + self.sessions.len() >= SESSIONS_MAX => {
                return self.refuse(frame, status::INSUFFICIENT_RESOURCES).await;
            }
            0 => (self.proxy.next_session(), self.beginner()),
            _ => match self.beginning.remove(&known) {
                Some(beginner) => (known, beginner),
                None if self.sessions.contains_key(&known) => (known, self.beginner()),
                None => return self.refuse(frame, status::USER_SESSION_DELETED).await,
            },
        };
        transcript.add(frame);
        let mut request = frame.to_vec();
        Header::SessionId.write(&mut request, id);
        let mut authority = self.proxy.authority();
        let token = &setup.security_buffer;
        // This may wait for a domain controller, while another thread serves the other clients.
        let progress = tokio::task::block_in_place(|| {
            logon.accept(authority.as_mut(), token, now(), &mut Random)
        });
        match progress {
            Progress::Continue(token) => {
                let body = setup_body(0, token)?;
                let more = status::MORE_PROCESSING_REQUIRED;
                transcript.add(&self.answer(&request, more, &body).await?);
                self.beginning.insert(id, (logon, transcript));
                Ok(())
            }
            Progress::Done(client) => {
                let is_strict =
                    setup.security_mode & SessionSetupRequest::SECURITY_SIGNING_REQUIRED;
                self.admit(&request, id, client, &transcript, is_strict != 0)
                    .await
            }
            Progress::Refused(why) => {
                let server = &authority.names().computer;
                let client = self.reader.peer_addr()?.ip();
                tracing::warn!("{}", refusal::text(server, client, &why));
                self.failures += 1;
                self.refuse(&request, refusal::status(&why)).await?;
                match self.failures < FAILURES_MAX {
                    true => Ok(()),
                    false => Err(broken()),
                }
            }
        }
    }

    fn beginner(&self) -> (Logon, Transcript) {
        (Logon::default(), self.transcript.clone())
    }

    /// Completes a successful logon: creates a session with keys, or reauthenticates an existing
    /// one.
    async fn admit(
        &mut self,
        request: &[u8],
        id: u64,
        client: Client,
        transcript: &Transcript,
        is_strict: bool,
    ) -> io::Result<()> {
        let Some(negotiated) = &self.negotiated else {
            return self.refuse(request, status::INVALID_PARAMETER).await;
        };
        let is_guest = client
            .user
            .as_deref()
            .is_some_and(|it| it.eq_ignore_ascii_case(GUEST));
        let user = client.user.filter(|_| !is_guest);
        let is_strict = is_strict || negotiated.wants_signatures();
        if is_guest && is_strict {
            return self.refuse(request, status::ACCESS_DENIED).await;
        }
        if let Some(session) = self.sessions.get(&id) {
            if session.user != user {
                return self.refuse(request, status::ACCESS_DENIED).await;
            }
        } else {
            let keys = Keys::new(negotiated.protection, &client.key, transcript);
            let keys = user.is_some().then(|| Arc::new(Mutex::new(keys)));
            let destination = Destination {
                client: Arc::clone(&self.client),
                session: id,
                dialect: negotiated.protection.dialect,
                keys: keys.clone(),
                ended: Arc::clone(&self.ended),
            };
            let link = Link::open(self.proxy.behind, &self.proxy.hash, destination).await?;
            self.sessions.retain(|_, session| !session.is_over);
            let session = SmbSession {
                is_strict: is_strict && keys.is_some(),
                is_over: false,
                user,
                keys,
                link,
            };
            self.sessions.insert(id, session);
        }
        let keys = self.sessions.get(&id).and_then(|it| it.keys.as_ref());
        let flags = match (keys, is_guest) {
            (Some(_), _) => 0,
            (None, true) => SessionSetupResponse::FLAG_IS_GUEST,
            (None, false) => SessionSetupResponse::FLAG_IS_NULL,
        };
        let body = setup_body(flags, client.token)?;
        let mut answer = reply(request, status::SUCCESS, self.granted(request), &body);
        if let Some(keys) = keys {
            keys.lock().sign(&mut answer);
        }
        self.client.send(&answer).await
    }

    /// Forwards a request of an established session to the SMB backend.
    async fn pass(&mut self, mut frame: Vec<u8>, is_sealed: bool) -> io::Result<()> {
        let id = Header::SessionId.read(&frame);
        let Some(session) = self.sessions.get(&id).filter(|it| !it.is_over) else {
            return self.refuse(&frame, status::USER_SESSION_DELETED).await;
        };
        let Some(mut waits) = session.unwrap(&mut frame, is_sealed) else {
            return self.refuse(&frame, status::ACCESS_DENIED).await;
        };
        if let (Some(answer), [waiting]) = (self.confirmation(&frame)?, waits.as_slice()) {
            let mut answer = reply(&frame, status::SUCCESS, self.granted(&frame), &answer);
            if let Some(keys) = session.keys.as_ref().filter(|_| waiting.is_signed) {
                keys.lock().sign(&mut answer);
            }
            return self.client.send(&answer).await;
        }
        if depends_on_user(&frame) {
            let turn = self.proxy.asker.take_turn(session.user.as_deref()).await;
            let turn = Arc::new(turn);
            waits
                .iter_mut()
                .for_each(|it| it.turn = Some(Arc::clone(&turn)));
        }
        let is_over = Header::Command.read(&frame) == command::LOGOFF;
        let session = self.sessions.get_mut(&id).ok_or_else(broken)?;
        session.is_over = is_over;
        session.link.send(frame, waits).await
    }

    /// Returns the response to FSCTL_VALIDATE_NEGOTIATE_INFO, or `None` for other requests.
    fn confirmation(&self, frame: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let is_control = Header::Command.read(frame) == command::IOCTL;
        let control = Control::read(frame).filter(|_| is_control);
        let Some(control) = control.filter(|it| it.code == VALIDATE_NEGOTIATE_INFO) else {
            return Ok(None);
        };
        let response = self
            .negotiated
            .as_ref()
            .and_then(|it| it.confirm(control.input, &self.identity));
        // A mismatch means that the negotiation was tampered with: close the connection.
        let response = response.ok_or_else(broken)?;
        Ok(Some(control.answer(&response)))
    }
}

impl SmbSession {
    /// Verifies the signatures of a frame and clears the signed flags. Returns `None` if a
    /// signature is wrong, or is missing although the session requires signing.
    fn unwrap(&self, frame: &mut [u8], is_sealed: bool) -> Option<Vec<Waiting>> {
        let mut waits = Vec::new();
        for place in chain(frame)? {
            let message = frame.get_mut(place)?;
            let flags = Header::Flags.read(message);
            let is_signed = flags & u64::from(FLAG_SIGNED) != 0 && !is_sealed;
            if let Some(keys) = self.keys.as_ref().filter(|_| !is_sealed)
                && (is_signed || self.is_strict)
                && !keys.lock().is_signed(message)
            {
                return None;
            }
            Header::Flags.write(message, flags & !u64::from(FLAG_SIGNED));
            waits.push(Waiting {
                message_id: Header::MessageId.read(message),
                is_signed,
                is_sealed,
                credits: u16::try_from(Header::Credits.read(message)).unwrap_or(u16::MAX),
                gap: Gap::Nothing,
                turn: None,
            });
        }
        Some(waits)
    }
}

/// Returns whether the response to a frame may depend on the user's access rights.
fn depends_on_user(frame: &[u8]) -> bool {
    let places = chain(frame).unwrap_or_default();
    let commands = places.into_iter().filter_map(|place| frame.get(place));
    let access_checked = [command::CREATE, command::QUERY_DIRECTORY, command::SET_INFO];
    commands
        .map(|message| Header::Command.read(message))
        .any(|it| access_checked.contains(&it))
}

fn setup_body(session_flags: u16, token: Vec<u8>) -> io::Result<Vec<u8>> {
    let response = SessionSetupResponse {
        structure_size: 9,
        session_flags,
        security_buffer_offset: 72,
        security_buffer_length: u16::try_from(token.len()).map_err(io::Error::other)?,
        security_buffer: token,
    };
    let mut body = Vec::new();
    let written = response.write_to(&mut body);
    written.map_err(|_| broken())?;
    Ok(body)
}

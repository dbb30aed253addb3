//! The proxy's connections to the backend, the SMB library behind it: one per client session,
//! logged on as the proxy, and neither signed nor encrypted.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{Notify, oneshot};
use tokio::task::{JoinHandle, JoinSet};

use super::asker::UserGuard;
use super::client::ToClient;
use super::crypt::Keys;
use super::errand::{self, Cancelled, Errand};
use super::gaps::{self, Gap};
use super::greeting::log_on;
use super::message::{FLAG_ASYNC, Header, SAME_SESSION, UNASKED, chain, command, status};
use super::negotiate::Dialect;

/// The user name with which the proxy logs on to the backend.
pub(crate) const USER: &str = "door";
/// The maximum frame size: the largest transfer, and as much again for a compound around it.
pub(super) const FRAME_BYTES_MAX: usize = 2 << 20;

/// Reads a frame of at most `most` bytes. Returns `None` at the end of the stream.
pub(super) async fn read_frame(
    stream: &mut (impl AsyncReadExt + Unpin),
    most: usize,
) -> io::Result<Option<Vec<u8>>> {
    let mut header = [0; 4];
    if stream.read(&mut header[..1]).await? == 0 {
        return Ok(None);
    }
    stream.read_exact(&mut header[1..]).await?;
    let length = u32::from_be_bytes(header);
    let length = usize::try_from(length).map_err(io::Error::other)?;
    if length > most {
        return Err(io::ErrorKind::InvalidData.into());
    }
    // Allocate as data arrives, not by the length that the peer announced.
    let mut frame = Vec::new();
    let limit = u64::from(u32::from_be_bytes(header));
    stream.take(limit).read_to_end(&mut frame).await?;
    match frame.len() == length {
        true => Ok(Some(frame)),
        false => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

/// Returns the length prefix of a frame.
pub(super) fn prefix(frame: &[u8]) -> [u8; 4] {
    u32::try_from(frame.len()).unwrap_or_default().to_be_bytes()
}

/// The properties of a pending request that its response must match.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) message_id: u64,
    pub(super) is_signed: bool,
    pub(super) is_sealed: bool,
    /// Credits that the client asked for.
    pub(super) credits: u16,
    /// The patch that the response needs.
    pub(super) gap: Gap,
    /// The guard that keeps this request's user current for the access checks.
    pub(super) turn: Option<Arc<UserGuard>>,
}

/// The recipient of a response from the backend.
#[derive(Debug)]
enum Asked {
    /// The client.
    Client(Waiting),
    /// The proxy itself, which sent the request to implement a blocking lock or a server-side copy.
    Proxy(oneshot::Sender<Vec<u8>>),
}

type Pending = Arc<Mutex<BTreeMap<u64, Asked>>>;

/// The sending half of one session's backend connection. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Way {
    writer: Arc<tokio::sync::Mutex<Writer>>,
    pending: Pending,
    /// The session id at the backend.
    session: u64,
}

#[derive(Debug)]
struct Writer {
    stream: OwnedWriteHalf,
    next_id: u64,
}

impl Writer {
    /// Assigns the next message id to a request that expects a response.
    fn number(&mut self, message: &mut [u8]) -> u64 {
        let id = self.next_id;
        Header::MessageId.write(message, id);
        Header::Credits.write(message, u16::MAX.into());
        self.next_id += Header::CreditCharge.read(message).max(1);
        id
    }

    async fn write(&mut self, frame: &[u8]) -> io::Result<()> {
        self.stream.write_all(&prefix(frame)).await?;
        self.stream.write_all(frame).await
    }
}

impl Way {
    /// Passes a frame on. There is one [`Waiting`] for each of its messages.
    async fn send(&self, mut frame: Vec<u8>, waits: Vec<Waiting>) -> io::Result<()> {
        let mut writer = self.writer.lock().await;
        let places = chain(&frame).unwrap_or_default();
        for (place, mut waiting) in places.into_iter().zip(waits) {
            let Some(message) = frame.get_mut(place) else {
                continue;
            };
            if Header::SessionId.read(message) != SAME_SESSION {
                Header::SessionId.write(message, self.session);
            }
            waiting.gap = gaps::prepare(message);
            if Header::Command.read(message) == command::CANCEL {
                // A CANCEL carries the id of the request that it cancels, and has no response.
                let known = self.number_of(waiting.message_id);
                Header::MessageId.write(message, known.unwrap_or(0));
                continue;
            }
            let id = writer.number(message);
            self.pending.lock().insert(id, Asked::Client(waiting));
        }
        writer.write(&frame).await
    }

    /// Returns the backend's message id for a client's pending request.
    fn number_of(&self, message_id: u64) -> Option<u64> {
        let pending = self.pending.lock();
        let is_it = |asked: &Asked| match asked {
            Asked::Client(waiting) => waiting.message_id == message_id,
            Asked::Proxy(_) => false,
        };
        let mut all = pending.iter();
        all.find(|(_, asked)| is_it(asked)).map(|(id, _)| *id)
    }

    /// Sends one request of the proxy's own to the backend, and returns its response.
    pub(super) async fn ask(&self, mut request: Vec<u8>) -> io::Result<Vec<u8>> {
        let (sender, answer) = oneshot::channel();
        Header::SessionId.write(&mut request, self.session);
        {
            let mut writer = self.writer.lock().await;
            let id = writer.number(&mut request);
            self.pending.lock().insert(id, Asked::Proxy(sender));
            writer.write(&request).await?;
        }
        let gone = |_| io::ErrorKind::UnexpectedEof.into();
        answer.await.map_err(gone)
    }
}

/// The backend connection of one session.
pub(super) struct Link {
    way: Way,
    to: Arc<Destination>,
    answers: JoinHandle<()>,
    errands: JoinSet<()>,
    cancelled: Cancelled,
}

impl Drop for Link {
    fn drop(&mut self) {
        self.answers.abort();
    }
}

/// The client session that responses are sent to.
pub(super) struct Destination {
    pub(super) client: Arc<ToClient>,
    pub(super) session: u64,
    pub(super) dialect: Dialect,
    pub(super) keys: Option<Arc<Mutex<Keys>>>,
    /// Notified when the backend closes the connection.
    pub(super) ended: Arc<Notify>,
}

impl Destination {
    /// Sends answers, encrypted where the request was.
    async fn send(&self, frame: Vec<u8>, is_sealed: bool) -> io::Result<()> {
        let keys = self.keys.as_ref().filter(|_| is_sealed);
        let frame = match keys {
            Some(keys) => keys.lock().seal(self.session, frame),
            None => Some(frame),
        };
        let frame = frame.ok_or(io::ErrorKind::InvalidData)?;
        self.client.send(&frame).await
    }

    /// Sends a response of the proxy's own, signed or encrypted as its request was.
    pub(super) async fn answer(&self, mut answer: Vec<u8>, waiting: &Waiting) -> io::Result<()> {
        let is_interim = Header::Status.read(&answer) == u64::from(status::PENDING);
        if let Some(keys) = self
            .keys
            .as_ref()
            .filter(|_| waiting.is_signed && !is_interim)
        {
            keys.lock().sign(&mut answer);
        }
        self.send(answer, waiting.is_sealed).await
    }
}

impl Link {
    /// Connects and logs on to the backend, with the hash of the proxy's password.
    pub(super) async fn open(
        at: SocketAddr,
        hash: &[u8],
        destination: Destination,
    ) -> io::Result<Self> {
        let stream = TcpStream::connect(at).await?;
        stream.set_nodelay(true)?;
        let (mut reader, mut stream) = stream.into_split();
        let (next_id, session) = log_on(&mut reader, &mut stream, USER, hash).await?;
        let writer = Writer { stream, next_id };
        let way = Way {
            writer: Arc::new(tokio::sync::Mutex::new(writer)),
            pending: Pending::default(),
            session,
        };
        let to = Arc::new(destination);
        let answers = answers(reader, Arc::clone(&way.pending), Arc::clone(&to));
        Ok(Self {
            way,
            to,
            answers: tokio::spawn(answers),
            errands: JoinSet::new(),
            cancelled: Cancelled::default(),
        })
    }

    /// Forwards a frame to the backend, or starts an errand: a task that implements the request
    /// with several backend requests.
    pub(super) async fn send(&mut self, frame: Vec<u8>, mut waits: Vec<Waiting>) -> io::Result<()> {
        while self.errands.try_join_next().is_some() {}
        if self.cancelled.cancel(&frame) {
            return Ok(());
        }
        let Some(kind) = errand::kind(&frame).filter(|_| waits.len() == 1) else {
            return self.way.send(frame, waits).await;
        };
        if let Some(waiting) = waits.pop() {
            let way = self.way.clone();
            let to = Arc::clone(&self.to);
            let errand = Errand::new(way, to, waiting, frame, &self.cancelled);
            self.errands.spawn(errand.run(kind));
        }
        Ok(())
    }
}

/// Forwards the backend's responses to the client until either disconnects.
async fn answers(mut reader: OwnedReadHalf, pending: Pending, to: Arc<Destination>) {
    while let Ok(Some(mut frame)) = read_frame(&mut reader, FRAME_BYTES_MAX).await {
        let sent = match restore(&mut frame, &pending, &to) {
            None => break,
            Some(For::Proxy) => continue,
            Some(For::Client { is_sealed }) => to.send(frame, is_sealed).await,
        };
        if sent.is_err() {
            break;
        }
    }
    to.ended.notify_one();
}

/// The recipient of a frame from the backend.
enum For {
    Client { is_sealed: bool },
    Proxy,
}

/// Restores the client's ids in the messages of a response, and signs them. Returns `None` if the
/// frame is invalid.
fn restore(frame: &mut [u8], pending: &Pending, to: &Destination) -> Option<For> {
    let mut is_sealed = false;
    for place in chain(frame)? {
        let message = frame.get_mut(place)?;
        if Header::SessionId.read(message) != 0 {
            Header::SessionId.write(message, to.session);
        }
        let id = Header::MessageId.read(message);
        if id == UNASKED {
            continue;
        }
        let is_interim = Header::Status.read(message) == u64::from(status::PENDING)
            && Header::Flags.read(message) & u64::from(FLAG_ASYNC) != 0;
        let mut waiting = match pending.lock().remove(&id)? {
            Asked::Client(waiting) => waiting,
            Asked::Proxy(sender) => {
                // The errand may have ended already.
                let _ended = sender.send(message.to_vec());
                return Some(For::Proxy);
            }
        };
        Header::MessageId.write(message, waiting.message_id);
        let granted = to.client.grant(std::mem::take(&mut waiting.credits));
        Header::Credits.write(message, granted.into());
        is_sealed |= waiting.is_sealed;
        gaps::fill(waiting.gap, message, to.dialect);
        if waiting.is_signed
            && !is_interim
            && let Some(keys) = &to.keys
        {
            keys.lock().sign(message);
        }
        if is_interim {
            waiting.turn = None;
            pending.lock().insert(id, Asked::Client(waiting));
        }
    }
    Some(For::Client { is_sealed })
}

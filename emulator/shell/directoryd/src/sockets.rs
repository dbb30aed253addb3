//! Server loops for datagrams and length-prefixed streams, with limits on count, size and time.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use loopback::Gate;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

/// The maximum number of connections per service.
const CONNECTIONS_MAX: usize = 256;
/// The maximum number of datagrams whose responses are being delayed.
const WAITING_MAX: usize = 1024;
/// The read and write timeout of a connection.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The longest datagram.
const DATAGRAM_BYTES_MAX: usize = 65_536;

/// The response messages of a service, and the delay before they are sent.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    pub(crate) messages: Vec<Vec<u8>>,
    /// The latency injected by a fault.
    pub(crate) delay: Duration,
}

impl Answers {
    /// Creates an undelayed response of at most one message.
    pub(crate) fn of(message: Option<Vec<u8>>) -> Self {
        Self {
            messages: message.into_iter().collect(),
            ..Self::default()
        }
    }
}

/// A request handler, which takes the client's address and the request.
pub(crate) type Service = Arc<dyn Fn(SocketAddr, &[u8]) -> Answers + Send + Sync>;

/// The maximum number of datagrams answered in one batch, before other tasks can run.
const TURN: usize = 64;

/// Answers datagrams until the task is ended.
pub(crate) async fn datagrams((socket, gate): (UdpSocket, Gate), service: Service) {
    let service: Service = Arc::new(move |peer, asked| match gate.admits(peer) {
        true => service(peer, asked),
        false => Answers::default(),
    });
    let socket = Arc::new(socket);
    let waiting = Arc::new(Semaphore::new(WAITING_MAX));
    let mut buffer = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        // Ignore receive errors, such as one caused by a peer that has gone away.
        let Ok((length, peer)) = socket.recv_from(&mut buffer).await else {
            // During runtime shutdown every call fails at once; yield so the task can be cancelled.
            tokio::task::yield_now().await;
            continue;
        };
        // A service may write to the disk. `block_in_place` costs more than most requests, so all
        // queued datagrams are answered in the same call.
        let first = (length, peer);
        let left =
            tokio::task::block_in_place(|| answer_all(&socket, &service, &mut buffer, first));
        for (peer, answers) in left {
            if answers.delay.is_zero() {
                send(&socket, peer, &answers).await;
                continue;
            }
            let Ok(permit) = Arc::clone(&waiting).try_acquire_owned() else {
                continue;
            };
            let socket = Arc::clone(&socket);
            tokio::spawn(async move {
                sleep(answers.delay).await;
                send(&socket, peer, &answers).await;
                drop(permit);
            });
        }
    }
}

/// Answers `first` and the queued datagrams. Returns the responses that could not be sent at once.
fn answer_all(
    socket: &UdpSocket,
    service: &Service,
    buffer: &mut [u8],
    first: (usize, SocketAddr),
) -> Vec<(SocketAddr, Answers)> {
    let mut left = Vec::new();
    let mut next = Some(first);
    for others in (0..TURN).rev() {
        let Some((length, peer)) = next.take() else {
            break;
        };
        let answers = service(peer, buffer.get(..length).unwrap_or_default());
        let is_late = !answers.delay.is_zero();
        let mut messages = answers.messages.iter();
        if is_late || !messages.all(|it| socket.try_send_to(it, peer).is_ok()) {
            left.push((peer, answers));
        }
        // Do not receive in the batch's last iteration: that datagram would go unanswered.
        if others > 0 {
            next = socket.try_recv_from(buffer).ok();
        }
    }
    left
}

async fn send(socket: &UdpSocket, peer: SocketAddr, answers: &Answers) {
    for message in &answers.messages {
        let _lost_on_the_way = socket.send_to(message, peer).await;
    }
}

/// The size of a message's length prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Prefix {
    /// Two octets, as in DNS.
    Two,
    /// Four octets, as in Kerberos, with the maximum message length.
    Four(u32),
}

/// Accepts connections until the task is ended; each runs `serve`.
pub(crate) async fn accept<F>(
    (listener, gate): (TcpListener, Gate),
    serve: impl Fn(TcpStream, SocketAddr) -> F,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let room = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let Ok(permit) = Arc::clone(&room).acquire_owned().await else {
            return;
        };
        let Ok((stream, peer)) = listener.accept().await else {
            // Probably out of file descriptors: wait for other connections to close.
            sleep(Duration::from_millis(50)).await;
            continue;
        };
        if !gate.admits(peer) {
            continue;
        }
        let served = serve(stream, peer);
        tokio::spawn(async move {
            served.await;
            drop(permit);
        });
    }
}

/// Answers the messages of a connection until it closes, fails or times out.
pub(crate) async fn framed(stream: TcpStream, peer: SocketAddr, prefix: Prefix, service: Service) {
    // The error needs no report: the client sees the connection close.
    let _why = converse(stream, peer, prefix, service).await;
}

async fn converse(
    mut stream: TcpStream,
    peer: SocketAddr,
    prefix: Prefix,
    service: Service,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    loop {
        let message = timeout(TIMEOUT, read(&mut stream, prefix)).await??;
        let answers = tokio::task::block_in_place(|| service(peer, &message));
        sleep(answers.delay).await;
        if answers.messages.is_empty() {
            return Ok(());
        }
        for message in &answers.messages {
            timeout(TIMEOUT, write(&mut stream, prefix, message)).await??;
        }
    }
}

async fn read(stream: &mut TcpStream, prefix: Prefix) -> io::Result<Vec<u8>> {
    let length = match prefix {
        Prefix::Two => u32::from(stream.read_u16().await?),
        Prefix::Four(most) => {
            let length = stream.read_u32().await?;
            if length > most {
                return Err(io::Error::other("the message is too long"));
            }
            length
        }
    };
    let mut message = Vec::new();
    stream
        .take(u64::from(length))
        .read_to_end(&mut message)
        .await?;
    match u32::try_from(message.len()) {
        Ok(read) if read == length => Ok(message),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

async fn write(stream: &mut TcpStream, prefix: Prefix, message: &[u8]) -> io::Result<()> {
    let too_long = |_| io::Error::other("the answer is too long");
    let mut bytes = match prefix {
        Prefix::Two => u16::try_from(message.len())
            .map_err(too_long)?
            .to_be_bytes()
            .to_vec(),
        Prefix::Four(_) => u32::try_from(message.len())
            .map_err(too_long)?
            .to_be_bytes()
            .to_vec(),
    };
    bytes.extend_from_slice(message);
    stream.write_all(&bytes).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn every_datagram_of_many_at_once_is_answered() {
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let at = server.local_addr().unwrap();
        let echo: Service = Arc::new(|_, asked| Answers::of(Some(asked.to_vec())));
        let client = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let count = u8::try_from(TURN * 3).unwrap();
        for number in 0..count {
            client.send_to(&[number], at).await.unwrap();
        }
        let gate = Gate::new(loopback::Users::Owner, loopback::Protocol::Udp, at).unwrap();
        let server = tokio::spawn(datagrams((server, gate), echo));
        let mut buffer = [0; 1];
        for number in 0..count {
            let heard = timeout(Duration::from_secs(10), client.recv(&mut buffer)).await;
            assert_eq!(heard.expect("every question has an answer").unwrap(), 1);
            assert_eq!(buffer, [number]);
        }
        server.abort();
    }
}

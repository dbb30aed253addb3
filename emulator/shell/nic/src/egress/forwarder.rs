//! Forwards a machine's DNS queries either to the lab's name server or to the engine's.
//!
//! With both in `resolv.conf`, a name of the lab would be looked up outside while the lab's server
//! is down, and could find the real host that the lab models.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use domain::base::Message;
use domain::base::iana::Rcode;
use futures_util::future::select_ok;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

/// The address of the forwarder on each machine that has one.
pub const FORWARDER: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 54);
const PORT: u16 = 53;
/// The most queries and connections that are served at once; more wait.
const PENDING_MAX: usize = 256;
/// How long a query or an idle connection is kept. Resolvers give up after 5 s by default.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long a server is waited for before the next one is asked as well.
const NEXT_SERVER: Duration = Duration::from_secs(1);

/// The servers to which queries are forwarded.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NameServers {
    /// The lab's DNS domain.
    pub domain: Option<String>,
    /// The server for that domain, for names without a dot and for reverse lookups.
    pub lab: Option<IpAddr>,
    /// The servers for all other names.
    pub outside: Vec<Ipv4Addr>,
}

impl NameServers {
    /// Returns the servers for a name without a final dot.
    fn of(&self, name: &str) -> Vec<IpAddr> {
        let name = format!(".{name}").to_lowercase();
        let mut zones = self.domain.as_deref().into_iter().chain(["arpa"]);
        let is_in = |zone: &str| name.ends_with(&format!(".{}", zone.to_lowercase()));
        match name.matches('.').count() == 1 || zones.any(is_in) {
            true => Vec::from_iter(self.lab),
            false => self.outside.iter().map(|it| (*it).into()).collect(),
        }
    }
}

#[derive(Clone, Copy)]
enum Transport {
    Udp,
    Tcp,
}

/// Starts the forwarder in the background. `servers` is the file with the [`NameServers`].
pub(super) async fn serve(servers: PathBuf) -> io::Result<()> {
    let socket = Arc::new(UdpSocket::bind((FORWARDER, PORT)).await?);
    let listener = TcpListener::bind((FORWARDER, PORT)).await?;
    let servers = Arc::<Path>::from(servers);
    tokio::spawn(serve_datagrams(socket, Arc::clone(&servers)));
    tokio::spawn(serve_streams(listener, servers));
    Ok(())
}

async fn serve_datagrams(socket: Arc<UdpSocket>, servers: Arc<Path>) {
    let places = Arc::new(Semaphore::new(PENDING_MAX));
    let mut buffer = vec![0; u16::MAX.into()];
    while let Ok(place) = Arc::clone(&places).acquire_owned().await {
        let Ok((len, client)) = socket.recv_from(&mut buffer).await else {
            continue;
        };
        let query = buffer[..len].to_vec();
        let socket = socket.clone();
        let servers = servers.clone();
        tokio::spawn(async move {
            if let Ok(reply) = answer(query, &servers, Transport::Udp).await {
                let _lost = socket.send_to(&reply, client).await;
            }
            drop(place);
        });
    }
}

async fn serve_streams(listener: TcpListener, servers: Arc<Path>) {
    let places = Arc::new(Semaphore::new(PENDING_MAX));
    while let Ok(place) = Arc::clone(&places).acquire_owned().await {
        let Ok((mut stream, _)) = listener.accept().await else {
            continue;
        };
        let servers = Arc::clone(&servers);
        tokio::spawn(async move {
            while answer_next(&mut stream, &servers).await.is_ok() {}
            drop(place);
        });
    }
}

async fn answer_next(stream: &mut TcpStream, servers: &Path) -> io::Result<()> {
    let query = timeout(TIMEOUT, read(stream)).await??;
    write(stream, &answer(query, servers, Transport::Tcp).await?).await
}

/// Returns the first reply of a server, or a refusal if none can be reached. It fails for a
/// malformed query and for silent servers, so that the client gets no reply either.
async fn answer(query: Vec<u8>, servers: &Path, transport: Transport) -> io::Result<Vec<u8>> {
    let message = Message::from_octets(query.as_slice()).map_err(io::Error::other)?;
    let question = message.first_question().ok_or(io::ErrorKind::InvalidData)?;
    let servers: NameServers = serde_json::from_slice(&std::fs::read(servers)?)?;
    let servers = servers.of(&question.qname().to_string());
    let bytes = query.as_slice();
    let asked = (0..).zip(servers).map(|(place, server)| {
        Box::pin(async move {
            sleep(NEXT_SERVER * place).await;
            exchange(bytes, server, transport).await
        })
    });
    let asked = Vec::from_iter(asked);
    if !asked.is_empty()
        && let Ok((reply, _)) = timeout(TIMEOUT, select_ok(asked)).await?
    {
        return Ok(reply);
    }
    let mut refusal = Message::from_octets(query.clone()).map_err(io::Error::other)?;
    refusal.header_mut().set_qr(true);
    refusal.header_mut().set_rcode(Rcode::REFUSED);
    Ok(refusal.into_octets())
}

async fn exchange(query: &[u8], server: IpAddr, transport: Transport) -> io::Result<Vec<u8>> {
    match transport {
        Transport::Udp => {
            let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).await?;
            socket.connect((server, PORT)).await?;
            socket.send(query).await?;
            let mut reply = Vec::with_capacity(u16::MAX.into());
            socket.recv_buf(&mut reply).await?;
            Ok(reply)
        }
        Transport::Tcp => {
            let mut stream = TcpStream::connect((server, PORT)).await?;
            write(&mut stream, query).await?;
            read(&mut stream).await
        }
    }
}

/// Reads a message after its length (RFC 1035 section 4.2.2).
async fn read(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

async fn write(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let len = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream
        .write_all(&[&len.to_be_bytes(), message].concat())
        .await
}

#[test]
fn names_of_the_lab_are_never_asked_outside() {
    let lab = IpAddr::from([10, 0, 0, 1]);
    let outside = Ipv4Addr::new(192, 0, 2, 53);
    let mut servers = NameServers {
        domain: Some("Corp.example".to_owned()),
        lab: Some(lab),
        outside: vec![outside],
    };
    for name in ["packages.example", "notcorp.example", "corp.example.net"] {
        assert_eq!(servers.of(name), [outside], "{name}");
    }
    let own = [
        "sql",
        "corp.example",
        "SQL.CORP.example",
        "1.0.0.10.in-addr.arpa",
    ];
    assert!(own.iter().all(|it| servers.of(it) == [lab]));
    servers.lab = None;
    assert!(own.iter().all(|it| servers.of(it).is_empty()));
}

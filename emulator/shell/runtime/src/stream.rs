//! Frames on asynchronous streams.

use std::io;
use std::time::Duration;

use rhs::frames;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use wire::Codec;

/// How long a listener waits after it could not accept.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// How many frames are written at a time.
const BURST_MAX: usize = 128;

/// The next connection. Out of descriptors nothing can be accepted, so others get a moment to close
/// some; a listener that took that for its end would never be reached again.
pub async fn accept(listener: &UnixListener) -> UnixStream {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => return stream,
            Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
        }
    }
}

/// Reads one value; `None` when the stream ends before one begins.
///
/// # Errors
/// When the stream fails, ends inside a frame, or carries something else.
pub async fn read<T: Codec>(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<T>> {
    let mut head = [0; 4];
    match stream.read_exact(&mut head).await {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        Err(error) => return Err(error),
    }
    let mut body = vec![0; frames::body_len(head)?];
    stream.read_exact(&mut body).await?;
    frames::decode(&body).map(Some)
}

/// Writes one value.
///
/// # Errors
/// When the stream fails.
pub async fn write<T: Codec>(stream: &mut (impl AsyncWrite + Unpin), value: &T) -> io::Result<()> {
    stream.write_all(&frames::encode(value)).await
}

/// Writes what comes in until nothing more can, all that waits in one call: heartbeats come in
/// bursts, and a call of the system costs more than anything else on their way.
///
/// # Errors
/// When the stream fails.
pub async fn write_each<T, F: AsRef<[u8]>>(
    mut stream: impl AsyncWrite + Unpin,
    mut outgoing: mpsc::Receiver<T>,
    frame: impl Fn(T) -> F,
) -> io::Result<()> {
    let (mut waiting, mut bytes) = (Vec::new(), Vec::new());
    while outgoing.recv_many(&mut waiting, BURST_MAX).await > 0 {
        bytes.clear();
        for value in waiting.drain(..) {
            bytes.extend_from_slice(frame(value).as_ref());
        }
        stream.write_all(&bytes).await?;
    }
    Ok(())
}

//! Frames (a four-byte length, then an encoded value) on asynchronous streams.

use std::io;
use std::time::Duration;

use rhs::frames;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use wire::Codec;

/// The delay after a failed `accept`.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// The maximum number of frames in one write.
const BURST_MAX: usize = 128;

/// Accepts the next connection, retrying after errors. When file descriptors run out, the pause
/// lets other tasks close some; giving up would leave the listener unreachable for good.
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

/// Writes values from `outgoing` until the channel closes. Queued values share one write, because
/// heartbeats come in bursts and the system call is their largest cost.
///
/// # Errors
/// When the stream fails.
pub async fn write_each<T, F: AsRef<[u8]>>(
    mut stream: impl AsyncWrite + Unpin,
    mut outgoing: mpsc::Receiver<T>,
    frame: impl Fn(T) -> F,
) -> io::Result<()> {
    let mut waiting = Vec::new();
    let mut bytes = Vec::new();
    while outgoing.recv_many(&mut waiting, BURST_MAX).await > 0 {
        bytes.clear();
        for value in waiting.drain(..) {
            bytes.extend_from_slice(frame(value).as_ref());
        }
        stream.write_all(&bytes).await?;
    }
    Ok(())
}

//! The way back to the client, which the answers of all its sessions share.

use std::io;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::AsyncWriteExt;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::time::timeout;

use super::link::prefix;

/// Most requests that a client may have under way (credits): fewer than the server behind the proxy
/// takes.
const CREDITS_MAX: i64 = 256;
/// How long a client may take nothing.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct ToClient {
    stream: tokio::sync::Mutex<OwnedWriteHalf>,
    credits: Mutex<i64>,
}

impl ToClient {
    /// A client that may ask once.
    pub(super) fn new(stream: OwnedWriteHalf) -> Self {
        Self {
            stream: tokio::sync::Mutex::new(stream),
            credits: Mutex::new(1),
        }
    }

    /// Sends a frame; one that takes too long ends the connection.
    pub(super) async fn send(&self, frame: &[u8]) -> io::Result<()> {
        let mut stream = self.stream.lock().await;
        let sent = async {
            stream.write_all(&prefix(frame)).await?;
            stream.write_all(frame).await
        };
        timeout(TIMEOUT, sent).await?
    }

    /// Takes the credits of a request; whether the client had them.
    pub(super) fn spend(&self, charge: u64) -> bool {
        let mut held = self.credits.lock();
        *held -= i64::try_from(charge.max(1)).unwrap_or(i64::MAX);
        *held >= 0
    }

    /// Grants what was asked for, as far as there is room; a client without credits gets one.
    pub(super) fn grant(&self, asked: u16) -> u16 {
        let mut held = self.credits.lock();
        let least = i64::from(*held <= 0);
        let room = (CREDITS_MAX - *held).max(least);
        let granted = i64::from(asked).clamp(least, room);
        *held += granted;
        u16::try_from(granted).unwrap_or_default()
    }
}

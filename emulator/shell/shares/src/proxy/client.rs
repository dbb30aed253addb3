//! The sending half of a client's connection and its credits, shared by all its sessions.

use std::io;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::AsyncWriteExt;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::time::timeout;

use super::link::prefix;

/// The maximum credits (requests in flight) of a client; fewer than the SMB backend allows.
const CREDITS_MAX: i64 = 256;
/// The timeout for sending to a client that does not read.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct ToClient {
    stream: tokio::sync::Mutex<OwnedWriteHalf>,
    credits: Mutex<i64>,
}

impl ToClient {
    /// Creates the sender for a new client, which starts with one credit.
    pub(super) fn new(stream: OwnedWriteHalf) -> Self {
        Self {
            stream: tokio::sync::Mutex::new(stream),
            credits: Mutex::new(1),
        }
    }

    /// Sends a frame; a send that takes too long ends the connection.
    pub(super) async fn send(&self, frame: &[u8]) -> io::Result<()> {
        let mut stream = self.stream.lock().await;
        let sent = async {
            stream.write_all(&prefix(frame)).await?;
            stream.write_all(frame).await
        };
        timeout(TIMEOUT, sent).await?
    }

    /// Charges the credits of a request, and returns whether the client had enough.
    pub(super) fn spend(&self, charge: u64) -> bool {
        let mut held = self.credits.lock();
        *held -= i64::try_from(charge.max(1)).unwrap_or(i64::MAX);
        *held >= 0
    }

    /// Grants the requested credits up to the limit; a client without credits gets at least one.
    pub(super) fn grant(&self, asked: u16) -> u16 {
        let mut held = self.credits.lock();
        let least = i64::from(*held <= 0);
        let room = (CREDITS_MAX - *held).max(least);
        let granted = i64::from(asked).clamp(least, room);
        *held += granted;
        u16::try_from(granted).unwrap_or_default()
    }
}

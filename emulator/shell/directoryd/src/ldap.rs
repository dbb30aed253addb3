//! Serves LDAP: passes bytes between TCP clients and the protocol logic, and answers UDP pings.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use directory::ldap::{Connection, Output};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::accounts::Accounts;
use crate::sockets::Answers;

/// The idle timeout of a connection: Windows Server's default of 15 minutes.
const TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// The timeout for sending to a client that does not read.
const SEND_TIMEOUT: Duration = Duration::from_secs(30);

/// Answers an LDAP ping.
pub(crate) fn ping(accounts: &Accounts, asked: &[u8]) -> Answers {
    let now = accounts.now();
    let answer = accounts.ask(|store, _| directory::ldap::datagram(store, asked, now));
    Answers::of(answer.flatten())
}

/// Serves a connection until it closes, fails or times out.
pub(crate) async fn serve(stream: TcpStream, accounts: Arc<Accounts>, client: Connection) {
    // The error needs no report: the client sees the connection close.
    let _why = converse(stream, &accounts, client).await;
}

async fn converse(
    mut stream: TcpStream,
    accounts: &Accounts,
    mut connection: Connection,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut buffer = vec![0; 16 << 10];
    loop {
        let length = timeout(TIMEOUT, stream.read(&mut buffer)).await??;
        let bytes = buffer.get(..length).unwrap_or_default();
        if bytes.is_empty() {
            return Ok(());
        }
        let output = tokio::task::block_in_place(|| receive(accounts, &mut connection, bytes));
        // If a change could not be persisted, close the connection without a response.
        let output = output.ok_or(io::ErrorKind::ConnectionAborted)?;
        timeout(SEND_TIMEOUT, stream.write_all(&output.bytes)).await??;
        if output.close {
            return Ok(());
        }
    }
}

fn receive(accounts: &Accounts, connection: &mut Connection, bytes: &[u8]) -> Option<Output> {
    let now = accounts.now();
    accounts.ask(|store, entropy| connection.receive(store, bytes, now, entropy))
}

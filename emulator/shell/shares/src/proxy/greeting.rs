//! The proxy's handshake with the backend, the SMB library behind it: negotiates a dialect and logs
//! on.

use std::io;

use directory::ntlm;
use smb_server::wire::messages::{NegotiateRequest, SessionSetupRequest, SessionSetupResponse};
use tokio::io::AsyncWriteExt;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

use super::link::{FRAME_BYTES_MAX, prefix, read_frame};
use super::message::{HEADER_BYTES, Header, command, request, status};
use crate::random::Random;

/// The dialect between the proxy and the backend: SMB 3.0.2.
const DIALECT: u16 = 0x0302;
const LARGE_TRANSFERS: u32 = 0x4;

/// Logs on as `user`, and returns the next message id and the session id.
pub(super) async fn log_on(
    reader: &mut OwnedReadHalf,
    writer: &mut OwnedWriteHalf,
    user: &str,
    hash: &[u8],
) -> io::Result<(u64, u64)> {
    let mut handshake = Handshake {
        reader,
        writer,
        next_id: 0,
        session: 0,
    };
    handshake.log_on(user, hash).await?;
    Ok((handshake.next_id, handshake.session))
}

/// The state of a handshake, which awaits each response before sending the next request.
struct Handshake<'a> {
    reader: &'a mut OwnedReadHalf,
    writer: &'a mut OwnedWriteHalf,
    next_id: u64,
    session: u64,
}

impl Handshake<'_> {
    async fn log_on(&mut self, user: &str, hash: &[u8]) -> io::Result<()> {
        let no = |_| io::Error::other("the SMB backend sent an unexpected reply to the proxy");
        let hello = NegotiateRequest {
            structure_size: 36,
            dialect_count: 1,
            security_mode: 1,
            reserved: 0,
            capabilities: LARGE_TRANSFERS,
            client_guid: [0; 16],
            negotiate_context_offset_or_client_start_time: 0,
            dialects: vec![DIALECT],
        };
        let mut body = Vec::new();
        hello.write_to(&mut body).map_err(|_| no(()))?;
        self.ask(command::NEGOTIATE, &body).await?;
        self.prove(user, hash).await
    }

    async fn prove(&mut self, user: &str, hash: &[u8]) -> io::Result<()> {
        let refused = || io::Error::other("the proxy could not log on to the SMB backend");
        let challenged = self.token(ntlm::ask()).await?;
        let answer = ntlm::answer(&challenged, user, hash, &mut Random);
        self.token(answer.ok_or_else(refused)?).await.map(drop)
    }

    async fn token(&mut self, token: Vec<u8>) -> io::Result<Vec<u8>> {
        let no = || io::Error::other("the SMB backend refused the proxy's token");
        let setup = SessionSetupRequest {
            structure_size: 25,
            flags: 0,
            security_mode: 1,
            capabilities: 0,
            channel: 0,
            security_buffer_offset: 88,
            security_buffer_length: u16::try_from(token.len()).map_err(io::Error::other)?,
            previous_session_id: 0,
            security_buffer: token,
        };
        let mut body = Vec::new();
        setup.write_to(&mut body).map_err(|_| no())?;
        let answer = self.ask(command::SESSION_SETUP, &body).await?;
        let body = answer.get(HEADER_BYTES..).unwrap_or_default();
        let answer = SessionSetupResponse::parse(body).map_err(|_| no())?;
        Ok(answer.security_buffer)
    }

    async fn ask(&mut self, command: u64, body: &[u8]) -> io::Result<Vec<u8>> {
        let frame = request(command, self.next_id, self.session, body);
        self.next_id += 1;
        self.writer.write_all(&prefix(&frame)).await?;
        self.writer.write_all(&frame).await?;
        let answer = read_frame(self.reader, FRAME_BYTES_MAX).await?;
        let answer = answer.ok_or(io::ErrorKind::UnexpectedEof)?;
        self.session = Header::SessionId.read(&answer);
        let handshake = Header::Status.read(&answer);
        let fine = [status::SUCCESS, status::MORE_PROCESSING_REQUIRED].map(u64::from);
        match fine.contains(&handshake) {
            true => Ok(answer),
            false => Err(io::Error::other(format!(
                "the server answers {handshake:#x}"
            ))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proxy::talker::{TIMEOUT, server};
    use crate::{Controller, Everybody, Shares, Users};
    use directory::crypto::nt_hash;
    use std::net::SocketAddr;
    use std::sync::{Arc, Barrier};
    use tokio::net::TcpStream;

    /// A controller that does not answer. It meets the test when it is asked, and again to give up.
    #[derive(Debug)]
    struct Silent(Barrier);

    impl Controller for Silent {
        fn ask(&self, _request: Vec<u8>) -> Option<Vec<u8>> {
            self.0.wait();
            self.0.wait();
            None
        }
    }

    async fn log_on_at(at: SocketAddr, user: &str, password: &str) -> Result<(), String> {
        let (mut reader, mut writer) = TcpStream::connect(at).await.unwrap().into_split();
        let hash = nt_hash(password);
        let done = log_on(&mut reader, &mut writer, user, &hash);
        let done = tokio::time::timeout(TIMEOUT, done).await.unwrap();
        done.map(drop).map_err(|error| error.to_string())
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_silent_controller_holds_up_only_the_clients_that_need_it() {
        const USERS: usize = 3;
        let controller = Arc::new(Silent(Barrier::new(USERS + 1)));
        let admission = Everybody::with(controller.clone());
        let shares = Shares::new(Arc::new(admission), Users::Owner);
        let at = shares.bring_online("FS1", ([127, 0, 0, 1], 0).into());
        let at = at.await.unwrap();
        let users = [(); USERS].map(|()| tokio::spawn(log_on_at(at, "anna", "Secret.123")));
        controller.0.wait();
        let guest = log_on_at(at, "guest", "").await;
        let wrong = log_on_at(at, "guest", "wrong").await;
        controller.0.wait();
        assert_eq!(guest, Ok(()));
        assert_eq!(wrong.unwrap_err(), "the server answers 0xc000006d");
        for user in users {
            let refused = user.await.unwrap().unwrap_err();
            assert_eq!(refused, "the server answers 0xc000005e");
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_client_that_offers_2_0_2_in_a_message_of_smb_1_logs_on() {
        let (_shares, _root, at) = server().await;
        let (mut reader, mut writer) = TcpStream::connect(at).await.unwrap().into_split();
        let offer = [
            &b"\xffSMB\x72"[..],
            &[0; 27],
            &[0, 11, 0, 2],
            b"SMB 2.002\0",
        ]
        .concat();
        let sent = [&prefix(&offer)[..], &offer].concat();
        writer.write_all(&sent).await.unwrap();
        let answer = read_frame(&mut reader, FRAME_BYTES_MAX).await.unwrap();
        let answer = answer.expect("an answer");
        assert_eq!(answer[HEADER_BYTES + 4..HEADER_BYTES + 6], [0x02, 0x02]);
        let mut handshake = Handshake {
            reader: &mut reader,
            writer: &mut writer,
            next_id: 1,
            session: 0,
        };
        // A client may send ECHO before it logs on (MS-SMB2 3.3.5.17).
        handshake.ask(command::ECHO, &[4, 0, 0, 0]).await.unwrap();
        let hash = nt_hash("");
        handshake.prove("guest", &hash).await.unwrap();
        assert_ne!(handshake.session, 0);
    }
}

//! A minimal SMB client for tests, which logs on and sends raw request bodies.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::time::timeout;

use super::greeting::log_on;
use super::link::{FRAME_BYTES_MAX, prefix, read_frame};
use super::message::{FLAG_ASYNC, Header, command, put, request};
use crate::admission::{Everybody, GUEST};
use crate::server::{Contents, ShareSpec, Shares};

/// The timeout for the response to a valid request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);

/// Starts the virtual server `FS1` with the share `data` in a temporary folder.
pub(super) async fn server() -> (Shares, TempDir, SocketAddr) {
    let root = tempfile::tempdir().unwrap();
    let shares = Shares::new(Arc::new(Everybody::default()), crate::Users::Owner);
    let at = "127.0.0.1:0".parse().unwrap();
    let at = shares.bring_online("FS1", at).await.unwrap();
    let spec = ShareSpec {
        name: "data".into(),
        remark: String::new(),
        flags: 0,
        is_read_only: false,
        contents: Contents::Folder(root.path().into()),
    };
    shares.add("FS1", spec).await.unwrap();
    (shares, root, at)
}

pub(super) fn open_file(name: &[u8]) -> Vec<u8> {
    create(name, 3, 0x40)
}

pub(super) fn open_folder(name: &[u8]) -> Vec<u8> {
    create(name, 1, 0x01)
}

fn create(name: &[u8], disposition: u8, options: u8) -> Vec<u8> {
    let length = u16::try_from(name.len()).unwrap().to_le_bytes();
    let head = [&[57, 0, 0, 0, 2, 0, 0, 0][..], &[0; 16]].concat();
    let access = [0xff, 0x01, 0x1f, 0, 0, 0, 0, 0, 7, 0, 0, 0];
    let rest = [disposition, 0, 0, 0, options, 0, 0, 0, 120, 0];
    [&head, &access[..], &rest, &length, &[0; 8], name].concat()
}

pub(super) fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// A guest client that sends arbitrary requests.
pub(super) struct Talker {
    reader: OwnedReadHalf,
    writer: OwnedWriteHalf,
    next_id: u64,
    session: u64,
    tree: u64,
}

impl Talker {
    pub(super) async fn log_on(at: SocketAddr) -> Self {
        let stream = TcpStream::connect(at).await.unwrap();
        stream.set_nodelay(true).unwrap();
        let (mut reader, mut writer) = stream.into_split();
        let hash = directory::crypto::nt_hash("");
        let response = log_on(&mut reader, &mut writer, GUEST, &hash).await;
        let (next_id, session) = response.unwrap();
        let mut talker = Self {
            reader,
            writer,
            next_id,
            session,
            tree: 0,
        };
        let path = utf16(r"\\FS1\data");
        let head = [9, 0, 0, 0, 72, 0, u8::try_from(path.len()).unwrap(), 0];
        let answer = talker
            .say(command::TREE_CONNECT, &[&head, &path[..]].concat(), TIMEOUT)
            .await;
        talker.tree = Header::TreeId.read(&answer.expect("an answer"));
        talker
    }

    /// Sends a request and returns its response, or `None` if none arrives within `wait`.
    pub(super) async fn say(
        &mut self,
        command: u64,
        body: &[u8],
        wait: Duration,
    ) -> Option<Vec<u8>> {
        let id = self.next_id;
        self.next_id += 1;
        let mut frame = request(command, id, self.session, body);
        Header::TreeId.write(&mut frame, self.tree);
        let sent = [&prefix(&frame)[..], &frame].concat();
        self.writer.write_all(&sent).await.ok()?;
        // An earlier request may be answered late.
        let answer = async {
            loop {
                let frame = read_frame(&mut self.reader, FRAME_BYTES_MAX).await.ok()??;
                if Header::MessageId.read(&frame) == id {
                    return Some(frame);
                }
            }
        };
        timeout(wait, answer).await.ok()?
    }

    /// Returns the next frame that the server sends.
    pub(super) async fn hear(&mut self) -> Option<Vec<u8>> {
        let frame = read_frame(&mut self.reader, FRAME_BYTES_MAX);
        timeout(TIMEOUT, frame).await.ok()?.ok()?
    }

    /// Cancels the pending request that an interim response names.
    pub(super) async fn cancel(&mut self, interim: &[u8]) {
        let mut frame = request(command::CANCEL, 0, self.session, &[4, 0, 0, 0]);
        Header::Flags.write(&mut frame, FLAG_ASYNC.into());
        put(&mut frame, 32, &interim[32..40]);
        let sent = [&prefix(&frame)[..], &frame].concat();
        self.writer.write_all(&sent).await.unwrap();
    }

    /// Opens the root of the share, or a file in it, and returns the file id.
    pub(super) async fn open(&mut self, name: &[u8]) -> Result<Vec<u8>, String> {
        let body = match name.is_empty() {
            true => open_folder(name),
            false => open_file(name),
        };
        let answer = self.say(command::CREATE, &body, TIMEOUT).await;
        let answer = answer.ok_or("the connection has ended")?;
        match Header::Status.read(&answer) {
            0 => Ok(answer[128..144].to_vec()),
            status => Err(format!("{status:#x}")),
        }
    }
}

//! The SMB server at one address: a proxy and its backend, for all virtual servers there.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use directory::Entropy;
use directory::crypto::nt_hash;
use loopback::{Gate, Protocol, Users};
use smb_server::{ConfigHandle, ShutdownHandle, SmbServer};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::mount::UNMOUNT_MAX;
use crate::proxy::{self, Admission, Asker, Proxy, TRANSFER_BYTES_MAX};
use crate::random::Random;
use crate::server::ShareError;

/// A running server. It stops when dropped.
pub(crate) struct Listener {
    pub(crate) at: SocketAddr,
    pub(crate) config: ConfigHandle,
    pub(crate) asker: Asker,
    pub(crate) proxy: Arc<Proxy>,
    stop: ShutdownHandle,
    backend_task: JoinHandle<io::Result<()>>,
    proxy_task: JoinHandle<()>,
}

impl Listener {
    /// Binds the address, and serves the virtual server `name` there.
    pub(crate) async fn start(
        name: &str,
        at: SocketAddr,
        admission: Arc<dyn Admission>,
        users: Users,
    ) -> Result<Self, ShareError> {
        let failed = |error| ShareError::Listen(at, error);
        let listener = TcpListener::bind(at).await.map_err(failed)?;
        let at = listener.local_addr().map_err(failed)?;
        let gate = Gate::new(users, Protocol::Tcp, at).map_err(failed)?;
        let mut secret = [0; 16];
        Random.fill(&mut secret);
        let password = hex::encode(secret);
        let behind = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), 0);
        let server = SmbServer::builder()
            .listen(behind)
            .netbios_name(name.to_uppercase())
            .max_read_size(TRANSFER_BYTES_MAX)
            .max_write_size(TRANSFER_BYTES_MAX)
            .user(proxy::USER, &password)
            .build()?;
        let behind = server.bind().await.map_err(failed)?;
        let asker = Asker::default();
        let behind = (behind, nt_hash(&password));
        let proxy = Arc::new(Proxy::new(name, admission, behind, guid(), asker.clone()));
        Ok(Self {
            at,
            config: server.config_handle(),
            asker,
            stop: server.shutdown_handle(),
            backend_task: tokio::spawn(server.serve()),
            proxy_task: tokio::spawn(Arc::clone(&proxy).serve(listener, gate)),
            proxy,
        })
    }

    /// Disconnects all clients. When this returns, the address is free.
    pub(crate) async fn disconnect(&mut self) {
        self.proxy_task.abort();
        let _aborted = (&mut self.proxy_task).await;
    }

    /// Stops the backend, and waits for its end.
    pub(crate) async fn finish(mut self) {
        self.stop.shutdown();
        if timeout(UNMOUNT_MAX, &mut self.backend_task).await.is_err() {
            self.backend_task.abort();
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.proxy_task.abort();
        self.stop.shutdown();
    }
}

/// Returns a random server GUID, which distinguishes one start of a server from the next.
fn guid() -> [u8; 16] {
    let mut guid = [0; 16];
    Random.fill(&mut guid);
    guid
}

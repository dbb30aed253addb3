//! Answers for the NetBIOS names of virtual servers at their addresses: name queries, direct or by
//! broadcast, and node status requests such as `nmblookup -A` (RFC 1002 sections 4.2.12 to 4.2.18).
//!
//! Registration with a name server is not done here.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, Weak};

use base::Timestamp;
use nameservice::netbios::{Host, NetbiosName, NodeType, Outgoing, PORT, Timing};
use parking_lot::Mutex;
use socket2::{Domain, Socket, Type};
use tokio::net::UdpSocket;
use tokio::task::AbortHandle;
use top::rcm::ResourceParameters;

use crate::agent::failed_to;
use crate::{Adapter, Options};

/// The name suffixes of the workstation and file server services.
const SUFFIXES: [u8; 2] = [0x00, 0x20];
/// The longest packet of the name service (RFC 1002 section 4.2.1.1).
const PACKET_BYTES_MAX: usize = 576;

/// The responder for each of the machine's addresses that has names.
#[derive(Debug, Default)]
pub(crate) struct Responders(Mutex<BTreeMap<Ipv4Addr, Weak<Responder>>>);

/// A name registered at one address. Queries are answered until this is dropped.
#[derive(Debug)]
pub(crate) struct Answering {
    label: String,
    responder: Arc<Responder>,
}

/// Port 137 of one address, open while it has a name.
#[derive(Debug)]
struct Responder {
    host: Arc<Mutex<Host>>,
    task: AbortHandle,
}

impl Responders {
    /// Starts answering for a network name at its addresses, if NetBIOS is enabled.
    pub(crate) fn answer_for(
        &self,
        name: &ResourceParameters,
        of: &Options,
    ) -> io::Result<Vec<Answering>> {
        let ResourceParameters::NetworkName {
            name,
            addresses,
            settings,
        } = name
        else {
            return Ok(Vec::new());
        };
        let Some(node_type) = of.netbios.filter(|_| settings.netbios) else {
            return Ok(Vec::new());
        };
        let addresses = addresses.iter().chain(&settings.alternatives);
        let answer = |address: Ipv4Addr| {
            let adapter = of.adapters.iter().find(|it| it.is_in_subnet(address))?;
            let responder = self.at(address, adapter, node_type);
            let answering = responder.map(|it| Answering::new(name, address, it));
            let what = format!("answer NetBIOS for {name} at {address}");
            Some(answering.map_err(failed_to(&what)))
        };
        addresses
            .filter_map(|it| answer(it.parse().ok()?))
            .collect()
    }

    fn at(&self, address: Ipv4Addr, on: &Adapter, node: NodeType) -> io::Result<Arc<Responder>> {
        let mut known = self.0.lock();
        known.retain(|_, it| it.strong_count() > 0);
        if let Some(responder) = known.get(&address).and_then(Weak::upgrade) {
            return Ok(responder);
        }
        let host = Arc::new(Mutex::new(Host::new(node, PORT, Timing::WINDOWS, 0)));
        let served = serve(Arc::clone(&host), bind(address)?, bind(on.broadcast())?);
        let task = tokio::spawn(served).abort_handle();
        let responder = Arc::new(Responder { host, task });
        known.insert(address, Arc::downgrade(&responder));
        Ok(responder)
    }
}

impl Answering {
    fn new(label: &str, address: Ipv4Addr, responder: Arc<Responder>) -> Self {
        for suffix in SUFFIXES {
            let name = NetbiosName::new(label, suffix);
            let _unsent = responder
                .host
                .lock()
                .register(Timestamp::ZERO, name, false, address);
        }
        let label = label.to_owned();
        Self { label, responder }
    }
}

impl Drop for Answering {
    fn drop(&mut self) {
        for suffix in SUFFIXES {
            let _unsent = self
                .responder
                .host
                .lock()
                .release(&NetbiosName::new(&self.label, suffix));
        }
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Adapter {
    fn host_bits(&self) -> u32 {
        u32::MAX.checked_shr(self.prefix.into()).unwrap_or(0)
    }

    fn broadcast(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.address.to_bits() | self.host_bits())
    }

    /// Returns whether an address is in this adapter's subnet.
    fn is_in_subnet(&self, address: Ipv4Addr) -> bool {
        address.to_bits() | self.host_bits() == self.broadcast().to_bits()
    }
}

fn bind(address: Ipv4Addr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    // The responders of a subnet all bind its broadcast address.
    socket.set_reuse_address(true)?;
    // One of a name's several addresses may come online later than the name.
    socket.set_freebind_v4(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&SocketAddrV4::new(address, PORT).into())?;
    UdpSocket::from_std(socket.into())
}

async fn serve(host: Arc<Mutex<Host>>, direct: UdpSocket, broadcast: UdpSocket) {
    let mut first = [0; PACKET_BYTES_MAX];
    let mut second = [0; PACKET_BYTES_MAX];
    loop {
        let (received, buffer) = tokio::select! {
            received = direct.recv_from(&mut first) => (received, &first),
            received = broadcast.recv_from(&mut second) => (received, &second),
        };
        let Ok((length, SocketAddr::V4(from))) = received else {
            continue;
        };
        let packet = buffer.get(..length).unwrap_or_default();
        let (answers, _) = host.lock().handle(Timestamp::ZERO, from, packet);
        for Outgoing { bytes, .. } in answers {
            let _lost = direct.send_to(&bytes, from).await;
        }
    }
}

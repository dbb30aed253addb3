//! In-process access to a running emulated Active Directory: the same handlers and journals,
//! without the sockets.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;

use directory::Entropy;
use directory::store::Store;
use nameservice::dns::{Fault, Transport};
use nameservice::netbios::Outgoing;

use crate::server::Services;

/// The services of a directory that runs in this process.
#[derive(Debug, Clone)]
pub struct Inside {
    services: Arc<Services>,
    listen: IpAddr,
    netbios_port: u16,
}

impl Inside {
    pub(crate) fn new(services: Arc<Services>, listen: IpAddr, netbios_port: u16) -> Self {
        Self {
            services,
            listen,
            netbios_port,
        }
    }

    /// Returns the DNS server's response to a message, or `None` if it does not respond.
    #[must_use]
    pub fn dns(&self, message: &[u8]) -> Option<Vec<u8>> {
        let here = SocketAddr::new(self.listen, 0);
        let answers = self.services.dns.answer(here, Transport::Stream, message);
        answers.messages.into_iter().next()
    }

    /// Adds address and pointer records for an FQDN, ignoring the zone's update policy.
    ///
    /// # Errors
    /// When the name is not valid, or the records cannot be stored.
    pub fn add_host(&self, host: &str, addresses: &[IpAddr]) -> Result<(), String> {
        self.services.dns.add_host(host, addresses)
    }

    /// Replaces the DNS server's active faults; an empty slice heals it.
    pub fn set_dns_faults(&self, faults: &[Fault]) {
        self.services.dns.set_faults(faults);
    }

    /// Passes a packet to the NetBIOS name server and returns the packets that it sends.
    #[must_use]
    pub fn netbios(&self, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing> {
        match &self.services.netbios {
            Some(netbios) => netbios.take(from, packet),
            None => Vec::new(),
        }
    }

    /// Sets whether the NetBIOS name server ignores all requests.
    pub fn set_netbios_down(&self, is_down: bool) {
        if let Some(netbios) = &self.services.netbios {
            netbios.set_down(is_down);
        }
    }

    /// Returns the address of the NetBIOS name server.
    #[must_use]
    pub fn wins(&self) -> SocketAddrV4 {
        let address = match self.listen {
            IpAddr::V4(address) => address,
            IpAddr::V6(_) => Ipv4Addr::LOCALHOST,
        };
        SocketAddrV4::new(address, self.netbios_port)
    }

    /// Runs `act` on the account store and persists its changes before returning. A failure to
    /// persist is reported to the directory's listener.
    pub fn accounts(&self, act: &mut dyn FnMut(&mut Store, &mut dyn Entropy)) {
        let _told = self
            .services
            .accounts
            .ask(|store, entropy| act(store, entropy));
    }
}

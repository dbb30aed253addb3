//! Tunnels the virtual adapter's packets over the cluster networks.
//!
//! The I/O layer passes outgoing packets to `tunnel`, which chooses the network, and incoming
//! datagrams to `untunnel`. Packets are not events because they never change the node's state.
//! Serves TM-6.

use base::{NetworkId, NodeId};
use bottom::netft::tunnel::{self, VirtualAdapter};

use crate::Node;

impl Node {
    /// Returns the addresses of this node's virtual adapter.
    #[must_use]
    pub fn virtual_adapter(&self) -> VirtualAdapter {
        VirtualAdapter::of(self.config.me)
    }

    /// Returns the network with the lowest metric whose route to `peer` is up.
    #[must_use]
    pub fn best_route(&self, peer: NodeId) -> Option<NetworkId> {
        self.netft.manager.best_route(peer)
    }

    /// Returns the cluster-wide state of a shared volume, such as its owner, which tells the I/O
    /// layer where to redirect reads and writes.
    #[must_use]
    pub fn volume_role(&self, disk: base::DiskId) -> Option<bottom::csvfs::Role> {
        self.csvfs.manager.role(disk)
    }

    /// Wraps a packet from the virtual adapter, and returns the network, the receiver and the
    /// datagram.
    ///
    /// Returns `None` if the packet is not addressed to a node or no route to that node is up.
    #[must_use]
    pub fn tunnel(&self, packet: &[u8]) -> Option<(NetworkId, NodeId, Vec<u8>)> {
        let me = self.config.me;
        let to = tunnel::receiver(packet)?;
        let network = self.best_route(to)?;
        Some((network, to, tunnel::wrap(me, to, packet)))
    }

    /// Unwraps the packet in a datagram. Returns `None` if the datagram has no packet for this
    /// node.
    #[must_use]
    pub fn untunnel<'d>(&self, datagram: &'d [u8]) -> Option<&'d [u8]> {
        tunnel::unwrap(self.config.me, datagram)
    }
}

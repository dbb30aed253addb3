//! The NIC agent, the process that connects a machine's virtual NICs to the fabric (the lab's
//! software switch): a task for each device and socket, and their shared state.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::FileTypeExt;
use std::sync::Arc;

use base::{NetworkId, NodeId};
use bottom::netft::tunnel::{TUNNEL_MTU, VirtualAdapter};
use parking_lot::Mutex;
use rhs::frames;
use runtime::fabric::{FromFabric, ToFabric};
use runtime::stream;
use tokio::io::BufReader;
use tokio::net::unix::OwnedReadHalf;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;

use crate::addresses::Claims;
use crate::arp::{self, Mac};
use crate::datagrams::Datagrams;
use crate::device::{Device, FRAME_MAX};
use crate::links::{Index, Links};
use crate::netbios::Responders;
use crate::portal::Portals;
use crate::{
    Adapter, Options, STORAGE_NETWORK, VIRTUAL_ADAPTER, addresses, echo, namespace, node_side,
};

/// The capacity of the queues to the fabric and to the cluster service; further frames are dropped,
/// as by a full NIC.
const QUEUE_MAX: usize = 1_024;
/// The size of the read buffer for the fabric's socket.
const READ_BYTES: usize = 256 << 10;
/// The MTU of the storage network, large enough for a disk request to fit into one frame.
const STORAGE_MTU: u16 = 65_000;

/// An open TAP adapter.
pub(crate) struct Tap {
    pub(crate) adapter: Adapter,
    pub(crate) index: Index,
    pub(crate) mac: Mac,
    device: Device,
}

/// The state that the agent's tasks share.
pub(crate) struct Machine {
    pub(crate) options: Options,
    pub(crate) links: Links,
    pub(crate) taps: BTreeMap<NetworkId, Tap>,
    pub(crate) claims: Claims,
    pub(crate) datagrams: Datagrams,
    pub(crate) responders: Responders,
    /// The iSCSI portals, if the machine is a storage array.
    portals: Option<Portals>,
    tun: Device,
    tun_index: Index,
    fabric: mpsc::Sender<ToFabric>,
    /// The channel to the cluster service, while it runs.
    node: Mutex<Option<mpsc::Sender<FromFabric>>>,
    /// The networks whose link is down.
    unplugged: Mutex<BTreeSet<NetworkId>>,
}

/// Serves a machine until the fabric exits. `ready` is called once the adapters exist.
///
/// # Errors
/// When the machine's adapters cannot be made, or the fabric cannot be reached.
pub fn run(options: Options, ready: impl FnOnce()) -> io::Result<()> {
    let portals = options.target.map(Portals::to);
    if options.own_namespace {
        namespace::leave().map_err(failed_to("make a network namespace"))?;
    }
    let driver = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    driver.block_on(serve(options, portals, ready))
}

async fn serve(options: Options, portals: Option<Portals>, ready: impl FnOnce()) -> io::Result<()> {
    let node = options.node.as_deref().map(listen).transpose()?;
    let resources = options.addresses.as_deref().map(listen).transpose()?;
    let stream = UnixStream::connect(&options.fabric).await;
    let (reader, mut writer) = stream.map_err(failed_to("reach the fabric"))?.into_split();
    let (fabric, outgoing) = mpsc::channel(QUEUE_MAX);
    let machine = Arc::new(Machine::open(options, portals, fabric).await?);
    let station = machine.options.station;
    stream::write(&mut writer, &ToFabric::Machine { station }).await?;
    // A write error needs no handling: reading from the fabric then fails too, and ends the agent.
    tokio::spawn(stream::write_each(writer, outgoing, |it| {
        frames::encode(&it)
    }));
    machine.start();
    machine
        .open_portals()
        .await
        .map_err(failed_to("serve iSCSI"))?;
    if let Some(egress) = &machine.options.egress {
        let confined = egress.confine(&machine.links).await;
        confined.map_err(failed_to("keep the lab's traffic off the engine's network"))?;
    }
    echo::serve().await.map_err(failed_to("serve echo"))?;
    if let Some((node, resources)) = node.zip(resources) {
        tokio::spawn(node_side::serve(Arc::clone(&machine), node));
        tokio::spawn(addresses::serve(Arc::clone(&machine), resources));
    }
    ready();
    machine.receive_from_fabric(reader).await;
    Ok(())
}

impl Machine {
    async fn open(
        options: Options,
        portals: Option<Portals>,
        fabric: mpsc::Sender<ToFabric>,
    ) -> io::Result<Self> {
        let links = Links::open()?;
        let loopback = links.find("lo").await?;
        links.switch_on(loopback, None, None).await?;
        answer_for_own_addresses_only();
        let mut taps: BTreeMap<NetworkId, Tap> = BTreeMap::new();
        for adapter in &options.adapters {
            if let Some(tap) = taps.get(&adapter.network) {
                let address = adapter.address.into();
                links.add(tap.index, address, adapter.prefix).await?;
                continue;
            }
            let tap = Tap::open(&links, adapter, options.station).await;
            let tap = tap.map_err(failed_to(&format!("make the adapter `{}`", adapter.name)))?;
            let routes = options.routes.get(&adapter.network);
            for (base, prefix) in routes.into_iter().flatten() {
                let added = links.add_route(tap.index, *base, *prefix).await;
                added.map_err(failed_to(&format!("route to {base}/{prefix}")))?;
            }
            taps.insert(adapter.network, tap);
        }
        let tun = Device::tun(VIRTUAL_ADAPTER).map_err(failed_to("make the virtual adapter"))?;
        let tun_index = links.find(VIRTUAL_ADAPTER).await?;
        disable_automatic_addresses(VIRTUAL_ADAPTER);
        let datagrams = Datagrams::open(&options)?;
        Ok(Self {
            options,
            links,
            taps,
            claims: Claims::default(),
            datagrams,
            responders: Responders::default(),
            portals,
            tun,
            tun_index,
            fabric,
            node: Mutex::default(),
            unplugged: Mutex::default(),
        })
    }

    fn start(self: &Arc<Self>) {
        for network in self.taps.keys().copied() {
            tokio::spawn(Arc::clone(self).carry_frames(network));
            tokio::spawn(Arc::clone(self).carry_datagrams(network));
        }
        tokio::spawn(Arc::clone(self).carry_packets());
    }

    async fn open_portals(&self) -> io::Result<()> {
        if let Some(portals) = &self.portals {
            for adapter in &self.options.adapters {
                portals.listen(adapter.address).await?;
            }
        }
        Ok(())
    }

    fn disconnect(&self, node: NodeId) {
        if let Some(portals) = &self.portals {
            let networks = self.options.members.values();
            let addresses = networks.filter_map(|members| members.get(&node));
            addresses.for_each(|it| portals.disconnect(*it));
        }
    }

    /// Forwards the frames that the kernel sends on an adapter to the fabric.
    async fn carry_frames(self: Arc<Self>, network: NetworkId) {
        let Some(tap) = self.taps.get(&network) else {
            return;
        };
        let mut buffer = vec![0; FRAME_MAX];
        while let Ok(len) = tap.device.receive(&mut buffer).await {
            self.send_frame(network, buffer.get(..len).unwrap_or_default().to_vec());
        }
    }

    /// Forwards the packets that the kernel sends on the virtual adapter to the cluster service.
    async fn carry_packets(self: Arc<Self>) {
        let mut buffer = vec![0; FRAME_MAX];
        while let Ok(len) = self.tun.receive(&mut buffer).await {
            let packet = buffer.get(..len).unwrap_or_default().to_vec();
            self.send_to_node(FromFabric::Packet(packet));
        }
    }

    /// Forwards datagrams that arrive on UDP port 3343 to the cluster service.
    async fn carry_datagrams(self: Arc<Self>, network: NetworkId) {
        while let Some(bytes) = self.datagrams.receive(network).await {
            self.send_to_node(FromFabric::Datagram { network, bytes });
        }
    }

    async fn receive_from_fabric(&self, fabric: OwnedReadHalf) {
        let mut fabric = BufReader::with_capacity(READ_BYTES, fabric);
        while let Ok(Some(message)) = stream::read(&mut fabric).await {
            match message {
                FromFabric::Ethernet { network, frame } => self.receive_frame(network, &frame),
                FromFabric::Disconnect { node } => self.disconnect(node),
                FromFabric::Link { network, up } => self.plug(network, up).await,
                FromFabric::Share { .. } | FromFabric::OutsideHosts { .. } => {
                    self.send_to_node(message)
                }
                // The fabric sends these only to machines without virtual NICs.
                FromFabric::Datagram { .. } | FromFabric::Packet(_) => {}
            }
        }
    }

    fn receive_frame(&self, network: NetworkId, frame: &[u8]) {
        if let Some(tap) = self.taps.get(&network) {
            self.claims.look(network, tap.mac, frame);
            tap.device.send(frame);
        }
    }

    /// Sets the link state of an adapter, and notifies the cluster service.
    async fn plug(&self, network: NetworkId, up: bool) {
        if let Some(tap) = self.taps.get(&network) {
            if let Err(error) = self.links.set_carrier(tap.index, up).await {
                let text = format!("cannot set the carrier of {}: {error}", tap.adapter.name);
                self.report_error(text).await;
            }
            if up {
                self.unplugged.lock().remove(&network);
            } else {
                self.unplugged.lock().insert(network);
            }
            self.send_to_node(FromFabric::Link { network, up });
        }
    }

    /// Returns whether an adapter's link is up.
    pub(crate) fn is_plugged(&self, network: NetworkId) -> bool {
        self.taps.contains_key(&network) && !self.unplugged.lock().contains(&network)
    }

    /// Sends an adapter's frame to the fabric, or drops it if the queue is full.
    pub(crate) fn send_frame(&self, network: NetworkId, frame: Vec<u8>) {
        let _lost = self.fabric.try_send(ToFabric::Ethernet { network, frame });
    }

    /// Forwards a request of the cluster service to the fabric.
    pub(crate) async fn ask_fabric(&self, message: ToFabric) {
        let _ended = self.fabric.send(message).await;
    }

    /// Adds a line to the machine's log.
    pub(crate) async fn log(&self, text: String) {
        self.ask_fabric(ToFabric::Log(text)).await;
    }

    /// Reports an error that keeps the run from passing.
    pub(crate) async fn report_error(&self, text: String) {
        self.ask_fabric(ToFabric::Error(text)).await;
    }

    /// Returns a new channel to the cluster service, which first reports the links that are down.
    pub(crate) fn attach(&self) -> mpsc::Receiver<FromFabric> {
        let (node, heard) = mpsc::channel(QUEUE_MAX);
        *self.node.lock() = Some(node);
        for network in self.unplugged.lock().iter() {
            let network = *network;
            let up = false;
            self.send_to_node(FromFabric::Link { network, up });
        }
        heard
    }

    pub(crate) fn send_to_node(&self, message: FromFabric) {
        if let Some(node) = &*self.node.lock() {
            // Dropped if the service has exited or its queue is full.
            let _lost = node.try_send(message);
        }
    }

    /// Delivers a packet to the kernel on the virtual adapter.
    pub(crate) fn receive_packet(&self, packet: &[u8]) {
        self.tun.send(packet);
    }

    /// Assigns the virtual adapter's addresses and brings it up.
    pub(crate) async fn set_virtual_adapter(&self, to: VirtualAdapter) -> io::Result<()> {
        let index = self.tun_index;
        self.links.switch_on(index, None, Some(TUNNEL_MTU)).await?;
        self.links.add(index, IpAddr::V4(to.v4), 16).await?;
        if has_ipv6(VIRTUAL_ADAPTER) {
            self.links.add(index, IpAddr::V6(to.v6), 64).await?;
        } else {
            self.log("IPv6 is turned off, so the virtual adapter has only IPv4".to_owned())
                .await;
        }
        Ok(())
    }
}

impl Tap {
    async fn open(links: &Links, adapter: &Adapter, station: u8) -> io::Result<Self> {
        let device = Device::tap(&adapter.name)?;
        let index = links.find(&adapter.name).await?;
        let mac = arp::mac_of(adapter.network.0, station);
        let mtu = (adapter.network == STORAGE_NETWORK).then_some(STORAGE_MTU);
        links.switch_on(index, Some(mac), mtu).await?;
        links
            .add(index, adapter.address.into(), adapter.prefix)
            .await?;
        Ok(Self {
            adapter: adapter.clone(),
            index,
            mac,
            device,
        })
    }
}

/// Makes each adapter answer ARP only for its own addresses, as on Windows Server. By default Linux
/// answers on any adapter for all addresses; that default stays if the sysctl is not writable.
fn answer_for_own_addresses_only() {
    let _unable = std::fs::write("/proc/sys/net/ipv4/conf/all/arp_ignore", "1");
}

/// Disables automatic IPv6 addresses, so the adapter has only those from the cluster service.
fn disable_automatic_addresses(name: &str) {
    let setting = format!("/proc/sys/net/ipv6/conf/{name}/addr_gen_mode");
    let _unable = std::fs::write(setting, "1");
}

/// Returns whether the kernel has IPv6, and has it turned on for an adapter.
fn has_ipv6(name: &str) -> bool {
    let setting = format!("/proc/sys/net/ipv6/conf/{name}/disable_ipv6");
    std::fs::read_to_string(setting).is_ok_and(|it| it.trim() == "0")
}

/// Listens on a Unix socket, after removing any stale socket file.
fn listen(path: &std::path::Path) -> io::Result<UnixListener> {
    if path
        .symlink_metadata()
        .is_ok_and(|it| it.file_type().is_socket())
    {
        std::fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path);
    listener.map_err(failed_to(&format!("listen at {}", path.display())))
}

/// Returns a function that prefixes an error with the action that failed.
pub(crate) fn failed_to(what: &str) -> impl Fn(io::Error) -> io::Error + '_ {
    move |error| io::Error::new(error.kind(), format!("cannot {what}: {error}"))
}

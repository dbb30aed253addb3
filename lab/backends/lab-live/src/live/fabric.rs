//! The lab's networks: a software switch for datagrams and frames that applies the lab's faults.
//!
//! One thread forwards what nodes send over their Unix sockets: datagrams between nodes, or the
//! Ethernet frames of whole machines. A *station* is a machine or array attached to the switch.
//! Faults use the simulator's network model, with delays on the wall clock. A machine that does not
//! read its input loses it, as a frozen machine's network card would.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use std::{io, thread};

use base::{NetworkId, NodeId, NodeSet};
use lab_environment::net::{Arrival, Delivery, Load, Networks, Station, Stations};
use lab_plan::Plan;
use nic::STORAGE_NETWORK;
use nic::router::{Routed, Routers};
use parking_lot::Mutex;
use rhs::frames;
use runtime::fabric::{FromFabric, ToFabric};
use runtime::{Clock, stream};
use tokio::io::BufReader;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{Semaphore, mpsc};

use super::input::Input;
use crate::{Capture, nic_start};

/// The most messages that are queued for one node; more are lost.
const QUEUE_MAX: usize = 1_024;
/// The most delayed datagrams at a time; more are lost.
const DELAYED_MAX: usize = 1 << 16;
/// The size of the read buffer for each machine, in bytes.
const READ_BYTES: usize = 128 << 10;

/// The running switch.
#[derive(Clone, Debug)]
pub(crate) struct Fabric {
    switch: Arc<Mutex<Switch>>,
    clock: Clock,
}

#[derive(Debug)]
struct Switch {
    networks: Networks,
    ports: BTreeMap<Station, Port>,
    /// The station at which each Ethernet address was last seen.
    stations: BTreeMap<(NetworkId, [u8; 6]), Station>,
    routers: Routers,
    connections: u64,
    /// The stations on the storage network, which carries iSCSI between members and arrays.
    storage: Stations,
    captures: Vec<Capture>,
}

#[derive(Debug)]
struct Port {
    connection: u64,
    queue: mpsc::Sender<Arc<[u8]>>,
}

impl Fabric {
    /// Starts the switch in a thread of its own.
    pub(crate) fn start(
        path: &Path,
        plan: &Plan,
        networks: Networks,
        clock: Clock,
        inbox: Sender<Input>,
    ) -> io::Result<Self> {
        let switch = Switch {
            networks,
            ports: BTreeMap::new(),
            stations: BTreeMap::new(),
            routers: nic_start::routers(plan),
            connections: 0,
            storage: attached(plan, STORAGE_NETWORK),
            captures: Vec::new(),
        };
        let fabric = Self {
            switch: Arc::new(Mutex::new(switch)),
            clock,
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let listener = std::os::unix::net::UnixListener::bind(path)?;
        listener.set_nonblocking(true)?;
        let served = fabric.clone();
        thread::Builder::new()
            .name("fabric".to_owned())
            .spawn(move || {
                // The thread runs until the process ends.
                let _ended: io::Result<()> = runtime.block_on(served.serve(listener, inbox));
            })?;
        Ok(fabric)
    }

    /// Replaces the state of the networks, and notifies nodes of links that went up or down.
    pub(crate) fn set(&self, networks: Networks) {
        let mut switch = self.switch.lock();
        let before = std::mem::replace(&mut switch.networks, networks);
        let stations: Vec<Station> = switch.ports.keys().copied().collect();
        for station in stations {
            for network in before.of(station) {
                let up = switch.networks.is_linked(station, network);
                if up != before.is_linked(station, network) {
                    switch.tell(station, &FromFabric::Link { network, up });
                }
                let silent = switch.networks.hears_no_outside_host(station, network);
                if silent != before.hears_no_outside_host(station, network) {
                    switch.tell(station, &FromFabric::OutsideHosts { network, silent });
                }
            }
        }
    }

    /// Sends a message to a node or an array.
    pub(crate) fn tell(&self, station: impl Into<Station>, message: &FromFabric) {
        self.switch.lock().tell(station.into(), message);
    }

    /// Begins to record every frame.
    pub(crate) fn record(&self, capture: Capture) {
        self.switch.lock().captures.push(capture);
    }

    async fn serve(
        self,
        listener: std::os::unix::net::UnixListener,
        inbox: Sender<Input>,
    ) -> io::Result<()> {
        let listener = UnixListener::from_std(listener)?;
        let delayed = Arc::new(Semaphore::new(DELAYED_MAX));
        loop {
            let stream = stream::accept(&listener).await;
            let carrier = Carrier {
                fabric: self.clone(),
                inbox: inbox.clone(),
                delayed: Arc::clone(&delayed),
            };
            tokio::spawn(carrier.carry(stream));
        }
    }
}

/// Returns the stations that have an adapter on a network.
fn attached(plan: &Plan, network: NetworkId) -> Stations {
    let stations = (0..STATIONS_MAX).zip(nic_start::stations(plan));
    let attached = stations.filter(|(_, it)| it.adapters.iter().any(|(on, _)| *on == network));
    attached.map(|(station, _)| Station(station)).collect()
}

impl Switch {
    fn record(&self, network: NetworkId, frame: &[u8]) {
        for capture in &self.captures {
            capture.record(network, frame);
        }
    }

    fn tell(&self, station: Station, message: &FromFabric) {
        self.put(station, &frames::encode(message).into());
    }

    fn put(&self, station: Station, bytes: &Arc<[u8]>) {
        if let Some(port) = self.ports.get(&station) {
            let _lost = port.queue.try_send(Arc::clone(bytes));
        }
    }

    fn put_all(&self, to: Stations, bytes: &Arc<[u8]>) {
        to.iter().for_each(|it| self.put(it, bytes));
    }

    /// Learns a frame's source address, and returns its receivers: the station with the destination
    /// address if that is known, or else all.
    fn receivers(&mut self, from: Station, network: NetworkId, frame: &[u8]) -> Stations {
        let all = match network {
            STORAGE_NETWORK => self.storage,
            _ => self.networks.attached(network),
        };
        let Some((to, rest)) = frame.split_first_chunk::<6>() else {
            return Stations::default();
        };
        if let Some(source) = rest.first_chunk::<6>()
            && source[0] & GROUP == 0
            && self.stations.len() < ADDRESSES_MAX
        {
            self.stations.insert((network, *source), from);
        }
        match self.stations.get(&(network, *to)) {
            Some(station) => Stations::one(*station),
            None => all,
        }
    }
}

/// The multicast bit in the first byte of an Ethernet address.
const GROUP: u8 = 1;
/// The most Ethernet addresses that the switch learns; frames to others are flooded.
const ADDRESSES_MAX: usize = 1 << 12;

/// Forwards the messages of one machine.
struct Carrier {
    fabric: Fabric,
    inbox: Sender<Input>,
    delayed: Arc<Semaphore>,
}

impl Carrier {
    async fn carry(self, stream: UnixStream) {
        let (reader, writer) = stream.into_split();
        let mut reader = BufReader::with_capacity(READ_BYTES, reader);
        let station = match read(&mut reader).await {
            Some(ToFabric::Hello { node }) => Station::from(node),
            Some(ToFabric::Machine { station }) if station < STATIONS_MAX => Station(station),
            _ => return,
        };
        let connection = self.plug_in(station, writer);
        while let Some(message) = read(&mut reader).await {
            match (message, node_of(station)) {
                (ToFabric::Hello { .. } | ToFabric::Machine { .. }, _) => break,
                (ToFabric::Send { network, to, bytes }, Some(node)) => {
                    self.send(node, network, to, bytes);
                }
                (ToFabric::Share { io, request }, Some(node)) => {
                    let input = Input::Share { node, io, request };
                    let _closing = self.inbox.send(input);
                }
                (ToFabric::Ethernet { network, frame }, _) => {
                    self.switch(station, network, frame);
                }
                (ToFabric::Log(text), _) => drop(self.inbox.send(Input::Log(station, text))),
                (ToFabric::Error(text), _) => drop(self.inbox.send(Input::NicError(station, text))),
                // Ignore the messages that a cluster service addresses to the process that provides
                // its machine's NICs, and cluster messages from a station that has no node id.
                (
                    ToFabric::Adapter(_)
                    | ToFabric::HangTimeout(_)
                    | ToFabric::Packet(_)
                    | ToFabric::Send { .. }
                    | ToFabric::Share { .. },
                    _,
                ) => {}
            }
        }
        let mut switch = self.fabric.switch.lock();
        // The machine may have restarted and connected again by now; keep that newer port.
        let ports = &mut switch.ports;
        if ports
            .get(&station)
            .is_some_and(|it| it.connection == connection)
        {
            ports.remove(&station);
        }
    }

    fn plug_in(&self, station: Station, writer: OwnedWriteHalf) -> u64 {
        let (queue, outgoing) = mpsc::channel(QUEUE_MAX);
        tokio::spawn(stream::write_each(writer, outgoing, |frame| frame));
        let mut switch = self.fabric.switch.lock();
        switch.connections += 1;
        let connection = switch.connections;
        switch.ports.insert(station, Port { connection, queue });
        for network in switch.networks.of(station).collect::<Vec<_>>() {
            if !switch.networks.is_linked(station, network) {
                switch.tell(station, &FromFabric::Link { network, up: false });
            } else if switch.networks.hears_no_outside_host(station, network) {
                switch.tell(
                    station,
                    &FromFabric::OutsideHosts {
                        network,
                        silent: true,
                    },
                );
            }
        }
        connection
    }

    fn send(&self, from: NodeId, network: NetworkId, to: NodeSet, bytes: Vec<u8>) {
        let mut arrivals = Vec::new();
        let load = self.load(&bytes);
        let mut switch = self.fabric.switch.lock();
        let ends = (from, to);
        switch.networks.route(network, ends, load, &mut arrivals);
        for Arrival { network, to, way } in arrivals {
            // A routed datagram arrives on another network than the sender's.
            let mut bytes = bytes.clone();
            way.wear(&mut bytes);
            let message = frames::encode(&FromFabric::Datagram { network, bytes }).into();
            self.put(&switch, to.into(), way.after, message);
        }
    }

    /// Returns the time and size of a packet, which determine its delay on a rate-limited link.
    fn load(&self, bytes: &[u8]) -> Load {
        Load {
            at: self.fabric.clock.mono(),
            bytes: bytes.len(),
        }
    }

    fn switch(&self, from: Station, network: NetworkId, frame: Vec<u8>) {
        let load = self.load(&frame);
        let mut switch = self.fabric.switch.lock();
        if !switch.networks.is_running(from) {
            return;
        }
        switch.record(network, &frame);
        match switch.routers.look(network, from.0, &frame) {
            Routed::Stays => {}
            Routed::Lost => return,
            Routed::Answered(answer) => return self.answer(&switch, from, network, answer),
            Routed::Onward {
                network: far,
                station,
                frame,
            } => {
                let to = Station(station);
                let ways = &mut switch.networks;
                let ways = ways.switch_across((network, far), (from, to), load);
                let arrivals = ways.into_iter().map(|way| (to, way)).collect();
                return self.put_frame(&switch, far, frame, arrivals);
            }
        }
        let to = switch.receivers(from, network, &frame);
        let arrivals = if network == STORAGE_NETWORK {
            let others = to.iter().filter(|it| *it != from);
            others
                .map(|it| (it, Delivery::clean(Duration::ZERO)))
                .collect()
        } else {
            switch.networks.switch(network, from, to, load)
        };
        self.put_frame(&switch, network, frame, arrivals);
    }

    /// Delivers a router's reply at once, if the receiver has a link.
    fn answer(&self, switch: &Switch, to: Station, network: NetworkId, frame: Vec<u8>) {
        if switch.networks.is_linked(to, network) {
            switch.record(network, &frame);
            let way = Delivery::clean(Duration::ZERO);
            self.put_frame(switch, network, frame, vec![(to, way)]);
        }
    }

    fn put_frame(
        &self,
        switch: &Switch,
        network: NetworkId,
        frame: Vec<u8>,
        arrivals: Vec<(Station, Delivery)>,
    ) {
        let message = |frame| frames::encode(&FromFabric::Ethernet { network, frame }).into();
        let intact: Arc<[u8]> = message(frame.clone());
        for (to, way) in arrivals {
            let message = match way.damage {
                None => Arc::clone(&intact),
                Some(_) => {
                    let mut frame = frame.clone();
                    way.wear(&mut frame);
                    message(frame)
                }
            };
            self.put(switch, Stations::one(to), way.after, message);
        }
    }

    /// Delivers a message after a delay.
    fn put(&self, switch: &Switch, to: Stations, after: Duration, message: Arc<[u8]>) {
        if after.is_zero() {
            return switch.put_all(to, &message);
        }
        let Ok(place) = Arc::clone(&self.delayed).try_acquire_owned() else {
            return;
        };
        let fabric = self.fabric.clone();
        tokio::spawn(async move {
            tokio::time::sleep(fabric.clock.real(after)).await;
            fabric.switch.lock().put_all(to, &message);
            drop(place);
        });
    }
}

/// The most machines that a lab may have; with virtual NICs its arrays count too.
pub(super) const STATIONS_MAX: u8 = 128;

/// Returns the node id that corresponds to a station: its number plus one, if that is a valid id.
fn node_of(station: Station) -> Option<NodeId> {
    NodeId::new(station.0 + 1)
}

/// Reads the next message; `None` if the peer has disconnected or sent invalid data.
async fn read(reader: &mut BufReader<OwnedReadHalf>) -> Option<ToFabric> {
    stream::read(reader).await.ok()?
}

//! The lab's networks: a switch for datagrams and frames that breaks them as the lab file says.
//!
//! One thread carries what nodes send over their Unix sockets: datagrams between nodes, or the
//! Ethernet frames of whole machines. What is wrong with a network is the simulator's own model;
//! what it delays waits on the wall clock. A machine that does not take what comes in loses it, as
//! a frozen machine's network card would.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use std::{io, thread};

use base::{NetworkId, NodeId, NodeSet};
use nic::STORAGE_NETWORK;
use nic::router::{Routed, Routers};
use parking_lot::Mutex;
use plan::Plan;
use rhs::frames;
use runtime::fabric::{FromFabric, ToFabric};
use runtime::{Clock, stream};
use surroundings::net::{Arrival, Load, Networks, Station, Stations, Way};
use tokio::io::BufReader;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{Semaphore, mpsc};

use super::input::Input;
use crate::{Capture, nic_start};

/// Messages that wait for one node; more are lost.
const QUEUE_MAX: usize = 1_024;
/// Datagrams that a network holds back at a time; more are lost.
const DELAYED_MAX: usize = 1 << 16;
/// What is read from a machine at once, in bytes.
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
    /// Where Ethernet addresses were last seen.
    stations: BTreeMap<(NetworkId, [u8; 6]), Station>,
    routers: Routers,
    connections: u64,
    /// Who is on the storage network.
    storage: Stations,
    capture: Option<Capture>,
}

#[derive(Debug)]
struct Port {
    connection: u64,
    queue: mpsc::Sender<Arc<[u8]>>,
}

impl Fabric {
    /// Starts to carry datagrams.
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
            capture: None,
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
                // It ends with the process, and so do the networks.
                let _ended: io::Result<()> = runtime.block_on(served.serve(listener, inbox));
            })?;
        Ok(fabric)
    }

    /// From now on the networks are like this; nodes hear of links that came or went.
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

    /// Tells a node or an array something.
    pub(crate) fn tell(&self, station: impl Into<Station>, message: &FromFabric) {
        self.switch.lock().tell(station.into(), message);
    }

    /// From now on every frame is recorded.
    pub(crate) fn record(&self, capture: Capture) {
        self.switch.lock().capture = Some(capture);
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

/// Who has an adapter on a network.
fn attached(plan: &Plan, network: NetworkId) -> Stations {
    let stations = (0..STATIONS_MAX).zip(nic_start::stations(plan));
    let attached = stations.filter(|(_, it)| it.adapters.iter().any(|(on, _)| *on == network));
    attached.map(|(station, _)| Station(station)).collect()
}

impl Switch {
    fn record(&self, network: NetworkId, frame: &[u8]) {
        if let Some(capture) = &self.capture {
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

    fn put_all(&self, arrival: &Arrived, bytes: &Arc<[u8]>) {
        arrival.to.iter().for_each(|it| self.put(it, bytes));
    }

    /// Where a frame goes: to the machine with its destination's address, or to everybody.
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

/// Something on its way to machines, all of which it reaches after the same time.
struct Arrived {
    to: Stations,
    after: Duration,
}

/// The bit of an Ethernet address that more than one machine may listen to.
const GROUP: u8 = 1;
/// Ethernet addresses that the switch remembers; frames to others go to everybody.
const ADDRESSES_MAX: usize = 1 << 12;

/// Carries what one node sends.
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
                // What goes to the virtual adapter has none to go to without an agent; a machine
                // that is no member has no cluster service.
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
        // A later incarnation of the machine may have its own by now.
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
            // A router brings it to another network than the sender's.
            let mut bytes = bytes.clone();
            way.wear(&mut bytes);
            let message = frames::encode(&FromFabric::Datagram { network, bytes }).into();
            let (to, after) = (to.into(), way.after);
            self.put(&switch, Arrived { to, after }, message);
        }
    }

    /// What the time on a line of limited rate depends on.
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
            others.map(|it| (it, Way::clean(Duration::ZERO))).collect()
        } else {
            switch.networks.switch(network, from, to, load)
        };
        self.put_frame(&switch, network, frame, arrivals);
    }

    /// A router answers at once, on a segment that it reaches.
    fn answer(&self, switch: &Switch, to: Station, network: NetworkId, frame: Vec<u8>) {
        if switch.networks.is_linked(to, network) {
            switch.record(network, &frame);
            let way = Way::clean(Duration::ZERO);
            self.put_frame(switch, network, frame, vec![(to, way)]);
        }
    }

    fn put_frame(
        &self,
        switch: &Switch,
        network: NetworkId,
        frame: Vec<u8>,
        arrivals: Vec<(Station, Way)>,
    ) {
        let message = |frame| frames::encode(&FromFabric::Ethernet { network, frame }).into();
        let intact: Arc<[u8]> = message(frame.clone());
        for (to, way) in arrivals {
            let (to, after) = (Stations::one(to), way.after);
            let message = match way.damage {
                None => Arc::clone(&intact),
                Some(_) => {
                    let mut frame = frame.clone();
                    way.wear(&mut frame);
                    message(frame)
                }
            };
            self.put(switch, Arrived { to, after }, message);
        }
    }

    fn put(&self, switch: &Switch, arrived: Arrived, message: Arc<[u8]>) {
        if arrived.after.is_zero() {
            switch.put_all(&arrived, &message);
        } else {
            self.put_later(arrived, message);
        }
    }

    fn put_later(&self, arrived: Arrived, message: Arc<[u8]>) {
        let Ok(place) = Arc::clone(&self.delayed).try_acquire_owned() else {
            return;
        };
        let fabric = self.fabric.clone();
        tokio::spawn(async move {
            tokio::time::sleep(fabric.clock.real(arrived.after)).await;
            fabric.switch.lock().put_all(&arrived, &message);
            drop(place);
        });
    }
}

/// Machines that a lab may have; with virtual NICs its arrays count too.
pub(super) const STATIONS_MAX: u8 = 128;

/// The member of the cluster that a machine is.
fn node_of(station: Station) -> Option<NodeId> {
    NodeId::new(station.0 + 1)
}

/// The next message; none when the node is gone or says nonsense.
async fn read(reader: &mut BufReader<OwnedReadHalf>) -> Option<ToFabric> {
    stream::read(reader).await.ok()?
}

//! Manages the IP addresses of resources on the machine's adapters: probes, adds, announces,
//! defends and removes them.
//!
//! A resource host sends this agent the same messages as it sends the lab, on one connection per
//! resource. An address is removed when its connection closes, so it does not outlive the process
//! that holds it. Implements the IP Address rows of reference sections 3 and 13: a duplicate
//! address keeps the resource from coming online (event 1049), and an address whose adapter has
//! failed does not work. On a conflict, an address that is already online is defended, not given up
//! (RFC 5227 section 2.4), because a former owner that resumes from a freeze still has the address
//! for a moment.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base::{NetworkId, code};
use parking_lot::Mutex;
use rhs::outside::{FromLab, ToLab};
use runtime::stream;
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinHandle;
use tokio::time::sleep;
use top::rcm::ResourceParameters;

use crate::agent::{Machine, Tap};
use crate::arp::{self, Mac};
use crate::links::Presence;
use crate::ndp;
use crate::netbios::Answering;

/// Probes before an address is used (RFC 5227 section 1.1, PROBE_NUM).
const PROBES: u32 = 3;
/// Announcements of a new address, and the time between them (ANNOUNCE_NUM, ANNOUNCE_INTERVAL).
const ANNOUNCEMENTS: u32 = 2;
const ANNOUNCE_EVERY: Duration = Duration::from_secs(2);
/// The delay from the last ARP conflict until an address is announced again. By then a former owner
/// that resumed from a freeze has dropped the address, so the neighbours' ARP caches end up
/// correct.
const DEFEND_AFTER: Duration = Duration::from_millis(500);
/// The timeout for the kernel's IPv6 duplicate address detection: one probe and a wait of one
/// second (RFC 4862 section 5.1), plus a margin.
const TENTATIVE_MAX: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The prefix length of an IPv6 address (RFC 4291 section 2.5.1).
const PREFIX_V6: u8 = 64;

/// The addresses that this machine's resources probe or hold, each with its last conflict's time.
#[derive(Debug, Default)]
pub(crate) struct Claims(Mutex<BTreeMap<(NetworkId, Ipv4Addr), Option<Instant>>>);

impl Claims {
    /// Records any address conflict that an incoming frame shows.
    pub(crate) fn look(&self, network: NetworkId, mac: Mac, frame: &[u8]) {
        for ((on, address), conflict) in self.0.lock().iter_mut() {
            if *on == network && arp::is_conflict(frame, mac, *address) {
                *conflict = Some(Instant::now());
            }
        }
    }

    fn begin(&self, network: NetworkId, address: Ipv4Addr) {
        self.0.lock().insert((network, address), None);
    }

    fn end(&self, network: NetworkId, address: Ipv4Addr) {
        self.0.lock().remove(&(network, address));
    }

    fn is_disputed(&self, network: NetworkId, address: Ipv4Addr) -> bool {
        matches!(self.0.lock().get(&(network, address)), Some(Some(_)))
    }

    /// Returns whether it is time to defend an address, and if so clears its conflict.
    fn take_conflict(&self, network: NetworkId, address: Ipv4Addr) -> bool {
        let mut claims = self.0.lock();
        let conflict = claims.get_mut(&(network, address));
        conflict.is_some_and(|it| it.take_if(|at| at.elapsed() >= DEFEND_AFTER).is_some())
    }
}

/// Serves resource hosts.
pub(crate) async fn serve(machine: Arc<Machine>, listener: UnixListener) {
    loop {
        let stream = stream::accept(&listener).await;
        let mut hold = Hold {
            machine: Arc::clone(&machine),
            held: None,
            announcer: None,
            names: Vec::new(),
        };
        tokio::spawn(async move {
            hold.serve(stream).await;
            let _reported = hold.release().await;
        });
    }
}

/// Repeats the announcement of a new address, and announces it again after each conflict.
async fn announce(
    machine: Arc<Machine>,
    (network, address): (NetworkId, Ipv4Addr),
    frame: Vec<u8>,
) {
    let began = Instant::now();
    let mut announced = 1;
    loop {
        sleep(DEFEND_AFTER / 2).await;
        let is_due = announced < ANNOUNCEMENTS && began.elapsed() >= ANNOUNCE_EVERY * announced;
        announced += u32::from(is_due);
        if machine.claims.take_conflict(network, address) || is_due {
            machine.send_frame(network, frame.clone());
        }
    }
}

/// The address and NetBIOS names that one resource holds.
struct Hold {
    machine: Arc<Machine>,
    held: Option<(NetworkId, IpAddr)>,
    announcer: Option<JoinHandle<()>>,
    names: Vec<Answering>,
}

impl Hold {
    async fn serve(&mut self, mut stream: UnixStream) {
        while let Ok(Some(message)) = stream::read(&mut stream).await {
            let outcome = match message {
                ToLab::Acquire(parameters) => self.acquire(&parameters).await,
                ToLab::Release => self.release().await,
                ToLab::Works => self.works().await,
                // The agent does not need the sender's identity.
                ToLab::Host { .. } | ToLab::Resource { .. } => continue,
                ToLab::Control { .. } | ToLab::Failed(_) | ToLab::Logon { .. } => continue,
            };
            let answer = FromLab::Answer(outcome.err().unwrap_or(0));
            if stream::write(&mut stream, &answer).await.is_err() {
                return;
            }
        }
    }

    async fn acquire(&mut self, parameters: &ResourceParameters) -> Result<(), u32> {
        let (ResourceParameters::IpAddress { network, address }
        | ResourceParameters::Ipv6Address { network, address }) = parameters
        else {
            self.names.clear();
            let machine = &self.machine;
            match machine.responders.answer_for(parameters, &machine.options) {
                Ok(names) => self.names = names,
                Err(error) => return self.fail(error.to_string()).await,
            }
            return Ok(());
        };
        self.release().await?;
        let address: IpAddr = address.parse().map_err(|_| code::INVALID_PARAMETER)?;
        let machine = Arc::clone(&self.machine);
        let tap = machine
            .taps
            .get(network)
            .ok_or(code::NETWORK_NOT_AVAILABLE)?;
        if !machine.is_plugged(*network) {
            return Err(code::NETWORK_NOT_AVAILABLE);
        }
        self.held = Some((*network, address));
        let put = match address {
            IpAddr::V4(v4) => self
                .put_v4(tap, v4)
                .await
                .map(|it| self.announcer = Some(it)),
            IpAddr::V6(v6) => self.put_v6(tap, v6).await,
        };
        if put.is_err() {
            self.release().await?;
        }
        put
    }

    /// Probes and adds an IPv4 address. Returns the task that keeps announcing it.
    async fn put_v4(&self, tap: &Tap, address: Ipv4Addr) -> Result<JoinHandle<()>, u32> {
        let machine = &self.machine;
        let network = tap.adapter.network;
        machine.claims.begin(network, address);
        for _probe in 0..PROBES {
            machine.send_frame(network, arp::probe(tap.mac, address));
            sleep(machine.options.probe_every).await;
            if machine.claims.is_disputed(network, address) {
                return Err(code::ADDRESS_IN_USE);
            }
        }
        self.put(tap, IpAddr::V4(address), tap.adapter.prefix)
            .await?;
        let frame = arp::announcement(tap.mac, address);
        machine.send_frame(network, frame.clone());
        Ok(tokio::spawn(announce(
            Arc::clone(machine),
            (network, address),
            frame,
        )))
    }

    /// Adds an IPv6 address, and waits for the kernel's duplicate address detection.
    async fn put_v6(&self, tap: &Tap, v6: Ipv6Addr) -> Result<(), u32> {
        let address = IpAddr::V6(v6);
        self.put(tap, address, PREFIX_V6).await?;
        let until = Instant::now() + TENTATIVE_MAX;
        loop {
            let presence = self.machine.links.presence(tap.index, address).await;
            match presence.unwrap_or(Presence::Absent) {
                Presence::Usable => break,
                Presence::Duplicate => return Err(code::ADDRESS_IN_USE),
                Presence::Tentative if Instant::now() < until => sleep(LOOK_EVERY).await,
                Presence::Tentative | Presence::Absent => return Err(code::RESOURCE_FAILED),
            }
        }
        let frame = ndp::advertisement(tap.mac, v6);
        self.machine.send_frame(tap.adapter.network, frame);
        Ok(())
    }

    async fn put(&self, tap: &Tap, address: IpAddr, prefix: u8) -> Result<(), u32> {
        let Err(error) = self.machine.links.add(tap.index, address, prefix).await else {
            return Ok(());
        };
        let name = &tap.adapter.name;
        self.fail(format!("cannot add {address} to {name}: {error}"))
            .await
    }

    /// Fails the resource's request, and logs why.
    async fn fail(&self, why: String) -> Result<(), u32> {
        self.machine.log(why).await;
        Err(code::RESOURCE_FAILED)
    }

    /// Gives up the names and the address. After an error the next call tries again.
    async fn release(&mut self) -> Result<(), u32> {
        self.names.clear();
        self.announcer.take().inspect(JoinHandle::abort);
        let Some((network, address)) = self.held else {
            return Ok(());
        };
        if let IpAddr::V4(v4) = address {
            self.machine.claims.end(network, v4);
        }
        if let Some(tap) = self.machine.taps.get(&network)
            && let Err(error) = self.machine.links.remove(tap.index, address).await
        {
            let text = format!("cannot remove {address} from {}: {error}", tap.adapter.name);
            self.machine.report_error(text).await;
            return Err(code::RESOURCE_FAILED);
        }
        self.held = None;
        Ok(())
    }

    /// Checks that the adapter has a link and still has the address.
    async fn works(&self) -> Result<(), u32> {
        let Some((network, address)) = self.held else {
            return Ok(());
        };
        if !self.machine.is_plugged(network) {
            return Err(code::NETWORK_NOT_AVAILABLE);
        }
        let tap = self
            .machine
            .taps
            .get(&network)
            .ok_or(code::RESOURCE_FAILED)?;
        match self.machine.links.presence(tap.index, address).await {
            Ok(Presence::Usable) => Ok(()),
            Ok(_) => Err(code::RESOURCE_FAILED),
            Err(error) => {
                self.fail(format!("cannot look for {address}: {error}"))
                    .await
            }
        }
    }
}

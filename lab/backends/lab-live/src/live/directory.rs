//! The Active Directory of a live lab ("the directory"): the services of the lab's domain on
//! sockets of this computer.
//!
//! Without virtual NICs, network names call the services' handlers directly (design decision 0039).
//! With virtual NICs they send packets, as clients do; see the module `domain`.

use std::io::Write;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;

use base::{NetworkId, Timestamp, WallTime};
use directory::Entropy;
use directory::store::Store;
use directoryd::{Inside, Options, Server, StartError, UserOption};
use lab_environment::names::{HOST, Services};
use lab_environment::net::Station;
use lab_file::model::Directory;
use lab_plan::Plan;
use nameservice::dns;
use nameservice::netbios::Outgoing;

use super::resolver;
use crate::{LabError, LabFolder};

/// The default address of the services.
const LISTEN: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
/// The offsets that are tried, if the lab file gives none, for adding to the services' standard
/// port numbers. The first offset with which all ports are free is used.
const PORT_BASES: std::ops::RangeInclusive<u16> = 20_000..=59_000;
const PORT_BASE_STEP: usize = 1_000;
/// The name of the domain's administrator account, and the number of random bytes in its password.
const ADMINISTRATOR: &str = "Administrator";
const PASSWORD_BYTES: usize = 16;

/// The services of a directory that runs in this process.
#[derive(Clone, Debug)]
pub(super) struct Running {
    inside: Inside,
    server: Arc<Server>,
}

impl Running {
    /// Returns the address of a service, such as `kerberos`.
    pub(super) fn address(&self, service: &str) -> Option<SocketAddr> {
        let mut all = self.server.addresses().iter();
        all.find(|(name, _)| *name == service)
            .map(|(_, address)| *address)
    }
}

impl Services for Running {
    fn dns(&mut self, _now: WallTime, message: &[u8]) -> Option<Vec<u8>> {
        self.inside.dns(message)
    }

    fn look_up(&self, question: &[u8]) -> Option<Vec<u8>> {
        self.inside.dns(question)
    }

    fn set_dns_faults(&mut self, faults: &[dns::Fault]) {
        self.inside.set_dns_faults(faults);
    }

    fn netbios(&mut self, _now: Timestamp, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing> {
        self.inside.netbios(from, packet)
    }

    fn set_netbios_down(&mut self, is_down: bool) {
        self.inside.set_netbios_down(is_down);
    }

    fn wins(&self) -> SocketAddrV4 {
        self.inside.wins()
    }

    fn accounts(&self, act: &mut dyn FnMut(&mut Store, &mut dyn Entropy)) {
        self.inside.accounts(act);
    }
}

/// The network location of a machine with virtual NICs.
#[derive(Clone, Debug)]
pub(super) struct Place {
    pub(super) station: Station,
    /// The network of its first adapter.
    pub(super) network: NetworkId,
    /// Its address, at which the services listen.
    pub(super) address: IpAddr,
    /// Its network namespace.
    pub(super) namespace: PathBuf,
}

/// Starts the directory: in the network namespace of the domain controller's machine if that
/// machine has one, and otherwise on loopback.
pub(super) fn start(
    plan: &Plan,
    directory: &Directory,
    folder: &LabFolder,
    place: Option<&Place>,
    progress: fn(&str),
) -> Result<Running, LabError> {
    let at = place.map_or(LISTEN, |place| place.address);
    let (server, base) = match place {
        Some(place) => {
            let (server, base) = listen_there(directory, folder, place.clone(), progress)?;
            let added = add_machines(server.inside(), plan, directory);
            added.map_err(|why| failed(directory, &StartError::Name(why)))?;
            (server, base)
        }
        None => listen(directory, folder, progress)?,
    };
    progress(&format!(
        "directory of {} on {at}, ports shifted by {base}; files for clients in {}",
        directory.domain,
        folder.directory().display()
    ));
    // Machines may have bound this file already, so it is written in place.
    let keytab = folder.keytab();
    let written = durable::private::create(&keytab);
    let written = written.and_then(|mut it| it.write_all(server.key_table()));
    written.map_err(LabError::path("write to", &keytab))?;
    Ok(Running {
        inside: server.inside().clone(),
        server: Arc::new(server),
    })
}

/// Adds DNS records for the lab's machines, and tells the account store the host names of the
/// domain controllers' machines, under which clients may address the controller.
fn add_machines(inside: &Inside, plan: &Plan, directory: &Directory) -> Result<(), String> {
    inside.accounts(&mut |store, _| store.machine.clone_from(&directory.controllers));
    let aliases = resolver::aliases(plan).into_iter();
    for (alias, addresses) in aliases.filter(|(alias, _)| !alias.contains('.')) {
        inside.add_host(&format!("{alias}.{}", directory.domain), &addresses)?;
    }
    // Skip a machine whose name is the value of `HOST`, the domain controller's host name: the
    // domain's SRV records point to that name.
    let machines = plan
        .machines()
        .filter(|it| !it.name.eq_ignore_ascii_case(HOST));
    for machine in machines {
        let host = format!("{}.{}", machine.name, directory.domain);
        inside.add_host(&host, &resolver::addresses_of(plan, machine))?;
    }
    Ok(())
}

/// Starts the services from a thread in the controller's network namespace. Their sockets stay in
/// that namespace.
fn listen_there(
    directory: &Directory,
    folder: &LabFolder,
    place: Place,
    progress: fn(&str),
) -> Result<(Server, u16), LabError> {
    let base = directory.port_base.unwrap_or_default();
    let options = Options {
        listen: place.address,
        port_base: base,
        ..options(directory, folder)?
    };
    let start = move || {
        rhs::enter(&place.namespace)?;
        Server::start(&options, listener(progress))
    };
    let ended = |_| Err(StartError::Name("its thread ended early".to_owned()));
    let started = thread::spawn(start).join().unwrap_or_else(ended);
    let server = started.map_err(|error| failed(directory, &error))?;
    Ok((server, base))
}

fn failed(directory: &Directory, error: &StartError) -> LabError {
    LabError::Process {
        what: format!("the directory of {}", directory.domain),
        why: error.to_string(),
    }
}

fn listen(
    directory: &Directory,
    folder: &LabFolder,
    progress: fn(&str),
) -> Result<(Server, u16), LabError> {
    let failed = |error: StartError| failed(directory, &error);
    let mut options = options(directory, folder)?;
    let bases = directory.port_base.map_or(PORT_BASES, |it| it..=it);
    let mut last = None;
    for base in bases.step_by(PORT_BASE_STEP) {
        options.port_base = base;
        match Server::start(&options, listener(progress)) {
            Ok(server) => return Ok((server, base)),
            Err(error @ StartError::Listen(..)) => last = Some(error),
            Err(error) => return Err(failed(error)),
        }
    }
    let nothing = || StartError::Name("no port base was tried".to_owned());
    Err(failed(last.unwrap_or_else(nothing)))
}

/// Returns a listener that reports repairs; clients see the directory's errors in their replies.
fn listener(progress: fn(&str)) -> directoryd::Listener {
    Arc::new(move |event| {
        if let directoryd::Event::Repaired { file } = event {
            let file = file.display();
            progress(&format!("warning: dropped the torn last record of {file}"));
        }
    })
}

fn options(directory: &Directory, folder: &LabFolder) -> Result<Options, LabError> {
    let state = folder.directory();
    let mut users = directory.users.clone();
    if !users
        .keys()
        .any(|it| it.eq_ignore_ascii_case(ADMINISTRATOR))
    {
        users.insert(ADMINISTRATOR.to_owned(), password()?);
    }
    let updates = lab_environment::names::updates_of(directory);
    Ok(Options {
        listen: LISTEN,
        domain: directory.domain.clone(),
        netbios: directory.netbios_domain(),
        controller: HOST.to_owned(),
        port_base: 0,
        updates,
        zones: Vec::new(),
        keys: Vec::new(),
        users: users
            .into_iter()
            .map(|(name, password)| UserOption { name, password })
            .collect(),
        policy: lab_environment::names::policy_of(directory),
        admitted: loopback::Users::from_environment(),
        control: None,
        state,
    })
}

/// Generates a password that meets a domain's complexity rules.
pub(super) fn password() -> Result<String, LabError> {
    let mut bytes = [0_u8; PASSWORD_BYTES];
    let other = |error: getrandom::Error| std::io::Error::other(error.to_string());
    getrandom::fill(&mut bytes)
        .map_err(other)
        .map_err(LabError::system("cannot make a password"))?;
    Ok(format!("Aa.{}", hex::encode(bytes)))
}

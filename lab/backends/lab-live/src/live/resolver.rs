//! Name resolution on machines with virtual NICs: their `hosts`, `resolv.conf`, `nsswitch.conf` and
//! `krb5.conf`.
//!
//! Where the lab's Active Directory ("the directory") answers on a machine of the lab, names come
//! from the directory's DNS, and each machine's `hosts` lists only that machine. Otherwise `hosts`
//! has every machine and network name. The files are bind-mounted into machines, so they are
//! changed in place. A machine with `egress` asks a forwarder of its own.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File, Permissions};
use std::io::{self, Write as _};
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use lab_backend::LabState;
use lab_plan::{Machine, Plan};
use middle::settings::NetworkRole;
use nic::egress::{FORWARDER, HOST_NAME, NameServers};
use top::rcm::ResourceParameters;

use super::site::Site;
use super::{Backend, LiveOptions};
use crate::binds::Bind;
use crate::{LabError, LabFolder, docker};

const HOSTS: &str = "hosts";
const RESOLVER: &str = "resolv.conf";
const SWITCH: &str = "nsswitch.conf";
const KERBEROS: &str = "krb5.conf";

/// The state from which the machines' resolver files are written.
#[derive(Debug)]
pub(crate) struct Resolver {
    site: Rc<Site>,
    /// The lab's name server, if machines can send packets to it.
    server: Option<IpAddr>,
    /// Without a name server, the addresses that each network name has registered last.
    names: BTreeMap<String, Vec<String>>,
}

/// Returns whether containers need a relay to the KDC, which cannot be in their networks: it has no
/// machine, or the lab's user may not enter that.
pub(super) fn relays_kdc(plan: &Plan, options: &LiveOptions) -> bool {
    let directory = plan
        .directory
        .as_ref()
        .filter(|it| it.has_accounts && options.has_own_networks());
    directory.is_some_and(|it| it.controllers.is_empty() || !crate::mounts::is_root())
}

fn etc(folder: &LabFolder, machine: &str) -> PathBuf {
    folder.path().join("etc").join(machine)
}

/// Creates the empty files of all machines, which are filled once the directory runs.
pub(super) fn create(plan: &Plan, folder: &LabFolder, backend: Backend) -> Result<(), LabError> {
    let has_realm = plan.directory.as_ref().is_some_and(|it| it.has_accounts);
    if has_realm {
        File::create(folder.keytab()).map_err(LabError::path("write to", &folder.keytab()))?;
    }
    let names = [HOSTS, RESOLVER].into_iter();
    // A container's image has its own `nsswitch.conf`.
    let names = names.chain((backend == Backend::Local).then_some(SWITCH));
    let names = names.chain(has_realm.then_some(KERBEROS));
    for machine in plan.machines() {
        let etc = etc(folder, &machine.name);
        fs::create_dir_all(&etc).map_err(LabError::path("make", &etc))?;
        for path in names.clone().map(|it| etc.join(it)) {
            // Programs of any user must be able to read them.
            let made = File::create(&path).and_then(|it| it.set_permissions(readable()));
            made.map_err(LabError::path("write to", &path))?;
        }
    }
    Ok(())
}

/// Returns the binds that mount a machine's resolver files into its `/etc`.
pub(crate) fn binds(folder: &LabFolder, machine: &str) -> impl Iterator<Item = Bind> {
    let etc = etc(folder, machine);
    let bind = move |name| Bind {
        source: etc.join(name),
        target: Path::new("/etc").join(name),
        read_only: true,
    };
    let all = [HOSTS, RESOLVER, SWITCH, KERBEROS].into_iter().map(bind);
    all.filter(|it| it.source.exists())
}

fn readable() -> Permissions {
    Permissions::from_mode(0o644)
}

/// Returns the addresses that a machine's name resolves to: its addresses on client networks, or
/// all its addresses if it is on no client network.
pub(super) fn addresses_of(plan: &Plan, machine: &Machine) -> Vec<IpAddr> {
    let for_clients = |network| {
        let settings = plan.settings.networks.get(network);
        settings.is_some_and(|it| it.role == NetworkRole::ClusterAndClient)
    };
    let has_some = machine.adapters.iter().any(|(on, _)| for_clients(on));
    let adapters = machine.adapters.iter();
    let known = adapters.filter(|(on, _)| !has_some || for_clients(on));
    known.map(|(_, address)| (*address).into()).collect()
}

/// Returns the addresses of each alias. Several machines may have the same one.
pub(super) fn aliases(plan: &Plan) -> BTreeMap<&str, Vec<IpAddr>> {
    let mut aliases = BTreeMap::<_, Vec<_>>::new();
    for machine in plan.machines() {
        for alias in &machine.software.aliases {
            let addresses = aliases.entry(alias.as_str()).or_default();
            addresses.extend(addresses_of(plan, machine));
        }
    }
    aliases
}

impl Resolver {
    pub(super) fn new(site: Rc<Site>) -> Self {
        Self {
            site,
            server: None,
            names: BTreeMap::new(),
        }
    }

    /// Fills the files of all machines. `relayed_kdc` is the KDC's address on this computer, if
    /// containers reach it through a relay.
    pub(super) fn configure(
        &mut self,
        plan: &Plan,
        server: Option<IpAddr>,
        relayed_kdc: Option<SocketAddr>,
    ) -> Result<(), LabError> {
        self.server = server;
        if !self.site.options.expose_tun {
            return Ok(());
        }
        // Machines bind the keytab for programs of any user. The lab's folder keeps others out.
        let keytab = self.site.folder.keytab();
        if keytab.exists() {
            fs::set_permissions(&keytab, readable()).map_err(LabError::path("share", &keytab))?;
        }
        let mut realm = fs::read_to_string(self.site.folder.directory().join(KERBEROS));
        if let Some(kdc) = relayed_kdc {
            let socket = self.site.folder.part_socket(docker::KDC_SOCKET)?;
            docker::relay::offer(&socket, kdc).map_err(LabError::path("listen at", &socket))?;
            // The relay has only TCP. Heimdal, which Samba uses, needs a prefix to try that.
            let relay = format!("{0}\n    kdc = tcp/{0}", docker::KDC);
            realm = realm.map(|it| it.replace(&kdc.to_string(), &relay));
        }
        self.write_name_servers(plan)?;
        for machine in plan.machines() {
            self.write_etc(
                machine,
                RESOLVER,
                &self.resolver_configuration(machine, plan),
            )?;
            self.write_etc(machine, SWITCH, &switch())?;
            if let Ok(realm) = &realm {
                self.write_etc(machine, KERBEROS, &self.with_own_tickets(realm, machine))?;
            }
        }
        self.write_hosts(plan)
    }

    /// Gives a machine of backend `local` a ticket cache of its own. It shares the temporary files
    /// of this computer, where `kinit` would replace the user's real tickets.
    fn with_own_tickets(&self, realm: &str, machine: &Machine) -> String {
        if self.site.options.backend != Backend::Local {
            return realm.to_owned();
        }
        let cache = self.site.folder.node(&machine.name).join("krb5cc_%{uid}");
        let own = format!(
            "[libdefaults]\n    default_ccache_name = FILE:{}",
            cache.display()
        );
        realm.replacen("[libdefaults]", &own, 1)
    }

    /// Brings `hosts` up to date with the network names, in labs where that file stands in for DNS.
    pub(super) fn follow_network_names(&mut self, state: &LabState) -> Result<(), LabError> {
        if self.site.options.expose_tun && self.server.is_none() {
            let names = self.network_names(state);
            if names != self.names {
                self.names = names;
                self.write_hosts(&state.plan)?;
            }
        }
        Ok(())
    }

    /// Returns the addresses of all machines and network names. Without a directory, an offline
    /// network name has nothing registered, so it gets the IP addresses that its resource depends
    /// on.
    pub(crate) fn hosts(&self, state: &LabState) -> BTreeMap<String, Vec<String>> {
        let plan = &state.plan;
        let resources = plan.model.resources.values();
        let mut hosts: BTreeMap<_, _> = resources
            .filter_map(|it| match &it.parameters {
                ResourceParameters::NetworkName {
                    name, addresses, ..
                } if plan.directory.is_none() => Some((name.to_lowercase(), addresses.clone())),
                _ => None,
            })
            .collect();
        hosts.extend(self.network_names(state));
        for machine in plan.machines() {
            let addresses = addresses_of(plan, machine);
            let addresses = addresses.iter().map(IpAddr::to_string).collect();
            hosts.insert(machine.name.clone(), addresses);
        }
        hosts.retain(|_, addresses| !addresses.is_empty());
        hosts
    }

    fn network_names(&self, state: &LabState) -> BTreeMap<String, Vec<String>> {
        let resources = state.plan.model.resources.values();
        let labels = resources.filter_map(|it| match &it.parameters {
            ResourceParameters::NetworkName { name, .. } => Some(name.to_lowercase()),
            _ => None,
        });
        let entry = |label: String| {
            let registered = Some(state.outside.resolve(&label)).filter(|it| !it.is_empty());
            let addresses = registered.or_else(|| self.names.get(&label).cloned())?;
            Some((label, addresses))
        };
        labels.filter_map(entry).collect()
    }

    fn write_hosts(&self, plan: &Plan) -> Result<(), LabError> {
        plan.machines()
            .try_for_each(|it| self.write_etc(it, HOSTS, &self.hosts_of(it, plan)))
    }

    fn hosts_of(&self, own: &Machine, plan: &Plan) -> String {
        let mut text = "127.0.0.1 localhost\n::1 localhost\n".to_owned();
        let mut line = |address: &dyn std::fmt::Display, label: &str| {
            let _infallible = match &plan.directory {
                Some(it) if !label.contains('.') => {
                    writeln!(text, "{address} {label}.{} {label}", it.domain)
                }
                _ => writeln!(text, "{address} {label}"),
            };
        };
        let is_listed = |it: &&Machine| it.name == own.name || self.server.is_none();
        for machine in plan.machines().filter(is_listed) {
            let addresses = addresses_of(plan, machine);
            addresses.iter().for_each(|it| line(it, &machine.name));
        }
        let aliases = aliases(plan).into_iter();
        // A name with a dot may be in a zone that the lab's name server does not have.
        let is_listed = |(alias, _): &(&str, _)| self.server.is_none() || alias.contains('.');
        for (alias, addresses) in aliases.filter(is_listed) {
            addresses.iter().for_each(|it| line(it, alias));
        }
        for (label, addresses) in &self.names {
            addresses.iter().for_each(|it| line(it, label));
        }
        if self.has_egress(own)
            && let Some(host) = docker::egress::network(&self.site.folder).and_then(|it| it.host)
        {
            let _infallible = writeln!(text, "{host} {HOST_NAME}");
        }
        text
    }

    fn has_egress(&self, machine: &Machine) -> bool {
        machine.software.egress && self.site.options.backend == Backend::Docker
    }

    fn resolver_configuration(&self, machine: &Machine, plan: &Plan) -> String {
        let lab = self.server.zip(plan.directory.as_ref());
        let search = lab.map(|(_, it)| format!("search {}\n", it.domain));
        let forwarder = self.has_egress(machine).then_some(FORWARDER.into());
        match forwarder.or(lab.map(|(server, _)| server)) {
            Some(server) => format!("{}nameserver {server}\n", search.unwrap_or_default()),
            None => "# This lab has no name server; see /etc/hosts.\n".to_owned(),
        }
    }

    /// Tells the forwarders of machines with `egress` their servers.
    fn write_name_servers(&self, plan: &Plan) -> Result<(), LabError> {
        let Some(network) = docker::egress::network(&self.site.folder) else {
            return Ok(());
        };
        let servers = NameServers {
            domain: plan.directory.as_ref().map(|it| it.domain.to_string()),
            lab: self.server,
            outside: network.name_servers,
        };
        let path = docker::egress::name_servers_file(&self.site.folder);
        let written = serde_json::to_vec(&servers).map_err(io::Error::from);
        let written = written.and_then(|it| fs::write(&path, it));
        written.map_err(LabError::path("write to", &path))
    }

    fn write_etc(&self, machine: &Machine, name: &str, text: &str) -> Result<(), LabError> {
        let path = etc(&self.site.folder, &machine.name).join(name);
        match overwrite(&path, text) {
            // Not every lab has every file.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            written => written.map_err(LabError::path("write to", &path)),
        }
    }
}

/// Returns this computer's `nsswitch.conf`, with host lookups restricted to files and DNS.
fn switch() -> String {
    let own = fs::read_to_string("/etc/nsswitch.conf").unwrap_or_default();
    let others = own
        .lines()
        .filter(|it| !it.trim_start().starts_with("hosts"));
    let lines: Vec<&str> = others.chain(["hosts: files dns", ""]).collect();
    lines.join("\n")
}

/// Replaces the text of a file so that a reader never finds it empty.
fn overwrite(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().write(true).open(path)?;
    file.write_all(text.as_bytes())?;
    file.set_len(text.len() as u64)
}

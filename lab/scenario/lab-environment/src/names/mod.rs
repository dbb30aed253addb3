//! The lab's directory services (Active Directory, DNS and WINS), as network names use them:
//! computer objects, DNS records and NetBIOS names.
//!
//! This module performs the directory operations of a Network Name resource's host process: at
//! Online, once a day, at health checks and at Offline. The requests are answered by the same
//! server code that `looksalive directory` runs. Facts: reference section 8; decision 0039.

mod account;
mod control;
mod controllers;
mod fault;
mod health;
mod job;
mod netbios;
mod policy;
mod prestaged;
mod record;
mod services;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use base::{Feature, Generation, ResourceId, Timestamp, WallTime, code};
use directory::store::AccountDamage;
use lab_file::model::Directory;
use lab_plan::Plan;
use middle::database::Hive;
use middle::settings::functional_level;
use nameservice::dns::Updates;
use top::rcm::ResourceParameters;
use top::restype::{NameEvent, NameReport, NameSettings};

pub use control::{REGISTER_DNS_RECORDS, REPAIR_OBJECT};
pub use controllers::Reach;
pub use fault::{AccountFault, DirectoryFault};
pub use job::{Done, Job, Task};
pub use policy::{node_type, policy_of, updates_of};
pub use services::{HOST, Services, with_store};

use crate::FaultId;
use crate::clock::{Clock, WALL_START};
use account::{Accounts, At};
use controllers::Controllers;
use netbios::{Netbios, Owner, Registered};
use record::Registration;
use services::{InMemory, in_memory};

/// The domain of labs whose file names none.
const DOMAIN: &str = "cluster.example";

/// The interval at which the records of an online name are registered again. The value of 24 hours
/// is commonly stated, but not confirmed.
pub const REGISTRATION_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// The interval at which a registration that DNS refused is retried (reference section 16).
const RETRY_INTERVAL: Duration = Duration::from_secs(15 * 60);

/// The timeout for an answer of the DNS server; unsourced.
const DNS_TIMEOUT: Duration = Duration::from_secs(15);
/// The event for a NetBIOS name that belongs to another system.
const NETBIOS_TAKEN: u16 = 1214;

/// The clock readings at the time of a directory operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Clocks {
    /// The wall clock of the requesting node.
    pub node: WallTime,
    /// The correct wall time, which the domain uses.
    pub directory: WallTime,
    /// The monotonic time.
    pub mono: Timestamp,
}

impl Clocks {
    /// Returns the readings of correct clocks at the simulated time `now`.
    #[must_use]
    pub fn right(now: Timestamp) -> Self {
        let right = Clock::default().read(now);
        Self {
            node: right.wall,
            directory: right.wall,
            mono: now,
        }
    }
}

/// The context of a directory request: the network name, and its node's connectivity and clocks.
#[derive(Clone, Copy, Debug)]
pub struct Requester {
    /// The Network Name resource.
    pub resource: ResourceId,
    /// The first of its addresses that the node serves.
    pub address: Option<Ipv4Addr>,
    /// The directory services that its node can reach.
    pub reaches: Reach,
    /// The clock readings.
    pub clocks: Clocks,
}

/// The result of a network name's directory operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// The Windows error number, if the operation failed so that the name cannot come online.
    pub refused: Option<u32>,
    /// The report of its resource host.
    pub report: NameReport,
    /// The delay before the host can report.
    pub delay: Duration,
}

/// The lab's directory services, with the state of the cluster's network names in them.
#[derive(Clone, Debug)]
pub struct Names {
    services: Box<dyn Services>,
    domain: String,
    generation: Generation,
    /// The computer objects, where the lab has a domain.
    accounts: Option<Accounts>,
    /// The machines that the directory runs on, if the lab has any.
    controllers: Controllers,
    /// The NetBIOS names, in the Windows releases that have them.
    netbios: Option<Netbios>,
    /// The name of each Network Name resource.
    labels: BTreeMap<ResourceId, String>,
    /// The name under which each resource has DNS records.
    published: BTreeMap<ResourceId, String>,
    /// The findings of each name's last health check.
    seen: BTreeMap<ResourceId, Vec<NameEvent>>,
    // The counter from which DNS messages get their ids.
    next_id: u16,
    /// The active faults, oldest first.
    faults: Vec<(FaultId, DirectoryFault)>,
    /// The changes that faults have made to computer objects.
    damage: Vec<(FaultId, AccountDamage)>,
    /// Whether the lab file declares a directory. Only then are names checked and registered again.
    is_declared: bool,
    /// The result of an operation that ran on another thread (see [`Job`]). The next call of that
    /// operation takes it, instead of doing the work again.
    finished: Option<job::Finished>,
}

impl Default for Names {
    fn default() -> Self {
        let services = InMemory::new(DOMAIN, None, Updates::Any, WALL_START);
        Self::bare(DOMAIN, Box::new(services))
    }
}

impl Names {
    fn bare(domain: &str, services: Box<dyn Services>) -> Self {
        Self {
            services,
            domain: domain.to_owned(),
            generation: Generation::default(),
            accounts: None,
            controllers: Controllers::default(),
            netbios: None,
            labels: BTreeMap::new(),
            published: BTreeMap::new(),
            seen: BTreeMap::new(),
            next_id: 0,
            faults: Vec::new(),
            damage: Vec::new(),
            is_declared: false,
            finished: None,
        }
    }

    /// Creates the in-memory directory that a lab file describes, or a DNS server that accepts all
    /// updates if it describes none.
    #[must_use]
    pub fn of(plan: &Plan) -> Self {
        match &plan.directory {
            None => Self {
                labels: labels(plan),
                ..Self::default()
            },
            Some(directory) => Self::behind(plan, directory, in_memory(directory)),
        }
    }

    /// Creates the directory of a lab on top of the given services, which may run elsewhere.
    #[must_use]
    pub fn behind(plan: &Plan, directory: &Directory, services: Box<dyn Services>) -> Self {
        let cluster = &plan.settings.cluster_name;
        let all = Self::with(directory, cluster, plan.generation, services);
        Self {
            labels: labels(plan),
            controllers: Controllers::of(plan),
            accounts: all.accounts.filter(|_| plan.has_computer_objects),
            ..all
        }
    }

    fn with(
        directory: &Directory,
        cluster: &str,
        generation: Generation,
        services: Box<dyn Services>,
    ) -> Self {
        let accounts = directory.has_accounts.then(|| Accounts {
            cluster: cluster.to_uppercase(),
            domain: directory.domain.clone(),
            generation,
            cluster_object: None,
            prestaged: directory.prestaged.clone(),
        });
        Self {
            generation,
            accounts,
            netbios: node_type(directory.netbios).map(Netbios::new),
            is_declared: true,
            ..Self::bare(&directory.domain, services)
        }
    }

    /// Creates a default directory with this domain, for a 2022 cluster named CLU1.
    #[must_use]
    pub fn of_domain(domain: &str) -> Self {
        let directory = Directory::of_domain(domain);
        Self::with(&directory, "CLU1", Generation::V2022, in_memory(&directory))
    }

    /// Adopts the functional level in the cluster database if it has risen, since the handling of
    /// names depends on it.
    pub fn follow(&mut self, hive: &Hive) {
        let level = functional_level(hive).filter(|level| *level > self.generation);
        if let Some(level) = level.filter(|_| self.is_declared) {
            self.generation = level;
            if let Some(accounts) = &mut self.accounts {
                accounts.generation = level;
            }
        }
    }

    /// Takes the password of the cluster's computer object from the cluster database, in a lab that
    /// resumes a cluster which an earlier run has set up.
    pub fn resume(&mut self, plan: &Plan) {
        if let Some(accounts) = &mut self.accounts {
            accounts.resume(plan);
        }
    }

    /// Returns the delay until a name is registered again, after a registration with this outcome.
    pub(super) fn registered_again_after(&self, last: Option<&Outcome>) -> Option<Duration> {
        let has_failed = last.is_some_and(|it| it.report.dns.is_some_and(|status| status != 0));
        let interval = if has_failed {
            RETRY_INTERVAL
        } else {
            REGISTRATION_INTERVAL
        };
        self.is_declared.then_some(interval)
    }

    /// Brings a name online in the directory: its computer object, its NetBIOS names and its DNS
    /// records (reference section 8).
    pub(super) fn online(&mut self, asker: &Requester, parameters: &ResourceParameters) -> Outcome {
        let ResourceParameters::NetworkName {
            name,
            addresses,
            settings,
        } = parameters
        else {
            return Outcome::default();
        };
        if let Some(outcome) = self.take_outcome() {
            return outcome;
        }
        // The resource may have been created or renamed since the lab was planned.
        self.labels.insert(asker.resource, name.clone());
        let mut outcome = Outcome::default();
        self.enter_domain(asker, name, settings, &mut outcome);
        if outcome.refused.is_none() && settings.netbios {
            self.register_netbios(asker, name, &mut outcome);
        }
        if outcome.refused.is_none() {
            self.publish(asker, name, addresses, settings, &mut outcome);
        }
        outcome
    }

    /// Performs an online name's daily tasks: registers its records again, and renews its password
    /// if that is due.
    pub(super) fn again(&mut self, asker: &Requester, parameters: &ResourceParameters) -> Outcome {
        if let Some(outcome) = self.take_outcome() {
            return outcome;
        }
        let mut outcome = Outcome::default();
        if let ResourceParameters::NetworkName {
            name,
            addresses,
            settings,
        } = parameters
        {
            self.renew_password(asker, name, settings, &mut outcome);
            self.publish(asker, name, addresses, settings, &mut outcome);
        }
        outcome
    }

    /// Takes a name offline gracefully: releases its NetBIOS names, and keeps its records and its
    /// computer object.
    pub(super) fn offline(&mut self, asker: &Requester, parameters: &ResourceParameters) {
        if let (ResourceParameters::NetworkName { name, .. }, Some(netbios)) =
            (parameters, &mut self.netbios)
        {
            let owner = Owner::Resource(asker.resource);
            match asker.reaches.wins {
                true => netbios.release(self.services.as_mut(), asker.clocks.mono, owner, name),
                false => netbios.forget(owner),
            }
        }
    }

    /// Drops a resource's NetBIOS state without releasing its names, as when its node fails.
    pub(super) fn forget(&mut self, resource: ResourceId) {
        if let Some(netbios) = &mut self.netbios {
            netbios.forget(Owner::Resource(resource));
        }
    }

    fn at(&self, asker: &Requester, name: &str, settings: &NameSettings) -> At {
        let ahead = u64::try_from(self.skew().as_millis()).unwrap_or(u64::MAX);
        let directory = WallTime(asker.clocks.directory.0.saturating_add(ahead));
        let netbios = self.netbios.as_ref().filter(|_| settings.netbios);
        At {
            clocks: Clocks {
                directory,
                ..asker.clocks
            },
            is_silent: self.is_silent() || !asker.reaches.directory,
            in_use: netbios.is_some_and(|it| it.is_taken(name)),
        }
    }

    fn enter_domain(
        &mut self,
        asker: &Requester,
        name: &str,
        settings: &NameSettings,
        outcome: &mut Outcome,
    ) {
        let at = self.at(asker, name, settings);
        let Some(accounts) = self.accounts.as_mut().filter(|it| it.wants(settings)) else {
            return;
        };
        let lived = accounts.online(self.services.as_mut(), name, &settings.account, &at);
        let report = &mut outcome.report;
        report.kerberos = Some(lived.failed.map_or(0, |event| event.status));
        report.account = (lived.account != settings.account).then_some(lived.account);
        if let Some(event) = lived.failed {
            outcome.refused = Some(event.status);
            report.events.push(account::event(event));
        }
    }

    fn renew_password(
        &mut self,
        asker: &Requester,
        name: &str,
        settings: &NameSettings,
        outcome: &mut Outcome,
    ) {
        let at = self.at(asker, name, settings);
        let Some(accounts) = self.accounts.as_mut().filter(|it| it.wants(settings)) else {
            return;
        };
        let services = self.services.as_mut();
        let Some(lived) = accounts.rotate(services, name, &settings.account, &at) else {
            return;
        };
        let report = &mut outcome.report;
        report.kerberos = Some(lived.failed.map_or(0, |event| event.status));
        report.account = (lived.account != settings.account).then_some(lived.account);
        report.events.push(account::renewal(lived.failed));
        report.events.extend(lived.failed.map(account::event));
    }

    fn register_netbios(&mut self, asker: &Requester, name: &str, outcome: &mut Outcome) {
        let (Some(netbios), Some(address)) = (&mut self.netbios, asker.address) else {
            return;
        };
        let owner = Owner::Resource(asker.resource);
        let services = self.services.as_mut();
        let registered = match asker.reaches.wins {
            true => netbios.register(services, asker.clocks.mono, owner, name, address),
            false => Registered::ServerSilent,
        };
        let (status, event) = match registered {
            Registered::Fully => (0, None),
            // Event 1078 is about an address that cannot come online, not about a name.
            Registered::ServerSilent => (code::TIMEOUT, None),
            Registered::Taken => (code::DUPLICATE_NAME, Some(NETBIOS_TAKEN)),
        };
        outcome.report.netbios = Some(status);
        let told = event.map(|number| NameEvent { number, status });
        outcome.report.events.extend(told);
        if registered == Registered::Taken {
            netbios.forget(owner);
            outcome.refused = Some(status);
        }
    }

    fn publish(
        &mut self,
        asker: &Requester,
        name: &str,
        addresses: &[String],
        settings: &NameSettings,
        outcome: &mut Outcome,
    ) {
        let before = self.published.get(&asker.resource).cloned();
        let again = before.is_some();
        let domain = self.domain.clone();
        let mut registration = self.registration(asker);
        let made = registration.publish(name, &domain, addresses, settings, again);
        outcome.delay = self.dns_latency().min(DNS_TIMEOUT);
        if made.status == 0 {
            let renamed = before.filter(|it| !it.eq_ignore_ascii_case(name));
            let left = renamed.and_then(|it| self.registration(asker).clean_up(&it, &domain));
            outcome.report.events.extend(left);
            self.published.insert(asker.resource, name.to_owned());
        }
        let report = &mut outcome.report;
        // If the lab file declares no `directory`, report only failures, because each report causes
        // an update of the cluster database.
        if self.is_declared || made.status != 0 {
            report.dns = Some(made.status);
            report.updated = (made.status == 0).then_some(asker.clocks.node);
        }
        report.events.extend(made.event);
        if settings.require_dns && made.status != 0 {
            outcome.refused = Some(made.status);
        }
    }

    fn registration(&mut self, asker: &Requester) -> Registration<'_> {
        self.next_id = self.next_id.wrapping_add(3);
        Registration {
            is_cut: !asker.reaches.directory || self.dns_latency() > DNS_TIMEOUT,
            now: asker.clocks.directory,
            id: self.next_id,
            lacks_logon: false,
            signer: self.accounts.as_ref().and_then(Accounts::signer),
            services: self.services.as_mut(),
        }
    }

    /// Returns whether NetBT on the resource's node still has a name registered. Only Windows
    /// Server 2003 checks this, so the result is always true for later releases.
    pub(super) fn is_kept(&self, resource: ResourceId, name: &str) -> bool {
        let netbios = self.netbios.as_ref();
        let netbios = netbios.filter(|_| self.generation.has(Feature::MscsResources));
        netbios.is_none_or(|it| it.has(Owner::Resource(resource), name))
    }

    /// Returns the account on which a service principal name is registered.
    #[must_use]
    pub fn account_with_service(&self, service: &str) -> Option<String> {
        let mut found = None;
        self.services.accounts(&mut |store, _| {
            let account = store.by_service(service);
            found = account.and_then(|it| it.text("sAMAccountName").map(str::to_owned));
        });
        found
    }

    /// Resolves a name as a domain client would; empty if it has no records or the server does not
    /// answer.
    #[must_use]
    pub fn resolve(&self, label: &str) -> Vec<String> {
        record::resolve(self.services.as_ref(), label, &self.domain)
    }

    /// Returns how long clients may keep that answer. A new `HostRecordTTL` counts from the next
    /// registration.
    #[must_use]
    pub fn ttl(&self, label: &str) -> Duration {
        let seconds = record::ttl(self.services.as_ref(), label, &self.domain);
        Duration::from_secs(seconds.unwrap_or(0).into())
    }
}

fn labels(plan: &Plan) -> BTreeMap<ResourceId, String> {
    let label = |settings: &top::rcm::model::ResourceSettings| match &settings.parameters {
        ResourceParameters::NetworkName { name, .. } => Some(name.clone()),
        _ => None,
    };
    let resources = plan.model.resources.iter();
    resources
        .filter_map(|(id, settings)| Some((*id, label(settings)?)))
        .collect()
}

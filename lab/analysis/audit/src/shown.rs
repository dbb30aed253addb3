//! The findings that a listing shows without any failure: settings that are errors, roles that no
//! client reaches now, and guests that are no role.
//!
//! A node, witness or network that is down is no setting. It is listed as broken, and the failures
//! are played from there.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::ResourceInfo;
use admin_api::{Advice, GroupState, NodeState, ResourceState, Snapshot, Value};
use base::restype::{Hosted, PROBE_PORT, ResourceKind};
use import::{Location, LooseGuest, MissingSwitch, kind_of};

use crate::Options;
use crate::baseline::Baseline;
use crate::finding::{Finding, FindingKind};
use crate::remedy::{self, NewWitness, SAME_PROBE_PORT, THRESHOLD_MAX, string};
use crate::report::Report;
use crate::subject::Subject;

/// The default of LeaseTimeout, in milliseconds.
const USUAL_LEASE: u64 = 20_000;

/// One instance of a cause. It is about the cluster if it has no roles.
struct Shown {
    kind: FindingKind,
    cause: &'static str,
    roles: BTreeSet<String>,
    object: Option<String>,
    fix: Vec<String>,
}

/// A cluster under its real names.
struct Listing<'a> {
    subject: &'a Subject,
    baseline: &'a Baseline,
    snapshot: &'a Snapshot,
    /// The probe ports that are in use, or that a fix has given away.
    ports: BTreeSet<u64>,
}

impl Report {
    /// Adds the findings that the listing shows, and keeps the rest of the advice as warnings. Must
    /// run after the simulated findings are ranked.
    pub(crate) fn add_shown(
        &mut self,
        (subject, baseline): (&Subject, &Baseline),
        options: &Options,
    ) {
        let Some(snapshot) = subject.listing().or(baseline.snapshot.as_ref()) else {
            return;
        };
        let ports = snapshot.resources.iter().filter_map(port);
        let mut listing = Listing {
            ports: ports.collect(),
            subject,
            baseline,
            snapshot,
        };
        self.advice = admin_api::advice(snapshot);
        let mut all = Vec::new();
        for advice in &mut self.advice {
            match listing.errors_of(advice, options) {
                Some(errors) if !errors.is_empty() => all.extend(errors),
                Some(_) => {
                    advice.error = false;
                    self.warnings.push(advice.clone());
                }
                None => self.warnings.extend(paused(advice, snapshot)),
            }
        }
        all.extend(listing.unreachable_roles());
        all.extend(nameless_roles(snapshot));
        all.extend(subject.loose_guests().iter().map(loose_guest));
        // An accepted setting makes no finding fail. It stays here to mark its entry as applying.
        all.retain(|it| self.is_accepted(it) || !self.absorb(it));
        for shown in all {
            self.add_finding(subject, shown);
        }
        self.findings.sort_by_key(|it| !it.fails);
    }

    /// Returns whether the user has accepted a setting for all that it concerns.
    fn is_accepted(&self, shown: &Shown) -> bool {
        let mut is_of_cluster = shown.roles.is_empty();
        let mut roles = shown.roles.clone();
        for mut entry in self.accepted.iter().cloned() {
            entry.take(shown.cause, &mut is_of_cluster, &mut roles);
        }
        !is_of_cluster && roles.is_empty()
    }

    /// Returns whether a simulated finding, accepted or not, has said the same. That finding then
    /// fails the audit, whichever failure has shown it.
    fn absorb(&mut self, shown: &Shown) -> bool {
        let has_role = |role: &String| shown.roles.iter().any(|it| it.eq_ignore_ascii_case(role));
        let is_same = |cause: &str, roles: &mut dyn Iterator<Item = &String>| {
            cause.to_lowercase().contains(&shown.cause.to_lowercase())
                && (shown.roles.is_empty() || Iterator::any(&mut { roles }, has_role))
        };
        // An accepted stop may have had this setting as one of two causes.
        let mut stops = self
            .accepted
            .iter()
            .filter(|it| it.applies && it.roles.is_empty());
        let is_settled =
            stops.any(|it| is_same(it.cause.as_deref().unwrap_or(""), &mut it.roles.iter()));
        let mut findings = self.findings.iter_mut();
        if let Some(same) = findings.find(|it| is_same(&it.cause, &mut it.roles.iter())) {
            same.fails |= !is_settled;
            return true;
        }
        let mut accepted = self.accepted.iter().filter(|it| it.applies);
        accepted.any(|it| is_same(it.cause.as_deref().unwrap_or(""), &mut it.roles.iter()))
    }

    fn add_finding(&mut self, subject: &Subject, mut shown: Shown) {
        let mut is_of_cluster = shown.roles.is_empty();
        shown.roles.retain(|it| !subject.is_left_out(it));
        for entry in &mut self.accepted {
            entry.take(shown.cause, &mut is_of_cluster, &mut shown.roles);
        }
        if !is_of_cluster && shown.roles.is_empty() {
            return;
        }
        let finding = self.finding_of(shown.kind, shown.cause);
        finding.fails = true;
        finding.roles.extend(shown.roles);
        finding.objects.extend(shown.object);
        let fix = finding.fix.get_or_insert_default();
        shown.fix.iter().for_each(|line| fix.add(line));
    }
}

impl Finding {
    /// Returns what a finding says without its failures, as a clause for the verdict.
    pub(crate) fn clause(&self) -> String {
        let roles = base::some_of(&Vec::from_iter(self.roles.iter().cloned()));
        match self.kind {
            FindingKind::Unreachable => format!("clients do not reach {roles}"),
            FindingKind::Guest => format!("nothing restarts guests that are no role: {roles}"),
            _ if self.objects.is_empty() => self.cause.clone(),
            _ => format!("{}: {}", self.cause, base::some_of(&self.objects)),
        }
    }
}

impl<'a> Listing<'a> {
    /// Returns the errors that a piece of advice stands for: none if it is only a warning here.
    /// Returns `None` if it is about a state.
    fn errors_of(&mut self, advice: &Advice, options: &Options) -> Option<Vec<Shown>> {
        let resources = self.resources_of(advice);
        Some(match advice.check.as_str() {
            _ if !advice.error => Vec::new(),
            "no-witness" => vec![self.new_witness(remedy::NO_WITNESS, None)],
            "witness-inside" => Vec::from_iter(self.witness_inside(options)),
            "long-lease" => Vec::from_iter(resources.iter().filter_map(|it| self.long_lease(it))),
            "name-unwell" => resources.into_iter().flat_map(unwell_name).collect(),
            "shared-probe-port" => self.shared_ports(resources),
            _ => return None,
        })
    }

    /// Returns the resources at fault, without those of roles that are switched off.
    fn resources_of(&self, advice: &Advice) -> Vec<&'a ResourceInfo> {
        let paths = BTreeSet::from_iter(advice.targets.iter().flat_map(|it| &it.name));
        let is_used = |it: &ResourceInfo| {
            let group = self.snapshot.group(&it.group);
            group.is_some_and(|it| it.state != GroupState::Offline)
        };
        let all = self.snapshot.resources.iter();
        all.filter(|it| paths.contains(&crate::step::path(it)) && is_used(it))
            .collect()
    }

    fn new_witness(&self, cause: &'static str, object: Option<String>) -> Shown {
        let witness = NewWitness::outside(self.subject);
        Shown {
            kind: FindingKind::Setting,
            roles: BTreeSet::new(),
            fix: vec![witness.powershell()],
            cause,
            object,
        }
    }

    /// The user may know better than the path of the share, and say so with `--witness-at`.
    fn witness_inside(&self, options: &Options) -> Option<Shown> {
        if options.witness_at.is_some() && self.baseline.witness.node().is_none() {
            return None;
        }
        let server = self.snapshot.witness_server()?;
        let is_node = self.snapshot.nodes.iter().any(|it| it.name == server);
        let location = match is_node {
            true => Location::Node(server.to_owned()),
            false => Location::Role(server.to_owned()),
        };
        Some(self.new_witness(remedy::cause_of_share(&location)?, Some(server.to_owned())))
    }

    /// The defaults of the releases before 2019 break this rule themselves, and only get a warning.
    /// So do those of 2016, which just reach the limit, in a cluster that was upgraded.
    fn long_lease(&self, server: &ResourceInfo) -> Option<Shown> {
        let setting = |name: &str| self.snapshot.cluster.properties.get(name)?.number();
        let lease = server.private.get(Hosted::LEASE_TIMEOUT)?.number()?;
        let delay = setting("SameSubnetDelay")?.max(1);
        let defaults = self.baseline.lab.cluster.generation.defaults();
        let usual = defaults.same_subnet_delay * defaults.same_subnet_threshold;
        let detection = delay.saturating_mul(setting("SameSubnetThreshold")?);
        let least = usual.as_millis().min((lease / 2).into());
        if lease <= USUAL_LEASE && u128::from(detection) >= least {
            return None;
        }
        let needed = lease / 2 / delay + 1;
        let threshold = needed.min(THRESHOLD_MAX);
        let names = ["CrossSite", "CrossSubnet", "SameSubnet"].map(|it| format!("{it}Threshold"));
        let low = names
            .iter()
            .filter(|it| setting(it).is_some_and(|it| it < threshold));
        let mut fix = Vec::from_iter(low.map(|it| format!("(Get-Cluster).{it} = {threshold}")));
        let shorter = format!("Set-ClusterParameter LeaseTimeout {USUAL_LEASE}");
        fix.extend((needed > threshold).then(|| piped(server, &shorter)));
        let cause = "the lease of SQL Server outlasts the heartbeats, so two primaries may write";
        let object = format!("{} (LeaseTimeout {lease})", server.name);
        Some(Shown::of(server, cause, object, fix))
    }

    /// Returns an error for each port that several addresses of a network have. The first address
    /// keeps it.
    fn shared_ports(&mut self, addresses: Vec<&ResourceInfo>) -> Vec<Shown> {
        let mut by_port = BTreeMap::<_, Vec<_>>::new();
        for it in addresses {
            let network = it.private.get("Network").map(Value::to_string);
            by_port.entry((network, port(it))).or_default().push(it);
        }
        let error = |all: Vec<&ResourceInfo>| Shown {
            kind: FindingKind::Setting,
            cause: SAME_PROBE_PORT,
            roles: all.iter().filter_map(|it| role_of(it)).collect(),
            object: Some(Vec::from_iter(all.iter().map(|it| it.name.as_str())).join(" and ")),
            fix: Vec::from_iter(all.iter().skip(1).map(|it| self.give_port(&it.name))),
        };
        let shared = by_port.into_values().filter(|it| it.len() > 1);
        shared.map(error).collect()
    }

    fn give_port(&mut self, address: &str) -> String {
        let free = remedy::probe_ports().find(|it| self.ports.insert(*it));
        remedy::set_probe_port(address, free.unwrap_or(1))
    }

    fn unreachable_roles(&mut self) -> Vec<Shown> {
        let subject = self.subject;
        let Some(model) = subject.model() else {
            return Vec::new();
        };
        let shown = |role: &str, cause, object, fix| Shown {
            kind: FindingKind::Unreachable,
            roles: BTreeSet::from([subject.name(role).to_owned()]),
            object: Some(object),
            fix: vec![fix],
            cause,
        };
        let unprobed = model.unprobed.iter().map(|address| {
            let name = subject.resource_name(address);
            let cause = "in one subnet of Azure, an address needs a load balancer and a ProbePort, \
                         or else a distributed name";
            shown(&address.group, cause, name.to_owned(), self.give_port(name))
        });
        let cut_off = model.cut_off_guests.iter().map(|(role, switch)| {
            let MissingSwitch { node, name, .. } = switch;
            let node = subject.name(node);
            let fix = format!(
                "Set-VMSwitch -ComputerName {} -Name {} -NetAdapterName ADAPTER",
                string(node),
                string(name)
            );
            let cause = "the virtual switch of a virtual machine is not external";
            shown(role, cause, format!("{name} on {node}"), fix)
        });
        unprobed.chain(cut_off).collect()
    }
}

impl Shown {
    /// Returns an error in the settings of a resource.
    fn of(resource: &ResourceInfo, cause: &'static str, object: String, fix: Vec<String>) -> Self {
        Self {
            kind: FindingKind::Setting,
            roles: role_of(resource).into_iter().collect(),
            object: Some(object),
            cause,
            fix,
        }
    }
}

fn role_of(resource: &ResourceInfo) -> Option<String> {
    (!resource.core).then(|| resource.group.clone())
}

fn port(address: &ResourceInfo) -> Option<u64> {
    address.private.get(PROBE_PORT)?.number()
}

fn piped(resource: &ResourceInfo, command: &str) -> String {
    format!("Get-ClusterResource {} | {command}", string(&resource.name))
}

fn unwell_name(name: &ResourceInfo) -> impl Iterator<Item = Shown> {
    const STATUSES: [(&str, &str, &str); 2] = [
        (
            "StatusDNS",
            "a network name cannot update its DNS record",
            "first let its computer account write that record",
        ),
        (
            "StatusKerberos",
            "a network name cannot use its computer account",
            "first enable that account, and give the cluster's account control of it",
        ),
    ];
    STATUSES.into_iter().filter_map(|(property, cause, first)| {
        let status = name.private.get(property)?.number();
        let status = status.filter(|it| (1..u32::MAX.into()).contains(it))?;
        let fix = piped(
            name,
            &format!("Update-ClusterNetworkNameResource  # {first}"),
        );
        let object = format!("{} ({property} {status})", name.name);
        Some(Shown::of(name, cause, object, vec![fix]))
    })
}

/// Returns the roles that run in part, while all names that they have addresses for are down.
fn nameless_roles(snapshot: &Snapshot) -> impl Iterator<Item = Shown> {
    let groups = snapshot.groups.iter();
    let partial = groups.filter(|it| !it.core && it.state == GroupState::PartialOnline);
    partial.filter_map(|role| {
        let mut own = snapshot.resources.iter().filter(|it| it.group == role.name);
        let mut names = own.clone().filter(|it| {
            [
                ResourceKind::NetworkName,
                ResourceKind::DistributedNetworkName,
            ]
            .contains(&kind_of(it))
        });
        let name = names.clone().next()?;
        let is_down =
            names.all(|it| matches!(it.state, ResourceState::Offline | ResourceState::Failed));
        (is_down && own.any(|it| kind_of(it) == ResourceKind::IpAddress)).then(|| Shown {
            kind: FindingKind::Unreachable,
            cause: "its network name is not online",
            roles: BTreeSet::from([role.name.clone()]),
            object: Some(name.name.clone()),
            fix: vec![format!("Start-ClusterGroup {}", string(&role.name))],
        })
    })
}

fn loose_guest(LooseGuest { name, host }: &LooseGuest) -> Shown {
    Shown {
        kind: FindingKind::Guest,
        cause: "nothing restarts it when its node fails",
        roles: BTreeSet::from([name.clone()]),
        object: Some(
            host.as_ref()
                .map_or(name.clone(), |it| format!("{name} on {it}")),
        ),
        fix: vec![format!(
            "Add-ClusterVirtualMachineRole -VMName {}  # first move its files to shared storage",
            string(name)
        )],
    }
}

/// Returns the part of the advice on nodes that is not listed as broken.
fn paused(advice: &Advice, snapshot: &Snapshot) -> Option<Advice> {
    let nodes = snapshot.nodes.iter();
    let nodes = nodes.filter(|it| it.state == NodeState::Paused);
    let objects = Vec::from_iter(nodes.map(|it| it.name.clone()));
    (advice.check == "node-not-up" && !objects.is_empty()).then(|| Advice {
        text: "nodes are paused".to_owned(),
        objects,
        ..advice.clone()
    })
}

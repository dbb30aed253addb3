//! Remedies for the whole cluster: its nodes, votes, witness and networks.

use std::collections::BTreeSet;

use admin_api::{Kind, NodeState, ResourceState, StartOption, Value};
use import::{Location, RULE};
use lab_file::model::Selector;

use super::{Effect, NewWitness, Remedy, Search, is, remedy, string};
use crate::causes::DISK_ONLY;
use crate::step;

pub(crate) const NO_WITNESS: &str = "there is no witness";

/// Returns the weakness of a witness share at this location, as a clause.
pub(crate) fn cause_of_share(location: &Location) -> Option<&'static str> {
    match location {
        Location::Node(_) => Some("the witness share is on a node of the cluster"),
        Location::Role(_) => Some("the witness share is in a role of the cluster"),
        Location::Site(_) => Some("the witness is at one of the sites"),
        _ => None,
    }
}

impl Search<'_> {
    pub(super) fn start_nodes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| !it.state.is_member())?;
        let quarantined = self
            .listed
            .nodes
            .iter()
            .find(|it| it.state == NodeState::Quarantined);
        let option = quarantined.map_or("", |_| " -ClearQuarantine");
        let line = format!("Start-ClusterNode -Name {}{option}", self.strings(&nodes));
        let step = step::start(Selector::of_names(&nodes), StartOption::Plain);
        let cause = format!("nodes are down already: {}", self.for_people(&nodes));
        Some(remedy(&cause, [line], [step]))
    }

    pub(super) fn resume_nodes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| it.state == NodeState::Paused)?;
        let step = step::resume(Selector::of_names(&nodes));
        let line = format!("Resume-ClusterNode -Name {}", self.strings(&nodes));
        let cause = format!("paused nodes take no roles: {}", self.for_people(&nodes));
        Some(remedy(&cause, [line], [step]))
    }

    pub(super) fn give_votes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| is(&it.properties, "NodeWeight", 0))?;
        let cause = format!("nodes have no vote: {}", self.for_people(&nodes));
        Some(self.set_votes(&cause, &nodes, 1))
    }

    pub(super) fn start_witness(&self) -> Option<Remedy> {
        let witness = self
            .snapshot
            .witness()
            .filter(|it| it.state == ResourceState::Offline)?;
        let line = format!(
            "Start-ClusterResource {}",
            string(self.subject.resource_name(witness))
        );
        let step = step::online(witness);
        Some(remedy("the witness is offline", [line], [step]))
    }

    pub(super) fn new_witness(&self) -> Option<Remedy> {
        let cause = match (self.snapshot.witness(), &self.baseline.witness) {
            (None, _) => NO_WITNESS,
            (Some(it), _) if it.state == ResourceState::Failed => "the witness has failed",
            _ if self.snapshot.is_disk_only() => DISK_ONLY.text,
            (Some(it), _) if it.disk.is_some() => {
                "the witness is a disk, which fails with its array"
            }
            (_, location) => cause_of_share(location)?,
        };
        self.witness_outside(cause)
    }

    /// Removes the votes of a recovery site, as Microsoft advises: a site that runs no role, and
    /// whose replicas fail over only manually. Adds a witness if fewer than three votes remain.
    pub(super) fn take_votes_from_recovery_site(&self) -> Option<Remedy> {
        let replicas = || {
            self.listed
                .resources
                .iter()
                .flat_map(|it| it.replicas.iter().flatten())
        };
        let is_standby = |node: &String| {
            self.baseline
                .roles
                .values()
                .all(|role| role.owner.as_ref() != Some(node))
                && !replicas().any(|it| it.node == *node && it.automatic && it.synchronous)
        };
        let is_recovery = |nodes: &&Vec<String>| {
            nodes.iter().all(is_standby) && replicas().any(|it| nodes.contains(&it.node))
        };
        let sites = self.baseline.zones.sites().filter(is_recovery);
        let voters =
            self.nodes(|it| it.state.is_member() && !is(&it.properties, "NodeWeight", 0))?;
        let (remote, main): (Vec<String>, Vec<String>) = voters
            .into_iter()
            .partition(|node| sites.clone().any(|site| site.contains(node)));
        if remote.is_empty() || main.len() < 2 {
            return None;
        }
        let cause = format!("the recovery site has votes: {}", self.for_people(&remote));
        let votes = self.set_votes(&cause, &remote, 0);
        if main.len() > 2 || self.snapshot.witness().is_some() {
            return Some(votes);
        }
        let mut both = self.witness_outside(&cause)?;
        both.fix.extend(votes.fix);
        both.steps.extend(votes.steps);
        Some(both)
    }

    fn set_votes(&self, cause: &str, nodes: &[String], votes: u8) -> Remedy {
        let step = |node: &String| step::set(Kind::Node, Some(node), "NodeWeight", votes);
        let line = format!(
            "Get-ClusterNode {} | ForEach-Object {{ $_.NodeWeight = {votes} }}",
            self.strings(nodes)
        );
        remedy(cause, [line], nodes.iter().map(step))
    }

    fn witness_outside(&self, cause: &str) -> Option<Remedy> {
        let is_disk = self.snapshot.witness().is_some_and(|it| it.disk.is_some());
        let witness = NewWitness::outside(self.subject);
        let mut line = witness.powershell();
        if witness == NewWitness::Cloud && is_disk {
            line += "  # Microsoft advises otherwise: a disk witness with shared disks";
        }
        let mut remedy = remedy(cause, [line], [witness.step()]);
        remedy.keys = witness.keys(&self.baseline.lab)?;
        remedy.effect = Effect::NewWitness;
        Some(remedy)
    }

    pub(super) fn use_networks(&self) -> Option<Remedy> {
        let unused = self
            .snapshot
            .networks
            .iter()
            .filter(|it| is(&it.properties, "Role", 0));
        let names = Some(unused.map(|it| it.name.clone()).collect::<Vec<_>>())
            .filter(|it| !it.is_empty())?;
        let steps = names
            .iter()
            .map(|it| step::set(Kind::Network, Some(it), "Role", 1));
        let line = format!(
            "Get-ClusterNetwork {} | ForEach-Object {{ $_.Role = 1 }}  # not a network of iSCSI",
            self.strings(&names)
        );
        let cause = format!("networks carry no heartbeats: {}", self.for_people(&names));
        Some(remedy(&cause, [line], steps))
    }

    /// Opens the networks to clients on which addresses cannot come online (event 1223).
    pub(super) fn admit_clients(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let mut names = BTreeSet::new();
        let mut steps = Vec::new();
        for address in &self.subject.model()?.closed_addresses {
            let own = played.get(&address.role).into_iter().flatten().copied();
            let own = Vec::from_iter(own.filter(|it| it.name == address.name));
            steps.extend(Self::own(&own, &Vec::from_iter(&address.nodes)));
            names.insert(address.network.clone());
        }
        let names = Vec::from_iter(names);
        let line = format!(
            "Get-ClusterNetwork {} | ForEach-Object {{ $_.Role = 3 }}",
            self.strings(&names)
        );
        let cause = format!("networks admit no clients: {}", self.for_people(&names));
        (!steps.is_empty()).then(|| remedy(&cause, [line], steps))
    }

    pub(super) fn use_dynamic_quorum(&self) -> Option<Remedy> {
        self.set_on_cluster(("DynamicQuorum", 0, 1), "dynamic quorum is off")
    }

    /// Stops enforcing anti-affinity. That includes affinity rules, which the import has turned
    /// into anti-affinity classes.
    pub(super) fn relax_anti_affinity(&self) -> Option<Remedy> {
        let mut remedy = self.set_on_cluster(
            ("ClusterEnforcedAntiaffinity", 1, 0),
            "anti-affinity is enforced",
        )?;
        let classes = self.subject.listed().into_iter().flat_map(|it| &it.groups);
        let classes =
            classes.filter_map(|it| match it.properties.get("AntiAffinityClassNames")? {
                Value::Texts(classes) => Some(classes),
                _ => None,
            });
        // Labs lack the cmdlets for affinity rules, so a fix with them cannot be verified.
        if classes.flatten().any(|it| it.starts_with(RULE)) {
            remedy.cause = "affinity rules keep roles on different nodes".to_owned();
            remedy.fix.clear();
            remedy = remedy.saying(
                "Make the rules soft (SoftAntiAffinity 1), or add one node \
                more than a rule has roles.",
            );
        }
        Some(remedy)
    }

    fn set_on_cluster(&self, (name, bad, good): (&str, u64, u64), cause: &str) -> Option<Remedy> {
        let line = format!("(Get-Cluster).{name} = {good}");
        let step = step::set(Kind::Cluster, None, name, good);
        is(&self.snapshot.cluster.properties, name, bad).then(|| remedy(cause, [line], [step]))
    }
}

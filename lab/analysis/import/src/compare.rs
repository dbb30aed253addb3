//! Compares a running lab with the listed cluster that it was imported from.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{
    FaultDomainKind, GroupState, InterfaceState, NetworkState, Properties, Snapshot, Value,
};
use base::restype::Hosted;

use crate::model::Model;

const STATE: &str = "the state";

/// The differences found so far.
#[derive(Default)]
struct Differences(Vec<Difference>);

struct Difference {
    /// The object; a resource as `group/resource`.
    object: String,
    is_of_state: bool,
    sentence: String,
}

impl Differences {
    fn add(&mut self, object: &str, is_of_state: bool, sentence: String) {
        let object = object.to_owned();
        self.0.push(Difference {
            object,
            is_of_state,
            sentence,
        });
    }

    fn check<T: PartialEq + Debug>(
        &mut self,
        (object, what): (&str, &str),
        listed: T,
        simulated: T,
    ) {
        if listed != simulated {
            let values =
                format!("listed as {listed:?}, but is {simulated:?} in the lab").replace('"', "");
            self.add(
                object,
                what == STATE,
                format!("{what} of {object} is {values}"),
            );
        }
    }

    fn properties(&mut self, object: &str, listed: &Properties, simulated: &Properties) {
        let shown =
            |it: Option<&Value>| it.map_or("absent".to_owned(), |it| it.to_string().to_lowercase());
        // Skip the properties that name the volume and the network: a lab reports them in another
        // form, and they follow from the properties that are compared.
        for (name, value) in listed
            .iter()
            .filter(|(name, _)| *name != Hosted::VOLUME && *name != "Network")
        {
            if !value.to_string().is_empty() || simulated.contains_key(name) {
                self.check(
                    (object, name),
                    shown(Some(value)).as_str(),
                    &shown(simulated.get(name)),
                );
            }
        }
    }

    /// Compares each listed object with the simulated one of its name.
    fn each<T>(
        &mut self,
        (listed, simulated): (&[T], &[T]),
        name: fn(&T) -> String,
        compare: impl Fn(&mut Self, &str, &T, &T),
    ) {
        let simulated: BTreeMap<String, &T> = simulated.iter().map(|it| (name(it), it)).collect();
        for (name, object) in listed.iter().map(|it| (name(it), it)) {
            match simulated.get(&name) {
                Some(other) => compare(self, &name, object, other),
                None => self.add(&name, true, format!("{name} is not in the lab")),
            }
        }
    }

    fn topology(&mut self, listed: &Snapshot, simulated: &Snapshot) {
        self.each(
            (&listed.nodes, &simulated.nodes),
            |it| it.name.clone(),
            |all, name, one, other| {
                all.check((name, STATE), one.state, other.state);
                all.properties(name, &one.properties, &other.properties);
            },
        );
        self.each(
            (&listed.networks, &simulated.networks),
            |it| it.name.clone(),
            |all, name, one, other| {
                all.check(
                    (name, "the subnet"),
                    (&one.address, one.prefix_length),
                    (&other.address, other.prefix_length),
                );
                all.check(
                    (name, STATE),
                    one.state,
                    if one.state == NetworkState::Unknown {
                        one.state
                    } else {
                        other.state
                    },
                );
                all.properties(name, &one.properties, &other.properties);
            },
        );
        self.each(
            (&listed.interfaces, &simulated.interfaces),
            |it| format!("{}/{}", it.node, it.network),
            |all, name, one, other| {
                all.check((name, "the address"), &one.address, &other.address);
                all.check(
                    (name, STATE),
                    one.state,
                    if one.state == InterfaceState::Unknown {
                        one.state
                    } else {
                        other.state
                    },
                );
            },
        );
        let nodes = |it: &Snapshot| {
            it.fault_domains
                .iter()
                .filter(|it| it.kind == FaultDomainKind::Node)
                .cloned()
                .collect::<Vec<_>>()
        };
        self.each(
            (&nodes(listed), &nodes(simulated)),
            |it| it.name.clone(),
            |all, name, one, other| {
                all.check((name, "the fault domain"), &one.parent, &other.parent);
            },
        );
    }

    fn group(
        &mut self,
        name: &str,
        (listed, simulated): (&GroupInfo, &GroupInfo),
        is_managed: bool,
    ) {
        if listed.state != GroupState::Unknown {
            self.check((name, STATE), listed.state, simulated.state);
        }
        if let Some(owner) = listed
            .owner
            .as_deref()
            .filter(|_| listed.state != GroupState::Offline)
        {
            self.check(
                (name, "the owner"),
                owner,
                simulated.owner.as_deref().unwrap_or("nobody"),
            );
        }
        if !is_managed {
            self.check(
                (name, "the list of preferred owners"),
                &listed.preferred_owners,
                &simulated.preferred_owners,
            );
        }
        self.properties(name, &listed.properties, &simulated.properties);
    }

    fn resource(&mut self, name: &str, listed: &ResourceInfo, simulated: &ResourceInfo) {
        let set = |names: &Vec<String>| names.iter().cloned().collect::<BTreeSet<_>>();
        let depends = |it: &ResourceInfo| {
            it.depends
                .iter()
                .filter(|_| !listed.core)
                .map(set)
                .collect::<BTreeSet<_>>()
        };
        let replicas = |it: &ResourceInfo| {
            let all = it.replicas.iter().flatten();
            all.map(|it| {
                (
                    it.node.clone(),
                    it.synchronous,
                    it.synchronous && it.automatic,
                )
            })
            .collect::<BTreeSet<_>>()
        };
        self.check((name, STATE), listed.state, simulated.state);
        self.check(
            (name, "the type"),
            (&listed.resource_type, listed.shared_volume),
            (&simulated.resource_type, simulated.shared_volume),
        );
        self.check(
            (name, "the dependency"),
            depends(listed),
            depends(simulated),
        );
        self.check(
            (name, "the set of replicas"),
            replicas(listed),
            replicas(simulated),
        );
        self.check(
            (name, "the required secondaries"),
            listed.required_secondaries,
            simulated.required_secondaries,
        );
        if !listed.possible_owners.is_empty() {
            self.check(
                (name, "the set of possible owners"),
                set(&listed.possible_owners),
                set(&simulated.possible_owners),
            );
        }
        self.properties(name, &listed.properties, &simulated.properties);
        self.properties(name, &listed.private, &simulated.private);
    }
}

impl Model {
    /// Returns a sentence for each difference between this model and the snapshot of a lab.
    #[must_use]
    pub fn differences(&self, simulated: &Snapshot) -> Vec<String> {
        let all = self.compare(simulated).into_iter();
        all.map(|it| it.sentence).collect()
    }

    /// Returns the roles that differ, by their real names, each with its first difference. A role
    /// in another state can displace others, so while there are such roles, only they count.
    #[must_use]
    pub fn differing_roles(&self, simulated: &Snapshot) -> BTreeMap<String, String> {
        let roles = self.snapshot.groups.iter().filter(|it| !it.core);
        let roles = BTreeSet::from_iter(roles.map(|it| it.name.as_str()));
        let role = |it: &Difference| roles.get(it.object.split('/').next()?).copied();
        let mut all = self.compare(simulated);
        all.retain(|it| role(it).is_some());
        let has_state = all.iter().any(|it| it.is_of_state);
        let all = all
            .into_iter()
            .filter(|it| it.is_of_state == has_state)
            .rev();
        all.filter_map(|it| Some((self.real_name(role(&it)?).to_owned(), it.sentence)))
            .collect()
    }

    fn compare(&self, simulated: &Snapshot) -> Vec<Difference> {
        let listed = &self.snapshot;
        let mut all = Differences::default();
        all.check(
            ("the cluster", "the release"),
            self.generation.label(),
            &simulated.generation,
        );
        all.check(
            ("the cluster", "disk-only quorum"),
            self.is_disk_only,
            simulated.is_disk_only(),
        );
        all.properties(
            "the cluster",
            &listed.cluster.properties,
            &simulated.cluster.properties,
        );
        all.topology(listed, simulated);
        let managed: BTreeSet<&str> = listed
            .resources
            .iter()
            .filter(|it| it.replicas.is_some())
            .map(|it| it.group.as_str())
            .collect();
        // With a failed witness the core group keeps moving, so its owner is not compared.
        let wanders = listed
            .witness()
            .is_some_and(|it| it.state == admin_api::ResourceState::Failed);
        all.each(
            (&listed.groups, &simulated.groups),
            |it| it.name.clone(),
            |all, name, one, other| {
                if !(one.core && wanders) {
                    all.group(name, (one, other), managed.contains(name));
                }
            },
        );
        let resources: Vec<ResourceInfo> = listed
            .resources
            .iter()
            .filter(|it| !(it.core && wanders) || listed.witness() == Some(it))
            .cloned()
            .collect();
        all.each(
            (&resources, &simulated.resources),
            |it| format!("{}/{}", it.group, it.name),
            Differences::resource,
        );
        all.0
    }
}

//! Writes the model of a real cluster, as imported from its listings, as a lab file.

mod keys;
mod roles;
mod scenario;
mod test_plan;

use std::collections::BTreeMap;

use admin_api::snapshot::{FaultDomainInfo, NodeInfo, ResourceInfo};
use admin_api::{FaultDomainKind, Value};
use base::restype::{ResourceKind, Runner};
use lab_file::Rule;
use lab_file::write::{Yaml, list, map, raw, text};
use top::api::Object;

use crate::model::properties::{NETWORK, NODE};
use crate::model::{Model, Subnet, kind_of};
use crate::record::Problem;
use keys::Setter;

pub use scenario::SETUP_STEP;
pub use test_plan::{HEALTH_STEP, OPERATOR, PlanClient, TestPlan, WrittenPlan, usual_port};

/// The names of the witness's endpoint and of the router in the lab file.
const WITNESS: &str = "witness";
const ROUTER: &str = "wan";
/// The most services that are listed under the nodes, all together. More stand once in the profile
/// [`PROFILE`], or else a large cluster would exceed the values that a lab file may have.
const SERVICE_LINES_MAX: usize = 10_000;
const PROFILE: &str = "member";

impl Model {
    /// Returns the lab file. Its scenario brings the cluster into the listed state, and then powers
    /// off the node `lost`, or each node in turn.
    ///
    /// # Errors
    /// The listings describe a cluster that is not a valid lab.
    pub fn lab_file(&self, lost: Option<&str>) -> Result<String, Problem> {
        let domain = self
            .snapshot
            .cluster
            .domain
            .as_deref()
            .filter(|it| lab_file::is_domain_name(it));
        let file = self.file(self.head(), self.losses(lost), |lab| {
            domain
                .iter()
                .for_each(|it| lab.put("directory.ad.domain", text(it)))
        });
        file.map_err(|mut problem| {
            // The loss of each node names all roles.
            if problem.is_past_limit && lost.is_none() {
                "`--lose NODE` writes the loss of only one node".clone_into(&mut problem.hint);
            }
            problem
        })
    }

    /// Returns the lab file with only its first step, [`SETUP_STEP`]. It has no domain, on which no
    /// failure of the audit depends.
    ///
    /// # Errors
    /// As [`Self::lab_file`].
    pub fn setup_file(&self) -> Result<String, Problem> {
        self.file(self.head(), Vec::new(), |_| {})
    }

    /// Appends the lab to `file`; `extend` adds keys before its scenario.
    fn file(
        &self,
        mut file: String,
        steps: Vec<Yaml>,
        extend: impl FnOnce(&mut Yaml),
    ) -> Result<String, Problem> {
        let mut setter = Setter {
            generation: self.generation,
            steps: Vec::new(),
        };
        let mut lab = self.surroundings(&mut setter);

        lab.put("cluster", self.cluster(&mut setter));
        extend(&mut lab);
        lab.put(
            "scenario",
            Yaml::List(
                [self.setup(setter.steps)]
                    .into_iter()
                    .chain(steps)
                    .collect(),
            ),
        );

        file += &lab.block(0);
        let checked = lab_file::check("the lab", file.as_bytes());
        match checked
            .diagnostics
            .iter()
            .find(|it| it.severity == lab_file::Severity::Error)
        {
            Some(error) => Err(self.blame(error, &checked.source)),
            None => Ok(file),
        }
    }

    /// Reports an error in the generated lab file at the listed object that caused it, because the
    /// user has not seen that file.
    fn blame(&self, error: &lab_file::Diagnostic, source: &lab_file::Source) -> Problem {
        let message = format!("{}{}", crate::odd_roles::NO_LAB, error.message);
        if matches!(error.rule, Rule::TooLarge | Rule::TooManyValues) {
            return Problem::past_limit("the input", message);
        }
        let line = source.slice(source.line_span(error.span.start));
        let snapshot = &self.snapshot;
        let resources = snapshot.resources.iter().map(|it| (&it.name, &it.id));
        let groups = snapshot.groups.iter().map(|it| (&it.name, &it.id));
        let nodes = snapshot.nodes.iter().map(|it| (&it.name, &it.instance));
        let all = resources
            .chain(groups)
            .chain(nodes)
            .filter(|(_, place)| place.contains(':'));
        let named = all
            .clone()
            .filter(|(name, _)| line.contains(*name) || error.message.contains(*name))
            .max_by_key(|(name, _)| name.len());
        let place = named
            .or(all.clone().next_back())
            .map_or("the input", |(_, place)| place);
        Problem::new(
            place,
            message,
            "check that the listings are whole and of one cluster, and `--release` \
             if you gave it",
        )
    }

    /// Returns the notes as YAML comments.
    fn head(&self) -> String {
        let notes = self.notes.all();
        notes.map(|it| comment(it.kind.heading(), &it)).collect()
    }

    fn surroundings(&self, setter: &mut Setter) -> Yaml {
        let snapshot = &self.snapshot;
        let name = &self.snapshot.cluster.name;
        let mut lab = map([
            ("lab", raw(lab_file::SCHEMA_VERSION)),
            ("name", text(&name.to_lowercase())),
            (
                "about",
                text(&format!("The cluster {name} as it was listed")),
            ),
        ]);
        lab.put("sites", self.sites());
        lab.put(
            "networks",
            map(snapshot.networks.iter().map(|network| {
                let mut keys = map(Subnet::of(network).map(|it| ("subnet", raw(it))));
                if self.is_balanced(&network.name) {
                    keys.put("load-balancer", raw(true));
                }
                setter.write(
                    (&NETWORK, lab_file::properties::NETWORK),
                    Some(("network", &network.name)),
                    &network.properties,
                    &mut keys,
                );
                (&network.name, keys)
            })),
        );
        lab.put(&format!("routers.{ROUTER}.joins"), list(&self.routed));

        // Not under `defaults`, so that a user can append that key.
        let services = self.services();
        let is_shared = services.len() * snapshot.nodes.len() > SERVICE_LINES_MAX;
        let services = if is_shared {
            lab.put(&format!("profiles.{PROFILE}.services"), map(services));
            ("profile", raw(PROFILE))
        } else {
            ("services", map(services))
        };
        lab.put(
            "nodes",
            map(snapshot
                .nodes
                .iter()
                .map(|it| (&it.name, self.node(it, &services, setter)))),
        );
        lab.put("storage", self.storage());
        lab.put(&format!("endpoints.{WITNESS}"), self.endpoint_keys());
        lab
    }

    fn sites(&self) -> Yaml {
        let of_kind = |kind| {
            self.snapshot
                .fault_domains
                .iter()
                .filter(move |it| it.kind == kind)
        };
        map(of_kind(FaultDomainKind::Site).map(|site| {
            let racks =
                of_kind(FaultDomainKind::Rack).filter(|it| it.parent.as_ref() == Some(&site.name));
            let mut keys = Yaml::EMPTY;
            keys.put("racks", list(racks.map(|it| &it.name)));
            (&site.name, keys)
        }))
    }

    /// Returns the services that all nodes get, because a generic service needs to be installed to
    /// come online.
    fn services(&self) -> BTreeMap<String, Yaml> {
        let service = |it: &ResourceInfo| match kind_of(it).runner() {
            Runner::Service { name, .. } => {
                Some((it.private.get(name)?.to_string(), text("sleep 31536000")))
            }
            _ => None,
        };
        self.snapshot.resources.iter().filter_map(service).collect()
    }

    fn node(&self, node: &NodeInfo, (key, services): &(&str, Yaml), setter: &mut Setter) -> Yaml {
        let own = self
            .snapshot
            .interfaces
            .iter()
            .filter(|it| it.node == node.name);
        let mut keys = map([
            ("networks", list(own.clone().map(|it| &it.network))),
            (
                "addresses",
                map(own.map(|it| (&it.network, raw(&it.address)))),
            ),
        ]);
        keys.put(key, services.clone());
        for above in self.domains_above(&node.name) {
            keys.put(
                if above.kind == FaultDomainKind::Site {
                    "site"
                } else {
                    "rack"
                },
                text(&above.name),
            );
        }
        node.private
            .iter()
            .for_each(|(key, it)| keys.put(key, raw(it)));
        keys.put("memory", self.memory_of(&node.name));
        setter.write(
            (&NODE, lab_file::properties::NODE),
            Some(("node", &node.name)),
            &node.properties,
            &mut keys,
        );
        keys
    }

    /// Returns the fault domains that a node is in, the smallest first.
    fn domains_above(&self, node: &str) -> impl Iterator<Item = &FaultDomainInfo> {
        let domains = &self.snapshot.fault_domains;
        let own = domains
            .iter()
            .find(|it| it.kind == FaultDomainKind::Node && it.name == node);
        let all = std::iter::successors(own, |it| {
            domains.iter().find(|above| {
                Some(&above.name) == it.parent.as_ref() && (above.kind as u8) < it.kind as u8
            })
        });
        all.skip(1)
    }

    /// Returns an overlay for the lab file that gives the guests the memory that they use now, in
    /// place of their startup memory; `None` if that is the same.
    #[must_use]
    pub fn memory_in_use(&self) -> Option<String> {
        let sizes = Some(&self.memory_in_use).filter(|it| **it != self.memory)?;
        let keys = |name: &str| Some(map([("memory", memory_of(sizes, name)?)]));
        let nodes = self
            .members()
            .filter_map(|it| Some((&it.name, keys(&it.name)?)));
        let role = |(name, own): (&str, Vec<&ResourceInfo>)| {
            let own = own
                .iter()
                .filter_map(|it| Some((&it.name, keys(&roles::path_of(it))?)));
            let own = Some(Vec::from_iter(own)).filter(|it| !it.is_empty())?;
            Some((name.to_owned(), map([("resources", map(own))])))
        };
        let roles = map(self.resources_by_group().into_iter().filter_map(role));
        let mut overlay = String::new();
        overlay += &map([("nodes", map(nodes)), ("cluster", map([("roles", roles)]))]).block(0);
        Some(overlay)
    }

    fn memory_of(&self, name: &str) -> Yaml {
        memory_of(&self.memory, name).unwrap_or(Yaml::EMPTY)
    }

    fn storage(&self) -> Yaml {
        let mut arrays = Yaml::EMPTY;
        for disk in self
            .snapshot
            .resources
            .iter()
            .filter_map(|it| it.disk.as_deref())
        {
            let (array, lun) = disk.split_once('/').unwrap_or_default();
            let mirror = self
                .snapshot
                .pools
                .iter()
                .flat_map(|it| &it.virtual_disks)
                .find(|it| it.disk == disk);
            arrays.put(
                &format!("{array}.kind"),
                raw(mirror.map_or("iscsi", |_| "spaces-direct")),
            );
            for (name, seconds) in self.timers.keys.iter().filter(|_| mirror.is_none()) {
                arrays.put(&format!("{array}.{name}"), raw(seconds));
            }
            let copies = mirror.map(|it| ("copies", raw(it.copies)));
            let more = copies.or_else(|| Some(("replication", self.replication(array)?)));
            let size = more.map_or(raw("1GiB"), |it| map([("size", raw("1GiB")), it]));
            arrays.put(&format!("{array}.luns.{lun}"), size);
            // Four copies occur only in a cluster of several racks, so spread the copies over
            // racks.
            if mirror.is_some_and(|it| it.copies == 4) {
                arrays.put(&format!("{array}.fault-domain"), raw("rack"));
            }
        }
        arrays
    }

    fn replication(&self, array: &str) -> Option<Yaml> {
        let it = self.replicated.get(array)?;
        let nodes = |real: &[String]| {
            let all = self.snapshot.nodes.iter().map(|it| &it.name);
            list(all.filter(|it| real.iter().any(|real| real == self.real_name(it))))
        };
        let either =
            |is_first, [first, second]: [&str; 2]| raw(if is_first { first } else { second });
        Some(map([
            ("source", nodes(&it.source)),
            ("destination", nodes(&it.destination)),
            (
                "mode",
                either(it.is_synchronous, ["synchronous", "asynchronous"]),
            ),
            ("failover", either(it.is_automatic, ["automatic", "manual"])),
            ("state", either(it.is_behind, ["behind", "in-sync"])),
        ]))
    }

    fn endpoint_keys(&self) -> Yaml {
        let Some((network, address)) = &self.endpoint else {
            return Yaml::EMPTY;
        };
        let kind = if self.has_cloud_witness() {
            "cloud-blob"
        } else {
            "smb-share"
        };
        let router = (!self.routed.is_empty()).then(|| ("via", raw(ROUTER)));
        map([
            ("kind", raw(kind)),
            ("network", text(network)),
            ("address", raw(address)),
        ]
        .into_iter()
        .chain(router))
    }

    fn has_cloud_witness(&self) -> bool {
        self.snapshot.witness().map(kind_of) == Some(ResourceKind::CloudWitness)
    }

    fn cluster(&self, setter: &mut Setter) -> Yaml {
        let snapshot = &self.snapshot;
        let mut keys = map([
            ("name", text(&snapshot.cluster.name)),
            ("release", raw(self.generation)),
        ]);
        let addresses = snapshot
            .resources
            .iter()
            .filter(|it| it.core)
            .filter_map(|it| it.private.get("Address"));
        match addresses.map(raw).collect::<Vec<_>>() {
            none if none.is_empty() => keys.put("access-point", raw("none")),
            one if one.len() == 1 => one.into_iter().for_each(|it| keys.put("address", it)),
            several => keys.put("addresses.any-of", Yaml::List(several)),
        }
        self.put_quorum(&mut keys);
        let mut properties = snapshot.cluster.properties.clone();
        properties.remove("LowerQuorumPriorityNodeID");
        setter.write(
            (&Object::Cluster, lab_file::properties::CLUSTER),
            None,
            &properties,
            &mut keys,
        );
        keys.put("resource-types", self.resource_types());
        keys.put("roles", self.groups(setter));
        keys
    }

    fn put_quorum(&self, keys: &mut Yaml) {
        match self.snapshot.witness().map(|it| it.disk.as_deref()) {
            Some(Some(disk)) => keys.put("witness.disk", text(disk)),
            Some(None) if self.has_cloud_witness() => keys.put("witness.cloud", raw(WITNESS)),
            Some(None) => keys.put("witness.share", raw(WITNESS)),
            None => {}
        }
        if self.is_disk_only {
            keys.put("quorum.model", raw("disk-only"));
        }
        if let Some(node) = self.lower_priority_node() {
            keys.put("quorum.lower-priority-node", text(&node.name));
        }
    }

    fn lower_priority_node(&self) -> Option<&NodeInfo> {
        let number = self
            .snapshot
            .cluster
            .properties
            .get("LowerQuorumPriorityNodeID")
            .and_then(Value::number)?;
        self.snapshot
            .nodes
            .iter()
            .find(|it| u64::from(it.id) == number)
    }
}

/// Returns the memory of a node or resource. Lab files do not accept a size of 0, so that becomes
/// 1 KiB for a node and is left out for a resource.
fn memory_of(sizes: &BTreeMap<String, u64>, name: &str) -> Option<Yaml> {
    match sizes.get(name)? {
        0 if name.contains('/') => None,
        0 => Some(raw("1KiB")),
        size => Some(raw(format!("{size}MiB"))),
    }
}

/// Returns a line for the top of a lab file.
fn comment(heading: &str, remark: &impl ToString) -> String {
    let remark = remark.to_string().replace(char::is_control, " ");
    format!("# {heading}: {remark}\n")
}

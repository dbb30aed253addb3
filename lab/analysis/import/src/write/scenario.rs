//! Writes the scenario of a lab that is imported from PowerShell listings of a real cluster: it
//! sets up the listed state, checks it, and fails nodes.

use std::collections::BTreeMap;

use admin_api::snapshot::{GroupInfo, NodeInfo};
use admin_api::{GroupState, InterfaceState, NetworkState, NodeState, ResourceState, Value};
use base::{Feature, Generation};
use lab_file::write::{Yaml, list, map, raw, text};

use super::WITNESS;
use super::roles::{path_of, widest_owners};
use crate::model::{Model, kind_of};
use crate::notes::NoteKind;

/// The name of the first step of an imported lab, after which the cluster is as it was listed.
pub const SETUP_STEP: &str = "as-listed";

pub(super) fn act<const N: usize>(action: &str, keys: [(&str, &str); N]) -> Yaml {
    map([("do", raw(action))]
        .into_iter()
        .chain(keys.map(|(key, it)| (key, text(it)))))
}

pub(super) fn fault(kind: &str, target: &str, action: &str) -> Yaml {
    map([("fault", map([(kind, text(target)), ("do", raw(action))]))])
}

fn run(time: &str) -> Yaml {
    map([("run", raw(time))])
}

pub(super) fn within(time: &str, mut claim: Yaml) -> Yaml {
    claim.put("within", raw(time));
    claim
}

/// Returns a step that waits for a condition. If it times out, the lab does not match the cluster,
/// and the run is inconclusive.
fn wait_for(claim: Yaml) -> Yaml {
    map([("when", within("10m", claim)), ("run", raw("1s"))])
}

fn quorate() -> Yaml {
    map([("cluster", raw("quorate"))])
}

pub(super) fn is(kind: &str, target: Yaml, state: &str) -> Yaml {
    map([
        (kind, target),
        ("is", raw(state.to_lowercase().replace(' ', "-"))),
    ])
}

impl Model {
    pub(super) fn setup(&self, settings: Vec<Yaml>) -> Yaml {
        let mut steps = vec![
            wait_for(is("node", raw("all"), "up")),
            wait_for(quorate()),
            run("10s"),
        ];
        steps.extend(settings);
        steps.extend(
            self.placement()
                .into_iter()
                .chain(self.absences())
                .chain(self.faults()),
        );
        map([("name", raw(SETUP_STEP)), ("steps", Yaml::List(steps))])
    }

    /// Returns a step for each reason why the lab cannot pass. Its condition never comes true,
    /// which makes the run inconclusive.
    pub(super) fn doubts(&self) -> impl Iterator<Item = Yaml> {
        let doubts = self
            .notes
            .all()
            .filter(|it| it.kind == NoteKind::Inconclusive);
        let never = |note: crate::Note| {
            map([
                ("name", text(&note.to_string())),
                ("when", map([("cluster", raw("not-quorate"))])),
                ("run", raw("1s")),
            ])
        };
        doubts.map(never)
    }

    pub(super) fn losses(&self, lost: Option<&str>) -> Vec<Yaml> {
        let losses = self
            .members()
            .filter(|it| lost.is_none_or(|lost| lost == it.name))
            .flat_map(|it| self.loss(it));
        let checked = map([
            ("name", raw("losses")),
            ("when", Yaml::List(self.conditions())),
            ("steps", Yaml::List(losses.collect())),
        ]);
        self.doubts().chain([checked]).collect()
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = &GroupInfo> {
        self.snapshot
            .groups
            .iter()
            .filter(|it| !it.core && it.state != GroupState::Offline)
    }

    /// Returns the steps that start or move the groups which do not start on their listed owner by
    /// themselves.
    fn placement(&self) -> Vec<Yaml> {
        let mut steps = Vec::new();
        let resources = self.resources_by_group();
        for group in self.running().filter(|it| !starts_by_itself(it)) {
            steps.push(act("online", [("group", &group.name)]));
        }
        let has_volumes = self.snapshot.resources.iter().any(|it| it.shared_volume);
        let follows_volumes = has_volumes && !self.snapshot.fault_domains.is_empty();
        let names: Vec<&String> = self.running().map(|it| &it.name).collect();
        steps.extend((!names.is_empty()).then(|| wait_for(is("group", list(names), "online"))));
        for group in self
            .snapshot
            .groups
            .iter()
            .filter(|it| it.state != GroupState::Offline)
        {
            let own = resources
                .get(group.name.as_str())
                .map_or(&[][..], Vec::as_slice);
            // The cluster spreads shared volumes over its nodes, and virtual machines follow them
            // to their site.
            let is_drawn = follows_volumes || own.iter().any(|it| it.shared_volume);
            let is_placed = own.iter().any(|it| kind_of(it).is_replicated())
                || (!is_drawn && self.starts_on_owner(group));
            steps.extend(
                group
                    .owner
                    .iter()
                    .filter(|_| !is_placed)
                    .flat_map(|it| move_to(group, it)),
            );
            let offline = own
                .iter()
                .filter(|it| self.is_kept_offline(it, group.owner.as_deref()));
            steps.extend(offline.map(|it| act("offline", [("resource", &path_of(it))])));
        }
        steps.extend(self.barred_owners());
        steps
    }

    fn starts_on_owner(&self, group: &GroupInfo) -> bool {
        let is_last = self.generation.has(Feature::DefaultOwner) && !group.core;
        let is_steered = group
            .properties
            .get("AntiAffinityClassNames")
            .is_some_and(|it| *it != Value::Texts(Vec::new()));
        let has_sites = !self.snapshot.fault_domains.is_empty();
        let is_first = group
            .preferred_owners
            .first()
            .is_none_or(|it| Some(it) == group.owner.as_ref());
        is_last && is_first && !is_steered && !(has_sites && self.has_preferred_site(group))
    }

    fn has_preferred_site(&self, group: &GroupInfo) -> bool {
        [&group.properties, &self.snapshot.cluster.properties]
            .iter()
            .any(|it| {
                it.get("PreferredSite")
                    .is_some_and(|it| !it.to_string().is_empty())
            })
    }

    /// Returns the steps that remove the possible owners which the lab file gives a resource: the
    /// core group has all nodes there, and the resources of a role have the same.
    fn barred_owners(&self) -> Vec<Yaml> {
        let all = Vec::from_iter(self.snapshot.nodes.iter().map(|it| it.name.clone()));
        let mut steps = Vec::new();
        for own in self.resources_by_group().values() {
            let widest = widest_owners(own);
            for resource in own {
                let given = widest
                    .filter(|it| !resource.core && !it.is_empty())
                    .unwrap_or(&all);
                for node in given.iter().filter(|it| !resource.allows(it)) {
                    let mut step = act("own", [("resource", &path_of(resource)), ("node", node)]);
                    step.put("remove", raw(true));
                    steps.push(step);
                }
            }
        }
        steps
    }

    /// Returns the steps that pause and stop nodes. They stop one by one, so that dynamic quorum
    /// adjusts the votes.
    fn absences(&self) -> Vec<Yaml> {
        let of_state = |state| {
            self.snapshot
                .nodes
                .iter()
                .filter(move |it| it.state == state)
        };
        let pauses = of_state(NodeState::Paused).map(|it| act("pause", [("node", &it.name)]));
        let stops = of_state(NodeState::Down).flat_map(|it| {
            [
                act("stop", [("node", &it.name)]),
                wait_for(is("node", text(&it.name), "down")),
                run("30s"),
            ]
        });
        pauses.chain(stops).collect()
    }

    fn faults(&self) -> Vec<Yaml> {
        let networks = self
            .snapshot
            .networks
            .iter()
            .filter(|it| it.state == NetworkState::Down);
        let adapters = self
            .snapshot
            .interfaces
            .iter()
            .filter(|it| it.state == InterfaceState::Failed);
        let mut steps: Vec<Yaml> = networks
            .map(|it| fault("network", &it.name, "down"))
            .collect();
        steps.extend(
            adapters.map(|it| fault("nic", &format!("{}/{}", it.node, it.network), "down")),
        );
        for (nodes, array) in &self.lost_paths {
            let path = map([("array", text(array)), ("from", list(nodes))]);
            steps.push(map([("fault", map([("path", path), ("do", raw("drop"))]))]));
        }
        if let Some(witness) = self
            .snapshot
            .witness()
            .filter(|it| it.state == ResourceState::Failed)
        {
            steps.push(
                witness
                    .disk
                    .as_ref()
                    .map_or(fault("witness", WITNESS, "unreachable"), |it| {
                        fault("lun", it, "offline")
                    }),
            );
            steps.push(wait_for(map([("witness", raw("failed"))])));
        }
        steps.push(run(if steps.is_empty() { "30s" } else { "5m" }));
        steps
    }

    /// Returns conditions that check the listed state, as far as expectations can express it.
    fn conditions(&self) -> Vec<Yaml> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        self.running().for_each(|it| {
            groups
                .entry((it.state.label(), &it.owner))
                .or_default()
                .push(&it.name)
        });
        let groups = groups.into_iter().map(|((state, owner), names)| {
            let mut claim = is("group", list(names), state);
            owner.iter().for_each(|it| claim.put("node", text(it)));
            claim
        });
        let nodes = in_listed_states(self.snapshot.nodes.iter());
        let witness = self
            .snapshot
            .witness()
            .map(|it| map([("witness", raw(it.state.label().to_lowercase()))]));
        let all = [quorate()]
            .into_iter()
            .chain(nodes)
            .chain(groups)
            .chain(witness)
            .chain(self.votes());
        all.map(|it| within("1m", it)).collect()
    }

    fn votes(&self) -> Option<Yaml> {
        let weight = |it: &NodeInfo| it.properties.get("DynamicWeight")?.number();
        let witness = self.snapshot.witness().map_or(Some(0), |_| {
            self.snapshot
                .cluster
                .properties
                .get("WitnessDynamicWeight")?
                .number()
        });
        let nodes: u64 = self.snapshot.nodes.iter().map(weight).sum::<Option<_>>()?;
        let total = nodes + witness.filter(|_| !self.is_disk_only)?;
        Some(map([("votes", map([("total", raw(total))]))]))
    }

    fn loss(&self, node: &NodeInfo) -> Vec<Yaml> {
        let mut lost = vec![map([("node", text(&node.name)), ("do", raw("power-off"))])];
        lost.extend(
            (self.witness.node() == Some(&node.name))
                .then(|| map([("witness", raw(WITNESS)), ("do", raw("unreachable"))])),
        );
        let faults = lost.into_iter().map(|mut it| {
            it.put("for", raw("20m"));
            map([("fault", it)])
        });
        let mut roles = BTreeMap::<_, Vec<_>>::new();
        self.running()
            .for_each(|it| roles.entry(it.state.label()).or_default().push(&it.name));
        let roles = roles
            .into_iter()
            .map(|(state, names)| within("10m", is("group", list(names), state)));
        let expect = map([(
            "expect",
            Yaml::List([within("2m", quorate())].into_iter().chain(roles).collect()),
        )]);
        // Wait until the loss is detected; before that, the cluster still looks healthy.
        let steps = self
            .worst_votes(node)
            .into_iter()
            .chain(faults)
            .chain([run(&self.detection()), expect]);
        let back = map([(
            "expect",
            within("30m", is("node", text(&node.name), node.state.label())),
        )]);
        let named = map([
            ("name", text(&format!("lose-{}", node.name))),
            ("steps", Yaml::List(steps.collect())),
        ]);
        vec![named, back, run("5m")]
    }

    /// Returns a time that is longer than the survivors need to detect a loss and count their
    /// votes.
    fn detection(&self) -> String {
        let number = |name: String| {
            self.snapshot
                .cluster
                .properties
                .get(&name)
                .and_then(Value::number)
        };
        let millis = |path| {
            number(format!("{path}Delay")).unwrap_or(1_000)
                * number(format!("{path}Threshold")).unwrap_or(20)
        };
        let longest = ["SameSubnet", "CrossSubnet", "CrossSite"]
            .map(millis)
            .into_iter()
            .max();
        format!("{}s", longest.unwrap_or(0) / 1_000 + 100)
    }

    /// Returns steps that make a survivor the node that loses its vote in a tie, which is the worst
    /// case. Returns none unless the cluster would choose that node at random.
    fn worst_votes(&self, lost: &NodeInfo) -> Vec<Yaml> {
        let votes = |it: &&NodeInfo| it.properties.get("NodeWeight") != Some(&Value::Number(0));
        let mut voters = self.members().filter(votes);
        let Some(survivor) = voters.find(|it| it.name != lost.name) else {
            return Vec::new();
        };
        let id = survivor.id.to_string();
        let step = if self.generation.defaults().dynamic_witness {
            let is_open = !self.has_working_witness() && self.lower_priority_node().is_none();
            is_open.then(|| {
                act(
                    "set",
                    [("property", "LowerQuorumPriorityNodeID"), ("value", &id)],
                )
            })
        } else {
            // Server 2012 leaves one of its last two nodes a vote, and no property says which.
            let is_open = self.generation == Generation::V2012
                && self.snapshot.witness().is_none()
                && votes(&lost)
                && self.members().filter(votes).count() == 2;
            let node = ("node", survivor.name.as_str());
            is_open.then(|| act("set", [node, ("property", "NodeWeight"), ("value", "0")]))
        };
        step.map_or(Vec::new(), |step| vec![step, run("10s")])
    }
}

pub(super) fn in_listed_states<'a>(nodes: impl Iterator<Item = &'a NodeInfo>) -> Vec<Yaml> {
    let mut by_state = BTreeMap::<_, Vec<_>>::new();
    nodes.for_each(|it| by_state.entry(it.state.label()).or_default().push(&it.name));
    let claim = |(state, names): (_, Vec<_>)| is("node", list(names), state);
    by_state.into_iter().map(claim).collect()
}

fn starts_by_itself(group: &GroupInfo) -> bool {
    group.properties.get("Priority") != Some(&Value::Number(0))
}

fn move_to(group: &GroupInfo, owner: &str) -> [Yaml; 2] {
    let mut step = act("move", [("group", &group.name), ("to", owner)]);
    if group.properties.get("LockedFromMoving") == Some(&Value::Number(1)) {
        step.put("ignore-lock", raw(true));
    }
    let mut arrived = is("group", text(&group.name), "online");
    arrived.put("node", text(owner));
    [step, wait_for(arrived)]
}

//! The generator of random faults and operations, which are written as steps of a lab file.
//!
//! [`catalog`] has a template for each kind of step, and a [`Generator`] fills it with the names of
//! a lab. The generator's callers decide only which kinds come when. They are a lab file's `random`
//! step, and the simulator's randomized test runs (swarm and races).

pub mod catalog;
mod properties;

use std::time::Duration;

use base::{NodeId, NodeSet, ResourceId, Rng};
use lab_file::edit::quote;
use lab_file::model::{EndpointKind, Lab, ResourceKind};
use lab_plan::Plan;
use top::rcm::model::ResourceSettings;
use top::restype::{ResourceKind as Type, Runner};

/// Fills templates with the names of a lab and with random numbers.
///
/// In a template, `<a|b>` stands for one of the alternatives, `<1..9>` for a number in that range,
/// and a placeholder such as `<node>` for the name of a random object of that kind.
#[derive(Debug)]
pub struct Generator<'a> {
    lab: &'a Lab,
    plan: &'a Plan,
    rng: &'a mut Rng,
    /// The placeholders whose value is fixed for the whole step.
    bound: Vec<(&'static str, String)>,
}

impl<'a> Generator<'a> {
    /// Creates a generator for one step.
    pub fn new(lab: &'a Lab, plan: &'a Plan, rng: &'a mut Rng) -> Self {
        Self {
            lab,
            plan,
            rng,
            bound: Vec::new(),
        }
    }

    /// Fixes the value of a placeholder, given as YAML.
    fn with(mut self, word: &'static str, value: String) -> Self {
        self.bound.push((word, value));
        self
    }

    /// Sets how long the fault lasts.
    #[must_use]
    pub fn lasting(self, time: Duration) -> Self {
        self.with("lasts", lab_file::span_text(time))
    }

    /// Sets the members that the fault hits.
    #[must_use]
    pub fn hitting(mut self, nodes: NodeSet) -> Self {
        self.bind_victims(nodes);
        self
    }

    /// Sets the node that an operation is sent to; empty for the lowest active member.
    #[must_use]
    pub fn via(self, node: &str) -> Self {
        let value = (!node.is_empty()).then(|| quote(node));
        self.with("via", value.unwrap_or_default())
    }

    /// Fills a template. Returns `None` if the lab has no object for one of its placeholders.
    pub fn fill(&mut self, template: &str) -> Option<String> {
        let mut text = String::new();
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('<') {
            let (alternatives, end) = alternatives(after)?;
            text += before;
            text += &match alternatives.as_slice() {
                [word] => self.word(word)?,
                several => {
                    let chosen = *self.rng.pick(several)?;
                    self.fill(chosen)?
                }
            };
            rest = end;
        }
        Some(text + rest)
    }

    fn word(&mut self, word: &str) -> Option<String> {
        if let Some((_, value)) = self
            .bound
            .iter()
            .find(|(placeholder, _)| *placeholder == word)
        {
            return Some(value.clone());
        }
        if let Some((least, most)) = word.split_once("..") {
            let number = self.rng.between(least.parse().ok()?, most.parse().ok()?);
            return Some(number.to_string());
        }
        if let Some(template) = catalog::phrase(word) {
            return self.fill(template);
        }
        if let Some(owner) = word.strip_suffix("-property") {
            return properties::draw(owner, self.plan.generation, self.rng);
        }
        match word {
            "victim" | "side" => {
                let nodes = self.draw_members(word == "side");
                self.bind_victims(nodes);
                self.word(word)
            }
            "sql" | "sql-role" => {
                self.bind_replica()?;
                self.word(word)
            }
            "endpoint" => self.draw_endpoint(),
            "next-release" => {
                let level = self.plan.generation;
                let next = level.next().filter(|next| next.fits(level))?;
                Some(format!("\"{next}\""))
            }
            _ => {
                let names = self.names(word);
                self.rng.pick(&names).map(|it| quote(it))
            }
        }
    }

    /// Draws one member or, if `several` is set, possibly more, up to all but one.
    fn draw_members(&mut self, several: bool) -> NodeSet {
        let nodes: Vec<NodeId> = self.plan.all().iter().collect();
        let most = u64::from(self.plan.all().len().max(2) - 1);
        let count = match several && self.rng.chance(500_000) {
            true => self.rng.between(1, most),
            false => 1,
        };
        let picked = (0..count).filter_map(|_| self.rng.pick(&nodes).copied());
        picked.collect()
    }

    fn bind_victims(&mut self, nodes: NodeSet) {
        let names = |nodes: NodeSet| -> Vec<String> {
            let name = |node| quote(&self.plan.names.of_node(node));
            nodes.iter().map(name).collect()
        };
        let victims = match names(nodes).as_slice() {
            [one] => one.clone(),
            several => format!("[{}]", several.join(", ")),
        };
        let others = names(self.plan.all().difference(nodes));
        let others = (!others.is_empty()).then(|| ("others", format!("[{}]", others.join(", "))));
        self.bound.push(("victim", victims.clone()));
        self.bound.push(("side", victims));
        self.bound.extend(others);
    }

    /// Draws an availability group, and fixes the placeholders for the group, its role and one of
    /// its replicas.
    fn bind_replica(&mut self) -> Option<()> {
        let groups: Vec<_> = self.plan.products.sql.iter().collect();
        let (resource, server) = *self.rng.pick(&groups)?;
        let names = &self.plan.names;
        let node = self.rng.pick(&server.replicas)?.node;
        let role = self.plan.model.resources.get(resource)?.group;
        self.bound.push(("replica", quote(&names.of_node(node))));
        self.bound.push(("sql-role", quote(&names.of_group(role))));
        self.bound
            .push(("sql", quote(&names.of_resource(*resource))));
        Some(())
    }

    /// Draws one of the lab's witness endpoints, and formats it as the `witness` of an operation.
    fn draw_endpoint(&mut self) -> Option<String> {
        let endpoint = self.rng.pick(&self.lab.endpoints)?;
        let kind = match endpoint.kind {
            EndpointKind::SmbShare { .. } => "share",
            EndpointKind::CloudBlob => "cloud",
        };
        let name = quote(&endpoint.name);
        Some(format!("{{ kind: {kind}, endpoint: {name} }}"))
    }

    /// Lists the names that a placeholder can stand for.
    fn names(&self, word: &str) -> Vec<String> {
        let lab = self.lab;
        let plan = self.plan;
        let names = &self.plan.names;
        let nodes = |nodes: NodeSet| nodes.iter().map(|it| names.of_node(it)).collect();
        let disks = plan.disks.iter();
        let resources = |test: fn(&ResourceSettings) -> bool| {
            let all = plan.model.resources.iter();
            all.filter(move |(_, it)| test(it)).map(|(id, _)| *id)
        };
        let path = |id: ResourceId| names.of_resource(id);
        let role = |id: &ResourceId| Some(names.of_group(plan.model.resources.get(id)?.group));
        let declared = lab.cluster.groups.iter().flat_map(|group| {
            let all = group.resources.iter();
            all.map(move |it| (group, it))
        });
        match word {
            "node" => nodes(plan.all()),
            "server" => nodes(plan.servers()),
            "network" => lab.networks.iter().map(|it| it.name.clone()).collect(),
            "array" => plan.arrays.iter().map(|it| it.name.clone()).collect(),
            "pool" => {
                let pools = plan.products.pools.iter();
                pools.map(|it| names.of_array(it.array)).collect()
            }
            "lun" => disks.map(|it| names.of_disk(it.id)).collect(),
            "witness-lun" => {
                let fitting = disks.filter(|it| it.can_be_witness(self.lab.cluster.generation));
                fitting.map(|it| names.of_disk(it.id)).collect()
            }
            "role-lun" => declared
                .filter_map(|(_, it)| Some(it.kind.lun()?.to_string()))
                .collect(),
            "role" => {
                let groups = plan.model.groups.keys();
                groups.map(|it| names.of_group(*it)).collect()
            }
            "role-resource" => declared
                .map(|(group, it)| format!("{}/{}", group.name, it.name))
                .collect(),
            "resource" => resources(|_| true).map(path).collect(),
            "disk" => resources(|it| it.parameters.disk().is_some())
                .map(path)
                .collect(),
            "volume" => resources(|it| it.parameters.shared_disk().is_some())
                .map(path)
                .collect(),
            "name" => resources(|it| it.kind() == Type::NetworkName)
                .map(path)
                .collect(),
            "account" => declared
                .filter_map(|(_, it)| match &it.kind {
                    ResourceKind::NetworkName { name } => Some(name.clone()),
                    _ => None,
                })
                .chain([lab.cluster.name.clone()])
                .collect(),
            "vm" => plan.products.machines.keys().copied().map(path).collect(),
            "vm-role" => plan.products.machines.keys().filter_map(role).collect(),
            "program-type" => vec![program_type().to_owned()],
            _ => Vec::new(),
        }
    }
}

/// Returns the name of the resource type that runs a program. A resource of that type needs no
/// other resource.
fn program_type() -> &'static str {
    let mut kinds = Type::ALL.iter();
    let kind = kinds.find(|kind| matches!(kind.runner(), Runner::Program { .. }));
    kind.map_or("", |kind| kind.label())
}

/// Splits the text after a `<` into its alternatives, and the rest after the matching `>`.
fn alternatives(text: &str) -> Option<(Vec<&str>, &str)> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    for (place, letter) in text.char_indices() {
        match (letter, depth) {
            ('|' | '>', 0) => {
                parts.push(&text[start..place]);
                start = place + 1;
                if letter == '>' {
                    return Some((parts, &text[start..]));
                }
            }
            ('<', _) => depth += 1,
            ('>', _) => depth -= 1,
            _ => {}
        }
    }
    None
}

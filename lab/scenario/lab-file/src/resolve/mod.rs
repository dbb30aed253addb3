//! Turns the syntax tree into the resolved lab: looks up names, merges defaults, assigns addresses,
//! and applies every static rule.
//!
//! Resolution continues after an error, so that all errors are reported at once. The resulting lab
//! is then used only for further checks.

mod action;
mod addresses;
mod ask;
mod backends;
mod client_limits;
mod cluster;
mod commands;
mod controllers;
mod directory;
mod drill;
mod ending;
mod expectation;
mod external;
mod fault;
mod for_each;
mod group;
mod impairment;
mod io_hold;
mod length;
mod links;
mod machine_kinds;
mod machines;
mod means;
mod mode;
mod mount;
mod names;
mod only_in;
mod operations;
mod patterns;
mod pools;
mod products;
mod properties;
mod publish;
mod quorum;
mod random;
mod replicas;
mod replication;
mod resource;
mod resource_kind;
mod resource_type;
mod routers;
pub(crate) mod running;
mod scenario;
mod selector;
mod services;
mod settings;
mod software;
mod start;
mod storage;
mod structure;
mod ticket;
mod times;
mod timing;
mod updates;
mod witness_host;
mod workload;

use std::collections::{BTreeMap, BTreeSet};

use addresses::AddressBook;
use base::Feature;
use names::Names;

pub(crate) use mode::usual as usual_mode;
pub use structure::Known;

pub use directory::is_domain_name;

use crate::diagnostic::Diagnostic;
use crate::model::core::{AVAILABLE_STORAGE, CORE_GROUP};
use crate::model::{
    About, Backend, BackendKind, Clock, Invariant, Invariants, Keep, Lab, Report, SettingNotes,
    Skipped, Start, Step, WorkingDirectory,
};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{AboutSpec, At, BackendSpec, Decoder, InvariantSet, LabFile};

pub(crate) use action::Actions;
pub(crate) use expectation::Claims;
pub(crate) use fault::{
    ArrayFaults, DatabaseFaults, DnsFaults, DomainFaults, LunFaults, NetbiosFaults, NodeFaults,
    PathFaults, ResourceFaults, WayFaults, WitnessFaults, is_over_at_once,
};
pub(crate) use only_in::leave_out;
pub(crate) use selector::Selecting;

/// Resolves a decoded file into a lab.
pub(crate) fn resolve(file: &LabFile, decoder: &mut Decoder<'_>) -> Lab {
    let (mut lab, scope) = without_scenario(file, decoder);
    lab.scenario = scenario::steps(file, &lab, &scope, decoder);
    ticket::add(file, &mut lab, &scope, decoder);
    if lab.drill_steps().next().is_some() {
        crate::rounds::lift_limits(&mut lab);
    }
    lab.setting_notes = std::mem::take(&mut decoder.notes);
    lab
}

pub(crate) fn without_scenario(file: &LabFile, decoder: &mut Decoder<'_>) -> (Lab, Scope) {
    if let Some(At { value, span }) = &file.lab {
        crate::upgrade::check_version(Some(value.0), *span, &mut decoder.sink);
    }
    let mut scope = Scope::of(file);
    scope.add_made(file);
    selector::refuse_words(file, decoder);
    let sites = machines::sites(file, decoder);
    let networks = machines::networks(file, &scope, decoder);
    let routers = routers::routers(file, &scope, decoder);
    let mut lab = Lab {
        text: String::new(),
        included: Vec::new(),
        file_directory: None,
        scripts: Vec::new(),
        ticket: None,
        name: file
            .name
            .as_ref()
            .map(|name| name.value.0.clone())
            .unwrap_or_default(),
        about: about(file),
        backend: backend(file, decoder),
        sites,
        networks,
        routers,
        links: Vec::new(),
        nodes: Vec::new(),
        storage: Vec::new(),
        endpoints: Vec::new(),
        directory: directory::resolve(file, &scope, decoder),
        cluster: cluster::empty(),
        setting_notes: SettingNotes::default(),
        invariants: invariants(file),
        workloads: Vec::new(),
        scenario: Vec::new(),
        skipped: skipped(file),
        stops_at_failure: true,
        awaits_timed_faults: true,
        start: file.start.as_ref().map_or(Start::Settled, |it| it.value),
        times: times::assumed(file, decoder),
        report: report(file),
    };
    let mut book = AddressBook::default();
    addresses::reserve_given(file, &mut book, decoder);
    lab.nodes = machines::nodes(file, &lab.networks, &scope, &mut book, decoder);
    controllers::find(&mut lab, decoder);
    lab.links = links::links(file, &lab, &scope, decoder);
    lab.storage = storage::arrays(file, &lab, &scope, decoder);
    lab.endpoints = storage::endpoints(file, &lab, &scope, decoder);
    cluster::resolve(file, &mut lab, &mut scope, &mut book, decoder);
    undeclared(file, &mut lab, &mut scope, decoder);
    storage::check(file, &lab, decoder);
    io_hold::resolve(file, &mut lab, decoder);
    software::check_ports(&lab, decoder);
    products::check_volumes(file, &lab, decoder);
    replicas::check(file, &lab, decoder);
    controllers::finish(file, &mut lab, decoder);
    lab.workloads = workload::workloads(file, &lab, &scope, decoder);
    (lab, scope)
}

/// The declared names that references may use, by section.
#[derive(Clone, Debug)]
pub(crate) struct Scope {
    pub(crate) sites: Names,
    pub(crate) profiles: Names,
    pub(crate) networks: Names,
    pub(crate) nodes: Names,
    pub(crate) arrays: Names,
    pub(crate) endpoints: Names,
    pub(crate) groups: Names,
    /// Resource names, by group.
    pub(crate) resources: BTreeMap<String, Names>,
    /// The disks that steps add, as `array/lun`.
    added_disks: Vec<String>,
    /// The actions that occur in the scenario, as the values of its `do` keys.
    verbs: BTreeSet<String>,
}

impl Scope {
    fn of(file: &LabFile) -> Self {
        let groups = file
            .cluster
            .as_ref()
            .and_then(|cluster| cluster.groups.as_ref());
        Self {
            sites: Names::declared("site", file.sites.as_ref()),
            profiles: Names::declared("profile", file.profiles.as_ref()),
            networks: Names::declared("network", file.networks.as_ref()),
            nodes: Names::declared("node", file.nodes.as_ref()),
            arrays: Names::declared("array", file.storage.as_ref()),
            endpoints: Names::declared("endpoint", file.endpoints.as_ref()),
            groups: Names::declared("role", groups),
            added_disks: Vec::new(),
            verbs: BTreeSet::new(),
            resources: groups
                .iter()
                .flat_map(|named| &named.entries)
                .map(|group| {
                    let resources = group.value.resources.as_ref();
                    (group.name.clone(), Names::declared("resource", resources))
                })
                .collect(),
        }
    }
}

/// Adds the groups that exist without being declared: the core group and Available Storage.
fn undeclared(file: &LabFile, lab: &mut Lab, scope: &mut Scope, decoder: &Decoder<'_>) {
    scope.add_known(&[(CORE_GROUP.to_owned(), lab.core_resources())]);
    let is_known = lab.group(AVAILABLE_STORAGE).is_some();
    if decoder.has_available_storage
        && !is_known
        && lab.cluster.generation.has(Feature::AvailableStorage)
    {
        let disks = lab.available_storage(&[]).resources.into_iter();
        let disks = disks.map(|it| it.name).collect();
        scope.add_known(&[(AVAILABLE_STORAGE.to_owned(), disks)]);
        let group = lab.available_storage(&scope.added_disks);
        lab.cluster.groups.push(group);
    }
    if decoder.has_available_storage {
        // Available Storage exists only from here on. Scan the scenario's steps again, so that the
        // scope also has the resources that they put into this group.
        scope.add_made(file);
    }
}

impl Scope {
    /// Finds the group that has a resource of this name; reports an error unless exactly one group
    /// does.
    pub(crate) fn group_of(
        &self,
        resource: &str,
        span: Span,
        decoder: &mut Decoder<'_>,
    ) -> Option<String> {
        let having = self
            .resources
            .iter()
            .filter(|(_, names)| names.has(resource));
        let having: Vec<&str> = having.map(|(group, _)| group.as_str()).collect();
        if let [group] = having.as_slice() {
            return Some((*group).to_owned());
        }
        let whole: Vec<String> = having.iter().map(|it| format!("{it}/{resource}")).collect();
        let (message, hint) = match whole.as_slice() {
            [] => (
                format!("no role has a resource `{resource}`"),
                "write a resource as `group/resource`".to_owned(),
            ),
            whole => (
                format!("several roles have a resource `{resource}`"),
                format!("write one of {}", whole.join(", ")),
            ),
        };
        let problem = Diagnostic::error(Rule::UnknownName, span, message);
        decoder.sink.report(problem.hint(hint));
        None
    }
}

fn skipped(file: &LabFile) -> Skipped {
    let given = file.skipped.as_ref();
    given.map_or(Skipped::Inconclusive, |keyword| keyword.value)
}

fn about(file: &LabFile) -> About {
    match &file.about {
        None => About::default(),
        Some(AboutSpec::Line(line)) => About {
            title: Some(line.value.0.clone()),
            ..About::default()
        },
        Some(AboutSpec::Map(map)) => About {
            title: map.title.as_ref().map(|title| title.value.0.clone()),
            level: map.level.as_ref().map(|level| level.value),
            objectives: map
                .objectives
                .iter()
                .flatten()
                .map(|one| one.value.0.clone())
                .collect(),
        },
    }
}

fn backend(file: &LabFile, decoder: &mut Decoder<'_>) -> Backend {
    let empty = BackendSpec::default();
    let spec = file.backend.as_ref().unwrap_or(&empty);
    let default = spec.default.as_ref().map(|keyword| keyword.value);
    if let Some(clock) = &spec.clock {
        let wants_virtual = clock.value == Clock::Virtual;
        let fits = match default.unwrap_or(BackendKind::Sim) {
            BackendKind::Sim => wants_virtual,
            BackendKind::Local | BackendKind::Docker => !wants_virtual,
        };
        if !fits {
            decoder.sink.report(
                Diagnostic::error(
                    Rule::BadValue,
                    clock.span,
                    "backend and clock do not go together",
                )
                .hint(
                    "use `virtual` with `sim` and `wall` with other backends, or leave `clock` out",
                ),
            );
        }
    }
    let sim = spec.sim.as_ref();
    let drift = sim.and_then(|it| it.drift.as_ref());
    Backend {
        default,
        clock: spec.clock.as_ref().map(|keyword| keyword.value),
        seed: spec.seed.as_ref().map(|seed| {
            seed.value
                .0
                .map_or(crate::model::Seed::Random, crate::model::Seed::Fixed)
        }),
        shuffles_ties: sim
            .and_then(|it| it.shuffle_ties.as_ref())
            .is_some_and(|it| it.value),
        drift_ppm_max: drift.map_or(0, |it| it.value.0.unsigned_abs()),
        expose: spec
            .local
            .as_ref()
            .and_then(|local| local.expose.as_ref())
            .map(|keyword| keyword.value),
        working_directory: spec
            .working_directory
            .as_ref()
            .map_or(WorkingDirectory::Node, |keyword| keyword.value),
    }
}

fn invariants(file: &LabFile) -> Invariants {
    let spec = file.invariants.as_ref();
    let limits = spec.and_then(|it| it.limits.as_ref());
    let failover_max = limits.and_then(|it| it.failover_p99.as_ref());
    let node_memory = limits.and_then(|it| it.node_memory.as_ref());
    let set = spec.and_then(|it| it.r#use.as_ref());
    let except = spec.and_then(|it| it.except.as_ref());
    let except = except.map(|list| list.items.as_slice()).unwrap_or_default();
    let kept = |rule: &Invariant| {
        set.is_none_or(|set| set.value != InvariantSet::None)
            && except.iter().all(|exception| exception.value != *rule)
    };
    Invariants {
        rules: Invariant::STANDARD.into_iter().filter(kept).collect(),
        failover_max: failover_max.map(|it| it.value),
        node_memory_max: node_memory.map(|it| it.value.0),
    }
}

fn report(file: &LabFile) -> Report {
    let formats = file
        .report
        .as_ref()
        .and_then(|report| report.formats.as_ref());
    let items = formats
        .map(|list| list.items.as_slice())
        .unwrap_or_default();
    let keep = file.report.as_ref().and_then(|it| it.keep.as_ref());
    let keyword = |keyword: Option<&At<Keep>>| keyword.map(|it| it.value).unwrap_or_default();
    let capture = keep.and_then(|it| it.pcap.as_ref()).map(|it| it.value);
    Report {
        keep_capture: capture.unwrap_or(Keep::Always),
        asks_for_capture: capture.is_some_and(|it| it != Keep::Never),
        formats: items.iter().map(|format| format.value).collect(),
        keep_logs: keyword(keep.and_then(|it| it.logs.as_ref())),
        keep_trace: keyword(keep.and_then(|it| it.trace.as_ref())),
        keep_database: keep.and_then(|it| it.db.as_ref()).map(|it| it.value),
    }
}

/// Expands the ranges in a list of names, and reports unknown and repeated names.
pub(crate) fn name_list<N: AsRef<str>>(
    list: &[At<N>],
    known: &Names,
    decoder: &mut Decoder<'_>,
) -> Vec<(String, Span)> {
    let mut names: Vec<(String, Span)> = Vec::new();
    for keyword in list {
        for name in crate::template::expand_word(keyword.value.as_ref()).unwrap_or_default() {
            if names.iter().any(|(seen, _)| *seen == name) {
                let message = format!("`{name}` appears twice in this list");
                decoder
                    .sink
                    .error(Rule::DuplicateName, keyword.span, message);
            } else if known.check(&name, keyword.span, decoder) {
                names.push((name, keyword.span));
            }
        }
    }
    names
}

/// Returns all steps in file order, including nested ones.
pub(crate) fn flatten(steps: &[Step]) -> Vec<&Step> {
    let mut flat = Vec::new();
    for step in steps {
        flat.push(step);
        flat.extend(flatten(step.kind.inner()));
    }
    flat
}

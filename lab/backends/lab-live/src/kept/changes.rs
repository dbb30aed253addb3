//! Compares a kept lab (one whose data outlasts its daemon) with a changed lab file, and tells what
//! an update can apply from what only a new lab can have. The content of images is left to
//! [`crate::docker::update`].

use std::collections::BTreeSet;
use std::fmt::Debug;

use base::property::InLab;
use base::restype::Hosted;
use lab_file::model::Software;
use lab_plan::{Machine, Plan};
use lab_session::session::Of;
use middle::database::{HiveChange, Value};
use top::api::property::Stored;
use top::api::{Object, private};

use super::Description;
use crate::binds;

/// The differences between a kept lab and its lab file.
#[derive(Debug, Default)]
pub struct Changes {
    /// What an update applies; a phrase each.
    pub applied: Vec<String>,
    /// What only a new lab can have; a phrase each.
    pub fixed: Vec<String>,
    /// The properties to set in the cluster database.
    pub(crate) settings: Vec<Setting>,
    /// The machines whose container has to be created again, with its files.
    pub(crate) recreated: BTreeSet<String>,
}

/// A property of a role or resource with its new value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Setting {
    Common(Of, String, Value),
    /// Without a value, the property is deleted.
    Private(Of, String, Option<Value>),
}

/// A key of a machine: its name, whether containers are created with it, and its value as text.
type Key = (&'static str, bool, fn(&Machine, &Plan) -> String);

const KEYS: [Key; 19] = [
    ("image", false, |it, _| text(&it.software.image)),
    ("build", false, |it, _| text(&it.software.build)),
    ("entrypoint", false, |it, _| {
        text(&it.software.boot.entrypoint)
    }),
    ("cmd", false, |it, _| text(&it.software.boot.cmd)),
    ("exec", false, |it, _| text(&it.software.boot.exec)),
    ("restart-policy", false, |it, _| {
        text(&it.software.boot.restart)
    }),
    ("stop-grace-period", false, |it, _| {
        text(&it.software.stop_grace_period)
    }),
    ("services", false, |it, _| text(&it.services)),
    // Variables of files that a lab of format 1 or 2 has not recorded count as changed.
    ("env", false, |it, _| {
        text(&(&it.software.environment, &it.software.environment_files))
    }),
    ("ports", false, |it, _| text(&it.software.ports)),
    ("aliases", false, |it, _| text(&it.software.aliases)),
    ("healthcheck", true, |it, _| {
        text(&it.software.boot.healthcheck)
    }),
    ("binds", true, |it, plan| {
        text(&Vec::from_iter(binds::of_lab_file(plan, it)))
    }),
    ("user", true, |it, _| text(&it.software.user)),
    ("cap-add", true, |it, _| text(&it.software.capabilities)),
    ("sysctls", true, |it, _| text(&it.software.sysctls)),
    ("tmpfs", true, |it, _| {
        text(&(&it.software.tmpfs, it.software.shared_memory))
    }),
    ("egress", true, |it, _| text(&it.software.egress)),
    ("cpu", true, |it, _| text(&it.processors)),
];

impl Changes {
    pub(super) fn between(present: &Description, next: &Description) -> Self {
        let mut changes = Self::default();
        changes.compare_layout(present, next);
        // With other objects, equal ids would not mean equal things.
        if changes.fixed.is_empty() {
            changes.compare_machines(&present.plan, &next.plan);
            changes.compare_databases(&present.plan, &next.plan);
            changes.compare_rest(present, next);
        }
        changes
    }

    /// Compares what has data or an identity in the lab's folder.
    fn compare_layout(&mut self, present: &Description, next: &Description) {
        type Names = fn(&Plan) -> Vec<String>;
        let kinds: [(&str, Names); 6] = [
            ("node", |plan| {
                plan.machines().map(|it| it.name.clone()).collect()
            }),
            ("network", |plan| plan.names.networks.clone()),
            ("array", |plan| {
                plan.arrays.iter().map(|it| it.name.clone()).collect()
            }),
            ("disk", |plan| {
                plan.disks
                    .iter()
                    .map(|it| plan.names.of_disk(it.id))
                    .collect()
            }),
            ("role", |plan| {
                plan.model
                    .groups
                    .keys()
                    .map(|it| plan.names.of_group(*it))
                    .collect()
            }),
            ("resource", |plan| {
                plan.model
                    .resources
                    .keys()
                    .map(|it| plan.names.of_resource(*it))
                    .collect()
            }),
        ];
        let old = &present.plan;
        let new = &next.plan;
        for (kind, names) in kinds {
            self.fixed
                .extend(other_names(kind, &names(old), &names(new)));
        }
        let backends = [present, next].map(|it| it.record.settings.backend.label());
        if backends[0] != backends[1] {
            self.fixed.push(format!(
                "backend {} in place of {}",
                backends[1], backends[0]
            ));
        }
        if self.fixed.is_empty() {
            self.compare_shapes(old, new);
        }
    }

    /// Compares the objects of two plans that have the same ones.
    fn compare_shapes(&mut self, old: &Plan, new: &Plan) {
        let mut fix = |differs: bool, what: String| self.fixed.extend(differs.then_some(what));
        for (old, new) in old.machines().zip(new.machines()) {
            let name = &old.name;
            fix(old.kind != new.kind, format!("the kind of {name}"));
            fix(
                old.adapters != new.adapters,
                format!("the addresses of {name}"),
            );
            fix(
                old.software.own_disk != new.software.own_disk,
                format!("`own-disk` of {name}"),
            );
        }
        for (old, new) in old.members.iter().zip(&new.members) {
            fix(
                old.version != new.version,
                format!("the version of {}", old.machine.name),
            );
        }
        for (old, new) in old.arrays.iter().zip(&new.arrays) {
            fix(old.chap != new.chap, format!("`chap` of {}", old.name));
        }
        for (one, other) in old.disks.iter().zip(&new.disks) {
            let name = old.names.of_disk(one.id);
            let size = |it: &lab_plan::Disk| (it.lun, it.blocks, it.block_bytes);
            let volume = |it: &lab_plan::Disk| it.mount.as_ref().map(|it| it.volume.clone());
            fix(size(one) != size(other), format!("the size of disk {name}"));
            fix(
                volume(one) != volume(other),
                format!("the file system of disk {name}"),
            );
        }
        fix(
            text(&old.directory) != text(&new.directory),
            "the domain".to_owned(),
        );
        let directories = old.programs.start_at_node != new.programs.start_at_node;
        fix(directories, "the working directory of programs".to_owned());
    }

    fn compare_machines(&mut self, old: &Plan, new: &Plan) {
        for (key, is_of_container, value) in KEYS {
            let pairs = old.machines().zip(new.machines());
            let changed = pairs.filter(|(one, other)| value(one, old) != value(other, new));
            let changed = Vec::from_iter(changed.map(|(it, _)| it.name.clone()));
            if !changed.is_empty() {
                self.applied
                    .push(format!("{key} of {}", changed.join(", ")));
            }
            self.recreated
                .extend(changed.into_iter().filter(|_| is_of_container));
        }
    }

    /// Compares the cluster databases that the two files would set up. What an administrator has
    /// changed since, and the file has not, therefore stays.
    fn compare_databases(&mut self, old: &Plan, new: &Plan) {
        for change in old.hive.changes_to(&new.hive) {
            let (key, name, value) = match change {
                HiveChange::Set { key, name, value } => (key, name, Some(value)),
                HiveChange::Unset { key, name } => (key, name, None),
                HiveChange::Create { key } | HiveChange::DeleteKey { key } => {
                    (key, "the settings".to_owned(), None)
                }
            };
            let (object, owner) = object_of(&key, new);
            let what = format!("{} of {owner}", lab_key(object.as_ref(), &name, new));
            match object.and_then(|it| setting(it, (&key, name, value), new)) {
                Some(setting) => {
                    self.settings.push(setting);
                    self.applied.push(what);
                }
                None => self.fixed.push(what),
            }
        }
    }

    /// Compares what only the lab's daemon and its containers know.
    fn compare_rest(&mut self, present: &Description, next: &Description) {
        type Part = (&'static str, fn(&Description) -> String);
        let parts: [Part; 9] = [
            ("the ports of roles", |it| {
                text(&it.plan.programs.role_ports)
            }),
            ("the mounts of disks", mounts),
            ("the workloads", |it| text(&it.lab.workloads)),
            ("the scenario", |it| text(&it.lab.scenario)),
            ("the folder of the lab file", |it| {
                text(&it.lab.file_directory)
            }),
            ("the speed", |it| text(&it.record.settings.speed)),
            ("the seed", |it| text(&it.record.settings.seed)),
            ("virtual NICs", |it| text(&it.record.settings.has_nics)),
            ("timings, links or other settings", other_settings),
        ];
        let changed = parts
            .iter()
            .filter(|(_, value)| value(present) != value(next));
        self.applied
            .extend(changed.map(|(what, _)| (*what).to_owned()));
        let of_containers = |it: &Description| {
            let programs = &it.plan.programs;
            // A built-in lab has its scripts in place of that directory.
            let beside = (&programs.lab_directory, programs.file_directory.is_some());
            text(&(
                mounts(it),
                beside,
                programs.users.is_empty(),
                it.record.settings.has_nics,
            ))
        };
        if of_containers(present) != of_containers(next) {
            let arrays = next
                .plan
                .arrays
                .iter()
                .map(|it| crate::machine::array_machine(&it.name));
            let machines = next.plan.machines().map(|it| it.name.clone());
            self.recreated.extend(machines.chain(arrays));
        }
    }
}

fn mounts(described: &Description) -> String {
    text(&Vec::from_iter(
        described.plan.disks.iter().map(|it| &it.mount),
    ))
}

fn other_settings(Description { lab, plan, .. }: &Description) -> String {
    let mut members = plan.members.clone();
    let mut others = plan.others.clone();
    for machine in members
        .iter_mut()
        .map(|it| &mut it.machine)
        .chain(&mut others)
    {
        (machine.software, machine.processors) = (Software::default(), None);
        machine.services.clear();
    }
    let networks = (&lab.networks, &lab.links, &plan.routers, &lab.endpoints);
    let cluster = (&plan.defaults, &plan.settings, &lab.invariants, plan.times);
    text(&(members, others, networks, cluster, &lab.storage))
}

/// Returns the role or resource to which a key of the cluster database belongs, and its name.
fn object_of(key: &str, plan: &Plan) -> (Option<Object>, String) {
    let key = key.split('\\').take(2).collect::<Vec<_>>().join("\\");
    let model = &plan.model;
    let names = &plan.names;
    let groups = model
        .groups
        .keys()
        .map(|&group| (Object::Group { group }, names.of_group(group)));
    let resources = model.resources.keys();
    let resources =
        resources.map(|&resource| (Object::Resource { resource }, names.of_resource(resource)));
    match groups.chain(resources).find(|(it, _)| it.key() == key) {
        Some((object, name)) => (Some(object), name),
        None => (None, "the cluster".to_owned()),
    }
}

/// Returns the key by which a lab file sets a property. Common properties are keys themselves.
fn lab_key<'a>(object: Option<&Object>, name: &'a str, plan: &Plan) -> &'a str {
    let resource = match object {
        Some(Object::Resource { resource }) => plan.model.resources.get(resource),
        _ => None,
    };
    let property = resource.and_then(|it| it.kind().descriptor().property(name));
    match (name, property.map(|it| it.in_lab)) {
        (_, Some(InLab::Key { key, .. })) => key,
        (Hosted::USER, _) => "user",
        (Hosted::ENVIRONMENT, _) => "env",
        (Hosted::CHECK_TIMEOUT, _) => "check-timeout",
        _ => name,
    }
}

/// Returns how to set a value of the cluster database, if an administrator's request can: a common
/// property, or what a program is started and checked with.
fn setting(
    object: Object,
    (key, name, value): (&str, String, Option<Value>),
    plan: &Plan,
) -> Option<Setting> {
    let (of, is_program) = match object {
        Object::Group { group } => (Of::Group(plan.names.of_group(group)), false),
        Object::Resource { resource } => {
            let settings = plan.model.resources.get(&resource)?;
            let of = Of::Resource(plan.names.of_group(settings.group), settings.name.clone());
            (of, settings.kind().is_generic())
        }
        _ => return None,
    };
    if key != object.key() {
        let is_parameter = key == format!("{}\\{}", object.key(), private::SUBKEY);
        return (is_program && is_parameter).then_some(Setting::Private(of, name, value));
    }
    let property = object
        .property(&name, plan.generation)
        .filter(|it| it.writable)?;
    let value = value.unwrap_or_else(|| property.value(&plan.hive, key, plan.generation));
    Some(Setting::Common(of, name, value))
}

/// Describes the difference between two lists of names.
fn other_names(kind: &str, old: &[String], new: &[String]) -> Vec<String> {
    let [had, has] = [old, new].map(BTreeSet::from_iter);
    let added = has.difference(&had).map(|it| format!("{kind} {it} is new"));
    let removed = had
        .difference(&has)
        .map(|it| format!("{kind} {it} is gone"));
    let order = (had == has && old != new).then(|| format!("the order of the {kind}s"));
    added.chain(removed).chain(order).collect()
}

/// Returns a value as text to be compared. The positions in the lab file are left out, which the
/// model has at any depth, so that a comment or another layout is no change.
fn text(value: &impl Debug) -> String {
    let printed = format!("{value:?}");
    let mut pieces = printed.split("Position {");
    let first = pieces.next();
    let rests = pieces.map(|it| it.split_once('}').map_or(it, |(_, rest)| rest));
    first.into_iter().chain(rests).collect()
}

#[cfg(test)]
mod tests;

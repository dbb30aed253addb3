//! Resolves groups and resources that steps create, delete, rename or move.
//!
//! A name that a step creates may be used anywhere in the scenario. Whether the object exists when
//! a step uses it is checked only by the running cluster.

use super::names::Names;
use super::selector::refuse_word;
use super::{Scope, group, resource};
use crate::model::core::{AVAILABLE_STORAGE, CORE_GROUP};
use crate::model::{Action, Lab};
use crate::rule::Rule;
use crate::syntax::forms::Rest;
use crate::syntax::{
    At, Decoder, Entry, GroupSpec, LabFile, ObjectName, Objects, ResourceName, ResourceSpec,
    StepSpec,
};
use crate::template::expand_word;
use crate::write::Yaml;

/// Groups by name, with the names of their resources.
pub type Known = [(String, Vec<String>)];

impl Scope {
    /// Adds the names that the scenario's steps create.
    pub(super) fn add_made(&mut self, file: &LabFile) {
        self.add_of(file.scenario.as_deref().unwrap_or_default());
        for steps in file
            .ticket
            .iter()
            .flat_map(|it| [&it.repair, &it.test])
            .flatten()
        {
            self.add_of(steps);
        }
    }

    /// Returns whether any step of the scenario has this value for `do`.
    pub(super) fn does(&self, verb: &str) -> bool {
        self.verbs.contains(verb)
    }

    /// Adds existing groups and resources, such as those of a running lab.
    pub(super) fn add_known(&mut self, known: &Known) {
        for (group, resources) in known {
            self.add_group(group);
            for resource in resources {
                self.add_resource(group, resource);
            }
        }
    }

    /// Adds the names that these steps and their nested steps create. The parser bounds the depth.
    fn add_of(&mut self, steps: &[StepSpec]) {
        for step in steps {
            self.add_step(&step.act);
            step.nested().for_each(|inner| self.add_of(inner));
        }
    }

    /// Adds the names that one action creates, moves or renames.
    fn add_step(&mut self, act: &Rest) {
        self.verbs.extend(act.text("do").map(str::to_owned));
        let group = act.text("group");
        let resource = act.text("resource").and_then(|it| it.split_once('/'));
        match (act.text("do"), group, resource) {
            (Some("create"), Some(group), _) => {
                self.add_group(group);
                for key in act.keys_of("resources") {
                    let names = expand_word(&key.text).unwrap_or_default();
                    names.iter().for_each(|name| self.add_resource(group, name));
                }
            }
            (Some("create"), None, Some((group, resource))) => self.add_resource(group, resource),
            (Some("move"), Some(to), Some((_, resource))) => self.add_resource(to, resource),
            (Some("add-disk"), ..) => self.added_disks.extend(act.text("lun").map(str::to_owned)),
            (Some("add-volume"), ..) => {
                let path = act.text("resource").unwrap_or_default();
                let disk = resource.map_or(path, |(_, disk)| disk);
                self.add_group(disk);
                self.add_resource(disk, disk);
            }
            (Some("remove-volume"), _, Some((_, disk))) => {
                self.add_resource(AVAILABLE_STORAGE, disk);
            }
            (Some("delete"), Some(group), _) => self.add_all(group, AVAILABLE_STORAGE, ""),
            (Some("quorum"), ..) => {
                self.add_all(CORE_GROUP, AVAILABLE_STORAGE, "Cluster Disk");
                self.add_all(AVAILABLE_STORAGE, CORE_GROUP, "");
            }
            (Some("set"), ..) => self.add_renamed(act, group, resource),
            _ => {}
        }
    }

    fn add_renamed(&mut self, act: &Rest, group: Option<&str>, resource: Option<(&str, &str)>) {
        let is_name = |property: &str| property.eq_ignore_ascii_case("Name");
        let (true, Some(name)) = (act.text("property").is_some_and(is_name), act.text("value"))
        else {
            return;
        };
        if let Some(group) = group {
            let resources = self.resources.get(group).cloned();
            self.add_group(name);
            self.resources
                .extend(resources.map(|it| (name.to_owned(), it)));
        }
        if let Some((group, _)) = resource {
            self.add_resource(group, name);
        }
    }

    /// Adds the resources of group `from` whose names start with `prefix` to group `to` as well.
    fn add_all(&mut self, from: &str, to: &str, prefix: &str) {
        let names = self.resources.get(from).cloned();
        let names = names.iter().flat_map(Names::all);
        for name in names.filter(|it| it.starts_with(prefix)) {
            self.add_resource(to, name);
        }
    }

    fn add_group(&mut self, group: &str) {
        self.groups.add(group);
        let none = || Names::of("resource", []);
        self.resources.entry(group.to_owned()).or_insert_with(none);
    }

    fn add_resource(&mut self, group: &str, resource: &str) {
        if let Some(names) = self.resources.get_mut(group) {
            names.add(resource);
        }
    }
}

/// Resolves the action that creates a group.
pub(super) fn new_group(
    name: &At<ObjectName>,
    resources: Option<Objects<ResourceSpec>>,
    definition: Yaml,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Action {
    let none = || Objects {
        entries: Vec::new(),
    };
    let value = GroupSpec {
        span: name.span,
        resources: Some(resources.unwrap_or_else(none)),
        ..GroupSpec::default()
    };
    let entry = Entry {
        name: name.value.0.clone(),
        span: name.span,
        value,
    };
    refuse_word("role", &entry.name, entry.span, decoder);
    let group = group::created_by_step(&entry, lab, decoder);
    for entry in entry.value.resources.iter().flat_map(|it| &it.entries) {
        refuse_memory(entry.value.memory.is_some(), entry.span, decoder);
    }
    Action::CreateGroup {
        group: Box::new(group),
        definition,
    }
}

/// Resolves the action that creates a resource.
pub(super) fn new_resource(
    group: String,
    name: &At<ResourceName>,
    value: ResourceSpec,
    definition: Yaml,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    refuse_memory(value.memory.is_some(), name.span, decoder);
    let entry = Entry {
        name: name.value.resource.clone(),
        span: name.span,
        value,
    };
    let resource = Box::new(resource::created_by_step(&entry, lab, decoder)?);
    Some(Action::CreateResource {
        group,
        resource,
        definition,
    })
}

/// Reports `memory` on a resource that a step creates; node memory is allocated before the lab
/// starts.
fn refuse_memory(given: bool, span: crate::source::Span, decoder: &mut Decoder<'_>) {
    if given {
        let message = "`memory` is only valid for resources under `cluster`";
        decoder.sink.error(Rule::NoEffect, span, message);
    }
}

//! The objects that the lines of a run's summary are about, and the naming of several of them in
//! one line.

use base::{DiskId, GroupId, NodeId, ResourceId};
use lab_plan::Plan;
use top::restype::ResourceKind;

/// A list of names with more characters than this is moved to a line of its own.
const LIST_LENGTH_MAX: usize = 48;
/// The most roles, resources or disks that are listed by name; more are counted.
const LISTED_MAX: usize = 3;
const MACHINES: &str = "virtual machines";

/// An object of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Node(NodeId),
    Group(GroupId),
    Resource(ResourceId),
    Disk(DiskId),
}

impl Subject {
    pub(super) fn name(self, plan: &Plan) -> String {
        match self {
            Self::Node(it) => plan.names.of_node(it),
            Self::Group(it) => plan.names.of_group(it),
            Self::Resource(it) => plan.names.of_resource(it),
            Self::Disk(it) => plan.names.of_disk(it),
        }
    }

    pub(crate) fn is_machine(self, plan: &Plan) -> bool {
        self.noun(plan) == MACHINES
    }

    /// Returns the plural noun for the subject's kind. Only subjects with the same noun share a
    /// line.
    pub(crate) fn noun(self, plan: &Plan) -> &'static str {
        let of_kind = |kind: ResourceKind| match kind {
            _ if kind.is_machine() => Some(MACHINES),
            _ if kind.is_replicated() => Some("availability groups"),
            _ => None,
        };
        let model = &plan.model;
        match self {
            Self::Node(_) => "nodes",
            Self::Disk(_) => "disks",
            Self::Group(it) => {
                let noun = model
                    .of_group(it)
                    .find_map(|(_, resource)| of_kind(resource.kind()));
                noun.unwrap_or("roles")
            }
            Self::Resource(it) => {
                let noun = model.resources.get(&it).and_then(|it| of_kind(it.kind()));
                noun.unwrap_or("resources")
            }
        }
    }
}

/// Returns the phrase that names these sorted subjects. If their list is too long for that phrase,
/// the phrase only counts them and the list is returned separately.
pub(crate) fn named(subjects: &[Subject], plan: &Plan) -> (String, Option<String>) {
    let list = listed(subjects.iter().map(|it| it.name(plan)));
    let is_short = list.chars().count() <= LIST_LENGTH_MAX;
    let noun = subjects.first().map_or("", |it| it.noun(plan));
    let is_one_kind = subjects.iter().all(|it| it.noun(plan) == noun);
    let counted = format!(
        "{} {}",
        subjects.len(),
        if is_one_kind { noun } else { "roles" }
    );
    match subjects {
        _ if subjects.len() <= LISTED_MAX => (list, None),
        [Subject::Node(_), ..] if is_short => (list, None),
        _ if is_short => (format!("{counted} ({list})"), None),
        _ => (counted, Some(list)),
    }
}

/// Lists names with consecutive ones shortened to a range: `n1–n8, n12`.
fn listed(names: impl Iterator<Item = String>) -> String {
    let mut runs: Vec<Vec<String>> = Vec::new();
    for name in names {
        match runs.last_mut() {
            Some(run) if run.last().and_then(|it| successor(it)).as_ref() == Some(&name) => {
                run.push(name);
            }
            _ => runs.push(vec![name]),
        }
    }
    let text = |run: &Vec<String>| match run.as_slice() {
        [first, _, _, .., last] => format!("{first}–{last}"),
        _ => run.join(", "),
    };
    runs.iter().map(text).collect::<Vec<_>>().join(", ")
}

/// Returns the name with its last number incremented. For `vm1/disk` that is `vm2/disk`.
fn successor(name: &str) -> Option<String> {
    let is_digit = |it: char| it.is_ascii_digit();
    let head = name.trim_end_matches(|it| !is_digit(it));
    let stem = head.trim_end_matches(is_digit);
    let digits = head.strip_prefix(stem)?;
    let tail = name.strip_prefix(head)?;
    let next = digits.parse::<u64>().ok()?.checked_add(1)?;
    let width = digits.len();
    Some(format!("{stem}{next:0width$}{tail}"))
}

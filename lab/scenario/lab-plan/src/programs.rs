//! The working directory and the search path of the programs of resources, on the backends that run
//! them.

use std::collections::BTreeSet;
use std::path::PathBuf;

use base::restype::Hosted;
use base::{LAB_DIRECTORY, ResourceId};
use lab_file::model::{Boot, CrashStates, DrillStep, Lab, Node, NodeKind, Port, WorkingDirectory};
use top::rcm::model::ResourceSettings;

use crate::Plan;
use crate::command_line::{is_relative_path, programs_in};

/// The most programs that a message lists.
const NAMES_MAX: usize = 3;

/// The settings for running the user's programs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Programs {
    /// Whether each program starts in the directory of its own node.
    pub start_at_node: bool,
    /// Whether the lab has a `command` workload.
    pub have_workload: bool,
    /// The directory of the lab file, but only if the lab refers to something in it, so that
    /// containers see no more of the host than they need.
    pub lab_directory: Option<PathBuf>,
    /// The base for relative bind sources: the directory of the lab file, if it has one.
    pub file_directory: Option<PathBuf>,
    /// The users that resources run their programs as.
    pub users: BTreeSet<String>,
    /// Pairs of a machine and a workload's program that must already be installed on it. Empty if
    /// the scenario has `exec` steps, which could install the programs.
    pub clients: BTreeSet<(String, String)>,
    /// Whether the writes to mounted disks are recorded, so that a `drill` step can test the user's
    /// server on disk contents as a power loss could have left them.
    pub records_disks: bool,
    /// Whether the lab has a `drill` step.
    pub has_drill: bool,
    /// The machines whose image only provides programs, so that its own command may fail.
    pub with_optional_command: BTreeSet<String>,
    /// The machines that may keep a verified workload's data. Their directories lose unsynced
    /// writes at a power-off.
    pub data_machines: BTreeSet<String>,
    /// The names and texts of a built-in lab's scripts.
    pub scripts: Vec<(&'static str, &'static str)>,
    /// The published ports of roles, with the names of the roles.
    pub role_ports: Vec<(String, Port)>,
}

impl Programs {
    pub(crate) fn of(lab: &Lab) -> Self {
        let start_at_node = lab.backend.working_directory == WorkingDirectory::Node;
        let has_relative = start_at_node && lab.command_lines().into_iter().any(is_relative);
        let has_script = |line: &str| {
            programs_in(line)
                .into_iter()
                .any(|it| is_relative_path(&line[it]))
        };
        let has_relative = has_relative
            || lab.client_lines().any(|(_, line)| has_script(line))
            || lab.drill_lines().any(has_script);
        let has_image = lab.nodes.iter().any(|it| it.software.image.is_some());
        let has_dll = lab.dlls().next().is_some();
        let has_commands = lab
            .nodes
            .iter()
            .any(|it| it.software.boot != Boot::default());
        let is_needed = has_commands
            || has_relative
            || has_dll
            || has_image
            || lab.text.contains(LAB_DIRECTORY);
        Self {
            start_at_node,
            have_workload: lab.workloads.iter().any(|it| it.commands.is_some()),
            lab_directory: lab.file_directory.clone().filter(|_| is_needed),
            file_directory: lab.file_directory.clone(),
            users: lab.values_of(Hosted::USER).map(str::to_owned).collect(),
            clients: clients(lab),
            data_machines: data_machines(lab),
            scripts: lab.scripts.clone(),
            records_disks: lab.drill_steps().any(|it| {
                matches!(
                    it,
                    DrillStep::CrashStates {
                        states: CrashStates::Drawn { .. },
                        ..
                    }
                )
            }),
            has_drill: lab.drill_steps().next().is_some(),
            with_optional_command: with_optional_command(lab),
            role_ports: lab
                .cluster
                .groups
                .iter()
                .flat_map(|role| role.ports.iter().map(|it| (role.name.clone(), *it)))
                .collect(),
        }
    }
}

/// Returns the machines without a command or check of their own that run a client or the domain,
/// or share a member's image.
fn with_optional_command(lab: &Lab) -> BTreeSet<String> {
    let is_member = |name: &String| lab.cluster.members.contains(name);
    let members = lab.nodes.iter().filter(|it| is_member(&it.name));
    let images = BTreeSet::from_iter(members.map(|it| &it.software.image));
    let clients = BTreeSet::from_iter(lab.client_lines().map(|(machine, _)| machine));
    let is_optional = |it: &&Node| {
        let boot = &it.software.boot;
        let lends_programs = it.kind == NodeKind::Controller
            || clients.contains(it.name.as_str())
            || images.contains(&it.software.image);
        boot.healthcheck.is_none() && boot.command().is_empty() && lends_programs
    };
    let optional = lab.nodes.iter().filter(is_optional);
    optional.map(|it| it.name.clone()).collect()
}

fn data_machines(lab: &Lab) -> BTreeSet<String> {
    let is_verified = lab
        .workloads
        .iter()
        .any(|it| it.commands.is_some() && !it.verify.is_empty());
    let clients = BTreeSet::from_iter(lab.client_lines().map(|(machine, _)| machine));
    lab.nodes
        .iter()
        .filter(|it| is_verified && !clients.contains(it.name.as_str()))
        .map(|it| it.name.clone())
        .collect()
}

/// Returns the first program of each workload command. Later programs in a command are not required
/// to exist, because they may be optional or follow a `cd`.
fn clients(lab: &Lab) -> BTreeSet<(String, String)> {
    let first = |(machine, line): (&str, &str)| {
        let word = programs_in(line).into_iter().next()?;
        let is_first = line[..word.start].trim().is_empty();
        is_first.then(|| (machine.to_owned(), line[word].to_owned()))
    };
    let lines = lab.client_lines().filter(|_| !lab.has_exec_steps());
    lines.filter_map(first).collect()
}

impl Plan {
    /// Returns the resources that run a program of the user's on the backends with real processes.
    pub fn programs_of_resources(&self) -> impl Iterator<Item = (ResourceId, &ResourceSettings)> {
        let is_known = |it| {
            self.members
                .iter()
                .any(|node| node.machine.services.contains_key(it))
        };
        let resources = self.model.resources.iter().map(|(id, it)| (*id, it));
        resources.filter(move |(_, it)| {
            let parameters = &it.parameters;
            parameters.hosted().and_then(Hosted::command_line).is_some()
                || parameters.service().is_some_and(is_known)
        })
    }

    /// Lists the first few resources that run a user's program, for a message; empty if there are
    /// none.
    #[must_use]
    pub fn program_names(&self) -> String {
        let shown = self.programs_of_resources().take(NAMES_MAX);
        let shown: Vec<String> = shown.map(|(id, _)| self.names.of_resource(id)).collect();
        match self.programs_of_resources().count() - shown.len() {
            0 => shown.join(", "),
            more => format!("{} and {more} more", shown.join(", ")),
        }
    }
}

/// Returns whether a command line names its program by a relative path.
fn is_relative(command_line: &str) -> bool {
    let line = command_line.trim_start();
    let program = match line.chars().next() {
        Some(quote @ ('"' | '\'')) => line.split(quote).nth(1),
        _ => line.split_whitespace().next(),
    };
    program.is_some_and(is_relative_path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_path_of_the_program_itself_counts_as_relative() {
        for line in ["./serve", "bin/serve --port 80", "'my tools/serve' now"] {
            assert!(is_relative(line), "{line}");
        }
        for line in ["sleep 9", "/bin/serve", "\"/my tools/serve\"", "sh ./x", ""] {
            assert!(!is_relative(line), "{line}");
        }
    }
}

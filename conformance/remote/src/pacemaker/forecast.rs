//! Asks `crm_simulate` what a series of steps will do, on a copy of the cluster's configuration.

use super::clones::primitive;
use super::{Pacemaker, word};
use crate::dialect::Dialect;
use crate::operation::{RemoteOperation, Turn};
use crate::roles::RoleCommand;

/// Something that Pacemaker does to a resource, and that interrupts it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Interruption {
    pub(crate) verb: &'static str,
    pub(crate) resource: String,
    pub(crate) node: String,
}

/// Returns the command that simulates these steps, each of which has some operations.
pub(crate) fn command(steps: &[Vec<RemoteOperation>], file: &file::RealCluster) -> String {
    let step = |operations: &Vec<RemoteOperation>| {
        let commands = Vec::from_iter(operations.iter().filter_map(|it| simulated(it, file)));
        format!(" {}", word(commands.join(" && ")))
    };
    "forecast".to_owned() + &steps.iter().map(step).collect::<String>()
}

/// Only commands that act on nothing but the configuration may be passed on, because only that is
/// a copy.
fn simulated(operation: &RemoteOperation, file: &file::RealCluster) -> Option<String> {
    use RemoteOperation::{Node, Role, Unpin};
    match operation {
        Node(node, Turn::Stop | Turn::Kill | Turn::Reboot | Turn::PowerOff) => {
            Some(format!("simulate --node-down {}", word(&node.name)))
        }
        Node(node, Turn::Start | Turn::PowerOn) => {
            Some(format!("simulate --node-up {}", word(&node.name)))
        }
        Role(role, RoleCommand::Switch(resource, on)) => {
            let name = word(resource.as_ref().unwrap_or(&role.name));
            Some(format!(
                "role {name} {}",
                if *on { "Started" } else { "Stopped" }
            ))
        }
        // A role that cannot return ends neither a rollback nor its forecast.
        Role(_, RoleCommand::Restore { .. }) => Some(format!(
            "{{ {} || true; }}",
            Pacemaker.command(operation, file)?
        )),
        Node(_, Turn::DrainAndWait | Turn::FailBack | Turn::Resume | Turn::Unpause)
        | Role(_, RoleCommand::Move(_))
        | Unpin => Pacemaker.command(operation, file),
        _ => None,
    }
}

/// Reads the answer to [`command`], which has the words `#step`, and `#action RESOURCE TASK NODE`.
pub(crate) fn read(answer: &str) -> Vec<Vec<Interruption>> {
    let (mut steps, mut words) = (Vec::<Vec<_>>::new(), answer.split_whitespace());
    while let Some(word) = words.next() {
        if word == "#step" {
            steps.push(Vec::new());
        } else if word == "#action"
            && let (Some(resource), Some(task), Some(node)) =
                (words.next(), words.next(), words.next())
            && let Some(step) = steps.last_mut()
        {
            let verb = match task {
                "stop" => "stops",
                "demote" => "demotes",
                "migrate_to" => "migrates",
                _ => continue,
            };
            step.push(Interruption {
                verb,
                resource: primitive(resource).to_owned(),
                node: node.to_owned(),
            });
        }
    }
    steps
}

//! Gives the lines of PowerShell that `why` prints to a simulated lab.

use lab_file::model::ReplicaState;

use super::broken::{Broken, GROUP};

/// The seconds that an administrator leaves between two commands.
pub(super) const COMMAND_TAKES: u64 = 30;

/// What a command is to bring about.
#[derive(Debug, PartialEq)]
pub(super) enum Goal {
    Member(String),
    Serves(String),
    Primary(String),
    Follows(String),
    Witness,
}

impl Goal {
    pub(super) fn is_met(&self, lab: &Broken) -> bool {
        match self {
            Self::Member(node) => lab.quorate().contains(node),
            Self::Serves(role) => lab.serves(role),
            Self::Primary(node) => lab.group().unwrap().primaries().contains(lab.id(node)),
            Self::Follows(node) => matches!(
                lab.group().unwrap().state(lab.id(node)),
                ReplicaState::Synchronized | ReplicaState::Synchronizing
            ),
            Self::Witness => {
                let witness = lab.session.world().plan.witness_resource.unwrap();
                lab.session.observer().resource(witness).state()
                    == Some(base::ResourceState::Online)
            }
        }
    }
}

/// Returns the first name in a command, or the node in its path of SQL Server.
pub(super) fn object(command: &str) -> &str {
    let name = command.split('\'').nth(1).unwrap_or_default();
    name.split('\\').nth(2).unwrap_or(name)
}

/// Gives a printed command to the lab.
pub(super) fn run_command(lab: &mut Broken, command: &str) -> Option<Goal> {
    let name = object(command).to_owned();
    let words = Vec::from_iter(command.split(' '));
    let (action, goal) = match words[..] {
        ["Start-ClusterNode", "-Name", _, ref switch @ ..] => {
            let option = match switch {
                [] => "",
                ["-ForceQuorum"] => ", force-quorum: true",
                ["-PreventQuorum"] => ", prevent-quorum: true",
                ["-ClearQuarantine"] => ", clear-quarantine: true",
                _ => panic!("{command}"),
            };
            (
                format!("start, node: {name}{option}"),
                Some(Goal::Member(name)),
            )
        }
        ["Stop-ClusterNode", "-Name", _] => (format!("stop, node: {name}"), None),
        ["Move-ClusterGroup", "-Name", _, "-Node", node] => {
            (format!("move, role: {name}, to: {node}"), None)
        }
        ["Start-ClusterGroup", ..] => (format!("online, role: '{name}'"), Some(Goal::Serves(name))),
        ["Start-ClusterResource", ..]
            if name.ends_with("Witness") || name.starts_with("Cluster Disk") =>
        {
            (
                format!("online, resource: 'Cluster Group/{name}'"),
                Some(Goal::Witness),
            )
        }
        ["Switch-SqlAvailabilityGroup", .., "-AllowDataLoss"] => (
            format!("failover, role: {GROUP}, to: {name}, allow-data-loss: true"),
            Some(Goal::Primary(name)),
        ),
        ["Resume-SqlAvailabilityDatabase", ..] => (
            format!("resume-replica, role: {GROUP}, node: {name}"),
            Some(Goal::Follows(name)),
        ),
        ["Set-SRPartnership", ..] => (format!("force-source, lun: san/data, to: {name}"), None),
        _ => panic!("the search cannot run `{command}`\n{}", lab.story),
    };
    lab.act(&format!("{{ do: {action} }}"));
    lab.run(COMMAND_TAKES);
    goal
}

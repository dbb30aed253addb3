//! Asks `crm_simulate` what a series of steps will do, on a copy of the cluster's configuration.

use super::clones::primitive;
use super::{Pacemaker, word};
use crate::dialect::Dialect;
use crate::error::Error;
use crate::look::{Held, Look};
use crate::operation::{NodeAction, RemoteOperation};
use crate::roles::RoleCommand;
use crate::states::State;

/// Something that Pacemaker does to a resource, and that interrupts it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Interruption {
    pub(crate) verb: &'static str,
    pub(crate) resource: String,
    pub(crate) node: String,
}

/// Returns the command that simulates these steps, each of which has some operations.
pub(crate) fn command(steps: &[Vec<RemoteOperation>], file: &lab_file::RealCluster) -> String {
    let step = |operations: &Vec<RemoteOperation>| {
        let commands = Vec::from_iter(operations.iter().filter_map(|it| simulated(it, file)));
        format!(" {}", word(commands.join(" && ")))
    };
    "forecast".to_owned() + &steps.iter().map(step).collect::<String>()
}

/// Only commands that act on nothing but the configuration may be passed on, because only that is
/// a copy.
fn simulated(operation: &RemoteOperation, file: &lab_file::RealCluster) -> Option<String> {
    use RemoteOperation::{Node, Role, Unpin};
    match operation {
        Node(
            node,
            NodeAction::Stop | NodeAction::Kill | NodeAction::Reboot | NodeAction::PowerOff,
        ) => Some(format!("simulate --node-down {}", word(&node.name))),
        Node(node, NodeAction::Start | NodeAction::PowerOn) => {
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
        Node(
            _,
            NodeAction::DrainAndWait
            | NodeAction::FailBack
            | NodeAction::Resume
            | NodeAction::Unpause,
        )
        | Role(_, RoleCommand::Move(_))
        | Unpin => Pacemaker.command(operation, file),
        _ => None,
    }
}

/// Reads the answer to [`command`]. Each step has the word `#step`, any `#action RESOURCE TASK
/// NODE`, and `#state` with the XML of `crm_mon`. Returns its interruptions, and the state after
/// it.
pub(crate) fn read(answer: &str) -> Result<Vec<(Vec<Interruption>, Look)>, String> {
    let step = |text: &str| {
        let (actions, state) = text.split_once("#state").ok_or("a step has no result")?;
        let actions = actions.split("#action").skip(1).filter_map(interruption);
        Ok((actions.collect(), Pacemaker.look(state.trim())?))
    };
    answer.split("#step").skip(1).map(step).collect()
}

/// Reads the state after the last step from the answer to [`command`].
pub(crate) fn last_state(answer: Result<remote_sessions::Answer, Error>) -> Result<Look, Error> {
    let text = answer
        .and_then(Error::check)
        .map_err(|why| why.within("crm_simulate"))?;
    let last = read(&text).map_err(Error::Hindered)?.pop();
    last.map(|(_, look)| look)
        .ok_or_else(|| Error::Hindered("crm_simulate has printed no state".to_owned()))
}

/// Returns the roles that run in one state, and nowhere in a later one.
pub(crate) fn stranded<'l>(before: &'l Look, after: &'l Look) -> impl Iterator<Item = &'l String> {
    let runs = |role: &Held| role.state == State::Online;
    let is_lost = move |it: &&Held| !runs(it) && before.group(&it.name).is_some_and(runs);
    after.groups.iter().filter(is_lost).map(|it| &it.name)
}

/// Returns a promotable clone that would lose its primary or get one that is not ready, and the
/// node of the replica that is catching up.
pub(crate) fn unready_primary<'l>(now: &'l Look, after: &Look) -> Option<(&'l String, &'l String)> {
    now.promotable.iter().find_map(|role| {
        let next = &after.group(role)?.by;
        let has_instance = |node: &String| {
            let mut all = now.instances.iter();
            all.any(|it| it.by == *node && now.role_of(&it.name) == role)
        };
        let is_unready = |node: &&String| match next == *node {
            true => !has_instance(node) || now.is_catching_up(role, node),
            false => next.is_empty() && now.is_catching_up(role, node),
        };
        Some((role, now.view().map(|it| &it.name).find(is_unready)?))
    })
}

fn interruption(action: &str) -> Option<Interruption> {
    let mut words = action.split_whitespace();
    let resource = primitive(words.next()?).to_owned();
    let verb = match words.next()? {
        "stop" => "stops",
        "demote" => "demotes",
        "migrate_to" => "migrates",
        _ => return None,
    };
    let node = words.next()?.to_owned();
    Some(Interruption {
        verb,
        resource,
        node,
    })
}

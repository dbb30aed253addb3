//! The rows (log lines) in the sections System and Operational of a cluster log. Each describes a
//! Windows event, without giving its id.
//!
//! Source: reference section 17. A row has the key phrase by which tools recognise its event, with
//! the names quoted as in Windows. The rest of the wording is our own.

use base::{Diagnostic, GroupState, HaltReason, Notice, ResourceId, StateChangeCause};
use lab_plan::Plan;
use top::eventlog::notice_text;

use super::phrases::state_word;
use super::routes::Routes;
use super::subject;

/// Events of the System log. `{resource}`, `{type}`, `{role}`, `{node}` and `{network}` are filled
/// in from the notice (the node's log event), and `{words}` is the notice's text in the run's
/// timeline.
#[rustfmt::skip]
const SYSTEM: &[(u16, &str)] = &[
    (1034, "resource '{resource}': the associated disk could not be found"),
    (1035, "resource '{resource}': access to one or more volumes failed"),
    (1037, "the volume of resource '{resource}' may be corrupt"),
    (1038, "the reservation of disk '{resource}' has been unexpectedly lost"),
    (1039, "application '{resource}' could not be brought online"),
    (1040, "service '{resource}' could not be brought online: it cannot be opened"),
    (1041, "service '{resource}' could not be brought online: it does not start"),
    (1049, "resource '{resource}' cannot be brought online: a duplicate IP address"),
    (1057, "the cluster database could not be loaded"),
    (1069, "resource '{resource}' of type '{type}' in clustered role '{role}' failed"),
    (1070, "this node failed to join failover cluster: a member refuses it"),
    (1073, "the service was halted to prevent an inconsistency"),
    (1080, "the service failed to update the cluster database"),
    (1092, "failed to form cluster"),
    (1126, "the interface for cluster node '{node}' on network '{network}' is unreachable"),
    (1127, "the interface for cluster node '{node}' on network '{network}' failed"),
    (1129, "network '{network}' is partitioned"),
    (1130, "network '{network}' is down"),
    (1135, "node '{node}' was removed from the active membership"),
    (1146, "a resource host (RHS) process was terminated"),
    (1177, "the service ends because quorum was lost"),
    (1194, "resource '{resource}' failed to create its associated computer object; {words}"),
    (1205, "the service failed to bring clustered role '{role}' completely online"),
    (1207, "the object of resource '{resource}' could not be updated in domain; {words}"),
    (1230, "resource '{resource}' was left to exceed its time-out threshold; {words}"),
    (1231, "resource '{resource}' has an error logging on to the domain; {words}"),
    (1254, "role '{role}' has exceeded its failover threshold"),
    (1558, "there is a problem with the witness resource"),
    (1561, "this node does not have the latest copy of the configuration"),
    (1562, "the witness failed a periodic health check on file share"),
    (1564, "the witness failed to arbitrate for the file share"),
    (1573, "no cluster is formed, because the witness was not accessible"),
    (1592, "this node lost communication with cluster node '{node}', which is back"),
    (1652, "a connection could not be established to nodes of the cluster; {words}"),
    (1672, "node '{node}' has been quarantined."),
    (1673, "node '{node}' has entered the isolated state"),
    (4869, "the watchdog has lost contact with the 'ClusSvc.exe' process"),
    (4870, "the watchdog has lost contact with the 'ClusSvc.exe' process, and takes action"),
    (5120, "Shared Volume '{resource}' has entered a paused state"),
    (5142, "Shared Volume '{resource}' is no longer accessible"),
    (5398, "the latest copy of cluster configuration data was not found; {words}"),
];

/// Returns the text of the System event `id` for a notice. `routes.me` is the node that logs it.
pub(super) fn system(routes: &Routes<'_>, id: u16, notice: &Notice) -> String {
    let plan = routes.plan;
    let words = notice_text(notice, &plan.names);
    let Some((_, template)) = SYSTEM.iter().find(|(known, _)| *known == id) else {
        return words;
    };
    let resource = match notice {
        Notice::SharedVolume { disk, .. } => subject::of_disk(plan, *disk),
        _ => subject::of(plan, notice),
    };
    let [resource, kind, mut role] = describe(plan, resource);
    let mut node = routes.me;
    let mut network = None;
    match *notice {
        Notice::GroupIncomplete { group } | Notice::FailoversExhausted { group } => {
            role = plan.names.of_group(group);
        }
        Notice::InterfaceState {
            node: of,
            network: on,
            ..
        } => (node, network) = (of, Some(on)),
        Notice::InterfaceChanged { network: on, .. } | Notice::NetworkState { network: on, .. } => {
            network = Some(on);
        }
        Notice::NodeRemoved { node: of }
        | Notice::NodeIsolated { node: of }
        | Notice::NodeQuarantined { node: of }
        | Notice::ConnectionRestored { peer: of } => node = of,
        _ => {}
    }
    let network = network.map(|it| plan.names.of_network(it));
    let values = [
        ("{resource}", resource),
        ("{type}", kind),
        ("{role}", role),
        ("{node}", plan.names.of_node(node)),
        ("{network}", network.unwrap_or_default()),
        ("{words}", words),
    ];
    let fill = |text: String, (name, value): &(&str, String)| text.replace(name, value);
    values.iter().fold((*template).to_owned(), fill)
}

/// Returns the events of the Operational log for a notice of `routes.me`, each as id and text.
pub(super) fn operational(routes: &Routes<'_>, notice: &Notice) -> Vec<(u16, String)> {
    let plan = routes.plan;
    let names = &routes.plan.names;
    let route = |network, peer| {
        let [local, remote] = routes.ends(network, peer);
        format!("UDP connection from local endpoint {local} to remote endpoint {remote}")
    };
    let row = match *notice {
        Notice::Diagnostic {
            step: Diagnostic::HeartbeatsMissed { network, peer, .. },
        } => {
            let [local, remote] = routes.ends(network, peer);
            let ends = format!("Local endpoint: {local} Remote endpoint: {remote}");
            (
                1650,
                format!("NetFT has missed more than 40 percent of its heartbeats. {ends}"),
            )
        }
        Notice::RouteDown { network, peer, .. } => {
            (1650, format!("lost the {}", route(network, peer)))
        }
        Notice::RouteUp { network, peer } => {
            (1650, format!("established a {}", route(network, peer)))
        }
        Notice::Joined { formed: true } => (1061, "successfully formed the cluster".to_owned()),
        Notice::Joined { formed: false } => (1062, "successfully joined the cluster".to_owned()),
        Notice::Halted {
            reason: HaltReason::Stopped,
        } => (
            1063,
            "the Cluster service was successfully stopped".to_owned(),
        ),
        Notice::ResourceState {
            resource, from, to, ..
        } => {
            let [resource, _, role] = describe(plan, Some(resource));
            let change = format!(
                "from state {} to state {}",
                state_word(from),
                state_word(to)
            );
            let resource = format!("resource '{resource}' in clustered role '{role}'");
            (1637, format!("{resource} has transitioned {change}"))
        }
        Notice::GroupState { group, state } => {
            let (id, state) = match state {
                GroupState::Online => (1201, "online"),
                GroupState::Offline => (1204, "offline"),
                _ => return Vec::new(),
            };
            let role = names.of_group(group);
            (
                id,
                format!("successfully brought the clustered role '{role}' {state}"),
            )
        }
        Notice::GroupMoved {
            group,
            from: Some(from),
            to,
            cause,
        } if from != to => {
            let nodes = [from, to].map(|it| names.of_node(it));
            return moved(&names.of_group(group), nodes, cause);
        }
        _ => return Vec::new(),
    };
    vec![row]
}

/// Returns the events of a role's move between two nodes.
fn moved(role: &str, [from, to]: [String; 2], cause: StateChangeCause) -> Vec<(u16, String)> {
    let attempt = format!("attempting to fail over the clustered role '{role}'");
    let failover = (cause == StateChangeCause::Failover).then_some((1153, attempt));
    let nodes = format!("from cluster node '{from}' to cluster node '{to}'");
    let moving = (1641, format!("role '{role}' is moving {nodes}"));
    failover.into_iter().chain([moving]).collect()
}

/// Returns the name, the type and the role of a resource; empty strings if the plan lacks it.
fn describe(plan: &Plan, resource: Option<ResourceId>) -> [String; 3] {
    let known = resource.and_then(|it| plan.model.resources.get(&it));
    known.map_or_else(Default::default, |it| {
        let role = plan.names.of_group(it.group);
        [it.name.clone(), it.type_name().to_owned(), role]
    })
}

//! What the page of a running lab may ask for. Its address is a weaker secret than the lab's
//! socket, so it must not make a lab of real processes run a program of its choice.

use admin_api::{Kind, Operation, Request, Response};
use admin_server::access::Folder;

use super::requests;

/// The private properties that name no program, and change none's user or environment.
const HARMLESS: [&str; 12] = [
    "Address",
    "DnsName",
    "FailureConditionLevel",
    "HealthCheckTimeout",
    "HostRecordTTL",
    "LeaseTimeout",
    "Name",
    "Network",
    "Path",
    "RegisterAllProvidersIP",
    "ShareName",
    "SubnetMask",
];

/// Returns why the page may not send a request.
pub(super) fn refusal(folder: &Folder, request: &Request) -> anyhow::Result<Option<&'static str>> {
    let is_allowed = match request {
        Request::Cluster { operation, .. } => {
            is_harmless(folder, operation)? || requests::status(folder)?.backend == "sim"
        }
        Request::Show
        | Request::Snapshot
        | Request::EventLog { .. }
        | Request::ClusterLog { .. }
        | Request::Ticket { .. }
        | Request::Fault { .. }
        | Request::Heal => true,
        _ => false,
    };
    Ok((!is_allowed).then_some(
        "this could start a program on this computer, so the console cannot do it; \
         use `looksalive pwsh` or `looksalive cluster`",
    ))
}

fn is_harmless(folder: &Folder, operation: &Operation) -> anyhow::Result<bool> {
    Ok(match operation {
        Operation::CreateResourceType { .. } => false,
        Operation::SetPrivateProperty { name, .. } => HARMLESS.contains(&name.as_str()),
        // This also takes private properties.
        Operation::SetProperty { target, name, .. }
            if matches!(target.kind, Kind::Resource | Kind::Type) =>
        {
            let Response::Snapshot {
                snapshot: Some(now),
                ..
            } = requests::ask(folder, &Request::Snapshot)?
            else {
                return Ok(false);
            };
            name == "DependencyExpression"
                || now
                    .resources
                    .iter()
                    .any(|it| it.properties.contains_key(name))
        }
        _ => true,
    })
}

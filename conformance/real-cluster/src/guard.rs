//! Refuses changes of settings that are unsafe on a real cluster, or that need more than the
//! permission `settings`. The user grants permissions in the `may` list of the file that describes
//! the cluster.

use lab_file::{May, RealCluster};

use crate::operation::{Object, RemoteOperation};

/// Parts of the names of the watchdog properties of the cluster service and of resource hosts. A
/// watchdog can end in stop 0x9E (reference section 1.5), so any value is refused: even one that
/// the cluster should reject.
const WATCHDOGS: [&str; 5] = [
    "hangtimeout",
    "hangrecovery",
    "heartbeattimeout",
    "deadlock",
    "watchdog",
];
/// Parts of the names of the cluster properties that decide when a slow node is removed.
const MEMBERSHIP: [&str; 4] = ["subnet", "crosssite", "regroup", "requestreplytimeout"];
const LOSES_NODES: [May; 4] = [
    May::StopService,
    May::KillService,
    May::Partition,
    May::Reboot,
];

/// Checks that an operation may be sent. Rollbacks skip this check: they restore earlier values.
pub(crate) fn admit(operation: &RemoteOperation, file: &RealCluster) -> Result<(), String> {
    match operation {
        RemoteOperation::Set(property, _) => {
            no_watchdog(&property.name)?;
            let removes = property.of == Object::Cluster && is_among(&property.name, &MEMBERSHIP);
            let may_lose = LOSES_NODES.iter().any(|it| file.may.contains(it));
            match removes && file.nodes.len() > 1 && !may_lose {
                true => Err(
                    "it changes when nodes are removed, so it needs `stop-service` in \
                             `may` besides `settings`"
                        .to_owned(),
                ),
                false => Ok(()),
            }
        }
        RemoteOperation::AddRecorder { policy, .. } => {
            policy.iter().try_for_each(|(name, _)| no_watchdog(name))
        }
        _ => Ok(()),
    }
}

fn no_watchdog(name: &str) -> Result<(), String> {
    match is_among(name, &WATCHDOGS) {
        true => Err(format!(
            "it sets {name}, which can cause a bug check and is never done to a real cluster"
        )),
        false => Ok(()),
    }
}

fn is_among(name: &str, parts: &[&str]) -> bool {
    let name = name.to_lowercase();
    parts.iter().any(|it| name.contains(it))
}

//! The state that an operation leads to, for clients that wait for it.

use admin::snapshot::ResourceInfo;
use admin::{GroupState, Operation, ResourceState, Snapshot, Status, Value};
use top::api::AVAILABLE_STORAGE;

/// NodeDrainStatus while a drain is in progress. Releases before 2012 do not have the property.
const DRAINING: Value = Value::Number(1);

/// The bit of a group's StatusInformation that says that a move is queued.
const QUEUED: u64 = 4;

/// What a client waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    /// A group is on another node, in the state that it had.
    Moved {
        group: String,
        from: Option<String>,
        to: Option<String>,
        was_offline: bool,
    },
    /// A group is online, or offline.
    Group { group: String, online: bool },
    /// A resource, as `GROUP/RESOURCE`, is online, or offline.
    Resource { resource: String, online: bool },
    /// The drain of a node has completed or failed.
    Drained { node: String },
    /// No move is queued any more, and the groups of a node are up.
    FailedBack { node: String },
    /// Available Storage and the shared volumes are up.
    Disks,
    /// Nodes are members, or no longer.
    Members { nodes: Vec<String>, up: bool },
}

impl Goal {
    /// What an operation leads to from the status before it; nothing if it takes effect at once.
    pub(super) fn of(operation: &Operation, before: &Status) -> Option<Self> {
        Some(match operation.clone() {
            Operation::FailOverAvailabilityGroup { group, to, .. } => Self::Moved {
                group,
                from: None,
                to: Some(to),
                was_offline: false,
            },
            Operation::MoveGroup { group, to, .. }
            | Operation::MigrateVirtualMachine { group, to, .. } => {
                // Available Storage is missing until it is first used.
                let known = before.groups.iter().find(|it| it.name == group);
                let from = known.and_then(|it| it.owner.clone());
                let was_offline = known.is_none_or(|it| it.state == Some(GroupState::Offline));
                Self::Moved {
                    group,
                    from,
                    to,
                    was_offline,
                }
            }
            Operation::OnlineGroup { group } => Self::Group {
                group,
                online: true,
            },
            Operation::OfflineGroup { group } => Self::Group {
                group,
                online: false,
            },
            Operation::OnlineResource { resource } => Self::Resource {
                resource,
                online: true,
            },
            Operation::OfflineResource { resource } => Self::Resource {
                resource,
                online: false,
            },
            Operation::DrainNode { node, .. } => Self::Drained { node },
            Operation::ResumeNode {
                node,
                failback: true,
                ..
            } => Self::FailedBack { node },
            Operation::AddDisk { .. }
            | Operation::AddSharedVolume { .. }
            | Operation::RemoveSharedVolume { .. } => Self::Disks,
            Operation::StartNodes { nodes, .. } | Operation::AddNodes { nodes } => {
                Self::Members { nodes, up: true }
            }
            Operation::StopNodes { nodes } => Self::Members { nodes, up: false },
            _ => return None,
        })
    }

    /// Whether the snapshot shows it, or that it will not come.
    pub(super) fn is_reached(&self, now: &Snapshot) -> bool {
        let state = |group| now.group(group).map(|it| it.state);
        match self {
            Self::Moved {
                group,
                from,
                to,
                was_offline,
            } => {
                let owner = now.group(group).and_then(|it| it.owner.clone());
                let arrived = owner.is_some()
                    && if to.is_some() {
                        owner == *to
                    } else {
                        owner != *from
                    };
                let stays_offline = *was_offline && state(group) == Some(GroupState::Offline);
                arrived && (stays_offline || is_up(now, group))
            }
            Self::Group {
                group,
                online: true,
            } => is_up(now, group),
            Self::Group {
                group,
                online: false,
            } => {
                matches!(state(group), Some(GroupState::Offline | GroupState::Failed))
            }
            Self::Resource { resource, online } => {
                let (group, name) = resource.split_once('/').unwrap_or_default();
                let known = of_group(now, group).find(|it| it.name == name);
                known.is_none_or(|it| has_settled(it.state, *online))
            }
            Self::Drained { node } => {
                let status = now
                    .node(node)
                    .and_then(|it| it.properties.get("NodeDrainStatus"));
                status != Some(&DRAINING)
            }
            Self::FailedBack { node } => now.groups.iter().all(|group| {
                let status = group.properties.get("StatusInformation");
                match group.owner.as_ref() == Some(node) {
                    true => is_up(now, &group.name),
                    false => !matches!(status, Some(Value::Number(bits)) if bits & QUEUED != 0),
                }
            }),
            Self::Disks => now.resources.iter().all(|it| {
                let is_watched = it.shared_volume || it.group == AVAILABLE_STORAGE;
                !is_watched || is_up(now, &it.group)
            }),
            Self::Members { nodes, up } => {
                let is_member =
                    |name: &String| now.node(name).is_some_and(|it| it.state.is_member());
                nodes.iter().all(|it| is_member(it) == *up)
            }
        }
    }
}

fn of_group<'s>(now: &'s Snapshot, group: &'s str) -> impl Iterator<Item = &'s ResourceInfo> {
    now.resources.iter().filter(move |it| it.group == group)
}

/// Whether all of a group is online that can be. A resource that failed or that an administrator
/// took offline stays down, and so does whatever depends on it.
fn is_up(now: &Snapshot, group: &str) -> bool {
    let others = of_group(now, group).filter(|it| it.state != ResourceState::Online);
    let (mut waiting, mut down): (Vec<_>, Vec<&String>) = (others.collect(), Vec::new());
    while let Some(at) = waiting.iter().position(|it| stays_down(it, &down)) {
        down.push(&waiting.swap_remove(at).name);
    }
    waiting.is_empty()
}

fn stays_down(resource: &ResourceInfo, down: &[&String]) -> bool {
    let are_down = |providers: &Vec<String>| providers.iter().all(|it| down.contains(&it));
    let is_stopped = resource.properties.get("PersistentState") == Some(&Value::Number(0));
    match resource.state {
        ResourceState::Offline => is_stopped || resource.depends.iter().any(are_down),
        state => state == ResourceState::Failed,
    }
}

fn has_settled(state: ResourceState, online: bool) -> bool {
    match state {
        ResourceState::Online => online,
        ResourceState::Offline => !online,
        state => state == ResourceState::Failed,
    }
}

#[cfg(test)]
mod tests {
    use ResourceState::{Failed, Offline, Online, OnlinePending};

    use super::super::watch::tests::snapshot;
    use super::*;

    /// A snapshot in which the group `app` has a resource `ip` and a `name` that depends on it.
    fn app(owner: &str, ip: ResourceState, name: ResourceState) -> Snapshot {
        let mut now = snapshot();
        now.groups[0].name = "app".to_owned();
        now.groups[0].owner = Some(owner.to_owned());
        let resource = |name: &str, state, depends| ResourceInfo {
            name: name.to_owned(),
            group: "app".to_owned(),
            state,
            depends,
            properties: admin::Properties::new(),
            ..now.resources[0].clone()
        };
        let on_ip = vec![vec!["ip".to_owned()]];
        now.resources = vec![resource("name", name, on_ip), resource("ip", ip, vec![])];
        now
    }

    fn moved(to: Option<&str>) -> Goal {
        Goal::Moved {
            group: "app".to_owned(),
            from: Some("n1".to_owned()),
            to: to.map(str::to_owned),
            was_offline: false,
        }
    }

    #[test]
    fn a_move_has_settled_when_the_group_is_online_elsewhere() {
        for (owner, ip, name, settled) in [
            ("n1", Online, Online, false),
            ("n2", Offline, Offline, false),
            ("n2", OnlinePending, Offline, false),
            ("n2", Online, Offline, false),
            ("n2", Online, Online, true),
            ("n2", Failed, Offline, true),
        ] {
            let now = app(owner, ip, name);
            assert_eq!(moved(None).is_reached(&now), settled, "{owner} {ip} {name}");
        }
        assert!(!moved(Some("n3")).is_reached(&app("n2", Online, Online)));
        assert!(moved(Some("n3")).is_reached(&app("n3", Online, Online)));
    }

    #[test]
    fn what_an_administrator_has_stopped_is_not_waited_for_nor_what_depends_on_it() {
        let mut now = app("n1", Offline, Offline);
        assert!(!is_up(&now, "app"));
        now.resources[1]
            .properties
            .insert("PersistentState".to_owned(), Value::Number(0));
        assert!(is_up(&now, "app"));
    }

    #[test]
    fn a_stop_has_settled_when_the_others_know_of_it() {
        let (nodes, mut now) = (vec!["n1".to_owned()], snapshot());
        let stopped = Goal::Members { nodes, up: false };
        assert!(!stopped.is_reached(&now));
        now.nodes[0].state = admin::NodeState::Down;
        assert!(stopped.is_reached(&now));
    }
}

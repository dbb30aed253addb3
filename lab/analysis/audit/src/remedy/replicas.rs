//! Remedies for availability groups. Automatic failover needs the primary and a secondary, its
//! partner, to be synchronous and automatic, and the partner to be synchronized.

use admin_api::ReplicaState;
use admin_api::snapshot::{ReplicaInfo, ResourceInfo};
use base::some_of;
use import::{kind_of, server_of};
use lab_file::edit::quote;

use super::{Change, Remedy, Search, for_roles, string};

/// The reason why a node cannot take over automatically, the easiest to change first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Obstacle {
    NotSynchronized,
    NotPossibleOwner,
    Manual,
    /// The replica is assumed to fail over manually, because the listing of the real cluster does
    /// not name the replicas.
    Unlisted,
    /// The replica commits asynchronously at another site. That is a design choice, so no command
    /// is offered.
    Remote,
    NoReplica,
}

/// Each obstacle with its cause, and what to change where no command is offered.
const OBSTACLES: [(Obstacle, &str, &str); 6] = [
    (
        Obstacle::NotSynchronized,
        "the automatic partner is not synchronized",
        "Resume suspended databases, or reconnect the partner, until all are SYNCHRONIZED",
    ),
    (
        Obstacle::NotPossibleOwner,
        "the automatic partner is no possible owner, which only SQL Server should set",
        "Set the partner's failover mode to manual and back, so that SQL Server sets the owners \
         again",
    ),
    (Obstacle::Manual, NO_PARTNER, ""),
    (
        Obstacle::Unlisted,
        NO_PARTNER,
        "Give the primary and one secondary `-AvailabilityMode SynchronousCommit -FailoverMode \
         Automatic` with Set-SqlAvailabilityReplica",
    ),
    (
        Obstacle::Remote,
        "the replicas at the other site are asynchronous, so they take over only by force",
        "Plan a forced failover. Only if commits may wait for the link between the sites, make \
         one of these replicas synchronous and automatic",
    ),
    (
        Obstacle::NoReplica,
        "no other node has a replica",
        "Add one synchronous replica with automatic failover",
    ),
];
const NO_PARTNER: &str = "no other replica fails over automatically";

/// A node that could become the automatic partner of a group.
struct Partner<'a> {
    /// The availability group as it was listed.
    group: &'a ResourceInfo,
    primary: &'a String,
    node: &'a String,
    obstacle: Obstacle,
}

impl<'a> Search<'a> {
    pub(super) fn for_replicas(&self) -> [Option<Remedy>; 6] {
        let played = self.by_role(self.snapshot);
        let groups = self
            .listed
            .resources
            .iter()
            .filter(|it| kind_of(it).is_replicated());
        let partner = |it: &'a ResourceInfo| {
            self.partner(
                it,
                played
                    .get(&it.group)?
                    .iter()
                    .find(|it| kind_of(it).is_replicated())?,
            )
        };
        let partners: Vec<Partner<'_>> = groups.filter_map(partner).collect();
        OBSTACLES.map(|(obstacle, cause, change)| {
            let partners = partners.iter().filter(|it| it.obstacle == obstacle);
            let changes = partners.clone().map(|it| Change {
                role: &it.group.group,
                lines: self.lines(it),
                steps: Vec::new(),
            });
            let mut remedy = for_roles(cause, changes)?;
            let name = |it: &Partner<'_>| {
                format!(
                    "{} on {}",
                    self.subject.name(&it.group.group),
                    self.subject.name(it.node)
                )
            };
            if obstacle != Obstacle::Manual {
                let names = some_of(&Vec::from_iter(partners.clone().map(name)));
                remedy = remedy.saying(format!("{change}: {names}."));
            }
            remedy.keys = format!(
                "cluster:\n  roles:\n{}",
                partners.map(keys).collect::<String>()
            );
            Some(remedy)
        })
    }

    fn partner(&self, group: &'a ResourceInfo, played: &'a ResourceInfo) -> Option<Partner<'a>> {
        let primary = played.owner.as_ref()?;
        // SQL Server has no automatic failover to or from a replica in a failover cluster instance.
        let is_in_instance = |node| replica(group, node).is_some_and(|it| it.instance.is_some());
        if is_in_instance(primary) {
            return None;
        }
        let is_remote = |node: &String| {
            let mut sites = self.baseline.zones.sites();
            sites.any(|site| site.contains(primary) && !site.contains(node))
        };
        let is_automatic = |of: &ResourceInfo, node| {
            replica(of, node).is_some_and(|it| it.automatic && it.synchronous)
        };
        // Of the members that are no automatic partner yet, the easiest to change is chosen.
        let obstacle = |node: &'a String| match replica(group, node) {
            _ if is_automatic(played, node) && is_automatic(played, primary) => None,
            _ if is_in_instance(node) => None,
            None if group.replicas.is_some() => Some(Obstacle::NoReplica),
            None => Some(Obstacle::Unlisted),
            Some(it) if !it.synchronous && is_remote(node) => Some(Obstacle::Remote),
            Some(it) if is_automatic(group, node) && is_automatic(group, primary) => match it.state
            {
                ReplicaState::Synchronized | ReplicaState::Unknown => {
                    Some(Obstacle::NotPossibleOwner)
                }
                _ => Some(Obstacle::NotSynchronized),
            },
            Some(_) => Some(Obstacle::Manual),
        };
        let others = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| it.state.is_member() && it.name != *primary);
        let partners = others.filter_map(|it| {
            Some(Partner {
                group,
                primary,
                node: &it.name,
                obstacle: obstacle(&it.name)?,
            })
        });
        partners.min_by_key(|it| {
            (
                it.obstacle,
                !replica(group, it.node).is_some_and(|it| it.synchronous),
            )
        })
    }

    /// Returns a command for the primary and one for the partner, each only if that replica has to
    /// become synchronous and automatic.
    fn lines(&self, partner: &Partner<'_>) -> Vec<String> {
        let group = partner.group;
        let line = |node: &String| {
            let group_path = self.group_path(group, partner.primary);
            let replica = server_of(group, node);
            let path = format!(
                r"{group_path}\AvailabilityReplicas\{}",
                replica.replace('\\', "%5C")
            );
            format!(
                "Set-SqlAvailabilityReplica -Path {} -AvailabilityMode SynchronousCommit \
                 -FailoverMode Automatic",
                string(&path)
            )
        };
        let must_change = |node: &&String| {
            partner.obstacle == Obstacle::Manual
                && !replica(group, node).is_some_and(|it| it.automatic && it.synchronous)
        };
        [partner.primary, partner.node]
            .into_iter()
            .filter(must_change)
            .map(line)
            .collect()
    }

    /// Returns the PowerShell path of an availability group under `SQLSERVER:`, on the server of
    /// its primary replica.
    fn group_path(&self, group: &ResourceInfo, primary: &str) -> String {
        group_path(server_of(group, primary), self.subject.resource_name(group))
    }

    /// Lowers the number of required secondaries to one less than a group's synchronous
    /// secondaries, so that the group survives the loss of a replica.
    pub(super) fn require_fewer_secondaries(&self) -> Option<Remedy> {
        let mut keys = String::new();
        let change = |group: &'a ResourceInfo| {
            let synchronous = group
                .replicas
                .iter()
                .flatten()
                .filter(|it| it.synchronous)
                .count();
            let spare = synchronous.saturating_sub(2);
            group
                .required_secondaries
                .filter(|required| *required as usize > spare)?;
            let primary = self.snapshot.group(&group.group)?.owner.as_ref()?;
            let [role, name] = [&group.group, &group.name].map(|it| quote(it));
            keys += &format!(
                "    {role}: {{ resources: {{ {name}: {{ required-secondaries: {spare} }} }} }}\n"
            );
            let line = format!(
                "Set-SqlAvailabilityGroup -Path {} -RequiredSynchronizedSecondariesToCommit \
                 {spare}  # or add a synchronous replica, which keeps the protection",
                string(&self.group_path(group, primary))
            );
            Some(Change {
                role: &group.group,
                lines: vec![line],
                steps: Vec::new(),
            })
        };
        let cause = "the primary requires all its synchronized secondaries to commit";
        let mut remedy = for_roles(cause, self.listed.resources.iter().filter_map(change))?;
        remedy.keys = format!("cluster:\n  roles:\n{keys}");
        Some(remedy)
    }
}

/// Returns the PowerShell path of an availability group on a server, which may name an instance.
pub(crate) fn group_path(server: &str, group: &str) -> String {
    let instance = if server.contains('\\') {
        ""
    } else {
        r"\DEFAULT"
    };
    format!(r"SQLSERVER:\SQL\{server}{instance}\AvailabilityGroups\{group}")
}

fn replica<'a>(group: &'a ResourceInfo, node: &String) -> Option<&'a ReplicaInfo> {
    group.replicas.iter().flatten().find(|it| it.node == *node)
}

/// Returns the lab file entry that makes both replicas synchronous and automatic.
fn keys(partner: &Partner<'_>) -> String {
    let [primary, node] = [partner.primary, partner.node]
        .map(|it| format!("{it}: {{ commit: synchronous, failover: automatic }}"));
    let [role, name] = [&partner.group.group, &partner.group.name].map(|it| quote(it));
    format!("    {role}: {{ resources: {{ {name}: {{ replicas: {{ {primary}, {node} }} }} }} }}\n")
}

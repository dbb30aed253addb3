//! Remedies for availability groups. Automatic failover needs the primary and a partner to be
//! synchronous and automatic, and the partner to be synchronized.

use admin::snapshot::{ReplicaInfo, ResourceInfo};
use admin::{ReplicaState, Value};
use file::edit::quote;
use import::{SERVERS, kind_of};

use super::{Change, Remedy, Search, for_roles, string};

/// What keeps a node from taking over, the easiest to change first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Obstacle {
    NotSynchronized,
    NotPossibleOwner,
    Manual,
    NoReplica,
}

/// A node that could become the automatic partner of a group.
struct Partner<'a> {
    /// As it was listed.
    group: &'a ResourceInfo,
    primary: &'a String,
    node: &'a String,
    obstacle: Obstacle,
}

impl<'a> Search<'a> {
    pub(super) fn for_replicas(&self) -> [Option<Remedy>; 4] {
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
        let causes = [
            (
                Obstacle::NotSynchronized,
                "the automatic partner is not synchronized",
            ),
            (
                Obstacle::NotPossibleOwner,
                "the automatic partner is no possible owner, which only SQL Server should set",
            ),
            (
                Obstacle::Manual,
                "no other replica fails over automatically",
            ),
            (Obstacle::NoReplica, "no other node has a replica"),
        ];
        causes.map(|(obstacle, cause)| {
            let partners = partners.iter().filter(|it| it.obstacle == obstacle);
            let changes = partners.clone().map(|it| Change {
                role: &it.group.group,
                lines: self.lines(it),
                steps: Vec::new(),
            });
            let mut remedy = for_roles(cause, changes)?;
            remedy.overlay += &format!(
                "cluster:\n  groups:\n{}",
                partners.map(keys).collect::<String>()
            );
            Some(remedy)
        })
    }

    fn partner(&self, group: &'a ResourceInfo, played: &'a ResourceInfo) -> Option<Partner<'a>> {
        let primary = played.owner.as_ref()?;
        let is_automatic = |of: &ResourceInfo, node| {
            replica(of, node).is_some_and(|it| it.automatic && it.synchronous)
        };
        let obstacle = |node: &'a String| match replica(group, node) {
            _ if is_automatic(played, node) && is_automatic(played, primary) => None,
            None if group.replicas.is_some() => Some(Obstacle::NoReplica),
            Some(it) if is_automatic(group, node) && is_automatic(group, primary) => match it.state
            {
                ReplicaState::Synchronized | ReplicaState::Unknown => {
                    Some(Obstacle::NotPossibleOwner)
                }
                _ => Some(Obstacle::NotSynchronized),
            },
            _ => Some(Obstacle::Manual),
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

    /// One for each of the two replicas that has to change. Where the replicas are not listed, nor
    /// are their names.
    fn lines(&self, partner: &Partner<'_>) -> Vec<String> {
        let group = partner.group;
        let server = |node: &String| {
            let is_on = |it: &&String| {
                it.split(['\\', '.'])
                    .next()
                    .is_some_and(|it| it.eq_ignore_ascii_case(node))
            };
            match group.private.get(SERVERS) {
                Some(Value::Texts(servers)) => servers.iter().find(is_on).cloned(),
                _ => group.replicas.as_ref().map(|_| node.clone()),
            }
        };
        let primary =
            server(partner.primary).unwrap_or_else(|| format!(r"{}\INSTANCE", partner.primary));
        let instance = if primary.contains('\\') {
            ""
        } else {
            r"\DEFAULT"
        };
        let name = self.subject.resource_name(group);
        let line = |(node, unlisted): (&String, &str)| {
            let replica = server(node)
                .unwrap_or(unlisted.to_owned())
                .replace('\\', "%5C");
            let group = format!(r"SQLSERVER:\SQL\{primary}{instance}\AvailabilityGroups\{name}");
            let path = format!(r"{group}\AvailabilityReplicas\{replica}");
            format!(
                "Set-SqlAvailabilityReplica -Path {} -AvailabilityMode SynchronousCommit \
                 -FailoverMode Automatic",
                string(&path)
            )
        };
        let must_change = |it: &(&String, &str)| {
            partner.obstacle == Obstacle::Manual
                && !replica(group, it.0).is_some_and(|it| it.automatic && it.synchronous)
        };
        [(partner.primary, "PRIMARY"), (partner.node, "SECONDARY")]
            .into_iter()
            .filter(must_change)
            .map(line)
            .collect()
    }
}

fn replica<'a>(group: &'a ResourceInfo, node: &String) -> Option<&'a ReplicaInfo> {
    group.replicas.iter().flatten().find(|it| it.node == *node)
}

/// The entry of a lab file that makes both replicas automatic.
fn keys(partner: &Partner<'_>) -> String {
    let [primary, node] = [partner.primary, partner.node]
        .map(|it| format!("{it}: {{ commit: synchronous, failover: automatic }}"));
    let [role, name] = [&partner.group.group, &partner.group.name].map(|it| quote(it));
    format!("    {role}: {{ resources: {{ {name}: {{ replicas: {{ {primary}, {node} }} }} }} }}\n")
}

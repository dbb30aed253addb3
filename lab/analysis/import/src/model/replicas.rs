//! Adapts the replicas of availability groups to what a lab can reproduce.

use admin_api::snapshot::{GroupInfo, ReplicaInfo};
use admin_api::{ReplicaRole, ReplicaState};

use super::Model;
use crate::snapshot::replicas::SERVERS;

impl Model {
    /// Adapts the replicas of one availability group, and returns the possible owners to set on its
    /// resources. That list is always empty, because the lab derives the owners from the primary
    /// and its automatic partners, as SQL Server does.
    pub(super) fn adapt_replicas(
        &mut self,
        at: usize,
        group: &mut GroupInfo,
        possible: &[String],
    ) -> Vec<String> {
        let resource = &mut self.snapshot.resources[at];
        let partners = || possible.iter().map(|it| partner(it)).collect();
        let mut replicas = resource.replicas.take().unwrap_or_else(partners);
        resource.private.remove(SERVERS);
        if let Some(owner) = group
            .owner
            .as_ref()
            .filter(|owner| replicas.iter().all(|it| it.node != **owner))
        {
            self.notes
                .doubt("the primary is not among the listed replicas", &group.name);
            replicas.push(partner(owner));
        }
        replicas.sort_by_key(|it| Some(&it.node) != group.owner.as_ref());
        let required = resource.required_secondaries.unwrap_or(0);
        for replica in replicas.iter_mut().skip(1) {
            let is_up = self
                .snapshot
                .nodes
                .iter()
                .any(|it| it.name == replica.node && it.state.is_member());
            let is_behind = is_up
                && !matches!(
                    replica.state,
                    ReplicaState::Synchronized | ReplicaState::Unknown
                );
            if replica.automatic
                && (is_behind || !replica.synchronous || !possible.contains(&replica.node))
            {
                self.notes.omit(
                    "replicas that cannot take over now are given manual failover",
                    &format!("{} on {}", resource.name, replica.node),
                );
                replica.automatic = false;
            }
            // A replica that is behind does not count among the required secondaries, so model it
            // as asynchronous.
            replica.synchronous &= !(is_behind && required > 0);
        }
        let synchronous = replicas.iter().skip(1).filter(|it| it.synchronous).count();
        if required as usize > synchronous {
            let text = "the primary lacks its required synchronized secondaries now";
            self.notes.doubt(text, &group.name);
        }
        resource.required_secondaries =
            Some(required).filter(|it| (1..=synchronous).contains(&(*it as usize)));
        resource.replicas = Some(replicas);
        self.check_instances(at);
        group.preferred_owners.clear();
        Vec::new()
    }

    /// Adds a note if a replica's failover cluster instance may move to a node that has another
    /// replica of the group. SQL Server cannot run both there, and the lab does not model that.
    fn check_instances(&mut self, at: usize) {
        let group = &self.snapshot.resources[at];
        let replicas = || group.replicas.iter().flatten();
        for role in replicas().filter_map(|it| it.instance.as_ref()) {
            let own = || self.listed.resources.iter().filter(|it| it.group == *role);
            let is_listed = own().any(|it| !it.possible_owners.is_empty());
            let may_own = |node: &String| own().all(|it| it.allows(node));
            if replicas().any(|it| it.instance.as_ref() != Some(role) && may_own(&it.node)) {
                let text = match is_listed {
                    true => {
                        "an instance may fail over to a node that has another replica of its group"
                    }
                    false => {
                        "the nodes of an instance with a replica are not listed \
                         (Get-ClusterResource | Get-ClusterOwnerNode)"
                    }
                };
                self.notes.doubt(text, &group.group);
            }
        }
    }
}

fn partner(node: &str) -> ReplicaInfo {
    ReplicaInfo {
        node: node.to_owned(),
        instance: None,
        synchronous: true,
        automatic: true,
        role: ReplicaRole::Unknown,
        state: ReplicaState::Unknown,
    }
}

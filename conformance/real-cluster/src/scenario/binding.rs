//! Maps the nodes, roles, resources and networks of a lab to those of a real cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::{GroupId, GroupState, NodeId, NodeSet, ResourceId};
use lab_backend::CORE_GROUP;
use lab_file::ClusterKind;
use lab_file::model::{Lab, Selector};
use lab_plan::Plan;

use super::{Connection, Owners};
use crate::look::{Held, Look};
use crate::operation::{Member, RemoteOperation};
use crate::roles::{Role, RoleCommand, RoleKind};
use crate::states::{NodeStatus, State};
use crate::survey::Survey;

/// A lab whose objects were all found in a real cluster.
#[derive(Debug)]
pub struct Binding {
    /// The lab, with the scenario to play.
    pub lab: Lab,
    /// The ids of its objects.
    pub plan: Plan,
    pub(super) survey: Arc<Survey>,
    // The states of nodes, roles and resources before the test.
    pub(super) found: Look,
    pub(super) members: BTreeMap<NodeId, Member>,
    pub(super) roles: BTreeMap<GroupId, Role>,
    pub(super) resources: BTreeMap<ResourceId, String>,
    /// The real names of networks, by those in the lab.
    pub(super) networks: BTreeMap<String, String>,
}

impl Binding {
    /// Binds a lab. `real` returns the cluster's name for an object or `role/resource` of the lab.
    ///
    /// # Errors
    /// The lab is that of another cluster.
    pub fn new(
        lab: Lab,
        cluster: &Connection,
        real: &dyn Fn(&str) -> String,
    ) -> Result<Self, String> {
        let plan = Plan::new(&lab).map_err(|why| why.to_string())?;
        let found = cluster.found.clone();
        let member = |id| {
            let name = real(&plan.names.of_node(id));
            let is_it = |it: &&Member| {
                [&it.name, &it.alias]
                    .iter()
                    .any(|it| it.eq_ignore_ascii_case(&name))
            };
            Some((id, cluster.survey.members.iter().find(is_it)?.clone()))
        };
        let resource = |id| {
            let path = plan.names.of_resource(id);
            Some(real(&path))
                .filter(|it| *it != path)
                .unwrap_or_else(|| path.rsplit('/').next().unwrap_or_default().to_owned())
        };
        let role = |id: GroupId| {
            let volume = plan
                .model
                .of_group(id)
                .find(|(_, resource)| resource.parameters.shared_disk().is_some());
            let name = real(&plan.names.of_group(id));
            let is_replicated = plan
                .model
                .of_group(id)
                .any(|(_, resource)| resource.kind().is_replicated());
            let (name, kind) = match volume {
                _ if id == CORE_GROUP => (found.core.clone(), RoleKind::Plain),
                Some((disk, _)) => (resource(disk), RoleKind::Volume),
                None if plan.model.has_machine(id) => (name, RoleKind::Guest),
                None if is_replicated => (name, RoleKind::Replicated),
                None => (name, RoleKind::Plain),
            };
            let exists = found.groups.iter().any(|it| it.name == name);
            exists.then_some((id, Role { name, kind }))
        };
        let binding = Self {
            members: plan.all().iter().filter_map(member).collect(),
            roles: plan.model.groups.keys().copied().filter_map(role).collect(),
            resources: plan
                .model
                .resources
                .keys()
                .map(|id| (*id, resource(*id)))
                .collect(),
            networks: plan
                .names
                .networks
                .iter()
                .map(|it| (it.clone(), real(it)))
                .collect(),
            survey: Arc::clone(&cluster.survey),
            lab,
            plan,
            found,
        };
        binding.check(&binding.lab)?;
        Ok(binding)
    }

    /// Checks that a lab file has the name and the nodes of this cluster, and no role that it
    /// lacks.
    ///
    /// # Errors
    /// The first difference.
    pub fn check(&self, lab: &Lab) -> Result<(), String> {
        let names = &self.plan.names;
        let name = &self.found.cluster;
        let is_member = |it: &String| {
            names
                .node(it)
                .is_some_and(|it| self.members.contains_key(&it))
        };
        let is_role = |it: &String| {
            it == lab_file::model::core::AVAILABLE_STORAGE
                || names
                    .group(it)
                    .is_some_and(|it| self.roles.contains_key(&it))
        };
        // The name in a lab is a NetBIOS name.
        let short: String = name.replace('_', "-").chars().take(15).collect();
        let difference = if !lab
            .cluster
            .name
            .eq_ignore_ascii_case(short.trim_end_matches('-'))
        {
            format!("it is for {}", lab.cluster.name)
        } else if lab.cluster.members.len() != self.survey.members.len()
            || !lab.cluster.members.iter().all(is_member)
        {
            let real = Vec::from_iter(self.survey.members.iter().map(|it| it.name.as_str()));
            format!(
                "it has the nodes {}, and the cluster {}",
                lab.cluster.members.join(", "),
                real.join(", ")
            )
        } else if let Some(role) = lab.cluster.groups.iter().find(|it| !is_role(&it.name)) {
            format!("the cluster has no role {}", role.name)
        } else {
            return Ok(());
        };
        Err(format!(
            "the file does not describe {name}: {difference}; correct it, or import the plan again"
        ))
    }

    /// Returns the cluster's name for a role.
    #[must_use]
    pub fn role_name(&self, role: GroupId) -> String {
        self.roles
            .get(&role)
            .map_or_else(|| self.plan.names.of_group(role), |it| it.name.clone())
    }

    /// Returns the role that has this name in the cluster.
    pub(super) fn role_named(&self, name: &str) -> Option<GroupId> {
        self.roles
            .iter()
            .find(|(_, role)| role.name == name)
            .map(|(id, _)| *id)
    }

    /// Returns whether a role serves clients, so that its interruption needs consent.
    #[must_use]
    pub fn is_service(&self, role: GroupId) -> bool {
        role != CORE_GROUP
            && self.plan.names.of_group(role) != lab_file::model::core::AVAILABLE_STORAGE
            && self
                .roles
                .get(&role)
                .is_some_and(|it| it.kind != RoleKind::Volume)
    }

    /// Returns whether a role was found offline.
    #[must_use]
    pub fn was_offline(&self, role: GroupId) -> bool {
        self.group(&self.found, role)
            .is_some_and(|it| it.state == State::Offline)
    }

    /// Returns the nodes that were found paused.
    #[must_use]
    pub fn paused(&self) -> NodeSet {
        let paused = self
            .found
            .nodes
            .iter()
            .filter(|it| it.state == NodeStatus::Paused);
        paused.filter_map(|it| self.node(&it.name)).collect()
    }

    /// Returns whether a virtual disk was found to lack a copy.
    #[must_use]
    pub fn was_degraded(&self) -> bool {
        self.found
            .degraded
            .as_ref()
            .is_some_and(|it| !it.is_empty())
    }

    /// Returns a text without the subject file's secrets, and what looks like a password or key.
    #[must_use]
    pub fn hide_secrets(&self, text: &str) -> String {
        remote_sessions::Secrets::of(&self.survey.file).hide(text)
    }

    /// Returns whether the cluster is one of Windows.
    #[must_use]
    pub fn is_windows(&self) -> bool {
        self.survey.file.kind == ClusterKind::Windows
    }

    /// Returns the name of the cluster's software, with its version if that is known.
    #[must_use]
    pub fn software(&self) -> String {
        match self.survey.setup.builds.iter().min() {
            Some(build) => format!(
                "Windows Server {}, build {build}",
                self.survey.generation.label()
            ),
            None => "Pacemaker".to_owned(),
        }
    }

    /// Returns the running roles of the cluster that the lab lacks.
    pub(super) fn unknown_roles(&self) -> Vec<String> {
        let running = self
            .survey
            .look
            .groups
            .iter()
            .filter(|it| it.state != State::Offline && !self.found.clones.contains(&it.name));
        running
            .filter(|it| self.roles.values().all(|role| role.name != it.name))
            .map(|it| it.name.clone())
            .collect()
    }

    /// Returns the nodes by their names in the subject file.
    pub fn aliases(&self) -> impl Iterator<Item = (NodeId, String)> {
        self.members.iter().map(|(id, it)| (*id, it.alias.clone()))
    }

    /// Returns the owners of the roles as they were found.
    #[must_use]
    pub fn first_owners(&self) -> Owners {
        self.owners(&self.found)
    }

    pub(super) fn owners(&self, look: &Look) -> Owners {
        self.roles
            .keys()
            .filter_map(|id| Some((*id, self.node(&self.group(look, *id)?.by)?)))
            .collect()
    }

    pub(super) fn node(&self, name: &str) -> Option<NodeId> {
        self.members
            .iter()
            .find(|(_, member)| member.name.eq_ignore_ascii_case(name))
            .map(|(id, _)| *id)
    }

    pub(super) fn group<'l>(&self, look: &'l Look, role: GroupId) -> Option<&'l Held> {
        look.group(&self.roles.get(&role)?.name)
    }

    /// Returns the nodes that a report counts as members.
    pub(super) fn view(&self, look: &Look) -> NodeSet {
        look.view().filter_map(|it| self.node(&it.name)).collect()
    }

    /// Returns a node's name in the subject file.
    pub(super) fn alias(&self, node: NodeId) -> &str {
        self.members.get(&node).map_or("", |it| &it.alias)
    }

    pub(super) fn is_guest(&self, role: GroupId) -> bool {
        self.roles
            .get(&role)
            .is_some_and(|it| it.kind == RoleKind::Guest)
    }

    /// Returns whether a role is a service that was found running, wholly or in part.
    pub(super) fn was_serving(&self, role: GroupId) -> bool {
        self.is_service(role)
            && self
                .group(&self.found, role)
                .is_some_and(|it| it.state.runs() && !self.found.clones.contains(&it.name))
    }

    /// Returns all services that were found running, in the lab or not, each with the resources
    /// that were online.
    pub(super) fn services(&self) -> BTreeMap<String, Vec<String>> {
        let is_service = |it: &&Held| {
            it.state.runs()
                && self
                    .role_named(&it.name)
                    .is_none_or(|it| self.is_service(it))
        };
        let running = self.found.groups.iter().filter(is_service);
        let mut all = BTreeMap::from_iter(running.map(|it| (it.name.clone(), Vec::new())));
        for it in self
            .found
            .resources
            .iter()
            .filter(|it| it.state == State::Online)
        {
            all.entry(it.by.clone())
                .and_modify(|own| own.push(it.name.clone()));
        }
        all
    }

    /// Returns whether a role in this state is up. Partly online is enough if it was found so.
    pub(super) fn is_up(&self, role: GroupId, state: GroupState) -> bool {
        let found = self.group(&self.found, role).map(|it| it.state.of_group());
        state == GroupState::Online || (state == GroupState::PartialOnline && found == Some(state))
    }

    /// Returns the members that a selector picks.
    pub(super) fn select(&self, nodes: &Selector, owners: &Owners) -> Result<Vec<NodeId>, String> {
        let owner =
            |role: Option<GroupId>| Vec::from_iter(role.and_then(|it| owners.get(&it).copied()));
        let picked = match nodes {
            Selector::OwnerOf(role) => owner(self.plan.names.group(role)),
            Selector::Not(inner) => {
                let excluded = self.select(inner, owners)?;
                self.members
                    .keys()
                    .copied()
                    .filter(|it| !excluded.contains(it))
                    .collect()
            }
            Selector::Coordinator => owner(Some(CORE_GROUP)),
            Selector::List(parts) => parts
                .iter()
                .map(|it| self.select(it, owners))
                .collect::<Result<Vec<_>, _>>()?
                .concat(),
            _ => {
                let names = nodes
                    .fixed_nodes(&self.lab)
                    .ok_or_else(|| format!("`{nodes}` is drawn at random; name the nodes"))?;
                names
                    .iter()
                    .filter_map(|it| self.plan.names.node(it))
                    .filter(|it| self.members.contains_key(it))
                    .collect()
            }
        };
        Some(picked)
            .filter(|it| !it.is_empty())
            .ok_or_else(|| format!("`{nodes}` picks no node of the cluster"))
    }

    /// Returns the operations that give these roles the owners and states that they were found
    /// with. They stop resources only of the roles that the test has `started`.
    pub(super) fn restoration(
        &self,
        roles: &BTreeSet<GroupId>,
        started: &BTreeSet<GroupId>,
    ) -> Vec<RemoteOperation> {
        let restore = |id: &GroupId| {
            let role = self.roles.get(id)?;
            let found = self.group(&self.found, *id)?;
            let owner = self.members.get(&self.node(&found.by)?)?.clone();
            let own = || {
                self.found
                    .resources
                    .iter()
                    .filter(|it| it.by == role.name && self.is_service(*id))
            };
            let [online, offline] = [State::Online, State::Offline].map(|state| {
                own()
                    .filter(|it| {
                        it.state == state && (state == State::Online || started.contains(id))
                    })
                    .map(|it| it.name.clone())
                    .collect()
            });
            (found.state != State::Failed).then(|| {
                RemoteOperation::Role(
                    role.clone(),
                    RoleCommand::Restore {
                        owner,
                        online,
                        offline,
                    },
                )
            })
        };
        let unpin =
            (self.survey.file.kind == ClusterKind::Pacemaker).then_some(RemoteOperation::Unpin);
        roles.iter().filter_map(restore).chain(unpin).collect()
    }
}

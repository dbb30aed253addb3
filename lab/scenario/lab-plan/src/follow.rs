//! Updates the plan (the configuration built from the lab file) to what administrators change in a
//! running cluster, so that checkers and reports see the current groups, resources and settings.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use base::{GroupId, PaxosTag};
use middle::database::Hive;
use middle::settings::Settings;
use top::api::AdminCommand;
use top::rcm::memory_in;
use top::rcm::model::{Model, ResourceSettings};

use crate::{Plan, Products};

/// What [`Plan::follow`] has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Followed {
    /// At most the policies of these groups.
    Policies(BTreeSet<GroupId>),
    /// Possibly anything.
    Anything,
}

impl Plan {
    /// Enables [`Self::follow`] if this command changes objects or their properties, including
    /// PersistentState. Until then, that method does nothing.
    pub fn expect_changes(&mut self, command: &AdminCommand) {
        let sets_property = matches!(
            command,
            AdminCommand::SetProperty { .. }
                | AdminCommand::OnlineGroup { .. }
                | AdminCommand::OfflineGroup { .. }
                | AdminCommand::OnlineResource { .. }
                | AdminCommand::OfflineResource { .. }
        );
        if command.changes_objects() || sets_property {
            self.expect_any_change();
        }
    }

    /// Enables [`Self::follow`], for a cluster database that may differ from the lab file.
    pub fn expect_any_change(&mut self) {
        self.followed.get_or_insert_default();
    }

    /// Updates groups, resources and settings from an active member's cluster database, to reflect
    /// administrators' changes. Returns `None` unless that database is newer than the last one.
    /// `last` is the same member's copy of the last one, if known.
    pub fn follow(&mut self, hive: &Hive, tag: PaxosTag, last: Option<Hive>) -> Option<Followed> {
        self.followed.filter(|followed| tag > *followed)?;
        self.followed = Some(tag);
        self.model_source = last.or(self.model_source.take());
        let read = match &self.model_source {
            Some(source) => self.model.reread(source, hive),
            None => Model::read(hive).map(|model| (model, None)),
        };
        // If the database is inconsistent, keep the old model, as members do.
        let (model, policies) = read.ok()?;
        let policies = policies.filter(|groups| self.affects_only_model(groups, &model, hive));
        (self.model, self.model_source) = (model, Some(hive.clone()));
        if let Some(groups) = policies {
            return Some(Followed::Policies(groups));
        }
        self.names.follow(&self.model);
        let pools = self.products.pools.clone();
        let replicated = self.products.replicated.clone();
        self.products = Arc::new(Products::of(&self.model, &self.names, pools, replicated));
        self.follow_settings(&Settings::read(hive));
        self.probes = Arc::new(self.probes.with_ports(&self.model, hive));
        for id in self.products.machines.keys() {
            match memory_in(hive, &ResourceSettings::key(*id)) {
                Some(bytes) => self.memory.insert(*id, bytes),
                None => self.memory.remove(id),
            };
        }
        Some(Followed::Anything)
    }

    /// Returns whether a newer database, whose model differs in the policies of `groups`, leaves
    /// the other parts of the plan as they are.
    fn affects_only_model(&self, groups: &BTreeSet<GroupId>, model: &Model, hive: &Hive) -> bool {
        let Some(source) = &self.model_source else {
            return false;
        };
        let has_policies = |key: &&str| {
            let object = key
                .strip_prefix("Groups\\")
                .or(key.strip_prefix("Resources\\"));
            object.is_some_and(|it| !it.contains('\\'))
                && memory_in(hive, key) == memory_in(source, key)
        };
        let touched = hive.touched_since(source);
        // The replicas of an availability group follow from the owners of SQL Server roles.
        let sql = &self.products.sql;
        let mut resources = groups.iter().flat_map(|it| model.of_group(*it));
        let affects_replicas = resources.any(|(id, _)| sql.contains_key(&id))
            && sql.values().any(|it| !it.replicas.is_empty());
        touched.is_some_and(|keys| keys.iter().all(has_policies)) && !affects_replicas
    }

    /// Returns the groups and resources as a node with this database sees them. The node may be
    /// behind the others, or in another partition after ForceQuorum.
    #[must_use]
    pub fn model_of(&self, hive: &Hive, tag: PaxosTag) -> Cow<'_, Model> {
        let source = self.model_source.as_ref();
        let other = source.filter(|_| self.followed != Some(tag));
        let own = other.and_then(|source| self.model.reread(source, hive).ok());
        own.map_or(Cow::Borrowed(&self.model), |(model, _)| Cow::Owned(model))
    }

    /// Updates the settings that can change at run time: the witness, networks, added spare
    /// servers, and the longest detection time.
    fn follow_settings(&mut self, now: &Settings) {
        let settings = &mut self.settings;
        (settings.witness, settings.witness_endpoint) = (now.witness, now.witness_endpoint);

        self.defaults.quorum_arbitration_time_max = now.quorum_arbitration_time_max;
        self.witness_resource = top::rcm::witness_in(&self.model, now.witness);
        for (id, network) in &mut settings.networks {
            if let Some(now) = now.networks.get(id) {
                network.role = now.role;
                network.name.clone_from(&now.name);
            }
        }
        for member in &mut self.members {
            let added = member.spare.take_if(|_| now.nodes.contains_key(&member.id));
            settings.nodes.extend(added.map(|it| (member.id, it)));
        }
        self.detection_max = self
            .detection_max
            .max(settings.detection_max())
            .max(now.detection_max());
    }
}

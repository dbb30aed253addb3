//! Updates the typed model of groups and resources from the cluster database (the hive)
//! incrementally, because most updates touch only one group or resource.

use std::collections::BTreeSet;
use std::sync::Arc;

use base::shared_map::Difference;
use base::{GroupId, NodeId, ResourceId};
use middle::database::{Hive, Value, Values};

use super::{ClusterPolicy, GroupSettings, Model, ModelError, ResourceSettings, generation};

const DEFAULT_OWNER: &str = "DefaultOwner";

/// The groups whose policies differ between two models, or `None` if more than policies differ. A
/// policy, such as PersistentState or RestartThreshold, cannot make a model invalid, and does not
/// change what the groups consist of or how they depend on each other.
pub type ChangedPolicies = Option<BTreeSet<GroupId>>;

/// Returns the changed DefaultOwner values, or `None` if anything else has changed too. This
/// shortcut pays because every move changes DefaultOwner, and it is safe because no DefaultOwner
/// can make a model invalid.
pub(crate) fn default_owners(before: &Hive, hive: &Hive) -> Option<Vec<(GroupId, NodeId)>> {
    before.keys().diff(hive.keys()).map(default_owner).collect()
}

/// Returns the group and its new DefaultOwner, if a key differs in nothing else.
fn default_owner((key, then, now): Difference<'_, Arc<str>, Values>) -> Option<(GroupId, NodeId)> {
    let group = GroupId(key.strip_prefix("Groups\\")?.parse().ok()?);
    let Value::Dword(number) = now?.get(DEFAULT_OWNER)? else {
        return None;
    };
    let node = NodeId::new((*number).try_into().ok()?)?;
    let is_only_change = then?.equal_apart_from(now?, DEFAULT_OWNER);
    is_only_change.then_some((group, node))
}

/// Returns whether the model is read from this key.
pub(crate) fn is_model_key(key: &str) -> bool {
    let root = key.split('\\').next();
    matches!(root, Some("" | "Groups" | "Resources" | "ResourceTypes"))
}

impl Model {
    /// Applies the result of [`default_owners`].
    pub(crate) fn set_default_owners(&mut self, owners: Vec<(GroupId, NodeId)>) {
        for (id, owner) in owners {
            if let Some(group) = self.groups.get_mut(&id) {
                group.default_owner = Some(owner);
            }
        }
    }

    /// Compares this model with an earlier one.
    pub(super) fn changed_policies(&self, before: &Self) -> ChangedPolicies {
        let groups = before.groups.diff(&self.groups).map(|(id, old, new)| {
            let (old, new) = old.zip(new)?;
            let is_policy = old.name == new.name
                && old.resources == new.resources
                && old.anti_affinity == new.anti_affinity
                && old.after == new.after;
            is_policy.then_some(*id)
        });
        let resources = before.resources.diff(&self.resources).map(|(_, old, new)| {
            let (old, new) = old.zip(new)?;
            let is_policy = old.name == new.name
                && old.group == new.group
                && old.dependencies == new.dependencies
                && old.parameters == new.parameters
                // A plug-in is open on all its possible owners.
                && (old.possible_owners == new.possible_owners || !new.parameters.is_plug_in());
            is_policy.then_some(new.group)
        });
        let is_rest_equal = self.cluster == before.cluster
            && self.types == before.types
            && self.registered == before.registered;
        is_rest_equal.then(|| groups.chain(resources).collect())?
    }

    /// Returns the same as [`Self::read`] for `hive`, given that this model was read from `before`,
    /// and how the result differs from this model.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn reread(
        &self,
        before: &Hive,
        hive: &Hive,
    ) -> Result<(Self, ChangedPolicies), ModelError> {
        let updated = self.updated(before, hive);
        let is_validated = updated.is_none();
        let model = updated.map_or_else(|| Self::read(hive), Ok)?;
        let policies = model.changed_policies(self);
        if policies.is_none() && !is_validated {
            model.validate()?;
        }
        Ok((model, policies))
    }

    /// Rereads only the changed keys, without validating the result. Returns `None` if the whole
    /// hive has to be read, for example because keys were added or deleted.
    fn updated(&self, before: &Hive, hive: &Hive) -> Option<Self> {
        if generation(before) != generation(hive) {
            return None;
        }
        let mut model = self.clone();
        let mut owners = Vec::new();
        for difference @ (key, old, new) in before.keys().diff(hive.keys()) {
            if let Some(owner) = default_owner(difference) {
                owners.push(owner);
            } else if is_model_key(key) {
                old.and(new)?;
                model.reread_key(hive, key)?;
            }
        }
        model.set_default_owners(owners);
        Some(model)
    }

    /// Rereads the group, resource, types or cluster properties that a changed key holds. Returns
    /// `None` if the key may affect several objects or is invalid.
    fn reread_key(&mut self, hive: &Hive, key: &str) -> Option<()> {
        if key.is_empty() {
            self.cluster = ClusterPolicy::read(hive, generation(hive));
            return Some(());
        }
        let defaults = generation(hive).defaults();
        let mut parts = key.split('\\');
        let is_used = |label: &str| self.resources.values().any(|it| it.type_name() == label);
        match (parts.next()?, parts.next()?) {
            ("Groups", number) => {
                let id = GroupId(number.parse().ok()?);
                *self.groups.get_mut(&id)? = GroupSettings::read(hive, id, &defaults);
            }
            ("Resources", number) => {
                let id = ResourceId(number.parse().ok()?);
                *self.resources.get_mut(&id)? = ResourceSettings::read(hive, id, &defaults).ok()?;
            }
            ("ResourceTypes", label) if !is_used(label) => self.read_types(hive, &defaults),
            _ => return None,
        }
        Some(())
    }
}

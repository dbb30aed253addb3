//! Updates the typed model of groups and resources from the cluster database (the hive)
//! incrementally, because most updates touch only one group or resource.

use base::{GroupId, NodeId, ResourceId};
use middle::database::{Hive, Value};

use super::{ClusterPolicy, GroupSettings, Model, ModelError, ResourceSettings, generation};

const DEFAULT_OWNER: &str = "DefaultOwner";

/// Returns the changed DefaultOwner values, or `None` if anything else has changed too. This
/// shortcut pays because every move changes DefaultOwner, and it is safe because no DefaultOwner
/// can make a model invalid.
pub(crate) fn default_owners(before: &Hive, hive: &Hive) -> Option<Vec<(GroupId, NodeId)>> {
    let is_other = |it: &(&str, &Value)| it.0 != DEFAULT_OWNER;
    let owner = |key: &str| {
        let group = GroupId(key.strip_prefix("Groups\\")?.parse().ok()?);
        let node = NodeId::new(hive.dword(key, DEFAULT_OWNER)?.try_into().ok()?)?;
        let (then, now) = (before.values(key), hive.values(key));
        then.filter(is_other)
            .eq(now.filter(is_other))
            .then_some((group, node))
    };
    hive.touched_since(before)?.into_iter().map(owner).collect()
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

    /// Returns the same as [`Self::read`] for `hive`, given that this model was read from `before`.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn reread(&self, before: &Hive, hive: &Hive) -> Result<Self, ModelError> {
        self.updated(before, hive)
            .map_or_else(|| Self::read(hive), Ok)
    }

    /// Rereads only the changed keys. Returns `None` if the whole hive has to be read, for example
    /// because keys were added or deleted.
    fn updated(&self, before: &Hive, hive: &Hive) -> Option<Self> {
        if generation(before) != generation(hive) {
            return None;
        }
        let mut model = self.clone();
        for (key, old, new) in before.keys().diff(hive.keys()) {
            if is_model_key(key) {
                old.and(new)?;
                model.reread_key(hive, key)?;
            }
        }
        if model.groups != self.groups || model.resources != self.resources {
            model.validate().ok()?;
        }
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

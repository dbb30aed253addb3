//! Reading the model again after an update, which mostly touches one group or resource of many.

use base::{GroupId, ResourceId};
use middle::database::Hive;

use super::{GroupSettings, Model, ModelError, ResourceSettings, generation};

impl Model {
    /// What [`Self::read`] makes of `hive`, given that this model was read from `before`.
    pub(crate) fn reread(&self, before: &Hive, hive: &Hive) -> Result<Self, ModelError> {
        let touched = hive.touched_since(before);
        let updated = touched.and_then(|keys| {
            let mut model = self.clone();
            keys.iter()
                .try_for_each(|key| model.reread_key(hive, key))?;
            model.validate().ok().map(|()| model)
        });
        updated.map_or_else(|| Self::read(hive), Ok)
    }

    /// Nothing where more than one object may follow from the key, or it makes no sense.
    fn reread_key(&mut self, hive: &Hive, key: &str) -> Option<()> {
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

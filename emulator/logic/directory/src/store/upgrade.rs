//! Upgrades a store that an earlier release has written.

use super::{Class, Guid, Store, schema};

impl Store {
    /// Upgrades from format 1, which stored references as names and omitted superclasses. A name
    /// that does not resolve is kept unchanged.
    pub(super) fn upgrade(&mut self) {
        let all: Vec<Guid> = self.objects.keys().copied().collect();
        for object in all {
            let Some(mut object) = self.object(object).cloned() else {
                continue;
            };
            let class = object.texts("objectClass").last().and_then(Class::find);
            if let Some(class) = class.filter(|_| !object.is_deleted()) {
                object.classify(class, &self.domain);
            }
            for attribute in schema::references() {
                let values = object.values(attribute).iter();
                let values = values.map(|name| self.refer(name).unwrap_or_else(|| name.clone()));
                let values = values.collect();
                object.set(attribute, values);
            }
            self.place(object);
        }
        self.apply_builtin_settings();
    }
}

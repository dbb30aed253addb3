//! The properties of objects in the cluster database: their keys, values and validation.
//!
//! They are declared in [`base::property`] and [`base::restype`]. Reading or writing an undeclared
//! property is refused.

use base::Generation;
use base::property::Owner;
pub use base::property::{Form, NONE, Property, Unset};
use middle::database::{Hive, Value};

use super::Object;
use crate::rcm::model::{GroupSettings, ResourceSettings};

/// The properties that affect quorum votes.
pub(crate) const VOTING: [&str; 2] = ["NodeWeight", "DynamicQuorum"];

/// A [`Property`] as the cluster database stores it.
pub trait Stored {
    /// Returns the value in the cluster database `hive`, or the default if it is not set.
    fn value(&self, hive: &Hive, key: &str, generation: Generation) -> Value;

    /// Returns why the property cannot be set to `value`, or `None` if it can.
    fn objection(&self, value: &Value) -> Option<String>;
}

impl Stored for Property {
    fn value(&self, hive: &Hive, key: &str, generation: Generation) -> Value {
        if let Some(value) = hive.value(key, self.name) {
            return value.clone();
        }
        match (self.unset, self.form) {
            (Unset::Dword(number), _) => Value::Dword(number),
            (Unset::Of(of), _) => Value::Dword(of(&generation.defaults())),
            (Unset::Text(text), _) => Value::Text(text.to_owned()),
            (Unset::Empty, Form::Texts) => Value::Texts(Vec::new()),
            (Unset::Empty, _) => Value::Text(String::new()),
        }
    }

    fn objection(&self, value: &Value) -> Option<String> {
        match (self.form, value) {
            _ if !self.writable => self.refuses_writing(),
            (_, Value::Dword(number)) => self.refuses(*number),
            (Form::Text, Value::Text(_)) | (Form::Texts, Value::Texts(_)) => None,
            _ => Some(self.expected()),
        }
    }
}

impl Object {
    /// Returns whether a common property is only stored, without any effect on the cluster.
    #[must_use]
    pub fn only_keeps(&self, name: &str) -> bool {
        self.owner().only_keeps(name)
    }

    fn owner(&self) -> Owner {
        match self {
            Self::Cluster => Owner::Cluster,
            Self::Group { .. } => Owner::Group,
            Self::Resource { .. } => Owner::Resource,
            Self::Type { .. } => Owner::Type,
            Self::Node { .. } => Owner::Node,
            Self::Network { .. } => Owner::Network,
            Self::Interface { .. } => Owner::Interface,
        }
    }

    /// Returns the object's key in the cluster database.
    #[must_use]
    pub fn key(&self) -> String {
        match self {
            Self::Cluster => String::new(),
            Self::Group { group } => GroupSettings::key(*group),
            Self::Resource { resource } => ResourceSettings::key(*resource),
            Self::Type { label } => format!("ResourceTypes\\{label}"),
            Self::Node { node } => format!("Nodes\\{node}"),
            Self::Network { network } => format!("Networks\\{network}"),
            // An interface's values are stored under its node's key.
            Self::Interface { node, .. } => format!("Nodes\\{node}"),
        }
    }

    /// Returns the properties that an object of this kind has in a generation.
    pub fn properties(&self, generation: Generation) -> impl Iterator<Item = &'static Property> {
        let declared = self.owner().declared();
        declared.filter(move |it| it.is_in(generation))
    }

    /// Returns the property of this name, ignoring case.
    #[must_use]
    pub fn property(&self, name: &str, generation: Generation) -> Option<&'static Property> {
        self.properties(generation)
            .find(|property| property.name.eq_ignore_ascii_case(name))
    }

    /// Returns the names and values of all common properties.
    #[must_use]
    pub fn values(&self, hive: &Hive, generation: Generation) -> Vec<(String, Value)> {
        let key = self.key();
        let value = |property: &Property| {
            let value = property.value(hive, &key, generation);
            (property.name.to_owned(), value)
        };
        self.properties(generation).map(value).collect()
    }
}

#[cfg(test)]
mod tests;

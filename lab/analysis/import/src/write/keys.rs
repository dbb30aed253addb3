//! Writes the common properties of cluster objects into a lab file: under the file's key for the
//! property if there is one, or else as a `set` step of the scenario.

use admin_api::{Properties, Value};
use base::Generation;
use lab_file::properties::{Table, Unit};
use lab_file::write::{Yaml, list, map, raw, text};
use top::api::Object;

use crate::model::properties::{FOLLOWING, default_of};

/// Converts a property's value for its key; `None` if the key does not accept it.
fn written(unit: Unit, value: &Value) -> Option<Yaml> {
    match (unit, value) {
        (Unit::Names, Value::Texts(names)) => Some(list(names)),
        (_, Value::Number(number)) => unit.text(*number).map(raw),
        _ => None,
    }
}

/// Writes properties, and collects the steps for those that have no key.
pub(super) struct Setter {
    pub(super) generation: Generation,
    pub(super) steps: Vec<Yaml>,
}

impl Setter {
    /// Writes the properties that differ from their defaults `into` an object's mapping. `target`
    /// is the key and the name by which a step refers to the object.
    pub(super) fn write(
        &mut self,
        (object, keys): (&Object, Table),
        target: Option<(&str, &str)>,
        properties: &Properties,
        into: &mut Yaml,
    ) {
        let generation = self.generation;
        let is_usual = |name: &str, value: &Value| {
            object
                .property(name, generation)
                .is_none_or(|it| default_of(it, generation) == *value)
        };
        let mut without_key = Vec::new();
        for (name, value) in properties
            .iter()
            .filter(|(name, it)| !is_usual(name, it) && !FOLLOWING.contains(&name.as_str()))
        {
            let mut keys = keys.equivalent.iter().filter(|it| it.name == name);
            match keys.find_map(|it| Some((it.key, written(it.unit, value)?))) {
                Some((path, written)) => into.put(path, written),
                None => without_key.push((name, value)),
            }
        }
        // The steps are ordered so that RetryPeriodOnFailure is never below RestartPeriod.
        let period = object.property("RestartPeriod", generation);
        let period = period.and_then(|it| default_of(it, generation).number());
        without_key
            .sort_by_key(|(name, it)| *name != "RetryPeriodOnFailure" || it.number() < period);
        for (name, value) in without_key {
            self.set(target, name, value);
        }
    }

    pub(super) fn set(&mut self, target: Option<(&str, &str)>, name: &str, value: &Value) {
        let target = target.map(|(kind, name)| (kind, text(name)));
        let what = [("property", raw(name)), ("value", text(&value.to_string()))];
        self.steps.push(map([("do", raw("set"))]
            .into_iter()
            .chain(target)
            .chain(what)));
    }
}

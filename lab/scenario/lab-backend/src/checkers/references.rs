//! Every key in the cluster database belongs to an object that exists, and its values refer only to
//! objects that exist (OM-1, DM-1).

use std::sync::Arc;

use middle::database::{Hive, Value};
use node::DatabaseVersion;
use top::rcm::model::Model;

use super::{Change, Checker, Scene};

/// Checks the invariant `db-references`.
#[derive(Clone, Debug, Default)]
pub(super) struct References {
    /// The database that was checked last, with its groups and resources.
    checked: Option<(DatabaseVersion, Arc<Hive>, Model)>,
}

impl Checker for References {
    fn name(&self) -> &'static str {
        "db-references"
    }

    fn clause(&self) -> &'static str {
        "OM-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::NodeSnapshot(new) = change else {
            return Ok(());
        };
        // Each version (tag) of the database is checked once, on the first member that reaches it.
        let is_checked = matches!(self.checked, Some(((tag, _), ..)) if new.tag <= tag);
        if !new.ready || is_checked {
            return Ok(());
        }
        let of_node = |what| format!("in the database of {}, {what}", scene.node(new.node));
        let (model, touched) = match &self.checked {
            Some((version, old, model)) => {
                let own = scene
                    .snapshot(new.node)
                    .and_then(|it| it.database_at(*version));
                let old = own.unwrap_or(old);
                let model = model.reread(old, &new.hive).map(|(model, _)| model);
                (model, new.hive.touched_since(old))
            }
            None => (Model::read(&new.hive), None),
        };
        let model = model.map_err(|error| of_node(error.to_string()))?;
        let all = || new.hive.keys().keys().map(|it| &**it).collect();
        for key in touched.unwrap_or_else(all) {
            check_key(&new.hive, &model, key).map_err(of_node)?;
        }
        self.checked = Some((new.database_version(), Arc::clone(&new.hive), model));
        Ok(())
    }
}

fn check_key(hive: &Hive, model: &Model, key: &str) -> Result<(), String> {
    let has = |name| hive.value(key, name).is_some();
    let mut parts = key.split('\\');
    let exists = match (parts.next(), parts.next(), parts.next()) {
        (Some("Groups" | "Resources" | "Networks"), Some(_), None) => has("Name"),
        (Some("Nodes"), Some(_), None) => has("NodeName"),
        (Some("ResourceTypes"), Some(name), _) => model.type_names().any(|it| it == name),
        _ => !hive.is_deleted(key),
    };
    if !exists {
        return Err(format!("the key {key} belongs to an object that is gone"));
    }
    for (name, value) in hive.values(key) {
        let nodes = match (name, value) {
            ("PossibleOwners" | "PreferredOwners", Value::Texts(nodes)) => nodes.clone(),
            ("DefaultOwner", Value::Dword(node)) => vec![node.to_string()],
            _ => continue,
        };
        let is_gone = |node: &&String| hive.is_deleted(&format!("Nodes\\{node}"));
        let is_own = key.matches('\\').count() == 1;
        if let Some(node) = nodes.iter().find(is_gone).filter(|_| is_own) {
            return Err(format!("{name} of {key} names node {node}, which is gone"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, plan, tag};
    use super::*;

    /// Returns whether the checker accepts a valid database after this value is set in it.
    fn accepts(key: &str, name: &str, value: Value) -> bool {
        let mut harness = Harness::new(References::default());
        let mut snapshot = active(1, 1, &[1, 2, 3]);
        snapshot.hive = Arc::new(plan().hive);
        harness.shows(snapshot.clone());
        assert_eq!(harness.verdict(), Ok(()));
        Arc::make_mut(&mut snapshot.hive).set(key, name, value);
        snapshot.tag = tag(9, 9);
        harness.shows(snapshot);
        harness.verdict().is_ok()
    }

    #[test]
    fn the_key_of_an_object_that_is_gone_is_found() {
        let accepts = |key: &str| accepts(key, "Description", Value::Text("x".to_owned()));
        for kind in ["Groups", "Resources", "Nodes"] {
            assert!(accepts(&format!("{kind}\\1")), "{kind}");
        }
        for gone in [
            "Groups\\9",
            "Nodes\\9",
            "Networks\\9",
            "Resources\\99\\Parameters",
        ] {
            assert!(!accepts(gone), "{gone}");
        }
        assert!(!accepts("ResourceTypes\\Gone"));
    }

    #[test]
    fn an_owner_that_is_no_node_is_found() {
        let owners = |node: &str| Value::Texts(vec![node.to_owned()]);
        assert!(accepts("Groups\\1", "PreferredOwners", owners("3")));
        assert!(!accepts("Groups\\1", "PreferredOwners", owners("4")));
        assert!(!accepts("Groups\\1", "DefaultOwner", Value::Dword(4)));
    }
}

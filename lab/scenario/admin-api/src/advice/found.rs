//! The objects that a check reports.

use crate::snapshot::ResourceInfo;
use crate::{Kind, ObjectRef, Snapshot};

/// The result of a check: `None` if it finds nothing, empty for the whole cluster.
pub(super) type Found = Option<Vec<Object>>;

/// An object at fault.
pub(super) struct Object {
    /// What a report calls it.
    label: String,
    target: ObjectRef,
}

impl Object {
    /// Returns the labels and the targets of a finding.
    pub(super) fn split(objects: Vec<Self>) -> (Vec<String>, Vec<ObjectRef>) {
        if objects.is_empty() {
            let kind = Kind::Cluster;
            let name = None;
            return (Vec::new(), vec![ObjectRef { kind, name }]);
        }
        objects.into_iter().map(|it| (it.label, it.target)).unzip()
    }

    fn new(label: &str, kind: Kind, name: String) -> Self {
        let label = label.to_owned();
        let name = Some(name);
        let target = ObjectRef { kind, name };
        Self { label, target }
    }

    fn resource(label: &str, it: &ResourceInfo) -> Self {
        Self::new(label, Kind::Resource, format!("{}/{}", it.group, it.name))
    }
}

/// Reports the whole cluster, or nothing.
pub(super) fn when(is_so: bool) -> Found {
    is_so.then(Vec::new)
}

/// Reports the objects of one kind that have these names.
pub(super) fn some<'a>(kind: Kind, names: impl Iterator<Item = &'a String>) -> Found {
    any(names.map(|it| Object::new(it, kind, it.clone())))
}

/// Reports resources.
pub(super) fn names<'a>(resources: impl Iterator<Item = &'a ResourceInfo>) -> Found {
    any(resources.map(|it| Object::resource(&it.name, it)))
}

/// Reports the witness, by its server or path.
pub(super) fn witness(snapshot: &Snapshot, label: &str) -> Found {
    Some(vec![Object::resource(label, snapshot.witness()?)])
}

fn any(objects: impl Iterator<Item = Object>) -> Found {
    Some(Vec::from_iter(objects)).filter(|it| !it.is_empty())
}

//! Applies `only-in`. A name range such as `web[1-4]` declares several groups with the same
//! resources, and `only-in` limits a resource to some of these groups.

use super::Names;
use crate::syntax::{Decoder, GroupSpec, LabFile};

/// Removes each resource from the groups that its `only-in` does not list. Also removes it from the
/// dependencies of the other resources in those groups.
pub(crate) fn leave_out(file: &mut LabFile, decoder: &mut Decoder<'_>) {
    let cluster = file.cluster.as_mut();
    let Some(groups) = cluster.and_then(|it| it.groups.as_mut()) else {
        return;
    };
    let names = Names::of("role", groups.entries.iter().map(|it| it.name.clone()));
    for group in &mut groups.entries {
        let left_out = leave_out_of(&group.name, &mut group.value, &names, decoder);
        if !left_out.is_empty() {
            drop_dependencies(&mut group.value, &left_out);
        }
    }
}

fn leave_out_of(
    group: &str,
    spec: &mut GroupSpec,
    names: &Names,
    decoder: &mut Decoder<'_>,
) -> Vec<String> {
    let mut left_out = Vec::new();
    let Some(resources) = &mut spec.resources else {
        return left_out;
    };
    resources.entries.retain(|resource| {
        let Some(only) = &resource.value.only_in else {
            return true;
        };
        let wanted = super::name_list(&only.items, names, decoder);
        let is_here = wanted.iter().any(|(name, _)| name == group);
        // If no name in `only-in` is valid, keep the resource in every group.
        if !is_here && !wanted.is_empty() {
            left_out.push(resource.name.clone());
        }
        is_here || wanted.is_empty()
    });
    left_out
}

/// Removes the resources in `left_out` from all dependency expressions of a group, and drops lists
/// of alternatives that become empty.
fn drop_dependencies(spec: &mut GroupSpec, left_out: &[String]) {
    let resources = spec.resources.iter_mut();
    let resources = resources.flat_map(|named| &mut named.entries);
    for depends in resources.filter_map(|it| it.value.depends.as_mut()) {
        let items = &mut depends.value.0;
        for item in &mut *items {
            item.retain(|name| !left_out.contains(name));
        }
        items.retain(|item| !item.is_empty());
    }
}

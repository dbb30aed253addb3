//! Normalises the spelling of property names. PowerShell ignores case, and its modules differ from
//! the documentation in some names, such as LowerQuorumPriorityNodeId.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use base::Generation;
use base::restype::ResourceKind;
use top::api::Object;

use crate::model::properties::{GROUP, NETWORK, NODE, READ, RESOURCE};

/// Properties that the import reads, but that labs do not have.
const OTHERS: [&str; 7] = [
    "AutoMetric",
    "MigrationExcludeNetworks",
    "NodeHighestVersion",
    "S2DEnabled",
    "SharePath",
    "SharedVolumesRoot",
    "VmStoreRootPath",
];

static NAMES: LazyLock<BTreeMap<String, &str>> = LazyLock::new(|| {
    let objects = [Object::Cluster, NODE, NETWORK, GROUP, RESOURCE];
    let common = objects.iter().flat_map(|object| {
        let releases = Generation::ALL.into_iter();
        releases.flat_map(|it| object.properties(it))
    });
    let private = ResourceKind::ALL
        .iter()
        .flat_map(|it| it.descriptor().properties);
    let names = common
        .chain(private)
        .map(|it| it.name)
        .chain(READ)
        .chain(OTHERS);
    names.map(|it| (it.to_ascii_lowercase(), it)).collect()
});

/// Changes the letter case of a known property name to that in the emulator's property tables.
pub(crate) fn correct(name: &mut String) {
    if let Some(known) = NAMES.get(&name.to_ascii_lowercase()) {
        (*known).clone_into(name);
    }
}

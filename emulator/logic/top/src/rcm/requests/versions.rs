//! Mixed-version clusters: the release of each node, and the cluster's functional level.
//!
//! Facts: the vendor's pages on ClusterFunctionalLevel, NodeHighestVersion, Version Compatibility
//! and Update-ClusterFunctionalLevel; reference section 9 (events 1548 and 1594). A cluster behaves
//! like the release that its functional level names; only an administrator raises the level, once
//! every node runs the next release. Which node logs the events is unsourced. The host manager
//! validates the version of a joining node.

use base::{Generation, NodeId, Notice, ServiceEvent};
use middle::database::{Change, HiveChange, Update, Value};
use middle::settings::NodeSettings;

use super::commands::Refusal;
use crate::api::{Object, code};
use crate::rcm::groups::Groups;
use crate::rcm::report::Then;
use crate::rcm::turn::Turn;

/// The value of the cluster database that names the functional level.
const LEVEL: &str = "Generation";
/// Cluster properties that a newer node reports even before the functional level is raised.
const OF_CLUSTER: [&str; 2] = ["ClusterFunctionalLevel", "ClusterUpgradeVersion"];

/// Records this node's release in the database, if the release has changed. Logs once per run of
/// the cluster service if other nodes run a different release.
pub(crate) fn propose_version(turn: &mut Turn<'_, '_>, groups: &Groups) {
    let me = turn.me();
    let facts = turn.middle();
    let nodes = &facts.settings.nodes;
    let differs = |(id, it): (&NodeId, &NodeSettings)| *id != me && it.version != facts.version;
    if groups.members.is_empty() && nodes.iter().any(differs) {
        let event = ServiceEvent::VersionsMixed;
        turn.notice(Notice::OfService { event });
    }
    if nodes.get(&me).is_some_and(|it| it.version != facts.version) {
        let change = HiveChange::Set {
            key: NodeSettings::key(me),
            name: NodeSettings::VERSION.to_owned(),
            value: Value::Dword(facts.version.highest_version()),
        };
        turn.report.push(vec![Change::Hive(change)], Then::Nothing);
    }
}

/// Returns the change that raises the functional level to the release that all nodes run, including
/// those that are down.
pub(crate) fn validate_level(turn: &Turn<'_, '_>) -> Result<Vec<Change>, Refusal> {
    let settings = &turn.middle().settings;
    let level = settings.generation;
    let behind = settings.nodes.values().filter(|it| it.version <= level);
    let behind: Vec<&str> = behind.map(|it| it.name.as_str()).collect();
    if behind.len() == settings.nodes.len() {
        // No node is newer than the level, so there is nothing to raise.
        return Ok(Vec::new());
    }
    if !behind.is_empty() {
        let reason = format!("{} still runs {level}", behind.join(", "));
        return Err(Refusal(code::UPGRADE_INCOMPATIBLE_VERSIONS, reason));
    }
    if settings.fix_quorum {
        let reason = "the cluster has only forced quorum".to_owned();
        return Err(Refusal(code::UPGRADE_FIX_QUORUM, reason));
    }
    let next = settings.nodes.values().map(|it| it.version).min();
    let change = |next: Generation| {
        Change::Hive(HiveChange::Set {
            key: String::new(),
            name: LEVEL.to_owned(),
            value: Value::Text(next.label().to_owned()),
        })
    };
    Ok(next.map(change).into_iter().collect())
}

/// Logs, on every member, an update that raises the functional level.
pub(crate) fn log_raised_level(turn: &mut Turn<'_, '_>, update: &Update) {
    let raises = |change: &Change| match change {
        Change::Hive(HiveChange::Set { key, name, .. }) => key.is_empty() && name == LEVEL,
        Change::Hive(_) | Change::State(_) => false,
    };
    if update.changes.iter().any(raises) {
        let event = ServiceEvent::FunctionalLevelRaised;
        turn.notice(Notice::OfService { event });
    }
}

/// Returns the release whose declarations apply to a property of an object: this node's own release
/// or the cluster's functional level.
pub(crate) fn table_of(turn: &Turn<'_, '_>, object: &Object, name: &str) -> Generation {
    let facts = turn.middle();
    let own = |it: &&str| it.eq_ignore_ascii_case(name);
    match object {
        Object::Cluster if OF_CLUSTER.iter().any(own) => facts.version,
        _ => facts.settings.generation,
    }
}

/// Refuses to add a server that could never join at functional level `level`. The error number is
/// inferred from its description in the vendor's list of system error codes.
pub(super) fn refuse_incompatible(node: &NodeSettings, level: Generation) -> Result<(), Refusal> {
    if node.version.fits(level) {
        return Ok(());
    }
    let NodeSettings { name, version, .. } = node;
    let reason = format!(
        "{name} runs {version} and cannot join at functional level {level}; install {level} on it"
    );
    Err(Refusal(code::INCOMPATIBLE_VERSIONS, reason))
}

/// Returns a version property, derived from the functional level or the node's release.
pub(crate) fn property(turn: &Turn<'_, '_>, object: &Object, name: &str) -> Option<Value> {
    let settings = &turn.middle().settings;
    let level = settings.generation;
    let of = |node: &NodeId| settings.nodes.get(node).map(|it| it.version);
    Some(Value::Dword(match (name, object) {
        ("ClusterFunctionalLevel", Object::Cluster) => level.functional_level(),
        ("ClusterUpgradeVersion", Object::Cluster) => level.upgrade_version(),
        ("NodeLowestVersion", Object::Node { node }) => of(node)?.lowest_version(),
        ("MajorVersion", Object::Node { node }) => of(node)?.system_version().0,
        ("MinorVersion", Object::Node { node }) => of(node)?.system_version().1,
        ("BuildNumber", Object::Node { node }) => of(node)?.system_version().2,
        _ => return None,
    }))
}

//! Tells which resource, role and node a row (log entry) is about.

use base::restype::{ResourceKind, Runner};
use logs::{Code, CodeKind, Fact, Kind, Level, Logs, Provider, Time};

/// The maximum number of rows that one search examines.
pub(crate) const SEARCH_MAX: usize = 2_000;
/// ERROR_ACCOUNT_DISABLED.
pub(crate) const ACCOUNT_DISABLED: u32 = 1331;

/// Returns the rows of a period, the newest first. Of very many, only the newest.
pub(crate) fn backwards(
    logs: &Logs,
    first: Time,
    last: Time,
) -> impl Iterator<Item = &Fact> + Clone {
    logs.between(first, last).iter().rev().take(SEARCH_MAX)
}

/// Returns the rows of a period. Of very many, only the oldest.
pub(crate) fn forwards(
    logs: &Logs,
    first: Time,
    last: Time,
) -> impl Iterator<Item = &Fact> + Clone {
    logs.between(first, last).iter().take(SEARCH_MAX)
}

/// Returns a name without what Windows adds to it for the resource of a virtual machine, or for the
/// service of SQL Server's default instance.
pub(crate) fn stem(name: &str) -> &str {
    let prefixes = [
        "Virtual Machine Configuration ",
        "Virtual Machine ",
        "SCVMM ",
    ];
    prefixes
        .iter()
        .find_map(|it| name.strip_prefix(it))
        .or(name.strip_suffix(" (MSSQLSERVER)"))
        .unwrap_or(name)
}

/// Returns the stem of the resource that a row names.
pub(crate) fn resource(fact: &Fact) -> Option<&str> {
    fact.subject
        .as_deref()
        .filter(|_| !fact.kind.is_about_node())
        .map(stem)
}

/// Returns the stems of the resource and the role that a row names.
pub(crate) fn objects(fact: &Fact) -> impl Iterator<Item = &str> {
    resource(fact)
        .into_iter()
        .chain(fact.role.as_deref().map(stem))
}

pub(crate) fn mentions(fact: &Fact, name: &str) -> bool {
    fact.quote.as_ref().is_some_and(|it| it.mentions(name))
}

/// Returns the family of a row's event; empty for other rows.
pub(crate) fn family(fact: &Fact) -> &'static str {
    fact.entry().map_or(
        if fact.provider() == Provider::Ndis {
            "adapter"
        } else {
            ""
        },
        |it| it.family,
    )
}

/// Returns whether one node may have written both rows: a writer is unknown, or one has a name and
/// the other a number.
pub(crate) fn may_share_node(one: &Fact, other: &Fact) -> bool {
    one.node
        .as_ref()
        .zip(other.node.as_ref())
        .is_none_or(|(a, b)| a == b || a.starts_with("node ") != b.starts_with("node "))
}

/// Returns the numbers of the nodes in a row about a membership view, or about lost quorum.
pub(crate) fn member_numbers(row: &Fact) -> impl Iterator<Item = u32> {
    let words = row.detail.iter().flat_map(|it| it.split_whitespace());
    words.filter_map(|it| it.parse().ok())
}

/// Returns whether a row says that a resource or role is online.
pub(crate) fn is_online(fact: &Fact) -> bool {
    fact.kind == Kind::ResourceOnline
        || matches!(
            fact.kind,
            Kind::ResourceState | Kind::RoleState | Kind::ReplicaState
        ) && matches!(fact.detail.as_deref(), Some("Online" | "PRIMARY_NORMAL"))
}

/// Returns whether an error of a network name's account keeps that name offline. Most do not.
pub(crate) fn keeps_name_offline(fact: &Fact) -> bool {
    fact.kind == Kind::NameAccount && fact.text().contains("cannot be brought online")
}

/// Returns whether a row says that the computer account of a network name is disabled.
pub(crate) fn tells_of_disabled_account(fact: &Fact) -> bool {
    let is_code = |it: Code| it.kind == CodeKind::Win32 && it.value & 0xffff == ACCOUNT_DISABLED;
    matches!(fact.event, Some(1686..=1688)) || fact.code().is_some_and(is_code)
}

/// Returns whether a row says that a whole role is online.
pub(crate) fn is_role_online(fact: &Fact) -> bool {
    fact.kind == Kind::RoleState && is_online(fact)
}

/// Returns the type of a row's resource, or else its name, which by default begins with the type.
fn type_or_name<'a>(logs: &'a Logs, fact: &'a Fact) -> Option<&'a str> {
    let name = fact.subject.as_ref()?;
    Some(logs.types.get(name).unwrap_or(name))
}

/// The groups of resource types that depend on the same parts of their node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Category {
    Disk,
    Address,
    Name,
    Guest,
    SqlServer,
    Other,
}

impl Category {
    /// Goes by the type of a row's resource, or else by its default name or the row's event.
    pub(crate) fn of(logs: &Logs, fact: &Fact) -> Self {
        let stated = fact
            .detail
            .as_deref()
            .filter(|_| fact.kind == Kind::ResourceFailed);
        let text = fact
            .quote
            .as_ref()
            .and_then(|it| it.resource_type())
            .or(stated)
            .or(type_or_name(logs, fact))
            .unwrap_or_default();
        let runner = ResourceKind::ALL
            .iter()
            .find(|it| text.starts_with(it.label()))
            .map(|it| it.runner());
        match (family(fact), fact.provider()) {
            (_, Provider::SqlServer) => Self::SqlServer,
            (_, Provider::HyperV) => Self::Guest,
            ("disk" | "volume" | "storage" | "file-system", _) => Self::Disk,
            ("address" | "duplicate", _) => Self::Address,
            ("account" | "dns", _) => Self::Name,
            _ if matches!(runner, Some(Runner::Machine { .. })) => Self::Guest,
            _ if text.contains("Disk") || text == "Storage Pool" => Self::Disk,
            _ if text.contains(" Address") => Self::Address,
            _ if text.contains(" Name") => Self::Name,
            _ if matches!(runner, Some(Runner::SqlServer { .. })) => Self::SqlServer,
            _ => Self::Other,
        }
    }
}

/// Returns whether a row is about the resource of a failover cluster instance, by its type or by
/// the name of the default instance.
pub(crate) fn is_clustered_instance(logs: &Logs, fact: &Fact) -> bool {
    let label = type_or_name(logs, fact);
    let kind = ResourceKind::ALL
        .iter()
        .find(|it| Some(it.label()) == label);
    kind.is_some_and(|it| it.runner() == Runner::SqlServer { replicated: false })
}

/// Returns whether a row has the level of an error, or none.
pub(crate) fn is_severe(fact: &Fact) -> bool {
    fact.quote
        .as_ref()
        .is_some_and(|it| it.level.is_none_or(|it| it > Level::Warning))
}

/// Returns whether a row is a critical event.
pub(crate) fn is_critical(fact: &Fact) -> bool {
    let level = fact.quote.as_ref().and_then(|it| it.level);
    level == Some(Level::Critical)
}

/// Returns whether a row says that the data movement of a database or replica is suspended.
pub(crate) fn is_suspension(fact: &Fact) -> bool {
    matches!(fact.kind, Kind::DataMovement | Kind::ReplicaMovement)
        && fact.detail.as_deref() != Some("resumed")
}

/// Returns ` on NODE` for the node of a row, if that is known.
pub(crate) fn place(fact: &Fact) -> String {
    on(fact.node.as_deref())
}

/// Returns ` on PLACE` for a sentence, or an empty string if the place is unknown.
pub(crate) fn on(place: Option<&str>) -> String {
    place.map(|it| format!(" on {it}")).unwrap_or_default()
}

/// Returns whether `node` is the name of a node, and not its number or address.
pub(crate) fn is_node_name(logs: &Logs, node: &str) -> bool {
    logs.nodes.iter().any(|it| **it == *node)
}

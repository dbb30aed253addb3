//! Finds when each node was last a member of a cluster with quorum.

use std::collections::{BTreeMap, BTreeSet};

use lab_file::model::core::CORE_GROUP;
use logs::{Fact, Kind, Logs, Provider, Time};

use crate::finding::Facts;
use crate::nodes::{is_quorum_loss, subjects};
use crate::objects::{forwards, is_online, is_role_online, member_numbers};
use crate::{Class, Incident};

/// The seconds after its loss in which a node may still log what only a member does.
pub(super) const LINGERS: i64 = 30;

/// The rows with which a node is out of the cluster.
const LEAVES: [Kind; 3] = [Kind::NodeLost, Kind::NodeRemoved, Kind::StopRequested];

/// What the rows show of each node; `None` is a writer without a name.
#[derive(Default)]
pub(super) struct Membership<'a> {
    /// When each node last logged what only a member does.
    active: BTreeMap<Option<&'a str>, Time>,
    /// When each node last joined.
    joined: BTreeMap<Option<&'a str>, Time>,
}

/// Returns whether only a member of a cluster with quorum writes such a row. A node that has won
/// the witness may still lack votes.
pub(super) fn is_of_member(fact: &Fact) -> bool {
    use Kind::{FailoverStarted, ResourceFailed, RoleFailed, RoleMoved, ThresholdReached};
    fact.provider() != Provider::SqlServer && is_online(fact)
        || matches!(fact.kind, RoleMoved | FailoverStarted)
        || matches!(fact.kind, ResourceFailed | RoleFailed | ThresholdReached)
            && fact.role.as_deref() != Some(CORE_GROUP)
}

/// Returns whether the writer of a row has found no cluster, and could not form one.
pub(super) fn fails_to_form(fact: &Fact) -> bool {
    fact.kind == Kind::JoinFailed && matches!(fact.event, Some(1092 | 1561 | 1573 | 5398))
}

/// Returns whether the writer of a row is no member after it.
pub(crate) fn is_exit(fact: &Fact) -> bool {
    use Kind::{ServiceCrashed, ServiceHalted, ServiceRestarted, ServiceStopped};
    is_quorum_loss(fact)
        || fails_to_form(fact)
        || [
            ServiceCrashed,
            ServiceHalted,
            ServiceRestarted,
            ServiceStopped,
        ]
        .contains(&fact.kind)
}

/// Returns the nodes of a view whose names are known.
fn members<'a>(logs: &'a Logs, view: &'a Fact) -> impl Iterator<Item = Option<&'a str>> {
    member_numbers(view).filter_map(|it| Some(Some(&**logs.numbered.get(&it)?)))
}

impl<'a> Membership<'a> {
    /// Follows the rows up to a time.
    pub(super) fn until(logs: &'a Logs, end: Time) -> Self {
        let mut all = Self::default();
        let mut out = BTreeSet::new();
        let mut views = BTreeMap::<_, &Fact>::new();
        for fact in logs.between(Time(i64::MIN), end) {
            let writer = fact.node.as_deref();
            match fact.kind {
                Kind::NodeJoined | Kind::SqlSeesQuorum | Kind::Reconnected => {
                    all.join([fact.subject.as_deref().or(writer)], fact.at);
                }
                _ if is_of_member(fact) => {
                    let nodes = subjects(fact).map(Some).chain([writer]);
                    all.active.extend(nodes.map(|it| (it, fact.at)));
                }
                Kind::View => {
                    views.insert(writer, fact);
                    if !out.contains(&writer) {
                        all.join(members(logs, fact).filter(|it| *it != writer), fact.at);
                    }
                    continue;
                }
                _ => {
                    out.extend(is_exit(fact).then_some(writer));
                    continue;
                }
            }
            out.remove(&writer);
            // Before 2016 nodes that form a cluster log only their view. It has quorum if one of
            // them acts as a member.
            if let Some(own) = views.remove(&writer) {
                let is_same =
                    |it: &Fact| it.detail == own.detail && it.at.since(own.at).abs() < 5.0;
                let others = views
                    .extract_if(.., |_, it| is_same(it))
                    .map(|(node, _)| node);
                all.join(others.chain([writer]).chain(members(logs, own)), own.at);
            }
        }
        all
    }

    fn join(&mut self, nodes: impl IntoIterator<Item = Option<&'a str>>, at: Time) {
        for node in nodes {
            let last = self.joined.entry(node).or_insert(at);
            *last = at.max(*last);
        }
    }

    /// Returns whether a node that was lost at a time has been a member since.
    pub(super) fn has_after(&self, node: Option<&str>, at: Time) -> bool {
        let is_active = |it: &Time| *it > at.plus(LINGERS);
        self.joined.get(&node).is_some_and(|it| *it >= at)
            || self.active.get(&node).is_some_and(is_active)
    }

    /// Returns when a node last joined.
    pub(super) fn joined(&self, node: &str) -> Option<Time> {
        let is_it = |name: &str| name.eq_ignore_ascii_case(node);
        let (_, at) = self
            .joined
            .iter()
            .find(|(name, _)| name.is_some_and(is_it))?;
        Some(*at)
    }
}

/// Returns the nodes that earlier `incidents` had left out of the cluster when `incident` began.
/// Only whole logs show that a node has not joined again.
pub(crate) fn lost_before(logs: &Logs, incidents: &[Incident], incident: &Incident) -> Vec<String> {
    let Some(start) = incident.start else {
        return Vec::new();
    };
    let members = Membership::until(logs, start);
    let mut lost = BTreeSet::new();
    for earlier in incidents.iter().filter(|it| it.class != Class::Network) {
        let Some(at) = earlier.start.filter(|it| it.plus(LINGERS) < start) else {
            continue;
        };
        let mut rows = forwards(logs, at, start).of(&LEAVES);
        if rows.any(|it| logs.files[it.file].is_whole) {
            lost.extend(
                earlier
                    .nodes
                    .iter()
                    .filter(|it| !members.has_after(Some(it), at)),
            );
        }
    }
    let others = lost.into_iter().filter(|it| !incident.nodes.contains(it));
    others.cloned().collect()
}

/// Returns the nodes that were drained before `end` and have got no role since, and so are probably
/// still paused. No row states that a node is resumed.
pub(crate) fn drained(logs: &Logs, end: Time) -> BTreeSet<&str> {
    let mut nodes = BTreeSet::new();
    for fact in logs.between(Time(i64::MIN), end) {
        let writer = fact.node.as_deref();
        let target = fact.subject.as_deref();
        let owner = match fact.kind {
            Kind::RoleMoved => target,
            _ => writer.filter(|_| is_role_online(fact)),
        };
        owner.inspect(|it| _ = nodes.remove(it));
        nodes.extend(match (fact.kind, fact.detail.as_deref()) {
            (Kind::NodeDrained, _) => writer,
            (Kind::RoleMoved, Some("Drain")) => fact.object.as_deref(),
            _ => None,
        });
    }
    nodes
}

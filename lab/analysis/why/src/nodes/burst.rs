//! A burst of rows (log entries) about nodes: which node lost which, when the heartbeats stopped,
//! and what followed. The *silence* is the time in which a node's heartbeats were missing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use logs::{Fact, Kind, Logs, Time};

use crate::finding::{Facts, and, span, values};
use crate::objects::{is_node_name, member_numbers};

/// The rows with which a node reports that it has lost another.
pub(crate) const LOSSES: [Kind; 3] = [Kind::NodeLost, Kind::NodeRemoved, Kind::NodeIsolated];
/// The rows with which a node reports trouble on a route.
pub(super) const ROUTES: [Kind; 3] = [Kind::HeartbeatsMissed, Kind::RouteLost, Kind::Reconnected];
/// Nodes that are lost within this many seconds count as lost together.
pub(super) const TOGETHER: i64 = 30;
/// The time after a burst that is searched for a node's return, in seconds.
const RETURN_MAX: i64 = 3_600;
/// The time before a burst that is searched for a node that was missing already, in seconds.
const EARLIER_MAX: i64 = 48 * 3_600;
/// The maximum number of rows that are examined in the search after a burst, or in that before it.
const SEARCH_MAX: usize = 20_000;

/// Returns the nodes that a row is about.
pub(crate) fn subjects(fact: &Fact) -> impl Iterator<Item = &str> {
    let subject = fact
        .subject
        .as_deref()
        .filter(|_| fact.kind.is_about_node());
    subject.into_iter().flat_map(|nodes| nodes.split(", "))
}

/// Returns the number of missed heartbeats after which a route counts as lost. It is stated in
/// these rows, or else derived from the time between the warning about missed heartbeats and the
/// lost route, at one heartbeat a second.
pub(crate) fn heartbeat_threshold(facts: &[Fact]) -> Option<u64> {
    let stated = facts
        .first_of(Kind::RouteThreshold)
        .and_then(|it| it.detail.as_ref()?.parse().ok());
    stated.or_else(|| {
        let (warning, gap) = warning_gap(facts)?;
        // The warning comes after two heartbeats, or else after two fifths of the threshold.
        let threshold = if is_at_two(warning) {
            gap + 2.0
        } else {
            gap / 0.6
        };
        Some(
            Duration::try_from_secs_f64(threshold.round())
                .ok()?
                .as_secs(),
        )
    })
}

/// Returns how many members were left when quorum was lost, if one of these rows says that.
pub(crate) fn members_left<'a>(facts: impl IntoIterator<Item = &'a Fact>) -> Option<usize> {
    let mut rows = facts.of(&[Kind::QuorumLost]);
    rows.find_map(|fact| Some(fact.detail.as_ref()?.split(' ').count()))
}

/// Returns the warning about missed heartbeats that precedes the first lost route, with the seconds
/// between the two.
fn warning_gap<'a>(facts: impl IntoIterator<Item = &'a Fact> + Clone) -> Option<(&'a Fact, f64)> {
    let loss = facts
        .clone()
        .of(&[Kind::RouteLost, Kind::NodeLost])
        .next()?;
    let warnings = facts.of(&[Kind::HeartbeatsMissed]);
    let warning =
        warnings.filter(|it| it.at < loss.at && it.node == loss.node && it.detail.is_some());
    let warning = warning
        .last()
        .filter(|it| it.resolution.is_some_and(|step| step < 1_000))?;
    Some((warning, loss.at.since(warning.at)))
}

/// Returns whether a warning came after two missed heartbeats, as it does before Windows Server
/// 2016.
fn is_at_two(warning: &Fact) -> bool {
    warning.detail.as_deref() == Some("two")
}

/// Rows about nodes that follow each other closely.
pub(super) struct Burst<'a> {
    pub(super) logs: &'a Logs,
    /// The rows of the burst; at least one.
    pub(super) facts: Vec<&'a Fact>,
    /// The first row that reports a lost node.
    pub(super) loss: Option<&'a Fact>,
    /// The nodes whose heartbeats stopped, as seen by the side that kept quorum.
    pub(super) silent: Vec<&'a str>,
    /// When the heartbeats stopped, as far as the rows show.
    pub(super) start: Time,
}

impl<'a> Burst<'a> {
    pub(super) fn new(logs: &'a Logs, facts: Vec<&'a Fact>) -> Option<Self> {
        let first = *facts.first()?;
        let all = || facts.iter().copied();
        let loss = all().of(&LOSSES).next();
        let losers = BTreeSet::from_iter(all().of(&[Kind::QuorumLost]).map(|fact| &fact.node));
        let kinds: &[Kind] = if loss.is_some() { &LOSSES } else { &ROUTES };
        let began = all().of(kinds).next().unwrap_or(first).at;
        let reports = || all().of(kinds).filter(|it| it.at <= began.plus(TOGETHER));
        // The side that has lost the fewest nodes is the larger one.
        let mut lost: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        reports().for_each(|it| lost.entry(&it.node).or_default().extend(subjects(it)));
        // This row's writer is the node that is believed; the quorum witness is not meant.
        let witness = reports().min_by_key(|it| (losers.contains(&it.node), lost[&it.node].len()));
        let is_other = |fact: &Fact| {
            let witness = witness.and_then(|it| it.node.as_deref());
            witness.is_some() && subjects(fact).any(|node| Some(node) == witness)
        };
        let others = BTreeSet::from_iter(reports().filter(|it| is_other(it)).map(|it| &it.node));
        let of_side = reports().filter(|it| !others.contains(&it.node));
        let mut silent = BTreeSet::from_iter(of_side.flat_map(subjects));
        if silent.is_empty() {
            silent.extend(all().of(&ROUTES).next().into_iter().flat_map(subjects));
        }
        let start = match warning_gap(all()) {
            Some((warning, _)) if is_at_two(warning) => warning.at.plus(-2),
            Some((warning, gap)) => {
                // Two fifths of the threshold pass before the warning, and three after it.
                let missed = Duration::from_secs_f64(gap / 1.5).as_millis();
                Time(warning.at.0 - i64::try_from(missed).unwrap_or(0))
            }
            None => first.at,
        };
        Some(Self {
            silent: prefer_names(logs, silent),
            start: start.min(first.at),
            logs,
            facts,
            loss,
        })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &'a Fact> + Clone {
        self.facts.iter().copied()
    }

    /// Returns when the first node was lost, or else the time of the first row.
    pub(super) fn noticed(&self) -> Time {
        self.loss
            .or(self.all().next())
            .map_or(self.start, |fact| fact.at)
    }

    /// Returns the rows of all kinds from just before the silence until just after the loss.
    pub(super) fn around(&self) -> &'a [Fact] {
        self.logs
            .between(self.start.plus(-2), self.noticed().plus(TOGETHER))
    }

    /// Returns the rows of all kinds from the start of the silence on.
    pub(super) fn later(&self) -> impl Iterator<Item = &'a Fact> + use<'a> {
        self.logs
            .between(self.start, self.noticed().plus(RETURN_MAX))
            .iter()
            .take(SEARCH_MAX)
    }

    pub(super) fn is_by_silent(&self, fact: &Fact) -> bool {
        fact.node
            .as_deref()
            .is_some_and(|node| self.silent.contains(&node))
    }

    pub(super) fn is_about_silent(&self, fact: &Fact) -> bool {
        subjects(fact).any(|node| self.silent.contains(&node))
    }

    pub(super) fn silent_words(&self) -> String {
        and(self.silent.iter().copied()).unwrap_or_else(|| "another node".to_owned())
    }

    pub(super) fn silent_nodes(&self) -> Vec<String> {
        self.silent.iter().map(|node| (*node).to_owned()).collect()
    }

    /// Returns the nodes that reported the silence.
    pub(super) fn observers(&self) -> String {
        let reports = self
            .all()
            .filter(|fact| self.is_about_silent(fact) && !self.is_by_silent(fact));
        let writers = reports.filter_map(|fact| fact.node.as_deref());
        let writers = prefer_names(self.logs, writers.collect());
        and(writers).unwrap_or_else(|| "this node".to_owned())
    }

    /// Returns how many members were left when quorum was lost.
    pub(super) fn members_left(&self) -> Option<usize> {
        members_left(self.all())
    }

    /// Returns the seconds from the start of the silence to the first row that shows a silent node
    /// running again.
    pub(super) fn absence(&self) -> Option<f64> {
        let signs = [
            Kind::RouteUp,
            Kind::PeerConnects,
            Kind::Reconnected,
            Kind::NodeJoined,
        ];
        let back = self
            .later()
            .filter(|fact| fact.at > self.start)
            .find(|fact| {
                let is_sign = signs.contains(&fact.kind) && self.is_about_silent(fact);
                let has_quorum = matches!(fact.kind, Kind::SqlSeesQuorum | Kind::NodeJoined);
                is_sign || has_quorum && fact.subject.is_none() && fact.at > self.noticed()
            });
        back.filter(|fact| fact.resolution.is_some())
            .map(|fact| fact.at.since(self.start))
    }

    /// Returns whether a silent node came back without a restart of Windows.
    pub(super) fn has_kept_running(&self) -> bool {
        self.absence().is_some_and(|seconds| {
            let absent = self
                .later()
                .take_while(|it| it.at.since(self.start) <= seconds);
            !absent
                .of(&[Kind::UncleanShutdown, Kind::ShutdownRequested])
                .any(|it| self.is_by_silent(it))
        })
    }

    /// Returns sentences about the other observations in the rows.
    pub(super) fn details(&self) -> Vec<String> {
        let around = self.around();
        let count = around
            .first_of(Kind::HeartbeatCount)
            .and_then(|it| it.detail.as_ref());
        let count = count.map(|it| format!("{} heartbeats were missed.", it.replace('/', " of ")));
        let networks = values(self.all().of(&[Kind::RouteLost]), |fact| &fact.detail);
        let networks = networks.map(|it| format!("The routes over {it} were lost."));
        // Search before the start too: Windows 2000 logs its arbitration before it reports the lost
        // interfaces.
        let near = self
            .logs
            .between(self.start.plus(-10), self.noticed().plus(TOGETHER));
        let kept = near.first_of(Kind::WitnessWon).map(|fact| {
            let node = fact.node.as_deref().unwrap_or("This node");
            format!("{node} won the arbitration for the witness or quorum disk, and went on.")
        });
        let newer = self.all().first_of(Kind::WitnessNewer).map(|_| {
            "The witness was reached, and had a newer tag: the other side had won it.".to_owned()
        });
        let quarantined = values(self.all().of(&[Kind::NodeQuarantined]), |fact| {
            &fact.subject
        });
        let quarantined =
            quarantined.map(|it| format!("{it} had left too often, and was quarantined."));
        let stop = self.all().first_of(Kind::StopRequested).map(|fact| {
            let node = fact
                .subject
                .as_deref()
                .or(fact.node.as_deref())
                .unwrap_or("a node");
            format!("Only afterwards was the cluster service on {node} told to stop.")
        });
        let all = [
            count,
            networks,
            kept,
            newer,
            self.quorum(),
            self.missing_before(),
            quarantined,
            stop,
        ];
        all.into_iter().flatten().collect()
    }

    fn quorum(&self) -> Option<String> {
        let rows = || self.all().of(&[Kind::QuorumLost]);
        let first = rows().next()?;
        let losers = prefer_names(
            self.logs,
            rows().filter_map(|it| it.node.as_deref()).collect(),
        );
        let mut text = format!(
            "{} lost quorum",
            and(losers).unwrap_or_else(|| "This node".into())
        );
        let loss = self.all().of(&[Kind::RouteLost, Kind::NodeLost]).next();
        if let Some(loss) = loss.filter(|loss| loss.at < first.at && first.resolution == Some(1)) {
            text += &format!(
                " {} after the first lost route",
                span(first.at.since(loss.at))
            );
        }
        if let Some((row, left)) = rows().find_map(|it| Some((it, it.detail.as_deref()?))) {
            let name = |it| Some(&**self.logs.numbered.get(&it)?);
            let names: Option<Vec<_>> = member_numbers(row).map(name).collect();
            text += &match names.and_then(and) {
                Some(names) => format!(", with {names} left"),
                None => format!(", with these node numbers left: {left}"),
            };
        }
        if self
            .members_left()
            .is_some_and(|left| left > self.silent.len() + 1)
        {
            text += ". The nodes that the rows name do not explain that: more must have been lost";
        }
        Some(text + ".")
    }

    /// Returns the last failed attempt, before the burst, to reach a node that is not among the
    /// silent nodes and has not joined since.
    pub(super) fn earlier_absence(&self) -> Option<&'a Fact> {
        let earlier = self.logs.between(self.start.plus(-EARLIER_MAX), self.start);
        let mut joined = BTreeSet::new();
        earlier.iter().rev().take(SEARCH_MAX).find(|fact| {
            joined.extend(subjects(fact).filter(|_| fact.kind == Kind::NodeJoined));
            let is_missing = subjects(fact).any(|node| !joined.contains(node));
            fact.kind == Kind::NodeNotReached && is_missing && !self.is_about_silent(fact)
        })
    }

    fn missing_before(&self) -> Option<String> {
        let attempt = self.earlier_absence()?;
        let before = span(self.start.since(attempt.at));
        let node = attempt.subject.as_ref()?;
        Some(format!(
            "{node} had been unreachable {before} earlier, and no row shows it back."
        ))
    }
}

/// Returns only one form of the references in `nodes`: names, numbers or addresses, whichever form
/// is most frequent. The three forms probably refer to the same nodes; names win a tie.
fn prefer_names<'a>(logs: &Logs, nodes: BTreeSet<&'a str>) -> Vec<&'a str> {
    let is_name = |node: &&str| is_node_name(logs, node);
    let (names, others): (Vec<&str>, Vec<&str>) = nodes.into_iter().partition(is_name);
    let (numbers, addresses): (Vec<&str>, Vec<&str>) =
        others.into_iter().partition(|it| it.starts_with("node "));
    [addresses, numbers, names]
        .into_iter()
        .max_by_key(Vec::len)
        .unwrap_or_default()
}

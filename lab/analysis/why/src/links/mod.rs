//! Decides whether one *finding* (a conclusion from related rows, or log entries) explains another,
//! which then joins its incident. That takes an owner, a dependency, a volume or quorum; time alone
//! links nothing.

mod nodes;

use logs::{Fact, Kind, Logs, Provider, Recurrence};

use crate::finding::{ABSENCE_MAX, BurstFinding, Facts};
use crate::objects::{Category, backwards, family, is_online, may_share_node, mentions, resource};
use crate::reasons::{VAGUE_ERRORS, has_lost_owner, is_below};
use crate::resources::{is_witness, went_on_starting};
use crate::{Cause, Class};

/// The maximum time between a cause's last row and its consequence, in seconds. It covers the 240 s
/// for which an isolated node keeps its virtual machines.
const REACH: i64 = 270;
/// The seconds in which the roles of a node that has ended are stopped there, and taken over.
const TAKEOVER: i64 = 30;
/// Rows within this many seconds are of one moment.
pub(crate) const MOMENT: i64 = 5;
/// How long a virtual machine waits for its storage, and a node for the witness, in seconds.
const WAIT: i64 = 100;

/// The errors of Windows with which a file on a lost volume is not found or not read.
const PATH_ERRORS: [u32; 8] = [2, 3, 21, 53, 55, 64, 1117, 1167];

/// The resource with the cluster's own name, in several languages.
const CLUSTER_NAME: [&str; 4] = [
    "Cluster Name",
    "Clustername",
    "Nom du cluster",
    "クラスター名",
];

/// Returns by how many seconds the first row of `finding` may come after the first row of one of
/// its consequences. For example, a lease expires before the missed heartbeats that share its cause
/// are reported. This value also orders findings of the same time.
pub(crate) fn lead(finding: &BurstFinding<'_>) -> i64 {
    let is_events_only = finding.facts.iter().all(|fact| fact.event.is_some());
    let has_onset = finding
        .facts
        .iter()
        .any(|fact| fact.kind == Kind::HeartbeatsMissed);
    let lead = match finding.class {
        // Events without times have no order. Use a value below the 20 of a paused volume, so that
        // a lost node is not taken for the cause of the pause.
        Class::NodeLost if !finding.is_timed() && is_events_only => 16,
        Class::NodeLost if has_onset || finding.cause == Cause::InterfaceFailed => 25,
        Class::NodeLost => 60,
        Class::Storage => 20,
        Class::Deadlock => 15,
        Class::ServiceEnded | Class::Quorum => 14,
        Class::None => 13,
        Class::SqlHealth => 12,
        Class::Network => 25,
        Class::Name => 10,
        Class::Witness | Class::Resource => 3,
        Class::Online | Class::Join => 2,
        Class::Failure => 1,
        Class::Offline | Class::Threshold => 0,
        Class::Move | Class::Error => -MOMENT,
    };
    let step = finding.facts.first().and_then(|fact| fact.resolution);
    lead + i64::from(step.filter(|_| lead > 1).unwrap_or(0) / 1_000)
}

/// A finding, and one that may follow from it.
pub(crate) struct Link<'l, 'a> {
    logs: &'a Logs,
    cause: &'l BurstFinding<'a>,
    effect: &'l BurstFinding<'a>,
    /// The first rows of the two.
    origin: &'a Fact,
    row: &'a Fact,
}

impl<'l, 'a> Link<'l, 'a> {
    /// Returns `None` if the two are too far apart.
    pub(crate) fn between(
        logs: &'a Logs,
        cause: &'l BurstFinding<'a>,
        effect: &'l BurstFinding<'a>,
    ) -> Option<Self> {
        let link = Self {
            logs,
            cause,
            effect,
            origin: cause.facts.first()?,
            row: effect.facts.first()?,
        };
        let is_near = link.is_within(REACH) || link.is_within(ABSENCE_MAX) && link.may_be_late();
        is_near.then_some(link)
    }

    /// Returns whether the effect is of a kind that may come long after its cause.
    fn may_be_late(&self) -> bool {
        let cause = self.cause;
        let effect = self.effect;
        let is_retry = effect.class == Class::Online
            && self.origin.subject == self.row.subject
            && matches!(cause.class, Class::Online | Class::Storage);
        // A role may wait for an administrator to take it over from its lost node.
        let is_takeover = || {
            let mut details = effect.facts.iter().map(|it| it.detail.as_deref());
            !cause.nodes.is_empty() && details.any(|it| it == Some("NodeDown"))
        };
        // Only a whole log shows that nothing has recovered in between.
        matches!(effect.class, Class::Join | Class::Quorum)
            || self.logs.files[self.row.file].is_whole
                && (is_retry || is_takeover() || self.is_of_witness())
    }

    /// Returns whether the cause explains the effect.
    pub(crate) fn holds(&self) -> bool {
        use Class as C;
        let is_of_role = matches!(
            self.effect.class,
            C::Resource | C::Witness | C::Online | C::Failure | C::Offline | C::Move | C::Error
        );
        let is_local = may_share_node(self.origin, self.row);
        // The first arm that fits decides. Only lost quorum explains the loss of a node, and only a
        // failed witness an exceeded threshold. Requested moves have the class `None`.
        match (self.cause.class, self.effect.class) {
            _ if self.cause.is_notice => false,
            _ if self.is_passed_by_start() => false,
            (C::Join, C::Join) => is_local && self.is_within(WAIT),
            _ if self.is_of_witness() && !self.is_witness_back() => true,
            (_, C::Threshold) | (C::Threshold | C::Error | C::Join, _) => false,
            (C::Quorum, C::NodeLost | C::ServiceEnded) => {
                self.effect
                    .nodes
                    .iter()
                    .all(|it| self.cause.nodes.contains(it))
                    && !self.has_rejoined()
            }
            (_, C::NodeLost | C::ServiceEnded) => false,
            (C::NodeLost | C::ServiceEnded | C::Quorum, _) => self.by_node() && !self.was_over(),
            (C::Network, C::Name | C::Join) => self.by_network(),
            (C::Network, _) => is_of_role && self.by_network(),
            (_, C::Quorum) => self.is_within(WAIT) && self.is_of_quorum(self.origin),
            (C::None, C::Offline) => self.by_role() || self.is_part_of_move(),
            (C::None, C::None) => self.row.kind == Kind::ResourceState && self.is_part_of_move(),
            (C::None | C::Offline, C::Error) => self.effect.is_notice && self.by_role(),
            (C::None | C::Offline, effect) => effect == C::Offline && self.by_role(),
            (C::Storage, C::Storage | C::SqlHealth | C::Deadlock) => {
                self.by_role() || is_local && self.by_storage()
            }
            (C::SqlHealth, C::SqlHealth) => self.is_within(MOMENT) && self.by_role(),
            (C::Deadlock, C::SqlHealth | C::Deadlock) => {
                self.by_role() || is_local && self.by_host()
            }
            (C::Name, C::Name) => self.has_same_error(),
            _ if !is_of_role => false,
            _ if self.by_role() => true,
            (C::Online | C::Resource | C::Failure | C::SqlHealth | C::Witness | C::Storage, _)
                if is_local && self.is_reaction() =>
            {
                true
            }
            (C::Storage, _) => is_local && self.by_storage() || self.by_lost_volume(),
            (C::Online | C::Failure, _) if self.has_same_error() => true,
            (C::Deadlock | C::Failure, _) => is_local && self.by_host(),
            // A witness share is opened with the cluster's account.
            (C::Name, _) => {
                is_witness(self.logs, self.row)
                    && self.is_within(WAIT)
                    && (self.is_of_quorum(self.origin)
                        || resource(self.origin).is_none_or(|it| CLUSTER_NAME.contains(&it)))
            }
            _ => false,
        }
    }

    /// Returns whether the effect ends SQL Server, which had gone on starting after the cause.
    fn is_passed_by_start(&self) -> bool {
        let last = self.cause.facts.last();
        self.cause.class != Class::Online
            && last.is_some_and(|it| went_on_starting(self.logs, it, self.row))
    }

    fn is_within(&self, seconds: i64) -> bool {
        self.effect.start <= self.cause.last().plus(seconds)
    }

    fn category(&self) -> Category {
        Category::of(self.logs, self.row)
    }

    /// Returns whether a row is about the witness or its role.
    fn is_of_quorum(&self, fact: &Fact) -> bool {
        is_witness(self.logs, fact)
            || fact.role.as_deref() == Some("Cluster Group")
            || resource(fact).is_some_and(|it| it.to_lowercase().contains("quorum"))
    }

    /// Returns whether the cause is a failure of the witness, and the effect another one on any
    /// node, or the end of the core group's failovers.
    fn is_of_witness(&self) -> bool {
        use Class as C;
        let has_failed = |it: &BurstFinding<'_>, first| {
            matches!(it.class, C::Witness | C::Storage | C::Online | C::Failure)
                && self.is_of_quorum(first)
                && it.facts.iter().take(16).any(|it| is_witness(self.logs, it))
        };
        has_failed(self.cause, self.origin)
            && (has_failed(self.effect, self.row)
                || self.effect.class == C::Threshold && self.is_of_quorum(self.row))
    }

    /// Returns whether the witness has worked between the cause and the effect.
    fn is_witness_back(&self) -> bool {
        backwards(
            self.logs,
            self.cause.last(),
            self.effect.start.plus(-MOMENT),
        )
        .any(|it| it.kind == Kind::WitnessWon || is_online(it) && is_witness(self.logs, it))
    }

    /// Returns whether both are about one resource or role, which has not recovered in between.
    pub(crate) fn by_role(&self) -> bool {
        let cause = &self.cause.objects;
        let effect = &self.effect.objects;
        if cause.is_empty() || effect.is_empty() {
            return self.may_be_one_object();
        }
        // SQL Server names a listener's resources after their group.
        let is_listener = |own: &str, group: &str| {
            own.strip_prefix(group)
                .is_some_and(|it| it.starts_with('_'))
        };
        let is_named = resource(self.origin)
            .zip(resource(self.row))
            .is_some_and(|(a, b)| {
                mentions(self.origin, b)
                    || mentions(self.row, a)
                    || is_listener(a, b)
                    || is_listener(b, a)
            });
        (is_named || !cause.is_disjoint(effect)) && !self.has_recovered()
    }

    /// Returns whether a resource of an unknown role is taken offline in order while a role moves.
    fn is_part_of_move(&self) -> bool {
        self.row.role.is_none()
            && self.cause.cause == Cause::NoFault
            && self.row.at >= self.origin.at.plus(-1)
            && self.is_within(TAKEOVER)
    }

    /// Returns whether the effect is what the cluster does at once about a failed resource whose
    /// role the rows do not name: it stops the dependants, and moves or fails the role.
    fn is_reaction(&self) -> bool {
        let is_derived = self.effect.class == Class::Offline
            || self.effect.facts.iter().all(|it| {
                matches!(
                    it.kind,
                    Kind::RoleState | Kind::RoleFailed | Kind::RoleMoved | Kind::FailoverStarted
                )
            });
        is_derived
            && self.origin.event.is_none()
            && self.origin.role.is_none()
            && self.origin.file == self.row.file
            && self.row.event.is_none()
            && self.is_within(MOMENT)
    }

    /// Judges two findings of which one names no object, by their node, moment and type.
    fn may_be_one_object(&self) -> bool {
        let category = Category::of(self.logs, self.origin);
        let is_bare = |it: &Fact| {
            it.subject.is_none()
                && it.role.is_none()
                && matches!(family(it), "resource" | "threshold" | "move")
        };
        let is_alike = category == self.category()
            && !matches!(category, Category::Other)
            && (category != Category::Disk || self.origin.provider() == self.row.provider())
            || is_witness(self.logs, self.origin) && is_witness(self.logs, self.row);
        let is_of_drain = self.cause.class == Class::Move && self.effect.class == Class::Move;
        may_share_node(self.origin, self.row)
            && (is_alike || is_bare(self.origin) || is_bare(self.row))
            && self.is_within(if category == Category::SqlServer || is_of_drain {
                WAIT
            } else {
                MOMENT
            })
    }

    /// Returns whether the effect's resource or role came online on its node after the cause.
    fn has_recovered(&self) -> bool {
        let since = if self.cause.nodes.is_empty() {
            self.cause.last()
        } else {
            self.origin.at
        };
        backwards(self.logs, since, self.effect.start.plus(-MOMENT)).any(|it| {
            is_online(it)
                && may_share_node(it, self.row)
                && (it.subject.is_none() || it.subject == self.row.subject)
                && self.effect.is_about(it)
        })
    }

    /// Links by the volume's path, by a driver's error, or a guest without an error of its own to a
    /// volume that its node has lost.
    fn by_storage(&self) -> bool {
        let is_named = self.effect.rows().take(16).any(|row| {
            self.cause
                .objects
                .iter()
                .take(16)
                .any(|it| mentions(row, it))
        });
        let shares_evidence =
            self.cause.cause == self.effect.cause
                && self.cause.evidence.iter().take(16).any(|it| {
                    it.provider() != Provider::Cluster && self.effect.evidence.contains(it)
                });
        let is_lost = self
            .cause
            .facts
            .iter()
            .any(|it| it.kind == Kind::VolumeInaccessible);
        let is_guest =
            self.category() == Category::Guest && self.effect.reason.is_none() && is_lost;
        is_named
            || shares_evidence
            || self.is_within(WAIT)
                && self.origin.recurrence != Recurrence::Chronic
                && (is_guest || is_below(self.logs, self.row, self.origin))
    }

    /// Links a guest on any node that misses its files to a volume that the whole cluster has lost.
    fn by_lost_volume(&self) -> bool {
        let error = self.effect.reason.and_then(|it| it.code()?.win32());
        let mut rows = self.cause.facts.iter().take(256);
        self.category() == Category::Guest
            && error.is_some_and(|it| PATH_ERRORS.contains(&it))
            && self.is_within(WAIT)
            && rows.any(|it| it.kind == Kind::VolumeInaccessible && !has_lost_owner(it))
    }

    /// Links resources of one category that fail one after the other with the same error.
    fn has_same_error(&self) -> bool {
        let code = |it: &BurstFinding<'_>| it.reason.or(it.facts.first().copied())?.code();
        code(self.cause).is_some_and(|it| !VAGUE_ERRORS.contains(&it.value))
            && code(self.cause) == code(self.effect)
            && self.cause.class == self.effect.class
            && self.category() != Category::Other
            && self.category() == Category::of(self.logs, self.origin)
            && self.is_within(TAKEOVER)
    }

    /// Links by the resource host that was ended.
    fn by_host(&self) -> bool {
        let has_ended = self.cause.class == Class::Deadlock || self.origin.kind == Kind::HostEnded;
        let is_restarted = || {
            backwards(self.logs, self.cause.start, self.cause.last().plus(WAIT))
                .of(&[Kind::HostRestarted])
                .any(|it| self.effect.is_about(it))
        };
        has_ended
            && (self.row.kind == Kind::HostEnded
                || self.is_within(MOMENT)
                    && self.effect.cause == Cause::Unknown
                    && self.effect.reason.is_none()
                || is_restarted() && !self.has_recovered())
    }
}

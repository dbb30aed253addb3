//! Decides whether a finding (a conclusion from rows, or log entries), the *effect*, follows from a
//! *cause* that is a lost node, lost quorum or a failed adapter.

use logs::{Fact, Kind, Time};

use super::{Link, MOMENT, TAKEOVER, WAIT};
use crate::Class;
use crate::finding::Facts;
use crate::objects::{
    Category, backwards, family, is_node_name, is_online, is_role_online, may_share_node,
};
use crate::reasons::has_lost_owner;
use crate::resources::is_witness;

impl<'a> Link<'_, 'a> {
    /// Returns the rows of a period in which a role of the effect is online as a whole.
    fn returns(&self, first: Time, last: Time) -> impl Iterator<Item = &'a Fact> {
        backwards(self.logs, first, last)
            .filter(|it| is_role_online(it) && self.effect.is_about(it))
    }

    /// Returns whether the effect's role was online again before the cause began, or was stopped
    /// before the logs of its nodes broke off.
    pub(super) fn was_over(&self) -> bool {
        let end = self.effect.last();
        let start = self.cause.start;
        let was_stopped =
            self.effect.class == Class::Offline && self.origin.kind == Kind::ServiceRestarted;
        end < start && (was_stopped || self.returns(end, start).next().is_some())
    }

    fn is_affected(&self, node: Option<&str>) -> bool {
        node.is_some_and(|it| self.cause.nodes.contains(it))
    }

    pub(super) fn has_rejoined(&self) -> bool {
        // A failback follows the join at once.
        let margin = if self.effect.class == Class::None {
            0
        } else {
            MOMENT
        };
        backwards(
            self.logs,
            self.cause.last(),
            self.effect.start.plus(-margin),
        )
        .of(&[Kind::NodeJoined])
        .any(|it| it.subject.as_ref().or(it.node.as_ref()) == self.row.node.as_ref())
    }

    /// Links by the node that was lost, stopped or without quorum, or by what that node owned.
    pub(super) fn by_node(&self) -> bool {
        const ENDS: [Kind; 4] = [
            Kind::QuorumLost,
            Kind::ServiceTerminated,
            Kind::ServiceHalted,
            Kind::StopRequested,
        ];
        let own_end = |it: &Fact| {
            it.subject.is_none()
                && may_share_node(it, self.row)
                && (self.row.at.since(it.at).abs() <= TAKEOVER as f64
                    || it.kind == Kind::QuorumLost && self.row.at < it.at)
        };
        let rows = || self.cause.facts.iter().copied().take(256);
        // The node was missing heartbeats then, and may have been the one that was cut off.
        let was_cut_off = || {
            self.row.node.is_none()
                && self.is_within(MOMENT)
                && rows()
                    .of(&[Kind::HeartbeatsMissed, Kind::RouteLost])
                    .any(|it| it.file == self.row.file && it.at <= self.row.at)
        };
        if self.is_affected(self.row.node.as_deref()) && !self.has_rejoined()
            || rows().of(&ENDS).any(own_end)
            || was_cut_off()
        {
            return true;
        }
        match self.effect.class {
            Class::Join | Class::Network => self
                .effect
                .nodes
                .iter()
                .any(|it| self.cause.nodes.contains(it)),
            Class::Quorum => self.is_within(WAIT),
            Class::Storage
                if has_lost_owner(self.row)
                    && self.cause.is_timed()
                    && self.effect.is_timed()
                    && self.row.at.since(self.origin.at).abs() <= TAKEOVER as f64 =>
            {
                true
            }
            // The loss of a node makes the others arbitrate for the witness.
            class
                if !matches!(class, Class::Deadlock | Class::Name)
                    && self.is_of_quorum(self.row) =>
            {
                self.is_within(MOMENT) || self.by_owner()
            }
            _ => self.by_owner(),
        }
    }

    /// Returns whether the role was last `online` on another node, which was also removed before
    /// the `takeover`.
    fn was_lost_too(&self, online: Option<&Fact>, takeover: &Fact) -> bool {
        let owner = online.and_then(|it| it.node.as_deref());
        owner.is_some_and(|it| is_node_name(self.logs, it))
            && !self.is_affected(owner)
            && backwards(self.logs, self.cause.start, takeover.at)
                .of(&[Kind::NodeRemoved])
                .any(|it| it.subject.as_deref() == owner)
    }

    /// Links by a role that the node owned, until another node has brought it online.
    fn by_owner(&self) -> bool {
        let own = |it: &&Fact| self.effect.is_about(it);
        let before = backwards(self.logs, Time(i64::MIN), self.cause.start)
            .filter(own)
            .find(|it| is_online(it));
        let is_taken_over = |it: &Fact| match (it.kind, it.detail.as_deref()) {
            // To a node that is cut off, all the others seem to be down.
            _ if self.is_affected(it.node.as_deref()) => false,
            (Kind::RoleMoved, Some("NodeDown")) | (Kind::RoleState, Some("Orphaned")) => {
                !self.was_lost_too(before, it)
            }
            (Kind::RoleMoved | Kind::FailoverStarted, _) => {
                self.is_affected(it.object.as_deref()) && it.at <= self.cause.last().plus(TAKEOVER)
            }
            _ => false,
        };
        // The search is limited, and hundreds of roles that fail over at once exhaust it. The
        // effect's own rows then still show the takeover.
        let first = self.cause.start;
        let last = self.effect.start.plus(MOMENT);
        let rows = self.effect.facts.iter().copied();
        let rows = rows
            .take_while(|it| it.at <= last)
            .filter(|it| it.at >= first);
        (before.is_some_and(|it| self.is_affected(it.node.as_deref()))
            || (rows.chain(backwards(self.logs, first, last)))
                .filter(own)
                .any(is_taken_over))
            && self
                .returns(self.cause.start, self.effect.start.plus(-MOMENT))
                .all(|it| self.is_affected(it.node.as_deref()))
            && !self.has_recovered()
    }

    /// Links what needs the network to a failed adapter of its node. Missed heartbeats alone take
    /// nothing down.
    pub(super) fn by_network(&self) -> bool {
        let needs_it = matches!(self.category(), Category::Address | Category::Name)
            || is_witness(self.logs, self.row)
            || self.effect.class == Class::Join
            || family(self.row) == "adapter";
        needs_it
            && self
                .cause
                .facts
                .iter()
                .any(|it| it.kind != Kind::HeartbeatsMissed)
            && (self.cause.nodes.is_empty()
                || self
                    .cause
                    .facts
                    .iter()
                    .any(|it| matches!(it.kind, Kind::NetworkDown | Kind::NetworkPartitioned))
                || self.row.node.is_none()
                || self.is_affected(self.row.node.as_deref()))
    }
}

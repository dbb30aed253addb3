//! The plural wording of log entries, for a summary line that covers several objects.

use base::{GroupId, GroupState, NodeId, Notice, ProductEvent, ResourceId, StateChangeCause};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_plan::Plan;
use top::api::AdminCommand;

use crate::story::nodes::Nodes;
use crate::story::subjects::Subject;

/// A sentence in the plural. It consists of `before`, the names of the subjects, `after`, and the
/// node where the event happened (`place`).
#[derive(Clone, Debug)]
pub(super) struct Form {
    pub(super) subject: Subject,
    pub(super) before: String,
    pub(super) after: String,
    pub(super) place: Option<NodeId>,
}

impl Form {
    pub(super) fn new(before: &str, subject: Subject, after: &str) -> Self {
        Self {
            subject,
            before: before.to_owned(),
            after: after.to_owned(),
            place: None,
        }
    }

    fn at(self, node: NodeId) -> Self {
        let place = Some(node);
        Self { place, ..self }
    }

    /// Derives a form for several subjects ("each of …") from the singular sentence `say`, in which
    /// `words` name the subject.
    fn each(say: &str, words: &str, subject: Subject) -> Option<Self> {
        let (before, after) = say.strip_suffix('.')?.split_once(words)?;
        let before = match before.trim_end().trim_end_matches(" resource") {
            "" => "Each of ".to_owned(),
            words => format!("{words} each of "),
        };
        Some(Self::new(&before, subject, after))
    }
}

/// Returns the plural form of an entry whose singular sentence is `say`.
pub(super) fn of(entry: &Entry, say: &str, nodes: &Nodes, plan: &Plan) -> Option<Form> {
    let each = |it| Form::each(say, &plan.names.of_resource(it), Subject::Resource(it));
    match &entry.what {
        EntryKind::World(WorldEvent::Fault(_, fault)) => each(fault.resource()?),
        EntryKind::World(WorldEvent::Asked(_, command)) => {
            let group = command_group(command)?;
            let name = plan.names.of_group(group);
            let words = match command {
                AdminCommand::MigrateMachine { .. } => format!(" {name}"),
                _ => format!(" role {name}"),
            };
            Form::each(say, &words, Subject::Group(group))
        }
        EntryKind::World(event) => of_machine(event, nodes),
        EntryKind::Notice(node, notice) => of_node(*node, notice)
            .or_else(|| of_group(*node, notice, plan))
            .or_else(|| of_resource(*node, notice, plan))
            .or_else(|| each(notice_resource(notice)?)),
    }
}

fn command_group(command: &AdminCommand) -> Option<GroupId> {
    match *command {
        AdminCommand::MoveGroup { group, .. }
        | AdminCommand::QueueMove { group, .. }
        | AdminCommand::MoveGroupBy { group, .. }
        | AdminCommand::MigrateMachine { group, .. }
        | AdminCommand::OnlineGroup { group }
        | AdminCommand::OfflineGroup { group } => Some(group),
        _ => None,
    }
}

fn notice_resource(notice: &Notice) -> Option<ResourceId> {
    match *notice {
        Notice::OfResource { resource, .. }
        | Notice::OfProduct { resource, .. }
        | Notice::NetworkName { resource, .. }
        | Notice::AddressInUse { resource }
        | Notice::ShareNotCreated { resource, .. }
        | Notice::ShareNotFound { resource }
        | Notice::CheckpointNotRestored { resource, .. }
        | Notice::EntryPointTimedOut { resource, .. } => Some(resource),
        _ => None,
    }
}

fn of_machine(event: &WorldEvent, nodes: &Nodes) -> Option<Form> {
    let of = |before, node, after: &str| Some(Form::new(before, Subject::Node(node), after));
    match *event {
        WorldEvent::PowerOff(node) => of("", node, nodes.how_they_go_off(node)),
        WorldEvent::PowerOn(node) => of("", node, " have power again and boot"),
        WorldEvent::Frozen(node) => of("", node, " freeze"),
        WorldEvent::Thawed(node) => of("", node, " go on"),
        WorldEvent::ServiceEnded(node, why) => {
            of("", node, &format!(" end their cluster services: {why}"))
        }
        WorldEvent::ServiceKilled(node) => of("The cluster services on ", node, " die"),
        WorldEvent::StopAsked(node) => of("The cluster services of ", node, " are asked to stop"),
        _ => None,
    }
}

fn of_node(me: NodeId, notice: &Notice) -> Option<Form> {
    let of = |node, after: &str| Form::new("", Subject::Node(node), after);
    let of_disk = |disk, after| Form::new("", Subject::Disk(disk), after).at(me);
    Some(match *notice {
        Notice::PeerLost { peer, .. } => of(peer, " are detected as down by ").at(me),
        Notice::Joined { formed: false } | Notice::NodeIsolationEnded { .. } => {
            of(me, " join the cluster")
        }
        Notice::NodeIsolated { node } => of(node, " are isolated"),
        Notice::NodeQuarantined { node } => of(node, " are quarantined"),
        Notice::QuorumCounted {
            have,
            total,
            held: false,
            ..
        } => of(me, &format!(" have no quorum: {have} of {total} votes")),
        Notice::QuorumForced { have, total, .. } => of(
            me,
            &format!(" run with forced quorum, with {have} of {total} votes"),
        ),
        Notice::DiskChallenged { disk } => of_disk(disk, " are challenged by "),
        Notice::DiskHeld { disk } => of_disk(disk, " are taken over by "),
        Notice::DiskArbitrationLost { disk } => of_disk(disk, " do not go to "),
        Notice::DiskLost { disk } => of_disk(disk, " are lost by "),
        _ => return None,
    })
}

fn of_group(node: NodeId, notice: &Notice, plan: &Plan) -> Option<Form> {
    let of = |group, after: &str| Form::new("", Subject::Group(group), after);
    Some(match *notice {
        Notice::GroupMoved {
            group,
            from,
            to,
            cause,
        } => match (from.map(|it| plan.names.of_node(it)), cause) {
            (None, _) => of(group, " start on "),
            (Some(from), StateChangeCause::Failover) => {
                of(group, &format!(" fail over from {from} to "))
            }
            (Some(from), _) => of(group, &format!(" move from {from} to ")),
        }
        .at(to),
        Notice::GroupState { group, state } => match state {
            GroupState::Online => of(group, " are online on ").at(node),
            _ => of(group, " have failed on ").at(node),
        },
        Notice::FailoversExhausted { group } => of(group, " have used up their failovers"),
        Notice::NoOwnerAvailable { group } => of(group, " have no node to go to"),
        Notice::GroupUnmonitored { group } => of(group, " are Unmonitored"),
        Notice::GroupIncomplete { group } => of(group, " are not wholly online on ").at(node),
        Notice::GroupPreempted { group, .. } => of(group, " are preempted on ").at(node),
        Notice::DrainMoveFailed { group } => of(group, " cannot be moved off ").at(node),
        Notice::QueuedMoveFailed { group } => of(group, " lose their queued moves"),
        Notice::AntiAffinityConflict { group, .. } => {
            of(group, " stay offline beside roles that they avoid on ").at(node)
        }
        _ => return None,
    })
}

fn of_resource(node: NodeId, notice: &Notice, plan: &Plan) -> Option<Form> {
    let of = |before, resource, after| Form::new(before, Subject::Resource(resource), after);
    Some(match *notice {
        Notice::ResourceState { resource, .. } => of("", resource, " fail on ").at(node),
        Notice::LooksAliveFailed { resource } => of("LooksAlive of ", resource, " fails"),
        Notice::IsAliveFailed { resource } => of("IsAlive of ", resource, " fails"),
        Notice::RestartScheduled { resource, .. } => {
            of("", resource, " will be restarted on the same node")
        }
        Notice::RestartsExhausted { resource } => of("", resource, " have used up their restarts"),
        Notice::OfProduct { resource, event } => {
            let role = Subject::Group(plan.model.resources.get(&resource)?.group);
            let of = |before, after| Form::new(before, role, after);
            match event {
                ProductEvent::ReplicaPrimary => of("", " are PRIMARY on ").at(node),
                ProductEvent::NotFailoverReady => of("", " are not failover ready on ").at(node),
                ProductEvent::Suspended => of("", " are suspended on ").at(node),
                ProductEvent::LeaseExpired => of("The leases of ", " have expired on ").at(node),
                ProductEvent::DataLost => of("", " have lost acknowledged writes"),
                ProductEvent::LiveMigrationStarted => of("Live migrations of ", " start"),
                ProductEvent::MigrationFailed => of("The migrations of ", " have failed"),
                ProductEvent::GuestBooted => of("The guests of ", " boot on ").at(node),
                ProductEvent::GuestPausedCritical => of("The guests of ", " are Paused-Critical"),
                _ => return None,
            }
        }
        _ => return None,
    })
}

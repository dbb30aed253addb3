//! The texts of notices, shared by event logs, cluster logs and timelines.
//!
//! Every notice has its text here and nowhere else. The caller supplies the names of nodes, groups
//! and disks through [`Naming`]. The texts are this project's own.

use base::{
    Diagnostic, DiskId, EntryResult, GroupId, NetworkId, NodeId, NodeSet, Notice, Placement,
    ResourceId, StateChangeCause, VolumeFault, WitnessVerdict, code, name_event_text,
};

/// Maps the IDs in notices to names.
pub trait Naming {
    /// Returns a node's name.
    fn node(&self, id: NodeId) -> String;
    /// Returns a network's name.
    fn network(&self, id: NetworkId) -> String;
    /// Returns a disk's name.
    fn disk(&self, id: DiskId) -> String;
    /// Returns a group's name.
    fn group(&self, id: GroupId) -> String;
    /// Returns a resource's name, with that of its group.
    fn resource(&self, id: ResourceId) -> String;

    /// Returns the names of several nodes, separated by commas.
    fn nodes(&self, ids: NodeSet) -> String {
        let names: Vec<String> = ids.iter().map(|id| self.node(id)).collect();
        names.join(", ")
    }
}

/// Returns the text of a notice.
#[must_use]
pub fn notice_text(notice: &Notice, names: &dyn Naming) -> String {
    let node = |id: &NodeId| names.node(*id);
    let network = |id: &NetworkId| names.network(*id);
    let disk = |id: &DiskId| names.disk(*id);
    let group = |id: &GroupId| names.group(*id);
    let resource = |id: &ResourceId| names.resource(*id);
    match notice {
        Notice::ServiceStarted { incarnation } => {
            format!("cluster service starts, incarnation {incarnation}")
        }
        Notice::Halted { reason } => format!("cluster service ends: {reason}"),
        Notice::InterfaceChanged { network: on, up } => {
            let state = if *up { "up" } else { "down" };
            format!("interface on {} is {state}", network(on))
        }
        Notice::NetworkState { network: id, state } => {
            format!("network {} is {}", network(id), state.label())
        }
        Notice::InterfaceState {
            node: of,
            network: on,
            state,
        } => {
            let of = node(of);
            let on = network(on);
            format!("interface of {of} on {on} is {}", state.label())
        }
        Notice::ConnectionTried {
            peer,
            network: over,
            attempt,
        } => {
            let peer = node(peer);
            let over = network(over);
            format!("connects to node {peer} over {over}, attempt {attempt}")
        }
        Notice::ConnectionAccepted { peer } => format!("node {} connects", node(peer)),
        Notice::ConnectionSecured { peer } => {
            format!("the connection with node {} is secured", node(peer))
        }
        Notice::ConnectionRefused { peer, reason } => {
            format!("no connection with node {}: {}", node(peer), reason.label())
        }
        Notice::HandshakeTimedOut { peer } => {
            let peer = node(peer);
            format!("the connection with node {peer} was not secured in time")
        }
        Notice::FramesRefused { total } => format!("{total} frames were refused so far"),
        Notice::RouteUp {
            network: over,
            peer,
        } => {
            format!("route to {} over {} is up", node(peer), network(over))
        }
        Notice::RouteDown {
            network: over,
            peer,
            last_heard,
            ..
        } => {
            let peer = node(peer);
            let over = network(over);
            let heard = last_heard.as_millis();
            format!("route to {peer} over {over} is down; last heartbeat at {heard} ms")
        }
        Notice::Communication {
            network: over,
            peer,
            up,
        } => {
            let peer = node(peer);
            let over = network(over);
            let state = if *up { "back" } else { "lost" };
            format!("communication with node {peer} over {over} is {state}")
        }
        Notice::NodeUnreachable { node: id } => {
            format!("no interface of node {} is reached", node(id))
        }
        Notice::SponsorsAsked { nodes } => format!("asks for a sponsor: {}", names.nodes(*nodes)),
        Notice::SponsorsSilent => "no sponsor has answered: tries to form a cluster".to_owned(),
        Notice::PeerLost { peer, last_heard } => {
            let peer = node(peer);
            let heard = last_heard.as_millis();
            format!("node {peer} is down; last heartbeat at {heard} ms")
        }
        Notice::PeerFound { peer } => format!("node {} is heard", node(peer)),
        Notice::Regroup { epoch, stage } => format!("regroup {epoch}: {}", stage.label()),
        Notice::ViewInstalled { view, members } => {
            format!("view {} of {}", view.epoch, names.nodes(*members))
        }
        Notice::Diagnostic { step } => diagnostic_text(*step, names),
        Notice::ViewClosed {
            view, delivered, ..
        } => {
            let count: u64 = delivered.values().sum();
            format!("view {} ends after {count} multicasts", view.epoch)
        }
        Notice::CausallyDelivered { from, .. } => {
            format!("a causal multicast of node {} is delivered", node(from))
        }
        Notice::Joined { formed: true } => "forms the cluster".to_owned(),
        Notice::Joined { formed: false } => "joins the cluster".to_owned(),
        Notice::NodeRemoved { node: id } => format!("node {} is removed", node(id)),
        Notice::NodeAdded { node: id } => format!("node {} is a member", node(id)),
        Notice::NodeIsolated { node: id } => format!("node {} is isolated", node(id)),
        Notice::NodeIsolationEnded { node: id } => {
            format!("node {} is no longer isolated", node(id))
        }
        Notice::NodeQuarantined { node: id } => format!("node {} is quarantined", node(id)),
        Notice::JoinerQuarantined { node: id } => {
            format!("node {} is not let in: it is quarantined", node(id))
        }
        Notice::Quarantined => "is not let in: it is quarantined".to_owned(),
        Notice::GroupUnmonitored { group: id } => format!("group {} is unmonitored", group(id)),
        Notice::GroupMonitored { group: id } => {
            format!("group {} is no longer unmonitored", group(id))
        }
        Notice::NodeEvicted { node: id } => format!("node {} was evicted", node(id)),
        Notice::QuorumForced {
            have,
            needed,
            total,
        } => format!("{have} of {total} votes, {needed} needed: quorum by an administrator's word"),
        Notice::QuorumCounted {
            have,
            needed,
            total,
            held,
        } => {
            let verdict = if *held { "quorum" } else { "no quorum" };
            format!("{verdict}: {have} of {total} votes, {needed} needed")
        }
        Notice::NewestConfigurationAbsent {
            have,
            needed,
            total,
        } => format!(
            "no cluster is formed with {have} of {total} votes, {needed} needed: the newest \
             configuration may be elsewhere"
        ),
        Notice::MembersNotReached { members } => {
            format!("cannot join: it does not reach {}", names.nodes(*members))
        }
        Notice::NotAMember => "is not known to the cluster as a member".to_owned(),
        Notice::CloudWitnessUnreachable => "the cloud witness is not reached".to_owned(),
        Notice::WitnessNeeded { have, needed } => {
            format!("{have} of {needed} needed votes, one is missing: the witness is tried")
        }
        Notice::WitnessArbitrated { verdict } => match verdict {
            WitnessVerdict::Won => "the witness votes for this view".to_owned(),
            WitnessVerdict::Lost => "the witness votes for another view".to_owned(),
            WitnessVerdict::Unreachable => "the witness cannot be reached".to_owned(),
        },
        Notice::WitnessFailed => "the witness has failed".to_owned(),
        Notice::DiskAppeared {
            disk: id,
            signature,
        } => format!("{} appears with signature {signature:08x}", disk(id)),
        Notice::DiskChallenged { disk: id } => {
            format!("arbitration for {}: another node's key is on it", disk(id))
        }
        Notice::DiskHeld { disk: id } => format!("reservation of {} is held", disk(id)),
        Notice::DiskArbitrationLost { disk: id } => format!("arbitration for {} lost", disk(id)),
        Notice::DiskWithoutReservations { disk: id } => {
            let disk = disk(id);
            format!("{disk} refuses persistent reservations, no node can own it")
        }
        Notice::DiskLost { disk: id } => format!("reservation of {} lost", disk(id)),
        Notice::VolumeFailed { disk: id, fault } => volume_text(&disk(id), *fault),
        Notice::DiskReleased { disk: id } => format!("reservation of {} released", disk(id)),
        Notice::SharedVolume { disk: id, state } => {
            format!("shared volume {} is {state}", disk(id))
        }
        Notice::LockOwner { owner } => format!("update lock is at {}", node(owner)),
        Notice::UpdateCommitted { tag } => format!("database committed at {tag}"),
        Notice::Reconciled { tag } => format!("database brought up to {tag}"),
        Notice::OwnerChosen {
            group: id,
            node: chosen,
            placement,
        } => {
            let group = group(id);
            let node = node(chosen);
            format!(
                "{node} is chosen for group {group}: {}",
                placement_text(placement, names)
            )
        }
        Notice::GroupMoved {
            group: id,
            from,
            to,
            cause,
        } => {
            let from = from.map(|from| format!(" from {}", names.node(from)));
            let from = from.unwrap_or_default();
            let why = (*cause != StateChangeCause::Unknown).then(|| cause.label());
            let why = why.map(|why| format!(" ({why})")).unwrap_or_default();
            format!("group {} goes{from} to {}{why}", group(id), node(to))
        }
        Notice::GroupState { group: id, state } => format!("group {} is {state}", group(id)),
        Notice::ResourceState {
            resource: id, to, ..
        } => format!("{} is {to}", resource(id)),
        Notice::EntryPointCalled {
            resource: id,
            entry,
            ..
        } => format!("{}: {entry} is called", resource(id)),
        Notice::EntryPointReturned {
            resource: id,
            entry,
            result,
            ..
        } => format!("{}: {entry} {}", resource(id), result_text(*result)),
        Notice::LooksAliveFailed { resource: id } => {
            format!("LooksAlive of {} fails", resource(id))
        }
        Notice::IsAliveFailed { resource: id } => format!("IsAlive of {} fails", resource(id)),
        Notice::IsAliveAsked { resource: id, .. } => {
            format!("IsAlive of {} is asked", resource(id))
        }
        Notice::LooksAliveAsked { resource: id } => {
            format!("LooksAlive of {} is asked", resource(id))
        }
        Notice::RestartScheduled {
            resource: id,
            attempt,
            delay,
        } => {
            let name = resource(id);
            let wait = delay.as_millis();
            format!("{name} restarts, attempt {attempt}, after {wait} ms")
        }
        Notice::AddressInUse { resource: id } => {
            format!("{}: another machine has its address", resource(id))
        }
        Notice::ShareNotCreated { resource: id, code } => {
            let share = resource(id);
            format!("{share}: the share cannot be created, error {code}")
        }
        Notice::ShareNotFound { resource: id } => format!("{}: the share is gone", resource(id)),
        Notice::RestartsExhausted { resource: id } => {
            format!("{} has used up its restarts", resource(id))
        }
        Notice::FailoversExhausted { group: id } => {
            format!("group {} has used up its failovers", group(id))
        }
        Notice::NoOwnerAvailable { group: id } => format!("no node can take group {}", group(id)),
        Notice::MoveQueued { group: id, to } => {
            let to = to.map_or("the best node".to_owned(), |node| names.node(node));
            format!("the move of group {} to {to} is queued", group(id))
        }
        Notice::QueuedMoveFailed { group: id } => {
            format!("the queued move of group {} did not complete", group(id))
        }
        Notice::GroupPreempted { group: id, by } => {
            format!("group {} makes room for group {}", group(id), group(by))
        }
        Notice::AntiAffinityConflict { group: id, with } => {
            let (group, with) = (group(id), group(with));
            format!("group {group} stays offline: {with} is on this node")
        }
        Notice::VolumeAwaited {
            disk: id, node: to, ..
        } => format!("guests wait until {} can use {}", node(to), disk(id)),
        Notice::LostOwnerAwaited {
            group: id,
            node: lost,
            span,
        } => {
            let id = group(id);
            let lost = node(lost);
            let span = span.as_secs_f64();
            format!("group {id} waits {span:.1} s: {lost} is lost and may still run it")
        }
        Notice::StopDeadlines { nodes } => {
            let each = nodes.iter();
            let each =
                each.map(|(id, span)| format!("{} in {:.1} s", node(id), span.as_secs_f64()));
            format!(
                "lost nodes have stopped: {}",
                each.collect::<Vec<_>>().join(", ")
            )
        }
        Notice::GroupWaits { group: id, on } => {
            format!("group {} waits for group {}", group(id), group(on))
        }
        Notice::DrainMoveFailed { group: id } => {
            format!("group {} cannot leave the drained node", group(id))
        }
        Notice::DrainEnded { completed: true } => "drain completed".to_owned(),
        Notice::DrainEnded { completed: false } => "drain failed".to_owned(),
        Notice::CheckpointNotRestored {
            resource: id, name, ..
        } => format!("checkpoint {name} of {} was not restored", resource(id)),
        Notice::VirtualServer {
            name,
            node: at,
            change,
        } => format!("virtual server {name} {} on {}", change.label(), node(at)),
        Notice::FailureSignalled { resource: id } => {
            format!("{} signals that it has failed", resource(id))
        }
        Notice::NetworkName {
            resource: id,
            event,
            status,
        } => name_event_text(&resource(id), *event, *status),
        Notice::EntryPointTimedOut {
            resource: id,
            entry,
            waited,
        } => {
            let name = resource(id);
            let waited = waited.as_secs();
            format!("{entry} of {name} did not return in time, {waited} s")
        }
        Notice::PendingTimedOut {
            resource: id,
            entry,
            waited,
        } => {
            let name = resource(id);
            let waited = waited.as_secs();
            format!("{entry} of {name} is pending and said nothing for {waited} s")
        }
        Notice::ShareTolerated {
            resource: id,
            readable,
        } => {
            let share = resource(id);
            let other = resource(readable);
            format!("{share} cannot be read; its file server goes on, {other} can")
        }
        Notice::DllLogged {
            resource: id, text, ..
        } => format!("{}: {text}", resource(id)),
        Notice::OfResource {
            resource: id,
            event,
        } => format!("{}: {event}", resource(id)),
        Notice::OfProduct {
            resource: id,
            event,
        } => format!("{}: {event}", resource(id)),
        Notice::OfService { event } => event.label().to_owned(),
        Notice::GroupIncomplete { group: id } => {
            format!("group {} is not completely online", group(id))
        }
        Notice::ConnectionRestored { peer } => format!("node {} was lost and is back", node(peer)),
        Notice::HostStarted { host } => format!("resource host {host} runs"),
        Notice::HostExited { host } => format!("resource host {host} ended"),
        Notice::Refused { what } => what.clone(),
    }
}

/// Describes why a node was chosen, and from which candidates.
fn placement_text(placement: &Placement, names: &dyn Naming) -> String {
    let Placement {
        possible,
        preferred,
        avoided,
        full,
        rule,
    } = placement;
    let mut text = format!("{}; possible: {}", rule.label(), names.nodes(*possible));
    if !preferred.is_empty() {
        let preferred: Vec<String> = preferred.iter().map(|id| names.node(*id)).collect();
        text.push_str("; preferred: ");
        text.push_str(&preferred.join(", "));
    }
    for (why, nodes) in [("avoided", avoided), ("without the memory", full)] {
        if !nodes.is_empty() {
            text += &format!("; {why}: {}", names.nodes(*nodes));
        }
    }
    text
}

fn result_text(result: EntryResult) -> String {
    match result {
        EntryResult::Success => "succeeded".to_owned(),
        EntryResult::Watched => "succeeded, it will signal its failure".to_owned(),
        EntryResult::Pending => "is pending".to_owned(),
        EntryResult::Failure { code } => match code::name(code) {
            Some(name) => format!("failed with error {code}, {name}"),
            None => format!("failed with error {code}"),
        },
    }
}

fn volume_text(disk: &str, fault: VolumeFault) -> String {
    match fault {
        VolumeFault::Missing => format!("{disk} has no partition table"),
        VolumeFault::Unreachable => format!("{disk} is not found"),
        VolumeFault::Unlisted => format!("the root directory of {disk} cannot be listed"),
        VolumeFault::Unreadable => format!("the volume of {disk} cannot be read"),
        VolumeFault::Corrupt => format!("the file system of {disk} is corrupt"),
        VolumeFault::Repaired => {
            format!("the file system of {disk} is marked as corrupt: chkdsk runs")
        }
    }
}

fn diagnostic_text(step: Diagnostic, names: &dyn Naming) -> String {
    let list =
        |nodes: base::NodeSet| Vec::from_iter(nodes.iter().map(|it| names.node(it))).join(", ");
    match step {
        Diagnostic::LogReplayed { records } => {
            format!("log replayed: {records} records after the checkpoint")
        }
        Diagnostic::CheckpointWritten => "checkpoint written, log reset".to_owned(),
        Diagnostic::QuorumLogRead { tag, adopted } => {
            let source = if adopted { "replaced" } else { "current" };
            format!("quorum log read: the local database is {source}, at {tag}")
        }
        Diagnostic::GossipHeard { epoch, from } => {
            format!("gossip of epoch {epoch} heard from {}", list(from))
        }
        Diagnostic::RequestRepaired { request, to } => format!(
            "request id {request} is repaired by multicast to {}",
            list(to)
        ),
        Diagnostic::HeartbeatsMissed {
            network,
            peer,
            missed,
        } => {
            let peer = names.node(peer);
            let network = names.network(network);
            format!("{peer} has not answered {missed} heartbeats over {network}")
        }
        Diagnostic::Voters {
            voters,
            witness_votes,
            ..
        } => {
            let witness = if witness_votes { ", the witness" } else { "" };
            format!("voters: {}{witness}", list(voters))
        }
    }
}

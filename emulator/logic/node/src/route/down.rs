//! Routes the requests of membership, quorum, the global update manager (gum) and resource control
//! (rcm) to lower tiers and to the shell, which performs the I/O.
//!
//! | output | goes to |
//! | --- | --- |
//! | membership Send | shell, over every route that is up |
//! | membership Undecided | rcm |
//! | membership Repair | netft, messaging |
//! | membership Promised | gum, rcm |
//! | membership Publish | facts; messaging, gum, quorum, resilience |
//! | membership Excluded, Superseded, Evicted | node |
//! | membership Ended | rcm |
//! | membership Left | netft, rcm |
//! | membership ClearQuarantine | resilience |
//! | membership Notice | event log |
//! | messaging Transmit | shell, over netft's best route or over every route that is up |
//! | messaging Deliver | gum, quorum, rcm, event log or csvfs by payload |
//! | messaging Unresponsive, Repaired | membership |
//! | messaging Causal, Repeated, Closed | event log |
//! | gum Send | messaging |
//! | gum Prepare, Commit, Install, BeginEpoch | database |
//! | gum Publish | facts |
//! | gum Opened | membership, quorum, resilience, topology, rcm |
//! | gum Done | rcm, resilience, topology, quorum |
//! | gum Locked | rcm or quorum, by its ticket |
//! | gum Remove | membership |
//! | quorum Publish | facts, gum, rcm |
//! | quorum Arbitrating | membership |
//! | quorum Witness | witness |
//! | quorum Send | messaging |
//! | quorum QuorumHeld | gum, membership |
//! | quorum QuorumLost, Left | node |
//! | quorum Claim, Propose | gum |
//! | quorum Notice | event log |
//! | rcm Propose, Claim | gum |
//! | rcm Host, Reply | shell |
//! | rcm Disk | clusdisk |
//! | rcm Disks | partmgr |
//! | rcm Roles, VolumeIo | csvfs |
//! | rcm Witness | witness |
//! | rcm Send | messaging; to the owner by object, if it is about one |
//! | rcm Publish | facts |
//! | rcm Restore | checkpoint |
//! | rcm Notice | event log |
//! | rcm WitnessServes | quorum |
//! | rcm HostNotEnded | node |
//! | rcm Stopped | witness, quorum |
//! | checkpoint Host | shell |
//! | checkpoint Restored | rcm |
//! | checkpoint Propose | gum |
//! | checkpoint Notice | event log |
//! | eventlog Send | messaging |
//! | eventlog Publish | facts |

use std::sync::Arc;

use base::{Diagnostic, HaltReason, NodeId, NodeSet, Notice, PaxosTag};
use bottom::{csvfs, netft, partmgr};
use middle::gum::Ticket;
use middle::{database, gum, membership, messaging, quorum, resilience, topology, witness};
use top::{checkpoint, eventlog, rcm};

use super::{bottom, middle, top};
use crate::{Effect, Frame, Node, Payload};

impl Node {
    pub(super) fn carry_membership(&mut self, output: membership::Output) {
        match output {
            membership::Output::Send { to, message } => {
                self.send_everywhere(to, &Frame::Membership(Arc::new(message)));
            }
            membership::Output::Repair { next, members } => {
                bottom!(self, netft, handle, netft::Input::Proposed { members });
                let input = messaging::Input::Repair { next, members };
                middle!(self, messaging, handle, input);
            }
            membership::Output::Promised => {
                middle!(self, gum, handle, gum::Input::Promised);
                top!(self, rcm, handle, rcm::Input::Closed);
            }
            membership::Output::Undecided => {
                top!(self, rcm, handle, rcm::Input::Undecided);
            }
            membership::Output::Publish { view } => {
                self.middle.view = Some(view);
                self.middle.view_at = self.now.mono;
                self.void_updates();
                middle!(self, messaging, handle, messaging::Input::ViewInstalled);
                middle!(self, gum, handle, gum::Input::ViewInstalled);
                middle!(self, quorum, handle, quorum::Input::ViewInstalled);
                self.tell_resilience(resilience::Input::ViewInstalled);
            }
            membership::Output::Excluded => self.excluded(),
            membership::Output::Evicted => self.leave(HaltReason::Evicted),
            membership::Output::Superseded => self.leave(HaltReason::ForcedElsewhere),
            membership::Output::Ended { node } => {
                top!(self, rcm, handle, rcm::Input::Ended { node });
            }
            membership::Output::Left { node, incarnation } => {
                top!(self, rcm, handle, rcm::Input::Ended { node });
                let peer = node;
                bottom!(
                    self,
                    netft,
                    handle,
                    netft::Input::Left { peer, incarnation }
                );
            }
            membership::Output::ClearQuarantine { node } => {
                self.tell_resilience(resilience::Input::Clear { node });
            }
            membership::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_messaging(&mut self, output: messaging::Output<Payload>) {
        match output {
            messaging::Output::Transmit {
                to,
                segment,
                every_route,
            } => {
                let to = NodeSet::one(to);
                let frame = Frame::Segment(segment);
                if every_route {
                    self.send_everywhere(to, &frame);
                } else {
                    self.send(to, &frame);
                }
            }
            messaging::Output::Deliver { from, payload } => self.deliver(from, &payload),
            messaging::Output::Causal {
                view,
                from,
                sequence,
                after,
            } => self.notice(Notice::CausallyDelivered {
                view,
                from,
                sequence,
                after: after.0,
            }),
            messaging::Output::Repeated { request, to } => {
                let step = Diagnostic::RequestRepaired { request, to };
                self.notice(Notice::Diagnostic { step });
            }
            messaging::Output::Closed {
                view,
                next,
                delivered,
            } => self.notice(Notice::ViewClosed {
                view,
                next,
                delivered,
            }),
            messaging::Output::Repaired { next } => {
                let input = membership::Input::Repaired { next };
                middle!(self, membership, handle, input);
            }
            messaging::Output::Unresponsive { peer } => {
                let nodes = NodeSet::one(peer);
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::Remove { nodes }
                );
            }
        }
    }

    fn deliver(&mut self, from: NodeId, payload: &Payload) {
        match payload.clone() {
            Payload::Gum(message) => {
                middle!(self, gum, handle, gum::Input::Message { from, message });
            }
            Payload::Quorum(message) => {
                middle!(
                    self,
                    quorum,
                    handle,
                    quorum::Input::Message { from, message }
                );
            }
            Payload::Rcm(message) => {
                top!(self, rcm, handle, rcm::Input::Message { from, message });
            }
            Payload::Csvfs(message) => {
                bottom!(self, csvfs, handle, csvfs::Input::Message { from, message });
            }
            Payload::EventLog(message) => {
                top!(
                    self,
                    eventlog,
                    handle,
                    eventlog::Input::Message { from, message }
                );
            }
        }
    }

    /// Sends a message to the shared-volume file system of another node.
    pub(super) fn send_to_volume(&mut self, to: NodeId, message: csvfs::Message) {
        let to = NodeSet::one(to);
        self.post(messaging::Service::Unicast, to, Payload::Csvfs(message));
    }

    fn post(&mut self, service: messaging::Service, to: NodeSet, payload: Payload) {
        let input = messaging::Input::Send {
            service,
            to,
            payload,
        };
        middle!(self, messaging, handle, input);
    }

    pub(super) fn carry_gum(&mut self, output: gum::Output) {
        match output {
            gum::Output::Send { to, message } => {
                self.post(message.service(), to, Payload::Gum(message));
            }
            gum::Output::Prepare { update } => {
                middle!(self, database, handle, database::Input::Prepare { update });
            }
            gum::Output::Commit { number } => {
                middle!(self, database, handle, database::Input::Commit { number });
            }
            gum::Output::Install { snapshot } => {
                let input = database::Input::Install { snapshot };
                middle!(self, database, handle, input);
            }
            gum::Output::BeginEpoch { forced } => {
                let input = database::Input::BeginEpoch { forced };
                middle!(self, database, handle, input);
            }
            gum::Output::Publish { ready, lock_owner } => {
                self.middle.ready = ready;
                if let Some(owner) = lock_owner.filter(|_| lock_owner != self.middle.lock_owner) {
                    self.notice(Notice::LockOwner { owner });
                }
                self.middle.lock_owner = lock_owner;
            }
            gum::Output::Opened { formed } => self.opened(formed),
            gum::Output::Locked { ticket } => self.locked(ticket),
            gum::Output::Done { ticket, result } => self.proposal_done(ticket, result),
            gum::Output::Remove { nodes } => {
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::Remove { nodes }
                );
            }
        }
    }

    /// Makes this node an active member of the view (membership) that gum has opened for updates.
    fn opened(&mut self, formed: bool) {
        if !self.membership.manager.is_active() {
            self.notice(Notice::Joined { formed });
        }
        if let Some(view) = self.middle.view.clone() {
            let known = view.active();
            for node in view.members.difference(known).iter().filter(|_| !formed) {
                self.notice(Notice::NodeAdded { node });
            }
        }
        self.middle.active = true;
        middle!(self, membership, handle, membership::Input::Opened);
        middle!(self, quorum, handle, quorum::Input::Opened);
        self.tell_resilience(resilience::Input::Opened);
        middle!(self, topology, handle, topology::Input::Opened);
        top!(self, rcm, handle, rcm::Input::Opened { formed });
        top!(self, checkpoint, handle, checkpoint::Input::Opened);
    }

    pub(super) fn carry_quorum(&mut self, output: quorum::Output) {
        match output {
            quorum::Output::Publish { state } => {
                self.middle.quorum = state;
                middle!(self, gum, handle, gum::Input::QuorumChanged);
                top!(self, rcm, handle, rcm::Input::Quorum { state });
            }
            quorum::Output::Arbitrating => {
                middle!(self, membership, handle, membership::Input::Arbitrating);
            }
            quorum::Output::Witness(input) => self.tell_witness(input),
            quorum::Output::Claim { ticket } => {
                middle!(self, gum, handle, gum::Input::Claim { ticket });
            }
            quorum::Output::Propose { ticket, changes } => {
                middle!(self, gum, handle, gum::Input::Propose { ticket, changes });
            }
            quorum::Output::Left => self.depart(),
            quorum::Output::Send { to, message } => {
                self.post(messaging::Service::Unicast, to, Payload::Quorum(message));
            }
            quorum::Output::QuorumHeld { witness, forced } => {
                let input = membership::Input::QuorumHeld { forced };
                middle!(self, membership, handle, input);
                let forced = forced.is_some();
                middle!(
                    self,
                    gum,
                    handle,
                    gum::Input::QuorumHeld { witness, forced }
                );
            }
            quorum::Output::QuorumLost => self.halt(HaltReason::QuorumLost),
            quorum::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_rcm(&mut self, output: rcm::Output) {
        match output {
            rcm::Output::Propose { ticket, changes } => {
                middle!(self, gum, handle, gum::Input::Propose { ticket, changes });
            }
            rcm::Output::Claim { ticket } => {
                middle!(self, gum, handle, gum::Input::Claim { ticket })
            }
            rcm::Output::Host { host, command } => {
                self.effects.push(Effect::Host { host, command });
            }
            rcm::Output::Disk { disk, request } => {
                self.ask_disk(disk, request);
            }
            rcm::Output::Disks { disks } => {
                bottom!(self, partmgr, handle, partmgr::Input::Disks { disks });
            }
            rcm::Output::Roles { roles } => {
                bottom!(self, csvfs, handle, csvfs::Input::Roles { roles });
            }
            rcm::Output::VolumeIo { ticket, disk, io } => {
                bottom!(self, csvfs, handle, csvfs::Input::Io { ticket, disk, io });
            }
            rcm::Output::Witness(input) => self.tell_witness(input),
            rcm::Output::Send { to, message } => {
                let to = self.owner_of(&message).map_or(to, NodeSet::one);
                self.post(messaging::Service::Unicast, to, Payload::Rcm(message));
            }
            rcm::Output::Reply { request, reply } => {
                self.effects.push(Effect::Reply { request, reply });
            }
            rcm::Output::Restore {
                resource,
                host,
                keys,
            } => {
                let input = checkpoint::Input::Restore {
                    resource,
                    host,
                    keys,
                };
                top!(self, checkpoint, handle, input);
            }
            rcm::Output::Publish { running } => self.top.running = running,
            rcm::Output::Notice(notice) => self.notice(notice),
            rcm::Output::WitnessServes { serves } => {
                let input = quorum::Input::WitnessServes { serves };
                middle!(self, quorum, handle, input);
            }
            rcm::Output::HostNotEnded => self.halt(HaltReason::HostNotEnded),
            rcm::Output::Stopped => {
                self.tell_witness(witness::Input::Stop);
                middle!(self, quorum, handle, quorum::Input::Leave);
            }
        }
    }

    /// Returns the member that owns the object to which `message` refers.
    fn owner_of(&self, message: &rcm::Message) -> Option<NodeId> {
        let owner = self.middle.objects.owner(message.object()?)?;
        let view = self.middle.view.as_ref()?;
        view.members.contains(owner).then_some(owner)
    }

    pub(super) fn carry_checkpoint(&mut self, output: checkpoint::Output) {
        match output {
            checkpoint::Output::Host { host, command } => {
                self.effects.push(Effect::Host { host, command });
            }
            checkpoint::Output::Restored { resource } => {
                top!(self, rcm, handle, rcm::Input::Restored { resource });
            }
            checkpoint::Output::Propose { ticket, changes } => {
                middle!(self, gum, handle, gum::Input::Propose { ticket, changes });
            }
            checkpoint::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_eventlog(&mut self, output: eventlog::Output) {
        match output {
            eventlog::Output::Send { to, message } => {
                self.post(messaging::Service::Unicast, to, Payload::EventLog(message));
            }
            eventlog::Output::Publish { events } => self.top.events = events,
        }
    }

    /// Handles a stop request of the service control manager.
    pub(super) fn stop(&mut self) {
        if self.middle.ready {
            top!(self, rcm, handle, rcm::Input::Stop);
        } else {
            self.halt(HaltReason::Stopped);
        }
    }

    pub(super) fn vacate(&mut self) {
        if self.middle.ready {
            top!(self, rcm, handle, rcm::Input::Vacate);
        }
    }

    fn locked(&mut self, ticket: Ticket) {
        match ticket {
            Ticket::Votes | Ticket::HandOver => {
                middle!(self, quorum, handle, quorum::Input::Locked { ticket });
            }
            Ticket::Resources(_) => top!(self, rcm, handle, rcm::Input::Locked { ticket }),
            // These managers propose updates without claiming the lock first, so they are not told.
            Ticket::Topology | Ticket::Resilience | Ticket::Checkpoint(_) => {}
        }
    }

    fn proposal_done(&mut self, ticket: Ticket, result: Result<PaxosTag, gum::Failure>) {
        match ticket {
            // The result needs no handling: after a failure, the next view recounts the votes.
            Ticket::Votes => {}
            Ticket::HandOver => middle!(self, quorum, handle, quorum::Input::HandedOver),
            Ticket::Topology => middle!(self, topology, handle, topology::Input::Done),
            Ticket::Resilience => self.tell_resilience(resilience::Input::Done),
            Ticket::Resources(_) => top!(self, rcm, handle, rcm::Input::Done { ticket, result }),
            Ticket::Checkpoint(_) => {
                let input = checkpoint::Input::Done { ticket, result };
                top!(self, checkpoint, handle, input);
            }
        }
    }
}

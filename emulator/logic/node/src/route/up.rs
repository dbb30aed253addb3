//! Routes the reports of the bottom tier, the database and topology, and updates the managers'
//! shared state (the facts). In the table, the shell is the I/O layer, netft the network driver,
//! gum the global update manager and rcm resource control.
//!
//! | output | goes to |
//! | --- | --- |
//! | netft Send | shell |
//! | netft Stranger | host, rcm |
//! | netft RouteUp, RouteDown | event log, topology |
//! | netft Communication, Missed | event log |
//! | netft Contact | topology |
//! | netft PeerFound | event log, membership, rcm |
//! | netft PeerLost | event log, membership, rcm |
//! | netft PeerLeft | membership |
//! | netft Resumed | membership, rcm |
//! | netft PeerSeen, Publish | facts |
//! | security Send | shell, over the network on which the peer was heard |
//! | security Secured | host |
//! | security Refused | host |
//! | security Publish | facts |
//! | clusdisk Scsi | shell |
//! | clusdisk Reset | shell |
//! | clusdisk FileSystem | shell |
//! | clusdisk Publish | facts |
//! | clusdisk Notice | event log |
//! | clusdisk Report | witness, partmgr, csvfs, rcm |
//! | partmgr Disk | clusdisk |
//! | partmgr Publish | facts |
//! | partmgr Notice | event log |
//! | csvfs Disk | clusdisk |
//! | csvfs Send | messaging |
//! | csvfs Done | rcm |
//! | csvfs Publish | facts |
//! | csvfs Notice | event log |
//! | txlog Disk | shell |
//! | txlog Recovered, Durable, CheckpointDone, Failed, Unreadable | database |
//! | database Log | txlog |
//! | database Publish | facts; the managers of `configure`, quorum, membership, resilience |
//! | database Opened | membership |
//! | database Prepared | gum |
//! | database Applied | object, quorum, gum, witness, rcm |
//! | database Replaced | object |
//! | database Installed | gum |
//! | database LocalFailed, LeftBehind | node |
//! | database Remember, WitnessRequest, WitnessReplica, WitnessBeyond | witness |
//! | database WitnessFailed | event log, witness |
//! | database QuorumLogCorrupt | event log |
//! | topology Configure, Link | netft |
//! | topology Publish | facts, membership, rcm |
//! | topology ConnectivityLost | node |
//! | topology Interface | rcm |
//! | topology Propose | gum |
//! | topology Notice | event log |

use std::sync::Arc;

use base::{Diagnostic, DiskId, HaltReason, NetworkId, NodeId, Notice, ServiceEvent};
use bottom::{clusdisk, csvfs, netft, partmgr, security, txlog};
use middle::settings::Settings;
use middle::{database, gum, host, membership, object, quorum, topology, witness};
use top::rcm;

use super::{bottom, middle, top};
use crate::{Effect, Frame, Node};

impl Node {
    pub(super) fn carry_netft(&mut self, output: netft::Output) {
        match output {
            netft::Output::Send {
                network,
                to,
                heartbeat,
            } => {
                let frame = Frame::Heartbeat(heartbeat);
                self.effects.push(Effect::Send { network, to, frame });
            }
            netft::Output::Stranger {
                network,
                peer,
                incarnation,
            } => {
                let input = host::Input::Stranger {
                    network,
                    peer,
                    incarnation,
                };
                middle!(self, host, handle, input);
            }
            netft::Output::RouteUp { network, peer } => {
                self.notice(Notice::RouteUp { network, peer });
                self.route_changed(network, peer, true);
            }
            netft::Output::RouteDown {
                network,
                peer,
                last_heard,
                missed,
            } => {
                self.notice(Notice::RouteDown {
                    network,
                    peer,
                    last_heard,
                    missed,
                });
                self.route_changed(network, peer, false);
            }
            netft::Output::Missed {
                network,
                peer,
                missed,
            } => {
                let step = Diagnostic::HeartbeatsMissed {
                    network,
                    peer,
                    missed,
                };
                self.notice(Notice::Diagnostic { step });
            }
            netft::Output::Communication { network, peer, up } => {
                self.notice(Notice::Communication { network, peer, up });
            }
            netft::Output::Contact { network, peer, up } => self.route_changed(network, peer, up),
            netft::Output::PeerFound { peer } => {
                self.notice(Notice::PeerFound { peer });
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::PeerFound { peer }
                );
            }
            netft::Output::PeerLost {
                peer,
                last_heard,
                last_seen,
            } => {
                self.middle.last_seen[peer.index()] = last_seen;
                self.notice(Notice::PeerLost { peer, last_heard });
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::PeerLost { peer }
                );
                top!(self, rcm, handle, rcm::Input::PeerLost { peer });
            }
            netft::Output::PeerLeft { peer, last_seen } => {
                self.middle.last_seen[peer.index()] = last_seen;
                let input = membership::Input::PeerLost { peer };
                middle!(self, membership, handle, input);
            }
            netft::Output::Resumed { after } => {
                top!(self, rcm, handle, rcm::Input::Resumed { after });
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::Paused { after }
                );
            }
            netft::Output::PeerSeen { peer, at } => self.middle.last_seen[peer.index()] = at,
            netft::Output::Publish { reachable } => self.bottom.reachable = reachable,
        }
    }

    fn route_changed(&mut self, network: NetworkId, peer: NodeId, up: bool) {
        let input = topology::Input::Route { network, peer, up };
        middle!(self, topology, handle, input);
    }

    pub(super) fn carry_topology(&mut self, output: topology::Output) {
        match output {
            topology::Output::Configure { peers, networks } => {
                let incarnation = self.middle.incarnation;
                let input = netft::Input::Configure {
                    incarnation,
                    peers,
                    networks,
                };
                bottom!(self, netft, handle, input);
            }
            topology::Output::Link { network, up } => {
                bottom!(self, netft, handle, netft::Input::Interface { network, up });
            }
            topology::Output::Publish { unplugged } => {
                self.middle.unplugged = unplugged;
                middle!(self, membership, handle, membership::Input::LinksChanged);
                top!(self, rcm, handle, rcm::Input::LinksChanged);
            }
            topology::Output::ConnectivityLost => self.halt(HaltReason::ConnectivityLost),
            topology::Output::Interface { network, up } => {
                top!(self, rcm, handle, rcm::Input::Interface { network, up });
            }
            topology::Output::Propose { changes } => {
                let ticket = gum::Ticket::Topology;
                middle!(self, gum, handle, gum::Input::Propose { ticket, changes });
            }
            topology::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_security(&mut self, output: security::Output) {
        match output {
            security::Output::Send { to, message } => {
                self.send_unrouted(to, Frame::Security(Arc::new(message)));
            }
            security::Output::Secured { peer, incarnation } => {
                middle!(
                    self,
                    host,
                    handle,
                    host::Input::Secured { peer, incarnation }
                );
            }
            security::Output::Refused { peer, refusal } => {
                middle!(self, host, handle, host::Input::Unproven { peer, refusal });
            }
            security::Output::Publish { secured } => self.bottom.secured = secured,
        }
    }

    pub(super) fn interface(&mut self, network: NetworkId, up: bool) {
        let input = topology::Input::Interface { network, up };
        middle!(self, topology, handle, input);
    }

    pub(super) fn outside_hosts(&mut self, network: NetworkId, silent: bool) {
        let input = topology::Input::OutsideHosts { network, silent };
        middle!(self, topology, handle, input);
    }

    pub(crate) fn carry_clusdisk(&mut self, output: clusdisk::Output) {
        match output {
            clusdisk::Output::Scsi { io, disk, command } => {
                self.effects.push(Effect::Scsi { io, disk, command });
            }
            clusdisk::Output::Reset { io, disk } => {
                self.effects.push(Effect::ScsiReset { io, disk });
            }
            clusdisk::Output::FileSystem { disk, request } => {
                self.effects.push(Effect::FileSystem { disk, request });
            }
            clusdisk::Output::Publish { disk, fact } => {
                self.bottom.disks.insert(disk, fact);
            }
            clusdisk::Output::Notice(notice) => self.notice(notice),
            clusdisk::Output::Report(report) => {
                self.tell_witness(witness::Input::Disk(report.clone()));
                let for_partitions = partmgr::Input::Disk {
                    report: report.clone(),
                };
                bottom!(self, partmgr, handle, for_partitions);
                let for_volume = csvfs::Input::Disk {
                    report: report.clone(),
                };
                bottom!(self, csvfs, handle, for_volume);
                top!(self, rcm, handle, rcm::Input::Disk { report });
            }
        }
    }

    pub(super) fn ask_disk(&mut self, disk: DiskId, request: clusdisk::Request) {
        let input = clusdisk::Input::Request { disk, request };
        bottom!(self, clusdisk, handle, input);
    }

    pub(super) fn carry_partmgr(&mut self, output: partmgr::Output) {
        match output {
            partmgr::Output::Disk { disk, request } => {
                self.ask_disk(disk, request);
            }
            partmgr::Output::Publish { disk, look } => {
                self.bottom.looks.insert(disk, look);
            }
            partmgr::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_csvfs(&mut self, output: csvfs::Output) {
        match output {
            csvfs::Output::Disk { disk, request } => {
                self.ask_disk(disk, request);
            }
            csvfs::Output::Send { to, message } => self.send_to_volume(to, message),
            csvfs::Output::Done { ticket, result } => {
                top!(self, rcm, handle, rcm::Input::VolumeIo { ticket, result });
            }
            csvfs::Output::Publish { disk, fact } => {
                self.bottom.volumes.insert(disk, fact);
            }
            csvfs::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn carry_txlog(&mut self, output: txlog::Output) {
        if let txlog::Output::Disk { io, request } = output {
            self.effects.push(Effect::Disk { io, request });
        } else {
            if let Some(step) = output.diagnostic() {
                self.notice(Notice::Diagnostic { step });
            }
            middle!(self, database, handle, database::Input::Log(output));
        }
    }

    pub(super) fn carry_database(&mut self, output: database::Output) {
        match output {
            database::Output::Log(input) => bottom!(self, txlog, handle, input),
            database::Output::Publish {
                hive,
                tag,
                applied,
                prepared,
                synchronised,
            } => {
                self.middle.synchronised = synchronised;
                self.publish_replica(hive, tag, applied, prepared);
            }
            database::Output::Opened => {
                self.configure();
                middle!(self, membership, handle, membership::Input::Start);
            }
            database::Output::Remember { log } => {
                self.tell_witness(witness::Input::Remember { log })
            }
            database::Output::WitnessBeyond => self.tell_witness(witness::Input::Outdated),
            database::Output::Prepared { number } => {
                middle!(self, gum, handle, gum::Input::Prepared { number });
            }
            database::Output::Applied { update } => self.applied(update),
            database::Output::Replaced { objects } => {
                middle!(self, object, handle, object::Input::Replace { objects });
                self.adopt_objects();
            }
            database::Output::Installed => {
                let tag = self.middle.tag;
                self.notice(Notice::Reconciled { tag });
                middle!(self, gum, handle, gum::Input::Installed);
            }
            database::Output::LocalFailed { readable: true } => {
                let event = ServiceEvent::DatabaseNotWritten;
                self.notice(Notice::OfService { event });
                self.halt(HaltReason::DatabaseFailed);
            }
            database::Output::LocalFailed { readable: false } => {
                self.halt(HaltReason::DatabaseUnreadable);
            }
            database::Output::LeftBehind => self.halt(HaltReason::RemovedFromMembership),
            database::Output::WitnessReplica { tag, adopted } => {
                let step = Diagnostic::QuorumLogRead { tag, adopted };
                self.notice(Notice::Diagnostic { step });
                self.tell_witness(witness::Input::Reconciled { tag })
            }
            database::Output::QuorumLogCorrupt => {
                let event = ServiceEvent::QuorumLogCorrupt;
                self.notice(Notice::OfService { event });
            }
            database::Output::WitnessFailed => {
                let event = ServiceEvent::WitnessNotUpdated;
                self.notice(Notice::OfService { event });
                self.tell_witness(witness::Input::CopyFailed);
            }
            database::Output::WitnessRequest { disk, request } => {
                self.tell_witness(witness::Input::Transfer { disk, request });
            }
        }
    }

    fn publish_replica(
        &mut self,
        hive: Arc<database::Hive>,
        tag: base::PaxosTag,
        applied: u64,
        prepared: Option<database::Update>,
    ) {
        let before = &self.middle.hive;
        let changed = !Arc::ptr_eq(&hive, before) && !hive.has_settings_of(before);
        let facts = &mut self.middle;
        (facts.hive, facts.tag, facts.applied, facts.prepared) = (hive, tag, applied, prepared);
        self.prepared_hive = facts.prepared_hive().map(Arc::new);
        if changed {
            let settings = Settings::read(&self.middle.hive);
            if settings != *self.middle.settings {
                self.attached = middle::topology::attached(&settings);
                self.middle.settings = Arc::new(settings);
                self.middle.introduced.clear();
                self.configure();
                middle!(self, quorum, handle, quorum::Input::SettingsChanged);
                let input = membership::Input::SettingsChanged;
                middle!(self, membership, handle, input);
                self.tell_resilience(middle::resilience::Input::SettingsChanged);
            }
        }
    }

    fn applied(&mut self, update: database::Update) {
        let persistent = |change: &database::Change| matches!(change, database::Change::Hive(_));
        if update.changes.iter().any(persistent) {
            let tag = self.middle.tag;
            self.notice(Notice::UpdateCommitted { tag });
        }
        let for_objects = object::Input::Applied {
            update: update.clone(),
        };
        middle!(self, object, handle, for_objects);
        // Publish the object tables before other managers learn of the update.
        self.adopt_objects();
        middle!(self, quorum, handle, quorum::Input::Applied);
        middle!(
            self,
            gum,
            handle,
            gum::Input::Applied {
                update: update.clone()
            }
        );
        self.tell_witness(witness::Input::Applied {
            update: update.clone(),
        });
        top!(self, rcm, handle, rcm::Input::Applied { update });
    }

    /// Routes the object manager's latest outputs ahead of the rest of the queue.
    fn adopt_objects(&mut self) {
        while let Some(super::Hop::Object(_)) = self.hops.back() {
            if let Some(super::Hop::Object(output)) = self.hops.pop_back() {
                self.carry_object(output);
            }
        }
    }

    /// Passes the current settings to topology, security, witness and clusdisk.
    pub(super) fn configure(&mut self) {
        let settings = self.middle.neighbourhood().into_owned();
        middle!(self, topology, handle, topology::Input::SettingsChanged);
        let names = settings.nodes.iter();
        let input = security::Input::Configure {
            cluster: settings.cluster_name.clone(),
            secret: settings.secret.clone(),
            level: settings.security_level,
            names: names.map(|(id, node)| (*id, node.name.clone())).collect(),
        };
        bottom!(self, security, handle, input);
        self.tell_witness(witness::Input::SettingsChanged);
        let input = clusdisk::Input::Configure {
            interval: settings.disk_arbitration_interval,
            challenge_wait: settings.disk_challenge_wait,
            settle_wait: settings.generation.defaults().disk_settle_wait,
            fence: settings.generation.defaults().disk_fence,
        };
        bottom!(self, clusdisk, handle, input);
    }
}

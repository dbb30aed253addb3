//! Cluster shared volumes: sends their owners and states to their file system (csvfs), and passes
//! on programs' I/O.
//!
//! Clauses: BOT-4. A shared volume is a
//! Physical Disk resource; its owner is the coordinator. Reads and writes of programs come in as
//! administrators' requests, because a node has no programs of its own here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::{DiskId, GroupId, NodeId, ResourceId, ResourceState, StateChangeCause};
use bottom::clusdisk::PAGE_BYTES;
use bottom::csvfs::{IoRefusal, IoResult, PageIo, Phase, Role};
use middle::database::{Change, Hive, HiveChange, Value};

use crate::api::{AdminReply, code, disks};
use crate::rcm::Output;
use crate::rcm::groups::Groups;
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::report::Then;
use crate::rcm::requests::commands::{Origin, Refusal, answer, answer_done, group_of, refuse};
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The maximum number of concurrent reads and writes.
const REQUESTS_MAX: usize = 64;
/// The name of the database value by which an administrator redirects all I/O through the
/// coordinator; the name is our own.
pub(crate) const REDIRECTED: &str = "RedirectedAccess";
/// The name of the database value that stores a volume's maintenance mode; the name is our own.
pub(crate) const MAINTENANCE: &str = "MaintenanceMode";

/// The shared volumes, and the I/O requests in flight.
#[derive(Clone, Debug, Default)]
pub(crate) struct Volumes {
    /// Resources that are disks of shared volumes.
    disks: Vec<(ResourceId, DiskId)>,
    /// The version of the cluster database that the flags in `told` were read from; `None` after
    /// `disks` has been reread.
    flags_source: Option<Arc<Hive>>,
    /// The owner, state and flags of each shared volume, as they were last sent to csvfs.
    told: BTreeMap<DiskId, Role>,
    // Who waits for each read or write, by the ticket that csvfs got with it.
    requests: BTreeMap<u64, Origin>,
    tickets: u64,
    /// The cluster's disks that were last sent to the partition manager.
    known: BTreeSet<DiskId>,
}

impl Volumes {
    pub(crate) fn read(&mut self, model: &Model) {
        let disk = |(id, settings): (&ResourceId, &ResourceSettings)| {
            Some((*id, settings.parameters.shared_disk()?))
        };
        self.disks = model.resources.iter().filter_map(disk).collect();
        self.flags_source = None;
    }

    fn disk(&self, id: ResourceId) -> Option<DiskId> {
        let known = self.disks.iter().find(|(known, _)| *known == id);
        known.map(|(_, disk)| *disk)
    }

    /// Returns the resource and the group of the shared volume that a group's virtual machine is
    /// on.
    pub(crate) fn volume_of(&self, model: &Model, group: GroupId) -> Option<(ResourceId, GroupId)> {
        let mut resources = model.of_group(group);
        let wanted = resources.find_map(|(_, it)| it.parameters.hosted()?.volume())?;
        let (id, _) = self.disks.iter().find(|(_, it)| *it == wanted)?;
        let of = model.resources.get(id)?.group;
        (of != group).then_some((*id, of))
    }

    /// Sends the set of the cluster's disks to the partition manager, if it has changed.
    pub(crate) fn send_cluster_disks(&mut self, turn: &mut Turn<'_, '_>) {
        let disk = |settings: &ResourceSettings| settings.parameters.disk();
        let disks: BTreeSet<DiskId> = turn.model.resources.values().filter_map(disk).collect();
        if disks != self.known {
            self.known.clone_from(&disks);
            turn.emit(Output::Disks { disks });
        }
    }

    /// Returns the change that sets a shared volume's maintenance mode. It needs a global update,
    /// because every member has to stop using the volume.
    pub(crate) fn maintenance_changes(
        &self,
        turn: &Turn<'_, '_>,
        id: ResourceId,
        on: bool,
    ) -> Vec<Change> {
        let key = ResourceSettings::key(id);
        let is_on = turn.middle().hive.dword(&key, MAINTENANCE).unwrap_or(0) != 0;
        if self.disk(id).is_none() || is_on == on {
            return Vec::new();
        }
        let name = MAINTENANCE.to_owned();
        let value = Value::Dword(u32::from(on));
        vec![Change::Hive(HiveChange::Set { key, name, value })]
    }

    /// Validates a program's read or write.
    pub(crate) fn validate_volume_io(
        &self,
        model: &Model,
        id: ResourceId,
        io: &PageIo,
    ) -> Result<(), Refusal> {
        let name = model.resource_name(id);
        group_of(model, id)?;
        let refuse = |code, reason: String| Err(Refusal(code, reason));
        if self.disk(id).is_none() {
            let reason = format!("resource {name} is not a cluster shared volume");
            return refuse(code::INVALID_REQUEST, reason);
        }
        match io {
            PageIo::Write { data, .. } if data.len() > PAGE_BYTES as usize => {
                let reason = format!("a page has {PAGE_BYTES} bytes, not {}", data.len());
                refuse(code::INVALID_PARAMETER, reason)
            }
            _ if self.requests.len() >= REQUESTS_MAX => {
                let reason = "too many reads and writes are under way".to_owned();
                refuse(code::BUSY, reason)
            }
            _ => Ok(()),
        }
    }

    /// Passes a program's read or write to csvfs. The reply is sent later.
    pub(crate) fn volume_io(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        id: ResourceId,
        mut io: PageIo,
    ) {
        let Some(disk) = self.disk(id) else {
            return;
        };
        if let PageIo::Write { data, .. } = &mut io {
            data.resize(PAGE_BYTES as usize, 0);
        }
        self.tickets += 1;
        let ticket = self.tickets;
        self.requests.insert(ticket, origin);
        turn.emit(Output::VolumeIo { ticket, disk, io });
    }

    /// Replies to a program's read or write that has ended.
    pub(crate) fn volume_io_done(
        &mut self,
        turn: &mut Turn<'_, '_>,
        ticket: u64,
        result: IoResult,
    ) {
        let Some(origin) = self.requests.remove(&ticket) else {
            return;
        };
        match result {
            IoResult::Read { data: bytes } => answer(turn, origin, AdminReply::Data { bytes }),
            IoResult::Written | IoResult::Opened { .. } => answer_done(turn, origin),
            IoResult::Refused(why) => {
                let code = match why {
                    IoRefusal::Maintenance => code::MAINTENANCE_MODE,
                    IoRefusal::NoSuchPage => code::INVALID_PARAMETER,
                    IoRefusal::TooMany => code::BUSY,
                    IoRefusal::NotOnline | IoRefusal::TimedOut | IoRefusal::NotCoordinator => {
                        code::NOT_READY
                    }
                };
                refuse(turn, origin, Refusal(code, why.label().to_owned()));
            }
        }
    }
}

impl Supervisor {
    /// Sends the owner, state and flags of each shared volume to csvfs, if any has changed.
    pub(crate) fn send_volume_roles(&mut self, turn: &mut Turn<'_, '_>) {
        if self.groups.volumes.disks.is_empty() && self.groups.volumes.told.is_empty() {
            return;
        }
        // Reread the flags only if the database has changed, because this runs after every health
        // check.
        let hive = &turn.middle().hive;
        let source = self.groups.volumes.flags_source.replace(Arc::clone(hive));
        let is_read = source.is_some_and(|source| Arc::ptr_eq(&source, hive));
        let role = |(id, disk): &(ResourceId, DiskId)| {
            let flags = match self.groups.volumes.told.get(disk).filter(|_| is_read) {
                Some(told) => *told,
                None => read_flags(hive, *id, *disk),
            };
            (*disk, self.role(turn, *id, flags))
        };
        let roles: BTreeMap<DiskId, Role> = self.groups.volumes.disks.iter().map(role).collect();
        if roles != self.groups.volumes.told {
            self.groups.volumes.told.clone_from(&roles);
            turn.emit(Output::Roles { roles });
        }
    }

    /// Returns `flags` with the present owner and state of the volume.
    fn role(&self, turn: &Turn<'_, '_>, id: ResourceId, flags: Role) -> Role {
        let members = members(turn);
        let settings = turn.model.resources.get(&id);
        let group = settings.map(|settings| settings.group);
        let row = group.and_then(|group| turn.middle().objects.groups.get(&group));
        let is_up =
            |owner: &NodeId| members.contains(*owner) && !self.groups.self_fence.is_active();
        let owner = row.map(|row| row.owner).filter(is_up);
        let state = if owner == Some(turn.me()) {
            self.resources.state_of(id)
        } else {
            turn.reported_state(id)
        };
        let cause = row.map(|row| row.cause).unwrap_or_default();
        Role {
            owner,
            phase: match state {
                ResourceState::Online => Phase::Online,
                ResourceState::Failed => Phase::Failed,
                _ => Phase::Down,
            },
            planned: matches!(cause, StateChangeCause::Move | StateChangeCause::Shutdown),
            members,
            ..flags
        }
    }
}

impl Groups {
    /// Ends the maintenance mode of a shared volume whose disk has gone offline or failed.
    pub(crate) fn end_maintenance(&self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let changes = self.volumes.maintenance_changes(turn, id, false);
        if !changes.is_empty() {
            turn.report.push(changes, Then::Nothing);
        }
    }
}

/// Returns the part of a shared volume's role that is stored in the database.
fn read_flags(hive: &Hive, id: ResourceId, disk: DiskId) -> Role {
    let key = ResourceSettings::key(id);
    let is_set = |name| hive.dword(&key, name).unwrap_or(0) != 0;
    Role {
        redirected: is_set(REDIRECTED),
        maintenance: is_set(MAINTENANCE),
        is_virtual: disks::is_virtual(hive, disk),
        ..Role::default()
    }
}

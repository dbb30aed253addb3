//! The disk of a cluster shared volume: members register beside the owner, and the owner marks the
//! volume as in use.
//!
//! Clauses: BOT-3, BOT-4. "Write exclusive, registrants only" lets every registered node write, so
//! the other members register and do not reserve. The owner removes the key of a node that has left
//! the cluster like any foreign key, which fences that node. Which reservation type Windows Server
//! uses for such a disk is unsourced.

use base::{DiskFence, NodeSet, Timestamp};
use scsi::pr::{InAction, Keys, Out, Reservation};
use scsi::{Command, Outcome, ReservationKey};
use volume::{Root, SharedFile, mark_in_use};

use super::disk::{Disk, Phase, Purpose, read};
use super::{PAGE_BYTES, Report, node_of};

/// The additional state of a disk that carries a cluster shared volume.
#[derive(Clone, Debug, Default)]
pub(super) struct Sharing {
    /// The nodes that may be registered beside the owner.
    with: NodeSet,
    /// On the owner: the boot sector to write when it releases the volume.
    boot: Option<Boot>,
    /// On another member: whether its registration existed at the last check.
    registered: bool,
    /// The value of the last `Report::Attached`.
    told: Option<bool>,
}

#[derive(Clone, Debug)]
struct Boot {
    lba: u64,
    clean: Vec<u8>,
}

/// The protocol step that a command in flight belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shared {
    /// Registering beside the owner.
    Attach,
    /// Checking that the registration still exists.
    Look,
    /// Reading the boot sector of the volume that begins at this block.
    Boot(u64),
    /// Marking the volume as in use.
    Mark,
    /// Checking that the reservation is still this node's, before the volume is marked clean.
    Verify,
    /// Marking the volume as cleanly dismounted.
    Unmark,
}

impl Shared {
    /// Returns whether the command is part of a boot sector update, which only the holder may make.
    pub(super) fn updates_boot_sector(self) -> bool {
        matches!(self, Self::Boot(_) | Self::Mark | Self::Unmark)
    }
}

impl Disk {
    /// Returns whether the owner has to remove the registration with this key.
    pub(super) fn is_foreign(&self, key: ReservationKey) -> bool {
        let with = self.sharing.as_ref().map(|it| it.with);
        let spared = node_of(key).is_some_and(|node| with.unwrap_or_default().contains(node));
        key != self.key && !spared
    }

    /// Returns whether the disk carries a shared volume now.
    pub(super) fn is_shared(&self) -> bool {
        self.sharing.as_ref().is_some_and(|it| !it.with.is_empty())
    }

    /// Returns whether this node was registered beside the owner at its last check.
    pub(super) fn is_attached(&self) -> bool {
        matches!(self.phase, Phase::Attached { .. })
            && self
                .sharing
                .as_ref()
                .is_some_and(|it| it.told == Some(true))
    }

    pub(super) fn share(&mut self, with: NodeSet) {
        let sharing = self.sharing.get_or_insert_default();
        if sharing.with != with {
            sharing.with = with;
            // Check at once, and read the keys too, so that a former member is fenced.
            self.generation = None;
            if self.phase == Phase::Held {
                self.defend_at = Timestamp::ZERO;
            }
        }
    }

    /// Registers beside the owner.
    pub(super) fn attach(&mut self) {
        let possible = self.timing.fence == DiskFence::PersistentReservation;
        match self.phase {
            Phase::Idle | Phase::Attached { .. } if possible => {
                self.phase = Phase::Attaching;
                self.sharing.get_or_insert_default().told = None;
                let register = Out::register_and_ignore(Some(self.key)).persistent();
                let purpose = Purpose::Shared(Shared::Attach);
                self.send(purpose, Command::PersistentReserveOut(register));
            }
            Phase::Idle => self.report(Report::Attached { ok: false }),
            _ => {}
        }
    }

    /// Checks the registration of a node that is not the owner, or retries it.
    pub(super) fn look_attached(&mut self, now: Timestamp) {
        let until = now + self.timing.interval;
        self.phase = Phase::Attached { until };
        if self.sharing.as_ref().is_some_and(|it| it.registered) {
            self.send(Purpose::Shared(Shared::Look), read(InAction::ReadKeys));
        } else {
            self.attach();
        }
    }

    pub(super) fn shared_done(&mut self, now: Timestamp, purpose: Shared, end: &Outcome) {
        match (purpose, end.good()) {
            (Shared::Attach, good) => self.attached(now, good.is_some()),
            (Shared::Look, Some(data)) => match Keys::parse(data) {
                Ok(keys) if keys.keys.contains(&self.key) => self.attached(now, true),
                Ok(_) => self.fenced(),
                Err(_) => self.attached(now, false),
            },
            // A failed path says nothing about the registration.
            (Shared::Look, None) => self.tell_attached(now, false),
            (Shared::Boot(lba), Some(data)) => self.mark(lba, data.to_vec()),
            (Shared::Mark, Some(_)) => self.report(Report::Checked { ok: true }),
            (Shared::Boot(_) | Shared::Mark, None) => {
                self.forget_volume();
                self.unreadable();
            }
            (Shared::Verify, data) => self.unmark_if_held(data),
            (Shared::Unmark, _) => self.unreserve(),
        }
    }

    fn attached(&mut self, now: Timestamp, ok: bool) {
        self.sharing.get_or_insert_default().registered = ok;
        self.tell_attached(now, ok);
    }

    fn tell_attached(&mut self, now: Timestamp, ok: bool) {
        let until = now + self.timing.interval;
        self.phase = Phase::Attached { until };
        let sharing = self.sharing.get_or_insert_default();
        if sharing.told != Some(ok) {
            sharing.told = Some(ok);
            self.report(Report::Attached { ok });
        }
    }

    fn fenced(&mut self) {
        self.phase = Phase::Idle;
        let sharing = self.sharing.get_or_insert_default();
        (sharing.registered, sharing.told) = (false, None);
        self.report(Report::Fenced);
    }

    /// Reports a successful listing of the root directory. The owner of a shared volume first marks
    /// the volume as in use.
    pub(super) fn listed(&mut self, root: &Root) {
        let block_bytes = self.block_bytes.unwrap_or(PAGE_BYTES);
        let sharing = self.sharing.as_ref().filter(|_| self.is_shared());
        let marked = sharing.map(|it| it.boot.is_some());
        if marked.is_some()
            && let Some(file) = SharedFile::find(root, block_bytes)
        {
            self.report(Report::SharedFile(file));
        }
        if marked == Some(false) && self.phase == Phase::Held {
            let lba = root.boot_lba;
            let command = Command::Read {
                lba,
                blocks: 1,
                block_bytes,
            };
            self.send(Purpose::Shared(Shared::Boot(lba)), command);
        } else {
            self.report(Report::Checked { ok: true });
        }
    }

    fn mark(&mut self, lba: u64, mut boot: Vec<u8>) {
        mark_in_use(&mut boot, false);
        let clean = boot.clone();
        mark_in_use(&mut boot, true);
        self.sharing.get_or_insert_default().boot = Some(Boot { lba, clean });
        self.write_boot(Shared::Mark, lba, boot);
    }

    /// Starts to mark the volume as cleanly dismounted, if this node has marked it as in use.
    /// Returns whether it has started.
    pub(super) fn leave_cleanly(&mut self) -> bool {
        let marked = self.sharing.as_ref().is_some_and(|it| it.boot.is_some());
        if marked {
            let purpose = Purpose::Shared(Shared::Verify);
            self.send(purpose, read(InAction::ReadReservation));
        }
        marked
    }

    /// Marks the volume as clean only if this node still holds the reservation. A target that lost
    /// its reservations accepts any write, and another node may have mounted the volume since.
    /// Without the reservation, the volume stays marked as in use, and its next owner checks it.
    fn unmark_if_held(&mut self, reservation: Option<&[u8]>) {
        let holder = reservation.and_then(|data| Reservation::parse(data).ok()?.holder());
        let boot = self.sharing.as_mut().and_then(|it| it.boot.take());
        match boot.filter(|_| holder == Some(self.key)) {
            Some(Boot { lba, clean }) => self.write_boot(Shared::Unmark, lba, clean),
            None => self.unreserve(),
        }
    }

    fn write_boot(&mut self, purpose: Shared, lba: u64, data: Vec<u8>) {
        let command = Command::Write {
            lba,
            blocks: 1,
            data,
            fua: true,
        };
        self.send(Purpose::Shared(purpose), command);
    }

    /// Forgets the boot sector and the registration of a disk that this node no longer holds.
    pub(super) fn forget_volume(&mut self) {
        if let Some(sharing) = &mut self.sharing {
            sharing.boot = None;
            sharing.registered = false;
            sharing.told = None;
        }
    }
}

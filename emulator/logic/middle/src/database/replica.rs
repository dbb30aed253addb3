//! One node's replica of the cluster database, and the log records that change it.
//!
//! An update is first prepared, then committed, which applies it. After a restart the replica is
//! rebuilt from the last checkpoint and the records after it. An epoch is the part of the Paxos tag
//! that rises when a cluster forms.

use std::sync::Arc;

use base::{PaxosTag, WitnessLog};
use wire::{Codec, DecodeError};

use crate::database::{Change, Hive, Update};
use crate::membership::{Standing, Synchronised};

/// The content of the cluster database (the hive) with its Paxos tag and update state.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(super) struct Replica {
    pub hive: Arc<Hive>,
    pub tag: PaxosTag,
    /// Number of the last applied update.
    pub applied: u64,
    /// An update that is prepared but not known to be committed.
    pub prepared: Option<Update>,
    /// The view (the cluster's membership at one time) that the replica was last synchronised to.
    pub synchronised: Synchronised,
}

/// A checkpoint of the transaction log, both encoded and decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    bytes: Vec<u8>,
    replica: Replica,
}

impl Checkpoint {
    /// Creates the checkpoint of a node that has this hive and has never been in a view.
    #[must_use]
    pub fn new(hive: &Hive, tag: PaxosTag) -> Self {
        let replica = Replica {
            hive: Arc::new(hive.clone()),
            tag,
            ..Replica::default()
        };
        let bytes = replica.to_bytes();
        Self { bytes, replica }
    }

    /// Returns the checkpoint's hive.
    #[must_use]
    pub fn hive(&self) -> &Arc<Hive> {
        &self.replica.hive
    }

    /// Returns the content of the hive file for this checkpoint.
    #[must_use]
    pub fn image(&self) -> Vec<u8> {
        bottom::txlog::image(&self.bytes)
    }
}

/// One record of the transaction log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Record {
    /// This node has prepared the update.
    Prepared { update: Update },
    /// The last prepared update is committed.
    Committed { number: u64 },
    /// The replica was synchronised to this view without a change of content.
    Synchronised { view: Synchronised },
    /// A cluster formed: updates carry this epoch from here on.
    Epoch { next_epoch: u64 },
    /// A cluster formed by ForceQuorum. The replica and all later updates belong to this epoch.
    Forced { epoch: u64 },
}

/// The error for an invalid log record, or one that does not follow from the records before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Misfit;

impl From<DecodeError> for Misfit {
    fn from(_: DecodeError) -> Self {
        Self
    }
}

impl Update {
    /// Returns whether the update changes the hive. Only such updates are logged and advance the
    /// Paxos tag.
    #[must_use]
    pub fn is_persistent(&self) -> bool {
        let persistent = |change: &Change| matches!(change, Change::Hive(_));
        self.changes.iter().any(persistent)
    }

    /// Returns the tag that results from applying this update to a replica with `tag`.
    #[must_use]
    pub fn tag_after(&self, tag: PaxosTag) -> PaxosTag {
        if !self.is_persistent() {
            return tag;
        }
        PaxosTag {
            next_epoch: tag.next_epoch,
            last_epoch: self.tag_epoch,
            sequence: tag.sequence + 1,
        }
    }
}

/// Returns the content that a witness share must store for a replica: the tag that the replica will
/// have once the prepared update, `agreed`, is committed.
#[must_use]
pub fn promise(tag: PaxosTag, agreed: Option<&Update>) -> WitnessLog {
    let agreed = agreed.filter(|update| update.is_persistent());
    WitnessLog {
        tag: agreed.map_or(tag, |update| update.tag_after(tag)),
        update: agreed.map(|update| update.key),
    }
}

/// Returns whether a witness share records an update that a replica has neither applied nor
/// prepared.
///
/// A later view sends a prepared update again under a new key, and the holder of the share may end
/// before it has written that. An update of a later view in the same place counts too, because its
/// sender knew of the earlier one if that could have been committed.
#[must_use]
pub fn is_behind(tag: PaxosTag, agreed: Option<&Update>, file: &WitnessLog) -> bool {
    let own = promise(tag, agreed);
    let mut keys = own.update.iter().zip(file.update);
    let is_sent_again =
        keys.any(|(own, noted)| own.number == noted.number && own.epoch > noted.epoch);
    file.tag > tag && *file != own && !(is_sent_again && own.tag >= file.tag)
}

impl Replica {
    pub(super) fn standing(&self) -> Standing {
        Standing {
            tag: self.tag,
            applied: self.applied,
            prepared: self.prepared.as_ref().map(|update| update.key),
            synchronised: self.synchronised,
        }
    }

    pub(super) fn prepared_number(&self) -> Option<u64> {
        self.prepared.as_ref().map(|update| update.key.number)
    }

    /// Applies the prepared update and returns it.
    pub(super) fn commit(&mut self) -> Option<Update> {
        let update = self.prepared.take()?;
        if update.is_persistent() {
            let hive = Arc::make_mut(&mut self.hive);
            for change in update.changes.iter() {
                if let Change::Hive(change) = change {
                    hive.apply(change);
                }
            }
        }
        self.tag = update.tag_after(self.tag);
        self.applied = update.key.number;
        Some(update)
    }

    /// Returns the part of the replica that survives a restart. A prepared update that changes only
    /// the in-memory tables is left out.
    pub(super) fn durable(&self) -> Self {
        let mut durable = self.clone();
        durable.prepared = durable.prepared.filter(Update::is_persistent);
        durable
    }

    /// Returns whether the durable parts of both replicas are equal, ignoring their views.
    pub(super) fn is_durably(&self, other: &Self) -> bool {
        let ours = self.durable();
        let theirs = other.durable();
        ours.tag == theirs.tag && ours.hive == theirs.hive && ours.prepared == theirs.prepared
    }

    /// Rebuilds the replica from a checkpoint and the records after it.
    pub(super) fn recover(
        checkpoint: Option<&[u8]>,
        records: &[Vec<u8>],
        expected: Option<&Checkpoint>,
    ) -> Result<Self, Misfit> {
        let mut replica = match (checkpoint, expected) {
            // `expected` only saves decoding a checkpoint whose content is known.
            (Some(bytes), Some(expected)) if bytes == expected.bytes => expected.replica.clone(),
            (Some(bytes), _) => Self::from_bytes(bytes)?,
            (None, _) => Self::default(),
        };
        for record in records {
            replica.replay(Record::from_bytes(record)?)?;
        }
        Ok(replica)
    }

    fn replay(&mut self, record: Record) -> Result<(), Misfit> {
        match record {
            Record::Prepared { update } => {
                // Update numbers in the log may have gaps, because updates that change only the
                // in-memory tables are not logged.
                self.applied = update.key.number.checked_sub(1).ok_or(Misfit)?;
                self.prepared = Some(update);
            }
            Record::Committed { number } => {
                if self.prepared_number() != Some(number) {
                    return Err(Misfit);
                }
                self.commit();
            }
            Record::Synchronised { view } => self.synchronised = view,
            Record::Epoch { .. } | Record::Forced { .. } => self.begin(&record),
        }
        Ok(())
    }

    /// Applies the record of a new epoch.
    pub(super) fn begin(&mut self, record: &Record) {
        match record {
            Record::Epoch { next_epoch } => self.tag.next_epoch = *next_epoch,
            Record::Forced { epoch } => {
                (self.tag.next_epoch, self.tag.last_epoch) = (*epoch, *epoch);
                // Otherwise committing the prepared update would take the tag back to its epoch.
                if let Some(agreed) = &mut self.prepared {
                    agreed.tag_epoch = *epoch;
                }
            }
            Record::Prepared { .. } | Record::Committed { .. } | Record::Synchronised { .. } => {}
        }
    }
}

wire::codec!(struct Replica { hive, tag, applied, prepared, synchronised });
wire::codec!(enum Record {
    0 = Prepared { update },
    1 = Committed { number },
    2 = Epoch { next_epoch },
    3 = Synchronised { view },
    4 = Forced { epoch },
});

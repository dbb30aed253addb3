//! The kinds of quorum witness.

use base::DiskId;

/// The configured quorum witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Witness {
    /// No witness.
    #[default]
    None,
    /// A clustered disk, held by reservation, with a copy of the database.
    Disk(DiskId),
    /// A file share, held by a lock on `witness.log`; no copy of the database.
    Share,
    /// A blob in a cloud, held by a lease; no copy of the database (2016 and later).
    Cloud,
}

impl Witness {
    /// The name of the value in the cluster database that records that the witness resource has
    /// failed or is kept offline.
    pub(crate) const FAILED: &str = "WitnessFailed";

    /// Returns the name and number of the witness's value under the key `Quorum`, or `None` without
    /// a witness.
    #[must_use]
    pub fn value(self, endpoint: u8) -> Option<(&'static str, u32)> {
        match self {
            Self::None => None,
            Self::Disk(disk) => Some(("Disk", disk.0.into())),
            Self::Share => Some(("Share", u32::from(endpoint) + 1)),
            Self::Cloud => Some(("Cloud", u32::from(endpoint) + 1)),
        }
    }

    /// Returns whether the witness is a file that its holder keeps open: a share or a cloud blob.
    #[must_use]
    pub fn is_file(self) -> bool {
        matches!(self, Self::Share | Self::Cloud)
    }
}

wire::codec!(enum Witness { 0 = None, 1 = Disk(disk), 2 = Share, 3 = Cloud });

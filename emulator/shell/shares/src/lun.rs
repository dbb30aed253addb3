//! An iSCSI LUN as a block disk: the clustered disk that holds a share's contents.

use std::future::Future;
use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use initiator::{Path, Settings, Timeouts};
use scsi::iscsi::login::Identity;
use scsi::iscsi::negotiation::Parameters;
use scsi::pr::Out;
use scsi::{Capacity, Command, InitiatorPort, Isid, Outcome, ReservationKey};
use tokio::runtime::Handle;

use crate::disk::BlockDisk;

/// The maximum transfer size of one command.
const COMMAND_BYTES_MAX: usize = 64 << 10;
/// The most commands that are sent at once. The node's health checks share their path.
const COMMANDS_MAX: usize = 32;
/// The maximum number of attempts for a command that gets a check condition or a busy status.
const ATTEMPTS: u32 = 5;

/// The reason why a LUN cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum LunError {
    /// The target is unreachable or refuses the login.
    #[error("the target does not answer, or does not let this initiator in")]
    Unreachable,
    /// The LUN does not respond like a disk.
    #[error("the unit cannot be used as a disk: {0}")]
    Unusable(String),
}

/// The future outcome of a command.
pub type PendingOutcome = Pin<Box<dyn Future<Output = Outcome> + Send>>;
/// A function that sends a command to a LUN and returns its future outcome.
pub type Execute = Arc<dyn Fn(Command) -> PendingOutcome + Send + Sync>;

/// A unit of an iSCSI target. Must be read and written outside of asynchronous tasks.
pub struct Lun {
    execute: Execute,
    capacity: Capacity,
    runtime: Handle,
}

impl std::fmt::Debug for Lun {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Lun")
            .field("capacity", &self.capacity)
            .finish_non_exhaustive()
    }
}

impl Lun {
    /// Opens a LUN over a new iSCSI path. `key` is the reservation key of the node that owns the
    /// disk. The path registers that key, so that the owner's reservation lets this path write, and
    /// a preemption of the owner fences this path too.
    ///
    /// # Errors
    /// When the target does not answer in `time`, or the LUN is not a disk or refuses the key.
    pub async fn open(
        settings: Settings,
        lun: scsi::Lun,
        key: Option<ReservationKey>,
        time: Duration,
    ) -> Result<Self, LunError> {
        let path = Path::open(settings);
        if !path.connected(time).await {
            return Err(LunError::Unreachable);
        }
        let execute: Execute = Arc::new(move |command| {
            let path = path.clone();
            Box::pin(async move { path.execute(lun, command).await })
        });
        if let Some(key) = key {
            let register = Command::PersistentReserveOut(Out::register_and_ignore(Some(key)));
            ask(&execute, register).await.map_err(unusable)?;
        }
        Self::over(execute).await
    }

    /// Opens a LUN over an existing path, such as that of the owning node's disk driver.
    ///
    /// # Errors
    /// When READ CAPACITY fails.
    pub async fn over(execute: Execute) -> Result<Self, LunError> {
        let data = ask(&execute, Command::ReadCapacity16).await;
        let capacity = Capacity::parse(&data.map_err(unusable)?);
        let capacity = capacity.map_err(|error| LunError::Unusable(error.to_string()))?;
        Ok(Self {
            execute,
            capacity,
            runtime: Handle::current(),
        })
    }

    fn ask(&self, command: Command) -> io::Result<Vec<u8>> {
        self.runtime.block_on(ask(&self.execute, command))
    }

    fn write_blocks(&self, lba: u64, from: &[u8], fua: bool) -> io::Result<()> {
        self.writes(lba, from, fua)
            .try_for_each(|it| self.ask(it).map(drop))
    }

    /// Returns the commands that write a run of blocks.
    fn writes(&self, lba: u64, from: &[u8], fua: bool) -> impl Iterator<Item = Command> {
        let size = self.capacity.block_bytes as usize;
        let most = self.most_blocks();
        let pieces = (lba..).step_by(most).zip(from.chunks(most * size));
        pieces.map(move |(lba, piece)| Command::Write {
            lba,
            blocks: u32::try_from(piece.len() / size).unwrap_or(u32::MAX),
            data: piece.to_vec(),
            fua,
        })
    }

    fn most_blocks(&self) -> usize {
        let size = usize::try_from(self.capacity.block_bytes).unwrap_or(COMMAND_BYTES_MAX);
        (COMMAND_BYTES_MAX / size.max(1)).max(1)
    }
}

fn unusable(error: io::Error) -> LunError {
    LunError::Unusable(error.to_string())
}

/// Executes a command, retrying after a check condition (such as a unit attention) or a busy
/// status.
async fn ask(execute: &Execute, command: Command) -> io::Result<Vec<u8>> {
    let mut last = String::from("no outcome");
    for _ in 0..ATTEMPTS {
        match execute(command.clone()).await {
            Outcome::Good(data) => return Ok(data),
            Outcome::ReservationConflict => {
                return Err(io::Error::new(
                    ErrorKind::PermissionDenied,
                    "another node has the disk: it refuses because of a reservation",
                ));
            }
            Outcome::PathLost | Outcome::PathRestored => {
                return Err(io::Error::new(
                    ErrorKind::TimedOut,
                    "the path to the disk is gone",
                ));
            }
            Outcome::CheckCondition(sense) => {
                let scsi::Additional(code, qualifier) = sense.additional;
                last = format!(
                    "the disk says {:02x}h {code:02x}h/{qualifier:02x}h",
                    sense.key as u8
                );
            }
            Outcome::Busy | Outcome::TaskSetFull | Outcome::TaskAborted => {
                last = "the disk is busy".to_owned();
            }
        }
    }
    Err(io::Error::other(last))
}

impl BlockDisk for Lun {
    fn block_bytes(&self) -> u32 {
        self.capacity.block_bytes
    }

    fn blocks(&self) -> u64 {
        self.capacity.blocks
    }

    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
        let block_bytes = self.capacity.block_bytes;
        let size = usize::try_from(block_bytes).map_err(io::Error::other)?;
        let mut at = lba;
        for piece in into.chunks_mut(self.most_blocks() * size) {
            let blocks = u32::try_from(piece.len() / size).map_err(io::Error::other)?;
            let data = self.ask(Command::Read {
                lba: at,
                blocks,
                block_bytes,
            })?;
            if data.len() != piece.len() {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            piece.copy_from_slice(&data);
            at += u64::from(blocks);
        }
        Ok(())
    }

    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        self.write_blocks(lba, from, false)
    }

    fn write_durably(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        self.write_blocks(lba, from, true)
    }

    fn write_together(&mut self, runs: &[(u64, Vec<u8>)]) -> io::Result<()> {
        let mut commands = runs
            .iter()
            .flat_map(|(lba, from)| self.writes(*lba, from, false));
        loop {
            let sent = commands
                .by_ref()
                .take(COMMANDS_MAX)
                .map(|it| ask(&self.execute, it));
            // All are awaited, so that none lands after an error was returned.
            let outcomes = self.runtime.block_on(join_all(sent));
            if outcomes.is_empty() {
                return Ok(());
            }
            outcomes.into_iter().try_for_each(|it| it.map(drop))?;
        }
    }

    fn sync(&mut self) -> io::Result<()> {
        self.ask(Command::SynchronizeCache).map(drop)
    }
}

/// The address of a LUN, and the identity to log in with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LunAddress {
    /// The target's address.
    pub portal: std::net::SocketAddr,
    /// Its name.
    pub target: String,
    /// The unit's number.
    pub lun: u16,
    /// The name to log in with: the owning node's.
    pub initiator: String,
    /// The owner's reservation key.
    pub key: Option<u64>,
}

/// The ISID that distinguishes a share's initiator port from that of its node.
const SHARE_ISID: Isid = Isid([0x80, 0, 0, b's', b'm', b'b']);
/// The timeout for connecting and logging in to the target.
const CONNECT_MAX: Duration = Duration::from_secs(10);

impl LunAddress {
    /// Opens the LUN.
    ///
    /// # Errors
    /// When the target does not answer, or the LUN is not a disk or refuses the key.
    pub async fn open(self) -> Result<Lun, LunError> {
        let settings = Settings {
            portals: vec![self.portal],
            identity: Identity {
                initiator: InitiatorPort::new(self.initiator, SHARE_ISID),
                target_name: Some(self.target),
                credentials: None,
                expected_of_target: None,
                parameters: Parameters::default(),
            },
            timeouts: Timeouts::default(),
        };
        let key = match self.key {
            None => None,
            Some(key) => {
                let key = ReservationKey::new(key);
                Some(key.ok_or_else(|| LunError::Unusable("zero is not a valid key".to_owned()))?)
            }
        };
        Lun::open(settings, scsi::Lun(self.lun), key, CONNECT_MAX).await
    }
}

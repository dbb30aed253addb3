//! One host's access to a LUN, whatever the transport.
//!
//! The Windows profile and the safety checks send all their commands through [`Port`], and only
//! these: INQUIRY (standard data, VPD pages 80h and 83h), TEST UNIT READY, READ CAPACITY (10 and
//! 16), READ and WRITE (10 and 16, of blocks below 2^32), PERSISTENT RESERVE IN (READ KEYS, READ
//! RESERVATION) and PERSISTENT RESERVE OUT (REGISTER, REGISTER AND IGNORE EXISTING KEY, RESERVE,
//! RELEASE, CLEAR, PREEMPT).

use std::fmt;

pub use libiscsi::Answer;

use crate::answer::{self, GOOD, UNIT_ATTENTION};
use crate::initiator::{REGISTER, REGISTER_AND_IGNORE};

/// One host's access to a LUN: a session, a block device, or a multipath map.
///
/// A port with several paths registers and unregisters its key on all of them, so READ KEYS may
/// list that key several times.
pub trait Port: Send {
    /// Returns a name for messages, such as `ssh://node-1/dev/sdb`. It never contains a secret.
    fn name(&self) -> String;

    /// Sends a command that writes `data_out`, or reads up to `data_in_max` bytes, or does neither.
    /// Unit attentions and BUSY may be returned; the caller retries.
    ///
    /// # Errors
    /// When there is no SCSI status: a timeout, or a broken transport. The caller still uses the
    /// port to restore the LUN, so it should reconnect on the next call if it can.
    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String>;

    /// Closes the connections without a logout, and returns whether the transport can do that. The
    /// next command reconnects as the same I_T nexus.
    fn disconnect(&mut self) -> bool {
        false
    }

    /// Returns the bus that the host sees the LUN on.
    fn bus(&self) -> Bus {
        Bus::Unknown
    }

    /// Returns a port for each single path of a multipath port. Each is the same I_T nexus that
    /// this port uses on that path. They are used beside this port, for reading state and for
    /// reading and writing blocks.
    ///
    /// # Errors
    /// When a path cannot be opened.
    fn paths(&mut self) -> Result<Vec<Box<dyn Port>>, String> {
        Ok(Vec::new())
    }

    /// Opens one more session of the same initiator, which is a new I_T nexus; `None` if the
    /// transport cannot do that. Equal values of `number` give the same nexus.
    ///
    /// # Errors
    /// Why the target refuses the session.
    fn extra_session(&mut self, _number: u16) -> Result<Option<Box<dyn Port>>, String> {
        Ok(None)
    }

    /// Returns the host's own tool for reservations on these paths, if the host needs one.
    /// [`Port::send`] must not use the tool, because the tool is tested separately from the array.
    fn tool(&mut self) -> Option<Tool> {
        None
    }
}

/// Software of a host that spreads reservation commands over its paths.
#[derive(Debug)]
pub struct Tool {
    /// Its name, such as `mpathpersist`.
    pub name: &'static str,
    /// The same I_T nexuses through the tool, or why it cannot be used.
    pub port: Result<Box<dyn Port>, String>,
}

/// Sends as a multipath driver does: keys are registered on all paths, and other commands take the
/// first path that is not on standby. There must be a path.
pub(super) fn send_on_paths(
    paths: &mut [impl Port],
    cdb: &[u8],
    data_out: &[u8],
    data_in_max: usize,
) -> Result<Answer, String> {
    let registers = matches!(cdb, [0x5f, REGISTER | REGISTER_AND_IGNORE, ..]);
    let mut reply = paths[0].send(cdb, data_out, data_in_max)?;
    for path in &mut paths[1..] {
        if !(registers && reply.status == GOOD || answer::is_standby(&reply)) {
            break;
        }
        // Retry after a unit attention here, because the caller's retry would repeat the command on
        // the paths that are done.
        for _ in 0..16 {
            reply = path.send(cdb, data_out, data_in_max)?;
            if !matches!(reply.sense, Some((UNIT_ATTENTION, _))) {
                break;
            }
        }
    }
    Ok(reply)
}

impl fmt::Debug for dyn Port {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}

/// The bus by which a host is attached to a LUN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bus {
    /// iSCSI.
    Iscsi,
    /// Fibre Channel.
    FibreChannel,
    /// Serial Attached SCSI.
    Sas,
    /// NVMe, over any transport.
    Nvme,
    /// virtio-scsi or virtio-blk.
    Virtio,
    /// Parallel SCSI, real or emulated.
    ParallelScsi,
    /// ATA or SATA.
    Ata,
    /// USB.
    Usb,
    /// The host does not report the bus.
    Unknown,
}

impl fmt::Display for Bus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Iscsi => "iSCSI",
            Self::FibreChannel => "Fibre Channel",
            Self::Sas => "SAS",
            Self::Nvme => "NVMe",
            Self::Virtio => "virtio",
            Self::ParallelScsi => "parallel SCSI",
            Self::Ata => "ATA",
            Self::Usb => "USB",
            Self::Unknown => "an unknown bus",
        })
    }
}

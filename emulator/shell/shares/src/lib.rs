//! SMB shares of virtual servers. Each virtual server listens at its own address and has its own
//! shares, which are added and removed while it runs. Start reading at [`Shares`].
//!
//! Implements SHARE-1 to SHARE-4, ABE-1 to ABE-3, and MS-SRVS 2.2.4.27 and 4.3. A share's files are
//! in a local folder ([`Contents::Folder`]) or on the FAT volume of a clustered disk
//! ([`Contents::Volume`]), where the next owner finds them. An SMB library implements the protocol
//! behind our proxy, which handles logons by Kerberos or NTLM (docs/adr/0052). Two names at one
//! address have the same shares.
//!
//! The caller decides when a share is online.

mod access;
mod admission;
mod cache;
mod disk;
mod fat;
mod files;
mod index;
mod listener;
mod lun;
mod moment;
mod mount;
mod names;
mod proxy;
mod random;
mod readers;
mod server;
mod spelling;
#[cfg(test)]
mod tests;
mod volume;

pub use admission::{Controller, Everybody};
pub use disk::{BlockDisk, ImageFile, lay_out_blank};
pub use loopback::Users;
pub use lun::{Execute, Lun, LunAddress, LunError, PendingOutcome};
pub use mount::Mount;
pub use proxy::Admission;
pub use random::Random;
pub use server::{
    Contents, FLAG_ACCESS_BASED_ENUMERATION, ListedShare, ShareError, ShareSpec, Shares,
};
pub use volume::MountError;

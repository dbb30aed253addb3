//! SMB shares of virtual servers: each virtual server listens at its own address and knows its own
//! shares, which come and go while it runs.
//!
//! Serves SHARE-1 to SHARE-4, ABE-1 to ABE-3, and MS-SRVS 2.2.4.27
//! and 4.3. What is in a share stands in a folder of the machine ([`Contents::Folder`]) or on
//! the FAT volume of a clustered disk ([`Contents::Volume`]), where the next owner finds it. The
//! protocol is a library's behind a proxy of ours, where clients log on by ticket or
//! by NTLM (docs/adr/0052). Two names at one address have the same shares.
//!
//! Not done here: deciding whether a share is online. Whoever runs a virtual server says so.

mod access;
mod admission;
mod disk;
mod fat;
mod lun;
mod moment;
mod mount;
mod proxy;
mod random;
mod readers;
mod server;
mod spelling;
#[cfg(test)]
mod tests;
mod volume;

pub use admission::Everybody;
pub use disk::{BlockDisk, ImageFile, lay_out_blank};
pub use lun::{Execute, Lun, LunAddress, LunError, Outcomes};
pub use mount::Mount;
pub use proxy::Admission;
pub use random::Random;
pub use server::{Contents, FLAG_ACCESS_BASED_ENUMERATION, Listed, ShareError, ShareSpec, Shares};
pub use volume::MountError;

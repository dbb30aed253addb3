//! The protocol between a node and the lab's mount service.
//!
//! Mounting needs privileges that a node in a container lacks, so the lab does it. One connection
//! stands for one mount, which ends with it:
//!
//! 1. the node sends [`Request::Attach`], and gets the descriptor of a new FUSE connection, then a
//!    `bool`, and if that is true the descriptor of a log for [`super::recording`];
//! 2. the node serves the disk's partition on that descriptor, as one file;
//! 3. the node sends [`Request::Mount`], and later `Check` and `Unmount`. Each is answered with a
//!    `bool` that says whether it worked; the lab reports the reason of a failure itself.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

use base::{DiskId, NodeId, NodeSet};

use crate::volumes::Call;

/// A request from a node to the mount service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Open a FUSE connection for this node's mount of a disk.
    Attach {
        /// The requesting node.
        node: NodeId,
        /// The disk.
        disk: DiskId,
    },
    /// Mount the file system, and create it first if the disk never had one.
    Mount {
        /// User and group id of a new file system's root directory; `None` makes it writable for
        /// all.
        owner: Option<(u32, u32)>,
    },
    /// List its root directory.
    Check,
    /// Flush the file system's cache and unmount it.
    Unmount,
    /// Instead of `Attach`: open a FUSE connection for this node's folder of a shared volume.
    AttachFolder {
        /// The requesting node.
        node: NodeId,
        /// The volume's disk.
        disk: DiskId,
    },
    /// Carry out a member's call on the mounted shared volume; the set holds the volume's current
    /// members. It is answered with an optional [`Reply`](crate::volumes::Reply).
    Serve(NodeSet, Call),
}

wire::codec!(enum Request {
    0 = Attach { node, disk },
    1 = Mount { owner },
    2 = Check,
    3 = Unmount,
    4 = AttachFolder { node, disk },
    5 = Serve(members, call),
});

/// Waits for a descriptor, such as that of a FUSE connection, from the lab or from `fusermount3`.
///
/// # Errors
/// When the other end closes without having sent one.
pub fn receive_descriptor(stream: &UnixStream) -> io::Result<OwnedFd> {
    let missing = || io::Error::other("no FUSE connection was opened");
    let [descriptor] = rhs::descriptors::receive(stream)?.ok_or_else(missing)?;
    Ok(descriptor)
}

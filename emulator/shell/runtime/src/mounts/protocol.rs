//! What a node and the lab's mount service say to each other.
//!
//! Mounting needs privileges that a node in a container lacks, so the lab does it. One connection
//! stands for one mount, which ends with it:
//!
//! 1. the node sends [`Request::Attach`], and gets the descriptor of a new FUSE connection;
//! 2. the node serves the disk's partition on that descriptor, as one file;
//! 3. the node sends [`Request::Mount`], and later `Check` and `Unmount`. Each is answered with a
//!    `bool` that says whether it worked; the lab reports the reason of a failure itself.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use base::{DiskId, NodeId};
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};

/// From a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Open a FUSE connection for this node's mount of a disk.
    Attach {
        /// Who asks.
        node: NodeId,
        /// The disk.
        disk: DiskId,
    },
    /// Mount the file system, and create it first if the disk never had one.
    Mount {
        /// User and group id of the root directory of a new file system; absent: anybody may
        /// write there.
        owner: Option<(u32, u32)>,
    },
    /// List its root directory.
    Check,
    /// Write out what is cached and unmount it.
    Unmount,
}

wire::codec!(enum Request {
    0 = Attach { node, disk },
    1 = Mount { owner },
    2 = Check,
    3 = Unmount,
});

/// Sends a descriptor with one byte of data, as `fusermount3` does.
///
/// # Errors
/// When the other end has closed.
pub fn send_descriptor(stream: &UnixStream, descriptor: BorrowedFd<'_>) -> io::Result<()> {
    let descriptors = [descriptor];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    control.push(SendAncillaryMessage::ScmRights(&descriptors));
    sendmsg(
        stream,
        &[IoSlice::new(&[0])],
        &mut control,
        SendFlags::NOSIGNAL,
    )?;
    Ok(())
}

/// Waits for a descriptor from [`send_descriptor`] or from `fusermount3`.
///
/// # Errors
/// When the other end closes without having sent one.
pub fn receive_descriptor(stream: &UnixStream) -> io::Result<OwnedFd> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut byte = [0];
    let mut data = [IoSliceMut::new(&mut byte)];
    let flags = RecvFlags::CMSG_CLOEXEC;
    rustix::io::retry_on_intr(|| recvmsg(stream, &mut data, &mut control, flags))?;
    let descriptor = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    });
    descriptor.ok_or_else(|| io::Error::other("no FUSE connection was opened"))
}

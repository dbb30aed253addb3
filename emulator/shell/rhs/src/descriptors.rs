//! Passing file descriptors over a Unix socket, with one byte of data, as `fusermount3` does.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};

/// The size of a control message with the three standard streams.
const SPACE: usize = rustix::cmsg_space!(ScmRights(3));

/// Sends up to three descriptors.
///
/// # Errors
/// When the other end has closed.
pub fn send(stream: &UnixStream, descriptors: &[BorrowedFd<'_>]) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); SPACE];
    let mut control = SendAncillaryBuffer::new(&mut space);
    control.push(SendAncillaryMessage::ScmRights(descriptors));
    let data = [IoSlice::new(&[0])];
    sendmsg(stream, &data, &mut control, SendFlags::NOSIGNAL)?;
    Ok(())
}

/// Waits for a message with `N` descriptors; `None` if it has another number, or the other end has
/// closed.
///
/// # Errors
/// When the socket cannot be read.
pub fn receive<const N: usize>(stream: &UnixStream) -> io::Result<Option<[OwnedFd; N]>> {
    let mut space = [MaybeUninit::uninit(); SPACE];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut byte = [0];
    let mut data = [IoSliceMut::new(&mut byte)];
    let flags = RecvFlags::CMSG_CLOEXEC;
    rustix::io::retry_on_intr(|| recvmsg(stream, &mut data, &mut control, flags))?;
    Ok(control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(all) => all.collect::<Vec<_>>().try_into().ok(),
        _ => None,
    }))
}

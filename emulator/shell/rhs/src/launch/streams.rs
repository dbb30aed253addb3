//! Makes a command's output streams pipes that any user may open again, as a container engine does.
//!
//! Opening `/dev/stderr` opens the file behind the descriptor anew. A log file would refuse other
//! users, and a shell's `>` would truncate it.

use std::fs::File;
use std::io::{self, ErrorKind, PipeReader, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};

use rustix::fs::{FileType, Mode, OFlags, fchmod, fcntl_getfl, fcntl_setfl, fstat, fstatfs};
use rustix::stdio::{dup2_stderr, dup2_stdout, stderr, stdout};

/// The file system type of anonymous pipes (statfs(2)).
const PIPEFS_MAGIC: rustix::fs::FsWord = 0x5049_5045;
/// The most reads of one copy, so that a command that never pauses cannot block the supervisor.
const READS_MAX: usize = 64;

/// A pipe that stands in for a log file.
pub(super) struct Relay {
    pipe: PipeReader,
    log: File,
}

impl Relay {
    /// Copies the pipe's present content to the log; returns whether more can come.
    pub(super) fn copy(&mut self) -> bool {
        let mut buffer = [0; 16 << 10];
        for _ in 0..READS_MAX {
            match self.pipe.read(&mut buffer) {
                Ok(0) => return false,
                // A full disk must not stop the command.
                Ok(count) => drop(self.log.write_all(&buffer[..count])),
                Err(error) => {
                    return matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted);
                }
            }
        }
        true
    }
}

impl AsFd for Relay {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.pipe.as_fd()
    }
}

/// Replaces the output streams of this process that append to a file by pipes, and opens all pipes
/// among them to every user. The caller must keep calling [`Relay::copy`].
pub(super) fn open_to_all() -> io::Result<Vec<Relay>> {
    let mut relays = Vec::new();
    let output = log_of(stdout());
    let errors = log_of(stderr());
    if output.is_some() {
        relays.push(replace(stdout(), |pipe| dup2_stdout(pipe))?);
    }
    if errors.is_some() && errors == output {
        // One pipe keeps the order of the lines.
        dup2_stderr(stdout())?;
    } else if errors.is_some() {
        relays.push(replace(stderr(), |pipe| dup2_stderr(pipe))?);
    }
    for stream in [stdout(), stderr()] {
        if fstatfs(stream).is_ok_and(|it| it.f_type == PIPEFS_MAGIC) {
            let _of_another_user = fchmod(stream, Mode::from_raw_mode(0o622));
        }
    }
    Ok(relays)
}

/// Returns the device and inode of the regular file that a stream appends to, if it does.
fn log_of(stream: BorrowedFd<'_>) -> Option<impl PartialEq + use<>> {
    let status = fstat(stream).ok()?;
    let appends = fcntl_getfl(stream).ok()?.contains(OFlags::APPEND);
    let is_file = FileType::from_raw_mode(status.st_mode).is_file();
    (appends && is_file).then_some((status.st_dev, status.st_ino))
}

fn replace(
    stream: BorrowedFd<'_>,
    redirect: impl FnOnce(BorrowedFd<'_>) -> rustix::io::Result<()>,
) -> io::Result<Relay> {
    let log = File::from(stream.try_clone_to_owned()?);
    let (pipe, writer) = io::pipe()?;
    fcntl_setfl(&pipe, OFlags::NONBLOCK)?;
    redirect(writer.as_fd())?;
    Ok(Relay { pipe, log })
}

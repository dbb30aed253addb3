//! The pseudo-terminal of a command in a container. A process there cannot join the session of the
//! caller's terminal, so it would have no job control and never get Ctrl-C.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::thread;

use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr, tcsetwinsize};

/// Opens a pseudo-terminal of the size of `model`; returns its master and its slave.
pub(super) fn open(model: impl AsFd) -> io::Result<(OwnedFd, OwnedFd)> {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let master = openpt(flags)?;
    unlockpt(&master)?;
    tcsetwinsize(&master, tcgetwinsize(model)?)?;
    let slave = ioctl_tiocgptpeer(&master, flags)?;
    Ok((master, slave))
}

/// Connects this process's terminal to a pseudo-terminal. It is in raw mode until this is dropped.
pub(super) struct Relay {
    master: File,
    settings: Termios,
}

impl Relay {
    pub(super) fn start(master: OwnedFd) -> io::Result<Self> {
        let relay = Self {
            master: master.into(),
            settings: tcgetattr(io::stdin())?,
        };
        let mut raw = relay.settings.clone();
        let mut input = relay.master.try_clone()?;
        raw.make_raw();
        tcsetattr(io::stdin(), OptionalActions::Now, &raw)?;
        thread::spawn(move || while copy_once(io::stdin(), &mut input) {});
        Ok(relay)
    }

    pub(super) fn resize(&self) {
        let _closed = tcgetwinsize(io::stdin()).and_then(|it| tcsetwinsize(&self.master, it));
    }

    /// Copies the output that is ready; returns false at its end.
    pub(super) fn show_output(&self) -> bool {
        copy_once(&self.master, io::stdout())
    }
}

fn copy_once(mut from: impl Read, mut to: impl Write) -> bool {
    let mut bytes = [0; 4_096];
    let length = from.read(&mut bytes).unwrap_or(0);
    length > 0
        && to
            .write_all(&bytes[..length])
            .and_then(|()| to.flush())
            .is_ok()
}

impl AsFd for Relay {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.master.as_fd()
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        let _closed = tcsetattr(io::stdin(), OptionalActions::Now, &self.settings);
    }
}

//! Block devices of Linux hosts, local or over SSH, as ports to a LUN.
//!
//! Commands go through the tools that administrators use, so nothing of ours is installed on a
//! host: `sg_raw` for SCSI (SG_IO), `mpathpersist` for multipath maps, and `nvme` for NVMe.

mod disk;
mod multipath;
mod nvme;
mod request;
mod scsi;
mod shell;
#[cfg(test)]
mod tests;

use std::fmt;

use super::port::Port;
use disk::{Disk, Kind};
use shell::{Host, Shell};

/// A block device of a host: `/dev/sdb` or `ssh://[USER@]HOST[:PORT]/dev/sdb`. With `?sudo` at its
/// end, commands run under `sudo -n`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Device {
    host: Host,
    path: String,
}

impl Device {
    /// Parses a device. Returns `None` if the text is neither a path below `/dev` nor an `ssh://`
    /// URL. [`Self::open`] reports errors in a URL.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (text, sudo) = match text.trim().strip_suffix("?sudo") {
            Some(rest) => (rest, true),
            None => (text.trim(), false),
        };
        let (ssh, path) = match text.strip_prefix("ssh://") {
            Some(rest) => {
                let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
                (Some(authority.trim_end_matches(':').to_owned()), path)
            }
            None => text.starts_with("/dev/").then_some((None, text))?,
        };
        let host = Host { ssh, sudo };
        let path = path.to_owned();
        Some(Self { host, path })
    }

    /// Starts a shell on the host and examines the device. Nothing is sent to the LUN.
    ///
    /// # Errors
    /// The device's name, why it cannot be tested and what to do: the host cannot be reached or
    /// lacks a tool, or the device is missing, in use, a partition, or neither SCSI nor NVMe.
    pub fn open(&self) -> Result<Box<dyn Port>, String> {
        self.open_port().map_err(|why| format!("{self}: {why}"))
    }

    fn open_port(&self) -> Result<Box<dyn Port>, String> {
        self.check_url()?;
        let mut shell = Shell::new(self.host.clone());
        let disk = Disk::examine(&mut shell, &self.path)?;
        let kind = disk.kind()?;
        disk.check_unused()?;
        disk.check_tools(kind)?;
        let device = self.clone();
        Ok(match kind {
            Kind::Scsi => Box::new(scsi::Scsi::new(device, shell, disk.bus())),
            Kind::Multipath => Box::new(multipath::Multipath::open(device, disk)?),
            Kind::Nvme => Box::new(nvme::Nvme::new(device, shell, &disk)?),
        })
    }

    fn check_url(&self) -> Result<(), String> {
        let why = match &self.host.ssh {
            Some(authority) if authority.is_empty() => "it names no host",
            Some(authority) if shell::password_in(authority).is_some() => {
                "SSH takes no password here; log in by key"
            }
            _ if !self.path.starts_with("/dev/") => "it names no device below /dev",
            _ => return Ok(()),
        };
        Err(format!("{why}; write ssh://[USER@]HOST[:PORT]/dev/NAME"))
    }

    /// Returns another device of the same host.
    fn sibling(&self, path: String) -> Self {
        let host = self.host.clone();
        Self { host, path }
    }
}

impl fmt::Display for Device {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(authority) = &self.host.ssh {
            let mut shown = authority.clone();
            if let Some(password) = shell::password_in(authority) {
                shown.replace_range(password, "");
            }
            write!(f, "ssh://{shown}")?;
        }
        f.write_str(&self.path)
    }
}

//! Examines a block device through a host's sysfs, and checks whether it may be tested.

use super::super::port::Bus;
use super::shell::Shell;

/// The kind of device, which decides the tool that reaches the LUN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Scsi,
    Multipath,
    Nvme,
}

/// The part of a device's sysfs path that identifies each bus. An adapter comes before the bus that
/// it is plugged into: iSCSI may run over a virtio or USB network card.
const BUSES: [(&str, Bus); 7] = [
    ("/nvme", Bus::Nvme),
    ("/session", Bus::Iscsi),
    ("/rport-", Bus::FibreChannel),
    ("/end_device-", Bus::Sas),
    ("/usb", Bus::Usb),
    ("/ata", Bus::Ata),
    ("/virtio", Bus::Virtio),
];

/// The output of `examine` in `shell.sh`.
#[derive(Debug)]
pub(super) struct Disk(pub String);

impl Disk {
    pub(super) fn examine(shell: &mut Shell, path: &str) -> Result<Self, String> {
        Ok(Self(shell.run(&["examine", path], &[])?.text()))
    }

    fn all<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        let pairs = self.0.lines().filter_map(|line| line.split_once(' '));
        pairs
            .filter(move |(name, _)| *name == key)
            .map(|(_, value)| value.trim())
    }

    pub(super) fn get<'a>(&'a self, key: &'a str) -> Option<&'a str> {
        self.all(key).next()
    }

    /// Returns the kernel's names of a multipath map's paths, such as `sdc`.
    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.all("path").filter_map(|path| path.rsplit('/').next())
    }

    /// Returns the device's bus; for a multipath map, that of its first path.
    pub(super) fn bus(&self) -> Bus {
        let path = self.get("path").or(self.get("sysfs")).unwrap_or_default();
        let mut adapters = self.all("parallel");
        match BUSES.iter().find(|(part, _)| path.contains(part)) {
            Some((_, bus)) => *bus,
            None if adapters.any(|it| path.contains(&format!("/{it}/"))) => Bus::ParallelScsi,
            None => Bus::Unknown,
        }
    }

    /// Returns the kind of device. Refuses partitions and logical volumes, because SG_IO on them
    /// reaches the whole LUN.
    pub(super) fn kind(&self) -> Result<Kind, &'static str> {
        let has = |key| self.get(key).is_some();
        let is_map = self
            .get("dm/uuid")
            .is_some_and(|it| it.starts_with("mpath-"));
        match () {
            () if has("missing") => Err("there is no such device; `lsblk` lists the host's disks"),
            () if !has("sysfs") => Err("it is not a disk; `lsblk` lists the host's disks"),
            () if has("partition") => Err("it is a partition; give the whole disk"),
            () if is_map && self.bus() == Bus::Nvme => {
                Err("mpathpersist does not support NVMe; use the kernel's own NVMe multipath")
            }
            () if is_map => Ok(Kind::Multipath),
            () if has("dm/name") => Err("it is a mapped volume; give the disk or multipath map"),
            () if has("nsid") => Ok(Kind::Nvme),
            () if has("device/scsi_level") => Ok(Kind::Scsi),
            () => Err(
                "it is neither SCSI nor NVMe, so a cluster cannot reserve it; \
                 in a virtual machine, attach the LUN by SCSI pass-through",
            ),
        }
    }

    pub(super) fn check_unused(&self) -> Result<(), String> {
        if let Some(map) = self.get("map") {
            return Err(format!(
                "it is one path of a multipath map; give /dev/mapper/{map}"
            ));
        }
        match self.get("mount").or(self.get("holder")) {
            Some(user) => Err(format!(
                "it is in use on that host ({user}); unmount or deactivate it first"
            )),
            None => Ok(()),
        }
    }

    pub(super) fn check_tool(&self, tool: &str, package: &str) -> Result<(), String> {
        match self.all("tool").any(|it| it == tool) {
            true => Ok(()),
            false => Err(format!("the host lacks {tool}; install {package} there")),
        }
    }

    pub(super) fn check_tools(&self, kind: Kind) -> Result<(), String> {
        match kind {
            Kind::Scsi | Kind::Multipath => self.check_tool("sg_raw", "sg3-utils")?,
            Kind::Nvme => self.check_tool("nvme", "nvme-cli")?,
        }
        match self.get("uid") {
            Some("0") => Ok(()),
            _ => Err("reservations need root; log in as root, or add ?sudo to the device".into()),
        }
    }
}

//! A device-mapper multipath map. The array is reached through SG_IO on its single paths. The
//! host's tool is `mpathpersist`, whose library QEMU also uses for its guests.

use super::super::initiator::{
    CLEAR, PREEMPT, PREEMPT_AND_ABORT, REGISTER, REGISTER_AND_IGNORE, RELEASE, RESERVE,
};
use super::super::port::{Answer, Bus, Port, Tool, send_on_paths};
use super::Device;
use super::disk::Disk;
use super::request::{self, INVALID_FIELD, INVALID_OPCODE, RESERVE_OUT, ReserveOut};
use super::scsi::Scsi;
use super::shell::{Output, Shell};

const TOOL: &str = "mpathpersist";

#[derive(Debug)]
pub(super) struct Multipath {
    device: Device,
    disk: Disk,
    /// The single paths; never empty.
    paths: Vec<Scsi>,
}

impl Multipath {
    pub(super) fn open(device: Device, disk: Disk) -> Result<Self, String> {
        let paths: Vec<Scsi> = single_paths(&device, &disk).collect();
        if paths.is_empty() {
            return Err("the map has no path; see `multipath -ll`".to_owned());
        }
        Ok(Self {
            device,
            disk,
            paths,
        })
    }
}

fn single_paths(map: &Device, disk: &Disk) -> impl Iterator<Item = Scsi> {
    disk.paths().map(|name| {
        let path = map.sibling(format!("/dev/{name}"));
        Scsi::new(path, Shell::new(map.host.clone()), disk.bus())
    })
}

impl Port for Multipath {
    fn name(&self) -> String {
        self.device.to_string()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        send_on_paths(&mut self.paths, cdb, data_out, data_in_max)
    }

    fn bus(&self) -> Bus {
        self.disk.bus()
    }

    fn paths(&mut self) -> Result<Vec<Box<dyn Port>>, String> {
        let paths = single_paths(&self.device, &self.disk);
        Ok(paths.map(|it| Box::new(it) as Box<dyn Port>).collect())
    }

    fn tool(&mut self) -> Option<Tool> {
        let port = Mpathpersist::open(self.device.clone(), &self.disk);
        let port = port.map(|it| Box::new(it) as Box<dyn Port>);
        Some(Tool { name: TOOL, port })
    }
}

/// The map itself as a port. Reservations change through `mpathpersist`, and other commands take
/// the map's current path.
#[derive(Debug)]
struct Mpathpersist {
    map: Scsi,
    /// The multipathd command that restores multipathd's previous key for the map. multipathd
    /// registers its key on every path that comes back, so it must not keep a key that the tests
    /// have used.
    restore: Vec<String>,
}

impl Mpathpersist {
    fn open(device: Device, disk: &Disk) -> Result<Self, String> {
        disk.check_tool(TOOL, "multipath-tools")?;
        let mut shell = Shell::new(device.host.clone());
        check_configuration(&mut shell)?;
        let name = disk.get("dm/name").unwrap_or_default();
        let key = multipathd(&mut shell, &["getprkey", "map", name])?;
        let restore = match key.starts_with("0x") {
            true => vec!["setprkey", "map", name, "key", &key],
            false => vec!["unsetprkey", "map", name],
        };
        Ok(Self {
            restore: restore.into_iter().map(String::from).collect(),
            map: Scsi::new(device, shell, disk.bus()),
        })
    }

    fn reserve_out(&mut self, cdb: &[u8], list: &[u8]) -> Result<Answer, String> {
        let Some(mut argv) = arguments(&ReserveOut::parse(cdb, list)) else {
            return Ok(request::check_condition(INVALID_FIELD));
        };
        argv.push(self.map.device.path.clone());
        answer(&self.map.shell.run(&argv, &[])?)
    }
}

impl Port for Mpathpersist {
    fn name(&self) -> String {
        self.map.name()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        match cdb.first() {
            Some(&RESERVE_OUT) => self.reserve_out(cdb, data_out),
            _ => self.map.send(cdb, data_out, data_in_max),
        }
    }
}

impl Drop for Mpathpersist {
    fn drop(&mut self) {
        let argv: Vec<&str> = self.restore.iter().map(String::as_str).collect();
        let _host_is_gone = multipathd(&mut self.map.shell, &argv);
    }
}

fn multipathd(shell: &mut Shell, argv: &[&str]) -> Result<String, String> {
    let output = shell.run(&[&["multipathd"], argv].concat(), &[])?;
    match output.code {
        0 => Ok(output.text()),
        _ => Err(format!("{}; is it running?", output.failure("multipathd"))),
    }
}

/// Checks for `reservation_key file`: with a fixed key or none, mpathpersist refuses our keys.
fn check_configuration(shell: &mut Shell) -> Result<(), String> {
    let configuration = multipathd(shell, &["show", "config"])?.replace('"', "");
    let is_set = |line: &str| line.split_whitespace().eq(["reservation_key", "file"]);
    match configuration.lines().any(is_set) {
        true => Ok(()),
        false => Err(
            "mpathpersist needs `reservation_key file` in the defaults of \
                      /etc/multipath.conf; add it and run `multipathd reconfigure`"
                .to_owned(),
        ),
    }
}

fn arguments(command: &ReserveOut) -> Option<Vec<String>> {
    let (action, has_type) = match command.action {
        REGISTER => ("--register", false),
        REGISTER_AND_IGNORE => ("--register-ignore", false),
        CLEAR => ("--clear", false),
        RESERVE => ("--reserve", true),
        RELEASE => ("--release", true),
        PREEMPT => ("--preempt", true),
        PREEMPT_AND_ABORT => ("--preempt-abort", true),
        _ => return None,
    };
    let mut argv = Vec::from([TOOL, "--out", action].map(String::from));
    argv.push(format!("--param-rk={:#x}", command.key));
    argv.push(format!("--param-sark={:#x}", command.other));
    argv.extend(has_type.then(|| format!("--prout-type={}", command.kind)));
    argv.extend(command.persistent.then(|| "--param-aptpl".to_owned()));
    Some(argv)
}

/// Converts the tool's exit code, an `MPATH_PR_` value of `mpath_persist.h`, to a response. The
/// code preserves only the sense key.
pub(super) fn answer(output: &Output) -> Result<Answer, String> {
    let sense = match output.code {
        0 => return Ok(request::good(Vec::new())),
        // The tool itself refuses a key that is not this host's.
        1 if output.messages.contains("configured reservation key") => {
            return Ok(request::conflict());
        }
        11 => return Ok(request::conflict()),
        2 => (2, 0),
        3 => (3, 0),
        4 => (4, 0),
        5 => (5, 0),
        6 => (6, 0),
        7 => INVALID_OPCODE,
        8 => (0x0b, 0),
        _ => return Err(output.failure(TOOL)),
    };
    Ok(request::check_condition(sense))
}

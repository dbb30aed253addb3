//! A SCSI disk through `sg_raw`, which passes a command to SG_IO and prints status and sense.

use super::super::port::{Answer, Bus, Port};
use super::Device;
use super::request::{self, Sense, TIMEOUT_SECONDS, byte};
use super::shell::{Output, Shell, hex_bytes};

/// The statuses other than GOOD and CHECK CONDITION, as sg3-utils names them (SAM-5 5.3).
const STATUSES: [(&str, u8); 6] = [
    ("condition met", 0x04),
    ("busy", 0x08),
    ("reservation conflict", 0x18),
    ("task set full", 0x28),
    ("aca active", 0x30),
    ("task aborted", 0x40),
];

#[derive(Debug)]
pub(super) struct Scsi {
    pub device: Device,
    pub shell: Shell,
    bus: Bus,
}

impl Scsi {
    pub(super) fn new(device: Device, shell: Shell, bus: Bus) -> Self {
        Self { device, shell, bus }
    }
}

impl Port for Scsi {
    fn name(&self) -> String {
        self.device.to_string()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        // Open read-only: root may still send any command, and closing a read-only handle does not
        // make udev probe the device.
        let options = ["sg_raw", "--verbose", "--readonly", "--binary"];
        let mut argv = Vec::from(options.map(String::from));
        argv.push(format!("--timeout={TIMEOUT_SECONDS}"));
        match (data_out.len(), data_in_max) {
            (0, 0) => {}
            (0, length) => argv.push(format!("--request={length}")),
            (length, _) => argv.push(format!("--send={length}")),
        }
        argv.push(self.device.path.clone());
        argv.extend(cdb.iter().map(|byte| format!("{byte:02x}")));
        answer(self.shell.run(&argv, data_out)?)
    }

    fn bus(&self) -> Bus {
        self.bus
    }
}

/// Parses the output of `sg_raw`. The tool prints the status Good even after a transport error, so
/// Good counts only with exit code 0.
pub(super) fn answer(output: Output) -> Result<Answer, String> {
    let messages = output.messages.to_lowercase();
    let mut lines = messages.lines();
    let status = lines.find_map(|line| line.strip_prefix("scsi status:"));
    let answer = match status.map(str::trim) {
        Some("good") if output.code == 0 => return Ok(request::good(output.data)),
        Some("check condition") => sense(&messages).map(request::check_condition),
        name => STATUSES
            .iter()
            .find(|(known, _)| Some(*known) == name)
            .map(|(_, status)| request::status(*status)),
    };
    answer.ok_or_else(|| output.failure("sg_raw"))
}

/// Parses the sense data in the messages, in fixed or descriptor format (SPC-4 4.5).
fn sense(messages: &str) -> Option<Sense> {
    let (_, after) = messages.split_once("raw sense data")?;
    let rows = after.lines().skip(1).map_while(hex_bytes);
    let bytes: Vec<u8> = rows.flatten().collect();
    let (key, code) = match bytes.first()? & 0x7f {
        0x70 | 0x71 => (2, 12),
        0x72 | 0x73 => (1, 2),
        _ => return None,
    };
    let code = u16::from_be_bytes([byte(&bytes, code), byte(&bytes, code + 1)]);
    Some((byte(&bytes, key) & 0x0f, code))
}

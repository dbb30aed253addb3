//! An NVMe namespace through `nvme io-passthru`. SCSI commands are translated, as the Windows
//! driver does for the cluster's disk driver. Opcodes and fields: NVM Express Base 2.0, section 7.

mod identity;
pub(super) mod reservation;

use super::super::port::{Answer, Bus, Port};
use super::Device;
use super::disk::Disk;
use super::request::{
    self, INVALID_FIELD, INVALID_OPCODE, RESERVE_OUT, ReserveOut, TIMEOUT_SECONDS, big_endian, byte,
};
use super::shell::{Output, Shell};
use identity::Identity;

const WRITE: u8 = 0x01;
const READ: u8 = 0x02;
const FORCE_UNIT_ACCESS: u32 = 1 << 30;

/// An I/O command.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Command {
    pub opcode: u8,
    /// Command dwords 10 to 12.
    pub dwords: [u32; 3],
    pub data_out: Vec<u8>,
    pub data_in_length: usize,
}

/// An executor of NVMe I/O commands. Its replies have their status translated to SCSI.
pub(super) trait Controller {
    fn execute(&mut self, command: &Command) -> Result<Answer, String>;
}

#[derive(Debug)]
pub(super) struct Nvme {
    device: Device,
    shell: Shell,
    identity: Identity,
}

impl Nvme {
    pub(super) fn new(device: Device, shell: Shell, disk: &Disk) -> Result<Self, &'static str> {
        let identity = Identity::of(disk).ok_or("sysfs does not describe this namespace")?;
        Ok(Self {
            device,
            shell,
            identity,
        })
    }

    /// Translates and runs a READ or WRITE with a CDB of 10 or 16 bytes.
    fn transfer(&mut self, cdb: &[u8], data_out: &[u8]) -> Result<Answer, String> {
        let (block_at, count_at) = if cdb.len() == 16 { (6, 12) } else { (2, 7) };
        let blocks = u16::from_be_bytes([byte(cdb, count_at), byte(cdb, count_at + 1)]);
        let Some(last) = blocks.checked_sub(1) else {
            return Ok(request::good(Vec::new()));
        };
        let start = u32::try_from(big_endian(cdb, block_at, 4)).unwrap_or(u32::MAX);
        let forced = FORCE_UNIT_ACCESS * u32::from(byte(cdb, 1) & 8 != 0);
        let (opcode, data_in_length) = match data_out {
            [] => (
                READ,
                usize::from(blocks) * self.identity.block_bytes as usize,
            ),
            _ => (WRITE, 0),
        };
        self.execute(&Command {
            opcode,
            dwords: [start, 0, forced | u32::from(last)],
            data_out: data_out.to_vec(),
            data_in_length,
        })
    }

    fn arguments(&self, command: &Command) -> Vec<String> {
        let [cdw10, cdw11, cdw12] = command.dwords;
        let (length, direction) = match command.data_out.len() {
            0 => (command.data_in_length, "--read --raw-binary"),
            length => (length, "--write"),
        };
        let opcode = command.opcode;
        let namespace = self.identity.namespace;
        let line = format!(
            "nvme io-passthru --opcode={opcode} --namespace-id={namespace} --cdw10={cdw10} \
             --cdw11={cdw11} --cdw12={cdw12} --data-len={length} {direction} \
             --timeout={TIMEOUT_SECONDS}000"
        );
        let argv = line.split(' ').chain([self.device.path.as_str()]);
        argv.map(String::from).collect()
    }
}

impl Controller for Nvme {
    fn execute(&mut self, command: &Command) -> Result<Answer, String> {
        let argv = self.arguments(command);
        let output = self.shell.run(&argv, &command.data_out)?;
        answer(output, command.data_in_length)
    }
}

impl Port for Nvme {
    fn name(&self) -> String {
        self.device.to_string()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        let mut answer = match (byte(cdb, 0), byte(cdb, 1) & 0x1f) {
            (0x00, _) => request::good(Vec::new()),
            (0x12, 0) => request::good(self.identity.inquiry()),
            (0x12, _) => self.identity.vital_product_data(byte(cdb, 2)),
            (0x25, _) => request::good(self.identity.capacity_10()),
            (0x9e, 0x10) => request::good(self.identity.capacity_16()),
            (0x28 | 0x2a | 0x88 | 0x8a, _) => self.transfer(cdb, data_out)?,
            (0x5e, action) => reservation::reserve_in(self, action)?,
            (RESERVE_OUT, _) => reservation::reserve_out(self, &ReserveOut::parse(cdb, data_out))?,
            _ => request::check_condition(INVALID_OPCODE),
        };
        answer.data.truncate(data_in_max);
        Ok(answer)
    }

    fn bus(&self) -> Bus {
        Bus::Nvme
    }
}

/// Converts nvme-cli's output to a response. Old versions print a line before the data.
pub(super) fn answer(mut output: Output, data_length: usize) -> Result<Answer, String> {
    if let (0, Some(start)) = (output.code, output.data.len().checked_sub(data_length)) {
        return Ok(request::good(output.data.split_off(start)));
    }
    let sense = match status(&output.messages).ok_or_else(|| output.failure("nvme"))? {
        0x083 => return Ok(request::conflict()),
        0x001 => INVALID_OPCODE,
        // Status 0x018 is Host Identifier Inconsistent Format.
        0x002 | 0x018 => INVALID_FIELD,
        0x020 => (7, 0x2700),
        0x080 => (5, 0x2100),
        0x082 => (2, 0x0400),
        _ => return Err(output.failure("nvme")),
    };
    Ok(request::check_condition(sense))
}

/// Parses the status code type and status code from a line such as `NVMe status: TEXT(0x4083)`.
fn status(messages: &str) -> Option<u16> {
    let line = messages.lines().find(|it| it.starts_with("NVMe status"))?;
    let number = line.rsplit_once('(')?.1.trim_end_matches([')', ' ']);
    let number = u16::from_str_radix(number.trim_start_matches("0x"), 16).ok()?;
    Some(number & 0x7ff)
}

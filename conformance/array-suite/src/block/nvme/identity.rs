//! INQUIRY and READ CAPACITY data of a namespace, from what the kernel read with Identify.

use super::super::super::port::Answer;
use super::super::disk::Disk;
use super::super::request::{self, INVALID_FIELD};

#[derive(Debug)]
pub(super) struct Identity {
    pub namespace: u32,
    pub block_bytes: u32,
    last_block: u64,
    model: String,
    firmware: String,
    serial: String,
    /// The kernel's unique name: from the UUID, NGUID or EUI-64, else from serial and model.
    wwid: String,
}

impl Identity {
    pub(super) fn of(disk: &Disk) -> Option<Self> {
        let text = |key| disk.get(key).unwrap_or_default().to_owned();
        let block_bytes: u32 = disk.get("queue/logical_block_size")?.parse().ok()?;
        let bytes = disk.get("size")?.parse::<u64>().ok()?.checked_mul(512)?;
        Some(Self {
            namespace: disk.get("nsid")?.parse().ok()?,
            block_bytes,
            last_block: bytes.checked_div(block_bytes.into())?.checked_sub(1)?,
            model: text("device/model"),
            firmware: text("device/firmware_rev"),
            serial: text("device/serial"),
            wwid: text("wwid"),
        })
    }

    /// Returns standard INQUIRY data for an SPC-4 disk.
    pub(super) fn inquiry(&self) -> Vec<u8> {
        let names = format!("NVMe    {:16.16}{:4.4}", self.model, self.firmware);
        [&[0, 0, 6, 2, 31, 0, 0, 2], names.as_bytes()].concat()
    }

    pub(super) fn vital_product_data(&self, page: u8) -> Answer {
        let body = match page {
            0x00 => vec![0x00, 0x80, 0x83],
            // The namespaces of a controller share its serial number.
            0x80 => format!("{}_{}", self.serial, self.namespace).into_bytes(),
            0x83 => self.scsi_name(),
            _ => return request::check_condition(INVALID_FIELD),
        };
        request::good(with_length([0, page, 0], body))
    }

    /// Returns a designator of the type SCSI name string: UTF-8, padded with at least one zero.
    fn scsi_name(&self) -> Vec<u8> {
        let mut name: Vec<u8> = self.wwid.bytes().take(240).collect();
        name.resize((name.len() + 1).next_multiple_of(4), 0);
        with_length([3, 8, 0], name)
    }

    pub(super) fn capacity_10(&self) -> Vec<u8> {
        let last = u32::try_from(self.last_block).unwrap_or(u32::MAX);
        [last.to_be_bytes(), self.block_bytes.to_be_bytes()].concat()
    }

    pub(super) fn capacity_16(&self) -> Vec<u8> {
        let last = self.last_block.to_be_bytes();
        [&last[..], &self.block_bytes.to_be_bytes(), &[0; 20]].concat()
    }
}

fn with_length(header: [u8; 3], mut body: Vec<u8>) -> Vec<u8> {
    let length = u8::try_from(body.len()).unwrap_or(u8::MAX);
    body.truncate(length.into());
    [&header[..], &[length], &body].concat()
}

//! Tests that need no device. The suite `storage-linux.sh` runs the rest on a real kernel.

use super::super::initiator::{READ_KEYS, READ_RESERVATION};
use super::super::port::{Answer, Bus};
use super::disk::{Disk, Kind};
use super::nvme::{self, Command, Controller, reservation};
use super::request::{INVALID_FIELD, check_condition, conflict, good};
use super::shell::{Host, Output, Shell};
use super::{Device, multipath, scsi};

fn local() -> Shell {
    Shell::new(Host {
        ssh: None,
        sudo: false,
    })
}

fn output(code: u8, messages: &str) -> Output {
    Output {
        code,
        messages: messages.to_owned(),
        data: Vec::new(),
    }
}

fn refusal(text: &str) -> String {
    Device::parse(text).unwrap().open().unwrap_err()
}

#[test]
fn every_byte_passes_through_the_shell_both_ways() {
    let bytes: Vec<u8> = (0..=255).cycle().take(65536).collect();
    assert_eq!(local().run(&["cat"], &bytes).unwrap().data, bytes);
}

#[test]
fn an_argument_stays_text() {
    let text = "a'b \"$(exit 3)\" `x`\n;\\";
    let output = local().run(&["printf", "%s", text], &[]).unwrap();
    assert_eq!(output.data, text.as_bytes());
}

#[test]
fn a_shell_that_has_ended_is_started_again() {
    let mut shell = local();
    assert!(shell.run(&["exit"], &[]).unwrap_err().contains("has ended"));
    assert_eq!(shell.run(&["false"], &[]).unwrap().code, 1);
}

#[test]
fn devices_are_paths_below_dev_and_ssh_urls() {
    for text in [
        "/dev/disk/by-id/wwn-0x6001",
        "ssh://root@[::1]:2222/dev/sdb",
    ] {
        assert_eq!(Device::parse(text).unwrap().to_string(), text);
    }
    assert!(Device::parse("ssh://a/dev/sdb?sudo").unwrap().host.sudo);
    assert_eq!(
        Device::parse("ssh://a:/dev/sdb"),
        Device::parse("ssh://a/dev/sdb")
    );
    for text in ["sim", "cluster.yaml", "iscsi://a/b/0"] {
        assert_eq!(Device::parse(text), None);
    }
}

#[test]
fn a_bad_url_is_refused_without_its_password() {
    assert!(refusal("ssh:///dev/sdb").contains("no host"));
    assert!(refusal("ssh://node").contains("no device"));
    let why = refusal("ssh://root:hunter@2@node/dev/sdb");
    assert!(
        why.starts_with("ssh://root@node/dev/sdb: SSH takes no password"),
        "{why}"
    );
}

#[test]
fn what_is_no_disk_is_refused() {
    assert!(refusal("/dev/null").contains("not a disk"));
    assert!(refusal("/dev/looksalive-none").contains("no such device"));
}

#[test]
fn only_a_whole_disk_or_map_is_taken() {
    let kind = |text: &str| Disk(format!("sysfs /sys/x\n{text}")).kind().ok();
    assert_eq!(kind("device/scsi_level 7"), Some(Kind::Scsi));
    assert_eq!(kind("dm/uuid mpath-36\ndm/name a"), Some(Kind::Multipath));
    assert_eq!(kind("partition 1\ndevice/scsi_level 7"), None);
    assert_eq!(kind("dm/uuid LVM-x\ndm/name vg-lv"), None);
    assert_eq!(kind("dm/uuid part1-mpath-36\ndm/name a1"), None);
    assert_eq!(kind("size 8"), None);
}

#[test]
fn the_bus_follows_from_the_kernels_path() {
    for (path, bus) in [
        ("pci0/virtio1/host0/session3/target0", Bus::Iscsi),
        ("pci0/host5/rport-5:0-2/target5", Bus::FibreChannel),
        ("pci0/host1/port-1:0/end_device-1:0/target1", Bus::Sas),
        ("pci0/ata2/host1/target1", Bus::Ata),
        ("pci0/host7/target7", Bus::ParallelScsi),
        ("pci0/host70/target70", Bus::Unknown),
    ] {
        let disk = Disk(format!("sysfs /sys/devices/{path}\nparallel host7"));
        assert_eq!(disk.bus(), bus, "{path}");
    }
}

#[test]
fn sense_data_is_read_in_both_formats() {
    let head = "SCSI Status: Check Condition \n\n Raw sense data (in hex), sb_len=18\n";
    for rows in [
        "  70 00 06 00 00 00 00 0a  00 00 00 00 2a 05 00 00\n  00 00\n\nUnit attention",
        "  72 06 2a 05 00 00 00 00\n",
    ] {
        let answer = scsi::answer(output(6, &format!("{head}{rows}")));
        assert_eq!(answer, Ok(check_condition((6, 0x2a05))));
    }
}

#[test]
fn a_transport_error_is_not_good() {
    let messages = ">>> transport error: Host_status=0x0f\nSCSI Status: Good \n";
    let why = scsi::answer(output(99, messages)).unwrap_err();
    assert!(why.contains("transport error"), "{why}");
}

#[test]
fn a_tool_that_fails_for_another_reason_gives_no_status() {
    assert!(multipath::answer(&output(1, "usage")).is_err());
    let refusal = output(1, "configured reservation key doesn't match");
    assert_eq!(multipath::answer(&refusal), Ok(conflict()));
    assert!(nvme::answer(output(1, "passthru: Invalid argument"), 0).is_err());
    assert!(nvme::answer(output(0, ""), 512).is_err());
    for line in [
        "Reservation Conflict: No(0x4083)",
        "RESERVATION_CONFLICT(83)",
    ] {
        let output = output(1, &format!("NVMe status: {line}"));
        assert_eq!(nvme::answer(output, 0), Ok(conflict()));
    }
}

/// A controller with 64-bit host identifiers, which nvmet lacks, and two registrants; the second
/// holds type 3.
struct ShortIdentifiers;

impl Controller for ShortIdentifiers {
    fn execute(&mut self, command: &Command) -> Result<Answer, String> {
        if command.dwords[1] == 1 {
            return Ok(check_condition(INVALID_FIELD));
        }
        let mut report = vec![0; command.data_in_length];
        (report[0], report[4], report[5]) = (9, 3, 2);
        (report[24 + 16], report[48 + 16], report[48 + 2]) = (0xa, 0xb, 1);
        Ok(good(report))
    }
}

#[test]
fn a_short_nvme_report_becomes_keys_and_a_reservation() {
    let read = |action| reservation::reserve_in(&mut ShortIdentifiers, action).unwrap();
    let keys = "0000000900000010000000000000000a000000000000000b";
    assert_eq!(hex::encode(read(READ_KEYS).data), keys);
    let held = "0000000900000010000000000000000b0000000000050000";
    assert_eq!(hex::encode(read(READ_RESERVATION).data), held);
}

//! A LUN in use is refused, and a tested LUN is left as it was, however the run ends.

use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use array_suite::{Fitness, Options, Subject};
use scsi::Lun;
use scsi_target::UnitConfig;

use crate::array::{Array, Host, Nexus, options, pass, subject, validate};

const SCRATCH: u64 = 40 * 512;
const KEY: u64 = 0x1234_5678_0001_734d;

/// An array with data that is no known format.
fn filled() -> Array {
    let array = Array::new("one");
    let data: Vec<u8> = (0..=250).cycle().take(64 * 1024).collect();
    array.put(0, &data);
    array
}

/// Two hosts that call `before` ahead of each command, with its CDB.
fn watched(array: &Array, before: impl Fn(&[u8]) + Send + Sync + Clone + 'static) -> Vec<Host> {
    let watch = |host: Host| {
        let before = before.clone();
        host.with(move |paths: &[Nexus], cdb: &[u8], data: &[u8]| {
            before(cdb);
            pass(paths, cdb, data)
        })
    };
    array.hosts(2).into_iter().map(watch).collect()
}

fn with_serial(serial: &str, options: &Options) -> Options {
    let serials = vec![serial.to_owned()];
    Options {
        serials,
        ..options.clone()
    }
}

/// The run is refused for this reason, and sends nothing that changes anything.
#[track_caller]
fn refused(array: &Array, options: &Options, reason: &str) {
    let hosts = watched(array, |cdb| assert!(!matches!(cdb[0], 0x2a | 0x5f)));
    let report = validate(hosts, options);
    assert_eq!(report.verdict, Fitness::Undetermined, "{report}");
    assert!(report.to_string().contains(reason), "{report}");
}

#[track_caller]
fn fit_and_unchanged(array: &Array, options: &Options) {
    let before = array.state();
    let report = validate(array.hosts(2), options);
    assert_eq!(report.verdict, Fitness::Fit, "{report}");
    assert!(array.state() == before && report.not_restored.is_empty());
}

#[test]
fn partition_tables_and_file_systems_need_the_serial_number() {
    let (options, _folder) = options();
    let signatures: [(u64, &[u8], &str); 5] = [
        (510, &[0x55, 0xaa], "MBR"),
        (512, b"EFI PART", "GPT"),
        (1080, &[0x53, 0xef], "ext4"),
        (65600, b"_BHRfS_M", "Btrfs"),
        (1 << 20, &[0x0d, 0xd0, 0x01, 0xc0], "VMFS"),
    ];
    for (offset, magic, name) in signatures {
        let array = filled();
        array.put(offset, magic);
        refused(&array, &options, name);
        refused(&array, &with_serial("two", &options), "check the address");
        fit_and_unchanged(&array, &with_serial("one", &options));
    }
}

#[test]
fn any_data_in_the_sample_needs_the_serial_number() {
    let (options, _folder) = options();
    for (blocks, block_bytes) in [(4096, 512), (1 << 22, 4096), (3 << 31, 512)] {
        let bytes = blocks * u64::from(block_bytes);
        let new = || {
            let mut unit = UnitConfig::disk(Lun(0), blocks, "one");
            unit.block_bytes = block_bytes;
            Array::of(unit)
        };
        fit_and_unchanged(&new(), &options);
        for offset in [0, SCRATCH, 1 << 20, bytes / 2, bytes / 4 * 3, bytes - 1] {
            let array = new();
            array.put(offset, &[1]);
            refused(&array, &options, "data of an unknown format");
        }
    }
    refused(&filled(), &options, "--serial one");
    fit_and_unchanged(&filled(), &with_serial("one", &options));
}

#[test]
fn the_loss_of_foreign_keys_needs_the_serial_number_and_is_announced_first() {
    let array = filled();
    let (options, _folder) = options();
    array.nexus(7, 0).own(KEY, 5);
    refused(&array, &options, "0x123456780001734d");
    let announced = Arc::new(Mutex::new(String::new()));
    let so_far = Arc::clone(&announced);
    let hosts = watched(&array, move |cdb| {
        assert!(cdb[0] != 0x5f || so_far.lock().unwrap().contains("cannot be restored"));
    });
    let announce = |text: &str| announced.lock().unwrap().push_str(text);
    let options = with_serial("one", &options);
    let report = array_suite::validate(subject(hosts), &options, &announce).unwrap();
    assert_eq!(report.verdict, Fitness::Fit, "{report}");
    assert!(report.not_restored[0].contains("0x123456780001734d"));
}

#[test]
fn a_reservation_of_a_testing_host_is_put_back() {
    let array = filled();
    let (options, _folder) = options();
    array.nexus(1, 0).out(6, 0, [0, 1]);
    array.nexus(2, 0).own(KEY, 5);
    fit_and_unchanged(&array, &with_serial("one", &options));
}

#[test]
fn a_lun_under_a_reservation_of_spc_2_is_in_use() {
    let array = filled();
    assert_eq!(
        array.nexus(7, 0).insist(&[0x16, 0, 0, 0, 0, 0], &[]).status,
        0
    );
    refused(&array, &options().0, "another host has reserved");
}

#[test]
fn keys_of_a_released_program_are_removed_but_do_not_hide_data() {
    let array = Array::new("one");
    let (options, _folder) = options();
    for (verdict, magic) in [
        (Fitness::Fit, &[0; 8]),
        (Fitness::Undetermined, b"unknown."),
        (Fitness::Undetermined, b"EFI PART"),
    ] {
        array.put(512, magic);
        let before = array.state();
        // Exclusive access, so the blocks cannot be read at first.
        array.nexus(7, 0).own(0x0a0a_0a0a_0000_0001, 3);
        assert_eq!(validate(array.hosts(2), &options).verdict, verdict);
        assert!(array.state() == before);
    }
}

#[test]
fn a_key_that_appears_during_the_run_is_left_alone() {
    let array = Array::new("one");
    let (options, _folder) = options();
    let newcomer = array.nexus(7, 0);
    let writes = Arc::new(AtomicUsize::new(0));
    let hosts = watched(&array, move |cdb| {
        if cdb[0] == 0x2a && writes.fetch_add(1, SeqCst) == 0 {
            newcomer.out(6, 0, [0, KEY]);
        }
    });
    let report = validate(hosts, &options);
    assert_eq!(report.verdict, Fitness::Undetermined, "{report}");
    assert!(array.state().1.ends_with(&KEY.to_be_bytes()));
}

#[test]
fn a_lun_whose_keys_cannot_be_read_in_the_end_is_not_reported_as_restored() {
    let run = |failing: usize| {
        let array = Array::new("one");
        let (options, _folder) = options();
        let reads = Arc::new(AtomicUsize::new(0));
        let hosts = array.hosts(2).into_iter().map(|host| {
            let reads = Arc::clone(&reads);
            host.with(move |paths: &[Nexus], cdb: &[u8], data: &[u8]| {
                match matches!(cdb, [0x5e, 0, ..]) && reads.fetch_add(1, SeqCst) + 1 == failing {
                    true => Ok(crate::array::check(5, 0x2400)),
                    false => pass(paths, cdb, data),
                }
            })
        });
        (validate(hosts.collect(), &options), reads.load(SeqCst))
    };
    let (healthy, last) = run(0);
    assert_eq!(healthy.verdict, Fitness::Fit);
    let (report, _) = run(last);
    assert_ne!(report.verdict, Fitness::Fit);
    assert!(report.to_string().contains("could not be read"), "{report}");
}

/// Calls `act` before the command with this number, not counting the reads of the sample.
fn at_command(array: &Array, number: usize, act: impl Fn() + Send + Sync + 'static) -> Subject {
    let count = Arc::new(AtomicUsize::new(0));
    let act = Arc::new(act);
    subject(watched(array, move |cdb| {
        let is_sample = cdb[0] == 0x28 && cdb[8] > 1;
        if !is_sample && count.fetch_add(1, SeqCst) == number {
            act();
        }
    }))
}

#[test]
fn an_interrupt_at_any_command_leaves_the_lun_as_it_was() {
    // Every command up to the first tests, then a sample.
    for number in (0..70).chain((70..300).step_by(7)) {
        let array = filled();
        let (options, folder) = options();
        array.nexus(2, 0).own(KEY, 5);
        let before = array.state();
        let interrupt = Arc::clone(&options.interrupt);
        let hosts = at_command(&array, number, move || interrupt.store(true, SeqCst));
        let report = array_suite::validate(hosts, &with_serial("one", &options), &|_| {}).unwrap();
        assert_eq!(report.verdict, Fitness::Undetermined, "{number}: {report}");
        assert!(array.state() == before, "{number}: {report}");
        let mut files = folder.path().read_dir().unwrap().flatten();
        assert!(!files.any(|it| it.file_name().to_string_lossy().starts_with("block")));
    }
}

#[test]
fn the_next_run_restores_what_a_killed_run_left() {
    for (original, has_copy) in [([0; 512], false), ([7; 512], true)] {
        let array = Array::new("one");
        let killed = Array::new("one");
        let (first, _first) = options();
        let (second, _second) = options();
        array.put(SCRATCH, &original);
        let before = array.state();
        // What `kill -9` leaves is the LUN and the folder as they are in the middle of a run.
        let from = first.folder.clone();
        let to = second.folder.clone();
        let live = array.clone();
        let frozen = killed.clone();
        let hosts = at_command(&array, 100, move || {
            frozen.put(0, &live.state().0);
            for file in from.read_dir().unwrap().flatten() {
                std::fs::copy(file.path(), to.join(file.file_name())).unwrap();
            }
        });
        array_suite::validate(hosts, &with_serial("one", &first), &|_| {}).unwrap();
        assert!(killed.state() != before);
        // Without the copy, as on another machine, only zeros come back.
        validate(killed.hosts(2), &options().0);
        assert_eq!(killed.state() == before, !has_copy);
        // Our own test data is no sign of use.
        assert_eq!(validate(killed.hosts(2), &second).verdict, Fitness::Fit);
        assert!(killed.state() == before);
    }
}

#[test]
fn a_second_run_on_the_same_lun_is_refused() {
    let array = Array::new("one");
    let (options, _folder) = options();
    let same = array.clone();
    let again = options.clone();
    let hosts = at_command(&array, 100, move || refused(&same, &again, "another run"));
    let report = array_suite::validate(hosts, &options, &|_| {}).unwrap();
    assert_eq!(report.verdict, Fitness::Fit, "{report}");
}

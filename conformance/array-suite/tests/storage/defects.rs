//! Each kind of defect that storage has shown in the field is planted, and must fail its test.

mod timing;

use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

use array_suite::{Bus, Fitness, Options, Status, Validation};
use scsi::Lun;
use scsi_target::UnitConfig;

use crate::array::{
    Array, CONFLICT, Filter, Host, Nexus, Reply, check, options, pass, status, validate,
};

const LIST: &str = "List Disks To Be Validated";
const VPD: &str = "Validate SCSI device Vital Product Data (VPD)";
const LATENCY: &str = "Validate Disk Access Latency";
const RESERVATION: &str = "Validate SCSI-3 Persistent Reservation";
const SPACES: &str = "Validate Storage Spaces Persistent Reservation";
const MPIO: &str = "Validate Microsoft MPIO-based disks";
const ARBITRATION: &str = "Validate Disk Arbitration";
const CONTEST: &str = "Validate Multiple Arbitration";
const FAILOVER: &str = "Validate Disk Failover";
const SIMULTANEOUS: &str = "Validate Simultaneous Failover";

const CONTROLLER: &str = "Controller Failover";

const READ_RESERVATION: [u8; 10] = [0x5e, 1, 0, 0, 0, 0, 0, 0, 24, 0];

fn with_status(report: &Validation, status: Status) -> Vec<&'static str> {
    let tests = report.tests.iter().filter(|it| it.status == status);
    tests.map(|it| it.name).collect()
}

/// The storage is not fit, the report fits a screen, and the array is left as it was found.
/// Returns the tests that failed.
#[track_caller]
fn failures(array: &Array, hosts: Vec<Host>, options: &Options) -> Vec<&'static str> {
    let before = array.state();
    let report = validate(hosts, options);
    assert_eq!(report.verdict, Fitness::NotFit, "{report}");
    assert!(report.to_string().lines().count() <= 40, "{report}");
    assert!(array.state() == before, "not restored: {report}");
    with_status(&report, Status::Failed)
}

#[track_caller]
fn fails_first(test: &str, array: &Array, hosts: Vec<Host>) {
    assert_eq!(failures(array, hosts, &options().0)[0], test);
}

/// Plants a defect in the stacks of two hosts.
#[track_caller]
fn planted(test: &str, filter: fn(&[Nexus], &[u8], &[u8]) -> Reply) {
    let array = Array::new("one");
    fails_first(test, &array, each(array.hosts(2), |it| it.with(filter)));
}

fn each(hosts: Vec<Host>, change: impl Fn(Host) -> Host) -> Vec<Host> {
    hosts.into_iter().map(change).collect()
}

fn holder(path: &Nexus) -> Option<u64> {
    let data = path.insist(&READ_RESERVATION, &[]).data;
    Some(u64::from_be_bytes(data.get(8..16)?.try_into().unwrap()))
}

#[test]
fn healthy_storage_is_fit_in_every_shape() {
    let one = Array::new("one");
    let two = Array::new("two");
    let device = |host| Host {
        sessions: None,
        ..host
    };
    let large = Array::of(UnitConfig {
        block_bytes: 4096,
        ..UnitConfig::disk(Lun(0), 1 << 33, "large")
    });
    let shapes: [(Vec<Host>, &[&str]); 5] = [
        (one.hosts(4), &[SIMULTANEOUS]),
        (large.hosts(2), &[SIMULTANEOUS]),
        (
            each(one.hosts(2), device),
            &[MPIO, SIMULTANEOUS, "Reconnect"],
        ),
        (each(one.hosts(3), Host::with_two_paths), &[SIMULTANEOUS]),
        ([one.hosts(2), two.hosts(2)].concat(), &[]),
    ];
    for (hosts, not_tested) in shapes {
        let report = validate(hosts, &options().0);
        assert_eq!(report.verdict, Fitness::Fit, "{report}");
        assert_eq!(
            with_status(&report, Status::NotTested),
            [not_tested, &[CONTROLLER]].concat()
        );
    }
}

#[test]
fn one_host_or_a_lost_connection_is_not_checked() {
    let array = Array::new("one");
    let report = validate(array.hosts(1), &options().0);
    assert_eq!(report.verdict, Fitness::Undetermined, "{report}");
    let lost = array.host(2).with(|paths, cdb, data| match cdb[0] {
        0x12 => pass(paths, cdb, data),
        _ => Err("connection closed".into()),
    });
    let report = validate(vec![array.host(1), lost], &options().0);
    assert_eq!(report.verdict, Fitness::Undetermined, "{report}");
}

#[test]
fn no_reservations() {
    let array = Array::of(UnitConfig {
        persistent_reservations: false,
        ..UnitConfig::disk(Lun(0), 4096, "one")
    });
    fails_first(RESERVATION, &array, array.hosts(2));
    planted(RESERVATION, |paths, cdb, data| match cdb[0] {
        0x5f => Ok(status(0)),
        _ => pass(paths, cdb, data),
    });
}

#[test]
fn each_gateway_has_its_own_reservations() {
    let disk = Array::new("one");
    let gateway = Array::new("one");
    let own = gateway.nexus(2, 0);
    let second = disk.host(2).with(move |paths, cdb, data| match cdb[0] {
        0x5e | 0x5f => Ok(own.send(cdb, data)),
        _ => pass(paths, cdb, data),
    });
    fails_first(RESERVATION, &disk, vec![disk.host(1), second]);
    assert!(gateway.state() == Array::new("one").state());
}

#[test]
fn a_command_is_lost_on_the_way() {
    planted(RESERVATION, |paths, cdb, data| match cdb {
        [0x5f, 4, ..] => Ok(status(0)),
        _ => pass(paths, cdb, data),
    });
    planted(RESERVATION, |paths, cdb, data| match cdb {
        [0x5f, 1, ..] => Err("timeout".into()),
        _ => pass(paths, cdb, data),
    });
    planted(FAILOVER, |paths, cdb, data| match cdb[0] {
        0x2a => pass(paths, cdb, &[0; 512]),
        _ => pass(paths, cdb, data),
    });
}

#[test]
fn a_conflict_is_swallowed_or_becomes_a_pause() {
    planted(RESERVATION, |paths, cdb, data| {
        pass(paths, cdb, data).map(|it| if it.status == CONFLICT { status(0) } else { it })
    });
    planted(RESERVATION, |paths, cdb, data| {
        let reply = pass(paths, cdb, data).ok();
        let reply = reply.filter(|it| it.status != CONFLICT);
        reply.ok_or("timeout".into())
    });
}

#[test]
fn a_command_is_done_but_answered_with_an_error() {
    planted(RESERVATION, |paths, cdb, data| match cdb {
        [0x5f, 6, ..] if paths[0].insist(cdb, data).status == 0 => Ok(check(2, 0x0800)),
        _ => pass(paths, cdb, data),
    });
    planted(FAILOVER, |paths, cdb, data| {
        let reply = pass(paths, cdb, data)?;
        if cdb[0] == 0x2a && reply.status == CONFLICT {
            paths[0].array.put(u64::from(cdb[5]) * 512, data);
        }
        Ok(reply)
    });
}

#[test]
fn lists_of_keys_are_cut() {
    fn cut(paths: &[Nexus], cdb: &[u8], data: &[u8], most: usize) -> Reply {
        let mut reply = pass(paths, cdb, data)?;
        if cdb.starts_with(&[0x5e, 0]) && reply.status == 0 {
            reply.data.truncate(most);
            reply.data[7] = u8::try_from(reply.data.len() - 8).unwrap();
        }
        Ok(reply)
    }
    let array = Array::new("one");
    let short = |host: Host| host.with(|paths, cdb, data| cut(paths, cdb, data, 72));
    // Only the length field is wrong, which two block devices show too.
    let device = |mut host: Host| {
        host.sessions = None;
        host.with(|paths, cdb, data| cut(paths, cdb, data, usize::MAX))
    };
    for hosts in [each(array.hosts(2), short), each(array.hosts(2), device)] {
        let report = validate(hosts, &options().0);
        let wrong = report.tests.iter().filter(|it| !it.failures.is_empty());
        assert!(
            wrong
                .map(|it| (it.name, it.status))
                .eq([(SPACES, Status::Warning)]),
            "{report}"
        );
        assert_eq!(report.verdict.exit_code(), 0);
        assert!(
            report
                .to_string()
                .ends_with("fit for failover clusters, not for Storage Spaces")
        );
    }
    assert!(!validate(array.hosts(2), &options().0).unfit_for_storage_spaces);
}

fn releases_for_others(paths: &[Nexus], cdb: &[u8], data: &[u8]) -> Reply {
    if let ([0x5f, 2, ..], Some(owner)) = (cdb, holder(&paths[0])) {
        let reply = pass(paths, cdb, data)?;
        let key = u64::from_be_bytes(data[..8].try_into().unwrap());
        if reply.status == 0 && key != owner {
            paths[0].out(4, 5, [key, owner]);
        }
    }
    pass(paths, cdb, data)
}

#[test]
fn multipath_releases_for_others() {
    planted(RESERVATION, releases_for_others);
}

fn with_tool(array: &Array, tool: &Result<Filter, String>) -> Vec<Host> {
    each(array.hosts(2), |host| Host {
        tool: Some(tool.clone()),
        ..host.with_two_paths()
    })
}

#[test]
fn the_multipath_tool_has_a_verdict_of_its_own() {
    let keeps_keys = |paths: &[Nexus], cdb: &[u8], data: &[u8]| match cdb {
        [0x5f, action, ..] if *action != 6 || data[8..16] == [0; 8] => Ok(status(CONFLICT)),
        _ => pass(paths, cdb, data),
    };
    let tools: [(Result<Filter, String>, &str); 4] = [
        (Ok(Arc::new(pass)), ": fit"),
        (
            Ok(Arc::new(releases_for_others)),
            ": fit; not fit through tool",
        ),
        (Ok(Arc::new(keeps_keys)), ": fit; not fit through tool"),
        (
            Err("it is missing".into()),
            ": fit; not judged through tool",
        ),
    ];
    for (tool, ending) in tools {
        let array = Array::new("one");
        let before = array.state();
        let report = validate(with_tool(&array, &tool), &options().0);
        assert!(report.to_string().ends_with(ending), "{report}");
        assert!(report.tests.iter().all(|it| it.failures.is_empty()));
        let code = if ending.contains("not fit") { 2 } else { 0 };
        assert_eq!(report.exit_code(), code);
        assert!(
            report.host_tool.is_some() && array.state() == before,
            "{report}"
        );
    }
}

#[test]
fn a_sound_tool_does_not_hide_a_defect_of_the_array() {
    let array = Array::new("one");
    let hosts = with_tool(&array, &Ok(Arc::new(pass)));
    fails_first(
        RESERVATION,
        &array,
        each(hosts, |it| it.with(releases_for_others)),
    );
}

#[test]
fn multipath_misses_a_path() {
    let array = Array::new("one");
    let first_only = |paths: &[Nexus], cdb: &[u8], data: &[u8]| Ok(paths[0].send(cdb, data));
    let hosts = each(array.hosts(2), |it| it.with_two_paths().with(first_only));
    fails_first(MPIO, &array, hosts);
}

#[test]
fn nodes_or_sessions_are_taken_for_one() {
    let array = Array::new("one");
    fails_first(RESERVATION, &array, vec![array.host(1), array.host(1)]);
    let one_session = |mut host: Host| {
        host.sessions = Some(|_| 0);
        host
    };
    let failed = failures(&array, each(array.hosts(2), one_session), &options().0);
    assert!(failed.contains(&MPIO), "{failed:?}");
}

#[test]
fn the_identity_is_missing_or_shared_or_differs() {
    planted(VPD, |paths, cdb, data| match cdb {
        [0x12, 1, 0x83, ..] => Ok(check(5, 0x2400)),
        _ => pass(paths, cdb, data),
    });
    let one = Array::new("one");
    let twin = Array::new("one");
    let other = Array::new("other");
    fails_first(VPD, &one, [one.hosts(2), twin.hosts(2)].concat());
    assert!(twin.state() == other.state());
    fails_first(VPD, &one, vec![one.host(1), other.host(2)]);
    let renamed = |host: Host| {
        let alias = other.nexus(1, 0);
        host.with(move |paths, cdb, data| match cdb[0] {
            0x12 => Ok(alias.send(cdb, data)),
            _ => pass(paths, cdb, data),
        })
    };
    let hosts = [one.hosts(2), each(one.hosts(2), renamed)].concat();
    fails_first(VPD, &one, hosts);
}

#[test]
fn one_host_or_path_sees_another_serial_number_or_product() {
    fn altered(paths: &[Nexus], cdb: &[u8], data: &[u8], inquiry: [u8; 3], at: usize) -> Reply {
        let mut reply = pass(paths, cdb, data)?;
        if cdb.starts_with(&inquiry) {
            reply.data[at] = b'~';
        }
        Ok(reply)
    }
    let array = Array::new("one");
    for (inquiry, at) in [([0x12, 1, 0x80], 4), ([0x12, 0, 0], 16)] {
        let other = array
            .host(2)
            .with(move |paths, cdb, data| altered(paths, cdb, data, inquiry, at));
        fails_first(VPD, &array, vec![array.host(1), other]);
        // The host as a whole answers as the first one does.
        let paths = array
            .host(2)
            .with_two_paths()
            .with(move |paths, cdb, data| match paths {
                [_] => altered(paths, cdb, data, inquiry, at),
                _ => pass(paths, cdb, data),
            });
        fails_first(VPD, &array, vec![array.host(1), paths]);
    }
}

#[test]
fn reserve_is_not_atomic() {
    planted(CONTEST, |paths, cdb, data| {
        if !cdb.starts_with(&[0x5f, 1]) || holder(&paths[0]).is_some() {
            return pass(paths, cdb, data);
        }
        sleep(Duration::from_millis(50));
        paths[0].insist(cdb, data);
        Ok(status(0))
    });
}

#[test]
fn the_bus_is_wrong() {
    let array = Array::new("one");
    let on = |bus| each(array.hosts(2), move |host| Host { bus, ..host });
    for bus in [Bus::Usb, Bus::Ata, Bus::ParallelScsi] {
        fails_first(LIST, &array, on(bus));
    }
    let report = validate(on(Bus::Nvme), &options().0);
    assert_eq!(report.verdict, Fitness::Fit);
    assert!(with_status(&report, Status::Warning).contains(&LIST));
}

#[test]
fn keys_are_left_behind() {
    planted(RESERVATION, |paths, cdb, data| match cdb {
        [0x5f, 6, ..] if data[8..16] == [0; 8] => Ok(status(0)),
        _ => pass(paths, cdb, data),
    });
    planted(RESERVATION, |paths, cdb, data| match cdb {
        [0x5f, 3, ..] => Ok(status(0)),
        _ => pass(paths, cdb, data),
    });
}

#[test]
fn keys_are_garbled() {
    planted(RESERVATION, |paths, cdb, data| {
        let mut data = data.to_vec();
        if cdb[0] == 0x5f {
            data[..4].fill(0);
            data[8..12].fill(0);
        }
        pass(paths, cdb, &data)
    });
}

fn first_failure(report: &Validation) -> &array_suite::Failure {
    let failed = report.tests.iter().find(|it| it.status == Status::Failed);
    &failed.unwrap_or_else(|| panic!("{report}")).failures[0].failure
}

#[test]
fn a_passive_node_cannot_size_or_read_a_large_disk_or_can_write_to_it() {
    let large = Array::of(UnitConfig::disk(Lun(0), 3 << 31, "large"));
    for (code, reply, command) in [
        (0x9e, CONFLICT, "READ CAPACITY(16)"),
        (0x88, CONFLICT, "READ(16)"),
        (0x8a, 0, "WRITE(16)"),
    ] {
        let filter = move |paths: &[Nexus], cdb: &[u8], data: &[u8]| match holder(&paths[0]) {
            Some(_) if cdb[0] == code => Ok(status(reply)),
            _ => pass(paths, cdb, data),
        };
        let report = validate(each(large.hosts(2), |it| it.with(filter)), &options().0);
        assert!(
            first_failure(&report).command.starts_with(command),
            "{report}"
        );
        assert!(
            report
                .page()
                .to_string()
                .contains(&format!("sent {command}"))
        );
    }
}

#[test]
fn a_reservation_that_outlives_its_registration_is_named_as_the_cause() {
    let array = Array::new("one");
    // The reservation passes to a session that is gone, and its key is not listed.
    let hides = |paths: &[Nexus], cdb: &[u8], data: &[u8]| {
        let before = holder(&paths[0]);
        let mut reply = pass(paths, cdb, data)?;
        if matches!(cdb, [0x5f, 0 | 6, ..]) && before.is_some() && holder(&paths[0]).is_none() {
            paths[0]
                .array
                .nexus(50, 0)
                .own(before.unwrap_or_default(), 5);
        }
        let is_left = |key: u64| reply.data.get(8..) == Some(&key.to_be_bytes());
        let is_gone = paths[0]
            .array
            .nexus(50, 0)
            .insist(&[0x2a, 0, 0, 0, 0, 0, 0, 0, 0, 0], &[])
            .status
            == 0;
        if cdb.starts_with(&[0x5e, 0]) && is_gone && before.is_some_and(is_left) {
            reply.data = vec![0; 8];
        }
        Ok(reply)
    };
    let hosts = each(array.hosts(2), |it| it.with(hides));
    let report = validate(hosts, &options().0);
    assert!(
        first_failure(&report)
            .rule
            .starts_with("unregistering the owner"),
        "{report}"
    );
    assert_eq!(
        with_status(&report, Status::Failed),
        [RESERVATION],
        "{report}"
    );
}

#[test]
fn a_standby_path_may_be_named_first() {
    let array = Array::new("one");
    let standby = |paths: &[Nexus], cdb: &[u8], data: &[u8]| match paths {
        [only] if only.is_first_path() && !matches!(cdb[0], 0x12 | 0x5e | 0x5f) => {
            Ok(check(2, 0x040b))
        }
        _ => pass(paths, cdb, data),
    };
    let hosts = each(array.hosts(2), |it| it.with_two_paths().with(standby));
    let report = validate(hosts, &options().0);
    assert_eq!(report.verdict, Fitness::Fit, "{report}");
}

//! A kept lab of root keeps its overlays and its file systems.

use std::fs;
use std::path::PathBuf;

use crate::Test;
use crate::bench::Bench;
use crate::software::{shell, succeeds};

pub(crate) const TESTS: &[Test] = &[
    (
        "overlays_outlast_stops_snapshots_and_updates",
        overlays_outlast_stops_snapshots_and_updates,
    ),
    (
        "a_disk_with_data_is_not_formatted_without_its_marker",
        a_disk_with_data_is_not_formatted_without_its_marker,
    ),
];

const LAB: &str = "
lab: 6
name: small
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { n1: { networks: [lan], own-disk: /srv/own } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  roles: { db: { resources: { disk: { type: physical-disk, lun: san/data, mount: /srv/data } } } }
";
const UP: [&str; 5] = ["up", "small.lab.yaml", "--backend", "local", "--wait"];

/// Returns the folder of the lab.
fn up(bench: &Bench) -> PathBuf {
    fs::write(bench.file("small.lab.yaml"), LAB).unwrap();
    bench.root().join(bench.json(&UP)["uid"].as_str().unwrap())
}

fn overlays_outlast_stops_snapshots_and_updates() {
    let bench = Bench::new("local");
    fs::create_dir(bench.file("replaced")).unwrap();
    for name in ["deleted", "replaced/old"] {
        fs::write(bench.file(name), "").unwrap();
    }
    let lab = up(&bench);
    let on_n1 = |line: &str| {
        let line = format!("set -e; cd {}; {line}", bench.file("").display());
        shell(&bench, "n1", &line).unwrap()
    };
    on_n1(
        "rm -r deleted replaced; mkdir replaced /looksalive-test; echo rows >/looksalive-test/rows
        echo rows >first; ln first second; ln -s first link; chown 70:71 first; chmod 4640 first",
    );
    let files = || {
        on_n1(
            "test ! -e deleted; ls replaced; cat /looksalive-test/rows link
            stat -c '%u:%g %a %h' second",
        )
    };
    let written = "rows\nrows\n70:71 4640 2";
    succeeds(&bench, &["snapshot", "save", "one"]);
    assert_eq!(files(), written);
    on_n1("rm -r first /looksalive-test/rows; touch deleted");
    succeeds(&bench, &["restore", "one"]);
    assert_eq!(files(), written);
    succeeds(&bench, &[&UP[..], &["--speed", "2"]].concat());
    assert_eq!(files(), written);
    assert!(bench.file("deleted").exists() && !fs::exists("/looksalive-test").unwrap());

    succeeds(&bench, &["stop"]);
    fs::remove_dir_all(lab.join("overlays")).unwrap();
    let refused = bench.run(&["start"]);
    let errors = String::from_utf8_lossy(&refused.stderr);
    assert!(errors.contains("the overlay of n1"), "{errors}");
    assert_eq!(refused.status.code(), Some(3));
    succeeds(&bench, &["start", "--accept-loss"]);
    on_n1("test -e deleted");
}

fn a_disk_with_data_is_not_formatted_without_its_marker() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    shell(&bench, "n1", "echo rows | tee /srv/data/rows /srv/own/rows").unwrap();
    succeeds(&bench, &["stop"]);
    for marker in ["mounts/disk-0.formatted", "mounts/n1/own-0.formatted"] {
        fs::remove_file(lab.join(marker)).unwrap();
    }
    succeeds(&bench, &["start", "--wait"]);
    let rows = shell(&bench, "n1", "cat /srv/data/rows /srv/own/rows");
    assert_eq!(rows.as_deref(), Some("rows\nrows"));
}

//! The files that Windows' own tools leave: the ZIP of Get-SddcDiagnosticInfo, and validation
//! reports.

use std::io::{Cursor, Write};
use std::process::Command;

const COLLECTED: &[u8] = include_bytes!("../../../../fixtures/audit/storage-replica-5.json");

fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        let options = zip::write::SimpleFileOptions::default();
        zip.start_file(*name, options).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Audits a file; returns the exit code and all that was printed.
fn audit(bytes: &[u8]) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().expect("there is room");
    let file = folder.path().join("given");
    std::fs::write(&file, bytes).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    let output = command.arg("audit").arg(file).output().unwrap();
    let printed = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8(printed).unwrap())
}

/// Returns a ZIP whose index claims this size for its only file.
fn claiming(size: u32) -> Vec<u8> {
    let mut bytes = zip(&[("GetCluster.json", COLLECTED)]);
    let entry = bytes
        .windows(4)
        .rposition(|it| it == b"PK\x01\x02")
        .unwrap();
    bytes[entry + 24..][..4].copy_from_slice(&size.to_le_bytes());
    bytes
}

#[test]
fn only_the_listings_at_the_top_of_a_package_are_read() {
    for top in ["", "HealthTest\\"] {
        let names = [
            "GetCluster.json",
            "Node_n1/GetClusterNode.XML",
            "0_Gather.txt",
        ];
        let names = names.map(|it| format!("{top}{it}"));
        let contents = [COLLECTED, b"<Objs><broken", b"Disk 7 Failed"];
        let files = Vec::from_iter(names.iter().map(String::as_str).zip(contents));
        let (code, printed) = audit(&zip(&files));
        assert_eq!(code, Some(0), "{printed}");
    }
}

#[test]
fn a_package_that_is_damaged_or_too_large_is_refused_by_name() {
    let names = Vec::from_iter((0..1_001).map(|it| format!("GetCluster{it}.xml")));
    let many = zip(&Vec::from_iter(
        names.iter().map(|it| (it.as_str(), &b""[..])),
    ));
    for (bytes, words) in [
        (claiming(1 << 30), "or 256 MiB"),
        (many, "more than 1000 files"),
        (claiming(100), "this ZIP cannot be read"),
        (claiming(100)[..200].to_vec(), "this ZIP cannot be read"),
    ] {
        let (code, printed) = audit(&bytes);
        assert_eq!(code, Some(2), "{printed}");
        assert!(
            printed.contains(words) && printed.contains("given"),
            "{printed}"
        );
    }
}

#[test]
fn a_validation_report_is_refused_with_what_to_give_instead() {
    for report in [
        "<html><head><title>Failover Cluster Validation Report</title></head></html>",
        "<?xml version=\"1.0\"?>\n<Report><Channel id=\"0\"></Channel></Report>",
        "Failover Cluster Validation Report\nNode: n1 Validated\n",
    ] {
        let (code, printed) = audit(report.as_bytes());
        assert_eq!(code, Some(2), "{printed}");
        let parts = ["a validation report", "import --commands"];
        assert!(parts.iter().all(|it| printed.contains(it)), "{printed}");
    }
}

//! The identities of disks: their own in each new state folder, and unchanged in old folders.

use std::fs;
use std::path::Path;
use std::process::Command as Process;

use scsi::{Command, Outcome};

use super::process::{LUN, Target};

/// VPD pages 80h and 83h of a target that is started on this folder.
fn pages(state: &Path) -> [Vec<u8>; 2] {
    let target = Target::start(state, &[]);
    let mut client = target.connect(1);
    [0x80, 0x83].map(
        |page| match client.insist(LUN, &Command::Inquiry { page: Some(page) }) {
            Ok(Outcome::Good(data)) => data,
            other => panic!("{other:?}"),
        },
    )
}

#[test]
fn two_new_folders_are_two_disks_and_stay_so() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [one, two] = folders.each_ref().map(|it| pages(it.path()));
    assert!(one[0] != two[0] && one[1] != two[1]);
    assert_eq!(pages(folders[0].path()), one);
}

/// Release cb1af707 leaves an empty `lock`, and a disk file unless the LUN has a `file=`. The
/// serial number and the NAA designator are those that it reported for this target name.
#[test]
fn a_folder_of_an_earlier_release_keeps_its_identity() {
    let naa = 0x31aa_7f5b_d172_31be_u64.to_be_bytes();
    for files in [&["lock", "lun-0.disk"][..], &["lock"], &["lun-0.disk"]] {
        let state = tempfile::tempdir().unwrap();
        for file in files {
            fs::write(state.path().join(file), "").unwrap();
        }
        for _first_and_second_start in 0..2 {
            let [serial, designators] = pages(state.path());
            assert_eq!(&serial[4..], b"1f8d60092e5d94ae0000");
            assert!(designators.windows(8).any(|it| it == naa));
        }
    }
}

#[test]
fn an_identity_file_of_an_unknown_version_stops_the_target() {
    let state = tempfile::tempdir().unwrap();
    fs::write(state.path().join("identity"), "2 0123456789abcdef\n").unwrap();
    let output = Process::new(env!("LOOKSALIVE_PROGRAM"))
        .args([
            "target",
            "--listen",
            "127.0.0.1:0",
            "--lun",
            "0=1MiB",
            "--state",
        ])
        .arg(state.path())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&output.stderr).contains("from a later release"));
}

//! Where programs start and who may log in to an array, by default and with the keys for it.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use rhs::family;
use serde_json::Value;

use crate::local::bench::{Bench, LAB, wait};

/// Writes a lab in a directory of its own, whose program lies beside it and leaves a file.
fn write_lab(bench: &Bench, lab: &str, command: &str) {
    fs::create_dir(bench.file("lab")).unwrap();
    let program = bench.file("lab/serve");
    fs::write(&program, "#!/bin/sh\ntouch mine\nexec sleep 600\n").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let lab = lab.replace("sleep 600", command);
    let disk = "        disk: { type: physical-disk, lun: san/data }\n";
    fs::write(bench.file("lab/x.lab.yaml"), lab + disk).unwrap();
}

/// Whether the array of a lab lets an initiator in that says who it is and proves nothing.
fn admits_a_stranger(shown: &Value) -> bool {
    use std::io::{Read, Write};
    let disk = &shown["disks"][0];
    let target = disk["target"].as_str().unwrap();
    let keys =
        format!("InitiatorName=iqn.2026-01.example:x\0TargetName={target}\0AuthMethod=None\0");
    let mut login = vec![0_u8; 48];
    // An immediate login request that asks to leave the security stage (RFC 7143 section 11.12).
    (login[0], login[1], login[7]) = (0x43, 0x81, u8::try_from(keys.len()).unwrap());
    login.extend(keys.as_bytes());
    login.resize(login.len().next_multiple_of(4), 0);
    let mut stream = std::net::TcpStream::connect(disk["portal"].as_str().unwrap()).unwrap();
    stream.write_all(&login).unwrap();
    let mut response = [0; 48];
    stream.read_exact(&mut response).unwrap();
    response[36] == 0
}

#[test]
fn programs_start_at_their_node_and_strangers_are_kept_from_the_disks() {
    let bench = Bench::new("local");
    write_lab(&bench, LAB, "./serve");
    let up = bench.json(&["up", "lab/x.lab.yaml"]);
    let owner = bench.online("app");
    let shown = bench.json(&["inspect"]);
    let folder = Path::new(shown["folder"].as_str().unwrap());
    let mine = folder.join("nodes").join(owner).join("mine");
    wait("the program has run", || mine.exists().then_some(()));
    assert!(!bench.file("mine").exists() && !bench.file("lab/mine").exists());

    assert!(!admits_a_stranger(&shown));
    let secret = shown["chap"]["secret"].as_str().unwrap();
    let mode = fs::metadata(folder.join("chap.yaml"))
        .unwrap()
        .permissions();
    assert_eq!(mode.mode() & 0o777, 0o600);
    let mut public = vec![up.to_string(), bench.json(&["ps"]).to_string()];
    for pid in family::members(family::LAB, up["uid"].as_str().unwrap()) {
        public.extend(family::arguments(pid).map(|words| words.join(" ")));
    }
    assert!(public.len() > 5 && public.iter().all(|it| !it.contains(secret)));
}

#[test]
fn keys_start_programs_where_the_lab_was_started_and_open_an_array() {
    let bench = Bench::new("local");
    let lab = LAB
        .replace("kind: iscsi,", "kind: iscsi, chap: false,")
        .replace(
            "cluster:",
            "backend: { working-directory: inherit }\ncluster:",
        );
    write_lab(&bench, &lab, "lab/serve");
    bench.json(&["up", "lab/x.lab.yaml"]);
    wait("the program has run", || {
        bench.file("mine").exists().then_some(())
    });
    let shown = bench.json(&["inspect"]);
    assert!(admits_a_stranger(&shown) && shown.get("chap").is_none());
}

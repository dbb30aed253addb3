//! A seeded search: whatever happens to a stored file, the program names it and changes nothing, or
//! has all of the data. `LOOKSALIVE_DAMAGES` chooses the seeds, such as `17` or `1-500`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use scsi::pr::{InAction, Out};
use scsi::{Outcome, ReservationKey};
use sha2::{Digest, Sha256};

use crate::local::bench::Bench;
use crate::local::kept::{self, does};
use crate::target::client::Client;
use crate::target::process::{Dice, LUN, NAME, identity};

/// The data that the program shows, or the text of its refusal.
type Opened = Result<Vec<u8>, String>;

#[test]
fn of_a_kept_lab() {
    let (bench, lab) = saved_lab();
    // A damaged cluster database is the lab's own subject, and has a test of its own.
    let is_own = |it: &Path| {
        let path = it.to_str().unwrap();
        !["snapshots/", "logs/", "CLUSDB"]
            .iter()
            .any(|it| path.contains(it))
    };
    search(0, &lab, is_own, || {
        open_lab(&bench, &lab, &["start", "small"])
    });
}

#[test]
fn of_a_snapshot() {
    let (bench, lab) = saved_lab();
    kept::set_mark(&lab, *b"next");
    let is_own = |it: &Path| it.starts_with("snapshots");
    search(1, &lab, is_own, || {
        open_lab(&bench, &lab, &["restore", "one"])
    });
}

#[test]
fn of_a_target() {
    let bench = Bench::new("local");
    let state = bench.file("state");
    let connect = || {
        let arguments = ["--listen", "127.0.0.1:0", "--iqn", NAME, "--lun", "0=1MiB"];
        let (target, ready) = serve(&bench, "target", &arguments)?;
        let address: SocketAddr = ready.rsplit(' ').next().unwrap().parse().unwrap();
        let client = Client::connect(address, identity(1), Duration::from_secs(20));
        Ok::<_, String>((target, client.unwrap()))
    };
    let (target, mut client) = connect().unwrap();
    let register = Out::register(None, ReservationKey::new(7)).persistent();
    let registered = client.insist(LUN, &scsi::Command::PersistentReserveOut(register));
    assert_eq!(registered.unwrap(), Outcome::Good(Vec::new()));
    drop(target);
    let smaller = ["--listen", "127.0.0.1:0", "--lun", "0=512KiB"];
    let refused = serve(&bench, "target", &smaller).unwrap_err();
    assert!(refused.contains("would cut its data off"), "{refused}");
    fs::write(state.join("lun-0.disk"), vec![b'x'; 1 << 20]).unwrap();
    search(
        2,
        &state,
        |_| true,
        || {
            let (_target, mut client) = connect()?;
            let questions = [
                scsi::Command::Inquiry { page: Some(0x80) },
                scsi::Command::PersistentReserveIn(InAction::ReadKeys),
            ];
            let answers = questions.map(|it| client.insist(LUN, &it).unwrap());
            let disk = fs::read(state.join("lun-0.disk")).unwrap();
            Ok([format!("{answers:?}").into_bytes(), disk].concat())
        },
    );
}

#[test]
fn of_a_directory() {
    let bench = Bench::new("local");
    let state = bench.file("state");
    let free = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap();
    // Below the ports that the system hands out, and those of labs.
    let base = (10_000 + free.port() % 6_000).to_string();
    let open = |more: &[&str]| {
        serve(
            &bench,
            "directory",
            &[&["--port-base", &base], more].concat(),
        )
    };
    let first = open(&["--user", "anna:Secret.1234", "--export-keytab", "keytab"]).unwrap();
    assert!(open(&[]).unwrap_err().contains("another directory uses"));
    drop(first);
    for path in [&state, &state.join("accounts.der"), &bench.file("keytab")] {
        assert_eq!(path.metadata().unwrap().mode() & 0o077, 0, "{path:?}");
    }
    for flag in ["--export-keytab", "--krb5-conf"] {
        fs::write(bench.file("mine"), "my work").unwrap();
        let arguments = ["directory", "--state", "state", "--port-base", &base];
        let mut command = bench.command(&[&arguments[..], &[flag, "mine"]].concat());
        assert_eq!(command.output().unwrap().status.code(), Some(64));
        assert_eq!(fs::read(bench.file("mine")).unwrap(), b"my work");
    }
    // Each start writes all that it has read.
    let journals = ["accounts.der", "zones.jsonl", "names.jsonl"].map(|it| state.join(it));
    search(
        3,
        &state,
        |_| true,
        || {
            open(&[]).map(|_| {
                journals
                    .iter()
                    .flat_map(|it| fs::read(it).unwrap())
                    .collect()
            })
        },
    );
    let whole = fs::read(&journals[0]).unwrap();
    for torn in [&whole[..40], &[0; 40]] {
        fs::write(&journals[0], [&whole, torn].concat()).unwrap();
        let printed = open(&[]).unwrap().1;
        assert!(printed.contains("torn last record of"), "{printed}");
        assert!(fs::read(&journals[0]).unwrap() == whole);
    }
}

/// Plays the quarter of the seeds that has this `remainder` on the chosen files of a folder.
fn search(remainder: u64, folder: &Path, is_own: fn(&Path) -> bool, open: impl Fn() -> Opened) {
    let sound = tempfile::tempdir().unwrap();
    copy(folder, sound.path());
    let files = Vec::from_iter(contents(folder).into_keys().filter(|it| is_own(it)));
    let whole = open().unwrap();
    let seeds = test_depth::seeds("LOOKSALIVE_DAMAGES", 1..=40).filter(|it| it % 4 == remainder);
    let mut refused = 0;
    let mut opened = 0;
    for seed in seeds {
        copy(sound.path(), folder);
        let mut dice = Dice(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
        let file = &files[usize::try_from(dice.roll(files.len() as u64)).unwrap()];
        let what = format!(
            "seed {seed}, {file:?} {}",
            damage(&folder.join(file), &mut dice)
        );
        let before = contents(folder);
        match open() {
            Ok(data) => {
                assert!(data == whole, "{what}: data is lost");
                opened += 1;
            }
            Err(refusal) => {
                assert!(
                    refusal.contains(file.to_str().unwrap()),
                    "{what}: {refusal}"
                );
                assert!(contents(folder) == before, "{what}: files have changed");
                refused += 1;
            }
        }
    }
    eprintln!("{refused} damages were refused, and {opened} left the data whole");
    copy(sound.path(), folder);
}

/// Damages a file, and says how.
fn damage(path: &Path, dice: &mut Dice) -> &'static str {
    let length = path.metadata().unwrap().len();
    let cut = |length| {
        File::options()
            .write(true)
            .open(path)
            .unwrap()
            .set_len(length)
            .unwrap()
    };
    let garble = |at: u64, change: &dyn Fn(&mut [u8])| {
        let mut bytes = fs::read(path).unwrap();
        change(&mut bytes[usize::try_from(at).unwrap()..]);
        fs::write(path, bytes).unwrap();
    };
    // The content of a disk is the user's.
    let is_disk = path.extension().is_some_and(|it| it == "disk");
    let kinds = if length == 0 {
        1
    } else if is_disk {
        3
    } else {
        6
    };
    let at = dice.roll(length.max(1));
    let bit = dice.roll(8);
    let kind = dice.roll(kinds);
    match kind {
        0 => fs::remove_file(path).unwrap(),
        1 => cut(0),
        2 => cut(at),
        3 => garble(at, &|it| it.fill(0)),
        _ => garble(at, &|it| it[0] ^= 1 << bit),
    }
    let kinds = ["is deleted", "is emptied", "is cut", "is zeroed"];
    kinds
        .get(usize::try_from(kind).unwrap())
        .unwrap_or(&"has a flipped bit")
}

fn copy(from: &Path, to: &Path) {
    if to.exists() {
        fs::remove_dir_all(to).unwrap();
    }
    let copied = Command::new("cp").arg("-aT").args([from, to]).status();
    assert!(copied.unwrap().success());
}

/// Returns the hash of each file below a folder.
fn contents(root: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    let mut paths = vec![root.to_owned()];
    while let Some(path) = paths.pop() {
        if path.is_symlink() {
            continue;
        } else if path.is_dir() {
            paths.extend(fs::read_dir(path).unwrap().map(|it| it.unwrap().path()));
        } else {
            let hash = Sha256::digest(fs::read(&path).unwrap()).to_vec();
            found.insert(path.strip_prefix(root).unwrap().to_owned(), hash);
        }
    }
    found
}

/// Returns a stopped lab with a role that was added, data on its disk, and the snapshot `one`.
fn saved_lab() -> (Bench, PathBuf) {
    let bench = Bench::new("local");
    let lab = kept::up(&bench);
    does(&bench, &["cluster", "create", "added"]);
    does(&bench, &["stop"]);
    kept::set_mark(&lab, *b"mine");
    does(&bench, &["snapshot", "save", "one"]);
    (bench, lab)
}

fn open_lab(bench: &Bench, lab: &Path, command: &[&str]) -> Opened {
    let identity = || {
        let accounts = fs::read(lab.join("directory/accounts.der")).unwrap();
        // The first record has the GUID of the domain.
        [
            &accounts[..100],
            &fs::read(lab.join("arrays/san/identity")).unwrap(),
        ]
        .concat()
    };
    let output = bench.run(command);
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    assert!(does(bench, &["inspect"]).contains("added"));
    assert_eq!(&kept::mark(lab), b"mine");
    let data = [identity(), fs::read(lab.join("lab.yaml")).unwrap()].concat();
    does(bench, &["down"]);
    fs::create_dir(bench.root()).unwrap();
    Ok(data)
}

/// A target or directory, which is killed when dropped.
#[derive(Debug)]
struct Service(Child);

impl Drop for Service {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Starts a service on the folder `state`, and returns what it prints until it is ready or ends.
fn serve(bench: &Bench, service: &str, more: &[&str]) -> Result<(Service, String), String> {
    let mut command = bench.command(&[&[service, "--state", "state"], more].concat());
    let mut service = Service(command.stderr(Stdio::piped()).spawn().unwrap());
    let mut printed = String::new();
    for line in BufReader::new(service.0.stderr.as_mut().unwrap()).lines() {
        printed = format!("{printed}\n{}", line.unwrap());
        if printed.contains("\nready:") {
            return Ok((service, printed));
        }
    }
    assert_eq!(service.0.wait().unwrap().code(), Some(3), "{printed}");
    Err(printed)
}

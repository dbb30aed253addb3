//! The user's own software on a machine: what every backend has to do for it.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;

use super::bench::{Bench, wait};

/// One member and a client. `DEFAULTS`, `NODE` and `RESOURCE` stand for more keys.
const LAB: &str = r#"
lab: 6
name: software
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan], DEFAULTS }
nodes: { n1: { NODE }, cli: { kind: client } }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: [n1]
  groups: { app: { resources: { prog: { RESOURCE } } } }
"#;

/// Starts a daemon that leaves its parent, its session and its environment, as Redis does, and that
/// appends to the file `beats` for as long as it runs.
const DAEMON: &str = r#"#!/bin/sh
case ${1:-} in Online | '') ;; *) exit 0 ;; esac
(env -i setsid /bin/sh -c 'echo $$ >pid; while echo >>beats; do sleep 0.02; done' >/dev/null 2>&1 &)
[ -n "${1:-}" ] || exec sleep 600
"#;

/// A bench whose small lab has these keys, with the program `daemon` beside it.
pub(crate) fn bench(backend: &'static str, defaults: &str, node: &str, resource: &str) -> Bench {
    let bench = Bench::new(backend);
    let lab = LAB.replace("DEFAULTS", defaults).replace("NODE", node);
    fs::write(
        bench.file("small.lab.yaml"),
        lab.replace("RESOURCE", resource),
    )
    .unwrap();
    fs::write(bench.file("daemon"), DAEMON).unwrap();
    for name in ["daemon", ""] {
        fs::set_permissions(bench.file(name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    bench
}

/// The output of a shell command on a machine, or nothing if it fails.
pub(crate) fn shell(bench: &Bench, machine: &str, line: &str) -> Option<String> {
    let output = bench.run(&["exec", machine, "--", "sh", "-c", line]);
    eprint!("{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout);
    output.status.success().then(|| text.trim().to_owned())
}

pub(crate) fn succeeds(bench: &Bench, argv: &[&str]) {
    let output = bench.run(argv);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{argv:?}: {errors}");
}

/// `check` warns of it, and `up` refuses the lab and leaves nothing but logs.
pub(crate) fn is_named_and_refused(bench: &Bench, text: &str) {
    let up = bench.up_line();
    for (argv, code) in [([&["check"], &up[1..]].concat(), 0), (up.to_vec(), 3)] {
        let output = bench.run(&argv);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains(text), "{argv:?}: {errors}");
        assert_eq!(output.status.code(), Some(code), "{errors}");
    }
    assert!(bench.collect().is_empty());
    assert!(!bench.root().exists());
}

/// Pause, Offline and power-off reach the daemon of a resource that runs `./daemon`.
pub(crate) fn faults_reach_the_daemon(bench: &Bench, uid: &str) {
    let beats = bench.root().join(uid).join("nodes/n1/beats");
    let length = || fs::metadata(&beats).map_or(0, |it| it.len());
    let runs = || {
        let before = length();
        wait("the daemon runs", || (length() > before + 1).then_some(()));
    };
    let stands = |after: &str| {
        let before = length();
        std::thread::sleep(std::time::Duration::from_millis(300));
        assert_eq!(length(), before, "the daemon runs after {after}");
    };
    runs();
    succeeds(bench, &["fault", "{ node: n1, do: pause }"]);
    stands("a pause");
    succeeds(bench, &["heal"]);
    runs();
    bench.online("app");
    succeeds(bench, &["cluster", "offline", "app"]);
    bench.told("app/prog is Offline\n");
    stands("Offline");
    succeeds(bench, &["cluster", "online", "app"]);
    runs();
    succeeds(bench, &["fault", "{ node: n1, do: power-off }"]);
    stands("a power-off");
}

/// Binds, variables, users and ports on a backend, with more keys for `defaults`.
pub(crate) fn machines_get_what_the_file_says(backend: &'static str, defaults: &str) {
    let port = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .port();
    let binds = "[conf:/looksalive-test/conf:ro, one:/etc/looksalive-test, data:/srv/test-data]";
    let defaults = format!("{defaults} binds: {binds}, env: {{ A: all, B: all }}");
    let node = format!("env: {{ B: node, C: node }}, ports: ['{port}:7']");
    let resource =
        "type: generic-application, user: nobody, env: { C: own }, is-alive: test -s seen,
        command: \"sh -c 'echo $(id -u) $A $B $C >$PWD/seen; exec $LOOKSALIVE_LAB_DIR/daemon'\"";
    let bench = bench(backend, &defaults, &node, resource);
    is_named_and_refused(&bench, "/conf to /looksalive-test/conf");
    fs::create_dir(bench.file("conf")).unwrap();
    fs::create_dir(bench.file("data")).unwrap();
    fs::write(bench.file("one"), "file").unwrap();
    let taken = TcpListener::bind(("127.0.0.1", port)).unwrap();
    is_named_and_refused(
        &bench,
        &format!("cannot publish a port at 127.0.0.1:{port}"),
    );
    drop(taken);

    let shown = bench.json(&[&bench.up_line()[..], &["--expose", "tun"]].concat());
    bench.online("app");
    let on = |machine, line| shell(&bench, machine, line);
    assert_eq!(on("n1", "cat seen").as_deref(), Some("65534 all node own"));
    assert_eq!(
        on("cli", "echo $(id -u) $(hostname) $B $C").as_deref(),
        Some("0 cli all")
    );
    assert_eq!(
        on("cli", "cat /etc/looksalive-test").as_deref(),
        Some("file")
    );
    assert!(
        on(
            "n1",
            "cd /srv/test-data && touch written && chown 7 written"
        )
        .is_some()
    );
    assert!(bench.file("data/written").exists());
    assert!(on("n1", "cd /looksalive-test/conf && ! touch written").is_some());
    for target in ["/looksalive-test", "/etc/looksalive-test", "/srv/test-data"] {
        assert!(
            !fs::exists(target).unwrap(),
            "{target} was created on this computer"
        );
    }
    assert_eq!(echo(port).as_deref(), Some("hello"));
    faults_reach_the_daemon(&bench, shown["uid"].as_str().unwrap());
    assert_eq!(echo(port), None);
}

/// What the echo service behind a published port answers.
fn echo(port: u16) -> Option<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.write_all(b"hello").ok()?;
    let mut answer = [0; 5];
    stream.read_exact(&mut answer).ok()?;
    String::from_utf8(answer.to_vec()).ok()
}

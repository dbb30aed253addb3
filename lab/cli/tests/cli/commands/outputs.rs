//! An output replaces an earlier one of its kind, and nothing else.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::{Command, Output};

use tempfile::TempDir;

use super::{command, text};

const LAB: &str = "lab: 6
name: one
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { n1: { networks: [lan] } }
cluster: { name: CLU, address: 10.0.0.100, roles: { app: { resources: {
  ip: { type: IP Address, address: 10.0.0.101 } } } } }
scenario:
  - expect: { role: app, is: online }
";

/// Command lines, and a file that each writes.
const OUTPUTS: [(&str, &str); 13] = [
    ("run one --html x", "x"),
    ("run one --svg x", "x"),
    ("run one --report out", "out/report.json"),
    ("run one --report out", "out/junit.xml"),
    ("run one --report out --windows-logs", "out/n1_cluster.log"),
    ("audit one --html x", "x"),
    ("audit one --report out", "out/audit.json"),
    ("audit one --report out", "out/finding-1.lab.yaml"),
    ("why logs --html x", "x"),
    ("why logs --report out", "out/why.json"),
    ("replay --seed 1 --for 1m --save x", "x"),
    ("manual out", "out/looksalive.1"),
    (
        "conformance run QRM-3 --release 2022 --report out",
        "out/report.html",
    ),
];

/// A working folder with the lab `one`, and the logs of a run of it in `logs`.
struct Desk(TempDir);

impl Desk {
    fn new() -> Self {
        let desk = Self(tempfile::tempdir().unwrap());
        desk.write("one.lab.yaml", LAB);
        desk.ends_in(0, "run one --report logs --windows-logs");
        desk
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), contents).unwrap();
    }

    fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).unwrap()
    }

    fn run(&self, line: &str) -> Output {
        let mut program = command(&Vec::from_iter(line.split(' ')));
        program.current_dir(self.0.path()).output().unwrap()
    }

    fn ends_in(&self, code: i32, line: &str) -> String {
        let output = self.run(line);
        let errors = text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {errors}");
        errors
    }

    fn is_refused(&self, line: &str, file: &str) {
        let before = self.read(file);
        assert!(self.ends_in(64, line).contains(file), "{line}");
        assert!(self.read(file) == before, "{line} has changed {file}");
    }
}

#[test]
fn an_output_replaces_itself_until_the_user_has_changed_it() {
    for (line, file) in OUTPUTS {
        let desk = Desk::new();
        let code = desk.run(line).status.code().unwrap();
        assert!(code <= 1, "{line}: {code}");
        desk.ends_in(code, line);
        let mut edited = desk.read(file);
        let middle = edited.len() / 2;
        edited[middle] ^= 1;
        desk.write(file, edited);
        desk.is_refused(line, file);
        desk.write(file, "my notes\n");
        desk.is_refused(line, file);
    }
}

#[test]
fn a_file_of_the_user_stays_in_a_folder_that_has_had_no_output() {
    for (line, file) in OUTPUTS {
        let desk = Desk::new();
        desk.write(
            file,
            "<?xml version=\"1.0\"?><testsuites name=\"pytest\"/>\n",
        );
        desk.is_refused(line, file);
    }
}

#[test]
fn a_page_replaces_no_log_even_if_that_is_ours() {
    let line = "why --html logs/n1_cluster.log logs/events.ndjson";
    Desk::new().is_refused(line, "logs/n1_cluster.log");
}

#[test]
fn no_output_replaces_an_input() {
    let desk = Desk::new();
    desk.ends_in(1, "audit one --report out");
    let finding = "out/finding-1.lab.yaml";
    desk.is_refused(&format!("audit {finding} --report out"), finding);
    desk.write(
        "listing",
        include_str!("../../../../../fixtures/samples/listing.txt"),
    );
    desk.is_refused("import listing --force -o listing", "listing");
}

#[test]
fn a_link_is_followed_and_stays() {
    let desk = Desk::new();
    symlink("page", desk.path("link")).unwrap();
    for _ in 0..2 {
        desk.ends_in(0, "run one --html link");
        assert!(desk.path("link").is_symlink() && desk.read("page").starts_with(b"<!doctype"));
    }
    desk.write("page", "mine");
    desk.is_refused("run one --html link", "link");
    assert!(text(&desk.run("why logs --html /dev/stdout").stdout).contains("</html>"));
}

#[test]
fn a_later_run_leaves_no_earlier_verdict_and_every_other_file() {
    let desk = Desk::new();
    desk.write(
        "old.lab.yaml",
        format!("{LAB}report: {{ formats: [bundle, tap, html] }}\n"),
    );
    desk.write("out/cluster-notes.log", "mine");
    desk.ends_in(0, "run old --report out");
    assert!(desk.path("out/bundle.tar").exists());
    desk.write("one.lab.yaml", LAB.replace("online", "offline"));
    desk.ends_in(1, "run one --report out");
    for name in ["out/bundle.tar", "out/report.tap", "out/report.html"] {
        assert!(!desk.path(name).exists(), "{name}");
    }
    assert_eq!(desk.read("out/cluster-notes.log"), b"mine");
}

#[test]
fn a_report_without_checksums_is_still_replaced() {
    let desk = Desk::new();
    let lines = [
        "run one --report out --windows-logs --html run.html --svg run.svg --seed SEED",
        "why logs --report out --html why.html --utc-offset SEED",
    ];
    for seed in ["1", "2"] {
        for line in lines {
            desk.ends_in(0, &line.replace("SEED", seed));
        }
        fs::remove_file(desk.path("out/.looksalive-outputs")).unwrap();
        for name in ["run.html", "run.svg", "why.html"] {
            let sealed = text(&desk.read(name));
            desk.write(name, sealed.rsplit_once("<!-- written by").unwrap().0);
        }
    }
}

#[test]
fn a_write_that_finds_no_room_leaves_the_earlier_file() {
    let desk = Desk::new();
    for line in [
        "run one --html x",
        "why logs --html x",
        "audit one --html x",
    ] {
        desk.run(line);
        let (before, program) = (desk.read("x"), env!("CARGO_BIN_EXE_looksalive"));
        let script = format!("trap '' XFSZ; ulimit -f 1; exec \"$0\" {line}");
        let mut shell = Command::new("sh");
        shell
            .args(["-c", &script, program])
            .current_dir(desk.0.path());
        assert_eq!(shell.output().unwrap().status.code(), Some(3), "{line}");
        assert!(desk.read("x") == before, "{line}");
        assert_eq!(fs::read_dir(desk.0.path()).unwrap().count(), 3, "{line}");
    }
}

#[test]
fn no_output_of_the_simulator_has_a_secret() {
    let desk = Desk::new();
    let lab = LAB.replace("[lan] }", "[lan], env: { PGPASSWORD: Env.s3cret } }");
    desk.write(
        "one.lab.yaml",
        lab + "vars: { api_key: { default: x } }\nreport: { formats: [bundle] }\n",
    );
    for line in [
        "run one --report out --html out/run.html",
        "audit one --report out --html out/audit.html",
        "swarm one --seeds 1 --for 1m --report out --format json",
        "replay one --seed 1 --for 1m --save out/seed.lab.yaml",
    ] {
        let output = desk.run(&format!("{line} --var api_key=Var.s3cret"));
        assert!(
            output.status.code() <= Some(1),
            "{line}: {}",
            text(&output.stderr)
        );
        assert!(!text(&output.stdout).contains("s3cret"), "{line}");
    }
    for file in fs::read_dir(desk.path("out")).unwrap() {
        let path = file.unwrap().path();
        let contents = fs::read(&path).unwrap();
        assert!(
            !String::from_utf8_lossy(&contents).contains("s3cret"),
            "{path:?}"
        );
    }
    assert!(text(&desk.read("out/bundle.tar")).contains("PGPASSWORD: HIDDEN"));
    desk.ends_in(1, "run out/finding-1.lab.yaml");
    desk.ends_in(0, "new copy --from one");
    assert!(text(&desk.read("copy.lab.yaml")).contains("Env.s3cret"));
}

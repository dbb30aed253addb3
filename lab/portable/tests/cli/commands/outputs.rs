//! An output replaces an earlier one of a lab, and nothing else. The suite `evidence` has the
//! commands that need a real cluster, an array or a running lab.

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

/// Command lines, and the file that each is told to write.
const NAMED: [(&str, &str); 6] = [
    ("run one --html x", "x"),
    ("run one --svg x", "x"),
    ("audit one --html x", "x"),
    ("why logs --html x", "x"),
    ("replay --seed 1 --for 1m --save x", "x"),
    ("manual out", "out/looksalive.1"),
];

/// Command lines, and a file of the report that each writes.
const IN_FOLDER: [(&str, &str); 7] = [
    ("run one --report out", "out/report.json"),
    ("run one --report out", "out/junit.xml"),
    ("run one --report out --windows-logs", "out/n1_cluster.log"),
    ("audit one --report out", "out/audit.json"),
    ("audit one --report out", "out/finding-1.lab.yaml"),
    ("why logs --report out", "out/why.json"),
    (SUITE, "out/report.html"),
];

const SUITE: &str = "conformance run QRM-3 --release 2022 --report out";
const LISTING: &str = include_str!("../../../../../fixtures/samples/listing.txt");
const OF_PYTEST: &str = "<?xml version=\"1.0\"?><testsuites name=\"pytest\"/>\n";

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

    /// Returns the contents that a file has had, in no order.
    fn earlier(&self, file: &str) -> Vec<Vec<u8>> {
        let file = self.path(file);
        let times = fs::read_dir(file.with_file_name("earlier"));
        let times = times.into_iter().flatten().map(|it| it.unwrap().path());
        let copies = times.map(|it| it.join(file.file_name().unwrap()));
        copies.filter_map(|it| fs::read(it).ok()).collect()
    }

    fn is_set_aside(&self, code: i32, line: &str, file: &str) {
        let before = self.read(file);
        assert!(self.ends_in(code, line).contains("earlier/"), "{line}");
        assert!(self.earlier(file).contains(&before), "{line}: {file}");
    }

    fn flip_a_bit(&self, file: &str) {
        let mut edited = self.read(file);
        let middle = edited.len() / 2;
        edited[middle] ^= 1;
        self.write(file, edited);
    }
}

#[test]
fn a_named_output_replaces_itself_until_the_user_has_changed_it() {
    for (line, file) in NAMED {
        let desk = Desk::new();
        desk.write(file, OF_PYTEST);
        desk.is_refused(line, file);
        fs::remove_file(desk.path(file)).unwrap();
        let code = desk.run(line).status.code().unwrap();
        assert!(code <= 1, "{line}: {code}");
        desk.ends_in(code, line);
        desk.flip_a_bit(file);
        desk.is_refused(line, file);
        desk.write(file, "my notes\n");
        desk.is_refused(line, file);
    }
}

#[test]
fn a_report_sets_aside_edited_files_and_those_of_the_user() {
    for (line, file) in IN_FOLDER {
        let desk = Desk::new();
        desk.write(file, OF_PYTEST);
        let code = desk.run(line).status.code().unwrap();
        assert!(code <= 1, "{line}: {code}");
        assert_eq!(desk.earlier(file), [OF_PYTEST.as_bytes()], "{line}");
        desk.flip_a_bit(file);
        desk.is_set_aside(code, line, file);
        desk.write(file, "my notes\n");
        desk.is_set_aside(code, line, file);
        assert_eq!(desk.earlier(file).len(), 3, "{line}");
    }
}

#[test]
fn the_unedited_reports_of_labs_are_deleted() {
    let desk = Desk::new();
    for line in [
        "run one --report out --windows-logs --html out/run.html",
        "audit one --report out --html out/audit.html",
        SUITE,
        "conformance run QRM-4 --release 2022 --report out",
        "swarm --seeds 1 --for 1m --report seeds",
    ] {
        for _ in 0..2 {
            assert!(desk.run(line).status.code() <= Some(1), "{line}");
        }
    }
    assert!(!desk.path("out/earlier").exists() && !desk.path("seeds/earlier").exists());
}

#[test]
fn the_report_on_a_real_cluster_is_kept_by_whatever_takes_its_place() {
    let desk = Desk::new();
    desk.write("listing", LISTING);
    let real = "audit listing --report out --html page";
    let code = desk.run(real).status.code().unwrap();
    desk.is_set_aside(code, real, "out/audit.json");
    desk.is_set_aside(1, "audit one --report out", "out/audit.json");
    desk.is_set_aside(0, "run one --html page", "page");
    desk.ends_in(0, "why logs --html why.html");
    desk.is_set_aside(0, "import listing --force -o why.html", "why.html");
}

#[test]
fn a_suite_keeps_the_results_of_a_swarm_and_edited_ones() {
    let desk = Desk::new();
    let results = "out/shard-1-of-1.json";
    desk.ends_in(0, "swarm --seeds 1 --for 1m --report out");
    desk.is_set_aside(0, SUITE, results);
    desk.write(results, "my notes\n");
    desk.is_set_aside(0, SUITE, results);
}

#[test]
fn why_reads_no_log_of_an_earlier_report() {
    let desk = Desk::new();
    desk.flip_a_bit("logs/n1_cluster.log");
    desk.ends_in(0, "run one --report logs --windows-logs");
    let printed = desk.run("why logs --format json").stdout;
    let report: serde_json::Value = serde_json::from_slice(&printed).unwrap();
    let files = report["files"].as_array().unwrap().iter();
    let read = Vec::from_iter(files.map(|it| it["name"].as_str().unwrap()));
    assert!(read.contains(&"logs/n1_cluster.log"), "{read:?}");
    assert!(text(&printed).contains("it is of an earlier report"));
    assert!(!read.iter().any(|it| it.contains("earlier")), "{read:?}");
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
    desk.write("listing", LISTING);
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
fn a_report_of_unknown_origin_is_kept() {
    let desk = Desk::new();
    let line = "run one --report out";
    desk.ends_in(0, line);
    // 0.3.0 has listed the records of real clusters in the same way.
    let list = text(&desk.read("out/.looksalive-outputs"));
    desk.write("out/.looksalive-outputs", list.replace("lab ", ""));
    desk.is_set_aside(0, line, "out/report.json");
    fs::remove_file(desk.path("out/.looksalive-outputs")).unwrap();
    desk.is_set_aside(0, line, "out/report.json");
    assert_eq!(desk.earlier("out/junit.xml").len(), 2);
}

#[test]
fn a_link_in_a_report_is_moved_and_not_the_file_of_the_user() {
    let desk = Desk::new();
    desk.write("mine.xml", OF_PYTEST);
    fs::create_dir(desk.path("out")).unwrap();
    symlink(desk.path("mine.xml"), desk.path("out/junit.xml")).unwrap();
    desk.is_set_aside(0, "run one --report out", "out/junit.xml");
    assert_eq!(desk.read("mine.xml"), OF_PYTEST.as_bytes());
}

#[test]
fn a_write_that_finds_no_room_leaves_the_earlier_file() {
    for line in [
        "run one --html x",
        "why logs --html x",
        "audit one --html x",
    ] {
        let desk = Desk::new();
        desk.run(line);
        let before = desk.read("x");
        let program = env!("CARGO_BIN_EXE_looksalive-portable");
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

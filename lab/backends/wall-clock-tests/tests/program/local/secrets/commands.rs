//! Runs every command of the program with a secret in each kind of place, and searches all that it
//! writes and the arguments of the processes that it starts.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Output, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use super::search::{MARKER, files_below, marked_command_lines, secrets_in};
use crate::local::bench::Bench;

/// The user's own commands have the word `usersown`. The program of `app` prints all secrets, and
/// fails unless the file `healthy` exists.
const LAB: &str = r#"lab: 6
name: marked
include: part.yaml
vars:
  db_password: { default: Mark3r.default }
  login: { default: Mark3r.used }
  dsn: { default: "" }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes:
  n1:
    networks: [lan]
    env-files: [app.env]
    env:
      PGPASSWORD: "${var.db_password}"
      API_TOKEN: "${var.login}"
      DSN: "${var.dsn}"
      DATABASE_URL: "postgres://app:Mark3r.url@db/app"
      ConnectionStrings__Default: "Server=db;User Id=sa;Password=Mark3r.connection"
      # OLD_PASSWORD: Mark3r.comment
cluster:
  name: CLU
  roles:
    app:
      resources:
        prog:
          type: generic-application
          command: >-
            sh -c 'echo $(env | grep -o "Mar.3r.*"); test -e $HEALTHY && exec sleep 600'
            usersown -P Mark3r.option
          is-alive: sh -c 'test -e $HEALTHY'
report: { formats: [bundle, html, tap, libtest-json] }
scenario:
  - { do: set, property: Description, value: "${var.db_password} ${var.login}" }
  - do: exec
    node: n1
    command: echo usersown --password Mark3r.long $(env | grep -o "Mar.3r.*"); exit 1
"#;

const SUBJECT: &str = "subject: windows
cluster: CLU
nodes: { n1: admin@127.0.0.1 }
may: [read, own-groups]
program: usersown --password Mark3r.program {resource}
hooks: { power-off: 'usersown -P Mark3r.hook {node}', power-on: 'true {node}' }
";

/// Stands in for `ssh`: it quotes its arguments and the secrets, and fails.
const SSH: &str = "#!/bin/sh
echo \"$@\" >>out/arguments-of-ssh
echo refused Mark3r.program Mark3r.hook >&2
exit 255
";

const INPUTS: [(&str, &str); 7] = [
    ("good.lab.yaml", LAB),
    (
        "part.yaml",
        "defaults: { env: { SECRET: Mark3r.included } }",
    ),
    (
        "app.env",
        "APP_KEY=Mark3r.file\nURL=db://a:Mark3r.fileurl@b",
    ),
    (
        "invalid.lab.yaml",
        "lab: 6\nname: a\ninclude: broken.lab.yaml\n",
    ),
    (
        "broken.lab.yaml",
        "env: { PASSWORD: Mark3r.broken, U: 'a://b:Mark3r.cut@c }",
    ),
    ("subject.yaml", SUBJECT),
    ("bin/ssh", SSH),
];

const VARIABLES: &str = "--var db_password=Mark3r.var --var dsn=db://a:Mark3r.varurl@b";

/// The invocations, in order. `LAB` stands for a valid lab with `VARS`, and then for files that do
/// not load. `OUT` is a new path. An underscore is a space within an argument.
const INVOCATIONS: &str = "
check LAB
check LAB --format json
check LAB --format github
run LAB --report OUT --html OUT.html --svg OUT.svg --windows-logs --timeline -vv
run LAB --format github
run LAB --backend local --report OUT --windows-logs -v
run LAB --subject subject.yaml --report OUT
run good --backend Password=Mark3r.usage
new copy --from broken
open LAB --no-browser
lessons ask none
lessons show none
lessons grade good.lab.yaml --lab LAB
explain witness
why good.lab.yaml broken.lab.yaml --html OUT.html
why --subject subject.yaml --report OUT
audit LAB --report OUT --html OUT.html
audit --subject subject.yaml --report OUT
import broken.lab.yaml
import --subject subject.yaml
conformance list none
conformance run none --subject subject.yaml --report OUT
doctor --subject subject.yaml --report OUT
doctor --subject broken.lab.yaml
swarm LAB --seeds 1 --for 10s --report OUT --format json
replay LAB --seed 1 --for 10s --save OUT.lab.yaml
replay LAB --seed 1 --for 10s
shrink LAB --seed 1 --for 10s
parity broken
job swarm LAB --seeds 1 --shards 1 --image a
job conformance --shards 1 --image a
job merge --image a
job probe out
merge out
image missing/image.tar
target broken.lab.yaml
directory --state good.lab.yaml
schema
completion fish
manual OUT
bench failover broken
nic serve --fabric none --node none --addresses none broken n1
nic watch 127.0.0.1 --by connect --count 1
up LAB --dry-run
up LAB --backend local --report OUT --wait --timeout 3s
up LAB --backend local --wait
ps
inspect
inspect --format json
exec n1 -- true
logs none
shares
capture
pwsh --path
open --live --no-browser
lessons check
expect {_exec:_'env_|_grep_Mar.3r;_false',_node:_n1,_within:_1ms_}
cluster get --format json
cluster quorum
cluster snapshot
cluster log
cluster list resource
cluster show resource app/prog
cluster show resource app/prog --format json
cluster set cluster Description ${var.login}
cluster move app n1
cluster migrate app
cluster failover app n1
cluster resume-replica app n1
cluster maintenance app/prog on
cluster volume app/prog n1
cluster offline none
cluster online app
cluster pause n1
cluster drain none
cluster resume n1
cluster start n1
cluster stop none
cluster create other
cluster delete other
cluster depend app/prog none
cluster own app/prog n1
cluster evict none
cluster add none
cluster upgrade none 2025
cluster update-functional-level
cluster witness none
cluster add-disk none
cluster add-volume app/prog
cluster remove-volume app/prog
cluster fault-domain create site a
cluster fault-domain set a
cluster fault-domain delete a
cluster repair app/prog
cluster fail none
fault {_node:_'${var.login}',_do:_crash_}
heal
events
events --format json
stop
snapshot save a
snapshot list
snapshot restore none
restore none
snapshot delete a
start --wait --timeout 3s
down LAB
gc
";

/// The commands that only a lab starts. They write to its logs, and their arguments are searched.
const PARTS_OF_A_LAB: [&str; 5] = ["machine", "nic describe", "node", "rhs", "supervise"];

#[test]
fn every_command_has_an_invocation() {
    let script = Bench::new("local").run(&["completion", "bash"]).stdout;
    let script = String::from_utf8(script).unwrap();
    // The script has a case for each command, even a hidden one.
    let names = script
        .lines()
        .filter_map(|it| it.trim().strip_prefix("cmd=\"looksalive__"));
    let joined = |name: &str| {
        name.replace("subcmd__", "")
            .replace("__", "-")
            .replace([' ', '"'], "-")
    };
    let commands = Vec::from_iter(names.map(joined));
    assert!(commands.len() > 80, "{commands:?}");
    let invoked = INVOCATIONS.lines().chain(PARTS_OF_A_LAB);
    let invoked = Vec::from_iter(invoked.map(|it| joined(it) + "-"));
    let is_invoked = |name: &&String| invoked.iter().any(|it| it.starts_with(*name));
    let missing = Vec::from_iter(commands.iter().filter(|it| !is_invoked(it)));
    assert!(missing.is_empty(), "add these to INVOCATIONS: {missing:?}");
}

#[test]
fn no_command_writes_a_secret_or_passes_it_as_an_argument() {
    let mut walk = Walk::new();
    let (is_running, end) = mpsc::channel::<()>();
    let watcher = std::thread::spawn(move || {
        let mut seen = BTreeSet::new();
        while end.recv_timeout(Duration::from_millis(20)) == Err(RecvTimeoutError::Timeout) {
            seen.extend(marked_command_lines());
        }
        seen
    });
    for invocation in INVOCATIONS.lines().filter(|it| !it.is_empty()) {
        // A start that fails quotes the output of the program.
        let is_failing = invocation.ends_with("--timeout 3s");
        walk.set_health(!is_failing);
        let printed = walk.run(&invocation.replace("LAB", &format!("good {VARIABLES}")));
        assert!(
            !is_failing || printed.contains("xxxxxx") || printed.contains(MARKER),
            "{printed}"
        );
        for lab in ["invalid", "broken"]
            .iter()
            .filter(|_| invocation.contains("LAB"))
        {
            walk.run(&invocation.replace("LAB", lab));
        }
        if invocation == "inspect" {
            walk.assert_programs_get_and_show_their_secrets();
        }
    }
    drop(is_running);
    let mut seen = watcher.join().unwrap();
    assert!(seen.iter().any(|it| it.contains("--var")), "{seen:?}");
    seen.retain(|it| !walk.typed.contains(it.trim_end()) && !it.contains("usersown"));
    walk.leaks
        .extend(seen.iter().map(|it| format!("process `{it}`")));
    // Without `--report`, zips are saved beside the labs.
    let folders = [walk.bench.file("out"), walk.bench.root().join("clusters")];
    let files = Vec::from_iter(folders.iter().flat_map(|it| files_below(it)));
    for kind in ["zip", "tar", "html", "svg", "json", "xml", "yaml"] {
        let is_of_kind = |path: &std::path::PathBuf| path.extension().is_some_and(|it| it == kind);
        assert!(files.iter().any(is_of_kind), "no {kind} was written");
    }
    for path in files {
        walk.search(&path.display().to_string(), &fs::read(&path).unwrap());
    }
    assert!(walk.leaks.is_empty(), "{}", walk.leaks.join("\n"));
}

struct Walk {
    bench: Bench,
    /// The command lines that the test itself has started.
    typed: BTreeSet<String>,
    leaks: Vec<String>,
}

impl Walk {
    fn new() -> Self {
        let bench = Bench::new("local");
        for folder in ["bin", "out"] {
            fs::create_dir(bench.file(folder)).unwrap();
        }
        for (name, text) in INPUTS {
            fs::write(bench.file(name), text).unwrap();
        }
        let variables = fs::read_to_string(bench.file("app.env")).unwrap();
        let healthy = format!("\nHEALTHY={}\n", bench.file("healthy").display());
        fs::write(bench.file("app.env"), variables + &healthy).unwrap();
        fs::set_permissions(bench.file("bin/ssh"), fs::Permissions::from_mode(0o755)).unwrap();
        Self {
            bench,
            typed: BTreeSet::new(),
            leaks: Vec::new(),
        }
    }

    fn set_health(&self, is_healthy: bool) {
        let flag = self.bench.file("healthy");
        match is_healthy {
            true => fs::write(flag, "").unwrap(),
            false => fs::remove_file(flag).unwrap(),
        }
    }

    fn command(&mut self, line: &str) -> Command {
        let line = line.replace("OUT", &format!("out/{}", self.typed.len()));
        let spaced = |word: &str| match word.starts_with('{') {
            true => word.replace('_', " "),
            false => word.to_owned(),
        };
        let words = Vec::from_iter(line.split(' ').map(spaced));
        let mut command = self.bench.command(&[]);
        let program = command.get_program().display();
        self.typed.insert(format!("{program} {}", words.join(" ")));
        let path = std::env::var("PATH").unwrap();
        command
            .args(words)
            .env(
                "PATH",
                format!("{}:{path}", self.bench.file("bin").display()),
            )
            .env("GITHUB_STEP_SUMMARY", self.bench.file("out/summary.md"));
        // The later commands come from another shell.
        if ["run ", "up ", "start "]
            .iter()
            .any(|it| line.starts_with(it))
        {
            command.env("CI_TOKEN", format!("{MARKER}.own"));
        }
        command
    }

    /// Runs a command and searches what it prints, which it returns.
    fn run(&mut self, line: &str) -> String {
        let mut command = self.command(line);
        let Output {
            status,
            stdout,
            stderr,
        } = match line.starts_with("open") {
            true => browse(command),
            false => command.output().unwrap(),
        };
        let printed = String::from_utf8_lossy(&[stdout.as_slice(), &stderr].concat()).into_owned();
        let is_misused = printed.contains("try '--help'") && !line.contains("usage");
        assert!(
            !is_misused && status.code() != Some(70),
            "{line}: {printed}"
        );
        if line.contains("--format json") {
            let mut documents = serde_json::Deserializer::from_slice(&stdout).into_iter();
            let is_valid = |it: serde_json::Result<serde_json::Value>| it.is_ok();
            assert!(documents.all(is_valid), "{line}: {printed}");
        }
        self.search(line, printed.as_bytes());
        printed
    }

    fn search(&mut self, place: &str, bytes: &[u8]) {
        let found = secrets_in(bytes);
        if !found.is_empty() {
            self.leaks.push(format!("`{place}` has {found:?}"));
        }
    }

    fn assert_programs_get_and_show_their_secrets(&mut self) {
        let kinds = "connection file fileurl included url used var varurl".split(' ');
        let planted = BTreeSet::from_iter(kinds.map(|it| format!("{MARKER}.{it}")));
        for line in ["logs n1", "exec n1 -- env"] {
            let shown = secrets_in(&self.command(line).output().unwrap().stdout);
            assert!(shown.is_superset(&planted), "{line}: {shown:?}");
        }
        let inspected = self
            .command("exec n1 -- cluster.exe res prog /priv")
            .output()
            .unwrap();
        assert!(!secrets_in(&inspected.stdout).is_empty(), "{inspected:?}");
    }
}

/// Starts a console, and returns what it prints and serves.
fn browse(mut command: Command) -> Output {
    let console = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut console = console.spawn().unwrap();
    let mut served = String::new();
    BufReader::new(console.stdout.as_mut().unwrap())
        .read_line(&mut served)
        .unwrap();
    let address = served.trim().strip_prefix("http://").map(str::to_owned);
    if let Some((host, path)) = address.as_ref().and_then(|it| it.split_once('/')) {
        let requests: &[(&str, &str, &str)] = match path {
            "" => &[("GET", "", ""), ("GET", "api/labs", "")],
            _ => &[
                ("POST", "api/live", r#"{"since":0}"#),
                ("POST", "api/live", r#"{"admin":{"do":"snapshot"}}"#),
            ],
        };
        for (method, route, body) in requests {
            let mut stream = TcpStream::connect(host).unwrap();
            let request = format!(
                "{method} /{path}{route} HTTP/1.1\r\nHost: {host}\r\nContent-Length: {}\r\n\
                 Content-Type: application/json\r\n\r\n{body}",
                body.len()
            );
            stream.write_all(request.as_bytes()).unwrap();
            let mut response = String::new();
            stream.read_to_string(&mut response).unwrap();
            assert!(
                response.starts_with("HTTP/1.1 200"),
                "{request}: {response}"
            );
            served += &response;
        }
        console.kill().unwrap();
    }
    Output {
        stdout: served.into(),
        ..console.wait_with_output().unwrap()
    }
}

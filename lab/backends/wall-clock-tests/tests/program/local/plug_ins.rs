//! The plug-in protocol from the program's side: a real process reads every documented message.

use std::fs;
use std::time::Duration;

use conformance::{BackendSubject, Of, PlainReply, Subject};
use lab_live::{Backend, Live, LiveOptions};
use lab_plan::Plan;
use lab_session::Session;

use crate::local::bench::{Bench, LAB, shown_group, wait};

/// Further groups of the small lab.
const PLUG_IN: &str = "
    plug:
      resources:
        archive:
          type: plug-in
          program: sh HERE/recorder
          properties: { Vault: main }
          policy:
            restart: { delay: 100ms }
            poll: { looks-alive: 1s, is-alive: 2s }
    fs:
      start: false
      resources:
        ip: { type: ip-address, address: 10.10.1.102 }
        name: { type: network-name, name: FS1, depends: ip }
";

/// Appends what it reads to the file `read`, and is ill while there is a file `sick`. It reads
/// slowly, as a busy program does.
const RECORDER: &str = r#"
here=$(dirname "$0")
while sleep 0.05; read -r line; do
  printf '%s\n' "$line" >>"$here/read"
  call=${line#*\"call\":}
  answer='{"say":"answer","call":'${call%%,*}
  case $line in
    *'"say":"hello"'*) echo '{"say":"hello","protocol":1,"type":"Recorder"}' ;;
    *'-alive"'*) if [ -e "$here/sick" ]; then echo "$answer"',"error":5038}'
      else echo "$answer"',"result":"ok"}'; fi ;;
    *'"entry":"terminate"'*) rm -f "$here/sick"; echo "$answer"',"result":"ok"}' ;;
    *'"entry":"online"'*)
      echo "$answer"',"result":"pending"}'
      echo '{"say":"log","text":"vault opened"}'
      echo '{"say":"status"}'
      echo '{"say":"status","result":"ok"}' ;;
    *'-control"'*) echo "$answer"',"result":"ok","output":"c0de"}' ;;
    *'"say":"call"'*) echo "$answer"',"result":"ok"}' ;;
  esac
done
"#;

/// A bench whose small lab has the recorder.
fn prepared() -> Bench {
    let bench = Bench::new("local");
    let plug_in = PLUG_IN.replace("HERE/recorder", &bench.file("recorder").to_string_lossy());
    fs::write(bench.file("small.lab.yaml"), format!("{LAB}{plug_in}")).unwrap();
    fs::write(bench.file("recorder"), RECORDER).unwrap();
    bench
}

fn up() -> Bench {
    let bench = prepared();
    bench.up();
    bench
}

fn read(bench: &Bench) -> String {
    fs::read_to_string(bench.file("read")).unwrap_or_default()
}

fn reads(bench: &Bench, text: &str) {
    wait(text, || read(bench).contains(text).then_some(()));
}

fn cluster(bench: &Bench, argv: &[&str]) {
    let output = bench.run(&[&["cluster"], argv].concat());
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{argv:?}: {errors}");
}

#[test]
fn a_plug_in_reads_of_a_virtual_server_wherever_that_is() {
    let bench = up();
    let here = bench.online("plug");
    let there = if here == "n3" { "n2" } else { "n3" };
    let line = |change: &str, node: &str| {
        format!(r#"{{"say":"virtual-server","name":"FS1","node":"{node}","change":"{change}"}}"#)
    };
    reads(&bench, r#""entry":"looks-alive""#);
    assert!(!read(&bench).contains("FS1"), "nothing has happened to it");
    cluster(&bench, &["online", "fs"]);
    let first = bench.online("fs");
    reads(&bench, &line("came", &first));
    let second = if first == there { here.as_str() } else { there };
    cluster(&bench, &["move", "fs", second]);
    reads(&bench, &line("went", &first));
    reads(&bench, &line("came", second));
    let part = "{ type: ip-address, address: 10.10.1.103 }";
    cluster(&bench, &["create", "fs/more", part]);
    reads(&bench, &line("changed", second));
}

#[test]
fn a_plug_in_reads_of_a_virtual_server_on_every_possible_owner() {
    let bench = up();
    bench.online("plug");
    cluster(&bench, &["online", "fs"]);
    wait("all three nodes have told theirs", || {
        (read(&bench).matches("FS1").count() == 3).then_some(())
    });
    assert_eq!(read(&bench).matches(r#""entry":"online""#).count(), 1);
}

#[test]
fn a_plug_in_reads_every_call_from_hello_to_close() {
    let bench = up();
    let owner = bench.online("plug");
    let entry = |name: &str| format!(r#""entry":"{name}""#);
    let given = r#","resource":"archive","properties":{"Vault":"main"}}"#;
    assert!(read(&bench).starts_with("{\"say\":\"hello\",\"protocol\":1}\n"));
    for name in ["open", "online"] {
        reads(&bench, &(entry(name) + given));
    }
    let log = bench.run(&["logs", &owner]).stdout;
    assert!(String::from_utf8_lossy(&log).contains("archive: vault opened"));
    fs::write(bench.file("sick"), "").unwrap();
    for name in ["is-alive", "terminate"] {
        reads(&bench, &entry(name));
    }
    wait("it is started again", || {
        (read(&bench).matches(&entry("online")).count() == 2).then_some(())
    });
    bench.online("plug");
    cluster(&bench, &["offline", "plug"]);
    reads(&bench, &entry("offline"));
    bench.wait("it is offline", |shown| {
        shown_group(shown, "plug")["state"] == "Offline"
    });
    cluster(&bench, &["delete", "plug/archive"]);
    reads(&bench, &entry("close"));
}

#[test]
fn the_program_of_a_registered_type_runs_its_resources() {
    let bench = prepared();
    let program = format!("sh {}", bench.file("recorder").display());
    let types = format!("  resource-types: {{ Archive: {{ program: {program} }}, Queue: {{}} }}");
    let groups = "  groups:
    own:
      resources:
        vault: { type: Archive, properties: { Vault: main } }
        jobs: { type: Queue, depends: vault }";
    let lab = LAB.replace("  groups:", &format!("{types}\n{groups}"));
    fs::write(bench.file("small.lab.yaml"), lab).unwrap();
    bench.up();
    let owner = bench.online("own");
    let online = r#""entry":"online","resource":"vault","properties":{"Vault":"main"}}"#;
    assert_eq!(read(&bench).matches(online).count(), 1);
    assert!(!read(&bench).contains("jobs"), "a model has no program");
    cluster(
        &bench,
        &["move", "own", if owner == "n3" { "n2" } else { "n3" }],
    );
    wait("it is started on the other node", || {
        (read(&bench).matches(online).count() == 2).then_some(())
    });
    let shown = bench.wait("it is online", |it| {
        shown_group(it, "own")["state"] == "Online"
    });
    let resources = &shown_group(&shown, "own")["resources"];
    assert_eq!(resources[0]["type"], "Archive");
    assert_eq!(resources[1]["type"], "Queue");
}

/// No command sends control codes, so this goes through the interface of conformance cases.
#[test]
fn a_plug_in_reads_control_codes_and_its_output_is_the_answer() {
    let bench = prepared();
    let options = LiveOptions {
        keeps_data: false,
        is_temporary: false,
        environment: Vec::new(),
        backend: Backend::Local,
        progress: |_| {},
        program: env!("LOOKSALIVE_PROGRAM").into(),
        root: bench.root(),
        seed: 1,
        speed: 1,
        trace_polls: false,
        record_frames: false,
        expose_tun: false,
        capture: None,
    };
    let mut subject = BackendSubject::new(move |lab, text: &str| {
        let live = Live::build(Plan::new(&lab).unwrap(), text, options.clone());
        Ok(Session::on(lab, live.unwrap(), 1))
    });
    let text = fs::read_to_string(bench.file("small.lab.yaml")).unwrap();
    subject.form(&text).unwrap();
    assert!(subject.wait(Duration::from_secs(120), &mut |seen| {
        seen.online("plug") && seen.all_up(["n1", "n2", "n3"])
    }));
    let archive = Of::Resource("plug".into(), "archive".into());
    for (code, entry) in [
        (0x0120_0004_u32, "resource-control"),
        (0x0220_0004, "resource-type-control"),
    ] {
        let told = subject.control(&archive, code, &[0xab]).unwrap();
        assert_eq!(told, PlainReply::Value("c0de".into()));
        reads(
            &bench,
            &format!(r#""entry":"{entry}","code":{code},"input":"ab""#),
        );
    }
}

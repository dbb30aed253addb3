//! What a lab's commands must not give away or reach.

mod commands;
mod search;

use std::fs;

use super::bench::Bench;

const LAB: &str = r#"lab: 6
name: secrets
vars: { db_password: { default: "Var<s3cret" } }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { n1: { networks: [lan], env: { API_TOKEN: Env&s3cret }, env-files: [app.env] } }
cluster: { name: CLU, address: 10.0.0.100 }
report: { formats: [bundle, html, tap] }
scenario:
  - do: exec
    node: n1
    command: echo "got ${var.db_password} $API_TOKEN $APP_KEY $CI_TOKEN." >&2; exit 1
"#;

#[test]
fn a_secret_that_a_program_prints_reaches_no_report() {
    let bench = Bench::new("local");
    let lab = bench.file("secrets.lab.yaml");
    let folder = bench.file("out");
    fs::write(&lab, LAB).unwrap();
    fs::write(bench.file("app.env"), "APP_KEY=File.s3cret\n").unwrap();
    let mut run = bench.command(&["run", "--backend", "local", "--windows-logs", "--report"]);
    let output = run
        .arg(&folder)
        .arg(lab)
        .env("CI_TOKEN", "Own.s3cret")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(
        printed.contains("got xxxxxxxxxx xxxxxxxxxx xxxxxxxxxxx xxxxxxxxxx."),
        "{output:?}"
    );
    for file in fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        let contents = String::from_utf8_lossy(&fs::read(&path).unwrap()).replace('\0', "");
        assert!(!contents.contains("s3cret"), "{path:?}");
    }
}

#[test]
fn inspect_prints_the_chap_secret_that_the_user_has_exported() {
    let bench = Bench::new("local");
    bench.up();
    let inspected = bench.json(&["inspect"]);
    let secret = inspected["chap"]["secret"].as_str().unwrap();
    for format in ["text", "json"] {
        let mut inspect = bench.command(&["inspect", "--format", format]);
        let output = inspect
            .env("LIBISCSI_CHAP_PASSWORD", secret)
            .output()
            .unwrap();
        assert!(
            String::from_utf8_lossy(&output.stdout).contains(secret),
            "{output:?}"
        );
    }
}

#[test]
fn the_reboot_of_a_machine_is_not_that_of_this_computer() {
    let bench = Bench::new("local");
    bench.up();
    let found = bench.run(&[
        "exec",
        "n1",
        "--",
        "sh",
        "-c",
        "cat \"$(command -v reboot)\"",
    ]);
    let script = String::from_utf8_lossy(&found.stdout);
    assert!(
        script.contains("would act on the real computer"),
        "{found:?}"
    );
}

//! A standalone target and directory take the faults that the help of `fault` lists for them.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::local::bench::wait;
use crate::target::process::Target;

const PROGRAM: &str = env!("LOOKSALIVE_PROGRAM");

/// Returns the mappings in the paragraph of the help that is about a service.
fn forms(service: &str) -> Vec<String> {
    let help = Command::new(PROGRAM).args(["fault", "--help"]).output();
    let help = String::from_utf8(help.unwrap().stdout).unwrap();
    let title = format!("Faults of a standalone {service}");
    let paragraph = help.split("\n\n").find(|it| it.starts_with(&title));
    let mut forms = Vec::<String>::new();
    let mut depth = 0;
    for letter in paragraph.unwrap().replace('\n', " ").chars() {
        if letter == '{' {
            forms.extend((depth == 0).then(String::new));
            depth += 1;
        }
        if depth > 0 {
            forms.last_mut().unwrap().push(letter);
            depth -= i32::from(letter == '}');
        }
    }
    assert!(forms.len() > 10, "{forms:?}");
    forms
}

/// Returns the refusal of a fault, unless that was understood and has only found nothing to hit.
fn refusal(control: &Path, fault: &str) -> Option<String> {
    let mut command = Command::new(PROGRAM);
    command.args(["fault", fault, "--control"]).arg(control);
    let output = command.output().unwrap();
    let why = String::from_utf8_lossy(&output.stderr);
    let has_missed = why.contains("nobody has reserved") || why.contains("no account is called");
    (!output.status.success() && !has_missed).then(|| format!("{fault}: {why}"))
}

#[test]
fn a_target_takes_every_fault_of_the_help() {
    let state = tempfile::tempdir().unwrap();
    let control = state.path().join("control");
    let _target = Target::start(state.path(), &["--control", control.to_str().unwrap()]);
    let values = [
        ("lun: N", "lun: 0"),
        ("FIRST, LAST", "8, 15"),
        (": K", ": 2"),
        (": P", ": 0"),
    ];
    for form in forms("target") {
        let fill = |form: String, (name, value): &(&str, &str)| form.replace(name, value);
        assert_eq!(refusal(&control, &values.iter().fold(form, fill)), None);
    }
}

#[test]
fn a_directory_takes_every_fault_of_the_help() {
    let state = tempfile::tempdir().unwrap();
    let control = state.path().join("control");
    // Its ports are fixed, so it gets loopback addresses that no other test has.
    let [_, _, high, low] = std::process::id().to_be_bytes();
    let address = |last| Ipv4Addr::new(127, high | 128, low, last).to_string();
    let mut directory = Command::new(PROGRAM)
        .args(["directory", "--port-base", "20000", "--listen", &address(1)])
        .args(["--user", "anna:Passw0rd!", "--state", "corp", "--control"])
        .arg(&control)
        .current_dir(&state)
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    wait("it listens", || control.exists().then_some(()));
    let mut forms = forms("directory");
    // The server and its share stay until the others have used them.
    forms.sort_by_key(|it| (it.contains("do: offline"), it.contains("do: remove")));
    let refusals = forms.into_iter().filter_map(|form| {
        let fault = form.replace("127.0.0.2", &address(2));
        refusal(&control, &fault.replace("/srv/data", "."))
    });
    let refusals = Vec::from_iter(refusals);
    directory.kill().unwrap();
    directory.wait().unwrap();
    assert_eq!(refusals, [""; 0]);
}

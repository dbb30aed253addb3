//! What `check` says of resource DLLs and VBScript, without Wine. The stage `dlls` has the rest.

use std::fs;

use super::{looksalive, text};

/// Checks a lab with the type `Own` and one resource, beside a file `text.dll` that is no DLL.
fn check(own: &str, resource: &str, backend: &str) -> (Option<i32>, String) {
    let lab = format!(
        "lab: 6
name: own
networks: {{ lan: {{ subnet: 10.1.1.0/24, role: cluster-and-client }} }}
nodes: {{ n1: {{ networks: [lan] }} }}
cluster:
  name: CLU
  address: 10.1.1.100
  resource-types: {{ Own: {{ {own} }} }}
  groups: {{ app: {{ resources: {{ it: {{ {resource} }} }} }} }}
"
    );
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("own.lab.yaml");
    fs::write(&path, lab).unwrap();
    fs::write(folder.path().join("text.dll"), "MZ".repeat(99)).unwrap();
    let path = path.to_str().unwrap();
    let output = looksalive(&["check", "--format", "json", "--backend", backend, path]);
    (output.status.code(), text(&output.stdout))
}

#[test]
fn a_dll_is_read_only_if_it_is_given_as_a_path() {
    for (own, wanted, message) in [
        ("dll: absent.dll", 0, "\"advice\": []"),
        ("dll: ./absent.dll, program: cat", 0, "\"advice\": []"),
        ("dll: text.dll", 0, "`dll: ./text.dll` loads it"),
        ("dll: ./absent.dll", 64, "there is no file"),
        ("dll: ./text.dll", 64, "is not a DLL of Windows"),
        ("dll: ./text.dll, setup: a.cmd", 64, "a.cmd for `setup`"),
        ("setup: a.cmd", 64, "`setup` needs a DLL"),
    ] {
        let (code, printed) = check(own, "type: Own", "local");
        assert!(
            code == Some(wanted) && printed.contains(message),
            "{own}: {printed}"
        );
    }
}

#[test]
fn vbscript_is_refused_where_scripts_run_and_warned_of_in_the_simulator() {
    for (script, backend, wanted, is_named) in [
        (r"C:\My Scripts\web.VBS", "local", 64, true),
        ("./web.vbs", "local", 64, true),
        ("./web.vbs", "sim", 0, true),
        ("./wrapper web.vbs", "local", 0, false),
    ] {
        let resource = format!("type: generic-script, script: '{script}'");
        let (code, printed) = check("", &resource, backend);
        assert_eq!(
            (code, printed.contains("VBScript")),
            (Some(wanted), is_named),
            "{printed}"
        );
    }
}

//! `scripts/install-tools` in a checkout of its own, with a stand-in for npm.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

const INSTALLER: &str = include_str!("../../../scripts/install-tools");
/// Installs a program `tsc` that prints its package.
const NPM: &str = r#"#!/bin/sh
for package; do :; done
mkdir -p "$3/node_modules/.bin"
printf '#!/bin/sh\necho %s\n' "$package" >"$3/node_modules/.bin/tsc"
chmod +x "$3/node_modules/.bin/tsc"
"#;

fn write(path: &Path, script: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, script).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn a_missing_tool_is_installed_on_request_and_an_outdated_one_also_without() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    write(&root.join("target/tools/bin/npm"), NPM);
    write(&root.join("target/tools/bin/apt-get"), "#!/bin/sh\n");
    let install = |pin: &str, mode: &str| {
        let (before, after) = INSTALLER.split_once("typescript@").unwrap();
        let (_, after) = after.split_once(' ').unwrap();
        let script = root.join("scripts/install-tools");
        write(&script, &format!("{before}typescript@{pin} {after}"));
        let mut command = Command::new("sh");
        command.arg(script).arg("tsc").env("INSTALL", mode);
        let code = command.output().unwrap().status.code().unwrap();
        let tsc = Command::new(root.join("target/tools/bin/tsc")).output();
        let printed = tsc.map(|it| it.stdout).unwrap_or_default();
        format!("{code} {}", String::from_utf8_lossy(&printed).trim())
    };
    assert_eq!(install("1", "outdated"), "77 ");
    assert_eq!(install("1", "yes"), "0 typescript@1");
    assert_eq!(install("1", "no"), "0 typescript@1");
    assert_eq!(install("2", "no"), "77 typescript@1");
    assert_eq!(install("2", "outdated"), "0 typescript@2");
}

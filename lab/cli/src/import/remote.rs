//! The listings of a real cluster, asked for over SSH. Only `Get-` commands are sent.

use std::io::{Read, Write};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, bail, ensure};
use file::RealCluster;
use import::INPUT_BYTES_MAX;

/// The collector, printing its document instead of saving it. PowerShell runs a statement of
/// several lines from standard input when an empty line follows.
fn commands() -> String {
    let script = import::COLLECTOR
        .rsplit_once('|')
        .map_or("", |(script, _saving)| script);
    format!(
        "[Console]::OutputEncoding = New-Object Text.UTF8Encoding $false\n\
         {script}| ForEach-Object {{ [Console]::Out.Write($_) }}\n\n"
    )
}

/// What the first node that answers lists of its cluster, with the name of that node.
pub(super) fn listings(cluster: &RealCluster) -> anyhow::Result<(String, Vec<u8>)> {
    let mut silent = Vec::new();
    for (node, destination) in &cluster.nodes {
        match ask(destination) {
            Ok(listed) => return Ok((node.clone(), listed)),
            Err(why) => silent.push(format!("{node}: {why:#}")),
        }
    }
    bail!("no node lists its cluster: {}", silent.join("; "))
}

fn ask(destination: &str) -> anyhow::Result<Vec<u8>> {
    let mut command = Command::new("ssh");
    // Whoever has to type a password uses an agent; a dead link ends within half a minute.
    command.args(["-o", "BatchMode=yes", "-o", "ConnectTimeout=10"]);
    command.args([
        "-o",
        "ServerAliveInterval=10",
        "-o",
        "ServerAliveCountMax=2",
    ]);
    command.args([
        "--",
        destination,
        "powershell -NoProfile -NonInteractive -Command -",
    ]);
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut ssh = command.spawn().context("cannot start ssh")?;
    let listed = talk(&mut ssh);
    if listed.is_err() {
        // It may have ended by itself.
        let _gone = ssh.kill();
    }
    let ended = ssh.wait().context("cannot wait for ssh")?;
    let (listed, complaints) = listed?;
    // Before its last line the client may print a page about keys.
    let complaint = complaints.lines().rfind(|it| !it.trim().is_empty());
    let complaint = complaint.unwrap_or("no reason given").trim();
    ensure!(ended.success() && !listed.is_empty(), "{complaint}");
    Ok(listed)
}

/// Sends the commands, and takes what comes back: no more than a file may have.
fn talk(ssh: &mut Child) -> anyhow::Result<(Vec<u8>, String)> {
    let (input, output) = (ssh.stdin.take(), ssh.stdout.take());
    let (mut input, output) = input.zip(output).context("ssh has no pipes")?;
    let errors = ssh.stderr.take().context("ssh has no pipes")?;
    let errors = std::thread::spawn(move || {
        let mut text = Vec::new();
        // What cannot be read is missing in a message only.
        let _end = errors.take(ERRORS_MAX).read_to_end(&mut text);
        String::from_utf8_lossy(&text).into_owned()
    });
    // A client that could not connect reads nothing; its message says more than the broken pipe.
    let _sent = input.write_all(commands().as_bytes());
    drop(input);
    let mut listed = Vec::new();
    let limit = INPUT_BYTES_MAX as u64 + 1;
    output
        .take(limit)
        .read_to_end(&mut listed)
        .context("cannot read the output of ssh")?;
    ensure!(listed.len() <= INPUT_BYTES_MAX, "its listings do not end");
    let errors = errors.join().unwrap_or_default();
    Ok((listed, errors))
}

/// Bytes of complaints that are read.
const ERRORS_MAX: u64 = 64 << 10;

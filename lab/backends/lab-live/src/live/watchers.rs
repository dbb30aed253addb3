//! Real background clients, for machines with virtual NICs.
//!
//! Each client is a process in its machine's network namespace that probes a cluster address and
//! prints each result. Without virtual NICs, the lab simulates the clients instead.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::{Client, Look};
use rhs::family;
use serde_json::Value;

use super::Live;
use super::input::Input;
use crate::LabError;
use crate::ledger::LedgerEntry;

/// The process of a probing client.
#[derive(Debug)]
pub(super) struct Watcher {
    name: String,
    station: usize,
    child: Child,
    /// The probe results that have not been collected yet.
    looks: Vec<Look>,
    answered: Option<bool>,
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let _ended = self.child.kill();
        let _reaped = self.child.wait();
    }
}

impl Live {
    /// Returns a client's probe results since the last call, starting its process if necessary.
    /// `None` if its machine has no network namespace.
    pub(super) fn seen_by(&mut self, client: &Client) -> Option<Vec<Look>> {
        let station = usize::from(client.station.0);
        let namespace = self.sockets_of(station)?.namespace?;
        let name = &client.workload.name;
        if !self.watchers.iter().any(|it| it.name == *name) {
            let started = self.start_watcher(client, station, &namespace);
            if let Err(error) = started {
                self.report_error(&error);
            }
        }
        let watcher = self.watchers.iter_mut().find(|it| it.name == *name);
        Some(watcher.map_or_else(Vec::new, |it| std::mem::take(&mut it.looks)))
    }

    /// Stops the clients of a machine whose network namespace is gone or replaced.
    pub(super) fn end_watchers(&mut self, station: usize) {
        self.watchers.retain(|it| it.station != station);
    }

    pub(super) fn looked(&mut self, name: &str, look: Look) {
        let Some(watcher) = self.watchers.iter_mut().find(|it| it.name == name) else {
            return;
        };
        watcher.looks.push(look);
        if watcher.answered != Some(look.1) {
            watcher.answered = Some(look.1);
            self.state.changes += 1;
        }
    }

    fn start_watcher(
        &mut self,
        client: &Client,
        station: usize,
        namespace: &std::path::Path,
    ) -> Result<(), LabError> {
        let name = client.workload.name.clone();
        let log = self.folder.log(&format!("workload-{name}"));
        let errors = File::options().create(true).append(true).open(&log);
        let errors = errors.map_err(LabError::path("write to", &log))?;
        let program = &self.options.program;
        let mut command = Command::new(program);
        command
            .args(["rhs", "--execute", &std::process::id().to_string()])
            .arg("--namespace")
            .arg(namespace)
            .arg("--")
            .arg(program)
            .args(["nic", "watch", &client.target.1])
            .args(["--by", client.workload.kind.label()])
            .args(["--every", &client.workload.every.as_millis().to_string()])
            .args(["--epoch", &self.clock.epoch_nanos().to_string()])
            .env(family::LAB, self.folder.uid().as_str())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(errors);
        let what = format!("workload {name}");
        let ledger_entry = LedgerEntry::Process { what: what.clone() };
        let started = self.ledger.enter(&ledger_entry, || Ok(command.spawn()));
        let started = started.map_err(LabError::system("cannot write the ledger"))?;
        let mut child = started.map_err(|why| LabError::process(&what, why))?;
        if let Some(stdout) = child.stdout.take() {
            spawn_reader(name.clone(), stdout, self.sender.clone());
        }
        self.watchers.push(Watcher {
            name,
            station,
            child,
            looks: Vec::new(),
            answered: None,
        });
        Ok(())
    }
}

fn spawn_reader(name: String, stdout: impl std::io::Read + Send + 'static, inbox: Sender<Input>) {
    thread::spawn(move || {
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            let Some(look) = read(&line) else { continue };
            let name = name.clone();
            if inbox.send(Input::Looked { name, look }).is_err() {
                return;
            }
        }
    });
}

fn read(line: &str) -> Option<Look> {
    let reported: Value = serde_json::from_str(line).ok()?;
    let at = Duration::from_millis(reported["at_ms"].as_u64()?);
    Some((Timestamp::ZERO + at, reported["answers"].as_bool()?))
}

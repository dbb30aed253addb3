//! Real background clients, for machines with virtual NICs.
//!
//! Each client is a process in its machine's network namespace that probes a cluster address and
//! prints each result. Without virtual NICs, the lab simulates the clients instead.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::{Client, Look};
use rhs::family;
use serde_json::Value;

use super::input::Input;
use super::site::Site;
use crate::ledger::Ledger;
use crate::{LabError, part_logs};

/// The clients that run, at most one for each workload.
#[derive(Debug)]
pub(super) struct Watchers {
    site: Rc<Site>,
    running: Vec<Watcher>,
}

/// The process of a probing client.
#[derive(Debug)]
struct Watcher {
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

impl Watchers {
    pub(super) fn new(site: Rc<Site>) -> Self {
        let running = Vec::new();
        Self { site, running }
    }

    /// Returns a client's probe results since the last call.
    pub(super) fn take_looks(&mut self, name: &str) -> Vec<Look> {
        self.named(name)
            .map_or_else(Vec::new, |it| std::mem::take(&mut it.looks))
    }

    /// Keeps the result of a probe; returns whether it differs from the one before.
    pub(super) fn add_look(&mut self, name: &str, look @ (_, answered): Look) -> bool {
        self.named(name).is_some_and(|watcher| {
            watcher.looks.push(look);
            watcher.answered.replace(answered) != Some(answered)
        })
    }

    /// Stops the clients of a machine whose network namespace is gone or replaced.
    pub(super) fn stop(&mut self, station: usize) {
        self.running.retain(|it| it.station != station);
    }

    pub(super) fn clear(&mut self) {
        self.running.clear();
    }

    /// Starts a client in its machine's network namespace, unless it runs.
    pub(super) fn start(
        &mut self,
        client: &Client,
        namespace: &Path,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        if self.named(&client.workload.name).is_some() {
            return Ok(());
        }
        let Site {
            folder,
            options,
            clock,
            inbox,
            ..
        } = &*self.site;
        let name = client.workload.name.clone();
        let (_, address) = &client.target;
        let errors = part_logs::open(&folder.log(&format!("workload-{name}")))?;
        let program = &options.program;
        let mut command = Command::new(program);
        command
            .args(["rhs", "--execute", &std::process::id().to_string()])
            .arg("--namespace")
            .arg(namespace)
            .arg("--")
            .arg(program)
            .args(["nic", "watch", address])
            .args(["--by", client.workload.kind.label()])
            .args(["--every", &client.workload.every.as_millis().to_string()])
            .args(["--epoch", &clock.epoch_nanos().to_string()])
            .env(family::LAB, folder.uid().as_str())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(errors);
        let what = format!("workload {name}");
        let spawn = || command.spawn().map_err(|why| LabError::process(&what, why));
        let mut child = ledger.start_process(what.clone(), spawn)?;
        if let Some(stdout) = child.stdout.take() {
            spawn_reader(name.clone(), stdout, inbox.clone());
        }
        self.running.push(Watcher {
            name,
            station: client.station.0.into(),
            child,
            looks: Vec::new(),
            answered: None,
        });
        Ok(())
    }

    fn named(&mut self, name: &str) -> Option<&mut Watcher> {
        self.running.iter_mut().find(|it| it.name == name)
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

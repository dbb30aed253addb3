//! Finds the processes of a lab through the kernel, independently of the reports of nodes and
//! resource hosts.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{ResourceId, Timestamp};
use rhs::family::{self, Processes};
use rustix::process::{Pid, Signal, WaitOptions, getpgid, getpgrp, kill_process, waitpid};
use top::restype::Runner;

use super::Live;
use super::history::{Event, Instance};

/// The longest time for which `/proc` shows no environment for a process that is starting, so that
/// the process cannot be attributed to a lab.
const STARTING_MAX: Duration = Duration::from_millis(200);
/// The most rounds of killing processes that have survived the lab. Each round may orphan the
/// children of the processes that it kills.
const GENERATIONS_MAX: usize = 100;

/// Resources that had processes on a node where no resource host served them.
#[derive(Debug, Default)]
pub(super) struct Strays {
    pub(super) found: BTreeSet<Instance>,
    /// The start time of the scan that found them.
    pub(super) at: Timestamp,
}

impl Live {
    /// Returns whether a resource has processes exactly while it is online. Scripts and plug-ins
    /// also run on nodes where they are offline.
    pub(super) fn is_program(&self, resource: ResourceId) -> bool {
        let settings = self.state.plan.model.resources.get(&resource);
        settings.map(|it| &it.parameters).is_some_and(|it| {
            matches!(it.runner(), Runner::Program { .. }) || it.service().is_some()
        })
    }

    /// Records the programs that run although no resource host serves them. Each counts as running
    /// from the first scan that finds it to the last, so its lifetime is never overestimated.
    pub(super) fn scan_programs(&mut self) {
        let at = self.clock.mono();
        let programs = self.running_programs().into_iter();
        let is_stray =
            |(node, resource): &Instance| !self.state.outside.runs(*resource).contains(*node);
        let found: BTreeSet<Instance> = programs.filter(is_stray).collect();
        let (before, history) = (&self.checks.strays, &mut self.checks.history);
        for gone in before.found.difference(&found) {
            history.record(before.at, Event::Processes(*gone, false));
        }
        for new in found.difference(&before.found) {
            history.record(at, Event::Processes(*new, true));
        }
        self.checks.strays = Strays { found, at };
    }

    /// Returns the resources that have processes now, each with its node.
    pub(crate) fn running_programs(&self) -> Vec<(base::NodeId, ResourceId)> {
        let all = Processes::read();
        let processes = all.programs(family::LAB, self.folder.uid().as_str());
        let program = |it| self.program_of(&all, it);
        processes.into_iter().filter_map(program).collect()
    }

    fn program_of(&self, all: &Processes, process: Pid) -> Option<Instance> {
        let resource = all.resource_of(process).filter(|it| self.is_program(*it))?;
        let mark = all.mark(process, family::NODE)?;
        let server = self.servers.iter().find(|it| it.mark == mark)?;
        family::is_running(process).then_some((server.id, resource))
    }

    /// Kills the processes that have survived the lab, and returns their names. They are programs
    /// that lost both the environment variables that mark the lab's processes and their supervisor
    /// process, and that this process has adopted as orphans.
    pub(super) fn kill_survivors(&self) -> Vec<String> {
        let mut names = Vec::new();
        for _ in 0..GENERATIONS_MAX {
            let survivors = self.survivors();
            if survivors.is_empty() {
                break;
            }
            names.extend(survivors.into_iter().map(kill));
        }
        names
    }

    fn survivors(&self) -> Vec<Pid> {
        let uid = self.folder.uid().as_str();
        let is_ours = |it: &Pid| {
            let of_other_lab = family::value(*it, family::LAB).is_some_and(|lab| lab != uid);
            // Every process that a lab starts has a process group of its own.
            let is_from_a_lab = getpgid(Some(*it)).is_ok_and(|group| group != getpgrp());
            is_from_a_lab
                && !of_other_lab
                && !self.checks.children_before.contains(it)
                && family::is_running(*it)
        };
        let mut found: Vec<Pid> = family::children().into_iter().filter(is_ours).collect();
        if !found.is_empty() {
            std::thread::sleep(STARTING_MAX);
            found.retain(is_ours);
        }
        found
    }
}

/// Kills a child of this process; returns its id and name for a message.
fn kill(child: Pid) -> String {
    let number = child.as_raw_nonzero();
    let name = std::fs::read_to_string(format!("/proc/{number}/comm")).unwrap_or_default();
    if kill_process(child, Signal::KILL).is_ok() {
        // Once the wait returns, this process has adopted the killed child's children.
        let _ended = waitpid(Some(child), WaitOptions::empty());
    }
    format!("process {number} ({})", name.trim_end())
}

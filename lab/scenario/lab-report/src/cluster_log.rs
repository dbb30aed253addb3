//! Writes each node's cluster log from its notices (structured log events), in Windows Server's
//! line format with the lab's names.
//!
//! Sources: reference sections 9 (line formats, searchable phrases) and 13 (components). Process
//! and thread ids are made up: each incarnation of the service and of a resource host is a process,
//! with a thread per component or resource. Times come from the lab's clock, not the nodes'
//! drifting ones. The cluster's configured log size and log level are ignored.

mod events;
mod phrases;
mod routes;
mod sections;
mod subject;

use std::collections::BTreeMap;

use base::{DiskId, GroupId, HostId, NetworkId, NodeId, Notice, ResourceId, Timestamp, WallTime};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_plan::Plan;
use phrases::{Phrases, SERVICE_TERMINATED};
use sections::sections;
use top::eventlog::{ClusterLogLevel, ClusterLogRow, Component, Naming, notice_text, speaker};

/// The base values of process and thread ids. As in Windows, all ids are multiples of four.
const PROCESSES: u32 = 0x400;
const COMPONENTS: u32 = 0x800;
const RESOURCES: u32 = 0x1000;

/// Returns the id and the text of each event that the node `me` writes to the channel Operational
/// for a notice, in a lab that began at `start`.
#[must_use]
pub fn operational_events(
    plan: &Plan,
    start: WallTime,
    me: NodeId,
    notice: &Notice,
) -> Vec<(u16, String)> {
    events::operational(&routes::Routes { plan, start, me }, notice)
}

/// Returns the name and the whole log of every member, for a lab that began at `start`.
#[must_use]
pub fn of_all(plan: &Plan, entries: &[Entry], start: WallTime) -> Vec<(String, String)> {
    let of_node = |node: NodeId| {
        let mut log = NodeLog::new(plan, start, node);
        for entry in entries {
            match &entry.what {
                EntryKind::Notice(by, notice) if *by == node => log.add(entry.at, notice),
                EntryKind::World(WorldEvent::ServiceKilled(on)) if *on == node => {
                    log.add_termination(entry.at);
                }
                EntryKind::World(WorldEvent::StopAsked(on)) if *on == node => {
                    log.add_stop(entry.at)
                }
                EntryKind::Notice(..) | EntryKind::World(_) => {}
            }
        }
        (plan.names.of_node(node), log.text)
    };
    plan.members.iter().map(|it| of_node(it.id)).collect()
}

/// Returns the logs of [`of_all`], each preceded by the sections that Get-ClusterLog writes before
/// the rows (log lines).
#[must_use]
pub fn files_of_all(plan: &Plan, entries: &[Entry], start: WallTime) -> Vec<(String, String)> {
    let logs = of_all(plan, entries, start).into_iter().zip(&plan.members);
    logs.map(|((name, rows), member)| (name, sections(plan, member.id, entries, start) + &rows))
        .collect()
}

/// Returns the name and the bytes of the file that Get-ClusterLog makes of a node's log: UTF-16LE
/// with a byte order mark, and CRLF.
#[must_use]
pub fn windows_file(node: &str, text: &str) -> (String, Vec<u8>) {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let bytes = text.encode_utf16().flat_map(u16::to_le_bytes);
    (format!("{node}_cluster.log"), bytes.collect())
}

struct NodeLog<'a> {
    plan: &'a Plan,
    start: WallTime,
    phrases: Phrases<'a>,
    /// The number of processes started so far.
    processes: u32,
    service: u32,
    hosts: BTreeMap<HostId, u32>,
    /// The host in which each resource was last called.
    runs_in: BTreeMap<ResourceId, HostId>,
    text: String,
}

impl<'a> NodeLog<'a> {
    fn new(plan: &'a Plan, start: WallTime, node: NodeId) -> Self {
        Self {
            plan,
            start,
            phrases: Phrases::new(plan, start, node),
            processes: 0,
            service: PROCESSES,
            hosts: BTreeMap::new(),
            runs_in: BTreeMap::new(),
            text: String::new(),
        }
    }

    fn add(&mut self, at: Timestamp, notice: &Notice) {
        self.follow(notice);
        let (component, level) = speaker(notice);
        let subject = subject::of(self.plan, notice);
        let words = match subject.filter(|_| component == Component::Res) {
            Some(subject) => self.own_words(notice, subject),
            None => notice_text(notice, &self.plan.names),
        };
        let phrases = self.phrases.of(notice).into_iter();
        for (component, text) in phrases.chain([(Some(component), words)]) {
            let of_host = matches!(component, Some(Component::Rhs | Component::Res));
            let thread = match subject.filter(|_| of_host) {
                Some(resource) => RESOURCES + 4 * u32::from(resource.0),
                None => COMPONENTS + 4 * component.map_or(0, |it| it as u32),
            };
            let row = ClusterLogRow {
                process: if of_host {
                    self.host(notice, subject)
                } else {
                    self.service
                },
                thread,
                at: self.wall(at),
                level,
                component,
                text,
            };
            self.push(&row);
        }
    }

    /// Adds the row with which a resource host reports that the service's process has died.
    fn add_termination(&mut self, at: Timestamp) {
        self.push(&ClusterLogRow {
            process: self.hosts.values().copied().max().unwrap_or(self.service),
            thread: COMPONENTS + 4 * Component::Rhs as u32,
            at: self.wall(at),
            level: ClusterLogLevel::Warning,
            component: Some(Component::Rhs),
            text: SERVICE_TERMINATED.to_owned(),
        });
    }

    /// Adds the row with which the service begins to stop, before it hands over its roles.
    fn add_stop(&mut self, at: Timestamp) {
        self.push(&ClusterLogRow {
            process: self.service,
            thread: COMPONENTS + 4 * Component::Cs as u32,
            at: self.wall(at),
            level: ClusterLogLevel::Info,
            component: Some(Component::Cs),
            text: "Service Stopping...".to_owned(),
        });
    }

    fn push(&mut self, row: &ClusterLogRow) {
        self.text.push_str(&row.line(self.plan.generation));
        self.text.push('\n');
    }

    /// Assigns ids to new processes and tracks the host of each resource.
    fn follow(&mut self, notice: &Notice) {
        match notice {
            Notice::ServiceStarted { .. } => self.service = self.new_process(),
            Notice::HostStarted { host } => {
                let process = self.new_process();
                self.hosts.insert(*host, process);
            }
            Notice::EntryPointCalled { resource, host, .. } => {
                self.runs_in.insert(*resource, *host);
            }
            _ => {}
        }
    }

    fn new_process(&mut self) -> u32 {
        self.processes += 1;
        PROCESSES + 4 * self.processes
    }

    /// Returns the process id of the resource host that a notice is about, or else the service's.
    fn host(&self, notice: &Notice, subject: Option<ResourceId>) -> u32 {
        let host = match notice {
            Notice::HostStarted { host } | Notice::HostExited { host } => Some(host),
            _ => subject.and_then(|resource| self.runs_in.get(&resource)),
        };
        let process = host.and_then(|host| self.hosts.get(host));
        process.copied().unwrap_or(self.service)
    }

    fn wall(&self, at: Timestamp) -> WallTime {
        WallTime(self.start.0 + at.as_millis())
    }

    /// Formats a notice as a resource DLL would log it: `Generic Service <web>: Online succeeded`.
    fn own_words(&self, notice: &Notice, subject: ResourceId) -> String {
        let Some(known) = self.plan.model.resources.get(&subject) else {
            return notice_text(notice, &self.plan.names);
        };
        let words = notice_text(notice, &OfDll(self.plan, subject));
        let words = words.strip_prefix("the resource: ").unwrap_or(&words);
        format!("{} <{}>: {words}", known.type_name(), known.name)
    }
}

/// Names objects in a row that a resource DLL logs. Such a row begins with the resource's name, so
/// the rest of the row says just "the resource".
struct OfDll<'a>(&'a Plan, ResourceId);

impl Naming for OfDll<'_> {
    fn node(&self, id: NodeId) -> String {
        self.0.names.of_node(id)
    }

    fn network(&self, id: NetworkId) -> String {
        self.0.names.of_network(id)
    }

    fn disk(&self, _: DiskId) -> String {
        "the disk".to_owned()
    }

    fn group(&self, id: GroupId) -> String {
        self.0.names.of_group(id)
    }

    fn resource(&self, id: ResourceId) -> String {
        if id == self.1 {
            "the resource".to_owned()
        } else {
            self.0.names.of_resource(id)
        }
    }
}

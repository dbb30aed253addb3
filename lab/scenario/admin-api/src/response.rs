//! Responses of a running lab.

use std::collections::BTreeMap;

use crate::{EventLevel, Kind, Snapshot, Status};

api! {
    /// One line of a lab's answer. Any request may be answered by `refused`.
    #[serde(tag = "reply", rename_all = "kebab-case")]
    pub enum Response {
        /// The request was carried out, or started if it takes time.
        Done,
        /// Not carried out.
        Refused { refusal: Refusal },
        /// The lab as seen from outside.
        Status { status: Box<Status> },
        /// The cluster as its members report it.
        Snapshot {
            /// Absent when the last member was stopped, and none is left to report.
            snapshot: Option<Box<Snapshot>>,
            /// False if the operation that was waited for has not ended in time.
            settled: bool,
            /// The reason why that operation has failed, if it has.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            failure: Option<Refusal>,
        },
        /// A property, or a page of a volume, as text.
        Value { value: String },
        /// Properties as text, by name.
        Properties { properties: BTreeMap<String, String> },
        /// All objects of the cluster.
        Objects { objects: Vec<ObjectEntry> },
        /// An entry of the timeline.
        Event { event: Event },
        /// Entries of the Windows event log, oldest first.
        EventLog { events: Vec<LoggedEvent> },
        /// The text of the cluster log, by node.
        ClusterLog { logs: BTreeMap<String, String> },
        /// The downtime of each role.
        Downtime { roles: Vec<RoleDowntime> },
        /// The addresses of the names in the lab.
        Hosts {
            /// The addresses by host name, without the domain.
            hosts: BTreeMap<String, Vec<String>>,
            /// The DNS domain of all names, if the lab has one.
            domain: Option<String>,
        },
        /// The state of a computer's account.
        Account { enabled: bool },
        /// The processes of nodes.
        Processes { processes: Vec<ProcessInfo> },
        /// The nodes, machines and roles that are not ready.
        Readiness {
            /// Lines that describe them; none if the lab is ready.
            pending: Vec<String>,
        },
        /// The result of `expect`.
        Verdict {
            /// The worst outcome of the expectations; `failed` if there are violations.
            verdict: Outcome,
            /// The result of each expectation, in the order of the request.
            expectations: Vec<ExpectationResult>,
            /// The invariants that were violated since the lab started.
            violations: Vec<String>,
        },
        /// The lab's ticket, if it has one.
        Ticket { ticket: Option<TicketInfo> },
        /// Frames for the console of this version; their format is not part of the API.
        Recording { recording: serde_json::Value },
    }

    /// An exercise in which a student repairs a cluster.
    pub struct TicketInfo {
        /// What the users report.
        pub complaint: String,
        /// Hints, the weakest first.
        pub hints: Vec<String>,
        /// The result of its test, if that was asked for.
        pub grade: Option<TicketGrade>,
    }

    /// The result of a ticket's test.
    pub struct TicketGrade {
        /// Why the test did not pass; absent if the ticket is solved.
        pub failure: Option<String>,
        /// The outages, lost writes, deletions and needless risks since the student began.
        pub harm: Vec<String>,
        /// What had happened, and how to repair it. It gives the ticket away.
        pub cause: String,
    }

    /// The outcome of a check.
    #[derive(Copy, Eq)]
    #[serde(rename_all = "kebab-case")]
    pub enum Outcome {
        /// It held.
        Passed,
        /// It did not hold.
        Failed,
        /// It could not be checked.
        Inconclusive,
    }

    /// An expectation that was checked.
    pub struct ExpectationResult {
        /// The expectation in one line.
        pub text: String,
        /// Its outcome.
        pub verdict: Outcome,
        /// The state that was found instead; absent if it passed.
        pub detail: Option<String>,
        /// Milliseconds until it was decided.
        pub took_ms: f64,
        /// Milliseconds until it came true; absent unless it has passed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub true_after_ms: Option<f64>,
        /// Whether it was true, and then had to wait for the cluster to settle.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub awaited_settling: bool,
    }

    /// The reason why a request was not carried out, or has failed.
    pub struct Refusal {
        /// The reason, for people.
        pub reason: String,
        /// The Win32 error number, if it was the cluster that refused.
        pub code: Option<u32>,
        /// Whether the outcome is unknown: contact was lost, and it may be done all the same.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub uncertain: bool,
    }

    /// An object in a list.
    pub struct ObjectEntry {
        /// The kind of object.
        pub kind: Kind,
        /// Its name, as a target takes it.
        pub name: String,
        /// Its state; empty for a resource type.
        pub state: String,
        /// The number of the node that owns it.
        pub owner: Option<u32>,
    }

    /// A process of a node.
    pub struct ProcessInfo {
        /// Its process id on the computer of the lab.
        pub id: u32,
        /// Its command line.
        pub arguments: Vec<String>,
        /// Its node.
        pub node: String,
        /// Its resource host: the process itself, or the host that started it.
        pub host: Option<String>,
    }

    /// An entry of a lab's timeline.
    pub struct Event {
        /// Milliseconds since the lab started.
        pub at: f64,
        /// The node that logged it; absent for faults and steps.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub node: Option<String>,
        /// Its id in the Windows event log, if it has one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub id: Option<u16>,
        /// The description of the event.
        pub text: String,
    }

    /// An entry of the Windows event log.
    pub struct LoggedEvent {
        /// Its position in the log, from 1.
        pub record: u64,
        /// Milliseconds since 1970.
        pub time_ms: u64,
        /// The node that logged it.
        pub node: String,
        /// The event id.
        pub id: u16,
        /// Its severity.
        pub level: EventLevel,
        /// The message.
        pub text: String,
        /// The provider, if it is not the cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub provider: Option<String>,
    }

    /// The outages of a role, in the lab's time.
    pub struct RoleDowntime {
        /// The role.
        pub role: String,
        /// The length of each outage in milliseconds, in order.
        pub outages_ms: Vec<u64>,
        /// Whether the last outage has not ended.
        pub is_down: bool,
    }
}

impl From<String> for Refusal {
    fn from(reason: String) -> Self {
        Self {
            reason,
            code: None,
            uncertain: false,
        }
    }
}

impl Refusal {
    /// Formats the refusal as a sentence about an operation that was accepted and then failed.
    #[must_use]
    pub fn as_failure(&self) -> String {
        match self.code {
            Some(code) => format!("the operation failed with error {code}: {}", self.reason),
            None => format!("the operation failed: {}", self.reason),
        }
    }
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.code {
            Some(code) => write!(f, "the cluster refused with error {code}: {}", self.reason),
            None => f.write_str(&self.reason),
        }
    }
}

impl Response {
    /// Returns a refusal by the lab itself, without an error number.
    #[must_use]
    pub fn refused(reason: impl Into<String>) -> Self {
        let refusal = reason.into().into();
        Self::Refused { refusal }
    }
}

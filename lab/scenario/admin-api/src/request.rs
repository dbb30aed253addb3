//! Requests of a client to a running lab.

use crate::Operation;

api! {
    /// A request to a running lab: one line of JSON on its socket.
    #[serde(tag = "do", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
    pub enum Request {
        /// The lab as seen from outside; works without quorum. Answered by `status`.
        Show,
        /// The cluster as its members report it. Answered by `snapshot`.
        Snapshot,
        /// An operation of an administrator.
        Cluster {
            /// The operation.
            operation: Operation,
            /// Seconds to wait for its end. If it takes time, the answer is `snapshot`.
            wait: Option<u32>,
        },
        /// An operation written as a step of a lab file, with selectors or resource definitions.
        Step {
            /// A YAML mapping with `do`.
            step: String,
        },
        /// Injects a fault.
        Fault {
            /// A YAML mapping, as under `fault:` in a lab file.
            fault: String,
        },
        /// Checks expectations, and waits up to their time limits. Answered by `verdict`.
        Expect {
            /// A YAML mapping or a list of them, as under `expect:` in a lab file.
            expectation: String,
        },
        /// Ends all faults, then clears quarantine and restarts what has failed.
        Heal,
        /// Ends the faults of one node's machine.
        HealNode {
            /// The node.
            node: String,
        },
        /// Begins or ends storage maintenance mode for drives of Storage Spaces Direct. It is
        /// refused if it would make the last copy of a virtual disk unavailable.
        StorageMaintenance {
            /// The pool.
            pool: String,
            /// The drives, each by its `number`.
            drives: Vec<u32>,
            /// True to begin maintenance mode, false to end it.
            on: bool,
            /// Do not refuse because of virtual disks that are already detached.
            #[serde(default)]
            ignore_detached: bool,
        },
        /// Reads a computer's account in the lab's domain. Answered by `account`.
        Account {
            /// The computer's name, with or without a final `$`.
            name: String,
        },
        /// Enables or disables a computer's account in the lab's domain. Answered by `account`.
        SetAccount {
            /// The computer's name, with or without a final `$`.
            name: String,
            /// Whether it may log on.
            enabled: bool,
        },
        /// Deletes the saved state of a guest, so that it is off and boots at its next start.
        DiscardSavedState {
            /// The virtual machine, as `GROUP/RESOURCE`.
            resource: String,
        },
        /// Starts to measure the downtime of each role. Answered by `downtime`, with the result of
        /// the measurement that the previous such request started.
        Downtime,
        /// The addresses of the lab's machines and network names. Answered by `hosts`.
        Hosts,
        /// The processes of this computer that belong to nodes. Answered by `processes`.
        Processes,
        /// What `up --wait` would still wait for. Answered by `readiness`, on `local` and `docker`.
        Readiness,
        /// What `heal --wait` would still wait for. Answered by `readiness`.
        Recovery {
            /// The only node that must be up; absent for all that no administrator has stopped.
            node: Option<String>,
        },
        /// The lab's timeline. Answered by one `event` for each entry.
        Events {
            /// Keep the connection open and send new entries.
            #[serde(default)]
            follow: bool,
        },
        /// Cluster events in the Windows event log. Answered by `event-log`.
        EventLog {
            /// The node whose log is read; absent for all nodes.
            node: Option<String>,
            /// Also the events that Windows logs of the cluster service and of restarts.
            #[serde(default)]
            system: bool,
            /// Also the routine events of the channel Operational, such as 1641 for a move.
            #[serde(default)]
            operational: bool,
        },
        /// The cluster log. Answered by `cluster-log`.
        ClusterLog {
            /// The node whose log is read; absent for all nodes.
            node: Option<String>,
            /// Only the entries of this many recent minutes.
            minutes: Option<u32>,
            /// With the head and the sections that Get-ClusterLog writes before the rows.
            #[serde(default)]
            sections: bool,
        },
        /// The frames that the live page draws. Answered by `recording`.
        Recording {
            /// Only frames after this many milliseconds since the lab started.
            since: f64,
        },
        /// The ticket that a student works on in this lab. Answered by `ticket`.
        Ticket {
            /// Also run its test, on a copy of the lab.
            #[serde(default)]
            grade: bool,
        },
        /// Takes the lab down. There is no answer: the connection closes when everything is gone.
        Down,
    }
}

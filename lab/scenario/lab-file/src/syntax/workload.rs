//! The syntax of workloads (background clients).

use std::time::Duration;

use super::decode::Problem;
use super::macros::{keywords, record, text_form};
use super::number::Natural;
use super::plain::{Name, ResourceName, Text};
use super::{At, OneOrMany};
use crate::model::{Anomaly, Verify, WorkloadKind};
use crate::rule::Rule;

record! {
    /// A client that uses the cluster all the time.
    WorkloadSpec {
        /// Its name.
        required name: At<Name>,
        /// The machine that it runs on; not a member of the cluster, except for management-calls.
        required from: At<Name>,
        /// The kind of client.
        required kind: At<WorkloadKind>,
        /// A role, or one of its resources as `role/resource`: for ping and connect an address, a
        /// network name or a virtual machine; for connect-by-name a network name; for sql-writes an
        /// instance or availability group; for smb-io a share, also as `\\NAME\share`.
        optional target: At<TargetKeyword>,
        /// Time between two probes, calls or writes; default 100 ms. For ping and connect an answer
        /// may take as long.
        optional every: At<Duration>,
        /// The interval as a frequency, such as 50/s; an alternative to `every`.
        optional rate: At<Rate>,
        /// Whether it tries all addresses of a name at once, and not in turn for 21 s each; default
        /// false, for smb-io true. SQL Server: MultiSubnetFailover.
        optional multi_subnet_failover: At<bool>,
        /// On a real cluster, the TCP port; default 445 for a file server, 1433 for SQL Server.
        optional port: At<Natural>,
        /// On a real cluster, the host to connect to or, for smb-io, the folder to write to; by
        /// default that of the target.
        optional via: At<Text>,
        /// For management-calls: the relative weights of reads and writes; default 9 to 1.
        optional mix: MixSpec,
        /// For command: a shell command that stores the number `{n}`. Exit code 0 acknowledges it.
        optional write: At<Text>,
        /// For command: a shell command that prints all stored numbers, one on each line.
        optional read: At<Text>,
        /// For command: a write or read is killed after this time; default 5 s.
        optional timeout: At<Duration>,
        /// For command: how long the last write and the final read are retried after the scenario;
        /// default 30 s.
        optional settle: At<Duration>,
        /// The consistency rules that its results must satisfy; default none.
        optional verify: OneOrMany<At<Verify>>,
        /// For command: anomalies that do not fail the run.
        optional allow: OneOrMany<At<Anomaly>>,
    }
    later {}
}

record! {
    /// The relative weights of reads and writes.
    MixSpec {
        /// Reads.
        optional read: At<Natural>,
        /// Writes.
        optional write: At<Natural>,
    }
    later {}
}

keywords! {
    /// The kind of a client.
    WorkloadKind {
        "ping" => Self::Ping, "Looks at an address with an echo request of ICMP.";
        "connect" => Self::Connect,
            "Looks at an address with a new connection of TCP, and a byte there and back.";
        "connect-by-name" => Self::ConnectByName,
            "Tries the addresses of a network name in turn, and loses 21 s at each that is dead.";
        "smb-io" => Self::SmbIo, "Writes to a share and reads from it. Backend `sim`.";
        "sql-writes" => Self::SqlWrites,
            "Commits to a SQL Server instance or availability group, through its name.";
        "management-calls" => Self::ManagementCalls,
            "Reads and sets a property of the cluster, as management tools do.";
        "command" => Self::Command,
            "Runs a real client program for each write. Backends `local` and `docker`.";
    }
    later {}
}

keywords! {
    /// A consistency rule for the results of a client.
    Verify {
        "no-lost-ack" => Self::NoLostAck,
            "For smb-io, sql-writes and command: what was acknowledged stays written.";
        "register" => Self::Register,
            "For command: each write replaces one value, and a read prints the latest.";
        "no-stale-read" => Self::NoStaleRead,
            "For smb-io: what is read is no older than what was acknowledged before.";
        "linearizable" => Self::Linearizable,
            "For management-calls: there is one order of all calls that explains every answer, and \
             in which none comes before one that had ended when it began.";
    }
    later {}
}

keywords! {
    /// A wrong answer to a read, other than a lost write.
    Anomaly {
        "stale-reads" => Self::StaleRead,
            "A read lacks a value that was acknowledged before, and that a later read has.";
        "unwritten-values" => Self::UnwrittenValue,
            "A read has a value that was neither written nor there at the start.";
        "duplicates" => Self::Duplicate,
            "A read has a value twice, although no fault met its write.";
    }
    later {}
}

/// The target of a workload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum TargetKeyword {
    Resource(ResourceName),
    /// A share, as server name and share name.
    Share(String, String),
}

text_form!(
    TargetKeyword,
    "WorkloadTarget",
    "a resource as `group/resource`, or a share as `//NAME/share`",
    r"^([/\\]{2}[A-Za-z0-9.-]+[/\\][^/\\]+|[^/\\]+(/[^/\\]+)?)$",
    |text| match text
        .replace('\\', "/")
        .strip_prefix("//")
        .map(|rest| rest.split_once('/'))
    {
        None => crate::syntax::plain::resource_name(text).map(Self::Resource),
        Some(Some((server, share))) if !server.is_empty() && !share.is_empty() => {
            Ok(Self::Share(server.to_owned(), share.to_owned()))
        }
        Some(_) => {
            let problem = Problem::new(
                Rule::BadValue,
                format!("`{text}` is not a valid share reference"),
            );
            Err(problem.hint("write a share as `//NAME/share`"))
        }
    }
);

/// A frequency, stored as its interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rate(pub(crate) Duration);

text_form!(
    Rate,
    "Frequency",
    "how often, such as 50/s or 6/m",
    r"^[1-9][0-9]{0,5}/(s|m|h)$",
    |text| {
        let parts = text.split_once('/');
        let number = parts.and_then(|(number, _)| number.parse::<u32>().ok());
        let unit = parts.and_then(|(_, unit)| match unit {
            "s" => Some(Duration::from_secs(1)),
            "m" => Some(Duration::from_secs(60)),
            "h" => Some(Duration::from_secs(3_600)),
            _ => None,
        });
        match (unit, number.filter(|it| (1..1_000_000).contains(it))) {
            (Some(unit), Some(number)) => Ok(Self(unit / number)),
            _ => {
                let message = format!("`{text}` is not a valid rate");
                Err(Problem::new(Rule::BadValue, message).hint("write 50/s, 6/m or 1/h"))
            }
        }
    }
);

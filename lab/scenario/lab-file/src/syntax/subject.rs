//! The syntax of the subject file, which identifies a real cluster.

use std::time::Duration;

use super::macros::{keywords, record, text_form};
use super::number::Natural;
use super::plain::Text;
use super::{At, Pairs, Problem};
use crate::rule::Rule;
use crate::subject::{ClusterKind, May, Transport};

record! {
    /// A real cluster, and how its nodes are reached.
    SubjectFile {
        /// The cluster software.
        required subject: At<ClusterKind>,
        /// Its name. A cluster that answers with another name is not touched.
        optional cluster: At<Text>,
        /// The transport to its nodes; by default `ssh`.
        optional transport: At<Transport>,
        /// Its nodes, each with its SSH destination or, for remoting, its computer name.
        required nodes: Pairs<At<Destination>>,
        /// The changes that the conformance suite may make to it; without this it is only read.
        optional may: Vec<At<May>>,
        /// Local commands that switch the power of nodes.
        optional hooks: HooksSpec,
        /// What the cases on built-in resource types may use.
        optional spare: SpareSpec,
        /// The command line of the programs that cases run, with `{resource}` in it.
        optional program: At<Text>,
        /// The factor by which its clocks run faster than real time, for a lab that stands in for
        /// it.
        optional speed: At<Natural>,
        /// The maximum time that a node may take from power-on until it answers; by default 15m.
        optional boot_timeout: At<Duration>,
        /// The time after which a node removes the firewall rules of a partition by itself; by
        /// default 15m.
        optional partition_timeout: At<Duration>,
    }
    later {}
}

record! {
    /// Things that nothing else uses.
    SpareSpec {
        /// A free address in a client network of all nodes.
        optional address: At<std::net::Ipv4Addr>,
        /// A free NetBIOS name. Its DNS record and its computer account are deleted afterwards.
        optional name: At<Text>,
        /// An empty, formatted disk that is online in Available Storage.
        optional disk: At<Text>,
    }
    later {}
}

record! {
    /// Local commands; `{node}` stands for the name of a node.
    HooksSpec {
        /// Powers a node off.
        required power_off: At<Text>,
        /// Powers a node on.
        required power_on: At<Text>,
    }
    later {}
}

keywords! {
    /// A change that may be made to a real cluster.
    May {
        "read" => Self::Read, "Read states, properties and events.";
        "own-groups" => Self::OwnGroups, "Make, move, fail and delete roles named la-….";
        "settings" => Self::Settings, "Set properties of the cluster, its nodes and its types.";
        "stop-service" => Self::StopService, "Pause and drain nodes, stop their cluster service.";
        "kill-service" => Self::KillService, "End the process of the cluster service.";
        "partition" => Self::Partition, "Keep nodes apart by rules of their firewalls.";
        "reboot" => Self::Reboot, "Restart nodes, and take their power through the hooks.";
        "disturb-roles" => Self::DisturbRoles, "Do all that though the cluster has other roles.";
    }
    later {}
}

keywords! {
    /// The cluster software of a real cluster.
    ClusterKind {
        "windows" => Self::Windows, "A failover cluster of Windows Server 2012 or later.";
        "pacemaker" => Self::Pacemaker, "Pacemaker on corosync.";
    }
    later {}
}

keywords! {
    /// The transport to the nodes of a real cluster.
    Transport {
        "ssh" => Self::Ssh, "OpenSSH, with a key.";
        "remoting" => Self::Remoting, "PowerShell remoting, with your own log-on.";
    }
    later {}
}

/// An SSH destination, or a computer name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Destination(pub(crate) String);

text_form!(
    Destination,
    "Destination",
    "an SSH destination such as admin@10.0.0.1",
    r"^[A-Za-z0-9_\[][^\s]*$",
    |text| {
        // The SSH client would read a leading dash as an option.
        let begins = |c: char| c.is_alphanumeric() || c == '_' || c == '[';
        if text.starts_with(begins) && !text.contains(char::is_whitespace) {
            return Ok(Self(text.to_owned()));
        }
        let message = format!("`{text}` is not a valid SSH destination");
        Err(Problem::new(Rule::BadValue, message)
            .hint("write admin@10.0.0.1, ssh://admin@10.0.0.1:2222 or a host of ~/.ssh/config"))
    }
);

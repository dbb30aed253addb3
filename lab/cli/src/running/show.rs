//! `looksalive ps` and `inspect`: list the running labs, and show the state of one.

use std::fmt::{Display, Write};
use std::time::Duration;

use admin_api::status::{DiskStatus, GroupStatus, NodeStatus, WitnessStatus};
use admin_api::{GroupState, NodeState, Status};
use admin_server::access::Folder;
use admin_server::access::client::{self, Found};
use clap::Args;
use serde::Serialize;
use serde_json::json;

use crate::running::{machine_table, requests};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// List running and stopped labs, and leftovers of killed ones
#[derive(Debug, Args)]
pub(crate) struct Ps {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// A row of `ps`.
#[derive(Serialize)]
#[serde(untagged)]
enum Listed {
    Up(Box<Status>),
    Silent {
        lab: String,
        uid: String,
        dead: bool,
        /// Whether `gc` spares its data, although it has no record that can be read.
        #[serde(skip)]
        is_spared: bool,
        #[serde(flatten)]
        kept: Option<Stored>,
    },
}

/// The data of a kept lab that does not run.
#[derive(Serialize)]
pub(crate) struct Stored {
    /// False if its daemon was killed.
    pub(crate) stopped: bool,
    pub(crate) backend: &'static str,
    pub(crate) size_bytes: u64,
    pub(crate) snapshots: Vec<String>,
}

/// The output of `inspect`.
#[derive(Serialize)]
struct Inspected {
    #[serde(flatten)]
    status: Status,
    #[serde(skip_serializing_if = "Option::is_none")]
    chap: Option<Chap>,
}

#[derive(Serialize)]
struct Chap {
    user: String,
    secret: String,
}

impl Ps {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let labs: Vec<Listed> = client::labs().into_iter().map(listed).collect();
        match self.format {
            Format::Json => output::print(&output::json(json!({ "version": 1, "labs": labs }))?)?,
            Format::Text if labs.is_empty() => output::print_text("no lab is up\n")?,
            Format::Text => output::print_text(&labs.iter().map(line).collect::<String>())?,
        }
        Ok(Exit::Good)
    }
}

fn listed(found: Found) -> Listed {
    match requests::status(&found.folder) {
        Ok(status) => Listed::Up(Box::new(status)),
        Err(_) => {
            let kept = crate::real::kept::stored(&found);
            Listed::Silent {
                is_spared: kept.is_none() && crate::real::kept::is_stopped(&found),
                lab: found.name,
                uid: found.folder.uid().to_string(),
                dead: !found.is_running && !kept.as_ref().is_some_and(|it| it.stopped),
                kept,
            }
        }
    }
}

fn line(listed: &Listed) -> String {
    match listed {
        Listed::Up(status) => summary(status),
        Listed::Silent {
            lab,
            uid,
            kept: Some(kept),
            ..
        } => {
            let state = match kept.stopped {
                true => "stopped",
                false => "dead; `looksalive start` resumes it",
            };
            let backend = kept.backend;
            let size = size(kept.size_bytes);
            let snapshots = match kept.snapshots.join(", ") {
                names if names.is_empty() => names,
                names => format!("; snapshots: {names}"),
            };
            format!("{uid}  {lab}  {backend}  {size}, {state}{snapshots}\n")
        }
        Listed::Silent {
            lab,
            uid,
            is_spared: true,
            ..
        } => format!(
            "{uid}  {lab}  damaged or not kept; its data stays until `looksalive down {uid}`\n"
        ),
        Listed::Silent {
            lab,
            uid,
            dead: true,
            ..
        } => {
            format!("{uid}  {lab}  dead; `looksalive gc` clears it away\n")
        }
        Listed::Silent { lab, uid, .. } => {
            format!("{uid}  {lab}  starting, stopping, or in use by `run`\n")
        }
    }
}

/// Formats a size in MiB, rounded up.
pub(crate) fn size(bytes: u64) -> String {
    format!("{} MiB", bytes.div_ceil(1 << 20))
}

fn summary(status: &Status) -> String {
    let Status {
        uid,
        lab,
        backend,
        nodes,
        groups,
        ..
    } = status;
    let up = nodes
        .iter()
        .filter(|it| it.state == Some(NodeState::Up))
        .count();
    let online = groups
        .iter()
        .filter(|it| it.state == Some(GroupState::Online))
        .count();
    let quorum = match (status.quorate, status.regrouping) {
        (true, _) => "quorate",
        (false, true) => "regrouping",
        (false, false) => "not quorate",
    };
    let nodes = nodes.len();
    let groups = groups.len();
    let seconds = status.up_ms / 1_000;
    format!(
        "{uid}  {lab}  {backend}  {quorum}, nodes up {up}/{nodes}, \
         groups online {online}/{groups}, for {seconds} s\n"
    )
}

/// Prints the nodes, roles, disks and faults of a running lab.
pub(crate) fn inspect(lab: Option<&str>, format: Format) -> anyhow::Result<Exit> {
    let inspected = match requests::find(lab) {
        Ok(folder) => inspected(&folder)?,
        Err(exit) => return Ok(exit),
    };
    match format {
        Format::Json => output::print(&output::json(inspected)?)?,
        Format::Text => output::print_text(&inspected_text(&inspected))?,
    }
    Ok(Exit::Good)
}

/// Returns a lab's status with its CHAP credentials.
///
/// The secret is read from its file and not sent by the lab, so that no other command prints it.
fn inspected(folder: &Folder) -> anyhow::Result<Inspected> {
    let status = requests::status(folder)?;
    let chap = status
        .disks
        .iter()
        .any(|it| it.chap)
        .then(|| crate::real::chap(folder))
        .transpose()?
        .map(|(user, secret)| Chap { user, secret });
    // The user may have exported it under a secret name, for an initiator.
    chap.iter()
        .for_each(|it| output::secrets::reveal(&it.secret));
    Ok(Inspected { status, chap })
}

/// Formats what `up` prints when the lab has started.
pub(crate) fn up(
    status @ Status {
        lab, uid, nodes, ..
    }: &Status,
    took: Duration,
) -> String {
    let nodes = nodes.len();
    let seconds = took.as_secs_f64();
    let state = if status.quorate { "quorate" } else { "started" };
    format!("{lab} is up: {nodes} nodes, {state} after {seconds:.2} s ({uid})\n\n")
        + &machine_table::render(status)
}

fn inspected_text(Inspected { status, chap }: &Inspected) -> String {
    let Status {
        lab,
        uid,
        backend,
        generation,
        folder,
        ..
    } = status;
    let mut out =
        format!("{lab} {uid}\nbackend {backend}, release {generation}, folder {folder}\n");
    out += &format!(
        "\n{}\n{}\ndisks\n",
        machine_table::render(status),
        cluster(status)
    );
    out.extend(status.disks.iter().map(disk));
    if let Some(Chap { user, secret }) = chap {
        let _ = writeln!(out, "  CHAP user {user}, secret {secret}");
    }
    if !status.faults.is_empty() {
        out.push_str("\nfaults\n");
        out.extend(status.faults.iter().map(|it| format!("  {it}\n")));
    }
    out
}

fn disk(disk: &DiskStatus) -> String {
    let DiskStatus { name, lun, .. } = disk;
    let held = format!("held by {}", disk.holder.as_deref().unwrap_or("nobody"));
    let Some((portal, target)) = disk.portal.as_ref().zip(disk.target.as_ref()) else {
        return format!("  {name:<16} {held}\n");
    };
    let chap = if disk.chap { " (CHAP)" } else { "" };
    format!("  {name:<16} {held:<16} iscsi://{portal}/{target}/{lun}{chap}\n")
}

/// Formats quorum, nodes, roles and resources.
pub(crate) fn cluster(status: &Status) -> String {
    let nodes: String = status.nodes.iter().map(node).collect();
    let groups: String = status.groups.iter().map(group).collect();
    format!("{}\nnodes\n{nodes}\nroles\n{groups}", quorum(status))
}

fn node(node: &NodeStatus) -> String {
    let name = &node.name;
    let state = or_dash(node.state);
    let machine = node.machine;
    let process = node
        .process
        .map_or_else(String::new, |pid| format!("process {pid}"));
    format!("  {name:<16} {state:<8} machine {machine:<8} {process}\n")
}

fn group(group: &GroupStatus) -> String {
    let owner = group.owner.as_deref().unwrap_or("nobody");
    let mut out = format!(
        "  {:<16} {:<14} owner {owner}\n",
        group.name,
        or_dash(group.state)
    );
    for it in &group.resources {
        let _ = writeln!(
            out,
            "    {:<20} {:<16} {}",
            it.name,
            or_dash(it.state),
            it.resource_type
        );
    }
    out
}

/// Formats the votes and the witness.
pub(crate) fn quorum(status: &Status) -> String {
    let votes = match &status.votes {
        _ if status.regrouping => return "the cluster is regrouping\n".to_owned(),
        None => return "the cluster has no quorum\n".to_owned(),
        Some(it) => format!(
            "quorum: {} of {} votes, {} needed\n",
            it.have, it.total, it.needed
        ),
    };
    votes + &voters(status) + &status.witness.as_ref().map(witness).unwrap_or_default()
}

fn voters(status: &Status) -> String {
    let voters = status.voters.iter().flat_map(|it| {
        let nodes = it.nodes.iter().map(String::as_str);
        nodes.chain(it.witness.then_some("the witness"))
    });
    match voters.collect::<Vec<_>>().as_slice() {
        [] => String::new(),
        voters => format!("who votes: {}\n", voters.join(", ")),
    }
}

fn witness(
    WitnessStatus {
        name,
        state,
        holder,
    }: &WitnessStatus,
) -> String {
    let held = holder
        .as_ref()
        .map_or_else(String::new, |it| format!(", held by {it}"));
    format!("witness: {name}, {}{held}\n", or_dash(*state))
}

fn or_dash(value: Option<impl Display>) -> String {
    value.map_or_else(|| "-".to_owned(), |it| it.to_string())
}

//! What stands before the rows in the file that Get-ClusterLog writes, from 2016 on.
//!
//! Facts: reference section 17. The head, the names of the sections and their order are those of
//! Windows. The columns of its tables are not published, so these are ours.

use std::fmt::Write as _;

use base::{Feature, NodeId, WallTime};
use plan::Plan;
use top::eventlog::{ClusterLogLevel, ClusterLogRow, Level, level, notice_text};

use crate::log::{Entry, What};

/// The sections between the tables and the rows that have nothing to list here.
const EMPTY_TABLES: [&str; 5] = [
    "Volumes",
    "Volume Logs",
    "SBL Disks",
    "Certificates",
    "Performance",
];
const EMPTY_LOGS: [&str; 4] = [
    "Microsoft-Windows-FailoverClustering/Operational logs",
    "Microsoft-Windows-ClusterAwareUpdating-Management/Admin logs",
    "Microsoft-Windows-ClusterAwareUpdating/Admin logs",
    "Microsoft-Windows-FailoverClustering/DiagnosticVerbose",
];

/// The sections before the rows of a node, in a lab that began at `start`; empty for releases
/// whose logs have none.
#[must_use]
pub fn sections(plan: &Plan, node: NodeId, entries: &[Entry], start: WallTime) -> String {
    if !plan.generation.has(Feature::LogSections) {
        return String::new();
    }
    let now = WallTime(start.0 + entries.last().map_or(0, |it| it.at.as_millis()));
    let mut all = vec![("Cluster", head(plan, node, now))];
    all.extend(tables(plan));
    all.extend(EMPTY_TABLES.map(|it| (it, Vec::new())));
    all.push(("System", events(plan, node, entries, start)));
    all.extend(EMPTY_LOGS.map(|it| (it, Vec::new())));
    let mut text = String::new();
    for (name, lines) in all {
        let lines: String = lines.iter().flat_map(|it| [it, "\n"]).collect();
        let _infallible = writeln!(text, "[=== {name} ===]\n{lines}");
    }
    text + "[=== Cluster Logs ===]\n"
}

fn head(plan: &Plan, node: NodeId, now: WallTime) -> Vec<String> {
    let (name, number) = (plan.names.of_node(node), node.number());
    vec![
        format!("Build Number {}", plan.generation.build()),
        format!("Current node: name ({name}) id ({number})"),
        "UTC = localtime + time zone offset;the time zone offset of this machine is 0 minutes"
            .to_owned(),
        "The logs were generated using Coordinated Universal Time (UTC)".to_owned(),
        format!("The current time is {now}"),
    ]
}

fn tables(plan: &Plan) -> [(&'static str, Vec<String>); 8] {
    let (names, model) = (&plan.names, &plan.model);
    let resources = model.resources.values();
    let resources = resources.map(|it| {
        [
            it.name.clone(),
            it.type_name().to_owned(),
            names.of_group(it.group),
        ]
    });
    let nodes = plan
        .all()
        .iter()
        .map(|it| [names.of_node(it), it.number().to_string()]);
    let networks = plan
        .settings
        .networks
        .keys()
        .map(|it| [names.of_network(*it)]);
    let interfaces = plan.members.iter().flat_map(|member| {
        let adapters = member.machine.adapters.iter();
        adapters.map(|(on, address)| {
            [
                names.of_node(member.id),
                names.of_network(*on),
                address.to_string(),
            ]
        })
    });
    [
        (
            "Resources",
            table("ObjectName,resourceType,group", resources),
        ),
        (
            "Groups",
            table(
                "ObjectName",
                model.groups.keys().map(|it| [names.of_group(*it)]),
            ),
        ),
        ("Group Sets", Vec::new()),
        ("Resource Types", Vec::new()),
        ("Affinity Rules", Vec::new()),
        ("Nodes", table("ObjectName,id", nodes)),
        ("Networks", table("ObjectName", networks)),
        (
            "Network Interfaces",
            table("node,network,address", interfaces),
        ),
    ]
}

fn table<const N: usize>(columns: &str, rows: impl Iterator<Item = [String; N]>) -> Vec<String> {
    let quoted = |cell: String| match cell.contains([',', '"']) {
        true => format!("\"{}\"", cell.replace('"', "\"\"")),
        false => cell,
    };
    let rows = rows.map(|it| it.map(quoted).join(","));
    [columns.to_owned()].into_iter().chain(rows).collect()
}

/// They have no number here, and critical ones the level DBG.
fn events(plan: &Plan, node: NodeId, entries: &[Entry], start: WallTime) -> Vec<String> {
    let line = |entry: &Entry| {
        let What::Notice(by, notice) = &entry.what else {
            return None;
        };
        let level = match level(notice.event_id().filter(|_| *by == node)?) {
            Level::Critical => ClusterLogLevel::Debug,
            Level::Error => ClusterLogLevel::Error,
            Level::Warning => ClusterLogLevel::Warning,
            Level::Information => ClusterLogLevel::Info,
        };
        let row = ClusterLogRow {
            process: super::PROCESSES,
            thread: super::COMPONENTS,
            at: WallTime(start.0 + entry.at.as_millis()),
            level,
            component: None,
            text: notice_text(notice, &plan.names),
        };
        Some(format!("[System] {}", row.line(plan.generation)))
    };
    entries.iter().filter_map(line).collect()
}

//! The sections that precede the log rows in the file that Get-ClusterLog writes, from Windows
//! Server 2016 on.
//!
//! Source: reference section 17. The header, the section names and order, and the column names are
//! those of Windows. Windows has more columns, and GUIDs as ids.

use std::fmt::Write as _;

use base::{Feature, NodeId, Notice, WallTime};
use lab_backend::log::{Entry, EntryKind};
use lab_plan::Plan;
use top::eventlog::{ClusterLogLevel, ClusterLogRow, Level, level};

use super::events;
use super::routes::Routes;

/// The sections that Windows writes between the tables and the log rows, and that are always empty
/// in a lab.
const EMPTY_TABLES: [&str; 5] = [
    "Volumes",
    "Volume Logs",
    "SBL Disks",
    "Certificates",
    "Performance",
];
const OPERATIONAL: &str = "Microsoft-Windows-FailoverClustering/Operational logs";
const EMPTY_LOGS: [&str; 3] = [
    "Microsoft-Windows-ClusterAwareUpdating-Management/Admin logs",
    "Microsoft-Windows-ClusterAwareUpdating/Admin logs",
    "Microsoft-Windows-FailoverClustering/DiagnosticVerbose",
];

/// Returns the sections before a node's rows, for a lab that began at `start`; empty for releases
/// whose logs have none.
pub(super) fn sections(plan: &Plan, node: NodeId, entries: &[Entry], start: WallTime) -> String {
    if !plan.generation.has(Feature::LogSections) {
        return String::new();
    }
    let now = WallTime(start.0 + entries.last().map_or(0, |it| it.at.as_millis()));
    let mut all = vec![("Cluster", head(plan, node, now))];
    all.extend(tables(plan));
    all.extend(EMPTY_TABLES.map(|it| (it, Vec::new())));
    let routes = Routes {
        plan,
        start,
        me: node,
    };
    let system = |notice: &Notice| {
        let event = notice.event_id();
        Vec::from_iter(event.map(|id| (level(id), events::system(&routes, id, notice))))
    };
    let operational = |notice: &Notice| {
        let texts = events::operational(&routes, notice).into_iter();
        texts.map(|(_, text)| (Level::Information, text)).collect()
    };
    all.push(("System", event_rows(&routes, "System", entries, system)));
    let rows = event_rows(&routes, "Operational", entries, operational);
    all.push((OPERATIONAL, rows));
    all.extend(EMPTY_LOGS.map(|it| (it, Vec::new())));
    let mut text = String::new();
    for (name, lines) in all {
        let lines: String = lines.iter().flat_map(|it| [it, "\n"]).collect();
        let _infallible = writeln!(text, "[=== {name} ===]\n{lines}");
    }
    text + "[=== Cluster Logs ===]\n"
}

fn head(plan: &Plan, node: NodeId, now: WallTime) -> Vec<String> {
    let name = plan.names.of_node(node);
    let number = node.number();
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
    let names = &plan.names;
    let model = &plan.model;
    let resources = model.resources.iter().map(|(id, it)| {
        let kind = it.type_name().to_owned();
        let group = names.of_group(it.group);
        [id.0.to_string(), it.name.clone(), kind, group]
    });
    let groups = model.groups.keys().map(|id| {
        let resources = Vec::from_iter(
            model
                .of_group(*id)
                .map(|(resource, _)| resource.0.to_string()),
        );
        [id.0.to_string(), names.of_group(*id), resources.join(" ")]
    });
    let nodes = plan.all().iter().map(|it| {
        let number = it.number().to_string();
        [names.of_node(it), number.clone(), number]
    });
    let networks = plan.settings.networks.keys();
    let networks = networks.map(|it| [names.of_network(*it), it.0.to_string()]);
    let interfaces = plan.members.iter().flat_map(|member| {
        member.machine.adapters.iter().map(|(on, address)| {
            let name = format!("{} - {}", names.of_node(member.id), names.of_network(*on));
            let node = member.id.number().to_string();
            [name, node, on.0.to_string(), address.to_string()]
        })
    });
    [
        (
            "Resources",
            table("ObjectId,ObjectName,resourceType,OwnerGroup", resources),
        ),
        ("Groups", table("ObjectId,ObjectName,resources", groups)),
        ("Group Sets", Vec::new()),
        ("Resource Types", Vec::new()),
        ("Affinity Rules", Vec::new()),
        ("Nodes", table("Name,Id,NodeNumber", nodes)),
        ("Networks", table("Name,Id", networks)),
        (
            "Network Interfaces",
            table("Name,NodeId,NetworkId,Address", interfaces),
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

/// Returns the rows of a section that lists Windows events. Each row begins with the section's
/// `label`. Critical events have the level DBG in these sections.
fn event_rows(
    routes: &Routes<'_>,
    label: &str,
    entries: &[Entry],
    events: impl Fn(&Notice) -> Vec<(Level, String)>,
) -> Vec<String> {
    let mut rows = Vec::new();
    for entry in entries {
        let events = match &entry.what {
            EntryKind::Notice(by, notice) if *by == routes.me => events(notice),
            _ => continue,
        };
        rows.extend(events.into_iter().map(|(level, text)| {
            let row = ClusterLogRow {
                process: super::PROCESSES,
                thread: super::COMPONENTS,
                at: WallTime(routes.start.0 + entry.at.as_millis()),
                level: match level {
                    Level::Critical => ClusterLogLevel::Debug,
                    Level::Error => ClusterLogLevel::Error,
                    Level::Warning => ClusterLogLevel::Warning,
                    Level::Information => ClusterLogLevel::Info,
                },
                component: None,
                text,
            };
            format!("[{label}] {}", row.line(routes.plan.generation))
        }));
    }
    rows
}

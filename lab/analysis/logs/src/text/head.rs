//! Reads the metadata of a log: the head and the tables of cluster.log, and the first rows of
//! ERRORLOG.

use std::collections::BTreeMap;

use tables::cells;

use crate::store::Store;

/// Parts of the names of those sections of cluster.log that have log rows with a time. All other
/// sections hold a header or a table.
const LOGS: [&str; 5] = ["System", "logs", "Logs", "Verbose", "/"];
/// The maximum number of rows of the table Resources that are kept until the table Groups is read.
const RESOURCES_MAX: usize = 100_000;

/// The state of a file's sections.
#[derive(Default)]
pub(super) struct Head {
    /// The name of the current section; `None` if it has log rows with a time.
    table: Option<String>,
    /// Whether the rows of the current section are events.
    pub(super) has_events: bool,
    columns: Vec<String>,
    /// The names of nodes and resources, by their ids.
    names: BTreeMap<String, String>,
}

fn between<'a>(text: &'a str, before: &str, after: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(before)?;
    rest.split_once(after).map(|(inner, _)| inner)
}

impl Head {
    /// Returns whether `line` begins a section, which it then enters.
    pub(super) fn enters_section(&mut self, line: &str) -> bool {
        let name = line
            .strip_prefix("[===")
            .and_then(|it| it.strip_suffix("===]"));
        let Some(name) = name.map(str::trim) else {
            return false;
        };
        let is_log = LOGS.iter().any(|part| name.contains(part));
        self.table = (!is_log).then(|| name.to_owned());
        self.has_events = name == "System" || name.contains("/Operational");
        self.columns.clear();
        true
    }

    /// Reads a line of the head or of a table; returns false for any other line.
    pub(super) fn read(&mut self, line: &str, store: &mut Store) -> bool {
        match self.table.as_deref() {
            None | Some("Cluster") => read_head(line, store) || self.table.is_some(),
            Some(_) if self.columns.is_empty() => {
                self.columns = cells(line, b',');
                true
            }
            Some(_) => {
                self.read_row(&cells(line, b','), store);
                true
            }
        }
    }

    fn read_row(&mut self, cells: &[String], store: &mut Store) {
        let cell = |column: &str| {
            let mut columns = self.columns.iter();
            let index = columns.position(|name| name.eq_ignore_ascii_case(column))?;
            cells.get(index).map(String::as_str)
        };
        let table = self.table.as_deref().unwrap_or_default();
        let Some(name) = cell("ObjectName").or(cell("Name")) else {
            return;
        };
        let name = &store.written.of(name).to_owned();
        let mut id = None;
        match table {
            "Nodes" => {
                store
                    .names
                    .learn_node(cell("NodeNumber").unwrap_or(name), name);
                id = cell("Id").map(|id| format!("node {id}"));
            }
            "Network Interfaces" => {
                let node = cell("NodeId").and_then(|id| self.names.get(&format!("node {id}")));
                if let (Some(node), Some(address)) = (node, cell("Address")) {
                    store.names.learn_node(address, node);
                }
            }
            "Resources" => {
                let kind = cell("resourceType").and_then(|kind| store.intern(kind));
                let resource = store.intern(name);
                store.names.learn_type(resource, kind);
                id = cell("ObjectId").map(str::to_owned);
            }
            "Groups" => {
                let ids = cell("resources").unwrap_or_default().split_whitespace();
                for resource in ids.filter_map(|id| self.names.get(id)) {
                    let resource = store.intern(resource);
                    let role = store.intern(name);
                    store.names.learn_fixed_role(resource, role);
                }
            }
            _ => {}
        }
        if let Some(id) = id.filter(|id| id.len() + name.len() < 256)
            && self.names.len() < RESOURCES_MAX
        {
            self.names.insert(id, name.to_owned());
        }
    }
}

/// Reads a line of the head of cluster.log; returns false for any other line.
fn read_head(line: &str, store: &mut Store) -> bool {
    if let Some(name) = between(line, "Current node: name (", ")") {
        let number = between(line, " id (", ")");
        store.names.learn_node(number.unwrap_or(name), name);
        let file = &mut store.input().file;
        (file.node, file.is_whole) = (Some(name.to_owned()), true);
    } else if let Some(minutes) = between(line, "time zone offset of this machine is ", " ") {
        // The line gives UTC minus local time, so the sign is inverted.
        let minutes = minutes.parse::<i16>().ok();
        store.input().utc_offset = minutes.map(|minutes| -i32::from(minutes));
    } else if let Some((_, clock)) = line.split_once("The logs were generated using ") {
        store.input().is_local = Some(clock.starts_with("local"));
    } else if let Some(build) = line.strip_prefix("Build Number ") {
        store.build = build.trim().parse().ok().or(store.build);
    } else {
        return false;
    }
    true
}

/// Records the UTC offset or the node's name, if `text` is a row of ERRORLOG that gives one of
/// them.
pub(super) fn read_errorlog(text: &str, store: &mut Store) {
    if let Some((_, offset)) = text.split_once("UTC adjustment: ") {
        store.input().utc_offset = crate::parse_utc_offset(offset);
    }
    let node = between(text, "running the server is '", "'");
    let server = between(text, "Server name is '", "'").and_then(|it| it.split('\\').next());
    let known = &mut store.input().file.node;
    *known = node
        .map(str::to_owned)
        .or(known.take())
        .or(server.map(str::to_owned));
}

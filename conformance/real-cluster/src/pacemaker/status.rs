//! Parses the XML of `crm_mon`, and the elements that our script on the node, `agent.sh`, puts
//! around it.

use std::collections::BTreeMap;

use base::GroupState;
use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use super::times::{self, millis};
use super::{clones, hindrances};
use crate::look::{Adapter, Failure, Held, Look, Node, Program, Setup, Task};
use crate::states::{NodeStatus, State};

pub(super) fn setup(text: &str) -> Result<Setup, String> {
    let elements = elements(text)?;
    let has = |path| elements.iter().any(|it| it.path == path);
    let mut rings: BTreeMap<String, Vec<Adapter>> = BTreeMap::new();
    for it in elements.iter().filter(|it| it.path == "adapter") {
        let node = it.text("node");
        let address = it.text("address");
        rings
            .entry(it.text("ring"))
            .or_default()
            .push(Adapter { node, address });
    }
    let votes = elements.iter().filter(|it| it.path == "votes");
    let versions = elements.iter().filter(|it| it.path == "version");
    let uuids = elements.iter().filter(|it| it.path == "uuid");
    Ok(Setup {
        id: uuids.map(|it| it.text("is")).collect(),
        version: Vec::from_iter(versions.map(|it| it.text("is"))).join(" with "),
        holder: elements
            .iter()
            .filter(|it| it.path == "lock")
            .map(|it| it.text("holder"))
            .collect(),
        ties: elements.iter().filter_map(hindrances::tie).collect(),
        networks: rings.into_values().collect(),
        witness: if has("device") { "device" } else { "none" }.to_owned(),
        no_firewall: (!has("firewall")).then(|| "nft is missing or cannot be used".to_owned()),
        no_logon: has("manual-ssh").then(|| "the SSH server is not enabled in systemd".to_owned()),
        votes: votes.map(|it| (it.text("node"), it.number("is"))).collect(),
        settings: settings(&elements),
        times: times::all(&elements),
        ..Setup::default()
    })
}

/// Returns the settings for quorum and timing, with times in milliseconds. Absent options have the
/// defaults of corosync-qdevice(8) and pacemaker-schedulerd(7).
fn settings(elements: &[Element]) -> BTreeMap<String, u32> {
    let find = |name: &str| elements.iter().find(|it| it.text("name") == name);
    let key = |name: &str| find(name).map(|it| it.number("is"));
    let option = |names: [&str; 2]| names.into_iter().find_map(find).map(|it| it.text("value"));
    let is_off = |text: String| ["false", "no", "off", "n", "0"].contains(&&*text.to_lowercase());
    let fences = !option(["fencing-enabled", "stonith-enabled"]).is_some_and(is_off);
    let fencing = option(["fencing-timeout", "stonith-timeout"]).and_then(|it| millis(&it));
    let has_device = elements.iter().any(|it| it.path == "device");
    let device = has_device.then(|| key("quorum.device.sync_timeout").unwrap_or(30_000));
    let settings = [
        ("token", key("runtime.config.totem.token")),
        ("consensus", key("runtime.config.totem.consensus")),
        ("two_node", key("runtime.votequorum.two_node")),
        ("auto_tie_breaker", key("runtime.votequorum.atb_type")),
        ("device_votes", key("qdevice")),
        ("device_timeout", device),
        ("fencing_timeout", fences.then(|| fencing.unwrap_or(60_000))),
    ];
    let known = |(name, value): (&str, Option<u32>)| Some((name.to_owned(), value?));
    settings.into_iter().filter_map(known).collect()
}

pub(super) fn look(text: &str) -> Result<Look, String> {
    let mut look = Look::default();
    let elements = elements(text)?;
    for (at, it) in elements.iter().enumerate() {
        if it.path.ends_with("resources/clone") || it.path.ends_with("resources/bundle") {
            let later = &elements[at + 1..];
            let inner = later
                .iter()
                .take_while(|own| own.path.len() > it.path.len() && own.path.starts_with(&it.path));
            clones::take(&mut look, it, &later[..inner.count()]);
        }
        take(&mut look, it);
    }
    (look.hindrances, look.scores) = (hindrances::all(&elements), scores(&elements));
    for resource in look
        .resources
        .iter_mut()
        .filter(|it| it.state == State::Offline)
    {
        if has_failed(&elements, &look.failures, &resource.name) {
            resource.state = State::Failed;
        }
    }
    for group in &mut look.groups {
        let own = look.resources.iter().filter(|it| it.by == group.name);
        let state = GroupState::derive(own.map(|it| it.state.of_resource()));
        group.state = state.into();
    }
    Ok(look)
}

/// Returns whether a stopped resource should run, and has a failed operation.
fn has_failed(elements: &[Element], failures: &[Failure], resource: &str) -> bool {
    let disabled = |it: &Element| it.text("id") == resource && it.text("target_role") == "Stopped";
    failures.iter().any(|it| it.resource == resource) && !elements.iter().any(disabled)
}

/// Reads the promotion scores, which are attributes of nodes.
fn scores(elements: &[Element]) -> BTreeMap<(String, String), i32> {
    let mut all = BTreeMap::new();
    let mut node = String::new();
    for it in elements {
        let name = it.text("name");
        if it.path.ends_with("node_attributes/node") {
            node = name;
        } else if it.path.ends_with("node_attributes/node/attribute")
            && let Some(resource) = name.strip_prefix("master-")
        {
            let value = it.text("value").replace("INFINITY", "1000000");
            let key = (clones::primitive(resource).to_owned(), node.clone());
            all.extend(value.parse().ok().map(|score| (key, score)));
        }
    }
    all
}

fn take(look: &mut Look, it: &Element) {
    match it.path.trim_start_matches("pacemaker-result/") {
        "host" => look.host = it.text("name"),
        "service" => (look.service, look.cluster) = (true, it.text("cluster")),
        "count" => match it.text("of").as_str() {
            "Total votes" => look.votes.have = it.number("is"),
            "Quorum" => look.votes.needed = it.number("is"),
            "Expected votes" => look.votes.total = it.number("is"),
            _ => {}
        },
        "program" => look.programs.push(Program {
            resource: it.text("of"),
            process: 0,
        }),
        "failures/failure" => look.failures.extend(failure(it)),
        "fence_history/fence_event" => {
            let action = it.text("action");
            let target = it.text("target");
            let end = format!("{} {}", it.text("status"), it.text("completed"));
            let text = format!("fencing of {target} ({action}): {}", end.trim());
            look.fencings.push(text);
        }
        "summary/current_dc" => look.quorate = it.is("with_quorum"),
        "nodes/node" if it.text("type") == "member" => look.nodes.push(node(it)),
        // A fencing resource belongs to the cluster, and does not count as a role.
        "resources/resource" if it.text("resource_agent").starts_with("stonith") => {}
        "resources/group" | "resources/resource" => {
            look.groups.push(Held {
                name: it.text("id"),
                by: String::new(),
                state: State::Offline,
            });
            if it.path.ends_with("/resource") {
                look.resources
                    .extend(look.groups.last().map(|own| resource(it, own)));
            }
        }
        "resources/group/resource" => {
            look.resources
                .extend(look.groups.last().map(|group| resource(it, group)));
        }
        "resources/group/resource/node" | "resources/resource/node" => {
            if let Some(group) = look.groups.last_mut() {
                group.by = it.text("name");
            }
        }
        _ => {}
    }
}

/// Reads a failed operation. A probe fails wherever a resource is not installed or configured,
/// which harms no role.
fn failure(it: &Element) -> Option<Failure> {
    let key = it.text("op_key");
    let task = it.text("task");
    let node = it.text("node");
    let (resource, interval) = key.rsplit_once(&format!("_{task}_"))?;
    // Pacemaker 2.1 escapes a reason twice.
    let reason = format!(
        "{} {}",
        it.text("exitstatus"),
        unescaped(it.text("exitreason"))
    );
    let is_absent =
        ["not installed", "invalid parameter"].contains(&&*it.text("exitstatus").to_lowercase());
    (task != "monitor" || interval != "0" || !is_absent).then(|| Failure {
        text: format!(
            "the {task} of {resource} failed on {node} at {}: {}",
            it.text("last-rc-change"),
            reason.trim()
        ),
        resource: clones::primitive(resource).to_owned(),
        task: if task == "stop" {
            Task::Stop
        } else {
            Task::Other
        },
        node,
    })
}

fn node(it: &Element) -> Node {
    let is_member = it.is("online") && !it.is("pending") && !it.is("unclean");
    let state = match (is_member, it.is("standby")) {
        (false, _) => NodeStatus::Down,
        (true, true) => NodeStatus::Paused,
        (true, false) => NodeStatus::Up,
    };
    Node {
        name: it.text("name"),
        id: it.number("id"),
        state,
    }
}

fn resource(it: &Element, group: &Held) -> Held {
    let state = match it.text("role").as_str() {
        _ if it.is("failed") => State::Failed,
        "Started" => State::Online,
        "Starting" => State::OnlinePending,
        "Stopping" => State::OfflinePending,
        _ => State::Offline,
    };
    Held {
        name: it.text("id"),
        by: group.name.clone(),
        state,
    }
}

/// An XML element, with its path of element names.
pub(super) struct Element {
    pub(super) path: String,
    attributes: BTreeMap<String, String>,
}

impl Element {
    fn new(parent: Option<&String>, tag: &BytesStart<'_>) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let name = text(tag.name().0);
        let attributes = tag.attributes().flatten();
        Self {
            path: parent.map_or(name.clone(), |it| format!("{it}/{name}")),
            attributes: attributes
                .map(|it| (text(it.key.0), unescaped(text(&it.value))))
                .collect(),
        }
    }

    pub(super) fn text(&self, name: &str) -> String {
        self.attributes.get(name).cloned().unwrap_or_default()
    }

    pub(super) fn number(&self, name: &str) -> u32 {
        self.text(name).parse().unwrap_or_default()
    }

    pub(super) fn is(&self, name: &str) -> bool {
        self.text(name) == "true"
    }
}

/// Replaces the entities of XML. A text that has a bare `&` stays as it is.
fn unescaped(text: String) -> String {
    quick_xml::escape::unescape(&text)
        .map(String::from)
        .unwrap_or(text)
}

const DEPTH_MAX: usize = 32;

fn elements(text: &str) -> Result<Vec<Element>, String> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let mut open = Vec::new();
    let mut elements = Vec::new();
    while open.len() < DEPTH_MAX {
        match reader
            .read_event()
            .map_err(|why| format!("its status is not XML: {why}"))?
        {
            Event::Start(tag) => {
                let element = Element::new(open.last(), &tag);
                open.push(element.path.clone());
                elements.push(element);
            }
            Event::End(_) => drop(open.pop()),
            Event::Eof => return Ok(elements),
            _ => {}
        }
    }
    Err("its status is nested too deeply".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fencing_is_on_unless_it_is_switched_off_and_times_have_units() {
        let timeout = |options: &[(&str, &str)]| {
            let pair =
                |(name, value): &(&str, &str)| format!("<nvpair name='{name}' value='{value}'/>");
            let text: String = options.iter().map(pair).collect();
            setup(&text)
                .unwrap()
                .settings
                .get("fencing_timeout")
                .copied()
        };
        assert_eq!(timeout(&[]), Some(60_000));
        assert_eq!(timeout(&[("stonith-timeout", "2min")]), Some(120_000));
        assert_eq!(timeout(&[("stonith-timeout", "90")]), Some(90_000));
        assert_eq!(timeout(&[("stonith-enabled", "False")]), None);
    }
}

//! Resource types of other vendors: programs that speak the plug-in protocol.

use super::{EVENTUALLY, PROGRAM, SAMPLE, enters, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::observation::Observation;
use crate::trial::Trial;
use base::{Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_plug_in_has_a_monitor_of_its_own(),
        every_node_hears_of_virtual_servers(),
    ]
}

/// A minimal plug-in, as a sed script that answers every call with success.
const ANSWERS: &str = concat!(
    r#""/virtual-server/d;s/.*\"hello\".*/{\"say\":\"hello\",\"protocol\":1,\"type\":\"Demo\"}/;"#,
    r#"s/.*\"call\":([0-9]+).*/{\"say\":\"answer\",\"call\":\1,\"result\":\"ok\"}/""#,
);

/// The registry key in which a plug-in records the `virtual-server` lines that it reads. With such
/// a line the cluster announces that a virtual server (a network name) has come, gone or changed.
const KEY: &str = "Heard";

fn a_plug_in_has_a_monitor_of_its_own() -> Case {
    Case {
        id: "control/a-plug-in-has-a-monitor-of-its-own".into(),
        title: "A program of another vendor runs in a monitor of its own, with the usual policies"
            .into(),
        clauses: &["PLUG-1", "PLUG-2", "MON-2"],
        source: &[("1.1", Mark::Stated), ("1.5", Mark::Excerpt)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let owners = "owners: { preferred: n1 },";
            let policy = "policy: { deadlock: 60s }";
            let own = format!("type: plug-in, program: 'sed -uE {ANSWERS}', {policy}");
            let own = format!("{{ {owners} resources: {{ vault: {{ {own} }} }} }}");
            trial.form(&Lab::of(2).program_in_group(owners, "").group("own", &own))?;
            let other = trial.id(PROGRAM)?;
            let vault = trial.id("own/vault")?;
            let mark = trial.mark();
            trial.run(secs(70));
            let asked = |notice: &Notice| match notice {
                Notice::IsAliveAsked { resource, .. } => *resource == vault,
                _ => false,
            };
            let asked = trial.events(mark, asked);
            trial.check("IsAlive of the plug-in is asked", !asked.is_empty())?;
            let mark = trial.mark();
            trial.fault("{ resource: own/vault, do: hang }")?;
            trial.stays(secs(180), "the other resource runs", |seen| {
                seen.online("app")
            })?;
            trial.first(mark, "the end of its host", |notice| {
                matches!(notice, Notice::HostExited { .. })
            })?;
            let failed = trial.events(mark, enters(other, ResourceState::Failed));
            trial.equal("failures of the other resource", failed.len(), 0)?;
            let online = trial.seen().online("own");
            trial.check("the plug-in is online again", online)
        }),
    }
}

/// Returns a lab with a file server that starts offline on n1, and a recording plug-in on each of
/// three nodes.
fn recording() -> Lab {
    let key = format!("$LOOKSALIVE_REGISTRY/{KEY}.reg");
    let sed = format!(r#"exec sed -uE -e "/virtual-server/w {key}" -e {ANSWERS}"#);
    let program = format!(r#"'sh -c ''mkdir -p "$LOOKSALIVE_REGISTRY"; {sed}'''"#);
    let plug_in = format!(
        "type: plug-in, program: {program}, properties: {{ RecordIn: {KEY} }}, \
         policy: {{ checkpoints: {{ registry: {KEY} }} }}"
    );
    let server = "ip: { type: ip-address, address: 10.10.1.101 }, \
                  name: { type: network-name, name: FS1, depends: ip }";
    let server =
        format!("{{ start: false, owners: {{ preferred: [n1, n3] }}, resources: {{ {server} }} }}");
    NODES
        .iter()
        .fold(Lab::of(3).group("fs", &server), |lab, node| {
            let group =
                format!("owners: {{ possible: [{node}] }}, resources: {{ it: {{ {plug_in} }} }}");
            lab.group(&format!("on-{node}"), &format!("{{ {group} }}"))
        })
}

const NODES: [&str; 3] = ["n1", "n2", "n3"];

/// Returns the lines about the file server FS1 that the plug-in of a node has recorded.
fn recorded<'a>(seen: &'a Observation, node: &str) -> Vec<&'a str> {
    let text = seen.nodes.get(node).and_then(|it| it.registry.get(KEY));
    let lines = text.into_iter().flat_map(|it| it.lines());
    lines.filter(|line| line.contains("FS1")).collect()
}

fn line(change: &str, node: &str) -> String {
    format!(r#"{{"say":"virtual-server","name":"FS1","node":"{node}","change":"{change}"}}"#)
}

/// Asserts that the plug-ins of these nodes read these lines about FS1, and no others.
fn all_read(trial: &mut Trial<'_>, nodes: &[&str], lines: &[String]) -> Result<(), Stop> {
    let what = format!(
        "the plug-ins of {} read {}",
        nodes.join(", "),
        lines.join(" ")
    );
    trial.within(secs(60), &what, |seen| {
        nodes.iter().all(|node| recorded(seen, node) == lines)
    })
}

fn every_node_hears_of_virtual_servers() -> Case {
    Case {
        id: "control/every-node-hears-of-virtual-servers".into(),
        title: "The plug-in on every node is told when a virtual server comes, moves, changes and \
                fails over"
            .into(),
        clauses: &["PLUG-2", "PLUG-3"],
        source: &[],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.start(&recording())?;
            trial.needs(EVENTUALLY, "the plug-ins are online", |seen| {
                NODES.iter().all(|node| seen.online(&format!("on-{node}")))
            })?;
            trial.act("{ do: move, group: fs, to: n1 }")?;
            trial.needs(secs(60), "n1 has the group", |seen| {
                seen.owner("fs") == Some("n1")
            })?;
            all_read(trial, &NODES, &[])?;
            trial.act("{ do: online, group: fs }")?;
            let mut lines = vec![line("came", "n1")];
            all_read(trial, &NODES, &lines)?;
            trial.act("{ do: move, group: fs, to: n2 }")?;
            lines.extend([line("went", "n1"), line("came", "n2")]);
            all_read(trial, &NODES, &lines)?;
            let part = "{ type: generic-application, command: sleep 86400 }";
            trial.act(format!("{{ do: create, resource: fs/more, as: {part} }}"))?;
            lines.push(line("changed", "n2"));
            all_read(trial, &NODES, &lines)?;
            trial.power_off(&["n2".to_owned()])?;
            trial.within(EVENTUALLY, "the survivors read where it came", |seen| {
                let came = seen
                    .owner("fs")
                    .filter(|it| *it != "n2")
                    .map(|it| line("came", it));
                let last = |node| recorded(seen, node).pop();
                came.is_some() && [last("n1"), last("n3")] == [came.as_deref(); 2]
            })
        }),
    }
}

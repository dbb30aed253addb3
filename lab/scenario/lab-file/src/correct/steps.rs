//! Rewrites common mistakes in a step, its fault and its expectations, to offer fixes of errors.

use crate::edit::quote;
use crate::edit::text::flow;
use crate::resolve::{Actions, NodeFaults};
use crate::spelling::{letters, verb};
use crate::syntax::forms::Forms;
use crate::yaml::{Key, Node, Value};

pub(super) struct Names<'n> {
    pub(super) roles: &'n [(Key, Node)],
    pub(super) cluster: Option<&'n str>,
    pub(super) root: &'n Node,
}

impl Names<'_> {
    fn has(&self, section: &str, name: &str) -> bool {
        let mut names = self.root.child(section).into_iter();
        names.any(|it| it.child(name).is_some())
    }

    fn is_role(&self, name: &str) -> bool {
        self.roles
            .iter()
            .any(|(role, _)| role.text.eq_ignore_ascii_case(name))
    }
}

pub(super) fn step(step: &mut Node, names: &Names<'_>) {
    for key in ["wait", "sleep"] {
        let time = step.child(key).and_then(Node::text).and_then(duration);
        time.map(|it| step.replace(key, &format!("run: {it}")));
    }
    for key in ["action", "do"] {
        let keys = step.child(key).filter(|it| it.child("do").is_some());
        keys.map(Node::inner).map(|it| step.replace(key, &it));
    }
    if step.child("do").is_none() && step.child("fault").is_none() {
        verb_as_key(step, names);
    }
    if ends_the_only_fault(step, names) {
        step.replace("fault", "do: heal");
    }
    if let Some(fault) = step.child_mut("fault") {
        self::fault(fault, names);
    }
    if let Some(keys) = step
        .child("fault")
        .filter(|it| is_action(it))
        .map(Node::inner)
    {
        step.replace("fault", &keys);
    }
    action(step);
    match step.child_mut("expect") {
        Some(Node {
            value: Value::List(all),
            ..
        }) => all.iter_mut().for_each(|it| expectation(it, names)),
        Some(one) => expectation(one, names),
        None => {}
    }
}

/// Returns a duration as lab files write it, also for one such as `10 minutes`.
fn duration(text: &str) -> Option<String> {
    let short = text.split_once(' ').and_then(|(number, unit)| {
        let units = ["second", "minute", "hour"].into_iter();
        let unit = units
            .into_iter()
            .find(|it| *it == unit.trim_end_matches('s'))?;
        Some(format!("{number}{}", &unit[..1]))
    });
    let text = short.unwrap_or_else(|| text.to_owned());
    crate::parse_duration(&text).is_ok().then_some(text)
}

/// Returns whether a step is meant to undo the fault of an array, witness or path, and no other
/// fault can be in force, so that `heal` does the same.
fn ends_the_only_fault(step: &Node, names: &Names<'_>) -> bool {
    const UNDOES: [&str; 6] = ["poweron", "restore", "reachable", "online", "up", "heal"];
    let target = |step: &Node| {
        let keys = ["array", "witness", "path"].into_iter();
        keys.filter_map(|key| Some((key, step.child("fault")?.yaml_of(key)?)))
            .next()
    };
    let undoes = |it: &Node| UNDOES.contains(&&*it.word_of("do"));
    let is_harmless = |other: &Node| match other.child("fault") {
        Some(_) => target(other) == target(step),
        None => {
            let mut keys = other.entries().iter();
            keys.all(|(key, _)| ["run", "expect", "name"].contains(&key.text.as_str()))
        }
    };
    let all = names.root.child("scenario").map_or(&[][..], Node::items);
    let earlier = all
        .iter()
        .rev()
        .filter(|it| it.span.start < step.span.start);
    let mut open = earlier.take_while(|it| it.word_of("do") != "heal");
    step.child("fault").is_some_and(undoes) && target(step).is_some() && open.all(is_harmless)
}

/// Corrects `drain: n1` and `move: { role: web }`.
fn verb_as_key(step: &mut Node, names: &Names<'_>) {
    let new = step.entries().iter().find_map(|(key, value)| {
        let keys = match value.text() {
            None => value.inner(),
            Some(name) if names.is_role(name) => format!("role: {}", flow(value)),
            Some(_) if value.is_null() || value.is_word("true") => String::new(),
            Some(_) => format!("node: {}", flow(value)),
        };
        let new = match verb(&key.text, Actions::forms()) {
            Some(word) => format!("do: {word}, {keys}"),
            None if keys.starts_with("node:") => {
                format!(
                    "fault: {{ {keys}, do: {} }}",
                    verb(&key.text, NodeFaults::forms())?
                )
            }
            None => return None,
        };
        Some((key.text.clone(), new))
    });
    new.map(|(key, new)| step.replace(&key, &new));
}

/// Returns whether a fault is really an administrator's action. `start` may mean `power-on`.
fn is_action(fault: &Node) -> bool {
    let word = fault.child("do").and_then(Node::text).unwrap_or_default();
    let is_own = |key: &Key| {
        ["do", "node", "role", "to", "failback", "force-quorum"].contains(&key.text.as_str())
    };
    (verb(word, Actions::forms()).is_some() || action_for(word).is_some())
        && verb(word, NodeFaults::forms()).is_none()
        && !["start", "fail"].contains(&word)
        && fault.entries().iter().all(|(key, _)| is_own(key))
}

fn action_for(word: &str) -> Option<&'static str> {
    match &*letters(word) {
        "forcequorum" => Some("do: start, force-quorum: true"),
        "startservice" => Some("do: start"),
        _ => None,
    }
}

fn action(step: &mut Node) {
    let Some(word) = step.child("do").and_then(Node::text).map(str::to_owned) else {
        return;
    };
    if let Some(new) = action_for(&word) {
        step.replace("do", new);
    } else if word == "move" && step.child("allow-data-loss").is_some() {
        step.replace("do", "do: failover");
    } else if let Some((cmdlet, parameters)) = word.split_once(" -") {
        let parameter = |it: &str| match it.trim().split_once(' ') {
            Some((name, value)) => format!("{name}: {}", quote(value.trim_matches(['\'', ' ']))),
            None => format!("{}: true", it.trim()),
        };
        let keys = Vec::from_iter(parameters.split(" -").map(parameter)).join(", ");
        if verb(&word, Actions::forms()).is_none() && verb(cmdlet, Actions::forms()).is_some() {
            step.replace("do", &format!("do: {cmdlet}, {keys}"));
        }
    } else if verb(&word, Actions::forms()).is_none()
        && verb(&word, NodeFaults::forms()).is_some()
        && let Some(node) = step.yaml_of("node")
    {
        let time = step.yaml_of("for").map(|it| format!(", for: {it}"));
        let time = time.unwrap_or_default();
        if step.replace(
            "do",
            &format!("fault: {{ node: {node}, do: {word}{time} }}"),
        ) {
            step.remove("node");
            step.remove("for");
        }
    }
}

fn fault(fault: &mut Node, names: &Names<'_>) {
    let word = fault.word_of("do");
    let node = fault.yaml_of("node");
    let is_cut = ["down", "disconnect", "unplug", "drop", "disable"].contains(&&*word);
    let is_link = is_cut || ["up", "plugin", "reconnect", "connect", "enable"].contains(&&*word);
    fault.rename("storage", "array");
    let text = |key| fault.child(key).and_then(Node::text);
    if let Some((node, network)) = text("node").zip(text("network")).filter(|_| is_link) {
        let nic = quote(&format!("{node}/{network}"));
        fault.replace("node", &format!("nic: {nic}"));
        fault.remove("network");
        fault.replace("do", if is_cut { "do: down" } else { "do: up" });
    } else if let Some((node, array)) = node.zip(fault.yaml_of("array")).filter(|_| is_cut) {
        fault.replace("node", &format!("path: {{ array: {array}, from: {node} }}"));
        fault.remove("array");
        fault.replace("do", "do: drop");
    } else if let Some((role, resource)) = text("role").zip(text("resource")) {
        let path = quote(&format!(
            "{role}/{}",
            resource.rsplit('/').next().unwrap_or(resource)
        ));
        fault.replace("resource", &format!("resource: {path}"));
        fault.remove("role");
    }
    if fault.child("resource").is_some() && ["crash", "kill"].contains(&&*word) {
        fault.replace("do", "do: fail");
    }
    let witness = fault
        .child("witness")
        .and_then(Node::text)
        .unwrap_or_default();
    let is_named = names.has("nodes", witness) || names.has("endpoints", witness);
    if ["share", "cloud", "disk", "fileshare"].contains(&&*letters(witness)) && !is_named {
        fault.replace("witness", "witness: all");
    }
    let sides = ["between", "groups", "sides"].into_iter();
    if let Some((key, sides)) = sides.filter_map(|it| Some((it, fault.child(it)?))).next()
        && word == "partition"
    {
        let side = |it: &Node| match it.text() {
            Some(name) if names.has("sites", name) => format!("site({name})"),
            _ => flow(it),
        };
        let sides = Vec::from_iter(sides.items().iter().map(side)).join(", ");
        fault.replace(key, &format!("partition: {{ between: [{sides}] }}"));
        fault.remove("do");
    }
}

fn expectation(claim: &mut Node, names: &Names<'_>) {
    if claim.child("role").is_some() {
        let node = claim.child("node").and_then(Node::text).unwrap_or_default();
        if node == "same" && !names.has("nodes", node) {
            claim.replace("node", "node: unchanged");
        } else if let Some(other) = node.strip_prefix("not ").map(quote) {
            claim.replace("node", &format!("node: {{ not: {other} }}"));
        }
    }
    let has_quorum = |word: &str| match word {
        "true" | "yes" | "up" | "online" | "running" | "quorate" | "quorum" | "held" | "kept" => {
            Some("cluster: quorate")
        }
        "false" | "no" | "down" | "offline" | "lost" => Some("cluster: not-quorate"),
        _ => None,
    };
    if let Some(new) = has_quorum(&claim.word_of("quorum")) {
        claim.replace("quorum", new);
    } else if names
        .cluster
        .is_some_and(|it| letters(it) == claim.word_of("cluster"))
    {
        for key in ["is", "has"] {
            if let Some(new) = has_quorum(&claim.word_of(key)) {
                claim.replace("cluster", new);
                claim.remove(key);
            }
        }
    }
}

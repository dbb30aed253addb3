//! Reads the verbs and cmdlets of Windows as the `do` of a step, or suggests the step to write.

use super::vocabulary::{VERBS, only};
use super::{letters, preferred};
use crate::resolve::{Actions, NodeFaults};
use crate::syntax::fields::KeySpec;
use crate::syntax::forms::{Form, Forms};
use crate::yaml::{Node, Value};

/// Returns the keyword of these forms that a word or cmdlet stands for.
pub(crate) fn verb(word: &str, forms: &[Form]) -> Option<&'static str> {
    let known = Vec::from_iter(
        forms
            .iter()
            .map(|it| it.keyword)
            .filter(|it| !it.is_empty()),
    );
    let exact = known.iter().copied().find(|it| *it == word);
    exact
        .or_else(|| VERBS.find(word, &known))
        .or_else(|| only(of_cmdlet(word, forms).map(|it| it.keyword)))
}

/// Returns the forms whose help names exactly this cmdlet, with its switches.
fn of_cmdlet<'f>(word: &str, forms: &'f [Form]) -> impl Iterator<Item = &'f Form> + use<'f> {
    let typed = letters(word);
    // Set-ClusterOwnerNode replaces the owners, which `own` adds to.
    forms.iter().filter(move |form| {
        form.keyword != "own"
            && form
                .about
                .split_once("Windows:")
                .is_some_and(|(_, cmdlets)| letters(cmdlets) == typed)
    })
}

/// Respells the `do` of a step, and the keys whose meaning depends on it.
pub(super) fn respell_action(step: &mut Node) {
    take_switches(step);
    let Some(word) = step.child("do").and_then(Node::text) else {
        return;
    };
    let Some(keyword) = verb(word, Actions::forms()) else {
        return;
    };
    if letters(word).ends_with("vm") {
        // Hyper-V's cmdlets name the guest, which is also the name of its role.
        for key in ["vm", "vmname", "group", "name"] {
            step.rename(key, "role");
        }
    } else if keyword != word
        && let Some(form) = of_cmdlet(word, Actions::forms()).next()
    {
        use_parameters(step, form);
    } else if letters(word).ends_with("role") {
        step.rename("name", "role");
    }
    let is_of_role = step.child("node").is_none()
        && ["role", "group", "resource"]
            .iter()
            .any(|it| step.child(it).is_some());
    let keyword = match keyword {
        "start" if is_of_role => "online",
        "stop" if is_of_role => "offline",
        other => other,
    };
    if let Some(node) = step.child_mut("do").filter(|it| !it.is_text(keyword)) {
        *node = node.with_text(keyword);
    }
    if matches!(keyword, "migrate" | "move" | "online" | "offline") {
        step.rename("vm", "role");
    }
    if let Some(failback) = step.child_mut("failback") {
        let yes = failback.with_text("true");
        let is_by_policy = failback.is_word("policy");
        if is_by_policy || failback.is_word("immediate") {
            failback.clone_from(&yes);
        }
        if is_by_policy {
            step.add(&["by-policy"], yes.span, yes);
        }
    }
}

/// Moves the switches that make a cmdlet another action, such as `Drain: $true`, into its `do`.
fn take_switches(step: &mut Node) {
    let Some(mut cmdlet) = step.child("do").and_then(Node::text).map(str::to_owned) else {
        return;
    };
    if of_cmdlet(&cmdlet, Actions::forms()).next().is_none() {
        return;
    }
    if let Value::Map(entries) = &mut step.value {
        entries.retain(|(key, value)| {
            let with = format!("{cmdlet} -{}", key.text);
            let is_switch = of_cmdlet(&with, Actions::forms()).next().is_some();
            if is_switch && value.is_word("true") {
                cmdlet = with;
            }
            !(is_switch && (value.is_word("true") || value.is_word("false")))
        });
    }
    if let Some(node) = step.child_mut("do") {
        *node = node.with_text(&cmdlet);
    }
}

/// Reads a cmdlet's `-Name` as its object, and the `-Node` of a move as its target.
fn use_parameters(step: &mut Node, form: &Form) {
    let takes = |key| form.keys.iter().any(|it| it.is(key));
    if takes("to") && !takes("node") {
        step.rename("node", "to");
    }
    if let Some(object) = form.keys.first().map(KeySpec::key)
        && step.child(&object).is_none()
    {
        step.rename("name", preferred(&object));
    }
}

/// Returns a hint that shows the equivalent step, if `text` begins with a PowerShell cmdlet. The
/// cmdlet is looked up in the steps' help texts, which name it after "Windows:".
pub(crate) fn instead_of_cmdlet(text: &str) -> Option<String> {
    let first = text.split_whitespace().next();
    let cmdlet = first.filter(|it| it.contains('-'))?;
    step_for(cmdlet, |form| {
        let windows = form
            .about
            .split_once("Windows:")
            .map_or("", |(_, cmdlets)| cmdlets);
        let mut words = windows.split([' ', ',', '.']);
        words.any(|it| it.eq_ignore_ascii_case(cmdlet))
    })
}

/// Returns a hint for a `do` verb that is used as a key, or in the wrong kind of step.
pub(crate) fn instead_of_verb(verb: &str) -> Option<String> {
    step_for(verb, |form| form.keyword == verb)
}

fn step_for(word: &str, does_it: impl Fn(&&Form) -> bool) -> Option<String> {
    let actions = Actions::forms().iter().filter(&does_it);
    let actions = actions.map(|it| format!("`{{ {} }}`", it.example()));
    let faults = NodeFaults::forms().iter().filter(&does_it);
    let faults = faults.map(|it| format!("`fault: {{ node: …, {} }}`", it.example()));
    let waits = ["start-sleep", "sleep", "wait"].contains(&word.to_lowercase().as_str());
    let wait = waits.then(|| "`run: 30s`".to_owned());
    let steps: Vec<String> = actions.chain(faults).chain(wait).collect();
    (!steps.is_empty()).then(|| format!("the step for {word} is {}", steps.join(" or ")))
}

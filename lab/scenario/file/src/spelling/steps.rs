//! Suggests the step to write for a cmdlet name or a misplaced verb.

use crate::resolve::{Actions, NodeFaults};
use crate::syntax::forms::{Form, Forms};

/// Returns a hint that shows the equivalent step, if `text` begins with a PowerShell cmdlet. The
/// cmdlet is looked up in the steps' help texts, which name it after "Windows:".
pub(crate) fn instead_of_cmdlet(text: &str) -> Option<String> {
    let first = text.split_whitespace().next();
    let cmdlet = first.filter(|it| it.contains('-'))?;
    step_for(cmdlet, |form| {
        let windows = form.about.split_once("Windows:").map_or("", |it| it.1);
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

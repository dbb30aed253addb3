//! The step that does what a cmdlet does.

use crate::resolve::{Actions, NodeFaults};
use crate::syntax::forms::{Form, Forms};

/// What to write, if a text begins with a cmdlet that the documentation of a step names.
pub(crate) fn instead_of_cmdlet(text: &str) -> Option<String> {
    let cmdlet = text
        .split_whitespace()
        .next()
        .filter(|it| it.contains('-'))?;
    let names_it = |form: &&Form| {
        let windows = form.about.split_once("Windows:").map_or("", |it| it.1);
        let mut words = windows.split([' ', ',', '.']);
        words.any(|it| it.eq_ignore_ascii_case(cmdlet))
    };
    let actions = Actions::forms().iter().filter(names_it);
    let actions = actions.map(|it| format!("`{{ {} }}`", it.example()));
    let faults = NodeFaults::forms().iter().filter(names_it);
    let faults = faults.map(|it| format!("`fault: {{ node: …, {} }}`", it.example()));
    let steps: Vec<String> = actions.chain(faults).collect();
    (!steps.is_empty()).then(|| format!("the step for {cmdlet} is {}", steps.join(" or ")))
}

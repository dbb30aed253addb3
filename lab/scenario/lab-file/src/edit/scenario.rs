//! Removes or shortens the scenario in a lab's text, whatever the layout of its YAML.

use super::Document;
use crate::source::{Source, Span};
use crate::write;
use crate::yaml::{self, Node, Value};

/// Removes the scenario. A new `scenario:` key can be appended to the returned text.
///
/// # Errors
/// It is not valid YAML.
pub fn without_scenario(lab: &str) -> Result<String, String> {
    let mut document = Document::as_written(lab)?;
    document.remove(&["scenario"]);
    document.remove(&["+scenario"]);
    let text = document.text();
    let longer = yaml::parse(&Source::new("", format!("{text}scenario: []\n")));
    Ok(
        match longer.is_ok_and(|it| it.child("scenario").is_some()) {
            true => text,
            false => write::yaml(&document.root),
        },
    )
}

/// Returns a step with the expectations that are about a whole run, whatever its faults: those with
/// `always` before the first fault or action, and the upper limits of clients that stand alone.
/// The text is a YAML list, indented by two spaces; it is empty if there is none.
///
/// # Errors
/// It is not valid YAML.
pub fn lasting_expectations(lab: &str) -> Result<String, String> {
    let lasting = lasting(lab)?;
    if lasting.is_empty() {
        return Ok(String::new());
    }
    let list = Node {
        value: Value::List(lasting),
        span: Span::default(),
    };
    let lines: String = write::yaml(&list)
        .lines()
        .flat_map(|it| ["      ", it, "\n"])
        .collect();
    Ok(format!("  - expect:\n{lines}"))
}

/// Returns the workloads that [`lasting_expectations`] are about.
///
/// # Errors
/// It is not valid YAML.
pub fn lasting_workloads(lab: &str) -> Result<Vec<String>, String> {
    let name = |claim: &Node| Some(claim.child("workload")?.text()?.to_owned());
    Ok(lasting(lab)?.iter().filter_map(name).collect())
}

fn lasting(lab: &str) -> Result<Vec<Node>, String> {
    let (_, root) = crate::parse_whole(lab)?;
    let mut lasting = Vec::new();
    if let Some(steps) = root.child("scenario") {
        collect_lasting(steps, &mut false, &mut lasting);
    }
    Ok(lasting)
}

fn collect_lasting(steps: &Node, has_disturbed: &mut bool, lasting: &mut Vec<Node>) {
    for step in items(steps)
        .iter()
        .filter(|it| it.child("backends").is_none())
    {
        let disturbs = ["fault", "do"].iter().any(|it| step.child(it).is_some());
        *has_disturbed |= disturbs;
        for one in step.child("expect").into_iter().flat_map(items) {
            let is_limit = one
                .child("pause")
                .is_some_and(|it| it.child("at-least").is_none());
            let is_always = one.child("always").is_some() && one.child("exec").is_none();
            if (is_always && !*has_disturbed) || (is_limit && !is_always && !disturbs) {
                let mut one = one.clone();
                one.retain(|it| !["within", "for", "once"].contains(&it.text.as_str()));
                *super::entry(&mut one, "always") = step.with_text("true");
                lasting.push(one);
            }
        }
        for inner in ["steps", "serial", "parallel", "then"]
            .iter()
            .filter_map(|it| step.child(it))
        {
            collect_lasting(inner, has_disturbed, lasting);
        }
        *has_disturbed |= ["repeat", "for-each", "random", "drill"]
            .iter()
            .any(|it| step.child(it).is_some());
    }
}

fn items(node: &Node) -> &[Node] {
    match &node.value {
        Value::List(items) => items,
        _ => std::slice::from_ref(node),
    }
}

/// Removes all steps of the scenario but the first.
///
/// # Errors
/// It is not valid YAML.
pub fn with_first_step(lab: &str) -> Result<String, String> {
    let (_, mut root) = crate::parse_whole(lab)?;
    if let Value::List(steps) = &mut super::entry(&mut root, "scenario").value {
        steps.truncate(1);
    }
    Ok(write::yaml(&root))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_but_the_scenario_stays() {
        let file = "lab: 6 # old\nscenario:\n- run: 1s\n# about the end\n- run: 2s\nreport: {}\n";
        assert_eq!(
            without_scenario(file).unwrap(),
            "lab: 6 # old\nreport: {}\n"
        );
    }

    #[test]
    fn the_scenario_is_found_in_any_layout() {
        for file in [
            "{ lab: 6, scenario: [run: 1s, run: 2s] }",
            "  lab: 6\n  \"scenario\": [run: 1s, run: 2s]\n",
            "lab: 6\n+scenario: [run: 1s, run: 2s]\n...\n",
        ] {
            assert_eq!(without_scenario(file).unwrap(), "lab: 6\n", "{file}");
            let first = "lab: 6\nscenario:\n  -\n    run: 1s\n";
            assert_eq!(with_first_step(file).unwrap(), first, "{file}");
        }
    }
}

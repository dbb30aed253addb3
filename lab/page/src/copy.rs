//! Writes a lab file that repeats a run: the original lab, with a scenario of the run's faults and
//! operations at their times.

use std::fmt::Write;

use base::GroupState;
use lab_backend::observation::Observation;
use lab_file::edit::quote;
use lab_file::model::{Action, Ending, Lab, ObjectKind, Operation, Step as LabStep, StepKind};
use lab_plan::Names;
use lab_report::report::{RunReport, Step, StepType, Verdict};

/// The comment above the generated expectations, which describe the run's final state.
const HINT: &str = "  # This is what came of it. Change it to what must be true.\n";

/// Returns the text of the lab file that repeats a run.
pub(crate) fn lab_file(lab: &Lab, report: &RunReport, end: &Observation, names: &Names) -> String {
    // The text has already been parsed, so it is valid YAML.
    let mut text = lab_file::edit::without_scenario(&lab_file::secrets::redacted(&lab.text).text)
        .unwrap_or_default();
    let _ = writeln!(text, "scenario:");
    let mut now = 0;
    let done = report.steps.iter();
    let done = done.filter(|row| matches!(row.step, StepType::Fault | StepType::Do));
    for row in done {
        wait(&mut text, &mut now, micros(row.at.0));
        let _ = match row.step {
            StepType::Fault => writeln!(text, "  - fault:{}", fault_text(&lab.text, row)),
            _ => {
                let step = action_of(&lab.scenario, row);
                let owner = step.and_then(|it| owner(it.0)).unwrap_or_default();
                let wait = wait_key(row, step.map(|it| it.1));
                writeln!(text, "  - {{ do: {}{owner}{wait} }}", row.text)
            }
        };
        now = now.max(micros(row.until.0));
    }
    wait(&mut text, &mut now, micros(report.elapsed.0));
    text.push_str(HINT);
    let _ = writeln!(text, "  - expect:");
    for (group, seen) in &end.groups {
        let name = names.of_group(*group);
        let of_file = lab.group(&name).is_some();
        let state = seen.state.and_then(state_word).filter(|_| of_file);
        if let Some(state) = state {
            let owner = end.owner(*group).map(|node| names.of_node(node));
            let owner = owner.filter(|_| state == "online");
            let owner = owner.map_or(String::new(), |owner| format!(", node: {owner}"));
            let name = quote(&name);
            let _ = writeln!(text, "      - {{ role: {name}, is: {state}{owner} }}");
        }
    }
    let quorum = if end.quorate().is_empty() {
        "not-quorate"
    } else {
        "quorate"
    };
    let _ = writeln!(text, "      - {{ cluster: {quorum} }}");
    let out = end.nodes.iter().filter(|it| !it.1.quorate);
    let out: Vec<String> = out.map(|it| names.of_node(*it.0)).collect();
    if !out.is_empty() && !end.quorate().is_empty() {
        let out = out.join(", ");
        let _ = writeln!(
            text,
            "      - {{ cluster: quorate, where: [{out}], is: false }}"
        );
    }
    text
}

fn state_word(state: GroupState) -> Option<&'static str> {
    Some(match state {
        GroupState::Online => "online",
        GroupState::Offline => "offline",
        GroupState::Failed => "failed",
        GroupState::PartialOnline => "partial-online",
        GroupState::Pending => return None,
    })
}

/// Returns the YAML key and value that name the object whose property an action sets. They are
/// needed because the action's row in the run's report omits them.
fn owner(action: &Action) -> Option<String> {
    let Operation::SetProperty { target, .. } = action.operation()? else {
        return None;
    };
    let (key, name) = (target.kind.label(), target.name.as_ref()?);
    Some(match target.kind {
        ObjectKind::Node | ObjectKind::Network => format!(", {key}: {name}"),
        _ => format!(", {key}: {}", quote(name)),
    })
}

/// Returns the `wait` key that makes a step wait as it did in the run. An action that the user
/// added by hand, which has no `ending`, did not wait; nor did a step that such an action
/// interrupted.
fn wait_key(row: &Step, ending: Option<Ending>) -> &'static str {
    let is_operation = !["heal", "exec"].iter().any(|it| row.text.starts_with(it));
    match ending.unwrap_or(Ending::Accepted) {
        Ending::Any | Ending::Fails(_) | Ending::Refused(_) => "",
        Ending::Succeeds if row.verdict != Verdict::Inconclusive => "",
        _ if is_operation => ", wait: false",
        _ => "",
    }
}

/// Finds the scenario's action that a row of the report belongs to.
fn action_of<'s>(steps: &'s [LabStep], row: &Step) -> Option<(&'s Action, Ending)> {
    let is_it =
        |step: &LabStep| (step.position.line, step.position.column) == (row.line, row.column);
    steps.iter().find_map(|step| match &step.kind {
        StepKind::Do(action, ending) if is_it(step) => Some((action, *ending)),
        StepKind::Serial(steps)
        | StepKind::Parallel(steps)
        | StepKind::Repeat { steps, .. }
        | StepKind::When { steps, .. }
        | StepKind::Ask { steps, .. } => action_of(steps, row),
        _ => None,
    })
}

/// Appends a `run` step that advances `now` to `until`, both in microseconds.
fn wait(text: &mut String, now: &mut u64, until: u64) {
    if let Some(span @ 1..) = until.checked_sub(*now) {
        let (millis, micros) = (span / 1_000, span % 1_000);
        let _ = match micros {
            0 => writeln!(text, "  - run: {millis}ms"),
            _ => writeln!(text, "  - run: {millis}.{micros:03}ms"),
        };
        *now = until;
    }
}

#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "times of a run are positive and short"
)]
fn micros(millis: f64) -> u64 {
    (millis * 1e3).round() as u64
}

/// Returns the fault of a report's row as the YAML that follows `fault:`.
fn fault_text(file: &str, row: &Step) -> String {
    let is_whole = row.text.starts_with('{') && row.text.ends_with('}');
    let written = mapping_at(file, row.line, row.column).filter(|_| !is_whole);
    written.unwrap_or_else(|| format!(" {}", row.text))
}

/// Returns the text of the mapping that begins at a line and column, in braces or as a block.
fn mapping_at(file: &str, line: u32, column: u32) -> Option<String> {
    let (line, column) = (usize::try_from(line).ok()?, usize::try_from(column).ok()?);
    let (line, column) = (line.checked_sub(1)?, column.checked_sub(1)?);
    let mut lines = file.lines().skip(line);
    let first: String = lines.next()?.chars().skip(column).collect();
    if first.starts_with('{') {
        let rest = lines.map(|line| format!(" {}", line.trim()));
        return braced(&std::iter::once(first).chain(rest).collect::<String>());
    }
    let indent = " ".repeat(column);
    let block = lines.map_while(|line| line.strip_prefix(&indent).map(str::to_owned));
    let block = std::iter::once(first).chain(block);
    Some(block.map(|line| format!("\n      {line}")).collect())
}

/// Returns a text up to the brace that closes its first opening brace.
fn braced(text: &str) -> Option<String> {
    let mut depth = 0;
    let end = text.char_indices().find(|(_, one)| {
        depth += match one {
            '{' => 1,
            '}' => -1,
            _ => 0,
        };
        depth == 0
    });
    Some(format!(" {}", text.get(..=end?.0)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mapping_is_found_in_the_file_whole() {
        let file = "a:\n  - fault: { node: n1,\n      do: power-off } # gone\n";
        let found = mapping_at(file, 2, 12);
        assert_eq!(found.as_deref(), Some(" { node: n1, do: power-off }"));
        let file = "a:\n  - fault:\n      node: n1\n      do: power-off\n    expect: x\n";
        let found = mapping_at(file, 3, 7);
        assert_eq!(
            found.as_deref(),
            Some("\n      node: n1\n      do: power-off")
        );
    }

    #[test]
    fn what_a_scenario_sets_is_set_again_of_the_same_thing() {
        let text = "lab: 6\nname: small\nnetworks: { lan: { subnet: 10.1.0.0/24 } }\n\
                    nodes: { n1: { networks: [lan] } }\n\
                    cluster:\n  name: C\n  address: 10.1.0.100\n  groups:\n    \"SQL: A\":\n\
                    \x20     resources: { p: { type: generic-application, command: p } }\n\
                    scenario:\n  - expect: { group: \"SQL: A\", is: online, within: 60s }\n\
                    \x20 - { do: set, property: FailoverThreshold, value: 3, group: \"SQL: A\" }\n";
        let run_request = crate::RunRequest {
            lab: text.to_owned(),
            ..crate::RunRequest::default()
        };
        let copy = run_request.play(&|| true).unwrap().copy;
        let set = r#"{ do: set, property: FailoverThreshold, value: 3, group: "SQL: A" }"#;
        assert!(copy.contains(set), "{copy}");
        assert!(copy.contains(r#"{ role: "SQL: A", is: "#), "{copy}");
        let again = lab_file::check("the copy", copy.as_bytes());
        assert!(
            again.is_good(),
            "{}",
            lab_file::render::render(&again, false)
        );
    }
}

//! Writes a lab file that repeats a run: the original lab, with a scenario of the run's faults and
//! operations at their times.

use std::time::Duration;

use base::GroupState;
use lab_backend::millis::Millis;
use lab_backend::observation::Observation;
use lab_file::model::{Action, Claim, ClusterState, Ending, Lab, Selector, SimpleStep, Timing};
use lab_file::secrets::redacted;
use lab_file::write;
use lab_plan::Names;
use lab_report::report::{RunReport, Verdict};

/// The comment above the generated expectations, which describe the run's final state.
const HINT: &str = "  # This is what came of it. Change it to what must be true.\n";

/// Returns the text of the lab file that repeats a run.
///
/// # Errors
/// The text of the lab is not YAML.
pub(crate) fn lab_file(
    lab: &Lab,
    report: &RunReport,
    end: &Observation,
    names: &Names,
) -> Result<String, String> {
    let original = redacted(&lab.text);
    let head = lab_file::edit::without_scenario(&original.text)?;
    let steps = steps(report);
    let claims = outcome(&|role| is_declared(role, lab, &steps), end, names).into_iter();
    let steps = write::steps(steps.iter().map(SimpleStep::yaml));
    let expect = write::steps([write::expect(
        claims.map(|claim| (claim, Timing::SETTLED)),
        "role",
    )]);
    let scenario = steps + HINT + &expect;
    // The values of secret variables have been filled into the steps.
    Ok(format!(
        "{head}scenario:\n{}",
        original.masks.hide(&scenario)
    ))
}

/// Returns the faults and actions of a run, with the waits between them and after the last.
fn steps(report: &RunReport) -> Vec<SimpleStep> {
    let mut steps = Vec::new();
    // The scenario has begun when the cluster had formed, and so will that of the copy.
    let mut now = report.began.duration();
    for row in report.steps.iter().filter(|row| !row.done.is_empty()) {
        steps.extend(wait(now, row.at));
        steps.extend(row.done.iter().map(|step| repeated(step, row.verdict)));
        let has_waited = !row.verdict.is_problem();
        now = now.max(if has_waited { row.until } else { row.at }.duration());
    }
    steps.extend(wait(now, report.elapsed));
    steps
}

fn wait(from: Duration, until: Millis) -> Option<SimpleStep> {
    // Reports give times to the microsecond; the rest is the error of floating point.
    let micros = (until.duration().saturating_sub(from).as_nanos() + 500) / 1_000;
    let span = Duration::from_micros(micros.try_into().unwrap_or(u64::MAX));
    (!span.is_zero()).then_some(SimpleStep::Run(span))
}

/// Returns a step of the run as the copy has it.
fn repeated(step: &SimpleStep, verdict: Verdict) -> SimpleStep {
    match step.clone() {
        // It was refused or interrupted, which must not keep the copy from its expectations.
        SimpleStep::Do(action, _)
            if verdict.is_problem() && !matches!(action, Action::Exec { .. }) =>
        {
            SimpleStep::Do(action, Ending::Any)
        }
        step => step,
    }
}

/// Returns whether the copy may name a role.
fn is_declared(role: &str, lab: &Lab, steps: &[SimpleStep]) -> bool {
    let creates = |step: &SimpleStep| match step {
        SimpleStep::Do(Action::CreateGroup { group, .. }, _) => group.name == role,
        _ => false,
    };
    lab.group(role).is_some() || steps.iter().any(creates)
}

/// Returns the claims that describe the end of a run.
fn outcome(is_declared: &dyn Fn(&str) -> bool, end: &Observation, names: &Names) -> Vec<Claim> {
    let mut claims = Vec::new();
    for (&group, seen) in &end.groups {
        let name = names.of_group(group);
        let Some(state) = seen.state else { continue };
        // A pending role has no outcome yet.
        if state == GroupState::Pending || !is_declared(&name) {
            continue;
        }
        let owner = end.owner(group).filter(|_| state == GroupState::Online);
        let owner = owner.map(|node| Selector::Name(names.of_node(node)));
        claims.push(Claim::of_roles(Selector::Name(name), Some(state), owner));
    }
    let cluster = |is, at| Claim::Cluster { is, at };
    if end.quorate().is_empty() {
        claims.push(cluster(ClusterState::NotQuorate, None));
        return claims;
    }
    claims.push(cluster(ClusterState::Quorate, None));
    let outside = end.nodes.iter().filter(|(_, seen)| !seen.quorate);
    let outside = Vec::from_iter(outside.map(|(&node, _)| names.of_node(node)));
    if !outside.is_empty() {
        claims.push(cluster(
            ClusterState::NotQuorate,
            Some(Selector::of_names(outside)),
        ));
    }
    claims
}

#[cfg(test)]
mod tests {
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
        let set = r#"{ do: set, role: "SQL: A", property: FailoverThreshold, value: "3" }"#;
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

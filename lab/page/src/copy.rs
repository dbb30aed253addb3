//! Writes the *copy* of a run, a lab file that repeats it: the original lab, with a scenario of the
//! run's faults and operations at their times.

use std::time::Duration;

use base::GroupState;
use lab_backend::millis::Millis;
use lab_backend::serving;
use lab_file::edit::{Document, without_scenario};
use lab_file::model::{
    Action, Claim, ClusterState, Ending, Fault, Lab, Mode, Selector, SimpleStep, Start, Timing,
};
use lab_file::secrets::redacted;
use lab_file::write;
use lab_report::report::{self, Ended, RunReport};
use lab_session::Session;

/// The comment above the generated expectations, which describe the run's final state.
const HINT: &str = "  # This is what came of it. Change it to what must be true.\n";

/// Returns the text of the lab file that repeats a run. If it `is_passing`, the run has ended while
/// the cluster was reacting, so its state is expected only once.
///
/// # Errors
/// The text of the lab is not YAML.
pub(crate) fn lab_file(
    session: &Session,
    report: &RunReport,
    is_passing: bool,
) -> Result<String, String> {
    let lab = session.lab();
    let original = redacted(&lab.text);
    let head = head(lab, &original.text, report)?;
    let mut steps = steps(report);
    let is_declared = |role: &str| is_declared(role, lab, &steps);
    let claims = outcome(&is_declared, session).into_iter();
    let mode = if is_passing {
        Mode::Once
    } else {
        Mode::Settled
    };
    let timing = Timing {
        mode,
        ..Timing::SETTLED
    };
    let claims = claims.map(|claim| (claim, timing));
    let expect = write::steps([write::expect(claims, "role")]);
    let text = |steps: &[SimpleStep]| {
        let scenario = write::steps(steps.iter().map(SimpleStep::yaml)) + HINT + &expect;
        // The values of secret variables have been filled into the steps.
        format!("{head}scenario:\n{}", original.masks.hide(&scenario))
    };
    let plain = text(&steps);
    let is_by_hand = report.steps.iter().any(|it| it.line == 0);
    if !is_by_hand || lab_file::check("the copy", plain.as_bytes()).lab.is_some() {
        return Ok(plain);
    }
    // The user has named what only the run has created or renamed, or what `check` would refuse.
    for step in &mut steps {
        if let SimpleStep::Do(action, _) = step
            && let Action::Operation(operation) = action
        {
            let operation = operation.clone();
            let via = None;
            *action = Action::Request { operation, via };
        }
    }
    Ok(text(&steps))
}

/// Returns the lab file without its steps.
fn head(lab: &Lab, text: &str, report: &RunReport) -> Result<String, String> {
    // The user has acted before the cluster had formed.
    let is_cold = lab.start == Start::Settled
        && report.began.duration().is_zero()
        && !report.steps.is_empty();
    if !is_cold && lab.ticket.is_none() {
        return without_scenario(text);
    }
    let mut document = Document::as_written(text)?;
    document.remove(&["ticket"]);
    if is_cold {
        document.set(&["start"], "cold")?;
    }
    without_scenario(&document.text())
}

/// Returns the faults and actions of a run, with the waits between them and after the last.
fn steps(report: &RunReport) -> Vec<SimpleStep> {
    let mut steps = Vec::new();
    // The scenario has begun when the cluster had formed, and so will that of the copy.
    let mut now = report.began.duration();
    let rows = Vec::from_iter(report.steps.iter().filter(|row| !row.done.is_empty()));
    for (place, row) in rows.iter().enumerate() {
        let next = rows.get(place + 1).map_or(report.elapsed, |it| it.at);
        let ended = row.ended.as_ref().filter(|it| it.at.0 <= next.0);
        let ended = ended.and_then(|it| Some((it.at, ending(it, row)?)));
        steps.extend(wait(now, row.at));
        let own = row.done.iter().cloned();
        steps.extend(own.map(|step| repeated(step, row, ended.map(|(_, ending)| ending))));
        let waited_until = match ended {
            Some((at, _)) => at,
            None if row.verdict.is_problem() => row.at,
            None => row.until,
        };
        now = now.max(waited_until.duration());
    }
    steps.extend(wait(now, report.elapsed));
    steps
}

/// Returns the end that the copy expects of an operation; `None` if it is not certain.
fn ending(ended: &Ended, row: &report::Step) -> Option<Ending> {
    match &ended.error {
        None => (!row.verdict.is_problem()).then_some(Ending::Succeeds),
        Some(error) if error.uncertain => None,
        Some(error) if ended.is_refusal => Some(Ending::Refused(error.code)),
        Some(error) => Some(Ending::Fails(error.code)),
    }
}

fn wait(from: Duration, until: Millis) -> Option<SimpleStep> {
    // Reports give times to the microsecond; the rest is the error of floating point.
    let micros = (until.duration().saturating_sub(from).as_nanos() + 500) / 1_000;
    let span = Duration::from_micros(micros.try_into().unwrap_or(u64::MAX));
    (!span.is_zero()).then_some(SimpleStep::Run(span))
}

/// Returns a step of the run as the copy has it.
fn repeated(step: SimpleStep, row: &report::Step, ending: Option<Ending>) -> SimpleStep {
    // A step that was interrupted, or has missed, must not keep the copy from its expectations.
    match (step, ending, row.verdict.is_problem()) {
        (step @ SimpleStep::Do(Action::Exec { .. }, _), ..) => step,
        (SimpleStep::Do(action, _), Some(ending), _) => SimpleStep::Do(action, ending),
        (SimpleStep::Do(action, _), None, true) => SimpleStep::Do(action, Ending::Any),
        (SimpleStep::Fault(fault), _, true) => SimpleStep::Fault(Fault {
            may_miss: true,
            ..fault
        }),
        (step, ..) => step,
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
fn outcome(is_declared: &dyn Fn(&str) -> bool, session: &Session) -> Vec<Claim> {
    let end = session.observe();
    let names = &session.world().plan.names;
    let mut claims = Vec::new();
    for (&group, seen) in &end.groups {
        let name = names.of_group(group);
        let Some(state) = seen.state else { continue };
        // A pending role has no outcome yet, and `is: online` also asks for service.
        let is_hollow =
            state == GroupState::Online && serving::group(session.world(), group).is_err();
        if state == GroupState::Pending || is_hollow || !is_declared(&name) {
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
        let copy = run_request.play(&|| true).unwrap().copy.unwrap();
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

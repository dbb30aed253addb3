//! The shipped tickets, and the histories that hand-ins store.

use lab_file::model::{Ending, SimpleStep, Step, StepKind};
use lab_report::report::Verdict;
use page::act::Act;
use page::manager::grade;
use page::shipped::{TICKETS, labs};

#[test]
fn each_ticket_fails_as_it_is_and_passes_with_its_repair_whichever_node_is_broken() {
    assert_eq!(labs(&TICKETS).len(), 13);
    for (lab, seed) in
        test_depth::sample(4, &labs(&TICKETS)).flat_map(|it| [1, 2, 3].map(|seed| (it, seed)))
    {
        assert!(
            grade(&lab.text, seed, Vec::new())
                .unwrap()
                .failure
                .is_some(),
            "{} {seed}",
            lab.name
        );
        let varied = lab.clone().varied(seed).unwrap();
        assert!(seed != 2 || varied.text != lab.text);
        let mut session = sim::open(varied, sim::Options::new(seed)).unwrap();
        let report = lab_player::play_in(&mut session, seed, &mut |_| {});
        assert_eq!(
            report.verdict,
            Verdict::Passed,
            "{} {seed}: {:?}",
            lab.name,
            report.steps.last()
        );
    }
}

#[test]
fn a_stored_history_is_graded_with_its_harm_and_cannot_heal() {
    let lab = &labs(&TICKETS)[0].text;
    let graded = |seed, json| grade(lab, seed, serde_json::from_str(json).unwrap()).unwrap();
    let history = r#"[{"text": "", "seconds": 30, "requests": [
        {"do": "cluster", "operation": {"action": "offline-group", "group": "PRINT"}},
        {"do": "cluster", "operation":
            {"action": "set-possible-owners", "resource": "FS1/data", "nodes": ["n2"]}},
        {"do": "cluster", "operation": {"action": "online-group", "group": "FS1"}}]},
        {"requests": [
        {"do": "cluster", "operation": {"action": "online-group", "group": "PRINT"}}]}]"#;
    let solved = graded(1, history);
    assert!(
        solved.failure.is_none() && solved.harm.concat().starts_with("PRINT was down"),
        "{solved:?}"
    );
    assert!(graded(2, history).failure.is_some());
    let healed = serde_json::from_str(r#"[{"requests": [{"do": "heal"}]}]"#).unwrap();
    assert!(
        grade(lab, 1, healed)
            .unwrap_err()
            .contains("only an administrator's")
    );
}

/// Returns the actions and waits of a repair, in order.
fn acts(steps: &[Step]) -> Vec<Act> {
    let of_step = |step: &Step| match &step.kind {
        StepKind::Do(action, _) => vec![Act {
            step: Some(
                SimpleStep::Do(action.clone(), Ending::Succeeds)
                    .yaml()
                    .flow(),
            ),
            ..Act::default()
        }],
        StepKind::Run(time) => vec![Act {
            seconds: time.as_secs().try_into().unwrap(),
            ..Act::default()
        }],
        other => acts(other.inner()),
    };
    steps.iter().flat_map(of_step).collect()
}

#[test]
fn a_repair_without_any_one_of_its_steps_fails_and_is_told_no_cause() {
    let mut solved = Vec::new();
    for lab in labs(&TICKETS) {
        let whole = acts(&lab.ticket.as_ref().unwrap().repair);
        let failure = |acts| grade(&lab.text, 1, acts).unwrap().failure;
        assert_eq!(failure(whole.clone()), None, "{}", lab.name);
        for (place, step) in whole.iter().enumerate().filter(|it| it.1.step.is_some()) {
            let mut rest = whole.clone();
            rest.remove(place);
            match failure(rest) {
                None => solved.push(format!("{} without {:?}", lab.name, step.step)),
                Some(why) => assert!(!why.contains("HostRecordTTL"), "{why}"),
            }
        }
    }
    assert!(solved.is_empty(), "{solved:#?}");
}

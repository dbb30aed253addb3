//! The shipped tickets, and the histories that hand-ins store.

use lab_report::report::Verdict;
use page::manager::grade;
use page::shipped::{TICKETS, labs};

#[test]
fn each_ticket_fails_as_it_is_and_passes_with_its_repair_whichever_node_is_broken() {
    assert_eq!(labs(&TICKETS).len(), 13);
    for (lab, seed) in labs(&TICKETS)
        .iter()
        .flat_map(|it| [1, 2, 3].map(|seed| (it, seed)))
    {
        assert!(
            grade(&lab.text, seed, Vec::new())
                .unwrap()
                .failure
                .is_some(),
            "{} {seed}",
            lab.name
        );
        let varied = lab.clone().varied(seed.into()).unwrap();
        assert!(seed != 2 || varied.text != lab.text);
        let mut session = sim::open(varied, sim::Options::new(seed.into())).unwrap();
        let report = lab_player::play_in(&mut session, seed.into(), &mut |_| {});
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
    assert!(
        graded(1, r#"[{"requests": [{"do": "heal"}], "seconds": 300}]"#)
            .failure
            .is_some()
    );
}

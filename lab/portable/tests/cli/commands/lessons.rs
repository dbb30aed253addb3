//! Lessons at a terminal, and the answers of a class.

use std::process::Output;

use serde_json::Value as Json;

use super::{looksalive, text, typed};

fn grade(bytes: &[u8], more: &[&str]) -> Output {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, bytes).unwrap();
    let path = file.path().to_str().unwrap();
    looksalive(&[&["lessons", "grade", "--format", "json", path], more].concat())
}

fn rights(output: &Output) -> Vec<bool> {
    assert!(output.status.success(), "{}", text(&output.stderr));
    let rows: Vec<Json> = serde_json::from_slice(&output.stdout).unwrap();
    rows.iter().map(|row| row["right"] == true).collect()
}

#[test]
fn a_task_takes_commands_until_it_is_done() {
    let lines = "1\n\ndo: jump\ndo: resume, node: n2\ndo: move, group: web, to: n2\n";
    let shown = typed(&["lessons", "ask", "1"], lines);
    for part in ["jump", "Not yet: ", "Done. ", "score: 2 of 3"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
}

#[test]
fn a_table_is_graded_as_a_spreadsheet_saves_it() {
    let table = "\u{feff}Name;Lesson;Question;Given\r\nZoë;1;1;1\r\nBo;1;1;2\r\nBo;1;9;x\r\n\
                 Zoë;1;3;\"do: resume, node: n2; do: move, group: web, to: n2\"\r\n\
                 Bo;1;3;do: resume, node: n2\r\n";
    let bytes: Vec<u8> = table.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let output = grade(&bytes, &[]);
    assert_eq!(rights(&output), [true, false, true, false, false, false]);
    let printed = text(&output.stderr);
    assert!(
        printed.contains("Zoë, what-is-a-cluster: 2 of 3"),
        "{printed}"
    );
    assert!(printed.contains("line 4 is left out"), "{printed}");
}

/// The marks of the rows that have an answer: `+` right, `-` wrong, `?` for the trainer.
fn marks(output: &Output) -> String {
    assert!(output.status.success(), "{}", text(&output.stderr));
    let rows: Vec<Json> = serde_json::from_slice(&output.stdout).unwrap();
    let mark = |row: &Json| match (row["right"] == true, row["review"] == true) {
        (true, false) => '+',
        (false, false) => '-',
        (false, true) => '?',
        (true, true) => panic!("{row}"),
    };
    rows.iter()
        .filter(|it| !it["given"].is_null())
        .map(mark)
        .collect()
}

#[test]
fn answers_count_as_people_write_them_and_unclear_ones_go_to_the_trainer() {
    let table = "name,lesson,question,given\nA,3,1,Ten seconds\nB,6,1,On n3\nB,6,2,All five\n\
                 B,6,3,no idea\nC,10,2,Start-ClusterNode N4 -ForceQuorum\nC,10,3,n4\n\
                 D,10,2,Start-ClusterGroup web\nE,10,2,force it\nE,10,3,the forced node's\n\
                 F,1,3,Resume-ClusterNode n2; Move-ClusterGroup web -Node n2\n";
    let output = grade(table.as_bytes(), &[]);
    assert_eq!(marks(&output), "+++-++-??+");
    assert!(text(&output.stderr).contains("0 of 4, 2 to review"));
}

#[test]
fn a_hand_in_of_the_release_is_graded_though_its_questions_are_worded_otherwise_today() {
    let hand_in = r#"[{ "version": 1, "name": "Ada", "lab": "majority", "seed": "1", "answers": [
      { "line": 54, "given": "no", "question":
        "Three of five nodes lose power at the same moment. Do n4 and n5 go on?" },
      { "line": 43, "given": "n1 and n2 again", "question":
        "The network is repaired. Who runs the cluster a few minutes later?" }
    ] }]"#;
    assert_eq!(marks(&grade(hand_in.as_bytes(), &[])), "-+");
}

#[test]
fn the_sheet_shows_hints_and_a_revealed_cause() {
    let hand_in = r#"[{ "version": 3, "name": "Ada", "lab": "ticket-1", "seed": "1",
        "history": [], "answers": [], "hints": 2, "revealed": true }]"#;
    let output = grade(hand_in.as_bytes(), &[]);
    let rows: Json = serde_json::from_slice(&output.stdout).unwrap();
    assert!(
        rows[0]["hints"] == 2 && rows[0]["revealed"] == true,
        "{rows}"
    );
    assert!(text(&output.stderr).contains("0 of 1, 2 hints, the cause was shown"));
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, hand_in).unwrap();
    let sheet = text(&looksalive(&["lessons", "grade", file.path().to_str().unwrap()]).stdout);
    assert!(sheet.contains("reason,hints,revealed\r\n") && sheet.ends_with(",\"2\",\"yes\"\r\n"));
    let newer = hand_in.replace("\"version\": 3", "\"version\": 5");
    assert_eq!(grade(newer.as_bytes(), &[]).status.code(), Some(64));
}

#[test]
fn a_withdrawn_question_costs_no_point_and_a_reworded_one_keeps_its_answer() {
    let hand_in = r#"[{ "version": 1, "name": "Ada", "lab": "a-node-dies", "answers": [
      { "question": "1", "given": "10" }, { "question": "2", "given": "yes" },
      { "given": "the disk is slow", "question":
        "n2 challenges for the data disk too. Why does looksalive also hold the IP address back?" }
    ] }, { "version": 1, "name": "Ada", "lab": "why-there", "answers": [
      { "given": "n2", "question":
    "Now n1 fails as well. n2, n4 and n5 are up, and none is a preferred owner. Where does web go?"
    }] }]"#;
    let output = grade(hand_in.as_bytes(), &[]);
    assert_eq!(marks(&output), "+++");
    assert!(text(&output.stderr).contains("a-node-dies: 2 of 2"));
}

#[test]
fn titles_spelling_and_bad_rows_cost_no_other_answer() {
    let table = "sep=;\nClass of May, room 2\n\nNAME;Lesson;Question;Given\nAda  Bo;6;1;n3\n\
                 ;6;1;n3\nCy;66;1;n3\nCy;6;1;\"n3\nada bo;Majority;Q2;\"all five\"\nCy;6;3;a;b\n\
                 ADA BO;Lesson 6;3.;no\n";
    let output = grade(table.as_bytes(), &[]);
    assert_eq!(marks(&output), "+++");
    let printed = text(&output.stderr);
    for part in [
        "majority: 3 of 3",
        "line 6 has no",
        "line 7: no lesson",
        "line 8: a",
        "line 10",
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
}

#[test]
fn answers_to_a_built_in_lab_are_graded_and_others_need_their_lab() {
    let handed = r#"{ "version": 1, "name": "Bo", "lab": "three-node-majority",
        "answers": [{ "question": "Which node runs app afterwards?", "given": "n2" }] }"#;
    assert!(rights(&grade(handed.as_bytes(), &[]))[0]);
    let unknown = handed.replace("three-node-majority", "mine");
    assert_eq!(grade(unknown.as_bytes(), &[]).status.code(), Some(64));
}

/// Grades the same answer to each of two questions of a lab with these steps.
fn graded_on(steps: &str, given: &str) -> Output {
    let lab = tempfile::Builder::new().suffix(".yaml").tempfile().unwrap();
    let head = "lab: 6\nname: own\nnetworks: { lan: { subnet: 10.1.1.0/24 } }\n\
                nodes: { 'n[1-3]': { networks: [lan] } }\n\
                cluster: { name: C1, address: 10.1.1.100 }\nscenario:\n  \
                - { run: 1s, ask: { text: Is n1 down?, answer: { node: n1, is: down } } }\n";
    std::fs::write(&lab, format!("{head}{steps}")).unwrap();
    let table = format!("name,lesson,question,given\nA,own,1,no\nA,own,2,{given}\n");
    grade(table.as_bytes(), &["--lab", lab.path().to_str().unwrap()])
}

#[test]
fn an_answer_that_the_lab_cannot_check_goes_to_the_trainer() {
    for (question, given) in [
        ("answer: { exec: 'true', node: n1 }", "no"),
        ("answer: any 1", "n1"),
    ] {
        let steps = format!("  - {{ run: 1s, ask: {{ text: What now?, {question} }} }}\n");
        assert_eq!(marks(&graded_on(&steps, given)), "+?", "{question}");
    }
}

#[test]
fn an_answer_after_a_step_that_has_failed_goes_to_the_trainer() {
    let steps = "  - run: 1s
    then: [{ expect: { node: n2, is: down, within: 1s } }]
    ask: { text: Is n1 up?, answer: { node: n1, is: up } }\n";
    let output = graded_on(steps, "yes");
    assert_eq!(marks(&output), "+?");
    assert!(text(&output.stdout).contains("the lab fails in line 9"));
}

#[test]
fn a_table_that_cannot_be_read_is_refused_with_its_line() {
    for (table, why) in [
        ("name,lesson\n", "line 1: no column is called `question`"),
        (
            "name,lesson,question,given\nBo,1,2,n1,n2\n",
            "line 2 has more cells",
        ),
        (
            "name,lesson,question,given\n\n,1,2,n1\n",
            "line 3 has no name",
        ),
    ] {
        let output = grade(table.as_bytes(), &[]);
        assert_eq!(output.status.code(), Some(64));
        assert!(
            text(&output.stderr).contains(why),
            "{}",
            text(&output.stderr)
        );
    }
}

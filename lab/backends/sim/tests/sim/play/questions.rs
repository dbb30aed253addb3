//! Questions in a scenario.

use lab_player::{PosedQuestion, Pupil, play_lesson};
use lab_report::report::{Answered, Verdict};
use sim::Options;

use super::steps::lab;

/// Says what it was told to say, and remembers what it was asked.
#[derive(Default)]
struct Scripted {
    says: Vec<&'static str>,
    ahead: Vec<String>,
}

impl Pupil for Scripted {
    fn ask(&mut self, asking: &PosedQuestion<'_>) -> Option<String> {
        self.ahead.extend(asking.ahead.iter().cloned());
        self.says.pop().map(str::to_owned)
    }

    fn receive_grade(&mut self, answered: &Answered, _explain: Option<&str>) {
        assert_eq!(answered.given.is_some(), answered.right.is_some());
    }
}

#[test]
fn answers_are_checked_by_what_came_of_the_step_and_fail_nobody() {
    let lab = lab("  - fault: { node: n1, do: power-off }
    expect: { group: fs1, is: online, within: 60s }
    ask: { text: Which nodes are left?, answer: [n2, n3] }
  - ask: { text: Is n1 up?, answer: { node: n1, is: up } }
  - ask: { text: How many votes are needed?, answer: 2 }
");
    let mut session = sim::open(lab, Options::new(1)).unwrap();
    let mut pupil = Scripted {
        says: vec!["2", "yes", "N3 and n2"],
        ..Scripted::default()
    };
    let report = play_lesson(&mut session, 1, &mut pupil);
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.steps);
    let answers = report.steps.iter().filter_map(|it| it.answer.as_ref());
    let answers: Vec<_> = answers.map(|it| (it.answer.as_str(), it.right)).collect();
    let right = [
        ("n2, n3", Some(true)),
        ("no", Some(false)),
        ("2", Some(true)),
    ];
    assert_eq!(answers, right);
    assert_eq!(pupil.ahead, ["fault: { node: n1, do: power-off }"]);
}

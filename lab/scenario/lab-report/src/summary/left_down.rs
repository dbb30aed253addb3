//! Builds the last lines of a summary: the rules that keep nodes and roles down when the run ends.

use std::collections::BTreeMap;

use lab_backend::millis::Millis;
use lab_plan::Plan;
use top::rcm::model::CORE_GROUP;

use super::Line;
use crate::down::{Down, Object};
use crate::story::subjects::{Subject, named};
use crate::story::{Sentence, Topic};

/// Returns a line for each rule and kind of object, nodes first.
pub(super) fn lines(down: &[Down], (at, heard): (Millis, usize), plan: &Plan) -> Vec<Line> {
    let mut alike: BTreeMap<_, Vec<Subject>> = BTreeMap::new();
    for it in down {
        let (place, subject) = match it.object {
            Object::Node(node) => (0, Subject::Node(node)),
            Object::Role(CORE_GROUP) => continue,
            Object::Role(group) => (1, Subject::Group(group)),
            Object::Resource(resource) => (2, Subject::Resource(resource)),
        };
        if let Some(rule) = it.rule {
            alike
                .entry((place, rule.words()))
                .or_default()
                .push(subject);
        }
    }
    let line = |((_, (rule, why)), subjects): ((u8, (&str, &str)), Vec<Subject>)| {
        let (who, names) = named(&subjects, plan);
        let verb = if subjects.len() == 1 { "stays" } else { "stay" };
        Line {
            at,
            sentence: Sentence {
                topic: Topic::Wait,
                say: format!("{who} {verb} down: {why} (rule {rule})."),
                why: None,
            },
            ids: Vec::new(),
            names,
            is_decisive: true,
            heard,
            is_sentence: false,
        }
    };
    alike.into_iter().map(line).collect()
}

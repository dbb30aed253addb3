//! Words the findings (conclusions from log entries) that follow from the first of an incident.

use std::collections::BTreeSet;

use logs::{Code, Fact};

use crate::Class;
use crate::finding::{BurstFinding, and, sentence};
use crate::objects::stem;

const CONSEQUENCES_MAX: usize = 6;

/// Returns the role or resource that has failed, and the error with which it has.
fn failure<'a>(finding: &BurstFinding<'a>) -> Option<(&'a str, Code)> {
    let first = *finding.facts.first()?;
    let name = first.role.as_deref().or(first.subject.as_deref())?;
    let is_failure = matches!(finding.class, Class::Failure | Class::Online | Class::Name);
    let code = finding.reason.unwrap_or(first).code();
    Some((stem(name), code.filter(|_| is_failure)?))
}

/// Returns a sentence for each consequence that says something new. Roles that fail with the same
/// error share one.
pub(crate) fn sentences(root: &BurstFinding<'_>, consequences: &[BurstFinding<'_>]) -> Vec<String> {
    let mut by_error: Vec<(Code, Vec<&str>)> = Vec::new();
    for (name, code) in [root].into_iter().chain(consequences).filter_map(failure) {
        match by_error.iter_mut().find(|(own, _)| *own == code) {
            Some((_, names)) => names.extend((!names.contains(&name)).then_some(name)),
            None => by_error.push((code, vec![name])),
        }
    }
    by_error.retain(|(_, names)| names.len() > 1);
    let is_shared = |it: &BurstFinding<'_>| {
        failure(it).is_some_and(|(_, code)| by_error.iter().any(|(own, _)| *own == code))
    };
    let shared = by_error.iter().map(|(code, names)| {
        let is_own = failure(root).is_some_and(|(_, own)| own == *code);
        let link = if is_own {
            "for one reason"
        } else {
            "as a result"
        };
        let count = names.len();
        let names = and(names.iter().copied()).unwrap_or_default();
        format!("{count} roles failed with the same error, likely {link}: {names} ({code}).")
    });
    // Findings that only state a failure are left out: the outages and the timeline show them.
    let is_telling = |it: &&BurstFinding<'_>| match it.reason {
        _ if it.class == Class::Offline || is_shared(it) => false,
        Some(reason) => !root.rows().any(|it| it.text() == reason.text()),
        None if matches!(it.class, Class::Failure | Class::Resource) => {
            matches!(root.class, Class::Name | Class::Threshold)
        }
        None => true,
    };
    let mut seen = BTreeSet::new();
    let others = consequences
        .iter()
        .filter(is_telling)
        .filter(|it| seen.insert(it.reason.map_or(it.summary.as_str(), Fact::text)))
        .map(|it| format!("Also: {}", sentence(&it.summary)));
    let mut telling = shared.chain(others);
    let mut all = Vec::from_iter(telling.by_ref().take(CONSEQUENCES_MAX));
    let more = telling.count();
    all.extend((more > 0).then(|| format!("Also: {more} more findings; see the timeline.")));
    if !root.is_timed() && !consequences.is_empty() {
        all.push("The rows have no times, so their order is not certain.".to_owned());
    }
    all
}

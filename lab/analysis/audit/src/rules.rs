//! Names the failures in which an affinity rule that labs lack may keep a role offline. In all
//! others the rule cannot matter, and their outcome stands.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::Snapshot;
use import::{Note, NoteKind};

use crate::Audit;
use crate::failure::{FailureKind, Part};
use crate::subject::Subject;

impl Audit {
    /// Adds a note for each kind of failure in which a rule may matter. It prevents a pass if that
    /// kind counts, and else stands in the headline.
    pub(crate) fn note_tight_rules(&mut self, subject: &Subject) {
        let (Some(model), Some(snapshot)) = (subject.model(), &self.baseline.snapshot) else {
            return;
        };
        let mut tight = BTreeMap::<FailureKind, BTreeSet<&str>>::new();
        for ((failure, _), played) in self.failures.iter().zip(&self.report.failures) {
            let lost = failure.parts.iter().flat_map(|it| lost_nodes(it, snapshot));
            let rules = model.tight_rules(&Vec::from_iter(lost.collect::<BTreeSet<_>>()));
            if !played.stops_cluster && !rules.is_empty() {
                tight.entry(played.kind).or_default().extend(rules);
            }
        }
        let mut counted = Vec::new();
        let mut others = Vec::new();
        for (kind, rules) in tight {
            match self.report.fail_on.contains(&kind) {
                true => counted.push((kind, rules)),
                false => others.push((kind, rules)),
            }
        }
        let caveat = note(NoteKind::NotModelled, &others);
        self.report.caveats.extend(caveat.clone());
        let doubt = note(NoteKind::Inconclusive, &counted);
        self.report.notes.extend(doubt.into_iter().chain(caveat));
    }
}

fn note(kind: NoteKind, tight: &[(FailureKind, BTreeSet<&str>)]) -> Option<Note> {
    let failures = crate::headline::phrases(tight.iter().map(|(kind, _)| *kind), " or ");
    let rules = BTreeSet::from_iter(tight.iter().flat_map(|(_, rules)| rules));
    (!rules.is_empty()).then(|| Note {
        kind,
        text: format!("affinity rules that labs lack may keep a role offline after {failures}"),
        about: rules.into_iter().map(|it| (*it).to_owned()).collect(),
        is_detail: false,
    })
}

/// Returns the nodes that a failure may take roles from.
fn lost_nodes(part: &Part, snapshot: &Snapshot) -> Vec<String> {
    let adapters = snapshot.interfaces.iter();
    let adapters = adapters.filter(|it| it.network == part.object);
    let attached = Vec::from_iter(adapters.map(|it| it.node.clone()));
    match part.kind {
        FailureKind::ColdStart => Vec::new(),
        FailureKind::Network if attached.len() < snapshot.nodes.len() => attached,
        _ => part.nodes.clone(),
    }
}

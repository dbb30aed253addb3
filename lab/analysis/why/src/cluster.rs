//! Finds a description of the cluster among the input files that are not logs: listings (the saved
//! output of commands that list a cluster's configuration) or a lab file.

use std::collections::{BTreeMap, BTreeSet};

use admin::Snapshot;
use audit::{Simulated, Subject};
use import::Input;
use logs::{Kind, Logs, Name};

use crate::objects::member_numbers;

/// Returns the cluster that the input files without any log entries describe, if those files are
/// listings or a lab file. Their lines then do not count as log entries that were not understood.
/// If the files describe no cluster, a note in `logs` gives the reason.
pub fn listed_cluster(logs: &mut Logs) -> Option<Simulated> {
    let others = std::mem::take(&mut logs.others).into_iter();
    let others = others.map(|(index, bytes)| {
        let name = logs.files[index].name.clone();
        (index, Input { name, bytes })
    });
    let (unrelated, others): (Vec<_>, Vec<_>) = others.partition(|it| import::is_unrelated(&it.1));
    if !unrelated.is_empty() {
        let names = import::some_of(&Vec::from_iter(unrelated.into_iter().map(|it| it.1.name)));
        logs.notes.push(format!(
            "Neither rows of a log nor a cluster's listing were found in {names}."
        ));
    }
    let (indices, inputs): (Vec<usize>, Vec<Input>) = others.into_iter().unzip();
    let found = match inputs.as_slice() {
        [] => return None,
        [input] if !import::is_listing(input) => {
            let lab = file::check(&input.name, &input.bytes).lab;
            let lab = lab.ok_or_else(|| "`looksalive check` says what is wrong with it".to_owned());
            lab.and_then(|lab| Subject::of_lab(&lab).map_err(|why| why.to_string()))
        }
        _ => {
            let subject =
                import::read(&inputs).and_then(|listed| Subject::of_listing(listed, None));
            subject.map_err(|why| why.to_string().replace('\n', " "))
        }
    };
    let names = import::some_of(&Vec::from_iter(inputs.into_iter().map(|input| input.name)));
    logs.notes.push(match &found {
        Ok(_) if logs.is_gathered => format!("The cluster is as {names} describes it."),
        Ok(_) => format!("The cluster is as {names} describes it, which may be of another time."),
        Err(why) => format!("{names} has no rows of a log, and describes no cluster either: {why}"),
    });
    for index in indices.into_iter().filter(|_| found.is_ok()) {
        let name = std::mem::take(&mut logs.files[index].name);
        logs.files[index] = logs::File {
            name,
            ..logs::File::default()
        };
    }
    let subject = found.ok()?;
    if let Some(listing) = subject.listing() {
        learn(logs, listing);
    }
    Some(subject.into())
}

/// Adds what rows often leave open: the witness, the roles of resources, and the numbers of nodes.
fn learn(logs: &mut Logs, listing: &Snapshot) {
    logs.witness = listing.witness().map(|it| it.name.as_str().into());
    // The group of a shared volume is named by a GUID.
    let resources = listing.resources.iter().filter(|it| !it.shared_volume);
    let roles = resources.map(|it| (it.name.as_str(), Name::from(it.group.as_str())));
    let mut unique = BTreeMap::new();
    for (resource, role) in roles {
        // Resources of a lab may share a name.
        unique
            .entry(resource)
            .and_modify(|it| *it = None)
            .or_insert(Some(role));
    }
    let unplaced = logs
        .facts
        .iter_mut()
        .filter(|it| it.role.is_none() && !it.kind.is_about_node());
    for fact in unplaced {
        fact.role = fact
            .subject
            .as_deref()
            .and_then(|it| unique.get(it)?.clone());
    }
    let mut unnumbered = Vec::new();
    for node in &listing.nodes {
        let mut logged = logs.nodes.iter();
        let name = logged.find(|it| it.eq_ignore_ascii_case(&node.name));
        let name = name.cloned().unwrap_or_else(|| node.name.as_str().into());
        // A listing without the column Id has 0.
        if node.id != 0 {
            logs.numbered.entry(node.id).or_insert(name);
        } else if logs.numbered.values().all(|it| *it != name) {
            unnumbered.push(name);
        }
    }
    let views = logs.facts.iter().filter(|it| it.kind == Kind::View);
    let numbers = views.flat_map(member_numbers);
    let unnamed = BTreeSet::from_iter(numbers.filter(|it| !logs.numbered.contains_key(it)));
    if unnamed.len() == 1 && unnumbered.len() == 1 {
        logs.numbered.extend(unnamed.into_iter().zip(unnumbered));
    }
}

//! Finds a description of the cluster among the input files that are not logs: listings (the saved
//! output of commands that list a cluster's configuration) or a lab file.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::Snapshot;
use audit::{SimulatedCluster, Subject};
use import::{Input, ParsedFile, Problem};
use logs::{Kind, Logs, Name};

use crate::objects::member_numbers;

/// Returns the cluster that the input files without any log entries describe, if those files are
/// listings or a lab file. Their lines then do not count as log entries that were not understood.
/// If the files describe no cluster, a note in `logs` gives the reason.
pub fn listed_cluster(logs: &mut Logs) -> Option<SimulatedCluster> {
    let mut labs = Vec::new();
    let mut listings = Vec::new();
    let mut unrelated = Vec::new();
    let mut tally = import::Tally::default();
    for (index, bytes) in std::mem::take(&mut logs.others) {
        let before = tally;
        let name = logs.files[index].name.clone();
        let input = Input { name, bytes };
        match import::is_listing(&input)
            .then(|| ParsedFile::of(&input, &logs.code_page, &mut tally))
        {
            None => labs.push((index, input)),
            Some(parsed) if parsed.is_unrelated() => {
                tally = before;
                unrelated.push(index);
            }
            Some(parsed) => listings.push((index, parsed)),
        }
    }
    let (of_labs, labs): (Vec<usize>, Vec<Input>) = labs.into_iter().unzip();
    let (of_listings, listings): (Vec<usize>, Vec<ParsedFile>) = listings.into_iter().unzip();
    logs.notes.extend(names(logs, &unrelated).map(|names| {
        format!("Neither rows of a log nor a cluster's listing were found in {names}.")
    }));
    let (names, found) = match names(logs, &of_listings) {
        Some(listed) => {
            let unused = |labs| format!("{labs} was not used, since there is a listing.");
            logs.notes.extend(names(logs, &of_labs).map(unused));
            let subject = import::combine(listings.into_iter());
            let subject = subject.and_then(|it| Subject::of_listing(it, None));
            let reason = |it: Problem| format!("{}: {}; {}.", it.place, it.message, it.hint);
            (listed, subject.map_err(reason))
        }
        None => (
            names(logs, &of_labs)?,
            cluster_of_lab(&labs, &mut logs.notes),
        ),
    };
    logs.notes.push(match &found {
        Ok(_) if logs.is_gathered => format!("The cluster is as {names} describes it."),
        Ok(_) => format!("The cluster is as {names} describes it, which may be of another time."),
        Err(why) => format!("{names} was not used, as a log or as the cluster: {why}"),
    });
    for index in of_labs
        .into_iter()
        .chain(of_listings)
        .filter(|_| found.is_ok())
    {
        // A listing speaks of failures too, which are no rows of a log.
        logs.facts.retain(|it| it.file != index);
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

/// Returns the names of some files for a sentence; `None` if there are none.
fn names(logs: &Logs, indices: &[usize]) -> Option<String> {
    let names = Vec::from_iter(indices.iter().map(|it| logs.files[*it].name.clone()));
    (!names.is_empty()).then(|| base::some_of(&names))
}

fn cluster_of_lab(labs: &[Input], notes: &mut Vec<String>) -> Result<Subject, String> {
    let [input] = labs else {
        return Err("there are several lab files; name only one".to_owned());
    };
    let checked = lab_file::check(&input.name, &input.bytes);
    notes.extend(checked.upgrade_note().map(|note| note + "."));
    let lab = checked
        .lab
        .ok_or("`looksalive check` says what is wrong with it")?;
    Subject::of_lab(&lab).map_err(|why| why.to_string())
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

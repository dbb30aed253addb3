//! Collects the objects in PowerShell listings of a cluster by kind, and merges objects that are
//! listed more than once.

use std::collections::BTreeMap;

use admin_api::Value;

use crate::columns;
use crate::coverage::Coverage;
use crate::kind::Kind;
use crate::notes::Notes;
use crate::record::{
    Listing, NEVER_EMPTY, NOT_UNDERSTOOD, Place, Problem, Record, USE_COLLECTOR, cut, may_be_same,
};
use crate::snapshot::values::typed;

/// The names of the column with a resource's group, in newer and in older releases.
pub(crate) const OWNER_GROUP: &[&str] = &["OwnerGroup", "Group"];

/// The listings that a lab cannot be built without.
pub(crate) const NEEDED: [Kind; 4] = [Kind::Node, Kind::Network, Kind::Group, Kind::Resource];

/// Properties on which two listings of one object have to agree.
const DECISIVE: [&str; 6] = [
    "Name",
    "State",
    "OwnerNode",
    "NodeWeight",
    "DynamicWeight",
    "QuorumResource",
];

/// An index from names to the positions of their objects. PowerShell may have truncated both the
/// indexed names and the names that are looked up.
#[derive(Debug, Default)]
pub(crate) struct Index {
    /// The positions, by lower-case name.
    positions: BTreeMap<String, Vec<usize>>,
    /// The lengths of the truncated names, without their ellipsis.
    cut_lengths: Vec<usize>,
}

impl Index {
    pub(crate) fn of<'a>(names: impl Iterator<Item = &'a str>) -> Self {
        let mut index = Self::default();
        names.enumerate().for_each(|(at, name)| index.add(name, at));
        index
    }

    fn add(&mut self, name: &str, at: usize) {
        let name = normal(name);
        let length = cut(&name)
            .map(str::len)
            .filter(|it| !self.cut_lengths.contains(it));
        self.cut_lengths.extend(length);
        self.positions.entry(name).or_default().push(at);
    }

    /// Returns the positions of the objects that `name` may refer to.
    pub(crate) fn find(&self, name: &str) -> Vec<usize> {
        let name = normal(name);
        let Some(beginning) = cut(&name) else {
            return self
                .positions
                .get(&name)
                .cloned()
                .unwrap_or_else(|| self.cut_from(&name));
        };
        let longer = self.positions.range(beginning.to_owned()..);
        let longer = longer.take_while(|(name, _)| name.starts_with(beginning));
        let mut found: Vec<usize> = longer
            .flat_map(|(_, positions)| positions)
            .copied()
            .chain(self.cut_from(beginning))
            .collect();
        found.sort_unstable();
        found.dedup();
        found
    }

    /// Returns the positions of the objects whose name is a truncated form of `name`.
    fn cut_from(&self, name: &str) -> Vec<usize> {
        let beginnings = self.cut_lengths.iter().filter_map(|it| name.get(..*it));
        beginnings
            .filter_map(|it| self.positions.get(&format!("{it}...")))
            .flatten()
            .copied()
            .collect()
    }
}

fn normal(name: &str) -> String {
    name.to_lowercase().replace('\u{2026}', "...")
}

/// Returns the single position in `found`, or `None` if it is empty.
///
/// # Errors
/// `name` matches several objects.
pub(crate) fn only(
    found: &[usize],
    what: &str,
    name: &str,
    place: &Place,
) -> Result<Option<usize>, Problem> {
    let cause = match (found, cut(name)) {
        ([] | [_], _) => return Ok(found.first().copied()),
        (_, Some(_)) => "the window was too narrow: ",
        (_, None) => "",
    };
    Err(place.problem(
        format!("{cause}`{name}` fits {} {what}s", found.len()),
        USE_COLLECTOR,
    ))
}

/// The listed objects of one kind.
#[derive(Debug, Default)]
struct Objects {
    records: Vec<Record>,
    index: Index,
}

/// All listed objects, by kind.
#[derive(Debug, Default)]
pub(crate) struct Inventory {
    objects: BTreeMap<Kind, Objects>,
    pub(crate) coverage: Coverage,
}

impl Inventory {
    pub(crate) fn of(listings: Vec<Listing>, notes: &mut Notes) -> Result<Self, Problem> {
        let mut inventory = Self::default();
        let kinds = kinds(&listings);
        let first = listings
            .iter()
            .find_map(|it| Some(it.records.first()?.place.file.to_string()));
        for (mut listing, kind) in listings.into_iter().zip(kinds) {
            match (kind, listing.records.first()) {
                (Some(Kind::Unrelated) | None, None) => {}
                (Some(Kind::Unrelated), Some(_)) => note_unrelated(&listing, notes),
                (Some(kind), _) => {
                    if let Some(record) = listing.garbled() {
                        notes.doubt(NOT_UNDERSTOOD, &record.place.to_string());
                    }
                    listing.mark_lost_settings();
                    listing.records.iter_mut().for_each(|it| kind.spell(it));
                    columns::check(kind, &listing.records, notes);
                    inventory.coverage.add(kind, &listing);
                    inventory.add(kind, listing.records)?;
                }
                (None, Some(it)) => notes.doubt(NOT_UNDERSTOOD, &it.place.to_string()),
            }
        }
        inventory.check_counts();
        let errors = inventory.note_errors(notes);
        let missing: Vec<String> = NEEDED
            .iter()
            .filter(|it| inventory.all(**it).is_empty())
            // A cluster of Exchange without a witness has no resource at all.
            .filter(|it| **it != Kind::Resource || !inventory.coverage.is_whole(**it))
            .map(|it| it.command())
            .collect();
        if missing.is_empty() {
            return Ok(inventory);
        }
        let message = format!(
            "nothing here was printed by {}; it is needed",
            missing.join(", ")
        );
        let hint = errors.unwrap_or_else(|| {
            "add it with the names of its columns, or run the script of \
             `looksalive import --commands`"
                .to_owned()
        });
        Err(Problem::new(
            first.unwrap_or_else(|| "the input".to_owned()),
            message,
            &hint,
        ))
    }

    /// Marks a section of the collector script's output as failed if it has fewer rows than the
    /// script has counted for it.
    fn check_counts(&mut self) {
        let counts = self
            .objects
            .remove(&Kind::Counts)
            .unwrap_or_default()
            .records;
        for (section, count) in counts.iter().flat_map(|it| &it.fields) {
            let count = count.to_string().parse().unwrap_or(usize::MAX);
            if let Some(kind) = Kind::named(section).filter(|it| self.all(*it).len() < count) {
                self.coverage.fail(kind);
            }
        }
    }

    /// Adds a note for each error that the collector script has reported. Returns the first error
    /// in a listing of [`NEEDED`].
    fn note_errors(&mut self, notes: &mut Notes) -> Option<String> {
        let mut fatal = None;
        for error in self
            .objects
            .remove(&Kind::Error)
            .unwrap_or_default()
            .records
        {
            let [section, object, message] =
                ["Section", "Object", "Message"].map(|it| error.get(it).unwrap_or_default());
            let kind = Kind::named(section);
            let text = format!("the collector did not get {section}: {message}");
            notes.omit(&text, object);
            kind.into_iter().for_each(|it| self.coverage.fail(it));
            fatal = fatal.or(kind.is_some_and(|it| NEEDED.contains(&it)).then_some(text));
        }
        fatal
    }

    pub(crate) fn all(&self, kind: Kind) -> &[Record] {
        self.objects.get(&kind).map_or(&[], |it| &it.records)
    }

    fn add(&mut self, kind: Kind, records: Vec<Record>) -> Result<(), Problem> {
        let Objects {
            records: known,
            index,
        } = self.objects.entry(kind).or_default();
        let earlier = known.len();
        for record in records {
            let key = key(kind, &record).unwrap_or_default();
            // Two rows of one listing with the same truncated name are different objects.
            let is_whole = cut(&key).is_none() && record.any(OWNER_GROUP).and_then(cut).is_none();
            let mut same = if key.is_empty() {
                Vec::new()
            } else {
                index.find(&key)
            };
            same.retain(|at| (*at < earlier || is_whole) && is_in_same_group(&known[*at], &record));
            match only(&same, "object", &key, &record.place)? {
                Some(at) => merge(&mut known[at], record)?,
                None => {
                    index.add(&key, known.len());
                    known.push(record);
                }
            }
        }
        Ok(())
    }
}

/// Adds a note that the output of a command is ignored, because no verdict depends on it.
fn note_unrelated(listing: &Listing, notes: &mut Notes) {
    let origin = listing.origin.as_deref().unwrap_or_default();
    let text = match listing.records.iter().any(|it| it.has("Message")) {
        true => "events are not read here; `looksalive why` reads them",
        false => "the output of these commands is not read",
    };
    notes.omit(text, &format!("{origin:.60}"));
    columns::check(Kind::Unrelated, &listing.records, notes);
}

/// Returns the kind of each listing. A bare table of names and states is taken for networks, and
/// not nodes, if none of its names appears as an `OwnerNode` in any listing.
fn kinds(listings: &[Listing]) -> Vec<Option<Kind>> {
    let mut kinds: Vec<Option<Kind>> = listings.iter().map(Kind::of).collect();
    let records = listings.iter().flat_map(|it| &it.records);
    let owners = Index::of(records.filter_map(|it| it.get("OwnerNode")));
    let owns = |it: &Listing| {
        it.records
            .iter()
            .any(|it| !owners.find(it.name()).is_empty())
    };
    let is_bare = |it: &Listing| {
        it.origin.is_none()
            && !it.records.is_empty()
            && it.records.iter().all(|it| it.fields.len() <= 2)
    };
    for (kind, listing) in kinds.iter_mut().zip(listings) {
        if *kind == Some(Kind::Node) && is_bare(listing) && !owns(listing) {
            *kind = Some(Kind::Network);
        }
    }
    kinds
}

/// Returns the key that identifies an object within its kind; `None` for rows that only refer to
/// objects.
fn key(kind: Kind, record: &Record) -> Option<String> {
    match kind {
        Kind::Cluster | Kind::Quorum => Some("the cluster".to_owned()),
        Kind::Interface => Some(format!(
            "{}/{}",
            record.get("Node")?,
            record.get("Network")?
        )),
        Kind::Node => record.any(&["Name", "NodeName"]).map(str::to_owned),
        Kind::Network | Kind::Group | Kind::Resource | Kind::Volume | Kind::FaultDomain => {
            Some(record.name().to_owned())
        }
        _ => None,
    }
}

fn is_in_same_group(one: &Record, other: &Record) -> bool {
    let groups = one.any(OWNER_GROUP).zip(other.any(OWNER_GROUP));
    groups.is_none_or(|(one, other)| may_be_same(one, other))
}

/// Returns whether two listings give different numbers for a setting that decides verdicts.
fn settings_differ(name: &str, one: &Value, other: &Value) -> bool {
    let numbers = || typed(name, one).number().zip(typed(name, other).number());
    NEVER_EMPTY.contains(&name) && numbers().is_some_and(|(one, other)| one != other)
}

fn merge(known: &mut Record, record: Record) -> Result<(), Problem> {
    for (name, value) in record.fields {
        let old = known.get(&name);
        let new = value.to_string();
        let is_decisive = DECISIVE.contains(&name.as_str())
            || known
                .field(&name)
                .is_some_and(|old| settings_differ(&name, old, &value));
        if let Some(old) =
            old.filter(|old| is_decisive && !new.is_empty() && !may_be_same(old, &new))
        {
            let message = format!("{name} is {new} here, and {old} in {}", known.place);
            return Err(record
                .place
                .problem(message, "keep only the listings of one cluster at one time"));
        }
        let is_poorer = cut(&new).is_some() || value == Value::Text(String::new());
        if !is_poorer || !known.has(&name) {
            known.set(&name, value);
        }
    }
    Ok(())
}

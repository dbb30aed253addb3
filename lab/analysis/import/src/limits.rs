//! The limits of listings, which keep their parsed form within the memory of a small computer.
//!
//! The size of a file alone does not: a value of two bytes takes a hundred once it is parsed, and
//! tables and Clixml repeat names and objects that the file has only once.

use admin_api::{Snapshot, Value};
use base::limits::{GROUPS_MAX, RESOURCES_MAX};

use crate::record::{Place, Problem, Record};

/// The maximum size of an input file in bytes. `Export-Clixml` takes about 4 KiB for each resource.
pub const INPUT_BYTES_MAX: usize = 256 << 20;
/// The maximum size of all files together.
const TOTAL_BYTES_MAX: usize = 2 * INPUT_BYTES_MAX;
/// The maximum length of a line of a table, a list or CSV.
const LINE_BYTES_MAX: usize = 1 << 20;
/// The most objects. 8,000 virtual machines with all their parameters are about 300,000.
const OBJECTS_MAX: usize = 1_000_000;
/// The most values. 8,000 virtual machines on 64 nodes have about 3 million.
const VALUES_MAX: usize = 5_000_000;
/// The most values in the properties of a cluster's objects. An audit holds many
/// copies of those. 8,000 virtual machines have about a million.
const PROPERTIES_MAX: usize = 1_500_000;
/// The length of a text that takes as much memory as one more value.
const BYTES_PER_VALUE: usize = 64;

/// Counts the objects and values of the files that are read together.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    objects: usize,
    values: usize,
}

impl Tally {
    /// Counts an object or a listing, without its values.
    pub(crate) fn add_object(&mut self, place: &Place) -> Result<(), Problem> {
        self.objects += 1;
        if self.objects > OBJECTS_MAX {
            let message = format!("the listings have more than {OBJECTS_MAX} objects");
            return Err(Problem::past_limit(place.to_string(), message));
        }
        Ok(())
    }

    /// Counts a value whose name and text have this many bytes.
    pub(crate) fn add_value(&mut self, bytes: usize, place: &Place) -> Result<(), Problem> {
        self.values += weight(bytes);
        self.check_room(0, place)
    }

    /// Counts an object with its values, and returns it.
    pub(crate) fn add(&mut self, record: Record) -> Result<Record, Problem> {
        let place = &record.place;
        self.add_object(place)?;
        let fields = record.fields.iter();
        self.values += fields
            .map(|(name, value)| values_in(name, value))
            .sum::<usize>();
        self.check_room(0, place)?;
        Ok(record)
    }

    /// Refuses values that are about to be parsed, if they are too many.
    pub(crate) fn check_room(&self, values: usize, place: &Place) -> Result<(), Problem> {
        if self.values.saturating_add(values) > VALUES_MAX {
            let message = format!("the listings have more than {VALUES_MAX} values");
            return Err(Problem::past_limit(place.to_string(), message));
        }
        Ok(())
    }

    /// Refuses a text before it is parsed, if too many `marks` in it separate values.
    pub(crate) fn check_marks(
        &self,
        text: &str,
        marks: &[char],
        first: &Place,
    ) -> Result<(), Problem> {
        let counts = marks
            .iter()
            .map(|mark| text.matches(*mark).take(VALUES_MAX + 1).count());
        self.check_room(counts.sum(), first)
    }
}

/// Refuses files that have this many bytes together; `name` is that of the last one.
///
/// # Errors
/// They are too large.
pub fn check_total_size(bytes: usize, name: &str) -> Result<(), Problem> {
    if bytes > TOTAL_BYTES_MAX {
        let limit = TOTAL_BYTES_MAX >> 20;
        let message = format!("the files have more than {limit} MiB together");
        return Err(Problem::past_limit(name, message));
    }
    Ok(())
}

pub(crate) fn check_lines(text: &str, first: &Place) -> Result<(), Problem> {
    let Some(at) = text.lines().position(|line| line.len() > LINE_BYTES_MAX) else {
        return Ok(());
    };
    let message = format!("this line has more than {} MiB", LINE_BYTES_MAX >> 20);
    Err(Problem::past_limit(
        first.at_line(at + 1).to_string(),
        message,
    ))
}

/// Refuses a cluster with more roles or resources than a lab can have, or with too many properties.
pub(crate) fn check_cluster(snapshot: &Snapshot) -> Result<(), Problem> {
    let roles = snapshot.groups.iter().filter(|it| !it.core).count();
    let resources = snapshot.resources.iter().filter(|it| !it.core).count();
    if roles > GROUPS_MAX || resources > RESOURCES_MAX {
        let message = format!(
            "a cluster has at most {GROUPS_MAX} roles and {RESOURCES_MAX} resources, and these \
             listings have {roles} and {resources}"
        );
        return Err(Problem::past_limit("the input", message));
    }
    let of_groups = snapshot
        .groups
        .iter()
        .flat_map(|it| [&it.properties, &it.private]);
    let of_resources = snapshot
        .resources
        .iter()
        .flat_map(|it| [&it.properties, &it.private]);
    let of_nodes = snapshot.nodes.iter().map(|it| &it.properties);
    let of_networks = snapshot.networks.iter().map(|it| &it.properties);
    let cluster = [&snapshot.cluster.properties, &snapshot.cluster.private];
    let all = of_groups
        .chain(of_resources)
        .chain(of_nodes)
        .chain(of_networks)
        .chain(cluster);
    let values: usize = all
        .flatten()
        .map(|(name, value)| values_in(name, value))
        .sum();
    if values > PROPERTIES_MAX {
        let message = format!("the cluster's properties have more than {PROPERTIES_MAX} values");
        return Err(Problem::past_limit("the input", message));
    }
    Ok(())
}

/// Returns how many values a property counts as.
fn values_in(name: &str, value: &Value) -> usize {
    match value {
        Value::Number(_) => weight(name.len()),
        Value::Text(text) | Value::Bytes { bytes: text } => weight(name.len() + text.len()),
        Value::Texts(items) => {
            let items = items.iter().map(|item| weight(item.len()));
            weight(name.len()) + items.sum::<usize>()
        }
    }
}

fn weight(bytes: usize) -> usize {
    1 + bytes / BYTES_PER_VALUE
}

//! Converts PowerShell listings of a real cluster into a lab file.
//!
//! Start at [`read()`], which parses the listings into a typed [`Snapshot`]. [`Model::of`] reduces
//! that to what a lab can reproduce, and records each change as a [`Note`]. The model is then
//! written as a lab file, and [`Model::differences`] compares a running lab with it.
//!
//! A [`Fact`] that was not listed is an [`Unknown`]. The model assumes its usual value, and
//! [`Model::assuming`] builds a model with the unfavourable value.

mod collector;
mod columns;
mod compare;
mod coverage;
mod gathering;
mod inventory;
mod kind;
mod limits;
mod model;
mod notes;
mod odd_roles;
mod parts;
mod read;
mod record;
mod snapshot;
mod spelling;
mod stretch;
mod timers;
mod unknown;
mod write;

use std::borrow::Cow;
use std::io::Cursor;

use admin_api::Snapshot;
use read::Content;

pub use collector::{COLLECTOR, REPLICA_QUERY};
pub use columns::UNKNOWN_PROPERTIES;
pub use gathering::{collector_with_logs, logs_script};
pub use limits::{INPUT_BYTES_MAX, Tally, check_total_size};
pub use model::{ClosedAddress, Location, MissingSwitch, Model, UnreplicatedDisks, kind_of};
pub use notes::{Note, NoteKind, Notes};
pub use parts::{Part, merge, needs_nodes, why_no_cluster};
pub use read::archive::{has_listing_ending, is_named_after_cmdlet, unzip};
pub use read::{Input, ParsedFile, is_listing};
pub use record::{Place, Problem};
pub use snapshot::RULE;
pub use snapshot::machines::LooseGuest;
pub use snapshot::replicas::server_of;
pub use stretch::Partners;
pub use timers::StorageTimers;
pub use unknown::{Fact, Unknown};
pub use write::{HEALTH_STEP, OPERATOR, PlanClient, SETUP_STEP, TestPlan, WrittenPlan, usual_port};

/// A cluster as it was listed.
#[derive(Clone, Debug)]
pub struct Listed {
    /// The cluster's objects. Values that were not listed are absent, empty or unknown. The `id` of
    /// an object is the file and line that it was read from.
    pub snapshot: Snapshot,
    /// Notes on assumptions, and on input that was not read.
    pub notes: Notes,
    /// The running virtual machines on its nodes that are no roles.
    pub loose_guests: Vec<LooseGuest>,
    coverage: coverage::Coverage,
    timers: StorageTimers,
    stretch: stretch::Stretch,
    rules: Vec<snapshot::affinity::AffinityRule>,
}

impl Listed {
    fn of(snapshot: Snapshot) -> Self {
        Self {
            snapshot,
            notes: Notes::default(),
            coverage: coverage::Coverage::default(),
            rules: Vec::new(),
            stretch: stretch::Stretch::default(),
            loose_guests: Vec::new(),
            timers: StorageTimers::default(),
        }
    }

    /// Removes the command lines of programs. No verdict depends on them, and they may hold
    /// passwords.
    pub fn forget_commands(&mut self) {
        let programs = self.snapshot.resources.iter_mut();
        for program in programs.filter(|it| it.resource_type.starts_with("Generic ")) {
            program.private.retain(|name, _| name == "ServiceName");
        }
    }
}

/// Reads files of any supported format, in any order.
///
/// # Errors
/// A file cannot be read, is ambiguous or contradicts another, a necessary listing is missing, or a
/// limit is exceeded.
pub fn read(inputs: &[Input]) -> Result<Listed, Problem> {
    let mut files = Vec::<Cow<'_, Input>>::new();
    let mut size = 0;
    for input in inputs {
        let known = files.len();
        match unzip(&input.name, Cursor::new(&input.bytes))? {
            Some(listings) => files.extend(listings.into_iter().map(Cow::Owned)),
            None => files.push(Cow::Borrowed(input)),
        }
        size += files[known..]
            .iter()
            .map(|it| it.bytes.len())
            .sum::<usize>();
        check_total_size(size, &input.name)?;
    }
    let mut code_page = encoding::CodePage::default();
    files.iter().for_each(|it| code_page.learn(&it.bytes));
    let mut tally = Tally::default();
    combine(
        files
            .iter()
            .map(|it| ParsedFile::of(it, &code_page, &mut tally)),
    )
}

/// Does what [`read()`] does, with files that have been parsed.
///
/// # Errors
/// Those of [`read()`].
pub fn combine(files: impl ExactSizeIterator<Item = ParsedFile>) -> Result<Listed, Problem> {
    let mut listings = Vec::new();
    let mut foreign = None;
    let mut notes = Notes::default();
    let is_single = files.len() == 1;
    for file in files {
        notes.merge(file.notes);
        match file.content? {
            Content::Listings(own) => listings.extend(own),
            Content::Foreign(problem) => foreign = foreign.or(Some(problem)),
            Content::Snapshot(snapshot, _) if is_single => {
                limits::check_cluster(&snapshot)?;
                return Ok(Listed::of(*snapshot));
            }
            Content::Snapshot(_, name) => {
                let message = "a snapshot is not read together with other files";
                notes.doubt(message, &name);
                foreign = foreign.or(Some(Problem::new(name, message, "pass it alone")));
            }
        }
    }
    let inventory = inventory::Inventory::of(listings, &mut notes);
    let inventory = inventory.map_err(|problem| foreign.unwrap_or(problem))?;
    let (mut snapshot, rules, loose_guests) = snapshot::build(&inventory, &mut notes)?;
    limits::check_cluster(&snapshot)?;
    Ok(Listed {
        stretch: stretch::Stretch::of(&inventory, &mut snapshot, &mut notes)?,
        loose_guests,
        timers: StorageTimers::of(&inventory, &mut notes),
        snapshot,
        notes,
        coverage: inventory.coverage,
        rules,
    })
}

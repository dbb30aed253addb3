//! The `lab:` version of a file and the defaults that it selects.
//!
//! The resolved lab holds only the selected values, not the version itself.

use std::ops::RangeInclusive;
use std::time::Duration;

use base::Generation;

use super::mode::ExpectationRules;
use crate::diagnostic::Diagnostic;
use crate::model::{AssumedTimes, Keep, Lab, Skipped, Start, WorkingDirectory};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{Decoder, LabFile};
use crate::yaml::Node;

/// The newest schema version, which new files should use.
pub const SCHEMA_VERSION: u32 = 6;
/// All versions that this program reads.
pub(crate) const VERSIONS: RangeInclusive<u32> = 1..=SCHEMA_VERSION;

/// The defaults that differ between versions.
#[derive(Debug, Clone, Copy)]
pub(super) struct Defaults {
    pub(super) skipped: Skipped,
    pub(super) working_directory: WorkingDirectory,
    pub(super) chap: bool,
    pub(super) holds_io: bool,
    pub(super) capture: Keep,
    pub(super) waits_for_steps: bool,
    pub(super) stops_at_failure: bool,
    pub(super) needs_measurements: bool,
    pub(super) has_documented_defaults: bool,
    pub(super) expectations: ExpectationRules,
    pub(super) waits_for_lost_owner: bool,
    pub(super) waits_for_sql_server: bool,
    pub(super) tolerates_leases: bool,
    pub(super) checks_durability: bool,
    pub(super) checks_when_settled: bool,
    pub(super) has_whole_client_path: bool,
    pub(super) needs_clearing: bool,
    pub(super) has_whole_machines: bool,
    pub(super) is_kept: bool,
    pub(super) needs_image_commands: bool,
    pub(super) start: Start,
    pub(super) times: AssumedTimes,
    /// If set, Windows releases after the one in this field use its default `SameSubnetThreshold`
    /// instead of their own.
    threshold_until: Option<Generation>,
}

const VERSION_1: Defaults = Defaults {
    skipped: Skipped::Pass,
    working_directory: WorkingDirectory::Inherit,
    chap: false,
    holds_io: false,
    capture: Keep::Never,
    waits_for_steps: false,
    stops_at_failure: false,
    needs_measurements: false,
    has_documented_defaults: true,
    expectations: ExpectationRules::Confirmed,
    waits_for_lost_owner: true,
    waits_for_sql_server: false,
    tolerates_leases: false,
    checks_durability: false,
    checks_when_settled: false,
    has_whole_client_path: false,
    needs_clearing: false,
    has_whole_machines: false,
    is_kept: false,
    needs_image_commands: false,
    start: Start::Cold,
    times: AssumedTimes::only_boot(Duration::from_secs(20)),
    threshold_until: Some(Generation::V2016),
};

const VERSION_2: Defaults = Defaults {
    skipped: Skipped::Inconclusive,
    working_directory: WorkingDirectory::Node,
    chap: true,
    capture: Keep::Always,
    threshold_until: None,
    ..VERSION_1
};

const VERSION_3: Defaults = Defaults {
    waits_for_steps: true,
    stops_at_failure: true,
    needs_measurements: true,
    has_documented_defaults: false,
    ..VERSION_2
};

const VERSION_4: Defaults = Defaults {
    expectations: ExpectationRules::Waiting,
    waits_for_lost_owner: false,
    waits_for_sql_server: true,
    tolerates_leases: true,
    checks_durability: true,
    ..VERSION_3
};

const VERSION_5: Defaults = Defaults {
    expectations: ExpectationRules::Settled,
    checks_when_settled: true,
    has_whole_client_path: true,
    needs_clearing: true,
    has_whole_machines: true,
    start: Start::Settled,
    times: AssumedTimes {
        guest_save: Duration::ZERO,
        guest_restore: Duration::ZERO,
        ..AssumedTimes::TYPICAL
    },
    ..VERSION_4
};

const VERSION_6: Defaults = Defaults {
    expectations: ExpectationRules::OneClock,
    holds_io: true,
    is_kept: true,
    needs_image_commands: true,
    times: AssumedTimes::TYPICAL,
    ..VERSION_5
};

impl Defaults {
    /// Returns the default `SameSubnetThreshold` that this schema version imposes on the Windows
    /// release `generation`; `None` if the release keeps its own default.
    pub(super) fn same_subnet_threshold(self, generation: Generation) -> Option<u32> {
        let until = self.threshold_until.filter(|until| generation > *until)?;
        Some(until.defaults().same_subnet_threshold)
    }
}

/// Returns the defaults of a file's version.
pub(super) fn defaults(file: &LabFile) -> Defaults {
    match file.lab.as_ref().map(|version| version.value.0) {
        Some(1) => VERSION_1,
        Some(2) => VERSION_2,
        Some(3) => VERSION_3,
        Some(4) => VERSION_4,
        Some(5) => VERSION_5,
        _ => VERSION_6,
    }
}

/// Returns whether `n[01-03]` expands to n1 to n3, as it does before version 3. The function takes
/// the undecoded YAML tree, because decoding depends on the result.
pub(crate) fn drops_zeros(root: &Node) -> bool {
    root.child("lab")
        .is_some_and(|it| it.is_text("1") || it.is_text("2"))
}

/// Returns whether settings must be valid in the Windows release and have an effect, as they must
/// from version 4. The function takes the undecoded YAML tree, because decoding depends on the
/// result.
pub(crate) fn validates_settings(root: &Node) -> bool {
    declared(root).is_none_or(|it| it >= 4)
}

/// Returns whether the lab may leave out `cluster`, as it may from version 5.
pub(crate) fn has_optional_cluster(root: &Node) -> bool {
    declared(root).is_some_and(|it| it >= 5)
}

fn declared(root: &Node) -> Option<u64> {
    crate::syntax::whole_number(root.child("lab")?.text()?)
}

/// Reports a version that this program does not read.
pub(super) fn check(file: &LabFile, decoder: &mut Decoder<'_>) {
    if let Some(version) = &file.lab
        && !VERSIONS.contains(&version.value.0)
    {
        decoder.sink.report(unknown(version.span));
    }
}

/// Returns the error for a version that this program does not read.
pub(crate) fn unknown(span: Span) -> Diagnostic {
    let message = format!("this program reads schema versions 1 to {SCHEMA_VERSION}");
    Diagnostic::error(Rule::BadNumber, span, message).hint(format!("write `lab: {SCHEMA_VERSION}`"))
}

/// The defaults of an old schema version that a file relies on. The default of the key `skipped`
/// (the verdict if a backend cannot check an expectation) is not listed, because only a run shows
/// whether that happens.
#[derive(Debug, Clone, Default)]
pub struct OldDefaults {
    /// The span of the file's `lab:` version.
    pub(crate) span: Span,
    /// The `SameSubnetThreshold` in effect, and the default of the newest version.
    pub(crate) threshold: Option<(u32, u32)>,
    pub(crate) shares_working_directory: bool,
    pub(crate) has_open_array: bool,
}

/// Finds the old defaults that make a difference to this lab.
pub(crate) fn old_defaults(file: &LabFile, lab: &Lab) -> OldDefaults {
    let old = defaults(file);
    let backend = file.backend.as_ref();
    let names_directory = backend.is_some_and(|it| it.working_directory.is_some());
    let mut arrays = file.storage.iter().flat_map(|named| &named.entries);
    OldDefaults {
        span: file.lab.as_ref().map(|it| it.span).unwrap_or_default(),
        threshold: old_threshold(lab),
        shares_working_directory: old.working_directory == WorkingDirectory::Inherit
            && !names_directory
            && !lab.command_lines().is_empty(),
        has_open_array: !old.chap && arrays.any(|array| array.value.chap.is_none()),
    }
}

fn old_threshold(lab: &Lab) -> Option<(u32, u32)> {
    let heartbeat = &lab.cluster.heartbeat;
    let applies = heartbeat.same_subnet.missed.is_none() && lab.cluster.members.len() > 1;
    let old = heartbeat.default_missed.filter(|_| applies)?;
    Some((old, lab.cluster.generation.defaults().same_subnet_threshold))
}

//! The `lab:` version of a file and the defaults that it selects.
//!
//! The version ends here: the resolved lab holds only the values that were chosen.

use std::ops::RangeInclusive;

use crate::diagnostic::Diagnostic;
use crate::model::Skipped;
use crate::rule::Rule;
use crate::syntax::{Decoder, LabFile};

/// The newest schema version, which new files should use.
pub const SCHEMA_VERSION: u32 = 2;
/// All versions that this program reads.
pub(crate) const VERSIONS: RangeInclusive<u32> = 1..=SCHEMA_VERSION;

/// The defaults that differ between versions.
#[derive(Debug, Clone, Copy)]
pub(super) struct Defaults {
    pub(super) skipped: Skipped,
}

const VERSION_1: Defaults = Defaults {
    skipped: Skipped::Pass,
};

const VERSION_2: Defaults = Defaults {
    skipped: Skipped::Inconclusive,
};

/// The defaults of a file's version.
pub(super) fn defaults(file: &LabFile) -> Defaults {
    match file.lab.as_ref().map(|version| version.value.0) {
        Some(1) => VERSION_1,
        _ => VERSION_2,
    }
}

/// Reports a version that this program does not read.
pub(super) fn check(file: &LabFile, decoder: &mut Decoder<'_>) {
    if let Some(version) = &file.lab
        && !VERSIONS.contains(&version.value.0)
    {
        decoder.sink.report(unknown(version.span));
    }
}

/// The error for a version that this program does not read.
pub(crate) fn unknown(span: crate::Span) -> Diagnostic {
    let message = format!("this program reads schema versions 1 to {SCHEMA_VERSION}");
    Diagnostic::error(Rule::BadNumber, span, message).hint(format!("write `lab: {SCHEMA_VERSION}`"))
}

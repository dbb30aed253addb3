//! The file in which a user accepts findings of an audit, and leaves roles out of it.

use std::io;
use std::path::Path;

use crate::Checked;
use crate::rule::Rule;
use crate::syntax::{AcceptanceFile, AcceptedSpec, At, Decoder, LeftOutSpec, Text};

/// What an audit is not to fail for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Acceptance {
    /// Findings that are known.
    pub findings: Vec<AcceptedFinding>,
    /// Roles that are not to be judged.
    pub left_out: Vec<LeftOutRole>,
}

/// A finding that is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcceptedFinding {
    /// Its cause, as the report words it.
    pub cause: String,
    /// The roles that may stay down for it. Without any, it may stop the cluster.
    pub roles: Vec<String>,
    /// Why it is accepted.
    pub reason: String,
}

/// A role that is not to be judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOutRole {
    /// Its name.
    pub role: String,
    /// Why it is left out.
    pub reason: String,
}

impl Acceptance {
    /// Reads a file, and checks it as [`Self::check`] does.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read(path: &Path) -> io::Result<(Checked, Option<Self>)> {
        let bytes = crate::read::bytes(path)?;
        Ok(Self::check(&path.display().to_string(), &bytes))
    }

    /// Checks the content of a file. The result is `None` if it has errors.
    #[must_use]
    pub fn check(name: &str, bytes: &[u8]) -> (Checked, Option<Self>) {
        crate::side_file::check(name, bytes, resolve)
    }
}

fn resolve(file: &AcceptanceFile, decoder: &mut Decoder<'_>) -> Option<Acceptance> {
    let version = file.accept.as_ref()?;
    if version.value.0 != 1 {
        let message = "this looksalive reads only `accept: 1`";
        decoder.sink.error(Rule::BadValue, version.span, message);
    }
    let mut text = |it: Option<&At<Text>>| {
        let words = it?.value.0.trim();
        let span = it?.span;
        if words.is_empty() {
            decoder
                .sink
                .error(Rule::BadValue, span, "this must not be empty");
        }
        Some(words.to_owned())
    };
    let finding = |it: &AcceptedSpec| {
        let roles = it.roles.iter().flat_map(|it| &it.items);
        Some(AcceptedFinding {
            roles: roles.filter_map(|it| text(Some(it))).collect(),
            cause: text(it.cause.as_ref())?,
            reason: text(it.reason.as_ref())?,
        })
    };
    let findings = file.findings.iter().flatten().filter_map(finding).collect();
    let role = |it: &LeftOutSpec| {
        Some(LeftOutRole {
            role: text(it.role.as_ref())?,
            reason: text(it.reason.as_ref())?,
        })
    };
    let left_out = file.leave_out.iter().flatten().filter_map(role).collect();
    Some(Acceptance { findings, left_out })
}

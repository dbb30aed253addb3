//! The clause register (`clauses.toml`): the statements of what a failover cluster must have and
//! do. Each statement is a *clause*, and has an id.
//!
//! `xtask clauses` reads the same file through this module and compares it with the cases.

use serde::Deserialize;

/// All clauses.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Register {
    /// The clauses, in the order of the file.
    #[serde(default)]
    pub clause: Vec<Clause>,
}

/// One statement, in our own words.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Clause {
    /// For example `GUM-4`.
    pub id: String,
    /// The statement.
    pub text: String,
    /// Whether the emulator is meant to implement it.
    pub scope: Scope,
    /// Whether it is implemented; only for clauses in scope.
    pub status: Option<Status>,
    /// The reason why it is out of scope, or not implemented yet.
    pub why: Option<String>,
    /// The vendor's documented behaviour, where that differs from the text.
    pub correction: Option<String>,
}

/// Whether the emulator is meant to implement a clause.
#[derive(Debug, Deserialize, PartialEq, Eq, Clone, Copy)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// The clause is in scope.
    In,
    /// The clause is out of scope, and gives the reason.
    Out,
}

/// Whether a clause is implemented.
#[derive(Debug, Deserialize, PartialEq, Eq, Clone, Copy)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// It is implemented, and at least one case shows it.
    Now,
    /// It is not implemented yet, and the clause gives the reason.
    Later,
}

impl Register {
    /// Parses the text of a register.
    ///
    /// # Errors
    /// When the text is not a valid register.
    pub fn parse(text: &str) -> Result<Self, toml::de::Error> {
        toml::from_str(text)
    }
}

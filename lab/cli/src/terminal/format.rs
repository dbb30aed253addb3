//! The ways to print an outcome.

use clap::ValueEnum;

use crate::terminal::github;

/// How a command prints what it found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// For people
    Text,
    /// One JSON document on standard output
    Json,
}

/// How a command that checks something prints its verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum VerdictFormat {
    /// For people; the default
    Text,
    /// One JSON document on standard output
    Json,
    /// As `text`, with annotations and a step summary; the default in GitHub Actions
    Github,
}

impl VerdictFormat {
    /// Returns the requested format, or else the default for this environment.
    pub(crate) fn or_usual(asked: Option<Self>) -> Self {
        let usual = if github::is_here() {
            Self::Github
        } else {
            Self::Text
        };
        asked.unwrap_or(usual)
    }

    /// Returns the format of standard output, apart from annotations.
    pub(crate) fn printed(self) -> Format {
        match self {
            Self::Json => Format::Json,
            Self::Text | Self::Github => Format::Text,
        }
    }
}

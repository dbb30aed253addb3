//! The ways in which a request to a real cluster fails.

use remote_sessions::Answer;

/// ERROR_ACCESS_DENIED.
const DENIED: u32 = 5;

/// The reason why a request has not succeeded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The cluster has answered with this error.
    #[error("{0}")]
    Refused(String),
    /// The operator lacks a right.
    #[error("your account lacks a right: {0}")]
    Denied(String),
    /// No answer has come in time.
    #[error("{0}")]
    TimedOut(String),
    /// The session has ended or could not be opened, or there is no member to ask.
    #[error("{0}")]
    LostContact(String),
    /// The request was not made, or its effect could not be verified. That says nothing about the
    /// cluster.
    #[error("{0}")]
    Hindered(String),
}

impl Error {
    /// Returns the output of a command that has succeeded.
    pub(crate) fn check(answer: Answer) -> Result<String, Self> {
        match answer {
            Answer { ok: true, text, .. } => Ok(text),
            Answer {
                code: DENIED, text, ..
            } => Err(Self::Denied(text)),
            Answer { text, .. } => Err(Self::Refused(text)),
        }
    }

    /// Returns whether the request may or may not have been carried out.
    pub(crate) fn is_unanswered(&self) -> bool {
        matches!(self, Self::TimedOut(_) | Self::LostContact(_))
    }

    /// Puts a context, such as a node's name, before the reason.
    pub(crate) fn within(mut self, context: &str) -> Self {
        let (Self::Refused(why)
        | Self::Denied(why)
        | Self::TimedOut(why)
        | Self::LostContact(why)
        | Self::Hindered(why)) = &mut self;
        *why = format!("{context}: {why}");
        self
    }
}

impl From<Error> for String {
    fn from(error: Error) -> Self {
        error.to_string()
    }
}

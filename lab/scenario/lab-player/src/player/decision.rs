//! How a step ends, before that is written into its row of the report.

use lab_report::report::Verdict;
use lab_session::claims::Mismatch;
use lab_session::session::Unfit;

/// A step's verdict with its reason.
pub(super) struct Decision {
    pub(super) verdict: Verdict,
    pub(super) detail: Option<String>,
}

impl Decision {
    pub(super) const PASSED: Self = Self {
        verdict: Verdict::Passed,
        detail: None,
    };

    pub(super) fn new(verdict: Verdict, why: impl ToString) -> Self {
        Self {
            verdict,
            detail: Some(why.to_string()),
        }
    }

    pub(super) fn failed(why: impl ToString) -> Self {
        Self::new(Verdict::Failed, why)
    }

    pub(super) fn inconclusive(why: impl ToString) -> Self {
        Self::new(Verdict::Inconclusive, why)
    }

    pub(super) fn not_applicable(why: impl ToString) -> Self {
        Self::new(Verdict::NotApplicable, why)
    }

    /// Fails a step if there is a reason to, and else passes it.
    pub(super) fn failed_if(why: Option<String>) -> Self {
        why.map_or(Self::PASSED, Self::failed)
    }
}

/// A step that could not run is not applicable if the backend lacks the ability. It never fails.
impl From<Unfit> for Decision {
    fn from(why: Unfit) -> Self {
        match why {
            Unfit::Unable(_) => Self::not_applicable(why),
            _ => Self::inconclusive(why),
        }
    }
}

impl From<Mismatch> for Decision {
    fn from(why: Mismatch) -> Self {
        match why {
            Mismatch::False(_) => Self::failed(why),
            Mismatch::Unknown(_) => Self::inconclusive(why),
        }
    }
}

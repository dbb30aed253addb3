//! What the client learns from one request.

/// Why an answer is no. The more a cause says, the later it stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Otherwise,
    Asleep,
    Unreachable,
    Removed,
    DiskLost,
    Broken,
    Stalled,
    Stuck,
}

impl Cause {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Otherwise => "it was not so",
            Self::Asleep => "its machine was off or frozen",
            Self::Unreachable => "its address did not answer",
            Self::Removed => "its share was removed",
            Self::DiskLost => "its disk did not answer",
            Self::Broken => "its resource was broken",
            Self::Stalled => "SQL Server was stalled or down",
            Self::Stuck => "I/O was stuck",
        }
    }
}

/// The lesser of two answers is their conjunction, and the greater their disjunction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Answer {
    No(Cause),
    /// The manual leaves it open, or members disagree. No verdict is held against it.
    Unsure,
    Yes,
}

pub(super) const NO: Answer = Answer::No(Cause::Otherwise);

impl Answer {
    pub(super) fn unless(is_so: bool, otherwise: Self) -> Self {
        if is_so { otherwise } else { Self::Yes }
    }

    pub(super) fn all(answers: impl IntoIterator<Item = Self>) -> Self {
        answers.into_iter().min().unwrap_or(Self::Yes)
    }

    pub(super) fn any(answers: impl IntoIterator<Item = Self>) -> Self {
        answers.into_iter().max().unwrap_or(NO)
    }

    /// Returns what all of these say, or `Unsure` if they differ.
    pub(super) fn unanimous(answers: impl IntoIterator<Item = bool>) -> Self {
        let answers = answers.into_iter().map(Self::from);
        let agreed = answers.reduce(|one, other| if one == other { one } else { Self::Unsure });
        agreed.unwrap_or(NO)
    }
}

impl From<bool> for Answer {
    fn from(is_so: bool) -> Self {
        Self::unless(!is_so, NO)
    }
}

impl std::ops::Not for Answer {
    type Output = Self;

    fn not(self) -> Self {
        match self {
            Self::No(_) => Self::Yes,
            Self::Unsure => Self::Unsure,
            Self::Yes => NO,
        }
    }
}

//! The error of a step that cannot be carried out.

use lab_backend::backend::Unable;

/// The reason why a step cannot be executed at the moment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// A selector picks nothing at the moment.
    #[error("`{0}` picks nothing at the moment")]
    PicksNothing(String),
    /// An expectation uses a random selector that no earlier step has drawn.
    #[error("nothing before has drawn `{0}`, and an expectation draws no nodes of its own")]
    NotDrawn(String),
    /// A node would be on both sides of a partition or link.
    #[error("{0} stands on two sides at the moment")]
    TwoSides(String),
    /// There is no live node that an administrator could ask.
    #[error("no running node of the cluster can be asked")]
    NobodyToAsk,
    /// The step needs a machine that has no power.
    #[error("{0} has no power")]
    NoPower(String),
    /// An active member cannot be started again.
    #[error("the cluster service of {0} is up already")]
    UpAlready(String),
    /// The step names an object that does not exist.
    #[error("there is no {0}")]
    Unknown(String),
    /// The step is invalid for the current configuration; the text gives the reason.
    #[error("{0}")]
    Unplanned(String),
    /// The backend has no way to do it.
    #[error(transparent)]
    Unable(#[from] Unable),
}

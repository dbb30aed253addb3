//! The trait that all managers of the cluster service implement.

use crate::{Outbox, Timestamp};

/// One state machine of the cluster service.
///
/// A manager handles each input to completion and emits requests and facts. The node's message
/// router delivers those to other managers: managers never call each other.
pub trait Manager {
    /// The state that the manager may read: the time, the facts published by managers of its own
    /// and lower tiers (layers) of the service, and the random number generator.
    type Context<'a>;
    /// The messages that the manager receives.
    type Input;
    /// The messages that the manager emits.
    type Output;

    /// Handles one input to completion.
    fn handle(
        &mut self,
        cx: &mut Self::Context<'_>,
        input: Self::Input,
        out: &mut Outbox<Self::Output>,
    );

    /// Returns when [`Manager::expire`] must next be called. Every `handle` and `expire` may change
    /// it.
    fn deadline(&self) -> Option<Timestamp>;

    /// Runs the timers that are due. An early call does nothing.
    fn expire(&mut self, cx: &mut Self::Context<'_>, out: &mut Outbox<Self::Output>);

    /// Asserts this manager's own invariants.
    fn check(&self, cx: &Self::Context<'_>);
}

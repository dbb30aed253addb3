//! The bounded output queue of a manager, one of the state machines of the cluster service.

use crate::limits::OUTBOX_MAX;

/// The outputs of one call of a manager. The node's message router delivers them before anything
/// else happens.
#[derive(Clone, Debug)]
pub struct Outbox<T> {
    items: Vec<T>,
}

impl<T> Default for Outbox<T> {
    fn default() -> Self {
        Self { items: Vec::new() }
    }
}

impl<T> Outbox<T> {
    /// Adds an output.
    ///
    /// # Panics
    /// When one call emits more than [`OUTBOX_MAX`] outputs, which shows a runaway loop in a
    /// manager. That is a bug.
    pub fn push(&mut self, item: T) {
        assert!(
            self.items.len() < OUTBOX_MAX,
            "a manager filled its outbox in one call"
        );
        self.items.push(item);
    }

    /// Adds several outputs, in order.
    pub fn extend(&mut self, items: impl IntoIterator<Item = T>) {
        items.into_iter().for_each(|item| self.push(item));
    }

    /// Drains the outputs, oldest first, and keeps the allocation.
    pub fn drain(&mut self) -> impl Iterator<Item = T> + '_ {
        self.items.drain(..)
    }

    /// Returns whether there are no outputs.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Returns the outputs so far, for tests and assertions.
    #[must_use]
    pub fn as_slice(&self) -> &[T] {
        &self.items
    }
}

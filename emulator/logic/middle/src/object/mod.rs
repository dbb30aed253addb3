//! The object manager, which keeps the in-memory tables of owners and states (OM-1 to OM-6).
//!
//! It applies the volatile part of each committed global update and publishes the tables, so they
//! are equal on all nodes. The node's message router uses them to address a message to an object's
//! owner. The database manager keeps the persistent state.

mod owner;
mod resource_rows;
mod table;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use base::{Manager, Outbox, Timestamp};

pub use owner::Object;
pub use resource_rows::{ResourceRow, ResourceRows};
pub use table::{CORE_GROUP, FailoverCount, GroupRow, InterfaceRow, ObjectTable, StateChange};

use crate::Context;
use crate::database::{Change, Update};

/// An input of the object manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From database: a committed update.
    Applied { update: Update },
    /// From database: tables that came with a whole replica.
    Replace { objects: Arc<ObjectTable> },
}

/// An output of the object manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Publishes the tables in the facts, which all managers may read.
    Publish { objects: Arc<ObjectTable> },
}

/// The manager's state: the tables.
#[derive(Clone, Debug, Default)]
pub struct Objects {
    table: Arc<ObjectTable>,
}

impl Manager for Objects {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, _cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Applied { update } => {
                let changes = update.changes.iter().filter_map(|change| match change {
                    Change::State(change) => Some(change),
                    Change::Hive(_) => None,
                });
                let mut changes = changes.peekable();
                if changes.peek().is_none() {
                    return;
                }
                let table = Arc::make_mut(&mut self.table);
                changes.for_each(|change| table.apply(change));
            }
            Input::Replace { objects } => self.table = objects,
        }
        out.push(Output::Publish {
            objects: Arc::clone(&self.table),
        });
    }

    fn deadline(&self) -> Option<Timestamp> {
        None
    }

    fn expire(&mut self, _cx: &mut Context<'_>, _out: &mut Outbox<Output>) {}

    fn check(&self, _cx: &Context<'_>) {
        let homeless = self
            .table
            .resources
            .values()
            .find(|row| !self.table.groups.contains_key(&row.group));
        assert!(
            homeless.is_none(),
            "a resource has a state and its group has no owner"
        );
    }
}

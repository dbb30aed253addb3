//! Parses steps that are given as text, in the context of a lab file.

use std::cell::OnceCell;

use lab_file::model::Lab;
use lab_file::words::{Context, Known};
use lab_plan::Plan;

use super::lookup;

/// A lab, with the means to parse further steps for it.
#[derive(Clone, Debug)]
pub(super) struct LabFile {
    pub(super) lab: Lab,
    /// Built on first use, because that reads the whole file again and most runs parse nothing.
    context: OnceCell<Result<Context, String>>,
}

impl LabFile {
    pub(super) fn new(lab: Lab) -> Self {
        Self {
            lab,
            context: OnceCell::new(),
        }
    }

    /// Parses `text` with a method of [`Context`]. It may name any object that `plan` has now.
    pub(super) fn parse<T>(
        &self,
        plan: &Plan,
        text: &str,
        method: fn(&Context, &Known, &str) -> Result<T, String>,
    ) -> Result<T, String> {
        let context = self.context.get_or_init(|| Context::of(&self.lab.text));
        method(context.as_ref()?, &lookup::known(plan), text)
    }
}

//! The calls of one resource that faults keep from returning, as every resource host holds them.
//!
//! Resource control makes one call at a time, so a host need not queue calls behind one that hangs.
//! Only Terminate may overlap another call (reference section 1.2).

use crate::EntryName;

/// More calls than a node ever has under way for one resource.
const HELD_MAX: usize = 16;

/// One call that has not returned.
#[derive(Clone, Debug)]
pub struct HeldCall<T> {
    /// Its entry point.
    pub entry: EntryName,
    /// What the host needs to carry it out.
    pub call: T,
    /// Terminate has run meanwhile. The call has to fail without any effect: an Online would start
    /// a resource that its node believes to be down.
    pub is_overtaken: bool,
}

/// The held calls of one resource, oldest first.
#[derive(Clone, Debug)]
pub struct HeldCalls<T>(Vec<HeldCall<T>>);

impl<T> Default for HeldCalls<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> HeldCalls<T> {
    /// Holds a call. One beyond the bound never returns.
    pub fn hold(&mut self, entry: EntryName, call: T) {
        if self.0.len() < HELD_MAX {
            self.0.push(HeldCall {
                entry,
                call,
                is_overtaken: false,
            });
        }
    }

    /// The host carries out a call of this entry point while the others are held.
    pub fn pass(&mut self, entry: EntryName) {
        for held in &mut self.0 {
            held.is_overtaken |= entry == EntryName::Terminate;
        }
    }

    /// Takes out the calls that may go on.
    pub fn release(&mut self, goes_on: impl Fn(&HeldCall<T>) -> bool) -> Vec<HeldCall<T>> {
        self.0.extract_if(.., |held| goes_on(held)).collect()
    }
}

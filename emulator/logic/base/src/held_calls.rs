//! The entry-point calls of one resource that an injected fault blocks. All resource hosts use
//! this.
//!
//! Resource control makes one call at a time, so a host need not queue calls behind a blocked one.
//! Only Terminate may overlap another call (reference section 1.2).

use crate::EntryName;

/// A bound above the number of concurrent calls that a node makes for one resource.
const HELD_MAX: usize = 16;

/// One call that has not returned.
#[derive(Clone, Debug)]
pub struct HeldCall<T> {
    /// Its entry point.
    pub entry: EntryName,
    /// The host's data for completing the call.
    pub call: T,
    /// Whether Terminate ran while the call was blocked. The call must then fail without effect, or
    /// a late Online would start a resource that its node considers offline.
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
    /// Blocks a call. A call beyond the bound is dropped and never returns.
    pub fn hold(&mut self, entry: EntryName, call: T) {
        if self.0.len() < HELD_MAX {
            self.0.push(HeldCall {
                entry,
                call,
                is_overtaken: false,
            });
        }
    }

    /// Records that a call of `entry` ran while the held calls were blocked. Only Terminate has an
    /// effect: it marks them as overtaken.
    pub fn pass(&mut self, entry: EntryName) {
        for held in &mut self.0 {
            held.is_overtaken |= entry == EntryName::Terminate;
        }
    }

    /// Removes and returns the calls for which `goes_on` is true.
    pub fn release(&mut self, goes_on: impl Fn(&HeldCall<T>) -> bool) -> Vec<HeldCall<T>> {
        self.0.extract_if(.., |held| goes_on(held)).collect()
    }
}

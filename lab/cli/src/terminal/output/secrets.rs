//! The secrets of the lab that a command runs. They are masked in all that it prints or writes.

use std::borrow::Cow;
use std::sync::{PoisonError, RwLock};

use lab_file::model::Lab;
use lab_file::secrets::{Masks, redacted};

static MASKS: RwLock<Masks> = RwLock::new(Masks::NONE);

/// Keeps the secrets of a lab file out of all later output.
pub(crate) fn keep_of(lab: &Lab) {
    keep(redacted(&lab.text).masks);
}

/// Keeps these values out of all later output.
pub(crate) fn keep(masks: Masks) {
    MASKS
        .write()
        .unwrap_or_else(PoisonError::into_inner)
        .extend(masks);
}

pub(crate) fn hide(text: &str) -> Cow<'_, str> {
    MASKS
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .hide(text)
}

pub(super) fn hide_bytes(bytes: &[u8]) -> Cow<'_, [u8]> {
    MASKS
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .hide_bytes(bytes)
}

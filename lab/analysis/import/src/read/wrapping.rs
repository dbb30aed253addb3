//! Joins values that are wrapped onto several lines. PowerShell wraps between words in some
//! cultures and anywhere in others, so a break after a full line may or may not stand for a space.

use std::collections::BTreeMap;

use admin_api::Value;

use crate::record::Listing;

/// A private-use character that marks such a break until the whole file has been read.
const BREAK: char = '\u{e000}';

/// Appends the next line of a wrapped value.
pub(super) fn join(value: &mut String, rest: &str, was_full: bool) {
    if !value.is_empty() && !rest.is_empty() {
        value.push(if was_full && !value.ends_with(',') {
            BREAK
        } else {
            ' '
        });
    }
    value.push_str(rest);
}

/// Gives each wrapped value the spelling that it has elsewhere in the file, or else joins its parts
/// without spaces.
pub(super) fn resolve(listings: &mut [Listing]) {
    if !texts(listings).any(|it| it.contains(BREAK)) {
        return;
    }
    let letters = |text: &str| text.replace([' ', BREAK], "");
    // Prefer a spelling without a break, and then the one with the most known spaces.
    let rank = |text: &str| (!text.contains(BREAK), text.matches(' ').count());
    let mut spellings = BTreeMap::<String, String>::new();
    for text in texts(listings) {
        let best = spellings
            .entry(letters(text))
            .or_insert_with(|| text.clone());
        if rank(text) > rank(best) {
            best.clone_from(text);
        }
    }
    for text in texts(listings).filter(|it| it.contains(BREAK)) {
        *text = spellings[&letters(text)].replace(BREAK, "");
    }
}

fn texts(listings: &mut [Listing]) -> impl Iterator<Item = &mut String> {
    let records = listings.iter_mut().flat_map(|it| &mut it.records);
    records
        .flat_map(|it| &mut it.fields)
        .flat_map(|(_, value)| match value {
            Value::Text(text) => std::slice::from_mut(text),
            Value::Texts(texts) => texts.as_mut_slice(),
            _ => &mut [],
        })
}

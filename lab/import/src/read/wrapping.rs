//! Values that go on in the next line. PowerShell breaks a line between words in some cultures and
//! anywhere in others, so a break after a full line may or may not stand for a space.

use std::collections::BTreeMap;

use admin::Value;

use crate::record::Listing;

/// Stands for such a break until the whole file is read. A character for private use.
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

/// Spells each broken value as the file does elsewhere, or else without spaces at its breaks.
pub(super) fn resolve(listings: &mut [Listing]) {
    if !texts(listings).any(|it| it.contains(BREAK)) {
        return;
    }
    let letters = |text: &str| text.replace([' ', BREAK], "");
    // A spelling without a break is certain; of the others, each space is.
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
        .flat_map(|it| match &mut it.1 {
            Value::Text(text) => std::slice::from_mut(text),
            Value::Texts(texts) => texts.as_mut_slice(),
            _ => &mut [],
        })
}

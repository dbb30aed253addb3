//! Reads the Windows properties that the keys of a lab file set, and validates the values of
//! properties, whether they come from a key or from `do: set`.
//!
//! Validation uses the same tables as the cluster ([`base::property`]). A value that the Windows
//! release refuses is an error. The emulator's own limits are checked where the keys are resolved.

mod step;

use std::time::Duration;

use base::Generation;
use base::property::{Form, NONE, Owner, Property, Unset};
use base::restype::ResourceKind;

pub(super) use step::of_step;

use crate::diagnostic::Diagnostic;
use crate::model::{CommonProperties, CommonProperty, Lab, SettingNote};
use crate::properties::{Row, Table, Unit};
use crate::rule::Rule;
use crate::source::Span;
use crate::span_text;
use crate::syntax::{At, Decode, Decoder, KeyValue};

/// The advice for a property that has no effect, wherever it is set.
pub(super) const REMOVE: &str = "remove it";

/// Validates the keys of an object that `table` pairs with properties, and returns the properties
/// that the model holds by name.
pub(super) fn of_keys(
    spec: &impl Decode,
    owner: Owner,
    table: Table,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> CommonProperties {
    let mut validator = Validator::new(lab, decoder);
    let mut by_name = Vec::new();
    for row in table.rows() {
        let Some(At { value, span }) = spec.value_at(row.key) else {
            continue;
        };
        let Some(property) = in_unit_of(row, value) else {
            continue;
        };
        if !row.has_own_check {
            // No other resource type has a private property that a numeric key sets.
            let private = ResourceKind::NetworkName.descriptor().properties;
            let declared = owner.declared().chain(private);
            let declared = Vec::from_iter(declared.filter(|it| it.name == row.name));
            match (row.unit, property.time) {
                (Unit::Time(millis), Some(time)) => validator.timer(&declared, millis, time, span),
                _ => validator.key(&declared, Some(property.number.into()), span),
            }
        }
        if !row.has_field {
            by_name.push(property);
        }
    }
    CommonProperties(by_name)
}

/// Converts a key's value to its property; `None` if the row is for values of another unit.
fn in_unit_of(row: &Row, value: KeyValue) -> Option<CommonProperty> {
    let (number, time) = match (row.unit, value) {
        (Unit::Count, KeyValue::Count(count)) => (count, None),
        (Unit::Labels(_), KeyValue::Keyword(word)) => {
            (row.unit.labelled(word)?.try_into().ok()?, None)
        }
        (Unit::Time(millis), KeyValue::Time(time)) => {
            let count = time.as_millis() / u128::from(millis);
            (count.try_into().unwrap_or(NONE), Some(time))
        }
        _ => return None,
    };
    let name = row.name;
    Some(CommonProperty { name, number, time })
}

/// Validates settings against the Windows Server release of a lab's cluster.
pub(super) struct Validator<'d, 's> {
    release: Generation,
    decoder: &'d mut Decoder<'s>,
}

impl<'d, 's> Validator<'d, 's> {
    pub(super) fn new(lab: &Lab, decoder: &'d mut Decoder<'s>) -> Self {
        let release = lab.cluster.generation;
        Self { release, decoder }
    }

    /// Validates the value of a key. `rows` are the declarations of the key's property, which may
    /// differ by release. `number` is the value, or `None` if the value is text.
    pub(super) fn key(&mut self, rows: &[&Property], number: Option<u64>, span: Span) {
        let Some(name) = rows.first().map(|it| it.name) else {
            return;
        };
        match rows.iter().find(|it| it.is_in(self.release)) {
            Some(property) => {
                if let Some(why) = why_invalid(property, number) {
                    self.refuse_value(name, &why, span);
                }
            }
            None => self.refuse_name(name, span, "remove it, or change `cluster.release`"),
        }
    }

    /// Validates a duration for a property that counts in units of `millis` milliseconds. A
    /// duration below the release's minimum is accepted, so that a lab can run fast; the run's
    /// report then mentions it.
    fn timer(&mut self, rows: &[&Property], millis: u64, time: Duration, span: Span) {
        let count = Unit::Time(millis).count_in(time);
        let property = rows.iter().find(|it| it.is_in(self.release));
        if let Some(Property {
            name,
            form: Form::Dword { min, .. },
            ..
        }) = property
        {
            let shortest = Duration::from_millis(millis) * (*min).max(1);
            if !time.is_zero() && time < shortest {
                let time = span_text(time);
                let shortest = span_text(shortest);
                let release = self.release;
                let what = format!("{name} is {time}; release {release} takes {shortest} at least");
                let note = self.note(name, span, what);
                self.decoder.notes.short_timers.insert(note);
                return;
            }
            if count.is_none() {
                let unit = span_text(Duration::from_millis(millis));
                return self.refuse_value(
                    name,
                    &format!("{name} must be a multiple of {unit}"),
                    span,
                );
            }
        }
        self.key(rows, count, span);
    }

    /// Warns about a property that this emulator does not act on, and records it, because setting
    /// such a property can make the run inconclusive.
    pub(super) fn without_effect(&mut self, name: &str, span: Span, advice: &str) {
        // Windows does not act on it either.
        if name == "Description" {
            return;
        }
        let hint = format!("a run that sets it is inconclusive; {advice}");
        let message = format!("this version does not act on `{name}`");
        let warning = Diagnostic::warning(Rule::NoEffect, span, message);
        self.decoder.sink.report(warning.hint(hint));
        let note = self.note(name, span, format!("{name} is set, and has no effect here"));
        self.decoder.notes.without_effect.insert(note);
    }

    fn note(&self, name: &str, span: Span, what: String) -> SettingNote {
        SettingNote {
            position: self.decoder.position(span),
            property: name.to_owned(),
            step: self.decoder.step,
            what,
        }
    }

    fn refuse_value(&mut self, name: &str, why: &str, span: Span) {
        let advice = format!("`looksalive explain {name}` lists the values of each release");
        self.refuse(Rule::BadNumber, why, span, &advice);
    }

    fn refuse_name(&mut self, name: &str, span: Span, advice: &str) {
        let why = format!("there is no property `{name}` here");
        self.refuse(Rule::Generation, &why, span, advice);
    }

    fn refuse(&mut self, rule: Rule, why: &str, span: Span, advice: &str) {
        let message = format!("release {} refuses this: {why}", self.release);
        self.report(rule, message, span, advice);
    }

    fn report(&mut self, rule: Rule, message: String, span: Span, advice: &str) {
        let finding = Diagnostic::error(rule, span, message).hint(advice);
        self.decoder.sink.refine(finding);
    }
}

/// Returns why a property cannot be set to `number`, or to a text if `number` is `None`.
fn why_invalid(property: &Property, number: Option<u64>) -> Option<String> {
    let mut property = *property;
    // If the property's default depends on the release, 0xFFFFFFFF has no special meaning and must
    // be within the property's range like any other number.
    if let (Form::Dword { max, also, .. }, Unset::Of(_)) = (&mut property.form, property.unset) {
        *also = *max;
    }
    let of_value = || match (property.form, number.map(u32::try_from)) {
        (Form::Text | Form::Texts, _) => None,
        (_, None) => Some(property.expected()),
        (_, Some(Ok(number))) => property.refuses(number),
        (_, Some(Err(_))) => Some(format!("{} must be at most {NONE}", property.name)),
    };
    property.refuses_writing().or_else(of_value)
}

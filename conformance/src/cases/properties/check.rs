//! Checks a property against its row: its presence, its default and its range.

use base::Generation::{V2016, V2022};

use super::row::Owner::{Cluster, Group, Node, Resource, Type};
use super::row::{self, Row};
use crate::case::Stop;
use crate::evidence::Evidence::{Documented, Inferred, Observed};
use crate::evidence::Exact;
use crate::lab::Lab;
use crate::subject::PlainReply;
use crate::trial::Trial;
use crate::words::Worded;

pub(super) fn verify(trial: &mut Trial<'_>, row: &Row) -> Result<(), Stop> {
    let is_real = trial.shape().is_some();
    let lab = Lab::at_least(1);
    let is_shown = !is_real || row.is_in_module;
    trial.requires("a property that the PowerShell module lacks", is_shown)?;
    trial.form(&if row.is_own() { lab.program("") } else { lab })?;
    let generation = trial.generation();
    let told = trial.property(None, &row.of(), row.name)?;
    let (first, last) = row.there;
    if !(first..=last).contains(&generation) {
        let text = format!(
            "{} is not there, and the answer is {}",
            row.name,
            told.words()
        );
        let absence = Documented.of(format!("the absence of {}", row.name));
        return trial.check_exact(absence, &text, matches!(told, PlainReply::Refused(..)));
    }
    let safe = row.safe.filter(|_| is_real);
    let is_tried = |value: &&&str| safe.is_none_or(|it| it.contains(value));
    let is_only_read = !row.refused.iter().chain(row.taken).any(|it| is_tried(&it));
    match row.name {
        "SeparateMonitor" if is_real => {
            trial.note("its default was not tested: test resources get a host of their own")
        }
        _ if is_only_read => trial.must_show(|it| has_default(it, row, told, true))?,
        _ => has_default(trial, row, told, false)?,
    }
    if safe.is_some() {
        trial.note("values that could destabilise a real cluster were not set");
    }
    for value in row.refused.iter().filter(is_tried) {
        if row.is_range_disputed && is_real {
            let is_refused = matches!(trial.answer(row.set(value))?, PlainReply::Refused(..));
            let range = Inferred.of(format!("the range of {}", row.name));
            trial.check_exact(
                range,
                &format!("{} {value} is refused", row.name),
                is_refused,
            )?;
            continue;
        }
        trial.mark_value(format!("the range of {}", row.name), Some(Documented));
        // The error number 87 is only inferred: Microsoft lists both 13 and 87.
        trial.refuses(row.set(value), Inferred.of(87))?;
    }
    for value in row.taken.iter().filter(is_tried) {
        let told = trial.answer(row.set(value))?;
        trial.equal(&format!("the answer to {value}"), told, PlainReply::Done)?;
        trial.keeps(&row.of(), row.name, value)?;
    }
    Ok(())
}

/// Asserts a property's default. Groups and resources, which the case created, must have the
/// default. On a real cluster, other objects may have been tuned, including the type from which a
/// resource inherits its timeouts; a tuned value is only noted. It leaves nothing to show if the
/// property `is_only_read`.
fn has_default(
    trial: &mut Trial<'_>,
    row: &Row,
    told: PlainReply,
    is_only_read: bool,
) -> Result<(), Stop> {
    let name = row.name;
    let Exact {
        value: default,
        evidence,
    } = match name {
        "DynamicQuorum" if trial.shape().is_some() => Documented.of("1"),
        _ => expected_default(trial, row, &told),
    };
    let value: Option<u32> = match &told {
        PlainReply::Value(value) if trial.shape().is_some() && value != default => {
            value.parse().ok()
        }
        _ => None,
    };
    let is_tuned = match row.owner {
        _ if value.is_none() => false,
        Cluster | Node | Type => true,
        Resource if name.ends_with("Timeout") => {
            value == trial.setting(&row::generic_application(), name)?
        }
        Resource | Group => false,
    };
    if let Some(value) = value.filter(|_| is_tuned) {
        trial.note(format!("{name} is {value}; its default is {default}"));
        return trial.requires("a property that has not been tuned", !is_only_read);
    }
    let expected = evidence.of(PlainReply::Value(default.to_owned()));
    trial.equal_to(&format!("the default of {name}"), told, expected)?;
    trial.claim();
    Ok(())
}

/// Returns the expected default: from 2022 on, the value captured on a real 2022 cluster, if any.
/// No source settles the default for 2016 and 2019, so these releases may have the documented or
/// the captured value.
fn expected_default(trial: &mut Trial<'_>, row: &Row, told: &PlainReply) -> Exact<&'static str> {
    let generation = trial.generation();
    let name = row.name;
    let documented = (row.unset)(generation);
    match row.captured {
        Some(captured)
            if generation == V2022 && *told != PlainReply::Value(documented.to_owned()) =>
        {
            Observed.of(captured)
        }
        Some(captured) if generation >= V2022 => Inferred.of(captured),
        Some(captured)
            if generation >= V2016 && *told == PlainReply::Value(captured.to_owned()) =>
        {
            trial.note(format!(
                "{name} is {captured} as on 2022; documented is {documented}"
            ));
            Inferred.of(captured)
        }
        _ => row.evidence.of(documented),
    }
}

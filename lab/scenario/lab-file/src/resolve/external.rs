//! Resolves arrays whose iSCSI target is outside the lab, and rejects faults that they do not
//! support.

use crate::diagnostic::Diagnostic;
use crate::model::{External, FaultKind, Lab, LunFault, Secret};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{ArraySpec, At, Decoder, ExternalChapSpec, Text};

/// The highest LUN of flat space addressing (SAM-5 section 4.7.7).
const LUN_MAX: u16 = 16_383;

/// Resolves the external target of an array, if it has one.
pub(super) fn resolve(array: &ArraySpec, decoder: &mut Decoder<'_>) -> Option<External> {
    let numbers = numbers(array, decoder);
    let spec = array.external.as_ref()?;
    refuse_own_settings(array, decoder);
    let overwrite = spec.overwrite.iter().flat_map(|list| &list.items);
    Some(External {
        chap: spec.chap.as_ref().and_then(|it| chap(it, decoder)),
        portal: portal(spec.portal.as_ref()?, decoder),
        target: spec.target.as_ref()?.value.0.clone(),
        overwrite: overwrite.map(|it| it.value).collect(),
        numbers,
    })
}

/// Reports an error if a fault on an external array works only with the iSCSI target that the lab
/// itself provides.
pub(super) fn check_fault(fault: &FaultKind, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let array = match fault {
        FaultKind::Lun { lun, fault } if *fault != LunFault::Offline => &lun.array,
        FaultKind::Array { array, .. } => array,
        _ => return,
    };
    if lab.array(array).is_some_and(|it| it.external.is_some()) {
        let message =
            format!("array `{array}` is external, and this fault needs the lab's own target");
        let hint =
            "an external array can have `lun` with `do: offline`, and `path` with `do: drop`";
        decoder
            .sink
            .report(Diagnostic::error(Rule::BadFault, span, message).hint(hint));
    }
}

fn numbers(array: &ArraySpec, decoder: &mut Decoder<'_>) -> Vec<u16> {
    let mut numbers = Vec::new();
    for unit in array.luns.iter().flat_map(|named| &named.entries) {
        let given = unit.value.number.as_ref();
        let number = given.map(|it| u16::try_from(it.value.0).unwrap_or(u16::MAX));
        let problem = match (array.external.is_some(), number) {
            (false, None) => None,
            (false, Some(_)) => Some((
                Rule::NoEffect,
                "only a LUN of an `external` array can have a `number`".to_owned(),
            )),
            (true, None) => Some((
                Rule::MissingKey,
                format!("`{}` needs its `number` at the external target", unit.name),
            )),
            (true, Some(it)) if it > LUN_MAX => Some((
                Rule::BadNumber,
                format!("a LUN number must be at most {LUN_MAX}"),
            )),
            (true, Some(it)) if numbers.contains(&it) => {
                Some((Rule::BadNumber, format!("LUN number {it} is used twice")))
            }
            (true, Some(_)) => None,
        };
        if let Some((rule, message)) = problem {
            decoder
                .sink
                .error(rule, given.map_or(unit.span, |it| it.span), message);
        }
        numbers.extend(number);
    }
    numbers
}

fn refuse_own_settings(array: &ArraySpec, decoder: &mut Decoder<'_>) {
    let given = [
        ("chap", array.chap.as_ref().map(|it| it.span)),
        (
            "reservations",
            array.reservations.as_ref().map(|it| it.span),
        ),
        ("cache", array.cache.as_ref().map(|it| it.span)),
    ];
    for (key, span) in given.into_iter().filter_map(|(key, it)| Some((key, it?))) {
        let message =
            format!("`{key}` is a setting of the lab's own target, and this array is external");
        decoder.sink.error(Rule::NoEffect, span, message);
    }
}

fn portal(given: &At<Text>, decoder: &mut Decoder<'_>) -> String {
    let text = &given.value.0;
    let is_valid = |(host, port): (&str, &str)| !host.is_empty() && port.parse::<u16>().is_ok();
    if !text.rsplit_once(':').is_some_and(is_valid) {
        let message = format!("`{text}` is not a portal");
        let problem = Diagnostic::error(Rule::BadAddress, given.span, message);
        decoder
            .sink
            .report(problem.hint("write `HOST:PORT`; the usual port is 3260"));
    }
    text.clone()
}

fn chap(spec: &ExternalChapSpec, decoder: &mut Decoder<'_>) -> Option<(String, Secret)> {
    let secret = match (&spec.secret_file, &spec.secret_env) {
        (Some(path), None) => Secret::File(path.value.0.clone().into()),
        (None, Some(name)) => Secret::Variable(name.value.0.clone()),
        _ => {
            let message = "give one of `secret-file` and `secret-env`";
            decoder.sink.error(Rule::BadValue, spec.span, message);
            return None;
        }
    };
    Some((spec.user.as_ref()?.value.0.clone(), secret))
}

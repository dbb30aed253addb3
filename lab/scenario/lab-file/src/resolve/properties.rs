//! Checks the `properties` of a resource against the private properties that its type declares.

use base::Generation;
use base::property::{Form, InLab, Owner, Property};
use base::restype::Runner;

use super::settings::{REMOVE, Validator};
use crate::diagnostic::Diagnostic;
use crate::model::Lab;
use crate::nearest::nearest;
use crate::properties::value_of;
use crate::rule::Rule;
use crate::syntax::{AnyScalar, At, Decoder, Entry, ResourceSpec, ResourceType};

/// The advice for a property that acts only when it is changed on the running cluster.
const SET: &str = "set it in a step with `do: set`, where it has an effect";

/// Resolves a resource's private properties to names and values. Reports the properties that the
/// resource's type does not have, that the Windows release refuses, or that have no effect.
pub(super) fn resolve(
    spec: &ResourceSpec,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Vec<(String, String)> {
    let pairs = spec.properties.iter().flat_map(|it| &it.entries);
    let resolved = pairs.map(|pair| {
        let number = spec.of_type().and_then(|it| check(pair, it, lab, decoder));
        let value = number.map_or_else(|| pair.value.value.0.clone(), |it| it.to_string());
        (pair.name.clone(), value)
    });
    resolved.collect()
}

/// Checks one property; returns its value if that is a number.
fn check(
    pair: &Entry<At<AnyScalar>>,
    of_type: &ResourceType,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<u64> {
    // A plug-in type, which the lab file registers itself, accepts any property.
    if let Runner::PlugIn { .. } = of_type.descriptor().runner {
        return None;
    }
    let property = declared(pair, of_type, lab.cluster.generation)
        .map_err(|problem| decoder.sink.report(problem))
        .ok()?;
    let text = pair.value.value.0.as_str();
    let number = match text {
        _ if matches!(property.form, Form::Text | Form::Texts) => None,
        _ => value_of(Owner::Resource, property, text),
    };
    let mut validator = Validator::new(lab, decoder);
    if property.listed {
        validator.key(&[property], number, pair.value.span);
    }
    match (property.in_lab, property.is_only_stored) {
        // Microsoft prescribes this mask behind a load balancer. It changes no route of a client.
        _ if property.name == "SubnetMask" && text == "255.255.255.255" => {}
        (InLab::Ignored, true) => validator.without_effect(property.name, pair.span, REMOVE),
        (InLab::Ignored, false) => validator.without_effect(property.name, pair.span, SET),
        _ => {}
    }
    number
}

/// Returns a property's declaration, or an error if the file may not set the property this way.
fn declared(
    pair: &Entry<At<AnyScalar>>,
    of_type: &ResourceType,
    generation: Generation,
) -> Result<&'static Property, Diagnostic> {
    let name = &pair.name;
    let span = pair.span;
    let label = of_type.label();
    let declared = of_type.descriptor().property(name);
    let Some(property) = declared.filter(|it| it.in_lab != InLab::No) else {
        let message = format!("{label} has no property `{name}`");
        let error = Diagnostic::error(Rule::WrongProperty, span, message);
        return Err(error.hint(hint(name, of_type)));
    };
    Err(match property.in_lab {
        InLab::Key { key, .. } => {
            let message = format!("`{name}` of {label} has a key of its own");
            Diagnostic::error(Rule::WrongProperty, span, message)
                .hint(format!("write `{key}:` in the resource instead"))
        }
        _ if is_only_2003(property) && !property.is_in(generation) => {
            let message = format!("`{name}` exists only in release 2003");
            Diagnostic::error(Rule::Generation, span, message)
                .hint(format!("the cluster is of release {generation}"))
        }
        InLab::Applied if let Some(message) = invalid(property, &pair.value.value.0) => {
            Diagnostic::error(Rule::BadValue, pair.value.span, message)
        }
        _ => return Ok(property),
    })
}

/// Returns why a value is invalid for a property, if it is.
fn invalid(property: &Property, value: &str) -> Option<String> {
    if property.name == "EnableNetBIOS" && !["0", "1", "2"].contains(&value) {
        return Some(
            "EnableNetBIOS must be 0 (no), 1 (yes) or 2 (the adapter's setting)".to_owned(),
        );
    }
    match value.parse() {
        _ if !property.starts || property.form == Form::Text => None,
        Ok(number) => property.refuses(number),
        Err(_) => Some(property.expected()),
    }
}

fn is_only_2003(property: &Property) -> bool {
    property.until == Generation::V2003
}

fn hint(name: &str, of_type: &ResourceType) -> String {
    let declared = of_type.descriptor().properties.iter();
    let named = declared.filter(|it| matches!(it.in_lab, InLab::Applied | InLab::Ignored));
    let current = named.filter(|it| !is_only_2003(it));
    let known: Vec<&str> = current.map(|it| it.name).collect();
    match nearest(name, known.iter().copied()) {
        Some(near) => format!("did you mean `{near}`?"),
        None if known.is_empty() => format!("{} has none", of_type.label()),
        None => format!("it has {}", known.join(", ")),
    }
}

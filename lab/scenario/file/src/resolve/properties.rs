//! Checks the `properties` of a resource against the descriptor of its type.

use base::Generation;
use base::property::{Form, InLab, Property};
use base::restype::Runner;

use crate::diagnostic::Diagnostic;
use crate::model::Lab;
use crate::nearest::nearest;
use crate::rule::Rule;
use crate::syntax::{AnyScalar, At, Decoder, Entry, ResourceSpec, ResourceType};

/// Reports private properties that the type of a resource does not have or that do nothing.
pub(crate) fn check(entry: &Entry<ResourceSpec>, lab: &Lab, decoder: &mut Decoder<'_>) {
    let Some(of_type) = entry.value.of_type() else {
        return;
    };
    // A plug-in gets whatever it is given.
    if let Runner::PlugIn { .. } = of_type.descriptor().runner {
        return;
    }
    let pairs = entry.value.properties.iter().flat_map(|it| &it.entries);
    for found in pairs.filter_map(|pair| problem(pair, of_type, lab.cluster.generation)) {
        decoder.sink.report(found);
    }
}

fn problem(
    pair: &Entry<At<AnyScalar>>,
    of_type: &ResourceType,
    generation: Generation,
) -> Option<Diagnostic> {
    let (name, span, label) = (&pair.name, pair.span, of_type.label());
    let declared = of_type.descriptor().property(name);
    let Some(property) = declared.filter(|it| it.in_lab != InLab::No) else {
        let message = format!("{label} has no property `{name}`");
        let error = Diagnostic::error(Rule::WrongProperty, span, message);
        return Some(error.hint(hint(name, of_type)));
    };
    Some(match property.in_lab {
        InLab::Key { key, .. } => {
            let message = format!("`{name}` of {label} has a key of its own");
            Diagnostic::error(Rule::WrongProperty, span, message)
                .hint(format!("write `{key}:` in the resource instead"))
        }
        _ if is_only_2003(property) && !property.is_in(generation) => {
            let message = format!("`{name}` belongs to release 2003");
            Diagnostic::error(Rule::Generation, span, message)
                .hint(format!("the cluster is of release {generation}"))
        }
        InLab::Applied => {
            let message = invalid(property, &pair.value.value.0)?;
            Diagnostic::error(Rule::BadValue, pair.value.span, message)
        }
        InLab::Ignored | InLab::No => {
            let message = format!("this version does not act on `{name}`");
            Diagnostic::warning(Rule::NoEffect, span, message)
                .hint("it is a documented property; nothing in this lab depends on it")
        }
    })
}

/// Why a property cannot have this value, if it cannot.
fn invalid(property: &Property, value: &str) -> Option<String> {
    if property.name == "EnableNetBIOS" && !["0", "1", "2"].contains(&value) {
        return Some("EnableNetBIOS is 0 (no), 1 (yes) or 2 (as the adapter has it)".to_owned());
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

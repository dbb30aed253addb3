//! The resource types that a lab registers.

use std::time::Duration;

use base::property::Owner;
use base::restype::{Dll, NAME_MAX, REGISTERED_MAX, invalid_name, keyword};

use super::settings;
use crate::model::{CommonProperties, Lab, RegisteredType};
use crate::properties::TYPE;
use crate::rule::Rule;
use crate::syntax::{
    At, ClusterSpec, Decoder, Entry, ResourceType, ResourceTypeSpec, ResourceTypes, Text,
};

/// The shortest poll interval of a resource type (`conformance/reference.toml`, section 1.1).
const POLL_MIN: Duration = Duration::from_millis(1);

pub(super) fn registered(
    spec: &ClusterSpec,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Vec<RegisteredType> {
    let mut types: Vec<RegisteredType> = Vec::new();
    for entry in spec
        .resource_types
        .iter()
        .flat_map(|ResourceTypes(types)| &types.entries)
    {
        let properties = settings::of_keys(&entry.value, Owner::Type, TYPE, lab, decoder);
        match refusal(&entry.name, &types) {
            Some((rule, message)) => decoder.sink.error(rule, entry.span, message),
            None => types.push(resolve(entry, properties, decoder)),
        }
    }
    types
}

/// Returns why a type with this name cannot be registered, if it cannot.
fn refusal(name: &str, types: &[RegisteredType]) -> Option<(Rule, String)> {
    if ResourceType::is_reserved(name) {
        let message = format!("`{name}` is the name of a built-in resource type");
        return Some((Rule::DuplicateName, message));
    }
    if let Some(other) = types.iter().find(|it| keyword(&it.name) == keyword(name)) {
        let message = format!("`{name}` and `{}` are the same type name", other.name);
        return Some((Rule::DuplicateName, message));
    }
    if types.len() >= REGISTERED_MAX {
        let message = format!("a cluster has at most {REGISTERED_MAX} registered types");
        return Some((Rule::BadNumber, message));
    }
    invalid_name(name).map(|message| (Rule::BadName, message))
}

fn resolve(
    entry: &Entry<ResourceTypeSpec>,
    properties: CommonProperties,
    decoder: &mut Decoder<'_>,
) -> RegisteredType {
    let name = &entry.name;
    let spec = &entry.value;
    for given in spec.display_name.iter().chain(&spec.dll) {
        if given.value.0.len() > NAME_MAX {
            let message = format!("this can have at most {NAME_MAX} bytes");
            decoder.sink.error(Rule::BadValue, given.span, message);
        }
    }
    super::resource::check_poll(spec.poll.as_ref(), POLL_MIN, decoder);
    let text = |given: &Option<At<Text>>| given.as_ref().map(|it| it.value.0.clone());
    RegisteredType {
        name: name.clone(),
        display_name: text(&spec.display_name).unwrap_or_else(|| name.clone()),
        dll: text(&spec.dll).unwrap_or_else(|| format!("{}.dll", keyword(name))),
        program: dll_program(spec, decoder).or_else(|| text(&spec.program)),
        position: decoder.position(spec.dll.as_ref().map_or(entry.span, |it| it.span)),
        properties,
    }
}

/// Returns the program that loads a type's DLL, if `dll` is a path and `program` is absent.
fn dll_program(spec: &ResourceTypeSpec, decoder: &mut Decoder<'_>) -> Option<String> {
    let path = spec.dll.as_ref().map(|it| it.value.0.as_str());
    let path = path.filter(|it| Dll::is_path(it) && spec.program.is_none());
    if let (None, Some(setup)) = (path, &spec.setup) {
        let message = "`setup` needs a DLL that is loaded: write `dll: ./FILE`, and no `program`";
        decoder.sink.error(Rule::BadValue, setup.span, message);
    }
    let setup = spec.setup.as_ref().map(|it| it.value.0.as_str());
    Some(Dll { path: path?, setup }.program())
}

//! Resolves the settings for the user's own software, both on machines and on resources that run a
//! program.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use base::restype::Hosted;

use crate::diagnostic::Diagnostic;
use crate::model::{Bind, Node, Software};
use crate::rule::Rule;
use crate::syntax::{AnyScalar, At, Decoder, NodeSpec, OneOrMany, Pairs, ResourceSpec};

/// Resolves a machine's software from its settings layers (such as its own keys, its profile and
/// the defaults), highest precedence first. Binds, variables and capabilities are merged.
pub(super) fn of_machine(layers: &[&NodeSpec], decoder: &mut Decoder<'_>) -> Software {
    let mut software = Software::default();
    for layer in layers.iter().rev() {
        let image = layer.image.as_ref().map(|it| it.value.0.clone());
        software.image = image.or(software.image);
        let user = layer.user.as_ref().map(|it| it.value.0.clone());
        software.user = user.or(software.user);
        add_binds(&mut software.binds, layer, decoder);
        let variables = variables(layer.env.as_ref(), decoder);
        software.environment.extend(variables);
        if layer.ports.is_some() {
            software.ports = items(&layer.ports).map(|it| it.value).collect();
        }
        let capabilities = items(&layer.cap_add).map(|it| it.value.0.clone());
        software.capabilities.extend(capabilities);
    }
    software.capabilities.sort();
    software.capabilities.dedup();
    software
}

/// Reports host ports that are published twice.
pub(super) fn check_ports(nodes: &[Node], decoder: &mut Decoder<'_>) {
    let mut taken: Vec<(SocketAddr, &str)> = Vec::new();
    for node in nodes {
        for host in node.software.ports.iter().map(|it| it.host) {
            let Some((_, first)) = taken.iter().find(|it| overlap(it.0, host)) else {
                taken.push((host, &node.name));
                continue;
            };
            let (port, second) = (host.port(), &node.name);
            let message = format!("port {port} is published by `{first}` and by `{second}`");
            let span = decoder.source.line_from(node.position);
            let problem = Diagnostic::error(Rule::DuplicateAddress, span, message);
            let hint = "give each node a port of its own on this computer";
            decoder.sink.report(problem.hint(hint));
            return;
        }
    }
}

/// Adds the keys `user`, `env` and `check-timeout` of a resource's program to the resource
/// `hosted`. Unlike the other keys, their values are not simply copied as text.
pub(super) fn of_resource(
    mut hosted: Hosted,
    spec: &ResourceSpec,
    decoder: &mut Decoder<'_>,
) -> Hosted {
    if let Some(user) = &spec.user {
        hosted = hosted.with(Hosted::USER, &user.value.0);
    }
    if spec.env.is_some() {
        let variables = serde_json::json!(variables(spec.env.as_ref(), decoder));
        hosted = hosted.with(Hosted::ENVIRONMENT, &variables.to_string());
    }
    if let Some(timeout) = &spec.check_timeout {
        if spec.looks_alive.is_none() && spec.is_alive.is_none() {
            let message = "`check-timeout` needs a command in `looks-alive` or `is-alive`";
            decoder.sink.error(Rule::NoEffect, timeout.span, message);
        }
        let millis = timeout.value.as_millis().to_string();
        hosted = hosted.with(Hosted::CHECK_TIMEOUT, &millis);
    }
    hosted
}

fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let is_any = one.ip().is_unspecified() || other.ip().is_unspecified();
    one.port() == other.port() && (is_any || one.ip() == other.ip())
}

/// Adds a layer's binds; each replaces an inherited bind with the same target.
fn add_binds(binds: &mut Vec<Bind>, layer: &NodeSpec, decoder: &mut Decoder<'_>) {
    binds.retain(|old| items(&layer.binds).all(|new| new.value.target != old.target));
    for bind in items(&layer.binds) {
        if binds.iter().any(|it| it.target == bind.value.target) {
            let message = format!("`{}` is bound twice", bind.value.target.display());
            decoder.sink.error(Rule::DuplicateKey, bind.span, message);
        }
        binds.push(bind.value.clone());
    }
}

fn variables(
    pairs: Option<&Pairs<At<AnyScalar>>>,
    decoder: &mut Decoder<'_>,
) -> BTreeMap<String, String> {
    let mut variables = BTreeMap::new();
    for entry in pairs.iter().flat_map(|it| &it.entries) {
        let (name, value) = (&entry.name, &entry.value.value.0);
        if name.is_empty() || name.contains(['=', '\0']) || value.contains('\0') {
            let message = format!("`{name}` is not a valid environment variable");
            decoder.sink.error(Rule::BadName, entry.span, message);
        } else if name == "LOOKSALIVE" || name.starts_with("LOOKSALIVE_") {
            let message = format!("`{name}` is reserved: the lab sets `LOOKSALIVE_` variables");
            decoder.sink.error(Rule::BadName, entry.span, message);
        }
        variables.insert(name.clone(), value.clone());
    }
    variables
}

fn items<T>(list: &Option<OneOrMany<T>>) -> impl Iterator<Item = &T> {
    list.iter().flat_map(|it| &it.items)
}

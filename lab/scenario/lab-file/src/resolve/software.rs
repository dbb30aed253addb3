//! Resolves the settings for the user's own software, both on machines and on resources that run a
//! program.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use base::restype::Hosted;

use super::Scope;
use crate::diagnostic::Diagnostic;
use crate::model::{Bind, Boot, Build, Healthcheck, Lab, Port, Software};
use crate::rule::Rule;
use crate::syntax::{AnyScalar, At, Decoder, NodeSpec, OneOrMany, Pairs, ResourceSpec};

/// Resolves a machine's software from its settings layers (such as its own keys, its profile and
/// the defaults), highest precedence first. Binds, variables and capabilities are merged.
pub(super) fn of_machine(
    layers: &[&NodeSpec],
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Software {
    let mut software = Software::default();
    for layer in layers.iter().rev() {
        let image = layer.image.as_ref().map(|it| it.value.0.clone());
        // A build must not overwrite the image that another layer names.
        if image.is_some() || layer.build.is_some() {
            software.image = image.or(Some(Build::REPOSITORY.to_owned()));
            software.build = build(layer);
        }
        add_boot(&mut software.boot, layer, decoder);
        software
            .environment_files
            .extend(items(&layer.env_files).map(|it| (&it.value.0).into()));
        software.sysctls.extend(texts(layer.sysctls.as_ref()));
        software.shared_memory = layer
            .shm_size
            .as_ref()
            .map(|it| it.value.0)
            .or(software.shared_memory);
        let grace = layer.stop_grace_period.as_ref().map(|it| it.value);
        software.stop_grace_period = grace.or(software.stop_grace_period);
        let user = layer.user.as_ref().map(|it| it.value.0.clone());
        software.user = user.or(software.user);
        add_binds(&mut software.binds, layer, decoder);
        add_own_disk(&mut software, layer, decoder);
        add_tmpfs(&mut software, layer, decoder);
        add_aliases(&mut software, layer, scope, decoder);
        software.egress = layer.egress.as_ref().map_or(software.egress, |it| it.value);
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

fn add_own_disk(software: &mut Software, layer: &NodeSpec, decoder: &mut Decoder<'_>) {
    for given in items(&layer.own_disk) {
        let path = Path::new(&given.value.0);
        software.own_disk.retain(|it| it != path);
        let message = if !is_directory_path(path) {
            "this must be the absolute path of a directory, such as /var/lib/app"
        } else if software
            .own_disk
            .iter()
            .any(|it| it.starts_with(path) || path.starts_with(it))
        {
            "directories of `own-disk` cannot be nested; name the outer one"
        } else if software.binds.iter().any(|it| it.target.starts_with(path)) {
            "this directory would hide one of `binds`; choose another target for that"
        } else {
            software.own_disk.push(path.to_owned());
            continue;
        };
        decoder.sink.error(Rule::BadValue, given.span, message);
    }
}

fn add_aliases(
    software: &mut Software,
    layer: &NodeSpec,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
    let is_label = |it: &str| (1..64).contains(&it.len()) && it.chars().all(is_plain);
    for given in items(&layer.aliases) {
        let alias = given.value.0.to_lowercase();
        let message = if !alias.split('.').all(is_label) || alias.parse::<IpAddr>().is_ok() {
            format!("`{alias}` is no host name; write one such as db or api.shop.test")
        } else if scope.nodes.all().any(|it| it.eq_ignore_ascii_case(&alias)) {
            format!("`{alias}` is the name of a machine; choose another alias")
        } else {
            software.aliases.push(alias);
            continue;
        };
        decoder.sink.error(Rule::BadName, given.span, message);
    }
}

fn add_tmpfs(software: &mut Software, layer: &NodeSpec, decoder: &mut Decoder<'_>) {
    for given in items(&layer.tmpfs) {
        let text = given.value.0.as_str();
        let (path, options) = text.split_once(':').unwrap_or((text, ""));
        let hides = |it: &Path| it.starts_with(path);
        let message = if !is_directory_path(Path::new(path)) {
            "this must be the absolute path of a directory, such as /run or /run:size=64m"
        } else if software.binds.iter().any(|it| hides(&it.target))
            || software.own_disk.iter().any(|it| hides(it))
        {
            "`binds` and `own-disk` cannot be in a directory of `tmpfs`"
        } else {
            software.tmpfs.insert(path.to_owned(), options.to_owned());
            continue;
        };
        decoder.sink.error(Rule::BadValue, given.span, message);
    }
}

fn is_directory_path(path: &Path) -> bool {
    path.has_root() && path.parent().is_some() && path.iter().all(|it| it != "..")
}

fn build(layer: &NodeSpec) -> Option<Build> {
    let spec = &layer.build.as_ref()?.0;
    Some(Build {
        context: spec.context.as_ref().map_or(".", |it| &it.value.0).into(),
        dockerfile: spec.dockerfile.as_ref().map(|it| (&it.value.0).into()),
        target: spec.target.as_ref().map(|it| it.value.0.clone()),
        arguments: texts(spec.args.as_ref()),
    })
}

fn add_boot(boot: &mut Boot, layer: &NodeSpec, decoder: &mut Decoder<'_>) {
    for (resolved, given) in [
        (&mut boot.entrypoint, &layer.entrypoint),
        (&mut boot.cmd, &layer.cmd),
    ] {
        match given.as_ref().map(|it| it.items.as_slice()) {
            None => {}
            Some([line]) => *resolved = Some(words(line, decoder)),
            Some(list) => *resolved = Some(list.iter().map(|it| it.value.0.clone()).collect()),
        }
    }
    boot.exec
        .extend(items(&layer.exec).map(|it| words(it, decoder)));
    if let Some(policy) = &layer.restart_policy {
        boot.restart = policy.value;
    }
    if let Some(spec) = &layer.healthcheck {
        let test = Vec::from_iter(items(&spec.test).map(|it| it.value.0.clone()));
        let times = [&spec.interval, &spec.timeout, &spec.start_period]
            .map(|it| it.as_ref().map(|it| it.value.0));
        boot.healthcheck = Some(Healthcheck::new(
            &test,
            times,
            spec.retries.as_ref().map(|it| it.value.0),
        ));
    }
}

fn words(line: &At<AnyScalar>, decoder: &mut Decoder<'_>) -> Vec<String> {
    let Some(words) = shlex::split(&line.value.0) else {
        decoder.sink.error(
            Rule::BadValue,
            line.span,
            "this command line has an unclosed quote",
        );
        return Vec::new();
    };
    if let Some(word) = words
        .iter()
        .find(|it| ["&&", "||", "|", ">", ">>", "&"].contains(&it.as_str()))
    {
        let message = format!("no shell runs this command, so `{word}` is only an argument");
        decoder.sink.report(
            Diagnostic::warning(Rule::BadValue, line.span, message).hint("write `sh -c '...'`"),
        );
    }
    words
}

pub(super) fn texts(pairs: Option<&Pairs<At<AnyScalar>>>) -> BTreeMap<String, String> {
    pairs
        .iter()
        .flat_map(|it| &it.entries)
        .map(|it| (it.name.clone(), it.value.value.0.clone()))
        .collect()
}

/// Reports host ports that are published twice.
pub(super) fn check_ports(lab: &Lab, decoder: &mut Decoder<'_>) {
    let nodes = lab
        .nodes
        .iter()
        .map(|it| (&it.name, it.position, &it.software.ports));
    let roles = lab
        .cluster
        .groups
        .iter()
        .map(|it| (&it.name, it.position, &it.ports));
    let mut taken: Vec<(&Port, &str)> = Vec::new();
    for (name, position, ports) in nodes.chain(roles) {
        for port in ports.iter().filter(|it| it.host.port() != 0) {
            let Some((_, first)) = taken.iter().find(|(other, _)| overlap(other, port)) else {
                taken.push((port, name));
                continue;
            };
            let message = format!(
                "port {} is published by `{first}` and by `{name}`",
                port.host.port()
            );
            let span = decoder.source.line_from(position);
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

fn overlap(one: &Port, other: &Port) -> bool {
    let is_same_protocol = one.is_udp == other.is_udp;
    let one = one.host;
    let other = other.host;
    let is_any = one.ip().is_unspecified() || other.ip().is_unspecified();
    is_same_protocol && one.port() == other.port() && (is_any || one.ip() == other.ip())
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
        let name = &entry.name;
        let value = &entry.value.value.0;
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

pub(super) fn items<T>(list: &Option<OneOrMany<T>>) -> impl Iterator<Item = &T> {
    list.iter().flat_map(|it| &it.items)
}

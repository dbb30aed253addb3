//! Declares an endpoint for each witness that is given as a UNC path or as a storage account. An
//! endpoint is the lab file's declaration of a service outside the cluster.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use crate::diagnostic::Diagnostic;
use crate::model::Subnet;
use crate::rule::Rule;
use crate::syntax::{At, Decode, Decoder};
use crate::template::{expand_word, is_name};
use crate::yaml::{Node, Value};

/// A regular expression for the start of a UNC path.
pub(crate) const UNC_PATTERN: &str = r"^(\\|//)";
/// The name of the endpoint that is declared for a UNC path.
const ENDPOINT: &str = "witness-share";
/// The most paths that get an endpoint; a further one is reported as an invalid witness.
const SHARES_MAX: usize = 64;

/// Returns whether the value of a witness is a UNC path.
pub(crate) fn is_unc_path(text: &str) -> bool {
    text.starts_with(['\\', '/'])
}

/// Declares the endpoints that the `witness` of the cluster and those of steps name, and puts their
/// names in place of UNC paths.
pub(crate) fn declare_witnesses(root: &mut Node, decoder: &mut Decoder<'_>) {
    let mut named = Vec::new();
    visit_witnesses(root, &mut |witness, _| named.push(witness.clone()));
    // The endpoint of each path in lower case; `None` if the path is invalid.
    let mut shares: BTreeMap<String, Option<String>> = BTreeMap::new();
    let endpoints = root.entries_of("endpoints");
    let has_accounts = endpoints.iter().any(|(_, endpoint)| {
        endpoint
            .child("kind")
            .is_some_and(|kind| kind.is_word("cloud-blob"))
    });
    for witness in &named {
        if let Some((path, key)) = unc_path(witness)
            && !shares.contains_key(&key)
            && shares.len() < SHARES_MAX
        {
            let name = match shares.len() {
                0 => ENDPOINT.to_owned(),
                count => format!("{ENDPOINT}-{}", count + 1),
            };
            shares.insert(
                key,
                declare_share(root, path, &name, decoder).then_some(name),
            );
        }
        // Beside declared accounts, an unknown name is more likely a typing error.
        if let Some(account) = witness.child("cloud").filter(|_| !has_accounts)
            && let Some(name) = account.text().filter(|it| is_name(it))
            && root
                .child("endpoints")
                .is_none_or(|it| it.child(name).is_none())
        {
            root.add(
                &["endpoints", name, "kind"],
                account.span,
                account.with_text("cloud-blob"),
            );
        }
    }
    visit_witnesses(root, &mut |witness, is_of_fault| {
        let Some((path, name)) =
            unc_path(witness).and_then(|(path, key)| Some((path.clone(), shares.get(&key)?)))
        else {
            return;
        };
        match (name, witness.child_mut("share")) {
            // An invalid path causes only one error.
            (None, _) => *witness = path.with_text(if is_of_fault { "all" } else { "none" }),
            (Some(name), Some(share)) => *share = path.with_text(name),
            (Some(name), None) if is_of_fault => *witness = path.with_text(name),
            (Some(name), None) => {
                witness.value = Value::Map(Vec::new());
                witness.add(&["share"], path.span, path.with_text(name));
            }
        }
    });
}

/// Returns the UNC path of a witness, with a text that is equal for all of its spellings.
fn unc_path(witness: &Node) -> Option<(&Node, String)> {
    let path = witness.child("share").unwrap_or(witness);
    let text = path.text().filter(|it| is_unc_path(it))?;
    Some((
        path,
        text.to_lowercase()
            .replace('\\', "/")
            .trim_matches('/')
            .to_owned(),
    ))
}

/// Calls `visit` with the value of each key `witness`, and with whether it belongs to a fault.
fn visit_witnesses(root: &mut Node, visit: &mut dyn FnMut(&mut Node, bool)) {
    fn in_steps(node: &mut Node, is_fault: bool, visit: &mut dyn FnMut(&mut Node, bool)) {
        if let Value::List(items) = &mut node.value {
            items.iter_mut().for_each(|it| in_steps(it, false, visit));
        }
        for (key, value) in node.entries_mut() {
            match key.text.as_str() {
                "witness" => visit(value, is_fault),
                key => in_steps(value, key == "fault", visit),
            }
        }
    }
    if let Some(witness) = root
        .child_mut("cluster")
        .and_then(|it| it.child_mut("witness"))
    {
        visit(witness, false);
    }
    if let Some(steps) = root.child_mut("scenario") {
        in_steps(steps, false, visit);
    }
}

/// Declares the endpoint `name` for a UNC path; reports an error and returns false if it cannot.
fn declare_share(root: &mut Node, path: &Node, name: &str, decoder: &mut Decoder<'_>) -> bool {
    let text = path.text().unwrap_or_default();
    let mut parts = text.split(['\\', '/']).filter(|it| !it.is_empty());
    let server = parts.next().unwrap_or_default();
    let share = parts.next();
    let host = match (server.parse(), share) {
        (_, None) => Err(format!("`{text}` is not a valid share path")),
        (Ok(address), _) => at_address(root, address, decoder),
        (Err(_), _) => on_machine(root, path, server, decoder),
    };
    let is_taken = root
        .child("endpoints")
        .is_some_and(|it| it.child(name).is_some());
    let taken = format!("a path declares the endpoint `{name}`, and the lab has one already");
    let host = match if is_taken { Err(taken) } else { host } {
        Ok(host) => host,
        Err(message) => {
            let problem = Diagnostic::error(Rule::BadValue, path.span, message);
            let hint = r"write `\\SERVER\SHARE` without double quotes, or the name of an endpoint";
            decoder.sink.report(problem.hint(hint));
            return false;
        }
    };
    let own = [("kind", "smb-share"), ("path", share.unwrap_or_default())];
    for (key, value) in own
        .into_iter()
        .chain(host.iter().map(|(key, value)| (*key, value.as_str())))
    {
        root.add(&["endpoints", name, key], path.span, path.with_text(value));
    }
    true
}

/// The keys and values that give an endpoint's host.
type Host = Vec<(&'static str, String)>;

/// Returns the names in a section, with ranges expanded, each with its YAML node.
pub(super) fn named<'n>(
    root: &'n Node,
    section: &str,
) -> impl Iterator<Item = (String, &'n Node)> + use<'n> {
    let entries = root.entries_of(section);
    let all = entries.iter().flat_map(|(key, node)| {
        let names = expand_word(&key.text).unwrap_or_default();
        names.into_iter().map(move |name| (name, node))
    });
    all.take(crate::VALUES_MAX)
}

fn at_address(root: &Node, address: Ipv4Addr, decoder: &Decoder<'_>) -> Result<Host, String> {
    let has_it = |network: &Node| {
        // An invalid subnet is reported later, when its network is decoded.
        let subnet =
            At::<Subnet>::decode(network.child("subnet")?, &mut Decoder::new(decoder.source));
        subnet.filter(|it| it.value.contains(address))
    };
    let found = named(root, "networks").find(|(_, network)| has_it(network).is_some());
    let (network, _) = found.ok_or(format!("{address} is not in any network of the lab"))?;
    Ok(vec![("network", network), ("address", address.to_string())])
}

/// Places the endpoint on a named machine. A machine that the lab lacks is added to the first
/// client network, as a non-member.
fn on_machine(
    root: &mut Node,
    path: &Node,
    server: &str,
    decoder: &mut Decoder<'_>,
) -> Result<Host, String> {
    let name = server.split('.').next().unwrap_or_default();
    if let Some((known, _)) = named(root, "nodes").find(|(node, _)| node.eq_ignore_ascii_case(name))
    {
        return Ok(vec![("node", known)]);
    }
    if !is_name(name) {
        return Err(format!("`{server}` cannot be the name of a server"));
    }
    let has_clients = |it: &Node| {
        it.child("role")
            .is_none_or(|role| role.is_word("cluster-and-client"))
    };
    let network = named(root, "networks").min_by_key(|(_, network)| !has_clients(network));
    let (network, _) = network.ok_or(format!("there is no network for `{name}`"))?;
    if root.child("sites").is_some() {
        let message = format!("`{name}` is not among the nodes, so no site failure affects it");
        let hint = format!("it is on `{network}`; list it under `nodes` to give it a site");
        decoder
            .sink
            .report(Diagnostic::warning(Rule::NoEffect, path.span, message).hint(hint));
    }
    root.add(
        &["nodes", name, "networks"],
        path.span,
        path.with_text(&network),
    );
    decoder.witness_servers.push(name.to_owned());
    Ok(vec![("node", name.to_owned())])
}

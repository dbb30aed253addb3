//! Expands a share witness given as a UNC path into an endpoint and its server. An endpoint is the
//! lab file's declaration of a service outside the cluster, here the file share.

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

/// Returns whether the value of a witness is a UNC path.
pub(crate) fn is_unc_path(text: &str) -> bool {
    text.starts_with(['\\', '/'])
}

/// Replaces the path in `witness: PATH` or `witness: { share: PATH }` by an endpoint.
pub(crate) fn declare_share(root: &mut Node, decoder: &mut Decoder<'_>) {
    let Some(witness) = witness_of(root) else {
        return;
    };
    let path = witness.child("share").unwrap_or(witness).clone();
    let Some(text) = path.text().filter(|it| is_unc_path(it)) else {
        return;
    };
    // Set `none` until the path is validated, so that an invalid path causes only one error.
    let mut given = std::mem::replace(witness, path.with_text("none"));
    if let Some(share) = given.child_mut("share") {
        *share = path.with_text(ENDPOINT);
    } else {
        given.value = Value::Map(Vec::new());
        given.add(&["share"], path.span, path.with_text(ENDPOINT));
    }
    let mut parts = text.split(['\\', '/']).filter(|it| !it.is_empty());
    let (server, share) = (parts.next().unwrap_or_default(), parts.next());
    let host = match (server.parse(), share) {
        (_, None) => Err(format!("`{text}` is not a valid share path")),
        (Ok(address), _) => at_address(root, address, decoder),
        (Err(_), _) => on_machine(root, &path, server, decoder),
    };
    let is_taken = root
        .child("endpoints")
        .is_some_and(|it| it.child(ENDPOINT).is_some());
    let taken = format!("a path declares the endpoint `{ENDPOINT}`, and the lab has one already");
    let host = match if is_taken { Err(taken) } else { host } {
        Ok(host) => host,
        Err(message) => {
            let problem = Diagnostic::error(Rule::BadValue, path.span, message);
            let hint = r"write `\\SERVER\SHARE` without double quotes, or the name of an endpoint";
            return decoder.sink.report(problem.hint(hint));
        }
    };
    let own = [("kind", "smb-share"), ("path", share.unwrap_or_default())];
    for (key, value) in own
        .into_iter()
        .chain(host.iter().map(|it| (it.0, it.1.as_str())))
    {
        root.add(
            &["endpoints", ENDPOINT, key],
            path.span,
            path.with_text(value),
        );
    }
    if let Some(witness) = witness_of(root) {
        *witness = given;
    }
}

fn witness_of(root: &mut Node) -> Option<&mut Node> {
    root.child_mut("cluster")?.child_mut("witness")
}

/// The keys and values that give an endpoint's host.
type Host = Vec<(&'static str, String)>;

/// Returns the names in a section, with ranges expanded, each with its YAML node.
fn named<'n>(root: &'n Node, section: &str) -> impl Iterator<Item = (String, &'n Node)> + use<'n> {
    let entries = root.child(section).map_or(&[][..], Node::entries);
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
    let found = named(root, "networks").find(|it| has_it(it.1).is_some());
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
    if let Some((known, _)) = named(root, "nodes").find(|it| it.0.eq_ignore_ascii_case(name)) {
        return Ok(vec![("node", known)]);
    }
    if !is_name(name) {
        return Err(format!("`{server}` cannot be the name of a server"));
    }
    let has_clients = |it: &Node| {
        it.child("role")
            .is_none_or(|role| role.is_text("cluster-and-client"))
    };
    let network = named(root, "networks").min_by_key(|it| !has_clients(it.1));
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
    decoder.witness_server = Some(name.to_owned());
    Ok(vec![("node", name.to_owned())])
}

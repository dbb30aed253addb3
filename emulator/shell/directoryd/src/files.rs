//! Writes the files that clients need: Kerberos and resolver configuration.

use std::fs;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use directory::kerberos;
use directory::store::Store;
use durable::claim;

use crate::accounts::Accounts;
use crate::options::Options;
use crate::stored::{KERBEROS, RESOLVER};

/// Writes the client files to the state folder.
///
/// # Errors
/// When a file cannot be written.
pub(crate) fn write(options: &Options, accounts: &Accounts) -> io::Result<()> {
    let ports = options.ports();
    let at = |port: u16| SocketAddr::new(options.listen, port);
    let krb5 = accounts.configuration(at(ports.kerberos), at(ports.kpasswd));
    put(&options.state.join(KERBEROS), krb5.as_bytes())?;
    let resolver = resolver(&options.domain, options.listen);
    put(&options.state.join(RESOLVER), resolver.as_bytes())
}

/// Returns a client file that no start of this domain has written, at whatever address.
pub(crate) fn changed(folder: &Path, store: &Store) -> Option<PathBuf> {
    let is_kerberos = |text: &str| {
        let sockets = value(text, "kdc = ").zip(value(text, "kpasswd_server = "));
        sockets.is_some_and(|(kdc, kpasswd)| text == kerberos::configuration(store, kdc, kpasswd))
    };
    let is_resolver = |text: &str| {
        let written = value(text, "nameserver ").map(|it| resolver(&store.domain().dns, it));
        written.is_some_and(|it| it.eq_ignore_ascii_case(text))
    };
    let check = |name: &str, is_ours: &dyn Fn(&str) -> bool| {
        let path = folder.join(name);
        let exists = fs::symlink_metadata(&path).is_ok() && !claim::is_empty_file(&path);
        (exists && !fs::read_to_string(&path).is_ok_and(|it| is_ours(&it))).then_some(path)
    };
    check(KERBEROS, &is_kerberos).or_else(|| check(RESOLVER, &is_resolver))
}

/// Returns the value in the first line that begins with `key`.
fn value<T: std::str::FromStr>(text: &str, key: &str) -> Option<T> {
    let value = text.lines().find_map(|it| it.trim().strip_prefix(key));
    value?.parse().ok()
}

fn resolver(domain: &str, server: IpAddr) -> String {
    format!("search {domain}\nnameserver {server}\n")
}

fn put(path: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::write(path, bytes).map_err(|error| {
        let why = format!("cannot write {}: {error}", path.display());
        io::Error::new(error.kind(), why)
    })
}

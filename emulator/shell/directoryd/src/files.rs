//! Writes the files that clients need: Kerberos and resolver configuration, and a keytab.

use std::fs;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::Path;

use crate::accounts::Accounts;
use crate::options::Options;
use crate::stored::{KERBEROS, RESOLVER};

/// Writes the client files to the state folder, and to any other paths in the options.
///
/// # Errors
/// When a file cannot be written.
pub(crate) fn write(options: &Options, accounts: &Accounts) -> io::Result<()> {
    let ports = options.ports();
    let at = |port: u16| SocketAddr::new(options.listen, port);
    let krb5 = accounts.configuration(at(ports.kerberos), at(ports.kpasswd));
    put(&options.state.join(KERBEROS), krb5.as_bytes())?;
    if let Some(path) = &options.krb5_conf {
        put(path, krb5.as_bytes())?;
    }
    if let Some(path) = &options.export_keytab {
        let keys = accounts.key_table(&options.users);
        let written = durable::private::create(path).and_then(|mut it| it.write_all(&keys));
        written.map_err(named(path))?;
    }
    let Options { listen, domain, .. } = options;
    let resolver = format!("search {domain}\nnameserver {listen}\n");
    put(&options.state.join(RESOLVER), resolver.as_bytes())
}

fn put(path: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::write(path, bytes).map_err(named(path))
}

fn named(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| {
        let why = format!("cannot write {}: {error}", path.display());
        io::Error::new(error.kind(), why)
    }
}

//! Writes the files that clients need: Kerberos and resolver configuration.

use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::Path;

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
    let Options { listen, domain, .. } = options;
    let resolver = format!("search {domain}\nnameserver {listen}\n");
    put(&options.state.join(RESOLVER), resolver.as_bytes())
}

fn put(path: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::write(path, bytes).map_err(|error| {
        let why = format!("cannot write {}: {error}", path.display());
        io::Error::new(error.kind(), why)
    })
}

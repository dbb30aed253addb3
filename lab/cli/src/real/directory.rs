//! `looksalive directory`: serves the directory services of a domain on real sockets, without a
//! lab.

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, mpsc};

use clap::{Args, ValueEnum};
use directoryd::{Event, KeyOption, Options, Policy, Server, StartError, UserOption, Users};
use serde_json::json;

use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind};

/// Serve a test domain: DNS, Kerberos, LDAP, NetBIOS and SMB
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct Directory {
    /// Address to listen on; the controller's name resolves to it
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1")]
    listen: IpAddr,
    /// The domain
    #[arg(long, value_name = "NAME", default_value = "corp.example")]
    domain: String,
    /// The domain's NetBIOS name
    #[arg(long, value_name = "NAME", default_value = "CORP")]
    netbios: String,
    /// First label of the controller's name
    #[arg(long, value_name = "NAME", default_value = "dc1")]
    controller: String,
    /// Folder for zones, accounts and other persistent state
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// Offset for every port, for users who cannot open ports below 1024
    #[arg(long, value_name = "N", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u16).range(..=60_000))]
    port_base: u16,
    /// Who may update the zones
    #[arg(long, value_enum, default_value = "secure")]
    updates: Updates,
    /// Another zone to serve
    #[arg(long = "zone", value_name = "NAME")]
    zones: Vec<String>,
    /// A TSIG key for signed updates; the default algorithm is hmac-sha256
    #[arg(long = "key", value_name = "[ALGORITHM:]NAME:BASE64")]
    keys: Vec<KeyOption>,
    /// A user account to create
    #[arg(long = "user", value_name = "NAME:PASSWORD")]
    users: Vec<UserOption>,
    /// Issue no RC4 keys and accept none, as hardened domains do
    #[arg(long)]
    no_rc4: bool,
    /// Refuse LDAP binds that leave the connection unsigned, as hardened domains do
    #[arg(long)]
    ldap_signing: bool,
    /// Write the keytab of the controller's services to this file
    #[arg(long, value_name = "FILE")]
    export_keytab: Option<PathBuf>,
    /// Also write a krb5.conf for clients to this file
    #[arg(long, value_name = "FILE")]
    krb5_conf: Option<PathBuf>,
    /// On loopback, admit every user of this computer, and not only you and root
    #[arg(long)]
    all_users: bool,
    /// Socket to listen on for `looksalive fault --control`
    #[arg(long, value_name = "PATH")]
    control: Option<PathBuf>,
    /// How to print events
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

const HELP: &str = "\
The state folder holds krb5.conf and resolv.conf for clients. Ports are 53 for DNS, 88 for\n\
Kerberos, 137 for NetBIOS names, 389 for LDAP, 445 for shares, 464 for password changes and\n\
3268 for the global catalogue, each plus --port-base.\n\n\
looksalive directory --state corp --port-base 10000\n\
dig -p 10053 @127.0.0.1 _ldap._tcp.corp.example SRV";

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Updates {
    /// Nobody
    None,
    /// Signed updates only; a name belongs to the account that registered it
    Secure,
    /// Anybody
    Any,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    /// For people, on standard error
    Text,
    /// One JSON object per line, on standard output
    Json,
}

impl Directory {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let format = self.format;
        let keytab = self.export_keytab.clone();
        let krb5 = self.krb5_conf.clone();
        let options = self.options();
        let (stop, stopped) = mpsc::channel();
        ctrlc::set_handler(move || {
            // A second signal needs no handling.
            let _heard = stop.send(());
        })?;
        let listener = Arc::new(move |event: &Event| tell(format, event));
        let claimed = directoryd::claim(&options.state);
        let server = match claimed.and_then(|()| Server::start(&options, listener)) {
            Err(why @ (StartError::Name(_) | StartError::Foreign(_))) => {
                output::error(&why.to_string());
                return Ok(Exit::Usage);
            }
            other => other?,
        };
        if let Some(path) = keytab {
            files::write(&path, Kind::Keytab, server.key_table())?;
        }
        if let Some(path) = krb5 {
            let text = fs::read(options.state.join(directoryd::KERBEROS))?;
            files::write(&path, Kind::KerberosConfiguration, text)?;
        }
        ready(format, server.addresses());
        stopped.recv()?;
        server.stop();
        Ok(Exit::Good)
    }

    fn options(self) -> Options {
        Options {
            listen: self.listen,
            domain: self.domain,
            netbios: self.netbios,
            controller: self.controller,
            state: self.state,
            port_base: self.port_base,
            updates: match self.updates {
                Updates::None => ::nameservice::dns::Updates::None,
                Updates::Secure => ::nameservice::dns::Updates::Secure,
                Updates::Any => ::nameservice::dns::Updates::Any,
            },
            zones: self.zones,
            keys: self.keys,
            users: self.users,
            policy: Policy {
                rc4: !self.no_rc4,
                ldap_signing: self.ldap_signing,
                ..Policy::default()
            },
            admitted: match self.all_users {
                true => Users::All,
                false => Users::from_environment(),
            },
            control: self.control,
        }
    }
}

/// Prints the `ready` line, after which clients may connect.
fn ready(format: Format, addresses: &[(&'static str, SocketAddr)]) {
    let texts: Vec<String> = addresses
        .iter()
        .map(|(name, at)| format!("{name} on {at}"))
        .collect();
    output::error_text(&format!("ready: {}\n", texts.join(", ")));
    if let Format::Json = format {
        let addresses: serde_json::Map<_, _> = addresses
            .iter()
            .map(|(name, at)| ((*name).to_owned(), json!(at.to_string())))
            .collect();
        output::json_line(&json!({ "event": "ready", "addresses": addresses }));
    }
}

fn tell(format: Format, event: &Event) {
    match format {
        Format::Text => output::error_text(&text(event)),
        Format::Json => output::json_line(&document(event)),
    }
}

fn signer(by: Option<&String>) -> &str {
    by.map_or("nobody's signature", String::as_str)
}

fn text(event: &Event) -> String {
    match event {
        Event::Updated { peer, zone, by } => {
            format!("{peer} has updated {zone} by {}\n", signer(by.as_ref()))
        }
        Event::Refused {
            peer,
            zone,
            by,
            code,
        } => {
            format!(
                "{peer} may not update {zone} by {}: {code}\n",
                signer(by.as_ref())
            )
        }
        Event::Established { peer, principal } => format!("{peer} is {principal}\n"),
        Event::Repaired { file } => {
            format!(
                "warning: dropped the torn last record of {}\n",
                file.display()
            )
        }
        Event::Failed { why } => format!("{why}\n"),
    }
}

fn document(event: &Event) -> serde_json::Value {
    match event {
        Event::Updated { peer, zone, by } => {
            json!({ "event": "updated", "peer": peer.to_string(), "zone": zone, "by": by })
        }
        Event::Refused {
            peer,
            zone,
            by,
            code,
        } => json!({
            "event": "refused", "peer": peer.to_string(), "zone": zone, "by": by, "code": code
        }),
        Event::Established { peer, principal } => {
            json!({ "event": "established", "peer": peer.to_string(), "principal": principal })
        }
        Event::Repaired { file } => json!({ "event": "repaired", "file": file.to_string_lossy() }),
        Event::Failed { why } => json!({ "event": "failed", "why": why }),
    }
}

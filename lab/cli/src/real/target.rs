//! `looksalive target`: runs a standalone iSCSI target on real sockets.

mod settings;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, mpsc};

use clap::{Args, ValueEnum};
use scsi::iscsi::chap::Credentials;
use serde_json::json;
use targetd::{Event, Options, Server, UnitOptions, Users};

use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Serve an iSCSI target with SCSI-3 persistent reservations
#[derive(Debug, Args)]
#[command(after_help = settings::HELP)]
pub(crate) struct TargetArgs {
    /// YAML file with the same settings; flags override it
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// Addresses to listen on, each a target port of its own; 127.0.0.1:3260 by default
    #[arg(long, value_name = "ADDRESS:PORT")]
    listen: Vec<SocketAddr>,
    /// Addresses that discovery reports instead of those of --listen, in the same order, for
    /// initiators that reach the target by another name or port
    #[arg(long = "portal", value_name = "HOST:PORT", value_parser = portal)]
    portals: Vec<String>,
    /// iSCSI name of the target; iqn.2024-01.looksalive:target by default
    #[arg(long, value_name = "NAME", value_parser = name)]
    iqn: Option<String>,
    /// Folder for disks and for reservations that survive power loss
    #[arg(long, value_name = "DIR", required_unless_present = "file")]
    state: Option<PathBuf>,
    /// LUNs, `N=SIZE[,block=512|4096][,physical=K][,thin][,removable][,read-only][,null]`
    /// `[,no-reservations][,file=PATH]`
    #[arg(long = "lun", value_name = "UNIT", required_unless_present = "file")]
    units: Vec<UnitOptions>,
    /// CHAP credentials that initiators must present; Windows takes secrets of 12 to 16 bytes
    #[arg(long, value_name = "USER:SECRET", value_parser = credentials)]
    chap: Option<Credentials>,
    /// CHAP credentials that the target presents (mutual CHAP)
    #[arg(long, value_name = "USER:SECRET", value_parser = credentials)]
    mutual_chap: Option<Credentials>,
    /// On loopback, admit every user of this computer, and not only you and root
    #[arg(long)]
    all_users: bool,
    /// Socket to listen on for `looksalive fault --control`
    #[arg(long, value_name = "PATH")]
    control: Option<PathBuf>,
    /// How to print events; text by default
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Also print every change of a LUN's reservation holder; in JSON with the time of this
    /// machine's monotonic clock
    #[arg(long)]
    log_reservations: bool,
    /// Internal: the disks in the folder were made by the lab that starts this target
    #[arg(long, hide = true)]
    prepared_disks: bool,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    /// Readable text on standard error
    Text,
    /// One JSON object per line, on standard output
    Json,
}

fn name(text: &str) -> Result<String, String> {
    targetd::check_name(text).map(|()| text.to_owned())
}

fn portal(text: &str) -> Result<String, String> {
    targetd::check_portal(text).map(|()| text.to_owned())
}

fn credentials(text: &str) -> Result<Credentials, String> {
    match text.split_once(':') {
        Some((name, secret)) if !name.is_empty() && !secret.is_empty() => Ok(Credentials {
            name: name.to_owned(),
            secret: secret.to_owned(),
        }),
        _ => Err("write USER:SECRET".to_owned()),
    }
}

impl TargetArgs {
    pub(crate) fn run(mut self) -> anyhow::Result<Exit> {
        if let Some(path) = self.file.take() {
            match settings::read(&path)? {
                Ok(filed) => self.merge_file(filed),
                Err(problems) => {
                    output::error_text(&problems);
                    return Ok(Exit::Usage);
                }
            }
        }
        let format = self.format.unwrap_or(Format::Text);
        let log_reservations = self.log_reservations;
        let options = match self.options() {
            Ok(options) => options,
            Err(missing) => {
                output::error(missing);
                return Ok(Exit::Usage);
            }
        };
        let (stop, stopped) = mpsc::channel();
        ctrlc::set_handler(move || {
            // Sending fails only if an earlier signal has already stopped the server.
            let _heard = stop.send(());
        })?;
        let listener = Arc::new(move |event: &Event| {
            if log_reservations || !matches!(event, Event::Reserved { .. }) {
                tell(format, event);
            }
        });
        let server = match Server::start(&options, listener) {
            Err(error) if error.is_usage() => {
                output::error(&error.to_string());
                return Ok(Exit::Usage);
            }
            other => other?,
        };
        ready(format, server.addresses());
        stopped.recv()?;
        server.stop()?;
        Ok(Exit::Good)
    }

    /// Takes from the file every setting that was not given as a flag.
    fn merge_file(&mut self, filed: Self) {
        if self.listen.is_empty() {
            self.listen = filed.listen;
        }
        if self.portals.is_empty() {
            self.portals = filed.portals;
        }
        if self.units.is_empty() {
            self.units = filed.units;
        }
        self.iqn = self.iqn.take().or(filed.iqn);
        self.state = self.state.take().or(filed.state);
        self.chap = self.chap.take().or(filed.chap);
        self.mutual_chap = self.mutual_chap.take().or(filed.mutual_chap);
        self.all_users |= filed.all_users;
        self.control = self.control.take().or(filed.control);
        self.format = self.format.or(filed.format);
    }

    fn options(self) -> Result<Options, &'static str> {
        if self.units.is_empty() {
            return Err("a target needs a LUN: write --lun 0=1GiB, or luns: { 0: 1GiB }");
        }
        if self.mutual_chap.is_some() && self.chap.is_none() {
            return Err("mutual CHAP needs CHAP: give --chap too");
        }
        let usual = || SocketAddr::from(([127, 0, 0, 1], 3260));
        let listen = match self.listen.is_empty() {
            true => vec![usual()],
            false => self.listen,
        };
        if self.portals.len() > listen.len() {
            return Err("there are more portals than addresses to listen on: leave some out");
        }
        Ok(Options {
            listen,
            portals: self.portals,
            name: self.iqn.unwrap_or_else(|| NAME.to_owned()),
            state: self
                .state
                .ok_or("a target needs a folder: write --state DIR")?,
            has_prepared_disks: self.prepared_disks,
            units: self.units,
            chap: self.chap,
            mutual_chap: self.mutual_chap,
            admitted: match self.all_users {
                true => Users::All,
                false => Users::from_environment(),
            },
            control: self.control,
        })
    }
}

/// The default iSCSI name of the target.
const NAME: &str = "iqn.2024-01.looksalive:target";

/// Prints the line that scripts wait for before they connect.
fn ready(format: Format, addresses: &[SocketAddr]) {
    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    output::error_text(&format!("ready: listening on {}\n", addresses.join(", ")));
    if let Format::Json = format {
        output::json_line(&json!({ "event": "ready", "addresses": addresses }));
    }
}

fn tell(format: Format, event: &Event) {
    match format {
        Format::Text => output::error_text(&text(event)),
        Format::Json => output::json_line(&document(event)),
    }
}

fn text(event: &Event) -> String {
    match event {
        Event::Listening { address } => format!("listening on {address}\n"),
        Event::Connected { peer } => format!("{peer} connected\n"),
        Event::LoggedIn { peer, initiator } => format!("{peer} logged in as {initiator}\n"),
        Event::Reserved { lun, holder, .. } => {
            let holder = holder.as_deref().unwrap_or("nobody");
            format!("LUN {lun} is reserved by {holder}\n")
        }
        Event::Closed { peer, why } => format!("{peer} closed: {why}\n"),
    }
}

fn document(event: &Event) -> serde_json::Value {
    match event {
        Event::Listening { address } => {
            json!({ "event": "listening", "address": address.to_string() })
        }
        Event::Connected { peer } => json!({ "event": "connected", "peer": peer.to_string() }),
        Event::LoggedIn { peer, initiator } => {
            json!({ "event": "logged-in", "peer": peer.to_string(), "initiator": initiator })
        }
        Event::Reserved {
            lun,
            holder,
            by_fault,
        } => json!({
            "event": "reserved", "lun": lun, "holder": holder, "by_fault": by_fault,
            "monotonic_ns": runtime::Clock::since(0).mono().0,
        }),
        Event::Closed { peer, why } => {
            json!({ "event": "closed", "peer": peer.to_string(), "why": why })
        }
    }
}

//! `looksalive shares`: the shares that the server service of a node's machine offers, and their
//! flags.
//!
//! A resource's program finds its machine's service through the environment; users name a node.

use std::fmt::Write;
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use lab_environment::flags::ShareFlags;
use lab_plan::Plan;
use rhs::server::{FromServer, Offered, SERVER_SERVICE, ToServer, ask};
use serde_json::json;

use crate::check;
use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// List or change the SMB shares of a node
#[derive(Debug, Args)]
pub(crate) struct Shares {
    /// The lab and the node; the lab is optional if only one is running, and both are optional
    /// inside a resource's program
    #[arg(value_name = "[LAB] NODE", num_args = 0..=2)]
    argv: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Change the flags of a share: 0x0800 hides from each user what that user may not read
    #[arg(long, value_name = "SERVER/SHARE=FLAGS", value_parser = flags)]
    set_flags: Option<ToServer>,
    /// Let only these users of the domain read a file or folder; without users, everybody
    #[arg(
        long,
        value_name = "SERVER/SHARE/PATH=USERS",
        value_parser = readers,
        conflicts_with = "set_flags"
    )]
    set_readers: Option<ToServer>,
    /// Remove a share without notifying its resource
    #[arg(
        long,
        value_name = "SERVER/SHARE",
        value_parser = removal,
        conflicts_with_all = ["set_flags", "set_readers"]
    )]
    remove: Option<ToServer>,
}

fn named(text: &str) -> Result<(String, String), String> {
    match text.split_once('/') {
        Some((server, share)) if !server.is_empty() && !share.is_empty() => {
            Ok((server.to_owned(), share.to_owned()))
        }
        _ => Err("write SERVER/SHARE".to_owned()),
    }
}

fn flags(text: &str) -> Result<ToServer, String> {
    let ShareFlags {
        server,
        share,
        flags,
    } = text.parse()?;
    Ok(ToServer::SetFlags {
        server,
        share,
        flags,
    })
}

fn readers(text: &str) -> Result<ToServer, String> {
    let usage = "write SERVER/SHARE/PATH=USER,USER";
    let (place, users) = text.rsplit_once('=').ok_or(usage)?;
    let (server, rest) = named(place).map_err(|_| usage)?;
    let (share, path) = named(&rest).map_err(|_| usage)?;
    let users = users.split(',').filter(|user| !user.is_empty());
    Ok(ToServer::SetReaders {
        server,
        share,
        path,
        users: users.map(str::to_owned).collect(),
    })
}

fn removal(text: &str) -> Result<ToServer, String> {
    let (server, share) = named(text)?;
    Ok(ToServer::Remove { server, share })
}

impl Shares {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let service = match self.service()? {
            Ok(service) => service,
            Err(exit) => return Ok(exit),
        };
        let request = self.set_flags.or(self.set_readers).or(self.remove);
        let request = request.unwrap_or(ToServer::List);
        let answer = ask(&service, &request);
        match answer.context("the node's server service does not answer; is the node up?")? {
            FromServer::Done => {}
            FromServer::Failed(code) => {
                output::error(&format!(
                    "the server service refuses that with error {code}; `looksalive shares` shows \
                     what there is"
                ));
                return Ok(Exit::Failed);
            }
            FromServer::Shares(shares) => output::print(&match self.format {
                Format::Text => table(&shares),
                Format::Json => format!("{:#}\n", object(&shares)),
            })?,
        }
        Ok(Exit::Good)
    }

    fn service(&self) -> anyhow::Result<Result<PathBuf, Exit>> {
        let (name, node) = match self.argv.as_slice() {
            [] => match std::env::var_os(SERVER_SERVICE) {
                Some(path) => return Ok(Ok(path.into())),
                None => {
                    output::error("name a node: only programs of resources know theirs");
                    return Ok(Err(Exit::Usage));
                }
            },
            [node] => (None, node),
            [name, node, ..] => (Some(name.as_str()), node),
        };
        let folder = match requests::find(name).map(lab_live::LabFolder) {
            Ok(folder) => folder,
            Err(exit) => return Ok(Err(exit)),
        };
        let Some(lab) = check::load(&folder.lab_file()) else {
            return Ok(Err(Exit::Usage));
        };
        let plan = Plan::new(&lab)?;
        let Some(node) = plan.names.node(node) else {
            output::error(&format!("the cluster has no member `{node}`"));
            return Ok(Err(Exit::Usage));
        };
        Ok(Ok(folder.server_service(node)?))
    }
}

fn table(shares: &[Offered]) -> String {
    if shares.is_empty() {
        return "no share is online here\n".to_owned();
    }
    let mut text = String::new();
    for it in shares {
        let server = &it.server;
        let share = &it.share;
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{server}/{share}  {}  flags {:#06x}", it.at, it.flags);
    }
    text
}

fn object(shares: &[Offered]) -> serde_json::Value {
    let one = |it: &Offered| {
        let server = &it.server;
        let share = &it.share;
        json!({ "server": server, "share": share, "at": it.at, "flags": it.flags })
    };
    json!({ "version": 1, "shares": shares.iter().map(one).collect::<Vec<_>>() })
}

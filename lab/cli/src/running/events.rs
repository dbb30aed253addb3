//! `looksalive events`: the timeline of a running lab.

use admin_api::{Event, Request, Response};
use clap::Args;

use super::requests;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Print the timeline of a running lab
#[derive(Debug, Args)]
pub(crate) struct Events {
    /// The lab; optional if only one lab is running
    lab: Option<String>,
    /// Keep printing new events
    #[arg(long)]
    follow: bool,
    /// How to print; `json` prints one object per line
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl Events {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let folder = match requests::find(self.lab.as_deref()) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        let what = Request::Events {
            follow: self.follow,
        };
        let mut printed = Ok(());
        let mut exit = Exit::Good;
        requests::follow(&folder, &what, |response| {
            if let Response::Refused { refusal } = &response {
                output::error(&refusal.reason);
                exit = Exit::Usage;
            }
            let Response::Event { event } = response else {
                return false;
            };
            let line = match self.format {
                Format::Json => format!("{}\n", serde_json::json!(event)),
                Format::Text => line(&event),
            };
            printed = output::print_while_read(&line);
            printed.is_ok()
        })?;
        match printed {
            Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => Err(error.into()),
            _ => Ok(exit),
        }
    }
}

fn line(Event { at, node, id, text }: &Event) -> String {
    let who = node.as_deref().unwrap_or("-");
    let id = id.map(|id| format!(" [{id}]")).unwrap_or_default();
    format!("{at:>12.3}  {who:<8}  {text}{id}\n")
}

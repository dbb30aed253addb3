//! The web page and the API for a running lab.

use page::html::{self, Contents};
use serde_json::{Value, json};

use super::http::{Request, Response};
use crate::run::random_seed;

/// The handler that answers the POST requests of a running lab's page.
pub(crate) type Watched = Box<dyn Fn(&[u8]) -> anyhow::Result<Value> + Sync>;

/// The page of a running lab.
pub(super) struct Site {
    /// The page's random URL path. It must be secret, because every user of this machine can reach
    /// the loopback address.
    pub(super) path: String,
    page: String,
    lab: Watched,
}

impl Site {
    pub(super) fn new(lab: Watched) -> anyhow::Result<Self> {
        let contents = Contents {
            live: true,
            ..Contents::default()
        };
        Ok(Self {
            path: format!("/{:016x}{:016x}/", random_seed(), random_seed()),
            page: html::page(&contents)?,
            lab,
        })
    }

    pub(super) fn answer(&self, request: &Request) -> Response {
        match (
            request.method.as_str(),
            request.path.strip_prefix(&self.path),
        ) {
            ("GET", Some("")) => Response::ok("text/html; charset=utf-8", self.page.clone()),
            ("POST", Some("api/live")) => {
                let answer = (self.lab)(&request.body);
                let answer = answer.unwrap_or_else(|why| json!({ "error": why.to_string() }));
                Response::ok("application/json", answer.to_string())
            }
            _ => Response::refused(404, "take the whole address that `looksalive open` printed"),
        }
    }
}

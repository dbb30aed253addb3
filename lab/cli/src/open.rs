//! `looksalive open`: shows labs on a local web page, where they can be watched, broken and
//! rewound.
//!
//! The page requests recordings of simulated runs. This process runs the simulations, which is
//! faster than running them in the browser.

mod http;
mod live;

use std::io::IsTerminal;
use std::net::{Ipv4Addr, TcpListener};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::{Mutex, PoisonError};

use anyhow::Context;
use clap::Args;
use page::html::{self, Contents};
use page::recording::Card;
use page::{Route, course};

use crate::arguments::backend::Backend;
use crate::arguments::built_in;
use crate::arguments::variables::{self, Variables};
use crate::run::lesson;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::{check, running};
use http::{Request, Response};
pub(crate) use live::Watched;

/// The preferred port. Browsers keep stored work apart by port, so a new one would hide it.
const USUAL_PORT: u16 = 13343;

/// Show a lab or lesson in the browser, to watch, break and rewind it
#[derive(Debug, Args)]
#[command(mut_arg("assignments", variables::needs_file))]
pub(crate) struct Open {
    /// A lab file, a running or built-in lab, or the number or name of a lesson; without one, the
    /// start screen
    #[arg(value_name = "LAB")]
    file: Option<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// Show a running lab, by name or id; optional if only one is running
    #[arg(long, conflicts_with_all = ["ask", "assignments"])]
    live: bool,
    /// Ask the questions of the lab before their steps are shown
    #[arg(long, requires = "file")]
    ask: bool,
    /// The port at 127.0.0.1; 0 picks a free one, 13343 if possible
    #[arg(long, value_name = "N", default_value_t = 0)]
    port: u16,
    /// Only print the address
    #[arg(long)]
    no_browser: bool,
}

impl Open {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let name = self.file.as_ref().map(|it| it.display().to_string());
        let is_file = self.file.as_ref().is_some_and(|it| it.is_file());
        let is_up = |name: &String| running::live::names().contains(name);
        let simulates = is_file || self.ask || !self.variables.overrides().is_empty();
        match self.live || (!simulates && name.as_ref().is_some_and(is_up)) {
            true => self.watch(name.as_deref()),
            false => self.simulate(),
        }
    }

    fn watch(&self, name: Option<&str>) -> anyhow::Result<Exit> {
        let lab = running::live::watched(name).inspect_err(|why| output::error(&why.to_string()));
        let Ok(lab) = lab else {
            return Ok(Exit::Usage);
        };
        let site = live::Site::new(lab)?;
        let more =
            "This lab is up: clicks happen to it. Ctrl-C ends the console, and the lab stays.";
        self.serve(&site.path, more, &|request, _| site.answer(request))
    }

    fn simulate(&self) -> anyhow::Result<Exit> {
        let mut labs = course::cards();
        let mut first = None;
        if let Some(path) = &self.file {
            let Some(lab) =
                check::load_for(path, &self.variables, Some(Backend::Sim), Backend::Sim)
            else {
                return Ok(Exit::Usage);
            };
            if self.ask && !lesson::asks(&lab) {
                return Ok(Exit::Usage);
            }
            first = Some(FirstLab {
                name: lab.name.clone(),
                is_ticket: lab.ticket.is_some(),
            });
            labs.retain(|it| it.name != lab.name);
            labs.insert(0, Card::of(&lab));
        }
        let is_lesson = |it: &PathBuf| built_in::lesson(it).is_some();
        let site = Site::new(
            labs,
            first,
            self.ask || self.file.as_ref().is_none_or(is_lesson),
        )?;
        self.serve("/", "Ctrl-C ends it.", &|request, is_there| {
            site.answer(request, is_there)
        })
    }

    /// Prints the address and the line `more`, and serves requests until the program ends.
    fn serve(&self, path: &str, more: &str, answer: &http::Answer<'_>) -> anyhow::Result<Exit> {
        // The page of a running lab stores no work, so it leaves the usual port to the others.
        let is_live = path != "/";
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = match self.port {
            0 if !is_live => bind(USUAL_PORT).or_else(|_| bind(0)),
            port => bind(port),
        };
        let listener = listener.with_context(|| format!("cannot listen at port {}", self.port))?;
        let port = listener.local_addr()?.port();
        let admits = platform::gate(listener.local_addr()?)?;
        let address = format!("http://127.0.0.1:{port}{path}");
        output::print(&format!("{address}\n{more}\n"))?;
        if !self.no_browser && std::io::stdout().is_terminal() {
            browse(&address);
        }
        http::serve(&listener, port, &admits, answer);
        Ok(Exit::Good)
    }
}

/// Opens the address in the user's browser. A failure is ignored, as the address is also printed.
fn browse(address: &str) {
    if let Some(mut command) = platform::browser(address) {
        command.stdout(Stdio::null()).stderr(Stdio::null());
        let _nobody_misses_it = command.spawn();
    }
}

/// The lab that the page opens with.
struct FirstLab {
    name: String,
    is_ticket: bool,
}

/// The pages of simulated labs.
struct Site {
    page: String,
    labs: String,
    /// Allows one recording at a time, so that each has a CPU to itself.
    turn: Mutex<()>,
}

impl Site {
    /// Without `first`, the start screen opens.
    fn new(labs: Vec<Card>, first: Option<FirstLab>, teach: bool) -> anyhow::Result<Self> {
        let list = serde_json::to_string(&labs)?;
        let contents = Contents {
            ticket: first.as_ref().is_some_and(|it| it.is_ticket),
            open: first.map(|it| it.name),
            labs,
            teach,
            api: true,
            ..Contents::default()
        };
        Ok(Self {
            page: html::page(&contents)?,
            labs: list,
            turn: Mutex::new(()),
        })
    }

    /// Answers a request. `is_there` returns whether the browser is still waiting.
    fn answer(&self, request: &Request, is_there: &dyn Fn() -> bool) -> Response {
        let path = request.path.as_str();
        match (request.method.as_str(), path, Route::of(path)) {
            ("GET", "/", _) => Response::ok("text/html; charset=utf-8", self.page.clone()),
            ("GET", "/api/labs", _) => Response::ok("application/json", self.labs.clone()),
            ("POST", _, Some(route)) => {
                let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
                let answer = || route.answer(&request.body, is_there);
                let answer = catch_unwind(AssertUnwindSafe(answer));
                let bug = br#"{"error":"this is a bug of looksalive; its window says more"}"#;
                Response::ok("application/json", answer.unwrap_or_else(|_| bug.to_vec()))
            }
            (_, "/" | "/api/labs", _) | (_, _, Some(_)) => Response::refused(405, "another method"),
            _ => Response::refused(404, "there is no such page"),
        }
    }
}

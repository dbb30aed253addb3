//! Runs labs for a web page: takes a lab file as text, returns the recording of its run, and writes
//! the page that shows it. Start reading at [`Route`], then [`RunRequest`] and [`Recording`].
//!
//! The same code runs in the program and in the WebAssembly module that pages embed, so both
//! produce the same JSON. Other crates serve pages and write them to files.
//!
//! `history` plays the user's actions, `builder` edits lab files, and `course` and
//! `shipped` have the lessons and labs. The page itself is in the folder `web`: ES modules on
//! Preact, with one state in `store.mjs`, and the drawing that `run --svg` runs too (`svg.mjs`).

pub mod act;
pub mod ask;
pub mod builder;
mod cmdlets;
mod copy;
pub mod course;
mod disks;
#[cfg(feature = "analysis")]
mod dropped;
mod highlights;
mod history;
pub mod html;
#[cfg(feature = "analysis")]
pub mod incidents;
mod length;
#[cfg(feature = "analysis")]
pub mod listing;
pub mod live;
mod logged;
pub mod manager;
mod mechanism;
#[cfg(target_family = "wasm")]
pub mod module;
mod network_faults;
mod properties;
pub mod recording;
mod replicated;
pub mod run_request;
pub mod scene;
pub mod shipped;
mod stale;
pub mod task;
pub mod topology;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use recording::Recording;
pub use run_request::{RUN_REQUEST_BYTES_MAX, RunRequest};

/// The kind of a page's request. Requests and answers are JSON; an answer may be `{ "error": … }`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// A [`RunRequest`], answered with a [`Recording`].
    Play,
    /// A [`builder::Request`].
    Edit,
    /// A [`listing::Request`].
    Audit,
    /// An [`incidents::Request`].
    Why,
    /// Files that are dropped on the page, whatever they are.
    Open,
    /// A [`manager::Request`].
    Manage,
}

impl Route {
    /// Returns the route for a path of the HTTP API.
    #[must_use]
    pub fn of(path: &str) -> Option<Self> {
        match path {
            "/api/play" => Some(Self::Play),
            "/api/edit" => Some(Self::Edit),
            "/api/audit" => Some(Self::Audit),
            "/api/why" => Some(Self::Why),
            "/api/open_files" => Some(Self::Open),
            "/api/manage" => Some(Self::Manage),
            _ => None,
        }
    }

    /// Returns the maximum size of a request, in bytes.
    #[must_use]
    pub fn bytes_max(self) -> usize {
        match self {
            Self::Play | Self::Edit | Self::Manage => RUN_REQUEST_BYTES_MAX,
            Self::Audit | Self::Why | Self::Open => 32 << 20,
        }
    }

    /// Answers a request. A run is aborted when `is_awaited` returns false, as after a client
    /// disconnects.
    #[must_use]
    pub fn answer(self, request: &[u8], is_awaited: &dyn Fn() -> bool) -> Vec<u8> {
        match self {
            Self::Play => json(
                self.read(request)
                    .and_then(|it: RunRequest| it.play(is_awaited)),
            ),
            Self::Edit => json(
                self.read(request)
                    .and_then(|it| builder::Request::apply(&it)),
            ),
            #[cfg(feature = "analysis")]
            Self::Audit => json(
                self.read(request)
                    .and_then(|it| listing::Request::audit(&it)),
            ),
            Self::Manage => json(
                self.read(request)
                    .and_then(|it| manager::Request::answer(it, is_awaited)),
            ),
            #[cfg(feature = "analysis")]
            Self::Open => json(self.read(request).and_then(dropped::Request::open)),
            #[cfg(feature = "analysis")]
            Self::Why => json(
                self.read(request)
                    .and_then(|it| incidents::Request::explain(&it)),
            ),
            #[cfg(not(feature = "analysis"))]
            Self::Audit | Self::Why | Self::Open => json(Err::<(), _>(
                "this build opens no files; `cargo build --release` makes the whole program".into(),
            )),
        }
    }

    fn read<T: DeserializeOwned>(self, request: &[u8]) -> Result<T, String> {
        if request.len() > self.bytes_max() {
            return Err(format!(
                "a request has at most {} MiB",
                self.bytes_max() >> 20
            ));
        }
        serde_json::from_slice(request).map_err(|why| format!("invalid request: {why}"))
    }
}

fn json(answer: Result<impl Serialize, String>) -> Vec<u8> {
    let written = answer.and_then(|it| serde_json::to_vec(&it).map_err(|why| why.to_string()));
    written.unwrap_or_else(|why| serde_json::json!({ "error": why }).to_string().into_bytes())
}

/// Answers a request of [`Route::Play`].
#[must_use]
pub fn answer(run_request: &[u8]) -> Vec<u8> {
    Route::Play.answer(run_request, &|| true)
}

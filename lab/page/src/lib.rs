//! Labs on a web page: a lab goes in as text, the film of its run comes out, and the page around
//! it.
//!
//! Everything here is the same in the program and in the module that pages carry inside them, so a
//! film has one JSON for both. Serving pages and writing them to files is for others.

pub mod ask;
mod cmdlets;
mod copy;
pub mod course;
pub mod deed;
pub mod film;
pub mod html;
mod length;
pub mod live;
#[cfg(target_family = "wasm")]
pub mod module;
pub mod scene;
pub mod topology;
pub mod wish;

pub use film::Film;
pub use wish::{WISH_BYTES_MAX, Wish};

/// Plays what a wish in JSON asks for. The answer is JSON too: a [`Film`], or `error` with what is
/// wrong with the wish.
#[must_use]
pub fn answer(wish: &[u8]) -> Vec<u8> {
    answer_while(wish, &|| true)
}

/// As [`answer`], and gives up when `is_awaited` says that nobody waits any more.
#[must_use]
pub fn answer_while(wish: &[u8], is_awaited: &dyn Fn() -> bool) -> Vec<u8> {
    let film = Wish::read(wish).and_then(|wish| wish.play(is_awaited));
    let written = film.and_then(|film| serde_json::to_vec(&film).map_err(|why| why.to_string()));
    written.unwrap_or_else(|why| serde_json::json!({ "error": why }).to_string().into_bytes())
}

//! What the WebAssembly module exports: no more than a place for bytes and a call.
//!
//! The page writes a request into `room`, calls its route, and finds the answer at `answer_at`. A
//! panic traps; its message lies at the same place then, and the instance must not be used again.

#![allow(unsafe_code, reason = "exports have names that nothing else may have")]

use std::panic;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::Route;

/// What goes in and what comes out.
static BYTES: Mutex<Vec<u8>> = Mutex::new(Vec::new());

fn bytes() -> MutexGuard<'static, Vec<u8>> {
    BYTES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Makes room for a request of so many bytes; where to write it.
#[unsafe(no_mangle)]
pub extern "C" fn room(length: usize) -> *mut u8 {
    let mut bytes = bytes();
    *bytes = vec![0; length];
    bytes.as_mut_ptr()
}

fn answer(route: Route) {
    panic::set_hook(Box::new(|info| *bytes() = info.to_string().into_bytes()));
    let request = std::mem::take(&mut *bytes());
    let answer = route.answer(&request, &|| true);
    *bytes() = answer;
}

/// Answers the request as [`Route::Play`].
#[unsafe(no_mangle)]
pub extern "C" fn play() {
    answer(Route::Play);
}

/// Answers the request as [`Route::Edit`].
#[unsafe(no_mangle)]
pub extern "C" fn edit() {
    answer(Route::Edit);
}

/// Answers the request as [`Route::Audit`].
#[unsafe(no_mangle)]
pub extern "C" fn audit() {
    answer(Route::Audit);
}

/// Answers the request as [`Route::Why`].
#[unsafe(no_mangle)]
pub extern "C" fn why() {
    answer(Route::Why);
}

/// Where the answer begins.
#[unsafe(no_mangle)]
pub extern "C" fn answer_at() -> *const u8 {
    bytes().as_ptr()
}

/// How long the answer is.
#[unsafe(no_mangle)]
pub extern "C" fn answer_bytes() -> usize {
    bytes().len()
}

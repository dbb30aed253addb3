//! The exports of the WebAssembly module: a buffer, and one function for each route.
//!
//! The page writes a request into the buffer from `room`, calls the route's function, and reads the
//! answer at `answer_at`. A panic traps; the buffer then holds its message, and the instance must
//! not be used again.

#![allow(unsafe_code, reason = "exports have names that nothing else may have")]

use std::panic;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::Route;

/// The buffer for the request, and then for the answer.
static BYTES: Mutex<Vec<u8>> = Mutex::new(Vec::new());

fn bytes() -> MutexGuard<'static, Vec<u8>> {
    BYTES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Allocates the buffer for a request of `length` bytes, and returns its address.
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

/// Answers the request as [`Route::Open`].
#[unsafe(no_mangle)]
pub extern "C" fn open_files() {
    answer(Route::Open);
}

/// Answers the request as [`Route::Manage`].
#[unsafe(no_mangle)]
pub extern "C" fn manage() {
    answer(Route::Manage);
}

/// Returns the address of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn answer_at() -> *const u8 {
    bytes().as_ptr()
}

/// Returns the length of the answer in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn answer_bytes() -> usize {
    bytes().len()
}

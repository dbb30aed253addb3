//! The Windows storage profile on the emulator's array: healthy, with planted defects, and in use.

mod array;
mod controller;
mod defects;
mod safety;

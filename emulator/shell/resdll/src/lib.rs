//! Runs Windows resource DLLs under Wine, in a 32-bit or 64-bit resource monitor. Start reading at
//! [`Tools`] and [`protocol`].
//!
//! Implements PLUG-1 and PLUG-2; the manual is docs/resource-dlls.md. The monitor, `clusapi.dll`
//! and `resutils.dll` are the C code in `windows`, built on first use. Starting the monitor and
//! answering its requests is left to the resource host and the conformance cases.

mod image;
pub mod protocol;
mod tools;
mod transition;
mod wine;

pub use image::{Width, examine, inspect};
pub use tools::{Tools, install_hint, is_installed};
pub use transition::Transition;
pub use wine::Prefix;

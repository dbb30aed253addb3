//! Resource DLLs of Windows, in a resource monitor of their width under Wine.
//!
//! Serves PLUG-1 and PLUG-2; the manual is docs/resource-dlls.md. The monitor, `clusapi.dll` and
//! `resutils.dll` are the C in `windows`, built on first use. Not done here: starting the monitor
//! and answering its requests, which the resource host and the conformance cases do.

mod image;
pub mod protocol;
mod tools;
mod transition;
mod wine;

pub use image::{Width, examine, inspect};
pub use tools::{Tools, install_hint, is_installed};
pub use transition::Transition;
pub use wine::Prefix;

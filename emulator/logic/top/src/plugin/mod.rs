//! The resource plug-in protocol, which a resource host and a user's program use over the program's
//! standard streams: one JSON object per line.
//!
//! Clauses: PLUG-1, PLUG-2 (other vendors' resource types, in monitors of their own). The document
//! is docs/protocol/resource-plug-in.md. This module only converts between messages and lines. The
//! resource host starts the programs and does the I/O, and resource control applies the timeouts as
//! for any other resource.

mod lines;

pub use lines::{FromPlugIn, PlugInError, ResultKeyword, ToPlugIn, parse, render};

/// The version of the protocol.
pub const VERSION: u32 = 1;

/// The maximum length of a line in bytes, without the line ending.
pub const LINE_BYTES_MAX: usize = 65_536;

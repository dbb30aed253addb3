//! Reads the logs of a Windows cluster into one list of [`Fact`]s on one clock.
//!
//! Start at [`Reader`]. It decodes each file into lines (`lines`), groups the lines into records of
//! the forms that Windows and its tools print (`text`), and looks each record up in a table of
//! event numbers and key phrases (`table`) and in the `catalogue`. Any other error is kept with the
//! object that it names (`wording`), and marked if it recurs all the time (`background`).
//! [`Reader::finish`] then puts all times on one clock (`align`) and gives each node one name
//! (`names`). Nothing here draws a conclusion; the crate `why` does.

mod align;
mod archive;
mod background;
mod catalogue;
mod databases;
mod evtx;
mod fact;
mod forced;
mod kind;
mod lines;
mod names;
mod pattern;
mod quote;
mod quoted;
mod reader;
mod recognition;
mod record;
mod spelling;
mod stamp;
mod starts;
mod store;
mod table;
mod text;
mod wording;

pub use align::Options;
pub use background::{BackgroundError, Recurrence};
pub use catalogue::{Code, CodeKind, Event, Level, Provider, checks_for};
pub use fact::{Fact, File, Logs, Name, Time};
pub use forced::ForcedStart;
pub use kind::Kind;
pub use lines::for_each as for_each_line;
pub use quote::Quote;
pub use reader::{Reader, is_log};
pub use stamp::parse_utc_offset;
pub use store::FACTS_MAX;
pub use table::Source;

//! Tests a resource DLL against the documented contract of its entry points. Start reading at
//! [`Subject::run`].
//!
//! Sources: reference sections 1.1, 1.2 and 1.4. Every case has its own monitor and cluster
//! database, and a Wine prefix in which no resource has been online; no node runs.
//! `conformance/suites/dlls/dlls.sh` proves each case by a planted defect.

mod cases;
mod database;
mod monitor;
mod output;
mod wine;

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use conformance::{ListedCase, Report, Row, Stop, Verdict};
use resdll::Tools;

use cases::Case;
use monitor::Monitor;
use wine::Wine;

/// A DLL to test, with the settings of its resource.
#[derive(Debug)]
pub struct Subject<'a> {
    /// The monitor and Wine prefix for the DLL's width (32 or 64 bits).
    pub tools: Tools,
    /// The absolute path of the DLL, and optionally that of a batch file that runs first.
    pub files: Vec<PathBuf>,
    /// The resource type that Startup is asked for.
    pub type_name: String,
    /// Private properties.
    pub properties: Vec<(String, String)>,
    /// The private properties in which a second resource differs from the first.
    pub second_properties: Vec<(String, String)>,
    /// The resource's PendingTimeout and DeadlockTimeout; absent: the documented defaults.
    pub timeout: Option<Duration>,
    /// The interrupt flag; once it is set, cases end as inconclusive.
    pub interrupted: &'a AtomicBool,
}

impl Subject<'_> {
    /// Runs the cases whose id contains `filter`; `heard` gets each result as it comes.
    pub fn run(&self, name: &str, filter: Option<&str>, heard: impl Fn(&Row)) -> Report {
        let mut unused = None;
        let rows = chosen(filter)
            .map(|it| self.run_case(it, &mut unused))
            .inspect(heard);
        let mut report = Report::new(name, rows.collect());
        // Cluster invariants do not apply to a DLL, so list none as unchecked.
        report.unchecked.clear();
        report
    }

    /// Runs a case in the Wine prefix `unused`, or in a new prefix if there is none. Leaves the
    /// prefix in `unused` for the next case, unless a resource has been online in it.
    fn run_case(&self, case: &Case, unused: &mut Option<Wine>) -> Row {
        let start = Instant::now();
        let mut differences = Vec::new();
        let outcome = Monitor::start_in(self, unused.take()).and_then(|mut monitor| {
            let outcome = (case.run)(&mut monitor);
            differences = std::mem::take(&mut monitor.differences);
            *unused = monitor.into_unused_wine();
            outcome
        });
        let ended = Verdict::of(self.goes_on().and(outcome));
        Row {
            differences,
            ..Row::plain((case.id, case.title), case.source, ended, start.elapsed())
        }
    }

    fn goes_on(&self) -> Result<(), Stop> {
        match self.interrupted.load(Ordering::Relaxed) {
            true => Err(Stop::Inconclusive("the run was interrupted".to_owned())),
            false => Ok(()),
        }
    }
}

/// Lists the cases whose id contains `filter`.
#[must_use]
pub fn list(filter: Option<&str>) -> Vec<ListedCase> {
    let listed = |case: &Case| ListedCase {
        id: case.id.to_owned(),
        title: case.title.to_owned(),
        clauses: &[],
        source: case.source,
        generations: Vec::new(),
    };
    chosen(filter).map(listed).collect()
}

fn chosen(filter: Option<&str>) -> impl Iterator<Item = &'static Case> {
    cases::all().filter(move |it| it.id.contains(filter.unwrap_or_default()))
}

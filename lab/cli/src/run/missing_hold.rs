//! Finds out whether the verdict of a file before `lab: 6` rests on I/O that Windows would hold.

use file::model::Lab;
use play::report::RunReport;
use sim::Options;

use crate::backend::Backend;
use crate::output;

const ADVICE: &str = "before `lab: 6` the I/O of a disk that is out of reach fails at once, while \
                      Windows holds it; write `lab: 6`, or `hold-io: true` for the array";

/// Returns a copy of a lab in which I/O is held; `None` if its file's version makes no difference.
pub(super) fn with_hold(lab: &Lab) -> Option<Lab> {
    let mut holds = lab.storage.iter().filter_map(|it| it.io_hold);
    let mut lab = holds.any(|it| !it.applies).then(|| lab.clone())?;
    for hold in lab.storage.iter_mut().filter_map(|it| it.io_hold.as_mut()) {
        hold.applies = true;
    }
    Some(lab)
}

/// Warns if the lab `with_hold` has another verdict. A run in real time is not repeated, so it
/// gets a warning whenever a disk was out of reach.
pub(super) fn warn(with_hold: Option<Lab>, backend: Backend, report: &RunReport) {
    let Some(lab) = with_hold.filter(|_| report.missed_hold) else {
        return;
    };
    let again = (backend == Backend::Sim).then(|| sim::play(&lab, Options::new(report.seed)));
    let difference = match again {
        Some(Ok(other)) if other.verdict == report.verdict => return,
        Some(Ok(other)) => format!("would be `{}`", other.verdict.label()),
        Some(Err(_)) | None => "may differ".to_owned(),
    };
    output::error_text(&format!(
        "warning: with held I/O the verdict {difference}: {ADVICE}\n"
    ));
}

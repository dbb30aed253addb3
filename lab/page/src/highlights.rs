//! The summary of a run, with each line linked to a frame (the changes of one moment) of the run's
//! recording.

use lab_backend::Backend;
use lab_report::report::RunReport;
use lab_report::summary::{self, Line};
use serde::Serialize;

use crate::recording::Frame;

/// A line of the summary.
#[derive(Debug, Serialize)]
pub(crate) struct Highlight {
    #[serde(flatten)]
    line: Line,
    /// The index of the last frame at or before the line.
    frame: usize,
    /// The index, within that frame, of the event whose sentence this line repeats, if there is
    /// one.
    #[serde(skip_serializing_if = "Option::is_none")]
    event: Option<usize>,
}

/// Returns the summary of the narrative sentences in the frames' events. If the recording was cut
/// short, lines after its last frame are left out.
pub(crate) fn all(
    frames: &[Frame],
    is_cut_short: bool,
    world: &dyn Backend,
    report: &RunReport,
) -> Vec<Highlight> {
    let events = frames.iter().enumerate().flat_map(|(frame, it)| {
        let events = it.events.iter().enumerate();
        events.map(move |(event, line)| (frame, event, line))
    });
    let events: Vec<_> = events.collect();
    let story = events
        .iter()
        .filter_map(|(.., it)| Some((it.entry, it.told.clone()?)));
    let lines = summary::of(world.log.entries(), story.collect(), &world.plan, report);
    let end = frames.last().map(|it| it.at).filter(|_| is_cut_short);
    let placed = |line: Line| {
        let heard = events.partition_point(|(.., event)| event.entry < line.heard);
        let (frame, event, _) = events.get(heard.checked_sub(1)?)?;
        // Frames without events may lie between the line's last event and the line's time, so also
        // search by time.
        let reached = frames.partition_point(|it| it.at < line.at.0);
        Some(Highlight {
            frame: reached.saturating_sub(1).max(*frame),
            event: line.is_sentence.then_some(*event),
            line,
        })
    };
    let lines = lines.into_iter();
    let recorded = lines.filter(|it| end.is_none_or(|end| it.at.0 <= end));
    recorded.filter_map(placed).collect()
}

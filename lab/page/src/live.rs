//! Records a running lab as frames, one for each moment with a change. The recording has no end,
//! and a page fetches it incrementally.

use lab_backend::Backend;
use lab_file::model::Lab;
use lab_player::workload::AddedClients;
use lab_report::report::clients::ClientTimeline;
use lab_session::Session;
use serde::Serialize;

use crate::recording::{Card, Frame, Recorder, millis};
use crate::topology::Topology;

/// The maximum number of frames that are kept. Older ones are merged into the first.
const FRAMES_MAX: usize = 2_000;
/// The maximum number of timeline lines in the first frame, into which old frames are merged.
const PAST_MAX: usize = 1_000;

/// The most recent frames of a running lab.
#[derive(Clone, Debug)]
pub struct RecentFrames {
    recorder: Recorder,
    clients: AddedClients,
}

/// The frames that a page has not fetched yet, with the lab's description.
#[derive(Debug, Serialize)]
pub struct News {
    lab: Card,
    backend: &'static str,
    generation: &'static str,
    topology: Topology,
    /// Whether the frames have only what an administrator can see.
    hides_causes: bool,
    /// Milliseconds since the lab began.
    now: f64,
    frames: Vec<Frame>,
    clients: Vec<ClientTimeline>,
}

impl RecentFrames {
    /// Returns an empty recording. That of a ticket has only what an administrator can see.
    #[must_use]
    pub fn of(lab: &Lab) -> Self {
        Self {
            recorder: Recorder::without_end(lab.ticket.is_some()),
            clients: AddedClients::default(),
        }
    }

    /// Records the changes in the world since the last call.
    pub fn look(&mut self, world: &dyn Backend) {
        self.recorder.look(world);
        self.clients.poll(world);
        shorten(&mut self.recorder.frames, FRAMES_MAX);
    }

    /// Returns the frames after a time in milliseconds. The oldest kept frame holds the complete
    /// state, and later frames only changes.
    #[must_use]
    pub fn since(&self, time: f64, session: &Session) -> News {
        let lab = session.lab();
        let world = session.world();
        let frames = &self.recorder.frames;
        let mut card = Card::of(lab);
        let mut clients = self.clients.timelines(world);
        if lab.ticket.is_some() {
            // The file has the cause.
            card.text.clear();
            clients.iter_mut().for_each(ClientTimeline::hide_causes);
        }
        News {
            lab: card,
            backend: world.info.name,
            generation: world.functional_level().label(),
            topology: Topology::of(lab, world, &self.recorder.former),
            clients,
            hides_causes: lab.ticket.is_some(),
            now: millis(world.now()),
            frames: frames[frames.partition_point(|it| it.at <= time)..].to_vec(),
        }
    }
}

fn shorten(frames: &mut Vec<Frame>, most: usize) {
    if frames.len() > most {
        let later = frames.split_off(most / 2);
        let past = std::mem::replace(frames, later)
            .into_iter()
            .reduce(|mut past, next| {
                past.extend(next);
                past
            });
        frames.splice(..0, past);
    }
    if let Some(Frame { events, .. }) = frames.first_mut() {
        events.drain(..events.len().saturating_sub(PAST_MAX));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RunRequest;
    use crate::course::LESSONS;

    #[test]
    fn moments_that_are_dropped_leave_what_came_of_them() {
        let run_request = RunRequest {
            lab: LESSONS[2].to_owned(),
            ..RunRequest::default()
        };
        let mut frames = run_request.play(&|| true).unwrap().frames;
        while frames.len() > 4 {
            shorten(&mut frames, 4);
        }
        let first = serde_json::to_value(&frames[0]).unwrap();
        assert_eq!(first["nodes"]["n1"]["life"], "off");
        assert_eq!(first["disks"]["san/data"], "n2");
    }
}

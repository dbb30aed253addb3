//! Routes the outputs of the resilience manager (isolation and quarantine) and of the object
//! manager. In the table, gum is the global update manager, and the facts are the managers' shared
//! state.
//!
//! | output | goes to |
//! | --- | --- |
//! | object Publish | facts, resilience, topology |
//! | resilience Publish | facts |
//! | resilience Propose | gum |
//! | resilience Notice | event log |

use middle::{gum, object, resilience, topology};

use super::middle;
use crate::Node;

impl Node {
    pub(super) fn carry_resilience(&mut self, output: resilience::Output) {
        match output {
            resilience::Output::Publish {
                isolated,
                departures,
            } => {
                (self.middle.isolated, self.middle.departures) = (isolated, departures);
            }
            resilience::Output::Propose { changes } => {
                let ticket = gum::Ticket::Resilience;
                middle!(self, gum, handle, gum::Input::Propose { ticket, changes });
            }
            resilience::Output::Notice(notice) => self.notice(notice),
        }
    }

    pub(super) fn tell_resilience(&mut self, input: resilience::Input) {
        middle!(self, resilience, handle, input);
    }

    pub(super) fn carry_object(&mut self, output: object::Output) {
        match output {
            object::Output::Publish { objects } => {
                self.middle.objects = objects;
                self.tell_resilience(resilience::Input::ObjectsChanged);
                middle!(self, topology, handle, topology::Input::ObjectsChanged);
            }
        }
    }
}

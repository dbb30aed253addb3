//! Routes the outputs of the witness manager and of the witness share client. In the table, the
//! shell is the I/O layer, rcm is resource control, and the facts are the managers' shared state.
//!
//! | output | goes to |
//! | --- | --- |
//! | share Share | shell |
//! | share Held, Lost, Failed, Remembers | witness |
//! | witness Publish | facts |
//! | witness Event | quorum, rcm |
//! | witness Disk | clusdisk |
//! | witness Share | share |
//! | witness Database | database |
//! | witness Notice | event log |

use bottom::share;
use middle::{quorum, witness};
use top::rcm;

use super::{bottom, middle, top};
use crate::{Effect, Node};

impl Node {
    pub(super) fn tell_witness(&mut self, input: witness::Input) {
        middle!(self, witness, handle, input);
    }

    pub(super) fn carry_share(&mut self, output: share::Output) {
        match output {
            share::Output::Share { io, request } => {
                self.effects.push(Effect::Share { io, request })
            }
            report => self.tell_witness(witness::Input::Share(report)),
        }
    }

    pub(super) fn carry_witness(&mut self, output: witness::Output) {
        match output {
            witness::Output::Publish(status) => self.middle.witness = status,
            witness::Output::Event(event) => {
                middle!(self, quorum, handle, quorum::Input::Witness(event));
                top!(self, rcm, handle, rcm::Input::Witness(event));
            }
            witness::Output::Disk { disk, request } => self.ask_disk(disk, request),
            witness::Output::Share(input) => bottom!(self, share, handle, input),
            witness::Output::Database(input) => middle!(self, database, handle, input),
            witness::Output::Notice(notice) => self.notice(notice),
        }
    }
}

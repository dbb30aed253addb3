//! The real witness manager beside each resource control manager of the small world.

use base::{Manager, NodeId, Now, Outbox};
use middle::witness::{Claim, Input, Output};

use super::{World, node};
use crate::rcm;

impl World {
    /// Quorum needs the vote of the witness for the view that opens next.
    pub(crate) fn needs_witness(&mut self, number: u8) {
        self.tell_witness(
            node(number),
            Input::Acquire {
                claim: Claim::OpeningView,
            },
        );
    }

    pub(crate) fn tell_witness(&mut self, me: NodeId, input: Input) {
        if !self.running_nodes.contains_key(&me) {
            return;
        }
        self.refresh_facts(me);
        let live = self.running_nodes.get_mut(&me).expect("a live node");
        let mut out = Outbox::default();
        let mut cx = middle::Context {
            now: Now::default(),
            bottom: &live.bottom,
            facts: &live.facts,
            rng: &mut live.rng,
        };
        live.witness
            .handle(&mut cx, Input::SettingsChanged, &mut out);
        live.witness.handle(&mut cx, input, &mut out);
        for output in out.drain() {
            match output {
                Output::Publish(status) => {
                    self.running_nodes
                        .get_mut(&me)
                        .expect("a live node")
                        .facts
                        .witness = status;
                }
                Output::Event(event) => self.tell(me, rcm::Input::Witness(event)),
                Output::Disk { disk, request } => self.disk(me, disk, request),
                Output::Share(_) | Output::Database(_) | Output::Notice(_) => {}
            }
        }
    }
}

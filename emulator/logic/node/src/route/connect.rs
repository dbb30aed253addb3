//! Routes the outputs of the host manager, which opens connections between nodes. In the table, the
//! shell is the I/O layer, netft the network driver, and the facts are the managers' shared state.
//!
//! | output | goes to |
//! | --- | --- |
//! | host Send | shell |
//! | host Secure, Abandon | security |
//! | host Admit | netft |
//! | host Introduced | facts; topology, security |
//! | host Evicted | node |
//! | host Notice | event log |

use std::sync::Arc;

use base::{HaltReason, NodeSet};
use bottom::{netft, security};
use middle::host;

use super::bottom;
use crate::{Effect, Frame, Node};

impl Node {
    pub(super) fn carry_host(&mut self, output: host::Output) {
        match output {
            host::Output::Send {
                network,
                to,
                message,
            } => {
                let to = NodeSet::one(to);
                let frame = Frame::Host(Arc::new(message));
                self.effects.push(Effect::Send { network, to, frame });
            }
            host::Output::Secure { ends } => {
                bottom!(self, security, handle, security::Input::Secure { ends });
            }
            host::Output::Abandon { peer } => {
                bottom!(self, security, handle, security::Input::Abandon { peer });
            }
            host::Output::Admit { peer, incarnation } => {
                bottom!(
                    self,
                    netft,
                    handle,
                    netft::Input::Admit { peer, incarnation }
                );
            }
            host::Output::Introduced { node, settings } => {
                self.middle.introduced.insert(node, settings);
                self.configure();
            }
            host::Output::Evicted => self.halt(HaltReason::Evicted),
            host::Output::Notice(notice) => self.notice(notice),
        }
    }
}

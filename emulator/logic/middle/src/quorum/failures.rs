//! Logs failures to form a cluster and failures of the witness (reference section 9: events 1092,
//! 1562, 1564, 1573, 1653 and 1658).
//!
//! No source says when Windows gives up forming a cluster. Here a node logs the failure once per
//! run of its service, after the arbitration timeout, and keeps looking for a cluster.

use base::{Notice, Outbox, ServiceEvent, WitnessVerdict};

use super::{Output, Quorum};
use crate::Context;
use crate::settings::Witness;

impl Quorum {
    /// Logs an event once per run of the service.
    fn tell_once(&mut self, event: ServiceEvent, out: &mut Outbox<Output>) {
        if self.failures.insert(event) {
            out.push(Output::Notice(Notice::OfService { event }));
        }
    }

    /// Logs that no cluster was formed in time, and whether no other node is reachable.
    pub(super) fn tell_not_formed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let others = cx.facts.settings.configured().without(cx.facts.me);
        if !others.is_empty() && others.intersection(cx.bottom.reachable).is_empty() {
            self.tell_once(ServiceEvent::NobodyReached, out);
        }
        self.tell_once(ServiceEvent::FormFailed, out);
    }

    /// Logs the result of an arbitration.
    pub(super) fn log_verdict(
        &mut self,
        cx: &Context<'_>,
        verdict: WitnessVerdict,
        out: &mut Outbox<Output>,
    ) {
        if self.arbitration.is_none() {
            return;
        }
        let witness = cx.facts.settings.witness;
        let is_unreachable = verdict == WitnessVerdict::Unreachable;
        if witness == Witness::Share && verdict != WitnessVerdict::Won {
            let event = ServiceEvent::WitnessNotArbitrated;
            out.push(Output::Notice(Notice::OfService { event }));
        }
        if is_unreachable && !cx.facts.active {
            self.tell_once(ServiceEvent::WitnessUnreachable, out);
        }
        out.push(Output::Notice(Notice::WitnessArbitrated { verdict }));
        if is_unreachable && witness == Witness::Cloud {
            out.push(Output::Notice(Notice::CloudWitnessUnreachable));
        }
    }

    /// Logs the failure of a witness that this node held.
    pub(super) fn log_failure(cx: &Context<'_>, out: &mut Outbox<Output>) {
        if cx.facts.settings.witness == Witness::Share {
            let event = ServiceEvent::WitnessUnhealthy;
            out.push(Output::Notice(Notice::OfService { event }));
        }
        out.push(Output::Notice(Notice::WitnessFailed));
        if cx.facts.settings.witness == Witness::Cloud {
            out.push(Output::Notice(Notice::CloudWitnessUnreachable));
        }
    }
}

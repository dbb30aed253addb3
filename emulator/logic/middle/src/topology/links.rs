//! The links of this node's interfaces, and what follows when the last one goes (TM-5; events 1553,
//! 1554 and 1569).
//!
//! A node is unplugged if none of its interfaces on the networks that the cluster uses has a link.
//! From 2008 on, it knows that at once and takes no part in the cluster. If it was a member, its
//! service ends unless a link returns soon. Server 2003 has no media sense: it finds a dead link
//! only after missed heartbeats, and then gives the other nodes a head start for the quorum disk.

use std::time::Duration;

use base::{Feature, NetworkId, Notice, Outbox, ServiceEvent};

use super::{Output, SETTLED_AFTER, Timer, Topology, is_used};
use crate::Context;

/// The longest time for which the service of an unplugged member goes on. A published log shows
/// that a second is survived. The rest is unsourced: the doubt `unplugged-service`.
pub const UNPLUGGED_MAX: Duration = Duration::from_secs(3);

impl Topology {
    /// Handles a change of a link, as the shell reports it.
    pub(super) fn link_changed(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        up: bool,
        out: &mut Outbox<Output>,
    ) {
        let Some(interface) = self.interfaces.get_mut(&network) else {
            return;
        };
        let settings = &cx.facts.settings;
        let missed = settings.generation.defaults().interface_threshold;
        let delay = missed.filter(|_| !up && !has_media_sense(cx));
        interface.noticed_at = delay.map(|it| cx.now.mono + settings.same_subnet.delay * it);
        if delay.is_none() && interface.linked != up {
            self.notice_link(cx, network, up, out);
        }
        self.arm_notice();
    }

    /// Notices the dead links that missed heartbeats have revealed by now.
    pub(super) fn notice_dead_links(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let is_due = |at| at <= cx.now.mono;
        let interfaces = self.interfaces.iter();
        let due = interfaces.filter(|(_, it)| it.noticed_at.is_some_and(is_due));
        for network in Vec::from_iter(due.map(|(network, _)| *network)) {
            self.notice_if_dead(cx, network, out);
        }
    }

    /// Notices the loss of a link, if it is dead and this node has not known that.
    pub(super) fn notice_if_dead(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        out: &mut Outbox<Output>,
    ) {
        let interface = self.interfaces.get_mut(&network);
        if interface.and_then(|it| it.noticed_at.take()).is_some() {
            self.notice_link(cx, network, false, out);
            self.arm_notice();
        }
    }

    /// Publishes whether this node is unplugged, if that has changed.
    pub(super) fn publish_unplugged(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let interfaces = self.interfaces.iter();
        let mut used = interfaces
            .filter(|(network, _)| is_used(cx, **network))
            .peekable();
        let unplugged = used.peek().is_some() && used.all(|(_, it)| !it.linked);
        if std::mem::replace(&mut self.unplugged, unplugged) == unplugged {
            return;
        }
        out.push(Output::Publish { unplugged });
        self.timers.clear(Timer::Unplugged);
        if !unplugged || !has_media_sense(cx) {
            return;
        }
        if self.interfaces.values().any(|it| it.linked) {
            log(ServiceEvent::OnlyRestrictedNetwork, out);
        }
        if cx.facts.active {
            self.timers.set(Timer::Unplugged, cx.now.mono + grace(cx));
        } else {
            log(ServiceEvent::NoConnectivity, out);
        }
    }

    fn notice_link(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        up: bool,
        out: &mut Outbox<Output>,
    ) {
        let Some(interface) = self.interfaces.get_mut(&network) else {
            return;
        };
        interface.linked = up;
        interface.works = up;
        out.push(Output::Notice(Notice::InterfaceChanged { network, up }));
        if has_media_sense(cx) {
            out.push(Output::Link { network, up });
        }
        self.publish_unplugged(cx, out);
        out.push(Output::Interface { network, up });
        // Delay the report of a restored link, because its routes and the other nodes' links come
        // up one by one.
        if up {
            self.arm(cx, SETTLED_AFTER);
        } else {
            self.report(cx, out);
        }
    }

    fn arm_notice(&mut self) {
        let times = self.interfaces.values().filter_map(|it| it.noticed_at);
        match times.min() {
            Some(at) => self.timers.set(Timer::DeadLink, at),
            None => self.timers.clear(Timer::DeadLink),
        }
    }
}

/// Ends the service of a member that has stayed unplugged.
pub(super) fn end_service(out: &mut Outbox<Output>) {
    log(ServiceEvent::ConnectivityLost, out);
    out.push(Output::ConnectivityLost);
}

pub(super) fn has_media_sense(cx: &Context<'_>) -> bool {
    cx.facts.settings.generation.has(Feature::MediaSense)
}

/// Returns how long an unplugged member goes on. It has to end before any other node can have
/// missed it, or it would defend the witness and its disks against that node.
fn grace(cx: &Context<'_>) -> Duration {
    let settings = &cx.facts.settings;
    let others = settings.configured().without(cx.facts.me);
    others
        .iter()
        .map(|node| settings.heartbeat(cx.facts.me, node))
        .map(|beat| beat.detection().saturating_sub(beat.delay))
        .fold(UNPLUGGED_MAX, Duration::min)
}

fn log(event: ServiceEvent, out: &mut Outbox<Output>) {
    out.push(Output::Notice(Notice::OfService { event }));
}

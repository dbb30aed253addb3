//! Tracks the heartbeat sequence numbers of each route (a network and a peer), and the heartbeats
//! to send while the cluster service is suspended. On Windows the cluster's network driver is in
//! the kernel, so heartbeats continue while the service is suspended.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use base::{NetworkId, NodeId, Timestamp};
use bottom::netft::Heartbeat;

/// The maximum number of unanswered requests per route.
const UNANSWERED_MAX: usize = 128;

pub(crate) type RouteId = (NetworkId, NodeId);

#[derive(Debug, Default)]
pub(crate) struct Heartbeats(BTreeMap<RouteId, Route>);

#[derive(Debug, Default)]
struct Route {
    sequence: u32,
    /// The time (by the peer's clock) and sequence number of each unanswered request.
    unanswered: VecDeque<(Timestamp, u32)>,
    reply: Option<Heartbeat>,
    /// The last request, and when it was sent.
    request: Option<(Heartbeat, Instant)>,
    /// The time between the service's last two requests.
    interval: Option<Duration>,
}

impl Heartbeats {
    pub(crate) fn received(&mut self, id: RouteId, sequence: u32, request: Heartbeat) {
        let unanswered = &mut self.0.entry(id).or_default().unanswered;
        unanswered.push_front((request.asked, sequence));
        unanswered.truncate(UNANSWERED_MAX);
    }

    /// Records an outgoing heartbeat and returns its sequence number, or `None` for a reply that
    /// was already sent.
    pub(crate) fn number(&mut self, id @ (_, peer): RouteId, heartbeat: Heartbeat) -> Option<u32> {
        let route = self.0.entry(id).or_default();
        if heartbeat.reply {
            route.reply = Some(heartbeat);
            let at = route
                .unanswered
                .iter()
                .rposition(|(asked, _)| *asked == heartbeat.asked);
            return route.unanswered.remove(at?).map(|(_, sequence)| sequence);
        }
        let before = route.request.replace((heartbeat, Instant::now()));
        let before = before.filter(|(request, _)| *request != heartbeat);
        route.interval = before.map(|(_, sent)| sent.elapsed()).or(route.interval);
        route.sequence = route.sequence.wrapping_add(1);
        // Wireshark pairs requests and replies by sequence number alone, so the peer's node number
        // keeps the numbers of the two directions apart.
        Some(route.sequence.wrapping_add(u32::from(peer.number()) << 24))
    }

    /// Returns the heartbeats to send for a suspended service: its last reply for each unanswered
    /// request, and its last request once the interval has passed. That request keeps its old
    /// timestamp, so the resumed service does not take the reply as fresh.
    pub(crate) fn due(&self) -> Vec<(RouteId, Heartbeat)> {
        let mut due = Vec::new();
        for (id, route) in &self.0 {
            let reply = |&(asked, _): &(Timestamp, u32)| {
                Some(Heartbeat {
                    asked,
                    ..route.reply?
                })
            };
            let replies = route.unanswered.iter().rev().filter_map(reply);
            let request = route.request.zip(route.interval);
            let request = request
                .and_then(|((request, sent), every)| (sent.elapsed() >= every).then_some(request));
            due.extend(replies.chain(request).map(|it| (*id, it)));
        }
        due
    }

    /// Clears all but the sequence numbers, so that nothing is sent for a service that has exited.
    pub(crate) fn forget_service(&mut self) {
        for route in self.0.values_mut() {
            *route = Route {
                sequence: route.sequence,
                ..Route::default()
            };
        }
    }
}

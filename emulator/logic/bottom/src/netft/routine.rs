//! The fast path for a heartbeat that changes no route's state: it arrives in time, over a route
//! that is up, from the known incarnation (run) of the peer's service. Such heartbeats are nearly
//! all the work of an idle cluster, and their number grows with the square of its nodes.

use base::{NetworkId, NodeId, Timestamp};

use super::{Heartbeat, Netft};

/// The result of a heartbeat on the fast path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Routine {
    /// The heartbeat was a request; send this reply on the same network.
    Reply(Heartbeat),
    /// The heartbeat was a reply, and is recorded.
    Noted,
}

impl Netft {
    /// Handles a heartbeat as [`Input::Heartbeat`](super::Input::Heartbeat) would, if the heartbeat
    /// qualifies for the fast path. Otherwise does nothing and returns `None`, and the caller has
    /// to send that input.
    #[inline]
    pub fn routine(
        &mut self,
        now: Timestamp,
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
    ) -> Option<Routine> {
        let incarnations = self.incarnations.get(from.index())?;
        let incarnation = Some(heartbeat.incarnation);
        let is_known = incarnations.admitted == incarnation
            && incarnations.answers == incarnation
            && incarnations.left != incarnation;
        let link = self
            .links
            .iter_mut()
            .find(|it| it.network == network && it.up)?;
        let route = link.peers.contains(from).then(|| link.route_mut(from))?;
        if !is_known || !route.up || route.silent {
            return None;
        }
        if !heartbeat.reply {
            route.last_seen = now;
            return Some(Routine::Reply(heartbeat.reply_of(
                self.incarnation,
                route.losses,
                incarnations.partings,
            )));
        }
        let rhythm = self.rhythms.iter().find(|it| it.peers.contains(from))?;
        let is_prompt = u128::from(now.0.checked_sub(heartbeat.asked.0)?) < rhythm.delay.as_nanos();
        let tells =
            heartbeat.losses > route.peer_losses || heartbeat.partings > incarnations.peer_partings;
        (is_prompt && !tells).then(|| {
            (route.missed, route.last_heard, route.last_seen) = (0, now, now);
            Routine::Noted
        })
    }
}

//! The short way of a heartbeat without news: it comes in time, over a route that is up, from the
//! incarnation that is known. An idle cluster does little else, and with the square of its nodes.

use base::{NetworkId, NodeId, Timestamp};

use super::{Heartbeat, Netft};

/// All that follows from a heartbeat without news.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Routine {
    /// It was a request, and this goes back the way that it came.
    Reply(Heartbeat),
    /// It was a reply.
    Noted,
}

impl Netft {
    /// Takes in a heartbeat as its input would, if it brings no news. Any other changes nothing
    /// here and has to be handled as an input.
    #[inline]
    pub fn routine(
        &mut self,
        now: Timestamp,
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
    ) -> Option<Routine> {
        let (incarnations, incarnation) = (
            self.incarnations.get(from.index())?,
            Some(heartbeat.incarnation),
        );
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

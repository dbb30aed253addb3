//! The owner of the quorum disk of 2003 after a loss: it has won only when a challenger has had its
//! time (QuorumArbitrationTimeMin; reference sections 5.1 and 13).

use base::{Notice, Outbox, QuorumModel};

use super::{Output, Quorum, Tally, Timer};
use crate::Context;

impl Quorum {
    /// A view was installed. Members that it lacks challenge, unless they said that they stop.
    pub(super) fn note_challengers(&mut self, cx: &Context<'_>) {
        let settings = &cx.facts.settings;
        let reports = Self::view(cx).into_iter().flat_map(|view| &view.reports);
        let lives = reports.map(|(node, it)| (*node, it.incarnation)).collect();
        let before = std::mem::replace(&mut self.members, lives);
        let mut gone = before.iter().filter(|it| !self.members.contains_key(it.0));
        let leaving = &cx.facts.objects.leaving;
        let contested = settings.model == QuorumModel::DiskOnly
            && gone.any(|(node, life)| cx.facts.knows(*node) && leaving.get(node) != Some(life));
        let least = settings.generation.defaults().quorum_arbitration_time_min;
        if let Some(least) = least.filter(|_| contested) {
            self.contested_until = cx.now.mono + least;
        }
    }

    /// As arbiter: gets the witness, or goes on defending it until the contest is over.
    pub(super) fn arbitrate(&mut self, cx: &Context<'_>, tally: Tally, out: &mut Outbox<Output>) {
        if !self.witness_held || self.contested_until <= cx.now.mono {
            return self.need_witness(tally, out);
        }
        let Tally { have, needed, .. } = tally;
        self.arbitrating = true;
        out.push(Output::Notice(Notice::WitnessNeeded { have, needed }));
        self.timers.set(Timer::Defence, self.contested_until);
    }
}

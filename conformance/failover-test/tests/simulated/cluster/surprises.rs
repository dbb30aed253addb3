//! Lets surprises happen to a simulated cluster.

use std::sync::atomic::Ordering;

use admin_api::Operation;
use lab_backend::{machines, serving};
use lab_session::Session;

use super::State;
use crate::agent::inject;
use crate::seconds;
use crate::status::resource_name;
use crate::surprise::Surprise;

impl State {
    /// Returns whether a client of a role gets an answer now.
    pub(crate) fn answers(&self, role: &str) -> bool {
        let world = self.world();
        let host =
            serving::group(world, self.services[role]).map(|it| world.plan.names.of_node(it));
        host.is_ok_and(|it| Some(it.as_str()) != self.closed_on)
            && !self.hung.contains_key(role)
            && !self.is_cut_off()
    }

    /// Ends the hangs that are over, and notes what is down.
    pub(super) fn follow(&mut self) {
        let world = self.session.world();
        let now = self.now();
        self.hung
            .retain(|role, _| serving::group(world, self.services[role]).is_ok());
        for (role, (_, fails)) in Vec::from_iter(self.hung.extract_if(.., |_, it| it.0 <= now)) {
            if fails {
                self.hung.insert(role.clone(), (now + seconds(5), false));
                self.surprise(&Surprise::RoleFails(role));
            }
        }
        let states = Vec::from_iter(self.services.iter().map(|(role, id)| {
            let runs = serving::group(self.world(), *id).is_ok();
            (role.clone(), runs, self.answers(role))
        }));
        self.truth.follow(now, &states);
    }

    fn last_resource(&self, role: &str) -> String {
        let last = self.world().plan.model.of_group(self.services[role]).last();
        format!("{role}/{}", resource_name(self.world(), last.unwrap().0))
    }

    /// Returns whether the surprise has had an effect.
    pub(super) fn surprise(&mut self, surprise: &Surprise) -> bool {
        let now = self.now();
        let names = self.world().plan.names.clone();
        let session: &mut Session = &mut self.session;
        let serves = |role: &String| serving::group(session.world(), self.services[role]).is_ok();
        match surprise.clone() {
            Surprise::LostContact { node, time, hangs } => {
                let all = session
                    .world()
                    .plan
                    .all()
                    .iter()
                    .map(|it| names.of_node(it));
                let nodes = all.filter(|it| node.as_ref().is_none_or(|node| node == it));
                self.unreachable
                    .extend(nodes.map(|it| (it, (now + time, hangs))));
            }
            Surprise::SlowContact(time) => self.slow_until = now + time,
            Surprise::LostRequest | Surprise::LostReply => self.lost = Some(surprise.clone()),
            Surprise::MissingRight(role) => drop(self.denied.insert(role)),
            Surprise::NodeFails(node) => {
                self.broken.extend(names.node(&node));
                machines::power_off(session.world_mut(), names.node(&node).unwrap());
            }
            Surprise::Fault(fault) => inject(session, fault),
            Surprise::RoleFails(role) if serves(&role) => {
                let resource = self.last_resource(&role);
                return self
                    .session
                    .operate(&Operation::FailResource { resource })
                    .is_ok();
            }
            Surprise::Hangs(role, time) | Surprise::Crashes(role, time) if serves(&role) => {
                let fails = matches!(surprise, Surprise::Crashes(..));
                self.hung.insert(role, (now + time, fails));
            }
            Surprise::Slow(role, entry, time) => {
                let resource = self.last_resource(&role);
                let time = time.as_secs();
                let fault = format!(
                    "{{ resource: {resource}, do: slow, entry: {entry}, latency: {time}s }}"
                );
                inject(&mut self.session, &fault);
            }
            Surprise::ColleagueMoves(role) if serves(&role) => {
                return session.operate(&Operation::move_group(role, None)).is_ok();
            }
            Surprise::ColleagueStops(group) if serves(&group) => {
                return session.operate(&Operation::OfflineGroup { group }).is_ok();
            }
            Surprise::RoleFails(_)
            | Surprise::Hangs(..)
            | Surprise::Crashes(..)
            | Surprise::ColleagueMoves(_)
            | Surprise::ColleagueStops(_) => {
                return false;
            }
            Surprise::ColleaguePauses(node) => {
                let is_up = session.observer().node(names.node(&node).unwrap()).state
                    == base::NodeState::Up;
                return is_up && session.operate(&Operation::PauseNode { node }).is_ok();
            }
            Surprise::CtrlC => self.is_interrupted.store(true, Ordering::Relaxed),
            Surprise::Kill(_) => self.is_killed = true,
        }
        true
    }
}

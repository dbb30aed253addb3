//! Writes the rounds of a failover test, which drain, restart, power off or cut off each node in
//! turn. Each turn ends when the node is back and all copies of data are current again.

use admin_api::NodeState;
use lab_file::write::{Yaml, list, map, raw, text};

use super::placement::Role;
use super::quarantine::Losses;
use super::{Planner, RETURN_MAX, expecting, for_each};
use crate::write::scenario::{act, fault, in_listed_states, is, within};

/// How long the repair of virtual disks may take. It grows with what was written meanwhile.
const REPAIR_MAX: &str = "4h";

impl<'a> Planner<'a> {
    pub(super) fn add_rounds(&mut self) {
        let plan = self.plan;
        if !(plan.drains || plan.restarts || plan.power_offs || plan.partitions) {
            return;
        }
        let nodes = self.nodes_to_take_away();
        if nodes.is_empty() {
            return;
        }
        // Microsoft's procedure for Storage Spaces Direct drains a node before its restart.
        let drains_first = plan.restarts && self.model.virtual_disks().next().is_some();
        if plan.drains || drains_first {
            let drainable = self.drainable(&nodes);
            let plain = drainable.iter().filter(|_| plan.drains);
            let restarts = drainable.iter().filter(|_| drains_first);
            let turns = plain.map(|it| self.drain(it, false));
            let turns = Vec::from_iter(turns.chain(restarts.map(|it| self.drain(it, true))));
            self.steps.extend(turns);
        }
        if plan.restarts && !drains_first {
            let turn = self.loss(fault("node", "each", "reboot"), Yaml::EMPTY);
            self.steps.push(for_each(nodes.clone(), turn));
        }
        let mut losses = Losses::of(self.model);
        if plan.power_offs {
            let nodes = self.admitted("power-offs", &nodes, |it| losses.admit_power_off(it));
            let turn = self.loss(fault("node", "each", "power-off"), act("heal", []));
            self.steps
                .extend((!nodes.is_empty()).then(|| for_each(nodes, turn)));
        }
        if plan.partitions {
            // Two nodes can be split in only one way.
            let nodes = &nodes[usize::from(self.model.members().count() == 2)..];
            for node in self.admitted("partitions", nodes, |it| losses.admit_partition(it)) {
                self.add_partition(node);
            }
        }
    }

    /// Returns the nodes whose turn in a round is admitted, and records that the others are spared.
    fn admitted(
        &mut self,
        round: &str,
        nodes: &[&'a String],
        mut admit: impl FnMut(&'a str) -> bool,
    ) -> Vec<&'a String> {
        let (admitted, spared): (_, Vec<&String>) = nodes.iter().copied().partition(|it| admit(it));
        let what = format!("{round} that could put a node in quarantine (QuarantineThreshold)");
        self.leave_out(&what, &Vec::from_iter(spared.into_iter().cloned()));
        admitted
    }

    /// Returns the nodes that are up, if the cluster can spare one.
    fn nodes_to_take_away(&mut self) -> Vec<&'a String> {
        let all = self.model.snapshot.nodes.iter();
        let (up, others): (Vec<_>, Vec<_>) = all.partition(|it| it.state == NodeState::Up);
        let others = Vec::from_iter(others.iter().map(|it| it.name.clone()));
        let why = if up.len() < 2 {
            "no other node is up"
        } else if !self.is_whole() && self.model.virtual_disks().next().is_some() {
            "virtual disks lack a copy while a node is down"
        } else {
            self.leave_out("drains and faults of nodes that are not up", &others);
            return up.into_iter().map(|it| &it.name).collect();
        };
        self.untested
            .push(format!("drains and faults of nodes, because {why}"));
        Vec::new()
    }

    /// Returns the nodes whose roles all have another node to go to.
    fn drainable(&mut self, nodes: &[&'a String]) -> Vec<&'a String> {
        let mut drainable = Vec::new();
        for node in nodes {
            // An availability group in an instance goes where that instance goes.
            let is_stuck = |it: &&Role<'_>| !it.can_be_drained() && it.instance().is_none();
            match self
                .roles
                .iter()
                .filter(|it| it.home == *node)
                .find(is_stuck)
            {
                Some(role) => {
                    let name = &role.group.name;
                    self.untested
                        .push(format!("a drain of {node} would stop {name}"));
                }
                None => drainable.push(*node),
            }
        }
        drainable
    }

    /// Returns the steps that drain a node, restart it if asked to, and give it its roles back.
    fn drain(&self, node: &String, restarts: bool) -> Yaml {
        let ahead = self
            .roles
            .iter()
            .filter(|it| it.home == node && it.moves_before_drain());
        let ahead = Vec::from_iter(ahead.filter_map(|it| Some((it, it.targets().next()?))));
        let mut steps = Vec::from_iter(ahead.iter().map(|(it, to)| self.move_to(it, to)));
        steps.push(expecting(act("drain", [("node", node)]), self.all_online()));
        if restarts {
            let back = within(RETURN_MAX, is("node", text(node), "paused"));
            steps.push(expecting(fault("node", node, "reboot"), self.all_online()));
            steps.push(expecting(Yaml::EMPTY, [back]));
        }
        let mut resume = act("resume", [("node", node)]);
        // The failback of the core group would end with the error of a witness that has failed.
        if self.model.snapshot.witness().is_none() || self.model.has_working_witness() {
            resume.put("failback", raw(true));
        }
        steps.push(expecting(
            resume,
            self.all_online().into_iter().chain(self.all_synchronized()),
        ));
        steps.extend(self.repair());
        steps.extend(ahead.iter().map(|(it, _)| self.move_to(it, node)));
        let name = format!("{} {node}", if restarts { "restart" } else { "drain" });
        map([("name", text(&name)), ("steps", Yaml::List(steps))])
    }

    /// Returns the steps that take a node away, and wait until it is back.
    fn loss(&self, fault: Yaml, end: Yaml) -> Vec<Yaml> {
        let back = in_listed_states(self.model.members()).into_iter();
        let back = back.map(|it| within(RETURN_MAX, it));
        let mut steps = vec![
            expecting(fault, self.all_online()),
            expecting(end, back.chain(self.all_synchronized())),
        ];
        steps.extend(self.repair());
        steps
    }

    fn add_partition(&mut self, node: &String) {
        let others = self
            .model
            .members()
            .map(|it| &it.name)
            .filter(|it| *it != node);
        let sides = Yaml::List(vec![text(node), list(others)]);
        let split = map([("partition", map([("between", sides)]))]);
        let turn = self.loss(map([("fault", split)]), act("heal", []));
        self.steps.extend(turn);
    }

    /// Returns the step that waits for the repair of virtual disks and of replicated disks. Only
    /// the simulator needs it: the test of a real cluster waits for its storage before every step.
    fn repair(&self) -> Option<Yaml> {
        let healthy = |disk| within(REPAIR_MAX, is("virtual-disk", text(disk), "healthy"));
        let in_sync = |disk| within(REPAIR_MAX, is("replicated-disk", text(disk), "in-sync"));
        let copies = self.model.copies_in_sync().map(in_sync);
        let claims = Vec::from_iter(self.model.virtual_disks().map(healthy).chain(copies));
        (!claims.is_empty()).then(|| expecting(map([("backends", list(["sim"]))]), claims))
    }

    fn is_whole(&self) -> bool {
        self.model.members().count() == self.model.snapshot.nodes.len()
    }
}

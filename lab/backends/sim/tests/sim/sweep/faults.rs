//! The faults of the sweep: each kind on each target, just shorter and longer than each timer.

use std::collections::BTreeSet;
use std::time::Duration;

use lab_file::model::Lab;
use lab_plan::Plan;
use middle::settings::Witness;
use middle::topology::UNPLUGGED_MAX;

/// How much shorter or longer than a timer a fault is. A silence can begin up to one heartbeat
/// before its fault.
const MARGIN: Duration = Duration::from_millis(1_500);

/// One fault with its length.
pub(super) struct Fault {
    pub(super) keys: String,
    /// It is a pause below all of its timers, so nothing may fail or move.
    pub(super) is_harmless: bool,
}

/// Returns all faults of a design.
pub(super) fn all(lab: &Lab) -> Vec<Fault> {
    let plan = Plan::new(lab).unwrap();
    let mut faults = Faults {
        lab,
        plan: &plan,
        all: Vec::new(),
    };
    faults.of_nodes();
    faults.of_networks();
    faults.of_storage();
    faults.of_resources();
    faults.all
}

struct Faults<'a> {
    lab: &'a Lab,
    plan: &'a Plan,
    all: Vec<Fault>,
}

impl Faults<'_> {
    fn of_nodes(&mut self) {
        let plan = self.plan;
        let timers = self.node_timers();
        let leases = plan
            .products
            .sql
            .values()
            .filter(|it| !it.replicas.is_empty());
        // A lease is renewed after a quarter of LeaseTimeout, and expires after half of it.
        let leases = leases.flat_map(|it| [it.lease_timeout / 4, it.lease_timeout / 2]);
        let frozen = [timers.clone(), leases.collect()].concat();
        let hung = [
            plan.defaults.update_reply_timeout,
            plan.defaults.hang_timeout,
        ];
        for node in &self.lab.cluster.members {
            let fault = |what| format!("node: {node}, do: {what}");
            for what in ["crash", "reboot", "kill-service"] {
                self.once(fault(what));
            }
            for what in ["power-off", "stop-service", "fail-disk"] {
                self.lasting(&fault(what), &timers);
            }
            self.lasting(&fault("hang"), &hung);
            self.lasting(&fault("clock-jump, offset: 1h"), &self.resource_timers());
            self.pause(&fault("freeze"), &frozen, &[]);
        }
        // Only an owner has resource hosts.
        for role in &self.lab.cluster.groups {
            self.once(format!("node: owner-of({}), do: monitor-kill", role.name));
        }
        self.lasting("node: all, do: power-off", &timers[..1]);
    }

    fn of_networks(&mut self) {
        let lab = self.lab;
        let silent = self.node_timers();
        let unplugged = [
            self.node_timers(),
            self.resource_timers(),
            vec![UNPLUGGED_MAX],
        ]
        .concat();
        let members = &lab.cluster.members;
        for node in lab.nodes.iter().filter(|it| members.contains(&it.name)) {
            let others = Vec::from_iter(members.iter().filter(|it| **it != node.name).cloned());
            let sides = format!("[{}, [{}]]", node.name, others.join(", "));
            self.pause(&format!("partition: {{ between: {sides} }}"), &silent, &[]);
            self.pause(
                &format!("link: {sides}, one-way: true, do: down"),
                &silent,
                &[],
            );
            for adapter in &node.adapters {
                let keys = format!("nic: {}/{}, do: down", node.name, adapter.network);
                self.lasting(&keys, &unplugged);
            }
        }
        for network in &lab.networks {
            self.lasting(&format!("network: {}, do: down", network.name), &unplugged);
        }
    }

    fn of_storage(&mut self) {
        let lab = self.lab;
        let defaults = &self.plan.defaults;
        let sides = || {
            lab.cluster
                .members
                .iter()
                .map(String::as_str)
                .chain(["all"])
        };
        let checks = [
            self.resource_timers(),
            vec![defaults.disk_arbitration_interval],
        ]
        .concat();
        for array in &lab.storage {
            let name = &array.name;
            let hold = [array.io_hold.unwrap().without_path.time];
            self.once(format!("array: {name}, do: restart"));
            self.lasting(
                &format!("array: {name}, do: power-off"),
                &[&checks[..], &hold].concat(),
            );
            for side in sides() {
                let keys = format!("path: {{ array: {name}, from: {side} }}, do: drop");
                self.pause(&keys, &hold, &checks);
            }
            for lun in &array.luns {
                let fault = |what| format!("lun: {name}/{}, do: {what}", lun.name);
                self.once(fault("clear-reservations"));
                self.pause(&fault("unreachable, from: all"), &hold, &checks);
                for what in ["offline", "fail", "full"] {
                    self.lasting(&fault(what), &checks);
                }
            }
        }
        let timers = [checks, vec![defaults.witness_restart_interval]].concat();
        if self.plan.settings.witness != Witness::None {
            for side in sides() {
                self.lasting(&format!("witness: {side}, do: unreachable"), &timers);
            }
        }
    }

    fn of_resources(&mut self) {
        let plan = self.plan;
        let timers = self.resource_timers();
        for (id, resource) in &plan.model.resources {
            let fault = |what| format!("resource: '{}', do: {what}", plan.names.of_resource(*id));
            self.once(fault("fail"));
            self.lasting(&fault("fail"), &timers);
            self.lasting(&fault("hang"), &[resource.deadlock_timeout]);
            if let Some(sql) = plan.products.sql.get(id) {
                let own = [sql.lease_timeout / 2, sql.health_check_timeout];
                for what in ["stall", "unresponsive", "service-down"] {
                    self.lasting(&fault(what), &[&timers[..], &own].concat());
                }
            }
        }
    }

    /// Returns the times, from the start of a node's silence, at which the cluster acts on it.
    fn node_timers(&self) -> Vec<Duration> {
        let settings = &self.plan.settings;
        let defaults = &self.plan.defaults;
        let mut later = vec![
            Duration::ZERO,
            settings.disk_challenge_wait,
            defaults.share_arbitration_delay,
            defaults.quorum_arbitration_time_max,
            defaults.service_restart,
        ];
        if !self.plan.products.machines.is_empty() {
            later.push(settings.resiliency.period);
        }
        later
            .into_iter()
            .map(|it| settings.detection_max() + it)
            .collect()
    }

    fn resource_timers(&self) -> Vec<Duration> {
        let defaults = &self.plan.defaults;
        vec![
            defaults.looks_alive_poll_interval,
            defaults.is_alive_poll_interval,
            defaults.retry_period_on_failure,
        ]
    }

    fn once(&mut self, keys: String) {
        let is_harmless = false;
        self.all.push(Fault { keys, is_harmless });
    }

    fn lasting(&mut self, keys: &str, timers: &[Duration]) {
        self.pause(keys, &[], timers);
    }

    /// Adds a fault that is harmless below all of its `limits`, whatever the `others` are.
    fn pause(&mut self, keys: &str, limits: &[Duration], others: &[Duration]) {
        let timers = limits.iter().chain(others);
        let lengths = timers.flat_map(|it| [it.saturating_sub(MARGIN), *it + MARGIN]);
        for length in BTreeSet::from_iter(lengths.filter(|it| !it.is_zero())) {
            self.all.push(Fault {
                keys: format!("{keys}, for: {}ms", length.as_millis()),
                is_harmless: limits.iter().min().is_some_and(|it| length + MARGIN <= *it),
            });
        }
    }
}

//! What really happens in a simulated cluster during a test.

use std::collections::BTreeMap;

use base::{GroupId, Period, Timestamp};
use lab_backend::observation::Observer;
use lab_backend::{Backend, CORE_GROUP};
use lab_player::RoleOutage;
use real_cluster::environment::{NodeAction, RemoteOperation, RoleCommand};

use crate::status::role_name;
use crate::surprise::Surprise;

#[derive(Debug, Default, Clone)]
pub(crate) struct Truth {
    pub(crate) outages: Vec<RoleOutage>,
    /// The times in which a client of each role would get no answer.
    pub(crate) silences: Vec<RoleOutage>,
    /// The commands that have changed the cluster, each with the time of its arrival.
    pub(crate) commands: Vec<(Timestamp, RemoteOperation)>,
    /// The surprises that have had an effect.
    pub(crate) surprises: Vec<(Timestamp, Surprise)>,
    /// When the test or `gc` last polled, or a client last tried.
    pub(crate) polled_until: Timestamp,
    /// The state of each node and service at the last poll.
    pub(crate) last_states: BTreeMap<String, String>,
}

/// Returns the roles that serve clients.
pub(crate) fn services(world: &dyn Backend) -> BTreeMap<String, GroupId> {
    let is_service = |id: &GroupId| {
        let name = world.plan.names.of_group(*id);
        *id != CORE_GROUP
            && name != lab_file::model::core::AVAILABLE_STORAGE
            && name == role_name(world, *id)
    };
    let all = world.plan.model.groups.keys().copied().filter(is_service);
    all.map(|it| (role_name(world, it), it)).collect()
}

/// Returns the state of each node and service, by its name.
pub(crate) fn states(world: &dyn Backend) -> BTreeMap<String, String> {
    let observer = Observer::of(world);
    let names = &world.plan.names;
    let nodes = world.plan.all().iter().map(|it| {
        (
            names.of_node(it),
            observer.node(it).state.label().to_owned(),
        )
    });
    let roles = services(world).into_iter().map(|(name, id)| {
        let seen = observer.group(id);
        let state = seen.state.map(|it| it.to_string()).unwrap_or_default();
        (
            name,
            format!(
                "{state} on {}",
                seen.owner().map(|it| names.of_node(it)).unwrap_or_default()
            ),
        )
    });
    nodes.chain(roles).collect()
}

fn note(outages: &mut Vec<RoleOutage>, role: &str, now: Timestamp, is_down: bool) {
    let is_open = |it: &&mut RoleOutage| it.period.to.is_none() && it.role == role;
    match outages.iter_mut().find(is_open) {
        Some(open) => open.period.to = (!is_down).then_some(now),
        None if is_down => outages.push(RoleOutage {
            role: role.to_owned(),
            period: Period {
                from: now,
                to: None,
            },
        }),
        None => {}
    }
}

impl Truth {
    /// Notes for each service whether it runs now, and whether its clients get an answer.
    pub(crate) fn follow(&mut self, now: Timestamp, states: &[(String, bool, bool)]) {
        for (role, runs, answers) in states {
            note(&mut self.outages, role, now, !runs);
            note(&mut self.silences, role, now, !answers);
        }
    }

    /// Returns when the first command arrived that no step of a plan sends.
    pub(crate) fn first_rollback_command(&self) -> Option<Timestamp> {
        let mut all = self.commands.iter();
        let first = all.find(|it| {
            matches!(
                it.1,
                RemoteOperation::Role(_, RoleCommand::Restore { .. })
                    | RemoteOperation::Node(_, NodeAction::Unpause)
            )
        });
        first.map(|it| it.0)
    }

    /// Returns the seconds of a role's longest outage.
    pub(crate) fn longest_outage_s(&self, role: &str) -> u64 {
        let own = self.outages.iter().filter(|it| it.role == role);
        own.map(|it| it.period.length_at(Timestamp::NEVER).as_secs())
            .max()
            .unwrap_or_default()
    }
}

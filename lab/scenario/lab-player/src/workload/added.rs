//! The clients that the console adds to show what each role gives: one for the role, and one more
//! for each further side of a partition. They only read the lab, and no verdict counts them.
//!
//! Such a client has no machine. It asks from beside whichever node of its side gets an answer, so
//! that the adapter of one node does not decide.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, PaxosTag, Timestamp};
use lab_backend::observation::authority;
use lab_backend::{Backend, CORE_GROUP};
use lab_environment::net::{Station, Stations};
use lab_file::model::{Workload, WorkloadKind};
use lab_report::report::clients::{ClientState, ClientTimeline, Period};

use super::{Path, Prober, Record, SqlClient, Worker};

/// The interval of their requests.
const EVERY: Duration = Duration::from_secs(1);

/// The added clients of a lab.
#[derive(Clone, Debug, Default)]
pub struct AddedClients {
    clients: BTreeMap<Place, Record>,
    /// The timelines of those whose side or role has gone.
    gone: Vec<ClientTimeline>,
    /// The state of the lab at the last requests.
    seen: Option<Version>,
    next: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    role: GroupId,
    /// The first node of its side; `None` for the first side, or without a partition.
    side: Option<Station>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Version {
    changes: u64,
    database: Option<PaxosTag>,
}

impl AddedClients {
    /// Returns when [`Self::poll`] is due even if nothing more changes.
    #[must_use]
    pub fn due(&self, world: &dyn Backend) -> Option<Timestamp> {
        if self.seen.is_none_or(|it| it.changes != world.changes) {
            return Some(self.next);
        }
        let own = self.clients.values().filter_map(next_without_change);
        own.min().map(|it| it.max(self.next))
    }

    /// Makes the requests that are due. One that would only repeat the last is left out.
    pub fn poll(&mut self, world: &dyn Backend) {
        let now = world.now();
        if now < self.next {
            return;
        }
        let seen = Version {
            changes: world.changes,
            database: authority(world).map(|it| it.tag),
        };
        let before = self.seen.replace(seen);
        let is_new = before != Some(seen);
        let is_due = |it: &Record| is_new || next_without_change(it).is_some_and(|it| it <= now);
        if !self.clients.values().any(is_due) && !is_new {
            return;
        }
        self.next = now + EVERY;
        if before.is_none_or(|it| it.database != seen.database) {
            self.follow_roles(world);
        }
        let sides = world.networks.sides(world.plan.all());
        self.follow_sides(&sides, world);
        let whole = sides.first().copied().unwrap_or(world.plan.all().into());
        for (place, client) in self.clients.iter_mut().filter(|(_, client)| is_due(client)) {
            let own = sides.iter().find(|it| it.iter().next() == place.side);
            ask(client, own.copied().unwrap_or(whole), world);
        }
    }

    /// Returns what each has experienced so far.
    #[must_use]
    pub fn timelines(&self, world: &dyn Backend) -> Vec<ClientTimeline> {
        let present = self.clients.iter();
        let present = present.map(|(place, client)| timeline(client, place.side, world));
        self.gone.iter().cloned().chain(present).collect()
    }

    /// Gives each role a client that fits its resources.
    fn follow_roles(&mut self, world: &dyn Backend) {
        let roles = world.plan.model.groups.keys();
        let roles = roles.filter(|it| **it != CORE_GROUP);
        let paths = roles.filter_map(|it| Some((*it, Path::to_role(*it, EVERY, &world.plan)?)));
        let mut paths: BTreeMap<GroupId, Path> = paths.collect();
        self.retire(world, |it| !paths.contains_key(&it.role));
        for (place, client) in &mut self.clients {
            if let Some((own, path)) = path_of(client).zip(paths.get(&place.role)) {
                own.follow(path, &world.plan);
            }
        }
        paths.retain(|&role, _| !self.clients.contains_key(&Place { role, side: None }));
        let new = paths.into_iter();
        self.clients
            .extend(new.map(|(role, path)| (Place { role, side: None }, client(path))));
    }

    fn follow_sides(&mut self, sides: &[Stations], world: &dyn Backend) {
        let firsts = Vec::from_iter(sides.iter().skip(1).filter_map(|it| it.iter().next()));
        self.retire(world, |place| {
            place.side.is_some_and(|it| !firsts.contains(&it))
        });
        for side in firsts.into_iter().map(Some) {
            let is_lacking = |place: Place| {
                place.side.is_none() && !self.clients.contains_key(&Place { side, ..place })
            };
            let lacking = self.clients.iter().filter(|(place, _)| is_lacking(**place));
            let paths = Vec::from_iter(lacking.filter_map(|(_, client)| client.path().cloned()));
            for path in paths {
                let key = Place {
                    role: path.role,
                    side,
                };
                // The cut is what keeps it from an answer, so it waits from now on.
                let answered = true;
                self.clients.insert(
                    key,
                    Record {
                        answered,
                        ..client(path)
                    },
                );
            }
        }
    }

    fn retire(&mut self, world: &dyn Backend, is_gone: impl Fn(&Place) -> bool) {
        let gone = self.clients.extract_if(.., |key, _| is_gone(key));
        self.gone.extend(gone.map(|(place, client)| {
            let mut timeline = timeline(&client, place.side, world);
            timeline.periods.push(Period {
                from: world.now().into(),
                state: ClientState::Gone,
            });
            timeline
        }));
    }
}

fn timeline(client: &Record, side: Option<Station>, world: &dyn Backend) -> ClientTimeline {
    ClientTimeline {
        name: None,
        machine: side.map(|Station(number)| world.plan.names.of_machine(number.into())),
        ..client.timeline(world)
    }
}

fn client(path: Path) -> Record {
    let workload = Workload {
        name: String::new(),
        position: lab_file::Position::default(),
        from: String::new(),
        kind: path.kind,
        target: None,
        every: EVERY,
        multi_subnet_failover: true,
        port: None,
        via: None,
        mix: (0, 0),
        verify: Vec::new(),
        commands: None,
    };
    let worker = match (path.kind, path.services.first().copied()) {
        (WorkloadKind::SqlWrites, Some(server)) => {
            Worker::Sql(Box::new(SqlClient::new(path, server)))
        }
        _ => Worker::Probing(Box::new(Prober {
            path,
            of_address: None,
        })),
    };
    Record::new(workload, worker)
}

fn path_of(client: &mut Record) -> Option<&mut Path> {
    match &mut client.worker {
        Worker::Probing(it) => Some(&mut it.path),
        Worker::Sql(it) => Some(&mut it.path),
        _ => None,
    }
}

/// Returns when a request can end differently, or counts, although the lab has not changed.
fn next_without_change(client: &Record) -> Option<Timestamp> {
    let path = client.path()?;
    match path.kind == WorkloadKind::SqlWrites || path.may_lose_packets {
        true => Some(path.next),
        false => path.cached_until().map(|it| it.max(path.next)),
    }
}

fn ask(client: &mut Record, side: Stations, world: &dyn Backend) {
    let Some(path) = path_of(client) else { return };
    path.stand_beside(side, world);
    let looks = match &mut client.worker {
        Worker::Probing(it) => {
            let took = it.path.send(world).map(|(_, took)| took);
            it.path.finish(world, took)
        }
        Worker::Sql(it) => it.work(world),
        _ => return,
    };
    client.record(looks, world);
}

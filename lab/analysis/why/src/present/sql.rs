//! Finds what the rows of SQL Server leave down at their end.

use logs::Kind;

use super::logged::Scene;
use super::{Down, DownKind};
use crate::Class;
use crate::objects::{is_suspension, on};
use crate::resources::ends_instance;

impl Scene<'_> {
    /// Returns the instances, databases and replicas of SQL Server that its own rows leave down.
    pub(super) fn sql_server(&self) -> Vec<Down> {
        let instances = self.unanswered(|it| {
            let is_up = it.kind == Kind::SqlReady;
            (is_up || ends_instance(self.logs, it)).then_some((it.node.as_deref(), is_up))
        });
        let disconnected = self.unanswered(|it| {
            let is_up = it.kind == Kind::ReplicaConnected;
            (is_up || it.kind == Kind::ReplicaTimeout).then_some((it.subject.as_deref()?, is_up))
        });
        let mut all = Vec::new();
        for (node, row) in instances {
            let state = format!("does not run{}", on(node));
            all.push(self.down(row, DownKind::SqlInstance, None, &state));
        }
        all.extend(self.databases());
        for (node, row) in disconnected {
            let down = self.down(
                row,
                DownKind::DisconnectedReplica,
                Some(node),
                "is disconnected",
            );
            let is_own_incident = down
                .incident
                .is_some_and(|it| self.incidents[it - 1].class == Class::Error);
            all.extend(is_own_incident.then_some(down));
        }
        all.extend(self.suspended());
        all
    }

    /// Returns the databases that have not recovered from a shutdown, or whose last start failed.
    fn databases(&self) -> impl Iterator<Item = Down> {
        // Only the row of a failed start has a reason. A quick recovery is not logged, so a later
        // start without such a row has succeeded.
        let open = |at_start: bool| {
            self.unanswered(|it| {
                let is_up = match it.kind {
                    Kind::DatabaseUnavailable if it.object.is_some() == at_start => false,
                    Kind::DatabaseStarting if at_start => true,
                    Kind::DatabaseReady => true,
                    _ => return None,
                };
                Some((it.subject.as_deref()?, is_up))
            })
        };
        let mut all = open(false);
        all.extend(open(true));
        all.into_iter().map(|(name, row)| {
            let reason = row.object.as_ref();
            let state = reason.map_or("is shut down".to_owned(), |it| format!("is not open: {it}"));
            self.down(row, DownKind::Database, Some(name), &state)
        })
    }

    /// Returns the databases and whole replicas whose data movement is suspended, on each node.
    fn suspended(&self) -> impl Iterator<Item = Down> {
        let open = self.unanswered(|it| {
            let is_resumed = !is_suspension(it);
            let is_movement = matches!(it.kind, Kind::DataMovement | Kind::ReplicaMovement);
            is_movement.then_some(((it.subject.as_deref(), it.node.as_deref()), is_resumed))
        });
        open.into_iter().map(|((subject, node), row)| {
            let is_whole_replica = row.kind == Kind::ReplicaMovement;
            let name = row.role.as_deref().filter(|_| is_whole_replica).or(subject);
            let state = format!("is suspended{}", on(node));
            Down {
                is_database: !is_whole_replica,
                ..self
                    .down(row, DownKind::SuspendedReplica, name, &state)
                    .with_part(node)
            }
        })
    }
}

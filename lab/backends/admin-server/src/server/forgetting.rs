//! Bounds the memory of a lab that runs without end.

use std::collections::BTreeSet;
use std::time::Duration;

use lab_session::Session;

use super::Server;
use super::pending::Pending;

/// The least number of log entries that stay. The log is cut when it has twice as many.
const ENTRIES_KEPT: usize = 100_000;
/// How long the reply to a request stays at least. Checkers compare those of a few seconds.
const REPLIES_KEPT: Duration = Duration::from_secs(60);

impl Server {
    /// Drops old log entries and replies. A daemon calls it when it has answered its clients.
    pub fn forget_past(&mut self, session: &mut Session) {
        self.keep_recent(session, ENTRIES_KEPT);
    }

    fn keep_recent(&mut self, session: &mut Session, entries: usize) {
        // A ticket is graded by all that has happened.
        if self.ticket.is_none() && session.world().log.entries().len() >= 2 * entries {
            session.shorten_log(entries);
        }
        let now = session.world().now();
        if self.forgot_at.is_some_and(|at| now < at + REPLIES_KEPT) {
            return;
        }
        self.forgot_at = Some(now);
        let awaited = BTreeSet::from_iter(self.pending.iter().flat_map(Pending::requests));
        let asked = &mut session.world_mut().state_mut().asked;
        asked.retain(|request, asked| {
            asked.reply.is_none() || now < asked.at + REPLIES_KEPT || awaited.contains(request)
        });
    }
}

#[cfg(test)]
mod tests {
    use admin_api::{Operation, Request};

    use super::*;

    const LAB: &str = "
lab: 6
name: trio
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.10.1.100
  roles:
    app:
      owners: { preferred: [n1] }
      resources: { ip: { type: ip-address, address: 10.10.1.101 } }
";

    #[test]
    fn a_lab_forgets_its_past_but_not_its_faults_and_failovers() {
        let lab = lab_file::check("lab", LAB.as_bytes()).lab.unwrap();
        let session: &mut Session = &mut sim::open(lab, sim::Options::new(1)).unwrap();
        let mut server = Server::of_simulated(session, 1).unwrap();
        let app = session.world().plan.names.group("app").unwrap();
        let fault = "{ node: n1, do: power-off }".to_owned();
        server.call(session, Request::Fault { fault });
        for _ in 0..50 {
            let until = session.world().now() + REPLIES_KEPT;
            server.run_to(session, until);
            let operation = Operation::move_group("app".to_owned(), None);
            let wait = Some(60);
            server.call(session, Request::Cluster { operation, wait });
            server.keep_recent(session, 10);

            let world = session.world();
            assert!(world.log.entries().len() < 20 && world.asked.len() < 10);
            assert_eq!(world.log.failover_count(app), 1);
            assert_eq!(world.log.active_faults().len(), 1);
        }
    }
}

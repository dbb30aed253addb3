//! What `expect` and `heal --wait` wait for, in virtual time.

use std::sync::Arc;

use admin_api::{ExpectationResult, Outcome};
use lab_backend::Backend;
use lab_backend::trouble::Trouble;

use super::*;

const LAB: &str = "
lab: 6
name: trio
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] }, pc: { kind: client, networks: [lan] } }
cluster:
  name: CLU1
  heartbeat: { same-subnet: { every: 500ms, missed: 6 } }
  roles:
    app:
      owners: { preferred: [n1] }
      resources: { prog: { type: generic-application, command: x } }
    only:
      owners: { possible: [n3] }
      resources: { prog: { type: generic-application, command: x } }
";
const SPLIT: &str = "{ partition: { between: [n1, [n2, n3]] } }";

struct Lab {
    session: sim::Session,
    server: Server,
}

impl Lab {
    fn up() -> Self {
        let checked = lab_file::check("lab", LAB.as_bytes());
        let found = lab_file::render::render(&checked, false);
        let mut session = sim::open(checked.lab.expect(&found), sim::Options::new(1)).unwrap();
        let server = Server::of_simulated(&mut session, 1).unwrap();
        Self { session, server }
    }

    fn ask(&mut self, request: Request) -> Response {
        let response = self.server.call(&mut self.session, request);
        assert!(
            !matches!(response, Response::Refused { .. }),
            "{response:?}"
        );
        response
    }

    fn fault(&mut self, fault: &str) {
        let fault = fault.to_owned();
        self.ask(Request::Fault { fault });
    }

    fn run(&mut self, seconds: u64) {
        let until = self.session.world().now() + Duration::from_secs(seconds);
        self.server.run_to(&mut self.session, until);
    }

    fn expect(&mut self, expectation: &str) -> ExpectationResult {
        let expectation = expectation.to_owned();
        match self.ask(Request::Expect { expectation }) {
            Response::Verdict { expectations, .. } => expectations[0].clone(),
            other => panic!("{other:?}"),
        }
    }

    fn pending(&mut self, node: Option<&str>) -> Vec<String> {
        let node = node.map(str::to_owned);
        match self.ask(Request::Recovery { node }) {
            Response::Readiness { pending } => pending,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn an_expectation_does_not_wait_for_another_fault_that_has_healed() {
    let kill = "{ node: n1, do: kill-service }";
    // The first fault heals just before the second, or after it.
    for (length, second) in [("2s", SPLIT), ("2s", kill), ("5s", SPLIT), ("5s", kill)] {
        let mut lab = Lab::up();
        lab.fault(&format!("{{ link: [pc, n1], do: down, for: {length} }}"));
        lab.run(3);
        lab.fault(second);
        let result = lab.expect("{ role: app, is: online, node: changed, within: 30s }");
        assert_eq!(result.verdict, Outcome::Passed);
        assert!(result.took_ms < 15_000.0, "{length}, {second}: {result:?}");
        assert!(result.awaited_settling && result.true_after_ms.unwrap() < result.took_ms);
    }
}

#[test]
fn an_expectation_waits_for_the_node_that_a_repair_brings_back() {
    let mut lab = Lab::up();
    lab.fault(SPLIT);
    lab.run(20);
    lab.ask(Request::Heal);
    lab.fault("{ link: [pc, n2], do: down }");
    let result = lab.expect("{ node: n1, is: down, within: 1s }");
    assert_eq!(result.verdict, Outcome::Failed);
}

#[test]
fn an_expectation_waits_for_nodes_that_form_a_second_cluster_beside_a_forced_one() {
    let mut lab = Lab::up();
    lab.fault(SPLIT);
    lab.fault("{ node: [n2, n3], do: power-off }");
    lab.run(120);
    let step = "{ do: start, node: n1, force-quorum: true }".to_owned();
    lab.ask(Request::Step { step });
    lab.run(300);
    lab.fault("{ node: [n2, n3], do: power-on }");
    let result = lab.expect("{ cluster: not-quorate, where: [n2, n3], within: 1s }");
    assert_eq!(result.verdict, Outcome::Failed);
}

#[test]
fn a_command_that_the_backend_cannot_run_is_inconclusive() {
    let mut lab = Lab::up();
    let command = lab.expect("{ exec: 'true', node: n1 }");
    assert_eq!(command.verdict, Outcome::Inconclusive);
}

#[test]
fn a_delay_that_could_explain_a_miss_makes_it_inconclusive() {
    for (delay, verdict) in [(1, Outcome::Failed), (20, Outcome::Inconclusive)] {
        let mut lab = Lab::up();
        let now = lab.session.world().now();
        let delay = Duration::from_secs(delay);
        let mut trouble = Trouble::default();
        trouble.add_delay(now..now + delay, delay * 9 / 10);
        let session: &mut Session = &mut lab.session;
        session.world_mut().state_mut().meter = Some(Arc::new(Arc::new(trouble)));
        lab.fault("{ node: n1, do: power-off }");
        let result = lab.expect("{ role: app, is: online, within: 2s }");
        assert_eq!(result.verdict, verdict, "{result:?}");
    }
}

#[test]
fn a_recovery_leaves_out_what_an_administrator_has_stopped() {
    let mut lab = Lab::up();
    for step in ["{ do: offline, role: app }", "{ do: stop, node: n2 }"] {
        let step = step.to_owned();
        lab.ask(Request::Step { step });
        lab.run(30);
    }
    lab.fault("{ node: n3, do: stop-service }");
    lab.run(30);
    lab.ask(Request::Heal);
    assert!(!lab.pending(None).is_empty());
    lab.run(120);
    assert_eq!(lab.pending(None), [""; 0]);
}

#[test]
fn the_recovery_of_one_node_names_the_fault_that_keeps_a_role_down() {
    let mut lab = Lab::up();
    lab.fault("{ node: n3, do: power-off }");
    lab.run(30);
    let pending = lab.pending(Some("n1"));
    assert_eq!(pending.len(), 2, "{pending:?}");
    assert_eq!(pending[0], "role only is not online");
    assert_eq!(pending[1], "fault 1: n3 power-off is still in force");
    assert_eq!(lab.pending(None)[0], "node n3 is not up");
}

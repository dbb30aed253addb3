//! A node whose report of a loss arrives after it has found its peer again.

use lab_report::report::Verdict;

/// n1 sends heartbeats at 108 ms past each second, n2 at 212 ms. The first cut takes five of n2's
/// and four of n1's, so only n2 loses its peer, and finds it again at once. n1 hears of that a
/// second later and goes on alone. The short cuts take all of n1's further requests and none of
/// n2's, so only replies can tell n2.
const LAB: &str = "lab: 6
name: late-report
start: cold
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { n1: { networks: [lan] }, n2: { networks: [lan], votes: 0 } }
cluster:
  name: C1
  address: 10.0.0.100
  SameSubnetThreshold: 5
  regroup: { wait-for-lost-owner: true }
  roles:
    web: { PreferredOwners: [n2], resources: { ip: { type: ip-address, address: 10.0.0.7 } } }
scenario:
  - run: 10160ms
  - { fault: { link: [n1, n2], do: down, for: 4500ms }, run: 6900ms }
  - repeat:
      times: 15
      steps: [{ fault: { link: [n1, n2], do: down, for: 100ms }, run: 1s }]
  - expect: { role: web, is: online, node: n1, for: 1s }
  - expect: { node: n2, is: down, for: 1s }";

#[test]
fn it_stops_before_its_roles_start_elsewhere() {
    assert_eq!(super::spelling::verdict(LAB), Verdict::Passed);
}

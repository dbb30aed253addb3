//! A secondary of an availability group knows only its own node and the replicas that it reaches.

use crate::play::leases::passed;

#[test]
fn a_secondary_does_not_know_at_once_that_its_primary_has_lost_power() {
    passed(
        "
  - fault: { node: n1, do: power-off }
  - run: 5s
  - expect: { replica: orders/ag, node: n2, role: secondary, for: 1s }
  - expect: { replica: orders/ag, node: n2, role: primary, within: 1m }",
    );
}
